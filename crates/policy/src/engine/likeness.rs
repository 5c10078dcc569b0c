//! Finds pods that the rules treat alike, so that a caller need not evaluate every pair of them.
//!
//! Most rules name a few peers. Their pairs are listed as exceptions. Without these rules, the pods
//! of a cluster fall into few classes.

use std::hash::Hash;

use foldhash::HashMap;

use super::rule_set::{self, Bits, RuleSet};
use super::rule_table::{RuleTable, direction_index};
use super::{CompiledEndpoint, Engine};
use crate::direction::Direction;

/// Classes of pods for one direction. Two pairs of a subject and a peer with the same classes and
/// named ports get the same decisions, unless one of them is an exception.
#[derive(Debug)]
pub struct Likeness {
    /// The class of each pod as a subject.
    pub subjects: Vec<usize>,
    /// The class of each pod as a peer.
    pub peers: Vec<usize>,
    /// For each subject, the peers to which the classes do not apply.
    pub exceptions: Vec<Vec<usize>>,
}

/// Numbers the distinct keys from 0, in the order in which they first appear.
pub fn class_numbers<K: Hash + Eq>(keys: impl IntoIterator<Item = K>) -> Vec<usize> {
    let mut numbers = HashMap::default();
    let number = |key| {
        let next = numbers.len();
        *numbers.entry(key).or_insert(next)
    };
    keys.into_iter().map(number).collect()
}

impl Engine {
    /// The classes of `pods`. They mean nothing for other endpoints.
    pub fn likeness(&self, direction: Direction, pods: &[&CompiledEndpoint]) -> Likeness {
        let (table, _) = self.table(direction);
        let rules = || pods.iter().map(|pod| &pod.rules[direction_index(direction)]);
        let first_alike = first_with_same_peers(table, direction);
        let matched = matched_pods(&first_alike, rules().map(|rules| &rules.peer));
        let common: Vec<usize> = positions(&table.every_subject).collect();
        let mut is_broad: Vec<bool> =
            matched.iter().map(|peers| peers.len() > pods.len().isqrt()).collect();
        for first in common.iter().filter_map(|position| first_alike[*position]) {
            is_broad[first] = true;
        }
        let mut broad_rules = vec![Vec::new(); pods.len()];
        for (first, peers) in matched.iter().enumerate().filter(|(first, _)| is_broad[*first]) {
            for peer in peers {
                broad_rules[*peer].push(first);
            }
        }
        let mut exceptions = vec![Vec::new(); pods.len()];
        let subjects = class_numbers(rules().zip(&mut exceptions).map(|(rules, exceptions)| {
            let mut effects = Vec::new();
            for position in positions(&rules.subject) {
                match first_alike[position] {
                    Some(first) if !is_broad[first] => exceptions.extend(&matched[first]),
                    peers => {
                        let order = common.partition_point(|other| *other < position);
                        effects.push((peers, order, effect(table, direction, position)));
                    }
                }
            }
            effects
        }));
        Likeness { subjects, peers: class_numbers(broad_rules), exceptions }
    }
}

/// For each position, the first one with the same peers; `None` if it matches every pod.
fn first_with_same_peers(table: &RuleTable, direction: Direction) -> Vec<Option<usize>> {
    let for_all = [table.any_peer.view(), table.every_peer.view()];
    let mut firsts = HashMap::default();
    let entries = (0_u32..).zip(table.rules.iter().enumerate());
    entries
        .map(|(number, (position, entry))| {
            let matches_all = rule_set::word(&for_all, position / 64) & (1 << (position % 64)) != 0;
            let (.., rule) = table.rule(direction, number).filter(|_| !matches_all)?;
            // An undecided condition matches only in a denial.
            Some(*firsts.entry((&rule.peers, rule.action, entry.action)).or_insert(position))
        })
        .collect()
}

/// The pods that each first position matches, from the rules that match each pod.
fn matched_pods<'a>(
    first_alike: &[Option<usize>],
    pods: impl Iterator<Item = &'a RuleSet>,
) -> Vec<Vec<usize>> {
    let mut firsts = vec![0_u64; first_alike.len().div_ceil(64)];
    for first in first_alike.iter().flatten() {
        firsts[first / 64] |= 1 << (first % 64);
    }
    let mut matched = vec![Vec::new(); first_alike.len()];
    for (pod, rules) in pods.enumerate() {
        for (word, bits) in rules.stored() {
            Bits(bits & firsts[word]).for_each(|bit| matched[word * 64 + bit].push(pod));
        }
    }
    matched
}

/// What a rule does to the peers that it matches.
fn effect(table: &RuleTable, direction: Direction, position: usize) -> impl Hash + Eq {
    let number = u32::try_from(position).unwrap_or(u32::MAX);
    let ports = table.rule(direction, number).map(|(.., rule)| (rule.effect(), &rule.ports));
    (table.tier_end(number), table.rules[position].action, ports)
}

fn positions(rules: &RuleSet) -> impl Iterator<Item = usize> {
    rules.stored().flat_map(|(word, bits)| Bits(bits).map(move |bit| word * 64 + bit))
}
