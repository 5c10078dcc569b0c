use netenf_objects::Index;
use netenf_objects::object::parse_objects;
use netenf_policy::Protocol;
use rstest::rstest;

use crate::evaluator::reachability::Reachability;
use crate::query::{NoRecordedSelectors, Query, QueryContext};

const CILIUM: &str = "{kind: DaemonSet, metadata: {name: cilium, namespace: kube-system}, spec: {selector: {}, template: {spec: {hostNetwork: true, containers: []}}}}";
const CALICO: &str = "{kind: DaemonSet, metadata: {name: calico-node, namespace: kube-system}, spec: {selector: {}, template: {spec: {hostNetwork: true, containers: []}}}}";
const MATCHES_NODES: &str = "{apiVersion: v1, kind: ConfigMap, metadata: {name: cilium-config, namespace: kube-system}, data: {policy-cidr-match-mode: nodes}}";

/// Two pods on one node and another node, with a policy for `web`.
fn cluster(more: &[&str], policy: &str) -> Index {
    let pod = |name: &str, address: &str| {
        format!(
            "{{kind: Pod, metadata: {{name: {name}, namespace: shop, labels: {{app: {name}}}}}, spec: {{nodeName: n1, \
             containers: []}}, status: {{phase: Running, podIP: {address}}}}}"
        )
    };
    let policy = format!(
        "{{kind: NetworkPolicy, apiVersion: networking.k8s.io/v1, metadata: {{name: p, namespace: shop}}, spec: \
         {{podSelector: {{matchLabels: {{app: web}}}}, {policy}}}}}"
    );
    let mut objects = vec![
        "{kind: Node, metadata: {name: n2}, status: {addresses: [{type: InternalIP, address: 192.168.7.2}]}}".to_owned(),
        pod("web", "10.42.0.5"),
        pod("db", "10.42.0.6"),
        policy,
    ];
    objects.extend(more.iter().map(ToString::to_string));
    let (objects, diagnostics) = parse_objects("test", &objects.join("\n---\n"));
    assert_eq!(diagnostics, []);
    Index::of(objects)
}

/// Whether the connection is allowed, and the notes.
fn ask(index: &Index, from: &str, to: &str) -> (bool, String) {
    let context = QueryContext {
        index,
        resources: &[],
        namespace: Some("shop"),
        recorded_selectors: &NoRecordedSelectors,
        trust_domain: None,
    };
    let reach = Reachability::new(index.policies());
    let query = Query::parse(&context, from, to, (Protocol::Tcp, 8080)).unwrap();
    let answer = query.evaluate(&context, &reach).unwrap();
    (answer.denied == 0, answer.notes.join("\n"))
}

const ANY_ADDRESS: &str = "policyTypes: [Egress], egress: [{to: [{ipBlock: {cidr: 0.0.0.0/0, except: [169.254.169.254/32]}}]}]";
const NO_POD: &str = "an ipBlock contains the address of the pod, but Cilium matches no pods by address: select them by labels";
const NO_NODE: &str = "an ipBlock contains the address of the node, but Cilium matches no nodes by address: allow them with entities in a CiliumNetworkPolicy";

/// Cilium matches neither pods nor nodes with an `ipBlock`, unless it is told to.
#[rstest]
#[case::pod(&[CILIUM], "pod/db", (false, NO_POD))]
#[case::pod_by_its_address(&[CILIUM], "10.42.0.6", (false, NO_POD))]
#[case::node(&[CILIUM], "node/n2", (false, NO_NODE))]
#[case::node_with_the_setting(&[CILIUM, MATCHES_NODES], "node/n2", (true, ""))]
#[case::pod_with_the_setting_for_nodes(&[CILIUM, MATCHES_NODES], "pod/db", (false, NO_POD))]
#[case::outside(&[CILIUM], "203.0.113.7", (true, ""))]
#[case::excluded(&[CILIUM], "169.254.169.254", (false, ""))]
#[case::other_plugin(&[CALICO], "pod/db", (true, ""))]
#[case::unknown_plugin(&[], "node/n2", (true, ""))]
fn the_network_plugin_decides_whom_an_ip_block_matches(
    #[case] plugin: &[&str],
    #[case] to: &str,
    #[case] (is_allowed, note): (bool, &str),
) {
    let index = cluster(plugin, ANY_ADDRESS);
    assert_eq!(ask(&index, "pod/web", to), (is_allowed, note.to_owned()));
}

const FROM_OFFICE: &str =
    "policyTypes: [Ingress], ingress: [{from: [{ipBlock: {cidr: 203.0.113.0/24}}]}]";
const FROM_NODES_TOO: &str = "policyTypes: [Ingress], ingress: [{from: [{ipBlock: {cidr: 203.0.113.0/24}}, {ipBlock: {cidr: 192.168.7.0/24}}]}]";
const HIDDEN: &str = "through Service shop/web the client may have the address of a node, which is denied: set externalTrafficPolicy: Local, or allow the nodes";

#[rstest]
#[case::hidden("type: LoadBalancer", FROM_OFFICE, HIDDEN)]
#[case::kept("type: LoadBalancer, externalTrafficPolicy: Local", FROM_OFFICE, "")]
#[case::nodes_are_allowed("type: NodePort", FROM_NODES_TOO, "")]
#[case::inside("type: ClusterIP", FROM_OFFICE, "")]
fn a_service_may_hide_an_allowed_client(
    #[case] service: &str,
    #[case] policy: &str,
    #[case] note: &str,
) {
    let service = format!(
        "{{kind: Service, metadata: {{name: web, namespace: shop}}, spec: {{selector: {{app: web}}, ports: [{{port: 8080}}], {service}}}}}"
    );
    let index = cluster(&[&service], policy);
    assert_eq!(ask(&index, "203.0.113.7", "pod/web"), (true, note.to_owned()));
}

/// No selector matches a pod on the host's network; its node has to be allowed.
#[rstest]
#[case::by_labels("{podSelector: {matchLabels: {app: agent}}}", false)]
#[case::by_all_labels("{namespaceSelector: {}}", false)]
#[case::by_the_address_of_its_node("{ipBlock: {cidr: 192.168.7.2/32}}", true)]
fn a_pod_on_the_hosts_network_is_its_node(#[case] peer: &str, #[case] is_allowed: bool) {
    let agent = "{kind: Pod, metadata: {name: agent, namespace: shop, labels: {app: agent}}, spec: {nodeName: n2, hostNetwork: true, containers: []}, status: {phase: Running, podIP: 192.168.7.2}}";
    let index =
        cluster(&[agent], &format!("policyTypes: [Ingress], ingress: [{{from: [{peer}]}}]"));
    let note = "shop/pod/agent is on the host's network: policies treat it as its node, which no pod selector matches";
    assert_eq!(ask(&index, "pod/agent", "pod/web"), (is_allowed, note.to_owned()));
}
