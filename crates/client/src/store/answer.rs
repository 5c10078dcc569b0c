//! Finds out whether the agent has acted on a change.

use netenf_api::metadata::{DECISIONS_ANNOTATION, REVERT_AFTER_ANNOTATION, REVERT_AT_ANNOTATION};
use netenf_api::{ConditionReason, ConditionType, Mode};
use netenf_proposals::lifecycle::is_leftover;
use netenf_store::{Resource, ResourceKey, ResourceKind};

use super::ClusterStore;
use crate::error::ClientError;
use crate::resource;

/// What became of a changed object.
#[derive(Debug, Clone, PartialEq)]
pub enum Answer {
    /// The agent has not acted on all of the change yet.
    Pending,
    /// The status of the object describes the change.
    Done(Resource),
    /// The agent has acted, but the status lacks decisions of the change.
    Rejected,
    /// Somebody deleted the object.
    Deleted,
}

// === impl ClusterStore ===

impl ClusterStore {
    /// Reads the agent's answer to the last change of an object.
    pub fn answer(&self, key: &ResourceKey) -> Result<Answer, ClientError> {
        let read = |key: &ResourceKey| -> Result<Option<Resource>, ClientError> {
            let document = resource::get(&self.connection, key)?;
            Ok(document.and_then(|document| serde_json::from_value(document).ok()))
        };
        let proposal = read(&key.with_kind(ResourceKind::Proposal))?;
        let Some(object) = read(key)? else { return Ok(Answer::Deleted) };
        if is_pending(&object, proposal.as_ref()) {
            return Ok(Answer::Pending);
        }
        let is_rejected = self.sent().get(key).is_some_and(|sent| sent.are_missing_in(&object));
        Ok(if is_rejected { Answer::Rejected } else { Answer::Done(object) })
    }
}

fn is_pending(object: &Resource, proposal: Option<&Resource>) -> bool {
    let has = |annotation| object.annotation(annotation).is_some();
    has(DECISIONS_ANNOTATION)
        || object.as_policy().is_some_and(|policy| {
            let observed = policy.status.as_ref().and_then(|status| status.observed_generation);
            let is_suspended = object
                .condition(ConditionType::Enforced.as_str())
                .is_some_and(|enforced| enforced.reason == ConditionReason::Suspended.as_str());
            observed < policy.metadata.generation
                || is_suspended != policy.suspension().is_some()
                || (policy.spec.mode == Mode::Protect
                    && has(REVERT_AFTER_ANNOTATION)
                    && !has(REVERT_AT_ANNOTATION))
                || proposal
                    .and_then(Resource::as_proposal)
                    .is_some_and(|it| is_leftover(it, policy))
        })
}
