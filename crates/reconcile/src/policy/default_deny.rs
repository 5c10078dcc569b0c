//! Keeps the NetworkPolicies of a default-deny in step with the modes of the other policies.
//!
//! A workload that is opened leaves the default-deny before it loses its rules. One that is protected
//! gets its rules before it returns. So no allowed connection fails in between.

use netenf_api::metadata::{
    PART_INFIX, default_deny_of, is_of_boundary, is_of_workload, namespace_policy_of,
};
use netenf_api::{ConditionReason, ConditionType, Mode, WorkloadNetworkPolicy};
use netenf_learn::wording::list_some;
use netenf_objects::translation;
use netenf_policy::Selector;
use netenf_proposals::default_deny::{DefaultDeny, MAX_PARTS, pods_of};
use netenf_proposals::native_policy::{NativePolicy, NativePolicyKind};
use netenf_proposals::protection::Protection;
use netenf_proposals::render;
use netenf_proposals::text::selector_text;

use super::native_policy::write_step;
use super::{DesiredObject, PolicyState, StoredObject, policy_key};
use crate::Step;
use crate::condition::{ConditionStatus, ConditionUpdate};

/// What a policy needs to know about its namespace.
#[derive(Debug, Clone, Copy, Default)]
pub struct Neighbors<'a> {
    /// The native policies that the agent has written for the default-deny and the boundary of the
    /// policy's direction.
    pub parts: &'a [NativePolicy],
    /// The boundary of that direction, with its rules.
    pub boundary: Option<&'a WorkloadNetworkPolicy>,
    /// For a default-deny, and beside a boundary: the policies whose native policy is enforced. They
    /// need no rules.
    pub enforced: &'a [&'a WorkloadNetworkPolicy],
    /// The other policies.
    pub unenforced: &'a [&'a WorkloadNetworkPolicy],
    /// The names of the enforced policies whose native policy [is recent](super::is_recent).
    pub recent: &'a [&'a str],
}

impl<'a> Neighbors<'a> {
    /// The enforced native policies of the default-deny.
    pub(super) fn default_deny_parts(self) -> impl Iterator<Item = &'a NativePolicy> + Clone {
        let enforced = self.parts.iter().filter(|part| !part.is_dry_run());
        enforced.filter(|part| default_deny_of(name_of(part)).is_some())
    }

    /// Whether the default-deny is in force for some of these pods.
    pub(super) fn isolates(self, pods: &Selector) -> bool {
        let mut parts = self.default_deny_parts();
        // On Istio, a further part allows everything for its pods.
        let is_opened = parts.clone().any(|part| {
            part.kind == NativePolicyKind::AuthorizationPolicy && selected_pods(part) == *pods
        });
        !is_opened && parts.any(|part| selected_pods(part).overlaps(pods))
    }
}

/// The pods that a native policy selects.
pub(super) fn selected_pods(native: &NativePolicy) -> Selector {
    let field = match native.kind {
        NativePolicyKind::AuthorizationPolicy => "selector",
        _ => "podSelector",
    };
    let written = serde_json::from_value(native.spec[field].clone()).unwrap_or_default();
    translation::selector(&written).0
}

pub(super) fn name_of(native: &NativePolicy) -> &str {
    native.metadata.name.as_deref().unwrap_or_default()
}

