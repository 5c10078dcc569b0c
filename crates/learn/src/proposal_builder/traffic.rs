//! Lists all observed traffic, whether it leads to a rule or not.

use std::sync::Arc;

use super::edge::EdgeState;
use super::{Proposals, peer, to_timestamp};
use crate::classify::SkipReason;
use crate::cluster_lookup::ClusterLookup;
use crate::identity::Identity;
use crate::observation::{FlowEndpoint, Observation};
use crate::proposal::{ObservedEndpoint, Peer, Reason};
use crate::resolve::{hidden_client, resolve};
use crate::time::Timestamp;

/// Connections between two endpoints, or packets of a protocol without connections.
#[derive(Debug, Clone, PartialEq)]
pub struct Traffic {
    /// The endpoint that opens the connections.
    pub source: Peer,
    /// The endpoint that accepts them.
    pub destination: Peer,
    /// Protocol as text, because it may be one that no rule can express.
    pub protocol: Arc<str>,
    /// Port, if the protocol has ports.
    pub port: Option<u16>,
    /// Whether the connections work.
    pub state: TrafficState,
    /// Number of connections, or of packets if their direction is unknown.
    pub count: u64,
    /// First seen.
    pub first: Option<Timestamp>,
    /// Last seen.
    pub last: Option<Timestamp>,
}

/// Whether connections work.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum TrafficState {
    /// They work, or there is no evidence against it.
    Working,
    /// Nobody answered, although answers would have been reported.
    Unanswered,
    /// Every attempt was refused or denied.
    Refused,
    /// It is unknown which endpoint opened them.
    Ambiguous,
}

/// Describes an endpoint by the cluster's objects, or else by the source. Fails if the endpoint is
/// skipped.
pub fn describe_endpoint(
    cluster: &dyn ClusterLookup,
    endpoint: &FlowEndpoint,
    time: Option<Timestamp>,
) -> Result<Peer, SkipReason> {
    let resolved = resolve(cluster, endpoint, time)?;
    let mut peer = peer::from_identity(&resolved.identity);
    peer.names.clone_from(&endpoint.names);
    Ok(peer)
}

/// Resolves an endpoint to what policies see. Fails if the endpoint is skipped.
pub fn resolve_endpoint(
    cluster: &dyn ClusterLookup,
    endpoint: &FlowEndpoint,
    time: Option<Timestamp>,
) -> Result<ObservedEndpoint, SkipReason> {
    let resolved = resolve(cluster, endpoint, time)?;
    let declared = resolved.identity.workload().and_then(|workload| cluster.labels(workload));
    let mut peer = peer::from_identity(&resolved.identity);
    peer.names.clone_from(&endpoint.names);
    Ok(ObservedEndpoint { peer, labels: declared.or(resolved.labels.map(|stable| stable.labels)) })
}

/// What rules name instead of the client of a flow to `server`: its mesh identity, or the node port
/// that hides it.
pub fn client_in_rules(
    cluster: &dyn ClusterLookup,
    flow: &Observation,
    server: &Peer,
) -> Option<ObservedEndpoint> {
    let identity = match &flow.source.identity.mesh_identity {
        Some(account) => Identity::Account(account.clone()),
        None if hidden_client::is_masqueraded(cluster, &flow.source, flow.time) => {
            hidden_client::node_port(cluster, flow, &server.workload()?)?
        }
        None => return None,
    };
    Some(ObservedEndpoint { peer: peer::from_identity(&identity), labels: None })
}

impl<D: ClusterLookup> Proposals<'_, D> {
    /// All observed traffic, sorted. Observations that were skipped at once are not included.
    pub fn traffic(&self) -> Vec<Traffic> {
        let entries = (0u32..).take(self.assigner.entry_count());
        let mut traffic: Vec<Traffic> = entries.map(|entry| self.build_traffic(entry)).collect();
        traffic.sort_by(|a, b| sort_key(a).cmp(&sort_key(b)));
        traffic
    }

    fn build_traffic(&self, entry: u32) -> Traffic {
        let traffic = self.assigner.summary(entry);
        let endpoint = |id| peer::describe_with_addresses(self.learner, self.assigner.groups(), id);
        let state = match (traffic.state, traffic.reason) {
            (Some(EdgeState::Unanswered), _) => TrafficState::Unanswered,
            (Some(EdgeState::Refused), _) => TrafficState::Refused,
            (None, Some(Reason::Ambiguous)) => TrafficState::Ambiguous,
            (Some(EdgeState::Working) | None, _) => TrafficState::Working,
        };
        let details = self.assigner.details(entry);
        Traffic {
            source: endpoint(traffic.source),
            destination: endpoint(traffic.destination),
            protocol: self.assigner.protocol(entry),
            port: traffic.port.map(|(_, port)| port),
            state,
            count: details.count,
            first: details.first.and_then(to_timestamp),
            last: details.last.and_then(to_timestamp),
        }
    }
}

fn sort_key(traffic: &Traffic) -> (&Peer, &Peer, &str, Option<u16>, TrafficState) {
    (&traffic.source, &traffic.destination, &traffic.protocol, traffic.port, traffic.state)
}
