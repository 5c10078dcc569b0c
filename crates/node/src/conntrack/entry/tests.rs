use std::net::SocketAddr;

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};

use super::*;
use crate::netlink::messages;

/// A new connection, written as `CLIENT CALLED [SERVER]`.
pub(crate) fn entry(protocol: u8, text: &str) -> ConntrackEntry {
    let endpoint = |text: &str| text.parse::<SocketAddr>().map(|it| (it.ip(), it.port())).unwrap();
    let endpoints: Vec<_> = text.split(' ').map(endpoint).collect();
    ConntrackEntry {
        key: Key { client: endpoints[0], called: endpoints[1], protocol, zone: 0 },
        server: *endpoints.last().unwrap(),
        is_masqueraded: false,
        is_answered: false,
        is_assured: false,
        tcp_state: (protocol == TCP).then_some(TcpState::Other),
        has_handshake: protocol == TCP,
        timeout: None,
    }
}

fn translated() -> ConntrackEntry {
    let mut entry = entry(UDP, "10.0.0.1:40000 10.96.0.10:53 10.0.0.2:5353");
    (entry.is_answered, entry.is_masqueraded, entry.key.zone) = (true, true, 7);
    entry
}

fn payload() -> Vec<u8> {
    let masqueraded = ([10, 0, 0, 254].into(), 61000);
    let reply = encode_tuple(REPLY, UDP, [translated().server, masqueraded]);
    [translated().key.to_request(), reply, encode(STATUS, &SEEN_REPLY.to_be_bytes())].concat()
}

#[test]
fn the_client_is_from_before_translation_and_the_server_from_after_it() {
    assert_eq!(ConntrackEntry::parse(&payload()), Some(translated()));
}

proptest! {
    #![proptest_config(Config { rng_seed: RngSeed::Fixed(1), ..Config::default() })]

    #[test]
    fn damaged_messages_end_without_a_panic(changes in vec((0..124_usize, any::<u8>()), 0..4), length in 0..160_usize) {
        let mut bytes = payload();
        for (position, byte) in changes {
            bytes[position] = byte;
        }
        bytes.truncate(length);
        prop_assert!(messages(&bytes).count() <= length / 16);
        prop_assert!(length > 100 || ConntrackEntry::parse(&bytes).is_none());
    }
}
