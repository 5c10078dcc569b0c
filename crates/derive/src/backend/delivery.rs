//! Annotations with which Argo CD and Helm apply policies before workloads.

use std::collections::BTreeSet;

use netenf_api::Direction;
use serde_json::Value;

use super::DEFAULT_DENY;
use crate::derivation::Derivation;
use crate::json::Fields as _;
use crate::peer::EdgeEnd;
use crate::policy::Policy;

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
/// Hooks run before the rest of a release. So the policies of both ends of their connections get
/// copies that are hooks too; the originals stay in force while those are replaced.
pub fn annotate(
    derivation: &Derivation<'_>,
    policies: &[Policy<'_>],
    objects: &mut Vec<Value>,
    tool: Tool,
) {
    let early: BTreeSet<(String, String)> = policies
        .iter()
        .filter(|policy| is_needed_by_hook(derivation, policy))
        .map(|policy| (policy.workload.id.namespace.to_string(), policy.name()))
        .collect();
    let mut copies = Vec::new();
    for object in objects.iter_mut() {
        let text = |path| object.text(path).unwrap_or_default().to_owned();
        let key = (text("metadata.namespace"), text("metadata.name"));
        if tool == Tool::ArgoCd {
            object["metadata"]["annotations"][SYNC_WAVE] =
                if key.1 == DEFAULT_DENY { LATE } else { EARLY }.into();
        }
        if early.contains(&key) {
            copies.push(hook_copy(object.clone(), &key.1, tool));
        }
    }
    objects.append(&mut copies);
}

fn is_needed_by_hook(derivation: &Derivation<'_>, policy: &Policy<'_>) -> bool {
    let is_hook = |peer: &EdgeEnd| {
        let mut documents =
            derivation.workloads_of(peer).into_iter().map(|workload| workload.document);
        documents.any(|it| {
            [HELM_HOOK, ARGO_HOOK]
                .iter()
                .filter_map(|name| it.annotation(name))
                .any(|hook| hook.to_lowercase().contains("pre"))
        })
    };
    match policy.direction {
        Direction::Egress => is_hook(&EdgeEnd::Workload(policy.workload.id.clone())),
        Direction::Ingress => policy.allowed.iter().any(|allowed| is_hook(allowed.peer)),
    }
}

fn hook_copy(mut object: Value, name: &str, tool: Tool) -> Value {
    let annotations: &[(&str, &str)] = match tool {
        Tool::ArgoCd => &[
            (ARGO_HOOK, "PreSync"),
            ("argocd.argoproj.io/hook-delete-policy", "BeforeHookCreation"),
        ],
        Tool::Helm => &[
            (HELM_HOOK, "pre-install,pre-upgrade"),
            ("helm.sh/hook-weight", EARLY),
            ("helm.sh/hook-delete-policy", "before-hook-creation"),
        ],
    };
    for (key, value) in annotations {
        object["metadata"]["annotations"][key] = (*value).into();
    }
    object["metadata"]["name"] = format!("{name}-hook").into();
    object
}
