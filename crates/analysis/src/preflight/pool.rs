//! Finds connections that may stay open without a new flow, such as those of a database pool.

use netenf_api::{Backend, Protocol, RuleEvidence};
use netenf_learn::{ClusterLookup as _, Timestamp, Workload};
use netenf_objects::time::observation_time;
use netenf_objects::{Index, OpenConnections};
use netenf_proposals::lifecycle::Resource;

use super::selectors::target;
use super::{Check, CheckName, LiveSource, restart_command};
use crate::fit::workload_of;

/// The failed check, if the last connection of an unused `rule` of `object` may still be open. A
/// connection is no older than the pods at its ends.
pub fn find_idle_pool(
    index: &Index,
    object: &Resource,
    rule: &RuleEvidence,
    source: Option<&LiveSource>,
) -> Option<Check> {
    let reported = match object.backend() {
        Backend::Kubernetes => index.network_plugin()?.open_connections?,
        Backend::Istio => OpenConnections::Unreported,
    };
    let last_seen = observation_time(rule.last_seen.as_ref()?)?;
    let ends: Vec<Workload> = target(object).into_iter().chain(workload_of(&rule.peer)).collect();
    let workload = ends.first()?;

    // Times are stored to the second, and a pool opens as soon as its pod starts.
    let since = Timestamp(last_seen.0.saturating_add(Timestamp::from_seconds(1).0));
    let has_old_pods = |end: &Workload| !index.pods_older_than(end, since, reported).is_empty();
    let may_be_open = rule.protocol == Protocol::Tcp
        && ends.iter().all(|end| has_old_pods(end) && misses_pools(index, end, source));
    if !may_be_open {
        return None;
    }

    let pods = index.pods_older_than(workload, since, reported);
    let step = restart_command(std::slice::from_ref(workload))
        .map_or("replace them one at a time".to_owned(), |command| format!("run {command}"));
    Check::listing(
        CheckName::Restart,
        "pods that may still use a connection whose rule looks unused",
        pods.iter().map(ToString::to_string).collect(),
        format!("{step}, and let netenf see the new connections"),
    )
}

/// Only a source that lists the sockets on all nodes of a workload shows its open connections.
pub(super) fn misses_pools(
    index: &Index,
    workload: &Workload,
    source: Option<&LiveSource>,
) -> bool {
    source.and_then(|source| source.unlisted_nodes.as_ref()).is_none_or(|unlisted| {
        let nodes = index.nodes_of(workload);
        nodes.iter().any(|node| unlisted.iter().any(|name| **name == **node))
    })
}
