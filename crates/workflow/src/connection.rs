//! The two decisions about a connection. Each changes the policies at both of its ends.

use std::collections::BTreeSet;
use std::slice;

use netenf_analysis::endpoint::EndpointPattern;
use netenf_analysis::preflight::peer_of_pattern;
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::Direction;
use netenf_learn::wording::list_some;
use netenf_learn::{BLOCKED_NOTE, Note};
use netenf_objects::Index;
use netenf_policy::{Endpoint, Protocol};
use netenf_proposals::lifecycle::{
    self, Acknowledgement, Refusal, Resource, Selection, Verb, is_id_match,
};
use netenf_proposals::text::{Subcommand, port_name};
use netenf_proposals::{advice, render};

use crate::allow::{AllowBy, allow_entry, check_enforceable};
use crate::call::{
    self, Call, Calls, CallsById, ConnectionKey, Entry, Listing, Opening, kept_blocked, workload_of,
};
use crate::decide::record_cleared_entries;
use crate::default_deny::is_default_deny;
use crate::identifier;
use crate::message::{Level, RequestError};
use crate::plan::Plan;
use crate::store_view::StoreView;

mod changes;
mod new_workload;
mod unlisted;

use changes::{Changed, Changes};

/// How the user names a connection.
#[derive(Debug, Clone, PartialEq)]
pub enum ConnectionRef {
    /// By its ID, or a unique prefix.
    Id(String),
    /// By its ends. It need not have been seen.
    Ends {
        /// The client.
        client: EndpointPattern,
        /// The server.
        server: EndpointPattern,
        /// The protocol, and the port of the server itself.
        transport: (Protocol, u16),
    },
}

/// Adds the rules that each connection needs at each end and on each hop. Fails if one is refused.
pub fn allow_connections<S: StoreView>(
    store: &S,
    traffic: &RecordedTraffic,
    connections: &[ConnectionRef],
    by: AllowBy<'_>,
) -> Result<Plan, S::Error> {
    let (mut plan, mut changes) = (Plan::default(), Changes::default());
    for mut calls in find(store, traffic, connections)? {
        // One ID stands for all ports of a scan. They can be blocked together, but not allowed.
        let [call] = &mut calls[..] else {
            let (client, server) = calls[0].names();
            let message = format!("{client} -> {server} has {} ports, as a scan does", calls.len());
            return Err(RequestError::new(message, call::ADVICE_FOR_SCAN).into());
        };
        new_workload::move_entries(store, &traffic.index, call, &mut changes, &mut plan)?;
        if matches!(by, AllowBy::Networks(_) | AllowBy::Any(_)) {
            call.remove_guessed_peers();
        }
        let call = &*call;
        let mut opened = Vec::new();
        for entry in call.entries.iter().filter(|entry| store.may_change(&entry.object.namespace)) {
            require_choice(call, entry, by)?;
            let object = changes.object(store, entry, call)?;
            open(store, &traffic.index, object, entry, by, &mut plan)?;
            if by == AllowBy::Narrowest {
                unlisted::require_allowed(store, &traffic.index, object, call)?;
            }
            opened.push(entry);
        }
        plan.warnings.extend(ask_owner(store, call));
        plan.follow_ups.push(Level::Info.message(describe(call, &opened, by)));
    }
    let deleted = std::mem::take(&mut changes.deleted);
    let mut reversed = BTreeSet::new();
    for Changed { before, after, ids } in changes.into_ordered() {
        // A new rule for a network may also cover a connection that a person had blocked.
        reversed.extend(kept_blocked(&before).difference(&kept_blocked(&after)).cloned());
        let (key, ids) = (after.key(), summary(&ids));
        let is_new = store.find(&key).is_none();
        plan.warnings.extend(check_enforceable(store, &before, &after)?);
        if !is_new {
            record_cleared_entries(store, &before, &after, &mut plan)?;
        }
        let mut results = Vec::new();
        if let Some(mode) = after.mode().filter(|mode| is_new || before.mode() != Some(*mode)) {
            results.push(format!("{} ({mode})", if is_new { "created" } else { "promoted" }));
        }
        if !ids.is_empty() {
            results.push(format!("allows {ids}"));
        }
        if !results.is_empty() {
            plan.add_result(key, results.join(", "));
        }
        if is_new || after != before {
            let record = if ids.is_empty() {
                "for a new workload".to_owned()
            } else {
                format!("allowed {ids}")
            };
            plan.write(store, after, Verb::Allow, record);
        }
    }
    if !reversed.is_empty() {
        let names = list_some(reversed.iter().map(ToString::to_string), 5);
        let text = format!("kept blocked until now, and allowed by the new rules: {names}");
        plan.warnings.push(Level::Warning.message(text));
    }
    plan.operations.extend(deleted.iter().filter_map(|key| Some(store.find(key)?.delete())));
    Ok(plan)
}

