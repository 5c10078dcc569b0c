//! Decides what the agent's controllers write, as a list of steps, without I/O.
//!
//! ```text
//! objects as read, time -> reconcile_policy, reconcile_proposal, … -> steps -> API server
//! ```
//!
//! The caller executes the steps in order and stops at the first one that the API server refuses.
//! Each write names the UID and resourceVersion that were read: if the object changed in between,
//! the API server refuses the write and the object is reconciled again. A creation never replaces
//! an existing object, and foreign objects are never changed. An interrupted plan needs no
//! recovery, because the next one starts from what is stored.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use netenf_api::{AcknowledgedViolation, Backend, ConditionReason, ConditionType};

use netenf_proposals::lifecycle::{Resource, ResourceKey};
use netenf_proposals::native_policy::NativePolicy;

mod acknowledgement;
mod application;
mod blocked;
mod condition;
mod cut_violation;
mod decisions;
mod effect;
mod event;
mod hook_copy;
mod learned;
mod order;
mod policy;
mod proposal;
mod resolved_violation;
mod revert;
#[cfg(test)]
mod sample;
mod scheduling_gate;
mod stale;

use condition::{ConditionStatus, ConditionUpdate};

pub use acknowledgement::reconcile_acknowledgements;
pub use application::Applications;
pub use blocked::{BlockedConnection, DroppedConnection, blocked_connections, dropped_connections};
pub use cut_violation::{has_room_for_cut_violations, restore_cut_violations};
pub use decisions::reconcile_decisions;
pub use event::{Event, EventKind};
pub use hook_copy::reconcile_hook_copy;
pub use learned::{LearnedChange, LearnedInput, are_repeats, reconcile_learned};
pub use netenf_workflow::{ConnectionKey, Learning, Successes};
pub use order::{NamedObjects, Surroundings, next_steps};
pub use policy::{
    ExtendedState, Neighbors, NodeVersions, PolicyState, is_recent, reconcile_policy,
};
pub use proposal::{ProposalState, reconcile_proposal};
pub use resolved_violation::{
    ViolationState, clear_allowed_violations, has_violations, names_of_successors, without_answered,
};
pub use revert::{end_of_overlap, is_trial_due};
pub use scheduling_gate::may_schedule;
pub use stale::reconcile_api_server;

/// An object that the agent writes.
#[derive(Debug, Clone, PartialEq)]
pub enum ManagedObject {
    /// A proposal or a policy.
    CustomResource(Resource),
    /// The native policy of a policy.
    Native(Box<NativePolicy>),
}

/// Violations of one policy that were acknowledged.
#[derive(Debug, Clone, PartialEq)]
pub struct AcknowledgementExport {
    /// The policy.
    pub policy: ResourceKey,
    /// The backend of the policy.
    pub backend: Backend,
    /// The violations.
    pub acknowledged: Vec<AcknowledgedViolation>,
}

/// One step of a plan. An object without a resourceVersion was written by an earlier step, and has
/// the version that this write returned.
#[derive(Debug, Clone, PartialEq)]
pub enum Step {
    /// Creates the object without its status; fails if the name is taken.
    Create(ManagedObject),
    /// Replaces the object, except its status.
    Replace(ManagedObject),
    /// Replaces the status of the object.
    ReplaceStatus(Resource),
    /// Deletes the object if it did not change since it was read.
    Delete(ManagedObject),
    /// Exports the acknowledgements as telemetry, after they were stored.
    ExportAcknowledgements(AcknowledgementExport),
    /// Publishes a Kubernetes Event.
    Event(Event),
}

impl Step {
    fn event(about: ResourceKey, reason: ConditionReason, message: &str) -> Self {
        Self::Event(Event::new(about, reason, message))
    }
}

/// The Event for an object that this version cannot read. Nothing else is done for objects of its
/// name, except for the condition of [`unreadable_conditions`].
pub fn report_unreadable(about: ResourceKey, message: &str) -> Step {
    Step::event(about, ConditionReason::Unreadable, &describe_unreadable(message))
}

/// The conditions of an object that this version cannot read, with Ready among them; `None` if they
/// are set already.
pub fn unreadable_conditions(
    known: &[Condition],
    message: &str,
    generation: Option<i64>,
    now: &Time,
) -> Option<Vec<Condition>> {
    let update = ConditionUpdate {
        type_: ConditionType::Ready,
        status: ConditionStatus::False,
        reason: ConditionReason::Unreadable,
        message: describe_unreadable(message),
    };
    let conditions = condition::set(known, &[update], generation, now);
    (conditions != known).then_some(conditions)
}

fn describe_unreadable(message: &str) -> String {
    format!(
        "this version of the agent cannot read the object ({message}); upgrade the agent or fix the object"
    )
}

#[cfg(test)]
mod tests;
