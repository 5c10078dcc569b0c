use netenf_api::{Violation, ViolationReason, WorkloadNetworkPolicy};
use netenf_learn::proposal::{ObservedEndpoint, Peer};
use netenf_policy::Labels;
use rstest::rstest;
use serde_json::{Value, json};

use super::*;

fn monitored_policy(mode: &str, spec: &Value) -> MonitoredPolicy {
    let mut spec = spec.clone();
    spec["mode"] = json!(mode);
    spec["backend"] = json!(if spec.get("istio").is_some() { "istio" } else { "kubernetes" });
    let spec = serde_json::from_value(spec).unwrap();
    MonitoredPolicy::new("WorkloadNetworkPolicy", "shop", "deployment-web-egress", &spec).unwrap()
}

pub(super) fn egress(rules: &Value) -> MonitoredPolicy {
    monitored_policy(
        "monitor",
        &json!({"kubernetes": {"podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"], "egress": rules}}),
    )
}

pub(super) fn pod(name: &str) -> ObservedEndpoint {
    ObservedEndpoint {
        peer: Peer {
            kind: Some("Deployment".into()),
            namespace: Some("shop".into()),
            name: Some(name.into()),
            ..Peer::default()
        },
        labels: Some([("app", name)].into_iter().collect::<Labels>()),
    }
}

pub(super) fn kind(kind: &str, name: Option<&str>, address: Option<&str>) -> ObservedEndpoint {
    let address = address.map(|address| address.parse().unwrap());
    let peer =
        Peer { kind: Some(kind.into()), name: name.map(Into::into), address, ..Peer::default() };
    ObservedEndpoint { peer, labels: None }
}

pub(super) fn edge(
    source: ObservedEndpoint,
    destination: ObservedEndpoint,
    port: u16,
) -> ObservedEdge {
    ObservedEdge {
        source: source.into(),
        destination: destination.into(),
        protocol: netenf_policy::Protocol::Tcp,
        port,
        port_names: Vec::new(),
        count: 3,
        observations: 3,
        is_learned: true,
        has_only_failed: false,
        skipped: None,
        first: Some(learn::Timestamp::from_seconds(100)),
        last: Some(learn::Timestamp::from_seconds(200)),
    }
}

fn edge_named(
    source: ObservedEndpoint,
    destination: ObservedEndpoint,
    port: u16,
    name: &str,
) -> ObservedEdge {
    ObservedEdge { port_names: vec![name.into()], ..edge(source, destination, port) }
}

