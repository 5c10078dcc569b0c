//! Policies that are not evaluated, because they are not valid or of an unsupported kind.

use std::collections::BTreeMap;
use std::sync::Arc;

use netenf_learn::wording::list_some;
use netenf_objects::index::is_written_by_us;
use netenf_objects::translation::{PolicyKind, UnsupportedPolicy};
use netenf_objects::{Diagnostic, Object};
use netenf_policy::{Layer, Policy};
use serde_json::Value;

use crate::suggestion::similar_names;

/// The kinds of objects that control pods, and do not affect what policies decide.
const CONTROLLERS: [&str; 7] = [
    "CronJob",
    "DaemonSet",
    "Deployment",
    "Job",
    "ReplicaSet",
    "ReplicationController",
    "StatefulSet",
];

/// A policy that is not evaluated.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IgnoredPolicy {
    /// Its kind, namespace and name.
    pub object: String,
    /// Whether it should be evaluated but cannot be read, so that the result may be wrong.
    pub is_unreadable: bool,
}

impl IgnoredPolicy {
    /// A policy of which a part is not evaluated. Its diagnostics say which.
    pub fn in_part(policy: &UnsupportedPolicy) -> Self {
        Self { object: policy.to_string(), is_unreadable: false }
    }
}

/// Finds the ignored policies. Those of unsupported kinds get one diagnostic per kind, before all
/// others; unreadable objects have their own already. An object that was written for one of `ours`
/// is not ignored, because that one is evaluated.
pub fn find_ignored(
    objects: &[Object],
    ours: &[Arc<Policy>],
    diagnostics: &mut Vec<Diagnostic>,
) -> Vec<IgnoredPolicy> {
    let mut ignored = Vec::new();
    let mut names: BTreeMap<(String, String), Vec<String>> = BTreeMap::new();
    for object in objects {
        match object {
            // Without a namespace or pod, its labels are missing too. Controllers only name pods.
            Object::Broken { kind, name } if !CONTROLLERS.contains(&&**kind) => {
                let object = if kind.is_empty() { name.clone() } else { format!("{kind} {name}") };
                ignored.push(IgnoredPolicy { object, is_unreadable: true });
            }
            Object::Other(document) => {
                // The index evaluates Istio's policies that others wrote.
                let is_translated =
                    PolicyKind::of_document(document).is_some() && !is_written_by_us(document);
                let is_dry_run = document["metadata"]["annotations"]["istio.io/dry-run"] == "true";
                if is_translated
                    || (is_dry_run && is_written_by_us(document))
                    || is_written_for(document, ours)
                {
                    continue;
                }
                let Some((kind, message, policy)) = read(document) else { continue };
                let name = policy.object.strip_prefix(&format!("{kind} ")).unwrap_or_default();
                names.entry((kind, message)).or_default().push(name.to_owned());
                ignored.push(policy);
            }
            _ => {}
        }
    }
    let messages = names.into_iter().map(|((kind, message), names)| {
        Diagnostic::new(format!("{kind} {}", list_some(names, 3)), message)
    });
    // Only the first diagnostics are printed, and no answer is right without these.
    diagnostics.splice(0..0, messages);
    ignored
}

/// The kind of an ignored policy, and why it is ignored; `None` if the document is no policy.
fn read(document: &Value) -> Option<(String, String, IgnoredPolicy)> {
    if let Some(policy) = UnsupportedPolicy::read(document) {
        let version = Some(&*policy.api_version).filter(|version| !version.is_empty());
        let version = version.unwrap_or("no version");
        let message = format!("ignored: policies of {version} are not supported");
        let object = policy.to_string();
        return Some((policy.kind, message, IgnoredPolicy { object, is_unreadable: false }));
    }
    let text = |path: &str| document.pointer(path).and_then(Value::as_str);
    let version = text("/apiVersion").unwrap_or("no version");
    let kind = text("/kind")?;
    let similar = if is_kubernetes(version) {
        similar_kind(kind)
    } else {
        similar_plugin_kind(version, kind)
    }?;
    let message = format!("ignored: {version} has no such kind; did you mean {similar}?");
    let object = format!("{kind} {}", text("/metadata/name").unwrap_or("?"));
    Some((kind.to_owned(), message, IgnoredPolicy { object, is_unreadable: true }))
}

/// Whether the policies of this API version are evaluated, or the version is missing.
fn is_kubernetes(version: &str) -> bool {
    let group = version.split_once('/').map_or("networking.k8s.io", |(group, _)| group);
    ["networking.k8s.io", "policy.networking.k8s.io"].contains(&group)
}

/// Whether the object was written for one of `ours`.
fn is_written_for(document: &Value, ours: &[Arc<Policy>]) -> bool {
    let text = |path: &str| document.pointer(path).and_then(Value::as_str);
    let (namespace, name) = (text("/metadata/namespace"), text("/metadata/name"));
    let mut names =
        ours.iter().filter(|policy| policy.tier.layer == Layer::Mesh).map(|policy| &policy.object);
    names.any(|own| Some(&*own.name) == name && own.namespace.as_deref() == namespace)
        && is_written_by_us(document)
}

/// The supported kind that a misspelled `kind` resembles.
fn similar_kind(kind: &str) -> Option<&'static str> {
    let supported = || {
        std::iter::once("NetworkPolicy").chain(PolicyKind::of_kubernetes().map(PolicyKind::name))
    };
    let in_other_case = supported().find(|supported| supported.eq_ignore_ascii_case(kind));
    let is_about_networks = kind.to_ascii_lowercase().contains("network");
    let similar = || similar_names(kind, supported()).first().copied();
    in_other_case.or_else(|| similar().filter(|_| is_about_networks))
}

/// The kind of a network plugin or mesh from which `kind` differs only in its case, or in two
/// adjacent characters. Their APIs have many other kinds with similar names.
fn similar_plugin_kind(version: &str, kind: &str) -> Option<&'static str> {
    let written: Vec<char> = kind.to_lowercase().chars().collect();
    let is_similar = |name: &&str| {
        let known: Vec<char> = name.to_lowercase().chars().collect();
        let is_same = |(left, right): &(&char, &char)| left == right;
        let start = known.iter().zip(&written).take_while(is_same).count();
        let end = known.iter().rev().zip(written.iter().rev()).take_while(is_same).count();
        *name != kind && start + end + 2 >= known.len().max(written.len())
    };
    let served = PolicyKind::all().filter(|known| known.api_versions().any(|own| own == version));
    served.map(PolicyKind::name).find(is_similar)
}

#[cfg(test)]
mod tests;
