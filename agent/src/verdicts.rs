//! Remembers which edges between pods all policies allow, until policies or labels change.
//!
//! An edge has the labels of its pods, so one with other labels is another edge here. The pods and
//! Services of a namespace change often, and affect only the edges with an end there.

use std::collections::BTreeSet;
use std::hash::BuildHasher as _;
use std::time::{Duration, Instant};

use foldhash::quality::FixedState;
use foldhash::{HashMap, HashSet};
use netenf_analysis::monitor::Monitor;
use netenf_cluster::watch::Change;
use netenf_learn::proposal::{ObservedEdge, ObservedEndpoint};
use netenf_objects::Object;

/// After this time all edges are evaluated again, which also frees those of pods that are gone.
const LIFETIME: Duration = Duration::from_hours(1);

/// Which verdicts a change of an object can affect.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Reach {
    /// None, or the monitor notices it.
    Nothing,
    Namespace(String),
    Cluster,
}

/// The reach of several changes.
#[derive(Debug, Default)]
pub(crate) struct ChangedObjects {
    is_cluster_wide: bool,
    namespaces: BTreeSet<String>,
}

/// The allowed edges.
#[derive(Debug, Default)]
pub(crate) struct Verdicts {
    /// By the hash of an edge: the round in which it was evaluated.
    allowed: HashMap<u64, u32>,
    /// The round before which each namespace last changed.
    changes: HashMap<String, u32>,
    round: u32,
    /// The monitor's number of compilations, and when it was noted.
    started: Option<(u64, Instant)>,
}

impl Reach {
    pub(crate) fn of(change: &Change) -> Self {
        let (Change::Applied(object) | Change::Deleted(object)) = change else {
            return Self::Cluster;
        };
        let metadata = match object {
            Object::Proposal(_) | Object::Policy(_) | Object::Node(_) => return Self::Nothing,
            Object::Pod(pod) => &pod.metadata,
            Object::ReplicaSet(set) => &set.metadata,
            Object::Deployment(deployment) => &deployment.metadata,
            Object::StatefulSet(set) => &set.metadata,
            Object::Job(job) => &job.metadata,
            Object::CronJob(job) => &job.metadata,
            Object::Service(service) => &service.metadata,
            Object::EndpointSlice(slice) => &slice.metadata,
            Object::Endpoints(endpoints) => &endpoints.metadata,
            // A DaemonSet may be a network plugin.
            Object::DaemonSet(_)
            | Object::Namespace(_)
            | Object::NetworkPolicy(_)
            | Object::PolicyDocument(_)
            | Object::Other(_)
            | Object::Broken { .. } => return Self::Cluster,
        };
        metadata.namespace.clone().map_or(Self::Cluster, Self::Namespace)
    }
}

impl ChangedObjects {
    /// The most namespaces. A standby never flushes.
    const MAX_NAMESPACES: usize = 1_000;

    pub(crate) fn add(&mut self, reach: Reach) {
        match reach {
            Reach::Nothing => {}
            Reach::Namespace(name) if self.namespaces.len() < Self::MAX_NAMESPACES => {
                self.namespaces.insert(name);
            }
            Reach::Namespace(_) | Reach::Cluster => self.is_cluster_wide = true,
        }
    }

    /// Whether a change may affect this namespace.
    pub(crate) fn affect(&self, namespace: &str) -> bool {
        self.is_cluster_wide || self.namespaces.contains(namespace)
    }
}

impl Verdicts {
    /// Forgets the verdicts that `changed` may affect.
    pub(crate) fn forget(&mut self, changed: ChangedObjects) {
        if changed.is_cluster_wide {
            *self = Self::default();
            return;
        }
        self.round += 1;
        self.changes.extend(changed.namespaces.into_iter().map(|name| (name, self.round)));
    }

    /// Forgets all verdicts if a policy has changed, or if they are old.
    pub(crate) fn follow(&mut self, monitor: &Monitor, now: Instant) {
        let is_valid = |(compilations, since): (u64, Instant)| {
            compilations == monitor.compilations() && now < since + LIFETIME
        };
        if !self.started.is_some_and(is_valid) {
            *self = Self { started: Some((monitor.compilations(), now)), ..Self::default() };
        }
    }

    /// Whether the edge is known to be allowed.
    pub(crate) fn is_allowed(&self, edge: &ObservedEdge) -> bool {
        self.allowed.get(&hash(edge)).is_some_and(|round| {
            let namespaces = [&edge.source, &edge.destination].map(|end| &end.peer.namespace);
            let mut changes =
                namespaces.into_iter().flatten().filter_map(|name| self.changes.get(&**name));
            changes.all(|changed| changed <= round)
        })
    }

    /// Remembers the `evaluated` edges between pods, except for the `denied` ones.
    pub(crate) fn add<'a>(
        &mut self,
        evaluated: &[ObservedEdge],
        denied: impl Iterator<Item = &'a ObservedEdge>,
    ) {
        let denied: HashSet<u64> = denied.map(ObservedEdge::key).collect();
        for edge in evaluated {
            if is_pod(&edge.source) && is_pod(&edge.destination) && !denied.contains(&edge.key()) {
                self.allowed.insert(hash(edge), self.round);
            }
        }
    }
}

/// The addresses of other ends, such as nodes and the API server, follow from objects anywhere.
fn is_pod(end: &ObservedEndpoint) -> bool {
    end.labels.is_some() && end.peer.workload().is_some()
}

fn hash(edge: &ObservedEdge) -> u64 {
    let ObservedEdge { source, destination, protocol, port, port_names, is_learned, .. } = edge;
    FixedState::default().hash_one((source, destination, protocol, port, port_names, is_learned))
}
