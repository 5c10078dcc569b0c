//! The output of `explain -o json`.

use netenf_analysis::reachability::{Link, LinkEndpoint};
use netenf_learn::Workload;
use netenf_policy::{AddressRange, Direction};
use serde::Serialize;

use super::rules::{MeshPolicyJson, MeshRules, RulesJson};
use super::{Explained, ExplainedDirection};
use crate::output::{PortsJson, ports_json};

/// The output for some workloads.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Report<'a> {
    items: Vec<ExplainedJson>,
    left_out: Vec<&'a str>,
}

#[derive(Serialize)]
struct ExplainedJson {
    workload: EndpointJson,
    istio: Vec<MeshPolicyJson>,
    ingress: DirectionJson,
    egress: DirectionJson,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct DirectionJson {
    #[serde(flatten)]
    rules: RulesJson,
    monitoring: Option<RulesJson>,
    peers: Vec<PeerJson>,
    unknown_peers: Vec<PeerJson>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct PeerJson {
    #[serde(flatten)]
    endpoint: EndpointJson,
    ports: Vec<PortsJson>,
    all_pods: bool,
}

/// A pair in the list of all allowed connections.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct LinkJson {
    from: EndpointJson,
    to: EndpointJson,
    ports: Vec<PortsJson>,
    all_pods: bool,
}

/// One end of a pair.
#[derive(Serialize)]
#[serde(untagged)]
pub(crate) enum EndpointJson {
    Workload { kind: String, namespace: String, name: String },
    Nodes { nodes: Vec<String> },
    Names { names: Vec<String> },
    Addresses { addresses: Vec<String> },
}

impl<'a> Report<'a> {
    pub(super) fn new(explained: &[Explained], left_out: Vec<&'a str>) -> Self {
        let items = explained.iter().map(|explained| ExplainedJson {
            workload: EndpointJson::of_workload(&explained.workload),
            istio: explained.istio.iter().map(MeshRules::json).collect(),
            ingress: DirectionJson::new(explained, Direction::Ingress),
            egress: DirectionJson::new(explained, Direction::Egress),
        });
        Self { items: items.collect(), left_out }
    }
}

impl DirectionJson {
    fn new(explained: &Explained, direction: Direction) -> Self {
        let ExplainedDirection { rules, monitoring } = match direction {
            Direction::Ingress => &explained.ingress,
            Direction::Egress => &explained.egress,
        };
        let peers = |links: &[Link]| {
            let peers = explained.peers(links, direction).map(|(peer, link)| PeerJson {
                endpoint: EndpointJson::new(peer),
                ports: ports_json(&link.allowed),
                all_pods: !link.allowed.is_partial(),
            });
            peers.collect()
        };
        Self {
            rules: rules.json(),
            monitoring: monitoring.monitoring_json(),
            peers: peers(&explained.links),
            unknown_peers: peers(&explained.unknown),
        }
    }
}

impl LinkJson {
    pub(super) fn new(link: &Link) -> Self {
        Self {
            from: EndpointJson::new(&link.source),
            to: EndpointJson::new(&link.destination),
            ports: ports_json(&link.allowed),
            all_pods: !link.allowed.is_partial(),
        }
    }
}

impl EndpointJson {
    pub(crate) fn new(endpoint: &LinkEndpoint) -> Self {
        match endpoint {
            LinkEndpoint::Workload(workload) => Self::of_workload(workload),
            LinkEndpoint::Nodes(names) => {
                Self::Nodes { nodes: names.iter().map(ToString::to_string).collect() }
            }
            LinkEndpoint::DomainNames(patterns) => {
                Self::Names { names: patterns.iter().map(ToString::to_string).collect() }
            }
            LinkEndpoint::ExternalAddresses(ranges) => {
                let blocks = ranges.iter().flat_map(|range: &AddressRange| range.blocks());
                Self::Addresses { addresses: blocks.map(|block| block.to_string()).collect() }
            }
        }
    }

    fn of_workload(Workload { namespace, kind, name }: &Workload) -> Self {
        Self::Workload {
            kind: kind.to_string(),
            namespace: namespace.to_string(),
            name: name.to_string(),
        }
    }
}
