//! Serves `netenf.v1.Controller` on the loopback interface of the pod.
//!
//! Clients reach it through a port-forward, so Kubernetes authorizes them: they need the right to
//! forward ports to the pod. Nothing listens on the pod network.
//!
//! ```text
//! FlowBuffer ────────────────► watch ───► WatchFlows   each observation is evaluated when it is sent
//! SharedStatus, Leadership ──► status ──► Status
//! Index, SharedObjectCache ──► explain ─► Explain      the same query as `kubectl netenf check`
//! ```

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError, RwLock};
use std::time::{Duration, Instant};

use anyhow::Context as _;
use netenf_analysis::monitor::Monitor;
use netenf_api::Backend;
use netenf_cluster::Kind;
use netenf_cluster::lease::Leadership;
use netenf_learn::{Config, Timestamp};
use netenf_objects::Index;
use netenf_proto::netenf::v1::controller_server::{Controller, ControllerServer};
use netenf_proto::netenf::v1::{
    ExplainRequest, ExplainResponse, ListCountsRequest, ListCountsResponse, ListDropsRequest,
    ListDropsResponse, StatusRequest, StatusResponse, WatchFlowsRequest, WatchFlowsResponse,
};
use tokio::sync::{AcquireError, OwnedSemaphorePermit, Semaphore, watch as channel};
use tokio_stream::wrappers::{ReceiverStream, TcpListenerStream};
use tonic::transport::Server;
use tonic::{Request, Response, Status};

use crate::drops::SharedDrops;
use crate::enforcement::Enforcement;
use crate::flow_buffer::FlowBuffer;
use crate::listen_address::LoopbackAddress;
use crate::object_cache::SharedObjectCache;
use crate::status::SharedStatus;
use crate::violations::monitored_policies;

mod convert;
mod counts;
mod explain;
mod filter;
mod record;
mod status;
mod watch;

/// Maximum size of a request, in bytes.
const MAX_REQUEST: usize = 64 << 10;

/// Maximum number of concurrent requests of one connection.
const MAX_STREAMS: u32 = 32;

/// Maximum number of clients that watch flows.
const MAX_WATCHERS: usize = 16;

/// Maximum number of concurrent `Explain` requests. Further ones wait.
const MAX_QUERIES: usize = 2;

/// How many of them may include proposals. These need much memory, since proposals have many rules.
const MAX_PROPOSAL_QUERIES: usize = 1;

/// Time limit of a request, and of the start of a stream.
const TIMEOUT: Duration = Duration::from_secs(30);

/// How long prepared policies are used before they are read again.
const POLICY_LIFETIME: Duration = Duration::from_secs(1);

/// The data that requests read.
pub(crate) struct Service {
    pub(crate) flow_buffer: FlowBuffer,
    pub(crate) status: SharedStatus,
    pub(crate) drops: SharedDrops,
    pub(crate) index: Arc<RwLock<Index>>,
    pub(crate) cache: SharedObjectCache,
    pub(crate) config: Config,
    pub(crate) backend: Backend,
    pub(crate) enforcement: Arc<Enforcement>,
    pub(crate) leadership: Leadership,
    /// Kinds that are not indexed yet.
    pub(crate) pending_kinds: channel::Receiver<BTreeSet<Kind>>,
    /// Name of this replica's pod.
    pub(crate) pod: String,
    /// When the agent started.
    pub(crate) started: Timestamp,
}

/// A service that limits concurrent requests. Clones share the limits.
#[derive(Clone)]
struct LimitedService {
    service: Arc<Service>,
    watchers: Arc<Semaphore>,
    queries: Arc<Semaphore>,
    proposal_queries: Arc<Semaphore>,
    /// When the policies were last compiled, and the result.
    monitor: Arc<Mutex<(Option<Instant>, Monitor)>>,
}

/// Serves `service` until the process ends.
pub(crate) async fn serve(address: LoopbackAddress, service: Service) -> anyhow::Result<()> {
    let LoopbackAddress(address) = address;
    let listener = address.listen().await;
    let listener = listener.with_context(|| {
        format!("cannot serve gRPC at {address}; choose another --grpc-bind-address")
    })?;
    let Some(listener) = listener else { return Ok(()) };
    let local = listener.local_addr().context("cannot read the address of a listener")?;
    tracing::info!(what = "grpc", address = %local, "serving");
    let controller =
        ControllerServer::new(LimitedService::new(service)).max_decoding_message_size(MAX_REQUEST);
    let mut server = Server::builder()
        .timeout(TIMEOUT)
        .max_concurrent_streams(MAX_STREAMS)
        .http2_keepalive_interval(Some(TIMEOUT))
        .http2_max_pending_accept_reset_streams(Some(MAX_STREAMS as usize));
    let router = server.add_service(controller);
    tokio::spawn(async move {
        if let Err(error) = router.serve_with_incoming(TcpListenerStream::new(listener)).await {
            tracing::error!(what = "grpc", %error, "serving failed");
        }
    });
    Ok(())
}

