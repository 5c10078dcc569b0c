//! Changes and reads an nftables table of the family `inet` through netlink.
//!
//! The numbers are those of `linux/netfilter/nf_tables.h`.

use std::io;
use std::time::Duration;

use nix::sys::socket::{SockProtocol, setsockopt, sockopt};

use crate::netlink::{
    NESTED, Netlink, Progress, REQUEST, attribute, attributes, encode, fixed, frame,
};

mod rule;

pub(crate) use rule::{Family, Field, Rule, Target};

// The types of messages.
const BATCH_BEGIN: u16 = 16;
const BATCH_END: u16 = 17;
const NEW_TABLE: u16 = 0xa00;
const DELETE_TABLE: u16 = 0xa02;
const NEW_CHAIN: u16 = 0xa03;
const NEW_RULE: u16 = 0xa06;
const GET_RULE: u16 = 0xa07;
const DELETE_RULE: u16 = 0xa08;
const NEW_SET: u16 = 0xa09;
const NEW_ELEMENT: u16 = 0xa0c;
const GET_ELEMENT: u16 = 0xa0d;
const DELETE_ELEMENT: u16 = 0xa0e;
const GET_FLOWTABLE: u16 = 0xa17;

// The flags of a message.
const CREATE: u16 = 0x400;
const APPEND: u16 = 0x800;

/// The start of a message about the family `inet`.
const INET: [u8; 4] = [1, 0, 0, 0];
/// The start of a message about a batch of nftables.
const SUBSYSTEM: [u8; 4] = [0, 0, 0, 10];

// The types of attributes.
const TABLE: u16 = 1;
const CHAIN_NAME: u16 = 3;
const CHAIN_HOOK: u16 = 4;
const CHAIN_TYPE: u16 = 7;
const HOOK_NUMBER: u16 = 1;
const HOOK_PRIORITY: u16 = 2;
const RULE_CHAIN: u16 = 2;
const RULE_EXPRESSIONS: u16 = 4;
const SET_NAME: u16 = 2;
const SET_FLAGS: u16 = 3;
const SET_KEY_TYPE: u16 = 4;
const SET_KEY_LENGTH: u16 = 5;
const SET_DESCRIPTION: u16 = 9;
const SET_ID: u16 = 10;
const SET_TIMEOUT: u16 = 11;
const SET_COLLECTION_INTERVAL: u16 = 12;
const SET_SIZE: u16 = 1;
const ELEMENTS: u16 = 3;
const LIST_ITEM: u16 = 1;
const ELEMENT_KEY: u16 = 1;
const ELEMENT_EXPIRATION: u16 = 5;
const EXPRESSION_NAME: u16 = 1;
const EXPRESSION_DATA: u16 = 2;
const COUNTER_PACKETS: u16 = 2;
const DATA_VALUE: u16 = 1;

// The bits of `ct state`.
pub(crate) const INVALID: u32 = 1;
pub(crate) const ESTABLISHED: u32 = 2;
pub(crate) const RELATED: u32 = 4;
pub(crate) const NEW: u32 = 8;

// The types of keys, as `nft` numbers them.
pub(crate) const IPV4_TYPE: u32 = 7;
pub(crate) const IPV6_TYPE: u32 = 8;
pub(crate) const PROTOCOL_TYPE: u32 = 12;
pub(crate) const PORT_TYPE: u32 = 13;
pub(crate) const MARK_TYPE: u32 = 19;

/// A deleted element uses up room until the kernel collects it.
const COLLECTION_MILLISECONDS: u32 = 250;

/// The flag of a set to which rules add elements.
const DYNAMIC: u32 = 0x20;
/// The flag of a set whose elements expire.
const EXPIRING: u32 = 0x10;

/// The most elements of one message, whose attributes have a length of 16 bits.
const MAX_ELEMENTS: usize = 512;

/// Changes that the kernel makes all at once, or not at all.
pub(crate) struct Batch {
    table: &'static str,
    bytes: Vec<u8>,
}

/// Where the kernel calls a chain, with the chain's priority.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Hook {
    Input(i32),
    Forward(i32),
    Output(i32),
    Postrouting(i32),
    /// Among the chains that translate sources, which see only the first packet of a connection.
    SourceNat(i32),
}

/// A chain with its rules.
pub(crate) struct Chain {
    pub(crate) name: &'static str,
    pub(crate) hook: Option<Hook>,
    pub(crate) rules: Vec<Rule>,
}

/// The definition of a set.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Set {
    pub(crate) name: &'static str,
    /// The type by which `nft` prints a key.
    pub(crate) key_type: u32,
    pub(crate) key_length: u32,
    pub(crate) writer: Writer,
}

