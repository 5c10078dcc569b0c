//! `promote` and `export` refuse the same `NetworkPolicies` as the API server.

use netenf_api::WorkloadNetworkPolicy;
use netenf_proposals::backend::Findings;
use netenf_proposals::lifecycle::{Resource, validate};
use netenf_proposals::native_policy::NativePolicyKind;
use serde_json::{Value, json};

use crate::validation;

/// Values that our validation refuses, although the API server accepts them with a warning, because
/// programs read them in different ways.
const STRICTER: [&str; 2] = ["010.0.0.0/8", "::ffff:10.0.0.0/104"];

fn ports() -> Vec<Value> {
    let numbers = [-1, 0, 1, 443, 65_535, 65_536].map(|port| json!({"port": port}));
    let names = ["http", "http-alt", "-http", "http-", "ht--tp", "HTTP", "443", "4a", "", "ht_tp"];
    let names = names.map(|port| json!({"port": port}));
    let lengths = [15, 16].map(|length| json!({"port": "a".repeat(length)}));
    let ranges = [(1, 1), (1, 65_535), (2, 1), (0, 5), (5, 65_536), (443, -1)];
    let ranges = ranges.map(|(first, last)| json!({"port": first, "endPort": last}));
    let others = [
        json!({"endPort": 5}),
        json!({"port": "http", "endPort": 5}),
        json!({"protocol": "UDP"}),
        json!({"protocol": "SCTP", "port": 5}),
        json!({"protocol": "udp"}),
        json!({"protocol": "ICMP"}),
    ];
    numbers.into_iter().chain(names).chain(lengths).chain(ranges).chain(others).collect()
}

fn blocks() -> Vec<Value> {
    let cidrs = [
        "10.0.0.0/8",
        "10.0.0.0/0",
        "10.1.2.3/8",
        "10.0.0.0/33",
        "10.0.0.0/-1",
        "10.0.0.0/08",
        "10.0.0.0",
        "10.0.0/8",
        "256.0.0.0/8",
        "2001:db8::/32",
        "2001:db8::1/32",
        "2001:db8::/129",
        "ten",
        "",
        " 10.0.0.0/8",
        STRICTER[0],
        STRICTER[1],
    ];
    let cidrs = cidrs.map(|cidr| json!({"cidr": cidr}));
    let exceptions = ["10.1.0.0/16", "10.0.0.0/8", "10.0.0.0/7", "11.0.0.0/16", "10.1.2.3/16", "x"];
    let exceptions = exceptions.map(|one| json!({"cidr": "10.0.0.0/8", "except": [one]}));
    cidrs.into_iter().chain(exceptions).collect()
}

fn selectors() -> Vec<Value> {
    let (long, dns) = ("a".repeat(64), format!("{}.io/app", "a".repeat(63)));
    let labels = [
        ("app", "web"),
        ("app", ""),
        ("app", "a_b.c-D"),
        ("app", "-web"),
        ("app", "web-"),
        ("app", "a b"),
        ("app", long.as_str()),
        ("", "web"),
        (&long, "web"),
        (&dns, "web"),
        ("example.com/app", "web"),
        ("Example.com/app", "web"),
        ("/app", "web"),
        ("a/b/c", "web"),
        ("a_b", "web"),
    ];
    let labels = labels.map(|(key, value)| json!({"matchLabels": {key: value}}));
    let expressions = [
        json!({"key": "app", "operator": "In", "values": ["a", "b"]}),
        json!({"key": "app", "operator": "In"}),
        json!({"key": "app", "operator": "NotIn", "values": ["a b"]}),
        json!({"key": "app", "operator": "Exists"}),
        json!({"key": "app", "operator": "DoesNotExist", "values": ["a"]}),
        json!({"key": "a b", "operator": "Exists"}),
        json!({"key": "app", "operator": "is"}),
    ];
    let expressions = expressions.map(|one| json!({"matchExpressions": [one]}));
    labels.into_iter().chain(expressions).collect()
}

fn specs() -> Vec<Value> {
    let spec = |rule: Value| json!({"podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"], "egress": [rule]});
    let ports = ports().into_iter().map(|port| spec(json!({"ports": [port]})));
    let blocks = blocks().into_iter().map(|block| spec(json!({"to": [{"ipBlock": block}]})));
    let peers = selectors().into_iter().map(|it| spec(json!({"to": [{"namespaceSelector": it}]})));
    let subjects = selectors().into_iter();
    let subjects = subjects.map(|it| json!({"podSelector": it, "policyTypes": ["Ingress"]}));
    let others = [
        spec(json!({"to": [{}]})),
        spec(json!({"to": [{"ipBlock": {"cidr": "10.0.0.0/8"}, "podSelector": {}}]})),
        json!({"podSelector": {}, "policyTypes": ["Ingress", "Egress"]}),
        json!({"podSelector": {}, "policyTypes": ["ingress"]}),
        json!({"podSelector": {}, "policyTypes": ["Ingress", "Egress", "Ingress"]}),
    ];
    ports.chain(blocks).chain(peers).chain(subjects).chain(others).collect()
}

/// The refusal of an API server with strict validation. Others accept the field, so we only warn.
const STRICT: &str = "must not have bits set beyond the prefix length";

/// What `promote` and `export` report about the spec.
fn findings(spec: &Value) -> Findings {
    let document = json!({"metadata": {"name": "web", "namespace": "shop"}, "spec": {"backend": "kubernetes", "kubernetes": spec}});
    let policy: WorkloadNetworkPolicy = serde_json::from_value(document).unwrap();
    validate(&Resource::from(policy))
}

#[test]
fn refuses_the_same_fields_as_the_api_server() {
    let specs: Vec<Value> =
        specs().into_iter().map(|it| NativePolicyKind::NetworkPolicy.normalize_spec(it)).collect();
    let documents = specs.iter().enumerate().map(|(number, spec)| {
        let metadata = json!({"name": format!("n{number}"), "namespace": "shop"});
        json!({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": metadata, "spec": spec})
            .to_string()
    });
    let found = validation::create(&documents.collect::<Vec<_>>().join("\n---\n"));
    assert_eq!(found.accepted.len() + found.refused.len(), specs.len());
    for (number, spec) in specs.iter().enumerate() {
        let key = format!("NetworkPolicy shop/n{number}");
        let refusal = found.refused.iter().find(|one| one.starts_with(&format!("{key}:")));
        let is_stricter = STRICTER.iter().any(|text| spec.to_string().contains(text));
        let is_strict = refusal.is_some_and(|refusal| refusal.contains(STRICT));
        let expected = (is_stricter || refusal.is_some() && !is_strict, is_strict && !is_stricter);
        let found = findings(spec);
        let found = (!found.errors.is_empty(), !found.warnings.is_empty());
        assert_eq!(found, expected, "{spec}\n{refusal:?}");
    }
}
