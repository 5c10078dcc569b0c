//! Runs the step that a command of the review asks for.

use netenf_proposals::lifecycle::Stored;
use netenf_tui::{Command, Request};
use netenf_workflow::{
    AcknowledgeRequest, NamespacePlan, NamespaceStep, PromoteRequest, StoreView as _,
};
use netenf_workspace::Session;
use netenf_workspace::step::{self, Allowance, Confirmation, Connections, Promotion};

use crate::error::CommandError;
use crate::wiring::StateArgs;

/// The changes of a command, and the seconds to wait between its dry run and its change.
pub(super) fn plan(
    session: &Session,
    command: &Command,
) -> Result<(NamespacePlan, i64), CommandError> {
    let objects = &StateArgs::default();
    let ids = command.connection_ids();
    let selected: Vec<&Stored> =
        command.objects.iter().filter_map(|object| session.find(&object.key())).collect();

    let plan = match command.request() {
        Request::Step(step, request) => {
            return plan_step(session, command.namespace().unwrap_or_default(), step, request);
        }
        Request::Promote(request) => {
            let read_traffic = || session.expected_traffic(objects);
            netenf_workflow::promote(session, &selected, &request, read_traffic)?
        }
        Request::Demote(target) => step::demote(session, &selected, None, target)?,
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
    let all: Vec<&Stored> =
        session.objects_in(namespace).filter_map(|object| session.find(&object.key())).collect();

    let outcome = match step {
        NamespaceStep::Monitor => step::monitor(session, &promotion)?,
        NamespaceStep::Protect => step::protect(session, &promotion)?,
        NamespaceStep::Confirm => {
            // The review waits between its last dry run and the change.
            let wait = if session.is_dry_run() { None } else { Some(0) };
            let Confirmation { mut outcome, doubts, wait } =
                step::confirm(session, namespace, wait)?;
            outcome.plan.warnings.extend(doubts);
            return Ok((outcome, wait));
        }
        NamespaceStep::Suspend => step::suspend(session, &all, None)?.into(),
        NamespaceStep::Resume => {
            step::resume(session, &all, || session.expected_traffic(objects))?.into()
        }
    };
    Ok((outcome, 0))
}
