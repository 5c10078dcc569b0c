//! Allows connections: at both ends, or at the one that the ID of a violation or an item names.

use std::collections::BTreeSet;

use netenf_analysis::query::qualified_name;
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::{PeerRef, Provenance, RuleEvidence};
use netenf_learn::mesh::parse_service_account;
use netenf_learn::wording::list_some;
use netenf_learn::{ALLOWED_NOTE, PeerKind};
use netenf_objects::Index;
use netenf_proposals::advice;
use netenf_proposals::boundary::whole_namespace;
use netenf_proposals::connection::{KeptBlocked, Opening};
use netenf_proposals::default_deny::is_for_all_pods;
use netenf_proposals::lifecycle::peer::address_blocks;
use netenf_proposals::lifecycle::{Resource, Verb, is_id_match};
use netenf_proposals::text::{Command, Subcommand, port_name};

use crate::boundary::Admissions;
use crate::changes::{Changed, Changes};
use crate::decide::record_cleared_entries;
use crate::message::{Level, RequestError};
use crate::plan::Plan;
use crate::selection::{ConnectionRef, Selection};
use crate::store_view::StoreView;
use crate::table::{ADVICE_FOR_SCAN, Entry, Listing, Row, workload_of};
use crate::{identifier, unlisted};

mod boundary;
mod inherited;
mod namespaces;
mod new_workload;
mod pod_group;
mod request;
mod rule;

pub use namespaces::{NamespaceRule, PeerNamespaces};
pub use rule::AllowBy;
pub(crate) use rule::RuleWriter;

/// Other network policies may still deny the connection, and so may those of another team.
const ALREADY_ALLOWED: &str = "already allowed by your netenf policies";

/// The summary of the first revision of a policy that `allow` creates.
const FOR_NEW_WORKLOAD: &str = "for a new workload";

/// What to allow, and how.
#[derive(Debug, Clone, Copy)]
pub struct AllowRequest<'a> {
    /// The connections.
    pub connections: &'a [ConnectionRef],
    /// The rules for whole namespaces. The connections get no further rule at their ends.
    pub namespace_rules: &'a [NamespaceRule],
    /// How the rules name their peers.
    pub by: AllowBy<'a>,
    /// The only namespace in which IDs of one end are searched.
    pub namespace: Option<&'a str>,
    /// Why they are needed. The new rules keep it, and the owners of the other ends see it.
    pub reason: Option<&'a str>,
}

/// The changes of one command so far.
struct Allowing<'a, S> {
    writer: RuleWriter<'a, S>,
    admissions: Admissions<'a>,
    changes: Changes,
    plan: Plan,
}

/// Adds the rules that each connection needs, also on its hops. Fails if one is refused.
///
/// IDs of one end need no `traffic`.
pub fn allow<S: StoreView>(
    store: &S,
    traffic: Option<&RecordedTraffic>,
    request: AllowRequest<'_>,
) -> Result<Plan, S::Error> {
    let no_objects = Index::default();
    let index = match traffic {
        Some(traffic) => &traffic.index,
        None => store.cluster_objects()?.unwrap_or(&no_objects),
    };
    let selection = Selection::new(store, index, traffic)?;
    let writer = RuleWriter { store, index, by: request.by };
    let no_workloads = BTreeSet::new();
    let discovering = traffic.map_or(&no_workloads, |traffic| &traffic.discovering);
    let admissions = Admissions::new(index, discovering);
    let mut allowing =
        Allowing { writer, admissions, changes: selection.changes.clone(), plan: Plan::default() };
    for rule in request.namespace_rules {
        allowing.add_namespace_rule(rule, &selection.table)?;
    }

    let mut opened = BTreeSet::new();
    let mut half_open = Vec::new();
    let mut between_namespaces = Vec::new();
    for connection in request.connections {
        let mut row = if let Some(id) = connection.id_of_entry() {
            let object = &identifier::find_object(store, id, request.namespace)?.object;
            match selection.row_of_entry(&object.key(), id).map(|row| selection.with_both_ends(row))
            {
                // A rule in a default-deny or a boundary would be for all future workloads.
                Some(row) if is_for_all_pods(object) => row,
                row => {
                    let id = allowing.open_one_end(object, id)?;
                    allowing.plan.opens_single_ends = true;
                    half_open.extend(row.map(|row| (id, object.direction(), row)));
                    continue;
                }
            }
        } else {
            let mut row = only_row(selection.find(connection)?.1)?;
            selection.add_joined_networks(&mut row);
            row
        };
        if !opened.insert(row.key()) {
            continue;
        }
        if allowing.remove_admitted(request.namespace_rules, &mut row) && row.entries.is_empty() {
            allowing.ask_other_end(&row)?;
            continue;
        }
        // None of our policies denies it, so the user needs to know what does.
        if let ConnectionRef::Id(id) = connection
            && row.entries.is_empty()
            && let Some(cause) = identifier::explain_missing(store, id)
        {
            allowing
                .plan
                .follow_ups
                .push(Level::Error.message(cause.message).with_hint(cause.hint));
        }
        if whole_namespace(&row.client).is_some() {
            between_namespaces.push(row);
        } else {
            allowing.open_both_ends(row)?;
        }
    }
    // These come last, so that a request to a boundary finds the rule of its own end.
    for row in between_namespaces {
        allowing.open_both_ends(row)?;
    }
    for (id, direction, mut row) in half_open {
        row.entries.retain(|entry| {
            store.find(&entry.object).is_some_and(|other| other.object.direction() != direction)
        });
        allowing.warn_of_other_end(&id, &row);
    }
    allowing.into_plan(request.reason)
}

