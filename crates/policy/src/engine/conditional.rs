//! The rules that depend on conditions. These are evaluated once for each endpoint.

use std::collections::HashMap;
use std::sync::Arc;

use super::condition_index::ConditionIndex;
use super::rule_set::{RuleSet, RuleSetUnion};
use crate::candidate::Candidate;
use crate::condition::{Condition, Truth};
use crate::endpoint::Endpoint;
use crate::policy::Policy;
use crate::rule::{Action, Rule};

/// The rules of one direction that depend on conditions.
#[derive(Debug, Default)]
pub(super) struct ConditionalRules {
    /// The positions of each policy with a condition on its subject, or on that of a rule.
    pub(super) subjects: foldhash::HashMap<u32, Vec<SubjectPosition>>,
    /// Each condition on peers, with the rules that match if it holds and those that match if it may.
    peers: Vec<(Arc<Condition>, [RuleSet; 2])>,
    index: ConditionIndex,
    /// Whether one of them tells a pod's own node from others.
    pub(super) has_own_node: bool,
}

/// A position that applies to the pods which meet the conditions of its policy and its rule.
#[derive(Debug)]
pub(super) struct SubjectPosition {
    pub(super) position: u32,
    /// The index of the rule; `None` for a default action.
    pub(super) rule: Option<u32>,
    pub(super) action: Action,
}

/// Collects the positions of [`ConditionalRules`].
#[derive(Default)]
pub(super) struct ConditionalBuilder<'a> {
    pub(super) subjects: foldhash::HashMap<u32, Vec<SubjectPosition>>,
    peers: HashMap<&'a Arc<Condition>, [Vec<u32>; 2]>,
}

impl<'a> ConditionalBuilder<'a> {
    /// Adds a peer of the rule at `position`.
    pub(super) fn add_peer(
        &mut self,
        condition: &'a Arc<Condition>,
        position: u32,
        matches_in_doubt: bool,
    ) {
        self.peers.entry(condition).or_default()[usize::from(matches_in_doubt)].push(position);
    }

    pub(super) fn build(self) -> ConditionalRules {
        let has_own_node = self
            .peers
            .keys()
            .flat_map(|condition| condition.leaves())
            .any(|leaf| *leaf == Condition::OwnNode);
        let peers = self.peers.into_iter().map(|(condition, lists)| {
            (Arc::clone(condition), lists.map(|positions| RuleSet::from_positions(&positions)))
        });
        let peers: Vec<_> = peers.collect();
        let index = ConditionIndex::new(peers.iter().map(|(condition, _)| &**condition));
        ConditionalRules { subjects: self.subjects, peers, index, has_own_node }
    }
}

impl ConditionalRules {
    /// Adds the rules whose conditions on peers an endpoint meets.
    pub(super) fn add_matching(&self, union: &mut RuleSetUnion, peer: Candidate<'_>) {
        for number in self.index.find(peer.endpoint) {
            let (condition, [certain, possible]) = &self.peers[number];
            match peer.meets(condition) {
                Truth::Yes => union.extend([certain, possible]),
                Truth::Maybe(_) => union.add(possible),
                Truth::No => {}
            }
        }
    }
}

/// Those of the `positions` of a policy that apply to a pod; `None` if the policy does not.
pub(super) fn applying<'a>(
    (policy, rules): (&'a Policy, &'a [Rule]),
    positions: &'a [SubjectPosition],
    pod: &'a Endpoint,
    in_doubt: Action,
) -> Option<impl Iterator<Item = u32>> {
    let of_policy = Some(policy.condition_holds(pod)).filter(|truth| *truth != Truth::No)?;
    let applying = positions.iter().filter(move |entry| {
        let condition = entry.rule.and_then(|index| rules[index as usize].subject_condition());
        match of_policy.and(Candidate::new(pod, None).meets_optional(condition)) {
            Truth::Yes => true,
            Truth::Maybe(_) => entry.action == in_doubt,
            Truth::No => false,
        }
    });
    Some(applying.map(|entry| entry.position))
}
