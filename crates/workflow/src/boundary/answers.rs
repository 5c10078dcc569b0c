//! Carries the answers at a boundary over to the policies of its workloads.
//!
//! The proposals behind a boundary learn what passes. So they have calls that nobody has
//! admitted, and lack those that a person has allowed after they were dropped.

use std::collections::BTreeSet;

use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::{Direction, Provenance, RuleEvidence, UncoveredPeer, UncoveredReason};
use netenf_learn::proposal::ObservedEdge;
use netenf_learn::wording::list_some;
use netenf_proposals::boundary::{admits_by_namespace, has_namespace, reaches, whole_namespace};
use netenf_proposals::connection::{ConnectionKey, End, KeptBlocked};
use netenf_proposals::lifecycle::{
    self, MatchedEvidence, Refusal, Resource, RuleKey, RuleWithEvidence, SingleRule, Verb,
    rules_with_evidence,
};
use netenf_proposals::merge::allows_item;
use netenf_proposals::render;

use crate::message::{Level, UserMessage};
use crate::new_policy::DIRECTIONS;
use crate::plan::Plan;
use crate::store_view::StoreView;
use crate::table::rows_of_rules;

/// Adds the dropped calls that a person has allowed to the recorded ones. An end that is closed later
/// needs its rule too, and a Job may not repeat its call until then.
pub fn expect_admitted_calls(store: &impl StoreView, traffic: &mut RecordedTraffic) {
    let mut calls: Vec<_> = admitted_attempts(store, traffic).into_iter().cloned().collect();
    // No evidence says that a person has admitted a scraper or an ingress controller. So its dropped
    // calls count as failed ones, which get a question instead of a rule.
    let unproven = traffic.denied.iter().filter(|edge| may_be_admitted(store, edge));
    calls.extend(unproven.map(|edge| ObservedEdge { has_only_failed: true, ..edge.clone() }));
    if calls.is_empty() {
        return;
    }

    let mut known: BTreeSet<_> = traffic.edges.iter().map(ConnectionKey::of_edge).collect();
    calls.retain(|edge| known.insert(ConnectionKey::of_edge(edge)));
    traffic.edges.extend(calls.into_iter().map(|edge| ObservedEdge { skipped: None, ..edge }));
}

/// The dropped calls that a person has allowed since.
pub(crate) fn admitted_attempts<'a>(
    store: &impl StoreView,
    traffic: &'a RecordedTraffic,
) -> Vec<&'a ObservedEdge> {
    if traffic.denied.is_empty() {
        return Vec::new();
    }

    let rules = store.objects().iter().flat_map(|stored| rows_of_rules(&stored.object));
    let manual = rules.filter(|(_, rule)| rule.provenance == Provenance::Manual);
    let allowed: BTreeSet<_> = manual.map(|(row, _)| row.key()).collect();
    let is_allowed = |edge: &&ObservedEdge| {
        let is_between_pods =
            edge.source.peer.namespace.is_some() && edge.destination.peer.namespace.is_some();
        is_admitted(store, edge)
            || (is_between_pods && allowed.contains(&ConnectionKey::of_edge(edge)))
    };
    traffic.denied.iter().filter(is_allowed).collect()
}

/// The proposal or the new policy of a workload with the rules that a person gave its exception, and
/// without those that it has learned for calls which the boundary does not admit.
pub(crate) fn with_answers(
    store: &impl StoreView,
    mut object: Resource,
) -> Result<Resource, Refusal> {
    let namespace = object.key().namespace;
    let Some(direction) = object.direction() else { return Ok(object) };
    let Some(boundary) = store.find(&super::key(&namespace, direction)) else { return Ok(object) };

    let boundary = &boundary.object;
    let mut exceptions = super::members(store, &namespace, direction);
    exceptions.retain(|exception| exception.object.selector() == object.selector());

    let kept_blocked = KeptBlocked::of([boundary]);
    let violations = boundary.violations().iter();
    let undecided: BTreeSet<_> =
        violations.map(|own| ConnectionKey::of_call(boundary, own)).collect();
    let blocked = rows_of_rules(&object).filter(|(row, rule)| {
        let may_be_blocked = admits_by_namespace(boundary, &rule.peer)
            || undecided.contains(&row.key())
            || kept_blocked.contains(&row.key());
        let mut members = exceptions.iter().map(|stored| &stored.object).chain([boundary]);
        rule.provenance == Provenance::Observed
            && may_be_blocked
            && !members.any(|member| admits(member, rule))
    });
    for key in blocked.map(|(_, rule)| RuleKey::of(rule)).collect::<Vec<_>>() {
        object = lifecycle::refuse(&object, &key)?;
    }

    let rules = exceptions.into_iter().flat_map(|exception| rules_with_evidence(&exception.object));
    for RuleWithEvidence { direction, peer, port, evidence } in rules {
        let MatchedEvidence::Certain(entries) = evidence else { continue };
        let is_refused = |entry: &&RuleEvidence| {
            object.evidence().iter().any(|own| own.refused && RuleKey::of(entry).names(own))
        };
        if entries.iter().any(|entry| entry.provenance == Provenance::Manual && !is_refused(entry))
        {
            let entries: Vec<_> = entries.into_iter().cloned().collect();
            SingleRule { direction, peer, port }.add_to(&mut object, &entries);
        }
    }
    Ok(object)
}