/// The command that allows a connection by the names of its ends.
pub fn allow_between(client: &str, server: &str, port: &str) -> Command {
    Subcommand::Allow.with(["--from", client, "--to", &format!("{server}:{port}")])
}

impl<S: StoreView> Allowing<'_, S> {
    fn open_both_ends(&mut self, mut row: Row) -> Result<(), S::Error> {
        let RuleWriter { store, index, by } = self.writer;
        if by == AllowBy::Narrowest && !row.copies.is_empty() {
            self.copy_rules(&mut row)?;
            if row.entries.is_empty() {
                return Ok(());
            }
        }
        let is_chosen = matches!(by, AllowBy::Networks(_) | AllowBy::Any(_) | AllowBy::Name);
        if is_chosen && row.seen_as.is_some() {
            row.remove_guessed_peers();
        }
        if self.admit_namespaces(&mut row)? && row.entries.is_empty() {
            return self.ask_other_end(&row).map(drop);
        }
        new_workload::move_entries(store, index, &mut row, &mut self.changes, &mut self.plan)?;
        pod_group::widen_entries(store, index, &mut row, &mut self.changes)?;
        self.plan.warnings.extend(pod_group::warn_of_shared_policy(store, &row, &self.changes));
        if matches!(by, AllowBy::Networks(_) | AllowBy::Any(_)) {
            row.remove_guessed_peers();
        }
        let moved = self.move_to_exceptions(&mut row)?;
        let id = row.key().id();
        let opened: Vec<_> =
            row.entries.iter().filter(|entry| store.may_change(&entry.object.namespace)).collect();
        let mut warned = BTreeSet::new();
        for entry in &opened {
            require_choice(&row, entry, by)?;
            let changed = self.changes.get_mut(store, &entry.object)?;
            changed.add_connection(&id);
            entry.remove_annotation(&mut changed.after);
            // Further entries of an object are other forms of the same peer, with the same warnings.
            let plan =
                if warned.insert(&entry.object) { &mut self.plan } else { &mut Plan::default() };
            self.writer.open(&mut changed.after, entry, &id, plan)?;
            if by == AllowBy::Narrowest {
                unlisted::require_allowed(store, index, &changed.after, &row)?;
            }
        }
        self.remove_cleared_violations(moved)?;
        if self.ask_other_end(&row)? && opened.is_empty() {
            return Ok(());
        }
        let accounts = opened.iter().filter_map(|entry| {
            let object = self.changes.get(store, &entry.object)?;
            describe_account(index, object, &entry.item.peer)
        });
        let mut clauses = vec![describe(&row, &opened, by)];
        if !matches!(by, AllowBy::Any(_)) {
            clauses.extend(accounts.take(1).map(|account| format!("they allow {account}")));
        }
        self.plan.follow_ups.push(Level::Info.message(clauses.join("; ")));
        Ok(())
    }

    /// Allows the entry `id` of a stored object, and returns its full ID.
    fn open_one_end(&mut self, stored: &Resource, id: &str) -> Result<String, S::Error> {
        let changed = self.changes.get_mut(self.writer.store, &stored.key())?;
        let full_id = identifier::listed(stored).find(|known| is_id_match(known, id)).unwrap_or(id);
        // Otherwise the rule for an earlier ID covers it.
        if identifier::is_listed(&changed.after, id) {
            let allowed = self.writer.add(&changed.after, id, full_id, &mut self.plan)?;
            if !allowed.cleared.is_empty() {
                let text = format!("{full_id} also covers {}", allowed.cleared.join(", "));
                self.plan.warnings.push(Level::Info.message(text));
            }
            if !matches!(self.writer.by, AllowBy::Any(_))
                && let Some(peer) = rule::peer(stored, id)
                && let Some(account) = describe_account(self.writer.index, stored, peer)
            {
                let text = format!("{full_id} allows {account}");
                self.plan.warnings.push(Level::Info.message(text));
            }
            changed.after = allowed.object;
            changed.entries.push(allowed.id);
        }
        self.plan.add_result(stored.key(), format!("allows {full_id}"));
        Ok(full_id.to_owned())
    }

    /// Says what is left to do if an entry of `row` still denies it.
    fn warn_of_other_end(&mut self, id: &str, row: &Row) {
        let RuleWriter { store, index, .. } = self.writer;
        let denies = |entry: &&Entry| {
            self.changes.get(store, &entry.object).is_some_and(|other| match entry.listing {
                // A proposal learns it with the next connection.
                Listing::Missing => {
                    other.as_policy().is_some()
                        && unlisted::denies(store, index, other, row) == Some(true)
                }
                Listing::Uncovered | Listing::Violation => {
                    identifier::is_listed(other, &entry.item.id)
                }
            })
        };
        let Some(Entry { object, listing, .. }) = row.entries.iter().find(denies) else { return };
        let (client, server) = row.names();
        let command = match listing {
            Listing::Missing => allow_between(&client, &server, &row.key().port_name()),
            Listing::Uncovered | Listing::Violation => {
                Subcommand::Allow.with([row.key().id()]).in_namespace(&object.namespace)
            }
        };
        let text = format!("{id}: the {object} has no rule for it either; run ");
        self.plan.warnings.push(Level::Note.message(advice![text, command]));
    }

    /// Adds a line to the output, unless it is there already.
    fn add_note(&mut self, text: String) {
        let note = Level::Info.message(text);
        if !self.plan.follow_ups.contains(&note) {
            self.plan.follow_ups.push(note);
        }
    }

    fn into_plan(self, reason: Option<&str>) -> Result<Plan, S::Error> {
        let Self { writer: RuleWriter { store, .. }, mut changes, mut plan, .. } = self;
        let deleted = std::mem::take(&mut changes.deleted);
        let mut reversed = BTreeSet::new();
        for Changed { before, mut after, connections, entries } in changes.into_ordered() {
            if let Some(reason) = reason {
                add_reason(&before, &mut after, reason);
            }

            // A new rule for a network may also cover a connection that a person had blocked.
            let kept = KeptBlocked::reasons(&after);
            let decided = KeptBlocked::reasons(&before).into_keys();
            reversed.extend(decided.filter(|name| !kept.contains_key(name)));
            let is_new = store.find(&after.key()).is_none();
            plan.warnings.extend(rule::check_enforceable(store, &before, &after)?);
            if !is_new {
                record_cleared_entries(store, &before, &after, &mut plan)?;
            }
            let mut results = Vec::new();
            if let Some(mode) = after.mode().filter(|mode| is_new || before.mode() != Some(*mode)) {
                results.push(format!("{} ({mode})", if is_new { "created" } else { "promoted" }));
            }
            if !connections.is_empty() {
                results.push(format!("allows {}", list_some(&connections, 5)));
            }
            if !results.is_empty() {
                plan.add_result(after.key(), results.join(", "));
            }
            if !after.has_same_spec(&before) {
                plan.widened.push(after.key());
                // A rollback returns to the policy without the new rules.
                if is_new {
                    plan.record(store, before.clone(), Verb::Allow, FOR_NEW_WORKLOAD);
                }
            }
            if is_new || after != before {
                let ids = list_some([connections, entries].concat(), 5);
                let record = if ids.is_empty() {
                    FOR_NEW_WORKLOAD.to_owned()
                } else {
                    format!("allowed {ids}")
                };
                plan.write(store, after, Verb::Allow, record);
            }
        }
        if !reversed.is_empty() {
            let names = list_some(reversed, 5);
            let text = format!("kept blocked until now, and allowed by the new rules: {names}");
            plan.warnings.push(Level::Note.message(text));
        }
        plan.operations.extend(deleted.iter().filter_map(|key| Some(store.find(key)?.delete())));
        Ok(plan)
    }
}

