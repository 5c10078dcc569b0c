//! The chains and sets of the table. `nft list table inet netenf` prints them.
//!
//! Packets are checked after a Service's address is replaced and before the client's is, so they
//! have the addresses of both pods. That also holds for IPVS, which passes no `forward` hook.

use std::convert::identity;
use std::net::IpAddr;
use std::ops::Range;

use ipnet::IpNet;
use netenf_policy::Protocol;

use super::header::number_of;
use super::mark::{GENERATION, MASK, MarkMask, QUEUED, RECORD, Record, State};
use super::queue_plan::QueuePlan;
use super::view::{LINK_LOCAL, View};
use super::{Config, FailureMode, MAX_TUPLES};
use crate::conntrack::entry::ICMPV6;
use crate::dns;
use crate::nftables::Target::{Accept, Goto};
use crate::nftables::{
    Chain, ESTABLISHED, Family, Field, Hook, INVALID, IPV4_TYPE, IPV6_TYPE, MARK_TYPE, NEW,
    PORT_TYPE, PROTOCOL_TYPE, RELATED, Rule, Set, Writer, concatenated_type,
};

/// The packets a second of one tuple, and of one source, beyond which they are a flood. Most allowed
/// tuples are queued only once.
const TUPLE_RATE: u32 = 100;
const SOURCE_RATE: u32 = 1000;

/// The most tuples or sources whose rate is measured at a time. Others count as no flood.
const METER_SIZE: u32 = 16_384;

/// The flag of a queue whose packets pass while nobody reads it.
const BYPASS: u16 = 1;

/// The flag by which the core of a packet chooses its queue.
const FANOUT: u16 = 2;

/// Holds the generation, so that the next process continues with another one, and its owner.
pub(super) const GENERATION_SET: Set =
    Set { name: "generation", key_type: MARK_TYPE, key_length: 4, writer: Writer::Agent };

/// How a rule sends a packet to a queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum QueueStatement {
    /// nftables' own `queue`.
    Native,
    /// iptables' `NFQUEUE`, through `nft_compat`.
    Compatible,
}

/// The sets of one family.
pub(super) struct Sets {
    pub(super) pods: Set,
    pub(super) egress: Set,
    pub(super) ingress: Set,
    pub(super) tuples: Set,
    pub(super) tuple_rates: Set,
    pub(super) source_rates: Set,
}

/// All chains, which are the same for every view: removing a hook would drop the packets in all
/// queues. Source NAT has the priority 100, and IPVS takes its packets at 99.
pub(super) fn chains(
    view: &View,
    config: &Config,
    queues: &QueuePlan,
    statement: QueueStatement,
) -> Vec<Chain> {
    let (generation, marks) = (view.generation.bits(), config.marks);
    let bypass = if config.failure == FailureMode::Open { BYPASS } else { 0 };
    let flags = bypass | if queues.is_per_core() { FANOUT } else { 0 };
    let dns_queue = queues.answers()..queues.answers() + 1;
    let chain = |name, hook, rules| Chain { name, hook, rules };
    vec![
        chain("postrouting", Some(Hook::Postrouting(95)), postrouting(view, config)),
        chain("input", Some(Hook::Input(101)), input(view, config)),
        chain("selected", None, selected(marks)),
        chain(
            "reply",
            None,
            [known_tuples(reversed_key, identity), vec![to_agent(marks, State::Reply, rule())]]
                .concat(),
        ),
        chain(
            "known",
            None,
            vec![rule().mark_connection(marks.encode(MASK), marks.encode(generation))],
        ),
        chain("to-agent", None, to_queue(marks)),
        chain("to-workers", None, vec![statement.rule(&queues.packets(), flags)]),
        chain("flood-to-agent", None, vec![statement.rule(&queues.floods(), flags)]),
        chain("postrouting-verdict", Some(Hook::Postrouting(96)), was_queued(marks, generation)),
        chain("input-verdict", Some(Hook::Input(102)), was_queued(marks, generation)),
        chain("record", None, record(marks, generation)),
        chain("dns", Some(Hook::Postrouting(200)), dns(view, &config.resolvers)),
        chain("dns-to-agent", None, vec![statement.rule(&dns_queue, BYPASS)]),
    ]
}

impl QueueStatement {
    pub(super) fn rule(self, queues: &Range<u16>, flags: u16) -> Rule {
        match self {
            Self::Native => rule().queue(queues, flags),
            Self::Compatible => rule().queue_by_target(queues, flags),
        }
    }
}

