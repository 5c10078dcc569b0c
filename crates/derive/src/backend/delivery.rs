//! Annotations with which Argo CD and Helm apply policies before workloads.

use std::collections::BTreeMap;

use netenf_api::Direction;
use netenf_api::metadata::UNCOVERED_ANNOTATION;
use netenf_objects::Language;
use serde_json::{Value, json};

pub use super::precedence::EARLY;
use super::precedence::{Precedence, SYNC_WAVE, is_early_hook, order_before};
use super::{DEFAULT_DENY, native};
use crate::derivation::Derivation;
use crate::json::Fields as _;
use crate::peer::EdgeEnd;
use crate::policy::Policy;
use crate::workload::Workload;

/// Later than the waves that people choose.
const LATE: i64 = 1000;

/// What applies the objects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tool {
    /// Argo CD, which orders by sync waves.
    ArgoCd,
    /// Helm, also in a `HelmRelease` of Flux. It applies a NetworkPolicy before workloads itself.
    Helm,
}

/// Annotates `objects`, which are `policies` and the default-deny policies.
///
/// Hooks run before the rest of a release. So both ends of their connections get policies with only
/// those rules, which are hooks too and are removed after them.
///
/// Returns the servers that such a policy isolates while the hooks run, if no other policy selects them.
pub fn annotate(
    derivation: &Derivation<'_>,
    policies: &[Policy<'_>],
    objects: &mut Vec<Value>,
    tool: Tool,
) -> Vec<EdgeEnd> {
    let early: BTreeMap<(String, String), Policy<'_>> = policies
        .iter()
        .filter_map(|policy| rules_of_hooks(derivation, policy))
        .map(|policy| ((policy.workload.id.namespace.to_string(), policy.name()), policy))
        .collect();
    let order = first_order(derivation);
    let precedence = Precedence { argo_cd: tool == Tool::ArgoCd, helm: tool == Tool::Helm, order };

    let (mut copies, mut isolated) = (Vec::new(), Vec::new());
    for object in objects.iter_mut() {
        let text = |path| object.text(path).unwrap_or_default().to_owned();
        let key = (text("metadata.namespace"), text("metadata.name"));
        if tool == Tool::ArgoCd {
            object["metadata"]["annotations"][SYNC_WAVE] =
                if key.1 == DEFAULT_DENY { LATE } else { order }.to_string().into();
        }
        let Some(policy) = early.get(&key) else { continue };
        let copy = with_rules(object.clone(), policy);
        let isolates = copy["kind"] == "NetworkPolicy" || copy["spec"]["mode"] == "protect";
        if isolates && !is_hook(policy.workload) {
            isolated.push(EdgeEnd::Workload(policy.workload.id.clone()));
        }
        copies.push(hook_copy(copy, &key.1, precedence));
    }
    objects.append(&mut copies);
    isolated
}

/// A weight before that of all hooks; `None` if no hook runs before the ordinary objects.
pub fn hook_weight(derivation: &Derivation<'_>) -> Option<i64> {
    derivation.workloads.values().any(is_hook).then(|| first_order(derivation))
}

fn first_order(derivation: &Derivation<'_>) -> i64 {
    let orders = derivation.workloads.values().map(|workload| order_before(workload.document));
    orders.fold(EARLY, i64::min)
}

/// The part of a policy that hooks need; `None` if they need none of it.
fn rules_of_hooks<'a>(derivation: &Derivation<'_>, policy: &Policy<'a>) -> Option<Policy<'a>> {
    if policy.direction == Direction::Egress {
        return is_hook(policy.workload).then(|| policy.clone());
    }
    let mut part = Policy { uncovered: Vec::new(), ..policy.clone() };
    part.allowed.retain(|allowed| derivation.workloads_of(allowed.peer).into_iter().any(is_hook));
    (!part.allowed.is_empty()).then_some(part)
}

fn is_hook(workload: &Workload<'_>) -> bool {
    is_early_hook(workload.document)
}

/// The object with the rules of `policy` instead of its own.
fn with_rules(mut object: Value, policy: &Policy<'_>) -> Value {
    let spec = |language| native(policy, language)["spec"].take();
    match object.text("kind") {
        Some("NetworkPolicy") => object["spec"] = spec(Language::NetworkPolicy),
        Some("CiliumNetworkPolicy") => {
            object["spec"] = spec(Language::Cilium);
            if policy.direction == Direction::Ingress {
                // A server without other policies stays open to its other clients.
                object["spec"]["enableDefaultDeny"] = json!({"ingress": false});
            }
        }
        _ => object["spec"]["kubernetes"] = spec(Language::NetworkPolicy),
    }
    if let Some(annotations) =
        object.pointer_mut("/metadata/annotations").and_then(Value::as_object_mut)
    {
        annotations.remove(UNCOVERED_ANNOTATION);
    }
    object
}

fn hook_copy(mut object: Value, name: &str, precedence: Precedence) -> Value {
    for (key, value) in precedence.annotations() {
        object["metadata"]["annotations"][key] = value.into();
    }
    object["metadata"]["name"] = format!("{name}-hook").into();
    object
}
