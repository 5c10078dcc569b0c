//! Finds the violations that a full status has cut, by evaluating the recorded connections again.

use netenf_analysis::denied_traffic::find_denied_among;
use netenf_analysis::monitor::{DeniedTraffic, merge_violations, to_violation};
use netenf_analysis::preflight::find_uncovered;
use netenf_api::{Mode, Violation};
use netenf_learn::proposal::ObservedEdge;
use netenf_objects::Index;
use netenf_proposals::connection::{ConnectionKey, End};
use netenf_proposals::lifecycle::Resource;

use crate::default_deny::is_default_deny;

/// The connections among which cut violations are found.
#[derive(Debug, Clone, Copy)]
pub struct CutViolations<'a> {
    /// The cluster's objects.
    pub index: &'a Index,
    /// The connections that passed.
    pub passed: &'a [ObservedEdge],
    /// The attempts that were denied.
    pub denied: &'a [ObservedEdge],
}

impl CutViolations<'_> {
    /// Those of `policy`, the latest first. The other `stored` policies may allow what it lacks.
    pub fn of<'a>(
        self,
        policy: &Resource,
        stored: &(impl Iterator<Item = &'a Resource> + Clone),
    ) -> Vec<Violation> {
        if policy.cut_violations() == 0 {
            return Vec::new();
        }
        let created = policy.metadata().creation_timestamp.as_ref();
        let mut cut = Vec::new();
        for (edges, mode) in [(self.passed, Mode::Monitor), (self.denied, Mode::Protect)] {
            if edges.is_empty() {
                continue;
            }
            let (denied, _) = find_denied_among(stored.clone(), &[policy], self.index, edges);
            for denied in &denied {
                let Some(violation) = unlisted_violation(policy, denied, mode) else { continue };
                // An uncovered connection is a violation too if it was made again after the promotion.
                let is_new = mode == Mode::Monitor
                    && created.is_some_and(|time| violation.last_seen >= *time);
                if find_uncovered(policy.uncovered(), denied)
                    .is_none_or(|item| is_new && !item.accepted)
                {
                    cut.push(violation);
                }
            }
        }
        // A default-deny can store a decision only about what it lists, which stands for the others.
        if is_default_deny(policy) {
            let listed: Vec<_> = policy.listed_violations().map(ConnectionKey::of_denial).collect();
            cut.retain(|violation| {
                let key = ConnectionKey::of_denial(violation);
                violation.action == Mode::Protect
                    && !listed.iter().any(|other| are_alike(&key, other))
            });
        }
        merge_violations(cut)
    }
}

/// The violation of traffic that was seen in this `mode`, unless `policy` lists that violation.
pub(super) fn unlisted_violation(
    policy: &Resource,
    denied: &DeniedTraffic,
    mode: Mode,
) -> Option<Violation> {
    to_violation(denied, mode)
        .filter(|violation| policy.listed_violations().all(|known| known.id != violation.id))
}

/// Whether they are ports of one scan, or outside clients of one port.
fn are_alike(left: &ConnectionKey, right: &ConnectionKey) -> bool {
    let is_outside = |key: &ConnectionKey| matches!(key.client, End::Outside(_) | End::World);
    let are_visitors = left.port == right.port && is_outside(left) && is_outside(right);
    left.server == right.server && (left.client == right.client || are_visitors)
}
