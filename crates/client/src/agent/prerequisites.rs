//! Looks for what an installation needs from the source of flows.

use k8s_openapi::api::core::v1::{Secret, Service};
use kube::Api;

use crate::connection::Connection;
use crate::error::ClientError;

// === impl Connection ===

impl Connection {
    /// Whether the Secret exists. Its data is not read.
    pub fn has_secret(&self, namespace: &str, name: &str) -> Result<bool, ClientError> {
        self.block_on(async {
            let secrets = Api::<Secret>::namespaced(self.client(), namespace);
            Ok(self.request("get a Secret", secrets.get_metadata_opt(name)).await?.is_some())
        })
    }

    /// The ports of a Service; none if it does not exist.
    pub fn service_ports(&self, namespace: &str, name: &str) -> Result<Vec<i32>, ClientError> {
        self.block_on(async {
            let services = Api::<Service>::namespaced(self.client(), namespace);
            let service = self.request("get a Service", services.get_opt(name)).await?;
            let ports = service.and_then(|service| service.spec?.ports).unwrap_or_default();
            Ok(ports.iter().map(|entry| entry.port).collect())
        })
    }
}