pub(super) fn index() -> Index {
    read("
{kind: Node, metadata: {name: n2}, status: {addresses: [{type: InternalIP, address: 10.0.0.5}]}}
---
{kind: EndpointSlice, addressType: IPv4, metadata: {name: kubernetes, namespace: default, labels: {kubernetes.io/service-name: kubernetes}}, endpoints: [{addresses: [10.0.0.2]}, {addresses: [10.0.0.3]}], ports: [{name: https, port: 6443, protocol: TCP}]}
")
}

pub(super) fn read(text: &str) -> Index {
    let (objects, diagnostics) = netenf_objects::object::parse_objects("test", text);
    assert_eq!(diagnostics, []);
    Index::of(objects)
}

#[rstest]
#[case::allowed(json!([{"to": [{"podSelector": {"matchLabels": {"app": "db"}}}], "ports": [{"port": 5432}]}]), edge(pod("web"), pod("db"), 5432), false)]
#[case::other_port(json!([{"to": [{"podSelector": {"matchLabels": {"app": "db"}}}], "ports": [{"port": 5432}]}]), edge(pod("web"), pod("db"), 6379), true)]
#[case::not_selected(json!([]), edge(pod("api"), pod("db"), 5432), false)]
#[case::ingress_is_not_meant(json!([]), edge(pod("db"), pod("web"), 80), false)]
#[case::range(json!([{"ports": [{"port": 30000, "endPort": 31500}]}]), edge(pod("web"), pod("db"), 30_074), false)]
#[case::outside(json!([{"to": [{"ipBlock": {"cidr": "203.0.113.0/24"}}]}]), edge(pod("web"), kind("External", None, Some("203.0.113.7")), 443), false)]
#[case::other_outside(json!([{"to": [{"ipBlock": {"cidr": "203.0.113.0/24"}}]}]), edge(pod("web"), kind("External", None, Some("198.51.100.7")), 443), true)]
// Rules for the API server match its addresses; the one that was used is unknown.
#[case::api_server(json!([{"to": [{"ipBlock": {"cidr": "10.0.0.3/32"}}], "ports": [{"port": 6443}]}]), edge(pod("web"), kind("ApiServer", None, None), 6443), false)]
#[case::api_server_denied(json!([{"to": [{"ipBlock": {"cidr": "10.0.9.0/24"}}]}]), edge(pod("web"), kind("ApiServer", None, None), 6443), true)]
#[case::node_by_its_address(json!([{"to": [{"ipBlock": {"cidr": "10.0.0.5/32"}}]}]), edge(pod("web"), kind("Node", Some("n2"), None), 10_250), false)]
#[case::other_node(json!([{"to": [{"ipBlock": {"cidr": "10.0.0.5/32"}}]}]), edge(pod("web"), kind("Node", Some("n9"), None), 10_250), true)]
#[case::nobody_knows_where(json!([{"to": [{"ipBlock": {"cidr": "10.0.0.0/8"}}]}]), edge(pod("web"), kind("Network", Some("pvt"), None), 80), true)]
#[case::nobody_knows_where_but_anywhere(json!([{"to": [{"ipBlock": {"cidr": "0.0.0.0/0", "except": ["10.0.0.0/8"]}}]}]), edge(pod("web"), kind("Network", Some("pvt"), None), 80), true)]
#[case::any_public_address(json!([{"to": [{"ipBlock": {"cidr": "0.0.0.0/0", "except": ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"]}}]}]), edge(pod("web"), kind("Network", Some("pub"), None), 80), false)]
#[case::one_public_network(json!([{"to": [{"ipBlock": {"cidr": "203.0.113.0/24"}}]}]), edge(pod("web"), kind("Network", Some("pub"), None), 80), true)]
#[case::any_private_address(json!([{"to": [{"ipBlock": {"cidr": "0.0.0.0/0", "except": ["10.0.0.1/32"]}}]}]), edge(pod("web"), kind("Network", Some("pvt"), None), 80), false)]
#[case::nobody_knows_which_pod(json!([{"to": [{"ipBlock": {"cidr": "0.0.0.0/0"}}]}]), edge(pod("web"), kind("Pod", Some("gone"), None), 80), true)]
#[case::whoever_it_is(json!([{"ports": [{"port": 80}]}]), edge(pod("web"), kind("Network", Some("pvt"), None), 80), false)]
#[case::by_the_ports_name(json!([{"to": [{"podSelector": {}}], "ports": [{"port": "pg"}]}]), edge_named(pod("web"), pod("db"), 5432, "pg"), false)]
#[case::by_another_ports_name(json!([{"to": [{"podSelector": {}}], "ports": [{"port": "http"}]}]), edge_named(pod("web"), pod("db"), 5432, "pg"), true)]
fn evaluates_recorded_traffic_like_kubernetes(
    #[case] rules: Value,
    #[case] edge: ObservedEdge,
    #[case] expected: bool,
) {
    let found = find_denied_traffic(&index(), &[egress(&rules)], std::slice::from_ref(&edge));
    assert_eq!(!found.is_empty(), expected, "{found:?}");
    if let [one] = found.as_slice() {
        assert_eq!(one.policy, ("shop".to_owned(), "deployment-web-egress".to_owned()));
        assert_eq!((one.direction, &one.edge), (Direction::Egress, &edge));
    }
}

/// Two workloads may share their labels, so that the policy of each selects the pods of both.
fn named(name: &str, mode: &str, rules: &Value) -> MonitoredPolicy {
    let spec = json!({"backend": "kubernetes", "mode": mode, "kubernetes":
        {"podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"], "egress": rules}});
    let spec = serde_json::from_value(spec).unwrap();
    MonitoredPolicy::new("WorkloadNetworkPolicy", "shop", name, &spec).unwrap()
}

/// Only policies in force allow traffic to others: a policy in monitor mode allows nothing yet.
#[rstest]
#[case::both_monitor("monitor", "monitor", &["denies"])]
#[case::the_denying_one_protects("protect", "monitor", &["denies"])]
#[case::the_allowing_one_protects("monitor", "protect", &[])]
#[case::both_protect("protect", "protect", &[])]
fn only_policies_in_force_allow_the_traffic_of_others(
    #[case] denying: &str,
    #[case] allowing: &str,
    #[case] expected: &[&str],
) {
    let edge = edge(pod("web"), pod("db"), 5432);
    let policies = [named("denies", denying, &json!([])), named("allows", allowing, &json!([{}]))];
    let names = |found: &[DeniedTraffic]| -> Vec<String> {
        found.iter().map(|one| one.policy.1.clone()).collect()
    };
    let found = find_denied_traffic(&index(), &policies, std::slice::from_ref(&edge));
    assert_eq!(names(&found), expected);
}

