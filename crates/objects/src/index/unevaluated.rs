//! Policies that decide about connections and cannot be evaluated: those of other APIs, and those
//! with a variable. Undecided rules stand for them, so that the engine answers with an unknown verdict.

use std::sync::Arc;

use netenf_policy::{
    Action, Condition, DefaultAction, Layer, Peer, PodSet, Policy, PolicyObject, Rule, Selector,
    Tier,
};
use serde_json::Value;

use super::Index;
use crate::translation::{self, UnsupportedPolicy};

/// The API groups of meshes, whose policies decide only about incoming connections.
const MESHES: [&str; 4] = ["consul.hashicorp.com", "istio.io", "kuma.io", "linkerd.io"];

/// The name of the tiers that come before all others.
const TIER: &str = "NotEvaluated";

impl Index {
    /// Notes that the policy has a variable such as `${CIDR}` in `spec`, or with `None` that it has none.
    pub fn set_variables(&mut self, object: PolicyObject, spec: Option<&Value>) {
        let Some(spec) = spec else {
            self.variable_policies.remove(&object);
            return;
        };

        let layer =
            if &*object.kind == "AuthorizationPolicy" { Layer::Mesh } else { Layer::Network };
        let mut policy = undecided(&object, layer, format!("{object} has a variable"));
        let pods = &spec["podSelector"];
        if !pods.to_string().contains("${")
            && let Ok(pods) = serde_json::from_value(pods.clone())
        {
            policy.subject.pods = translation::selector(&pods).0;
        }
        if let Some(types) = spec["policyTypes"].as_array().filter(|types| !types.is_empty()) {
            policy.ingress.take_if(|_| !types.iter().any(|name| name == "Ingress"));
            policy.egress.take_if(|_| !types.iter().any(|name| name == "Egress"));
        } else if spec.is_object() && spec["egress"].is_null() {
            policy.egress = None;
        }
        self.variable_policies.insert(object, Arc::new(policy));
    }

    /// What stands for the policies with a variable.
    pub fn undecided_by_variables(&self) -> impl Iterator<Item = Arc<Policy>> {
        self.variable_policies.values().cloned()
    }

    /// What stands for the policies of other APIs. Each may be for any pod of its namespace.
    pub fn undecided_by_other_apis(&self) -> impl Iterator<Item = Arc<Policy>> {
        self.unsupported_policies.values().map(|policy| {
            let UnsupportedPolicy { api_version, kind, namespace, name } = policy;
            let object = match namespace {
                Some(namespace) => PolicyObject::namespaced(kind.as_str(), namespace, name),
                None => PolicyObject::cluster_wide(kind.as_str(), name),
            };
            let is_of_mesh = MESHES.iter().any(|group| api_version.contains(group));
            let layer = if is_of_mesh { Layer::Mesh } else { Layer::Network };
            Arc::new(undecided(
                &object,
                layer,
                format!("{policy} of {api_version} is not evaluated"),
            ))
        })
    }
}

/// Whether the policies of the tier stand for those that cannot be evaluated.
pub fn is_unevaluated(tier: &Tier) -> bool {
    tier.name == TIER
}

/// A policy before all others, which may deny or allow each connection of the object's namespace.
fn undecided(object: &PolicyObject, layer: Layer, reason: String) -> Policy {
    let subject = match &object.namespace {
        Some(namespace) => PodSet::in_namespace(namespace, Selector::default()),
        None => PodSet::by_labels(Selector::default(), Selector::default()),
    };
    let peer = Peer::Matching(Condition::Unknown(reason.into()).into());
    let accept = Rule::accept(Some(vec![peer]), None);
    let rules = vec![Rule { action: Action::Deny, ..accept.clone() }, accept];

    // The last part of an object is none of those that it is translated to.
    let object = PolicyObject { part: !0, ..object.clone() };
    let tier = Tier::named(layer, i32::MIN, TIER, DefaultAction::Pass);
    Policy {
        egress: (layer == Layer::Network).then(|| rules.clone()),
        ingress: Some(rules),
        ..Policy::new(object, tier, subject)
    }
}
