//! Certificates as PEM, and the configurations of clients and servers that use them.

use std::fmt;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::{NoServerSessionStorage, WebPkiClientVerifier};
use rustls::{ClientConfig, ConfigBuilder, RootCertStore, ServerConfig, WantsVerifier};

/// The most bytes of a file; one with all public authorities has a quarter of it.
const MAX_FILE_SIZE: u64 = 1 << 20;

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
    /// A file is too large to contain only certificates.
    #[error("{0} is larger than 1 MiB")]
    TooLarge(String),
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
        /// The folder, files or objects.
        place: String,
        /// The cause.
        cause: String,
    },
}

/// PEM text and the place that it comes from, for errors.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Pem {
    /// The text; `None` if the file or the key does not exist.
    pub text: Option<Vec<u8>>,
    /// The file, or the key of an object.
    pub place: String,
}

/// Certificates as PEM. Their `Debug` output does not contain the key.
///
/// Which parts are needed depends on their use, so each may be missing.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Certificates {
    /// The agent's certificate chain.
    pub chain: Pem,
    /// Its private key.
    pub key: Pem,
    /// The authorities that sign the certificates of the other side.
    pub authorities: Pem,
    /// The folder, files or objects that contain them, for errors.
    pub place: String,
}

/// Whether the clients of a server need a certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClientAuth {
    /// They need one of the configured authorities.
    Required,
    /// Any client may connect.
    None,
}

/// The cryptography of all TLS connections. It has no post-quantum key exchange.
#[expect(deprecated, reason = "ring builds quickly, also for other platforms")]
pub fn crypto_provider() -> CryptoProvider {
    rustls::crypto::ring::default_provider()
}

/// The configuration of a client that trusts no certificate, for connections without TLS.
pub fn client_config_without_roots() -> Result<ClientConfig, TlsError> {
    Ok(Certificates::default()
        .client_builder()?
        .with_root_certificates(RootCertStore::empty())
        .with_no_client_auth())
}

impl fmt::Debug for Certificates {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Certificates").field("place", &self.place).finish_non_exhaustive()
    }
}

impl Certificates {
    /// The configuration of a client that trusts `roots`. It has a certificate if there is a chain or
    /// a key.
    pub fn client_config(&self, roots: RootCertStore) -> Result<ClientConfig, TlsError> {
        let builder = self.client_builder()?.with_root_certificates(roots);
        if self.chain.text.is_none() && self.key.text.is_none() {
            return Ok(builder.with_no_client_auth());
        }
        builder
            .with_client_auth_cert(self.chain.certificates()?, self.key.private_key()?)
            .map_err(|error| self.unusable(&error))
    }

    /// The authorities, as rustls takes them.
    pub fn roots(&self) -> Result<RootCertStore, TlsError> {
        let mut roots = RootCertStore::empty();
        for authority in self.authorities.certificates()? {
            roots.add(authority).map_err(|error| self.unusable(&error))?;
        }
        Ok(roots)
    }

    pub(crate) fn server_config(&self, auth: ClientAuth) -> Result<ServerConfig, TlsError> {
        let (chain, key) = (self.chain.certificates()?, self.key.private_key()?);
        let provider = Arc::new(crypto_provider());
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
            .and_then(|builder| {
                builder.with_client_cert_verifier(verifier).with_single_cert(chain, key)
            })
            .map_err(|error| self.unusable(&error))?;

        // A resumed session skips the check of the client's certificate, which may have expired.
        config.session_storage = Arc::new(NoServerSessionStorage {});
        Ok(config)
    }

    fn client_builder(&self) -> Result<ConfigBuilder<ClientConfig, WantsVerifier>, TlsError> {
        ClientConfig::builder_with_provider(Arc::new(crypto_provider()))
            .with_safe_default_protocol_versions()
            .map_err(|error| self.unusable(&error))
    }

    fn unusable(&self, cause: &dyn fmt::Display) -> TlsError {
        TlsError::Unusable { place: self.place.clone(), cause: cause.to_string() }
    }
}

impl Pem {
    /// Reads a file that has to exist.
    pub(crate) fn read(path: &Path) -> Result<Self, TlsError> {
        let (mut text, place) = (Vec::new(), path.display().to_string());
        let file = std::fs::File::open(path);
        match file.and_then(|file| file.take(MAX_FILE_SIZE + 1).read_to_end(&mut text)) {
            Ok(size) if size as u64 > MAX_FILE_SIZE => Err(TlsError::TooLarge(place)),
            Ok(_) => Ok(Self { text: Some(text), place }),
            Err(cause) => Err(TlsError::File { path: path.to_owned(), cause }),
        }
    }

    /// Reads a file that may be missing.
    pub(crate) fn read_optional(path: &Path) -> Result<Self, TlsError> {
        match Self::read(path) {
            Err(TlsError::File { cause, .. }) if cause.kind() == io::ErrorKind::NotFound => {
                Ok(Self { text: None, place: path.display().to_string() })
            }
            read => read,
        }
    }

    /// The text without the byte order mark that editors on Windows add.
    fn text(&self) -> Result<&[u8], TlsError> {
        let text = self.text.as_deref().ok_or_else(|| TlsError::Missing(self.place.clone()))?;
        Ok(text.trim_prefix("\u{feff}".as_bytes()))
    }

    fn private_key(&self) -> Result<PrivateKeyDer<'static>, TlsError> {
        let text = self.text()?;
        let is_encrypted = String::from_utf8_lossy(text).contains("ENCRYPTED");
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
