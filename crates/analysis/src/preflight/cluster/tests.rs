use netenf_api::WorkloadNetworkPolicyProposal;
use netenf_objects::object::parse_objects;
use rstest::rstest;
use serde_json::json;

use super::*;

/// A cluster with `web`, `db`, an agent on the host's network, and `more`.
fn cluster(more: &str) -> Index {
    let workload = |name: &str, spec: &str| {
        format!(
            "{{kind: Deployment, metadata: {{name: {name}, namespace: shop}}, spec: {{selector: {{matchLabels: {{app: \
             {name}}}}}, template: {{metadata: {{labels: {{app: {name}}}}}, spec: {{containers: [], {spec}}}}}}}}}\n---\n"
        )
    };
    let node = "{kind: Node, metadata: {name: n1}, status: {addresses: [{type: InternalIP, address: 192.168.7.1}]}}\n---\n";
    let text = workload("web", "")
        + &workload("db", "")
        + &workload("agent", "hostNetwork: true")
        + node
        + more;
    let (objects, diagnostics) = parse_objects("test", &text);
    assert_eq!(diagnostics, []);
    Index::of(objects)
}

/// The findings as `name: details` for an object with these rules.
fn findings(more: &str, subject: &str, direction: &str, rules: &str) -> Vec<String> {
    let rules: serde_json::Value = serde_saphyr::from_str(rules).unwrap();
    let object: WorkloadNetworkPolicyProposal = serde_json::from_value(json!({
        "metadata": {"name": "p", "namespace": "shop"},
        "spec": {"backend": "kubernetes", "direction": direction, "kubernetes": {
            "podSelector": {"matchLabels": {"app": subject}},
            "policyTypes": [direction],
            (direction.to_lowercase()): rules,
        }},
        "status": {"uncovered": [
            {"id": "u1", "peer": {"kind": "ApiServer"}, "port": 6443, "protocol": "TCP", "reason": "ApiServer",
             "extendedPeer": {"entity": "ApiServer"}},
        ]},
    }))
    .unwrap();
    let index = cluster(more);
    let object = Resource::from(object);
    let outlook = crate::preflight::Outlook::new(
        &[],
        &[&object],
        &index,
        crate::preflight::KnownConnections::default(),
    );
    let checks = ClusterChecks::new(&index, &outlook).run(&object);
    for check in &checks {
        let is_note = check.name == CheckName::Addresses;
        let expected = if is_note { CheckResult::Note } else { CheckResult::Fail };
        assert_eq!(check.result, expected, "{}", check.name);
    }
    checks.iter().map(|check| format!("{}: {}", check.name, check.details.join("; "))).collect()
}

const CILIUM: &str = "{kind: DaemonSet, metadata: {name: cilium, namespace: kube-system}, spec: {selector: {}, template: {spec: {hostNetwork: true, containers: []}}}}";
const FIREWALL: &str = "{apiVersion: network.openshift.io/v1, kind: EgressNetworkPolicy, metadata: {name: default, namespace: shop}}";
const FIREWALL_ELSEWHERE: &str = "{apiVersion: network.openshift.io/v1, kind: EgressNetworkPolicy, metadata: {name: default, namespace: other}}";
const CLUSTER_WIDE: &str =
    "{apiVersion: crd.antrea.io/v1beta1, kind: ClusterNetworkPolicy, metadata: {name: base}}";
const NGINX: &str = "{kind: Deployment, metadata: {name: nginx, namespace: edge}, \
    spec: {selector: {matchLabels: {app: nginx}}, template: {metadata: {labels: {app: nginx}}}}}";
const BALANCER: &str = "{kind: Service, metadata: {name: web, namespace: shop}, spec: {type: LoadBalancer, selector: {app: web}, ports: [{port: 80}]}}";
const AMBIENT: &str =
    "{kind: Namespace, metadata: {name: shop, labels: {istio.io/dataplane-mode: ambient}}}";

const TO_NODE: &str = "[{to: [{ipBlock: {cidr: 192.168.7.0/24}}]}]";
const TO_DB: &str = "[{to: [{podSelector: {matchLabels: {app: db}}}], ports: [{port: 5432}]}]";
const TO_AGENT: &str = "[{to: [{podSelector: {matchLabels: {app: agent}}}]}]";
const TO_ALL: &str = "[{to: [{podSelector: {}}]}]";

#[rstest]
#[case::nothing("", "web", TO_NODE, &[])]
#[case::cilium(CILIUM, "web", TO_NODE, &["addresses: the egress rule for 192.168.7.0/24 does not match the nodes in it (1); \
    the API server [c6ea5fca6]: if it is needed, allow the API server: kubectl netenf allow c6ea5fca6"])]
