//! Frees the traffic of deleted workloads. Their observations stay counted.

use std::collections::HashSet;
use std::mem;

use super::{Learner, count_context};
use crate::cluster_lookup::ClusterLookup;
use crate::connection_table::{Connection, DENIAL_BIT};
use crate::identity::Workload;
use crate::observation::Direction;
use crate::renumbering::Renumbering;
use crate::totals::{AmbiguousKey, Map};

/// The deleted workloads at one time, each with the amount of its traffic.
#[derive(Debug)]
pub struct DeletedTraffic(Map<Workload, u64>);

impl<D: ClusterLookup> Learner<D> {
    /// Finds the workloads that the cluster's objects have forgotten, and closes their connections.
    /// `None` if there are none.
    pub fn deleted_traffic(&mut self) -> Option<DeletedTraffic> {
        let deleted = self
            .identities
            .iter()
            .filter(|record| record.deleted.is_some())
            .filter_map(|record| record.identity.workload());
        let is_gone = |workload: &&Workload| {
            !self.cluster.has_workload(workload)
                && self.cluster.deleted_workload(workload).is_none()
        };
        let mut gone: Map<Workload, u64> =
            deleted.filter(is_gone).map(|workload| (workload.clone(), 0)).collect();
        if gone.is_empty() {
            return None;
        }
        let owners = self.owners_among(&gone);
        self.close_connections_of(|id| owners[id as usize].is_some());
        let edges = self.edges.iter().map(|edge| {
            ([edge.key.source, edge.key.destination], edge.observations + edge.connections)
        });
        let denials = self.denials.iter().map(|denial| {
            ([denial.key.edge.0, denial.key.edge.1], denial.observations.observations)
        });
        let ambiguous = self
            .connection_totals
            .ambiguous
            .iter()
            .map(|(key, totals)| ([key.client, key.server], totals.observations));
        let unsupported = self
            .unsupported_protocols
            .iter()
            .map(|(key, totals)| ([key.0, key.1], totals.observations));
        for (ends, amount) in edges.chain(denials).chain(ambiguous).chain(unsupported) {
            for workload in ends.iter().filter_map(|id| owners[*id as usize].as_ref()) {
                *gone.entry(workload.clone()).or_default() += amount;
            }
        }
        Some(DeletedTraffic(gone))
    }

    /// Removes the workloads of `written` that are still deleted and had no traffic since. Returns
    /// the subjects that have traffic afterwards; `None` if nothing was removed.
    ///
    /// A [`BuildCache`](crate::BuildCache) of this learner must then be replaced.
    pub fn expire(&mut self, written: &DeletedTraffic) -> Option<HashSet<(Workload, Direction)>> {
        let DeletedTraffic(mut expired) = self.deleted_traffic()?;
        expired.retain(|workload, amount| written.0.get(workload) == Some(amount));
        if expired.is_empty() {
            return None;
        }
        let is_kept: Vec<bool> = self.owners_among(&expired).iter().map(Option::is_none).collect();
        let remaining;
        (self.counters.expired, remaining) = self.split_traffic(&is_kept);
        self.renumber(&Renumbering::keeping(is_kept));
        Some(remaining)
    }

    /// For each identity, the one of `workloads` to which it belongs.
    fn owners_among(&self, workloads: &Map<Workload, u64>) -> Vec<Option<Workload>> {
        let owner = |id: u32| {
            self.identities[id as usize]
                .identity
                .workload()
                .filter(|owner| workloads.contains_key(owner))
                .cloned()
        };
        self.representatives().into_iter().map(owner).collect()
    }

    fn close_connections_of(&mut self, is_gone: impl Fn(u32) -> bool) {
        let ends = |id: u32| match id & DENIAL_BIT {
            0 => [self.edges[id as usize].key.source, self.edges[id as usize].key.destination],
            _ => {
                let (source, destination, ..) = self.denials[(id & !DENIAL_BIT) as usize].key.edge;
                [source, destination]
            }
        };
        let is_closed = |connection: &Connection| {
            connection
                .counts()
                .flat_map(|count| ends(count.edge))
                .chain(connection.identity)
                .any(&is_gone)
        };
        let context =
            count_context(&self.config, &self.edges, (&self.icmp_errors, &self.answered_pairs));
        self.connections
            .evict(is_closed, |connection| self.connection_totals.add(connection, &context));
    }

    /// Removes everything about the identities without a new number.
    fn renumber(&mut self, ids: &Renumbering) {
        let pair = |source, destination| ids.of(source).zip(ids.of(destination));
        let mut numbers = (0..).map(|id| ids.of(id));
        self.identities.retain(|record| {
            record.found_workload = record.found_workload.and_then(|id| ids.of(id));
            numbers.next().flatten().is_some()
        });
        let edges = Renumbering::keeping(self.edges.retain(|edge| {
            pair(edge.key.source, edge.key.destination)
                .map(|new| (edge.key.source, edge.key.destination) = new)
                .is_some()
        }));
        let denials = Renumbering::keeping(self.denials.retain(|denial| {
            let edge = &mut denial.key.edge;
            pair(edge.0, edge.1).map(|new| (edge.0, edge.1) = new).is_some()
        }));
        self.identity_ids.retain(|_, id| ids.of(*id).map(|new| *id = new).is_some());
        self.identity_cache.clear();
        self.edge_ids = self.edges.iter().map(|edge| edge.key).zip(0..).collect();
        self.denial_ids = self.denials.iter().map(|denial| denial.key.clone()).zip(0..).collect();
        self.connections.renumber(ids, |id| match id & DENIAL_BIT {
            0 => edges.of(id),
            _ => Some(denials.of(id & !DENIAL_BIT)? | DENIAL_BIT),
        });
        let totals = &mut self.connection_totals;
        edges.retain(&mut totals.attempts);
        for (overlap, count) in mem::take(&mut totals.overlaps) {
            if let Some(overlap) = overlap.renumbered(&edges) {
                *totals.overlaps.entry(overlap).or_default() += count;
            }
        }
        change_keys(&mut totals.ambiguous, |key| {
            pair(key.client, key.server).map(|(client, server)| AmbiguousKey {
                client,
                server,
                ..key
            })
        });
        change_keys(&mut self.unsupported_protocols, |(source, destination, name)| {
            Some((ids.of(source)?, ids.of(destination)?, name))
        });
        change_keys(&mut self.audited, |mut key| {
            (key.edge.0, key.edge.1) = pair(key.edge.0, key.edge.1)?;
            Some(key)
        });
        change_keys(&mut self.probes, |(id, port, protocol, address)| {
            Some((ids.of(id)?, port, protocol, address))
        });
        change_keys(&mut self.asked_names, |(client, server)| pair(client, server));
    }
}

/// Removes the entries without a new key.
fn change_keys<K: std::hash::Hash + Eq, V>(map: &mut Map<K, V>, change: impl Fn(K) -> Option<K>) {
    *map =
        mem::take(map).into_iter().filter_map(|(key, value)| Some((change(key)?, value))).collect();
}