impl Sets {
    pub(super) fn of(family: Family) -> Self {
        let (key_type, key_length, [pods, egress, ingress, tuples], rates) = match family {
            Family::V4 => (
                IPV4_TYPE,
                4,
                ["pods4", "egress4", "ingress4", "tuples4"],
                ["tuple-rates4", "source-rates4"],
            ),
            Family::V6 => (
                IPV6_TYPE,
                16,
                ["pods6", "egress6", "ingress6", "tuples6"],
                ["tuple-rates6", "source-rates6"],
            ),
        };
        let addresses = |name| Set { name, key_type, key_length, writer: Writer::Agent };
        let parts = [key_type, key_type, PROTOCOL_TYPE, PORT_TYPE];
        let tuples = Set {
            name: tuples,
            key_type: concatenated_type(&parts),
            key_length: 2 * key_length + 8,
            // Tuples arrive during a change, and revoking one adds it for a moment.
            writer: Writer::Rules(u32::try_from(3 * MAX_TUPLES).unwrap_or(u32::MAX)),
        };
        let writer = Writer::Meter(METER_SIZE);
        Self {
            pods: addresses(pods),
            egress: addresses(egress),
            ingress: addresses(ingress),
            tuples,
            tuple_rates: Set { name: rates[0], writer, ..tuples },
            source_rates: Set { writer, ..addresses(rates[1]) },
        }
    }
}

fn rule() -> Rule {
    Rule::default()
}

/// Sends on only the packets that a policy can deny, so that all others pass without an agent.
fn postrouting(view: &View, config: &Config) -> Vec<Rule> {
    let mut rules: Vec<_> = view.diverted.unchecked.iter().copied().map(pass_within).collect();
    rules.extend(pass_known(view, config));
    rules.extend(divert_unknown(view, Field::Source));
    rules.extend(divert_unknown(view, Field::Destination));
    if view.diverted.count_selected() > 0 {
        let is_link_local =
            Rule::of(Family::V6).in_range(Field::Destination(Family::V6), LINK_LOCAL);
        rules.push(is_link_local.then(Goto("selected")));
    }

    // The source of an answer is the server.
    rules.extend(divert(Rule::in_reply_direction, Field::Destination, |sets| sets.egress));
    rules.extend(divert(Rule::in_reply_direction, Field::Source, |sets| sets.ingress));
    rules.push(rule().in_reply_direction().then(Accept));
    rules.extend(divert(identity, Field::Source, |sets| sets.egress));
    rules.extend(divert(identity, Field::Destination, |sets| sets.ingress));
    rules
}

/// The same for packets to the node itself.
fn input(view: &View, config: &Config) -> Vec<Rule> {
    // A pod's answer to its node is always allowed.
    let mut rules = vec![rule().in_reply_direction().then(Accept)];
    rules.extend(pass_known(view, config));
    rules.extend(divert_unknown(view, Field::Source));
    rules.extend(divert(identity, Field::Source, |sets| sets.egress));
    rules
}

/// Passes the connections of this generation, and the new ones of known tuples.
fn pass_known(view: &View, config: &Config) -> Vec<Rule> {
    let passing = if config.is_strict { RELATED } else { RELATED | ESTABLISHED };
    let mut rules = vec![
        rule()
            .has_bits(
                Field::ConnectionMark,
                config.marks.encode(GENERATION),
                config.marks.encode(view.generation.bits()),
            )
            .then(Accept),
        rule().has_any_bit(Field::ConnectionState, passing).then(Accept),
    ];
    // Most new connections are known, so they skip the other rules.
    if view.diverted.count_selected() > 0 {
        rules.extend(known_tuples(key, |rule| rule.has_any_bit(Field::ConnectionState, NEW)));
    }
    rules
}

/// Sends on the packets that meet `condition` and whose `end` is in `set`.
fn divert(
    condition: fn(Rule) -> Rule,
    end: fn(Family) -> Field,
    set: fn(Sets) -> Set,
) -> [Rule; 2] {
    Family::BOTH.map(|family| {
        let name = set(Sets::of(family)).name;
        condition(Rule::of(family)).in_set(&[end(family)], name).then(Goto("selected"))
    })
}

/// Sends on the packets whose `end` may be a new pod.
fn divert_unknown(view: &View, end: fn(Family) -> Field) -> impl Iterator<Item = Rule> {
    view.diverted.ranges.iter().map(move |range| {
        let family = Family::of(range.addr());
        let in_range = Rule::of(family).in_range(end(family), *range);
        in_range.not_in_set(&[end(family)], Sets::of(family).pods.name).then(Goto("selected"))
    })
}

fn pass_within(network: IpNet) -> Rule {
    let family = Family::of(network.addr());
    Rule::of(family)
        .in_range(Field::Source(family), network)
        .in_range(Field::Destination(family), network)
        .then(Accept)
}

fn selected(marks: MarkMask) -> Vec<Rule> {
    let icmpv6 = Rule::of(Family::V6).equals(Field::Protocol, &[ICMPV6]);
    let mut rules = vec![
        // Neighbor discovery (RFC 4861).
        icmpv6.between(Field::IcmpType, 133..=137).then(Accept),
        // A node may always reach its pods.
        rule().has_local_source().then(Accept),
        rule().in_reply_direction().then(Goto("reply")),
    ];
    rules.extend(known_tuples(key, identity));
    rules.extend([
        to_agent(
            marks,
            State::Established,
            rule().has_any_bit(Field::ConnectionState, ESTABLISHED),
        ),
        to_agent(marks, State::Invalid, rule().has_any_bit(Field::ConnectionState, INVALID)),
        to_agent(marks, State::New, rule()),
    ]);
    rules
}

