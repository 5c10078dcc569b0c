//! Finds other policies that allow more for the same pods. Policies add up, so protect mode does not
//! deny what they allow.
//!
//! A cluster-wide policy is compared with every promoted one. So what does not depend on the
//! promoted policy is computed once, and a pair is only compiled if there is a peer to try.

use std::cell::{LazyCell, OnceCell};
use std::collections::{BTreeSet, HashMap};
use std::net::{IpAddr, Ipv4Addr};
use std::sync::{Arc, LazyLock};

use netenf_objects::Index;
use netenf_policy::peer::PodLabels;
use netenf_policy::{
    Action, Direction, Endpoint, Labels, Layer, Operator, Peer, PodEndpoint, PodSet, Policy,
    PolicyObject, Requirement, Selector, TransportSet,
};
use netenf_proposals::text::transports_text;

use super::cluster::finding;
use super::workload::Workloads;
use super::{Check, CheckName};
use crate::evaluator::reachability::{Reachability, in_direction};
use crate::shared_rule::without_shared;

/// Stands for the internet. It is reserved for documentation, so no cluster has it.
pub(crate) const PUBLIC_ADDRESS: IpAddr = IpAddr::V4(Ipv4Addr::new(198, 51, 100, 201));

/// Names that no node can have.
const OTHER_NODE: &str = "-other";
const OWN_NODE: &str = "-own";

/// The policies beside the promoted ones, without those that only deny.
#[derive(Debug)]
pub(super) struct OtherPolicies<'a> {
    index: &'a Index,
    reach: Reachability,
    /// For each policy and direction, from its first use.
    candidates: HashMap<PolicyObject, [OnceCell<Candidates>; 2]>,
    workloads: Workloads<'a>,
    /// One of each group of nodes that the policies treat alike, from its first use.
    nodes: OnceCell<Vec<Endpoint>>,
}

/// The peers that a policy may allow in one direction.
#[derive(Debug)]
struct Candidates {
    /// The policy, without its other direction, and without the rules for everybody's DNS and scrapes.
    policy: Arc<Policy>,
    direction: Direction,
    /// Whether a rule accepts. One that passes can only allow more within its own tier.
    accepts: bool,
    addresses: Vec<IpAddr>,
    /// Nodes and the API server, each with its description.
    nodes: Vec<(&'static str, Endpoint)>,
    /// The namespaces in which it names a workload.
    namespaces: BTreeSet<Arc<str>>,
}

impl<'a> OtherPolicies<'a> {
    pub(super) fn new<'p>(
        index: &'a Index,
        policies: impl IntoIterator<Item = &'p Arc<Policy>>,
    ) -> Self {
        let may_allow = |policy: &&Arc<Policy>| {
            let mut peers =
                Direction::BOTH.into_iter().flat_map(|side| allowed_peers(policy, side));
            policy.tier.layer == Layer::Network && peers.next().is_some()
        };
        let policies: Vec<&Arc<Policy>> = policies.into_iter().filter(may_allow).collect();
        let objects = policies.iter().map(|policy| policy.object.clone());
        Self {
            index,
            candidates: objects.map(|object| (object, Default::default())).collect(),
            reach: Reachability::new(policies),
            workloads: Workloads::new(index),
            nodes: OnceCell::new(),
        }
    }

