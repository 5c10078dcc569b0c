//! Native policies with the name of a `WorkloadNetworkPolicy`: written for it, or in conflict with
//! it.
//!
//! The agent writes native policies that their `WorkloadNetworkPolicy` controls. Those of
//! `kubectl netenf export` and `derive` have a label.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use netenf_api::GROUP;
use netenf_api::metadata::{
    APPLICATION_LABEL, COMPANION_SUFFIX, DERIVED_LABEL, EXPORTED_LABEL, MANAGED_LABEL,
    namespace_policy_of,
};
use netenf_policy::{Layer, Namespaces, Policy, PolicyObject};
use serde::Deserialize as _;
use serde_json::Value;

use super::policy::IndexedPolicy;
use super::{Index, Revision, controller};
use crate::object::{Diagnostic, Kind};

/// The message for a native policy that has the name of a `WorkloadNetworkPolicy` and was not
/// written for it.
const CONFLICT: &str = "conflicts with the WorkloadNetworkPolicy of the same name, which does not control it: \
    delete it or rename one of them";

impl Index {
    /// All policies that decide together with `ours`: these, and those of the cluster without the
    /// native policies that were written for one of them. They are as the network plugin evaluates
    /// them, and the policies of applications lack the workloads of `ours`.
    ///
    /// One of `ours` for Istio selects pods of all namespaces if it is in the root namespace.
    pub fn policies_with<'a>(
        &self,
        ours: impl IntoIterator<Item = &'a Arc<Policy>> + Clone,
    ) -> Vec<Arc<Policy>> {
        let (names, beside) = (native_names(ours.clone()), ours.clone());
        let others = self.policies.values().filter(|policy| !is_replaced(policy, &names));
        let others = others.filter_map(|policy| self.adapt_beside(policy, beside.clone()));
        let ours = ours.into_iter().filter_map(|policy| self.adapt(&self.with_mesh_scope(policy)));
        let companions: BTreeSet<_> = names.iter().flat_map(|key| self.companions(*key)).collect();
        let of_plugins = self
            .plugin_policies()
            .iter()
            .filter(|policy| !companions.contains(&policy.object.whole()));
        others
            .chain(ours)
            .chain(of_plugins.cloned().map(|policy| match policy.tier.layer {
                Layer::Network => self.where_enforced(policy),
                // Their translation names the proxies that enforce them.
                Layer::Mesh => policy,
            }))
            .chain(self.undecided_policies())
            .collect()
    }

    /// What may have changed in [`policies_with`](Self::policies_with) since a revision, when it was
    /// called with `before`: each object with its policy, or with `None` if it has none any more.
    ///
    /// Returns `None` if too much changed, so that the caller must read all policies again.
    pub fn policy_changes<'a>(
        &self,
        since: Revision,
        before: impl IntoIterator<Item = &'a Arc<Policy>> + Clone,
        ours: impl IntoIterator<Item = &'a Arc<Policy>> + Clone,
    ) -> Option<BTreeMap<PolicyObject, Option<Arc<Policy>>>> {
        let (names_before, names) = (native_names(before.clone()), native_names(ours.clone()));
        if names_before.symmetric_difference(&names).any(|key| {
            self.companions(*key).next().is_some() || namespace_policy_of(key.1).is_some()
        }) {
            return None;
        }
        // A native policy counts again when the one that it was written for is gone.
        let native = names_before.symmetric_difference(&names).map(|(namespace, name)| {
            PolicyObject::namespaced(Kind::NetworkPolicy.name(), namespace, name)
        });
        let removed = before.into_iter().map(|policy| policy.object.clone());
        let mut changes = BTreeMap::new();
        let has_ours = !names.is_empty() || !names_before.is_empty();
        let applications = self.applications.keys().filter(|_| has_ours);
        for object in self
            .changed_policies
            .since(since)?
            .chain(applications)
            .cloned()
            .chain(native)
            .chain(removed)
        {
            let policy = self.policies.get(&object).filter(|policy| !is_replaced(policy, &names));
            changes
                .insert(object, policy.and_then(|policy| self.adapt_beside(policy, ours.clone())));
        }
        for policy in ours {
            changes.insert(policy.object.clone(), self.adapt(&self.with_mesh_scope(policy)));
        }
        Some(changes)
    }

    /// Reports NetworkPolicies that have the name of one of `ours` and were not written for it.
    /// That one cannot be enforced while such an object exists.
    pub fn conflicts<'a>(
        &self,
        ours: impl IntoIterator<Item = &'a Arc<Policy>>,
    ) -> Vec<Diagnostic> {
        let names = native_names(ours);
        let conflicting = self.policies.iter().filter(|(object, policy)| {
            *object.kind == *Kind::NetworkPolicy.name()
                && !policy.is_written_by_us
                && names.contains(&object.key())
        });
        let diagnostics =
            conflicting.map(|(object, _)| Diagnostic::new(object.to_string(), CONFLICT));
        diagnostics.collect()
    }

    /// The policy with the pods that it selects in this cluster's mesh.
    pub fn with_mesh_scope(&self, policy: &Arc<Policy>) -> Arc<Policy> {
        let mut policy = policy.clone();
        if policy.tier.layer == Layer::Mesh && self.is_istio_root_namespace(policy.object.key().0) {
            Arc::make_mut(&mut policy).subject.namespaces = Namespaces::default();
        }
        policy
    }
}

