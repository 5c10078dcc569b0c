use rstest::rstest;

use super::*;
use crate::recorded_traffic::{RecordedTraffic, Tables};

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

/// The policy has been in force since 10:00.
#[rstest]
#[case::recent("2026-09-02T11:00:00Z", false, true)]
#[case::a_day_ago("2026-09-01T12:00:00Z", false, false)]
#[case::earlier_today("2026-09-02T09:00:00Z", false, true)]
#[case::before_the_trial("2026-09-02T09:00:00Z", true, false)]
#[case::during_the_trial("2026-09-02T11:00:00Z", true, true)]
fn an_unreadable_record_fails_for_a_day(
    #[case] time: &str,
    #[case] is_on_trial: bool,
    #[case] fails: bool,
) {
    let policy = serde_json::json!({
        "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": "WorkloadNetworkPolicy",
        "metadata": {"name": "web", "namespace": "shop"},
        "spec": {"mode": "protect", "backend": "kubernetes", "kubernetes": {"podSelector": {}}},
        "status": {"conditions": [{
            "type": "Enforced", "status": "True", "reason": "Protecting", "message": "",
            "lastTransitionTime": "2026-09-02T10:00:00Z",
        }]},
    });
    let mut object =
        Resource::from(serde_json::from_value::<WorkloadNetworkPolicy>(policy).unwrap());
    netenf_proposals::lifecycle::set_time_limit(&mut object, is_on_trial.then_some(600));
    let status = serde_json::json!({"lastUnreadable": time, "lastFlow": "2026-09-02T12:00:00Z"});
    let mut traffic = RecordedTraffic::of_cluster(&[], &Tables::new(), Index::default(), None);
    traffic.set_source(
        &serde_json::from_value(status).unwrap(),
        "2026-09-02T12:00:00Z".parse().unwrap(),
    );

    let checks =
        find_blind_spots(&traffic.index, &object, &Coverage::default(), traffic.source.as_ref());

    let found: Vec<_> = checks.iter().map(|check| (check.name, check.result)).collect();
    let expected: &[_] = if fails { &[(CheckName::Source, CheckResult::Fail)] } else { &[] };
    assert_eq!(found, expected);
}
