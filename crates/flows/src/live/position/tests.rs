use rstest::rstest;

use super::*;

fn at(second: i64) -> Timestamp {
    Timestamp::from_seconds(second)
}

/// A position after flows, each with its node, its time and that of its arrival.
fn after(start: Start, flows: &[(&str, i64, i64)]) -> Position {
    let mut position = Position::new(start);
    for &(node, time, arrival) in flows {
        position.advance(Some(&node.into()), at(time), at(arrival));
    }
    position
}

#[rstest]
#[case::first_start(Start::Oldest, &[], 0)]
#[case::new_leader(Start::Resume(at(500)), &[], 490)]
#[case::lease_in_the_future(Start::Resume(at(9000)), &[], 1000)]
#[case::reconnection(Start::Oldest, &[("a", 100, 100), ("a", 500, 500)], 490)]
#[case::not_before_the_start(Start::At(at(498)), &[("a", 500, 500)], 498)]
#[case::clock_behind(Start::Oldest, &[("a", 200, 500), ("b", 500, 500)], 190)]
#[case::clock_set_back(Start::Oldest, &[("a", 500, 500), ("a", 200, 501)], 190)]
#[case::removed_node(Start::Oldest, &[("a", 200, 200), ("b", 500, 500)], 490)]
fn a_stream_continues_before_the_slowest_node(
    #[case] start: Start,
    #[case] flows: &[(&str, i64, i64)],
    #[case] expected: i64,
) {
    assert_eq!(after(start, flows).open(at(1000)), at(expected));
}

#[rstest]
#[case::first_start(Start::Oldest, &[], 900, None)]
#[case::overlap(Start::Oldest, &[("a", 500, 500)], 500, None)]
#[case::buffer_overwritten(Start::Oldest, &[("a", 500, 500)], 900, Some((500, 900)))]
#[case::server_restarted(Start::Oldest, &[("a", 500, 500)], 1005, Some((500, 1000)))]
#[case::new_leader_with_overlap(Start::Resume(at(500)), &[], 495, None)]
#[case::new_leader_too_late(Start::Resume(at(500)), &[], 900, Some((500, 900)))]
#[case::new_node(Start::Resume(at(500)), &[("b", 500, 510)], 900, None)]
fn a_stream_without_overlap_is_one_interruption(
    #[case] start: Start,
    #[case] flows: &[(&str, i64, i64)],
    #[case] first: i64,
    #[case] expected: Option<(i64, i64)>,
) {
    let (mut position, node) = (after(start, flows), Some("a".into()));
    position.open(at(1000));
    let missed = [first, first + 1].map(|time| position.advance(node.as_ref(), at(time), at(1010)));
    let expected =
        expected.map(|(since, until)| Interruption { node, since: at(since), until: at(until) });
    assert_eq!(missed, [expected, None]);
}
