use netenf_policy::{
    Connection, Endpoint, Labels, NamedPort, Operator, PodEndpoint, Policies, Requirement,
};
use rstest::rstest;
use serde_json::{Value, json};

use super::*;

fn translated(spec: &Value) -> (Policy, Vec<Diagnostic>) {
    let spec = serde_json::from_value(spec.clone()).unwrap();
    network_policy("NetworkPolicy", "shop", "p", &spec)
}

fn pod(namespace: &str, labels: &[(&str, &str)]) -> Endpoint {
    Endpoint::Pod(PodEndpoint {
        namespace: namespace.into(),
        namespace_labels: [("kubernetes.io/metadata.name", namespace)].into_iter().collect(),
        labels: labels.iter().copied().collect::<Labels>(),
        ports: vec![NamedPort { name: "http".into(), protocol: Protocol::Tcp, number: 8080 }],
        ..PodEndpoint::default()
    })
}

/// Whether shop{app=web} reaches the destination.
fn reaches(policy: &Policy, destination: Endpoint, protocol: Protocol, port: u16) -> bool {
    let source = pod("shop", &[("app", "web")]);
    let connection = Connection { source, destination, protocol, port };
    Policies::new([policy]).explain(&connection).egress.is_allowed
}

fn with_rule(rule: &Value) -> Value {
    json!({"podSelector": {}, "policyTypes": ["Egress"], "egress": [rule]})
}

