//! Ends a trial, and keeps its policies in force.

use netenf_analysis::preflight::{self, Check, CheckName, LiveSource, Requirements};
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::metadata::TRIAL_ANNOTATION;
use netenf_api::{Mode, WorkloadNetworkPolicy};
use netenf_learn::ClusterLookup as _;
use netenf_learn::wording::list_some;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::{self, Resource, ResourceKey, Stored, Verb};
use netenf_proposals::text::{Subcommand, describe_unexpected_denials, unexpected_denial_hint};

use super::{NamespacePlan, coverage_of, is_among, objects_of, refuse_suspended};
use crate::message::{Level, RequestError};
use crate::plan::Plan;
use crate::store_view::StoreView;
use crate::table::Table;
use crate::target::Target;
use crate::{boundary, default_deny, table_gap};

/// Ends the trial of a target, unless it has blocked an undecided connection or was not watched.
pub fn confirm(
    store: &impl StoreView,
    target: Target<'_>,
    requirements: &Requirements,
    traffic: &RecordedTraffic,
) -> Result<NamespacePlan, RequestError> {
    let namespace = target.namespace;
    let mut stored = if target.is_whole() {
        objects_of(store, namespace)
    } else {
        boundary::with_whole_boundaries(store, &target.stored(store))?
    };
    let neighbors: Vec<&Resource> = stored.iter().map(|stored| &stored.object).collect();
    stored.retain(|stored| stored.object.as_policy().is_some());

    let mut deciding = neighbors.clone();
    if target.is_whole() {
        // A person may have opened new workloads on purpose, by demoting their default-deny.
        let closing = default_deny::stored(store, namespace).into_iter();
        stored.extend(closing.filter(|stored| stored.object.mode() == Some(Mode::Protect)));
    } else {
        deciding.retain(|object| object.mode() == Some(Mode::Protect));
    }

    let objects = store.objects().iter().map(|stored| &stored.object);
    let mut table = Table::with_labels(objects, &traffic.index, &traffic.edges);
    table.add_cut_drops(&Vec::from_iter(store.objects_in(namespace)), store.objects(), traffic);
    let undecided = table.undecided(is_among(store, target, &deciding));

    let mut checks = check_trial(store, traffic, namespace, &neighbors, &stored);
    for (_, checks) in &mut checks {
        preflight::accept_failures(checks, requirements);
    }
    let mut plan = Plan { checks, ..Plan::default() };
    if undecided.is_empty() && !plan.has_errors() {
        refuse_unexpected_denials(&stored)?;
        require_protecting(target, &stored)?;
        refuse_suspended(store, namespace, &stored)?;
        remove_time_limits(store, namespace, &stored, &mut plan);
    }
    Ok(NamespacePlan { plan, undecided, ..NamespacePlan::default() })
}

/// For each of `policies` that is on trial, the reasons why a blocked connection may have gone unseen.
fn check_trial(
    store: &impl StoreView,
    traffic: &RecordedTraffic,
    namespace: &str,
    neighbors: &[&Resource],
    policies: &[&Stored],
) -> Vec<(ResourceKey, Vec<Check>)> {
    let index = &traffic.index;
    let of_namespace = coverage_of(store, neighbors);
    let source = traffic.source.as_ref().map(LiveSource::in_a_trial);
    let workloads = index.top_workloads().filter(|workload| *workload.namespace == *namespace);
    let nodes = workloads.flat_map(|workload| index.nodes_of(workload)).collect();
    let outage = traffic.source.as_ref().and_then(|source| source.outage.check(&nodes));

    let on_trial = policies.iter().filter(|stored| lifecycle::has_time_limit(&stored.object));
    let checks = on_trial.map(|Stored { object: policy, .. }| {
        let watched = of_namespace.apply_to(policy);
        let coverage = traffic.coverage_of(&watched);
        let mut checks = preflight::find_blind_spots(index, &watched, &coverage, source.as_ref());
        checks.retain(|check| check.name == CheckName::Source);
        if checks.is_empty() {
            checks.extend(outage.clone());
        }
        for check in &mut checks {
            let hint = advice!["see more with ", Subcommand::Status];
            check.hint = Some(hint.or_accept(check.name.label()));
        }

        checks.extend(table_gap::trial_checks(&watched, traffic));
        checks.extend(table_gap::check_losses(policy));
        if policy.as_policy().is_some_and(WorkloadNetworkPolicy::waits_for_nodes) {
            let message = "not tried on all nodes, because some do not enforce it yet";
            let hint = advice!["check the node agents with ", Subcommand::Status];
            checks.push(Check::failed(CheckName::Enforcer, message, hint));
        }
        (policy.key(), checks)
    });
    checks.collect()
}

