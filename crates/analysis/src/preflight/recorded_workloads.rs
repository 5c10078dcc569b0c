//! Which workloads recorded connections are about. The evidence of an object does not show it: an
//! object that was copied to another namespace brings the evidence of another workload along.

use std::collections::HashSet;

use netenf_api::{Direction, TargetKind};
use netenf_learn::proposal::{ObservedEdge, ObservedEndpoint, Peer};
use netenf_objects::translation;
use netenf_proposals::lifecycle::Resource;

/// Namespace, kind and name of a workload.
type Name<'a> = (&'a str, &'a str, &'a str);

/// The workloads of recorded connections, by direction.
#[derive(Debug)]
pub struct RecordedWorkloads<'a> {
    edges: &'a [ObservedEdge],
    clients: HashSet<Name<'a>>,
    servers: HashSet<Name<'a>>,
}

impl<'a> RecordedWorkloads<'a> {
    /// Collects the workloads of `edges`.
    pub fn new(edges: &'a [ObservedEdge]) -> Self {
        let clients = edges.iter().filter_map(|edge| name(&edge.source.peer)).collect();
        let servers = edges.iter().filter_map(|edge| name(&edge.destination.peer)).collect();
        Self { edges, clients, servers }
    }

    /// Whether connections of the object's workload in its direction were recorded. An endpoint may
    /// also be this workload if its labels match, or if its workload is unknown.
    pub fn contain(&self, object: &Resource) -> bool {
        let (Some(target), Some(direction)) = (object.target_ref(), object.direction()) else {
            return true;
        };
        let namespace = object.key().namespace;
        let known = match direction {
            Direction::Egress => &self.clients,
            Direction::Ingress => &self.servers,
        };
        if known.contains(&(namespace.as_str(), target.workload_kind(), target.name.as_str())) {
            return true;
        }
        let selector = object.selector().map(|selector| translation::selector(selector).0);
        self.edges.iter().map(|edge| subject(edge, direction)).any(|subject| {
            let labels = subject.labels.as_ref();
            subject.peer.namespace.as_deref() == Some(&*namespace)
                && (name(&subject.peer).is_none()
                    || selector
                        .as_ref()
                        .zip(labels)
                        .is_some_and(|(own, labels)| own.matches(labels)))
        })
    }
}

/// The endpoint that a policy for `direction` selects.
fn subject(edge: &ObservedEdge, direction: Direction) -> &ObservedEndpoint {
    match direction {
        Direction::Egress => &edge.source,
        Direction::Ingress => &edge.destination,
    }
}

/// The name of the workload; `None` if the peer is none, or if it is unknown.
fn name(peer: &Peer) -> Option<Name<'_>> {
    let kind = peer.kind.as_deref()?;
    let is_workload = kind != TargetKind::Pod.as_str() && netenf_learn::Subjects::All.cover(kind);
    is_workload.then_some((peer.namespace.as_deref()?, kind, peer.name.as_deref()?))
}
