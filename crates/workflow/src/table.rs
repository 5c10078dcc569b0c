//! The table of connections: what was seen or declared, which ends deny it, and what a person decided.
//!
//! A command builds it once. Its questions, checks, Events and counts are filters of it.

use std::collections::{BTreeMap, BTreeSet};

use netenf_analysis::denied_traffic::find_denied;
use netenf_analysis::fit::is_in_deleted_namespace;
use netenf_analysis::monitor::DeniedTraffic;
use netenf_analysis::preflight::{DeniedDeclaration, KnownConnections, Outlook, find_uncovered};
use netenf_analysis::recorded_traffic::{RecordedTraffic, Release, group_ends};
use netenf_analysis::violation_list::ListedViolation;
use netenf_api::{Backend, Mode, Violation};
use netenf_learn::proposal::ObservedEdge;
use netenf_objects::{Diagnostic, Index};
use netenf_proposals::connection::{
    ConnectionKey, End, KeptBlocked, peers_of_item, peers_of_violation,
};
use netenf_proposals::default_deny::is_default_deny;
use netenf_proposals::lifecycle::{Resource, ResourceKey, Stored};
use netenf_proposals::render;

use crate::own_policy;
pub use crate::peer_selector::workload_of;

mod boundary;
mod connection;
mod cut;
mod dropped;
mod entry;
mod evidence;
mod hidden_network;
mod inherited;
mod job_name;
mod jobs;
mod named_server;
mod pod_group;
mod request;
mod row;
mod status;
mod uncovered;

pub(crate) use connection::ADVICE_FOR_SCAN;
pub use connection::Connection;
pub use cut::CutViolations;
pub(crate) use dropped::dropped_with_id;
pub use dropped::{allow_into, group_drops};
pub(crate) use entry::{Entry, Listing};
pub(crate) use inherited::RuleCopy;
pub(crate) use row::Row;
pub(crate) use status::rows_of_rules;
pub use status::{ConnectionState, ConnectionStatus, is_essential_rule};
pub use uncovered::UncoveredConnections;

