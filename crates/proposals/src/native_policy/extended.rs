//! The forms in which enforcers get the extended rules of a policy.
//!
//! Cilium, GKE and EKS get an object of their own kind, the *companion*. Our node agents get an
//! annotation on the `NetworkPolicy`, so that both arrive in one write and have one acknowledgement.

use std::net::IpAddr;

use netenf_api::metadata::EXTENDED_RULES_ANNOTATION;
use netenf_api::{ExtendedRule, WorkloadNetworkPolicySpec};
use netenf_learn::ClusterLookup as _;
use netenf_objects::Index;
use netenf_objects::translation::extended_target;
use netenf_policy::{ExtendedSupport, ExtendedTarget};
use serde_json::json;

use super::{NativePolicy, NativePolicyKind, companion};
use crate::backend::network_policy::block_peer;
use crate::backend::rule::{self, Rule};
use crate::backend::{Body, cilium, extended};
use crate::lifecycle::Resource;

/// What enforces extended rules in a cluster.
#[derive(Debug, Clone, Copy, Default)]
pub struct ExtendedEnforcer<'a> {
    /// Which rules it enforces; `None` if it is unknown.
    pub support: Option<ExtendedSupport>,
    /// The addresses of the API server, which our node agents do not watch.
    pub api_server: &'a [IpAddr],
    /// Whether it needs a pattern for each depth below a domain.
    pub lacks_deep_patterns: bool,
}

/// The peers of `rules` that an enforcer with this support does not enforce.
pub fn unenforceable_targets(
    rules: &[ExtendedRule],
    support: ExtendedSupport,
) -> Vec<ExtendedTarget> {
    let targets = extended::targets(rules).map(|(target, _)| target);
    targets.filter(|target| !support.enforces(target)).collect()
}

/// Why the cluster's enforcer would refuse the companion of `object`, with the next step.
pub fn companion_refusal(index: &Index, object: &Resource) -> Option<String> {
    let body = object.body()?;
    let Body::NetworkPolicy(policy, rules @ [_, ..]) = body else { return None };
    if index.extended_support() == Some(ExtendedSupport::Gke) {
        return companion::has_special_ports(rules).then(|| "an FQDNNetworkPolicy takes only numbered TCP and UDP ports; list each port of the domain names".to_owned());
    }
    let namespace = object.key().namespace;
    let spec = cilium::companion_spec(&namespace, policy, body.direction()?, rules);
    let refusal = index.refusal_by_cilium(&namespace, &spec)?;
    Some(format!(
        "Cilium would refuse the CiliumNetworkPolicy of the extended rules ({refusal}); allow addresses or a CIDR instead"
    ))
}

impl ExtendedEnforcer<'_> {
    /// The kind of its companions. An unknown enforcer may be Cilium.
    pub fn companion_kind(&self) -> Option<NativePolicyKind> {
        NativePolicyKind::companion_named(
            self.support.unwrap_or(ExtendedSupport::Cilium).companion_kind()?,
        )
    }

    /// Why it cannot enforce `rules`, with the next step; `None` if it can or is unknown.
    pub fn obstacle(&self, rules: &[ExtendedRule]) -> Option<String> {
        let support = self.support?;
        let targets = unenforceable_targets(rules, support);
        if !targets.is_empty() {
            return Some(format!(
                "the cluster's enforcer cannot enforce the rule for {}; allow addresses or a CIDR instead",
                netenf_learn::wording::list_some(targets.iter().map(ToString::to_string), 3)
            ));
        }
        let lacks_addresses = support == ExtendedSupport::NodeAgent
            && self.api_server.is_empty()
            && rules.iter().any(is_for_api_server);
        lacks_addresses.then(|| {
            "the rule for the API server needs its addresses; check the EndpointSlice default/kubernetes".to_owned()
        })
    }
}

impl NativePolicy {
    /// Adds the extended rules of `spec` to its `NetworkPolicy`, and returns the companion if the
    /// enforcer needs one. An unknown enforcer gets both forms.
    pub fn add_extended_rules(
        &mut self,
        spec: &WorkloadNetworkPolicySpec,
        enforcer: ExtendedEnforcer<'_>,
    ) -> Option<Self> {
        let body = Body::of_policy(spec)?;
        let (Body::NetworkPolicy(policy, rules @ [_, ..]), Some(direction)) =
            (body, body.direction())
        else {
            return None;
        };
        let companion = enforcer.companion_kind().map(|kind| {
            let mut metadata = self.metadata.clone();
            let namespace = metadata.namespace.as_deref().unwrap_or_default();
            let mut spec = match kind {
                NativePolicyKind::FqdnNetworkPolicy => companion::fqdn_spec(policy, rules),
                NativePolicyKind::ApplicationNetworkPolicy => {
                    companion::application_spec(policy, rules)
                }
                NativePolicyKind::CiliumNetworkPolicy
                | NativePolicyKind::NetworkPolicy
                | NativePolicyKind::AuthorizationPolicy => {
                    cilium::companion_spec(namespace, policy, direction, rules)
                }
            };
            if enforcer.lacks_deep_patterns {
                companion::expand_patterns(&mut spec);
            }
            metadata.name.get_or_insert_default().push_str(kind.name_suffix());
            Self { kind, metadata, spec: kind.normalize_spec(spec) }
        });
        if enforcer.support.is_none_or(|known| known == ExtendedSupport::NodeAgent) {
            let (to_api_server, others): (Vec<_>, Vec<_>) =
                rules.iter().partition(|rule| is_for_api_server(rule));
            let mut policy = policy.clone();
            let mut all = rule::take_rules(&mut policy, direction);
            // A rule without peers would allow everyone.
            for own in to_api_server.into_iter().filter(|_| !enforcer.api_server.is_empty()) {
                let peers =
                    enforcer.api_server.iter().map(|address| block_peer(&(*address).into()));
                all.push(Rule { peers: peers.collect(), ports: own.ports.clone() });
            }
            rule::put_rules(&mut policy, direction, all);
            self.spec = self.kind.normalize_spec(json!(policy));
            if !others.is_empty() {
                let annotations = self.metadata.annotations.get_or_insert_default();
                annotations.insert(EXTENDED_RULES_ANNOTATION.to_owned(), json!(others).to_string());
            }
        }
        companion
    }
}

fn is_for_api_server(rule: &ExtendedRule) -> bool {
    extended_target(&rule.peer) == Some(ExtendedTarget::ApiServer)
}
