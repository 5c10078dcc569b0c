//! The table of the kinds of policies that other projects define.
//!
//! The plugin lists them and the agent watches them. `make generate` writes the RBAC rules for both.

use std::fmt;

use netenf_policy::{Labels, Policy, PolicyObject};
use serde_json::Value;

use super::{cluster_policy, platform};
use crate::diagnostic::Diagnostic;

/// Translates a document to the model.
type Translate = fn(PolicyObject, &Value) -> (Policy, Vec<Diagnostic>);

const KINDS: &[Row] = &[
    Row::kubernetes(
        "AdminNetworkPolicy",
        "adminnetworkpolicies.policy.networking.k8s.io",
        &["v1alpha1"],
        cluster_policy::admin_network_policy,
    ),
    Row::kubernetes(
        "BaselineAdminNetworkPolicy",
        "baselineadminnetworkpolicies.policy.networking.k8s.io",
        &["v1alpha1"],
        cluster_policy::baseline_admin_network_policy,
    ),
    Row::kubernetes(
        "ClusterNetworkPolicy",
        "clusternetworkpolicies.policy.networking.k8s.io",
        &["v1beta1", "v1alpha2"],
        cluster_policy::cluster_network_policy,
    ),
    Row::istio("AuthorizationPolicy", "authorizationpolicies.security.istio.io"),
    Row::istio("PeerAuthentication", "peerauthentications.security.istio.io"),
    Row::cilium(
        "CiliumClusterwideNetworkPolicy",
        "ciliumclusterwidenetworkpolicies.cilium.io",
        Scope::Cluster,
    ),
    Row::cilium("CiliumNetworkPolicy", "ciliumnetworkpolicies.cilium.io", Scope::Namespace),
    Row {
        versions: &["v2", "v2alpha1"],
        role: Role::Referenced,
        ..Row::cilium("CiliumCIDRGroup", "ciliumcidrgroups.cilium.io", Scope::Cluster)
    },
    Row::calico(
        "GlobalNetworkPolicy",
        "globalnetworkpolicies.crd.projectcalico.org",
        "globalnetworkpolicies.projectcalico.org",
        Scope::Cluster,
        Role::Policy,
    ),
    Row::calico(
        "NetworkPolicy",
        "networkpolicies.crd.projectcalico.org",
        "networkpolicies.projectcalico.org",
        Scope::Namespace,
        Role::Policy,
    ),
    Row::calico(
        "StagedGlobalNetworkPolicy",
        "stagedglobalnetworkpolicies.crd.projectcalico.org",
        "stagedglobalnetworkpolicies.projectcalico.org",
        Scope::Cluster,
        Role::Policy,
    ),
    Row::calico(
        "StagedNetworkPolicy",
        "stagednetworkpolicies.crd.projectcalico.org",
        "stagednetworkpolicies.projectcalico.org",
        Scope::Namespace,
        Role::Policy,
    ),
    Row::calico(
        "StagedKubernetesNetworkPolicy",
        "stagedkubernetesnetworkpolicies.crd.projectcalico.org",
        "stagedkubernetesnetworkpolicies.projectcalico.org",
        Scope::Namespace,
        Role::Policy,
    ),
    Row::calico(
        "Tier",
        "tiers.crd.projectcalico.org",
        "tiers.projectcalico.org",
        Scope::Cluster,
        Role::Referenced,
    ),
    Row::calico(
        "GlobalNetworkSet",
        "globalnetworksets.crd.projectcalico.org",
        "globalnetworksets.projectcalico.org",
        Scope::Cluster,
        Role::Referenced,
    ),
    Row::calico(
        "NetworkSet",
        "networksets.crd.projectcalico.org",
        "networksets.projectcalico.org",
        Scope::Namespace,
        Role::Referenced,
    ),
    Row::calico(
        "HostEndpoint",
        "hostendpoints.crd.projectcalico.org",
        "hostendpoints.projectcalico.org",
        Scope::Cluster,
        Role::Referenced,
    ),
    Row::platform(
        "FQDNNetworkPolicy",
        "fqdnnetworkpolicies.networking.gke.io",
        &["v1alpha1"],
        Role::OfPlatform(platform::fqdn_policy),
    ),
    Row::platform(
        "ApplicationNetworkPolicy",
        "applicationnetworkpolicies.networking.k8s.aws",
        &["v1alpha1"],
        Role::OfPlatform(platform::application_policy),
    ),
    Row::platform(
        "EgressFirewall",
        "egressfirewalls.k8s.ovn.org",
        &["v1"],
        Role::OfPlatform(platform::egress_firewall),
    ),
    Row {
        scope: Scope::Cluster,
        ..Row::platform("NodeClass", "nodeclasses.eks.amazonaws.com", &["v1"], Role::Referenced)
    },
];

