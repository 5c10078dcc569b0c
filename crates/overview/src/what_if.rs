//! What a change of policies would deny of the recorded traffic.

use std::sync::Arc;

use netenf_analysis::monitor::{EdgeVerdict, Monitor};
use netenf_learn::proposal::ObservedEdge;
use netenf_objects::Index;
use netenf_policy::{DecisionReason, Policy};

use crate::rule;

/// Why the policies in force do not allow a recorded connection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Denial {
    /// Whether that is certain. Otherwise it depends on something that is not known.
    pub is_certain: bool,
    /// The policy and the rule, in words.
    pub reason: String,
}

/// For each of `edges`, why `policies` do not allow it; `None` if they do.
pub fn denials(
    index: &Index,
    policies: &[Arc<Policy>],
    edges: &[ObservedEdge],
) -> Vec<Option<Denial>> {
    let monitor = Monitor::of_policies(policies.iter().cloned());
    monitor.verdicts(index, &edges.iter().collect::<Vec<_>>()).iter().map(denial).collect()
}

fn denial(verdict: &EdgeVerdict<'_>) -> Option<Denial> {
    if let Some(doubt) = &verdict.doubt {
        return Some(Denial { is_certain: false, reason: doubt.to_string() });
    }
    let (direction, side) = verdict.denials().find(|(_, side)| !side.is_staged)?;
    let reason = match &side.decision.reason {
        DecisionReason::Rule(denying) => {
            format!("{} {} denies it", denying.policy, rule::path(denying, direction))
        }
        reason => format!("{}: {reason}", direction.name()),
    };
    Some(Denial { is_certain: true, reason })
}
