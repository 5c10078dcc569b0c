use rstest::rstest;

use super::*;

#[rstest]
#[case::passed(Some(Outcome::Passed), &[])]
#[case::failed(Some(Outcome::Failed), &[])]
#[case::error(Some(Outcome::Error("timeout".into())), &["none: e2e: ports: timeout"])]
#[case::all_skipped(Some(Outcome::Skipped("no SCTP".into())), &["none: e2e: no test ran"])]
#[case::empty(None, &["none: e2e: no test ran"])]
fn only_missing_results_are_errors(#[case] outcome: Option<Outcome>, #[case] expected: &[&str]) {
    let results = outcome.into_iter().map(|outcome| ("ports".to_owned(), outcome)).collect();
    assert_eq!(
        errors("e2e", &[Column { enforcer: "none", cluster_version: String::new(), results }]),
        expected
    );
}
