//! What the folder keeps of all recordings, besides proposals: counters, connections and nodes.

use std::collections::{BTreeMap, HashMap};
use std::mem;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_analysis::coverage::RecordedInput;
use netenf_analysis::monitor::merge_violations;
use netenf_analysis::preflight::RecordedTime;
use netenf_analysis::recorded_traffic::{
    RecordedTraffic, SavedEdge, Timeline, use_later_labels, use_later_names,
};
use netenf_api::{Direction, Mode, PeerRef, Violation};
use netenf_learn::proposal::{Funnel, LearningResult, ObservedEdge};
use netenf_objects::Index;
use netenf_objects::index::Enforcement;
use netenf_objects::time::{api_time, earlier, later};
use netenf_proposals::render;
use serde::{Deserialize, Serialize};

mod files;
mod migrate;
mod parts;
mod record;

pub(crate) use files::StateFiles;

/// Every command reads the whole state, and a malicious recording can have any number of names.
const LIMITS: Limits = Limits { edges: 200_000, unassigned: 10_000, nodes: 10_000 };

/// The most denials by policies of others; the newest are kept.
const MAX_DENIALS: usize = 1_000;

/// The most denied attempts.
const MAX_ATTEMPTS: usize = 10_000;

/// The most entries of each kind. The first ones in sort order are kept, so that the result does
/// not depend on the order of recordings.
#[derive(Debug, Clone, Copy)]
struct Limits {
    edges: usize,
    unassigned: usize,
    nodes: usize,
}

/// The learned state, or one part of it. Only its counters and times are serialized with it; each
/// other entry is a record of its own.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct LearnedState {
    received: u64,
    learned: u64,
    skipped: BTreeMap<String, u64>,
    uncovered: u64,
    violations: u64,
    errors: u64,
    lost: u64,
    /// The time of the first flow.
    pub first: Option<Time>,
    /// The time of the last flow.
    pub last: Option<Time>,
    /// The first and the last second of each period with flows.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    recorded: Vec<(i64, i64)>,
    /// The recordings with flows that could not be read.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unreadable: Vec<RecordedInput>,
    /// The time in which the calls of each namespace were recorded.
    #[serde(skip)]
    active: BTreeMap<String, RecordedTime>,
    /// The last reported state of each node.
    #[serde(skip)]
    pub nodes: BTreeMap<String, String>,
    #[serde(skip)]
    edges: Vec<SavedEdge>,
    /// The uncovered items that belong to no proposal.
    #[serde(skip)]
    pub unassigned: Vec<Unassigned>,
    /// Connections that policies of others denied, the latest first.
    #[serde(skip)]
    pub denied_by_others: Vec<Violation>,
    /// The denied attempts, also those that no status has room for.
    #[serde(skip)]
    attempts: Vec<SavedEdge>,
    /// What had no room.
    #[serde(rename = "cut")]
    pub dropped: Dropped,
    /// What the last `--cluster-state` with a network plugin showed about it.
    #[serde(skip)]
    enforcement: Option<Enforcement>,
}

/// The number of entries over the limits. An entry that is learned again is counted again.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Dropped {
    /// Connections.
    pub edges: u64,
    /// Uncovered items without a proposal.
    #[serde(rename = "unplaced")]
    pub unassigned: u64,
    /// States of nodes.
    pub nodes: u64,
    /// Connections that policies of others denied.
    #[serde(skip_serializing_if = "is_zero")]
    pub denials: u64,
}

/// An uncovered item that belongs to no proposal.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Unassigned {
    /// The end that a proposal would be for.
    pub subject: PeerRef,
    /// The direction, as the subject sees it.
    pub direction: Direction,
    /// The other end.
    pub peer: PeerRef,
    /// The port of the server.
    pub port: Option<u16>,
    /// The protocol.
    pub protocol: String,
    /// Why no rule covers it.
    pub reason: String,
    /// The number of connections.
    pub count: u64,
}

// === impl LearnedState ===

impl LearnedState {
    /// The objects, with the enforcer that the folder remembers if they show none.
    pub fn with_enforcement(&self, mut index: Index) -> Index {
        if let Some(known) = &self.enforcement {
            index.restore_enforcement(known);
        }
        index
    }

    /// Adds the result of another recording, which covers the time `recorded`.
    pub fn add(&mut self, learned: &LearningResult, recorded: &RecordedTime) {
        let mut all = self.recorded();
        recorded.periods().iter().for_each(|period| all.add_period(*period));
        self.recorded = all.periods().to_vec();
        self.add_within(learned, LIMITS);
    }