#[rstest]
#[case::it_protects("protect", &["allows"])]
#[case::it_monitors("monitor", &[])]
fn names_the_policies_in_monitor_mode_that_would_allow_blocked_traffic(
    #[case] mode: &str,
    #[case] expected: &[&str],
) {
    let policies = [
        named("denies", mode, &json!([])),
        named("allows", "monitor", &json!([{}])),
        named("other-port", "monitor", &json!([{"ports": [{"port": 80}]}])),
    ];
    let found = find_denied_traffic(&index(), &policies, &[edge(pod("web"), pod("db"), 5432)]);
    let names: Vec<&str> = found[0].allowed_by.iter().map(|policy| &*policy.name).collect();
    assert_eq!((&*found[0].policy.1, &names[..]), ("denies", expected));
}

/// The same for Istio, whose policies in the root namespace apply to all namespaces.
#[rstest]
#[case::both_monitor(("shop", "monitor"), ("shop", "monitor"), &["denies"])]
#[case::the_denying_one_protects(("shop", "protect"), ("shop", "monitor"), &["denies"])]
#[case::the_allowing_one_protects(("shop", "monitor"), ("shop", "protect"), &[])]
#[case::denied_by_the_root_namespace(("istio-system", "protect"), ("shop", "monitor"), &["denies"])]
#[case::allowed_by_the_root_namespace(("shop", "protect"), ("istio-system", "protect"), &[])]
#[case::other_namespace(("ops", "protect"), ("ops", "protect"), &[])]
fn only_istio_policies_in_force_allow_the_traffic_of_others(
    #[case] denying: (&str, &str),
    #[case] allowing: (&str, &str),
    #[case] expected: &[&str],
) {
    let policy = |name: &str, (namespace, mode): (&str, &str), rules: Value| {
        let spec = json!({"backend": "istio", "mode": mode, "istio":
            {"selector": {"matchLabels": {"app": "db"}}, "rules": rules}});
        let spec = serde_json::from_value(spec).unwrap();
        MonitoredPolicy::new("WorkloadNetworkPolicy", namespace, name, &spec).unwrap()
    };
    let policies =
        [policy("denies", denying, json!([])), policy("allows", allowing, json!([{"from": []}]))];
    let found = find_denied_traffic(&index(), &policies, &[edge(pod("web"), pod("db"), 5432)]);
    let names: Vec<&str> = found.iter().map(|one| one.policy.1.as_str()).collect();
    assert_eq!(names, expected);
}

#[test]
fn a_native_policy_may_allow_the_traffic() {
    let edges = [edge(pod("web"), pod("db"), 5432)];
    let none = egress(&json!([]));
    let native = "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: open, namespace: shop}, \
        spec: {podSelector: {}, policyTypes: [Egress], egress: [{}]}}";
    let native = Index::of(netenf_objects::object::parse_objects("test", native).0);
    assert_eq!(find_denied_traffic(&native, &[none], &edges), []);
}

const OPEN: &str = "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deployment-web-egress, namespace: shop, ownerReferences: [OWNER]}, \
    spec: {podSelector: {}, policyTypes: [Egress], egress: [{}]}}";
const OWNER: &str = "{apiVersion: networkenforcer.kubewarden.io/v1alpha1, kind: WorkloadNetworkPolicy, name: deployment-web-egress, uid: u, controller: true}";

/// Protecting would replace the policy's own native policy, which the agent or an export wrote;
/// foreign ones stay in force.
#[rstest]
#[case::written_by_the_agent(OWNER, "", 1)]
#[case::exported("", "networkenforcer.kubewarden.io/exported: 'true'", 1)]
#[case::foreign("", "", 0)]
fn ignores_the_native_copy_of_a_monitored_policy(
    #[case] owner: &str,
    #[case] label: &str,
    #[case] expected: usize,
) {
    let metadata = format!("metadata: {{labels: {{{label}}}, ");
    let index = read(&OPEN.replace("OWNER", owner).replace("metadata: {", &metadata));
    let edges = [edge(pod("web"), pod("db"), 5432)];
    assert_eq!(find_denied_traffic(&index, &[egress(&json!([]))], &edges).len(), expected);
}

