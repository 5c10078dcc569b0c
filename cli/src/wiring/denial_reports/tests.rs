use rstest::rstest;

use super::DenialReports;

#[rstest]
#[case::folder(None, None, DenialReports::Expected)]
#[case::cilium(Some("cilium"), Some(false), DenialReports::Expected)]
#[case::nodes_enforce(Some("node"), Some(true), DenialReports::Expected)]
#[case::nodes_observe(Some("node"), Some(false), DenialReports::Never)]
#[case::agent_not_asked(Some("node"), None, DenialReports::Unknown)]
fn only_observing_node_agents_never_report(
    #[case] provider: Option<&str>,
    #[case] nodes_enforce: Option<bool>,
    #[case] expected: DenialReports,
) {
    assert_eq!(DenialReports::of(provider, || nodes_enforce), expected);
}
