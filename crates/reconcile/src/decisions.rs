//! Moves the decisions that a client stored in an annotation to the status.

use netenf_api::ConditionReason;
use netenf_api::metadata::DECISIONS_ANNOTATION;
use netenf_proposals::lifecycle::{Decisions, Resource};

use crate::{AcknowledgementExport, ManagedObject, Step};

/// Writes the decisions to the status, exports new acknowledgements, and removes the annotation.
///
/// `refusal` is the API server's message if it refused the last write. Decisions that it does not
/// store are dropped with an Event, so that they do not block the object.
pub fn reconcile_decisions(stored: &Resource, refusal: Option<&str>) -> Vec<Step> {
    let mut object = stored.clone();
    let Some(decisions) = Decisions::take(&mut object) else { return Vec::new() };
    let refusal = refusal.filter(|text| text.contains("status.") || text.contains("too large"));
    let decisions = match (decisions, refusal) {
        (Ok(decisions), None) => decisions,
        (Ok(_), Some(refusal)) => return reject(object, refusal),
        (Err(error), _) => return reject(object, &error.to_string()),
    };
    decisions.apply(&mut object);
    let mut steps = vec![Step::ReplaceStatus(object.clone())];
    steps.extend(export(stored, &object));
    if !decisions.removed().is_empty() {
        let message =
            format!("cleared at the request of a user: {}", decisions.removed().join(", "));
        steps.push(Step::event(object.key(), ConditionReason::ViolationsCleared, &message));
    }
    // It has the version that writing the status returns.
    object.metadata_mut().resource_version = None;
    steps.push(Step::Replace(ManagedObject::CustomResource(object)));
    steps
}

fn reject(object: Resource, cause: &str) -> Vec<Step> {
    let message = format!("removed the invalid annotation {DECISIONS_ANNOTATION}: {cause}");
    let event = Step::event(object.key(), ConditionReason::Refused, &message);
    vec![Step::Replace(ManagedObject::CustomResource(object)), event]
}

fn export(before: &Resource, after: &Resource) -> Option<Step> {
    let is_known = |id: &str| before.acknowledged().iter().any(|known| known.violation.id == id);
    let mut acknowledged = after.acknowledged().to_vec();
    acknowledged.retain(|entry| !is_known(&entry.violation.id));
    let export =
        AcknowledgementExport { policy: after.key(), backend: after.backend(), acknowledged };
    (!export.acknowledged.is_empty()).then_some(Step::ExportAcknowledgements(export))
}

#[cfg(test)]
mod tests;
