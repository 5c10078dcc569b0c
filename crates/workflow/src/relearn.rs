//! Deletes proposals, so that learning starts again.

use netenf_proposals::lifecycle::Stored;

use crate::plan::Plan;

/// Deletes the proposals with their evidence.
pub fn relearn(proposals: &[&Stored]) -> Plan {
    let mut plan = Plan::default();
    for stored in proposals {
        plan.operations.push(stored.delete());
        plan.add_result(stored.object.key(), "deleted");
    }
    plan
}
