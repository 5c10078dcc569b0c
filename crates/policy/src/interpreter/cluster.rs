//! Evaluates packets between the pods and nodes of a cluster.

use std::net::IpAddr;
use std::time::Duration;

use crate::cluster::{self, Cluster};
use crate::direction::Direction;
use crate::dns::DnsClient;
use crate::endpoint::{Endpoint, PodEndpoint};
use crate::explanation::{DecisionReason, ExplainedDecision, Explanation};
use crate::packet::Packet;
use crate::tier::Layer;

use super::{Policies, Query};

impl Cluster {
    /// Evaluates a packet at `now`. The endpoints are the pods and nodes that have its addresses.
    /// A packet has no mesh identity, so only the network layer decides.
    pub fn explain(&self, packet: &Packet, now: Duration) -> Explanation {
        let (source, destination) = (self.pod_at(packet.source), self.pod_at(packet.destination));
        if source.is_some() && source == destination {
            let same_pod = ExplainedDecision::allowed(DecisionReason::SamePod);
            return Explanation { egress: same_pod.clone(), ingress: same_pod };
        }
        let policies = Policies::new(self.policies.values().map(|policy| &**policy));
        let policies = policies.in_layer(Layer::Network).with_domains(&self.dns, now);
        let from = self.endpoint(source, packet.source);
        let to = self.endpoint(destination, packet.destination);
        let client = source.map_or(DnsClient::Node, cluster::Pod::dns_client);
        let find = |direction: Direction| {
            let (_, peer) = direction.subject_and_peer(packet.source, packet.destination);
            policies.decide(&Query {
                nodes: self.nodes_at(peer).map(|node| &node.labels).collect(),
                client: client.clone(),
                ..policies.query(direction, (&from, &to), packet.transport)
            })
        };
        let is_own_node = self
            .nodes_at(packet.source)
            .any(|node| destination.is_some_and(|pod| pod.node.as_ref() == Some(&node.name)));
        let ingress = if is_own_node {
            ExplainedDecision::allowed(DecisionReason::OwnNode)
        } else {
            find(Direction::Ingress)
        };
        Explanation { egress: find(Direction::Egress), ingress }
    }

    /// The endpoint at `address`; a pod is given that address only.
    pub(crate) fn endpoint(&self, pod: Option<&cluster::Pod>, address: IpAddr) -> Endpoint {
        let Some(pod) = pod else { return Endpoint::Address(address) };
        Endpoint::Pod(PodEndpoint {
            namespace: pod.namespace.clone(),
            name: Some(pod.name.clone()),
            node: pod.node.clone(),
            namespace_labels: self.namespace_labels(&pod.namespace),
            labels: pod.labels.clone(),
            addresses: vec![address],
            ports: pod.ports.to_vec(),
            ..PodEndpoint::default()
        })
    }
}
