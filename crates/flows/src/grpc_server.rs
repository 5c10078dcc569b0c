//! Serves gRPC with or without TLS, for the sources that send their flows to the agent.

use std::io;
use std::time::Duration;

use netenf_tls::ServerTls;
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio_stream::StreamExt as _;
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Server;
use tonic::transport::server::{Router, TcpIncoming};

/// The most TLS handshakes at a time.
pub(crate) const MAX_HANDSHAKES: usize = 512;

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
    let on_failure = move |address, error: &io::Error| {
        tracing::warn!(%address, %error, "TLS handshake failed");
        on_refusal(error);
    };
    let accepting = tokio::spawn(netenf_tls::accept(listener, tls, connections, on_failure));
    let accepted = ReceiverStream::new(accepted).map(|(stream, _)| io::Result::Ok(stream));
    let shutdown = async {
        shutdown.await;
        accepting.abort();
    };
    let result = router.serve_with_incoming_shutdown(accepted, shutdown).await;
    accepting.abort();
    result
}
