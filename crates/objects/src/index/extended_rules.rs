//! Extended rules among the objects: in the annotation that our node agents read, and in the
//! `CiliumNetworkPolicy` beside a NetworkPolicy of ours.

use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use netenf_api::ExtendedRule;
use netenf_api::metadata::EXTENDED_RULES_ANNOTATION;
use netenf_learn::ClusterLookup as _;
use netenf_policy::{Condition, ExtendedSupport, ExtendedTarget, Peer, Policy};

use super::Index;
use super::policy::IndexedPolicy;
use crate::diagnostic::Effect;
use crate::object::Diagnostic;
use crate::translation::{self, Lookup as _};

impl Index {
    /// A policy as the network plugin evaluates it, with the places of the API server in the rules
    /// for it. `None` if the plugin ignores its kind.
    pub(super) fn adapt(&self, policy: &Arc<Policy>) -> Option<Arc<Policy>> {
        let mut policy = self.where_enforced(self.as_evaluated(policy)?);
        let api_server = ExtendedTarget::ApiServer.peer();
        if policy.all_peers().any(|peer| *peer == api_server) {
            let Policy { ingress, egress, .. } = Arc::make_mut(&mut policy);
            for rule in ingress.iter_mut().chain(egress).flatten() {
                if rule.peers.contains(&api_server) {
                    rule.peers.extend(self.api_server_peers());
                }
            }
        }
        Some(policy)
    }

    /// The same for a policy of the cluster. Only our node agents enforce its annotation.
    pub(super) fn adapt_indexed(&self, policy: &IndexedPolicy) -> Option<Arc<Policy>> {
        let is_enforced = || {
            self.is_for_enforcing()
                || self
                    .extended_support()
                    .is_none_or(|support| support == ExtendedSupport::NodeAgent)
        };
        self.adapt(
            policy.without_annotation.as_ref().filter(|_| !is_enforced()).unwrap_or(&policy.model),
        )
    }

    fn api_server_peers(&self) -> impl Iterator<Item = Peer> {
        self.api_server_addresses().into_iter().flat_map(|(address, node)| {
            let node = node.map(|node| Peer::Matching(Condition::NodeNamed(node).into()));
            [Peer::block(address.into(), Vec::new())].into_iter().chain(node)
        })
    }
}

/// Adds the rules in the annotation of a NetworkPolicy to its model. Returns the model without them,
/// if there are any.
pub(super) fn add_annotated_rules(
    metadata: &ObjectMeta,
    model: &mut Policy,
    diagnostics: &mut Vec<Diagnostic>,
) -> Option<Arc<Policy>> {
    let text = metadata.annotations.as_ref()?.get(EXTENDED_RULES_ANNOTATION)?;
    let Ok(rules) = serde_json::from_str::<Vec<ExtendedRule>>(text) else {
        let message = format!(
            "the annotation {EXTENDED_RULES_ANNOTATION} is not a list of rules: it allows nothing"
        );
        diagnostics.push(Diagnostic::of_policy(&model.object, None, Effect::Other, message));
        return None;
    };
    let without = Arc::new(model.clone());
    diagnostics.extend(translation::add_extended_rules(model, &rules));
    Some(without)
}