    /// Warns about each of them that allows a connection which `policy` would deny.
    pub(super) fn check(&self, policy: &Arc<Policy>) -> Option<Check> {
        let index = self.index;
        // The tier of a policy depends on the network plugin.
        let policy = &index.as_evaluated(policy)?;
        if policy.tier.layer != Layer::Network {
            return None;
        }
        let namespace = policy.object.namespace.as_ref()?;
        let workloads = index.workload_labels(namespace);
        let workloads = workloads.filter(|(_, labels)| policy.subject.pods.matches(labels));
        let mut pods: Vec<Endpoint> =
            workloads.filter_map(|(workload, _)| index.endpoints_of(workload)).flatten().collect();
        pods.retain(|endpoint| policy.selects(endpoint));
        // The workload is not among the objects, so a pod with the labels of the selector stands
        // in.
        if pods.is_empty() {
            let labels = policy.subject.pods.labels.clone();
            pods.push(Endpoint::Pod(PodEndpoint { labels, ..index.any_pod_in(namespace) }));
        }
        for pod in &mut pods {
            if let Endpoint::Pod(pod) = pod {
                pod.node.get_or_insert_with(|| OWN_NODE.into());
            }
        }
        let mut details = Vec::new();
        for direction in Direction::BOTH {
            let Some(own) = in_direction(policy, direction) else { continue };
            let alone = LazyCell::new(|| Reachability::new([&own]));
            let others = self.to_compare(policy, direction, &pods);
            details.extend(others.filter_map(|other| self.describe(&own, &alone, other, &pods)));
        }
        let check =
            finding(CheckName::Open, "other policies that allow more for its pods", details)?;
        let hint = "narrow or delete them, or accept with --accept open";
        Some(Check { hint: Some(hint.into()), ..check })
    }

    /// The policies of `pods` that may allow more than `own` for an address or a workload.
    fn to_compare(
        &self,
        own: &Policy,
        direction: Direction,
        pods: &[Endpoint],
    ) -> impl Iterator<Item = &Candidates> {
        let applying = self.reach.applying(Layer::Network, direction, pods).policies;
        let own_tier = own.tier.order;
        applying.into_iter().filter_map(move |other| {
            let [ingress, egress] = self.candidates.get(&other.policy.object)?;
            let cell = if direction == Direction::Ingress { ingress } else { egress };
            let found = cell.get_or_init(|| self.find_candidates(&other.policy, direction));
            let has_peers = !found.addresses.is_empty() || !found.namespaces.is_empty();
            (has_peers && (found.accepts || other.policy.tier.order == own_tier)).then_some(found)
        })
    }

    fn find_candidates(&self, policy: &Arc<Policy>, direction: Direction) -> Candidates {
        let policy = in_direction(policy, direction).unwrap_or_else(|| Arc::clone(policy));
        let policy = Arc::new(without_shared(self.index, &policy));
        let (mut addresses, mut nodes) = (Vec::new(), Vec::new());
        if allowed_peers(&policy, direction).any(|peer| !matches!(peer, Peer::Pods(_))) {
            addresses.push(PUBLIC_ADDRESS);
            addresses
                .extend(policy.blocks().flat_map(|block| [block.network(), block.broadcast()]));
            nodes = self.nodes(&policy, direction);
        }
        let mut namespaces = BTreeSet::new();
        for set in named_pods(&policy, direction) {
            let selected = self.workloads.selected(set);
            namespaces.extend(selected.map(|known| Arc::clone(&known.workload.namespace)));
        }
        let rules = policy.rules(direction).unwrap_or_default();
        let accepts = rules.iter().any(|rule| rule.action == Action::Accept);
        Candidates { policy, direction, accepts, addresses, nodes, namespaces }
    }

    /// The nodes to try for a policy, and the API server. Without Node objects, there is a node for
    /// each selector. They get another name, since a pod's own node is always allowed.
    fn nodes(&self, policy: &Policy, direction: Direction) -> Vec<(&'static str, Endpoint)> {
        let index = self.index;
        let other =
            |labels, addresses| Endpoint::Node { name: OTHER_NODE.into(), labels, addresses };
        let known = self.nodes.get_or_init(|| {
            let groups = self.reach.node_groups(index);
            let first = |names: &Vec<Arc<str>>| {
                let Endpoint::Node { labels, addresses, .. } =
                    index.endpoint_of_node(names.first()?)?
                else {
                    return None;
                };
                Some(other(labels, addresses))
            };
            groups.iter().filter_map(first).collect()
        });
        let mut nodes = known.clone();
        if nodes.is_empty() {
            for selector in allowed_peers(policy, direction).flat_map(Peer::node_selectors) {
                nodes.push(other(
                    matching_labels(selector),
                    index.matched_node_addresses(&[PUBLIC_ADDRESS]),
                ));
            }
        }
        let nodes = nodes.into_iter().map(|node| ("other nodes", node));
        let servers =
            index.api_server_endpoints().into_iter().map(|server| ("the API server", server));
        nodes.chain(servers).collect()
    }

