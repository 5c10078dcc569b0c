use netenf_learn::INTERRUPTED;
use rstest::rstest;
use serde_json::{Value, json};

use super::*;

fn at(hour: u8) -> String {
    format!("1970-01-01T{hour:02}:00:00Z")
}

fn down(since: u8, until: u8) -> Value {
    json!({"reason": INTERRUPTED, "since": at(since), "until": at(until)})
}

#[rstest]
#[case::no_gap(json!([]), 20)]
#[case::source_down(json!([down(4, 10)]), 14)]
#[case::twice(json!([down(4, 6), down(18, 20)]), 16)]
#[case::before_learning(json!([down(0, 5)]), 17)]
#[case::one_node(json!([{"reason": INTERRUPTED, "node": "n1", "since": at(4), "until": at(10)}]), 20)]
fn the_window_leaves_out_times_without_flows(#[case] gaps: Value, #[case] hours: i64) {
    let rule = json!({"peer": {}, "protocol": "TCP", "provenance": "observed", "firstSeen": at(2)});
    let object = json!({
        "kind": "WorkloadNetworkPolicy", "metadata": {}, "spec": {"backend": "kubernetes"},
        "status": {"learnedSince": at(0), "gaps": gaps, "rules": [rule]},
    });
    let recorded = recorded(&serde_json::from_value(object).unwrap(), 22 * 3_600);
    assert_eq!(recorded.window(), Some(hours * 3_600));
}
