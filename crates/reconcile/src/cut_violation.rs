//! Fills a status from the table of connections when it has room again.
//!
//! Otherwise a policy would look clean once its 100 listed violations are decided.

use netenf_analysis::monitor::merge_violations;
use netenf_analysis::recorded_traffic::SavedTable;
use netenf_api::WorkloadNetworkPolicy;
use netenf_api::violation::MAX_VIOLATIONS;
use netenf_objects::Index;

use netenf_proposals::lifecycle::Resource;
use netenf_workflow::CutViolations;

use crate::Step;
use crate::resolved_violation::{Allowed, is_before_own_rule};

/// Whether the status has cut violations, and can list some of them now.
pub fn has_room_for_cut_violations(policy: &WorkloadNetworkPolicy) -> bool {
    let Some(status) = &policy.status else { return false };
    // An acknowledgement that was cut too would come back as a violation.
    let has_all_decisions = status.acknowledged_violations_truncated.unwrap_or_default() == 0;
    status.violations_truncated > Some(0)
        && status.violations.len() < MAX_VIOLATIONS
        && has_all_decisions
}

/// Lists the cut violations that are still denied and undecided, and counts the others anew.
///
/// `table` must have every connection that the status has counted. `neighbors` are the policies of
/// the namespace.
pub fn restore_cut_violations(
    policy: &WorkloadNetworkPolicy,
    neighbors: &[Resource],
    table: &SavedTable,
    index: &Index,
) -> Vec<Step> {
    if !has_room_for_cut_violations(policy) {
        return Vec::new();
    }
    let object = Resource::from(policy.clone());
    let passed: Vec<_> = table.passed().cloned().collect();
    let denied: Vec<_> = table.denied().cloned().collect();
    let mut cut =
        CutViolations { index, passed: &passed, denied: &denied }.of(&object, &neighbors.iter());

    // What `clear_allowed_violations` would remove again must stay out, or the two would never stop.
    let allowed = Allowed::new(policy, index);
    cut.retain(|violation| {
        let find = |name: &str| {
            let mut policies = neighbors.iter().filter_map(Resource::as_policy);
            let found = policies.find(|other| other.metadata.name.as_deref() == Some(name));
            found.filter(|_| policy.spec.target_ref.is_none())
        };
        !is_before_own_rule(policy, find, violation) && !allowed.contains(violation)
    });
    let created = policy.metadata.creation_timestamp.as_ref().map_or(0, |time| time.0.as_second());
    let has_gap = table.gaps().iter().any(|gap| gap.ends_after(created));
    let missing = if !has_gap && CutViolations::can_find_all(&object) {
        cut.len()
    } else {
        cut.len().max(object.cut_violations())
    };

    let mut restored = policy.clone();
    let status = restored.status.get_or_insert_default();
    cut.truncate(MAX_VIOLATIONS - status.violations.len());
    status.violations_truncated = i64::try_from(missing - cut.len()).ok().filter(|rest| *rest > 0);
    cut.append(&mut status.violations);
    status.violations = merge_violations(cut);
    status.active_violation_count = i64::try_from(status.violations.len()).unwrap_or(i64::MAX);
    if restored.status == policy.status {
        return Vec::new();
    }
    vec![Step::ReplaceStatus(restored.into())]
}
