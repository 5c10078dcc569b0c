//! What observations add up to for each identity, edge and denial. The order of addition does not
//! matter.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use foldhash::fast::RandomState;
use netenf_policy::{Labels, Protocol};

use crate::classify::SkipReason;
use crate::identity::{DeletedWorkload, Identity};
use crate::observation::{DenialKind, Direction, PolicyRef, ServiceRef};
use crate::time::Timestamp;

mod attempts;
mod connection;

pub(crate) use attempts::Attempts;
pub(crate) use connection::{AmbiguousKey, AmbiguousTotals, ConnectionTotals, CountContext};

/// A hash map with a random seed for each process, because keys come from untrusted input.
pub(crate) type Map<K, V> = HashMap<K, V, RandomState>;

/// How many names, services or ports a set keeps. It keeps the smallest, so that the order does not
/// matter.
pub(crate) const MAX_SET_SIZE: usize = 16;

/// An identity and everything that flows reported about it.
#[derive(Debug, Clone)]
pub(crate) struct IdentityRecord {
    pub(crate) identity: Identity,
    /// Orders identities by their content and not by their arrival; the most exact come first.
    pub(crate) rank: u64,
    /// The labels that all of its pods have, without volatile ones.
    pub(crate) labels: Option<Labels>,
    /// The labels of its pods that are volatile or differ between them.
    pub(crate) left_out: crate::label::Keys,
    /// The workload before its latest deletion.
    pub(crate) deleted: Option<Arc<DeletedWorkload>>,
    /// Some of its pods, if it is only known by their labels.
    pub(crate) unknown_pods: Vec<Arc<crate::observation::ReportedIdentity>>,
    /// The workload of those pods, if its objects arrived later.
    pub(crate) found_workload: Option<u32>,
    /// DNS names.
    pub(crate) names: BTreeSet<Arc<str>>,
    /// Notes for the reviewer.
    pub(crate) notes: BTreeSet<&'static str>,
    /// The nodes that reported it as one of their pods.
    pub(crate) nodes: BTreeSet<Arc<str>>,
    /// Whether its address was reported as a node's own address.
    pub(crate) is_node_address: bool,
    /// Whether clients outside the cluster have arrived with its address.
    pub(crate) hides_clients: bool,
    /// Whether ztunnel reported it.
    pub(crate) is_reported_by_ztunnel: bool,
    /// Which ends have reported its connections.
    pub(crate) reports: crate::reporting::Reports,
}

/// Identifies an edge: client, server, port and protocol. Identities are indexes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct EdgeKey {
    pub(crate) source: u32,
    pub(crate) destination: u32,
    pub(crate) port: u16,
    pub(crate) protocol: Protocol,
    /// Whether the reports name the address of a service. The same connections may be reported
    /// again after address translation, so both are counted apart.
    pub(crate) before_translation: bool,
}

/// What observations add up to for one edge, except the results of its attempts.
#[derive(Debug, Clone)]
pub(crate) struct EdgeTotals {
    pub(crate) key: EdgeKey,
    /// Orders edges by their content and not by their arrival.
    pub(crate) rank: u64,
    pub(crate) first: i64,
    pub(crate) last: i64,
    pub(crate) observations: u64,
    pub(crate) connections: u64,
    /// The nodes that reported attempts.
    pub(crate) reporting_nodes: ReportingNodes,
    /// Whether a source that misses some answers has reported none.
    pub(crate) may_lack_answer: bool,
    /// Whether a log says of each attempt that it failed; `None` without attempts.
    pub(crate) has_only_failed: Option<bool>,
    /// The services that clients addressed: the smallest ones, sorted.
    pub(crate) services: Box<[Arc<ServiceRef>]>,
    /// The smallest observed pair of pod names.
    pub(crate) example: Option<(Arc<str>, Arc<str>)>,
}

/// The nodes that reported attempts of an edge. Only one fact matters: whether any of them reports
/// answers.
#[derive(Debug, Clone)]
pub(crate) enum ReportingNodes {
    /// At least one node reports answers.
    Answering,
    /// Up to two nodes that had not reported an answer so far. [`u32::MAX`] marks an unused slot.
    Few([u32; 2]),
    /// More than two such nodes.
    #[expect(
        clippy::box_collection,
        reason = "few edges need it, and a set without the box takes three words"
    )]
    Many(Box<BTreeSet<u32>>),
}

