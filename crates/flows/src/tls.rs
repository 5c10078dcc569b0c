//! TLS of the connections to and from flow sources.
//!
//! Certificates come from files or from a channel, and are replaced when these change, so that a
//! rotation needs no restart. While the new ones are not valid, as during a rotation, the last valid
//! ones stay in use.

use std::fmt;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::WebPkiClientVerifier;
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use tokio::sync::watch;

/// The most bytes that are read of a file.
const MAX_FILE: u64 = 1 << 20;

/// The shortest interval between two checks of the files.
pub(crate) const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// An error of the certificates.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// A file cannot be read.
    #[error("cannot read {}: {cause}", path.display())]
    File {
        /// The file.
        path: PathBuf,
        /// The cause.
        cause: io::Error,
    },
    /// A needed file, or key of an object, does not exist.
    #[error("cannot read {0}: it does not exist")]
    Missing(String),
    /// An object with certificates cannot be read.
    #[error("{0}")]
    Object(String),
    /// There is no certificate or no private key.
    #[error("{place} contains no {what}")]
    Content {
        /// The file, or the key of an object.
        place: String,
        /// The missing content.
        what: &'static str,
    },
    /// A certificate is not valid, or the key does not belong to it.
    #[error("cannot use the certificates in {place}: {cause}")]
    Unusable {
        /// The folder, or the objects.
        place: String,
        /// The cause.
        cause: String,
    },
}

/// PEM text and the place that it comes from, for errors.
#[derive(Clone, PartialEq, Eq)]
pub struct Pem {
    /// The text; `None` if the file or the key does not exist.
    pub text: Option<Vec<u8>>,
    /// The file, or the key of an object.
    pub place: String,
}

/// Certificates as PEM. Their `Debug` output does not contain the key.
///
/// Which parts are needed depends on their use, so each may be missing.
#[derive(Clone, PartialEq, Eq)]
pub struct Certificates {
    /// The agent's certificate chain.
    pub chain: Pem,
    /// Its private key.
    pub key: Pem,
    /// The authorities that sign the certificates of the other side.
    pub authorities: Pem,
    /// The folder or the objects that contain them, for errors.
    pub place: String,
}

/// Where certificates come from.
#[derive(Debug, Clone)]
pub enum CertificateStore {
    /// A folder with `tls.crt`, `tls.key` and `ca.crt`.
    Folder(PathBuf),
    /// The latest certificates, or why there are none.
    Channel(watch::Receiver<Result<Certificates, String>>),
}

/// Whether the clients of a server need a certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClientAuth {
    /// They need one of the configured authorities.
    Required,
    /// Any client may connect.
    None,
}

/// A TLS configuration that follows its certificates.
pub struct Tls<Config> {
    store: CertificateStore,
    last_check: Instant,
    /// The result of the last check, so that each change is logged once.
    last_read: Option<Certificates>,
    build: fn(&Certificates) -> Result<Config, TlsError>,
    config: Arc<Config>,
}

/// TLS of a server.
pub type ServerTls = Tls<ServerConfig>;

/// TLS of a client.
pub(crate) type ClientTls = Tls<ClientConfig>;

// === impl TlsError ===

impl TlsError {
    /// The next step for the user.
    pub(crate) fn fix(&self) -> &'static str {
        match self {
            Self::File { .. } => "let the agent's user read it",
            Self::Missing(_) => {
                "add it, or correct --provider-tls-cert-dir or --provider-tls-cert-secret"
            }
            Self::Object(_) => "check its name, and that the agent may list and watch it",
            Self::Content { .. } => "provide one as PEM",
            Self::Unusable { .. } => {
                "use certificates of X.509 version 3, and the key that belongs to tls.crt"
            }
        }
    }
}

// === impl Tls ===

impl ServerTls {
    /// Reads the certificates of a server.
    pub fn server(store: CertificateStore, auth: ClientAuth) -> Result<Self, TlsError> {
        match auth {
            ClientAuth::Required => Self::new(store, |it| it.server_config(ClientAuth::Required)),
            ClientAuth::None => Self::new(store, |it| it.server_config(ClientAuth::None)),
        }
    }
}

impl ClientTls {
    /// Reads the authorities of a client, and its certificate if it has one.
    pub(crate) fn client(store: CertificateStore) -> Result<Self, TlsError> {
        Self::new(store, Certificates::client_config)
    }
}

impl<Config> Tls<Config> {
    fn new(
        store: CertificateStore,
        build: fn(&Certificates) -> Result<Config, TlsError>,
    ) -> Result<Self, TlsError> {
        let certificates = store.read()?;
        let config = Arc::new(build(&certificates)?);
        Ok(Self { store, last_check: Instant::now(), last_read: Some(certificates), build, config })
    }

    /// The configuration with the latest valid certificates.
    pub(crate) fn current(&mut self) -> Arc<Config> {
        let is_folder = matches!(self.store, CertificateStore::Folder(_));
        if !is_folder || self.last_check.elapsed() >= CHECK_INTERVAL {
            self.last_check = Instant::now();
            if let Err(error) = self.reload() {
                tracing::warn!(%error, "cannot reload the certificates; the old ones stay in use");
            }
        }
        Arc::clone(&self.config)
    }

