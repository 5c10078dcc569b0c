use rstest::rstest;

use super::*;

#[rstest]
#[case::clock_ahead(Some(-5), None)]
#[case::recent(Some(300), None)]
#[case::silent(Some(360), Some("the source has sent no flow for 6m"))]
#[case::never(None, Some("the source has sent no flow"))]
fn a_silent_source_fails(#[case] seconds: Option<i64>, #[case] expected: Option<&str>) {
    let check = silence(&LiveSource { silence: seconds, unlisted_nodes: None });
    assert_eq!(
        check.map(|check| (check.result, check.message)),
        expected.map(|message| (CheckResult::Fail, message.to_owned()))
    );
}
