use rstest::rstest;

use super::*;

#[rstest]
#[case::clock_ahead(Some(-5), None)]
#[case::recent(Some(300), None)]
#[case::silent(Some(360), Some("the source has sent no flow for 6m"))]
#[case::never(None, Some("the source has sent no flow"))]
fn a_silent_source_fails(#[case] seconds: Option<i64>, #[case] expected: Option<&str>) {
    let check = silence(&LiveSource { silence: seconds, ..LiveSource::default() });
    assert_eq!(
        check.map(|check| (check.result, check.message)),
        expected.map(|message| (CheckResult::Fail, message.to_owned()))
    );
}

#[rstest]
#[case::recent(300, None)]
#[case::old(301, Some(CheckResult::Fail))]
fn failed_connections_do_not_show_that_the_source_works(
    #[case] age: i64,
    #[case] expected: Option<CheckResult>,
) {
    let source =
        LiveSource { silence: Some(0), without_success: Some(age), ..LiveSource::default() };
    assert_eq!(silence(&source).map(|check| check.result), expected);
}
