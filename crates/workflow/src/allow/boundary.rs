//! Allows a connection at a boundary: for the peer's namespace, or in the exception of one workload.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_api::{
    Direction, Mode, PeerRef, Provenance, RuleEvidence, Violation, WorkloadNetworkPolicyStatus,
};
use netenf_proposals::boundary::{admits_by_namespace, has_namespace, whole_namespace};
use netenf_proposals::connection::KeptBlocked;
use netenf_proposals::lifecycle::peer::{violation_peer, violation_subject};
use netenf_proposals::lifecycle::{Resource, ResourceKey, SingleRule};
use netenf_proposals::render;
use netenf_proposals::text::{self, describe_unexpected_denials, unexpected_denial_hint};

use super::{AllowBy, Allowing, new_workload};
use crate::boundary::{self, is_member};
use crate::message::{Level, RequestError};
use crate::new_policy::DIRECTIONS;
use crate::own_policy;
use crate::store_view::StoreView;
use crate::table::{Entry, Listing, Row, workload_of};
use crate::timing::date_new_rules;

/// The violations of a boundary that an exception lists while it gets its rules, which clear them.
pub(super) struct MovedViolations {
    boundary: ResourceKey,
    exception: ResourceKey,
    ids: BTreeSet<String>,
}

impl<S: StoreView> Allowing<'_, S> {
    /// Answers the entries of `row` that a rule for a namespace answers, and removes them from it.
    /// Returns whether there were any.
    pub(super) fn admit_namespaces(&mut self, row: &mut Row) -> Result<bool, S::Error> {
        let mut has_admitted = false;
        for direction in DIRECTIONS {
            let Some(key) = self.find_boundary(row, direction) else { continue };
            if !self.is_for_namespace(row, &key, direction)? {
                continue;
            }
            let entries = self.take_entries(row, &key);
            self.admit(row, &key, &entries)?;
            has_admitted = true;
        }
        Ok(has_admitted)
    }

    /// Replaces the entries of `row` in a boundary by entries in the exception of its workload.
    pub(super) fn move_to_exceptions(
        &mut self,
        row: &mut Row,
    ) -> Result<Vec<MovedViolations>, S::Error> {
        let (store, index) = (self.writer.store, self.writer.index);
        let mut moved = Vec::new();
        for direction in DIRECTIONS {
            let Some(key) = self.find_boundary(row, direction) else { continue };
            let entries = self.take_entries(row, &key);
            let subject = row.subject_and_peer(direction).0.clone();
            let exception = self.find_or_create_exception(&key, &subject, direction)?;

            let boundary = &mut self.changes.get_mut(store, &key)?.after;
            for entry in &entries {
                entry.remove_annotation(boundary);
            }
            let of_workload = violations_of(boundary, |violation| {
                let own = violation_subject(violation);
                (&own.kind, &own.name) == (&subject.kind, &subject.name)
                    || entries.iter().any(|entry| entry.item.id == violation.id)
            });

            let ids =
                of_workload.listed_violations().map(|violation| violation.id.clone()).collect();
            let policy = &mut self.changes.get_mut(store, &exception)?.after;
            set_violations(policy, of_workload);
            let listed = entries.into_iter().filter(|entry| entry.listing != Listing::Missing);
            for mut entry in listed {
                entry.object = exception.clone();
                row.entries.push(entry);
            }
            if row.entries.iter().all(|entry| entry.object != exception)
                || !row.server.names.is_empty()
            {
                row.entries.extend(Entry::unlisted(policy, row, index));
            }
            moved.push(MovedViolations { boundary: key, exception, ids });
        }
        Ok(moved)
    }

    /// Removes the violations from each boundary that the new rules of its exception have cleared.
    pub(super) fn remove_cleared_violations(
        &mut self,
        moved: Vec<MovedViolations>,
    ) -> Result<(), S::Error> {
        let store = self.writer.store;
        for MovedViolations { boundary, exception, mut ids } in moved {
            let exception = &mut self.changes.get_mut(store, &exception)?.after;
            for remaining in exception.listed_violations() {
                ids.remove(&remaining.id);
            }
            set_violations(exception, WorkloadNetworkPolicyStatus::default());

            let boundary = &mut self.changes.get_mut(store, &boundary)?.after;
            for id in &ids {
                boundary.remove_entry(id);
            }
        }
        Ok(())
    }

    /// The boundary at one end of `row`, if it or an exception denies the call and may be changed.
    fn find_boundary(&self, row: &Row, direction: Direction) -> Option<ResourceKey> {
        let namespace = row.subject_and_peer(direction).0.namespace.as_ref()?;
        let key = boundary::key(namespace, direction);
        let denies = row.entries.iter().any(|entry| self.is_entry_of(&key, entry));
        (denies && self.writer.store.may_change(namespace)).then_some(key)
    }

    fn is_entry_of(&self, boundary: &ResourceKey, entry: &Entry) -> bool {
        let find = |key| self.changes.get(self.writer.store, key);
        entry.object.namespace == boundary.namespace
            && find(&entry.object).zip(find(boundary)).is_some_and(|(object, boundary)| {
                is_member(object) && object.direction() == boundary.direction()
            })
    }

    fn take_entries(&self, row: &mut Row, boundary: &ResourceKey) -> Vec<Entry> {
        row.entries.extract_if(.., |entry| self.is_entry_of(boundary, entry)).collect()
    }

    /// Whether the rule is for the peer's namespace. A workload that its own policy protects gets an
    /// exception instead, so that it keeps the rule when it returns to the boundary.
    fn is_for_namespace(
        &self,
        row: &Row,
        boundary: &ResourceKey,
        direction: Direction,
    ) -> Result<bool, RequestError> {
        let (store, index) = (self.writer.store, self.writer.index);
        let (subject, peer) = row.subject_and_peer(direction);
        let is_by_pods = matches!(self.writer.by, AllowBy::Narrowest | AllowBy::Peer);
        if whole_namespace(peer).is_some() && !is_by_pods {
            return Err(RequestError::new(
                format!(
                    "{} is between two namespaces, which no address or name stands for",
                    row.key()
                ),
                "allow it without --addresses, --any, --cidr and --name",
            ));
        }

        let own = own_policy::find(self.changes.objects(store), index, subject, direction);
        let is_protected = own.is_some_and(|own| own.mode_in_force() == Some(Mode::Protect));
        let mut entries = row.entries.iter().filter(|entry| self.is_entry_of(boundary, entry));
        let is_in_namespace = self.changes.get(store, boundary).is_some_and(|boundary| {
            entries.any(|entry| admits_by_namespace(boundary, &entry.item.peer))
        });
        Ok(is_by_pods && is_in_namespace && !is_protected)
    }

    fn admit(&mut self, row: &Row, key: &ResourceKey, entries: &[Entry]) -> Result<(), S::Error> {
        let store = self.writer.store;
        let changed = self.changes.get_mut(store, key)?;
        let before = changed.after.clone();
        let Some(direction) = before.direction() else { return Ok(()) };

        let ends = [row.client.clone(), row.server.clone()];
        let calls = if row.calls.is_empty() { &BTreeSet::from([ends]) } else { &row.calls };
        let mut added = Vec::new();
        let mut on_all_ports = Vec::new();
        for [client, server] in calls {
            let (own, peer) = render::learned_direction(direction).subject_and_peer(client, server);
            let call = RuleEvidence::new(peer.clone(), row.port, row.protocol, Provenance::Manual);
            let rules = self.admissions.admit_call(&mut changed.after, own, call);
            if rules.iter().any(|rule| rule.port.is_none()) {
                on_all_ports.push(text::peer(peer));
            }
            added.extend(rules);
        }

        let listed = before.violations().iter();
        let listed =
            listed.filter(|violation| entries.iter().any(|entry| entry.item.id == violation.id));
        if let Some(denial) = describe_unexpected_denials(listed).filter(|_| added.is_empty()) {
            let message = format!("the same rule again would not help, because {denial}");
            return Err(RequestError::new(message, unexpected_denial_hint()).into());
        }

        date_new_rules(store, &before, &mut changed.after, None);
        remove_answered(&mut changed.after, row, &on_all_ports);
        for entry in entries {
            changed.after.remove_entry(&entry.item.id);
            entry.remove_annotation(&mut changed.after);
        }
        changed.add_connection(&row.key().id());
        self.plan.warnings.extend(boundary::warn_of_opened(store, &changed.after));
        self.plan.follow_ups.push(Level::Info.message(describe(key, row, &added)));
        Ok(())
    }

    pub(super) fn find_or_create_exception(
        &mut self,
        boundary: &ResourceKey,
        subject: &PeerRef,
        direction: Direction,
    ) -> Result<ResourceKey, S::Error> {
        let (store, index) = (self.writer.store, self.writer.index);
        let objects = self.changes.objects(store);
        if let Some(exception) = own_policy::find_exception(objects, index, subject, direction) {
            return Ok(exception.key());
        }

        let boundary = self.changes.get_mut(store, boundary)?.after.clone();
        let own = new_workload::blank_policy(store, index, subject, boundary.backend(), direction)?;
        let exception = boundary::new_exception(store, &boundary, &own)
            .ok_or_else(|| new_workload::without_labels(subject))?;
        let key = exception.key();
        if self.changes.get(store, &key).is_none() {
            self.changes.set(store, exception);
        }

        let workload = workload_of(subject);
        let shared =
            workload.and_then(|own| own_policy::describe_shared_labels(store, index, &own));
        self.plan.warnings.extend(shared);
        Ok(key)
    }
}