fn known_tuples(key: fn(Family) -> [Field; 4], condition: fn(Rule) -> Rule) -> Vec<Rule> {
    let is_known =
        |family| condition(Rule::of(family)).in_set(&key(family), Sets::of(family).tuples.name);
    Family::BOTH.map(|family| is_known(family).then(Goto("known"))).into()
}

/// Sends the excess of a flood to a queue of its own. The flood of one tuple does not count for its
/// source, whose other connections go on.
fn floods() -> Vec<Rule> {
    let meters = |family| {
        let Sets { tuple_rates, source_rates, .. } = Sets::of(family);
        [
            Rule::of(family).exceeds_rate(&key(family), tuple_rates.name, TUPLE_RATE),
            Rule::of(family).exceeds_rate(&[Field::Source(family)], source_rates.name, SOURCE_RATE),
        ]
    };
    Family::BOTH
        .into_iter()
        .flat_map(meters)
        .map(|rule| rule.then(Goto("flood-to-agent")))
        .collect()
}

fn to_agent(marks: MarkMask, state: State, condition: Rule) -> Rule {
    condition.mark_packet(marks.encode(MASK), marks.encode(state as u32)).then(Goto("to-agent"))
}

fn to_queue(marks: MarkMask) -> Vec<Rule> {
    let [record, by_name] = [RECORD, Record::ByName as u32].map(|bits| marks.encode(bits));
    let mut rules = vec![
        // The old generation must not count again when its number returns.
        rule().mark_connection(marks.encode(GENERATION), marks.encode(QUEUED)),
        // Such a connection has no known tuple, so each change queues a burst of its packets.
        rule()
            .has_bits(Field::ConnectionMark, record, by_name)
            .mark_packet(record, by_name)
            .then(Goto("to-workers")),
    ];
    rules.extend(floods());
    rules.push(rule().then(Goto("to-workers")));
    rules
}

/// Finds the packets that have our bits: by a verdict of this generation, or else by their connection.
fn was_queued(marks: MarkMask, generation: u32) -> Vec<Rule> {
    let [all, field, generation, queued] =
        [MASK, GENERATION, generation, QUEUED].map(|bits| marks.encode(bits));
    vec![
        rule().has_bits(Field::PacketMark, all, 0).then(Accept),
        rule().has_bits(Field::PacketMark, field, generation).then(Goto("record")),
        rule()
            .has_bits(Field::ConnectionMark, field, queued)
            .mark_connection(field, 0)
            .mark_packet(all, 0),
    ]
}

/// Remembers what a verdict says, and removes our bits from the packet's mark.
fn record(marks: MarkMask, generation: u32) -> Vec<Rule> {
    let all = marks.encode(MASK);
    let mark = |record: Record| marks.encode(generation | record as u32);
    let mut rules = vec![
        rule().mark_connection(all, mark(Record::Connection)),
        rule()
            .has_bits(Field::PacketMark, all, mark(Record::ByName))
            .mark_connection(all, mark(Record::ByName)),
    ];
    for family in Family::BOTH {
        for (record, key) in
            [(Record::Tuple, key(family)), (Record::ReversedTuple, reversed_key(family))]
        {
            let is_new = Rule::of(family).has_bits(Field::PacketMark, all, mark(record));
            rules.push(is_new.add_to_set(&key, Sets::of(family).tuples.name));
        }
    }
    rules.push(rule().mark_packet(all, 0));
    rules
}

/// Diverts the answers of resolvers to pods, once the node has restored the address that
/// the pod asked. An answer must belong to a query, or come from a cache on the node itself.
fn dns(view: &View, resolvers: &[IpAddr]) -> Vec<Rule> {
    let mut rules = Vec::new();
    for resolver in resolvers.iter().filter(|_| view.diverted.has_names) {
        let family = Family::of(*resolver);
        for protocol in [Protocol::Udp, Protocol::Tcp] {
            let answer = Rule::of(family)
                .equals(Field::Source(family), &Family::octets(*resolver))
                .equals(Field::Protocol, &[number_of(protocol)])
                .equals(Field::SourcePort, &dns::PORT.to_be_bytes());
            let trusted = [answer.clone().in_reply_direction(), answer.has_local_source()];
            rules.extend(trusted.map(|answer| answer.then(Goto("dns-to-agent"))));
        }
    }
    rules
}

fn key(family: Family) -> [Field; 4] {
    [Field::Source(family), Field::Destination(family), Field::Protocol, Field::DestinationPort]
}

fn reversed_key(family: Family) -> [Field; 4] {
    [Field::Destination(family), Field::Source(family), Field::Protocol, Field::SourcePort]
}
