//! Builds the expressions of a rule. Each method says in its documentation what `nft` would print.
//!
//! The attributes of an expression are numbered in the order of their `enum` in
//! `linux/netfilter/nf_tables.h`.

use std::net::IpAddr;
use std::ops::{Range, RangeInclusive};

use ipnet::IpNet;

use super::{LIST_ITEM, nested, number, text, value};
use crate::netlink::encode;

/// The first of the registers of four bytes.
const REGISTER: u32 = 8;

// The operators of comparisons.
const EQUAL: u32 = 0;
const NOT_EQUAL: u32 = 1;
const AT_MOST: u32 = 3;
const AT_LEAST: u32 = 5;

// The codes of verdicts.
const ACCEPT: u32 = 1;
const RETURN: u32 = (-5_i32).cast_unsigned();
const GOTO: u32 = (-4_i32).cast_unsigned();

/// The flag of a lookup that holds if the key is missing, and of a limit that holds above its rate.
const INVERTED: u32 = 1;

// The keys of `meta` and `ct`.
const MARK: u32 = 3;
const META_FAMILY: u32 = 15;
const META_PROTOCOL: u32 = 16;
const CT_STATE: u32 = 0;
const CT_DIRECTION: u32 = 1;
const CT_STATUS: u32 = 2;

// The headers from which a payload is read.
const NETWORK: u32 = 1;
const TRANSPORT: u32 = 2;

/// The expressions of a rule. It ends at the first condition that does not hold.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Rule(Vec<u8>);

/// A version of IP.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Family {
    V4,
    V6,
}

/// Something that a rule reads of a packet or its connection.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Field {
    Source(Family),
    Destination(Family),
    Protocol,
    SourcePort,
    DestinationPort,
    IcmpType,
    PacketMark,
    ConnectionMark,
    ConnectionState,
    ConnectionStatus,
    TcpFlags,
}

/// What a rule ends with.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Target {
    Accept,
    Return,
    Goto(&'static str),
}

impl Family {
    pub(crate) const BOTH: [Self; 2] = [Self::V4, Self::V6];

    pub(crate) fn of(address: IpAddr) -> Self {
        if address.is_ipv4() { Self::V4 } else { Self::V6 }
    }

    pub(crate) fn octets(address: IpAddr) -> Vec<u8> {
        match address {
            IpAddr::V4(address) => address.octets().into(),
            IpAddr::V6(address) => address.octets().into(),
        }
    }
}

impl Rule {
    /// `meta nfproto FAMILY`, which must come before the addresses of that family are read.
    pub(crate) fn of(family: Family) -> Self {
        let protocol = match family {
            Family::V4 => 2,
            Family::V6 => 10,
        };
        Self::default().load_key("meta", META_FAMILY, REGISTER).compare(EQUAL, &[protocol])
    }

    pub(super) fn bytes(&self) -> &[u8] {
        &self.0
    }

    /// `FIELD BYTES`
    pub(crate) fn equals(self, field: Field, bytes: &[u8]) -> Self {
        self.load(&[field]).compare(EQUAL, bytes)
    }

    /// `FIELD FIRST-LAST`
    pub(crate) fn between(self, field: Field, range: RangeInclusive<u8>) -> Self {
        self.load(&[field]).compare(AT_LEAST, &[*range.start()]).compare(AT_MOST, &[*range.end()])
    }

    /// `FIELD & MASK == BITS`
    pub(crate) fn has_bits(self, field: Field, mask: u32, bits: u32) -> Self {
        self.load(&[field]).mask(&mask.to_ne_bytes(), &[0; 4]).compare(EQUAL, &bits.to_ne_bytes())
    }

    /// `FIELD & MASK != 0`
    pub(crate) fn has_any_bit(self, field: Field, mask: u32) -> Self {
        self.load(&[field]).mask(&mask.to_ne_bytes(), &[0; 4]).compare(NOT_EQUAL, &[0; 4])
    }

    /// `FIELD RANGE`
    pub(crate) fn in_range(self, field: Field, range: IpNet) -> Self {
        let [mask, network] = [range.netmask(), range.network()].map(Family::octets);
        self.load(&[field]).mask(&mask, &vec![0; mask.len()]).compare(EQUAL, &network)
    }

    /// `FIELD . FIELD @SET`
    pub(crate) fn in_set(self, key: &[Field], set: &str) -> Self {
        self.load(key).push("lookup", &[text(1, set), number(2, REGISTER)])
    }

    /// `FIELD . FIELD != @SET`
    pub(crate) fn not_in_set(self, key: &[Field], set: &str) -> Self {
        self.load(key).push("lookup", &[text(1, set), number(2, REGISTER), number(5, INVERTED)])
    }

    /// `ct direction reply`
    pub(crate) fn in_reply_direction(self) -> Self {
        self.load_key("ct", CT_DIRECTION, REGISTER).compare(EQUAL, &[1])
    }

    /// `fib saddr type local`
    pub(crate) fn has_local_source(self) -> Self {
        let (address_type, of_source, local) = (3, 1, 2_u32);
        self.push("fib", &[number(1, REGISTER), number(2, address_type), number(3, of_source)])
            .compare(EQUAL, &local.to_ne_bytes())
    }

    /// `add @SET { FIELD . FIELD }`
    pub(crate) fn add_to_set(self, key: &[Field], set: &str) -> Self {
        self.load(key).push("dynset", &[text(1, set), number(3, 0), number(4, REGISTER)])
    }

    /// `delete @SET { FIELD . FIELD }`
    pub(crate) fn delete_from_set(self, key: &[Field], set: &str) -> Self {
        self.load(key).push("dynset", &[text(1, set), number(3, 2), number(4, REGISTER)])
    }

