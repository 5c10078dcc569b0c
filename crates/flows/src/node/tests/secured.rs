//! Tests of client certificates and their rotation.

use std::path::Path;
use std::sync::Arc;

use netenf_tls::{CertificateStore, ClientAuth, TlsError};
use rustls::HandshakeKind;
use tempfile::TempDir;
use tokio::io::AsyncReadExt as _;
use tokio_rustls::TlsConnector;
use tonic::transport::Identity;

use super::authority::Authority;
use super::*;
use crate::grpc_server::MAX_HANDSHAKES;

fn read_tls(folder: &Path) -> Result<ServerTls, TlsError> {
    ServerTls::server(CertificateStore::Folder(folder.into()), ClientAuth::Required, "h2")
}

/// A server with TLS, and the folder of its certificates.
struct TlsServer {
    inner: Server,
    folder: TempDir,
}

impl TlsServer {
    async fn start(authority: &Authority) -> Self {
        let folder = tempfile::tempdir().unwrap();
        authority.write_server(folder.path());
        let inner = Server::start(Some(read_tls(folder.path()).unwrap())).await;
        Self { inner, folder }
    }

    /// Sends a report of the node `n1`, and waits for its acknowledgement.
    async fn report(
        &mut self,
        authority: &Authority,
        identity: Option<Identity>,
    ) -> Result<(), Status> {
        let endpoint = authority.endpoint(&self.inner.address.to_string(), identity);
        let mut agent = Agent::connect(endpoint).await?;
        agent.send(report(1, vec![edge()])).await;
        loop {
            tokio::select! {
                acknowledged = agent.acknowledged() => return acknowledged.map(|_| ()),
                delivery = self.inner.deliveries.recv() => match delivery.unwrap() {
                    Delivery::Receipt(receipt) => receipt.confirm(),
                    Delivery::Record(_) | Delivery::Interruption(_) => {}
                },
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn accepts_only_clients_of_the_authority() {
    let authority = Authority::new();
    let mut server = TlsServer::start(&authority).await;
    server.report(&authority, Some(authority.client(None))).await.unwrap();
    let unknown = Authority::new().client(None);
    for refused in [None, Some(unknown), Some(authority.server_certificate())] {
        // The error depends on the step of the handshake that fails.
        assert!(server.report(&authority, refused).await.is_err());
    }
    // A client without TLS is refused too.
    let plain = Endpoint::from_shared(format!("http://{}", server.inner.address)).unwrap();
    assert!(Agent::connect(plain).await.is_err());
    server.report(&authority, Some(authority.client(None))).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_certificate_is_valid_for_its_node_only() {
    let authority = Authority::new();
    let mut server = TlsServer::start(&authority).await;
    let status = server.report(&authority, Some(authority.client(Some("n2")))).await.unwrap_err();
    assert_eq!(status.code(), Code::PermissionDenied, "{status}");
    assert!(status.message().contains("n2"), "{status}");
    server.report(&authority, Some(authority.client(Some("n1")))).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn uses_new_certificates_without_a_restart() {
    let (old, new) = (Authority::new(), Authority::new());
    let mut server = TlsServer::start(&old).await;
    server.report(&old, Some(old.client(None))).await.unwrap();
    // Invalid files are ignored.
    std::fs::write(server.folder.path().join("tls.key"), "being written").unwrap();
    let written = std::time::Instant::now();
    let mut is_checked = false;
    while !is_checked {
        is_checked = written.elapsed() >= netenf_tls::CHECK_INTERVAL;
        server.report(&old, Some(old.client(None))).await.unwrap();
    }
    new.write_server(server.folder.path());
    let rotated = async {
        while server.report(&new, Some(new.client(None))).await.is_err() {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    timeout(TIMEOUT, rotated).await.unwrap();
    assert!(server.report(&old, Some(old.client(None))).await.is_err());
}

#[tokio::test(flavor = "multi_thread")]
async fn uses_new_certificates_from_a_channel() {
    let (old, new) = (Authority::new(), Authority::new());
    let folder = tempfile::tempdir().unwrap();
    let certificates = |authority: &Authority| {
        authority.write_server(folder.path());
        CertificateStore::Folder(folder.path().into()).read().unwrap()
    };
    let (sender, changes) = tokio::sync::watch::channel(Ok(certificates(&old)));
    let tls =
        ServerTls::server(CertificateStore::Channel(changes), ClientAuth::Required, "h2").unwrap();
    let (new_certificates, inner) = (certificates(&new), Server::start(Some(tls)).await);
    let mut server = TlsServer { inner, folder };
    server.report(&old, Some(old.client(None))).await.unwrap();
    sender.send(Err("deleted".to_owned())).unwrap();
    server.report(&old, Some(old.client(None))).await.unwrap();
    sender.send(Ok(new_certificates)).unwrap();
    server.report(&new, Some(new.client(None))).await.unwrap();
    assert!(server.report(&old, Some(old.client(None))).await.is_err());
}

/// Only a full handshake checks the client's certificate, which may have expired since the last one.
#[tokio::test(flavor = "multi_thread")]
async fn a_client_that_reconnects_cannot_resume_its_session() {
    let authority = Authority::new();
    let server = TlsServer::start(&authority).await;
    let folder = tempfile::tempdir().unwrap();
    authority.write_client(folder.path());
    let certificates = CertificateStore::Folder(folder.path().into()).read().unwrap();
    let config = certificates.client_config(certificates.roots().unwrap()).unwrap();
    let client = TlsConnector::from(Arc::new(config));

    for _ in 0..2 {
        let socket = tokio::net::TcpStream::connect(server.inner.address).await.unwrap();
        let mut stream = client.connect("localhost".try_into().unwrap(), socket).await.unwrap();
        // Session tickets would arrive before the server's first frame.
        timeout(TIMEOUT, stream.read_u8()).await.unwrap().unwrap();
        assert_eq!(stream.get_ref().1.handshake_kind(), Some(HandshakeKind::Full));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_silent_client_does_not_block_others() {
    let authority = Authority::new();
    let mut server = TlsServer::start(&authority).await;
    let mut silent = Vec::new();
    for _ in 0..MAX_HANDSHAKES / 2 {
        silent.push(tokio::net::TcpStream::connect(server.inner.address).await.unwrap());
    }
    server.report(&authority, Some(authority.client(None))).await.unwrap();
}

#[test]
fn errors_name_the_invalid_file() {
    let folder = tempfile::tempdir().unwrap();
    let error = |folder: &Path| read_tls(folder).err().unwrap().to_string();
    assert!(error(folder.path()).starts_with("cannot read "), "{}", error(folder.path()));
    let (one, other) = (Authority::new(), Authority::new());
    one.write_server(folder.path());
    assert!(read_tls(folder.path()).is_ok());
    for (file, what) in
        [("tls.crt", "certificate"), ("tls.key", "private key"), ("ca.crt", "certificate")]
    {
        std::fs::write(folder.path().join(file), "nothing").unwrap();
        let message = error(folder.path());
        assert!(message.ends_with(&format!("{file} contains no {what}")), "{message}");
        one.write_server(folder.path());
    }
    let key = std::fs::read(folder.path().join("tls.key")).unwrap();
    other.write_server(folder.path());
    std::fs::write(folder.path().join("tls.key"), key).unwrap();
    assert!(
        error(folder.path()).starts_with("cannot use the certificates in "),
        "{}",
        error(folder.path())
    );
}
