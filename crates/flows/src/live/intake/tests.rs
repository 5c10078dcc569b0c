use netenf_learn::{Event, FlowEndpoint, Provider};
use rstest::rstest;

use super::*;

#[test]
fn the_latest_records_are_recognized_in_constant_memory() {
    let (mut seen, (output, _)) = (SeenRecords::default(), Output::for_test());
    let end = 2 * REMEMBERED + 1;
    let capacity = |seen: &SeenRecords| seen.tables.iter().map(HashSet::capacity).sum::<usize>();
    assert!(seen.insert(0_usize, &output));
    let first_capacity = capacity(&seen);
    assert!((1..end).all(|record| seen.insert(record, &output)));
    assert_eq!(capacity(&seen), first_capacity);
    let are_new = [end - 1, end - REMEMBERED, 0].map(|record| seen.insert(record, &output));
    assert_eq!((are_new, output.counts.borrow().repeated), ([false, false, true], 2));
}

#[rstest]
#[case::past(Some(10), 10, 0)]
#[case::slightly_ahead(Some(105), 105, 0)]
#[case::future(Some(106), 100, 1)]
#[case::missing(None, 100, 0)]
fn a_time_in_the_future_becomes_now(
    #[case] time: Option<i64>,
    #[case] expected: i64,
    #[case] counted: u64,
) {
    let (output, _) = Output::for_test();
    let end =
        FlowEndpoint { identity: std::sync::Arc::default(), address: None, names: Vec::new() };
    let mut flow = Observation::new(Provider::Hubble, Event::Packet, end.clone(), end);
    flow.time = time.map(Timestamp::from_seconds);
    correct_time(&mut flow, Timestamp::from_seconds(100), &output);
    assert_eq!(flow.time, Some(Timestamp::from_seconds(expected)));
    assert_eq!(output.counts.borrow().future_times, counted);
}
