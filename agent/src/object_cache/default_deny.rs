//! The objects that a default-deny and the other policies of its namespace depend on.

use std::collections::BTreeSet;

use netenf_api::metadata::{
    DEFAULT_DENY_EGRESS, DEFAULT_DENY_INGRESS, HOOK_SUFFIX, default_deny_of,
};
use netenf_api::{Mode, WorkloadNetworkPolicy};
use netenf_proposals::default_deny;
use netenf_proposals::native_policy::NativePolicy;
use netenf_proposals::native_policy::NativePolicyKind::NetworkPolicy;

use super::ObjectCache;
use crate::object_key::ObjectKey;

impl ObjectCache {
    /// The outlines of the policies of a namespace.
    pub(crate) fn outlines_in(
        &self,
        namespace: &str,
    ) -> impl Iterator<Item = (&ObjectKey, &WorkloadNetworkPolicy)> {
        let rest = self.policies.range(ObjectKey::new(namespace, "")..);
        rest.take_while(move |(key, _)| key.namespace == namespace)
            .map(|(key, policy)| (key, &policy.outline))
    }

    /// The default-deny for the direction of a policy, with its key.
    fn default_deny_for(&self, policy: &ObjectKey) -> Option<(ObjectKey, &WorkloadNetworkPolicy)> {
        let direction = self.outline(policy)?.spec.direction?;
        let key = ObjectKey::new(&policy.namespace, default_deny::name(direction));
        self.outline(&key).map(|outline| (key, outline))
    }

    /// Whether the default-deny for the direction of a policy is enforced.
    pub(super) fn has_default_deny_in_force(&self, policy: &ObjectKey) -> bool {
        self.default_deny_for(policy).is_some_and(|(_, outline)| outline.in_force_since().is_some())
    }

    /// The NetworkPolicies of the default-deny for the direction of a policy.
    pub(crate) fn default_deny_parts(&self, policy: &ObjectKey) -> Vec<NativePolicy> {
        let Some((owner, _)) = self.default_deny_for(policy) else { return Vec::new() };
        let rest = self.native_policies.range((NetworkPolicy, owner.clone())..).map(|(key, _)| key);
        let near = rest.take_while(|(kind, key)| {
            *kind == NetworkPolicy
                && key.namespace == owner.namespace
                && key.name.starts_with(&owner.name)
        });
        let own = near.filter(|(_, key)| default_deny_of(&key.name).is_some());
        own.filter_map(|(kind, key)| self.native_policy(*kind, key)).collect()
    }

    /// The other keys to reconcile after the objects of `changed` have changed.
    pub(crate) fn dependents(&self, changed: &ObjectKey) -> BTreeSet<ObjectKey> {
        let closing = [DEFAULT_DENY_EGRESS, DEFAULT_DENY_INGRESS]
            .map(|name| ObjectKey::new(&changed.namespace, name));
        let copy = ObjectKey::new(&changed.namespace, format!("{}{HOOK_SUFFIX}", changed.name));
        let mut keys: BTreeSet<_> = closing
            .into_iter()
            .chain([copy])
            .filter(|key| self.policies.contains_key(key))
            .collect();
        if default_deny_of(&changed.name).is_some() {
            let waiting = self.outlines_in(&changed.namespace).filter(|(key, policy)| {
                policy.mode_in_force() == Mode::Monitor
                    && self.native_metadata(NetworkPolicy, key).is_some()
            });
            keys.extend(waiting.map(|(key, _)| key.clone()));
        }
        keys
    }
}
