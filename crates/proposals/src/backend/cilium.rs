//! The spec of a `CiliumNetworkPolicy` (cilium.io/v2).

use k8s_openapi::api::networking::v1::NetworkPolicyPort;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use netenf_api::Direction;
use netenf_policy::Selector;
use serde_json::{Value, json};

use super::rule::port_chunks;
use super::target::{Target, TargetRule};
use crate::convert;

/// The label that Cilium gives every pod.
const NAMESPACE: &str = "k8s:io.kubernetes.pod.namespace";

pub(super) fn spec(pods: &Selector, direction: Direction, allowed: &[TargetRule<'_>]) -> Value {
    let (rules_field, prefix) = fields(direction);
    let has_names = allowed.iter().any(|rule| matches!(rule.target, Target::DomainName(_)));
    let mut rules = Vec::new();
    for TargetRule { target, ports, dns_ports } in allowed {
        // Cilium learns the addresses of names only from queries that pass its DNS proxy.
        let (dns, others): (Vec<_>, Vec<_>) =
            ports.iter().cloned().partition(|port| has_names && dns_ports.contains(port));
        if !dns.is_empty() {
            let mut rule = rule(prefix, target, &dns);
            rule["toPorts"][0]["rules"] = json!({"dns": [{"matchPattern": "*"}]});
            rules.push(rule);
        }
        if dns.is_empty() || !others.is_empty() {
            rules.extend(port_chunks(&others).map(|ports| rule(prefix, target, ports)));
        }
    }
    // In Cilium an empty rule allows nothing, and still isolates the pods.
    if rules.is_empty() {
        rules.push(json!({}));
    }
    json!({"endpointSelector": convert::selector(pods), rules_field: rules})
}

pub(super) fn default_deny(directions: &[Direction]) -> Value {
    let mut spec = json!({"endpointSelector": {}});
    for direction in directions {
        spec[fields(*direction).0] = json!([{}]);
    }
    spec
}

fn rule(prefix: &str, target: &Target, ports: &[NetworkPolicyPort]) -> Value {
    let (field, peer) = match target {
        Target::Pods(namespace, selector) => {
            let mut selector = json!(convert::selector(selector));
            selector["matchLabels"][NAMESPACE] = json!(namespace);
            ("Endpoints", selector)
        }
        Target::AllPods => {
            ("Endpoints", json!({"matchExpressions": [{"key": NAMESPACE, "operator": "Exists"}]}))
        }
        Target::Block(block) => ("CIDR", json!(block.to_string())),
        Target::Anywhere => ("Entities", json!("all")),
        Target::Entity(name) => ("Entities", json!(name)),
        Target::DomainName(name) if name.contains('*') => ("FQDNs", json!({"matchPattern": name})),
        Target::DomainName(name) => ("FQDNs", json!({"matchName": name})),
    };
    let mut rule = json!({ format!("{prefix}{field}"): [peer] });
    if !ports.is_empty() {
        rule["toPorts"] = json!([{"ports": ports.iter().map(port).collect::<Value>()}]);
    }
    rule
}

/// A port as in a NetworkPolicy, with its number as text.
fn port(port: &NetworkPolicyPort) -> Value {
    let mut entry = json!(port);
    if let Some(IntOrString::Int(number)) = port.port {
        entry["port"] = number.to_string().into();
    }
    entry
}

/// The field of the rules, and the prefix of the fields of their peers.
const fn fields(direction: Direction) -> (&'static str, &'static str) {
    match direction {
        Direction::Ingress => ("ingress", "from"),
        Direction::Egress => ("egress", "to"),
    }
}