#[test]
fn istio_policies_match_the_identity_of_the_client() {
    let spec = |principal: &str| {
        monitored_policy(
            "monitor",
            &json!({"istio": {"selector": {"matchLabels": {"app": "db"}}, "rules": [
                {"from": [{"source": {"principals": [principal]}}], "to": [{"operation": {"ports": ["5432"]}}]},
            ]}}),
        )
    };
    let mut caller = kind("ServiceAccount", Some("web"), None);
    caller.peer.identity = Some("cluster.local/ns/shop/sa/web".into());
    let edges = [edge(caller, pod("db"), 5432)];
    assert_eq!(find_denied_traffic(&index(), &[spec("cluster.local/ns/shop/sa/web")], &edges), []);
    let found = find_denied_traffic(&index(), &[spec("cluster.local/ns/shop/sa/other")], &edges);
    assert_eq!((found.len(), found[0].direction), (1, Direction::Ingress));
    // Plain text connections have no identity, and no pattern matches that, not even `*`.
    for anyone in ["*", "cluster.local/*", "*/sa/web"] {
        assert_eq!(find_denied_traffic(&index(), &[spec(anyone)], &edges), [], "{anyone}");
        let plain = [edge(pod("web"), pod("db"), 5432)];
        assert_eq!(find_denied_traffic(&index(), &[spec(anyone)], &plain).len(), 1, "{anyone}");
    }
    let elsewhere = [edge(pod("web"), pod("api"), 5432)];
    assert_eq!(find_denied_traffic(&index(), &[spec("x")], &elsewhere), []);
}

fn denied_once(port: u16) -> DeniedTraffic {
    DeniedTraffic {
        has_subject_in_id: false,
        is_unexpected: false,
        other_protocol: None,
        policy: ("shop".to_owned(), "deployment-web-egress".to_owned()),
        direction: Direction::Egress,
        edge: edge(pod("web"), pod("db"), port),
        mode: Mode::Monitor,
        rule: None,
        isolated_by: None,
        allowed_by: Vec::new(),
    }
}

/// Pods, client ports and the mode are not part of the id.
#[test]
fn the_id_of_a_violation_is_stable() {
    let id = |denied: &DeniedTraffic, mode| to_violation(denied, mode).unwrap().id;
    let one = denied_once(6379);
    assert_eq!(id(&one, Mode::Monitor), id(&one, Mode::Protect));
    assert_ne!(id(&one, Mode::Monitor), id(&denied_once(6380), Mode::Monitor));
    let mut other = one.clone();
    other.direction = Direction::Ingress;
    assert_ne!(id(&one, Mode::Monitor), id(&other, Mode::Monitor));
    let mut later = one.clone();
    (later.edge.count, later.edge.last) = (99, Some(learn::Timestamp::from_seconds(999)));
    assert_eq!(id(&one, Mode::Monitor), id(&later, Mode::Monitor));
}

fn policy() -> WorkloadNetworkPolicy {
    serde_json::from_value(json!({
        "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": "WorkloadNetworkPolicy",
        "metadata": {"name": "deployment-web-egress", "namespace": "shop"},
        "spec": {"backend": "kubernetes", "kubernetes": {"podSelector": {"matchLabels": {"app": "web"}}}},
    }))
    .unwrap()
}

#[test]
fn counts_repeated_violations_and_keeps_acknowledgements() {
    let mut policy = policy();
    let of = |port| to_violation(&denied_once(port), Mode::Monitor).unwrap();
    record_violations(&mut policy, vec![of(6379)]);
    record_violations(&mut policy, vec![of(6379), of(6380)]);
    let status = policy.status.as_mut().unwrap();
    assert_eq!((status.violation_count, status.active_violation_count), (9, 2));
    assert_eq!(
        status.violations.iter().map(|one| one.count).collect::<Vec<_>>().iter().sum::<i64>(),
        9
    );
    let at = status.violations.iter().position(|one| one.dst_port == Some(6379)).unwrap();
    let acknowledged = status.violations.remove(at);
    let at = acknowledged.last_seen.clone();
    status.acknowledged_violations.push(netenf_api::AcknowledgedViolation {
        violation: acknowledged,
        reason: "known".to_owned(),
        acknowledged_at: at,
        acknowledged_by: None,
        previous_mode: None,
    });
    record_violations(&mut policy, vec![of(6379)]);
    assert_eq!(unacknowledged_violations(&policy, vec![of(6379)]), [], "a person knows of it");
    let status = policy.status.unwrap();
    assert_eq!(status.active_violation_count, 1);
    assert_eq!(status.acknowledged_violations[0].violation.count, 9);
}

