//! The spec of a `CiliumNetworkPolicy` (cilium.io/v2).

use k8s_openapi::api::networking::v1::{NetworkPolicyPeer, NetworkPolicyPort, NetworkPolicySpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use netenf_api::{Direction, ExtendedRule, Protocol};
use netenf_learn::cluster_dns;
use netenf_learn::cluster_lookup::DnsTarget;
use netenf_objects::NAMESPACE_NAME;
use netenf_policy::{ExtendedTarget, Selector};
use serde_json::{Value, json};

use super::extended;
use super::network_policy::{normalize_peer, normalize_port, public_blocks};
use super::rule::{Rule, port_chunks, take_rules};
use super::target::{Target, TargetRule};
use crate::convert;

/// The label that Cilium gives every pod.
pub const NAMESPACE: &str = "k8s:io.kubernetes.pod.namespace";
/// The label with the name of a pod's cluster.
const CLUSTER: &str = "k8s:io.cilium.k8s.policy.cluster";
/// The prefix under which a pod has the labels of its namespace.
const NAMESPACE_LABELS: &str = "k8s:io.cilium.k8s.namespace.labels.";
/// The port of DNS, and those where its pods listen in some distributions.
const DNS_PORTS: [i32; 4] = [53, 1053, 5353, 8053];

pub(super) fn spec(pods: &Selector, direction: Direction, allowed: &[TargetRule<'_>]) -> Value {
    let (rules_field, prefix) = fields(direction);
    let has_names = allowed.iter().any(|rule| matches!(rule.target, Target::DomainName(_)));
    let mut rules = Vec::new();
    for TargetRule { target, ports, dns_ports } in allowed {
        // Cilium learns the addresses of names only from queries that pass its DNS proxy.
        let (dns, others): (Vec<_>, Vec<_>) =
            ports.iter().cloned().partition(|port| has_names && dns_ports.contains(port));
        if !dns.is_empty() {
            rules.push(with_dns_proxy(rule(prefix, target, &dns)));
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

/// The spec that allows the extended rules of a policy, beside its `NetworkPolicy` `policy`. It
/// isolates nothing, so that it can be created before that one.
pub(crate) fn companion_spec(
    namespace: &str,
    policy: &NetworkPolicySpec,
    direction: Direction,
    extended: &[ExtendedRule],
) -> Value {
    let mut rules = extended_rules(direction, extended);
    if extended.iter().any(|rule| rule.peer.domain_name.is_some()) {
        rules.splice(0..0, dns_rules(namespace, policy, extended));
    }
    json!({
        "endpointSelector": policy.pod_selector,
        "enableDefaultDeny": {"ingress": false, "egress": false},
        fields(direction).0: rules,
    })
}

/// The spec that sends the lookups of all its pods through Cilium's DNS proxy, so that Hubble reports
/// names. It isolates nothing. Without `servers` they are the usual pods of kube-dns.
pub fn dns_proxy_spec(servers: Option<&DnsTarget>) -> Value {
    json!({
        "endpointSelector": {},
        "enableDefaultDeny": {"ingress": false, "egress": false},
        "egress": [cluster_dns_rule(servers)],
    })
}

/// The extended rules in Cilium's words.
pub(crate) fn extended_rules(direction: Direction, rules: &[ExtendedRule]) -> Vec<Value> {
    let mut written = Vec::new();
    for (target, ports) in extended::targets(rules) {
        let target = Target::Extended(target);
        written.extend(port_chunks(ports).map(|ports| rule(fields(direction).1, &target, ports)));
    }
    written
}

/// The rules that send lookups through Cilium's DNS proxy, which alone sees the addresses of names:
/// for the DNS servers that `policy` and its `extended` rules allow, else for the peers whose ports
/// include that of DNS, else for the usual servers.
pub(crate) fn dns_rules(
    namespace: &str,
    policy: &NetworkPolicySpec,
    extended: &[ExtendedRule],
) -> Vec<Value> {
    let all = take_rules(&mut policy.clone(), Direction::Egress);
    let narrowed = |ports_of: fn(&[NetworkPolicyPort]) -> Vec<NetworkPolicyPort>| {
        let rules = all.iter().map(|rule| Rule { ports: ports_of(&rule.ports), ..rule.clone() });
        let rules: Vec<Rule> = rules.filter(|rule| !rule.ports.is_empty()).collect();
        let mut written = network_rules(namespace, Direction::Egress, &rules);
        for (target, ports) in extended::targets(extended) {
            let ports = ports_of(ports);
            if !ports.is_empty() && !matches!(target, ExtendedTarget::Name(_)) {
                written.push(rule("to", &Target::Extended(target), &ports));
            }
        }
        Some(written).filter(|written| !written.is_empty())
    };
    match narrowed(dns_ports).or_else(|| narrowed(dns_ports_within)) {
        Some(rules) => rules.into_iter().map(with_dns_proxy).collect(),
        None => vec![cluster_dns_rule(None)],
    }
}

/// The ports of a rule that are for DNS. Other programs use the unusual ones too, but not with UDP.
fn dns_ports(ports: &[NetworkPolicyPort]) -> Vec<NetworkPolicyPort> {
    let has_udp = |number: &Option<IntOrString>| {
        ports.iter().any(|port| port.port == *number && port.protocol.as_deref() == Some("UDP"))
    };
    let is_dns = |port: &&NetworkPolicyPort| match &port.port {
        _ if port.end_port.is_some() || port.protocol.as_deref() == Some("SCTP") => false,
        Some(IntOrString::Int(number)) => {
            *number == DNS_PORTS[0] || (DNS_PORTS.contains(number) && has_udp(&port.port))
        }
        Some(IntOrString::String(name)) => name == "dns" || name == "dns-tcp",
        None => false,
    };
    ports.iter().filter(is_dns).cloned().collect()
}

/// The ports of DNS that a rule for all ports or for a range includes.
fn dns_ports_within(ports: &[NetworkPolicyPort]) -> Vec<NetworkPolicyPort> {
    let usual = [Protocol::Tcp, Protocol::Udp]
        .map(|protocol| super::port(protocol, Some(cluster_dns::PORT), None));
    let is_included = |port: &NetworkPolicyPort| {
        ports.is_empty() || ports.iter().any(|wide| super::rule::contains(wide, port))
    };
    usual.into_iter().filter(is_included).collect()
}

/// The rules of a `NetworkPolicy` of `namespace` in Cilium's words, one for each peer.
pub(crate) fn network_rules(namespace: &str, direction: Direction, rules: &[Rule]) -> Vec<Value> {
    let mut written = Vec::new();
    for Rule { peers, ports } in rules {
        let mut peers: Vec<_> =
            peers.iter().map(|peer| network_peer(&normalize_peer(peer, namespace))).collect();
        if peers.is_empty() {
            peers.push(("Entities", json!(["all"])));
        }
        for (field, peers) in peers {
            let field = format!("{}{field}", fields(direction).1);
            written
                .extend(port_chunks(ports).map(|ports| with_ports(json!({&field: peers}), ports)));
        }
    }
    written
}

fn network_peer(peer: &NetworkPolicyPeer) -> (&'static str, Value) {
    if let Some(block) = &peer.ip_block {
        return match block.except {
            Some(_) => ("CIDRSet", json!([block])),
            None => ("CIDR", json!([block.cidr])),
        };
    }
    let key = |key: &str| {
        if key == NAMESPACE_NAME {
            NAMESPACE.to_owned()
        } else {
            format!("{NAMESPACE_LABELS}{key}")
        }
    };
    let mut selector = peer.pod_selector.clone().unwrap_or_default();
    let namespaces = peer.namespace_selector.clone().unwrap_or_default();
    if namespaces == LabelSelector::default() {
        let any = LabelSelectorRequirement {
            key: NAMESPACE.to_owned(),
            operator: "Exists".to_owned(),
            values: None,
        };
        selector.match_expressions.get_or_insert_default().push(any);
    }
    for (name, value) in namespaces.match_labels.into_iter().flatten() {
        selector.match_labels.get_or_insert_default().insert(key(&name), value);
    }
    for requirement in namespaces.match_expressions.into_iter().flatten() {
        let requirement = LabelSelectorRequirement { key: key(&requirement.key), ..requirement };
        selector.match_expressions.get_or_insert_default().push(requirement);
    }
    ("Endpoints", json!([selector]))
}

fn cluster_dns_rule(servers: Option<&DnsTarget>) -> Value {
    let (target, number) = match servers {
        Some(servers) => {
            (Target::Pods(servers.namespace.clone(), servers.selector.clone()), servers.port)
        }
        None => (
            Target::Pods(cluster_dns::NAMESPACE.into(), cluster_dns::most_usual_selector()),
            cluster_dns::PORT,
        ),
    };
    let ports =
        [Protocol::Tcp, Protocol::Udp].map(|protocol| super::port(protocol, Some(number), None));
    with_dns_proxy(rule("to", &target, &ports))
}

/// A narrower list of names would refuse the expansions of the search list, which breaks musl.
fn with_dns_proxy(mut rule: Value) -> Value {
    rule["toPorts"][0]["rules"] = json!({"dns": [{"matchPattern": "*"}]});
    rule
}

fn extended_peer(target: &ExtendedTarget) -> (&'static str, Value) {
    match target {
        ExtendedTarget::ApiServer => ("Entities", json!(["kube-apiserver"])),
        ExtendedTarget::Nodes => ("Entities", json!(["host", "remote-node"])),
        ExtendedTarget::OwnNode => ("Entities", json!(["host"])),
        ExtendedTarget::IngressProxy => ("Entities", json!(["ingress"])),
        ExtendedTarget::RemotePods(remote) => {
            let mut selector = json!(convert::selector(&remote.pods));
            selector["matchLabels"][NAMESPACE] = json!(*remote.namespace);
            selector["matchLabels"][CLUSTER] = json!(*remote.cluster);
            ("Endpoints", json!([selector]))
        }
        // In Cilium, one star stands for one label only.
        ExtendedTarget::Name(pattern) if pattern.is_wildcard => {
            ("FQDNs", json!([{"matchPattern": format!("*{pattern}")}]))
        }
        ExtendedTarget::Name(pattern) => ("FQDNs", json!([{"matchName": pattern.to_string()}])),
    }
}

fn rule(prefix: &str, target: &Target, ports: &[NetworkPolicyPort]) -> Value {
    let (field, peer) = match target {
        Target::Extended(target) => {
            let (field, peers) = extended_peer(target);
            return with_ports(json!({ format!("{prefix}{field}"): peers }), ports);
        }
        Target::Pods(namespace, selector) => {
            let mut selector = json!(convert::selector(selector));
            selector["matchLabels"][NAMESPACE] = json!(namespace);
            ("Endpoints", selector)
        }
        Target::AllPods => {
            ("Endpoints", json!({"matchExpressions": [{"key": NAMESPACE, "operator": "Exists"}]}))
        }
        Target::Block(block) => ("CIDR", json!(block.to_string())),
        Target::Internet => {
            return with_ports(json!({ format!("{prefix}CIDRSet"): public_blocks() }), ports);
        }
        Target::Anywhere => ("Entities", json!("all")),
        Target::Entity(name) => ("Entities", json!(name)),
        Target::DomainName(name) if name.contains('*') => ("FQDNs", json!({"matchPattern": name})),
        Target::DomainName(name) => ("FQDNs", json!({"matchName": name})),
    };
    with_ports(json!({ format!("{prefix}{field}"): [peer] }), ports)
}

fn with_ports(mut rule: Value, ports: &[NetworkPolicyPort]) -> Value {
    if !ports.is_empty() {
        rule["toPorts"] = json!([{"ports": ports.iter().map(port).collect::<Value>()}]);
    }
    rule
}

/// A port as in a NetworkPolicy, with its number as text.
fn port(port: &NetworkPolicyPort) -> Value {
    let mut entry = json!(normalize_port(port));
    match port.port {
        Some(IntOrString::Int(number)) => entry["port"] = number.to_string().into(),
        Some(IntOrString::String(_)) => {}
        None => entry["port"] = "0".into(),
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

#[cfg(test)]
mod tests;
