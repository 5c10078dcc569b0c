//! Merges learned traffic into the objects of a workload, for a folder and for the agent alike.

use std::collections::BTreeMap;

use netenf_analysis::monitor::record_violations;
use netenf_api::{Violation, WorkloadNetworkPolicy, WorkloadNetworkPolicyProposal};
use netenf_learn::proposal::Proposal;
use netenf_learn::{Limits, Timestamp};
use netenf_proposals::lifecycle::is_leftover;
use netenf_proposals::merge::{merge, merge_uncovered, replace_named_addresses};
use netenf_proposals::render;

use crate::timing::{Successes, is_before_its_rule};

/// What was learned about one workload and direction.
#[derive(Debug, Clone, Copy)]
pub struct Learning<'a> {
    /// What learning proposes; `None` if there are only violations.
    pub learned: Option<&'a Proposal>,
    /// The most entries of an object.
    pub limits: Limits,
    /// The time of the newest observation.
    pub last_observation: Option<Timestamp>,
}

impl Learning<'_> {
    /// The `stored` proposal with the new rules, or a new one; `None` if no proposal learns.
    ///
    /// A `policy` of the same name replaces the proposal that it was promoted from, and no new one
    /// is created beside it. A proposal beside a policy that a user wrote continues to learn.
    pub fn proposal(
        &self,
        stored: Option<&WorkloadNetworkPolicyProposal>,
        policy: Option<&WorkloadNetworkPolicy>,
    ) -> Option<WorkloadNetworkPolicyProposal> {
        let learned = self.learned?;
        match (stored, policy) {
            (None, None) => Some(render::proposal(learned, self.last_observation)),
            (None, Some(_)) => None,
            (Some(stored), Some(policy)) if is_leftover(stored, policy) => None,
            (Some(stored), _) => Some(merge(stored, learned, &self.limits, self.last_observation)),
        }
    }

    /// The part of `learned` that [`Self::policy`] reads: a policy gets no rules from learning.
    pub fn for_policy(learned: Proposal) -> Proposal {
        Proposal { rules: BTreeMap::new(), ..learned }
    }

    /// The `stored` policy with new violations and uncovered items. Its rules belong to the user.
    pub fn policy(
        &self,
        stored: &WorkloadNetworkPolicy,
        mut violations: Vec<Violation>,
        successes: &Successes,
    ) -> WorkloadNetworkPolicy {
        let mut policy = match self.learned {
            Some(learned) => {
                merge_uncovered(stored, learned, &violations, &self.limits, self.last_observation)
            }
            None => stored.clone(),
        };
        violations.retain(|violation| !is_before_its_rule(stored, violation));
        if let Some(status) = &mut policy.status {
            status.acknowledged_violations.retain(|acknowledged| {
                !violations
                    .iter()
                    .any(|new| successes.ends_acknowledgement(stored, acknowledged, new))
            });
        }
        if !violations.is_empty() {
            record_violations(&mut policy, violations);
        }
        if let Some(status) = &mut policy.status
            && status.violations.iter().any(|denial| successes.has_recovered(stored, denial))
        {
            status.violations.retain(|denial| !successes.has_recovered(stored, denial));
            status.active_violation_count =
                i64::try_from(status.violations.len()).unwrap_or(i64::MAX);
        }
        replace_named_addresses(&mut policy);
        policy
    }
}
