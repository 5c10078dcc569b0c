//! The servers that the injected proxy of a mesh must reach before its pod starts.

use netenf_learn::ClusterLookup as _;
use netenf_learn::mesh::{LINKERD_COMPONENT_LABEL, linkerd_namespace};
use netenf_objects::Index;
use netenf_policy::{Endpoint, Labels, MeshMode, PodEndpoint, Protocol};

use crate::endpoint::endpoint_name;
use crate::reachability::Reachability;

const ISTIO_REVISION: &str = "istio.io/rev";

/// Pods of a control plane, and the TCP port on which proxies call them.
#[derive(Debug, Clone)]
pub(crate) struct ControlPlane {
    pub(crate) name: &'static str,
    /// Never empty.
    pub(crate) endpoints: Vec<Endpoint>,
    pub(crate) port: u16,
}

/// The control planes among the cluster's objects.
#[derive(Debug)]
pub(crate) struct ControlPlanes<'a> {
    index: &'a Index,
    pods: Vec<PodEndpoint>,
}

impl<'a> ControlPlanes<'a> {
    pub(crate) fn new(index: &'a Index) -> Self {
        let is_part = |labels: Labels| {
            labels.value("app") == Some("istiod") || labels.value(LINKERD_COMPONENT_LABEL).is_some()
        };
        let workloads =
            index.top_workloads().filter(|workload| index.labels(workload).is_some_and(is_part));
        let endpoints = workloads.filter_map(|workload| index.endpoints_of(workload)).flatten();
        Self { index, pods: endpoints.filter_map(|endpoint| endpoint.as_pod().cloned()).collect() }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.pods.is_empty()
    }

    /// What the first of the pods that has a proxy calls.
    pub(crate) fn needed_by_any(&self, pods: &[Endpoint]) -> Vec<ControlPlane> {
        let mut needed = pods.iter().filter_map(Endpoint::as_pod).map(|pod| self.needed_by(pod));
        needed.find(|needed| !needed.is_empty()).unwrap_or_default()
    }

    /// What the proxy of the pod calls; nothing if it has none.
    fn needed_by(&self, pod: &PodEndpoint) -> Vec<ControlPlane> {
        if self.index.mesh_mode(pod) == Some(MeshMode::Sidecar) {
            let mut istiod = self.find("istiod", ("app", "istiod"), "istio-system", 15012);
            let wanted =
                [&pod.labels, &pod.namespace_labels].map(|labels| labels.value(ISTIO_REVISION));
            let wanted = wanted.into_iter().flatten().next().unwrap_or("default");
            let has_revision = |server: &Endpoint| {
                server
                    .as_pod()
                    .is_some_and(|server| server.labels.value(ISTIO_REVISION) == Some(wanted))
            };
            // A tag of a revision is no label of its pods.
            if istiod.endpoints.iter().any(has_revision) {
                istiod.endpoints.retain(has_revision);
            }
            return vec![istiod];
        }
        let Some(namespace) = linkerd_namespace(&pod.labels) else { return Vec::new() };
        let parts = [
            ("linkerd-identity", "identity", 8080),
            ("linkerd-destination", "destination", 8086),
            ("linkerd-policy", "destination", 8090),
        ];
        let find =
            |(name, part, port)| self.find(name, (LINKERD_COMPONENT_LABEL, part), namespace, port);
        parts.into_iter().map(find).collect()
    }

    /// Says which of `sources` does not start, if its proxy cannot reach the control plane.
    pub(crate) fn denial(&self, reach: &Reachability, sources: &[Endpoint]) -> Option<String> {
        sources.iter().find_map(|source| {
            self.needed_by(source.as_pod()?).into_iter().find_map(|server| {
                let ControlPlane { name, endpoints, port } = server;
                let answer =
                    reach.check(std::slice::from_ref(source), &endpoints, (Protocol::Tcp, port))?;
                let decisions = [&answer.explanation.egress, &answer.explanation.ingress];
                let denial = decisions.into_iter().find(|decision| !decision.is_allowed)?;
                Some(format!(
                    "{} does not start, because its sidecar cannot reach {name} ({port}/TCP): {}",
                    endpoint_name(source),
                    denial.reason
                ))
            })
        })
    }

    /// The pods with the label. If the objects have none, one in `namespace` stands for them.
    fn find(
        &self,
        name: &'static str,
        label: (&'static str, &'static str),
        namespace: &str,
        port: u16,
    ) -> ControlPlane {
        let pods = self.pods.iter().filter(|pod| pod.labels.value(label.0) == Some(label.1));
        let mut endpoints: Vec<Endpoint> = pods.cloned().map(Endpoint::Pod).collect();
        if endpoints.is_empty() {
            let usual = [label].into_iter().chain((name == "istiod").then_some(("istio", "pilot")));
            let pod =
                PodEndpoint { labels: usual.collect(), ..self.index.any_pod_in(&namespace.into()) };
            endpoints.push(Endpoint::Pod(pod));
        }
        ControlPlane { name, endpoints, port }
    }
}
