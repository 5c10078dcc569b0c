use crate::{Index, ObjectNames};
use netenf_api::Backend::{Istio, Kubernetes};
use netenf_learn::Timestamp;
use rstest::rstest;

use super::*;
use crate::object::{Object, parse_objects};

fn objects(text: &str) -> Vec<Object> {
    let (objects, diagnostics) = parse_objects("test", text);
    assert_eq!(diagnostics, []);
    objects
}

/// A `DaemonSet` on the host's network with one container.
fn daemon_set(key: &str, container: &str) -> String {
    let (namespace, name) = key.split_once('/').unwrap();
    format!(
        "{{apiVersion: apps/v1, kind: DaemonSet, metadata: {{name: {name}, namespace: {namespace}}}, spec: {{selector: \
         {{matchLabels: {{app: x}}}}, template: {{metadata: {{labels: {{app: x}}}}, spec: {{hostNetwork: true, \
         containers: [{container}]}}}}}}}}\n---\n"
    )
}

/// The enforcer of `backend` as text.
fn enforcer_text(text: &str, backend: Backend) -> String {
    match Index::of(objects(text)).enforcer(None, backend) {
        Enforcer::Present { name } => format!("present: {name}"),
        Enforcer::Absent { why } => format!("absent: {why}"),
        Enforcer::Unknown => "unknown".to_owned(),
    }
}

const AWS: &str = "{name: aws-node}, {name: aws-eks-nodeagent, image: amazon/aws-network-policy-agent:v1.1.1, args: \
                   [--enable-ipv6=false, --enable-network-policy=";