/// What adds the elements of a set.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Writer {
    Agent,
    /// Rules, up to this size.
    Rules(u32),
    /// [`Rule::exceeds_rate`], up to this size.
    Meter(u32),
    /// Rules that also delete them, up to this size and for this time.
    Expiring(u32, Duration),
}

/// The type of a key that consists of several.
pub(crate) fn concatenated_type(parts: &[u32]) -> u32 {
    parts.iter().fold(0, |joined, part| joined << 6 | part)
}

/// Deletes a table, if it exists.
pub(crate) fn delete_table(table: &'static str) -> io::Result<()> {
    let mut batch = Batch::new(table);
    batch.delete_table();
    batch.commit()
}

/// The sum of all counters in a chain.
pub(crate) fn count_packets(table: &str, chain: &str) -> io::Result<u64> {
    let mut sum = 0;
    dump(GET_RULE, INET, &[text(TABLE, table), text(RULE_CHAIN, chain)], |rule| {
        for (_, expression) in attributes(attribute(rule, RULE_EXPRESSIONS).unwrap_or_default()) {
            if attribute(expression, EXPRESSION_NAME) == Some(b"counter\0") {
                let data = attribute(expression, EXPRESSION_DATA).unwrap_or_default();
                sum += fixed(data, COUNTER_PACKETS).map_or(0, u64::from_be_bytes);
            }
        }
    })?;
    Ok(sum)
}

/// The number of rules in a table.
pub(crate) fn count_rules(table: &str) -> io::Result<usize> {
    let mut count = 0;
    dump(GET_RULE, INET, &[text(TABLE, table)], |_| count += 1)?;
    Ok(count)
}

/// The name of a table of any family that offloads connections.
pub(crate) fn find_offloading_table() -> Option<String> {
    let mut found = None;
    dump(GET_FLOWTABLE, [0; 4], &[], |message| {
        found = attribute(message, TABLE).map(<[u8]>::to_vec);
    })
    .ok()?;
    found.map(|name| String::from_utf8_lossy(&name).trim_end_matches('\0').to_owned())
}

/// The keys of a set, in no particular order.
pub(crate) fn read_set(table: &str, set: &str) -> io::Result<Vec<Vec<u8>>> {
    let mut keys = Vec::new();
    for_each_element(table, set, |key, _| keys.push(key.to_vec()))?;
    Ok(keys)
}

/// Passes each key of a set to `handle`, with the time until it expires.
pub(crate) fn for_each_element(
    table: &str,
    set: &str,
    mut handle: impl FnMut(&[u8], Duration),
) -> io::Result<()> {
    dump(GET_ELEMENT, INET, &[text(TABLE, table), text(SET_NAME, set)], |message| {
        for (_, element) in attributes(attribute(message, ELEMENTS).unwrap_or_default()) {
            let key = attribute(element, ELEMENT_KEY).and_then(|key| attribute(key, DATA_VALUE));
            let left = fixed(element, ELEMENT_EXPIRATION).map_or(0, u64::from_be_bytes);
            if let Some(key) = key {
                handle(key, Duration::from_millis(left));
            }
        }
    })
}

impl Batch {
    /// Starts with creating the table, unless it exists.
    pub(crate) fn new(table: &'static str) -> Self {
        let mut batch = Self { table, bytes: frame(BATCH_BEGIN, REQUEST, &SUBSYSTEM) };
        batch.push(NEW_TABLE, CREATE, &[]);
        batch
    }

    pub(crate) fn delete_table(&mut self) {
        self.push(DELETE_TABLE, 0, &[]);
    }

    /// Creates a chain, unless it exists.
    pub(crate) fn add_chain(&mut self, name: &str, hook: Option<Hook>) {
        let mut parts = vec![text(CHAIN_NAME, name)];
        if let Some(hook) = hook {
            let kind = if matches!(hook, Hook::SourceNat(_)) { "nat" } else { "filter" };
            let (hook, priority) = match hook {
                Hook::Input(priority) => (1, priority),
                Hook::Forward(priority) => (2, priority),
                Hook::Output(priority) => (3, priority),
                Hook::Postrouting(priority) | Hook::SourceNat(priority) => (4, priority),
            };
            let hook = [number(HOOK_NUMBER, hook), number(HOOK_PRIORITY, priority.cast_unsigned())];
            parts.extend([nested(CHAIN_HOOK, &hook), text(CHAIN_TYPE, kind)]);
        }
        self.push(NEW_CHAIN, CREATE, &parts);
    }

    /// Deletes the rules of all chains.
    pub(crate) fn flush_table(&mut self) {
        self.push(DELETE_RULE, 0, &[]);
    }