    /// Keeps those of the `inputs` that could not be read completely.
    pub(crate) fn add_unreadable(&mut self, inputs: &[RecordedInput]) {
        self.unreadable.extend(inputs.iter().filter(|input| input.problem.is_some()).cloned());
    }

    /// Adds denials by policies of others. A repeated one adds to the count of its entry.
    pub(crate) fn add_denials(&mut self, denials: Vec<Violation>) {
        let known = mem::take(&mut self.denied_by_others);
        let mut all = merge_violations(known.into_iter().chain(denials).collect());
        let over = all.len().saturating_sub(MAX_DENIALS);
        all.truncate(MAX_DENIALS);
        self.denied_by_others = all;
        self.dropped.denials = self.dropped.denials.saturating_add(over as u64);
    }

    /// Keeps the denied attempts.
    pub(crate) fn add_attempts(&mut self, learned: &LearningResult, index: &Index) {
        if learned.denials.is_empty() {
            return;
        }
        let attempts: Vec<_> = learned
            .denials
            .iter()
            .filter_map(|denial| netenf_analysis::monitor::attempted(index, denial))
            .collect();
        let mut endpoints = HashMap::new();
        self.attempts.extend(attempts.iter().map(|edge| SavedEdge::new(edge, &mut endpoints)));
        self.limit_attempts();
    }

    /// Over the limit, the clients with the most attempts lose their oldest, so a scan displaces nothing.
    fn limit_attempts(&mut self) {
        join_equal(&mut self.attempts);
        let over = self.attempts.len().saturating_sub(MAX_ATTEMPTS);
        if over == 0 {
            return;
        }
        self.attempts.sort_by(|left, right| right.last.cmp(&left.last));
        let mut counts = HashMap::<_, usize>::new();
        let ranked = self.attempts.drain(..).map(|edge| {
            // Outside addresses have no name, and count as one client.
            let client = &edge.source.peer;
            let count = counts.entry((client.namespace.clone(), client.name.clone())).or_default();
            *count += 1;
            (*count, edge)
        });
        let mut ranked: Vec<_> = ranked.collect();
        ranked.sort_by_key(|(rank, _)| *rank);
        self.attempts = ranked.into_iter().take(MAX_ATTEMPTS).map(|(_, edge)| edge).collect();
        self.dropped.denials = self.dropped.denials.saturating_add(over as u64);
    }

    /// The recorded connections, and then the denied attempts.
    pub(crate) fn edges_and_attempts(&self) -> Vec<ObservedEdge> {
        let mut edges = SavedEdge::all_observed(self.edges.iter().chain(&self.attempts));
        use_later_labels(&mut edges);
        edges
    }

    /// The recorded traffic. If `index` does not show how policies are enforced, it gets what is
    /// known about that.
    pub fn traffic(&self, index: Index) -> RecordedTraffic {
        let mut index = self.with_enforcement(index);
        let mut edges = self.edges();
        use_later_labels(&mut edges);
        use_later_names(&mut edges);
        index.add_seen_resolvers(&edges);
        let timeline = Timeline::Recordings(self.recorded());
        RecordedTraffic {
            edges,
            denied: SavedEdge::all_observed(self.attempts.iter()),
            table_gaps: BTreeMap::new(),
            counted_since: None,
            index,
            timeline,
            is_complete: self.dropped.edges == 0,
            declared: Vec::new(),
            unchecked: Vec::new(),
            is_source_unread: false,
            unread_addresses: Vec::new(),
            unread: Vec::new(),
            unreadable: self.unreadable.clone(),
            active: self.active.clone(),
            source: None,
            discovering: std::collections::BTreeSet::new(),
            release: None,
            requests: Vec::new(),
        }
    }

    fn add_within(&mut self, learned: &LearningResult, limits: Limits) {
        self.add_counters(&learned.funnel);
        if let Some((first, last)) = learned.window {
            self.first = earlier(self.first.take(), api_time(first));
            self.last = later(self.last.take(), api_time(last));
        }
        let nodes = learned.nodes.iter();
        self.nodes.extend(nodes.map(|(node, state)| (node.to_string(), format!("{state:?}"))));
        truncate(&mut self.nodes, limits.nodes, &mut self.dropped.nodes);
        self.add_edges(&learned.edges, limits.edges);
        self.unassigned.extend(learned.unassigned.iter().map(Unassigned::new));
        self.join_unassigned(limits.unassigned);
    }

