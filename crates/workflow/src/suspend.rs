//! Suspends the enforcement of policies. No spec changes, so a sync from Git does not undo it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netenf_analysis::connection::bypass;
use netenf_api::metadata::SUSPENDED_ANNOTATION;
use netenf_api::{Mode, PeerRef};
use netenf_learn::wording::list_some;
use netenf_policy::PolicyObject;
use netenf_proposals::advice;
use netenf_proposals::default_deny::is_for_all_pods;

use netenf_objects::Index;
use netenf_proposals::lifecycle::{ResourceKey, Stored};
use netenf_proposals::text::{Command, Subcommand};

use crate::message::{Level, RequestError, UserMessage};
use crate::peer_selector::is_for;
use crate::plan::{Plan, UndoCommands};
use crate::store_view::StoreView;
use crate::table::{Connection, Table};
use crate::{boundary, default_deny};

/// Suspends the `selected` policies, also those in monitor mode, which a sync may promote. One whose pods
/// would stay isolated is refused, since that would deny more than before.
pub fn suspend(
    store: &impl StoreView,
    selected: &[&Stored],
    index: &Index,
) -> Result<Plan, RequestError> {
    let selected = &boundary::with_whole_boundaries(store, selected)?;
    let isolated = still_isolated(store, selected, index);
    let author = store.author().map_or_default(|name| format!(" by {name}"));
    let (mut plan, mut keys) = (Plan::default(), Vec::new());
    for stored in selected.iter().filter(|stored| stored.object.as_policy().is_some()) {
        let mut policy = stored.object.clone();
        if let Some(other) = isolated.get(&policy.key()) {
            let text = format!(
                "{} stays in force, because {other} also isolates its pods, and would block what only these rules allow",
                policy.key()
            );
            plan.follow_ups.push(
                Level::Error
                    .message(text)
                    .with_hint("to open them, apply a policy that allows these pods everything"),
            );
            continue;
        }
        plan.add_result(policy.key(), "suspended");
        if policy.suspension().is_none() {
            keys.push(policy.key());
            policy.set_annotation(
                SUSPENDED_ANNOTATION,
                Some(format!("at {}{author}", store.now().0)),
            );
            plan.operations.push(stored.replace(policy));
        }
    }
    if plan.results.is_empty() && isolated.is_empty() {
        return Err(RequestError::new(
            "no policy is selected",
            advice![Command::from(Subcommand::Get).in_all_namespaces(), " lists the policies"],
        ));
    }
    let opened = default_deny::opening_notes(store, &plan.objects().collect::<Vec<_>>(), index);
    plan.effects.extend(opened);
    plan.effects.extend(describe_other_namespaces(store, selected, index));
    default_deny::prepare_opening(store, &mut plan);
    if !store.is_cluster() {
        plan.follow_ups.push(
            Level::Note.message("this changes only the folder; delete the exported NetworkPolicies in the cluster, or suspend there"),
        );
    }
    plan.add_undo(store, &UndoCommands::from([(Subcommand::Promote.with(["--resume"]), keys)]));
    Ok(plan)
}

/// Names the connections of the `selected` pods that other namespaces have dropped, and still deny.
fn describe_other_namespaces(
    store: &impl StoreView,
    selected: &[&Stored],
    index: &Index,
) -> Vec<UserMessage> {
    let suspended: BTreeSet<_> = selected.iter().map(|own| own.object.key().namespace).collect();
    let is_selected = |peer: &PeerRef| {
        let mut objects = selected.iter().map(|stored| &stored.object);
        objects.any(|object| {
            is_for(object, peer)
                || (is_for_all_pods(object) && object.metadata().namespace == peer.namespace)
        })
    };

    let others = store.objects().iter().map(|stored| &stored.object).filter(|object| {
        object.mode_in_force() == Some(Mode::Protect)
            && !suspended.contains(&object.key().namespace)
    });
    let table = Table::listed(others, index);
    let by_namespace =
        table.undecided_by_namespace(|entry| entry.was_dropped && is_selected(&entry.item.peer));

    let effects = by_namespace.into_iter().map(|(namespace, connections)| {
        let names = list_some(connections.iter().map(ToString::to_string), 5);
        let command = Subcommand::Allow.with(connections.iter().take(5).map(Connection::id));
        Level::Info
            .message(format!("the policies of {namespace} still block {names}"))
            .with_hint(advice!["its owner can run ", command.in_namespace(&namespace)])
    });
    effects.collect()
}

/// The selected policies whose pods another policy isolates too, each with that policy.
fn still_isolated(
    store: &impl StoreView,
    selected: &[&Stored],
    index: &Index,
) -> BTreeMap<ResourceKey, PolicyObject> {
    let key = |object: &PolicyObject| ResourceKey::policy(object.key().0, &*object.name);
    let selected: BTreeSet<_> = selected.iter().map(|stored| stored.object.key()).collect();
    let in_force = store
        .objects()
        .iter()
        .filter(|stored| stored.object.mode_in_force() == Some(Mode::Protect));
    let (ending, staying): (Vec<_>, Vec<_>) = in_force
        .filter_map(|stored| Some(Arc::new(stored.object.translate()?.0)))
        .partition(|policy| selected.contains(&key(&policy.object)));
    bypass::still_isolated(index, &ending, &staying)
        .into_iter()
        .map(|(own, other)| (key(&own), other))
        .collect()
}