    /// Names the first peer for which `other` allows more than `own`, which `alone` has compiled.
    fn describe(
        &self,
        own: &Arc<Policy>,
        alone: &Reachability,
        other: &Candidates,
        pods: &[Endpoint],
    ) -> Option<String> {
        let Candidates { policy: other, direction, addresses, nodes, namespaces, .. } = other;
        let together = Reachability::new([own, other]);
        let added = |peers: &[Endpoint]| -> TransportSet {
            let (sources, destinations) = direction.subject_and_peer(pods, peers);
            let allowed = |reach: &Reachability| {
                reach.allowed_transports(self.index, sources, destinations).any_pair
            };
            allowed(&together).difference(&allowed(alone))
        };
        let outside = addresses.iter().map(|&address| {
            let name = if address == PUBLIC_ADDRESS {
                "addresses outside the cluster".to_owned()
            } else {
                format!("addresses such as {address}")
            };
            (name, vec![Endpoint::Address(address)])
        });
        let workloads = namespaces.iter().flat_map(|namespace| {
            let namespace_labels = self.index.namespace_labels(namespace);
            self.workloads.in_namespace(namespace).filter(move |known| {
                let pod = PodLabels {
                    namespace,
                    namespace_labels: &namespace_labels,
                    labels: &known.labels,
                };
                named_pods(other, *direction).any(|set| set.contains(pod))
            })
        });
        let workloads = workloads
            .filter_map(|known| Some((known.name(), self.index.endpoints_of(known.workload)?)));
        let (peer, transports) = outside
            .chain(workloads)
            .chain(nodes.iter().map(|(name, node)| ((*name).to_owned(), vec![node.clone()])))
            .map(|(name, peers)| (name, added(&peers)))
            .find(|(_, transports)| !transports.is_empty())?;
        let preposition = if *direction == Direction::Ingress { "from" } else { "to" };
        let effect = if other.tier.isolates() {
            "; it isolates the pods already, so protecting denies nothing more"
        } else {
            ""
        };
        let transports = transports_text(&transports);
        Some(format!("{} allows {transports} {preposition} {peer}{effect}", other.object))
    }
}

/// The peers of the rules that accept or pass.
fn allowed_peers(policy: &Policy, direction: Direction) -> impl Iterator<Item = &Peer> {
    let rules = policy.rules(direction).into_iter().flatten();
    rules.filter(|rule| rule.action != Action::Deny).flat_map(|rule| &rule.peers)
}

/// Labels that `selector` selects, unless it contradicts itself.
fn matching_labels(selector: &Selector) -> Labels {
    let required =
        selector.requirements.iter().filter_map(|Requirement { key, operator }| match operator {
            Operator::In(values) => Some((&**key, &**values.first()?)),
            Operator::Exists => Some((&**key, "")),
            Operator::NotIn(_) | Operator::DoesNotExist => None,
        });
    required.chain(selector.labels.iter()).collect()
}

/// The pods that the rules name; a condition may name any. Those of denials count too: the labels of
/// a template do not show every rule that matches the running pods.
fn named_pods(policy: &Policy, direction: Direction) -> impl Iterator<Item = &PodSet> {
    static ALL_PODS: LazyLock<PodSet> = LazyLock::new(PodSet::default);
    policy.peers(direction).filter_map(|peer| match peer {
        Peer::Pods(set) => Some(set),
        Peer::Matching(_) => Some(&*ALL_PODS),
        _ => None,
    })
}

#[cfg(test)]
mod tests;
