//! Merges observations of one edge that differ only in the decision on their connections. They have
//! the same connection key, and the learner uses only the largest count of a key, so their counts
//! must be added before.

use std::collections::HashMap;

use netenf_learn::{Direction, FlowEndpoint, Observation, Verdict};

use super::MAX_NAMES;

/// The flows of one report.
#[derive(Debug, Default)]
pub(super) struct MergedFlows {
    flows: Vec<Observation>,
    /// The positions in `flows` by connection key and direction. If both endpoints are on one node,
    /// it reports each connection in both directions; these are not added.
    positions: HashMap<(Option<u64>, Option<Direction>), Vec<usize>>,
}

// === impl MergedFlows ===

impl MergedFlows {
    /// Adds a flow: to a mergeable one if there is one, otherwise as a new one.
    pub(super) fn add(&mut self, flow: Observation) {
        if flow.connection_key.is_none() {
            return self.flows.push(flow);
        }
        let positions = self.positions.entry((flow.connection_key, flow.direction)).or_default();
        match positions.iter().find(|position| can_merge(&self.flows[**position], &flow)) {
            Some(position) => merge(&mut self.flows[*position], flow),
            None => {
                positions.push(self.flows.len());
                self.flows.push(flow);
            }
        }
    }

    /// All flows, in the order of the report.
    pub(super) fn into_flows(self) -> Vec<Observation> {
        self.flows
    }
}

/// Whether two flows with the same key and direction count for the same edge or denial.
fn can_merge(one: &Observation, other: &Observation) -> bool {
    let is_forwarded =
        |flow: &Observation| matches!(flow.verdict, Verdict::Forwarded | Verdict::Audit);
    (one.verdict == other.verdict || (is_forwarded(one) && is_forwarded(other)))
        && one.source.identity == other.source.identity
        && one.destination.identity == other.destination.identity
        && (&one.service, one.service_address) == (&other.service, other.service_address)
        && one.denied_by == other.denied_by
}

/// Adds `flow` to `known`. If a monitored policy denies some of the connections, the result is
/// [`Verdict::Audit`].
fn merge(known: &mut Observation, flow: Observation) {
    known.connections = known.connections.saturating_add(flow.connections);
    known.time = known.time.max(flow.time);
    known.idle_since = known.idle_since.zip(flow.idle_since).map(|(one, other)| one.max(other));
    known.opened_at = known.opened_at.max(flow.opened_at);
    known.answered = known.answered.max(flow.answered);
    if flow.verdict == Verdict::Audit {
        known.verdict = Verdict::Audit;
    }
    add_names(&mut known.source, flow.source);
    add_names(&mut known.destination, flow.destination);
}

fn add_names(known: &mut FlowEndpoint, endpoint: FlowEndpoint) {
    for name in endpoint.names {
        if known.names.len() < MAX_NAMES && !known.names.contains(&name) {
            known.names.push(name);
        }
    }
}
