//! The ports on which the kubelet connects to pods: for probes and for lifecycle hooks.

use std::collections::BTreeSet;
use std::sync::Arc;

use k8s_openapi::api::core::v1::{Container, LifecycleHandler, PodSpec, Probe};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use netenf_learn::Workload;

use super::{Index, MAX_OWNER_DEPTH};

/// The TCP ports on which the kubelet connects to a pod's containers, sorted. `None` if the
/// containers are unknown, as in a cluster state without them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct ProbePorts(Option<Arc<[u16]>>);

impl Index {
    /// The probe ports in the workload's template, in those of the objects that it controls, and of
    /// each of its pods, where they are known. Other controllers add sidecars with probes of their
    /// own to pods.
    pub(super) fn known_probe_ports<'a>(
        &'a self,
        workload: &Workload,
        depth: usize,
    ) -> Box<dyn Iterator<Item = &'a [u16]> + 'a> {
        let template = self.workloads.get(workload).map(|entry| &entry.probe_ports);
        let pods = self.pods_by_owner.get(workload).into_iter().flatten();
        let pods = pods.filter_map(|key| Some(&self.pods.get(key)?.probe_ports));
        let controlled = self
            .dependents
            .get(workload)
            .into_iter()
            .flatten()
            .filter(move |_| depth < MAX_OWNER_DEPTH);
        let own = template.into_iter().chain(pods).filter_map(ProbePorts::known);
        Box::new(own.chain(controlled.flat_map(move |one| self.known_probe_ports(one, depth + 1))))
    }
}

impl ProbePorts {
    pub(super) fn of(spec: &PodSpec) -> Self {
        if spec.containers.is_empty() {
            return Self(None);
        }
        let containers = spec.containers.iter().chain(spec.init_containers.iter().flatten());
        let ports = containers.flat_map(|container| {
            let ports = container_probe_ports(container);
            ports.into_iter().filter_map(|port| number(container, port))
        });
        Self(Some(ports.collect::<BTreeSet<u16>>().into_iter().collect()))
    }

    pub(super) fn known(&self) -> Option<&[u16]> {
        self.0.as_deref()
    }

    /// Adds the ports of other pods of the same workload.
    pub(super) fn merge(&mut self, other: Self) {
        match (self.known(), other.known()) {
            (_, None) => {}
            (None, Some(_)) => *self = other,
            (Some(own), Some(ports)) if own == ports => {}
            (Some(own), Some(ports)) => {
                let all: BTreeSet<u16> = own.iter().chain(ports).copied().collect();
                *self = Self(Some(all.into_iter().collect()));
            }
        }
    }
}

fn container_probe_ports(container: &Container) -> Vec<IntOrString> {
    let probes = [&container.liveness_probe, &container.readiness_probe, &container.startup_probe];
    let lifecycle = container.lifecycle.iter();
    let hooks = lifecycle.flat_map(|lifecycle| [&lifecycle.post_start, &lifecycle.pre_stop]);
    let of_probes = probes.into_iter().flatten().filter_map(probe_port);
    of_probes.chain(hooks.flatten().filter_map(hook_port)).collect()
}

fn probe_port(probe: &Probe) -> Option<IntOrString> {
    let http = probe.http_get.as_ref().map(|action| action.port.clone());
    http.or_else(|| probe.tcp_socket.as_ref().map(|action| action.port.clone()))
        .or_else(|| probe.grpc.as_ref().map(|action| IntOrString::Int(action.port)))
}

fn hook_port(hook: &LifecycleHandler) -> Option<IntOrString> {
    let http = hook.http_get.as_ref().map(|action| action.port.clone());
    http.or_else(|| hook.tcp_socket.as_ref().map(|action| action.port.clone()))
}

/// The number of a port; a name is one of the container's own.
fn number(container: &Container, port: IntOrString) -> Option<u16> {
    let number = match port {
        IntOrString::Int(number) => number,
        IntOrString::String(name) => {
            let mut ports = container.ports.iter().flatten();
            ports.find(|port| port.name.as_ref() == Some(&name))?.container_port
        }
    };
    u16::try_from(number).ok().filter(|number| *number > 0)
}

#[cfg(test)]
mod tests;
