//! The address of the collector.

use anyhow::{Context as _, ensure};
use http::Uri;
use http::uri::Scheme;

use crate::config::Protocol;

/// Where requests are sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct CollectorUri {
    /// Scheme and authority for gRPC, the whole URL for HTTP.
    pub(crate) uri: Uri,
}

/// The path of logs, relative to the collector's URL (OTLP specification, OTLP/HTTP Request).
const LOGS_PATH: &str = "v1/logs";

// === impl CollectorUri ===

impl CollectorUri {
    /// Whether requests are sent over TLS.
    pub(crate) fn is_secure(&self) -> bool {
        self.uri.scheme() == Some(&Scheme::HTTPS)
    }
}

/// Parses the address of a collector. The scheme is required, because it decides about TLS.
pub(crate) fn parse(text: &str, protocol: Protocol) -> anyhow::Result<CollectorUri> {
    // These parts may hold secrets, so the errors do not show the address.
    ensure!(
        !text.contains('?'),
        "the collector address contains a query; send its values as headers instead"
    );
    ensure!(
        !text.contains('@'),
        "the collector address contains a user name or password; send them as a header instead"
    );
    let invalid = || format!("the collector address {text:?} is not a URL");
    let uri: Uri = text.parse().with_context(invalid)?;
    let (Some(scheme), Some(authority)) = (uri.scheme(), uri.authority()) else {
        anyhow::bail!("{}; write https://HOST:PORT or http://HOST:PORT", invalid());
    };
    ensure!(
        *scheme == Scheme::HTTPS || *scheme == Scheme::HTTP,
        "the collector address {text:?} does not begin with https:// or http://"
    );
    let path = uri.path().trim_end_matches('/');
    let path = match protocol {
        Protocol::HttpProtobuf => format!("{path}/{LOGS_PATH}"),
        Protocol::Grpc => {
            ensure!(
                path.is_empty(),
                "the collector address {text:?} has a path, which gRPC does not support; \
                 remove it or choose http/protobuf"
            );
            "/".to_owned()
        }
    };
    let parts = Uri::builder().scheme(scheme.clone()).authority(authority.clone());
    let uri = parts.path_and_query(path).build().with_context(invalid)?;
    Ok(CollectorUri { uri })
}

#[cfg(test)]
mod tests;
