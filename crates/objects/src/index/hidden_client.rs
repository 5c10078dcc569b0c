//! Services that hide the addresses of their clients.
//!
//! With `externalTrafficPolicy: Cluster`, the default, a connection from outside may reach the pod
//! through another node, whose address replaces the client's. See "Preserving the client source IP"
//! in the documentation of Kubernetes.

use std::sync::Arc;

use k8s_openapi::api::core::v1::ServiceSpec;
use netenf_policy::{Labels, PodEndpoint, Protocol, Selector};

use super::{Index, Service, ServicePort, Target};

impl Index {
    /// The Services, as `namespace/name`, that forward to this port of the pod and hide the
    /// addresses of clients outside the cluster.
    pub fn services_hiding_clients(
        &self,
        pod: &PodEndpoint,
        (protocol, port): (Protocol, u16),
    ) -> Vec<String> {
        let is_named = |name: &Arc<str>| {
            pod.ports.contains(&netenf_policy::NamedPort {
                name: name.clone(),
                protocol,
                number: port,
            })
        };
        self.services_hiding_clients_at((&pod.namespace, &pod.labels), (protocol, port), is_named)
    }

    /// The same for pods with these labels; `is_named` says whether their port has a name.
    pub(super) fn services_hiding_clients_at(
        &self,
        (namespace, labels): (&Arc<str>, &Labels),
        (protocol, port): (Protocol, u16),
        is_named: impl Fn(&Arc<str>) -> bool,
    ) -> Vec<String> {
        let forwards = |own: &ServicePort| {
            own.protocol == protocol
                && match &own.target {
                    Target::Number(number) => *number == port,
                    Target::Name(name) => is_named(name),
                }
        };
        self.hiding_services(namespace, |service| {
            labels.contains_all(&service.selector) && service.ports.iter().any(forwards)
        })
    }

    /// The Services that hide the addresses of clients of these pods.
    pub fn services_hiding_clients_of(&self, namespace: &Arc<str>, pods: &Selector) -> Vec<String> {
        let workloads = self.top_workloads_in(namespace).map(|(_, entry)| &entry.labels);
        let selected: Vec<&Labels> = workloads.filter(|labels| pods.matches(labels)).collect();
        self.hiding_services(namespace, |service| {
            selected.iter().any(|labels| labels.contains_all(&service.selector))
        })
    }

    fn hiding_services(
        &self,
        namespace: &Arc<str>,
        is_wanted: impl Fn(&Service) -> bool,
    ) -> Vec<String> {
        let in_namespace = self.services.range((namespace.clone(), Arc::from(""))..);
        let in_namespace = in_namespace.take_while(|(key, _)| key.0 == *namespace);
        let hiding = in_namespace.filter(|(_, service)| {
            service.hides_clients && !service.selector.is_empty() && is_wanted(service)
        });
        hiding.map(|((namespace, name), _)| format!("{namespace}/{name}")).collect()
    }
}

/// Whether a node's address may replace that of clients outside the cluster.
pub(super) fn hides_clients(spec: &ServiceSpec) -> bool {
    let is_external = matches!(spec.type_.as_deref(), Some("NodePort" | "LoadBalancer"))
        || spec.external_ips.as_ref().is_some_and(|addresses| !addresses.is_empty())
        || spec.ports.iter().flatten().any(|port| port.node_port.is_some());
    is_external && spec.external_traffic_policy.as_deref() != Some("Local")
}

#[cfg(test)]
mod tests;
