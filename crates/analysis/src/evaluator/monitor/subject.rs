//! Keeps the violations of different workloads apart when one policy selects them all.

use netenf_api::{TargetRef, Violation};
use netenf_learn::name::policy_name;
use netenf_proposals::lifecycle::peer::is_target;
use netenf_proposals::render;

use super::DeniedTraffic;
use super::violation::violation_id;
use crate::migrate::SharedIds;

/// The workloads whose violations have IDs without the workload's name.
#[derive(Debug, Clone, Default)]
pub(super) struct Subjects {
    /// The workload that the policy is for.
    target: Option<TargetRef>,
    shared: SharedIds,
}

impl Subjects {
    pub(super) fn new<'a>(
        target: Option<&TargetRef>,
        violations: impl IntoIterator<Item = &'a Violation>,
    ) -> Self {
        Self { target: target.cloned(), shared: SharedIds::new(target, violations) }
    }

    /// Whether the ID of `denied`, which does not depend on its workload yet, has to.
    pub(super) fn needs_own_id(&self, denied: &DeniedTraffic) -> bool {
        let subject = render::peer(denied.subject());
        if let Some(owner) = self.shared.owner(|| violation_id(denied)) {
            return (&owner.kind, &owner.name) != (&subject.kind, &subject.name);
        }

        match &self.target {
            Some(target) => !is_target(target, &subject),
            // A policy from a hand-written file may show its workload only in its name.
            None => denied.subject().workload().is_none_or(|workload| {
                let direction = render::learned_direction(denied.direction);
                policy_name(&workload, direction) != denied.policy.1
            }),
        }
    }
}
