//! Writes the specs of policies in the language of a network plugin.

use netenf_api::Direction;
use netenf_objects::Language;
use netenf_policy::Selector;
use serde_json::{Value, json};

use super::rule::Rule;
use super::target::TargetRule;
use super::{cilium, network_policy};

/// The API version and the kind of the objects of `language`.
pub const fn api_version_and_kind(language: Language) -> (&'static str, &'static str) {
    match language {
        Language::NetworkPolicy => ("networking.k8s.io/v1", "NetworkPolicy"),
        Language::Cilium => ("cilium.io/v2", "CiliumNetworkPolicy"),
    }
}

/// The spec that allows the selected pods nothing but `rules` in `direction`. A peer that
/// `language` cannot name gets no rule.
pub fn policy_spec(
    language: Language,
    pods: &Selector,
    direction: Direction,
    rules: &[TargetRule<'_>],
) -> Value {
    match language {
        Language::NetworkPolicy => {
            let rules = rules.iter().filter_map(|rule| {
                Some(Rule {
                    peers: network_policy::target_peers(rule.target)?,
                    ports: rule.ports.clone(),
                })
            });
            json!(network_policy::spec(pods, direction, rules))
        }
        Language::Cilium => cilium::spec(pods, direction, rules),
    }
}

/// The spec that denies everything in a namespace that no other policy allows.
pub fn default_deny_spec(language: Language, directions: &[Direction]) -> Value {
    match language {
        Language::NetworkPolicy => json!({"podSelector": {}, "policyTypes": directions}),
        Language::Cilium => cilium::default_deny(directions),
    }
}
