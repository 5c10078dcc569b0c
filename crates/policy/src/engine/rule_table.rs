//! The rules of one direction in the order of evaluation, and indexes to find those that match.

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;
use std::sync::Arc;

use crate::direction::Direction;
use crate::dns::DomainPattern;
use crate::peer::Principal;
use crate::policy::Policy;
use crate::rule::{Action, Rule};
use crate::selector::Selector;
use crate::tier::Layer;

use super::conditional::ConditionalRules;
use super::port::PortIndex;
use super::prefix::PrefixIndex;
use super::rule_set::RuleSet;

mod builder;

pub(super) use builder::build;

/// The rules of one direction. Their positions are in the order of evaluation. A tier that isolates
/// ends with one more position, which stands for its default action.
#[derive(Debug, Default)]
pub(super) struct RuleTable {
    pub(super) rules: Vec<RuleEntry>,
    /// The policies that apply to this direction, in the order of evaluation.
    pub(super) policies: Vec<Arc<Policy>>,
    /// The position after each tier.
    tier_ends: Vec<u32>,
    /// The first position of the mesh layer.
    mesh: u32,
    /// Rules that match every peer.
    pub(super) any_peer: RuleSet,
    /// Rules that apply to every pod.
    pub(super) every_subject: RuleSet,
    /// Rules whose peers include every pod.
    pub(super) every_peer: RuleSet,
    /// Rules that match everything outside the cluster.
    pub(super) world: RuleSet,
    pub(super) prefixes: PrefixIndex,
    pub(super) ports: PortIndex,
}

/// The rule at a position.
#[derive(Debug, Clone, Copy)]
pub(super) struct RuleEntry {
    /// Index of its policy in [`RuleTable::policies`]; for a default action, of any in its tier.
    policy: u32,
    /// Index of the rule in its policy; `None` for a default action.
    index: Option<u32>,
    pub(super) action: Action,
    /// Whether it stands for a Pass rule that may match. It then decides only if the later tiers
    /// would decide the same.
    pub(super) may_pass: bool,
}

/// A policy with the numbers of its pod selectors.
#[derive(Debug)]
pub(super) struct CompiledPolicy {
    pub(super) source: Arc<Policy>,
    /// The pod selector of the subject.
    pub(super) subject: u32,
    /// The pod selectors in the peers of each rule, for egress and ingress.
    pub(super) peers: [Vec<Vec<u32>>; 2],
}

/// The rules of one direction by what they select. The engine uses them to find the rules of pods,
/// nodes and names.
#[derive(Debug, Default)]
pub(super) struct SelectorIndex {
    /// For each pod selector, the rules in force that apply to its pods.
    pub(super) subjects: Vec<RuleSet>,
    /// For each pod selector, the rules whose peers include its pods.
    pub(super) peers: Vec<RuleSet>,
    /// The policies of tiers that isolate.
    pub(super) isolating: PoliciesBySubject,
    /// The policies of all other tiers.
    pub(super) passing: PoliciesBySubject,
    /// The rules of each staged policy, with the default action of its tier.
    pub(super) staged: HashMap<u32, RuleSet>,
    pub(super) nodes: Vec<(Selector, RuleSet)>,
    pub(super) patterns: BTreeMap<DomainPattern, RuleSet>,
    /// Rules by the one identity that a principal names.
    pub(super) identities: HashMap<Arc<str>, RuleSet>,
    /// Rules by principals that match several identities.
    pub(super) principals: Vec<(Principal, RuleSet)>,
    /// Rules with a block of all addresses of a family, without exceptions.
    pub(super) all_addresses: RuleSet,
    /// Those of them that deny.
    pub(super) all_addresses_denied: RuleSet,
    pub(super) possible_addresses: super::possible_address::RulesOfNetworks,
    pub(super) conditional: ConditionalRules,
}

/// Indexes in [`RuleTable::policies`], by the pod selector of their subject.
pub(super) type PoliciesBySubject = foldhash::HashMap<u32, Vec<u32>>;

/// The index of a direction in arrays, as in [`Direction::BOTH`].
pub(super) fn direction_index(direction: Direction) -> usize {
    match direction {
        Direction::Egress => 0,
        Direction::Ingress => 1,
    }
}

impl RuleEntry {
    pub(super) fn is_default_action(self) -> bool {
        self.index.is_none()
    }
}

impl RuleTable {
    /// The positions of a layer.
    pub(super) fn positions(&self, layer: Layer) -> Range<u32> {
        match layer {
            Layer::Network => 0..self.mesh,
            Layer::Mesh => self.mesh..self.next_position(),
        }
    }

    /// The first position after the tier of `position`.
    pub(super) fn tier_end(&self, position: u32) -> u32 {
        let tier = self.tier_ends.partition_point(|end| *end <= position);
        self.tier_ends.get(tier).copied().unwrap_or(u32::MAX)
    }

    /// The policy at a position; for a default action, any policy of its tier.
    pub(super) fn policy(&self, position: u32) -> Option<&Policy> {
        let entry = self.rules.get(position as usize)?;
        self.policies.get(entry.policy as usize).map(|policy| &**policy)
    }

    /// The rule at a position with its policy and index; `None` for a default action.
    pub(super) fn rule(
        &self,
        direction: Direction,
        position: u32,
    ) -> Option<(&Policy, usize, &Rule)> {
        let index = self.rules.get(position as usize)?.index? as usize;
        let policy = self.policy(position)?;
        Some((policy, index, policy.rules(direction)?.get(index)?))
    }

    /// The number of blocks that a set of its rules can have.
    pub(super) fn blocks(&self) -> usize {
        self.rules.len().div_ceil(4096)
    }

    pub(super) fn next_position(&self) -> u32 {
        u32::try_from(self.rules.len()).unwrap_or(u32::MAX)
    }
}
