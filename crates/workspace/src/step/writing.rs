//! Writes the outcomes of a step.

use std::mem;

use netenf_workflow::StoreView as _;

use super::{Outcomes, Targets};
use crate::error::CommandError;
use crate::session::Session;

/// Reports the notes of the outcomes of a step, and writes their changes. On a cluster, a write that
/// fails becomes the outcome of its namespace, and the others continue.
pub fn write(
    session: &Session,
    outcomes: &mut Outcomes,
    targets: &Targets,
) -> Result<(), CommandError> {
    // Each write reads a folder again, so a folder gets all changes together.
    let writes_once = !session.is_cluster() || session.writes_manifests();
    let mut changes = Vec::new();
    let mut revisions = Vec::new();
    let mut is_accepted = false;
    for outcome in outcomes.values_mut() {
        let Ok(accepted) = outcome else { continue };
        is_accepted |= !accepted.is_refused() && !accepted.plan.has_errors();
        let plan = &mut accepted.plan;
        if targets.are_whole() {
            plan.remove_details();
        }
        session.report(plan.notes.iter().chain(&plan.warnings).cloned());

        changes.extend(plan.operations.iter().cloned());
        revisions.append(&mut plan.revisions);
        if !writes_once
            && !changes.is_empty()
            && let Err(error) = session.write(mem::take(&mut changes), mem::take(&mut revisions))
        {
            *outcome = Err(error);
        }
    }

    // An empty write still tidies a folder and completes its manifests, which a refusal must not.
    if writes_once && (is_accepted || !changes.is_empty()) {
        session.write(changes, revisions)?;
    }
    Ok(())
}
