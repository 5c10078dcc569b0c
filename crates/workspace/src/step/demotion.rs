//! The way back: demotes, suspends and resumes policies.
//!
//! It may end an outage, so it reads as little as it can before the change, and works with an agent
//! of any version.

use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::Mode;
use netenf_loader::StateArgs;
use netenf_objects::Index;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::{DemotionTarget, Resource, Stored};
use netenf_proposals::protection::Scope;
use netenf_workflow::{self as workflow, Level, NamespacePlan, Plan, StoreView as _};

use super::namespace_set::Outcomes;
use crate::error::CommandError;
use crate::session::Session;

/// Demotes the `selected` policies to `target`, or by one step. `namespace` is set if they are all of it.
pub fn demote(
    session: &Session,
    selected: &[&Stored],
    namespace: Option<&str>,
    target: Option<DemotionTarget>,
) -> Result<Plan, CommandError> {
    session.accept_older_agent();
    let target = if namespace.is_some() { target_of_whole(selected, target) } else { target };
    workflow::demote(session, selected, target)
}

/// Demotes all policies of each namespace. One that is in monitor mode as wanted gets an empty plan.
pub fn demote_each(
    session: &Session,
    namespaces: &[String],
    target: Option<DemotionTarget>,
) -> Result<Outcomes, CommandError> {
    session.accept_older_agent();
    let target = target_of_whole(&stored_in(session, namespaces), target);
    let (done, pending): (Vec<&String>, Vec<&String>) = namespaces.iter().partition(|name| {
        let mode = session.objects_in(name).filter_map(Resource::mode).max();
        target == Some(DemotionTarget::Monitor) && mode == Some(Mode::Monitor)
    });

    let groups: Vec<Vec<_>> =
        pending.iter().map(|name| session.stored_in(name).iter().collect()).collect();
    let groups: Vec<_> = groups.iter().map(Vec::as_slice).collect();
    let plans = pending.into_iter().zip(workflow::demote_each(session, &groups, target)?);
    let plans = plans.chain(done.into_iter().map(|name| (name, Ok(Plan::default()))));
    Ok(plans.map(|(name, plan)| (name.clone(), plan.map(Into::into))).collect())
}

/// The proposals and policies of these namespaces.
pub fn stored_in<'a>(session: &'a Session, namespaces: &[String]) -> Vec<&'a Stored> {
    namespaces.iter().flat_map(|name| session.stored_in(name)).collect()
}

/// The target for whole namespaces. One step back for each policy would turn those that monitor into
/// proposals.
fn target_of_whole(selected: &[&Stored], target: Option<DemotionTarget>) -> Option<DemotionTarget> {
    let protects = selected.iter().any(|stored| stored.object.mode() == Some(Mode::Protect));
    target.or(protects.then_some(DemotionTarget::Monitor))
}

/// Whether a default-deny would block the pods if their policy became a proposal now, or a boundary
/// would miss them. A deleted policy loses its rules at once; in monitor mode it waits for the others.
pub fn needs_monitor_mode_first(session: &Session, selected: &[&Stored]) -> bool {
    let is_closed = |policy: &Resource| {
        let protection = session.protection(&policy.key().namespace);
        let has_boundary =
            policy.direction().is_some_and(|side| protection.scope(side) == Scope::Namespace);
        is_in_force(policy) && (protection.closes_new_pods() || has_boundary)
    };
    session.is_cluster() && selected.iter().any(|stored| is_closed(&stored.object))
}

/// Reports which pods of the `demoted` policies stay isolated, and which others are open now. Call it
/// after the write, since reading the objects takes time and may be forbidden.
pub fn report_side_effects(
    session: &Session,
    demoted: &[&Stored],
    read_index: impl FnOnce() -> Result<Index, CommandError>,
) {
    let policies: Vec<_> = demoted.iter().map(|stored| &stored.object).collect();
    if !policies.iter().copied().any(is_in_force) {
        return;
    }

    match read_index() {
        Ok(index) => {
            session.report(workflow::isolation_warnings(session, policies.iter().copied(), &index));
            session.report(workflow::opening_warnings(session, &policies, &index));
        }
        Err(error) => {
            let cause = error.as_advice();
            let text = advice!["cannot check whether other policies isolate these pods: ", cause];
            session.report([Level::Warning.message(text)]);
        }
    }
}

/// Stops enforcing the `selected` policies, and changes no spec. Without `objects`, it takes those of
/// the cluster, or those that a folder remembers.
pub fn suspend(
    session: &Session,
    selected: &[&Stored],
    objects: Option<&Index>,
) -> Result<Plan, CommandError> {
    session.accept_older_agent();
    if objects.is_none() && session.is_cluster() {
        let index = session.index(&StateArgs::default())?;
        return Ok(workflow::suspend(session, selected, &index)?);
    }

    Ok(workflow::suspend(session, selected, session.index_or_known(objects)?)?)
}

/// The same for all policies of each namespace.
pub fn suspend_each(
    session: &Session,
    namespaces: &[String],
    objects: Option<&Index>,
) -> Result<Outcomes, CommandError> {
    let index = session.index_or_known(objects)?;
    let outcomes = namespaces.iter().map(|name| {
        let all: Vec<_> = session.stored_in(name).iter().collect();
        (name.clone(), suspend(session, &all, Some(index)).map(Into::into))
    });
    Ok(outcomes.collect())
}

/// Ends the suspension of the `selected` policies, and reports what they will block.
pub fn resume(
    session: &Session,
    selected: &[&Stored],
    read_traffic: impl FnOnce() -> Result<RecordedTraffic, CommandError>,
) -> Result<Plan, CommandError> {
    let plan = workflow::resume(selected)?;
    report_resumed(session, plan.objects(), read_traffic);
    Ok(plan)
}

/// The same for all policies of each namespace. One without a suspension gets an empty plan.
pub fn resume_each(
    session: &Session,
    namespaces: &[String],
    read_traffic: impl FnOnce() -> Result<RecordedTraffic, CommandError>,
) -> Outcomes {
    let resume = |namespace: &str| {
        let all: Vec<_> = session.stored_in(namespace).iter().collect();
        if !all.is_empty() && all.iter().all(|stored| stored.object.suspension().is_none()) {
            return Ok(NamespacePlan::default());
        }
        Ok(workflow::resume(&all)?.into())
    };
    let outcomes: Outcomes = namespaces.iter().map(|name| (name.clone(), resume(name))).collect();

    let resumed = outcomes.values().flatten().flat_map(|outcome| outcome.plan.objects());
    report_resumed(session, resumed, read_traffic);
    outcomes
}

fn report_resumed<'a>(
    session: &Session,
    resumed: impl Iterator<Item = &'a Resource>,
    read_traffic: impl FnOnce() -> Result<RecordedTraffic, CommandError>,
) {
    let protecting: Vec<_> = resumed.filter(|policy| is_in_force(policy)).collect();
    if !protecting.is_empty() {
        session.report_preflight(&protecting, read_traffic().as_ref());
    }
}

fn is_in_force(policy: &Resource) -> bool {
    policy.mode_in_force() == Some(Mode::Protect)
}
