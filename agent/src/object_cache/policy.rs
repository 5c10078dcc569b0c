//! A policy in little memory, with the parts at hand that are read often.

use std::collections::BTreeSet;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_analysis::monitor::MonitoredPolicy;
use netenf_api::WorkloadNetworkPolicy;
use netenf_proposals::backend::BodyMut;
use netenf_proposals::lifecycle::Resource;
use netenf_reconcile::is_trial_due;

use crate::compressed::Compressed;

#[derive(Debug)]
pub(crate) struct CachedPolicy {
    /// The object without rules, evidence and uncovered items. It must never be written.
    pub(crate) outline: WorkloadNetworkPolicy,
    /// Its own namespace, and those of the peers in its evidence.
    pub(crate) namespaces: Vec<String>,
    /// `None` if its spec has no body.
    pub(crate) monitored: Option<MonitoredPolicy>,
    /// Whether it has a time limit or waits for nodes, which no watch reports.
    pub(crate) is_polled: bool,
    pub(super) whole: Compressed<WorkloadNetworkPolicy>,
}

impl CachedPolicy {
    pub(crate) fn new(policy: &WorkloadNetworkPolicy) -> Option<Self> {
        let mut outline = policy.clone();
        // A missing direction follows from the rules.
        outline.spec.direction =
            policy.spec.direction.or_else(|| Resource::from(policy.clone()).direction());
        if let Some(body) = BodyMut::of_policy(&mut outline.spec) {
            body.clear_rules();
        }
        let mut namespaces = BTreeSet::from_iter(policy.metadata.namespace.clone());
        if let Some(status) = &mut outline.status {
            namespaces.extend(
                std::mem::take(&mut status.rules)
                    .into_iter()
                    .filter_map(|rule| rule.peer.namespace),
            );
            status.uncovered = Vec::new();
        }
        let has_time_limit = is_trial_due(&outline, &Time(jiff::Timestamp::MAX));
        Some(Self {
            is_polled: has_time_limit || outline.waits_for_nodes(),
            outline,
            namespaces: namespaces.into_iter().collect(),
            monitored: MonitoredPolicy::of(policy),
            whole: Compressed::new(policy)?,
        })
    }
}
