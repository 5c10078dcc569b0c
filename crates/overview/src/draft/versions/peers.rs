//! Tries the peer of a rule before and after a change, with endpoints that stand for it.

use std::collections::BTreeSet;
use std::net::IpAddr;

use netenf_analysis::reachability::example::{PolicyChange, any_pod};
use netenf_policy::address_range::split_at_blocks;
use netenf_policy::dns::DomainName;
use netenf_policy::{
    Action, Condition, Endpoint, Entity, ForeignEndpoint, Peer, PodSet, Rule, TransportSet, Truth,
};

use super::port_names::PortNames;
use super::{Effect, Versions};
use crate::cluster::Cluster;
use crate::posture::PUBLIC_IPV4;

/// Finds endpoints for the peers of one pod's rules.
pub(super) struct Examples<'a> {
    cluster: &'a Cluster<'a>,
    change: &'a PolicyChange<'a>,
    names: &'a PortNames,
    /// One of each range of addresses that the rules treat alike.
    addresses: Vec<IpAddr>,
}

/// What a change does for a peer.
pub(super) struct Tried {
    /// The peer in words.
    pub(super) peer: String,
    /// The ports of its rule that it loses or gains.
    pub(super) ports: TransportSet,
    /// Whether an endpoint was found for which the rule works in one of the versions.
    pub(super) is_matched: bool,
}

impl<'a> Examples<'a> {
    pub(super) fn new(
        cluster: &'a Cluster<'a>,
        change: &'a PolicyChange<'a>,
        policies: &Versions<'_>,
        names: &'a PortNames,
    ) -> Self {
        let blocks: BTreeSet<_> =
            policies.iter().flatten().flat_map(|policy| policy.blocks()).collect();
        let addresses = split_at_blocks(&blocks).into_iter().map(|range| range.last).collect();
        Self { cluster, change, names, addresses }
    }

    pub(super) fn try_peer(&self, rule: &Rule, peer: &Peer, effect: Effect) -> Tried {
        let mut tried = Tried {
            peer: self.describe(peer, effect),
            ports: TransportSet::default(),
            is_matched: false,
        };
        let mut is_partial = false;
        for endpoint in self.endpoints(rule.action, peer) {
            let own = if rule.ports.is_some() {
                self.names.ports_of(rule, &endpoint, self.change)
            } else {
                TransportSet::all()
            };
            let allowed = self.change.allowed(&endpoint).map(|ports| ports.intersection(&own));
            let changed = allowed[effect as usize].difference(&allowed[1 - effect as usize]);
            tried.is_matched |= allowed.iter().any(|ports| !ports.is_empty());
            is_partial |= changed.is_empty() && !allowed[effect as usize].is_empty();
            tried.ports = tried.ports.union(&changed);
        }
        if is_partial {
            tried.peer = format!("a part of {}", tried.peer);
        }
        tried
    }

    /// Whether a selector names known workloads of one namespace, which then are all of its pods.
    fn is_known(&self, pods: &PodSet) -> bool {
        pods.only_namespace().is_some()
            && self.cluster.is_named_by(pods)
            && !self.cluster.select(pods).is_empty()
    }

    fn describe(&self, peer: &Peer, effect: Effect) -> String {
        match peer {
            Peer::Entity(Entity::All) if effect == Effect::Lost => {
                "everyone without a rule".to_owned()
            }
            Peer::Pods(pods) if self.is_known(pods) => {
                self.cluster.names(&self.cluster.select(pods))
            }
            _ => (self.cluster.input.describe)(peer),
        }
    }

    fn endpoints(&self, action: Action, peer: &Peer) -> Vec<Endpoint> {
        let cluster = self.cluster;
        if let Peer::Pods(pods) = peer
            && self.is_known(pods)
        {
            return cluster.pods(pods).map(|(_, pod)| pod.endpoint.clone()).collect();
        }
        let mut pods = self.change.pods_of(action, peer);
        if matches!(peer, Peer::Entity(Entity::All | Entity::Cluster)) {
            pods.push(Endpoint::Pod(any_pod(cluster.index)));
        }
        let pods = pods.into_iter().map(|pod| self.names.add_to(pod));
        let addresses =
            self.addresses.iter().filter(|_| peer.blocks().next().is_some()).chain([&PUBLIC_IPV4]);
        let names = peer
            .listed_names()
            .filter_map(|pattern| DomainName::parse(&pattern.to_string().replace('*', "example")));
        let nodes = peer.node_selectors().map(|selector| Endpoint::Node {
            name: "example".into(),
            labels: selector.labels.clone(),
            addresses: Vec::new(),
        });
        let others = addresses
            .copied()
            .map(Endpoint::Address)
            .chain(names.map(Endpoint::DomainName))
            .chain(nodes)
            .chain([Endpoint::api_server(), Endpoint::Foreign(ForeignEndpoint::IngressProxy)]);
        pods.chain(others).filter(|endpoint| may_be(peer, endpoint)).collect()
    }
}

fn may_be(peer: &Peer, endpoint: &Endpoint) -> bool {
    match (peer, endpoint) {
        (Peer::Matching(condition), _) => condition.evaluate(endpoint) == Truth::Yes,
        (Peer::Pods(pods), _) => Condition::Pods(pods.clone()).evaluate(endpoint) != Truth::No,
        (Peer::Networks { blocks, except }, Endpoint::Address(address)) => {
            blocks.iter().any(|block| block.contains(address))
                && !except.iter().any(|gap| gap.contains(address))
        }
        (Peer::Entity(Entity::All | Entity::World), Endpoint::Address(_))
        | (Peer::Entity(Entity::All | Entity::Cluster) | Peer::Principal(_), Endpoint::Pod(_))
        | (Peer::Domains(_), Endpoint::DomainName(_))
        | (Peer::Nodes(_), Endpoint::Node { .. }) => true,
        _ => false,
    }
}
