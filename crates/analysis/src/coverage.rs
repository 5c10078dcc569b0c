//! What the source of flows has watched of one workload in one direction, and what it has not.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::metadata::is_of_boundary;
use netenf_api::{Backend, Direction, Gap};
use netenf_learn::wording::list_some;
use netenf_learn::{ClusterLookup as _, GapKind, LogKind, UNREPORTED, Workload, without_cluster};
use netenf_objects::Index;
use netenf_policy::{Endpoint, Protocol};
use netenf_proposals::gap::is_ongoing;
use netenf_proposals::lifecycle::Resource;

mod recorded_input;
mod recorded_time;

pub use recorded_input::RecordedInput;
pub use recorded_time::RecordedTime;

/// The most parts that a line names.
const MAX_NAMED: usize = 5;

/// What was watched of one workload in one direction.
#[derive(Debug, Clone, Default)]
pub struct Coverage {
    /// When flows were recorded, without the outages of the source.
    pub time: RecordedTime,
    /// What was left out during that time.
    pub unwatched: BTreeSet<Unwatched>,
    /// The recordings with lines that could not be read, and may have been its flows.
    pub unreadable: Vec<RecordedInput>,
}

/// A part of a workload's traffic that nobody watches. Its connections get no rule and no violation.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Unwatched {
    /// The pods on a node that sends no flows.
    Node(Arc<str>),
    /// All but the connections that its peers have logged.
    OwnEnd,
    /// The first and the last of some ports that skip the proxy whose log is read.
    Ports(u16, u16),
    /// The addresses that skip that proxy.
    Addresses,
}

/// What is not watched of the workload and the direction of `object`.
pub fn unwatched(index: &Index, object: &Resource) -> BTreeSet<Unwatched> {
    if object.gaps().is_empty() {
        return BTreeSet::new();
    }
    let Some(target) = object.target_ref() else { return BTreeSet::new() };
    let workload = Workload::new(object.key().namespace, target.workload_kind(), &*target.name);
    let mut found = BTreeSet::new();
    for gap in object.gaps().iter().filter(|gap| is_ongoing(gap)) {
        match GapKind::of(&gap.reason) {
            GapKind::Unreported => drop(found.insert(Unwatched::OwnEnd)),
            // Without objects, the pods may still be there.
            GapKind::Silent if !index.has_workload(&workload) => {
                found.extend(gap.node.as_deref().map(|node| Unwatched::Node(node.into())));
            }
            GapKind::Silent | GapKind::Reported => {
                found.extend(current_node(index, &workload, gap));
            }
            // Istio's policies do not apply to what skips the proxy either.
            kind if kind.is_of_log(LogKind::Envoy) && object.backend() == Backend::Kubernetes => {
                let pods = index.endpoints_of(&workload).unwrap_or_default();
                found.extend(pods.iter().flat_map(|pod| unproxied(pod, object.direction())));
            }
            GapKind::Incomplete(_) | GapKind::Interrupted => {}
        }
    }
    found
}

/// What the objects of a namespace know about the source.
///
/// Gaps and the start of learning are stored only where traffic was learned. Without them, an outage
/// of the source would count as silence of a workload.
#[derive(Debug)]
pub struct NamespaceCoverage {
    since: Option<Time>,
    first_connection: Option<Time>,
    gaps: Vec<Gap>,
}

impl NamespaceCoverage {
    /// Collects it from the `objects` of one namespace.
    pub fn new(objects: &[&Resource]) -> Self {
        let mut gaps = Vec::new();
        for gap in objects.iter().flat_map(|object| object.gaps()) {
            if GapKind::of(&gap.reason) != GapKind::Unreported && !gaps.contains(gap) {
                gaps.push(gap.clone());
            }
        }
        let starts = objects.iter().filter_map(|object| object.learned_period().0);
        let rules = objects.iter().flat_map(|object| object.evidence());
        let first_connection = rules.filter_map(|rule| rule.first_seen.as_ref()).min().cloned();
        Self { since: starts.min().cloned(), first_connection, gaps }
    }

    /// `object`, with the start and the gaps of its namespace if it is a policy that learned nothing.
    pub fn apply_to(&self, object: &Resource) -> Resource {
        let (Some(policy), (None, _)) = (object.as_policy(), object.learned_period()) else {
            return object.clone();
        };
        let mut policy = policy.clone();
        let status = policy.status.get_or_insert_default();
        status.learned_since = self.since.clone().or(policy.metadata.creation_timestamp.clone());
        // A folder stores no time of creation, and its recording may be older than the namespace.
        // A boundary is built from all that the namespace has recorded, also before it was created.
        let created = &mut policy.metadata.creation_timestamp;
        if created.is_none() || is_of_boundary(&object.key().name) {
            *created = created.take().into_iter().chain(self.first_connection.clone()).min();
        }
        let is_silent = object.listed_violations().next().is_none();
        for mut gap in self.gaps.iter().cloned() {
            // A log has no lines of the pods that it cannot see, so their silence shows nothing.
            if is_silent && matches!(GapKind::of(&gap.reason), GapKind::Incomplete(_)) {
                UNREPORTED.clone_into(&mut gap.reason);
            }
            if !status.gaps.contains(&gap) {
                status.gaps.push(gap);
            }
        }
        policy.into()
    }
}

/// A line about what is not watched of these objects; `None` if nothing is known to be missing.
pub fn describe_unwatched<'a>(
    index: &Index,
    objects: impl IntoIterator<Item = &'a Resource>,
) -> Option<String> {
    let mut parts = BTreeSet::new();
    for object in objects {
        for part in unwatched(index, object) {
            let key = object.key();
            parts.insert(format!("{}/{} ({part})", key.namespace, key.name));
        }
    }
    (!parts.is_empty()).then(|| {
        format!("not watched, so connections may be missing: {}", list_some(parts, MAX_NAMED))
    })
}

impl fmt::Display for Unwatched {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Node(node) => {
                write!(formatter, "its pods on the node {node}, which sends no flows")
            }
            Self::OwnEnd => {
                formatter.write_str("its own side: the log has only the lines of its peers")
            }
            Self::Ports(first, last) if first == last => {
                write!(formatter, "port {first}, which skips its sidecar")
            }
            Self::Ports(first, last) => {
                write!(formatter, "the ports {first}-{last}, which skip its sidecar")
            }
            Self::Addresses => formatter.write_str("the addresses that skip its sidecar"),
        }
    }
}

/// The node of a gap, if the workload still has a pod on it.
fn current_node(index: &Index, workload: &Workload, gap: &Gap) -> Option<Unwatched> {
    let name = without_cluster(gap.node.as_ref()?);
    index.nodes_of(workload).into_iter().find(|node| **node == *name).map(Unwatched::Node)
}

fn unproxied(pod: &Endpoint, direction: Option<Direction>) -> Vec<Unwatched> {
    let Some(proxy) = pod.proxy_settings() else { return Vec::new() };
    let is_egress = direction == Some(Direction::Egress);
    let ports = if is_egress { &proxy.outbound } else { &proxy.inbound };
    let mut found: Vec<_> = ports
        .ports(Protocol::Tcp)
        .map(|range| Unwatched::Ports(*range.start(), *range.end()))
        .collect();
    if is_egress && pod.has_unproxied_addresses() {
        found.push(Unwatched::Addresses);
    }
    found
}