/// Removes the violations and decisions of the boundary that its new rules answer, also those of other
/// workloads. It has just admitted the peers with the names `on_all_ports`.
fn remove_answered(boundary: &mut Resource, row: &Row, on_all_ports: &[String]) {
    let is_answered = |violation: &&Violation| {
        let peer = violation_peer(violation);
        let is_admitted = peer.namespace.as_ref().is_some_and(|name| {
            admits_by_namespace(boundary, peer)
                && has_namespace(boundary, name, violation.protocol, violation.dst_port)
        });
        !violation.is_unexpected() && (is_admitted || on_all_ports.contains(&text::peer(peer)))
    };
    let answered = boundary.listed_violations().filter(is_answered);
    let ids: Vec<_> = answered.map(|violation| violation.id.clone()).collect();
    for id in &ids {
        boundary.remove_entry(id);
    }

    for key in row.keys_of_calls() {
        KeptBlocked::annotate(boundary, &key, None);
    }

    let (Some(client), Some(server)) = (&row.client.namespace, &row.server.namespace) else {
        return;
    };
    let peer = if *client == boundary.key().namespace { server } else { client };
    if has_namespace(boundary, peer, row.protocol, row.port) {
        KeptBlocked::remove_between(boundary, [client, server], &row.key().port_name());
    }
}

