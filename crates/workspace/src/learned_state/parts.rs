//! Splits a state by namespace, and adds parts up again. A recording changes only the parts of its own
//! namespaces, so that Git can merge those of different teams.

use std::collections::BTreeMap;
use std::mem;

use netenf_analysis::preflight::RecordedTime;

use netenf_api::PeerRef;
use netenf_learn::name::is_namespace_name;

use netenf_objects::time::{earlier, later};

use super::{LIMITS, LearnedState, truncate};

/// The part for what belongs to no namespace.
const CLUSTER: &str = "_cluster";

impl LearnedState {
    /// One part for each namespace of clients. The counters are not kept by namespace, and go to the first.
    pub(super) fn split(mut self) -> BTreeMap<String, Self> {
        let mut parts = BTreeMap::<String, Self>::new();
        for edge in mem::take(&mut self.edges) {
            parts
                .entry(part_of(&edge.source.peer, &edge.destination.peer))
                .or_default()
                .edges
                .push(edge);
        }
        for edge in mem::take(&mut self.attempts) {
            parts
                .entry(part_of(&edge.source.peer, &edge.destination.peer))
                .or_default()
                .attempts
                .push(edge);
        }
        for item in mem::take(&mut self.unassigned) {
            parts.entry(part_of(&item.subject, &item.peer)).or_default().unassigned.push(item);
        }
        for denial in mem::take(&mut self.denied_by_others) {
            parts
                .entry(part_of(&denial.source, &denial.dest))
                .or_default()
                .denied_by_others
                .push(denial);
        }
        for (namespace, time) in mem::take(&mut self.active) {
            if let Some(part) = parts.get_mut(&namespace) {
                part.active.insert(namespace, time);
            }
        }
        let first = parts.keys().next().map_or(CLUSTER, String::as_str).to_owned();
        parts.entry(first).or_default().append(self);
        parts
    }

    /// Adds another state, whose nodes count as the later ones. [`Self::normalize`] must follow.
    pub(super) fn append(&mut self, other: Self) {
        let periods = |state: &Self| state.recorded().periods().to_vec();
        self.recorded = periods(self)
            .into_iter()
            .chain(periods(&other))
            .collect::<RecordedTime>()
            .periods()
            .to_vec();
        self.add_counters(&other.funnel());
        let (own, more) = (&mut self.dropped, other.dropped);
        for (total, count) in [
            (&mut own.edges, more.edges),
            (&mut own.unassigned, more.unassigned),
            (&mut own.nodes, more.nodes),
            (&mut own.denials, more.denials),
        ] {
            *total = total.saturating_add(count);
        }
        self.first = earlier(self.first.take(), other.first);
        self.last = later(self.last.take(), other.last);
        self.extend_active(other.active);
        self.unreadable.extend(other.unreadable);
        self.nodes.extend(other.nodes);
        self.edges.extend(other.edges);
        self.attempts.extend(other.attempts);
        self.unassigned.extend(other.unassigned);
        self.denied_by_others.extend(other.denied_by_others);
    }

    /// Sorts the entries, joins equal ones, and applies the limits.
    pub(super) fn normalize(&mut self, max_edges: usize) {
        self.join_edges(max_edges);
        self.join_unassigned(LIMITS.unassigned);
        self.add_denials(Vec::new());
        self.limit_attempts();
        self.unreadable.sort();
        self.unreadable.dedup();
        truncate(&mut self.nodes, LIMITS.nodes, &mut self.dropped.nodes);
    }

    /// Adds the times in which the calls of namespaces were recorded.
    pub fn extend_active(&mut self, more: BTreeMap<String, RecordedTime>) {
        for (namespace, time) in more {
            let known = self.active.entry(namespace).or_default();
            for period in time.periods() {
                known.add_period(*period);
            }
        }
    }
}

fn part_of(client: &PeerRef, server: &PeerRef) -> String {
    let mut namespaces = client.namespace.iter().chain(&server.namespace);
    namespaces.find(|name| is_namespace_name(name)).map_or(CLUSTER, String::as_str).to_owned()
}
