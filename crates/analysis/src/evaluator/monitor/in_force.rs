//! Tells a denial under the current rules of a policy from an earlier one, by its time.

use netenf_api::{Provenance, RuleEvidence, WorkloadNetworkPolicy};
use netenf_learn::Timestamp;
use netenf_learn::proposal::ObservedEdge;
use netenf_objects::time::observation_time;

/// Since when an enforcer has the rules of a policy.
#[derive(Debug, Clone)]
pub(super) enum InForce {
    /// It still has those of an earlier spec, or none.
    NotYet,
    /// Since this time.
    Since(Timestamp),
    /// A person applies the policies of a folder at an unknown time. For each port, that was after
    /// the traffic that its rule was written for.
    After(Vec<(u16, Timestamp)>),
}

impl InForce {
    pub(super) fn of(policy: &WorkloadNetworkPolicy) -> Self {
        // Only an API server counts generations.
        if policy.metadata.generation.is_some() {
            let since = policy.in_force_since();
            return since.as_ref().and_then(observation_time).map_or(Self::NotYet, Self::Since);
        }
        let rules = policy.status.iter().flat_map(|status| &status.rules);
        Self::After(rules.filter_map(written_after).collect())
    }

    /// Whether all connections of the edge are known to be from before the rules.
    pub(super) fn is_after(&self, edge: &ObservedEdge) -> bool {
        let Some(last) = edge.last else { return false };
        match self {
            Self::NotYet => false,
            Self::Since(since) => last < *since,
            Self::After(ports) => {
                ports.iter().any(|&(port, time)| port == edge.port && last < time)
            }
        }
    }
}

fn written_after(rule: &RuleEvidence) -> Option<(u16, Timestamp)> {
    let seen =
        if rule.provenance == Provenance::Manual { &rule.last_seen } else { &rule.first_seen };
    // A stored time has no fraction of a second.
    Some((rule.port?, Timestamp::from_seconds(seen.as_ref()?.0.as_second() + 1)))
}
