//! Reaches a Service from outside the cluster, through a port-forward to one of its pods.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{ConfigMap, Pod, Secret, Service};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kube::api::ListParams;
use kube::{Api, ResourceExt as _};
use tokio::io::{AsyncRead, AsyncWrite};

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

    /// The data of a Secret.
    pub fn secret_data(
        &self,
        namespace: &str,
        name: &str,
    ) -> Result<BTreeMap<String, Vec<u8>>, ClientError> {
        let secrets = Api::<Secret>::namespaced(self.client(), namespace);
        let secret = self.block_on(self.request("get a Secret", secrets.get(name)))?;
        Ok(secret.data.into_iter().flatten().map(|(key, value)| (key, value.0)).collect())
    }

    /// The data of a `ConfigMap`.
    pub fn config_map_data(
        &self,
        namespace: &str,
        name: &str,
    ) -> Result<BTreeMap<String, String>, ClientError> {
        let maps = Api::<ConfigMap>::namespaced(self.client(), namespace);
        Ok(self.block_on(self.request("get a ConfigMap", maps.get(name)))?.data.unwrap_or_default())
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

    /// The namespaces that have a Service of this name.
    pub fn namespaces_with_service(&self, name: &str) -> Result<Vec<String>, ClientError> {
        let services = Api::<Service>::all(self.client());
        let named = ListParams::default().fields(&format!("metadata.name={name}"));
        let found = self.block_on(self.request("list services", services.list(&named)))?;
        Ok(found.items.into_iter().filter_map(|service| service.metadata.namespace).collect())
    }

    /// Connects to a port of a Service, at a pod that runs now. It uses no local port, so other
    /// local users cannot reach it.
    pub async fn forward_to_service(
        &self,
        namespace: &str,
        name: &str,
        port: i32,
    ) -> Result<impl AsyncRead + AsyncWrite + Unpin + Send + use<>, ClientError> {
        let failed = |cause: &str| ClientError::Unanswered {
            operation: "forward a port".to_owned(),
            cause: cause.to_owned(),
        };
        let services = Api::<Service>::namespaced(self.client(), namespace);
        let spec =
            self.request("get a Service", services.get(name)).await?.spec.unwrap_or_default();
        let labels = spec.selector.iter().flatten().map(|(key, value)| format!("{key}={value}"));
        let labels = labels.collect::<Vec<_>>().join(",");
        if labels.is_empty() {
            return Err(failed("the Service has no selector"));
        }
        let pods = Api::<Pod>::namespaced(self.client(), namespace);
        let running = ListParams::default().labels(&labels).fields("status.phase=Running");
        let running = self.request("list pods", pods.list(&running)).await?.items;
        let pod = running.iter().max_by_key(|pod| {
            (pod.metadata.deletion_timestamp.is_none(), is_ready(pod), pod.creation_timestamp())
        });
        let pod = pod.ok_or_else(|| failed("the Service has no running pod"))?;
        let entry = spec.ports.into_iter().flatten().find(|entry| entry.port == port);
        let target = entry.and_then(|entry| entry.target_port).and_then(|to| pod_port(pod, &to));
        let target = target.ok_or_else(|| failed("the pod lacks the port of the Service"))?;
        let mut forwarder =
            self.request("forward a port", pods.portforward(&pod.name_any(), &[target])).await?;
        // The forwarder's task ends when the stream is dropped.
        forwarder.take_stream(target).ok_or_else(|| failed("the port-forward was closed"))
    }
}

fn is_ready(pod: &Pod) -> bool {
    let mut conditions = pod.status.iter().flat_map(|status| status.conditions.iter().flatten());
    conditions.any(|condition| condition.type_ == "Ready" && condition.status == "True")
}

fn pod_port(pod: &Pod, port: &IntOrString) -> Option<u16> {
    let number = match port {
        IntOrString::Int(number) => *number,
        IntOrString::String(name) => {
            let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
            let mut ports = containers.flat_map(|container| container.ports.iter().flatten());
            ports.find(|port| port.name.as_ref() == Some(name))?.container_port
        }
    };
    number.try_into().ok()
}