/// Stores the reason with each rule that a person has just added.
fn add_reason(before: &Resource, after: &mut Resource, reason: &str) {
    let note = format!("{ALLOWED_NOTE}: {}", reason.replace(char::is_control, " "));
    let is_new = |rule: &&mut RuleEvidence| {
        rule.provenance == Provenance::Manual && !before.evidence().contains(rule)
    };
    for rule in after.evidence_mut().iter_mut().filter(is_new) {
        rule.notes.push(note.clone());
    }
}

/// One ID stands for all ports of a scan. They can be blocked together, but not allowed.
fn only_row(rows: Vec<Row>) -> Result<Row, RequestError> {
    let [row] = rows.try_into().map_err(|rows: Vec<Row>| {
        let (client, server) = rows[0].names();
        let message = format!("{client} -> {server} has {} ports, as a scan does", rows.len());
        RequestError::new(message, ADVICE_FOR_SCAN)
    })?;
    Ok(row)
}

/// Fails if the user has to say how wide the rule may be.
fn require_choice(row: &Row, entry: &Entry, by: AllowBy<'_>) -> Result<(), RequestError> {
    let flags = entry.opening.flags().unwrap_or_default();
    if by != AllowBy::Narrowest || flags.is_empty() {
        return Ok(());
    }
    let (client, server) = row.names();
    Err(RequestError::new(
        format!("the {} cannot name the peer of {client} -> {server} alone", entry.object),
        format!("to allow {}, repeat the command with {}", entry.opening.scope(), flags.join(" ")),
    ))
}

