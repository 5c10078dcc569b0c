//! Certificates for a server and its clients, in folders like those of mounted Secrets.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

use crate::control_plane::certificate::{Authority, Subject};

/// The names of a server on loopback, of Hubble Relay and of Goldmane.
const NAMES: [&str; 4] =
    ["localhost", "127.0.0.1", "*.hubble-relay.cilium.io", "goldmane.calico-system.svc"];

/// A certificate authority, a server and a client. The files are removed on drop.
pub struct Pki {
    folder: TempDir,
    names: Vec<String>,
}

// === impl Pki ===

impl Pki {
    /// Creates certificates for a server on loopback, which also has the usual names of Hubble
    /// Relay and Goldmane.
    pub fn create() -> anyhow::Result<Self> {
        Self::with_names(&NAMES)
    }

    /// Creates certificates for a server with exactly these host names or addresses.
    pub fn with_names(names: &[&str]) -> anyhow::Result<Self> {
        let names = names.iter().map(ToString::to_string).collect();
        let pki = Self { folder: TempDir::with_prefix("netenf-pki-")?, names };
        pki.rotate()?;
        Ok(pki)
    }

    /// The folder with `ca.crt`, and `tls.crt` and `tls.key` of the server.
    pub fn server(&self) -> PathBuf {
        self.folder.path().join("server")
    }

    /// The folder with `ca.crt`, and `tls.crt` and `tls.key` of a client.
    pub fn client(&self) -> PathBuf {
        self.folder.path().join("client")
    }

    /// A folder with only `ca.crt`.
    pub fn authority_only(&self) -> PathBuf {
        self.folder.path().join("authority")
    }

    /// Replaces the authority and all certificates.
    pub fn rotate(&self) -> anyhow::Result<()> {
        let authority = Authority::create(self.folder.path(), "authority")?;
        let names: Vec<&str> = self.names.iter().map(String::as_str).collect();
        let server = authority.server("server", &names)?;
        let client = authority.client("client", &Subject { user: "client", group: None })?;
        let trusted = ("ca.crt", authority.certificate.as_path());
        for (folder, pair) in [(self.server(), server), (self.client(), client)] {
            mount(&folder, &[trusted, ("tls.crt", &pair.certificate), ("tls.key", &pair.key)])?;
        }
        mount(&self.authority_only(), &[trusted])
    }
}

/// Copies files to `folder` under these names. As in a volume of the kubelet, existing files change
/// all at once: they are links into `..data`, which is a link that is replaced.
pub fn mount(folder: &Path, files: &[(&str, &Path)]) -> anyhow::Result<()> {
    fs::create_dir_all(folder)?;
    let version = TempDir::with_prefix_in("..", folder)?.keep();
    for (name, source) in files {
        fs::copy(source, version.join(name))?;
    }
    symlink(version, folder.join("..next"))?;
    fs::rename(folder.join("..next"), folder.join("..data"))?;
    for (name, _) in files.iter().filter(|(name, _)| !folder.join(name).is_symlink()) {
        symlink(Path::new("..data").join(name), folder.join(name))?;
    }
    Ok(())
}