    pub(crate) fn replace_rules(&mut self, chain: &str, rules: &[Rule]) {
        self.push(DELETE_RULE, 0, &[text(RULE_CHAIN, chain)]);
        for rule in rules {
            let parts = [text(RULE_CHAIN, chain), encode(NESTED | RULE_EXPRESSIONS, rule.bytes())];
            self.push(NEW_RULE, CREATE | APPEND, &parts);
        }
    }

    /// Creates a set, unless it exists.
    pub(crate) fn add_set(&mut self, set: &Set) {
        // The kernel requires an id that is unique in the batch.
        let id = u32::try_from(self.bytes.len()).unwrap_or_default();
        let mut parts = vec![
            text(SET_NAME, set.name),
            number(SET_ID, id),
            number(SET_KEY_TYPE, set.key_type),
            number(SET_KEY_LENGTH, set.key_length),
        ];
        let dynamic = |flags, size| {
            [number(SET_FLAGS, flags), nested(SET_DESCRIPTION, &[number(SET_SIZE, size)])]
        };
        match set.writer {
            Writer::Agent => {}
            Writer::Rules(size) => parts.extend(dynamic(DYNAMIC, size)),
            Writer::Meter(size) => parts.extend(dynamic(DYNAMIC | EXPIRING, size)),
            Writer::Expiring(size, timeout) => {
                parts.extend(dynamic(DYNAMIC | EXPIRING, size));
                parts.push(encode(SET_TIMEOUT, &(timeout.as_secs() * 1000).to_be_bytes()));
                parts.push(number(SET_COLLECTION_INTERVAL, COLLECTION_MILLISECONDS));
            }
        }
        self.push(NEW_SET, CREATE, &parts);
    }

    pub(crate) fn flush_set(&mut self, set: &str) {
        self.push(DELETE_ELEMENT, 0, &[text(SET_NAME, set)]);
    }

    pub(crate) fn add_elements(&mut self, set: &str, keys: &[Vec<u8>]) {
        self.push_elements(NEW_ELEMENT, CREATE, set, keys);
    }

    /// Deletes those of the keys that are in the set.
    pub(crate) fn delete_elements(&mut self, set: &str, keys: &[Vec<u8>]) {
        // Deleting a missing element would fail the batch.
        self.add_elements(set, keys);
        self.push_elements(DELETE_ELEMENT, 0, set, keys);
    }

    /// Returns when the changes are in force.
    pub(crate) fn commit(mut self) -> io::Result<()> {
        self.bytes.extend(frame(BATCH_END, REQUEST, &SUBSYSTEM));
        let netlink = Netlink::open(SockProtocol::NetlinkNetFilter)?;
        // In a user namespace this fails, and the default size is enough for a thousand tuples.
        let _ = setsockopt(&netlink.socket, sockopt::SndBufForce, &(self.bytes.len() + 4096));
        netlink.socket.send(&self.bytes)?;
        netlink.peek_error()
    }

    fn push_elements(&mut self, kind: u16, flags: u16, set: &str, keys: &[Vec<u8>]) {
        for keys in keys.chunks(MAX_ELEMENTS) {
            let element = |key: &Vec<u8>| nested(LIST_ITEM, &[value(ELEMENT_KEY, key)]);
            let elements: Vec<_> = keys.iter().map(element).collect();
            self.push(kind, flags, &[text(SET_NAME, set), nested(ELEMENTS, &elements)]);
        }
    }

    fn push(&mut self, kind: u16, flags: u16, parts: &[Vec<u8>]) {
        let payload = [&INET[..], &text(TABLE, self.table), &parts.concat()].concat();
        self.bytes.extend(frame(kind, REQUEST | flags, &payload));
    }
}

/// Passes the attributes of each message to `handle`.
fn dump(
    kind: u16,
    family: [u8; 4],
    filter: &[Vec<u8>],
    mut handle: impl FnMut(&[u8]),
) -> io::Result<()> {
    let request = [&family[..], &filter.concat()].concat();
    let mut dump = Netlink::start_dump(SockProtocol::NetlinkNetFilter, kind, &request)?;
    while dump.continue_dump(|message| handle(message.payload.get(4..).unwrap_or_default()))?
        != Progress::Done
    {}
    Ok(())
}

fn text(kind: u16, text: &str) -> Vec<u8> {
    encode(kind, &[text.as_bytes(), &[0]].concat())
}

fn number(kind: u16, number: u32) -> Vec<u8> {
    encode(kind, &number.to_be_bytes())
}

fn nested(kind: u16, parts: &[Vec<u8>]) -> Vec<u8> {
    encode(NESTED | kind, &parts.concat())
}

/// Bytes that are compared with those of a register.
fn value(kind: u16, bytes: &[u8]) -> Vec<u8> {
    nested(kind, &[encode(DATA_VALUE, bytes)])
}
