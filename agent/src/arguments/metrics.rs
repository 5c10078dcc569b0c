//! Flags about the server of `/metrics`, with the names that controller-runtime's projects use.

use std::path::PathBuf;

use clap::Args;

use crate::listen_address::ListenAddress;
use crate::metrics_server::{CertificateFiles, Security};

/// Where metrics are served, and who can read them.
#[derive(Debug, Args)]
pub(crate) struct MetricsArguments {
    /// Address that serves /metrics; 0 turns it off
    #[arg(long, env = "NETENF_METRICS_BIND_ADDRESS", default_value = ":8443")]
    pub(crate) metrics_bind_address: ListenAddress,

    /// Serve /metrics over HTTPS, to clients with a token of a user that may get it
    #[arg(
        long,
        env = "NETENF_METRICS_SECURE",
        num_args = 0..=1,
        require_equals = true,
        default_value_t = false,
        default_missing_value = "true"
    )]
    metrics_secure: bool,

    /// Folder with the certificate for /metrics [default: a new self-signed one]
    #[arg(long, env = "NETENF_METRICS_CERT_PATH")]
    metrics_cert_path: Option<PathBuf>,

    /// File name of the certificate in that folder
    #[arg(long, env = "NETENF_METRICS_CERT_NAME", default_value = "tls.crt")]
    metrics_cert_name: PathBuf,

    /// File name of the private key in that folder
    #[arg(long, env = "NETENF_METRICS_CERT_KEY", default_value = "tls.key")]
    metrics_cert_key: PathBuf,
}

// === impl MetricsArguments ===

impl MetricsArguments {
    /// How metrics are secured.
    ///
    /// # Errors
    /// If there is a certificate that would not be used.
    pub(crate) fn security(&self) -> anyhow::Result<Security> {
        let files = self.metrics_cert_path.as_ref().map(|folder| CertificateFiles {
            certificate: folder.join(&self.metrics_cert_name),
            key: folder.join(&self.metrics_cert_key),
        });
        match (self.metrics_secure, files) {
            (true, files) => Ok(Security::Authenticated(files)),
            (false, None) => Ok(Security::None),
            (false, Some(_)) => anyhow::bail!("--metrics-cert-path needs --metrics-secure"),
        }
    }
}
