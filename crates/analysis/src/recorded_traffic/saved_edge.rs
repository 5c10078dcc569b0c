//! The stored form of a connection, and its conversion from and to the learner's.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::{PeerRef, Protocol};
use netenf_learn::proposal::{ObservedEdge, ObservedEndpoint};
use netenf_objects::time::{api_time, earlier, later, observation_time};
use netenf_proposals::render;
use serde::{Deserialize, Serialize};

/// Connections between two endpoints on one port.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct SavedEdge {
    /// The client. It is shared, because many edges have the same endpoints.
    pub source: Arc<SavedEndpoint>,
    /// The server.
    pub destination: Arc<SavedEndpoint>,
    /// The protocol.
    pub protocol: Protocol,
    /// The server's port.
    pub port: u16,
    /// The names that the server's containers give the port.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub port_names: Vec<String>,
    /// The number of connections.
    pub count: u64,
    /// The number of their reports.
    pub observations: u64,
    /// When it was first seen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first: Option<Time>,
    /// When it was last seen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last: Option<Time>,
}

/// An endpoint of an edge, with the labels that policies select by.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SavedEndpoint {
    /// What it is.
    pub peer: PeerRef,
    /// The labels of its pods, if it has any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub labels: Option<BTreeMap<String, String>>,
}

// === impl SavedEdge ===

impl SavedEdge {
    /// Converts an edge. `endpoints` holds those of earlier edges, which are shared.
    pub fn new(
        edge: &ObservedEdge,
        endpoints: &mut HashMap<*const ObservedEndpoint, Arc<SavedEndpoint>>,
    ) -> Self {
        let mut shared = |endpoint: &Arc<ObservedEndpoint>| {
            let known = endpoints.entry(Arc::as_ptr(endpoint));
            Arc::clone(known.or_insert_with(|| SavedEndpoint::new(endpoint).into()))
        };
        Self {
            source: shared(&edge.source),
            destination: shared(&edge.destination),
            protocol: render::protocol(edge.protocol),
            port: edge.port,
            port_names: edge.port_names.iter().map(ToString::to_string).collect(),
            count: edge.count,
            observations: edge.observations,
            first: edge.first.and_then(api_time),
            last: edge.last.and_then(api_time),
        }
    }

    /// Replaces its endpoints by equal ones among `known`, and adds the others there.
    pub fn share_endpoints(&mut self, known: &mut HashSet<Arc<SavedEndpoint>>) {
        for endpoint in [&mut self.source, &mut self.destination] {
            match known.get(endpoint) {
                Some(shared) => *endpoint = Arc::clone(shared),
                None => drop(known.insert(Arc::clone(endpoint))),
            }
        }
    }

    /// The fields that identify an edge.
    pub fn key(&self) -> (&SavedEndpoint, &SavedEndpoint, Protocol, u16) {
        (&self.source, &self.destination, self.protocol, self.port)
    }

    /// Adds the counts and times of another record of the same edge.
    pub fn merge(&mut self, other: &Self) {
        self.count = self.count.saturating_add(other.count);
        self.observations = self.observations.saturating_add(other.observations);
        self.first = earlier(self.first.take(), other.first.clone());
        self.last = later(self.last.take(), other.last.clone());
    }

    /// Converts the edges with ports back. They share their endpoints as before.
    pub fn all_observed<'a>(edges: impl Iterator<Item = &'a Self>) -> Vec<ObservedEdge> {
        let mut known: HashMap<_, Arc<ObservedEndpoint>> = HashMap::new();
        let mut shared = |end: &Arc<SavedEndpoint>| {
            Arc::clone(known.entry(Arc::as_ptr(end)).or_insert_with(|| end.to_observed().into()))
        };
        edges
            .filter_map(|edge| edge.between(shared(&edge.source), shared(&edge.destination)))
            .collect()
    }

    fn between(
        &self,
        source: Arc<ObservedEndpoint>,
        destination: Arc<ObservedEndpoint>,
    ) -> Option<ObservedEdge> {
        Some(ObservedEdge {
            source,
            destination,
            protocol: render::port_protocol(self.protocol)?,
            port: self.port,
            port_names: self.port_names.iter().map(|name| name.as_str().into()).collect(),
            count: self.count,
            observations: self.observations,
            is_learned: true,
            has_only_failed: false,
            skipped: None,
            first: self.first.as_ref().and_then(observation_time),
            last: self.last.as_ref().and_then(observation_time),
        })
    }
}

// === impl SavedEndpoint ===

impl SavedEndpoint {
    pub(super) fn new(endpoint: &ObservedEndpoint) -> Self {
        let labels = endpoint.labels.as_ref();
        Self {
            peer: render::peer(&endpoint.peer),
            labels: labels
                .map(|labels| labels.iter().map(|(k, v)| (k.to_owned(), v.to_owned())).collect()),
        }
    }

    pub(super) fn to_observed(&self) -> ObservedEndpoint {
        ObservedEndpoint {
            peer: render::learned_peer(&self.peer),
            labels: self.labels.as_ref().map(|labels| {
                labels.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect()
            }),
        }
    }
}
