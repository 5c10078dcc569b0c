//! Removes unused rules at both ends of their connections.

use std::collections::{BTreeMap, BTreeSet};

use netenf_analysis::denied_traffic::find_denied;
use netenf_analysis::fit::is_in_deleted_namespace;
use netenf_analysis::preflight::{
    Check, CheckName, CheckResult, Requirements, accept_failures, find_idle_pool,
};
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_analysis::unused::{Keep, Unused, Usage};
use netenf_api::Mode;
use netenf_learn::proposal::{ObservedEdge, Peer};
use netenf_objects::Index;
use netenf_proposals::lifecycle::peer::violation_peer;
use netenf_proposals::lifecycle::{self, Resource, ResourceKey, Stored, Verb};
use netenf_proposals::text::{Subcommand, format_duration, pluralize};
use netenf_proposals::{advice, render};

use crate::message::{Level, RequestError};
use crate::namespace::folder_checks;
use crate::plan::{Plan, UndoCommands};
use crate::promote::{Candidate, PromoteRequest};
use crate::store_view::StoreView;
use crate::table::Evaluation;

/// What to prune.
#[derive(Debug, Clone)]
pub struct PruneRequest {
    /// The recorded seconds after which a rule is unused.
    pub unused_for: i64,
    /// The seconds after which the agent restores the rules of policies in protect mode.
    pub revert_after: Option<i64>,
    /// The checks of the preflight that may fail.
    pub accept: Vec<CheckName>,
}

/// An object without its unused rules.
struct Pruned<'a> {
    stored: &'a Stored,
    object: Resource,
    connections: Vec<&'a Unused<'a>>,
}

/// Removes the unused rules of `selected`, and those at the other ends. Also returns the recorded
/// connections of these rules, which the store must forget.
pub fn prune(
    store: &impl StoreView,
    selected: &[&Stored],
    request: &PruneRequest,
    mut traffic: RecordedTraffic,
) -> Result<(Plan, Vec<ObservedEdge>), RequestError> {
    if !traffic.is_complete || traffic.index.is_empty() {
        return Err(if traffic.is_complete {
            RequestError::new(
                "only the cluster's objects show which connections are declared",
                "add --cluster-state",
            )
        } else {
            RequestError::new(
                "the folder is full, so it does not show which rules are unused",
                "use one folder for fewer namespaces",
            )
        });
    }
    let mut plan = Plan::default();
    let unused = find(store, selected, request, &traffic, &mut plan);
    let mut changes = remove(store, &unused, request)?;
    remove_deleted_entries(selected, &traffic.index, &mut changes);
    if changes.is_empty() {
        let recorded = selected.iter().filter_map(|stored| {
            if store.is_cluster() {
                traffic.timeline.time_of(&stored.object).window()
            } else {
                traffic.active.get(&stored.object.key().namespace)?.window()
            }
        });
        let [recorded, limit] =
            [recorded.max().unwrap_or(0), request.unused_for].map(format_duration);
        plan.notes.push(Level::Info.message(format!(
            "nothing to prune: {recorded} of traffic are recorded, and --unused-for is {limit}"
        )));
        return Ok((plan, Vec::new()));
    }
    let mut forgotten = take_edges(store, &changes, &mut traffic);
    forgotten.extend(take_edges_of_deleted(&changes, &mut traffic));
    preflight(store, &changes, request, &traffic, &mut plan);
    if plan.has_errors() {
        return Ok((plan, Vec::new()));
    }
    for Pruned { stored, object, connections } in changes {
        let key = object.key();
        if connections.is_empty() {
            let summary = "pruned (the connections of deleted namespaces)";
            plan.add_result(key, summary);
            plan.replace(store, stored, object, Verb::Prune, summary.to_owned());
            continue;
        }

        let summary = format!("pruned ({})", pluralize(connections.len(), "rule"));
        if !lifecycle::has_rules(&object) {
            plan.effects.push(Level::Info.message(format!(
                "{key} has no rule left, so in protect mode it denies everything"
            )));
        }
        plan.add_undo(
            store,
            &UndoCommands::from([(Subcommand::Rollback.into(), vec![key.clone()])]),
        );
        plan.add_result(key, &summary);
        plan.replace(store, stored, object, Verb::Prune, summary);
    }
    Ok((plan, forgotten))
}