/// Whether `policy` was written for one of ours that has one of these names.
fn is_replaced(policy: &IndexedPolicy, names: &BTreeSet<(&str, &str)>) -> bool {
    let (namespace, name) = policy.model.object.key();
    policy.is_written_by_us
        && names.contains(&(namespace, namespace_policy_of(name).unwrap_or(name)))
}

/// Namespace and name of those policies that are enforced as NetworkPolicies.
fn native_names<'a>(
    ours: impl IntoIterator<Item = &'a Arc<Policy>>,
) -> BTreeSet<(&'a str, &'a str)> {
    let native = ours.into_iter().filter(|policy| policy.tier.layer == Layer::Network);
    native.map(|policy| policy.object.key()).collect()
}

/// Whether a NetworkPolicy was written for the `WorkloadNetworkPolicy` of its name.
pub(super) fn is_ours(metadata: &ObjectMeta, policy: &Policy) -> bool {
    let has_label = |key| metadata.labels.as_ref().is_some_and(|labels| labels.contains_key(key));
    // The boundary of an application and the derived default-deny belong to no workload.
    let is_derived_for_workload = has_label(DERIVED_LABEL)
        && !has_label(APPLICATION_LABEL)
        && !policy.subject.pods.is_empty();
    is_marked_as_ours(metadata) || is_derived_for_workload
}

/// Whether a native object was written for the `WorkloadNetworkPolicy` of its name.
pub fn is_written_by_us(document: &Value) -> bool {
    document.get("metadata").is_some_and(|metadata| {
        ObjectMeta::deserialize(metadata).is_ok_and(|metadata| is_marked_as_ours(&metadata))
    })
}

/// Whether the `WorkloadNetworkPolicy` of the same name controls the object, or the object has the
/// label of an export, or was restored without its owner.
pub(super) fn is_marked_as_ours(metadata: &ObjectMeta) -> bool {
    let is_controlled = controller(metadata).is_some_and(|owner| {
        owner.api_version.split('/').next() == Some(GROUP)
            && owner.kind == "WorkloadNetworkPolicy"
            && metadata.name.as_ref().is_some_and(|name| {
                matches!(name.strip_prefix(&owner.name), Some("" | COMPANION_SUFFIX))
                    || namespace_policy_of(name) == Some(&owner.name)
            })
    });
    let labels = metadata.labels.as_ref();
    is_controlled
        || labels.is_some_and(|labels| {
            labels.contains_key(EXPORTED_LABEL)
                || (labels.contains_key(MANAGED_LABEL) && controller(metadata).is_none())
        })
}

#[cfg(test)]
mod tests;
