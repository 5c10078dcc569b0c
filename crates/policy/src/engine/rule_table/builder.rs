//! Builds the table of a direction from its policies.

use std::collections::{BTreeMap, HashMap};

use ipnet::IpNet;

use crate::direction::Direction;
use crate::dns::DomainPattern;
use crate::engine::conditional::{ConditionalBuilder, SubjectPosition};
use crate::engine::pod_selector::EVERY_POD;
use crate::engine::port::PortIndexBuilder;
use crate::engine::prefix::PrefixIndexBuilder;
use crate::engine::rule_set::RuleSet;
use crate::peer::{Entity, Peer, Principal};
use crate::port::Port;
use crate::rule::{Action, Rule, RuleEffect};
use crate::selector::Selector;
use crate::tier::{DefaultAction, Layer};

use super::{
    CompiledPolicy, PoliciesBySubject, RuleEntry, RuleTable, SelectorIndex, direction_index,
};

/// Collects the positions of the rules for each set of [`RuleTable`] and [`SelectorIndex`].
#[derive(Default)]
struct Builder<'a> {
    table: RuleTable,
    any_peer: Vec<u32>,
    world: Vec<u32>,
    all_addresses: Vec<u32>,
    all_addresses_denied: Vec<u32>,
    subjects: Vec<Vec<u32>>,
    peers: Vec<Vec<u32>>,
    isolating: PoliciesBySubject,
    passing: PoliciesBySubject,
    staged: HashMap<u32, Vec<u32>>,
    nodes: HashMap<Selector, Vec<u32>>,
    patterns: BTreeMap<&'a DomainPattern, Vec<u32>>,
    principals: HashMap<&'a Principal, Vec<u32>>,
    prefixes: PrefixIndexBuilder,
    ports: PortIndexBuilder,
    conditional: ConditionalBuilder<'a>,
}

/// Builds the table of a direction. `policies` apply to it, and are in the order of evaluation.
/// An undecided rule matches if its action is `in_doubt`.
pub(in crate::engine) fn build(
    direction: Direction,
    policies: &[&CompiledPolicy],
    pod_selectors: usize,
    in_doubt: Action,
) -> (RuleTable, SelectorIndex) {
    let mut builder = Builder {
        subjects: vec![Vec::new(); pod_selectors],
        peers: vec![Vec::new(); pod_selectors],
        ..Builder::default()
    };
    for layer in
        policies.chunk_by(|policy, next| policy.source.tier.layer == next.source.tier.layer)
    {
        builder.add_layer(direction, layer, in_doubt);
    }
    builder.finish()
}

