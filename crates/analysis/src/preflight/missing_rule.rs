//! Writes the rule that would allow an expected connection, for a hint.

use std::collections::BTreeMap;

use netenf_learn::ClusterLookup as _;
use netenf_objects::{Index, NAMESPACE_NAME};
use netenf_policy::{
    Direction, Endpoint, ExtendedSupport, ExtendedTarget, Layer, MeshMode, Selector,
};
use netenf_proposals::connection::End;
use netenf_proposals::render;
use serde_json::{Value, json};

use super::expected::{ExpectedConnection, Party};
use crate::evaluator::connection::{HopEnd, NeededRule};
use crate::evaluator::hop::{Detour, Ports};
use crate::query::selector_of;

/// A rule that a hint asks the user to add.
pub(super) struct RuleHint {
    /// The list in the spec to which it belongs, such as `kubernetes.egress`.
    pub(super) field: &'static str,
    pub(super) rule: Value,
}

/// The rules; none if the peer is not known well enough.
pub(super) fn write(
    index: &Index,
    connection: &ExpectedConnection,
    layer: Layer,
    direction: Direction,
    ports: &Ports,
) -> Vec<RuleHint> {
    if layer == Layer::Mesh {
        return Vec::from_iter(
            mesh_rule(connection, ports).map(|rule| RuleHint { field: "istio.rules", rule }),
        );
    }
    let (field, key, party) = match direction {
        Direction::Ingress => ("kubernetes.ingress", "from", &connection.client),
        Direction::Egress => ("kubernetes.egress", "to", &connection.server),
    };
    let rules =
        peers_by_port(index, connection, direction).into_iter().filter_map(|(port, ends)| {
            let ports = [json!({"port": port, "protocol": ports.protocol.name()})];
            if let Some(peer) = extended_peer(index, party) {
                return Some(RuleHint {
                    field: "extendedRules",
                    rule: json!({"peer": peer, "ports": ports}),
                });
            }
            let peers = ends.into_iter().flat_map(|end| match end {
                HopEnd::Own => peers(index, party),
                HopEnd::Address(address) => {
                    vec![json!({"ipBlock": {"cidr": ipnet::IpNet::from(address).to_string()}})]
                }
                HopEnd::Proxy(namespace, labels) | HopEnd::Service(namespace, labels) => {
                    vec![pod_peer(&namespace, &Selector::of_labels(labels))]
                }
            });
            let peers: Vec<Value> = peers.collect();
            // A rule with an empty list of peers would allow everyone.
            if peers.is_empty() {
                return None;
            }
            Some(RuleHint { field, rule: json!({key: peers, "ports": ports}) })
        });
    rules.collect()
}

/// What one end needs on all ways of the connection.
fn peers_by_port(
    index: &Index,
    connection: &ExpectedConnection,
    direction: Direction,
) -> BTreeMap<u16, Vec<HopEnd>> {
    let mut found = BTreeMap::<u16, Vec<HopEnd>>::new();
    let ways = connection.ways(index);
    let rules =
        NeededRule::on_ways(index, connection.ends(), connection.transport, &ways).into_iter();
    for rule in rules.filter(|rule| rule.direction == direction && rule.subject == HopEnd::Own) {
        let peers = found.entry(rule.port).or_default();
        if !peers.contains(&rule.peer) {
            peers.push(rule.peer);
        }
    }
    found
}

/// Only a rule without sources allows a client outside the mesh.
fn mesh_rule(connection: &ExpectedConnection, ports: &Ports) -> Option<Value> {
    let mut rule = json!({"to": [{"operation": {"ports": [connection.transport.1.to_string()]}}]});
    if let Some(pod) = connection.client.endpoints.first()?.as_pod()
        && pod.traits.mesh != Some(MeshMode::Outside)
        && ports.detour != Some(Detour::Unproxied)
    {
        rule["from"] = json!([{"source": {"principals": [pod.identity.as_deref()?]}}]);
    }
    Some(rule)
}

/// The peer of an extended rule, if no address matches the party and the enforcer has such rules.
fn extended_peer(index: &Index, party: &Party) -> Option<Value> {
    let support =
        index.extended_support().filter(|support| *support != ExtendedSupport::Unsupported)?;
    match party.endpoints.first()? {
        Endpoint::DomainName(name) => Some(json!({"domainName": name.as_str()})),
        Endpoint::Node { addresses, .. }
            if addresses.is_empty() && support.enforces(&ExtendedTarget::Nodes) =>
        {
            Some(
                json!({"entity": if party.name == End::ApiServer { "ApiServer" } else { "Nodes" }}),
            )
        }
        Endpoint::Pod(_)
        | Endpoint::Node { .. }
        | Endpoint::Address(_)
        | Endpoint::Foreign(_)
        | Endpoint::Unknown => None,
    }
}

/// The peers of a NetworkPolicy. The user fills in addresses that the objects do not show.
fn peers(index: &Index, party: &Party) -> Vec<Value> {
    let Some(pod) = party.endpoints.iter().find_map(Endpoint::as_pod) else {
        // The addresses that stand for `world` are examples, and must not get into a rule.
        let endpoints = if party.is_any { &[] } else { &party.endpoints[..] };
        let blocks =
            endpoints.iter().flat_map(Endpoint::addresses).copied().map(ipnet::IpNet::from);
        let mut blocks: Vec<String> = blocks.map(|block| block.to_string()).collect();
        if blocks.is_empty() {
            blocks.push("NETWORK".to_owned());
        }
        return blocks.into_iter().map(|block| json!({"ipBlock": {"cidr": block}})).collect();
    };
    let selector = selector_of(index, party.workload.as_ref(), &party.endpoints);
    if selector.is_empty() {
        return Vec::new();
    }
    vec![pod_peer(&pod.namespace, &selector)]
}

fn pod_peer(namespace: &str, pods: &Selector) -> Value {
    let namespace = json!({"matchLabels": {NAMESPACE_NAME: namespace}});
    json!({"namespaceSelector": namespace, "podSelector": render::selector(pods)})
}
