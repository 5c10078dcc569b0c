//! Finds the fields that server-side apply leaves in an object, since another manager owns them.

use serde_json::{Value, json};

use super::FIELD_MANAGER;

/// The annotation of client-side apply, as `managedFields` names it.
const LAST_APPLIED: &str = "f:kubectl.kubernetes.io/last-applied-configuration";

/// The manager with which kubectl keeps that annotation, so that client-side apply still works.
const ANNOTATION_MANAGER: &str = "kubectl-last-applied";

/// The fields of a policy's `spec` that have rules.
const RULES: [&str; 5] = ["egress", "egressDeny", "ingress", "ingressDeny", "rules"];

/// A merge patch that gives us the fields of client-side apply; `None` if that owns none.
pub(super) fn take_over(stored: &Value) -> Option<Value> {
    let metadata = &stored["metadata"];
    let (old, mut entries): (Vec<_>, Vec<_>) =
        metadata["managedFields"].as_array()?.iter().cloned().partition(is_client_side);
    let mut own = old.first()?.clone();
    let is_ours = |entry: &mut Value| {
        entry["manager"] == FIELD_MANAGER
            && entry["operation"] == "Apply"
            && entry["subresource"].is_null()
    };
    for entry in entries.extract_if(.., is_ours).chain(old) {
        unite(&mut own["fieldsV1"], &entry["fieldsV1"]);
    }
    own["apiVersion"] = stored["apiVersion"].clone();
    own["operation"] = "Apply".into();
    own["manager"] = FIELD_MANAGER.into();
    let mut keeper = own.clone();
    keeper["manager"] = ANNOTATION_MANAGER.into();
    keeper["fieldsV1"] = json!({"f:metadata": {"f:annotations": {LAST_APPLIED: {}}}});
    entries.retain(|entry| entry["manager"] != ANNOTATION_MANAGER);
    entries.extend([own, keeper]);
    Some(
        json!({"metadata": {"resourceVersion": metadata["resourceVersion"], "managedFields": entries}}),
    )
}

/// The lists of rules that a stored policy has, and its manifest lacks.
pub(super) fn remaining_rules(manifest: &Value, stored: &Value) -> Vec<&'static str> {
    let kind = manifest["kind"].as_str().unwrap_or_default();
    let is_policy = kind == "AuthorizationPolicy"
        || (kind.ends_with("NetworkPolicy") && kind != "WorkloadNetworkPolicy");
    let remains =
        |field: &&str| manifest["spec"][*field].is_null() && !stored["spec"][*field][0].is_null();
    RULES.into_iter().filter(|field| is_policy && remains(field)).collect()
}

fn is_client_side(entry: &Value) -> bool {
    let has_annotation = entry["fieldsV1"]["f:metadata"]["f:annotations"][LAST_APPLIED].is_object();
    entry["operation"] == "Update"
        && entry["subresource"].is_null()
        && (has_annotation || entry["manager"] == "kubectl-client-side-apply")
}

fn unite(fields: &mut Value, others: &Value) {
    let Some((fields, others)) = fields.as_object_mut().zip(others.as_object()) else { return };
    for (name, inner) in others {
        unite(fields.entry(name).or_insert_with(|| json!({})), inner);
    }
}
