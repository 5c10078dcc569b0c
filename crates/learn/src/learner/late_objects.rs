//! Resolves pods again whose first flows arrived before their objects: a watch can lag behind a
//! flow source.

use std::sync::Arc;

use super::Learner;
use crate::cluster_lookup::ClusterLookup;
use crate::identity::Identity;
use crate::observation::{FlowEndpoint, ReportedIdentity};
use crate::resolve::resolve;

impl<D: ClusterLookup> Learner<D> {
    /// The cluster's objects.
    pub fn cluster(&self) -> &D {
        &self.cluster
    }

    /// Lets `update` change or replace the cluster's objects, and resolves the unknown pods.
    pub fn update_cluster<T>(&mut self, update: impl FnOnce(&mut D) -> T) -> T {
        let result = update(&mut self.cluster);
        self.identity_cache.clear();
        self.resolve_unknown_pods();
        result
    }

    /// Gives the flows of pods that were unknown to their workloads. Call this before each snapshot
    /// if the cluster's objects change.
    pub fn resolve_unknown_pods(&mut self) {
        self.identity_cache.retain(|_, cached| cached.has_object);
        for id in 0..self.identities.len() {
            let Some(workload) = self.common_workload(&self.identities[id].unknown_pods) else {
                continue;
            };
            let Ok(workload) = self.identity_id(workload) else { continue };
            let record = &mut self.identities[id];
            record.unknown_pods.clear();
            record.found_workload = Some(workload);
            // The next unknown pod with these labels may belong to another workload.
            self.identity_ids.remove(&record.identity);
        }
    }

    fn common_workload(&self, pods: &[Arc<ReportedIdentity>]) -> Option<Identity> {
        let mut identities = pods.iter().map(|pod| {
            let endpoint = FlowEndpoint { identity: pod.clone(), address: None, names: Vec::new() };
            Some(resolve(&self.cluster, &endpoint, None).ok()?.identity)
        });
        let first = identities.next()?.filter(|first| matches!(first, Identity::Workload(_)))?;
        identities.all(|other| other.as_ref() == Some(&first)).then_some(first)
    }
}