/// Containers as in the manifests of the projects.
#[rstest]
#[case::cilium("kube-system/cilium", "{name: cilium-agent}", "present: Cilium")]
#[case::our_agent("netenf/agent", "{name: agent, args: [node, --enforce]}", "present: netenf")]
#[case::our_observer("netenf/agent", "{name: agent, args: [node, --dns-names]}", "unknown")]
#[case::another_program("shop/audit", "{name: audit, args: [--enforce]}", "unknown")]
#[case::calico("calico-system/calico-node", "{name: calico-node}", "present: Calico")]
#[case::rancher("kube-system/rke2-canal", "{name: calico-node}", "present: Calico (Canal)")]
#[case::antrea("kube-system/antrea-agent", "{name: antrea-agent}", "present: Antrea")]
#[case::openshift(
    "openshift-ovn-kubernetes/ovnkube-node",
    "{name: ovnkube-controller}",
    "present: OVN-Kubernetes"
)]
#[case::azure(
    "kube-system/azure-npm",
    "{name: azure-npm}",
    "present: Azure Network Policy Manager"
)]
#[case::gke("kube-system/anetd", "{name: cilium-agent}", "present: Cilium (GKE Dataplane V2)")]
#[case::our_node_agent("netenf/netenf-node", "{name: agent}", "unknown")]
#[case::kube_network_policies(
    "kube-system/kube-network-policies",
    "{name: x}",
    "present: kube-network-policies"
)]
#[case::renamed(
    "policy/other",
    "{name: x, image: 'registry.k8s.io/networking/kube-network-policies:v1.1.1'}",
    "present: kube-network-policies"
)]
#[case::firewall(
    "kube-system/kube-router",
    "{name: kube-router, args: [--run-router=true, --run-firewall=true]}",
    "present: kube-router"
)]
#[case::firewall_by_default(
    "kube-system/kube-router",
    "{name: kube-router, args: [--run-router=true]}",
    "present: kube-router"
)]
#[case::no_firewall(
    "kube-system/kube-router",
    "{name: kube-router, args: [--run-firewall=false]}",
    "absent: kube-router runs without its firewall"
)]
#[case::last_value(
    "kube-system/kube-router",
    "{name: kube-router, command: [kube-router, --run-firewall], args: [--run-firewall=false]}",
    "absent: kube-router runs without its firewall"
)]
#[case::invalid_value(
    "kube-system/kube-router",
    "{name: kube-router, args: [--run-firewall=$(FIREWALL)]}",
    "unknown"
)]
#[case::flannel(
    "kube-flannel/kube-flannel-ds",
    "{name: kube-flannel, image: 'ghcr.io/flannel-io/flannel:v0.26.7'}",
    "absent: flannel enforces no policies"
)]
#[case::flannel_with_policies(
    "kube-flannel/kube-flannel-ds",
    "{name: kube-flannel}, {name: x, image: 'registry.k8s.io/networking/kube-network-policies:v0.7.0@sha256:1f'}",
    "present: kube-network-policies"
)]
#[case::weave("kube-system/weave-net", "{name: weave}, {name: weave-npc}", "present: Weave Net")]
#[case::weave_with_a_sidecar(
    "kube-system/weave-net",
    "{name: weave-npc}, {name: kube-network-policies}",
    "present: kube-network-policies"
)]
#[case::weave_without_its_policy_controller(
    "kube-system/weave-net",
    "{name: weave}",
    "absent: Weave Net runs without its policy controller"
)]
#[case::aws_with_policies("kube-system/aws-node", &format!("{AWS}true]}}"), "present: Amazon VPC CNI")]
#[case::aws_without("kube-system/aws-node", &format!("{AWS}false]}}"), "absent: the Amazon VPC CNI runs without network policies")]
#[case::kindnet(
    "kube-system/kindnet",
    "{name: kindnet-cni, image: 'docker.io/kindest/kindnetd:v20241212-9f82dd49'}",
    "present: kindnet"
)]
#[case::kindnet_of_its_own_project(
    "kube-system/kindnet",
    "{name: kindnet-cni, image: 'registry.k8s.io/networking/kindnet:v1.0.0'}",
    "present: kindnet"
)]
#[case::kindnet_without_policies(
    "kube-system/kindnet",
    "{name: kindnet-cni, image: 'kindnet:v1.0.0', command: [kindnetd, --network-policy=false]}",
    "absent: kindnet runs without network policies"
)]
#[case::kindnet_of_kind_0_23(
    "kube-system/kindnet",
    "{name: kindnet-cni, image: 'docker.io/kindest/kindnetd:v20240513-cd2ac642'}",
    "absent: this version of kindnet enforces no policies"
)]
#[case::kindnet_of_unclear_version(
    "kube-system/kindnet",
    "{name: kindnet-cni, image: 'docker.io/kindest/kindnetd:v20240726'}",
    "unknown"
)]
#[case::kindnet_of_another_name(
    "kube-system/kindnet",
    "{name: kindnet-cni, image: 'kindnet:own'}",
    "unknown"
)]
#[case::no_plugin("kube-system/kube-proxy", "{name: kube-proxy}", "unknown")]
fn detects_a_network_plugin_by_its_daemon_set(
    #[case] key: &str,
    #[case] containers: &str,
    #[case] expected: &str,
) {
    assert_eq!(enforcer_text(&daemon_set(key, containers), Kubernetes), expected);
    // The agent keeps only the fields that are needed for detection.
    let trimmed = objects(&daemon_set(key, containers)).into_iter().map(|object| match object {
        Object::DaemonSet(mut set) => {
            let pod = set.spec.as_mut().and_then(|spec| spec.template.spec.as_mut()).unwrap();
            for container in &mut pod.containers {
                let (image, args) = detection_fields(container);
                *container =
                    Container { name: container.name.clone(), image, args, ..Container::default() };
            }
            Object::DaemonSet(set)
        }
        other => other,
    });
    let trimmed = Index::of(trimmed).enforcer(None, Kubernetes);
    assert_eq!(
        trimmed,
        Index::of(objects(&daemon_set(key, containers))).enforcer(None, Kubernetes)
    );
}

/// A tenant can choose the name of a `DaemonSet`, but cannot run it on the host's network.
#[rstest]
#[case::off_the_hosts_network(&daemon_set("shop/cilium", "{name: cilium-agent}").replace("hostNetwork: true, ", ""))]
#[case::ztunnel_elsewhere(&daemon_set("shop/ztunnel", "{name: istio-proxy}"))]
fn ignores_daemon_sets_that_a_tenant_can_create(#[case] text: &str) {
    assert_eq!(
        [enforcer_text(text, Kubernetes), enforcer_text(text, Istio)],
        ["unknown", "unknown"]
    );
}

