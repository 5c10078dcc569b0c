use netenf_api::{Backend, GROUP};
use rstest::rstest;

use super::*;
use crate::sample::{self, now};

/// A policy from its mode and an annotation, such as `protect revert-after=10m`.
fn policy(text: &str) -> WorkloadNetworkPolicy {
    let (mode, annotation) = text.split_once(' ').unwrap_or((text, ""));
    let mut policy = sample::policy(Backend::Kubernetes, mode.parse().unwrap());
    policy.metadata.annotations = annotation
        .split_once('=')
        .map(|(name, value)| [(format!("{GROUP}/{name}"), value.to_owned())].into());
    policy
}

#[rstest]
#[case::no_limit("protect", None, 0)]
#[case::new("protect revert-after=10m", Some("protect revert-at=2026-09-02T10:10:00Z"), 0)]
#[case::a_day("protect revert-after=1d", Some("protect revert-at=2026-09-03T10:00:00Z"), 0)]
#[case::fraction("protect revert-after=1.5h", Some("protect revert-at=2026-09-02T11:30:00Z"), 0)]
#[case::negative_duration("protect revert-after=-5m", Some("monitor"), 1)]
#[case::running("protect revert-at=2026-09-02T10:00:01Z", None, 0)]
#[case::passed("protect revert-at=2026-09-02T10:00:00Z", Some("monitor"), 1)]
#[case::invalid_duration("protect revert-after=soon", Some("monitor"), 1)]
#[case::endless_duration("protect revert-after=999999999999h", Some("monitor"), 1)]
#[case::invalid_time("protect revert-at=noon", Some("monitor"), 1)]
#[case::before_the_promotion("monitor revert-after=10m", None, 0)]
#[case::demoted("monitor revert-at=2026-09-02T10:10:00Z", Some("monitor"), 0)]
fn protect_mode_ends_at_its_deadline(
    #[case] stored: &str,
    #[case] written: Option<&str>,
    #[case] event_count: usize,
) {
    let steps = reconcile_revert(&policy(stored), &now()).into_iter();
    let (events, writes): (Vec<_>, Vec<_>) = steps.partition(|it| matches!(it, Step::Event(_)));
    let write = |text| Step::Replace(ManagedObject::CustomResource(policy(text).into()));
    assert_eq!((writes, events.len()), (Vec::from_iter(written.map(write)), event_count));
}