/// The unused connections of `selected` whose rules can go. The plan gets a note for these and the others.
fn find<'a>(
    store: &'a impl StoreView,
    selected: &[&Stored],
    request: &PruneRequest,
    traffic: &RecordedTraffic,
    plan: &mut Plan,
) -> Vec<Unused<'a>> {
    let usage = Usage::of(traffic, request.unused_for);
    let selected: BTreeSet<_> = selected.iter().map(|stored| stored.object.key()).collect();
    let is_copy = |object: &Resource| {
        store.neighbors().is_some_and(|neighbors| neighbors.has_namespace(&object.key().namespace))
    };
    let objects = store.objects().iter().map(|stored| &stored.object);
    let mut found = usage.find(objects.filter(|object| !is_copy(object)));
    found.retain(|unused| unused.rules.iter().any(|(object, _)| selected.contains(&object.key())));
    found.retain(|Unused { name, cause, keep, .. }| {
        let keep = keep
            .filter(|keep| *keep != Keep::Unseen || !request.accept.contains(&CheckName::Unseen));
        plan.notes.push(Level::Info.message(match keep {
            Some(keep @ Keep::Unseen) => {
                format!("keep    {name}: {cause}, but {keep}; --accept unseen removes it")
            }
            Some(keep) => format!("keep    {name}: {cause}, but {keep}"),
            None => format!("remove  {name}: {cause}"),
        }));
        keep.is_none()
    });
    found
}

fn remove<'a>(
    store: &'a impl StoreView,
    unused: &'a [Unused<'a>],
    request: &PruneRequest,
) -> Result<Vec<Pruned<'a>>, RequestError> {
    let mut by_object = BTreeMap::<ResourceKey, (Vec<_>, Vec<_>)>::new();
    for connection in unused {
        for (object, rule) in &connection.rules {
            by_object.entry(object.key()).or_default().extend([(*rule, connection)]);
        }
    }
    let mut changes = Vec::new();
    for (key, (rules, connections)) in by_object {
        let Some(stored) = store.find(&key) else { continue };
        if lifecycle::has_time_limit(&stored.object) {
            return Err(RequestError::new(
                format!("the last change of the {key} is not confirmed"),
                advice!["run ", Subcommand::Confirm, " first"],
            ));
        }
        // Only a policy that protects can break a connection, and so needs a trial.
        let limit =
            if stored.object.mode() == Some(Mode::Protect) { request.revert_after } else { None };
        let object = lifecycle::prune(&stored.object, &rules, limit).ok_or_else(|| {
            RequestError::new(
                format!("the unused rules of the {key} overlap"),
                advice!["remove them in ", Subcommand::Review],
            )
        })?;
        changes.push(Pruned { stored, object, connections });
    }
    Ok(changes)
}

/// Removes the violations and uncovered items of deleted namespaces from the `selected` objects.
fn remove_deleted_entries<'a>(
    selected: &[&'a Stored],
    index: &Index,
    changes: &mut Vec<Pruned<'a>>,
) {
    for &stored in selected {
        let namespace = stored.object.key().namespace;
        let items = stored.object.uncovered().iter().map(|item| (&item.id, &item.peer));
        let violations = stored
            .object
            .listed_violations()
            .map(|violation| (&violation.id, violation_peer(violation)));
        let deleted = items
            .chain(violations)
            .filter(|(_, peer)| is_in_deleted_namespace(index, &namespace, peer));

        for (id, _) in deleted {
            let known =
                changes.iter().position(|change| change.object.key() == stored.object.key());
            let position = known.unwrap_or_else(|| {
                changes.push(Pruned {
                    stored,
                    object: stored.object.clone(),
                    connections: Vec::new(),
                });
                changes.len() - 1
            });
            changes[position].object.remove_entry(id);
        }
    }
}