struct Row {
    name: &'static str,
    resource: &'static str,
    versions: &'static [&'static str],
    /// The resource and version in a second API group that serves the same objects.
    alternative: Option<(&'static str, &'static str)>,
    scope: Scope,
    family: Family,
    role: Role,
}

/// Who defines a kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Family {
    Kubernetes,
    Cilium,
    Calico,
    Istio,
    Platform,
}

/// What the objects of a kind are for.
#[derive(Clone, Copy)]
enum Role {
    /// Policies that are translated one by one.
    Independent(Translate),
    /// Policies that are translated together with the other objects of their family.
    Policy,
    /// Policies of a platform, which only its network plugin enforces.
    OfPlatform(platform::Translate),
    /// Objects that policies refer to.
    Referenced,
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

impl Row {
    const fn kubernetes(
        name: &'static str,
        resource: &'static str,
        versions: &'static [&'static str],
        translate: Translate,
    ) -> Self {
        Self {
            versions,
            family: Family::Kubernetes,
            role: Role::Independent(translate),
            ..Self::cilium(name, resource, Scope::Cluster)
        }
    }

    const fn cilium(name: &'static str, resource: &'static str, scope: Scope) -> Self {
        Self {
            name,
            resource,
            versions: &["v2"],
            alternative: None,
            scope,
            family: Family::Cilium,
            role: Role::Policy,
        }
    }

    const fn calico(
        name: &'static str,
        stored: &'static str,
        served: &'static str,
        scope: Scope,
        role: Role,
    ) -> Self {
        Self {
            name,
            resource: stored,
            versions: &["v1"],
            alternative: Some((served, "v3")),
            scope,
            family: Family::Calico,
            role,
        }
    }

    const fn platform(
        name: &'static str,
        resource: &'static str,
        versions: &'static [&'static str],
        role: Role,
    ) -> Self {
        Self {
            versions,
            role,
            family: Family::Platform,
            ..Self::cilium(name, resource, Scope::Namespace)
        }
    }

    const fn istio(name: &'static str, resource: &'static str) -> Self {
        Self {
            versions: &["v1", "v1beta1"],
            family: Family::Istio,
            ..Self::cilium(name, resource, Scope::Namespace)
        }
    }
}

impl PolicyKind {
    /// All kinds.
    pub fn all() -> impl Iterator<Item = Self> {
        (0..KINDS.len()).map(Self)
    }

    /// The cluster-wide kinds of Kubernetes, which our node agent enforces.
    pub fn of_kubernetes() -> impl Iterator<Item = Self> {
        Self::all().filter(|kind| kind.family() == Family::Kubernetes)
    }

    /// The kind with this name. Calico's names are too common to be known without their API group.
    pub fn named(name: &str) -> Option<Self> {
        Self::all().find(|kind| kind.name() == name && kind.family() != Family::Calico)
    }

    /// The kind of a document, if its API version is known.
    pub fn of_document(document: &Value) -> Option<Self> {
        let (name, api_version) =
            (document.get("kind")?.as_str()?, document.get("apiVersion")?.as_str()?);
        Self::all().find(|kind| {
            kind.name() == name && kind.api_versions().any(|known| known == api_version)
        })
    }

    /// Whether the agent also writes this kind. Its objects stay [`Other`](crate::Object::Other).
    pub fn is_also_written(self) -> bool {
        self.name() == "AuthorizationPolicy"
    }

