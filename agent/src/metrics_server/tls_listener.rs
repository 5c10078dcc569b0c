//! Accepts TLS connections for a server of axum.

use std::io;
use std::net::SocketAddr;

use axum::serve::Listener;
use netenf_tls::ServerTls;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio_rustls::server::TlsStream;

/// Maximum number of handshakes at a time. Further clients wait.
const MAX_HANDSHAKES: usize = 32;

type Connection = (TlsStream<TcpStream>, SocketAddr);

/// Connections whose handshake is complete.
pub(super) struct TlsListener {
    connections: mpsc::Receiver<Connection>,
    address: SocketAddr,
}

impl TlsListener {
    /// Starts to accept connections, until it is dropped.
    pub(super) fn start(listener: TcpListener, tls: ServerTls) -> io::Result<Self> {
        let address = listener.local_addr()?;
        let (sender, connections) = mpsc::channel(MAX_HANDSHAKES);
        tokio::spawn(netenf_tls::accept(listener, tls, sender, |address, error| {
            tracing::debug!(%address, %error, "TLS handshake failed");
        }));
        Ok(Self { connections, address })
    }
}

impl Listener for TlsListener {
    type Io = TlsStream<TcpStream>;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> Connection {
        match self.connections.recv().await {
            Some(connection) => connection,
            // The sender lives as long as this listener.
            None => std::future::pending().await,
        }
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.address)
    }
}
