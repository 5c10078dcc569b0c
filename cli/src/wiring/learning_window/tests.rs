use netenf_api::WorkloadNetworkPolicyProposal;
use serde_json::json;

use super::*;

fn at(minute: u8) -> String {
    format!("2026-09-01T10:{minute:02}:00Z")
}

fn proposal(first: u8, last: u8) -> Resource {
    let item = json!({
        "id": "u1", "peer": {}, "protocol": "TCP", "reason": "External",
        "firstSeen": at(first), "lastSeen": at(last)
    });
    let status = json!({"learnedSince": at(0), "uncovered": [item]});
    let object = json!({"metadata": {}, "spec": {"backend": "kubernetes"}, "status": status});
    serde_json::from_value::<WorkloadNetworkPolicyProposal>(object).unwrap().into()
}

#[test]
fn the_window_stays_when_the_first_or_the_last_object_is_deleted() {
    let all = [proposal(0, 5), proposal(3, 13), proposal(20, 22)];
    let line = |objects: &[Resource]| {
        LearningWindow::observed(objects.iter(), at(22).parse().ok()).line(None)
    };
    for objects in [&all[..], &all[1..], &all[..2], &all[1..2]] {
        assert_eq!(line(objects), format!("window      22m ({} to {})", at(0), at(22)));
    }
    assert_eq!(line(&[]), "window      none: no connection was learned");
}
