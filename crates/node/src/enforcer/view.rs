//! One state of the cluster as this node enforces it. It decides about packets, without I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::BuildHasher as _;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::Arc;
use std::time::Duration;

use foldhash::fast::FixedState;
use ipnet::IpNet;
use netenf_policy::cluster::Pod;
use netenf_policy::peer::PodLabels;
use netenf_policy::{
    Cluster, Decision, Direction, Engine, Packet, Policy, Snapshot, StartingPod, Transport,
};

use super::mark::{Generation, Record, State};
use super::name_rules::{NameRules, has_names};
use crate::dns::Names;
use crate::edge::Denier;

/// Each pod also has one of these addresses, which the API server does not know.
pub(super) const LINK_LOCAL: IpNet =
    IpNet::new_assert(IpAddr::V6(Ipv6Addr::new(0xfe80, 0, 0, 0, 0, 0, 0, 0)), 10);

/// A time at which every domain name has expired.
const AFTER_ALL_NAMES: Duration = Duration::MAX;

/// The compiled policies, and what this node needs to know about pods.
#[derive(Debug, Clone)]
pub(super) struct View {
    pub(super) snapshot: Arc<Snapshot>,
    pub(super) generation: Generation,
    pub(super) diverted: Arc<Diverted>,
    pub(super) names: Names,
    /// The engine's time until which the last agent may still save names.
    pub(super) names_due: Duration,
    name_rules: Arc<NameRules>,
    /// The NetworkPolicy of each pod of this node that only one isolates in a direction.
    sole_policies: Arc<BTreeMap<(IpAddr, Direction), Denier>>,
    node: Arc<str>,
    /// Sorted.
    ranges: Arc<[PodRange]>,
}

/// The addresses whose packets are checked.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Diverted {
    /// The pods of this node.
    pub(super) pods: BTreeSet<IpAddr>,
    /// Those of them whose outgoing connections a policy can deny.
    pub(super) egress: BTreeSet<IpAddr>,
    /// Those of them whose incoming connections a policy can deny.
    pub(super) ingress: BTreeSet<IpAddr>,
    /// Its ranges, in which an unknown address may be that of a new pod. Empty without policies.
    pub(super) ranges: Vec<IpNet>,
    /// The networks within which all packets pass, since the kernel cannot queue them.
    pub(super) unchecked: Vec<IpNet>,
    /// The selected pods for which a rule has domain names.
    pub(super) with_names: BTreeSet<IpAddr>,
    /// Whether any rule has domain names. A new pod looks one up before it is among those.
    pub(super) has_names: bool,
}

/// Addresses that one node gives to its pods.
#[derive(Debug)]
pub(super) struct PodRange {
    addresses: IpNet,
    /// Whether it belongs to this node.
    pub(super) is_local: bool,
    node: Arc<str>,
    /// A hash of the pods of its node that have no address yet, if there are any.
    pub(super) starting_pods: Option<u64>,
}

/// What a packet's verdict depends on.
#[derive(Debug, Clone, Copy)]
pub(super) struct Query {
    /// From the client to the server, also for a reply.
    pub(super) tuple: Packet,
    pub(super) state: State,
    /// Whether a domain name allowed its connection earlier.
    pub(super) was_allowed_by_name: bool,
}

/// The verdict of the pods of this node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    Accept(Record),
    Deny(Direction, Decision),
}

impl View {
    /// The view before any object is known.
    pub(super) fn empty(node: Arc<str>, generation: Generation, names: Names) -> Self {
        let (snapshot, diverted, ranges) = (Arc::default(), Arc::default(), Arc::default());
        let (sole_policies, name_rules) = (Arc::default(), Arc::default());
        Self {
            snapshot,
            generation,
            diverted,
            names,
            names_due: Duration::ZERO,
            name_rules,
            sole_policies,
            node,
            ranges,
        }
    }

    /// The state of `engine`, in the same generation.
    pub(super) fn next(&self, engine: &mut Engine, pod_ranges: &[(Arc<str>, IpNet)]) -> Self {
        let snapshot = engine.publish();
        let cluster = engine.cluster();
        let is_local = |pod: &&Pod| pod.owns_addresses() && pod.node.as_ref() == Some(&self.node);
        let local_pods: Vec<_> = cluster.pods.values().filter(is_local).collect();
        let hash = |pod: StartingPod<'_>| FixedState::default().hash_one(pod.location().key);
        let range = |(node, addresses): &(Arc<str>, IpNet)| PodRange {
            addresses: addresses.trunc(),
            is_local: *node == self.node,
            node: node.clone(),
            starting_pods: snapshot.starting_pods(node).map(hash).reduce(u64::wrapping_add),
        };
        let mut ranges: Vec<_> = pod_ranges.iter().map(range).collect();
        ranges.sort_unstable_by_key(|range| range.addresses);
        Self {
            snapshot,
            generation: self.generation,
            diverted: Arc::new(Diverted::find(cluster, &local_pods, &ranges)),
            names: self.names.clone(),
            names_due: self.names_due,
            name_rules: Arc::new(NameRules::find(cluster, &local_pods)),
            sole_policies: Arc::new(sole_policies(cluster, &local_pods)),
            node: self.node.clone(),
            ranges: ranges.into(),
        }
    }

