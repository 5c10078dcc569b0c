//! Connects from this process into a network namespace.

use std::fs::File;
use std::net::{SocketAddr, TcpStream};
use std::os::fd::AsFd as _;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use anyhow::{Context as _, anyhow};
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};
use tokio::runtime::{Builder, Runtime};

/// Forwards a loopback port into a network namespace, until this value is dropped.
pub(super) struct Forwarder {
    port: u16,
    _runtime: Runtime,
}

/// Connects to `address` in the namespace `network`.
pub(super) fn connect(network: &File, address: SocketAddr) -> anyhow::Result<TcpStream> {
    // A socket stays in the namespace of the thread that created it.
    let connect = || {
        move_into_link_name_space(network.as_fd(), Some(LinkNameSpaceType::Network))?;
        TcpStream::connect_timeout(&address, Duration::from_secs(10))
    };
    let stream = thread::scope(|scope| scope.spawn(connect).join());
    stream
        .map_err(|_| anyhow!("a thread panicked"))?
        .context(format!("cannot connect to {address}"))
}

// === impl Forwarder ===

impl Forwarder {
    pub(super) fn start(network: File, target: SocketAddr) -> anyhow::Result<Self> {
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
        let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0"))?;
        let port = listener.local_addr()?.port();
        let network = Arc::new(network);
        runtime.spawn(async move {
            loop {
                match listener.accept().await {
                    Ok((client, _)) => drop(tokio::spawn(forward(client, network.clone(), target))),
                    // There are no free file descriptors until other connections end.
                    Err(_) => tokio::time::sleep(Duration::from_millis(100)).await,
                }
            }
        });
        Ok(Self { port, _runtime: runtime })
    }

    pub(super) fn port(&self) -> u16 {
        self.port
    }
}

async fn forward(
    mut client: tokio::net::TcpStream,
    network: Arc<File>,
    target: SocketAddr,
) -> anyhow::Result<()> {
    let server = tokio::task::spawn_blocking(move || connect(&network, target)).await??;
    server.set_nonblocking(true)?;
    server.set_nodelay(true)?;
    client.set_nodelay(true)?;
    tokio::io::copy_bidirectional(&mut client, &mut tokio::net::TcpStream::from_std(server)?)
        .await?;
    Ok(())
}