/// Says all that the `added` rules of a boundary allow.
fn describe(boundary: &ResourceKey, row: &Row, added: &[SingleRule]) -> String {
    let namespace = &boundary.namespace;
    let sentences = added.iter().map(|rule| {
        let (peer, port) = (rule.peer.describe(), rule.describe_port());
        match rule.direction {
            Direction::Ingress => format!("{peer} may now call every pod of {namespace} on {port}"),
            Direction::Egress => format!("every pod of {namespace} may now call {peer} on {port}"),
        }
    });
    if added.is_empty() {
        return format!("nothing to change: the boundary of {namespace} allows {}", row.key());
    }
    sentences.collect::<Vec<_>>().join("; ")
}

/// A status with only the `wanted` violations of `policy`, acknowledged or not.
fn violations_of(
    policy: &Resource,
    wanted: impl Fn(&Violation) -> bool,
) -> WorkloadNetworkPolicyStatus {
    let acknowledged = policy.acknowledged().iter().filter(|entry| wanted(&entry.violation));
    WorkloadNetworkPolicyStatus {
        violations: policy
            .violations()
            .iter()
            .filter(|violation| wanted(violation))
            .cloned()
            .collect(),
        acknowledged_violations: acknowledged.cloned().collect(),
        ..WorkloadNetworkPolicyStatus::default()
    }
}

fn set_violations(policy: &mut Resource, from: WorkloadNetworkPolicyStatus) {
    if let Resource::Policy(policy) = policy {
        let status = Arc::make_mut(policy).status.get_or_insert_default();
        status.violations = from.violations;
        status.acknowledged_violations = from.acknowledged_violations;
        status.active_violation_count = 0;
    }
}
