use etherparse::PacketBuilder;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};

use super::*;

const RESOLVER: [u8; 4] = [10, 96, 0, 10];

fn segment(source: [u8; 4], sequence: u32, payload: &[u8]) -> Vec<u8> {
    let mut packet = Vec::new();
    let builder = PacketBuilder::ipv4(source, [10, 0, 0, 1], 64).tcp(PORT, 40000, sequence, 1);
    builder.write(&mut packet, payload).unwrap();
    packet
}

fn messages(packets: impl IntoIterator<Item = Vec<u8>>) -> Vec<Vec<u8>> {
    let (mut messages, mut found) = (Messages::new(vec![RESOLVER.into()]), Vec::new());
    for packet in packets {
        messages.add(&packet, |_, message| found.push(message.to_vec()));
    }
    found
}

#[test]
fn only_resolvers_answer() {
    let packets = [segment([10, 0, 0, 2], 0, b"\0\x01a"), segment(RESOLVER, 0, b"\0\x01b")];
    assert_eq!(messages(packets), [b"b"]);
}

proptest! {
    #![proptest_config(Config { rng_seed: RngSeed::Fixed(1), ..Config::default() })]

    #[test]
    fn segments_of_any_size_give_each_message_once(size in 1..16_u8, copies in 1..3_usize, start in u32::MAX - 16..) {
        let packets = b"\0\x03one\0\x05three".chunks(size.into()).zip(0..).flat_map(|(part, index)| {
            vec![segment(RESOLVER, start.wrapping_add(index * u32::from(size)), part); copies]
        });
        prop_assert_eq!(messages(packets), [&b"one"[..], b"three"]);
    }
}
