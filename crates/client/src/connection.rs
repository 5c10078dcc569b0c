//! The connection to the API server of a kubeconfig.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use k8s_openapi::api::authentication::v1::SelfSubjectReview;
use k8s_openapi::api::authorization::v1::{ResourceAttributes, SelfSubjectAccessReview};
use kube::Api;
use kube::api::PostParams;

use crate::error::ClientError;
use crate::runtime::Runtime;
use transport::Transport;

mod kubeconfig;
mod login;
mod oidc;
mod options;
mod process;
mod proxy;
mod transport;
mod version_1;

pub use kubeconfig::read_kubeconfig;
pub use options::{Notice, Options};

/// A client of an API server. Clones share their connections.
#[derive(Clone)]
pub struct Connection(Arc<Shared>);

struct Shared {
    client: kube::Client,
    transport: Arc<Transport>,
    context: String,
    server: String,
    /// The server and its proxy, for messages.
    route: String,
    timeout: Duration,
    agent_namespace: Option<String>,
    user: OnceLock<String>,
    runtime: Runtime,
}

// === impl Connection ===

impl Connection {
    /// Reads the kubeconfig, and runs its login plugin if it has one. Sends no request.
    pub fn open(options: &Options) -> Result<Self, ClientError> {
        let (context, config) = kubeconfig::load(options)?;
        // A renewal reads the kubeconfig again, whose current context may be another one by then.
        let options = &Options { context: Some(context.clone()), ..options.clone() };
        let server = proxy::without_credentials(&config.cluster_url);
        let route = match &config.proxy_url {
            Some(url) => format!("{server} through the proxy {}", proxy::without_credentials(url)),
            None => server.clone(),
        };
        options.notify(Notice::Connecting { context: &context, route: &route });
        let runtime = Runtime::start()?;
        let (client, transport) = runtime.block_on(async { Transport::start(config, options) })?;
        Ok(Self(Arc::new(Shared {
            client,
            transport,
            context,
            server,
            route,
            timeout: options.request_timeout(),
            agent_namespace: options.agent_namespace.clone().filter(|name| !name.is_empty()),
            user: OnceLock::new(),
            runtime,
        })))
    }

    /// The namespace of the context.
    pub fn namespace(&self) -> &str {
        self.0.client.default_namespace()
    }

    /// The name of the context; `in-cluster` in a pod, and empty if only flags name the cluster.
    pub fn context(&self) -> &str {
        &self.0.context
    }

    /// The URL of the API server.
    pub fn server(&self) -> &str {
        &self.0.server
    }

    /// The user's name as the API server reports it; `None` if it does not answer.
    pub fn user(&self) -> Option<String> {
        if let Some(user) = self.0.user.get() {
            return Some(user.clone());
        }
        let (api, parameters) = (Api::all(self.client()), PostParams::default());
        let review = SelfSubjectReview::default();
        let answer = self.block_on(self.request("get your name", api.create(&parameters, &review)));
        let name = answer.ok()?.status?.user_info?.username?;
        Some(self.0.user.get_or_init(|| name).clone())
    }

    /// Whether the user may apply `verb` to `RESOURCE[.GROUP][/SUBRESOURCE]` in a namespace, or in all.
    pub fn can(
        &self,
        verb: &str,
        resource: &str,
        namespace: Option<&str>,
    ) -> Result<bool, ClientError> {
        let (resource, subresource) = resource.split_once('/').unwrap_or((resource, ""));
        let (resource, group) = resource.split_once('.').unwrap_or((resource, ""));
        let mut review = SelfSubjectAccessReview::default();
        review.spec.resource_attributes = Some(ResourceAttributes {
            verb: Some(verb.to_owned()),
            group: Some(group.to_owned()),
            resource: Some(resource.to_owned()),
            subresource: Some(subresource.to_owned()),
            namespace: namespace.map(str::to_owned),
            ..ResourceAttributes::default()
        });
        let (api, parameters) = (Api::all(self.client()), PostParams::default());
        let answer =
            self.block_on(self.request("check your rights", api.create(&parameters, &review)))?;
        Ok(answer.status.is_some_and(|status| status.allowed))
    }

    pub(crate) fn client(&self) -> kube::Client {
        self.0.client.clone()
    }

    pub(crate) fn runtime(&self) -> &Runtime {
        &self.0.runtime
    }

    pub(crate) fn timeout(&self) -> Duration {
        self.0.timeout
    }

    pub(crate) fn agent_namespace(&self) -> Option<&str> {
        self.0.agent_namespace.as_deref()
    }

    /// The time of the latest answer by the API server's clock. The user's clock may be wrong.
    pub fn server_time(&self) -> jiff::Timestamp {
        self.0.transport.server_time().unwrap_or_else(jiff::Timestamp::now)
    }

    /// Runs a future that uses this connection.
    pub fn block_on<T>(&self, future: impl Future<Output = T>) -> T {
        self.0.runtime.block_on(future)
    }

    /// Awaits a request within the time limit. `operation` follows "cannot" in an error.
    pub(crate) async fn request<T>(
        &self,
        operation: &str,
        request: impl Future<Output = kube::Result<T>>,
    ) -> Result<T, ClientError> {
        let Shared { route, timeout, .. } = &*self.0;
        match tokio::time::timeout(*timeout, request).await {
            Ok(answer) => {
                answer.map_err(|error| ClientError::from_request(operation, route, &error))
            }
            Err(_) => Err(ClientError::Unanswered {
                operation: operation.to_owned(),
                cause: format!("no answer from {route} in {timeout:?}"),
            }),
        }
    }
}

impl std::fmt::Debug for Connection {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Connection").field("server", &self.server()).finish_non_exhaustive()
    }
}
