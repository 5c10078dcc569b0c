//! The order of rules, peers and ports in a spec: pods by namespace and labels, then addresses;
//! ports by protocol, then by number. Learning writes them in the same order.

use ipnet::IpNet;
use k8s_openapi::api::networking::v1::{IPBlock, NetworkPolicyPeer, NetworkPolicyPort};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::network_policy::named_namespace;

/// Protocols in their order.
const PROTOCOLS: [&str; 3] = ["TCP", "UDP", "SCTP"];

/// The sort key of a peer.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum PeerOrder<'a> {
    Pods { namespace: Option<&'a str>, namespaces: SelectorOrder<'a>, pods: SelectorOrder<'a> },
    Block(IpNet, Option<&'a [String]>),
    Unknown(&'a str),
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SelectorOrder<'a> {
    labels: Vec<(&'a str, &'a str)>,
    expressions: Vec<(&'a str, &'a str, &'a [String])>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PortOrder<'a> {
    rank: usize,
    protocol: &'a str,
    name: Option<&'a str>,
    number: Option<i32>,
    end: Option<i32>,
}

/// The sort key of `peer`.
pub(crate) fn peer_order(peer: &NetworkPolicyPeer) -> PeerOrder<'_> {
    match &peer.ip_block {
        Some(block) => block_order(block),
        None => PeerOrder::Pods {
            namespace: peer.namespace_selector.as_ref().and_then(named_namespace),
            namespaces: selector_order(peer.namespace_selector.as_ref()),
            pods: selector_order(peer.pod_selector.as_ref()),
        },
    }
}

/// The sort key of `port`: by protocol, then numbers before names.
pub(crate) fn port_order(port: &NetworkPolicyPort) -> PortOrder<'_> {
    let protocol = port.protocol.as_deref().unwrap_or("TCP");
    let (number, name) = match &port.port {
        Some(IntOrString::Int(number)) => (Some(*number), None),
        Some(IntOrString::String(name)) => (None, Some(name.as_str())),
        None => (None, None),
    };
    PortOrder {
        rank: PROTOCOLS.iter().position(|known| *known == protocol).unwrap_or(PROTOCOLS.len()),
        protocol,
        name,
        number,
        end: port.end_port,
    }
}

fn block_order(block: &IPBlock) -> PeerOrder<'_> {
    match block.cidr.parse() {
        Ok(net) => PeerOrder::Block(net, block.except.as_deref()),
        Err(_) => PeerOrder::Unknown(&block.cidr),
    }
}

fn selector_order(selector: Option<&LabelSelector>) -> SelectorOrder<'_> {
    let labels = selector.and_then(|selector| selector.match_labels.as_ref());
    let expressions = selector.and_then(|selector| selector.match_expressions.as_ref());
    SelectorOrder {
        labels: labels
            .into_iter()
            .flatten()
            .map(|(key, value)| (key.as_str(), value.as_str()))
            .collect(),
        expressions: expressions
            .into_iter()
            .flatten()
            .map(|expression| {
                let values = expression.values.as_deref().unwrap_or_default();
                (expression.key.as_str(), expression.operator.as_str(), values)
            })
            .collect(),
    }
}

#[cfg(test)]
mod tests;
