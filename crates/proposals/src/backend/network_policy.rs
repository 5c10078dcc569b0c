//! Kubernetes' `NetworkPolicy`: rendered from a learned proposal, completed with the API's
//! defaults, and listed rule by rule. `rule.rs` changes its rules.

use std::collections::BTreeMap;

use k8s_openapi::api::networking::v1::{
    IPBlock, NetworkPolicyEgressRule, NetworkPolicyIngressRule, NetworkPolicyPeer,
    NetworkPolicyPort, NetworkPolicySpec,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use netenf_api::{Direction, PeerRef, Protocol, Provenance, RuleEvidence};
use netenf_learn as learn;
use netenf_learn::proposal::{Proposal, RulePeer};
use netenf_objects::NAMESPACE_NAME;
use serde_json::{Map, Value, json};

use super::rule;
use crate::convert;

/// The most ports in one rule; Cilium refuses more.
pub(crate) const MAX_PORTS_PER_RULE: usize = 40;

/// Renders the rules of a learned proposal.
pub(crate) fn render_body(proposal: &Proposal) -> NetworkPolicySpec {
    let rules: Vec<(NetworkPolicyPeer, Vec<NetworkPolicyPort>)> = proposal
        .rules
        .iter()
        .filter_map(|(rule, ports)| Some((render_peer(rule)?, ports)))
        .flat_map(|(peer, ports)| {
            let chunks = ports.chunks(MAX_PORTS_PER_RULE);
            chunks.map(move |ports| (peer.clone(), ports.iter().map(render_port).collect()))
        })
        .collect();
    let mut spec = NetworkPolicySpec {
        pod_selector: Some(convert::selector(&proposal.selector.selector)),
        policy_types: Some(vec![convert::direction(proposal.direction).to_string()]),
        ..NetworkPolicySpec::default()
    };
    let has_rules = !rules.is_empty();
    match proposal.direction {
        learn::Direction::Egress => {
            let rules = rules.into_iter().map(|(peer, ports)| NetworkPolicyEgressRule {
                to: Some(vec![peer]),
                ports: Some(ports),
            });
            spec.egress = has_rules.then(|| rules.collect());
        }
        learn::Direction::Ingress => {
            let rules = rules.into_iter().map(|(peer, ports)| NetworkPolicyIngressRule {
                from: Some(vec![peer]),
                ports: Some(ports),
            });
            spec.ingress = has_rules.then(|| rules.collect());
        }
    }
    spec
}

/// Renders the peer of a rule; `None` for a mesh identity, which a `NetworkPolicy` cannot name.
pub(crate) fn render_peer(rule: &RulePeer) -> Option<NetworkPolicyPeer> {
    match rule {
        RulePeer::Pods { namespace, selector } => {
            Some(pod_peer(namespace, convert::selector(selector)))
        }
        RulePeer::Block(cidr) => Some(NetworkPolicyPeer {
            ip_block: Some(IPBlock { cidr: cidr.to_string(), except: None }),
            ..NetworkPolicyPeer::default()
        }),
        RulePeer::Account(_) => None,
    }
}

/// Pods of one namespace: one peer with both selectors, since two peers would allow either.
pub fn pod_peer(namespace: &str, pods: LabelSelector) -> NetworkPolicyPeer {
    let name = BTreeMap::from([(NAMESPACE_NAME.to_owned(), namespace.to_owned())]);
    NetworkPolicyPeer {
        namespace_selector: Some(LabelSelector {
            match_labels: Some(name),
            match_expressions: None,
        }),
        pod_selector: Some(pods),
        ip_block: None,
    }
}

fn render_port(&(protocol, number): &(netenf_policy::Protocol, u16)) -> NetworkPolicyPort {
    NetworkPolicyPort {
        protocol: Some(convert::protocol(protocol).to_string()),
        port: Some(IntOrString::Int(i32::from(number))),
        end_port: None,
    }
}

/// Every peer and port of the rules as an evidence entry without observations. Peers that an entry
/// cannot name, such as pods of several namespaces, are left out: only a person writes them.
pub(crate) fn rules_as_evidence(
    body: &NetworkPolicySpec,
    direction: Direction,
) -> Vec<RuleEvidence> {
    let rules = rule::take_rules(&mut body.clone(), direction);
    let entries = rules.iter().flat_map(|rule| {
        let ports = || rule.ports.iter().filter_map(port_numbers);
        rule.peers.iter().flat_map(move |peer| ports().filter_map(|port| entry(peer, port)))
    });
    entries.collect()
}

fn entry(
    peer: &NetworkPolicyPeer,
    (protocol, port, end_port): (Protocol, u16, Option<u16>),
) -> Option<RuleEvidence> {
    let labels = peer.namespace_selector.as_ref().and_then(|one| one.match_labels.as_ref());
    let named = PeerRef {
        namespace: labels.and_then(|labels| labels.get(NAMESPACE_NAME)).cloned(),
        address: peer.ip_block.as_ref().map(|block| block.cidr.clone()),
        ..PeerRef::default()
    };
    (named != PeerRef::default()).then(|| RuleEvidence {
        selector: peer.pod_selector.clone(),
        end_port,
        ..RuleEvidence::new(named, Some(port), protocol, Provenance::Manual)
    })
}

fn port_numbers(port: &NetworkPolicyPort) -> Option<(Protocol, u16, Option<u16>)> {
    let Some(IntOrString::Int(number)) = port.port else { return None };
    let protocol = port.protocol.as_deref().unwrap_or("TCP").parse().ok()?;
    let end = port.end_port.and_then(|end| u16::try_from(end).ok());
    Some((protocol, u16::try_from(number).ok()?, end))
}

/// Adds the defaults of the API server to a spec: `policyTypes` is Ingress, and Egress if there are
/// egress rules; the protocol of a port is TCP.
pub(crate) fn add_defaults(spec: &mut Map<String, Value>) {
    let types =
        if spec.contains_key("egress") { json!(["Ingress", "Egress"]) } else { json!(["Ingress"]) };
    spec.entry("policyTypes").or_insert(types);
    for direction in ["ingress", "egress"] {
        let rules = spec.get_mut(direction).and_then(Value::as_array_mut);
        let ports = rules.into_iter().flatten().filter_map(|rule| rule.get_mut("ports"));
        for port in ports.filter_map(Value::as_array_mut).flatten() {
            if let Value::Object(port) = port {
                port.entry("protocol").or_insert_with(|| "TCP".into());
            }
        }
    }
}

/// The namespace that a namespace selector selects by name, if it does.
pub(crate) fn named_namespace(selector: &LabelSelector) -> Option<&str> {
    selector.match_labels.as_ref()?.get(NAMESPACE_NAME).map(String::as_str)
}
