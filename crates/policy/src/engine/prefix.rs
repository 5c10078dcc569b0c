//! Finds the rules that match an address, with a trie of CIDR blocks that is flattened to
//! intervals.
//!
//! A prefix stores only the difference to the prefix around it: the rules that begin to match and,
//! because of `except`, those that no longer match. So a rule for all addresses is stored once, and
//! not in every prefix.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::net::IpAddr;

use ipnet::IpNet;

use super::rule_set::RuleSet;

/// Rules by CIDR block. IPv4 and IPv6 are separate: `0.0.0.0/0` matches no IPv6 address.
#[derive(Debug, Clone, Default)]
pub(super) struct PrefixIndex {
    v4: Family,
    v6: Family,
}

#[derive(Debug, Clone, Default)]
struct Family {
    /// The first address of each interval, and the innermost prefix that contains the interval.
    starts: Box<[(u128, Option<u32>)]>,
    prefixes: Box<[Prefix]>,
}

#[derive(Debug, Clone, Default)]
struct Prefix {
    parent: Option<u32>,
    add: RuleSet,
    remove: RuleSet,
}

/// The rules that match an address, found from its innermost prefix outwards.
#[derive(Clone, Copy)]
pub(super) struct PrefixRules<'a> {
    family: &'a Family,
    innermost: Option<u32>,
}

/// Collects the CIDR blocks of rules and builds a [`PrefixIndex`].
#[derive(Debug, Default)]
pub(super) struct PrefixIndexBuilder {
    changes: BTreeMap<IpNet, [Vec<u32>; 2]>,
}

/// The blocks of one rule that have the same CIDR, with different exceptions.
#[derive(Debug, Default)]
struct Blocks {
    count: usize,
    /// How many of the blocks except a prefix. Exceptions inside another exception of the same
    /// block are left out, so that each block is counted once for an address.
    excepting: HashMap<IpNet, usize>,
}

impl PrefixIndexBuilder {
    /// Adds the blocks of a rule, each with its exceptions.
    pub(super) fn add(&mut self, blocks: &[(IpNet, &[IpNet])], position: u32) {
        let has_exceptions = blocks.iter().any(|(_, except)| !except.is_empty());
        if !has_exceptions {
            for (cidr, _) in blocks {
                self.changes.entry(cidr.trunc()).or_default()[0].push(position);
            }
            return;
        }
        let mut by_cidr: HashMap<IpNet, Blocks> = HashMap::new();
        for (cidr, except) in blocks {
            by_cidr.entry(cidr.trunc()).or_default().add(except);
        }
        let own: HashSet<IpNet> = by_cidr
            .iter()
            .flat_map(|(cidr, blocks)| blocks.excepting.keys().copied().chain([*cidr]))
            .collect();
        for prefix in own {
            let mut around = supernets(prefix).filter_map(|cidr| by_cidr.get(&cidr));
            let change = usize::from(!around.any(|blocks| blocks.contain(prefix)));
            self.changes.entry(prefix).or_default()[change].push(position);
        }
    }

    pub(super) fn build(self) -> PrefixIndex {
        let (v4, v6) = self.changes.into_iter().partition(|(prefix, _)| prefix.addr().is_ipv4());
        PrefixIndex { v4: Family::build(v4), v6: Family::build(v6) }
    }
}

impl Blocks {
    fn add(&mut self, except: &[IpNet]) {
        self.count += 1;
        let all: HashSet<IpNet> = except.iter().map(IpNet::trunc).collect();
        let outermost =
            all.iter().filter(|one| supernets(**one).skip(1).all(|out| !all.contains(&out)));
        for prefix in outermost {
            *self.excepting.entry(*prefix).or_default() += 1;
        }
    }

    /// Whether at least one of the blocks contains `prefix`, which is inside their CIDR.
    fn contain(&self, prefix: IpNet) -> bool {
        let excepting: usize = supernets(prefix).filter_map(|out| self.excepting.get(&out)).sum();
        excepting < self.count
    }
}

