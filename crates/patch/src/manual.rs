//! Rules that are printed for a person to add, and their form for Calico and Istio.

use netenf_analysis::query::MissingRule;
use netenf_policy::{Direction, Layer, Selector};
use netenf_proposals::backend::Target;
use netenf_proposals::render;
use serde_json::{Value, json};

use crate::yaml;

/// A rule that is not written to a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ManualRule {
    /// What is missing.
    pub rule: MissingRule,
    /// Why it is not written, and where it belongs.
    pub advice: String,
    /// The rule in its list, or a whole policy.
    pub yaml: String,
}

impl ManualRule {
    pub(crate) fn new(rule: &MissingRule, advice: String, content: &Value) -> Self {
        Self { rule: rule.clone(), advice, yaml: yaml::document(content, "") }
    }
}

/// The name of the list, and the rule, for a policy of Calico or Istio.
pub(crate) fn foreign_rule(rule: &MissingRule) -> Value {
    match rule.layer {
        Layer::Mesh => json!({"rules": [istio_rule(rule)]}),
        Layer::Network => json!({rule.direction.name(): calico_rules(rule)}),
    }
}

/// Only a rule without sources allows a client outside the mesh.
fn istio_rule(rule: &MissingRule) -> Value {
    let ports: Vec<String> = rule.ports.iter().map(|(_, port)| port.to_string()).collect();
    let mut written = json!({"to": [{"operation": {"ports": ports}}]});
    if let Some(identity) = &rule.identity {
        written["from"] = json!([{"source": {"principals": [&**identity]}}]);
    }
    written
}

/// The rules name both ends, so they open nothing else in a policy that other workloads share.
fn calico_rules(rule: &MissingRule) -> Vec<Value> {
    let own = calico_pods(&rule.subject.namespace, &rule.subject.selector);
    let peer = match &rule.peer {
        Target::Pods(namespace, selector) => calico_pods(namespace, selector),
        Target::Block(block) => json!({"nets": [block.to_string()]}),
        Target::DomainName(name) => json!({"domains": [name]}),
        Target::AllPods
        | Target::Internet
        | Target::Anywhere
        | Target::Entity(_)
        | Target::Extended(_) => {
            json!({"nets": ["NETWORK"]})
        }
    };
    let (source, destination) =
        if rule.direction == Direction::Egress { (own, peer) } else { (peer, own) };
    let rules = rule.ports.iter().map(|(protocol, port)| {
        let mut destination = destination.clone();
        destination["ports"] = json!([port]);
        json!({"action": "Allow", "protocol": protocol.name(), "source": source, "destination": destination})
    });
    rules.collect()
}

fn calico_pods(namespace: &str, selector: &Selector) -> Value {
    let mut terms: Vec<String> =
        selector.labels.iter().map(|(key, value)| format!("{key} == '{value}'")).collect();
    for requirement in render::selector(selector).match_expressions.into_iter().flatten() {
        let (key, values) = (requirement.key, requirement.values.unwrap_or_default().join("', '"));
        terms.push(match requirement.operator.as_str() {
            "In" => format!("{key} in {{'{values}'}}"),
            "NotIn" => format!("{key} not in {{'{values}'}}"),
            "Exists" => format!("has({key})"),
            _ => format!("!has({key})"),
        });
    }
    let pods = if terms.is_empty() { "all()".to_owned() } else { terms.join(" && ") };
    json!({"namespaceSelector": format!("projectcalico.org/name == '{namespace}'"), "selector": pods})
}