#[test]
fn detects_ztunnel_in_any_namespace_by_its_host_folder() {
    let volumes = "volumes: [{name: cni, hostPath: {path: /var/run/ztunnel}}], containers";
    let cluster = daemon_set("mesh/ztunnel", "{name: istio-proxy}").replace("containers", volumes);
    assert_eq!(enforcer_text(&cluster, Istio), "present: Istio (ztunnel)");
}

fn k3s(arguments: &str) -> String {
    format!(
        "{{apiVersion: v1, kind: Node, metadata: {{name: one, annotations: {{k3s.io/node-args: '{arguments}'}}}}}}\n---\n"
    )
}

#[rstest]
#[case::server(r#"["server","--tls-san","k3s.example"]"#, "present: k3s")]
#[case::off(
    r#"["server","--disable-network-policy"]"#,
    "absent: k3s runs without its network policy controller"
)]
#[case::agent(r#"["agent"]"#, "unknown")]
#[case::cut(r#"["server","--disable-netw..."#, "unknown")]
fn detects_k3s_by_its_nodes(#[case] arguments: &str, #[case] expected: &str) {
    assert_eq!(enforcer_text(&k3s(arguments), Kubernetes), expected);
}

#[rstest]
#[case::nothing("", "unknown")]
#[case::one_of_two_enforces(&(daemon_set("kube-flannel/kube-flannel-ds", "{name: f}") + &daemon_set("kube-system/cilium", "{name: c}")), "present: Cilium")]
#[case::k3s_beside_flannel(&(daemon_set("kube-flannel/kube-flannel-ds", "{name: f}") + &k3s(r#"["server"]"#)), "present: k3s")]
#[case::one_is_unclear(&(daemon_set("kube-flannel/kube-flannel-ds", "{name: f}") + &daemon_set("kube-system/kindnet", "{name: kindnet-cni}")), "unknown")]
#[case::a_mesh_enforces_no_network_policies(&daemon_set("istio-system/ztunnel", "{name: istio-proxy}"), "unknown")]
fn combines_all_plugins_of_a_cluster(#[case] text: &str, #[case] expected: &str) {
    assert_eq!(enforcer_text(text, Kubernetes), expected);
}

#[rstest]
#[case(Some(Provider::Hubble), Kubernetes, Enforcer::Present { name: "Cilium" })]
#[case(Some(Provider::Goldmane), Kubernetes, Enforcer::Present { name: "Calico" })]
#[case(Some(Provider::Node), Kubernetes, Enforcer::Absent { why: "flannel enforces no policies" })]
#[case(Some(Provider::Ztunnel), Istio, Enforcer::Present { name: "Istio" })]
#[case(Some(Provider::Ztunnel), Kubernetes, Enforcer::Absent { why: "flannel enforces no policies" })]
#[case(Some(Provider::Hubble), Istio, Enforcer::Present { name: "Istio (ztunnel)" })]
#[case(None, Istio, Enforcer::Present { name: "Istio (ztunnel)" })]
fn a_provider_enforces_the_policies_of_its_backend(
    #[case] provider: Option<Provider>,
    #[case] backend: Backend,
    #[case] expected: Enforcer,
) {
    let cluster = daemon_set("kube-flannel/kube-flannel-ds", "{name: f}")
        + &daemon_set("istio-system/ztunnel", "{name: z}");
    assert_eq!(Index::of(objects(&cluster)).enforcer(provider, backend), expected);
}

#[test]
fn forgets_a_plugin_that_was_deleted_or_turned_off() {
    let cilium = objects(&daemon_set("kube-system/cilium", "{name: c}")).remove(0);
    let mut index = Index::of([cilium.clone()]);
    index.delete(&cilium, Timestamp(0));
    assert_eq!(index.enforcer(None, Kubernetes), Enforcer::Unknown);

    index.apply(cilium.clone());
    index.remove_unlisted(&cilium.kind(), &ObjectNames::default(), Timestamp(0));
    assert_eq!(index.enforcer(None, Kubernetes), Enforcer::Unknown);

    let router = |value: &str| {
        let container = format!("{{name: kube-router, args: [--run-firewall={value}]}}");
        objects(&daemon_set("kube-system/kube-router", &container)).remove(0)
    };
    index.apply(router("true"));
    index.apply(router("false"));
    assert_eq!(
        index.enforcer(None, Kubernetes),
        Enforcer::Absent { why: "kube-router runs without its firewall" }
    );
}
