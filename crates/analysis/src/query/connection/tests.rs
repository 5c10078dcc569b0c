use netenf_objects::Index;
use netenf_objects::object::{Object, parse_objects};
use netenf_policy::Protocol;
use netenf_proposals::lifecycle::Resource;
use rstest::rstest;

use crate::evaluator::reachability::Reachability;
use crate::query::{NoRecordedSelectors, PolicyScope, Query, QueryContext, applicable_policies};

/// Pods, Services and a node.
const CLUSTER: &str = "
{kind: Node, metadata: {name: n1}, status: {addresses: [{type: InternalIP, address: 192.168.7.11}]}}
---
{kind: Pod, metadata: {name: web, namespace: shop, labels: {app: web}}, spec: {serviceAccountName: web, nodeName: n1, containers: [{name: c, ports: [{containerPort: 80, hostPort: 8000}]}]}, status: {phase: Running, podIP: 10.42.0.5}}
---
{kind: Pod, metadata: {name: db-0, namespace: shop, labels: {app: db}}, spec: {nodeName: n1, containers: [{name: c, ports: [{containerPort: 8080}]}]}, status: {phase: Running, podIP: 10.42.0.6}}
---
{kind: Service, metadata: {name: db, namespace: shop}, spec: {type: NodePort, clusterIP: 10.43.9.9, selector: {app: db}, ports: [{port: 80, targetPort: 8080, nodePort: 30080}]}}
---
{kind: Service, metadata: {name: peers, namespace: shop}, spec: {clusterIP: None, selector: {app: db}, ports: [{port: 80, targetPort: 8080}]}}
---
{kind: Service, metadata: {name: shared, namespace: shop}, spec: {type: ExternalName, externalName: db.shop.svc.cluster.local}}
---
{kind: Service, metadata: {name: partner, namespace: shop}, spec: {type: ExternalName, externalName: api.example.com}}
---
{kind: Service, metadata: {name: loop, namespace: shop}, spec: {type: ExternalName, externalName: loop.shop.svc}}
---
{kind: Service, metadata: {name: kubernetes, namespace: default}, spec: {clusterIP: 10.43.0.1, ports: [{name: https, port: 443, targetPort: 6443}]}}
---
{kind: EndpointSlice, addressType: IPv4, metadata: {name: kubernetes, namespace: default, labels: {kubernetes.io/service-name: kubernetes}}, endpoints: [{addresses: [192.168.7.201], conditions: {ready: true}}], ports: [{name: https, port: 6443, protocol: TCP}]}
";

/// The verdict and the remarks of a query with these policies, or the error.
fn ask(cluster: &str, policies: &str, from: &str, to: &str, port: u16) -> String {
    let (objects, diagnostics) = parse_objects("test", &format!("{cluster}\n---\n{policies}"));
    assert_eq!(diagnostics, []);
    let resources = objects.iter().filter_map(|object| match object {
        Object::Policy(policy) => Some(Resource::from(policy.clone())),
        _ => None,
    });
    let resources: Vec<Resource> = resources.collect();
    let index = Index::of(objects);
    let applicable = applicable_policies(&resources, PolicyScope::InForce);
    let policies = index.policies_with(&applicable.policies);
    let context = QueryContext {
        index: &index,
        resources: &resources,
        namespace: Some("shop"),
        recorded_selectors: &NoRecordedSelectors,
        trust_domain: crate::query::trust_domain(&index, &policies),
    };
    let reach = Reachability::new(&policies);
    let query = Query::parse(&context, from, to, (Protocol::Tcp, port));
    match query.and_then(|query| query.evaluate(&context, &reach)) {
        Err(error) => error.to_string(),
        Ok(answer) => {
            let mut parts = vec![format!("{:?}", answer.verdict)];
            parts.extend(answer.families.map(|families| families.to_string()));
            parts.extend(answer.remarks);
            parts.join("; ")
        }
    }
}

