//! Builds `Observation.json`. Its reader may lack the right to list pods, so the record includes what
//! the cluster's objects show about both endpoints.

use std::net::IpAddr;
use std::sync::Arc;

use netenf_analysis::flow::EvaluatedFlow;
use netenf_learn::proposal::Peer;
use netenf_learn::{Entities, FlowEndpoint, Network, Observation, PeerType, WorkloadName};

pub(super) fn json(observation: &Observation, flow: &EvaluatedFlow) -> String {
    let mut record = observation.clone();
    let (sender, receiver) = if flow.is_reversed {
        (&flow.destination, &flow.source)
    } else {
        (&flow.source, &flow.destination)
    };
    identify(&mut record.source, sender);
    identify(&mut record.destination, receiver);
    netenf_flows::netenf::encode_flow(record)
}

fn identify(endpoint: &mut FlowEndpoint, peer: &Peer) {
    let identity = Arc::make_mut(&mut endpoint.identity);
    let is_pod = identity.namespace.is_some();
    // The address and port are those of a Service, not of the workload behind it.
    if !is_pod && peer.service.is_some() {
        return;
    }
    match (PeerType::from(&peer.kind), peer.name.clone()) {
        (PeerType::ApiServer, _) => {
            identity.entities = identity.entities.with(Entities::KUBE_APISERVER);
        }
        (PeerType::External, _) if identity.entities.is_empty() => {
            identity.entities = Entities::WORLD;
        }
        (PeerType::Node, Some(name)) if !is_pod && name.parse::<IpAddr>().is_err() => {
            identity.network = Some(Network::Host(name));
        }
        (PeerType::Workload, Some(name)) => {
            let kind = peer.kind.as_deref().unwrap_or_default();
            identity.namespace.clone_from(&peer.namespace);
            identity.workload = Some(WorkloadName { kind: kind.into(), name });
        }
        _ => {}
    }
}
