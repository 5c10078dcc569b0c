//! Formats the rules of an object as text, for the tests of the lifecycle.

use k8s_openapi::api::networking::v1::NetworkPolicySpec;

use super::resource::Resource;
use crate::backend::Body;
pub(crate) use crate::fixture::{istio_proposal, policy, proposal, time};

/// The rules of an object, each as a line with its peers and ports.
pub(crate) fn rules(object: &Resource) -> Vec<String> {
    match object.body().unwrap() {
        Body::NetworkPolicy(spec, _) => kubernetes_rules(spec),
        Body::AuthorizationPolicy(spec) => spec
            .rules
            .iter()
            .map(|rule| {
                let ports: Vec<&str> =
                    rule.to.iter().flat_map(|to| &to.operation.ports).map(|port| &**port).collect();
                let from = rule.from.iter().flat_map(|from| &from.source.principals);
                let from: Vec<&str> = from.map(|principal| &**principal).collect();
                format!("{} {}", from.join(","), ports.join(","))
            })
            .collect(),
    }
}

pub(crate) fn kubernetes_rules(spec: &NetworkPolicySpec) -> Vec<String> {
    let value = serde_json::to_value(spec).unwrap();
    let egress = value["egress"].as_array().cloned().unwrap_or_default();
    let ingress = value["ingress"].as_array().cloned().unwrap_or_default();
    let line = |rule: &serde_json::Value, peers_field: &str| {
        let peers = rule[peers_field].as_array().cloned().unwrap_or_default();
        let peers: Vec<String> = peers.iter().map(peer).collect();
        let ports = rule["ports"].as_array().cloned().unwrap_or_default();
        let ports: Vec<String> = ports.iter().map(port).collect();
        format!("{} {}", peers.join("+"), ports.join(","))
    };
    let egress = egress.iter().map(|rule| line(rule, "to"));
    egress.chain(ingress.iter().map(|rule| line(rule, "from"))).collect()
}

fn peer(peer: &serde_json::Value) -> String {
    let block = &peer["ipBlock"];
    if let Some(cidr) = block["cidr"].as_str() {
        let except = block["except"].as_array().cloned().unwrap_or_default();
        let except: String =
            except.iter().map(|range| format!(" -{}", range.as_str().unwrap())).collect();
        return format!("{cidr}{except}");
    }
    let name = &peer["namespaceSelector"]["matchLabels"]["kubernetes.io/metadata.name"];
    let pods = peer["podSelector"]["matchLabels"].as_object().cloned().unwrap_or_default();
    let pods: Vec<String> =
        pods.iter().map(|(key, value)| format!("{key}={}", value.as_str().unwrap())).collect();
    format!("{}{{{}}}", name.as_str().unwrap_or(""), pods.join(","))
}

fn port(port: &serde_json::Value) -> String {
    let number = port["port"].as_i64().map_or("*".to_owned(), |number| number.to_string());
    let end = port["endPort"].as_i64().map_or(String::new(), |end| format!("-{end}"));
    format!("{number}{end}/{}", port["protocol"].as_str().unwrap_or("TCP"))
}
