//! Which nodes have yet to put a policy in force.

use std::collections::BTreeMap;
use std::sync::Arc;

use netenf_api::WorkloadNetworkPolicy;
use netenf_objects::{Index, translation};
use netenf_proposals::backend::Body;

/// The most nodes that a message names.
const MAX_NAMES: usize = 3;

/// The nodes that must acknowledge a policy, each with the `resourceVersion` up to which it enforces
/// NetworkPolicies.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NodeVersions(pub BTreeMap<Arc<str>, u64>);

impl NodeVersions {
    /// The nodes that have `reported` a version, and the nodes of the policy's pods, whose agent may
    /// be missing.
    pub fn for_policy(
        mut reported: BTreeMap<Arc<str>, u64>,
        policy: &WorkloadNetworkPolicy,
        index: &Index,
    ) -> Self {
        if let Some(Body::NetworkPolicy(spec, _)) = Body::of_policy(&policy.spec) {
            let selector = translation::selector(&spec.pod_selector.clone().unwrap_or_default()).0;
            let namespace = policy.metadata.namespace.as_deref().unwrap_or_default().into();
            for node in index.nodes_of_pods(&namespace, &selector) {
                reported.entry(node.clone()).or_default();
            }
        }
        Self(reported)
    }

    /// Says which nodes lack `version`; `None` if all have it. If it `was_acknowledged`, nodes that
    /// have reported nothing are taken to have it: a new leader has heard of none.
    pub fn describe_missing(&self, version: u64, was_acknowledged: bool) -> Option<String> {
        let too_old = u64::from(was_acknowledged)..version;
        let behind = self.0.iter().filter(|(_, reported)| too_old.contains(reported));
        let names: Vec<&str> = behind.map(|(node, _)| &**node).collect();
        Some(match names.len() {
            0 if self.0.is_empty() && !was_acknowledged => {
                "no node agent has acknowledged it yet".to_owned()
            }
            0 => return None,
            1..=MAX_NAMES => format!("not yet in force on {}", names.join(", ")),
            count => {
                let (named, rest) = (names[..MAX_NAMES].join(", "), count - MAX_NAMES);
                format!("not yet in force on {named} and {rest} more")
            }
        })
    }
}
