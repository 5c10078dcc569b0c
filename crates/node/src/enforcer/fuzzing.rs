//! The parsers of packets, for the fuzzer.

use std::net::IpAddr;

use super::answers;
use super::header::Header;
use crate::dns::Messages;

/// Reads packets as the queues do, and each also as a DNS message.
pub fn parse<'a>(resolvers: Vec<IpAddr>, packets: impl Iterator<Item = &'a [u8]>) {
    let mut messages = Messages::new(resolvers);
    for packet in packets {
        let _ = Header::parse(packet).map(Header::tuple);
        messages.add(packet, |_, message| drop(answers::parse(message)));
        drop(answers::parse(packet));
    }
}
