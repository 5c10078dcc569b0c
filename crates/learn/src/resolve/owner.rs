//! Finds the workload of a pod that the cluster's objects lack, or whose owners they lack.
//!
//! The labels of such a pod may fit a workload that it did not belong to, as those of a Helm hook
//! fit the chart's Deployment. So a workload that the source names is never replaced by another.

use std::sync::Arc;

use netenf_policy::Labels;

use crate::cluster_lookup::ClusterLookup;
use crate::identity::Workload;

/// Kubernetes cuts the prefix of a generated name to this length.
const MAX_PREFIX: usize = 58;

/// The best-known workload of a pod; `named` is the one that the source reports.
pub(super) fn find(
    cluster: &dyn ClusterLookup,
    (namespace, pod): (&Arc<str>, &str),
    named: Option<Workload>,
    labels: &Labels,
) -> Option<Workload> {
    let named = named.map(|named| cluster.topmost_owner(&named));
    if named.as_ref().is_some_and(|named| !is_missing(cluster, named)) {
        return named;
    }
    let mut candidates = cluster.workloads_by_labels(namespace, labels);
    candidates.retain(|candidate| {
        may_have_created(candidate, pod)
            && named.as_ref().is_none_or(|named| named.is_part_of(&candidate.kind))
    });
    if candidates.iter().any(|candidate| !is_missing(cluster, candidate)) {
        candidates.retain(|candidate| !is_missing(cluster, candidate));
    }
    candidates.pop().filter(|_| candidates.is_empty()).or(named)
}

/// Whether the object is missing that would show if `workload` is part of another one.
pub(super) fn is_missing(cluster: &dyn ClusterLookup, workload: &Workload) -> bool {
    matches!(&*workload.kind, "ReplicaSet" | "Job") && !cluster.has_object(workload)
}

/// Whether the workload gives its pods names like this one. That is no proof that it created it.
fn may_have_created(workload: &Workload, pod: &str) -> bool {
    let generated_parts = match &*workload.kind {
        "Pod" => return false,
        "Deployment" | "Rollout" | "CronJob" => 2,
        "StatefulSet" | "DaemonSet" | "ReplicaSet" | "Job" => 1,
        // Operators choose the names themselves.
        _ => return true,
    };
    let name = &*workload.name;
    match pod.strip_prefix(name).and_then(|rest| rest.strip_prefix('-')) {
        Some(rest) => rest.split('-').count() <= generated_parts,
        None => pod.get(..MAX_PREFIX).is_some_and(|prefix| name.starts_with(prefix)),
    }
}
