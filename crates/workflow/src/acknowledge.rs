//! Keeps connections blocked: at both ends, or at the one that a violation names.

use std::collections::BTreeSet;
use std::slice;

use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_analysis::violation_list::{ListedViolation, ViolationFilter, stored_violations};
use netenf_learn::wording::list_some;
use netenf_learn::{BLOCKED_NOTE, Note};
use netenf_objects::Index;
use netenf_policy::Selector;
use netenf_proposals::connection::{ConnectionKey, End, KeptBlocked, join_outside_clients};
use netenf_proposals::lifecycle::{self, Acknowledgement, Refusal, Resource, Verb};
use netenf_proposals::text::Subcommand;
use netenf_proposals::{advice, label_selector};

use crate::changes::{Changed, Changes};
use crate::message::{Level, RequestError, UserMessage};
use crate::plan::{ObjectResult, Plan};
use crate::selection::{ConnectionRef, Selection};
use crate::store_view::StoreView;
use crate::table::{Entry, Listing, Row, Table};
use crate::{identifier, unlisted};

mod learned;
mod violation;

pub use learned::block;

/// What to keep blocked, and why.
#[derive(Debug, Default)]
pub struct AcknowledgeRequest<'a> {
    /// The connections. `None` chooses all violations that need a change.
    pub connections: Option<&'a [ConnectionRef]>,
    /// The violations to choose from.
    pub filter: ViolationFilter<'a>,
    /// The labels of their policies.
    pub selector: Option<&'a Selector>,
    /// The reason; `None` removes the decisions.
    pub reason: Option<&'a str>,
}

/// The changes of one command so far.
struct Deciding<'a, S> {
    store: &'a S,
    reason: Option<&'a str>,
    changes: Changes,
    /// The calls that the questions about two namespaces have shown.
    calls: BTreeSet<String>,
}

/// Stores or removes the decisions. A violation that is refused does not prevent the other changes.
///
/// The IDs of connections need `traffic`.
pub fn acknowledge(
    store: &impl StoreView,
    traffic: Option<&RecordedTraffic>,
    request: &AcknowledgeRequest<'_>,
) -> Result<Plan, RequestError> {
    let mut deciding = Deciding::new(store, request.reason);
    if let Some(traffic) = traffic {
        let selection = Selection::new(store, &traffic.index, Some(traffic))?;
        deciding.changes = selection.changes.clone();
        let mut decided = BTreeSet::new();
        for connection in request
            .connections
            .into_iter()
            .flatten()
            .filter(|connection| connection.id_of_entry().is_none())
        {
            let (id, mut rows) = selection.find(connection)?;
            rows.retain(|row| decided.insert(row.key()));
            unlisted::retain_denying(store, &selection.changes, traffic, &mut rows);
            deciding.decide_rows(&id, rows, &selection)?;
        }
    }

    let policies = store.objects().iter().filter(|stored| {
        request
            .selector
            .is_none_or(|selector| selector.matches(&label_selector::labels(&stored.object)))
    });
    let mut violations = stored_violations(&policies.collect::<Vec<_>>());
    violations.retain(|violation| request.filter.matches(violation));
    let mut errors = Vec::new();
    for violation in violation::choose(store, &violations, request, &mut errors) {
        errors.extend(deciding.decide_violation(violation).err());
    }

    let mut plan = deciding.into_plan();
    if plan.operations.is_empty() && request.connections.is_none() {
        let all = Subcommand::Violations.with(["--acknowledged"]);
        plan.warnings.push(Level::Info.message(advice![
            "nothing to change; ",
            all,
            " lists all violations"
        ]));
    } else if plan.operations.is_empty() && traffic.is_some() {
        plan.follow_ups.push(Level::Info.message("nothing to change"));
    }
    plan.follow_ups.extend(errors.into_iter().map(UserMessage::from));
    Ok(plan)
}