/// Says what the rules for `opened` allow.
fn describe(row: &Row, opened: &[&Entry], by: AllowBy<'_>) -> String {
    let ((client, server), port) = (row.shown_names(), port_name(row.port, None, row.protocol));
    let Some(widest) = opened.iter().map(|entry| &entry.opening).max() else {
        return format!("{ALREADY_ALLOWED}: {client} -> {server} {port}");
    };
    let manner = match (by, widest) {
        (AllowBy::Networks(networks), _) => {
            let networks: Vec<_> = networks.iter().map(ToString::to_string).collect();
            &format!("; they allow all of {}", networks.join(" and "))
        }
        (AllowBy::Any(_), Opening::AnyCaller) | (AllowBy::Narrowest, Opening::Port) => {
            "; they allow every other client too"
        }
        (AllowBy::Any(_), _) => "; they allow all public addresses",
        (AllowBy::Name, _) | (AllowBy::Narrowest, Opening::Name) => ", wherever that name points",
        (AllowBy::Narrowest, Opening::Nodes) => "; they allow all nodes",
        (AllowBy::Narrowest, Opening::AnyAddress) => ", and every other address on that port",
        (AllowBy::Narrowest | AllowBy::Addresses | AllowBy::Peer, _) => "",
    };
    let addresses = row.seen_as.as_ref().map_or_default(|_| seen_addresses(opened));
    let server = if addresses.is_empty() { server } else { format!("{server} and {addresses}") };
    format!("the new rules let {client} call {server} on {port}{manner}")
}

/// Names all workloads that a rule of `object` for `client` admits, if that rule is for a service
/// account and admits others than the client.
fn describe_account(index: &Index, object: &Resource, client: &PeerRef) -> Option<String> {
    if object.capabilities().peers != PeerKind::Identity {
        return None;
    }
    let (namespace, account) = parse_service_account(client.identity.as_deref()?)?;
    let users = index.possible_users_of(&namespace.into(), account);
    let named = workload_of(client);
    if users.iter().all(|user| Some(user) == named.as_ref()) {
        return None;
    }

    let names: Vec<String> = users.iter().map(qualified_name).collect();
    Some(format!(
        "every workload of the service account {namespace}/{account}: {}",
        names.join(", ")
    ))
}

/// The addresses that the rules for `opened` have, as a list in a sentence.
fn seen_addresses(opened: &[&Entry]) -> String {
    let mut blocks = BTreeSet::new();
    for entry in opened {
        blocks.extend(address_blocks(&entry.item.peer));
        if let Opening::Addresses(offered) = &entry.opening {
            blocks.extend(offered);
        }
    }
    list_some(blocks.iter().map(ToString::to_string), 3)
}
