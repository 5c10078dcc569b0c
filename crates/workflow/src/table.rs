//! The table of connections: what was seen or declared, which ends deny it, and what a person decided.
//!
//! A command builds it once. Its questions, checks, Events and counts are filters of it.

use std::collections::BTreeMap;

use netenf_analysis::denied_traffic::{find_denied, find_denied_among};
use netenf_analysis::monitor::{DeniedTraffic, to_violation};
use netenf_analysis::preflight::{DeniedDeclaration, KnownConnections, Outlook, find_uncovered};
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::{Mode, Violation};
use netenf_learn::proposal::ObservedEdge;
use netenf_objects::{Diagnostic, Index};
use netenf_proposals::connection::{
    ConnectionKey, End, KeptBlocked, peers_of_item, peers_of_violation,
};
use netenf_proposals::lifecycle::{Resource, ResourceKey, Stored};

use crate::default_deny::is_default_deny;

mod connection;
mod dropped;
mod entry;
mod evidence;
mod hidden_network;
mod row;
mod uncovered;

pub(crate) use connection::ADVICE_FOR_SCAN;
pub use connection::Connection;
pub(crate) use dropped::dropped_with_id;
pub use dropped::{allow_into, group_drops};
pub(crate) use entry::{Entry, Listing};
pub use evidence::workload_of;
pub(crate) use row::Row;
pub use uncovered::UncoveredConnections;

/// The rows, and the decisions to keep some of them blocked. The decision to allow one is its rules.
#[derive(Debug, Default)]
pub struct Table {
    rows: BTreeMap<ConnectionKey, Row>,
    pub(crate) kept_blocked: KeptBlocked,
}

/// The table as it would be if some policies protected, and the verdicts behind its rows.
pub(crate) struct Evaluation<'a> {
    pub(crate) table: Table,
    /// The recorded traffic that each of these policies denies, by its namespace and name.
    pub(crate) denied: BTreeMap<(String, String), Vec<DeniedTraffic>>,
    pub(crate) outlook: Outlook<'a>,
    /// The policies of the cluster that have the name of one of them.
    pub(crate) conflicts: Vec<Diagnostic>,
}

impl<'a> Evaluation<'a> {
    /// Evaluates the recorded and the declared traffic for `policies`, beside the other `stored` objects.
    pub(crate) fn new(
        policies: &[&Resource],
        stored: &[Stored],
        traffic: &'a RecordedTraffic,
    ) -> Self {
        let RecordedTraffic { index, edges, declared, unchecked, .. } = traffic;
        let name = |ResourceKey { namespace, name, .. }| (namespace, name);
        let by_name: BTreeMap<_, _> =
            policies.iter().map(|policy| (name(policy.key()), *policy)).collect();
        let others = stored.iter().map(|stored| &stored.object);
        let others = others.filter(|other| !by_name.contains_key(&name(other.key())));
        let mut table = Table::with_traffic(others.chain(policies.iter().copied()), traffic);

        let (found, conflicts) = find_denied(stored, policies, traffic);
        let mut denied = BTreeMap::<_, Vec<_>>::new();
        for found in found {
            table.add_denied(by_name[&found.policy], &found, Mode::Monitor, index);
            denied.entry(found.policy.clone()).or_default().push(found);
        }

        table.add_cut_drops(policies, stored, traffic);

        let known = KnownConnections { recorded: edges, declared, unchecked };
        let outlook = Outlook::new(stored, policies, index, known);
        for DeniedDeclaration { declaration, policy } in outlook.denied_declarations(declared) {
            let Some(row) = evidence::declared_row(declaration, index) else { continue };
            let policy = by_name[policy];
            let row = table.get_or_insert(row);
            row.declared_in.get_or_insert_with(|| declaration.place.clone());
            if row.entries.iter().all(|entry| entry.object != policy.key()) {
                row.entries.extend(Entry::unlisted(policy, row, index));
            }
        }
        hidden_network::join_declared(&mut table, traffic, |key| {
            let policy = by_name.get(&name(key.clone())).copied();
            policy.or_else(|| Some(&Stored::find(stored, key)?.object))
        });
        Self { table, denied, outlook, conflicts }
    }
}

