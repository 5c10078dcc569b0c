//! Our policies and those of the cluster, compiled together.

use std::collections::BTreeSet;
use std::ops::Deref;
use std::sync::Arc;

use ipnet::IpNet;
use netenf_objects::index::Index;
use netenf_policy::address_range::{self, AddressRange};
use netenf_policy::{Engine, Policy};

use super::MonitoredPolicy;

/// Finds the traffic that monitored policies deny. Its cost for a connection does not grow with the
/// number of policies, and copies share the compiled ones.
#[derive(Debug, Clone, Default)]
pub struct Monitor {
    monitored: Arc<[MonitoredPolicy]>,
    /// The positions in `monitored`, sorted by namespace and name.
    by_name: Arc<[usize]>,
    pub(super) compiled: Arc<CompiledPolicies>,
}

/// All policies, and what they can tell apart.
#[derive(Debug)]
pub(super) struct CompiledPolicies {
    pub(super) engine: Engine,
    /// All addresses, in ranges that all policies treat alike.
    pub(super) ranges: Vec<AddressRange>,
    /// Those of them that only rules for all addresses match.
    pub(super) unlisted: Vec<AddressRange>,
    /// Whether a rule has domain names.
    pub(super) has_domains: bool,
}

impl Monitor {
    /// Compiles `monitored` together with the policies of the cluster.
    pub fn new(index: &Index, monitored: &[MonitoredPolicy]) -> Self {
        let mut monitor = Self::default();
        monitor.update(index, monitored);
        monitor
    }

    /// Applies what changed in `monitored` and in the policies of the cluster. If `index` is a lock
    /// guard, it is released before anything is compiled.
    pub fn update(&mut self, index: impl Deref<Target = Index>, monitored: &[MonitoredPolicy]) {
        let policies = index.policies_with(monitored.iter().map(|policy| &policy.model));
        drop(index);
        let mut by_name: Vec<usize> = (0..monitored.len()).collect();
        by_name.sort_by_key(|position| monitored[*position].model.object.key());
        self.by_name = by_name.into();
        self.monitored = monitored.into();
        if self.compiled.engine.has_policies(&policies) {
            return;
        }
        // A copy that is still in use keeps its engine.
        let previous = Arc::into_inner(std::mem::take(&mut self.compiled));
        let engine = previous.map(|compiled| compiled.engine).unwrap_or_default();
        self.compiled = Arc::new(CompiledPolicies::new(engine, &policies));
    }

    /// The monitored policies.
    pub fn policies(&self) -> &[MonitoredPolicy] {
        &self.monitored
    }

    /// The position of a policy among the monitored ones.
    pub(super) fn position(&self, policy: &Policy) -> Option<usize> {
        let mut positions = self.positions(policy.object.key());
        positions.find(|position| self.monitored[*position].model.object == policy.object)
    }

    /// The monitored policies with this namespace and name.
    pub fn named(
        &self,
        namespace: &str,
        name: &str,
    ) -> impl Iterator<Item = &MonitoredPolicy> + use<'_> {
        self.positions((namespace, name)).map(|position| &self.monitored[position])
    }

    fn positions(&self, key: (&str, &str)) -> impl Iterator<Item = usize> + use<'_> {
        let key_at = |position: &usize| self.monitored[*position].model.object.key();
        let start = self.by_name.partition_point(|position| key_at(position) < key);
        let end = self.by_name.partition_point(|position| key_at(position) <= key);
        self.by_name[start..end].iter().copied()
    }
}

impl CompiledPolicies {
    fn new(mut engine: Engine, policies: &[Arc<Policy>]) -> Self {
        engine.set_policies(policies);
        let blocks: BTreeSet<IpNet> = policies.iter().flat_map(|policy| policy.blocks()).collect();
        let ranges = address_range::split_at_blocks(&blocks);
        let mut peers = policies.iter().flat_map(|policy| policy.all_peers());
        let has_domains = peers.any(|peer| !peer.domains().is_empty());
        Self { engine, unlisted: unlisted(&ranges, &blocks), ranges, has_domains }
    }
}

impl Default for CompiledPolicies {
    fn default() -> Self {
        Self::new(Engine::default(), &[])
    }
}

/// The sorted `ranges` that are in none of the `blocks`, apart from those of all addresses.
fn unlisted(ranges: &[AddressRange], blocks: &BTreeSet<IpNet>) -> Vec<AddressRange> {
    let listed = blocks.iter().filter(|block| block.prefix_len() > 0);
    let mut listed = listed.map(|block| AddressRange::from(*block)).peekable();
    let mut last_listed = None;
    let mut unlisted = ranges.to_vec();
    unlisted.retain(|range| {
        while let Some(block) = listed.next_if(|block| block.first <= range.first) {
            last_listed = last_listed.max(Some(block.last));
        }
        last_listed < Some(range.first)
    });
    unlisted
}
