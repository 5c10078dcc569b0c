//! Custom resource definitions of other projects.

use std::path::PathBuf;

use serde_json::{Value, json};

/// The kinds of policies that the agent reads.
pub const POLICY_KINDS: [&str; 4] = [
    "AuthorizationPolicy",
    "AdminNetworkPolicy",
    "BaselineAdminNetworkPolicy",
    "ClusterNetworkPolicy",
];

const POLICY_GROUP: &str = "policy.networking.k8s.io";
const CALICO_GROUP: &str = "projectcalico.org";

/// Kind, plural, group, version and scope.
const KINDS: [[&str; 5]; 11] = [
    ["Alertmanager", "alertmanagers", "monitoring.coreos.com", "v1", "Namespaced"],
    ["AuthorizationPolicy", "authorizationpolicies", "security.istio.io", "v1", "Namespaced"],
    ["AdminNetworkPolicy", "adminnetworkpolicies", POLICY_GROUP, "v1alpha1", "Cluster"],
    [
        "BaselineAdminNetworkPolicy",
        "baselineadminnetworkpolicies",
        POLICY_GROUP,
        "v1alpha1",
        "Cluster",
    ],
    ["ClusterNetworkPolicy", "clusternetworkpolicies", POLICY_GROUP, "v1alpha2", "Cluster"],
    ["Certificate", "certificates", "cert-manager.io", "v1", "Namespaced"],
    ["Issuer", "issuers", "cert-manager.io", "v1", "Namespaced"],
    ["Gateway", "gateways", "gateway.networking.k8s.io", "v1", "Namespaced"],
    ["Prometheus", "prometheuses", "monitoring.coreos.com", "v1", "Namespaced"],
    ["Server", "servers", "policy.linkerd.io", "v1beta3", "Namespaced"],
    ["ServiceMonitor", "servicemonitors", "monitoring.coreos.com", "v1", "Namespaced"],
];

/// The kinds of plugins, meshes and platforms that the agent only reads, in the same form.
const PLUGIN_KINDS: [[&str; 5]; 17] = [
    [
        "ApplicationNetworkPolicy",
        "applicationnetworkpolicies",
        "networking.k8s.aws",
        "v1alpha1",
        "Namespaced",
    ],
    ["EgressFirewall", "egressfirewalls", "k8s.ovn.org", "v1", "Namespaced"],
    ["FQDNNetworkPolicy", "fqdnnetworkpolicies", "networking.gke.io", "v1alpha1", "Namespaced"],
    ["NodeClass", "nodeclasses", "eks.amazonaws.com", "v1", "Cluster"],
    ["PeerAuthentication", "peerauthentications", "security.istio.io", "v1", "Namespaced"],
    ["CiliumNetworkPolicy", "ciliumnetworkpolicies", "cilium.io", "v2", "Namespaced"],
    [
        "CiliumClusterwideNetworkPolicy",
        "ciliumclusterwidenetworkpolicies",
        "cilium.io",
        "v2",
        "Cluster",
    ],
    ["CiliumCIDRGroup", "ciliumcidrgroups", "cilium.io", "v2", "Cluster"],
    ["GlobalNetworkPolicy", "globalnetworkpolicies", CALICO_GROUP, "v3", "Cluster"],
    ["NetworkPolicy", "networkpolicies", CALICO_GROUP, "v3", "Namespaced"],
    ["StagedGlobalNetworkPolicy", "stagedglobalnetworkpolicies", CALICO_GROUP, "v3", "Cluster"],
    ["StagedNetworkPolicy", "stagednetworkpolicies", CALICO_GROUP, "v3", "Namespaced"],
    [
        "StagedKubernetesNetworkPolicy",
        "stagedkubernetesnetworkpolicies",
        CALICO_GROUP,
        "v3",
        "Namespaced",
    ],
    ["Tier", "tiers", CALICO_GROUP, "v3", "Cluster"],
    ["GlobalNetworkSet", "globalnetworksets", CALICO_GROUP, "v3", "Cluster"],
    ["NetworkSet", "networksets", CALICO_GROUP, "v3", "Namespaced"],
    ["HostEndpoint", "hostendpoints", CALICO_GROUP, "v3", "Cluster"],
];

/// The names of the kinds of plugins, meshes and platforms that the agent only reads.
pub fn plugin_kinds() -> impl Iterator<Item = &'static str> {
    PLUGIN_KINDS.into_iter().map(|[kind, ..]| kind)
}

/// A definition of `kind` that accepts any object.
///
/// # Panics
/// If the kind is unknown.
pub fn schemaless(kind: &str) -> Value {
    let [kind, plural, group, version, scope] = row(kind);
    let schema = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
    json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {
            "name": format!("{plural}.{group}"),
            "annotations": {"api-approved.kubernetes.io": "unapproved, for a test"},
        },
        "spec": {
            "group": group, "scope": scope,
            "names": {"kind": kind, "plural": plural, "singular": kind.to_lowercase()},
            "versions": [{"name": version, "served": true, "storage": true, "schema": {"openAPIV3Schema": schema}}],
        },
    })
}

/// The file with the project's own definition of `kind`; `None` without the
/// [shared test data](crate::shared).
///
/// # Panics
/// If the kind is unknown.
pub fn published(kind: &str) -> Option<PathBuf> {
    let [_, plural, group, ..] = row(kind);
    Some(crate::shared()?.join(format!("crds/{group}_{plural}.yaml")))
}

fn row(kind: &str) -> [&'static str; 5] {
    KINDS
        .into_iter()
        .chain(PLUGIN_KINDS)
        .find(|row| row[0] == kind)
        .expect("the kind is in the table")
}
