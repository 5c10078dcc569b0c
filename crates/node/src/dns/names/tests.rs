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
    let names = Names::new("cluster.local");
    for name in asked.split(' ') {
        names.add(CLIENT.into(), &answer(name), day(0));
    }
    assert_eq!(names.renew(CLIENT.into(), ADDRESS.into(), day(0)).join(" "), expected);
    assert_eq!(names.renew([10, 0, 0, 2].into(), ADDRESS.into(), day(0)).len(), 0);
}

fn day(number: u64) -> SystemTime {
    SystemTime::UNIX_EPOCH + Duration::from_hours(24 * number)
}

fn looked_up() -> Names {
    let names = Names::new("cluster.local");
    names.add(CLIENT.into(), &answer("a.test"), day(0));
    names
}

fn is_named(names: &Names, now: SystemTime) -> bool {
    names.renew(CLIENT.into(), ADDRESS.into(), now).concat() == "a.test"
}

#[test]
fn a_name_stays_until_its_address_is_unused_for_a_week() {
    let names = looked_up();
    assert_eq!([6, 12, 19].map(|number| is_named(&names, day(number))), [true, true, false]);
}

#[test]
fn a_crawler_takes_no_names_from_an_idle_client() {
    let (names, mut message) = (looked_up(), answer("b.test"));
    for address in 0..10_000_u32 {
        *message.last_chunk_mut().unwrap() = address.to_be_bytes();
        names.add([10, 0, 0, 2].into(), &message, day(1));
    }
    assert!((5_000..=MAX_PAIRS).contains(&names.lock().len()));
    assert!(is_named(&names, day(2)));
}

#[rstest]
fn a_captured_answer_counts_only_while_none_is_queued(#[values(true, false)] is_queued: bool) {
    let names = Names::new("cluster.local");
    names.set_queued(is_queued);
    names.add_captured(CLIENT.into(), &answer("a.test"), day(0));
    assert_eq!(is_named(&names, day(0)), !is_queued);
}

#[test]
fn the_names_of_an_ended_pod_last_only_for_its_reports() {
    let names = looked_up();
    names.release(CLIENT.into(), day(1));
    assert_eq!([day(1), day(1) + GRACE].map(|now| is_named(&names, now)), [true, false]);
}

#[rstest]
#[case::whole("a.test", "a.test", 0, true)]
#[case::cut_off("st\n", "", 1, false)]
#[case::other_version("names 1", "names 2", 2, false)]
#[case::control_byte("a.test", "a\x1b.test", 1, false)]
#[case::huge_time("604800", "18446744073709551615", 1, false)]
#[case::expired("604800", "5", 0, false)]
#[case::one_bad_line("1\n", "1\n\0\0\n", 1, true)]
fn saved_names_are_restored_and_damaged_ones_are_counted(
    #[case] from: &str,
    #[case] to: &str,
    #[case] damaged: usize,
    #[case] is_restored: bool,
) {
    let (text, names) = (looked_up().to_text(), Names::new("cluster.local"));
    assert_eq!(text, "netenf-names 1\n10.0.0.1 203.0.113.7 604800 a.test\n");
    assert_eq!(names.restore(&text.replace(from, to), day(1)), damaged);
    assert_eq!(is_named(&names, day(1)), is_restored);
}

#[rstest]
#[case("netenf-names 1", None)]
#[case("netenf-names 2", Some(2))]
#[case("damaged", None)]
fn a_newer_header_is_not_taken_for_damage(#[case] line: &str, #[case] expected: Option<u32>) {
    assert_eq!(Names::newer_version(line), expected);
}

proptest! {
    #![proptest_config(Config { cases: 2_000, rng_seed: RngSeed::Fixed(1), ..Config::default() })]

    #[test]
    fn a_damaged_answer_gives_a_printable_name_or_none(
        changes in proptest::collection::vec((0..64_usize, any::<u8>()), 0..4),
        length in 0..100_usize,
    ) {
        let (names, mut message) = (Names::new("cluster.local"), answer("api.example.com"));
        for (position, byte) in changes {
            message[position] = byte;
        }
        message.truncate(length);
        names.add(CLIENT.into(), &message, day(0));
        let found = names.renew(CLIENT.into(), ADDRESS.into(), day(0)).concat();
        prop_assert!(found.bytes().all(|byte| byte.is_ascii_graphic()));
    }
}
