//! Turns recorded endpoints into the endpoints that policies are evaluated for.

use std::collections::BTreeSet;
use std::net::IpAddr;

use ipnet::IpNet;
use netenf_learn::proposal::{ObservedEdge, ObservedEndpoint, Peer};
use netenf_learn::{ClusterLookup as _, PeerType, Workload};
use netenf_objects::index::Index;
use netenf_policy::address_range::private_blocks;
use netenf_policy::dns::DomainName;
use netenf_policy::{
    AddressRange, Endpoint, ExtendedTarget, ForeignEndpoint, Labels, MeshMode, PodEndpoint,
};
use netenf_proposals::backend::extended;
use netenf_proposals::render;

use super::compiled::CompiledPolicies;
use crate::hop::{Proxy, tunnelled_clients};
use crate::route::recorded::RecordedRoute;
use crate::route::{Call, Via};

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
            None => match Self::remote_pod(recorded) {
                Some(pod) => (vec![pod], false),
                None => (self.outside(&recorded.peer), false),
            },
        }
    }

    /// Whether the network plugin restarted at an end of the edge when that was last seen.
    pub(super) fn is_during_restart(&self, edge: &ObservedEdge) -> bool {
        let Some(time) = edge.last else { return false };
        let mut ends =
            [&edge.source, &edge.destination].into_iter().filter_map(|end| end.peer.workload());
        ends.any(|workload| self.index.is_plugin_restarting(&workload, time))
    }

    /// A pod's call to the API server, if the network plugin checks the address of its Service.
    pub(super) fn to_api_service(&self, edge: &ObservedEdge) -> Option<ObservedEdge> {
        let is_call = edge.source.labels.is_some()
            && PeerType::from(&edge.destination.peer.kind) == PeerType::ApiServer;
        let service = is_call.then(|| self.index.checked_api_service())??;
        let peer =
            Peer { kind: Some("External".into()), address: Some(service.ip()), ..Peer::default() };
        let destination = ObservedEndpoint { peer, labels: None }.into();
        Some(ObservedEdge { destination, port: service.port(), ..edge.clone() })
    }

    /// The route of an edge from these `clients`.
    pub(super) fn route(
        &self,
        edge: &ObservedEdge,
        clients: &[Endpoint],
        via: &Via,
    ) -> RecordedRoute {
        let running =
            edge.destination.peer.workload().and_then(|server| self.index.endpoints_of(&server));
        // A mesh has recorded the server, even if its objects show no proxy.
        let is_usable = |pods: &Vec<Endpoint>| {
            *via != Via::MeshRecording || pods.iter().any(|pod| Proxy::of(pod) != Proxy::None)
        };
        let servers =
            &running.filter(is_usable).unwrap_or_else(|| self.resolve(&edge.destination).0);
        let transport = (edge.protocol, edge.port);
        RecordedRoute::new(self.index, Call { clients, servers, transport, via })
    }

    /// The pod with the recorded labels and identity, if the endpoint was recorded as a pod.
    pub(super) fn pod(&self, endpoint: &ObservedEndpoint) -> Option<PodEndpoint> {
        if PeerType::from(&endpoint.peer.kind) == PeerType::Remote {
            return None;
        }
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
            return vec![self.index.at_unknown_address(pod)];
        }
        let mut seen = BTreeSet::new();
        addresses.retain(|address| {
            seen.insert(self.policies.ranges.partition_point(|range| range.last < *address))
        });
        let at = |address| Endpoint::Pod(PodEndpoint { addresses: vec![address], ..pod.clone() });
        addresses.into_iter().map(at).collect()
    }

    /// A recorded pod of another cluster.
    pub(super) fn remote_pod(
        ObservedEndpoint { peer, labels }: &ObservedEndpoint,
    ) -> Option<Endpoint> {
        let name = peer.name.as_ref().filter(|_| PeerType::from(&peer.kind) == PeerType::Remote)?;
        Some(Endpoint::Foreign(ForeignEndpoint::RemotePod {
            cluster: name.split_once('/')?.0.into(),
            namespace: peer.namespace.clone()?,
            labels: labels.clone().unwrap_or_default(),
        }))
    }

    /// All endpoints that one may have been that was not recorded as a pod; never empty.
    pub(super) fn outside(&self, peer: &Peer) -> Vec<Endpoint> {
        let mut addresses: Vec<IpAddr> = peer.address.into_iter().collect();
        addresses.extend(&peer.addresses);
        let found: Vec<Endpoint> = match (PeerType::from(&peer.kind), &peer.name) {
            // Cilium knows the API server as such, whatever its address is.
            (PeerType::ApiServer, _)
                if self.index.is_for_cilium() && self.index.api_server().is_none() =>
            {
                addresses
                    .into_iter()
                    .map(|address| self.index.endpoint_at(address))
                    .chain([Endpoint::api_server()])
                    .collect()
            }
            (PeerType::Node, name)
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
            (PeerType::ApiServer, _) => {
                addresses.extend(
                    self.index.api_server().into_iter().flat_map(|server| server.addresses),
                );
                addresses.into_iter().map(|address| self.index.endpoint_at(address)).collect()
            }
            (PeerType::ServiceAccount, _) if addresses.is_empty() => {
                tunnelled_clients(self.index, peer).concat()
            }
            (PeerType::Node, Some(name)) => self.node(name, &addresses),
            (PeerType::Network, Some(name)) if addresses.is_empty() => self.network(name),
            _ => addresses.into_iter().map(Endpoint::Address).collect(),
        };
        let found = if found.is_empty() { without_address(peer) } else { found };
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
            let at = |address| match self.index.endpoint_at(address) {
                Endpoint::Address(_) => Endpoint::Node {
                    name: name.into(),
                    labels: Labels::default(),
                    addresses: vec![address],
                },
                known => known,
            };
            return addresses.into_iter().map(at).collect();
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

/// The endpoints that extended rules name, for a peer of which no address counts.
fn without_address(peer: &Peer) -> Vec<Endpoint> {
    let endpoint = |target| match target {
        ExtendedTarget::ApiServer => Some(Endpoint::api_server()),
        ExtendedTarget::Nodes | ExtendedTarget::OwnNode => Some(Endpoint::Node {
            name: "".into(),
            labels: Labels::default(),
            addresses: Vec::new(),
        }),
        ExtendedTarget::IngressProxy => Some(Endpoint::Foreign(ForeignEndpoint::IngressProxy)),
        // Any name below a pattern stands for it.
        ExtendedTarget::Name(pattern) => {
            DomainName::parse(&pattern.to_string().replace('*', "_")).map(Endpoint::DomainName)
        }
        ExtendedTarget::RemotePods(_) => None,
    };
    extended::for_peer(&render::peer(peer), None).into_iter().filter_map(endpoint).collect()
}

#[cfg(test)]
mod tests;