/// A NetworkPolicy of `shop`.
fn policy(app: &str, spec: &str) -> String {
    format!(
        "{{kind: NetworkPolicy, metadata: {{name: np, namespace: shop}}, spec: {{podSelector: {{matchLabels: {{app: {app}}}}}, {spec}}}}}"
    )
}

#[rstest]
#[case::its_target_port("svc/db", 80, "Allowed")]
#[case::its_target_port_by_address("10.43.9.9", 80, "Allowed")]
#[case::a_port_that_it_does_not_have("10.43.9.9", 8080, "Service shop/db has no port 8080/TCP")]
#[case::its_pods_by_name("db.shop.svc.cluster.local", 80, "Allowed")]
#[case::its_pods_by_short_name("db.shop", 80, "Allowed")]
#[case::its_pods_by_its_name_in_the_namespace("db", 80, "Allowed")]
#[case::a_headless_one_translates_no_port("svc/peers", 80, "Denied")]
#[case::a_headless_one_on_the_pods_port("svc/peers", 8080, "Allowed")]
#[case::a_headless_one_by_name("peers.shop.svc", 80, "Denied")]
#[case::one_pod_of_a_service("db-0.peers.shop.svc", 80, "Denied")]
#[case::one_pod_in_the_clusters_domain("db-0.peers.shop.svc.cluster.local", 8080, "Allowed")]
#[case::a_pod_by_its_address_name("10-42-0-6.shop.pod.cluster.local", 80, "Denied")]
#[case::a_missing_pod(
    "db-9.peers.shop.svc",
    80,
    "Service shop/peers has no pod with the name db-9"
)]
#[case::another_name_of_a_service("svc/shared", 80, "Allowed")]
#[case::a_name_that_leads_to_itself(
    "svc/loop",
    80,
    "the names that Service shop/loop stands for lead to each other"
)]
#[case::a_node_port("node/n1", 30080, "Allowed")]
#[case::a_node_port_by_address("192.168.7.11", 30080, "Allowed")]
#[case::a_node_port_of_any_node("host", 30080, "Allowed")]
#[case::the_pod_itself("pod/db-0", 80, "Denied")]
#[case::a_missing_service("svc/bd", 80, "Service shop/bd not found")]
fn a_connection_is_judged_where_it_is_accepted(
    #[case] to: &str,
    #[case] port: u16,
    #[case] expected: &str,
) {
    let policy = policy("db", "policyTypes: [Ingress], ingress: [{ports: [{port: 8080}]}]");
    assert_eq!(ask(CLUSTER, &policy, "203.0.113.5", to, port), expected);
}

#[rstest]
#[case::by_the_address_of_its_service("10.43.0.1", 443, "Allowed")]
#[case::by_its_service("default/svc/kubernetes", 443, "Allowed")]
#[case::by_its_own_address("192.168.7.201", 6443, "Allowed")]
#[case::by_its_role("apiserver", 6443, "Allowed")]
#[case::by_its_role_and_the_port_of_its_service("apiserver", 443, "Allowed")]
#[case::by_another_port("192.168.7.201", 443, "Denied")]
fn the_api_server_is_reached(#[case] to: &str, #[case] port: u16, #[case] expected: &str) {
    let rules = "to: [{ipBlock: {cidr: 192.168.7.201/32}}], ports: [{port: 6443}]";
    // The rule for DNS permits the names.
    let dns = "ports: [{port: 53, protocol: UDP}]";
    let policy = policy("web", &format!("policyTypes: [Egress], egress: [{{{rules}}}, {{{dns}}}]"));
    assert_eq!(ask(CLUSTER, &policy, "pod/web", to, port), expected);
}

#[test]
fn a_host_port_leads_to_its_pod() {
    let policy = policy("web", "policyTypes: [Ingress], ingress: [{ports: [{port: 80}]}]");
    let ask = |port| ask(CLUSTER, &policy, "203.0.113.5", "node/n1", port);
    assert_eq!([ask(8000), ask(8001)], ["Allowed", "Allowed"]);
    let closed = policy.replace("port: 80", "port: 8000");
    assert_eq!(self::ask(CLUSTER, &closed, "203.0.113.5", "node/n1", 8000), "Denied");
}

