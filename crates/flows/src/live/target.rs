//! The server that a client connects to.

use std::fmt;
use std::pin::Pin;
use std::str::FromStr;
use std::sync::Arc;

use netenf_tls::CertificateStore;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncWrite};

/// A server, and how the connection to it is secured.
#[derive(Debug, Clone)]
pub struct Target {
    /// Its address.
    pub address: HostPort,
    /// The name in its certificate, if that is not the host of the address.
    pub server_name: Option<ServerName<'static>>,
    /// The authorities and the client certificate; `None` turns TLS off.
    pub certificates: Option<CertificateStore>,
    /// The way to it, if that is not TCP to the address.
    pub tunnel: Option<Tunnel>,
}

/// Opens connections to a server, for example through a port-forward.
#[derive(Clone)]
pub struct Tunnel(Arc<dyn Fn() -> Opening + Send + Sync>);

type Opening = Pin<Box<dyn Future<Output = Result<Box<dyn Socket>, String>> + Send>>;

/// The bytes from and to a server.
pub(super) trait Socket: AsyncRead + AsyncWrite + Unpin + Send {}

impl<S: AsyncRead + AsyncWrite + Unpin + Send> Socket for S {}

/// A host name or an IP address, with a port.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HostPort {
    pub(super) host: ServerName<'static>,
    pub(super) port: u16,
}

// === impl Tunnel ===

impl Tunnel {
    /// A tunnel that calls `open` for each connection. Its error is the cause of the failure.
    pub fn new<F, S>(open: impl Fn() -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output = Result<S, String>> + Send + 'static,
        S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        Self(Arc::new(move || {
            let opening = open();
            Box::pin(async move { Ok(Box::new(opening.await?) as Box<dyn Socket>) })
        }))
    }

    pub(super) fn open(&self) -> Opening {
        self.0()
    }
}

impl fmt::Debug for Tunnel {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Tunnel")
    }
}

// === impl HostPort ===

impl FromStr for HostPort {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        const FORM: &str = "use HOST:PORT, with an IPv6 address in brackets";
        if text.contains("://") {
            return Err("use HOST:PORT without a scheme; the flags --provider-tls-… turn TLS on");
        }
        let (host, port) = text.trim().rsplit_once(':').ok_or(FORM)?;
        let host = match host.strip_prefix('[') {
            Some(address) => address.strip_suffix(']'),
            None => Some(host).filter(|host| !host.contains(':')),
        };
        let host = host.and_then(|host| host.to_owned().try_into().ok()).ok_or(FORM)?;
        let port = port.parse().ok().filter(|port| *port != 0);
        Ok(Self { host, port: port.ok_or("use a port from 1 to 65535")? })
    }
}

impl fmt::Display for HostPort {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.host.to_str(), self.port) {
            (host, port) if host.contains(':') => write!(formatter, "[{host}]:{port}"),
            (host, port) => write!(formatter, "{host}:{port}"),
        }
    }
}