/// `object` with the decision that `entry` stays blocked for this `reason`, or without it.
pub(crate) fn with_decision(
    store: &impl StoreView,
    object: &Resource,
    entry: &Entry,
    reason: Option<&str>,
) -> Result<Resource, Refusal> {
    let id = &entry.item.id;
    if let (Listing::Violation, Some(policy)) = (entry.listing, object.as_policy()) {
        let (author, time) = (store.author(), store.now());
        let changed = match reason {
            Some(reason) => {
                let acknowledgement =
                    Acknowledgement { reason, author: author.as_deref(), time: &time };
                lifecycle::acknowledge(policy, id, &acknowledgement)
            }
            None => lifecycle::unacknowledge(policy, id),
        };
        return Ok(changed?.into());
    }
    let mut object = object.clone();
    if let Some(connection) = &entry.foreign {
        KeptBlocked::annotate(&mut object, connection, reason);
        return Ok(object);
    }
    // Several rows may have the same entry.
    if entry.listing == Listing::Missing && !identifier::is_listed(&object, id) {
        object.uncovered_mut().push(entry.item.clone());
    }
    let Some(item) = object.uncovered_mut().iter_mut().find(|item| item.id == *id) else {
        return Ok(object);
    };
    item.accepted = false;
    item.notes.retain(|note| {
        !Note::all(slice::from_ref(note)).any(|note| matches!(note, Note::Blocked(_)))
    });
    let Some(reason) = reason else { return Ok(object) };
    item.notes.push(format!("{BLOCKED_NOTE}: {reason}"));
    lifecycle::accept_uncovered(&object, lifecycle::Selection::Ids(slice::from_ref(id)))
}

impl<'a, S: StoreView> Deciding<'a, S> {
    fn new(store: &'a S, reason: Option<&'a str>) -> Self {
        Self { store, reason, changes: Changes::default(), calls: BTreeSet::new() }
    }

    /// Decides the `rows` of the connection `id`, and the clients that are joined with `world`.
    fn decide_rows(
        &mut self,
        id: &str,
        mut rows: Vec<Row>,
        selection: &Selection<'_, S>,
    ) -> Result<(), RequestError> {
        let table = &selection.table;
        let decided: Vec<_> = rows.iter().flat_map(|row| selection.decided_calls(row)).collect();
        for row in rows.iter_mut().filter(|row| !row.calls.is_empty()) {
            self.name_calls(row, selection.index);
        }
        rows.extend(decided);

        let mut is_denied = rows.is_empty();
        for row in &rows {
            for entry in &row.entries {
                self.decide(id, entry)?;
            }
            if self.reason.is_none() {
                self.remove_annotations(id, row)?;
            }
            let joined = joined_clients(row, table, self.reason);
            for client in &joined {
                for entry in &client.entries {
                    // The decision about `world` stands for them, so they take no room in the lists.
                    let is_replaced = self.reason.is_some()
                        && matches!(client.key().client, End::Outside(_))
                        && row.entries.iter().any(|own| {
                            own.object == entry.object && own.listing != Listing::Violation
                        });
                    if is_replaced && self.store.may_change(&entry.object.namespace) {
                        let changed = self.changes.get_mut(self.store, &entry.object)?;
                        changed.after.remove_entry(&entry.item.id);
                        changed.add_connection(id);
                    } else {
                        self.decide(id, entry)?;
                    }
                }
            }
            is_denied |=
                !row.entries.is_empty() || !joined.is_empty() || table.is_kept_blocked(&row.key());
        }
        if is_denied {
            return Ok(());
        }
        Err(identifier::explain_missing(self.store, id).unwrap_or_else(|| {
            let (client, server) = rows[0].names();
            let message = format!("no proposal or policy blocks {client} -> {server}");
            RequestError::new(message, advice!["remove its rules in ", Subcommand::Review])
        }))
    }

    /// Gives a row between two namespaces an entry for each call that its boundaries do not list, so
    /// that the decision covers no other client or server.
    fn name_calls(&mut self, row: &mut Row, index: &Index) {
        let undecided = row.entries.iter().filter(|entry| !entry.item.accepted);
        let denying: BTreeSet<_> = undecided.map(|entry| entry.object.clone()).collect();
        row.entries.retain(|entry| entry.listing != Listing::Missing);

        let calls: Vec<_> = row.rows_of_calls().collect();
        for policy in denying.iter().filter_map(|key| self.changes.get(self.store, key)) {
            let violations = policy.listed_violations();
            let listed: BTreeSet<_> =
                violations.map(|own| ConnectionKey::of_call(policy, own)).collect();
            let unlisted = calls.iter().filter(|call| !listed.contains(&call.key()));
            row.entries.extend(unlisted.filter_map(|call| Entry::unlisted(policy, call, index)));
        }

        let names = calls.iter().map(Row::names);
        self.calls.extend(names.map(|(client, server)| format!("{client} -> {server}")));
    }