    fn reload(&mut self) -> Result<(), TlsError> {
        let read = self.store.read();
        if read.as_ref().ok() == self.last_read.as_ref() {
            return Ok(());
        }
        self.last_read = None;
        let certificates = self.last_read.insert(read?);
        self.config = Arc::new((self.build)(certificates)?);
        tracing::info!(from = certificates.place, "reloaded the certificates");
        Ok(())
    }
}

// === impl CertificateStore ===

impl CertificateStore {
    pub(crate) fn read(&self) -> Result<Certificates, TlsError> {
        match self {
            Self::Folder(folder) => Ok(Certificates {
                chain: Pem::read(&folder.join("tls.crt"))?,
                key: Pem::read(&folder.join("tls.key"))?,
                authorities: Pem::read(&folder.join("ca.crt"))?,
                place: folder.display().to_string(),
            }),
            Self::Channel(latest) => latest.borrow().clone().map_err(TlsError::Object),
        }
    }
}

// === impl Certificates ===

impl fmt::Debug for Certificates {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Certificates").field("place", &self.place).finish_non_exhaustive()
    }
}

impl Certificates {
    fn server_config(&self, auth: ClientAuth) -> Result<ServerConfig, TlsError> {
        let (chain, key) = (self.chain.certificates()?, self.key.private_key()?);
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let verifier = match auth {
            ClientAuth::None => WebPkiClientVerifier::no_client_auth(),
            ClientAuth::Required => {
                WebPkiClientVerifier::builder_with_provider(self.roots()?.into(), provider.clone())
                    .build()
                    .map_err(|error| self.unusable(&error))?
            }
        };
        let mut config = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .and_then(|it| it.with_client_cert_verifier(verifier).with_single_cert(chain, key))
            .map_err(|error| self.unusable(&error))?;
        config.alpn_protocols = vec![b"h2".to_vec()];
        Ok(config)
    }

    fn client_config(&self) -> Result<ClientConfig, TlsError> {
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let builder = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(|error| self.unusable(&error))?
            .with_root_certificates(self.roots()?);
        let mut config = if self.chain.text.is_none() && self.key.text.is_none() {
            builder.with_no_client_auth()
        } else {
            builder
                .with_client_auth_cert(self.chain.certificates()?, self.key.private_key()?)
                .map_err(|error| self.unusable(&error))?
        };
        config.alpn_protocols = vec![b"h2".to_vec()];
        Ok(config)
    }

    fn roots(&self) -> Result<RootCertStore, TlsError> {
        let mut roots = RootCertStore::empty();
        for authority in self.authorities.certificates()? {
            roots.add(authority).map_err(|error| self.unusable(&error))?;
        }
        Ok(roots)
    }

    fn unusable(&self, cause: &dyn fmt::Display) -> TlsError {
        TlsError::Unusable { place: self.place.clone(), cause: cause.to_string() }
    }
}

// === impl Pem ===

impl Pem {
    fn read(path: &Path) -> Result<Self, TlsError> {
        let (mut text, place) = (Vec::new(), path.display().to_string());
        match std::fs::File::open(path).and_then(|it| it.take(MAX_FILE).read_to_end(&mut text)) {
            Ok(_) => Ok(Self { text: Some(text), place }),
            Err(cause) if cause.kind() == io::ErrorKind::NotFound => Ok(Self { text: None, place }),
            Err(cause) => Err(TlsError::File { path: path.to_owned(), cause }),
        }
    }

    /// The text without the byte order mark that editors on Windows add.
    fn text(&self) -> Result<&[u8], TlsError> {
        let text = self.text.as_deref().ok_or_else(|| TlsError::Missing(self.place.clone()))?;
        Ok(text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(text))
    }

    fn private_key(&self) -> Result<PrivateKeyDer<'static>, TlsError> {
        let text = self.text()?;
        let is_encrypted = memchr::memmem::find(text, b"ENCRYPTED").is_some();
        let what = if is_encrypted { "private key without a password" } else { "private key" };
        PrivateKeyDer::from_pem_slice(text)
            .map_err(|_| TlsError::Content { place: self.place.clone(), what })
    }

    fn certificates(&self) -> Result<Vec<CertificateDer<'static>>, TlsError> {
        let all: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(self.text()?).collect();
        let all = all.ok().filter(|all| !all.is_empty());
        all.ok_or_else(|| TlsError::Content { place: self.place.clone(), what: "certificate" })
    }
}

/// The node that a client certificate names by the URI `spiffe://DOMAIN/node/NAME`. A certificate
/// without such a URI may report for any node: agents that get it from a Secret all share it.
pub(crate) fn certified_node(certificate: &CertificateDer<'_>) -> Option<String> {
    let certificate = webpki::EndEntityCert::try_from(certificate).ok()?;
    certificate.valid_uri_names().find_map(|uri| {
        let (domain, path) = uri.strip_prefix("spiffe://")?.split_once('/')?;
        let name = path.strip_prefix("node/")?;
        (!domain.is_empty() && !name.is_empty() && !name.contains('/')).then(|| name.to_owned())
    })
}
