use rstest::rstest;

use super::*;
use crate::object::parse_objects;

const NODE: &str = "{kind: Node, apiVersion: v1, metadata: {name: n1}, status: {addresses: [{type: InternalIP, address: 192.0.2.1}]}}
---
{kind: EndpointSlice, apiVersion: discovery.k8s.io/v1, addressType: IPv4, metadata: {name: kubernetes, namespace: default, labels: {kubernetes.io/service-name: kubernetes}}, ports: [{name: https, port: 6443, protocol: TCP}], endpoints: [{addresses: [192.0.2.1]}]}
---
";

fn plugin(name: &str) -> String {
    format!(
        "{{kind: DaemonSet, apiVersion: apps/v1, metadata: {{name: {name}, namespace: kube-system}}, \
         spec: {{selector: {{}}, template: {{spec: {{hostNetwork: true, containers: []}}}}}}}}\n---\n"
    )
}

fn index(text: &str) -> Index {
    let (objects, diagnostics) = parse_objects("test", text);
    assert_eq!(diagnostics, []);
    Index::of(objects)
}

/// An index without objects has the same enforcer, and the same endpoint at the API server's
/// address, as the one whose enforcement was stored.
#[rstest]
#[case::cilium("cilium")]
#[case::calico("calico-node")]
#[case::a_distribution("canal")]
#[case::nothing_enforced("kube-flannel-ds")]
#[case::a_mesh("ztunnel")]
#[case::unclear("aws-node")]
fn what_is_stored_decides_like_the_objects(#[case] name: &str) {
    let full = index(&format!("{NODE}{}", plugin(name).replace("kube-system", "istio-system")));
    let stored = serde_json::to_string(&full.enforcement().unwrap()).unwrap();
    let mut restored = Index::default();
    restored.restore_enforcement(&serde_json::from_str(&stored).unwrap());
    for backend in [Backend::Kubernetes, Backend::Istio] {
        assert_eq!(restored.enforcer(None, backend), full.enforcer(None, backend));
    }
    assert_eq!(restored.network_plugin(), full.network_plugin());
    assert_eq!(restored.address_matching(), full.address_matching());
    let address = IpAddr::from([192, 0, 2, 1]);
    assert_eq!(restored.endpoint_at(address), full.endpoint_at(address));
    assert!(restored.is_empty());
}

#[test]
fn present_objects_are_preferred() {
    let earlier = index(&plugin("cilium")).enforcement().unwrap();
    let mut present = index(&plugin("calico-node"));
    let expected = present.enforcement();
    present.restore_enforcement(&earlier);
    assert_eq!(present.enforcement(), expected);
    assert_eq!(index(NODE).enforcement(), None);
}

#[rstest]
#[case::alone(&["aws-node"], Some(Plugin::AWS_VPC_CNI))]
#[case::beside_cilium(&["aws-node", "cilium"], None)]
#[case::beside_calico(&["aws-node", "calico-node"], None)]
#[case::only_on_request(&["kube-router"], None)]
fn rules_are_adapted_to_the_amazon_vpc_cni(
    #[case] names: &[&str],
    #[case] expected: Option<Plugin>,
) {
    let objects: String = names.iter().map(|name| plugin(name)).collect();
    assert_eq!(index(&objects).plugin_to_adapt_to(), expected);
}
