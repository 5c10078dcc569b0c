//! What differs in Cilium, also where it enforces NetworkPolicies.

use netenf_objects::Plugin;

/// The controllers and usual classes of its own Ingress and Gateway API.
pub(crate) const CONTROLLERS: [&str; 3] =
    ["cilium", "cilium.io/ingress-controller", "io.cilium/gateway-controller"];

/// The beginnings of the label keys that it leaves out of identities by default:
/// <https://docs.cilium.io/en/stable/operations/performance/scalability/identity-relevant-labels/>
const IGNORED_LABELS: [&str; 14] = [
    "annotation",
    "apps.kubernetes.io/pod-index",
    "batch.kubernetes.io/controller-uid",
    "batch.kubernetes.io/job-completion-index",
    "controller-revision-hash",
    "controller-uid",
    "etcd_node",
    "io.kubernetes",
    "k8s.io",
    "kubernetes.io",
    "pod-template-generation",
    "pod-template-hash",
    "statefulset.kubernetes.io/pod-name",
    "topology.kubernetes.io",
];

/// Whether the plugin is Cilium or is built on it: it matches identities instead of addresses.
pub(crate) const fn is_base_of(enforcer: Plugin) -> bool {
    !enforcer.blocks_match_nodes
}

/// Whether a selector with this key matches no pod.
pub(crate) fn ignores_label(key: &str) -> bool {
    key.contains("beta.kubernetes.io") || IGNORED_LABELS.iter().any(|start| key.starts_with(start))
}
