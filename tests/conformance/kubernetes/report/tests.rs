use rstest::rstest;

use super::*;

/// Specs from the reports of several runs, without unused fields and most of their logs.
const REPORT: &str = include_str!("excerpt.json");

fn spec(index: usize) -> Spec {
    parse(REPORT).unwrap().remove(index)
}

fn error(cause: &str) -> Outcome {
    Outcome::Error(cause.to_owned())
}

#[test]
fn only_a_wrong_connection_is_a_failure() {
    let expected = [
        Outcome::Passed,
        Outcome::Failed,
        error("unable to initialize resources: after 10 tries, 1 HTTP servers are not ready"),
        error("A suite timeout occurred"),
    ];
    assert_eq!(parse(REPORT).unwrap().iter().map(Spec::outcome).collect::<Vec<_>>(), expected);
}

#[rstest]
#[case::refused("REFUSED", Outcome::Failed)]
#[case::no_output("", error("cannot run a probe in its pod"))]
fn a_probe_that_did_not_start_is_an_error(#[case] stderr: &str, #[case] expected: Outcome) {
    let log = spec(2).log.replace("REFUSED", stderr);
    assert_eq!(Spec { log, ..spec(1) }.outcome(), expected);
}

#[rstest]
#[case::with_protocol(0, "should enforce policy based on Ports (SCTP)")]
#[case::without_protocol(3, "should support a 'default-deny-all' policy")]
fn a_name_has_no_labels(#[case] index: usize, #[case] expected: &str) {
    assert_eq!(spec(index).name(), expected);
}

#[rstest]
#[case::connects_by_sctp(0, true)]
#[case::only_names_sctp_in_a_policy(2, false)]
fn the_label_decides_whether_a_spec_needs_sctp(#[case] index: usize, #[case] expected: bool) {
    assert_eq!(spec(index).needs_sctp(), expected);
}
