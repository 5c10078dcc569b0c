//! Builds the table of a direction from its policies.

use std::collections::{BTreeMap, HashMap};

use ipnet::IpNet;

use crate::direction::Direction;
use crate::dns::DomainPattern;
use crate::engine::pod_selector::EVERY_POD;
use crate::engine::port::PortIndexBuilder;
use crate::engine::prefix::PrefixIndexBuilder;
use crate::engine::rule_set::RuleSet;
use crate::peer::{Entity, Peer, Principal};
use crate::port::Port;
use crate::rule::{Action, Rule, RuleEffect};
use crate::selector::Selector;
use crate::tier::Layer;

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
}

/// Builds the table of a direction. `policies` apply to it, and are in the order of evaluation.
pub(in crate::engine) fn build(
    direction: Direction,
    policies: &[&CompiledPolicy],
    pod_selectors: usize,
) -> (RuleTable, SelectorIndex) {
    let mut builder = Builder {
        subjects: vec![Vec::new(); pod_selectors],
        peers: vec![Vec::new(); pod_selectors],
        ..Builder::default()
    };
    for tier in policies.chunk_by(|policy, next| policy.source.tier == next.source.tier) {
        builder.add_tier(direction, tier);
    }
    builder.finish()
}

impl<'a> Builder<'a> {
    fn add_tier(&mut self, direction: Direction, policies: &[&'a CompiledPolicy]) {
        let tier = &policies[0].source.tier;
        let first = u32::try_from(self.table.policies.len()).unwrap_or(u32::MAX);
        for (number, policy) in (first..).zip(policies) {
            self.add_policy(direction, number, policy);
        }
        if tier.isolates() {
            let position = self.table.next_position();
            self.table.rules.push(RuleEntry { policy: first, index: None, action: Action::Deny });
            self.add_catch_all(position);
            for (number, policy) in (first..).zip(policies) {
                self.rules_of_subject(number, policy).push(position);
            }
        }
        let end = self.table.next_position();
        self.table.tier_ends.push(end);
        if tier.layer == Layer::Network {
            self.table.mesh = end;
        }
    }

    fn add_policy(&mut self, direction: Direction, number: u32, policy: &'a CompiledPolicy) {
        self.table.policies.push(policy.source.clone());
        let by_subject =
            if policy.source.tier.isolates() { &mut self.isolating } else { &mut self.passing };
        by_subject.entry(policy.subject).or_default().push(number);
        let first = self.table.next_position();
        let rules = (0_u32..).zip(policy.source.rules(direction).into_iter().flatten());
        for ((index, rule), pod_selectors) in rules.zip(&policy.peers[direction_index(direction)]) {
            let Some(action) = rule.effective_action() else { continue };
            let position = self.table.next_position();
            self.table.rules.push(RuleEntry { policy: number, index: Some(index), action });
            if rule.effect() == RuleEffect::DeniesAll {
                self.add_catch_all(position);
                continue;
            }
            for pod_selector in pod_selectors {
                self.peers[*pod_selector as usize].push(position);
            }
            self.add_peers(direction, rule, position);
            self.add_ports(rule, position);
        }
        let end = self.table.next_position();
        self.rules_of_subject(number, policy).extend(first..end);
    }

    /// The list that gets the positions that apply to the pods of a policy.
    fn rules_of_subject(&mut self, number: u32, policy: &CompiledPolicy) -> &mut Vec<u32> {
        if policy.source.is_staged {
            self.staged.entry(number).or_default()
        } else {
            &mut self.subjects[policy.subject as usize]
        }
    }

    fn add_catch_all(&mut self, position: u32) {
        self.any_peer.push(position);
        self.ports.add_any(position);
    }

    /// Adds the peers other than pod selectors.
    fn add_peers(&mut self, direction: Direction, rule: &'a Rule, position: u32) {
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
        };
        (table, index)
    }
}

fn rule_sets<K>(
    lists: impl IntoIterator<Item = (K, Vec<u32>)>,
) -> impl Iterator<Item = (K, RuleSet)> {
    lists.into_iter().map(|(key, positions)| (key, RuleSet::from_positions(&positions)))
}
