//! Finds the rules that match a port.

use std::collections::HashMap;
use std::sync::Arc;

use crate::packet::Transport;
use crate::port::NamedPort;
use crate::port::{PortMatch, PortRange, Protocol};

use super::rule_set::{self, PackedRuleSets, RuleSet, RuleSetView};

/// Rules by their ports.
#[derive(Debug, Clone, Default)]
pub(super) struct PortIndex {
    /// Rules without ports, which match every port and protocol.
    any: RuleSet,
    /// Rules for protocols without ports.
    other: RuleSet,
    protocols: [ProtocolPorts; 3],
    names: HashMap<Arc<str>, NamedPortRules>,
}

/// Rules by their ports of one protocol, in 256 blocks of 256 ports. So a range is stored at most
/// 258 times, whatever other ranges there are.
#[derive(Debug, Clone, Default)]
struct ProtocolPorts {
    /// Rules for all ports of the protocol.
    any: RuleSet,
    /// For each block, the rules with all of its ports.
    whole: Box<[RuleSet]>,
    /// For each block, the rules with some of its ports.
    parts: Box<[Intervals]>,
}

/// The rules with some ports of a block. `starts` holds the ports at which the rule set changes.
#[derive(Debug, Clone, Default)]
struct Intervals {
    starts: Vec<u8>,
    rule_sets: PackedRuleSets,
}

/// Where a range begins or ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum RangeBound {
    Begin,
    End,
}

/// Rules by the name of a port.
#[derive(Debug, Clone, Default)]
struct NamedPortRules {
    /// Rules for the name with any protocol.
    any: RuleSet,
    protocols: [RuleSet; 3],
}

/// The rules that match the port of a packet.
#[derive(Clone, Copy)]
pub(super) struct PortRules<'a> {
    rule_sets: [RuleSetView<'a>; 4],
    table: &'a PortIndex,
    named_ports: &'a [NamedPort],
    port: Option<(Protocol, u16)>,
}

/// Collects the ports of rules and builds a [`PortIndex`].
#[derive(Debug, Default)]
pub(super) struct PortIndexBuilder {
    any: Vec<u32>,
    other: Vec<u32>,
    protocols: [ProtocolPortsBuilder; 3],
    names: HashMap<Arc<str>, [Vec<u32>; 4]>,
}

#[derive(Debug, Default)]
struct ProtocolPortsBuilder {
    any: Vec<u32>,
    ranges: Vec<(u16, u16, u32)>,
}

/// The index of a protocol in arrays.
fn protocol_index(protocol: Protocol) -> usize {
    match protocol {
        Protocol::Tcp => 0,
        Protocol::Udp => 1,
        Protocol::Sctp => 2,
    }
}

// === impl PortIndexBuilder ===

impl PortIndexBuilder {
    /// Adds a rule without ports.
    pub(super) fn add_any(&mut self, position: u32) {
        self.any.push(position);
    }

    /// Adds a rule for protocols without ports.
    pub(super) fn add_other(&mut self, position: u32) {
        self.other.push(position);
    }

    /// Adds a port of a rule.
    pub(super) fn add_port(&mut self, port: &PortMatch, position: u32) {
        let protocol = &mut self.protocols[protocol_index(port.protocol)];
        match &port.range {
            PortRange::Any => protocol.any.push(position),
            PortRange::Numbers(first, last) if first <= last => {
                protocol.ranges.push((*first, *last, position));
            }
            PortRange::Numbers(..) => {}
            PortRange::Named(name) => {
                self.names.entry(name.clone()).or_default()[protocol_index(port.protocol)]
                    .push(position);
            }
        }
    }

    /// Adds a port of a rule by name, for any protocol.
    pub(super) fn add_name(&mut self, name: &Arc<str>, position: u32) {
        self.names.entry(name.clone()).or_default()[3].push(position);
    }

    pub(super) fn build(self) -> PortIndex {
        let names = self.names.into_iter().map(|(name, [tcp, udp, sctp, any])| {
            let protocols = [
                RuleSet::from_positions(&tcp),
                RuleSet::from_positions(&udp),
                RuleSet::from_positions(&sctp),
            ];
            (name, NamedPortRules { any: RuleSet::from_positions(&any), protocols })
        });
        PortIndex {
            any: RuleSet::from_positions(&self.any),
            other: RuleSet::from_positions(&self.other),
            protocols: self.protocols.map(ProtocolPortsBuilder::build),
            names: names.collect(),
        }
    }
}

// === impl ProtocolPortsBuilder ===

