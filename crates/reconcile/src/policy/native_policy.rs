//! Decides which write brings a policy's native policy to the desired state.

use std::collections::BTreeSet;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use netenf_api::{Mode, metadata};
use netenf_proposals::lifecycle::ResourceKind;

use super::{DesiredObject, StoredObject};
use crate::{ManagedObject, Step};
use netenf_api::metadata::FIELD_MANAGER;
use netenf_proposals::native_policy::NativePolicy;

/// The write that is needed, if any.
pub(super) fn write_step(
    desired: &DesiredObject,
    stored: StoredObject<'_>,
    mode: Mode,
) -> Option<Step> {
    match (desired, stored) {
        (DesiredObject::Object(object), StoredObject::Absent) => {
            Some(Step::Create(ManagedObject::Native(object.clone())))
        }
        // It is reconciled again when it is deleted.
        (_, StoredObject::Own(own)) if own.metadata.deletion_timestamp.is_some() => None,
        (
            DesiredObject::Object(object) | DesiredObject::Eased { object, .. },
            StoredObject::Own(own),
        ) => replaced(own, object),
        (DesiredObject::Absent, StoredObject::Own(own)) => Some(deleted(own)),
        // The stored object stays, unless the policy is in monitor mode and must not block. A dry
        // run is left over from monitor mode, and Istio may enforce it.
        (
            DesiredObject::KeepStored { .. } | DesiredObject::OtherBackend,
            StoredObject::Own(own),
        ) => (mode == Mode::Monitor || own.is_dry_run()).then(|| deleted(own)),
        (_, StoredObject::Absent | StoredObject::Foreign) => None,
    }
}

/// Whether the agent wrote the object, and nothing but a policy controls it. A restore from a backup
/// removes owner references, or leaves them with the UID of the deleted policy.
pub(super) fn is_restored(native: &NativePolicy) -> bool {
    let ObjectMeta { labels, owner_references, deletion_timestamp, .. } = &native.metadata;
    let mut controllers =
        owner_references.iter().flatten().filter(|owner| owner.controller == Some(true));
    labels.as_ref().is_some_and(|labels| labels.contains_key(metadata::MANAGED_LABEL))
        && deletion_timestamp.is_none()
        && controllers.all(|owner| owner.kind == ResourceKind::Policy.as_str())
}

fn deleted(own: &NativePolicy) -> Step {
    Step::Delete(ManagedObject::Native(Box::new(own.clone())))
}

/// Whether `written` changes more than labels of `stored`.
pub(super) fn is_drift(stored: &NativePolicy, written: &NativePolicy) -> bool {
    stored.kind.normalize_spec(stored.spec.clone()) != written.spec
        || stored.metadata.annotations != written.metadata.annotations
        || stored.metadata.owner_references != written.metadata.owner_references
}

/// Replaces the whole object if it differs.
///
/// Server-side apply would keep what others added to a map, such as a label in an Istio selector or
/// a dry-run annotation.
fn replaced(stored: &NativePolicy, desired: &NativePolicy) -> Option<Step> {
    let object = NativePolicy {
        kind: desired.kind,
        metadata: metadata(stored, &desired.metadata),
        spec: desired.spec.clone(),
    };
    let has_labels = stored.metadata.labels == object.metadata.labels;
    let is_change = !has_labels || is_drift(stored, &object);
    is_change.then(|| Step::Replace(ManagedObject::Native(Box::new(object))))
}

/// The desired metadata, together with labels and annotations that others added. They do not change
/// what is enforced, and the tools that own them would add them again.
fn metadata(stored: &NativePolicy, desired: &ObjectMeta) -> ObjectMeta {
    let mut metadata = stored.metadata.clone();
    let own = own_labels(stored);
    let mut labels = metadata.labels.take().unwrap_or_default();
    labels.retain(|label, _| !own.contains(label.as_str()));
    labels.extend(desired.labels.clone().unwrap_or_default());
    metadata.labels = (!labels.is_empty()).then_some(labels);
    let mut annotations = metadata.annotations.take().unwrap_or_default();
    annotations.remove(metadata::ISTIO_DRY_RUN_ANNOTATION);
    annotations.remove(metadata::EXTENDED_RULES_ANNOTATION);
    annotations.extend(desired.annotations.clone().unwrap_or_default());
    metadata.annotations = (!annotations.is_empty()).then_some(annotations);
    let owners = desired.owner_references.iter().flatten();
    let is_ours = |uid: &str| owners.clone().any(|owner| owner.uid == uid);
    let mut all = metadata.owner_references.take().unwrap_or_default();
    all.retain(|owner| !is_ours(&owner.uid) && owner.controller != Some(true));
    all.splice(0..0, owners.clone().cloned());
    metadata.owner_references = Some(all);
    metadata
}

/// The labels of `native` that the agent wrote.
fn own_labels(native: &NativePolicy) -> BTreeSet<&str> {
    let entries = native.metadata.managed_fields.iter().flatten();
    let own = entries.filter(|entry| entry.manager.as_deref() == Some(FIELD_MANAGER));
    let labels = own.filter_map(|entry| {
        entry.fields_v1.as_ref()?.0.pointer("/f:metadata/f:labels")?.as_object()
    });
    labels.flat_map(|labels| labels.keys()).filter_map(|field| field.strip_prefix("f:")).collect()
}