    /// The verdict at the engine's time `now`.
    pub(super) fn verdict(&self, query: &Query, now: Duration) -> Verdict {
        self.verdict_as(None, query, now)
    }

    /// The verdict for an unknown client, if it is the same for all starting pods of its node. A
    /// connection that is open has passed that test, and goes on when another pod starts.
    pub(super) fn verdict_for_starting_pods(
        &self,
        query: &Query,
        now: Duration,
    ) -> Option<Verdict> {
        let source = query.tuple.source;
        let (_, range) =
            self.unknown_addresses(&query.tuple).find(|(address, _)| *address == source)?;
        let pods = self.snapshot.starting_pods(&range.node);
        let mut verdicts = pods.map(|pod| self.verdict_as(Some(pod), query, now));
        let first = verdicts.next()?;
        let accepts = |verdict: &Verdict| matches!(verdict, Verdict::Accept(_));
        match verdicts.find(|other| accepts(other) != accepts(&first)) {
            None => Some(first),
            Some(other) if query.state.is_open() => [first, other].into_iter().find(accepts),
            Some(_) => None,
        }
    }

    /// Whether a name that the last agent has not saved yet could allow the packet.
    pub(super) fn awaits_name(&self, query: &Query, now: Duration) -> bool {
        now < self.names_due
            && self.diverted.with_names.contains(&query.tuple.source)
            && matches!(self.verdict(query, now), Verdict::Deny(Direction::Egress, _))
    }

    /// The addresses of this node's pods that have another owner, or none, in `next`.
    pub(super) fn released_addresses(&self, next: &Self) -> impl Iterator<Item = IpAddr> {
        self.diverted.pods.iter().copied().filter(|address| {
            let owner = next.snapshot.pod_at(*address);
            owner.is_none() || owner != self.snapshot.pod_at(*address)
        })
    }

    /// The verdict if `client` is the source; without it, the pod that owns the address.
    fn verdict_as(&self, client: Option<StartingPod<'_>>, query: &Query, now: Duration) -> Verdict {
        let Query { tuple, state, was_allowed_by_name } = *query;
        let Some(denial) = self.denial(client, &tuple, AFTER_ALL_NAMES) else {
            return Verdict::Accept(match state {
                _ if !self.can_be_known(&tuple) => Record::Connection,
                State::New | State::Established => Record::Tuple,
                State::Reply => Record::ReversedTuple,
                State::Invalid => Record::Connection,
            });
        };
        if client.is_none() && !self.diverted.with_names.contains(&tuple.source) {
            return Verdict::Deny(denial.0, denial.1);
        }
        // A connection may last longer than the name that it was opened to.
        let now = if state.is_open() || was_allowed_by_name { Duration::ZERO } else { now };
        // The name is unknown after a restart, or if the connection is hours old.
        let denial = if was_allowed_by_name && client.is_none() && !self.snapshot.has_name(&tuple) {
            self.denial_in(client, &tuple, &[Direction::Ingress], now)
        } else {
            let pod =
                client.map(StartingPod::location).or_else(|| self.snapshot.pod_at(tuple.source));
            let has_kept_name =
                || pod.is_some_and(|pod| self.name_rules.allow(pod.key, &tuple, &self.names));
            match self.denial(client, &tuple, now) {
                Some((Direction::Egress, Decision::Isolated(_))) if has_kept_name() => {
                    self.denial_in(client, &tuple, &[Direction::Ingress], now)
                }
                denial => denial,
            }
        };
        denial.map_or(Verdict::Accept(Record::ByName), |(side, why)| Verdict::Deny(side, why))
    }

    /// The policy behind a denial; `None` if several isolate the pod, which deny together.
    pub(super) fn denier(
        &self,
        tuple: &Packet,
        direction: Direction,
        decision: Decision,
    ) -> Option<Denier> {
        if let Decision::Denied(position) = decision {
            let rule = self.snapshot.rule(direction, position)?;
            return Some(Denier { tier: rule.tier, policy: rule.policy, rule: Some(rule.index) });
        }
        self.sole_policies.get(&(subject(tuple, direction), direction)).cloned()
    }

    /// Whether the kernel may go on accepting a tuple.
    pub(super) fn keeps(&self, tuple: &Packet) -> bool {
        self.can_be_known(tuple) && self.denial(None, tuple, AFTER_ALL_NAMES).is_none()
    }

    /// The addresses of a tuple that are in the range of a node, and of no known pod.
    pub(super) fn unknown_addresses(
        &self,
        tuple: &Packet,
    ) -> impl Iterator<Item = (IpAddr, &PodRange)> {
        let addresses = [tuple.source, tuple.destination].into_iter();
        let unknown = addresses.filter(|address| self.snapshot.pod_at(*address).is_none());
        unknown.filter_map(|address| Some((address, self.range_of(address)?)))
    }

    /// Whether the address is that of a pod of this node.
    pub(super) fn is_local(&self, address: IpAddr) -> bool {
        self.snapshot.pod_at(address).is_some_and(|pod| pod.node == Some(&self.node))
    }