fn refuse_unexpected_denials(policies: &[&Stored]) -> Result<(), RequestError> {
    let unconfirmed = policies
        .iter()
        .map(|stored| &stored.object)
        .filter(|policy| policy.mode() == Some(Mode::Monitor) || lifecycle::has_time_limit(policy));
    let Some(denials) = describe_unexpected_denials(unconfirmed.flat_map(Resource::violations))
    else {
        return Ok(());
    };
    let message = format!("nothing is confirmed, because {denials}");
    Err(RequestError::new(message, unexpected_denial_hint()))
}

/// Fails if the policies are in monitor mode, to which the end of a trial returns them. A whole
/// namespace needs all of them in protect mode.
fn require_protecting(target: Target<'_>, policies: &[&Stored]) -> Result<(), RequestError> {
    let monitoring = policies.iter().filter(|stored| stored.object.mode() == Some(Mode::Monitor));
    let names: Vec<String> = monitoring.map(|stored| stored.object.key().name).collect();
    let command = target.command(Subcommand::Promote).with(["--protect"]);
    if names.len() == policies.len() {
        let selected = if target.is_whole() { "" } else { "selected " };
        let message = format!(
            "no {selected}policy of {} is in protect mode; its trial may have ended",
            target.namespace
        );
        return Err(RequestError::new(message, advice!["start one with ", command]));
    }
    if names.is_empty() || !target.is_whole() {
        return Ok(());
    }

    let message =
        format!("nothing is confirmed, because these are in monitor mode: {}", list_some(names, 5));
    Err(RequestError::new(message, advice!["protect them with ", command, ", and confirm again"]))
}

fn remove_time_limits(
    store: &impl StoreView,
    namespace: &str,
    policies: &[&Stored],
    plan: &mut Plan,
) {
    let mut has_trial_in_files = false;
    for stored in policies {
        let key = stored.object.key();
        if stored.object.mode() != Some(Mode::Protect) {
            let text = format!("{key} is not confirmed: it is in monitor mode");
            plan.follow_ups.push(Level::Info.message(text));
            continue;
        }
        if !lifecycle::has_time_limit(&stored.object) {
            let text = format!("{key} protects without a time limit");
            plan.follow_ups.push(Level::Info.message(text));
            continue;
        }

        let mut policy = stored.object.clone();
        lifecycle::set_time_limit(&mut policy, None);
        if policy.annotation(TRIAL_ANNOTATION).is_some() {
            has_trial_in_files = !store.writes_manifests();
        } else if let Some(tool) = lifecycle::delivered_by(policy.metadata()) {
            plan.follow_ups.push(Level::Note.message(format!(
                "{tool} manages the {key}; if Git has its annotation revert-after, remove that, or the limit starts again"
            )));
        }
        plan.replace(store, stored, policy, Verb::Promote, "confirmed protect");
        plan.add_result(key, "confirmed (protect)");
    }
    if !plan.operations.is_empty() {
        boundary::remove_replaced(store, namespace, plan);
    }

    if has_trial_in_files {
        plan.follow_ups.push(
            Level::Note
                .message("the manifests still ask for a trial, which a new cluster would repeat")
                .with_hint("to remove it, repeat the command with --output-dir"),
        );
    }
    if plan.operations.is_empty() && store.is_cluster() && !store.writes_manifests() {
        plan.follow_ups.push(Level::Note.message(
            "nothing was confirmed; if the limit of a prune has passed, its rules are back",
        ));
    }
}
