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
#[case::starts("trial=10m", "revert-at trial trial-started")]
#[case::runs(
    "trial=10m trial-started=x revert-at=2027-01-01T00:00:00Z",
    "revert-at trial trial-started"
)]
#[case::confirmed_by_a_commit("trial-started=x revert-at=2027-01-01T00:00:00Z", "")]
#[case::confirmed_in_the_cluster("trial=10m trial-started=x", "trial trial-started")]
#[case::passes(
    "trial=10m trial-started=x revert-at=2026-01-01T00:00:00Z",
    "reverted suspended trial"
)]
#[case::invalid("trial=soon", "reverted suspended trial")]
#[case::suspended("trial=10m suspended=x", "suspended trial")]
fn the_trial_of_a_manifest_changes_nothing_that_the_manifest_has(
    #[case] before: &str,
    #[case] after: &str,
) {
    let mut object = Resource::from(policy("protect"));
    for (name, value) in before.split(' ').filter_map(|pair| pair.split_once('=')) {
        object.set_annotation(&format!("{GROUP}/{name}"), Some(value.to_owned()));
    }
    if let Some(Step::Replace(ManagedObject::CustomResource(written))) =
        reconcile_revert(object.as_policy().unwrap(), &now(), || now().0, |_| false).first()
    {
        object = written.clone();
    }
    let names: Vec<_> = object
        .metadata()
        .annotations
        .iter()
        .flatten()
        .map(|(name, _)| &name[GROUP.len() + 1..])
        .collect();
    assert_eq!((&*names.join(" "), object.mode()), (after, Some(Mode::Protect)));
    assert_eq!(reconcile_revert(object.as_policy().unwrap(), &now(), || now().0, |_| false), []);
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
    let steps = reconcile_revert(&policy(stored), &now(), || now().0, |_| false).into_iter();
    let (events, writes): (Vec<_>, Vec<_>) = steps.partition(|it| matches!(it, Step::Event(_)));
    let write = |text| {
        let mut policy = Resource::from(policy(text));
        if let [Step::Event(event)] = &events[..] {
            note_revert(&mut policy, &now(), &event.message);
        }
        Step::Replace(ManagedObject::CustomResource(policy))
    };
    assert_eq!((writes, events.len()), (Vec::from_iter(written.map(write)), event_count));
}

#[rstest]
#[case::in_the_trial("protect revert-at=2026-09-02T11:00:00Z", "Unknown", "09:30", true)]
#[case::in_an_earlier_trial("protect revert-at=2026-09-02T11:00:00Z", "Unknown", "08:30", false)]
#[case::without_a_rule("protect revert-at=2026-09-02T11:00:00Z", "NoRule", "09:30", false)]
#[case::without_a_trial("protect", "Unknown", "09:30", false)]
fn only_an_unexpected_denial_ends_a_trial(
    #[case] stored: &str,
    #[case] reason: &str,
    #[case] seen: &str,
    #[case] is_reverted: bool,
) {
    let (mut policy, seen) = (policy(stored), format!("2026-09-02T{seen}:00Z"));
    let status = serde_json::json!({
        "conditions": [{"type": "Enforced", "status": "True", "reason": "Protecting", "message": "",
            "observedGeneration": 2, "lastTransitionTime": "2026-09-02T09:00:00Z"}],
        "violations": [{"id": "v1", "direction": "Ingress", "source": {}, "dest": {}, "protocol": "TCP",
            "action": "protect", "reason": reason, "firstSeen": seen, "lastSeen": seen}],
    });
    policy.status = serde_json::from_value(status).unwrap();
    let expected: &[&str] = if is_reverted { &["replace policy", "Warning Reverted"] } else { &[] };
    assert_eq!(
        sample::described(&reconcile_revert(&policy, &now(), || now().0, |_| false)),
        expected
    );
}

#[rstest]
#[case::promoted("web", "Monitoring", "09:00:00", "10:00:30")]
#[case::resumed("web", "Suspended", "09:00:00", "10:00:30")]
#[case::just_written("web", "Protecting", "09:59:50", "10:00:20")]
#[case::pruned("web", "Protecting", "09:00:00", "10:00:00")]
#[case::the_boundary_itself("namespace-boundary-ingress", "Monitoring", "09:00:00", "10:00:00")]
fn inside_a_boundary_blocking_begins_after_the_overlap(
    #[case] name: &str,
    #[case] reason: &str,
    #[case] since: &str,
    #[case] expected: &str,
) {
    let mut policy = policy("protect");
    policy.metadata.name = Some(name.to_owned());
    let status = serde_json::json!({"conditions": [{
        "type": "Enforced", "status": "True", "reason": reason, "message": "",
        "lastTransitionTime": format!("2026-09-02T{since}Z"),
    }]});
    policy.status = serde_json::from_value(status).unwrap();

    assert_eq!(end_of_overlap(&policy, &now()).to_string(), format!("2026-09-02T{expected}Z"));
}
