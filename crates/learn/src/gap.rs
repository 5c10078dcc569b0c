//! Times and nodes without complete data: lost events, interruptions, and nodes that do not report.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

use foldhash::fast::RandomState;

use crate::observation::{Interruption, LogKind, LostEvents, NodeState, NodeStatus};
use crate::proposal::{Gap, Proposal};
use crate::reporting::MissingReports;
use crate::time::Timestamp;
use crate::totals::Map;

/// How many nodes are stored. Kubernetes clusters have up to 5,000.
pub(crate) const MAX_NODES: usize = 1 << 16;

/// How many origins of losses are counted separately for one node. A node can report any text.
const MAX_ORIGINS: usize = 16;

/// The origin under which all further ones of a node are counted.
const OTHER_ORIGINS: &str = "other reasons";

/// The reason of the gap that an [`Interruption`] leaves.
pub const INTERRUPTED: &str = "Interrupted: flows of this time may be missing";

/// Begins the reason of a gap that a kind of source always has.
const INCOMPLETE: &str = "Incomplete: ";

const SILENT: &str = "Silent: only other nodes report the connections of its pods";

/// The reason of the gap of a workload and direction that a log has no line of.
pub const UNREPORTED: &str = "Unreported: the log has only the lines of its peers";

/// What a gap is about. Objects store it as the first word of the gap's reason.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GapKind<'a> {
    /// The source or a node was not connected for some time.
    Interrupted,
    /// The kind of source always leaves this out.
    Incomplete(&'a str),
    /// A node sends no flows, and the source does not report that.
    Silent,
    /// A log has no line of the workload itself, in this direction.
    Unreported,
    /// The source has reported a loss, or the state of a node.
    Reported,
}

/// How many outages of the whole source are listed separately.
const MAX_OUTAGES: usize = 10;

/// The losses and the last known state of each node.
#[derive(Debug, Clone, Default)]
pub(crate) struct NodeReports {
    losses: Map<(Option<Arc<str>>, Arc<str>), LossTotals>,
    /// The number of separate origins, by node.
    origin_counts: Map<Option<Arc<str>>, usize>,
    states: Map<Arc<str>, ReportedState>,
    /// The start of the first interruption and the end of the last, by node.
    interruptions: Map<Arc<str>, (Timestamp, Timestamp)>,
    /// The interruptions of the whole source. The time between them counts as observed.
    outages: Vec<(Timestamp, Timestamp)>,
    /// The kinds of logs that reported flows.
    pub(crate) logs: BTreeSet<LogKind>,
}

/// The entry was not stored because a limit is reached.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct LimitReached;

/// Names of nodes without the cluster's prefix. An empty set means all nodes.
pub(crate) type NodeNames<'a> = HashSet<&'a str, RandomState>;

/// Events that a source lost.
#[derive(Debug, Clone, Default)]
struct LossTotals {
    count: u64,
    first: Option<Timestamp>,
    last: Option<Timestamp>,
}

/// The last report about a node. Reports are ordered by time, then by how bad the state is.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct ReportedState {
    time: Option<Timestamp>,
    state: NodeState,
    message: Option<Arc<str>>,
}

/// Sorts outages by their start, and joins those that overlap. Of too many, the closest are joined,
/// so no time of an outage is lost.
pub fn join_outages(outages: &mut Vec<(Timestamp, Timestamp)>) {
    outages.sort_unstable();
    loop {
        let distances = outages.windows(2).map(|pair| pair[1].0.0.saturating_sub(pair[0].1.0));
        let closest = distances.zip(0..).min();
        let must_join =
            |&(distance, _): &(i64, usize)| distance <= 0 || outages.len() > MAX_OUTAGES;
        let Some((_, position)) = closest.filter(must_join) else { return };
        let (_, end) = outages.remove(position + 1);
        outages[position].1 = outages[position].1.max(end);
    }
}

/// The gaps of a proposal whose workload runs on `nodes`.
pub(crate) fn gaps_of_missing(
    missing: &MissingReports,
    proposal: &Proposal,
    nodes: &NodeNames<'_>,
) -> Vec<Gap> {
    let gap = |node, reason: &str, since| Gap {
        node,
        reason: reason.to_owned(),
        lost: None,
        since,
        until: None,
    };
    let silent = missing.nodes.iter().filter(|(node, _)| nodes.contains(&***node));
    let mut gaps: Vec<_> =
        silent.map(|(node, since)| gap(Some(node.clone()), SILENT, *since)).collect();
    // Without a connection that passed, there was nothing to report.
    if missing.directions.contains(&(proposal.subject.clone(), proposal.direction))
        && proposal.evidence.iter().any(|rule| rule.count > 0)
    {
        gaps.push(gap(None, UNREPORTED, None));
    }
    gaps
}

// === impl GapKind ===

impl GapKind<'_> {
    /// Whether it shows that this kind of log was learned.
    pub fn is_of_log(self, log: LogKind) -> bool {
        log.omissions().map(Self::Incomplete) == Some(self)
    }
}

// === impl NodeReports ===

