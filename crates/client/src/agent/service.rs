//! Connects to the gRPC service of the leading agent, through a port-forward.

use std::time::Duration;

use hyper_util::rt::TokioIo;
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use kube::api::Portforwarder;
use netenf_proto::netenf::v1::controller_client::ControllerClient;
use netenf_proto::netenf::v1::{
    ListCountsRequest, ListCountsResponse, ListDropsRequest, ListDropsResponse, Role,
    StatusRequest, StatusResponse,
};
use tonic::transport::{Channel, Endpoint};

use super::leader::Leader;
use crate::connection::{Connection, Options};
use crate::error::{ClientError, root_cause};
use crate::runtime::Runtime;

/// The most bytes of the counts of all namespaces: those of a million edges fit.
const MAX_COUNTS_SIZE: usize = 256 << 20;

/// The way to the agent's gRPC service.
#[derive(Debug, Clone)]
pub struct Agent {
    route: Route,
    timeout: Duration,
    pub(super) runtime: Runtime,
}

#[derive(Debug, Clone)]
enum Route {
    PortForward(Connection),
    Direct(String),
}

/// A connection to one replica.
pub(super) struct Replica {
    pub(super) client: ControllerClient<Channel>,
    peer: Callee,
    forwarder: Option<Portforwarder>,
}

/// How errors name a replica, and how long it may take to answer.
struct Callee {
    name: String,
    next_step: String,
    timeout: Duration,
}

// === impl Agent ===

impl Agent {
    /// The agent that leads in a cluster at the time of each request.
    pub fn in_cluster(connection: &Connection) -> Self {
        Self {
            route: Route::PortForward(connection.clone()),
            timeout: connection.timeout(),
            runtime: connection.runtime().clone(),
        }
    }

    /// The agent at `HOST:PORT`, without TLS.
    pub fn direct(address: &str, options: &Options) -> Result<Self, ClientError> {
        let route = Route::Direct(address.to_owned());
        Ok(Self { route, timeout: options.request_timeout(), runtime: Runtime::start()? })
    }

    /// The state of the leader and of its source.
    pub fn status(&self) -> Result<StatusResponse, ClientError> {
        self.runtime.block_on(async { self.connect().await?.leader_status().await })
    }

    /// The connections that the leader has counted and not written, in one namespace or all.
    /// Returns `None` if the answer takes longer than `wait`.
    pub fn counts(
        &self,
        namespace: Option<&str>,
        wait: Duration,
    ) -> Result<Option<ListCountsResponse>, ClientError> {
        let namespace = namespace.unwrap_or_default().to_owned();
        let request = ListCountsRequest { namespace, with_tables: true };
        let answer = async {
            let replica = self.connect().await?;
            let mut client = replica.client.clone().max_decoding_message_size(MAX_COUNTS_SIZE);
            Ok(replica.call(client.list_counts(request)).await?.into_inner())
        };
        self.runtime.block_on(async { tokio::time::timeout(wait, answer).await }).ok().transpose()
    }

    /// The connections that policies of others have dropped since the agent leads.
    pub fn drops(&self) -> Result<ListDropsResponse, ClientError> {
        self.runtime.block_on(async {
            let replica = self.connect().await?;
            let answer = replica.call(replica.client.clone().list_drops(ListDropsRequest {})).await;
            Ok(answer?.into_inner())
        })
    }

    pub(super) async fn connect(&self) -> Result<Replica, ClientError> {
        match &self.route {
            Route::PortForward(connection) => Box::pin(forward(connection)).await,
            Route::Direct(address) => {
                let peer = Callee {
                    name: format!("the agent at {address}"),
                    next_step: "give the leader's HOST:PORT after --direct".to_owned(),
                    timeout: self.timeout,
                };
                let connect =
                    async { Endpoint::from_shared(format!("http://{address}"))?.connect().await };
                let client = ControllerClient::new(peer.call(connect).await?);
                Ok(Replica { client, peer, forwarder: None })
            }
        }
    }
}

/// Opens a port-forward to the leader. It uses no local port, so other local users cannot reach it.
async fn forward(connection: &Connection) -> Result<Replica, ClientError> {
    let Leader { namespace, pod, port, .. } = connection.find_leader().await?;
    let peer = Callee {
        name: format!("the agent {namespace}/{pod}"),
        next_step: format!("try again, and check kubectl logs -n {namespace} {pod}"),
        timeout: connection.timeout(),
    };
    let port = port.ok_or_else(|| {
        ClientError::agent(
            format!("{} serves no gRPC", peer.name),
            "start it without --grpc-bind-address=0",
        )
    })?;
    let pods = Api::<Pod>::namespaced(connection.client(), &namespace);
    let operation = format!("reach {}", peer.name);
    let mut forwarder = match connection.request(&operation, pods.portforward(&pod, &[port])).await
    {
        Err(ClientError::Refused { code: 400 | 404.., message, .. }) => {
            return Err(peer.error(&message));
        }
        result => result?,
    };
    let mut stream = forwarder.take_stream(port).map(TokioIo::new);
    let connector = tower::service_fn(move |_| {
        std::future::ready(
            stream.take().ok_or_else(|| std::io::Error::other("the port-forward was closed")),
        )
    });
    let channel = Endpoint::from_static("http://localhost").connect_with_connector_lazy(connector);
    Ok(Replica { client: ControllerClient::new(channel), peer, forwarder: Some(forwarder) })
}

// === impl Replica ===

impl Replica {
    /// The replica's state. Fails for a standby, which has no flows.
    pub(super) async fn leader_status(&self) -> Result<StatusResponse, ClientError> {
        let status = self.call(self.client.clone().status(StatusRequest {})).await?.into_inner();
        if status.role() == Role::Standby {
            return Err(self.error("it is not the leader"));
        }
        Ok(status)
    }

    /// Awaits an answer within the time limit.
    pub(super) async fn call<T>(
        &self,
        call: impl Future<Output = tonic::Result<T>>,
    ) -> Result<T, ClientError> {
        self.peer
            .call(async { call.await.map_err(|it| std::io::Error::other(describe(&it))) })
            .await
    }

    pub(super) fn error(&self, cause: &str) -> ClientError {
        self.peer.error(cause)
    }
}

impl Drop for Replica {
    fn drop(&mut self) {
        if let Some(forwarder) = &self.forwarder {
            forwarder.abort();
        }
    }
}

/// The agent's message, or else what happened to the connection.
pub(super) fn describe(status: &tonic::Status) -> String {
    std::error::Error::source(status).map_or_else(|| status.message().to_owned(), root_cause)
}

// === impl Callee ===

impl Callee {
    async fn call<T, E: std::error::Error + 'static>(
        &self,
        call: impl Future<Output = Result<T, E>>,
    ) -> Result<T, ClientError> {
        match tokio::time::timeout(self.timeout, call).await {
            Ok(answer) => answer.map_err(|error| self.error(&root_cause(&error))),
            Err(_) => Err(self.error(&format!("no answer in {:?}", self.timeout))),
        }
    }

    fn error(&self, cause: &str) -> ClientError {
        ClientError::agent(format!("cannot read from {}: {cause}", self.name), &self.next_step)
    }
}
