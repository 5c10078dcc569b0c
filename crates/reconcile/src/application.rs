//! Keeps the workloads with policies in protect mode out of the policies of their application.

use netenf_objects::Index;
use netenf_policy::PolicyObject;
use netenf_proposals::native_policy::{NativePolicy, NativePolicyKind};

use crate::{ManagedObject, Step};

/// The step that updates the NetworkPolicy of an application, if there is one of this name.
///
/// A workload leaves once its own NetworkPolicy exists. It returns as soon as that one is among the
/// `ending` names, so that it is never without a policy for long.
pub fn reconcile_application(
    index: &Index,
    (namespace, name): (&str, &str),
    ending: &[String],
) -> Option<Step> {
    let kind = NativePolicyKind::NetworkPolicy;
    let promoted = index
        .promoted_policies(namespace)
        .filter(|policy| !ending.iter().any(|name| **name == *policy.object.name));
    let updated = index.updated_application_policy(
        &PolicyObject::namespaced(kind.as_str(), namespace, name),
        promoted,
    )?;
    let spec = serde_json::to_value(updated.spec).ok()?;
    Some(Step::Replace(ManagedObject::Native(Box::new(NativePolicy {
        kind,
        metadata: updated.metadata,
        spec,
    }))))
}