impl Table {
    /// The uncovered items and violations of `objects`.
    pub fn listed<'a>(objects: impl IntoIterator<Item = &'a Resource>, index: &Index) -> Self {
        Self::with_labels(objects, index, &[])
    }

    /// The same, with the labels of recorded pods.
    pub(crate) fn with_traffic<'a>(
        objects: impl IntoIterator<Item = &'a Resource>,
        traffic: &RecordedTraffic,
    ) -> Self {
        Self::with_labels(objects, &traffic.index, &traffic.edges)
    }

    /// The undecided connections that a policy has dropped, and that are among these `violations`.
    pub fn dropped(&self, violations: &[Violation]) -> Vec<Connection> {
        let is_new = |entry: &Entry| {
            entry.was_dropped && violations.iter().any(|new| new.id == entry.item.id)
        };
        self.undecided(is_new)
    }

    /// The connections that nobody has decided, and that have a `wanted` entry.
    pub(crate) fn undecided(&self, wanted: impl Fn(&Entry) -> bool) -> Vec<Connection> {
        let rows = self.rows.iter().filter(|(key, row)| {
            row.entries.iter().any(&wanted) && !self.kept_blocked.contains(key)
        });
        Connection::of_rows(rows.map(|(_, row)| row))
    }

    /// Adds the drops that the full statuses among `policies` have cut.
    pub(crate) fn add_cut_drops(
        &mut self,
        policies: &[&Resource],
        stored: &[Stored],
        traffic: &RecordedTraffic,
    ) {
        for &policy in policies {
            let cut =
                policy.as_policy().and_then(|policy| policy.status.as_ref()?.violations_truncated);
            if cut > Some(0) && !traffic.denied.is_empty() {
                // A default-deny can store a decision only about what it lists. That stands for the other
                // ports of a scan, and for the other outside clients of a port.
                let listed = policy.listed_violations().filter(|_| is_default_deny(policy));
                let listed: Vec<_> = listed.map(ConnectionKey::of_denial).collect();
                for drop in find_denied_among(stored, &[policy], &traffic.index, &traffic.denied).0
                {
                    let key = ConnectionKey::of_edge(&drop.edge);
                    let is_outside =
                        |key: &ConnectionKey| matches!(key.client, End::Outside(_) | End::World);
                    let is_alike = |other: &ConnectionKey| {
                        other.server == key.server
                            && (other.client == key.client
                                || (other.port == key.port
                                    && is_outside(other)
                                    && is_outside(&key)))
                    };
                    if !listed.iter().any(is_alike) {
                        self.add_denied(policy, &drop, Mode::Protect, &traffic.index);
                    }
                }
            }
        }
    }

    /// Adds all recorded and declared connections without evaluating them, so that their IDs are found.
    pub(crate) fn add_known(&mut self, stored: &[Stored], traffic: &RecordedTraffic) {
        let declared = traffic
            .declared
            .iter()
            .filter_map(|declared| evidence::declared_row(declared, &traffic.index));
        for row in
            traffic.edges.iter().chain(&traffic.denied).map(evidence::recorded_row).chain(declared)
        {
            self.get_or_insert(row);
        }
        hidden_network::join_declared(self, traffic, |key| {
            Some(&Stored::find(stored, key)?.object)
        });
    }

    /// The known row with the same ends and port, or else `row`.
    pub(crate) fn get_or_insert(&mut self, row: Row) -> &mut Row {
        self.rows.entry(row.key()).or_insert(row)
    }

    pub(crate) fn rows(&self) -> &BTreeMap<ConnectionKey, Row> {
        &self.rows
    }

    fn with_labels<'a>(
        objects: impl IntoIterator<Item = &'a Resource>,
        index: &Index,
        edges: &[ObservedEdge],
    ) -> Self {
        let mut table = Self::default();
        for object in objects {
            table.kept_blocked.add(object);
            for item in object.uncovered() {
                let Some(peers) = peers_of_item(object, item) else { continue };
                let entry = Entry::of_item(
                    object,
                    evidence::with_later_labels(item, index, edges),
                    Listing::Uncovered,
                );
                table.get_or_insert(Row::new(peers, item.protocol, item.port)).entries.push(entry);
            }
            for violation in object.violations() {
                table.add_violation(
                    object,
                    violation,
                    Entry::of_violation(object, violation, index),
                );
            }
            for acknowledged in object.acknowledged() {
                let mut entry = Entry::of_violation(object, &acknowledged.violation, index);
                entry.item.accepted = true;
                table.add_violation(object, &acknowledged.violation, entry);
            }
        }
        table.rows.values_mut().for_each(hidden_network::use_known_peers);
        table
    }

    fn add_violation(&mut self, policy: &Resource, violation: &Violation, entry: Entry) {
        let peers = peers_of_violation(policy, violation).map(Clone::clone);
        self.get_or_insert(Row::new(peers, violation.protocol, violation.dst_port))
            .entries
            .push(entry);
    }

    /// Adds traffic that was seen in this `mode`, unless the status of `policy` lists it.
    fn add_denied(&mut self, policy: &Resource, denied: &DeniedTraffic, mode: Mode, index: &Index) {
        let Some(violation) = to_violation(denied, mode) else { return };
        let is_listed = find_uncovered(policy.uncovered(), denied).is_some()
            || policy.listed_violations().any(|known| known.id == violation.id);
        if !is_listed {
            let entry = Entry {
                listing: Listing::Missing,
                ..Entry::of_violation(policy, &violation, index)
            };
            self.get_or_insert(evidence::recorded_row(&denied.edge)).entries.push(entry);
        }
    }
}
