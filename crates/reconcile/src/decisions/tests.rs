use netenf_api::{Backend, Mode};
use rstest::rstest;

use super::*;
use crate::sample;

const ACKNOWLEDGED: &str = r#"{"acknowledgedViolations": [{
    "reason": "known", "acknowledgedAt": "2026-09-02T10:00:00Z",
    "violation": {
        "id": "v1", "direction": "Ingress", "source": {}, "dest": {}, "protocol": "TCP", "action": "monitor",
        "reason": "NoRule", "firstSeen": "2026-09-02T09:00:00Z", "lastSeen": "2026-09-02T09:00:00Z"
    }
}]}"#;

fn annotated(annotation: Option<&str>) -> Resource {
    let mut policy = sample::policy(Backend::Kubernetes, Mode::Monitor);
    let decisions: serde_json::Value = ACKNOWLEDGED.parse().unwrap();
    let violation = decisions["acknowledgedViolations"][0]["violation"].clone();
    policy
        .status
        .get_or_insert_default()
        .violations
        .push(serde_json::from_value(violation).unwrap());
    let mut policy = Resource::from(policy);
    policy.set_annotation(DECISIONS_ANNOTATION, annotation.map(str::to_owned));
    policy
}

fn names(steps: &[Step]) -> String {
    let name = |step: &Step| match step {
        Step::ReplaceStatus(_) => "status",
        Step::ExportAcknowledgements(_) => "export",
        Step::Replace(ManagedObject::CustomResource(object)) => {
            object.annotation(DECISIONS_ANNOTATION).map_or("remove", |_| "keep")
        }
        Step::Event(_) => "event",
        Step::Create(_) | Step::Replace(_) | Step::Delete(_) => "other",
    };
    steps.iter().map(name).collect::<Vec<_>>().join(" ")
}

#[rstest]
#[case::none(None, None, "")]
#[case::stored(Some(ACKNOWLEDGED), None, "status export remove")]
#[case::other_refusal(Some(ACKNOWLEDGED), Some("exceeded quota"), "status export remove")]
#[case::refused(Some(ACKNOWLEDGED), Some("status.revision: Invalid value"), "remove event")]
#[case::removal(Some(r#"{"removed": ["v1"]}"#), None, "status event remove")]
#[case::unreadable(Some("yes"), None, "remove event")]
fn the_annotation_is_removed_last(
    #[case] annotation: Option<&str>,
    #[case] refusal: Option<&str>,
    #[case] expected: &str,
) {
    assert_eq!(names(&reconcile_decisions(&annotated(annotation), refusal)), expected);
}

#[test]
fn an_acknowledgement_is_not_exported_again_after_an_interruption() {
    let mut policy = annotated(Some(ACKNOWLEDGED));
    Decisions::take(&mut policy.clone()).unwrap().unwrap().apply(&mut policy);
    assert_eq!(names(&reconcile_decisions(&policy, None)), "status remove");
}
