//! Runs the step that a command of the review asks for.

use netenf_api::Mode;
use netenf_proposals::lifecycle::Stored;
use netenf_tui::{Command, Request};
use netenf_workflow::{
    AcknowledgeRequest, NamespacePlan, NamespaceStep, PromoteRequest, StoreView as _,
};
use netenf_workspace::Session;
use netenf_workspace::step::{
    self, Allowance, Confirmation, Connections, Outcomes, Promotion, Targets,
};

use crate::error::CommandError;
use crate::wiring::{StateArgs, refusal};

/// The changes of a command, and the seconds to wait between its dry run and its change.
pub(super) fn plan(
    session: &Session,
    command: &Command,
) -> Result<(NamespacePlan, i64), CommandError> {
    let objects = &StateArgs::default();
    let ids = command.connection_ids();
    let selected: Vec<&Stored> =
        command.objects.iter().filter_map(|object| session.find(&object.key())).collect();
    let targets = Targets::objects(selected.iter().map(|stored| stored.object.key()));

    let plan = match command.request() {
        Request::Step(step, request) => {
            return plan_step(session, command.namespace().unwrap_or_default(), step, request);
        }
        Request::Promote(mode, request) => {
            let promotion = Promotion::new(targets, objects, request);
            let outcomes = match mode {
                Mode::Monitor => step::monitor(session, &promotion)?,
                Mode::Protect => step::protect(session, &promotion)?,
            };
            return Ok((join(outcomes)?, 0));
        }
        Request::Demote(to) => {
            let namespaces = targets.with_policies(session, || session.index_or_known(None))?;
            join(step::demote(session, &targets.in_each(&namespaces), to))?.plan
        }
        Request::Rollback => netenf_workflow::rollback(session, &selected, None)?,
        Request::Allow(by) => {
            let connections = Connections::Ids(&ids);
            step::allow(
                session,
                &Allowance { connections, by, namespace: None, reason: None, objects },
            )?
        }
        Request::Acknowledge(reason) => {
            let request = AcknowledgeRequest {
                connections: Some(&ids),
                reason: Some(reason),
                ..AcknowledgeRequest::default()
            };
            step::acknowledge(session, &request, objects)?
        }
        Request::Block(reason) => step::block(session, &ids, reason, objects)?,
    };
    Ok((plan.into(), 0))
}

fn plan_step(
    session: &Session,
    namespace: &str,
    step: NamespaceStep,
    request: PromoteRequest,
) -> Result<(NamespacePlan, i64), CommandError> {
    let objects = &StateArgs::default();
    let promotion = Promotion::new(namespace, objects, request);
    let targets = &promotion.targets;

    let outcomes = match step {
        NamespaceStep::Monitor => step::monitor(session, &promotion)?,
        NamespaceStep::Protect => step::protect(session, &promotion)?,
        NamespaceStep::Confirm => {
            // The review waits between its last dry run and the change.
            let wait = if session.is_dry_run() { None } else { Some(0) };
            let requirements = &promotion.request.requirements;
            let Confirmation { outcome, wait } =
                step::only(step::confirm(session, targets, requirements, wait)?)?;
            return Ok((outcome, wait));
        }
        NamespaceStep::Suspend => step::suspend(session, &[targets.in_namespace(namespace)], None),
        NamespaceStep::Resume => step::resume(session, &promotion)?,
    };
    Ok((step::only(outcomes)?, 0))
}

/// One outcome for the objects of several namespaces. A dialog makes all of its changes, or none.
fn join(outcomes: Outcomes) -> Result<NamespacePlan, CommandError> {
    let outcomes = outcomes.into_values().collect::<Result<Vec<_>, _>>()?;
    let mut joined = refusal::merge(&outcomes);
    if joined.is_refused() {
        return Ok(joined);
    }

    for NamespacePlan { plan, .. } in outcomes {
        joined.plan.notes.extend(plan.notes);
        joined.plan.warnings.extend(plan.warnings);
        joined.plan.operations.extend(plan.operations);
        joined.plan.revisions.extend(plan.revisions);
        joined.plan.results.extend(plan.results);
        joined.plan.effects.extend(plan.effects);
        joined.plan.follow_ups.extend(plan.follow_ups);
    }
    Ok(joined)
}