#[rstest]
#[case::empty_peer(json!({"to": [{}]}), "to[0]", "is empty: the peer matches nothing")]
#[case::no_cidr(json!({"to": [{"ipBlock": {"cidr": "10.0.0.300/8"}}]}), "to[0].ipBlock.cidr", r#""10.0.0.300/8" is not a CIDR: the peer matches nothing"#)]
#[case::an_address(json!({"to": [{"ipBlock": {"cidr": "203.0.113.7"}}]}), "to[0].ipBlock.cidr", r#""203.0.113.7" is not a CIDR: the peer matches nothing"#)]
#[case::leading_zeros(json!({"to": [{"ipBlock": {"cidr": "0203.0.113.7/8"}}]}), "to[0].ipBlock.cidr", r#""0203.0.113.7/8" is not a CIDR: the peer matches nothing"#)]
#[case::leading_zero_of_the_prefix(json!({"to": [{"ipBlock": {"cidr": "203.0.113.7/08"}}]}), "to[0].ipBlock.cidr", r#""203.0.113.7/08" is not a CIDR: the peer matches nothing"#)]
#[case::signed_prefix(json!({"to": [{"ipBlock": {"cidr": "203.0.113.7/+8"}}]}), "to[0].ipBlock.cidr", r#""203.0.113.7/+8" is not a CIDR: the peer matches nothing"#)]
#[case::mapped(json!({"to": [{"ipBlock": {"cidr": "::ffff:203.0.113.7/128"}}]}), "to[0].ipBlock.cidr", r#""::ffff:203.0.113.7/128" is not a CIDR: the peer matches nothing"#)]
#[case::invalid_exception(json!({"to": [{"ipBlock": {"cidr": "0.0.0.0/0", "except": ["x"]}}]}), "to[0].ipBlock.except[0]", r#""x" is not a CIDR: the peer matches nothing"#)]
#[case::exception_outside(json!({"to": [{"ipBlock": {"cidr": "203.0.113.0/24", "except": ["10.0.0.0/8"]}}]}), "to[0].ipBlock.except[0]", r#""10.0.0.0/8" is not a part of 203.0.113.0/24: the peer matches nothing"#)]
#[case::exception_is_the_whole_block(json!({"to": [{"ipBlock": {"cidr": "203.0.113.0/24", "except": ["203.0.113.0/24"]}}]}), "to[0].ipBlock.except[0]", r#""203.0.113.0/24" is not a part of 203.0.113.0/24: the peer matches nothing"#)]
#[case::block_and_selector(json!({"to": [{"ipBlock": {"cidr": "0.0.0.0/0"}, "podSelector": {}}]}), "to[0]", "has an ipBlock beside a selector: the peer matches nothing")]
#[case::protocol(json!({"ports": [{"protocol": "ICMP"}]}), "ports[0].protocol", r#""ICMP" is not known: the port matches nothing"#)]
#[case::port_zero(json!({"ports": [{"port": 0}]}), "ports[0]", "port and endPort are not a range: the port matches nothing")]
#[case::port_too_high(json!({"ports": [{"port": 70_000}]}), "ports[0]", "port and endPort are not a range: the port matches nothing")]
#[case::reversed_range(json!({"ports": [{"port": 6000, "endPort": 5000}]}), "ports[0]", "port and endPort are not a range: the port matches nothing")]
#[case::range_without_start(json!({"ports": [{"endPort": 5000}]}), "ports[0]", "port and endPort are not a range: the port matches nothing")]
#[case::range_of_a_name(json!({"ports": [{"port": "http", "endPort": 9000}]}), "ports[0]", "port and endPort are not a range: the port matches nothing")]
#[case::number_as_name(json!({"ports": [{"port": "80"}]}), "ports[0].port", r#""80" is not a port name: the port matches nothing"#)]
#[case::no_name(json!({"ports": [{"port": ""}]}), "ports[0].port", r#""" is not a port name: the port matches nothing"#)]
#[case::long_name(json!({"ports": [{"port": "sixteen-letters-"}]}), "ports[0].port", r#""sixteen-letters-" is not a port name: the port matches nothing"#)]
#[case::two_dashes(json!({"ports": [{"port": "a--b"}]}), "ports[0].port", r#""a--b" is not a port name: the port matches nothing"#)]
#[case::upper_case(json!({"ports": [{"port": "Http"}]}), "ports[0].port", r#""Http" is not a port name: the port matches nothing"#)]
#[case::operator(json!({"to": [{"podSelector": {"matchExpressions": [{"key": "a", "operator": "Is", "values": ["b"]}]}}]}), "to[0].podSelector.matchExpressions[0]", r#"operator "Is" is not known, which the API refuses: the peer matches nothing"#)]
#[case::in_nothing(json!({"to": [{"podSelector": {"matchExpressions": [{"key": "a", "operator": "In"}]}}]}), "to[0].podSelector.matchExpressions[0]", "operator In has no values, which the API refuses: the peer matches nothing")]
#[case::not_in_nothing(json!({"to": [{"podSelector": {"matchExpressions": [{"key": "a", "operator": "NotIn", "values": []}]}}]}), "to[0].podSelector.matchExpressions[0]", "operator NotIn has no values, which the API refuses: the peer matches nothing")]
#[case::exists_with_values(json!({"to": [{"namespaceSelector": {"matchExpressions": [{"key": "app", "operator": "Exists", "values": ["x"]}]}}]}), "to[0].namespaceSelector.matchExpressions[0]", "operator Exists has values, which the API refuses: the peer matches nothing")]
#[case::absent_with_values(json!({"to": [{"podSelector": {"matchExpressions": [{"key": "x", "operator": "DoesNotExist", "values": ["x"]}]}}]}), "to[0].podSelector.matchExpressions[0]", "operator DoesNotExist has values, which the API refuses: the peer matches nothing")]
#[case::no_key(json!({"to": [{"podSelector": {"matchExpressions": [{"key": "a b", "operator": "DoesNotExist"}]}}]}), "to[0].podSelector.matchExpressions[0]", r#""a b" is not a label key, which the API refuses: the peer matches nothing"#)]
#[case::no_value(json!({"to": [{"podSelector": {"matchExpressions": [{"key": "a", "operator": "NotIn", "values": ["-"]}]}}]}), "to[0].podSelector.matchExpressions[0]", r#""a" with "-" is not a label, which the API refuses: the peer matches nothing"#)]
#[case::no_label(json!({"to": [{"podSelector": {"matchLabels": {"a": "b c"}}}]}), "to[0].podSelector.matchLabels", r#""a": "b c" is not a label: the peer matches nothing"#)]
fn reports_what_the_api_refuses_and_matches_nothing(
    #[case] rule: Value,
    #[case] path: &str,
    #[case] message: &str,
) {
    let (policy, diagnostics) = translated(&with_rule(&rule));
    let location = format!("NetworkPolicy shop/p: spec.egress[0].{path}");
    assert_eq!(
        diagnostics.into_iter().map(|found| (found.location, found.message)).collect::<Vec<_>>(),
        [(location, message.to_owned())]
    );
    let endpoints =
        [pod("shop", &[("app", "db")]), Endpoint::Address("203.0.113.7".parse().unwrap())];
    for endpoint in endpoints {
        for (protocol, port) in [(Protocol::Tcp, 5500), (Protocol::Tcp, 8080), (Protocol::Udp, 53)]
        {
            assert!(!reaches(&policy, endpoint.clone(), protocol, port), "the rule fails closed");
        }
    }
}

#[rstest]
#[case::canonical("10.0.0.0/8", "10.0.0.0/8", 0)]
#[case::host_bits("10.1.2.3/8", "10.0.0.0/8", 1)]
#[case::ipv6("2001:DB8::1/32", "2001:db8::/32", 1)]
fn reports_and_ignores_bits_after_the_prefix(
    #[case] written: &str,
    #[case] read: &str,
    #[case] count: usize,
) {
    let (policy, diagnostics) =
        translated(&with_rule(&json!({"to": [{"ipBlock": {"cidr": written}}]})));
    let block = Peer::block(read.parse().unwrap(), Vec::new());
    assert_eq!(policy.egress, Some(vec![Rule::accept(Some(vec![block]), None)]));
    assert_eq!(diagnostics.len(), count);
}

