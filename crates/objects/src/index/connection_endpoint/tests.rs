use rstest::rstest;

use super::*;
use crate::object;

/// Indexes of the objects in this order and in reverse order, which must give the same results.
fn indexes(text: &str) -> [Index; 2] {
    let (objects, diagnostics) = object::parse_objects("test", text);
    assert_eq!(diagnostics, []);
    [Index::of(objects.clone()), Index::of(objects.into_iter().rev())]
}

fn describe(endpoint: &Endpoint) -> String {
    match endpoint {
        Endpoint::Pod(pod) => {
            format!("{}/{} {:?}", pod.namespace, pod.name.as_deref().unwrap_or("?"), pod.addresses)
        }
        Endpoint::Node { name, labels, addresses } => {
            let labels: Vec<_> = labels.iter().map(|(key, _)| key).collect();
            format!("node {name} {labels:?} {addresses:?}")
        }
        Endpoint::Address(address) => address.to_string(),
        Endpoint::DomainName(name) => name.to_string(),
        Endpoint::Foreign(_) | Endpoint::Unknown => "unknown".to_owned(),
    }
}

const NODE: &str = "{kind: Node, metadata: {name: n1, labels: {role: edge}}, status: {addresses: [{type: InternalIP, address: 10.0.0.1}, {type: InternalIP, address: 'fd00::1'}]}}";

/// A pod of `shop` with fields of its spec and of its status.
fn pod(name: &str, spec: &str, status: &str) -> String {
    format!(
        "{{kind: Pod, metadata: {{name: {name}, namespace: shop, ownerReferences: [{{apiVersion: apps/v1, kind: \
         DaemonSet, name: agent, uid: u, controller: true}}]}}, spec: {{containers: [], {spec}}}, status: {{{status}}}}}"
    )
}

#[rstest]
#[case::unknown_address("10.0.9.9", "10.0.9.9")]
#[case::a_node_by_this_address_only("fd00::1", "node n1 [\"role\"] [fd00::1]")]
#[case::a_pod_by_this_address_only("10.244.0.1", "shop/two [10.244.0.1]")]
#[case::the_running_one_of_two("10.244.0.2", "shop/later [10.244.0.2]")]
#[case::the_first_of_two_that_run("10.244.0.3", "shop/one [10.244.0.3]")]
#[case::a_finished_pod("10.244.0.4", "10.244.0.4")]
#[case::the_node_of_a_pod_on_its_network("10.0.0.1", "node n1 [\"role\"] [10.0.0.1]")]
fn finds_the_current_owner_of_an_address(#[case] address: &str, #[case] expected: &str) {
    let running = |name, ips: &str| pod(name, "", &format!("phase: Running, podIPs: [{ips}]"));
    let objects = [
        NODE.to_owned(),
        running("two", "{ip: 10.244.0.1}, {ip: 'fd00:244::1'}"),
        pod("early", "", "phase: Pending, podIP: 10.244.0.2"),
        running("later", "{ip: 10.244.0.2}"),
        running("other", "{ip: 10.244.0.3}"),
        running("one", "{ip: 10.244.0.3}"),
        pod("done", "", "phase: Succeeded, podIP: 10.244.0.4"),
        pod("agent", "nodeName: n1, hostNetwork: true", "phase: Running, podIP: 10.0.0.1"),
    ];
    for index in indexes(&objects.join("\n---\n")) {
        assert_eq!(describe(&index.endpoint_at(address.parse().unwrap())), expected);
    }
}