/// Names the calls that a person has kept blocked, and that the new rules of `boundary` allow with
/// their whole namespace.
pub(crate) fn warn_of_opened(store: &impl StoreView, boundary: &Resource) -> Option<UserMessage> {
    let (key, direction) = (boundary.key(), render::learned_direction(boundary.direction()?));
    let before = store.find(&key).map(|stored| &stored.object);
    // `allow` names the decisions that it removes from the boundary.
    let others = store.objects_in(&key.namespace).filter(|object| object.key() != key);
    let kept_blocked = KeptBlocked::of(others.chain([boundary]));

    let opened = kept_blocked.listed().filter(|call| {
        let ends = direction.subject_and_peer(&call.client, &call.server);
        let (End::Namespaced { namespace: own, .. }, End::Namespaced { namespace, .. }) = ends
        else {
            return false;
        };
        let admits = |policy| has_namespace(policy, namespace, call.protocol, call.port);
        *own == key.namespace && own != namespace && admits(boundary) && !before.is_some_and(admits)
    });
    let names: Vec<_> = opened.map(ToString::to_string).collect();

    let text = format!(
        "kept blocked until now, and allowed with their namespace: {}",
        list_some(&names, 5)
    );
    (!names.is_empty()).then(|| Level::Note.message(text))
}

/// Gives the proposals behind a `boundary` its answers, before it is deleted.
pub(crate) fn keep_answers(
    store: &impl StoreView,
    boundary: &Resource,
    plan: &mut Plan,
) -> Result<(), Refusal> {
    for object in store.objects_in(&boundary.key().namespace) {
        if object.as_proposal().is_none() || object.direction() != boundary.direction() {
            continue;
        }
        let answered = with_answers(store, object.clone())?;
        if answered != *object {
            plan.write(store, answered, Verb::Demote, "the answers of the boundary");
        }
    }
    Ok(())
}

/// Whether a boundary or an exception allows the peer of a workload's `rule` on its port.
pub(crate) fn admits(member: &Resource, rule: &RuleEvidence) -> bool {
    let RuleEvidence { peer, selector, protocol, port, .. } = rule.clone();
    let namespace = peer.namespace.as_ref().filter(|_| admits_by_namespace(member, &peer));
    if namespace.is_some_and(|name| has_namespace(member, name, protocol, port)) {
        return true;
    }

    let call = UncoveredPeer {
        id: String::new(),
        peer,
        port,
        selector,
        extended_peer: None,
        protocol,
        reason: UncoveredReason::Late,
        count: 0,
        first_seen: None,
        last_seen: None,
        notes: Vec::new(),
        accepted: false,
    };
    allows_item(member, &call)
}

/// Whether the server's boundary admits some pods of the client's namespace on all ports.
fn may_be_admitted(store: &impl StoreView, edge: &ObservedEdge) -> bool {
    let [client, server] = [&edge.source, &edge.destination].map(|end| end.peer.namespace.as_ref());
    let Some((client, server)) = client.zip(server).filter(|(client, server)| client != server)
    else {
        return false;
    };
    let boundary = store.find(&super::key(server, Direction::Ingress));
    boundary.is_some_and(|own| reaches(&own.object, client, render::protocol(edge.protocol), None))
}

fn is_admitted(store: &impl StoreView, edge: &ObservedEdge) -> bool {
    DIRECTIONS.into_iter().any(|direction| {
        let (own, peer) = render::learned_direction(direction)
            .subject_and_peer(&edge.source.peer, &edge.destination.peer);
        let boundary =
            own.namespace.as_ref().and_then(|name| store.find(&super::key(name, direction)));

        boundary.into_iter().flat_map(|stored| stored.object.evidence()).any(|rule| {
            rule.provenance == Provenance::Manual
                && !rule.refused
                && whole_namespace(&rule.peer)
                    .is_some_and(|name| peer.namespace.as_deref() == Some(name))
                && (rule.protocol, rule.port) == (render::protocol(edge.protocol), Some(edge.port))
        })
    })
}