    /// `counter`
    pub(crate) fn count(self) -> Self {
        self.push("counter", &[])
    }

    /// `tcp flags & (syn | ack) == syn`, after the protocol was compared.
    pub(crate) fn opens_tcp(self) -> Self {
        let (syn, ack) = (0x02, 0x10);
        self.load(&[Field::TcpFlags]).mask(&[syn | ack], &[0]).compare(EQUAL, &[syn])
    }

    /// `update @SET { FIELD . FIELD timeout 1s limit rate over RATE/second burst RATE packets }`
    pub(crate) fn exceeds_rate(self, key: &[Field], set: &str, rate: u32) -> Self {
        let long = |kind, number: u64| encode(kind, &number.to_be_bytes());
        let limit = [long(1, rate.into()), long(2, 1), number(3, rate), number(5, INVERTED)];
        let limit = nested(7, &[text(1, "limit"), nested(2, &limit)]);
        let parts = [text(1, set), number(3, 1), number(4, REGISTER), long(6, 1000), limit];
        self.load(key).push("dynset", &parts)
    }

    /// `meta mark set meta mark & ~MASK | BITS`
    pub(crate) fn mark_packet(self, mask: u32, bits: u32) -> Self {
        self.load(&[Field::PacketMark])
            .mask(&(!mask).to_ne_bytes(), &bits.to_ne_bytes())
            .push("meta", &[number(2, MARK), number(3, REGISTER)])
    }

    /// `ct mark set ct mark & ~MASK | BITS`
    pub(crate) fn mark_connection(self, mask: u32, bits: u32) -> Self {
        self.load(&[Field::ConnectionMark])
            .mask(&(!mask).to_ne_bytes(), &bits.to_ne_bytes())
            .push("ct", &[number(2, MARK), number(4, REGISTER)])
    }

    /// `accept`, `return` or `goto CHAIN`
    pub(crate) fn then(self, target: Target) -> Self {
        let verdict = match target {
            Target::Accept => vec![number(1, ACCEPT)],
            Target::Return => vec![number(1, RETURN)],
            Target::Goto(chain) => vec![number(1, GOTO), text(2, chain)],
        };
        self.push("immediate", &[number(1, 0), nested(2, &[nested(2, &verdict)])])
    }

    /// `queue flags FLAGS to FIRST-LAST`
    pub(crate) fn queue(self, queues: &Range<u16>, flags: u16) -> Self {
        let numbers = [queues.start, queues.end - queues.start, flags];
        let parts = (1..).zip(numbers).map(|(kind, number)| encode(kind, &number.to_be_bytes()));
        self.push("queue", &parts.collect::<Vec<_>>())
    }

    /// The same with revision 3 of iptables' target `NFQUEUE`.
    pub(crate) fn queue_by_target(self, queues: &Range<u16>, flags: u16) -> Self {
        let info = [queues.start, queues.end - queues.start, flags, 0].map(u16::to_ne_bytes);
        self.push("target", &[text(1, "NFQUEUE"), number(2, 3), encode(3, info.as_flattened())])
    }

    /// Loads fields into consecutive registers.
    fn load(mut self, fields: &[Field]) -> Self {
        let mut register = REGISTER;
        for field in fields {
            let payload = |rule: Self, header, offset, length: u32| {
                let parts = (1..).zip([register, header, offset, length]);
                let parts: Vec<_> = parts.map(|(kind, part)| number(kind, part)).collect();
                (rule.push("payload", &parts), length.div_ceil(4))
            };
            let used;
            (self, used) = match field {
                Field::Source(Family::V4) => payload(self, NETWORK, 12, 4),
                Field::Destination(Family::V4) => payload(self, NETWORK, 16, 4),
                Field::Source(Family::V6) => payload(self, NETWORK, 8, 16),
                Field::Destination(Family::V6) => payload(self, NETWORK, 24, 16),
                Field::SourcePort => payload(self, TRANSPORT, 0, 2),
                Field::DestinationPort => payload(self, TRANSPORT, 2, 2),
                Field::IcmpType => payload(self, TRANSPORT, 0, 1),
                Field::TcpFlags => payload(self, TRANSPORT, 13, 1),
                Field::ConnectionStatus => (self.load_key("ct", CT_STATUS, register), 1),
                Field::Protocol => (self.load_key("meta", META_PROTOCOL, register), 1),
                Field::PacketMark => (self.load_key("meta", MARK, register), 1),
                Field::ConnectionMark => (self.load_key("ct", MARK, register), 1),
                Field::ConnectionState => (self.load_key("ct", CT_STATE, register), 1),
            };
            register += used;
        }
        self
    }

    fn load_key(self, expression: &str, key: u32, register: u32) -> Self {
        self.push(expression, &[number(1, register), number(2, key)])
    }

    /// Replaces the register by `register & mask ^ xor`.
    fn mask(self, mask: &[u8], xor: &[u8]) -> Self {
        let length = number(3, u32::try_from(mask.len()).unwrap_or_default());
        let [from, to] = [1, 2].map(|kind| number(kind, REGISTER));
        self.push("bitwise", &[from, to, length, value(4, mask), value(5, xor)])
    }

    fn compare(self, operator: u32, bytes: &[u8]) -> Self {
        self.push("cmp", &[number(1, REGISTER), number(2, operator), value(3, bytes)])
    }

    fn push(mut self, name: &str, parts: &[Vec<u8>]) -> Self {
        self.0.extend(nested(LIST_ITEM, &[text(1, name), nested(2, parts)]));
        self
    }
}
