use netenf_proto::netenf::v1::Observation;
use rstest::rstest;

use super::{Event, SeenFlows};

fn flow(second: i64) -> Event {
    let mut flow = Observation::default();
    flow.time.get_or_insert_default().seconds = second;
    Event::Observation(flow)
}

#[rstest]
#[case::overlap(&[1, 2], &[2, 3], &[3], false)]
#[case::gap(&[1, 2], &[5], &[5], true)]
#[case::equal_flows(&[1, 1], &[1, 1, 1], &[1], false)]
#[case::late_flow(&[1, 3], &[3, 2], &[2], false)]
#[case::longer_history(&[5], &[4, 5, 6], &[6], false)]
fn a_reconnection_delivers_only_new_flows(
    #[case] before: &[i64],
    #[case] after: &[i64],
    #[case] expected: &[i64],
    #[case] has_gap: bool,
) {
    let mut seen = SeenFlows::default();
    assert!(before.iter().all(|second| seen.add(&flow(*second))));
    seen.reconnect();
    let new: Vec<i64> = after.iter().copied().filter(|second| seen.add(&flow(*second))).collect();
    assert_eq!((new.as_slice(), seen.may_have_gap()), (expected, has_gap));
}