/// The connections of `ids`, if all are violations of a default-deny. No single policy can allow these.
pub fn connections_of_new_workloads(
    store: &impl StoreView,
    ids: &[String],
) -> Option<Vec<ConnectionRef>> {
    let objects = store.objects().iter().map(|stored| &stored.object);
    let connection = |id: &String| {
        let is_wanted = |known: &str| is_id_match(known, identifier::parse(id));
        let mut matching = objects.clone().flat_map(|object| {
            identifier::listed(object).filter(|known| is_wanted(known)).map(move |_| object)
        });
        // An ambiguous ID gets its error from the other way to allow.
        let (Some(policy), None) = (matching.next(), matching.next()) else { return None };
        let found = policy.listed_violations().find(|known| is_wanted(&known.id))?;
        if !is_default_deny(policy) {
            return None;
        }
        Some(ConnectionRef::Id(ConnectionKey::of_violation(policy, found).id()))
    };
    ids.iter().map(connection).collect()
}

/// Stores at each end that the connections stay blocked. Without a `reason` it removes that decision.
pub fn block_connections<S: StoreView>(
    store: &S,
    traffic: &RecordedTraffic,
    connections: &[ConnectionRef],
    reason: Option<&str>,
) -> Result<Plan, S::Error> {
    let (mut plan, mut changes) = (Plan::default(), Changes::default());
    for mut calls in find(store, traffic, connections)? {
        unlisted::retain_denying(store, traffic, &mut calls);
        if calls.iter().all(|call| call.entries.is_empty()) {
            let (client, server) = calls.first().map(Call::names).unwrap_or_default();
            let message = format!("no proposal or policy blocks {client} -> {server}");
            return Err(RequestError::new(
                message,
                advice!["remove its rules in ", Subcommand::Review],
            )
            .into());
        }
        for call in &calls {
            for entry in &call.entries {
                if entry.item.accepted != reason.is_some()
                    && store.may_change(&entry.object.namespace)
                {
                    let object = changes.object(store, entry, call)?;
                    *object = with_decision(store, object, entry, reason)?;
                }
            }
        }
    }
    let changes = changes.into_ordered();
    if changes.is_empty() {
        plan.follow_ups.push(Level::Info.message("nothing to change"));
    }
    for Changed { after, ids, .. } in changes {
        let (text, ids) =
            (if reason.is_some() { "keeps" } else { "no longer keeps" }, summary(&ids));
        let text = format!("{text} {ids} blocked");
        let record = reason.map_or_else(|| text.clone(), |reason| format!("{text}: {reason}"));
        plan.add_result(after.key(), text);
        plan.write(store, after, Verb::Acknowledge, record.replace('\n', " "));
    }
    Ok(plan)
}

/// Adds the rules for one entry to `object`.
pub(crate) fn open<S: StoreView>(
    store: &S,
    index: &Index,
    object: &mut Resource,
    entry: &Entry,
    by: AllowBy<'_>,
    plan: &mut Plan,
) -> Result<(), S::Error> {
    if entry.listing == Listing::Missing {
        object.uncovered_mut().push(entry.item.clone());
    } else if !identifier::is_listed(object, &entry.item.id) {
        // The rule for an earlier entry covers it.
        return Ok(());
    }
    let is_repeated = by == AllowBy::Narrowest && matches!(entry.opening, Opening::Addresses(_));
    let by = match (by, &entry.opening) {
        (AllowBy::Narrowest, Opening::Name) => AllowBy::Name,
        (AllowBy::Narrowest, Opening::Addresses(blocks)) => AllowBy::Networks(blocks),
        (by, _) => by,
    };
    let read_index = || Ok(Some(index).filter(|index| !index.is_empty()));
    // The entries of the known addresses have written the same rules, and given the warnings.
    let plan = if is_repeated { &mut Plan::default() } else { plan };
    *object = allow_entry(store, read_index, object, &entry.item.id, by, plan)?.object;
    Ok(())
}