    /// Whether a tuple may enter the kernel's set. One with an unknown address may not, since the
    /// first packet of a new pod must be held.
    fn can_be_known(&self, tuple: &Packet) -> bool {
        matches!(tuple.transport, Transport::Port(..))
            && self.unknown_addresses(tuple).next().is_none()
    }

    fn denial(
        &self,
        client: Option<StartingPod<'_>>,
        tuple: &Packet,
        now: Duration,
    ) -> Option<(Direction, Decision)> {
        self.denial_in(client, tuple, &Direction::BOTH, now)
    }

    /// The first denial by the policies of a pod of this node. Other nodes decide for their pods.
    fn denial_in(
        &self,
        client: Option<StartingPod<'_>>,
        tuple: &Packet,
        directions: &[Direction],
        now: Duration,
    ) -> Option<(Direction, Decision)> {
        let verdict =
            client.map_or_else(|| self.snapshot.verdict(tuple, now), |pod| pod.verdict(tuple, now));
        let is_local = |direction| match (direction, client) {
            (Direction::Egress, Some(pod)) => pod.location().node == Some(&self.node),
            (Direction::Egress, None) | (Direction::Ingress, _) => {
                self.is_local(subject(tuple, direction))
            }
        };
        directions.iter().find_map(|direction| {
            let decision = match direction {
                Direction::Egress => verdict.egress,
                Direction::Ingress => verdict.ingress,
            };
            let is_denied = !decision.is_allowed() && is_local(*direction);
            is_denied.then_some((*direction, decision))
        })
    }

    /// The range in which a pod can get the address. Bridges and tunnels have the first two
    /// addresses.
    fn range_of(&self, address: IpAddr) -> Option<&PodRange> {
        let after = self.ranges.partition_point(|range| range.addresses.network() <= address);
        let range = self.ranges[..after].last()?;
        let is_reserved = address == range.addresses.network()
            || range.addresses.hosts().find(|host| *host != range.addresses.network())
                == Some(address);
        (range.addresses.contains(&address) && !is_reserved).then_some(range)
    }
}

impl Diverted {
    /// The number of addresses that are checked in at least one direction.
    pub(super) fn count_selected(&self) -> usize {
        self.egress.union(&self.ingress).count()
    }

    fn find(cluster: &Cluster, local_pods: &[&Pod], ranges: &[PodRange]) -> Self {
        let mut diverted = Self::default();
        let policies = || cluster.policies.values();
        let with_names: Vec<_> = policies().filter(|policy| has_names(policy)).collect();
        diverted.has_names = !with_names.is_empty();
        for pod in local_pods {
            let namespace_labels = &cluster.namespace_labels(&pod.namespace);
            let labels =
                PodLabels { namespace: &pod.namespace, namespace_labels, labels: &pod.labels };
            let is_selected = |direction| {
                policies()
                    .any(|policy| can_deny(policy, direction) && policy.subject.contains(labels))
            };

            diverted.pods.extend(&pod.addresses);
            if is_selected(Direction::Egress) {
                diverted.egress.extend(&pod.addresses);
            }
            if is_selected(Direction::Ingress) {
                diverted.ingress.extend(&pod.addresses);
            }
            if with_names.iter().any(|policy| policy.subject.contains(labels)) {
                diverted.with_names.extend(&pod.addresses);
            }
        }
        if !cluster.policies.is_empty() {
            let local = ranges.iter().filter(|range| range.is_local);
            diverted.ranges = local.map(|range| range.addresses).collect();
        }
        diverted
    }
}

/// A cluster-wide policy isolates no pod, so without rules it has no effect on a direction.
fn can_deny(policy: &Policy, direction: Direction) -> bool {
    policy.rules(direction).is_some_and(|rules| policy.tier.isolates() || !rules.is_empty())
}

fn sole_policies(cluster: &Cluster, pods: &[&Pod]) -> BTreeMap<(IpAddr, Direction), Denier> {
    let mut found = BTreeMap::new();
    for pod in pods {
        let namespace_labels = &cluster.namespace_labels(&pod.namespace);
        let labels = PodLabels { namespace: &pod.namespace, namespace_labels, labels: &pod.labels };
        for direction in Direction::BOTH {
            let mut isolating = cluster.policies.values().filter(|policy| {
                policy.object.namespace.as_ref() == Some(&pod.namespace)
                    && policy.rules(direction).is_some()
                    && policy.subject.contains(labels)
            });
            if let (Some(only), None) = (isolating.next(), isolating.next()) {
                let denier =
                    Denier { tier: only.tier.clone(), policy: only.object.clone(), rule: None };
                found.extend(
                    pod.addresses.iter().map(|address| ((*address, direction), denier.clone())),
                );
            }
        }
    }
    found
}

/// The address of the pod whose policies decide in a direction.
fn subject(tuple: &Packet, direction: Direction) -> IpAddr {
    match direction {
        Direction::Egress => tuple.source,
        Direction::Ingress => tuple.destination,
    }
}

#[cfg(test)]
mod tests;
