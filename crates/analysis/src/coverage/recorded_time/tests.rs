use proptest::prelude::*;
use rstest::rstest;

use super::*;

const HOUR: i64 = 3_600;

#[rstest]
#[case::nothing(&[], None, 0)]
#[case::one_flow(&[(0, 0)], Some(0), 0)]
#[case::one_recording(&[(0, 25 * HOUR)], Some(25 * HOUR), 0)]
#[case::ten_minutes_on_two_days(&[(0, 600), (24 * HOUR, 24 * HOUR + 600)], Some(1_200), 24 * HOUR - 600)]
#[case::the_later_one_first(&[(24 * HOUR, 24 * HOUR + 600), (0, 600)], Some(1_200), 24 * HOUR - 600)]
#[case::rotated_files(&[(0, HOUR), (HOUR + 30, 2 * HOUR)], Some(2 * HOUR), 0)]
#[case::rotated_in_a_quiet_hour(&[(0, HOUR), (2 * HOUR, 3 * HOUR)], Some(3 * HOUR), 0)]
#[case::a_longer_pause(&[(0, HOUR), (2 * HOUR + 1, 3 * HOUR)], Some(2 * HOUR - 1), HOUR + 1)]
#[case::the_time_between_is_learned_last(&[(0, HOUR), (5 * HOUR, 6 * HOUR), (HOUR, 5 * HOUR)], Some(6 * HOUR), 0)]
#[case::learned_twice(&[(0, HOUR), (0, HOUR)], Some(HOUR), 0)]
#[case::turned(&[(HOUR, 0)], None, 0)]
fn counts_recorded_time_only(
    #[case] periods: &[(i64, i64)],
    #[case] window: Option<i64>,
    #[case] pauses: i64,
) {
    let recorded: RecordedTime = periods.iter().copied().collect();
    assert_eq!((recorded.window(), recorded.pauses()), (window, pauses));
}

#[test]
fn counts_recorded_time_after_a_point() {
    let recorded: RecordedTime = [(0, 600), (24 * HOUR, 24 * HOUR + 600)].into_iter().collect();
    let since =
        [-5, 0, 100, 600, HOUR, 24 * HOUR + 100, 48 * HOUR].map(|time| recorded.since(time));
    assert_eq!(since, [1_200, 1_200, 1_100, 600, 600, 500, 0]);
}

#[test]
fn many_periods_never_make_the_window_longer() {
    let mut recorded: RecordedTime =
        (1..=2_000).map(|day| (day * 86_400, day * 86_400 + 60)).collect();
    recorded.add_period((0, 7_200));
    assert_eq!(recorded.periods().len(), MAX_PERIODS);
    assert_eq!(recorded.window(), Some(7_200 + 999 * 60));
    let all: RecordedTime = [(i64::MIN, i64::MIN), (i64::MAX, i64::MAX)].into_iter().collect();
    assert_eq!((all.window(), all.pauses()), (Some(0), i64::MAX));
}

proptest! {
    /// Recordings are the flows of the shuffled list, cut into parts at any place.
    #[test]
    fn depends_neither_on_the_order_nor_on_the_split_of_recordings(
        (flows, shuffled) in prop::collection::vec(0..200 * HOUR, 1..60)
            .prop_flat_map(|flows| (Just(flows.clone()), Just(flows).prop_shuffle())),
        cuts in prop::collection::vec(any::<prop::sample::Index>(), 0..6),
    ) {
        let mut whole = RecordedTime::default();
        for time in &flows {
            whole.add_flow(*time);
        }
        let mut cuts: Vec<usize> = cuts.iter().map(|cut| cut.index(flows.len())).collect();
        cuts.extend([0, flows.len()]);
        cuts.sort_unstable();
        let mut parts = RecordedTime::default();
        for cut in cuts.windows(2) {
            let mut part = RecordedTime::default();
            shuffled[cut[0]..cut[1]].iter().for_each(|time| part.add_flow(*time));
            part.periods().iter().for_each(|period| parts.add_period(*period));
        }
        prop_assert_eq!(&parts, &whole);

        // The same without merging: the sum of all pauses that are short.
        let mut sorted = flows;
        sorted.sort_unstable();
        let pauses = sorted.windows(2).map(|pair| pair[1] - pair[0]);
        prop_assert_eq!(whole.window(), Some(pauses.filter(|pause| *pause <= MAX_PAUSE).sum()));
    }
}
