//! Calico's selectors: as the subject and as a peer of a policy.

use netenf_objects::Index;
use netenf_objects::object::parse_object;
use serde_json::json;

pub(crate) fn check(data: &[u8]) {
    let Ok(selector) = str::from_utf8(data) else { return };
    let source = json!({"notSelector": selector, "namespaceSelector": selector});
    let policy = json!({
        "apiVersion": "projectcalico.org/v3",
        "kind": "GlobalNetworkPolicy",
        "metadata": {"name": "fuzz"},
        "spec": {"selector": selector, "ingress": [{"action": "Allow", "source": source}]},
    });
    let index = Index::of(parse_object("GlobalNetworkPolicy", policy));
    let is_named = index.diagnostics().next().is_some();
    assert!(is_named || index.plugin_policies().len() == 1, "a policy is translated or reported");
}