/// A set of protocols.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct ProtocolSet(u8);

/// Identifies a denial.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct DenialKey {
    /// Source, destination, port and protocol. Identities are indexes.
    pub(crate) edge: (u32, u32, Option<u16>, Option<Protocol>),
    pub(crate) direction: Option<Direction>,
    pub(crate) by: Option<Arc<PolicyRef>>,
    pub(crate) kind: Option<DenialKind>,
    pub(crate) other_protocol: Option<Arc<str>>,
}

/// What observations add up to for one denial.
#[derive(Debug, Clone)]
pub(crate) struct DenialTotals {
    pub(crate) key: DenialKey,
    pub(crate) observations: ObservationTotals,
    pub(crate) connections: u64,
}

/// Counters of observations whose outcome is certain at once.
#[derive(Debug, Clone, Default)]
pub(crate) struct Counters {
    pub(crate) received: u64,
    pub(crate) skipped: BTreeMap<SkipReason, u64>,
    pub(crate) errors: u64,
    pub(crate) lost: u64,
    /// The outcomes of the traffic that is no longer in memory.
    pub(crate) expired: crate::proposal::Funnel,
}

/// The number of observations, with the first and last time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ObservationTotals {
    pub(crate) observations: u64,
    pub(crate) first: i64,
    pub(crate) last: i64,
}

// === impl ProtocolSet ===

impl ProtocolSet {
    pub(crate) const fn insert(&mut self, protocol: Protocol) {
        self.0 |= 1 << protocol as u8;
    }

    pub(crate) const fn contains(self, protocol: Protocol) -> bool {
        self.0 & (1 << protocol as u8) != 0
    }
}

// === impl ReportingNodes ===

impl ReportingNodes {
    pub(crate) const NONE: Self = Self::Few([u32::MAX; 2]);

    /// Adds a node that has, or has not, reported answers of the edge's protocol so far.
    pub(crate) fn add(&mut self, node: u32, reports_answers: bool) {
        match self {
            Self::Answering => {}
            _ if reports_answers => *self = Self::Answering,
            Self::Few([one, other]) => match (*one, *other) {
                (known, _) | (_, known) if known == node => {}
                (u32::MAX, _) => *one = node,
                (_, u32::MAX) => *other = node,
                (one, other) => {
                    *self = Self::Many(Box::new([one, other, node].into()));
                }
            },
            Self::Many(nodes) => drop(nodes.insert(node)),
        }
    }

    /// Whether any of the nodes reports answers, according to `reports_answers`.
    pub(crate) fn has_any(&self, reports_answers: impl Fn(u32) -> bool) -> bool {
        match self {
            Self::Answering => true,
            Self::Few(nodes) => {
                nodes.iter().any(|node| *node != u32::MAX && reports_answers(*node))
            }
            Self::Many(nodes) => nodes.iter().any(|node| reports_answers(*node)),
        }
    }
}

// === impl ObservationTotals ===

impl ObservationTotals {
    pub(crate) const EMPTY: Self = Self { observations: 0, first: i64::MAX, last: i64::MIN };

    pub(crate) fn add(&mut self, time: Option<Timestamp>) {
        self.observations += 1;
        if let Some(time) = time {
            self.first = self.first.min(time.0);
            self.last = self.last.max(time.0);
        }
    }

    pub(crate) fn merge(&mut self, other: &Self) {
        self.observations += other.observations;
        self.first = self.first.min(other.first);
        self.last = self.last.max(other.last);
    }
}

/// Adds a value to a set that keeps only the smallest values.
pub(crate) fn keep_smallest<T: Ord>(set: &mut BTreeSet<T>, value: T, limit: usize) {
    let is_full = set.len() >= limit;
    if is_full && set.last().is_some_and(|largest| *largest <= value) {
        return;
    }
    set.insert(value);
    if set.len() > limit {
        set.pop_last();
    }
}

/// Adds a value to a sorted list that keeps only the smallest distinct values.
pub(crate) fn keep_smallest_in_list<T: Ord + Clone>(list: &mut Box<[T]>, value: &T, limit: usize) {
    let Err(index) = list.binary_search(value) else { return };
    if index < limit {
        let (before, after) = list.split_at(index);
        let after = after[..after.len().min(limit - index - 1)].iter();
        *list = before.iter().chain([value]).chain(after).cloned().collect();
    }
}

#[cfg(test)]
mod tests;
