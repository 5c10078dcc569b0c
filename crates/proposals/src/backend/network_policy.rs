//! Kubernetes' `NetworkPolicy`: written from learned or declared rules, completed with the API's
//! defaults, and listed rule by rule. `rule.rs` changes its rules.

use ipnet::IpNet;
use k8s_openapi::api::networking::v1::{
    IPBlock, NetworkPolicyPeer, NetworkPolicyPort, NetworkPolicySpec,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use netenf_api::{Direction, PeerRef, Protocol, Provenance, RuleEvidence};
use netenf_learn::PeerType;
use netenf_learn::proposal::{Proposal, RulePeer};
use netenf_objects::NAMESPACE_NAME;
use netenf_objects::platform::HOST_NAMESPACE;
use netenf_policy::Selector;
use serde_json::{Map, Value, json};

use super::rule::{self, Rule};
use super::target::Target;
use super::{AllowedPeer, PeerAndPorts};
use crate::convert;

mod validation;

pub(super) use validation::{validate, validate_port};

/// The spec with `rules`. One with too many ports is split.
pub(super) fn spec(
    pods: &Selector,
    direction: Direction,
    rules: impl Iterator<Item = Rule>,
) -> NetworkPolicySpec {
    let mut spec = NetworkPolicySpec {
        pod_selector: Some(convert::selector(pods)),
        policy_types: Some(vec![direction.to_string()]),
        ..NetworkPolicySpec::default()
    };
    let mut split = Vec::new();
    for Rule { peers, ports } in rules {
        let chunks = rule::port_chunks(&ports);
        split.extend(chunks.map(|ports| Rule { peers: peers.clone(), ports: ports.to_vec() }));
    }
    rule::put_rules(&mut spec, direction, split);
    spec
}

/// Renders the rules of a learned proposal.
pub(super) fn render_body(proposal: &Proposal) -> NetworkPolicySpec {
    // A rule without ports would allow all of them.
    let rules = proposal.rules.iter().filter(|(_, ports)| !ports.is_empty());
    let rules = rules.filter_map(|(peer, ports)| {
        let port =
            |&(protocol, number)| rule::port(convert::protocol(protocol), Some(number), None);
        Some(Rule { peers: vec![render_peer(peer)?], ports: ports.iter().map(port).collect() })
    });
    spec(&proposal.selector.selector, convert::direction(proposal.direction), rules)
}

/// The peers of the rule for `target`, which are none for every peer. `None` if a `NetworkPolicy`
/// cannot name it.
pub fn target_peers(target: &Target) -> Option<Vec<NetworkPolicyPeer>> {
    Some(match target {
        Target::Pods(namespace, pods) => vec![pod_peer(namespace, convert::selector(pods))],
        Target::AllPods => vec![all_pods_peer()],
        Target::Block(block) => vec![block_peer(block)],
        Target::Internet => public_blocks()
            .map(|block| NetworkPolicyPeer {
                ip_block: Some(block),
                ..NetworkPolicyPeer::default()
            })
            .into(),
        Target::Anywhere => Vec::new(),
        Target::Entity(_) | Target::DomainName(_) | Target::Extended(_) => return None,
    })
}

/// IPv4 without RFC 1918, RFC 6598 and RFC 3927, and the global unicast addresses of IPv6.
pub(super) fn public_blocks() -> [IPBlock; 2] {
    let private =
        ["10.0.0.0/8", "100.64.0.0/10", "169.254.0.0/16", "172.16.0.0/12", "192.168.0.0/16"];
    [
        IPBlock { cidr: "0.0.0.0/0".to_owned(), except: Some(private.map(str::to_owned).into()) },
        IPBlock { cidr: "2000::/3".to_owned(), except: None },
    ]
}

/// Renders the peer of a rule; `None` if a `NetworkPolicy` cannot name it.
pub(crate) fn render_peer(rule: &RulePeer) -> Option<NetworkPolicyPeer> {
    match rule {
        RulePeer::Pods { namespace, selector } => {
            Some(pod_peer(namespace, convert::selector(selector)))
        }
        RulePeer::Block(block) => Some(block_peer(block)),
        RulePeer::Account(_) | RulePeer::Extended(_) => None,
    }
}

/// Pods of one namespace: one peer with both selectors, since two peers would allow either.
pub(crate) fn pod_peer(namespace: &str, pods: LabelSelector) -> NetworkPolicyPeer {
    NetworkPolicyPeer {
        namespace_selector: Some(namespace_selector(namespace)),
        pod_selector: Some(pods),
        ip_block: None,
    }
}

/// The namespace by which a rule allows an uncovered node. Only on platforms that have one does a node get a selector.
pub(crate) fn host_namespace(
    peer: &netenf_api::PeerRef,
    selector: Option<&LabelSelector>,
) -> Option<&'static str> {
    (PeerType::from(&peer.kind) == PeerType::Node && selector.is_some()).then_some(HOST_NAMESPACE)
}

