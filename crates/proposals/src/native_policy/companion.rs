//! The kinds that hold extended rules beside a `NetworkPolicy`, and the specs of those of GKE and EKS.

use k8s_openapi::api::networking::v1::NetworkPolicySpec;
use netenf_api::ExtendedRule;
use netenf_api::metadata::COMPANION_SUFFIX;
use netenf_policy::{DomainPattern, ExtendedTarget};
use serde_json::{Value, json};

use super::NativePolicyKind;
use crate::backend::extended;
use crate::backend::network_policy::normalize_port;

impl NativePolicyKind {
    /// The kinds of companions.
    pub const COMPANIONS: [Self; 3] =
        [Self::CiliumNetworkPolicy, Self::FqdnNetworkPolicy, Self::ApplicationNetworkPolicy];

    /// The kind of companions that has this name.
    pub fn companion_named(name: &str) -> Option<Self> {
        Self::COMPANIONS.into_iter().find(|kind| kind.as_str() == name)
    }

    /// Whether an object that we write denies all that it does not allow. Such a companion must not exist
    /// without its `NetworkPolicy`.
    pub fn isolates(self) -> bool {
        self != Self::CiliumNetworkPolicy
    }

    /// What follows the name of the policy in that of the object.
    pub fn name_suffix(self) -> &'static str {
        if self == Self::ApplicationNetworkPolicy { COMPANION_SUFFIX } else { "" }
    }
}

pub(super) fn fqdn_spec(policy: &NetworkPolicySpec, rules: &[ExtendedRule]) -> Value {
    let rules = names(rules).map(|(name, ports)| {
        let matches: Value = if name.is_wildcard {
            name.by_depth().map(|pattern| json!({"pattern": pattern})).collect()
        } else {
            json!([{"name": name.to_string()}])
        };
        json!({"matches": matches, "ports": ports})
    });
    json!({"podSelector": policy.pod_selector, "egress": rules.collect::<Value>()})
}

pub(super) fn application_spec(policy: &NetworkPolicySpec, rules: &[ExtendedRule]) -> Value {
    let rules = names(rules)
        .map(|(name, ports)| json!({"to": [{"domainNames": [name.to_string()]}], "ports": ports}));
    json!({"podSelector": policy.pod_selector, "policyTypes": ["Egress"], "egress": rules.collect::<Value>()})
}

/// Whether a rule has a range, a named port or SCTP, which an `FQDNNetworkPolicy` cannot hold.
pub(super) fn has_special_ports(rules: &[ExtendedRule]) -> bool {
    let mut ports = names(rules).flat_map(|(_, ports)| ports);
    ports.any(|port| {
        !port["endPort"].is_null() || port["port"].is_string() || port["protocol"] == "SCTP"
    })
}

/// Replaces each `**.` in the spec of a `CiliumNetworkPolicy` by a pattern for each depth.
pub(super) fn expand_patterns(spec: &mut Value) {
    let rules = spec.get_mut("egress").and_then(Value::as_array_mut).into_iter().flatten();
    for names in rules.filter_map(|rule| rule.get_mut("toFQDNs")) {
        if let Some(deep) = names[0]["matchPattern"]
            .as_str()
            .and_then(|text| DomainPattern::parse(text.strip_prefix('*')?))
        {
            *names = deep.by_depth().map(|pattern| json!({"matchPattern": pattern})).collect();
        }
    }
}

fn names(rules: &[ExtendedRule]) -> impl Iterator<Item = (DomainPattern, Vec<Value>)> {
    extended::targets(rules).filter_map(|(target, ports)| {
        let ExtendedTarget::Name(name) = target else { return None };
        Some((name, ports.iter().map(|port| json!(normalize_port(port))).collect()))
    })
}
