//! Serves gRPC with or without TLS, for the sources that send their flows to the agent.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, mpsc};
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Server;
use tonic::transport::server::{Router, TcpIncoming};

use crate::tls::ServerTls;

/// The most TLS handshakes at a time.
pub(crate) const MAX_HANDSHAKES: usize = 512;

/// The time limit of a TLS handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);

/// The interval of HTTP/2 keepalive pings on a silent connection, and the time limit of the answer.
const KEEPALIVE: Duration = Duration::from_secs(30);

/// The longest life of a connection. A new one checks the certificates again.
const MAX_CONNECTION_AGE: Duration = Duration::from_hours(1);

/// How long the streams of a connection may continue after that.
const CONNECTION_GRACE: Duration = Duration::from_secs(10);

/// A server whose connections have at most `max_streams` requests at a time.
pub(crate) fn builder(max_streams: u32) -> Server {
    Server::builder()
        .max_concurrent_streams(max_streams)
        .http2_keepalive_interval(Some(KEEPALIVE))
        .http2_keepalive_timeout(Some(KEEPALIVE))
        .http2_max_pending_accept_reset_streams(Some(max_streams as usize))
        .max_connection_age(MAX_CONNECTION_AGE)
        .max_connection_age_grace(CONNECTION_GRACE)
}

/// Serves until `shutdown` completes. `on_refusal` is called for each failed TLS handshake.
pub(crate) async fn serve(
    router: Router,
    listener: TcpListener,
    tls: Option<ServerTls>,
    on_refusal: impl Fn(&io::Error) + Clone + Send + 'static,
    shutdown: impl Future<Output = ()>,
) -> Result<(), tonic::transport::Error> {
    let Some(tls) = tls else {
        let connections = TcpIncoming::from(listener).with_nodelay(Some(true));
        return router.serve_with_incoming_shutdown(connections, shutdown).await;
    };
    let (connections, accepted) = mpsc::channel(MAX_HANDSHAKES);
    let accepting = tokio::spawn(accept(listener, tls, connections, on_refusal));
    let shutdown = async {
        shutdown.await;
        accepting.abort();
    };
    let result = router.serve_with_incoming_shutdown(ReceiverStream::new(accepted), shutdown).await;
    accepting.abort();
    result
}

/// Accepts TLS connections. Handshakes run concurrently, so a slow client does not block others.
async fn accept(
    listener: TcpListener,
    mut tls: ServerTls,
    connections: mpsc::Sender<io::Result<TlsStream<TcpStream>>>,
    on_refusal: impl Fn(&io::Error) + Clone + Send + 'static,
) {
    let handshakes = Arc::new(Semaphore::new(MAX_HANDSHAKES));
    loop {
        let Ok(permit) = handshakes.clone().acquire_owned().await else { return };
        let Ok((socket, address)) = listener.accept().await else {
            // Too many open files, or the client disconnected: retry.
            tokio::time::sleep(Duration::from_millis(100)).await;
            continue;
        };
        // Without the option, answers are only slower.
        let _ = socket.set_nodelay(true);
        let acceptor = TlsAcceptor::from(tokio::task::block_in_place(|| tls.current()));
        let (connections, on_refusal) = (connections.clone(), on_refusal.clone());
        tokio::spawn(async move {
            let _permit = permit;
            match timeout(HANDSHAKE_TIMEOUT, acceptor.accept(socket)).await {
                // Sending only fails when the server has ended.
                Ok(Ok(connection)) => drop(connections.send(Ok(connection)).await),
                Ok(Err(error)) => {
                    tracing::warn!(%address, %error, "TLS handshake failed");
                    on_refusal(&error);
                }
                Err(_) => tracing::warn!(%address, "TLS handshake timed out"),
            }
        });
    }
}