/// The rows, and the decisions to keep some of them blocked. The decision to allow one is its rules.
#[derive(Debug, Default)]
pub struct Table {
    rows: BTreeMap<ConnectionKey, Row>,
    pub(crate) kept_blocked: KeptBlocked,
    /// The workloads that no NetworkPolicy can select.
    unlabeled: BTreeSet<End>,
    /// The runs of the Jobs that have labels.
    runs: BTreeMap<End, jobs::Run>,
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
        let RecordedTraffic { edges: recorded, declared, unchecked, unread_addresses, .. } =
            traffic;
        let known = KnownConnections { recorded, declared, unchecked, unread_addresses };
        let mut evaluation = Self::of_known(policies, stored, traffic, known);
        evaluation.table.add_requests(policies, traffic);
        evaluation
    }

    /// The same for a `release`. The table has only what it declares, and what is denied already to
    /// or from its workloads.
    pub(crate) fn of_release(
        policies: &[&Resource],
        stored: &[Stored],
        traffic: &'a RecordedTraffic,
        release: &'a Release,
    ) -> Self {
        let Release { declared, unchecked, .. } = release;
        let known = KnownConnections {
            recorded: &traffic.edges,
            declared,
            unchecked,
            ..Default::default()
        };
        let mut evaluation = Self::of_known(policies, stored, traffic, known);

        // Another namespace's policy in monitor mode blocks nothing.
        let deciding = policies.iter().filter(|policy| {
            policy.key().namespace == release.namespace || policy.mode() == Some(Mode::Protect)
        });
        let deciding: BTreeSet<_> = deciding.map(|policy| policy.key()).collect();
        evaluation.table.rows.retain(|_, row| {
            let ends = [&row.client, &row.server].into_iter().chain(row.calls.iter().flatten());
            let mut workloads = ends.filter_map(workload_of);
            let is_denied = row.entries.iter().any(|entry| deciding.contains(&entry.object));
            row.origin.is_some()
                || (is_denied
                    && workloads.any(|workload| release.workloads.contains_key(&workload)))
        });
        evaluation
    }

    fn of_known(
        policies: &[&Resource],
        stored: &[Stored],
        traffic: &'a RecordedTraffic,
        known: KnownConnections<'a>,
    ) -> Self {
        let RecordedTraffic { index, edges, .. } = traffic;
        let name = |ResourceKey { namespace, name, .. }| (namespace, name);
        let by_name: BTreeMap<_, _> =
            policies.iter().map(|policy| (name(policy.key()), *policy)).collect();
        let others = stored.iter().map(|stored| &stored.object);
        let others = others.filter(|other| !by_name.contains_key(&name(other.key())));
        let mut table = Table::with_labels(others.chain(policies.iter().copied()), index, edges);

        let (found, conflicts) = find_denied(stored, policies, traffic);
        let mut denied = BTreeMap::<_, Vec<_>>::new();
        for found in found {
            if is_in_deleted_namespace(index, &found.policy.0, &render::peer(found.peer())) {
                continue;
            }

            let policy = by_name[&found.policy];
            let ObservedEdge { source, destination, .. } = &found.edge;
            let (subject, _) =
                render::learned_direction(found.direction).subject_and_peer(source, destination);
            // A workload with policies of its own had other labels at that time.
            if is_default_deny(policy)
                && own_policy::find(
                    policies.iter().copied(),
                    index,
                    &render::peer(&subject.peer),
                    found.direction,
                )
                .is_some()
            {
                continue;
            }
            if find_uncovered(policy.uncovered(), &found).is_none()
                && let Some(violation) = cut::unlisted_violation(policy, &found, Mode::Monitor)
            {
                table.add_unlisted(policy, &violation, index);
            }
            denied.entry(found.policy.clone()).or_default().push(found);
        }

        table.add_cut_drops(policies, stored, traffic);
        table.add_unanswered(policies, stored, index);

        let outlook = Outlook::new(stored, policies, index, known);
        for DeniedDeclaration { declaration, policy } in outlook.denied_declarations(known.declared)
        {
            let Some(mut row) = evidence::declared_row(declaration, index) else { continue };
            let policy = by_name[policy];
            boundary::add_identity(&mut row, policy, index);
            let row = table.get_or_insert_for(policy, row);
            evidence::add_origin(row, declaration);
            if row.entries.iter().all(|entry| entry.object != policy.key()) {
                row.entries.extend(Entry::unlisted(policy, row, index));
            }
        }
        let joined = table.join_declared(traffic, |key| {
            let policy = by_name.get(&name(key.clone())).copied();
            policy.or_else(|| Some(&Stored::find(stored, key)?.object))
        });
        for key in joined {
            table.rows.remove(&key);
        }
        if let Some(release) = &traffic.release {
            table.explain_inherited(release, policies);
            table.add_inherited_rules(release, policies, index);
        }
        table.remove_deleted_namespaces(index);
        Self { table, denied, outlook, conflicts }
    }
}