/// Takes the connections between the changed namespaces and deleted ones out of the traffic.
fn take_edges_of_deleted(
    changes: &[Pruned<'_>],
    traffic: &mut RecordedTraffic,
) -> Vec<ObservedEdge> {
    let changed: BTreeSet<_> = changes.iter().map(|change| change.object.key().namespace).collect();
    let RecordedTraffic { index, edges, .. } = traffic;

    let is_deleted = |own: &Peer, other: &Peer| {
        let namespace = own.namespace.as_deref().filter(|name| changed.contains(*name));
        namespace.is_some_and(|name| is_in_deleted_namespace(index, name, &render::peer(other)))
    };
    let taken = edges.extract_if(.., |edge| {
        let (client, server) = (&edge.source.peer, &edge.destination.peer);
        is_deleted(client, server) || is_deleted(server, client)
    });
    taken.collect()
}

/// Takes the old connections of the removed rules out of the traffic. All others must stay allowed.
fn take_edges(
    store: &impl StoreView,
    changes: &[Pruned<'_>],
    traffic: &mut RecordedTraffic,
) -> Vec<ObservedEdge> {
    let by_name: BTreeMap<_, _> = changes
        .iter()
        .map(|change| {
            let key = change.object.key();
            ((key.namespace, key.name), &change.connections)
        })
        .collect();
    let (denied, _) = find_denied(
        store.objects(),
        &changes.iter().map(|change| &change.object).collect::<Vec<_>>(),
        traffic,
    );
    let key = |edge: &ObservedEdge| {
        (edge.source.clone(), edge.destination.clone(), edge.protocol, edge.port)
    };
    let old = denied
        .iter()
        .filter(|denied| by_name[&denied.policy].iter().any(|unused| unused.includes(denied)));
    let old: BTreeSet<_> = old.map(|denied| key(&denied.edge)).collect();
    traffic.edges.extract_if(.., |edge| old.contains(&key(edge))).collect()
}

/// Adds the checks of a promotion to `plan`, without the failures and notes that the objects have today too.
fn preflight(
    store: &impl StoreView,
    changes: &[Pruned<'_>],
    request: &PruneRequest,
    traffic: &RecordedTraffic,
    plan: &mut Plan,
) {
    let promotion = PromoteRequest {
        requirements: Requirements { accept: request.accept.clone(), ..Requirements::default() },
        ..PromoteRequest::default()
    };
    let run = |stored: &[Stored]| {
        let objects =
            changes.iter().filter_map(|change| Stored::find(stored, &change.object.key()));
        let candidates: Vec<_> =
            objects.map(|own| Candidate { object: &own.object, policy: &own.object }).collect();
        let policies: Vec<_> = candidates.iter().map(|candidate| candidate.policy).collect();
        promotion.check(store, traffic, &Evaluation::new(&policies, stored, traffic), &candidates)
    };
    let new: BTreeMap<_, _> =
        changes.iter().map(|change| (change.object.key(), &change.object)).collect();
    let mut pruned = store.objects().to_vec();
    for stored in &mut pruned {
        if let Some(object) = new.get(&stored.object.key()) {
            stored.object.clone_from(object);
        }
    }
    let checks = run(store.objects()).into_iter().zip(run(&pruned)).map(|(before, mut after)| {
        after.retain(|check| match check.name {
            CheckName::Window | CheckName::Quiet | CheckName::Stale | CheckName::Unseen => false,
            // A source that is silent, or misses open connections, makes rules look unused.
            CheckName::Source | CheckName::Restart => true,
            _ => check.result == CheckResult::Pass || !before.contains(check),
        });
        after
    });

    let checks = changes.iter().zip(checks).map(|(change, mut checks)| {
        if checks.iter().all(|check| check.name != CheckName::Restart) {
            checks.extend(check_pools(change, traffic));
            accept_failures(&mut checks, &promotion.requirements);
        }
        (change.object.key(), checks)
    });
    plan.checks = checks.collect();

    let mut by_namespace = BTreeMap::<_, Vec<_>>::new();
    for (key, object) in new {
        by_namespace.entry(key.namespace).or_default().push(object);
    }
    for (namespace, objects) in by_namespace {
        let checks = folder_checks::find(store, traffic, &namespace, &objects);
        plan.add_checks(&namespace, checks, &promotion.requirements);
    }
}

/// The failed check, if a connection whose rule goes may have stayed open since its last flow.
fn check_pools(change: &Pruned<'_>, traffic: &RecordedTraffic) -> Option<Check> {
    let rules = change.connections.iter().flat_map(|unused| &unused.rules);
    let mut rules = rules.filter(|(object, _)| object.key() == change.object.key());
    rules.find_map(|(object, rule)| {
        find_idle_pool(&traffic.index, object, rule, traffic.source.as_ref())
    })
}