/// The prefix and all prefixes around it, from the inside out.
fn supernets(prefix: IpNet) -> impl Iterator<Item = IpNet> {
    std::iter::successors(Some(prefix), IpNet::supernet)
}

impl Family {
    /// Builds the intervals. `changes` holds the rules that each prefix adds and removes.
    fn build(changes: BTreeMap<IpNet, [Vec<u32>; 2]>) -> Self {
        let mut changes: Vec<_> = changes.into_iter().collect();
        changes.sort_by_key(|(prefix, _)| (number(prefix.network()), prefix.prefix_len()));
        let mut starts: Vec<(u128, Option<u32>)> = vec![(0, None)];
        let mut prefixes: Vec<Prefix> = Vec::new();
        let mut open: Vec<(u32, u128)> = Vec::new();
        for (index, (prefix, [add, remove])) in (0_u32..).zip(&changes) {
            let first = number(prefix.network());
            close(&mut open, &mut starts, Some(first));
            starts.push((first, Some(index)));
            let parent = open.last().map(|(index, _)| *index);
            prefixes.push(Prefix {
                parent,
                add: RuleSet::from_positions(add),
                remove: RuleSet::from_positions(remove),
            });
            open.push((index, number(prefix.broadcast())));
        }
        close(&mut open, &mut starts, None);
        Self { starts: last_of_each(starts), prefixes: prefixes.into() }
    }

    fn matching_rules(&self, address: u128) -> PrefixRules<'_> {
        let after = self.starts.partition_point(|(start, _)| *start <= address);
        let innermost = after.checked_sub(1).and_then(|at| self.starts[at].1);
        PrefixRules { family: self, innermost }
    }
}

/// Closes the prefixes that end before `next`. After each of them, its parent applies again.
fn close(open: &mut Vec<(u32, u128)>, starts: &mut Vec<(u128, Option<u32>)>, next: Option<u128>) {
    while let Some((_, last)) = open.pop_if(|(_, last)| next.is_none_or(|next| *last < next)) {
        if let Some(after) = last.checked_add(1) {
            starts.push((after, open.last().map(|(index, _)| *index)));
        }
    }
}

/// Keeps the last entry for each address.
fn last_of_each(starts: Vec<(u128, Option<u32>)>) -> Box<[(u128, Option<u32>)]> {
    let mut kept: Vec<(u128, Option<u32>)> = Vec::with_capacity(starts.len());
    for start in starts {
        if let Some(last) = kept.last_mut().filter(|last| last.0 == start.0) {
            *last = start;
        } else {
            kept.push(start);
        }
    }
    kept.into()
}

fn number(address: IpAddr) -> u128 {
    match address {
        IpAddr::V4(address) => u128::from(address.to_bits()),
        IpAddr::V6(address) => address.to_bits(),
    }
}

impl PrefixIndex {
    /// The rules that match an address.
    pub(super) fn matching_rules(&self, address: IpAddr) -> PrefixRules<'_> {
        match address {
            IpAddr::V4(_) => self.v4.matching_rules(number(address)),
            IpAddr::V6(_) => self.v6.matching_rules(number(address)),
        }
    }
}

impl PrefixRules<'_> {
    /// The words of a block that may have bits.
    pub(super) fn summary(&self, block: usize) -> u64 {
        self.outwards().fold(0, |bits, prefix| bits | prefix.add.summary(block))
    }

    /// The bits of a word: a prefix adds rules unless a prefix further inside removes them.
    pub(super) fn word(&self, word: usize) -> u64 {
        let mut kept = u64::MAX;
        let mut bits = 0;
        for prefix in self.outwards() {
            bits |= prefix.add.word(word) & kept;
            kept &= !prefix.remove.word(word);
        }
        bits
    }

    fn outwards(&self) -> impl Iterator<Item = &Prefix> {
        let prefixes = &self.family.prefixes;
        let prefix = |index: u32| prefixes.get(index as usize);
        std::iter::successors(self.innermost.and_then(prefix), move |inner| {
            inner.parent.and_then(prefix)
        })
    }
}

#[cfg(test)]
mod tests;