impl PolicyState<'_> {
    /// Whether its native policy must stay as it is until those of its neighbors have changed.
    pub(super) fn must_wait(&self) -> bool {
        self.awaits_default_deny() || self.awaits_boundary()
    }

    /// Whether it is in monitor mode, and its native policy is still enforced.
    pub(super) fn is_ending(&self) -> bool {
        self.policy.mode_in_force() == Mode::Monitor && self.is_enforced()
    }

    pub(super) fn is_enforced(&self) -> bool {
        matches!(self.stored(), StoredObject::Own(native) if !native.is_dry_run())
    }

    /// Where the namespace stands, as far as its policies show it.
    pub(super) fn protection(&self) -> Protection<'_> {
        let Neighbors { enforced, unenforced, .. } = self.neighbors;
        let all = enforced.iter().chain(unenforced).copied();
        let others = all.filter(|other| other.metadata.name != self.policy.metadata.name);
        Protection::of_policies(others.chain(self.neighbors.boundary).chain([self.policy]))
    }

    /// Whether the policy must keep its rules in force until the default-deny has left its pods out.
    fn awaits_default_deny(&self) -> bool {
        self.is_ending()
            && is_of_workload(&policy_key(self.policy).name)
            && !self.has_boundary_in_force()
            && pods_of(self.policy)
                .is_some_and(|pods| !pods.is_empty() && self.neighbors.isolates(&pods))
    }

    /// The parts of a default-deny in force, a boundary or an exception; none for any other policy.
    /// Also returns a condition if pods are more open than a person has said.
    pub(super) fn parts(&self) -> (Vec<WorkloadNetworkPolicy>, Option<ConditionUpdate>) {
        if is_of_boundary(&policy_key(self.policy).name) {
            return self.boundary_parts();
        }
        let closing =
            DefaultDeny::of(self.policy).filter(|_| self.policy.mode_in_force() == Mode::Protect);
        let Some(closing) = closing else { return (Vec::new(), None) };

        let mut open = self.protection().opened(closing.direction);
        let unenforced = if self.has_boundary_in_force() { &[] } else { self.neighbors.unenforced };
        let without_rules = unenforced.iter().filter_map(|policy| closing.pods_of_neighbor(policy));
        open.extend(without_rules.filter(|pods| !self.neighbors.isolates(pods)));
        let labels = Selector::widened(&open, &[])
            .into_iter()
            .map(|pods| selector_text(&render::selector(&pods)));
        let wider = format!(
            "it cannot have more NetworkPolicies, so it leaves out all pods with one of these labels: {}",
            list_some(labels, 20)
        );
        let limit = self.part_limit(&wider);
        let message = (closing.excluded(&open, limit) != open).then_some(wider);
        (closing.parts(&open, limit), message.map(open_pods))
    }

    /// The most parts. A quota or a webhook that refuses further ones must not keep a demoted workload
    /// closed. The condition with the message `degraded` remembers the refusal.
    pub(super) fn part_limit(&self, degraded: &str) -> usize {
        let mut conditions = self.policy.status.iter().flat_map(|status| &status.conditions);
        let is_refused = self.refusal.is_some_and(|message| {
            message.contains(PART_INFIX) || message.contains("denied the request")
        }) || conditions.any(|condition| condition.message == degraded);
        if is_refused { 1 } else { MAX_PARTS }
    }

    /// The writes of the further `parts`, which come before that of the `first`, and the deletions,
    /// which come after it.
    pub(super) fn part_steps(
        &self,
        first: &DesiredObject,
        parts: &[WorkloadNetworkPolicy],
    ) -> (Vec<Step>, Vec<Step>) {
        let mode = self.policy.mode_in_force();
        let is_kept = mode == Mode::Protect && !matches!(first, DesiredObject::Object(_));
        let (mut added, mut removed) = (Vec::new(), Vec::new());
        let owner = namespace_policy_of(&policy_key(self.policy).name);
        if owner.is_none() || is_kept {
            return (added, removed);
        }
        let stored = || {
            self.neighbors.parts.iter().filter(|part| namespace_policy_of(name_of(part)) == owner)
        };
        for part in parts.iter().skip(1) {
            let mut desired = self.desired(part);
            if let DesiredObject::Object(object) = &mut desired {
                object.add_extended_rules(&part.spec, self.extended.enforcer);
            }
            let known = stored().find(|known| known.metadata.name == part.metadata.name);
            added.extend(write_step(&desired, self.find(known), mode));
        }
        for known in stored() {
            if parts
                .iter()
                .chain([self.policy])
                .all(|part| part.metadata.name != known.metadata.name)
            {
                removed.extend(write_step(&DesiredObject::Absent, self.find(Some(known)), mode));
            }
        }
        (added, removed)
    }
}

pub(super) fn open_pods(message: String) -> ConditionUpdate {
    ConditionUpdate {
        type_: ConditionType::Degraded,
        status: ConditionStatus::True,
        reason: ConditionReason::OpenPods,
        message,
    }
}
