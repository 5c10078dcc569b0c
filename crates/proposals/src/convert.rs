//! Converts values of `netenf_learn` and `netenf_policy` to the types of the API.

use std::collections::BTreeMap;
use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use netenf_api::{Direction, PeerRef, Protocol};
use netenf_learn as learn;
use netenf_learn::proposal as model;
use netenf_policy::{Operator, Selector};

/// Converts a direction to the API's type.
pub fn direction(direction: learn::Direction) -> Direction {
    match direction {
        learn::Direction::Ingress => Direction::Ingress,
        learn::Direction::Egress => Direction::Egress,
    }
}

/// Converts a direction of the API to the type of `netenf_learn`.
pub const fn learned_direction(direction: Direction) -> learn::Direction {
    match direction {
        Direction::Ingress => learn::Direction::Ingress,
        Direction::Egress => learn::Direction::Egress,
    }
}

/// Converts a selector to the API's type.
pub fn selector(selector: &Selector) -> LabelSelector {
    let labels: BTreeMap<String, String> =
        selector.labels.iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
    let requirements: Vec<LabelSelectorRequirement> = selector
        .requirements
        .iter()
        .map(|requirement| {
            let (operator, values) = match &requirement.operator {
                Operator::In(values) => ("In", Some(values)),
                Operator::NotIn(values) => ("NotIn", Some(values)),
                Operator::Exists => ("Exists", None),
                Operator::DoesNotExist => ("DoesNotExist", None),
            };
            LabelSelectorRequirement {
                key: requirement.key.to_string(),
                operator: operator.to_owned(),
                values: values.map(|values| values.iter().map(ToString::to_string).collect()),
            }
        })
        .collect();
    LabelSelector {
        match_labels: (!labels.is_empty()).then_some(labels),
        match_expressions: (!requirements.is_empty()).then_some(requirements),
    }
}

/// Converts a peer to the API's type.
pub fn peer(peer: &model::Peer) -> PeerRef {
    let text = |value: &Option<Arc<str>>| value.as_deref().map(str::to_owned);
    PeerRef {
        kind: text(&peer.kind),
        namespace: text(&peer.namespace),
        name: text(&peer.name),
        identity: text(&peer.identity),
        address: peer.address.map(|address| address.to_string()),
        addresses: peer.addresses.iter().map(ToString::to_string).collect(),
        names: peer.names.iter().map(ToString::to_string).collect(),
        service: text(&peer.service),
    }
}

/// Converts a protocol to the API's type.
pub fn protocol(protocol: netenf_policy::Protocol) -> Protocol {
    match protocol {
        netenf_policy::Protocol::Tcp => Protocol::Tcp,
        netenf_policy::Protocol::Udp => Protocol::Udp,
        netenf_policy::Protocol::Sctp => Protocol::Sctp,
    }
}

/// Converts a peer of the API to the type of `netenf_learn`, without addresses that are not valid.
pub fn learned_peer(peer: &PeerRef) -> model::Peer {
    let text = |value: &Option<String>| value.as_deref().map(Arc::from);
    model::Peer {
        kind: text(&peer.kind),
        namespace: text(&peer.namespace),
        name: text(&peer.name),
        identity: text(&peer.identity),
        address: peer.address.as_ref().and_then(|address| address.parse().ok()),
        addresses: peer.addresses.iter().filter_map(|address| address.parse().ok()).collect(),
        names: peer.names.iter().map(|name| name.as_str().into()).collect(),
        service: text(&peer.service),
    }
}

/// Converts a protocol of the API to the type of `netenf_policy`; `None` if it has no ports.
pub fn port_protocol(protocol: Protocol) -> Option<netenf_policy::Protocol> {
    match protocol {
        Protocol::Tcp => Some(netenf_policy::Protocol::Tcp),
        Protocol::Udp => Some(netenf_policy::Protocol::Udp),
        Protocol::Sctp => Some(netenf_policy::Protocol::Sctp),
        Protocol::Icmp | Protocol::Other => None,
    }
}
