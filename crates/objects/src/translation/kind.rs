//! The table of the kinds of policies that other projects define.
//!
//! The plugin lists all of them. The agent watches those that have a translation.
//! `make generate` writes the RBAC rules for both.

use std::fmt;

use netenf_policy::{Policy, PolicyObject};
use serde_json::Value;

use super::cluster_policy;
use crate::diagnostic::Diagnostic;

/// Translates a document to the model.
type Translate = fn(&PolicyDocument) -> (Policy, Vec<Diagnostic>);

const KINDS: &[Row] = &[
    Row {
        name: "AdminNetworkPolicy",
        resource: "adminnetworkpolicies.policy.networking.k8s.io",
        versions: &["v1alpha1"],
        scope: Scope::Cluster,
        translate: Some(cluster_policy::admin_network_policy),
    },
    Row {
        name: "BaselineAdminNetworkPolicy",
        resource: "baselineadminnetworkpolicies.policy.networking.k8s.io",
        versions: &["v1alpha1"],
        scope: Scope::Cluster,
        translate: Some(cluster_policy::baseline_admin_network_policy),
    },
    Row {
        name: "ClusterNetworkPolicy",
        resource: "clusternetworkpolicies.policy.networking.k8s.io",
        versions: &["v1beta1", "v1alpha2"],
        scope: Scope::Cluster,
        translate: Some(cluster_policy::cluster_network_policy),
    },
    Row {
        name: "AuthorizationPolicy",
        resource: "authorizationpolicies.security.istio.io",
        versions: &["v1", "v1beta1"],
        scope: Scope::Namespace,
        translate: None,
    },
    Row {
        name: "CiliumClusterwideNetworkPolicy",
        resource: "ciliumclusterwidenetworkpolicies.cilium.io",
        versions: &["v2"],
        scope: Scope::Cluster,
        translate: None,
    },
    Row {
        name: "CiliumNetworkPolicy",
        resource: "ciliumnetworkpolicies.cilium.io",
        versions: &["v2"],
        scope: Scope::Namespace,
        translate: None,
    },
    Row {
        name: "GlobalNetworkPolicy",
        resource: "globalnetworkpolicies.crd.projectcalico.org",
        versions: &["v1"],
        scope: Scope::Cluster,
        translate: None,
    },
    Row {
        name: "NetworkPolicy",
        resource: "networkpolicies.crd.projectcalico.org",
        versions: &["v1"],
        scope: Scope::Namespace,
        translate: None,
    },
];

struct Row {
    name: &'static str,
    resource: &'static str,
    versions: &'static [&'static str],
    scope: Scope,
    /// `None` if answers only name the policies of this kind.
    translate: Option<Translate>,
}

/// A kind of policy that a custom resource definition adds to a cluster.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct PolicyKind(usize);

/// Whether the objects of a kind have a namespace.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scope {
    /// They have none.
    Cluster,
    /// They have one.
    Namespace,
}

/// A policy of a kind with a translation, as it is written.
///
/// It is a document and not a struct, because a struct would ignore unknown fields and refuse the
/// whole object for one value of another type. Here an unknown field closes the rule that it is in,
/// and no other.
#[derive(Debug, Clone, PartialEq)]
pub struct PolicyDocument {
    /// Its kind.
    pub kind: PolicyKind,
    /// The whole object.
    pub document: Value,
}

impl PolicyKind {
    /// All kinds.
    pub fn all() -> impl Iterator<Item = Self> {
        (0..KINDS.len()).map(Self)
    }

    /// The kinds that have a translation.
    pub fn evaluated() -> impl Iterator<Item = Self> {
        Self::all().filter(|kind| kind.row().translate.is_some())
    }

    /// The evaluated kind with this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::evaluated().find(|kind| kind.name() == name)
    }

    /// Its name in the Kubernetes API.
    pub fn name(self) -> &'static str {
        self.row().name
    }

    /// The name of its definition: `PLURAL.GROUP`.
    pub fn resource(self) -> &'static str {
        self.row().resource
    }

    /// Its resource without the group, and the group.
    pub fn plural_and_group(self) -> (&'static str, &'static str) {
        self.resource().split_once('.').unwrap_or_default()
    }

    /// The versions that may serve it, the preferred one first.
    pub fn versions(self) -> &'static [&'static str] {
        self.row().versions
    }

    /// Whether its objects have a namespace.
    pub fn scope(self) -> Scope {
        self.row().scope
    }

    /// Identifies its object of this name; `namespace` is ignored if the kind has none.
    pub(crate) fn object(self, namespace: &str, name: &str) -> PolicyObject {
        match self.scope() {
            Scope::Cluster => PolicyObject::cluster_wide(self.name(), name),
            Scope::Namespace => PolicyObject::namespaced(self.name(), namespace, name),
        }
    }

    fn row(self) -> &'static Row {
        &KINDS[self.0]
    }
}

impl fmt::Display for PolicyKind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.name())
    }
}

impl fmt::Debug for PolicyKind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, formatter)
    }
}

impl PolicyDocument {
    /// Reads a document of the given kind. Returns `None` if its API group has no evaluated kinds,
    /// and an error if the group has some and the kind or version is not known.
    pub(crate) fn read(kind: &str, document: &Value) -> Option<Result<Self, String>> {
        let found = match document.get("apiVersion").and_then(Value::as_str) {
            Some(api_version) => {
                let (group, version) = api_version.split_once('/')?;
                let is_of_group = |known: &PolicyKind| known.plural_and_group().1 == group;
                let mut kinds = PolicyKind::evaluated().filter(is_of_group).peekable();
                kinds.peek()?;
                kinds
                    .find(|known| known.name() == kind && known.versions().contains(&version))
                    .ok_or_else(|| format!("this kind is not supported in {api_version}"))
            }
            None => Ok(PolicyKind::named(kind)?),
        };
        Some(found.map(|kind| Self { kind, document: document.clone() }))
    }

    /// Its namespace, if its kind has one and it is set.
    pub fn namespace(&self) -> Option<&str> {
        let namespace = self.document.pointer("/metadata/namespace").and_then(Value::as_str);
        namespace.filter(|_| self.kind.scope() == Scope::Namespace)
    }

    /// Its name.
    pub fn name(&self) -> &str {
        self.document.pointer("/metadata/name").and_then(Value::as_str).unwrap_or_default()
    }

    /// Translates it; `None` if its kind has no translation.
    pub fn translate(&self) -> Option<(Policy, Vec<Diagnostic>)> {
        Some(self.kind.row().translate?(self))
    }
}