const HIDDEN_CLIENT: &str = "Allowed; the pods may see the address of a node as the client, and nodes are denied; externalTrafficPolicy: Local keeps the client's address";

const NO_POD: &str = "no endpoint runs on node n2, so connections from outside the cluster fail";

/// With `externalTrafficPolicy: Cluster`, and with `Local`.
#[rstest]
#[case::node_port("203.0.113.5", "node/n1", 30080, [HIDDEN_CLIENT, "Allowed"])]
#[case::node_port_without_pods("203.0.113.5", "192.168.7.12", 30080, [HIDDEN_CLIENT, NO_POD])]
#[case::client_in_the_cluster("pod/db-0", "node/n2", 30080, ["Allowed", "Allowed"])]
#[case::address_in_the_cluster("203.0.113.5", "10.43.9.9", 80, ["Allowed", "Allowed"])]
#[case::denied_anyway("198.51.100.1", "node/n1", 30080, ["Denied", "Denied"])]
fn a_node_port_treats_external_clients_by_its_traffic_policy(
    #[case] from: &str,
    #[case] to: &str,
    #[case] port: u16,
    #[case] expected: [&str; 2],
) {
    let node = "{kind: Node, metadata: {name: n2}, status: {addresses: [{type: InternalIP, address: 192.168.7.12}]}}";
    let cluster = format!("{node}\n---{CLUSTER}");
    let local = cluster.replace("type: NodePort", "type: NodePort, externalTrafficPolicy: Local");
    let rule = "policyTypes: [Ingress], ingress: [{from: [{ipBlock: {cidr: 203.0.113.0/24}}]}]";
    let answers = [cluster, local].map(|state| ask(&state, &policy("db", rule), from, to, port));
    assert_eq!(answers, expected);
}

const PUBLIC: &str =
    "to: [{ipBlock: {cidr: 0.0.0.0/0, except: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]}}]";

#[rstest]
#[case::public_addresses(
    PUBLIC,
    "Unknown; the address of api.example.com is unknown: allowed unless it is a private address (10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16)"
)]
#[case::some_addresses(
    "to: [{ipBlock: {cidr: 203.0.113.0/24}}]",
    "Unknown; the address of api.example.com is unknown: allowed only if it is in 203.0.113.0/24"
)]
#[case::all_addresses("to: [{ipBlock: {cidr: 0.0.0.0/0}}]", "Allowed")]
#[case::only_pods("to: [{podSelector: {}}]", "Denied")]
#[case::other_ports("to: [{ipBlock: {cidr: 203.0.113.0/24}}], ports: [{port: 80}]", "Denied")]
fn the_verdict_for_a_name_depends_on_its_addresses(#[case] rule: &str, #[case] expected: &str) {
    let policy = policy(
        "web",
        &format!(
            "policyTypes: [Egress], egress: [{{{rule}}}, {{ports: [{{port: 53, protocol: UDP}}]}}]"
        ),
    );
    for to in ["api.example.com", "svc/partner"] {
        assert_eq!(ask(CLUSTER, &policy, "pod/web", to, 443), expected, "{to}");
    }
}

#[test]
fn a_client_may_be_named_too() {
    let policy = policy(
        "db",
        "policyTypes: [Ingress], ingress: [{from: [{ipBlock: {cidr: 203.0.113.0/24}}]}]",
    );
    let ask = |from| ask(CLUSTER, &policy, from, "pod/db-0", 80);
    assert_eq!(
        ask("client.example.com"),
        "Unknown; the address of client.example.com is unknown: allowed only if it is in 203.0.113.0/24"
    );
    assert_eq!(ask("10-42-0-5.shop.pod"), "Denied");
    assert_eq!(ask("db-0.peers.shop.svc"), "Allowed", "a pod may reach itself");
    assert_eq!(ask("db.shop.svc"), "Service shop/db opens no connections");
    assert_eq!(ask("svc/missing"), "Service shop/missing opens no connections");
}