#[test]
fn merges_violations_with_the_same_id() {
    let of = |port, last| {
        let mut one = denied_once(port);
        one.edge.last = Some(learn::Timestamp::from_seconds(last));
        to_violation(&one, Mode::Monitor).unwrap()
    };
    let all = merge_violations(vec![of(6379, 10), of(6380, 20), of(6379, 30)]);
    let shown: Vec<_> =
        all.iter().map(|one| (one.dst_port, one.count, one.last_seen.0.as_second())).collect();
    assert_eq!(shown, [(Some(6379), 6, 30), (Some(6380), 3, 20)]);
}

#[test]
fn keeps_the_newest_violations_and_counts_the_rest() {
    let mut policy = policy();
    let of = |port: u16| {
        let mut one = denied_once(port);
        one.edge.last = Some(learn::Timestamp::from_seconds(1_000 + i64::from(port)));
        to_violation(&one, Mode::Monitor).unwrap()
    };
    record_violations(&mut policy, vec![of(150)]);
    record_violations(&mut policy, (1..=150).map(of).collect());
    let unacknowledged = unacknowledged_violations(&policy, (1..=150).map(of).collect());
    let counts: Vec<_> = unacknowledged.iter().map(|one| (one.dst_port, one.count)).collect();
    let expected: Vec<_> =
        (1..=150).map(|port| (Some(port), if port == 150 { 6 } else { 3 })).collect();
    assert_eq!(
        counts, expected,
        "includes dropped violations, and repeated ones with their total count"
    );
    let status = policy.status.unwrap();
    assert_eq!((status.violations.len(), status.violations_truncated), (100, Some(50)));
    assert_eq!(status.violations[0].dst_port, Some(150));
    assert_eq!(status.violation_count, 453);
}

/// A cluster-wide policy for all pods with this egress rule.
pub(super) fn cluster_policy(tier: &str, rule: &str) -> netenf_objects::Object {
    let text = format!(
        "{{apiVersion: policy.networking.k8s.io/v1alpha2, kind: ClusterNetworkPolicy, metadata: {{name: guard}}, spec: \
         {{tier: {tier}, priority: 1, subject: {{namespaces: {{}}}}, egress: [{rule}]}}}}"
    );
    let (mut objects, diagnostics) = netenf_objects::object::parse_objects("test", &text);
    assert_eq!(diagnostics, []);
    objects.remove(0)
}

/// Admin policies are evaluated before monitored ones. Baseline policies are not, because monitored
/// ones isolate.
#[rstest]
#[case::accepted_before(
    "Admin",
    "{action: Accept, to: [{networks: [203.0.113.0/24]}]}",
    "[]",
    None
)]
#[case::accepted_by_name(
    "Admin",
    "{action: Accept, to: [{domainNames: ['*.example.com']}]}",
    "[]",
    None
)]
#[case::another_name(
    "Admin",
    "{action: Accept, to: [{domainNames: ['*.example.org']}]}",
    "[]",
    Some(ViolationReason::NoRule)
)]
#[case::passed(
    "Admin",
    "{action: Pass, to: [{networks: [0.0.0.0/0]}]}",
    "[]",
    Some(ViolationReason::NoRule)
)]
#[case::denied_before(
    "Admin",
    "{action: Deny, to: [{networks: [203.0.113.7/32]}]}",
    "[{}]",
    Some(ViolationReason::DeniedByPolicy)
)]
#[case::not_asked("Baseline", "{action: Deny, to: [{networks: [203.0.113.7/32]}]}", "[{}]", None)]
#[case::not_asked_either(
    "Baseline",
    "{action: Accept, to: [{networks: [203.0.113.7/32]}]}",
    "[]",
    Some(ViolationReason::NoRule)
)]
fn evaluates_policies_of_all_tiers(
    #[case] tier: &str,
    #[case] rule: &str,
    #[case] ours: &str,
    #[case] reason: Option<ViolationReason>,
) {
    let mut outside = kind("External", None, Some("203.0.113.7"));
    outside.peer.names = vec!["api.example.com".into()];
    let edges = [edge(pod("web"), outside, 443)];
    let ours = egress(&serde_json::from_str(ours).unwrap());
    let index = Index::of([cluster_policy(tier, rule)]);
    assert_eq!(index.diagnostics().count(), 0);
    let found = find_denied_traffic(&index, &[ours], &edges);
    let records: Vec<Violation> =
        found.iter().map(|one| to_violation(one, Mode::Monitor).unwrap()).collect();
    assert_eq!(records.iter().map(|one| one.reason).collect::<Vec<_>>(), Vec::from_iter(reason));
    let decisions = records.into_iter().filter_map(|one| one.decided_by);
    let by_rule = decisions.filter(|one| one.rule.is_some());
    let expected =
        (reason == Some(ViolationReason::DeniedByPolicy)).then(|| netenf_api::DecidingPolicy {
            tier: netenf_api::Tier::Admin,
            kind: Some("ClusterNetworkPolicy".to_owned()),
            namespace: None,
            name: Some("guard".to_owned()),
            rule: Some(0),
        });
    assert_eq!(by_rule.collect::<Vec<_>>(), Vec::from_iter(expected));
}

