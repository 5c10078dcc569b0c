//! Turns recorded endpoints into the endpoints that policies are evaluated for.

use std::collections::BTreeSet;
use std::net::IpAddr;

use ipnet::IpNet;
use netenf_learn::proposal::{ObservedEndpoint, Peer};
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::index::Index;
use netenf_policy::{AddressRange, Endpoint, Labels, MeshMode, PodEndpoint};
use netenf_proposals::lifecycle::peer::private_blocks;

use super::compiled::CompiledPolicies;

/// Resolves recorded endpoints by the cluster's objects.
///
/// A workload, node or API server has several addresses, and any of them may have been used. That
/// matters because IP blocks in policies match addresses of pods too.
pub(super) struct EndpointResolver<'a> {
    index: &'a Index,
    policies: &'a CompiledPolicies,
}

impl<'a> EndpointResolver<'a> {
    /// A resolver for endpoints that `policies` are evaluated for.
    pub(super) fn new(index: &'a Index, policies: &'a CompiledPolicies) -> Self {
        Self { index, policies }
    }

    /// All endpoints that a recorded one may have been, never none, and whether it was recorded as a
    /// pod.
    pub(super) fn resolve(&self, recorded: &ObservedEndpoint) -> (Vec<Endpoint>, bool) {
        match self.pod(recorded) {
            Some(pod) => (self.pods(&recorded.peer, pod), true),
            None => (self.outside(&recorded.peer), false),
        }
    }

    /// The pod with the recorded labels and identity, if the endpoint was recorded as a pod.
    pub(super) fn pod(&self, endpoint: &ObservedEndpoint) -> Option<PodEndpoint> {
        let (namespace, labels) = (endpoint.peer.namespace.as_ref()?, endpoint.labels.clone()?);
        let identity = endpoint.peer.identity.clone();
        let mut pod = self
            .index
            .with_traits(PodEndpoint { labels, identity, ..self.index.pod_in(namespace) }, None);
        // Only the proxies of a mesh report identities.
        if pod.identity.is_some() && matches!(pod.traits.mesh, None | Some(MeshMode::Outside)) {
            pod.traits.mesh = Some(MeshMode::Ambient);
        }
        Some(pod)
    }

    /// The recorded pod at the addresses of the running pods that it may have been, one of each
    /// range; never empty.
    pub(super) fn pods(&self, peer: &Peer, pod: PodEndpoint) -> Vec<Endpoint> {
        let (kind, name) = (peer.kind.as_deref(), peer.name.as_deref());
        let workload = Workload::new(
            pod.namespace.clone(),
            kind.unwrap_or_default(),
            name.unwrap_or_default(),
        );
        let endpoints = self.index.endpoints_of(&workload).unwrap_or_default();
        // A pod on the host network counts as its node, which has no recorded labels.
        let running = endpoints.iter().filter_map(Endpoint::as_pod);
        let running = running.filter(|running| running.labels.contains_all(&pod.labels));
        let mut addresses: Vec<IpAddr> =
            running.flat_map(|running| &running.addresses).copied().collect();
        if addresses.is_empty() {
            return vec![Endpoint::Pod(pod)];
        }
        let mut seen = BTreeSet::new();
        addresses.retain(|address| {
            seen.insert(self.policies.ranges.partition_point(|range| range.last < *address))
        });
        let at = |address| Endpoint::Pod(PodEndpoint { addresses: vec![address], ..pod.clone() });
        addresses.into_iter().map(at).collect()
    }

    /// All endpoints that one may have been that was not recorded as a pod; never empty.
    pub(super) fn outside(&self, peer: &Peer) -> Vec<Endpoint> {
        let mut addresses: Vec<IpAddr> = peer.address.into_iter().collect();
        addresses.extend(&peer.addresses);
        let found: Vec<Endpoint> = match (peer.kind.as_deref(), &peer.name) {
            // Cilium knows the API server as such, whatever its address is.
            (Some("ApiServer"), _)
                if self.index.is_for_cilium() && self.index.api_server().is_none() =>
            {
                addresses
                    .into_iter()
                    .map(|address| self.index.endpoint_at(address))
                    .chain([Endpoint::api_server()])
                    .collect()
            }
            (Some("Node"), name)
                if self.index.is_for_cilium()
                    && name
                        .as_ref()
                        .is_none_or(|name| self.index.endpoint_of_node(name).is_none()) =>
            {
                let addresses = self.index.matched_node_addresses(&addresses);
                vec![Endpoint::Node {
                    name: name.clone().unwrap_or_default(),
                    labels: Labels::default(),
                    addresses,
                }]
            }
            (Some("ApiServer"), _) => {
                addresses.extend(
                    self.index.api_server().into_iter().flat_map(|server| server.addresses),
                );
                addresses.into_iter().map(|address| self.index.endpoint_at(address)).collect()
            }
            (Some("Node"), Some(name)) => self.node(name, &addresses),
            (Some("Network"), Some(name)) if addresses.is_empty() => self.network(name),
            _ => addresses.into_iter().map(Endpoint::Address).collect(),
        };
        if found.is_empty() { vec![Endpoint::Unknown] } else { found }
    }

    /// An address that only rules for all addresses match, for one of Calico's networks: any public
    /// address (`pub`) or any private one (`pvt`). There is none for `pvt` if a rule or exception
    /// names a whole private network, as the address may be in it.
    fn network(&self, name: &str) -> Vec<Endpoint> {
        let is_unlisted = |block: &IpNet| {
            let overlaps = |range: &AddressRange| {
                range.first <= block.broadcast() && block.network() <= range.last
            };
            self.policies.unlisted.iter().any(overlaps)
        };
        let is_known = match name {
            "pub" => true,
            "pvt" => private_blocks().iter().all(is_unlisted),
            _ => false,
        };
        let families = self
            .policies
            .unlisted
            .chunk_by(|range, next| range.first.is_ipv4() == next.first.is_ipv4());
        families.filter(|_| is_known).map(|ranges| Endpoint::Address(ranges[0].first)).collect()
    }

    /// A node with each of its addresses, including recorded ones of its routers and tunnels, as far
    /// as the network plugin matches them.
    fn node(&self, name: &str, recorded: &[IpAddr]) -> Vec<Endpoint> {
        let mut addresses = self.index.matched_node_addresses(recorded);
        let Some(Endpoint::Node { name, labels, addresses: known }) =
            self.index.endpoint_of_node(name)
        else {
            return addresses.into_iter().map(|address| self.index.endpoint_at(address)).collect();
        };
        addresses.extend(known);
        let at =
            |addresses| Endpoint::Node { name: name.clone(), labels: labels.clone(), addresses };
        if addresses.is_empty() {
            return vec![at(Vec::new())];
        }
        addresses.into_iter().map(|address| at(vec![address])).collect()
    }
}

#[cfg(test)]
mod tests;
