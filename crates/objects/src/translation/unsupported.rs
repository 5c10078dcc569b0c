//! Policies of other APIs, which decide about connections too and are not translated.

use std::fmt;

use serde_json::Value;

use super::PolicyDocument;
use super::resource::{ApiResource, Purpose};

/// The groups of Antrea's controllers, which copy policies of other groups.
const COPYING_GROUPS: [&str; 2] = ["controlplane.antrea.io", "stats.antrea.io"];

/// A policy that decides about connections and is not evaluated.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct UnsupportedPolicy {
    /// API group and version; empty if the document has none.
    pub api_version: String,
    /// Kind.
    pub kind: String,
    /// Namespace; `None` for a cluster-wide policy.
    pub namespace: Option<String>,
    /// Name.
    pub name: String,
}

impl UnsupportedPolicy {
    /// Names a policy that is evaluated only in part, or not in this cluster.
    pub(super) fn of(document: &PolicyDocument) -> Self {
        let object = document.object();
        Self {
            api_version: document.api_version().to_owned(),
            kind: object.kind.to_string(),
            namespace: object.namespace.as_deref().map(str::to_owned),
            name: object.name.to_string(),
        }
    }

    /// Reads a document; `None` if it does not decide about connections.
    pub fn read(document: &Value) -> Option<Self> {
        let text = |path: &str| document.pointer(path).and_then(Value::as_str);
        let (api_version, kind) = (text("/apiVersion").unwrap_or_default(), text("/kind")?);
        let name = text("/metadata/name").unwrap_or("?");
        let group = api_version.split_once('/').map_or("", |(group, _)| group);
        let is_listed = ApiResource::all().any(|resource| {
            let has_kind = match resource.purpose {
                Purpose::Policies(known) => {
                    known.name() == kind && known.platform_translation().is_some()
                }
                other => matches!(other, Purpose::Unevaluated(known) if known == kind),
            };
            has_kind && resource.plural_and_group().1 == group
        });
        // Other plugins and meshes use these names too, as do versions of NetworkPolicy that
        // clusters no longer serve.
        let has_usual_name = kind.ends_with("NetworkPolicy") || kind == "AuthorizationPolicy";
        let decides = is_listed || (has_usual_name && !COPYING_GROUPS.contains(&group));
        decides.then(|| Self {
            api_version: api_version.to_owned(),
            kind: kind.to_owned(),
            namespace: text("/metadata/namespace").map(str::to_owned),
            name: name.to_owned(),
        })
    }
}

impl fmt::Display for UnsupportedPolicy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.namespace {
            Some(namespace) => write!(f, "{} {namespace}/{}", self.kind, self.name),
            None => write!(f, "{} {}", self.kind, self.name),
        }
    }
}

#[cfg(test)]
mod tests;