/// A rule that a person added for a network without known addresses covers this network on this
/// port, as long as the policy has the rule.
#[rstest]
#[case::a_network("203.0.113.0/24", "pub", 443, false)]
#[case::an_address("203.0.113.7/32", "pub", 443, false)]
#[case::another_port("203.0.113.0/24", "pub", 80, true)]
#[case::another_network("203.0.113.0/24", "pvt", 443, true)]
#[case::removed_by_hand("198.51.100.0/24", "pub", 443, true)]
fn a_rule_for_a_network_without_addresses_covers_it(
    #[case] in_spec: &str,
    #[case] network: &str,
    #[case] port: u16,
    #[case] is_denied: bool,
) {
    let rule = |address: &str, kind: &str, name: Option<&str>, notes: &[&str]| {
        json!({"peer": {"kind": kind, "name": name, "address": address}, "port": 443, "protocol": "TCP",
               "provenance": "manual", "count": 1, "notes": notes})
    };
    let evidence = serde_json::from_value::<Vec<netenf_api::RuleEvidence>>(json!([
        rule("203.0.113.0/24", "External", None, &["seen: Network/pub"]),
        rule("203.0.113.7", "Network", Some("pub"), &[]),
    ]))
    .unwrap();
    let policy =
        egress(&json!([{"to": [{"ipBlock": {"cidr": in_spec}}], "ports": [{"port": 443}]}]));
    let edge = edge(pod("web"), kind("Network", Some(network), None), port);
    let found = find_denied_traffic(&index(), &[policy.with_evidence(&evidence)], &[edge]);
    assert_eq!(!found.is_empty(), is_denied, "{found:?}");
}

/// A policy for Istio in monitor mode denies everything, and a NetworkPolicy allows everything.
#[rstest]
#[case::tcp(netenf_policy::Protocol::Tcp, "no rule of WorkloadNetworkPolicy shop/mesh allows it")]
#[case::udp(
    netenf_policy::Protocol::Udp,
    "WorkloadNetworkPolicy shop/deployment-web-egress rule 0"
)]
fn an_istio_policy_is_the_decision_of_tcp_flows_only(
    #[case] protocol: netenf_policy::Protocol,
    #[case] expected: &str,
) {
    let selector = json!({"matchLabels": {"app": "db"}});
    let mesh = json!({"mode": "monitor", "backend": "istio", "istio": {"selector": selector}});
    let policies = [
        MonitoredPolicy::new(
            "WorkloadNetworkPolicy",
            "shop",
            "mesh",
            &serde_json::from_value(mesh).unwrap(),
        )
        .unwrap(),
        monitored_policy(
            "protect",
            &json!({"kubernetes": {"podSelector": selector, "ingress": [{}]}}),
        ),
    ];
    let edge = ObservedEdge { protocol, ..edge(pod("web"), pod("db"), 53) };
    let attempt =
        ConnectionAttempt { edge: &edge, direction: learn::Direction::Ingress, denied: None };
    let verdicts = Monitor::new(&index(), &policies).evaluate_connections(&index(), &[attempt]);
    assert_eq!(verdicts[0].decision.as_ref().unwrap().reason.to_string(), expected);
}
