use proptest::prelude::*;

use super::*;

/// Delivers a report of the node n1: the number of missing reports before it, `None` for a
/// duplicate.
fn deliver(sequences: &mut ReportSequences, run: &str, sequence: u64) -> Option<u64> {
    match sequences.accept("n1", run, sequence) {
        Acceptance::Duplicate => None,
        Acceptance::New { missing, .. } => Some(missing),
    }
}

#[test]
fn delivers_a_report_once() {
    let mut sequences = ReportSequences::default();
    let all = [1, 2, 2, 1, 3].map(|sequence| deliver(&mut sequences, "a", sequence));
    assert_eq!(all, [Some(0), Some(0), None, None, Some(0)]);
}

#[test]
fn counts_missing_reports() {
    let mut sequences = ReportSequences::default();
    let all = [1, 5, 3].map(|sequence| deliver(&mut sequences, "a", sequence));
    assert_eq!(all, [Some(0), Some(3), None]);
}

/// Another replica acknowledged the reports before it.
#[test]
fn an_unknown_run_may_begin_with_any_sequence_number() {
    assert_eq!(deliver(&mut ReportSequences::default(), "a", 700), Some(0));
    assert_eq!(deliver(&mut ReportSequences::default(), "a", u64::MAX), Some(0));
}

/// A late report from before the restart of an agent does not reset the new run.
#[test]
fn tracks_several_runs_of_a_node() {
    let mut sequences = ReportSequences::default();
    let reports = [("a", 1), ("b", 1), ("a", 2), ("b", 1), ("b", 2)];
    let all = reports.map(|(run, sequence)| deliver(&mut sequences, run, sequence));
    assert_eq!(all, [Some(0), Some(0), Some(0), None, Some(0)]);
}

#[test]
fn every_stream_of_a_run_sees_its_confirmed_reports() {
    let mut sequences = ReportSequences::default();
    let (one, other) = (sequences.subscribe("n1", "a"), sequences.subscribe("n1", "b"));
    let Acceptance::New { receipt, .. } = sequences.accept("n1", "a", 3) else {
        panic!("it is not a duplicate")
    };
    assert_eq!(*one.borrow(), 0);
    receipt.confirm();
    assert_eq!((*one.borrow(), *other.borrow()), (3, 0));
    assert_eq!(*sequences.subscribe("n1", "a").borrow(), 3, "a later stream sees it too");
}

#[test]
fn tracks_a_bounded_number_of_nodes_and_runs() {
    let mut sequences = ReportSequences::default();
    for number in 0..MAX_NODES + 10 {
        sequences.subscribe(&format!("n{number}"), "a");
    }
    for number in 0..100 {
        sequences.subscribe("last", &format!("run {number}"));
    }
    assert_eq!(sequences.nodes.len(), MAX_NODES);
    assert_eq!(sequences.nodes["last"].runs.len(), MAX_RUNS);
    assert!(!sequences.nodes.contains_key("n0"), "the node that was silent longest is forgotten");
}

proptest! {
    /// In any order and with any repetition, a report is delivered at most once, in order, and all
    /// others count as missing.
    #[test]
    fn every_report_is_delivered_once_or_counted_as_missing(numbers in prop::collection::vec(1_u64..30, 1..60)) {
        let mut sequences = ReportSequences::default();
        let (mut delivered, mut missing) = (Vec::new(), 0);
        for number in &numbers {
            if let Some(before) = deliver(&mut sequences, "a", *number) {
                delivered.push(*number);
                missing += before;
            }
        }
        prop_assert!(delivered.is_sorted_by(|one, next| one < next), "{delivered:?}");
        let (first, last) = (delivered[0], delivered[delivered.len() - 1]);
        prop_assert_eq!(missing + u64::try_from(delivered.len()).unwrap(), last - first + 1);
        prop_assert_eq!(last, *numbers.iter().max().unwrap().max(&first));
    }
}

#[test]
fn the_time_between_two_runs_is_an_interruption() {
    let mut sequences = ReportSequences::default();
    let reports = [("a", 1, [0, 5]), ("a", 2, [10, 15]), ("b", 1, [30, 30]), ("c", 1, [30, 30])];
    let gaps = reports.map(|(run, sequence, window)| {
        deliver(&mut sequences, run, sequence);
        sequences
            .add_window("n1", sequence, window.map(Timestamp))
            .map(|it| (it.since.0, it.until.0))
    });
    assert_eq!(gaps, [None, None, Some((15, 30)), None]);
}
