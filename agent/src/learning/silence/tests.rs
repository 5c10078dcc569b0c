use rstest::rstest;

use super::*;

#[rstest]
#[case::steady(&[1000, 1300, 1600], &[])]
#[case::silent(&[1000, 1301, 1302], &[(1000, 1301)])]
#[case::late_flow(&[1000, 100, 1001], &[])]
#[case::history(&[100, 900], &[])]
#[case::silent_from_the_start(&[1400], &[(1000, 1400)])]
fn a_long_silence_is_an_interruption(#[case] seconds: &[i64], #[case] expected: &[(i64, i64)]) {
    let (mut silence, time) =
        (Silence::new(Timestamp::from_seconds(1000)), Timestamp::from_seconds);
    let found: Vec<_> = seconds.iter().filter_map(|second| silence.end(time(*second))).collect();
    let expected = expected.iter().map(|&(since, until)| Interruption {
        node: None,
        since: time(since),
        until: time(until),
    });
    assert_eq!(found, expected.collect::<Vec<_>>());
}
