use std::net::SocketAddr;

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};

use super::*;
use crate::netlink::messages;

/// A new connection, written as `CLIENT CALLED [SERVER]`.
pub(crate) fn entry(protocol: u8, text: &str) -> Entry {
    let endpoint = |text: &str| text.parse::<SocketAddr>().map(|it| (it.ip(), it.port())).unwrap();
    let endpoints: Vec<_> = text.split(' ').map(endpoint).collect();
    Entry {
        key: Key { client: endpoints[0], called: endpoints[1], protocol, zone: 0 },
        server: *endpoints.last().unwrap(),
        is_answered: false,
        is_assured: false,
        tcp_state: (protocol == TCP).then_some(TcpState::Other),
        has_handshake: protocol == TCP,
        timeout: None,
    }
}

fn encode(kind: u16, value: &[u8]) -> Vec<u8> {
    let length = u16::try_from(value.len() + 4).unwrap();
    let mut bytes = [&length.to_ne_bytes()[..], &kind.to_ne_bytes(), value].concat();
    bytes.resize(bytes.len().next_multiple_of(4), 0);
    bytes
}

fn payload() -> Vec<u8> {
    let tuple = |kind, (source, from): ([u8; 4], u16), (destination, to): ([u8; 4], u16)| {
        let addresses = [encode(1, &source), encode(2, &destination)].concat();
        let ports =
            [encode(1, &[UDP]), encode(2, &from.to_be_bytes()), encode(3, &to.to_be_bytes())];
        let parts = [encode(1, &addresses), encode(2, &ports.concat()), encode(3, &[0, 7])];
        encode(kind | 0x8000, &parts.concat())
    };
    let original = tuple(ORIGINAL, ([10, 0, 0, 1], 40000), ([10, 96, 0, 10], 53));
    let reply = tuple(REPLY, ([10, 0, 0, 2], 5353), ([10, 0, 0, 254], 61000));
    [vec![2, 0, 0, 0], original, reply, encode(STATUS, &SEEN_REPLY.to_be_bytes())].concat()
}

#[test]
fn the_client_is_from_before_translation_and_the_server_from_after_it() {
    let mut expected = entry(UDP, "10.0.0.1:40000 10.96.0.10:53 10.0.0.2:5353");
    (expected.is_answered, expected.key.zone) = (true, 7);
    assert_eq!(Entry::parse(&payload()), Some(expected));
}

proptest! {
    #![proptest_config(Config { rng_seed: RngSeed::Fixed(1), ..Config::default() })]

    #[test]
    fn damaged_messages_end_without_a_panic(changes in vec((0..128_usize, any::<u8>()), 0..4), length in 0..160_usize) {
        let mut bytes = payload();
        for (position, byte) in changes {
            bytes[position] = byte;
        }
        bytes.truncate(length);
        prop_assert!(messages(&bytes).count() <= length / 16);
        prop_assert!(length > 100 || Entry::parse(&bytes).is_none());
    }
}