#[case::peer_on_the_hosts_network("", "web", TO_AGENT, &["host-network: the egress rule for shop/deployment/agent does not match it: allow its nodes"])]
#[case::subject_on_the_hosts_network("", "agent", TO_DB, &["host-network: the policy does not apply to shop/deployment/agent"])]
#[case::some_on_the_hosts_network("", "web", TO_ALL, &[])]
#[case::firewall(FIREWALL, "web", TO_DB, &["policies: EgressNetworkPolicy shop/default"])]
#[case::firewall_elsewhere(FIREWALL_ELSEWHERE, "web", TO_DB, &[])]
#[case::cluster_wide(CLUSTER_WIDE, "web", TO_DB, &["policies: ClusterNetworkPolicy base"])]
#[case::ambient(AMBIENT, "web", TO_DB, &["ambient: egress: allow TCP 15008 for the same peers"])]
#[case::ambient_with_all_ports(AMBIENT, "web", TO_ALL, &[])]
fn finds_risks_of_egress(
    #[case] more: &str,
    #[case] subject: &str,
    #[case] rules: &str,
    #[case] expected: &[&str],
) {
    assert_eq!(findings(more, subject, "Egress", rules), expected);
}

const FROM_OFFICE: &str = "[{from: [{ipBlock: {cidr: 203.0.113.0/24}}], ports: [{port: 80}]}]";
const FROM_DB: &str = "[{from: [{podSelector: {matchLabels: {app: db}}}], ports: [{port: 80}]}]";
const FROM_DB_WITH_TUNNEL: &str =
    "[{from: [{podSelector: {matchLabels: {app: db}}}], ports: [{port: 80}, {port: 15008}]}]";

#[rstest]
#[case::balancer(BALANCER, FROM_OFFICE, &["clients: shop/web: set externalTrafficPolicy: Local, or allow the nodes besides 203.0.113.0/24"])]
#[case::balancer_for_public_addresses(BALANCER, "[{from: [{ipBlock: {cidr: 0.0.0.0/0, except: [192.168.0.0/16]}}]}]", &["clients: shop/web: set externalTrafficPolicy: Local, or allow the nodes besides 0.0.0.0/0"])]
#[case::balancer_for_pods(BALANCER, FROM_DB, &[])]
#[case::no_balancer("", FROM_OFFICE, &[])]
#[case::ambient(AMBIENT, FROM_DB, &["ambient: ingress: allow TCP 15008 for the same peers"])]
#[case::ambient_with_tunnel(AMBIENT, FROM_DB_WITH_TUNNEL, &[])]
#[case::ambient_from_pods_outside(
    &format!("{AMBIENT}\n---\n{NGINX}"),
    "[{from: [{namespaceSelector: {}, podSelector: {matchLabels: {app: nginx}}}], ports: [{port: 80}]}]",
    &[]
)]
#[case::ambient_from_outside(AMBIENT, FROM_OFFICE, &[])]
fn finds_risks_of_ingress(#[case] more: &str, #[case] rules: &str, #[case] expected: &[&str]) {
    assert_eq!(findings(more, "web", "Ingress", rules), expected);
}

#[test]
fn a_check_has_all_its_details() {
    let policies: Vec<String> =
        (10..22).map(|number| CLUSTER_WIDE.replace("base", &format!("p{number}"))).collect();
    let warnings = findings(&policies.join("\n---\n"), "web", "Egress", TO_DB);
    assert!(warnings[0].ends_with("ClusterNetworkPolicy p21"), "{warnings:?}");
}

#[rstest]
#[case::no_waypoint("", "shop/sa/web", None)]
#[case::turned_off("istio.io/use-waypoint: none", "shop/sa/web", None)]
#[case::not_seen("istio.io/use-waypoint: way", "shop/sa/web", Some("shop/way"))]
#[case::allowed("istio.io/use-waypoint: way", "shop/sa/way", None)]
#[case::other_namespace(
    "istio.io/use-waypoint: way, istio.io/use-waypoint-namespace: mesh",
    "shop/sa/way",
    Some("mesh/way")
)]
fn finds_risks_of_a_waypoint_without_a_rule(
    #[case] labels: &str,
    #[case] caller: &str,
    #[case] expected: Option<&str>,
) {
    let object: WorkloadNetworkPolicyProposal = serde_json::from_value(json!({
        "metadata": {"name": "p", "namespace": "shop"},
        "spec": {"backend": "istio", "istio": {
            "selector": {"matchLabels": {"app": "db"}},
            "rules": [{"from": [{"source": {"principals": [format!("cluster.local/ns/{caller}")]}}]}],
        }},
    }))
    .unwrap();
    let index = cluster(&AMBIENT.replace("ambient", &format!("ambient, {labels}")));
    let object = Resource::from(object);
    let outlook = crate::preflight::Outlook::new(
        &[],
        &[&object],
        &index,
        crate::preflight::KnownConnections::default(),
    );
    let checks = ClusterChecks::new(&index, &outlook).run(&object);
    let details: Vec<String> = checks.into_iter().flat_map(|check| check.details).collect();
    let detail = |name| format!("calls of shop/deployment/db through {name} would be denied");
    assert_eq!(details, Vec::from_iter(expected.map(detail)));
}