impl<'a> Builder<'a> {
    fn add_layer(
        &mut self,
        direction: Direction,
        policies: &[&'a CompiledPolicy],
        in_doubt: Action,
    ) {
        let mut denying_last = Vec::new();
        for tier in policies.chunk_by(|policy, next| policy.source.tier == next.source.tier) {
            let first = u32::try_from(self.table.policies.len()).unwrap_or(u32::MAX);
            for (number, policy) in (first..).zip(tier) {
                self.add_policy(direction, number, policy, in_doubt);
            }
            match tier[0].source.tier.default_action {
                DefaultAction::Pass => {}
                DefaultAction::Deny => self.add_default_action(first, tier),
                DefaultAction::DenyLast => denying_last.push((first, tier)),
            }
            self.table.tier_ends.push(self.table.next_position());
        }
        for (first, tier) in denying_last {
            self.add_default_action(first, tier);
            self.table.tier_ends.push(self.table.next_position());
        }
        if policies[0].source.tier.layer == Layer::Network {
            self.table.mesh = self.table.next_position();
        }
    }

    /// Adds the position that denies for the `policies` of a tier, whose numbers begin at `first`.
    fn add_default_action(&mut self, first: u32, policies: &[&CompiledPolicy]) {
        let position = self.table.next_position();
        self.table.rules.push(RuleEntry {
            policy: first,
            index: None,
            action: Action::Deny,
            may_pass: false,
        });
        self.add_catch_all(position);
        for (number, policy) in (first..).zip(policies) {
            self.add_to_subject(number, policy, position);
        }
    }

    fn add_policy(
        &mut self,
        direction: Direction,
        number: u32,
        policy: &'a CompiledPolicy,
        in_doubt: Action,
    ) {
        self.table.policies.push(policy.source.clone());
        let by_subject =
            if policy.source.tier.isolates() { &mut self.isolating } else { &mut self.passing };
        by_subject.entry(policy.subject).or_default().push(number);
        let rules = policy.source.rules(direction).unwrap_or_default();
        let is_conditional = policy.source.condition.is_some()
            || rules.iter().any(|rule| rule.subject_condition().is_some());
        if is_conditional {
            self.conditional.subjects.insert(number, Vec::new());
        }
        for ((index, rule), pod_selectors) in
            (0_u32..).zip(rules).zip(&policy.peers[direction_index(direction)])
        {
            let Some(action) = rule.effective_action() else { continue };
            // A Pass rule that only may match has a position of its own.
            let can_be_undecided = action == Action::Pass
                && (is_conditional
                    || rule
                        .peers
                        .iter()
                        .any(|peer| matches!(peer, Peer::Matching(_) | Peer::Networks { .. })));
            let undecided = can_be_undecided.then_some((in_doubt, true));
            for (action, may_pass) in std::iter::once((action, false)).chain(undecided) {
                let position = self.table.next_position();
                self.table.rules.push(RuleEntry {
                    policy: number,
                    index: Some(index),
                    action,
                    may_pass,
                });
                self.add_to_subject(number, policy, position);
                if rule.effect() == RuleEffect::DeniesAll {
                    self.add_catch_all(position);
                    continue;
                }
                for pod_selector in pod_selectors {
                    self.peers[*pod_selector as usize].push(position);
                }
                self.add_peers(direction, rule, position, action == in_doubt);
                self.add_ports(rule, position);
            }
        }
    }

    /// Applies a position to the pods of a policy.
    fn add_to_subject(&mut self, number: u32, policy: &CompiledPolicy, position: u32) {
        if let Some(positions) = self.conditional.subjects.get_mut(&number) {
            let RuleEntry { index, action, .. } = self.table.rules[position as usize];
            positions.push(SubjectPosition { position, rule: index, action });
        } else if policy.source.is_staged {
            self.staged.entry(number).or_default().push(position);
        } else {
            self.subjects[policy.subject as usize].push(position);
        }
    }

    fn add_catch_all(&mut self, position: u32) {
        self.any_peer.push(position);
        self.ports.add_any(position);
    }

    /// Adds the peers other than pod selectors.
    fn add_peers(
        &mut self,
        direction: Direction,
        rule: &'a Rule,
        position: u32,
        matches_in_doubt: bool,
    ) {
        let mut networks: Vec<(IpNet, &[IpNet])> = Vec::new();
        for peer in &rule.peers {
            match peer {
                Peer::Nodes(selector) => self.add_nodes(selector.clone(), position),
                Peer::Networks { blocks, except } => {
                    networks.extend(blocks.iter().map(|block| (*block, except.as_slice())));
                }
                Peer::Domains(patterns)
                    if (rule.action, direction) == (Action::Accept, Direction::Egress) =>
                {
                    for pattern in patterns {
                        self.patterns.entry(pattern).or_default().push(position);
                    }
                }
                Peer::Principal(principal) => {
                    self.principals.entry(principal).or_default().push(position);
                }
                Peer::Entity(Entity::All) => self.any_peer.push(position),
                Peer::Entity(Entity::Cluster) => {
                    self.peers[EVERY_POD as usize].push(position);
                    self.add_nodes(Selector::default(), position);
                }
                Peer::Entity(Entity::World) => self.world.push(position),
                Peer::Matching(condition) => {
                    self.conditional.add_peer(condition, position, matches_in_doubt);
                }
                Peer::Pods(_) | Peer::Domains(_) | Peer::Unknown => {}
            }
        }
        if networks.iter().any(|(block, except)| block.prefix_len() == 0 && except.is_empty()) {
            self.all_addresses.push(position);
            if rule.action == Action::Deny {
                self.all_addresses_denied.push(position);
            }
        }
        self.prefixes.add(&networks, position);
    }

    fn add_nodes(&mut self, selector: Selector, position: u32) {
        self.nodes.entry(selector).or_default().push(position);
    }

    fn add_ports(&mut self, rule: &Rule, position: u32) {
        let Some(ports) = &rule.ports else { return self.ports.add_any(position) };
        for port in ports {
            match port {
                Port::Protocol(port) => self.ports.add_port(port, position),
                Port::Named(name) => self.ports.add_name(name, position),
                Port::Other(_) => self.ports.add_other(position),
                Port::Unknown => {}
            }
        }
    }

    fn finish(self) -> (RuleTable, SelectorIndex) {
        let by_number = |lists: &[Vec<u32>]| -> Vec<RuleSet> {
            lists.iter().map(|positions| RuleSet::from_positions(positions)).collect()
        };
        let (subjects, peers) = (by_number(&self.subjects), by_number(&self.peers));
        let table = RuleTable {
            any_peer: RuleSet::from_positions(&self.any_peer),
            every_subject: subjects[EVERY_POD as usize].clone(),
            every_peer: peers[EVERY_POD as usize].clone(),
            world: RuleSet::from_positions(&self.world),
            prefixes: self.prefixes.build(),
            ports: self.ports.build(),
            ..self.table
        };
        let (principals, identities): (Vec<_>, Vec<_>) = rule_sets(self.principals)
            .map(|(principal, rules)| (principal.clone(), rules))
            .partition(|(principal, _)| principal.is_pattern());
        let index = SelectorIndex {
            subjects,
            peers,
            isolating: self.isolating,
            passing: self.passing,
            staged: rule_sets(self.staged).collect(),
            nodes: rule_sets(self.nodes).collect(),
            patterns: rule_sets(self.patterns).map(|(key, rules)| (key.clone(), rules)).collect(),
            identities: identities.into_iter().map(|(key, rules)| (key.0, rules)).collect(),
            principals,
            all_addresses: RuleSet::from_positions(&self.all_addresses),
            all_addresses_denied: RuleSet::from_positions(&self.all_addresses_denied),
            possible_addresses: std::sync::Mutex::default(),
            conditional: self.conditional.build(),
        };
        (table, index)
    }
}

fn rule_sets<K>(
    lists: impl IntoIterator<Item = (K, Vec<u32>)>,
) -> impl Iterator<Item = (K, RuleSet)> {
    lists.into_iter().map(|(key, positions)| (key, RuleSet::from_positions(&positions)))
}
