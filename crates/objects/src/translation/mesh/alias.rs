//! Aliases of the trust domain. Sidecars and waypoints read `cluster.local` and the
//! `trustDomainAliases` in a principal as the mesh's own domain. ztunnel compares the text.

use netenf_policy::DEFAULT_TRUST_DOMAIN;
use serde_json::Value;

use crate::mesh_settings::MeshConfig;
use crate::translation::PolicyDocument;

/// The policy with the mesh's trust domain instead of its aliases; `None` if it has none.
pub(super) fn resolve(document: &PolicyDocument, config: &MeshConfig) -> Option<PolicyDocument> {
    if config.trust_domain == DEFAULT_TRUST_DOMAIN && config.trust_domain_aliases.is_empty() {
        return None;
    }
    let mut resolved = document.clone();
    replace(resolved.document.pointer_mut("/spec/rules")?, config);
    (resolved.document != document.document).then_some(resolved)
}

fn replace(value: &mut Value, config: &MeshConfig) {
    let is_alias = |domain: &str| {
        domain == DEFAULT_TRUST_DOMAIN
            || config.trust_domain_aliases.iter().any(|alias| alias == domain)
    };
    match value {
        Value::String(text) => {
            if let Some((_, rest)) = text.split_once("/ns/").filter(|(domain, _)| is_alias(domain))
            {
                *text = format!("{}/ns/{rest}", config.trust_domain);
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|item| replace(item, config)),
        Value::Object(fields) => fields.values_mut().for_each(|field| replace(field, config)),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}