#[rstest]
#[case::no_such_workload(&[], "none")]
#[case::running_pods(
    &[("a", "", "phase: Running, podIP: 10.244.0.1"), ("b", "", "phase: Failed")],
    "shop/a [10.244.0.1]",
)]
#[case::a_pod_that_may_start(&[("a", "", "phase: Succeeded")], "shop/? []")]
#[case::the_node_of_a_pod_on_its_network(
    &[("a", "nodeName: n1, hostNetwork: true", "podIP: 10.0.0.1")],
    "node n1 [\"role\"] [10.0.0.1, fd00::1]",
)]
#[case::an_unknown_node_by_the_address_of_its_pod(
    &[("a", "nodeName: n2, hostNetwork: true", "podIP: 10.0.0.2")],
    "node n2 [] [10.0.0.2]",
)]
#[case::a_node_where_it_may_start(
    &[("a", "hostNetwork: true", "phase: Succeeded")],
    "node n1 [\"role\"] [10.0.0.1, fd00::1]",
)]
fn the_endpoints_of_a_workload_are_its_pods(
    #[case] pods: &[(&str, &str, &str)],
    #[case] expected: &str,
) {
    let pods = pods.iter().map(|(name, spec, status)| pod(name, spec, status));
    let objects: Vec<String> = pods.chain([NODE.to_owned()]).collect();
    for index in indexes(&objects.join("\n---\n")) {
        let endpoints = index.endpoints_of(&Workload::new("shop", "DaemonSet", "agent"));
        let texts = endpoints
            .map(|endpoints| endpoints.iter().map(describe).collect::<Vec<_>>().join(", "));
        assert_eq!(texts.as_deref().unwrap_or("none"), expected);
    }
}

#[test]
fn a_workload_on_the_hosts_network_has_an_unknown_node_if_none_is_known() {
    for index in indexes(&pod("a", "hostNetwork: true", "phase: Succeeded")) {
        let endpoints = index.endpoints_of(&Workload::new("shop", "DaemonSet", "agent")).unwrap();
        assert_eq!(endpoints.iter().map(describe).collect::<Vec<_>>(), ["node  [] []"]);
    }
}

#[rstest]
#[case::a_job_that_is_done("Job", &["Succeeded", "Failed"], "shop/? []")]
#[case::a_job_that_runs("Job", &["Failed", "Running"], "shop/pod-1 []")]
#[case::a_workload_that_starts_others("DaemonSet", &["Failed"], "shop/? []")]
fn finished_pods_are_not_endpoints(
    #[case] kind: &str,
    #[case] phases: &[&str],
    #[case] expected: &str,
) {
    let pods = phases.iter().enumerate().map(|(number, phase)| {
        let pod = pod(&format!("pod-{number}"), "", &format!("phase: {phase}"));
        pod.replace("DaemonSet", kind)
    });
    for index in indexes(&pods.collect::<Vec<_>>().join("\n---\n")) {
        let endpoints = index.endpoints_of(&Workload::new("shop", kind, "agent")).unwrap();
        assert_eq!(endpoints.iter().map(describe).collect::<Vec<_>>().join(", "), expected);
    }
}

#[test]
fn a_finished_pod_has_no_endpoints() {
    for index in
        indexes("{kind: Pod, metadata: {name: web, namespace: shop}, status: {phase: Failed}}")
    {
        assert_eq!(index.endpoints_of(&Workload::new("shop", "Pod", "web")), Some(vec![]));
    }
}

#[test]
fn a_controlled_object_is_not_a_top_workload() {
    let set = "{kind: ReplicaSet, apiVersion: apps/v1, metadata: {name: web-1, namespace: shop, ownerReferences: \
               [{apiVersion: apps/v1, kind: Deployment, name: web, uid: u, controller: true}]}, spec: {replicas: 0, \
               selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}}}}";
    for index in indexes(set) {
        let all: Vec<&Workload> = index.top_workloads().collect();
        assert_eq!(all, [&Workload::new("shop", "Deployment", "web")]);
    }
}

#[test]
fn ignores_an_owner_without_a_kind() {
    let pod = "{kind: Pod, metadata: {name: web, namespace: shop, ownerReferences: [{name: web, controller: true}]}}";
    let [index, _] = indexes(pod);
    let all: Vec<&Workload> = index.top_workloads().collect();
    assert_eq!(all, [&Workload::new("shop", "Pod", "web")]);
}
