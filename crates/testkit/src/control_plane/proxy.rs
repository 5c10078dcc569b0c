//! A proxy in front of the API server that lets requests fail, as networks and overloaded servers
//! do. It uses the certificate of the API server, and forwards tokens and watches.
//!
//! A test decides on each request twice: when it arrives, and when the API server has answered it.
//! It can also do something else then, such as kill the client.

use std::net::TcpListener;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use tokio::runtime::{Builder, Runtime};

use super::client::{Client, Server};
use super::{Base, ControlPlane};
use upstream::Upstream;

mod serve;
mod upstream;

/// A running proxy. It ends when this value is dropped.
pub struct Proxy {
    runtime: Option<Runtime>,
    port: u16,
    authority: PathBuf,
    shared: Arc<Shared>,
}

/// A request of a client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Request {
    /// `GET`, `POST`, `PUT`, `PATCH` or `DELETE`.
    pub method: String,
    /// The path with its query.
    pub path: String,
}

/// When a test decides on a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stage {
    /// Before the request is sent to the API server.
    Request,
    /// After the API server answered with this status, before the client gets the answer.
    Response(u16),
}

/// What the proxy does with a request or its answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    /// Forward it.
    Pass,
    /// Close the connection to the client.
    Cut,
    /// Answer with this status, in the form that an API server uses.
    Answer {
        /// The status.
        status: u16,
        /// The header `Retry-After`.
        retry_after: Option<Duration>,
    },
}

/// A request, and the status of its answer.
#[derive(Debug, Clone)]
pub struct RecordedRequest {
    /// The request.
    pub request: Request,
    /// The time of its arrival.
    pub at: Instant,
    /// The status that the client got; `None` without an answer.
    pub status: Option<u16>,
}

type Decide = dyn Fn(&Request, Stage) -> Action + Send + Sync;

/// The state that connections share with the test.
struct Shared {
    decide: RwLock<Arc<Decide>>,
    records: Mutex<Vec<RecordedRequest>>,
    /// If set, lists and watches of the whole cluster contain only this namespace.
    namespace: Option<String>,
    upstream: Upstream,
}

// === impl Proxy ===

impl Proxy {
    /// Starts a proxy that forwards all requests.
    ///
    /// # Errors
    /// If it cannot listen.
    pub fn start(plane: &ControlPlane) -> anyhow::Result<Self> {
        Self::start_with(&plane.base, None)
    }

    /// Starts a proxy for which `namespace` seems to be the only one of the cluster, so that
    /// several agents can run on one control plane. Cluster-wide objects are not hidden.
    ///
    /// # Errors
    /// If it cannot listen.
    pub fn start_for_namespace(plane: &ControlPlane, namespace: &str) -> anyhow::Result<Self> {
        Self::start_with(&plane.base, Some(namespace.to_owned()))
    }

    fn start_with(base: &Base, namespace: Option<String>) -> anyhow::Result<Self> {
        let runtime = Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
        let listener =
            TcpListener::bind(("127.0.0.1", 0)).context("cannot listen for the proxy")?;
        listener.set_nonblocking(true)?;
        let port = listener.local_addr()?.port();
        let authority = base.secrets.cluster.certificate.clone();
        let shared = Arc::new(Shared {
            decide: RwLock::new(Arc::new(|_, _| Action::Pass)),
            records: Mutex::default(),
            namespace,
            upstream: Upstream::new(base.api_server_port, &authority)?,
        });
        let acceptor = serve::acceptor(&base.secrets.serving)?;
        runtime.spawn(serve::run(listener, acceptor, Arc::clone(&shared)));
        Ok(Self { runtime: Some(runtime), port, authority, shared })
    }

    /// The same client with this proxy as its server.
    ///
    /// # Errors
    /// If the client has a certificate, which the proxy cannot forward.
    pub fn client(&self, client: &Client) -> anyhow::Result<Client> {
        ensure!(client.has_token(), "the proxy forwards tokens, but not client certificates");
        client.for_server(&Server {
            host: "127.0.0.1",
            port: self.port,
            authority: &self.authority,
        })
    }

    /// Lets `decide` decide on all further requests. It may block: only its request waits.
    pub fn decide(&self, decide: impl Fn(&Request, Stage) -> Action + Send + Sync + 'static) {
        *self.shared.decide.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(decide);
    }

    /// All requests so far, in the order of their arrival.
    pub fn recorded_requests(&self) -> Vec<RecordedRequest> {
        self.shared.records().clone()
    }
}

impl Drop for Proxy {
    /// Shuts the runtime down in the background. Dropping it would block, which panics in async
    /// tests.
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

// === impl Request ===

impl Request {
    /// Whether it may change objects.
    pub fn is_write(&self) -> bool {
        self.method != "GET"
    }

    /// Whether it is a watch.
    pub fn is_watch(&self) -> bool {
        self.path.contains("watch=true") || self.path.contains("watch=1")
    }

    /// Whether it is about this resource, given by its plural name.
    pub fn is_about(&self, plural: &str) -> bool {
        let (path, _) = self.path.split_once('?').unwrap_or((&self.path, ""));
        path.split('/').any(|part| part == plural)
    }
}

// === impl Shared ===

impl Shared {
    fn records(&self) -> MutexGuard<'_, Vec<RecordedRequest>> {
        self.records.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records a request, and returns its index.
    fn record(&self, request: &Request) -> usize {
        let mut records = self.records();
        records.push(RecordedRequest {
            request: request.clone(),
            at: Instant::now(),
            status: None,
        });
        records.len() - 1
    }

    /// Asks the test what to do.
    fn decide(&self, request: &Request, stage: Stage) -> Action {
        let decide = Arc::clone(&*self.decide.read().unwrap_or_else(PoisonError::into_inner));
        tokio::task::block_in_place(|| decide(request, stage))
    }
}