const DNS: &str = "
---
{kind: Service, metadata: {name: kube-dns, namespace: kube-system}, spec: {clusterIP: 10.43.0.10, selector: {k8s-app: kube-dns}, ports: [{name: dns, port: 53, protocol: UDP, targetPort: 5353}]}}
---
{kind: Pod, metadata: {name: coredns, namespace: kube-system, labels: {k8s-app: kube-dns}}, spec: {containers: []}, status: {phase: Running, podIP: 10.42.0.2}}
";
const NO_DNS: &str = "Allowed; shop/pod/web cannot resolve db.shop.svc, because DNS (53/UDP) is denied: no rule of NetworkPolicy shop/np allows it";

#[rstest]
#[case::denied("{to: [{podSelector: {}}]}", "svc/db", NO_DNS)]
#[case::by_address("{to: [{podSelector: {}}]}", "10.43.9.9", "Allowed")]
#[case::allowed(
    "{to: [{podSelector: {}}]}, {ports: [{port: 5353, protocol: UDP}]}",
    "svc/db",
    "Allowed"
)]
#[case::only_the_port_of_the_service(
    "{to: [{podSelector: {}}]}, {to: [{namespaceSelector: {}}], ports: [{port: 53, protocol: UDP}]}",
    "svc/db",
    NO_DNS
)]
#[case::denied_anyway("{to: [{podSelector: {matchLabels: {app: web}}}]}", "svc/db", "Denied")]
fn says_if_the_client_cannot_resolve_the_name(
    #[case] rules: &str,
    #[case] to: &str,
    #[case] expected: &str,
) {
    let policy = policy("web", &format!("policyTypes: [Egress], egress: [{rules}]"));
    assert_eq!(ask(&format!("{CLUSTER}{DNS}"), &policy, "pod/web", to, 80), expected);
}

/// The DNS of `OpenShift`, which has another namespace, name and label.
#[rstest]
#[case::denied("{to: [{podSelector: {}}]}", NO_DNS)]
#[case::allowed(
    "{to: [{podSelector: {}}]}, {to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: openshift-dns}}}]}",
    "Allowed"
)]
#[case::only_the_internet(
    "{to: [{podSelector: {}}]}, {to: [{ipBlock: {cidr: 0.0.0.0/0, except: [10.0.0.0/8]}}]}",
    NO_DNS
)]
fn finds_the_dns_of_other_distributions(#[case] rules: &str, #[case] expected: &str) {
    let policy = policy("web", &format!("policyTypes: [Egress], egress: [{rules}]"));
    let dns = DNS
        .replace("name: kube-dns, namespace: kube-system", "name: dns-default, namespace: openshift-dns")
        .replace("namespace: kube-system", "namespace: openshift-dns")
        .replace("k8s-app: kube-dns", "dns.operator.openshift.io/daemonset-dns: default")
        .replace("port: 53, protocol: UDP, targetPort: 5353", "port: 53, protocol: UDP, targetPort: 5353}, {name: dns-tcp, port: 53, targetPort: 5353");
    assert_eq!(ask(&format!("{CLUSTER}{dns}"), &policy, "pod/web", "svc/db", 80), expected);
}

