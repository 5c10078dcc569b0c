//! The connection to the API server of a kubeconfig.

use std::sync::Arc;
use std::time::Duration;

use kube::config::KubeConfigOptions;
use tokio::runtime::Runtime;

use crate::error::ClientError;

/// What overrides the kubeconfig: the global flags of kubectl.
#[derive(Debug, Clone, Default)]
pub struct Options {
    /// The context to use.
    pub context: Option<String>,
}

/// A client of an API server. Clones share their connections.
#[derive(Clone)]
pub struct Connection {
    runtime: Arc<Runtime>,
    client: kube::Client,
    timeout: Duration,
}

// === impl Connection ===

impl Connection {
    /// Reads the kubeconfig, and runs its login plugin if it has one. Sends no request.
    pub fn open(options: &Options) -> Result<Self, ClientError> {
        let mut runtime = tokio::runtime::Builder::new_multi_thread();
        let runtime = runtime.worker_threads(1).enable_all().build();
        let runtime = runtime.map_err(|_| ClientError::NoCluster)?;
        let options = KubeConfigOptions { context: options.context.clone(), ..Default::default() };
        let client = runtime.block_on(async {
            kube::Client::try_from(kube::Config::from_kubeconfig(&options).await.ok()?).ok()
        });
        let client = client.ok_or(ClientError::NoCluster)?;
        Ok(Self { runtime: Arc::new(runtime), client, timeout: Duration::from_secs(30) })
    }

    /// The namespace of the context.
    pub fn namespace(&self) -> &str {
        self.client.default_namespace()
    }

    pub(crate) fn client(&self) -> kube::Client {
        self.client.clone()
    }

    pub(crate) fn block_on<T>(&self, future: impl Future<Output = T>) -> T {
        self.runtime.block_on(future)
    }

    /// Awaits a request within the time limit. `operation` follows "cannot" in an error.
    pub(crate) async fn request<T>(
        &self,
        operation: &str,
        request: impl Future<Output = kube::Result<T>>,
    ) -> Result<T, ClientError> {
        let operation = operation.to_owned();
        match tokio::time::timeout(self.timeout, request).await {
            Ok(Ok(answer)) => Ok(answer),
            Ok(Err(kube::Error::Api(status))) => {
                Err(ClientError::Refused { operation, code: status.code, message: status.message })
            }
            Ok(Err(error)) => Err(ClientError::Unanswered { operation, cause: error.to_string() }),
            Err(error) => Err(ClientError::Unanswered { operation, cause: error.to_string() }),
        }
    }
}

impl std::fmt::Debug for Connection {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Connection").finish_non_exhaustive()
    }
}
