//! Skips traffic that every policy allows: the kubelet's probes, and from a pod to itself.
//!
//! Network plugins allow all connections from the pod's own node, because the kubelet's probes come
//! from there. The API server and programs on the host's network may connect from there too, and
//! policies deny them once the pod runs on another node. So only connections to the ports of probes
//! are skipped, if the pod's containers are known.

use netenf_policy::{Protocol, SIDECAR_PORTS};

use super::Learner;
use super::endpoint::ResolvedEndpoints;
use crate::classify::SkipReason;
use crate::cluster_lookup::ClusterLookup;
use crate::config::PeerKind;
use crate::identity::Identity;
use crate::observation::{Entities, FlowEndpoint, Observation, Provider, Transport};
use crate::resolve::is_ambient_probe;
use crate::totals::ObservationTotals;

fn bypasses_sidecar(observation: &Observation) -> bool {
    observation.provider != Provider::Ztunnel
        && (!matches!(observation.transport, Transport::Tcp(_))
            || observation.destination_port.is_some_and(|port| SIDECAR_PORTS.contains(&port)))
}

impl<D: ClusterLookup> Learner<D> {
    /// Returns an error for traffic that no policy can deny.
    pub(super) fn skip_always_allowed(
        &self,
        observation: &Observation,
        endpoints: ResolvedEndpoints,
    ) -> Result<(), SkipReason> {
        let (source, destination) = (&observation.source, &observation.destination);
        // ztunnel sees a pod's calls to itself only if they pass a Service, and applies policies.
        let is_same_pod = source.address.is_some() && source.address == destination.address;
        if is_same_pod && observation.provider != Provider::Ztunnel {
            return Err(SkipReason::SamePod);
        }
        if self.identities[endpoints.destination as usize].identity.namespace().is_none() {
            return Ok(());
        }
        if self.config.backend.peers == PeerKind::Identity && bypasses_sidecar(observation) {
            return Err(SkipReason::NotSubject);
        }
        let is_allowed = !self.config.compat.node_probes
            && self.is_from_own_node(observation, endpoints)
            && self.may_be_probe(observation, endpoints);
        if is_allowed { Err(SkipReason::NodeLocal) } else { Ok(()) }
    }

    /// Whether a connection from the pod's own node may be one of the kubelet.
    fn may_be_probe(&self, observation: &Observation, endpoints: ResolvedEndpoints) -> bool {
        let pod = &self.identities[endpoints.destination as usize].identity;
        let Some(workload) = pod.workload() else { return true };
        let is_tcp = matches!(observation.transport, Transport::Tcp(_));
        // No probe uses port 0.
        let port = observation.destination_port.filter(|_| is_tcp).unwrap_or_default();
        self.cluster.is_probe_port(workload, port).unwrap_or(true)
    }

    /// Whether the source is the node on which the destination pod runs.
    fn is_from_own_node(&self, observation: &Observation, endpoints: ResolvedEndpoints) -> bool {
        let (source, destination) = (&observation.source, &observation.destination);
        let is_host = source.identity.entities.contains(Entities::HOST);
        let (Identity::Node { name, .. } | Identity::Router { node: name }) =
            &self.identities[endpoints.source as usize].identity
        else {
            // If the API server runs on the pod's node, Cilium reports both identities.
            return is_host;
        };
        let node = destination
            .address
            .and_then(|address| self.cluster.node_of_address(address, observation.time));
        let is_source_known = source.address.is_some_and(|address| {
            !self.cluster.is_empty()
                && self.cluster.address_owner(address, observation.time).is_some()
        });
        match node {
            Some(node) if is_source_known => node == *name,
            Some(_) | None => is_host,
        }
    }

    /// Counts a kubelet probe under Istio ambient: ingress proposals include a rule for it.
    pub(super) fn add_probe(
        &mut self,
        observation: &Observation,
        workload: u32,
        port: u16,
        protocol: Protocol,
    ) {
        let Some(address) = observation.source.address else { return };
        let key = (workload, port, protocol, address);
        if self.probes.len() < self.config.limits.edges || self.probes.contains_key(&key) {
            self.probes.entry(key).or_insert(ObservationTotals::EMPTY).add(observation.time);
        }
    }
}

/// The skip reason for a kubelet probe under Istio ambient, or for the answer to one.
pub(super) fn probe_skip_reason(observation: &Observation) -> Option<SkipReason> {
    let is_probe = |endpoint: &FlowEndpoint| endpoint.address.is_some_and(is_ambient_probe);
    match (is_probe(&observation.source), is_probe(&observation.destination)) {
        (true, _) => Some(SkipReason::AmbientProbe),
        (false, true) => Some(SkipReason::Reply),
        (false, false) => None,
    }
}
