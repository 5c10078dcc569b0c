//! Which pods and nodes a network plugin matches by address.
//!
//! An `ipBlock` is meant for addresses outside the cluster. Cilium matches no others by default. Its
//! setting `policy-cidr-match-mode` adds nodes (since 1.15) and pods (since 1.20); see "Layer 3
//! Policies" in its documentation. All other known plugins compare addresses only.

use std::collections::BTreeMap;
use std::sync::Arc;

use netenf_learn::cluster_lookup::AddressMatching;
use serde_json::Value;

use super::DetectedPlugin;
use crate::object::Kind;
use crate::translation::CILIUM_SETTINGS;

/// Kind, namespace and name of an object.
type ObjectName = (Kind, (Arc<str>, Arc<str>));

/// Detects the setting in Cilium's `ConfigMap`.
pub(crate) fn detect_in_document(document: &Value) -> Option<DetectedPlugin> {
    let text = |path: &str| document.pointer(path).and_then(Value::as_str);
    if (text("/kind"), text("/metadata/name")) != (Some("ConfigMap"), Some(CILIUM_SETTINGS)) {
        return None;
    }
    let mode = text("/data/policy-cidr-match-mode").unwrap_or_default();
    let has = |name: &str| mode.split(|c: char| !c.is_ascii_alphabetic()).any(|one| one == name);
    Some(DetectedPlugin::CiliumSettings(AddressMatching { pods: has("pods"), nodes: has("nodes") }))
}

/// Which pods and nodes the plugin among `detected` matches by address. `None` if none of them
/// enforces policies.
pub(crate) fn address_matching(
    detected: &BTreeMap<ObjectName, DetectedPlugin>,
) -> Option<AddressMatching> {
    let enforcing = || {
        detected.iter().filter_map(|((_, (namespace, _)), plugin)| match plugin {
            DetectedPlugin::Enforces(plugin) => Some((namespace, plugin)),
            DetectedPlugin::Mesh(_)
            | DetectedPlugin::NotEnforcing(_)
            | DetectedPlugin::CiliumSettings(_)
            | DetectedPlugin::Unclear => None,
        })
    };
    let cilium = enforcing().find(|(_, plugin)| !plugin.blocks_match_nodes);
    let Some((namespace, _)) = cilium else {
        return enforcing().next().map(|_| AddressMatching { pods: true, nodes: true });
    };
    let settings = (Kind::Other("ConfigMap".into()), (namespace.clone(), CILIUM_SETTINGS.into()));
    Some(match detected.get(&settings) {
        Some(DetectedPlugin::CiliumSettings(matching)) => *matching,
        _ => AddressMatching { pods: false, nodes: false },
    })
}

#[cfg(test)]
mod tests;
