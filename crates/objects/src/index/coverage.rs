//! A policy is enforced only for the pods that are in the mesh, or on a node with the network plugin.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_api::Backend;
use netenf_learn::ClusterLookup as _;
use netenf_policy::{Condition, Layer, MeshMode, PodEndpoint, Policy, Truth};

use super::Index;
use crate::enforcer::{DetectedPlugin, Enforcer};
use crate::platform::Sign;
use crate::plugin::CoveredPods;

impl Index {
    /// What enforces `policy` for all of its pods, in a cluster with this `enforcer`.
    pub fn enforcer_of(&self, policy: &Policy, enforcer: Enforcer) -> Enforcer {
        if self
            .network_plugin()
            .is_some_and(|plugin| plugin.max_ports.is_some_and(|limit| most_ports(policy) > limit))
        {
            return Enforcer::Absent {
                why: "a peer has more ports than the network plugin takes, so join them to ranges",
            };
        }
        if self.selects_uncovered_pod(policy) {
            return Enforcer::Absent {
                why: "the network plugin leaves out pods without an owner, so run them in a Deployment",
            };
        }
        let why = match policy.tier.layer {
            Layer::Mesh => "it selects pods outside the mesh",
            Layer::Network => "it selects pods on nodes without the network plugin",
        };
        self.coverage(policy).map_or(enforcer, |_| Enforcer::Absent { why })
    }

    /// Whether a network policy selects a pod without an owner, which the network plugin may leave out.
    pub fn selects_uncovered_pod(&self, policy: &Policy) -> bool {
        let selected = || self.selected_by(&policy.object.key().0.into(), &policy.subject.pods);
        policy.tier.layer == Layer::Network
            && self.covers_only_owned_pods()
            && selected().iter().any(|workload| &*workload.kind == "Pod")
    }

    /// Whether the network plugin may leave out this pod, because it has no owner.
    pub fn is_uncovered_pod(&self, pod: &PodEndpoint) -> bool {
        let known = pod.name.clone().and_then(|name| self.pods.get(&(pod.namespace.clone(), name)));
        self.covers_only_owned_pods() && known.is_some_and(|known| &*known.owner.kind == "Pod")
    }

    fn covers_only_owned_pods(&self) -> bool {
        self.network_plugin().is_some_and(|plugin| plugin.covered_pods == CoveredPods::Owned)
    }

    /// The nodes on which the network plugin does not run. During a rollout, or if some of its pods
    /// are not among the objects, only the kinds and labels of nodes show that.
    pub fn unenforced_nodes(&self) -> &BTreeSet<Arc<str>> {
        self.languages.unenforced_nodes.get_or_init(|| {
            let plugins = self
                .detected_plugins
                .iter()
                .filter(|(_, plugin)| matches!(plugin, DetectedPlugin::Enforces(_)));
            let wanted = plugins
                .map(|((_, key), _)| self.node_counts.get(key).copied().unwrap_or(usize::MAX))
                .max();
            let wanted = wanted.filter(|wanted| *wanted < self.nodes.len());
            let covered: BTreeSet<_> = wanted
                .iter()
                .flat_map(|_| self.plugin_pods())
                .filter_map(|pod| pod.node.as_ref())
                .collect();
            // The plugin's own pods are not on the nodes of these.
            let has_other_plugin =
                self.has_sign(&Sign::WindowsPlugin) || self.has_sign(&Sign::AutoMode);
            let has_all_pods =
                !has_other_plugin && wanted.is_some_and(|wanted| covered.len() >= wanted);
            let without = self.nodes.iter().filter(|(name, node)| {
                (has_all_pods && !covered.contains(name)) || self.excludes_plugins(&node.model)
            });
            without.map(|(name, _)| name.clone()).collect()
        })
    }

    /// The policy for those of its pods that it is enforced for.
    pub(super) fn where_enforced(&self, mut policy: Arc<Policy>) -> Arc<Policy> {
        if let Some(coverage) = self.coverage(&policy) {
            let conditions = policy.condition.as_deref().cloned().into_iter().chain([coverage]);
            Arc::make_mut(&mut policy).condition = Some(Condition::all(conditions).into());
        }
        policy
    }

    /// Whether the objects show a mesh, so that its labels would be among them too.
    pub(super) fn has_mesh(&self) -> bool {
        matches!(self.enforcer(None, Backend::Istio), Enforcer::Present { .. })
    }

    /// The pods for which the policy is enforced; `None` if these are all that it selects.
    fn coverage(&self, policy: &Policy) -> Option<Condition> {
        let coverage = match policy.tier.layer {
            Layer::Mesh => self.has_mesh().then(|| Condition::Mesh(MeshMode::Outside).negated())?,
            Layer::Network => self.unenforced_nodes().first().map(|_| Condition::Enforced)?,
        };
        let Some(namespace) = &policy.object.namespace else { return Some(coverage) };
        let workloads = self.selected_by(namespace, &policy.subject.pods);
        let endpoints =
            workloads.iter().filter_map(|workload| self.endpoints_of(workload)).flatten();
        let mut running =
            endpoints.filter(|endpoint| endpoint.as_pod().is_some_and(|pod| pod.name.is_some()));
        running.any(|pod| coverage.evaluate(&pod) == Truth::No).then_some(coverage)
    }
}

/// The most ports and ranges of all protocols in a rule of a network policy.
fn most_ports(policy: &Policy) -> usize {
    let rules = policy
        .ingress
        .iter()
        .chain(&policy.egress)
        .flatten()
        .filter(|_| policy.tier.layer == Layer::Network);
    rules.map(|rule| rule.ports.as_ref().map_or(0, Vec::len)).max().unwrap_or_default()
}
