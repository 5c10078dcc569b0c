//! Annotations with which Argo CD and Helm apply policies before workloads.

use std::collections::BTreeMap;

use netenf_api::Direction;
use netenf_api::metadata::UNCOVERED_ANNOTATION;
use netenf_objects::Language;
use serde_json::{Value, json};

use super::{DEFAULT_DENY, native};
use crate::derivation::Derivation;
use crate::json::Fields as _;
use crate::peer::EdgeEnd;
use crate::policy::Policy;
use crate::workload::Workload;

const SYNC_WAVE: &str = "argocd.argoproj.io/sync-wave";
const ARGO_HOOK: &str = "argocd.argoproj.io/hook";
const HELM_HOOK: &str = "helm.sh/hook";

/// Earlier than the waves and weights that people choose.
const EARLY: &str = "-1000";

/// Later than those.
const LATE: &str = "1000";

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
    let (mut copies, mut isolated) = (Vec::new(), Vec::new());
    for object in objects.iter_mut() {
        let text = |path| object.text(path).unwrap_or_default().to_owned();
        let key = (text("metadata.namespace"), text("metadata.name"));
        if tool == Tool::ArgoCd {
            object["metadata"]["annotations"][SYNC_WAVE] =
                if key.1 == DEFAULT_DENY { LATE } else { EARLY }.into();
        }
        let Some(policy) = early.get(&key) else { continue };
        let copy = with_rules(object.clone(), policy);
        let isolates = copy["kind"] == "NetworkPolicy" || copy["spec"]["mode"] == "protect";
        if isolates && !is_hook(policy.workload) {
            isolated.push(EdgeEnd::Workload(policy.workload.id.clone()));
        }
        copies.push(hook_copy(copy, &key.1, tool));
    }
    objects.append(&mut copies);
    isolated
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
    tool_of_hook(workload.document).is_some()
}

/// The tool that runs the object before it applies ordinary ones.
pub(crate) fn tool_of_hook(document: &crate::document::Document) -> Option<Tool> {
    let is_early = |name| {
        document.annotation(name).is_some_and(|events| events.to_lowercase().contains("pre"))
    };
    let is_in_early_wave = document.annotation(ARGO_HOOK) == Some("Sync")
        && document.annotation(SYNC_WAVE).is_some_and(|wave| wave.starts_with('-'));
    if is_early(ARGO_HOOK) || is_in_early_wave {
        Some(Tool::ArgoCd)
    } else {
        is_early(HELM_HOOK).then_some(Tool::Helm)
    }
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

/// The annotations of a policy that is applied before all other hooks, and removed after them.
pub fn hook_annotations(tool: Tool) -> &'static [(&'static str, &'static str)] {
    match tool {
        Tool::ArgoCd => &[
            (ARGO_HOOK, "PreSync"),
            (SYNC_WAVE, EARLY),
            (
                "argocd.argoproj.io/hook-delete-policy",
                "BeforeHookCreation,HookSucceeded,HookFailed",
            ),
        ],
        Tool::Helm => &[
            (HELM_HOOK, "pre-install,pre-upgrade,pre-rollback"),
            ("helm.sh/hook-weight", EARLY),
            ("helm.sh/hook-delete-policy", "before-hook-creation,hook-succeeded,hook-failed"),
        ],
    }
}

fn hook_copy(mut object: Value, name: &str, tool: Tool) -> Value {
    for (key, value) in hook_annotations(tool) {
        object["metadata"]["annotations"][key] = (*value).into();
    }
    object["metadata"]["name"] = format!("{name}-hook").into();
    object
}