/// `object` with the decision that `entry` stays blocked for this `reason`, or without it.
pub(crate) fn with_decision(
    store: &impl StoreView,
    object: &Resource,
    entry: &Entry,
    reason: Option<&str>,
) -> Result<Resource, Refusal> {
    let id = &entry.item.id;
    if let (Listing::Violation(_), Some(policy)) = (entry.listing, object.as_policy()) {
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
    if entry.listing == Listing::Missing {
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
    lifecycle::accept_uncovered(&object, Selection::Ids(slice::from_ref(id)))
}

/// The calls of each connection, with an entry for each end that denies them.
fn find(
    store: &impl StoreView,
    traffic: &RecordedTraffic,
    connections: &[ConnectionRef],
) -> Result<Vec<Vec<Call>>, RequestError> {
    let index = &traffic.index;
    let mut known = Calls::listed(store.objects().iter().map(|stored| &stored.object), index);
    known.add_known(store.objects(), traffic);
    let by_id = known.by_id();
    let (mut found, mut seen) = (Vec::new(), BTreeSet::new());
    for connection in connections {
        let mut calls = match connection {
            ConnectionRef::Id(id) => find_id(store, &by_id, id)?,
            ConnectionRef::Ends { client, server, transport } => {
                let call = typed_call(store, index, client, server, *transport)?;
                vec![known.get(&call).cloned().unwrap_or(call)]
            }
        };
        calls.retain(|call| seen.insert(call.id()));
        for call in &mut calls {
            unlisted::add_entries(store, index, call);
        }
        if !calls.is_empty() {
            found.push(calls);
        }
    }
    Ok(found)
}

fn find_id(
    store: &impl StoreView,
    known: &CallsById<'_>,
    id: &str,
) -> Result<Vec<Call>, RequestError> {
    let mut found = known.find(id);
    if found.len() > 1 {
        return Err(identifier::ambiguous(id, &format!("{} connections have it", found.len())));
    }
    found.pop().ok_or_else(|| {
        identifier::explain_missing(store, id).unwrap_or_else(|| {
            let command = Subcommand::Promote.with(["namespace/NAME", "--protect", "--dry-run"]);
            RequestError::new(
                format!("no connection has the id {id:?}"),
                advice![command, " shows the ids"],
            )
        })
    })
}

fn typed_call(
    store: &impl StoreView,
    index: &Index,
    client: &EndpointPattern,
    server: &EndpointPattern,
    (protocol, port): (Protocol, u16),
) -> Result<Call, RequestError> {
    let peer = |pattern: &EndpointPattern, direction| {
        let peer = peer_of_pattern(pattern, direction, (protocol, port), index).ok_or_else(|| {
            RequestError::new(
                format!("no rule can be written for {pattern} at this end"),
                "name a workload with its namespace, an address, a CIDR or apiserver; the client may also be world, and the server a domain name",
            )
        })?;
        // A misspelled workload would get no rule, and the command would seem to succeed.
        if workload_of(&peer).is_some() && unlisted::pods(store, index, &peer).is_empty() {
            let hint = "check its name and namespace; in a folder, add --cluster-state";
            return Err(RequestError::new(format!("the workload {pattern} is not known"), hint));
        }
        Ok(peer)
    };
    let (client, server) = (peer(client, Direction::Ingress)?, peer(server, Direction::Egress)?);
    refuse_service_port(index, &unlisted::pods(store, index, &server), (protocol, port))?;
    Ok(Call::new(client, server, render::protocol(protocol), Some(port)))
}

/// Fails for a port that only the Service in front of the `servers` has. Policies see that of the pods.
fn refuse_service_port(
    index: &Index,
    servers: &[Endpoint],
    (protocol, port): (Protocol, u16),
) -> Result<(), RequestError> {
    let Some(pod) = servers.first().and_then(Endpoint::as_pod) else { return Ok(()) };
    let services: Vec<_> = index.service_ports(pod, protocol).collect();
    let is_own = pod.ports.iter().any(|own| (own.protocol, own.number) == (protocol, port))
        || services.iter().any(|(.., target)| *target == port);
    match services.iter().find(|(_, own, _)| *own == port) {
        Some((name, _, target)) if !is_own => Err(RequestError::new(
            format!("{port} is the port of the Service {name}, whose pods listen on {target}"),
            format!("give the port {target} in --to"),
        )),
        _ => Ok(()),
    }
}

/// Fails if the user has to say how wide the rule may be.
fn require_choice(call: &Call, entry: &Entry, by: AllowBy<'_>) -> Result<(), RequestError> {
    let flags = entry.opening.flags().unwrap_or_default();
    if by != AllowBy::Narrowest || flags.is_empty() {
        return Ok(());
    }
    let (client, server) = call.names();
    Err(RequestError::new(
        format!("the {} cannot name the peer of {client} -> {server} alone", entry.object),
        format!("to allow {}, repeat the command with {}", entry.opening.scope(), flags.join(" ")),
    ))
}

/// The command for the owner of an end that the user may not change.
fn ask_owner(store: &impl StoreView, call: &Call) -> Option<crate::UserMessage> {
    let ends = [&call.client, &call.server].into_iter().filter_map(workload_of);
    let namespace = ends.map(|workload| workload.namespace).find(|name| !store.may_change(name))?;
    let (client, server) = call.names();
    let to = format!("{server}:{}", port_name(call.port, None, call.protocol));
    let command = Subcommand::Allow.with(["--from", &client, "--to", &to]).in_namespace(&namespace);
    let text = format!("you may not change the policies of {namespace}, which may deny it too");
    Some(Level::Warning.message(text).with_hint(advice!["ask its owner to run ", command]))
}

/// Says what the rules for `opened` allow.
fn describe(call: &Call, opened: &[&Entry], by: AllowBy<'_>) -> String {
    let ((client, server), port) = (call.shown_names(), port_name(call.port, None, call.protocol));
    let Some(widest) = opened.iter().map(|entry| &entry.opening).max() else {
        return format!(
            "nothing to change: no policy that you may change denies {client} -> {server} {port}"
        );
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
    format!("the new rules let {client} call {server} on {port}{manner}")
}

fn summary(ids: &[String]) -> String {
    list_some(ids, 5)
}
