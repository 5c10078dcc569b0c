use rstest::rstest;

use super::*;

/// The output of two tests without an enforcer, with repeated lines removed.
const OUTPUT: &str = include_str!("excerpt.txt");
const TEST: &str = "CNPAdminTierEgressNodePeers";

fn error(cause: &str) -> Outcome {
    Outcome::Error(cause.to_owned())
}

#[test]
fn each_test_has_one_outcome() {
    let skipped = ("CNPAdminTierEgressSCTP".into(), Outcome::Skipped("no SCTP".into()));
    let expected = Results::from([(TEST.into(), Outcome::Failed), skipped]);
    assert_eq!(parse(OUTPUT, Sctp::Missing).unwrap(), expected);
}

#[rstest]
#[case::passed("--- FAIL", "--- PASS", Outcome::Passed)]
#[case::second_probe("Condition never satisfied", "Should be true", Outcome::Failed)]
#[case::exec_error("Command was", "to execute command", error("cannot run a probe in its pod"))]
#[case::no_probe("FAILED Command was", "", error("cannot run a probe in its pod"))]
#[case::no_assertion("Error:", "", error("the test failed without an assertion"))]
#[case::cleanup_error(
    "Deleting node-and-cidr-as-peers-example ClusterNetworkPolicy",
    "\n\tError:\tReceived unexpected error:",
    error("Received unexpected error")
)]
fn only_a_wrong_connection_is_a_failure(
    #[case] from: &str,
    #[case] to: &str,
    #[case] expected: Outcome,
) {
    assert_eq!(parse(&OUTPUT.replace(from, to), Sctp::Missing).unwrap()[TEST], expected);
}

#[rstest]
#[case::missing(&["sctp"], Sctp::Missing, Outcome::Skipped(sctp::SKIP_REASON.into()))]
#[case::available(&["sctp"], Sctp::Available, Outcome::Failed)]
#[case::tcp_fails_too(&["tcp", "sctp"], Sctp::Missing, Outcome::Failed)]
fn sctp_probes_count_only_if_the_kernel_has_sctp(
    #[case] protocols: &[&str],
    #[case] sctp: Sctp,
    #[case] expected: Outcome,
) {
    let output: String = protocols.iter().map(|protocol| OUTPUT.replace("tcp", protocol)).collect();
    assert_eq!(parse(&output, sctp).unwrap()[TEST], expected);
}

#[test]
fn a_failed_setup_has_no_results() {
    let output = "=== RUN   TestConformance\n--- FAIL: TestConformance (300.00s)\nFAIL\n";
    assert_eq!(parse(output, Sctp::Missing).unwrap(), Results::new());
}

#[test]
fn output_without_a_summary_is_an_error() {
    let (start, _) = OUTPUT.split_once("--- FAIL").unwrap();
    let error = parse(start, Sctp::Missing).unwrap_err();
    assert_eq!(error.to_string(), "the suite crashed or timed out");
}