    /// Removes the decision about `row` from the annotations at both ends. A default-deny has those
    /// of the boundary that it has replaced.
    fn remove_annotations(&mut self, id: &str, row: &Row) -> Result<(), RequestError> {
        let store = self.store;
        let key = row.key();
        let namespaces = [&row.client, &row.server].into_iter().flat_map(|end| &end.namespace);
        let objects = namespaces
            .filter(|name| store.may_change(name))
            .flat_map(|name| store.objects_in(name));
        for object in
            objects.filter(|own| KeptBlocked::annotated(own).contains_key(&key.to_string()))
        {
            let changed = self.changes.get_mut(store, &object.key())?;
            KeptBlocked::annotate(&mut changed.after, &key, None);
            changed.add_connection(id);
        }
        Ok(())
    }

    fn decide(&mut self, id: &str, entry: &Entry) -> Result<(), RequestError> {
        if entry.item.accepted != self.reason.is_some()
            && self.store.may_change(&entry.object.namespace)
        {
            let changed = self.changes.get_mut(self.store, &entry.object)?;
            changed.after = with_decision(self.store, &changed.after, entry, self.reason)?;
            changed.add_connection(id);
        }
        Ok(())
    }

    fn decide_violation(&mut self, listed: &ListedViolation<'_>) -> Result<(), RequestError> {
        let entry =
            Entry::of_violation(&listed.policy.object, &listed.violation, &Index::default());
        if self.reason.is_none() && listed.acknowledged.is_none() {
            let hint =
                advice![Subcommand::Violations.with(["--acknowledged"]), " lists those that are"];
            return Err(RequestError::new(format!("{} is not acknowledged", entry.item.id), hint));
        }
        let changed = self.changes.get_mut(self.store, &entry.object)?;
        changed.after = with_decision(self.store, &changed.after, &entry, self.reason)?;
        changed.entries.push(entry.item.id);
        Ok(())
    }

    fn into_plan(self) -> Plan {
        let Self { store, reason, changes, calls } = self;
        let (negation, colon) = if reason.is_some() { ("", "") } else { ("no longer ", ":") };
        let mut plan = Plan::default();
        for Changed { after, connections, entries, .. } in changes.into_ordered() {
            let mut summary = Vec::new();
            if !connections.is_empty() {
                let text = format!("{negation}keeps {} blocked", list_some(connections, 5));
                plan.add_result(after.key(), &text);
                summary.push(text);
            }
            if !entries.is_empty() {
                summary.push(format!("{negation}acknowledged{colon} {}", entries.join(", ")));
            }
            plan.results.extend(entries.into_iter().map(|id| ObjectResult {
                object: after.key(),
                violation: Some(id),
                text: format!("{negation}acknowledged"),
            }));
            if !summary.is_empty() {
                let reason = reason.map(|reason| format!(": {}", reason.replace('\n', " ")));
                plan.write(
                    store,
                    after,
                    Verb::Acknowledge,
                    summary.join(", ") + &reason.unwrap_or_default(),
                );
            }
        }
        if reason.is_some() && !calls.is_empty() && !plan.operations.is_empty() {
            let calls = list_some(calls, 5);
            let text = format!("this covers only {calls}; other calls get a new question");
            plan.follow_ups.push(Level::Info.message(text));
        }
        let ids: Vec<_> =
            plan.results.iter().filter_map(|result| result.violation.as_deref()).collect();
        if !ids.is_empty() && reason.is_some() && !store.is_dry_run() {
            let text = advice!["undo with ", Subcommand::Ack.with(ids).with(["--undo"])];
            plan.follow_ups.push(Level::Info.message(text));
        }
        plan
    }
}

/// The rows that a list shows as one with `row`, if that is of `world`. Without a `reason` these are
/// the decided ones.
fn joined_clients<'a>(row: &Row, table: &'a Table, reason: Option<&str>) -> Vec<&'a Row> {
    let world = row.key();
    if world.client != End::World {
        return Vec::new();
    }
    let of_port = table
        .rows()
        .iter()
        .filter(|(key, _)| (key.port, &key.server) == (world.port, &world.server));
    let listed = of_port.filter(|(key, other)| {
        !other.entries.is_empty()
            && other.may_be_joined()
            && table.kept_blocked.contains(key) == reason.is_none()
    });
    let mut joined = join_outside_clients(listed.map(|(_, other)| (other.question_key(), other)));
    joined.retain(|(key, other)| *key == world && other.key() != world);
    joined.into_iter().map(|(_, other)| other).collect()
}