/// The pods of all namespaces.
pub(crate) fn all_pods_peer() -> NetworkPolicyPeer {
    NetworkPolicyPeer {
        namespace_selector: Some(LabelSelector::default()),
        ..NetworkPolicyPeer::default()
    }
}

/// All addresses of a block.
pub(crate) fn block_peer(block: &IpNet) -> NetworkPolicyPeer {
    let block = IPBlock { cidr: block.to_string(), except: None };
    NetworkPolicyPeer { ip_block: Some(block), ..NetworkPolicyPeer::default() }
}

/// The peers that a rule allows, each with its ports; `namespace` is that of its policy.
pub(crate) fn allowed_peers(rule: &Rule, namespace: &str) -> Vec<PeerAndPorts> {
    let ports: Vec<_> = match rule.ports.as_slice() {
        [] => vec![None],
        ports => ports.iter().map(|port| Some(normalize_port(port))).collect(),
    };
    let peers: Vec<_> = match rule.peers.as_slice() {
        [] => vec![AllowedPeer::Any],
        peers => {
            peers.iter().map(|peer| AllowedPeer::Peer(normalize_peer(peer, namespace))).collect()
        }
    };
    peers.into_iter().map(|peer| (peer, ports.clone())).collect()
}

/// Converts a peer to the form that all peers with the same meaning share.
pub(crate) fn normalize_peer(peer: &NetworkPolicyPeer, namespace: &str) -> NetworkPolicyPeer {
    if let Some(block) = &peer.ip_block {
        let mut block = block.clone();
        block.except = block.except.filter(|ranges| !ranges.is_empty());
        block.except.iter_mut().for_each(|ranges| ranges.sort());
        return NetworkPolicyPeer { ip_block: Some(block), ..NetworkPolicyPeer::default() };
    }
    let namespaces = peer.namespace_selector.as_ref().map(normalize_selector);
    NetworkPolicyPeer {
        ip_block: None,
        namespace_selector: Some(namespaces.unwrap_or_else(|| namespace_selector(namespace))),
        pod_selector: peer
            .pod_selector
            .as_ref()
            .map(normalize_selector)
            .filter(|selector| *selector != LabelSelector::default()),
    }
}

/// A selector for one namespace.
fn namespace_selector(namespace: &str) -> LabelSelector {
    let labels = [(NAMESPACE_NAME.to_owned(), namespace.to_owned())].into();
    LabelSelector { match_labels: Some(labels), match_expressions: None }
}

fn normalize_selector(selector: &LabelSelector) -> LabelSelector {
    LabelSelector {
        match_labels: selector.match_labels.clone().filter(|labels| !labels.is_empty()),
        match_expressions: selector.match_expressions.clone().filter(|all| !all.is_empty()),
    }
}

pub(crate) fn normalize_port(port: &NetworkPolicyPort) -> NetworkPolicyPort {
    let protocol = port.protocol.clone().unwrap_or_else(|| "TCP".to_owned());
    NetworkPolicyPort { protocol: Some(protocol), ..port.clone() }
}

/// Every peer and port of the rules as an evidence entry without observations. Peers that an entry
/// cannot name, such as pods of several namespaces, are left out: only a person writes them.
pub(super) fn rules_as_evidence(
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
    let labels =
        peer.namespace_selector.as_ref().and_then(|selector| selector.match_labels.as_ref());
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

/// The direction of a `NetworkPolicy` with only one.
pub(super) fn only_type(policy: &NetworkPolicySpec) -> Option<Direction> {
    match policy.policy_types.as_deref().unwrap_or_default() {
        [only] => only.parse().ok(),
        // The default of the API is Ingress, and Egress if there are egress rules.
        [] if policy.egress.is_none() => Some(Direction::Ingress),
        _ => None,
    }
}
