//! Accepts TLS connections.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, mpsc};
use tokio::time::{sleep, timeout};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

use crate::reload::ServerTls;

/// The time limit of a handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);

/// The pause after an error of the socket, such as too many open files.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// Sends each connection whose handshake is complete to `connections`, until its receiver is
/// dropped. As many handshakes as the channel holds run concurrently, so that a slow client does not
/// block others.
pub async fn accept(
    listener: TcpListener,
    mut tls: ServerTls,
    connections: mpsc::Sender<(TlsStream<TcpStream>, SocketAddr)>,
    on_failure: impl Fn(SocketAddr, &io::Error) + Clone + Send + 'static,
) {
    let handshakes = Arc::new(Semaphore::new(connections.max_capacity()));
    while !connections.is_closed() {
        let Ok(permit) = Arc::clone(&handshakes).acquire_owned().await else { return };
        let Ok((socket, address)) = listener.accept().await else {
            sleep(RETRY_PAUSE).await;
            continue;
        };
        // Without the option, answers are only slower.
        let _ = socket.set_nodelay(true);
        let acceptor = TlsAcceptor::from(tokio::task::block_in_place(|| tls.current()));
        let (connections, on_failure) = (connections.clone(), on_failure.clone());
        tokio::spawn(async move {
            let _permit = permit;
            match timeout(HANDSHAKE_TIMEOUT, acceptor.accept(socket)).await {
                // Sending only fails when the server has ended.
                Ok(Ok(stream)) => drop(connections.send((stream, address)).await),
                Ok(Err(error)) => on_failure(address, &error),
                Err(_) => on_failure(address, &io::ErrorKind::TimedOut.into()),
            }
        });
    }
}
