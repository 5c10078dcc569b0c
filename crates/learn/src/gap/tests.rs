use super::*;

fn report(nodes: &mut NodeReports, state: NodeState, second: i64) {
    let message = (state != NodeState::Connected).then(|| "the stream ended".into());
    let time = Some(Timestamp::from_seconds(second));
    let status = NodeStatus { state, nodes: vec!["n1".into()], message, version: None, time };
    nodes.update(&status).unwrap();
}

/// Reason, start and end.
type GapSummary = (String, Option<i64>, Option<i64>);

fn gaps(nodes: &NodeReports) -> Vec<GapSummary> {
    let seconds = |time: Option<Timestamp>| time.map(|time| time.0 / 1_000_000_000);
    let gaps = nodes.gaps(&NodeNames::default()).into_iter();
    gaps.map(|gap| (gap.reason, seconds(gap.since), seconds(gap.until))).collect()
}

#[test]
fn a_node_that_reports_again_has_no_gap() {
    let mut nodes = NodeReports::default();
    report(&mut nodes, NodeState::Connected, 10);
    report(&mut nodes, NodeState::Unavailable, 20);
    assert_eq!(gaps(&nodes), [("NodeUnavailable: the stream ended".to_owned(), Some(20), None)]);
    assert!(nodes.reporting(&NodeNames::default()).is_empty());
    report(&mut nodes, NodeState::Connected, 30);
    assert_eq!(gaps(&nodes), []);
    let since = Some(Timestamp::from_seconds(30));
    assert_eq!(&*nodes.reporting(&NodeNames::default()), [("n1".into(), since)]);
    assert!(nodes.reporting(&["n2"].into_iter().collect()).is_empty(), "n1 is not included");
}

#[test]
fn older_states_are_ignored() {
    let mut nodes = NodeReports::default();
    report(&mut nodes, NodeState::Connected, 30);
    report(&mut nodes, NodeState::Unavailable, 20);
    assert_eq!(gaps(&nodes), []);
}

#[test]
fn counts_a_limited_number_of_origins_for_each_node() {
    let mut nodes = NodeReports::default();
    let lost = |node: &str, origin: String| LostEvents {
        count: 1,
        origin: origin.into(),
        node: Some(node.into()),
        time: None,
    };
    for number in 0..1_000 {
        nodes.add_loss(&lost("n1", format!("reason {number}"))).unwrap();
    }
    nodes.add_loss(&lost("n2", "ring buffer".into())).unwrap();
    let gaps = nodes.gaps(&NodeNames::default());
    assert_eq!(gaps.len(), MAX_ORIGINS + 2, "16 of n1, all others of n1, and one of n2");
    let others = gaps.iter().find(|gap| gap.reason == "LostEvents (other reasons)").unwrap();
    assert_eq!(others.lost, Some(1_000 - 16));
    assert_eq!(gaps.iter().filter_map(|gap| gap.lost).sum::<u64>(), 1_001);
}

#[test]
fn the_interruptions_of_a_node_are_one_gap_of_the_workloads_on_it() {
    let mut nodes = NodeReports::default();
    for seconds in [[30, 40], [10, 20]] {
        let [since, until] = seconds.map(Timestamp::from_seconds);
        nodes.add_interruption(&Interruption { node: Some("n1".into()), since, until }).unwrap();
    }
    assert_eq!(gaps(&nodes), [(INTERRUPTED.to_owned(), Some(10), Some(40))]);
    assert_eq!(nodes.gaps(&["n2"].into_iter().collect()), []);
}

proptest::proptest! {
    #![proptest_config(proptest::test_runner::Config {
        rng_seed: proptest::test_runner::RngSeed::Fixed(1),
        ..Default::default()
    })]

    #[test]
    fn gaps_cover_each_outage_and_below_the_limit_nothing_else(
        outages in proptest::collection::vec((0..200_i64, 1..9_i64), 0..2 * MAX_OUTAGES),
    ) {
        let mut nodes = NodeReports::default();
        for &(start, length) in &outages {
            let [since, until] = [start, start + length].map(Timestamp::from_seconds);
            nodes.add_interruption(&Interruption { node: None, since, until }).unwrap();
        }
        let gaps = gaps(&nodes);
        let listed: HashSet<i64> = gaps.iter().flat_map(|gap| gap.1.unwrap()..gap.2.unwrap()).collect();
        let missed: HashSet<i64> = outages.iter().flat_map(|&(start, length)| start..start + length).collect();
        assert!(gaps.len() <= MAX_OUTAGES && listed.is_superset(&missed));
        assert!(outages.len() > MAX_OUTAGES || listed == missed);
    }
}
