//! One gRPC connection to a server, opened step by step so that a failure has a precise cause.

use std::error::Error as _;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::Uri;
use http::uri::PathAndQuery;
use hyper::client::conn::http2::{Builder, SendRequest};
use hyper_util::rt::{TokioExecutor, TokioIo};
use prost::Message;
use rustls::pki_types::ServerName;
use rustls::{AlertDescription, CertificateError, ClientConfig};
use tokio::io::{AsyncBufReadExt as _, AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_stream::Stream;
use tonic::body::Body;
use tonic::client::Grpc;
use tonic::{Request, Response, Status, Streaming};

use super::output::Failure;
use super::output::FailureKind::{Certificate, Protocol, Unreachable};
use super::raw_codec::RawCodec;
use super::target::{HostPort, Socket, Target};

/// The time limit of connecting, and of a ping.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The time limit of a call with one answer.
const CALL_TIMEOUT: Duration = Duration::from_secs(30);

/// How long the server's first bytes are awaited after the TLS handshake.
const GREETING_TIMEOUT: Duration = Duration::from_secs(2);

/// The longest message, in bytes: a window of Goldmane with about 50,000 flows.
const MAX_MESSAGE: usize = 32 << 20;

/// How many bytes of a stream may wait for the learner. The connection takes twice as many, so that
/// pings are answered while the stream is full.
const STREAM_WINDOW: u32 = 2 << 20;

pub(super) const CHECK_NETWORK: &str = "check --provider-endpoint, that the server runs, and that network policies allow the connection";
const CHECK_CLIENT_CERTIFICATE: &str =
    "give the agent an unexpired client certificate of a CA that the server trusts";

/// An HTTP/2 connection. It is closed on drop.
pub(crate) struct Connection {
    sender: SendRequest<Body>,
    origin: Uri,
    tls: Option<Arc<ClientConfig>>,
    _driver: JoinSet<hyper::Result<()>>,
}

// === impl Connection ===

impl Connection {
    /// Connects, and checks that the server answers gRPC.
    pub(super) async fn open(
        target: &Target,
        tls: Option<Arc<ClientConfig>>,
    ) -> Result<Self, Failure> {
        // A tunnel has its own time limits.
        let tunnel = match &target.tunnel {
            Some(tunnel) => Some(tunnel.open().await),
            None => None,
        };
        let tunnel =
            tunnel.transpose().map_err(|cause| Failure::new(Unreachable, cause, CHECK_NETWORK))?;
        timeout(TIMEOUT, Self::connect(target, tunnel, tls)).await.map_err(|_| no_answer())?
    }

    async fn connect(
        target: &Target,
        tunnel: Option<Box<dyn Socket>>,
        tls: Option<Arc<ClientConfig>>,
    ) -> Result<Self, Failure> {
        let HostPort { host, port } = &target.address;
        let socket = match tunnel {
            Some(socket) => socket,
            None => Box::new(
                TcpStream::connect((&*host.to_str(), *port))
                    .await
                    .and_then(|socket| socket.set_nodelay(true).map(|()| socket))
                    .map_err(|error| Failure::new(Unreachable, error, CHECK_NETWORK))?,
            ),
        };
        let Some(tls) = tls else {
            let fix = "if it needs TLS, set --provider-tls-cert-dir or --provider-tls-cert-secret; \
                       otherwise check --provider-endpoint";
            let connection = Self::start(socket, format!("http://{}", target.address), None).await;
            return connection.ok_or_else(|| {
                Failure::new(Protocol, "the server does not answer gRPC without TLS", fix)
            });
        };
        let host = target.server_name.as_ref().unwrap_or(host).clone();
        let socket = secure(socket, host.clone(), Arc::clone(&tls)).await?;
        let origin = format!("https://{}", HostPort { host, port: *port });
        Self::start(socket, origin, Some(tls)).await.ok_or_else(|| {
            Failure::new(Protocol, "the server does not answer gRPC", "check --provider-endpoint")
        })
    }

    /// Starts HTTP/2; `None` if the server does not speak it.
    async fn start(
        socket: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
        origin: String,
        tls: Option<Arc<ClientConfig>>,
    ) -> Option<Self> {
        let (sender, driver) = Builder::new(TokioExecutor::new())
            .initial_stream_window_size(STREAM_WINDOW)
            .initial_connection_window_size(2 * STREAM_WINDOW)
            .handshake(TokioIo::new(socket))
            .await
            .ok()?;
        let origin = origin.parse().ok()?;
        let connection = Self { sender, origin, tls, _driver: JoinSet::from_iter([driver]) };
        connection.answers().await.then_some(connection)
    }

    /// Whether the connection was opened with this configuration.
    pub(super) fn uses(&self, tls: &Arc<ClientConfig>) -> bool {
        self.tls.as_ref().is_some_and(|own| Arc::ptr_eq(own, tls))
    }

    /// Fails if the server is silent. A connection that breaks ends its streams by itself.
    ///
    /// The pings of HTTP/2 cannot be used: servers in Go disconnect a client that sends them more
    /// often than every five minutes.
    pub(super) async fn ping(&self) -> Result<(), Failure> {
        timeout(TIMEOUT, self.answers()).await.map(drop).map_err(|_| no_answer())
    }

    /// Whether the server answers a request in any way. Hubble Relay serves flows while it still
    /// reports `NOT_SERVING`, and Goldmane has no health service.
    async fn answers(&self) -> bool {
        let answer = self.stream("/grpc.health.v1.Health/Check", &()).await;
        answer.err().is_none_or(|status| status.source().is_none())
    }

    /// Calls a method that has one answer.
    pub(super) async fn call<Answer: Message + Default>(
        &self,
        method: &'static str,
        request: &impl Message,
    ) -> Result<Answer, Status> {
        let answer = async { self.stream(method, request).await?.message().await };
        let answer = timeout(CALL_TIMEOUT, answer).await;
        let answer = answer.map_err(|_| Status::deadline_exceeded("no answer in time"))??;
        let answer = answer.ok_or_else(|| Status::internal("the answer is missing"))?;
        Answer::decode(answer).map_err(|error| Status::data_loss(error.to_string()))
    }

    /// Calls a method that streams its answers. Servers in Go send the headers, which this awaits,
    /// only with the first answer.
    pub(super) async fn stream(
        &self,
        method: &'static str,
        request: &impl Message,
    ) -> Result<Streaming<Bytes>, Status> {
        self.exchange(method, None, tokio_stream::once(request.encode_to_vec())).await
    }

    /// Calls a method that streams in both directions. The messages are encoded.
    pub(crate) async fn exchange(
        &self,
        method: &'static str,
        token: Option<&str>,
        requests: impl Stream<Item = Vec<u8>> + Send + 'static,
    ) -> Result<Streaming<Bytes>, Status> {
        let mut request = Request::new(requests);
        if let Some(token) = token {
            let header = format!("Bearer {}", token.trim()).parse();
            let header =
                header.map_err(|_| Status::unauthenticated("the token is not one line"))?;
            request.metadata_mut().insert("authorization", header);
        }
        let mut sender = self.sender.clone();
        let service = tower::service_fn(move |request| sender.send_request(request));
        Grpc::with_origin(service, self.origin.clone())
            .max_decoding_message_size(MAX_MESSAGE)
            .streaming(request, PathAndQuery::from_static(method), RawCodec)
            .await
            .map(Response::into_inner)
    }
}

/// Runs the TLS handshake. In TLS 1.3 a server refuses the client's certificate only after it, so
/// this also waits for the server's first bytes.
async fn secure(
    socket: Box<dyn Socket>,
    name: ServerName<'static>,
    tls: Arc<ClientConfig>,
) -> Result<TlsStream<Box<dyn Socket>>, Failure> {
    let handshake = TlsConnector::from(tls).connect(name, socket).await;
    let mut socket = handshake.map_err(|error| handshake_failure(&error))?;
    if let Ok(Err(error)) = timeout(GREETING_TIMEOUT, socket.fill_buf()).await {
        let cause = format!("the server refused the client after the TLS handshake: {error}");
        return Err(Failure::new(Certificate, cause, CHECK_CLIENT_CERTIFICATE));
    }
    Ok(socket)
}

fn handshake_failure(error: &io::Error) -> Failure {
    use rustls::Error::{AlertReceived, InvalidCertificate, PeerIncompatible};
    let (kind, fix) = match error.get_ref().and_then(|inner| inner.downcast_ref()) {
        Some(InvalidCertificate(
            CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
        )) => (Certificate, "set --provider-tls-server-name to a name in the server's certificate"),
        // The text of these errors has the current time, so each attempt would be logged.
        Some(InvalidCertificate(
            CertificateError::Expired
            | CertificateError::ExpiredContext { .. }
            | CertificateError::NotValidYetContext { .. },
        )) => {
            let cause = "the server's certificate has expired or is not valid yet";
            return Failure::new(Certificate, cause, "renew it, or correct the clock");
        }
        Some(InvalidCertificate(
            CertificateError::UnknownIssuer | CertificateError::BadSignature,
        )) => (Certificate, "put the CA that signed the server's certificate into ca.crt"),
        Some(InvalidCertificate(_)) => (
            Certificate,
            "give the server a server certificate of X.509 version 3 that is not a CA",
        ),
        Some(
            PeerIncompatible(_)
            | AlertReceived(
                AlertDescription::ProtocolVersion | AlertDescription::NoApplicationProtocol,
            ),
        ) => (Protocol, "check that --provider-endpoint serves gRPC with TLS 1.2 or 1.3"),
        Some(AlertReceived(_)) => (Certificate, CHECK_CLIENT_CERTIFICATE),
        Some(_) | None => (
            Protocol,
            "check the port in --provider-endpoint; a server without TLS needs \
             --provider-tls-mode insecure",
        ),
    };
    Failure::new(kind, format_args!("the TLS handshake failed: {error}"), fix)
}

fn no_answer() -> Failure {
    Failure::new(Unreachable, format_args!("no answer in {} s", TIMEOUT.as_secs()), CHECK_NETWORK)
}
