//! The spec of a CiliumNetworkPolicy (cilium.io/v2).

use netenf_api::Direction;
use netenf_proposals::render;
use serde_json::{Value, json};

use super::{chunks, fields};
use crate::edge::Rule;
use crate::policy::{Policy, Target};
use crate::port::Port;

/// The label that Cilium gives every pod.
const NAMESPACE: &str = "k8s:io.kubernetes.pod.namespace";

pub(super) fn spec(policy: &Policy<'_>) -> Value {
    let (rules_field, prefix) = fields(policy.direction);
    let has_names = policy.allowed.iter().any(|it| matches!(it.target, Target::DomainName(_)));
    let mut rules = Vec::new();
    for (target, ports) in policy.rules() {
        // Cilium learns the addresses of names only from queries that pass its DNS proxy.
        let is_dns = |port: &Port| {
            let mut own = policy
                .allowed
                .iter()
                .filter(|it| it.target == *target && it.edge.port == Some(*port));
            has_names && own.any(|it| it.edge.has_rule(Rule::Dns))
        };
        let (dns, others): (Vec<Port>, Vec<Port>) = ports.into_iter().partition(is_dns);
        if !dns.is_empty() {
            let mut rule = rule(prefix, target, &dns);
            rule["toPorts"][0]["rules"] = json!({"dns": [{"matchPattern": "*"}]});
            rules.push(rule);
        }
        if dns.is_empty() || !others.is_empty() {
            rules.extend(chunks(&others).into_iter().map(|ports| rule(prefix, target, ports)));
        }
    }
    // In Cilium an empty rule allows nothing, and still isolates the pods.
    rules.extend(rules.is_empty().then(|| json!({})));
    json!({"endpointSelector": render::selector(&policy.workload.selector), rules_field: rules})
}

pub(super) fn default_deny(directions: &[Direction]) -> Value {
    let mut spec = json!({"endpointSelector": {}});
    for direction in directions {
        spec[fields(*direction).0] = json!([{}]);
    }
    spec
}

fn rule(prefix: &str, target: &Target, ports: &[Port]) -> Value {
    let (field, peer) = match target {
        Target::Pods(namespace, selector) => {
            let mut selector = json!(render::selector(selector));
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

fn port(port: &Port) -> Value {
    let mut entry =
        json!({"protocol": render::protocol(port.protocol), "port": port.first.to_string()});
    if let Some(end) = port.end() {
        entry["endPort"] = end.into();
    }
    entry
}
