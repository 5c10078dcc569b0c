use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};
use rstest::rstest;

use super::*;

const CLIENT: [u8; 4] = [10, 0, 0, 1];
const ADDRESS: [u8; 4] = [203, 0, 113, 7];

/// An answer with an alias and its address.
fn answer(name: &str) -> Vec<u8> {
    let mut message = vec![0, 1, 0x81, 0x80, 0, 1, 0, 2, 0, 0, 0, 0];
    for label in name.split('.') {
        message.push(label.len().try_into().unwrap());
        message.extend(label.bytes());
    }
    message.extend(b"\0\0\x01\0\x01");
    message.extend(b"\xc0\x0c\0\x05\0\x01\0\0\0\x1e\0\x05\x03cdn\0");
    message.extend(b"\x03cdn\0\0\x01\0\x01\0\0\0\x1e\0\x04");
    message.extend(ADDRESS);
    message
}

#[rstest]
#[case::asked_name("API.example.com", "api.example.com")]
#[case::latest("e d c b c a", "a b c d")]
#[case::service("db.shop.svc.cluster.local", "")]
#[case::control_bytes("a\x1b[2J.example.com", "")]
fn keeps_the_names_that_a_client_asked_for(#[case] asked: &str, #[case] expected: &str) {
    let mut names = Names::new("cluster.local");
    for name in asked.split(' ') {
        names.add(CLIENT.into(), &answer(name));
    }
    assert_eq!(names.get(CLIENT.into(), ADDRESS.into()).join(" "), expected);
    assert_eq!(names.get([10, 0, 0, 2].into(), ADDRESS.into()).len(), 0);
}

proptest! {
    #![proptest_config(Config { cases: 2_000, rng_seed: RngSeed::Fixed(1), ..Config::default() })]

    #[test]
    fn a_damaged_answer_gives_a_printable_name_or_none(
        changes in proptest::collection::vec((0..64_usize, any::<u8>()), 0..4),
        length in 0..100_usize,
    ) {
        let (mut names, mut message) = (Names::new("cluster.local"), answer("api.example.com"));
        for (position, byte) in changes {
            message[position] = byte;
        }
        message.truncate(length);
        names.add(CLIENT.into(), &message);
        let found = names.get(CLIENT.into(), ADDRESS.into()).concat();
        prop_assert!(found.bytes().all(|byte| byte.is_ascii_graphic()));
    }
}