    fn add_counters(&mut self, funnel: &Funnel) {
        for (total, count) in [
            (&mut self.received, funnel.received),
            (&mut self.learned, funnel.learned),
            (&mut self.uncovered, funnel.uncovered),
            (&mut self.violations, funnel.violations),
            (&mut self.errors, funnel.errors),
            (&mut self.lost, funnel.lost),
        ] {
            *total = total.saturating_add(count);
        }
        for (reason, count) in &funnel.skipped {
            let total = self.skipped.entry((*reason).to_owned()).or_default();
            *total = total.saturating_add(*count);
        }
    }

    fn add_edges(&mut self, edges: &[ObservedEdge], limit: usize) {
        let mut endpoints = HashMap::new();
        self.edges.extend(edges.iter().map(|edge| SavedEdge::new(edge, &mut endpoints)));
        self.join_edges(limit);
    }

    fn join_edges(&mut self, limit: usize) {
        join_equal(&mut self.edges);
        let over = self.edges.len().saturating_sub(limit);
        self.edges.truncate(limit);
        self.dropped.edges = self.dropped.edges.saturating_add(over as u64);
    }

    fn join_unassigned(&mut self, limit: usize) {
        let mut totals: BTreeMap<Unassigned, u64> = BTreeMap::new();

        for mut one in mem::take(&mut self.unassigned) {
            let count = mem::take(&mut one.count);
            let total = totals.entry(one).or_default();
            *total = total.saturating_add(count);
        }
        truncate(&mut totals, limit, &mut self.dropped.unassigned);
        self.unassigned =
            totals.into_iter().map(|(one, count)| Unassigned { count, ..one }).collect();
    }

    /// The counters.
    pub fn funnel(&self) -> Funnel {
        let mut funnel = Funnel {
            received: self.received,
            learned: self.learned,
            uncovered: self.uncovered,
            violations: self.violations,
            errors: self.errors,
            lost: self.lost,
            ..Funnel::default()
        };
        for (reason, count) in &self.skipped {
            // The reasons are few, and a process reads the state once.
            funnel.skip(String::leak(reason.clone()), *count);
        }
        funnel
    }

    /// The time in which flows were recorded.
    pub fn recorded(&self) -> RecordedTime {
        self.recorded.iter().copied().collect()
    }

    /// Whether it has all connections that a policy in this `mode` can have denied.
    pub fn has_all_violations(&self, mode: Option<Mode>) -> bool {
        let has_attempts = !migrate::may_lack_attempts(self) && self.dropped.denials == 0;
        self.dropped.edges == 0 && (mode == Some(Mode::Monitor) || has_attempts)
    }

    /// A warning if connections were dropped, because policies cannot be evaluated for them.
    pub fn warning(&self) -> Option<String> {
        let edges = self.dropped.edges;
        (edges > 0)
            .then(|| format!("the folder is full; {edges} more connections are not evaluated"))
    }

    /// All recorded connections.
    pub fn edges(&self) -> Vec<ObservedEdge> {
        SavedEdge::all_observed(self.edges.iter())
    }
}

// === impl Unassigned ===

impl Unassigned {
    fn new(unassigned: &netenf_learn::proposal::Unassigned) -> Self {
        let uncovered = &unassigned.uncovered;
        Self {
            subject: render::peer(&unassigned.subject),
            direction: render::direction(unassigned.direction),
            peer: render::peer(&uncovered.peer),
            port: uncovered.port,
            protocol: uncovered.protocol.to_string(),
            reason: uncovered.reason.name().to_owned(),
            count: uncovered.count,
        }
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// Sorts the edges, and joins equal ones.
fn join_equal(edges: &mut Vec<SavedEdge>) {
    // The sort is stable: stored edges stay before equal new ones, which are merged into them.
    edges.sort_by(|one, other| one.key().cmp(&other.key()));
    edges.dedup_by(|edge, previous| {
        let is_same = edge.key() == previous.key();
        if is_same {
            previous.merge(edge);
        }
        is_same
    });
}

/// Removes the last entries over `limit`, and adds their number to `dropped`.
fn truncate<K: Ord, V>(entries: &mut BTreeMap<K, V>, limit: usize, dropped: &mut u64) {
    while entries.len() > limit {
        entries.pop_last();
        *dropped = dropped.saturating_add(1);
    }
}

#[cfg(test)]
mod tests;