impl NodeReports {
    pub(crate) fn add_loss(&mut self, lost: &LostEvents) -> Result<(), LimitReached> {
        let mut key = (lost.node.clone(), lost.origin.clone());
        if !self.losses.contains_key(&key) {
            let origin_count = self.origin_counts.entry(lost.node.clone()).or_default();
            if *origin_count >= MAX_ORIGINS {
                key.1 = OTHER_ORIGINS.into();
            }
            if !self.losses.contains_key(&key) {
                if self.losses.len() >= MAX_NODES {
                    return Err(LimitReached);
                }
                *origin_count += 1;
            }
        }
        let totals = self.losses.entry(key).or_default();
        totals.count = totals.count.saturating_add(lost.count);
        if let Some(time) = lost.time {
            totals.first = Some(totals.first.map_or(time, |first| first.min(time)));
            totals.last = Some(totals.last.map_or(time, |last| last.max(time)));
        }
        Ok(())
    }

    pub(crate) fn add_interruption(&mut self, new: &Interruption) -> Result<(), LimitReached> {
        let Some(node) = &new.node else {
            self.outages.push((new.since, new.until));
            join_outages(&mut self.outages);
            return Ok(());
        };
        if self.interruptions.len() >= MAX_NODES && !self.interruptions.contains_key(node) {
            return Err(LimitReached);
        }
        let known = self.interruptions.entry(node.clone()).or_insert((new.since, new.until));
        *known = (known.0.min(new.since), known.1.max(new.until));
        Ok(())
    }

    /// Stores the latest state; of two at the same time, the worse.
    pub(crate) fn update(&mut self, status: &NodeStatus) -> Result<(), LimitReached> {
        let mut result = Ok(());
        for node in &status.nodes {
            let report = ReportedState {
                time: status.time,
                state: status.state,
                message: status.message.clone(),
            };
            let is_full = self.states.len() >= MAX_NODES;
            match self.states.get_mut(node) {
                Some(known) if *known >= report => {}
                Some(known) => *known = report,
                None if is_full => result = Err(LimitReached),
                None => drop(self.states.insert(node.clone(), report)),
            }
        }
        result
    }

    pub(crate) fn states(&self) -> impl Iterator<Item = (Arc<str>, NodeState)> {
        self.states.iter().map(|(node, report)| (node.clone(), report.state))
    }

    /// The losses, the interruptions, and the nodes among `nodes` that do not report.
    pub(crate) fn gaps(&self, nodes: &NodeNames<'_>) -> Vec<Gap> {
        let losses = self
            .losses
            .iter()
            .filter(|((node, _), _)| node.as_ref().is_none_or(|node| includes(nodes, node)))
            .map(|((node, origin), totals)| Gap {
                node: node.clone(),
                reason: format!("LostEvents ({origin})"),
                lost: Some(totals.count),
                since: totals.first,
                until: totals.last,
            });
        let silent_nodes = self
            .states
            .iter()
            .filter(|(node, report)| !report.is_reporting() && includes(nodes, node))
            .map(|(node, report)| report.gap(node));
        let interruptions = self
            .interruptions
            .iter()
            .filter(|(node, _)| includes(nodes, node))
            .map(|(node, period)| (Some(node.clone()), period))
            .chain(self.outages.iter().map(|period| (None, period)))
            .map(|(node, (since, until))| Gap {
                node,
                reason: INTERRUPTED.to_owned(),
                lost: None,
                since: Some(*since),
                until: Some(*until),
            });
        let omissions = self.logs.iter().filter_map(|log| log.omissions()).map(|text| Gap {
            node: None,
            reason: format!("{INCOMPLETE}{text}"),
            lost: None,
            since: None,
            until: None,
        });
        let mut gaps: Vec<Gap> =
            losses.chain(silent_nodes).chain(interruptions).chain(omissions).collect();
        gaps.sort_by(|a, b| (&a.node, &a.reason).cmp(&(&b.node, &b.reason)));
        gaps
    }

    /// The nodes among `nodes` that report, sorted, with the time of that status.
    pub(crate) fn reporting(&self, nodes: &NodeNames<'_>) -> Arc<[(Arc<str>, Option<Timestamp>)]> {
        let mut reporting: Vec<_> = self
            .states
            .iter()
            .filter(|(node, report)| report.is_reporting() && includes(nodes, node))
            .map(|(node, report)| (node.clone(), report.time))
            .collect();
        reporting.sort();
        reporting.into()
    }
}

// === impl ReportedState ===

impl ReportedState {
    fn is_reporting(&self) -> bool {
        self.state == NodeState::Connected
    }

    fn gap(&self, node: &Arc<str>) -> Gap {
        let reason = match &self.message {
            Some(message) => format!("Node{:?}: {message}", self.state),
            None => format!("Node{:?}", self.state),
        };
        Gap { node: Some(node.clone()), reason, lost: None, since: self.time, until: None }
    }
}

/// Whether `nodes` includes the node.
fn includes(nodes: &NodeNames<'_>, node: &str) -> bool {
    nodes.is_empty() || nodes.contains(without_cluster(node))
}

/// Removes the cluster's name, which Hubble puts before a node's name.
pub fn without_cluster(node: &str) -> &str {
    node.rsplit('/').next().unwrap_or(node)
}

#[cfg(test)]
mod tests;
