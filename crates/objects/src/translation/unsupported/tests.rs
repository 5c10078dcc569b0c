use rstest::rstest;
use serde_json::json;

use super::*;

/// Objects as their APIs define them, with how they are named, or an empty text if they do not
/// decide about connections.
#[rstest]
#[case::openshift("k8s.ovn.org/v1", "EgressFirewall", "EgressFirewall shop/a")]
#[case::openshift_sdn(
    "network.openshift.io/v1",
    "EgressNetworkPolicy",
    "EgressNetworkPolicy shop/a"
)]
#[case::aws("vpcresources.k8s.aws/v1beta1", "SecurityGroupPolicy", "SecurityGroupPolicy shop/a")]
#[case::eks("networking.k8s.aws/v1alpha1", "ClusterNetworkPolicy", "ClusterNetworkPolicy shop/a")]
#[case::eks_copy("networking.k8s.aws/v1alpha1", "PolicyEndpoint", "")]
#[case::linkerd_server("policy.linkerd.io/v1beta3", "Server", "Server shop/a")]
#[case::linkerd_rule(
    "policy.linkerd.io/v1beta1",
    "ServerAuthorization",
    "ServerAuthorization shop/a"
)]
#[case::linkerd("policy.linkerd.io/v1alpha1", "AuthorizationPolicy", "AuthorizationPolicy shop/a")]
#[case::antrea("crd.antrea.io/v1beta1", "ClusterNetworkPolicy", "ClusterNetworkPolicy shop/a")]
#[case::antrea_copy("controlplane.antrea.io/v1beta2", "NetworkPolicy", "")]
#[case::nsx("crd.nsx.vmware.com/v1alpha1", "SecurityPolicy", "SecurityPolicy shop/a")]
#[case::cilium_endpoint("cilium.io/v2", "CiliumEndpoint", "")]
#[case::istio("security.istio.io/v1", "AuthorizationPolicy", "AuthorizationPolicy shop/a")]
#[case::istio_permissive("security.istio.io/v1", "PeerAuthentication", "")]
#[case::kuma("kuma.io/v1alpha1", "MeshTrafficPermission", "MeshTrafficPermission shop/a")]
#[case::consul("consul.hashicorp.com/v1alpha1", "ServiceIntentions", "ServiceIntentions shop/a")]
#[case::gke("networking.gke.io/v1alpha1", "FQDNNetworkPolicy", "FQDNNetworkPolicy shop/a")]
#[case::old_kubernetes("extensions/v1beta1", "NetworkPolicy", "NetworkPolicy shop/a")]
#[case::no_policy("argoproj.io/v1alpha1", "Rollout", "")]
#[case::a_server_of_another_api("example.com/v1", "Server", "")]
fn names_policies_that_decide_about_connections(
    #[case] api_version: &str,
    #[case] kind: &str,
    #[case] expected: &str,
) {
    let metadata = json!({"name": "a", "namespace": "shop"});
    let document = json!({"apiVersion": api_version, "kind": kind, "metadata": metadata});
    let name = UnsupportedPolicy::read(&document).map(|policy| policy.to_string());
    assert_eq!(name.unwrap_or_default(), expected);
}