impl Table {
    /// The uncovered items and violations of `objects`.
    pub fn listed<'a>(objects: impl IntoIterator<Item = &'a Resource>, index: &Index) -> Self {
        Self::with_labels(objects, index, &[])
    }

    /// The rows of some violations, which need not be in a status.
    pub fn of_violations(violations: &[ListedViolation<'_>]) -> Self {
        let mut table = Self::default();
        let index = Index::default();
        for ListedViolation { policy, violation, .. } in violations {
            let entry = Entry::of_violation(&policy.object, violation, &index);
            table.add_violation(&policy.object, violation, entry);
        }
        table
    }

    /// The connections that a policy denies, and that nobody has decided.
    pub fn questions(&self) -> Vec<Connection> {
        self.undecided(|_| true)
    }

    /// The number of [questions](Self::questions) about each proposal and policy that has any.
    pub fn counts(&self) -> BTreeMap<ResourceKey, usize> {
        let mut counts = BTreeMap::new();
        for connection in self.questions() {
            let objects: BTreeSet<_> = connection.denials().map(|(object, _)| object).collect();
            for object in objects {
                *counts.entry(object.clone()).or_default() += 1;
            }
        }
        counts
    }

    /// Whether a person keeps the connection blocked.
    pub fn is_kept_blocked(&self, connection: &ConnectionKey) -> bool {
        self.kept_blocked.contains(connection)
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
        self.join_jobs(rows)
    }

    /// Adds the drops that the full statuses among `policies` have cut.
    pub(crate) fn add_cut_drops(
        &mut self,
        policies: &[&Resource],
        stored: &[Stored],
        traffic: &RecordedTraffic,
    ) {
        let cut = CutViolations { index: &traffic.index, passed: &[], denied: &traffic.denied };
        for policy in policies {
            let mut drops = cut.of(policy, &stored.iter().map(|stored| &stored.object));
            if is_default_deny(policy) {
                cut::remove_alike(&mut drops, policy.violations());
            }
            for drop in drops {
                let row = self.rows.get(&ConnectionKey::of_violation(policy, &drop));
                if row
                    .is_none_or(|row| row.entries.iter().all(|entry| entry.object != policy.key()))
                {
                    self.add_unlisted(policy, &drop, &traffic.index);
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
        self.join_declared(traffic, |key| Some(&Stored::find(stored, key)?.object));
        self.add_rows_of_requests(traffic);
    }

    /// Joins the declared calls with the rows under which their flows are listed. Returns the keys of
    /// the rows that are now part of another question.
    fn join_declared<'a>(
        &mut self,
        traffic: &RecordedTraffic,
        find: impl Fn(&ResourceKey) -> Option<&'a Resource>,
    ) -> Vec<ConnectionKey> {
        if traffic.declared.is_empty() {
            return Vec::new();
        }
        let declared = evidence::certain_rows(traffic);
        hidden_network::join_declared(self, traffic, &declared, &find);
        named_server::join_declared(self, traffic, declared, &find)
    }

    /// The known row with the same ends and port, or else `row`.
    pub(crate) fn get_or_insert(&mut self, row: Row) -> &mut Row {
        self.rows.entry(row.key()).or_insert(row)
    }

    pub(crate) fn rows(&self) -> &BTreeMap<ConnectionKey, Row> {
        &self.rows
    }

    /// [`Self::listed`], with the labels that pods have in `edges`.
    pub(crate) fn with_labels<'a>(
        objects: impl IntoIterator<Item = &'a Resource>,
        index: &Index,
        edges: &[ObservedEdge],
    ) -> Self {
        let (mut table, mut needs_labels) = (Self::default(), false);
        let mut former_runs = Vec::new();
        let objects = Vec::from_iter(objects);
        table.kept_blocked = KeptBlocked::of(objects.iter().copied());
        for object in objects {
            former_runs.extend(jobs::stored_runs(object));
            needs_labels |= object.backend() == Backend::Kubernetes;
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
        let backend = if needs_labels { Backend::Kubernetes } else { Backend::Istio };
        table.find_jobs(index, former_runs, backend);
        if index.grouped_pods().next().is_some() {
            table.kept_blocked.join_pods(group_ends(index));
        }
        table.rows.values_mut().for_each(hidden_network::use_known_peers);
        table.remove_deleted_namespaces(index);
        table
    }

    /// A connection with a deleted namespace cannot be made again, so it is no question.
    fn remove_deleted_namespaces(&mut self, index: &Index) {
        self.rows.retain(|_, row| {
            let mut entries = row.entries.iter();
            !entries
                .any(|own| is_in_deleted_namespace(index, &own.object.namespace, &own.item.peer))
        });
    }

    fn add_unlisted(&mut self, policy: &Resource, violation: &Violation, index: &Index) {
        let entry =
            Entry { listing: Listing::Missing, ..Entry::of_violation(policy, violation, index) };
        let peers = [violation.source.clone(), violation.dest.clone()];
        self.get_or_insert_for(policy, Row::new(peers, violation.protocol, violation.dst_port))
            .entries
            .push(entry);
    }

    fn add_violation(&mut self, policy: &Resource, violation: &Violation, entry: Entry) {
        let peers = peers_of_violation(policy, violation).map(Clone::clone);
        self.get_or_insert_for(policy, Row::new(peers, violation.protocol, violation.dst_port))
            .entries
            .push(entry);
    }
}