impl ProtocolPortsBuilder {
    fn build(self) -> ProtocolPorts {
        let any = RuleSet::from_positions(&self.any);
        if self.ranges.is_empty() {
            return ProtocolPorts { any, ..ProtocolPorts::default() };
        }
        let mut whole = vec![Vec::new(); 256];
        let mut parts: Vec<Vec<(u8, u8, u32)>> = vec![Vec::new(); 256];
        for (first, last, position) in self.ranges {
            let ([from, low], [to, high]) = (first.to_be_bytes(), last.to_be_bytes());
            for block in from..=to {
                let low = if block == from { low } else { 0 };
                let high = if block == to { high } else { 255 };
                match (low, high) {
                    (0, 255) => {
                        // The ranges of a rule are consecutive, and several of them may contain the
                        // block.
                        let rules: &mut Vec<u32> = &mut whole[usize::from(block)];
                        if rules.last() != Some(&position) {
                            rules.push(position);
                        }
                    }
                    _ => parts[usize::from(block)].push((low, high, position)),
                }
            }
        }
        ProtocolPorts {
            any,
            whole: whole.iter().map(|positions| RuleSet::from_positions(positions)).collect(),
            parts: parts.iter().map(|parts| intervals(parts)).collect(),
        }
    }
}

fn intervals(parts: &[(u8, u8, u32)]) -> Intervals {
    let edges = parts.iter().flat_map(|(low, high, position)| {
        let end = high.checked_add(1).map(|after| (after, RangeBound::End, *position));
        [(*low, RangeBound::Begin, *position)].into_iter().chain(end)
    });
    let mut edges: Vec<(u8, RangeBound, u32)> = edges.collect();
    edges.sort_unstable();
    // Sorted; a rule with several overlapping ranges is contained once for each.
    let mut open: Vec<u32> = Vec::new();
    let mut intervals = Intervals::default();
    for at_port in edges.chunk_by(|one, next| one.0 == next.0) {
        let of = |wanted: RangeBound| {
            let of = at_port.iter().filter(move |(_, edge, _)| *edge == wanted);
            of.map(|(_, _, position)| *position)
        };
        let mut ends = of(RangeBound::End).peekable();
        open.retain(|position| ends.next_if_eq(position).is_none());
        open.extend(of(RangeBound::Begin));
        #[expect(
            clippy::stable_sort_primitive,
            reason = "it merges two sorted parts in linear time"
        )]
        open.sort();
        intervals.starts.push(at_port[0].0);
        intervals.rule_sets.push(&open);
    }
    intervals.rule_sets.shrink_to_fit();
    intervals
}

// === impl ProtocolPorts ===

impl ProtocolPorts {
    fn matching_rules(&self, port: u16) -> [RuleSetView<'_>; 2] {
        let [block, low] = port.to_be_bytes();
        let part = self.parts.get(usize::from(block)).and_then(|parts| {
            let after = parts.starts.partition_point(|start| *start <= low);
            parts.rule_sets.rule_set(after.checked_sub(1)?)
        });
        let whole = self.whole.get(usize::from(block)).map(RuleSet::view);
        [whole, part].map(Option::unwrap_or_default)
    }
}

// === impl PortIndex ===

impl PortIndex {
    /// The rules for a packet to a pod with these named ports, which are only needed if a rule names
    /// a port.
    pub(super) fn matching_rules<'a>(
        &'a self,
        transport: Transport,
        named_ports: impl FnOnce() -> &'a [NamedPort],
    ) -> PortRules<'a> {
        let mut rule_sets = [
            self.any.view(),
            RuleSetView::default(),
            RuleSetView::default(),
            RuleSetView::default(),
        ];
        if let Some(protocol) = transport.protocol() {
            let ports = &self.protocols[protocol_index(protocol)];
            rule_sets[1] = ports.any.view();
            if let Some(port) = transport.port() {
                [rule_sets[2], rule_sets[3]] = ports.matching_rules(port);
            }
        } else {
            rule_sets[1] = self.other.view();
        }
        let port = transport.protocol().zip(transport.port());
        let named_ports = if self.names.is_empty() { &[] } else { named_ports() };
        PortRules { rule_sets, table: self, named_ports, port }
    }
}

// === impl PortRules ===

impl PortRules<'_> {
    pub(super) fn summary(&self, block: usize) -> u64 {
        let by_name = self.by_name().fold(0, |bits, rule_set| bits | rule_set.summary(block));
        rule_set::summary(&self.rule_sets, block) | by_name
    }

    pub(super) fn word(&self, word: usize) -> u64 {
        let by_name = self.by_name().fold(0, |bits, rule_set| bits | rule_set.word(word));
        rule_set::word(&self.rule_sets, word) | by_name
    }

    /// The rules for each name of the port.
    fn by_name(&self) -> impl Iterator<Item = &RuleSet> {
        let named = self.named_ports.iter();
        let named = named.filter(|named| self.port == Some((named.protocol, named.number)));
        let named = named.filter_map(|named| Some((self.table.names.get(&named.name)?, named)));
        named.flat_map(|(rules, named)| {
            [&rules.any, &rules.protocols[protocol_index(named.protocol)]]
        })
    }
}

#[cfg(test)]
mod tests;