    /// Its resource in each API group that may serve it, as `PLURAL.GROUP`.
    pub fn resources(self) -> impl Iterator<Item = &'static str> {
        std::iter::once(self.resource()).chain(self.row().alternative.map(|(resource, _)| resource))
    }

    /// Each `GROUP/VERSION` that may serve it, the preferred one first.
    pub fn api_versions(self) -> impl Iterator<Item = String> {
        let row = self.row();
        let all =
            row.versions.iter().map(|version| (row.resource, *version)).chain(row.alternative);
        all.map(|(resource, version)| format!("{}/{version}", group_of(resource)))
    }

    pub(super) fn platform_translation(self) -> Option<platform::Translate> {
        if let Role::OfPlatform(translate) = self.row().role { Some(translate) } else { None }
    }

    pub(crate) fn family(self) -> Family {
        self.row().family
    }

    /// Whether its objects are policies, and not only referred to by them.
    pub(crate) fn has_rules(self) -> bool {
        !matches!(self.row().role, Role::Referenced)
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

    /// Whether its objects have a namespace.
    pub fn scope(self) -> Scope {
        self.row().scope
    }

    /// Identifies its object of this name; `namespace` is ignored if the kind has none.
    pub fn object(self, namespace: &str, name: &str) -> PolicyObject {
        // Calico's flow logs tell its kind from that of Kubernetes in the same way.
        let kind = if self.name() == "NetworkPolicy" { "CalicoNetworkPolicy" } else { self.name() };
        match self.scope() {
            Scope::Cluster => PolicyObject::cluster_wide(kind, name),
            Scope::Namespace => PolicyObject::namespaced(kind, namespace, name),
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
    /// Whether it is of the API group in which Calico stores its objects, where nothing sets defaults.
    pub(crate) fn is_stored(&self) -> bool {
        self.api_version().starts_with("crd.")
    }

    /// Reads a document of the given kind. Returns `None` if it is of none of these kinds, and an
    /// error if its version is not known, or if it is an unknown kind of Kubernetes' policies.
    pub(crate) fn read(name: &str, document: &Value) -> Option<Result<Self, String>> {
        let found = match document.get("apiVersion").and_then(Value::as_str) {
            Some(api_version) => {
                let (group, _) = api_version.split_once('/')?;
                let is_of_group = |kind: &PolicyKind| {
                    kind.resources().any(|resource| group_of(resource) == group)
                };
                let is_meant =
                    |kind: &PolicyKind| kind.name() == name || kind.family() == Family::Kubernetes;
                PolicyKind::all().filter(is_of_group).find(is_meant)?;
                PolicyKind::of_document(document)
                    .ok_or_else(|| format!("this kind is not supported in {api_version}"))
            }
            None => Ok(PolicyKind::named(name)?),
        };
        if found.as_ref().is_ok_and(|kind| kind.is_also_written()) {
            return None;
        }
        Some(found.map(|kind| Self { kind, document: document.clone() }))
    }

    /// Identifies it. Without a namespace it is in `default`, if its kind has one.
    pub fn object(&self) -> PolicyObject {
        self.kind.object(self.namespace().unwrap_or("default"), self.name())
    }

    /// Its `GROUP/VERSION`; empty if it has none.
    pub(crate) fn api_version(&self) -> &str {
        self.document["apiVersion"].as_str().unwrap_or_default()
    }

    pub(crate) fn labels(&self) -> Labels {
        let metadata = &self.document["metadata"];
        // Calico's API server stores the labels of an object in this annotation.
        let moved = metadata["annotations"]["projectcalico.org/metadata"].as_str();
        let moved: Value = moved
            .filter(|_| self.is_stored())
            .and_then(|text| text.parse().ok())
            .unwrap_or_default();
        let labels = [&moved, metadata].map(|metadata| metadata["labels"].as_object());
        let labels = labels.into_iter().flatten().flatten();
        labels.filter_map(|(key, value)| Some((key.as_str(), value.as_str()?))).collect()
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

    /// Translates it; `None` if that needs the other objects of its family.
    pub fn translate(&self) -> Option<(Policy, Vec<Diagnostic>)> {
        match self.kind.row().role {
            Role::Independent(translate) => Some(translate(self.object(), &self.document)),
            Role::Policy | Role::OfPlatform(_) | Role::Referenced => None,
        }
    }
}

fn group_of(resource: &str) -> &str {
    resource.split_once('.').unwrap_or_default().1
}