// === impl LimitedService ===

#[tonic::async_trait]
impl Controller for LimitedService {
    type WatchFlowsStream = ReceiverStream<Result<WatchFlowsResponse, Status>>;

    async fn watch_flows(
        &self,
        request: Request<WatchFlowsRequest>,
    ) -> Result<Response<Self::WatchFlowsStream>, Status> {
        let selection = filter::FlowSelection::new(request.get_ref())?;
        let permit = self.watchers.clone().try_acquire_owned().map_err(|_| {
            Status::resource_exhausted(format!(
                "{MAX_WATCHERS} clients watch flows already; stop one of them"
            ))
        })?;
        Ok(Response::new(watch::start(self.clone(), selection, permit)))
    }

    async fn status(
        &self,
        _request: Request<StatusRequest>,
    ) -> Result<Response<StatusResponse>, Status> {
        Ok(Response::new(status::response(&self.service)))
    }

    async fn list_counts(
        &self,
        request: Request<ListCountsRequest>,
    ) -> Result<Response<ListCountsResponse>, Status> {
        let (cache, request) = (self.service.cache.clone(), request.into_inner());
        let response = tokio::task::spawn_blocking(move || counts::response(&cache, &request));
        let mut response = response.await.map_err(|error| Status::internal(error.to_string()))?;
        // What a standby has is from an earlier term.
        if !self.service.leadership.is_held() {
            response = ListCountsResponse::default();
        }
        Ok(Response::new(response))
    }

    async fn list_drops(
        &self,
        _: Request<ListDropsRequest>,
    ) -> Result<Response<ListDropsResponse>, Status> {
        if !self.service.leadership.is_held() {
            return Err(Status::unavailable("it is not the leader"));
        }
        Ok(Response::new(self.service.drops.to_response()))
    }

    async fn explain(
        &self,
        request: Request<ExplainRequest>,
    ) -> Result<Response<ExplainResponse>, Status> {
        let query = explain::ExplainQuery::new(request.into_inner())?;
        self.check_all_kinds_indexed()?;
        let permits = self.acquire_query_permits(query.includes_proposals()).await;
        let permits = permits.map_err(|_| Status::unavailable("the agent is shutting down"))?;
        let service = self.service.clone();
        let task = tokio::task::spawn_blocking(move || {
            let response = explain::response(&service, &query);
            drop(permits);
            response
        });
        let response = task.await.map_err(|_| Status::internal("the query failed unexpectedly"))?;
        response.map(Response::new)
    }
}

impl LimitedService {
    fn new(service: Service) -> Self {
        Self {
            service: Arc::new(service),
            watchers: Arc::new(Semaphore::new(MAX_WATCHERS)),
            queries: Arc::new(Semaphore::new(MAX_QUERIES)),
            proposal_queries: Arc::new(Semaphore::new(MAX_PROPOSAL_QUERIES)),
            monitor: Arc::default(),
        }
    }

    /// Waits until a query may run. A query with proposals waits for others of its kind first, so
    /// that it does not block queries without them.
    async fn acquire_query_permits(
        &self,
        includes_proposals: bool,
    ) -> Result<(Option<OwnedSemaphorePermit>, OwnedSemaphorePermit), AcquireError> {
        let proposal_permit = if includes_proposals {
            Some(self.proposal_queries.clone().acquire_owned().await?)
        } else {
            None
        };
        Ok((proposal_permit, self.queries.clone().acquire_owned().await?))
    }

    /// Fails while a kind is not indexed, since the answer would be about a part of the cluster.
    fn check_all_kinds_indexed(&self) -> Result<(), Status> {
        let pending = self.service.pending_kinds.borrow();
        if pending.is_empty() {
            return Ok(());
        }
        let kinds: Vec<&str> = pending.iter().map(|kind| kind.resource()).collect();
        let kinds = kinds.join(", ");
        Err(Status::unavailable(format!("not indexed yet: {kinds}; try again in a few seconds")))
    }

    /// The compiled policies, at most [`POLICY_LIFETIME`] old.
    fn monitor(&self) -> Monitor {
        let (updated_at, monitor) =
            &mut *self.monitor.lock().unwrap_or_else(PoisonError::into_inner);
        if updated_at.is_none_or(|time| time.elapsed() >= POLICY_LIFETIME) {
            let policies = monitored_policies(&self.service.cache.lock(), self.service.backend);
            monitor.update(
                self.service.index.read().unwrap_or_else(PoisonError::into_inner),
                &policies,
            );
            *updated_at = Some(Instant::now());
        }
        monitor.clone()
    }
}

#[cfg(test)]
mod tests;