#[test]
fn isolates_every_pod_if_the_api_refuses_the_pod_selector() {
    let selector = json!({"matchExpressions": [{"key": "a", "operator": "In"}]});
    let (policy, diagnostics) =
        translated(&json!({"podSelector": selector, "ingress": [{}], "egress": [{}]}));
    let object = PolicyObject::namespaced("NetworkPolicy", "shop", "p");
    let expected = Policy {
        ingress: Some(Vec::new()),
        egress: Some(Vec::new()),
        ..Policy::new(
            object,
            Tier::NETWORK_POLICY,
            PodSet::in_namespace("shop", Selector::default()),
        )
    };
    assert_eq!((policy, diagnostics.len()), (expected, 1));
    assert_eq!(
        diagnostics[0].location,
        "NetworkPolicy shop/p: spec.podSelector.matchExpressions[0]"
    );
}

/// Callers that use the selector without its diagnostics must not get a wider one.
#[test]
fn a_selector_that_the_api_refuses_matches_nothing() {
    let written =
        json!({"matchLabels": {"a": "b"}, "matchExpressions": [{"key": "a", "operator": "Is"}]});
    let (translated, diagnostics) = selector::selector(&serde_json::from_value(written).unwrap());
    let never = Requirement { key: "a".into(), operator: Operator::In(Vec::new()) };
    let labels: Labels = [("a", "b")].into_iter().collect();
    assert_eq!(translated, Selector { labels, requirements: vec![never] });
    assert_eq!(diagnostics.len(), 1);
}

#[rstest]
#[case::peers(json!({"to": [{}, {"podSelector": {"matchLabels": {"app": "db"}}}]}))]
#[case::ports(json!({"ports": [{"protocol": "ICMP"}, {"port": 5432}]}))]
fn one_bad_item_does_not_affect_the_others(#[case] rule: Value) {
    let (policy, diagnostics) = translated(&with_rule(&rule));
    assert_eq!(diagnostics.len(), 1);
    assert!(reaches(&policy, pod("shop", &[("app", "db")]), Protocol::Tcp, 5432));
}

#[rstest]
#[case::nothing(json!({}), "shop", 1, true)]
#[case::empty_lists(json!({"to": [], "ports": []}), "other", 1, true)]
#[case::own_namespace(json!({"to": [{"podSelector": {}}]}), "shop", 1, true)]
#[case::not_another(json!({"to": [{"podSelector": {}}]}), "other", 1, false)]
#[case::every_namespace(json!({"to": [{"namespaceSelector": {}}]}), "other", 1, true)]
#[case::both_must_hold(json!({"to": [{"namespaceSelector": {}, "podSelector": {"matchLabels": {"app": "x"}}}]}), "other", 1, false)]
#[case::default_protocol(json!({"ports": [{"port": 5432}]}), "shop", 5432, true)]
#[case::range(json!({"ports": [{"port": 30000, "endPort": 31500}]}), "shop", 30074, true)]
#[case::range_of_one(json!({"ports": [{"port": 30000, "endPort": 30000}]}), "shop", 30000, true)]
#[case::protocol_alone(json!({"ports": [{"protocol": "TCP"}]}), "shop", 9, true)]
#[case::other_protocol_alone(json!({"ports": [{"protocol": "UDP"}]}), "shop", 9, false)]
#[case::name(json!({"ports": [{"port": "http"}]}), "shop", 8080, true)]
#[case::other_name(json!({"ports": [{"port": "metrics"}]}), "shop", 8080, false)]
fn evaluates_rules_as_the_api_documents_them(
    #[case] rule: Value,
    #[case] namespace: &str,
    #[case] port: u16,
    #[case] allowed: bool,
) {
    let (policy, diagnostics) = translated(&with_rule(&rule));
    assert_eq!(diagnostics, []);
    assert_eq!(reaches(&policy, pod(namespace, &[("app", "db")]), Protocol::Tcp, port), allowed);
}

#[rstest]
#[case::none(json!({"podSelector": {}}), (true, false), 0)]
#[case::none_with_egress(json!({"podSelector": {}, "egress": [{}]}), (true, true), 1)]
#[case::none_with_empty_egress(json!({"podSelector": {}, "egress": []}), (true, false), 1)]
#[case::egress_only(json!({"podSelector": {}, "policyTypes": ["Egress"], "ingress": [{}]}), (false, true), 1)]
#[case::both(json!({"podSelector": {}, "policyTypes": ["Ingress", "Egress"]}), (true, true), 0)]
#[case::misspelled(json!({"podSelector": {}, "policyTypes": ["ingress"]}), (true, true), 1)]
fn policy_types_decide_which_directions_are_isolated(
    #[case] spec: Value,
    #[case] isolated: (bool, bool),
    #[case] count: usize,
) {
    let (policy, diagnostics) = translated(&spec);
    assert_eq!((policy.ingress.is_some(), policy.egress.is_some()), isolated);
    assert_eq!(diagnostics.len(), count);
}