/// Rules of a ClusterNetworkPolicy that allow a name, beside others.
#[rstest]
#[case::denied_dns(
    "",
    "Allowed; shop/pod/web cannot resolve api.example.com, because DNS (53/UDP) is denied: ClusterNetworkPolicy names rule 1, Admin tier"
)]
#[case::allowed_dns("{action: Accept, to: [{pods: {podSelector: {}}}]}, ", "Allowed")]
#[case::a_denied_range(
    "{action: Accept, to: [{pods: {podSelector: {}}}]}, {action: Deny, to: [{networks: [203.0.113.0/24]}]}, ",
    "Unknown; the address of api.example.com is unknown: allowed unless it is in 203.0.113.0/24"
)]
fn a_rule_for_a_name_allows_its_addresses(#[case] before: &str, #[case] expected: &str) {
    let policy = format!(
        "{{apiVersion: policy.networking.k8s.io/v1alpha2, kind: ClusterNetworkPolicy, metadata: {{name: names}}, spec: \
         {{tier: Admin, priority: 1, subject: {{namespaces: {{}}}}, egress: [{before}{{action: Accept, to: [{{domainNames: \
         [api.example.com]}}]}}, {{action: Deny, to: [{{networks: [0.0.0.0/0]}}]}}]}}}}"
    );
    let cluster = format!("{CLUSTER}{DNS}");
    assert_eq!(ask(&cluster, &policy, "pod/web", "api.example.com", 443), expected);
}

#[test]
fn the_dns_server_may_deny_the_client_too() {
    let closed = "{kind: NetworkPolicy, metadata: {name: closed, namespace: kube-system}, spec: {podSelector: {}, policyTypes: [Ingress]}}";
    let cluster = format!("{CLUSTER}{DNS}");
    assert_eq!(
        ask(&cluster, closed, "pod/web", "svc/db", 80),
        NO_DNS.replace("shop/np", "kube-system/closed")
    );
}

#[rstest]
#[case::ipv4_only("10.0.0.0/8", "Denied; IPv4 allowed, IPv6 denied")]
#[case::ipv6_only("fd00::/8", "Denied; IPv4 denied, IPv6 allowed")]
#[case::neither("203.0.113.0/24", "Denied")]
fn says_which_address_family_is_denied(#[case] cidr: &str, #[case] expected: &str) {
    let pod = |name: &str, last: u8| {
        format!(
            "{{kind: Pod, metadata: {{name: {name}, namespace: shop, labels: {{app: {name}}}}}, spec: {{containers: []}}, \
             status: {{phase: Running, podIPs: [{{ip: 10.42.0.{last}}}, {{ip: 'fd00::{last}'}}]}}}}"
        )
    };
    let cluster = format!("{}\n---\n{}", pod("a", 1), pod("b", 2));
    let rule =
        format!("policyTypes: [Ingress], ingress: [{{from: [{{ipBlock: {{cidr: '{cidr}'}}}}]}}]");
    assert_eq!(ask(&cluster, &policy("b", &rule), "pod/a", "pod/b", 80), expected);
}

/// One of our policies for Istio in protect mode.
const ISTIO: &str = "
{apiVersion: networkenforcer.kubewarden.io/v1alpha1, kind: WorkloadNetworkPolicy, metadata: {name: db, namespace: shop}, spec: {backend: istio, mode: protect, istio: {selector: {matchLabels: {app: db}}, rules: [{from: [{source: {principals: [mesh.example/ns/shop/sa/web]}}], to: [{operation: {ports: ['8080']}}]}]}}}
";

#[rstest]
#[case::its_identity_and_port("pod/web", "svc/db", 80, "Allowed")]
#[case::another_port("pod/web", "pod/db-0", 80, "Denied")]
#[case::another_identity("pod/coredns", "svc/db", 80, "Denied")]
#[case::no_identity("203.0.113.5", "svc/db", 80, "Denied")]
#[case::another_destination("pod/db-0", "pod/web", 80, "Allowed")]
fn our_istio_policies_count(
    #[case] from: &str,
    #[case] to: &str,
    #[case] port: u16,
    #[case] expected: &str,
) {
    let from = from.replace("pod/coredns", "kube-system/pod/coredns");
    let cluster = format!("{CLUSTER}{DNS}");
    assert_eq!(ask(&cluster, ISTIO, &from, to, port), expected);
    let monitoring = ISTIO.replace("protect", "monitor");
    assert_eq!(ask(&cluster, &monitoring, &from, to, port), "Allowed");
}
