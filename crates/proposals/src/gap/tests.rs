use netenf_learn::Timestamp;
use serde_json::json;

use super::*;
use crate::fixture::learned;

fn time(second: i64) -> serde_json::Value {
    json!(netenf_objects::time::api_time(Timestamp::from_seconds(second)))
}

fn silent(node: &str, since: i64, until: Option<i64>) -> Gap {
    let mut gap = json!({"node": node, "reason": "NodeUnavailable", "since": time(since)});
    if let Some(until) = until {
        gap["until"] = time(until);
    }
    serde_json::from_value(gap).unwrap()
}

fn lost(node: &str, count: i64) -> Gap {
    let reason = "LostEvents (ring buffer)";
    let gap = json!({"node": node, "reason": reason, "lost": count, "until": time(9)});
    serde_json::from_value(gap).unwrap()
}

fn reporting(node: &str, since: i64) -> Proposal {
    let since = Some(Timestamp::from_seconds(since));
    Proposal { reporting: [(node.into(), since)].into(), ..learned("db:5432") }
}

#[test]
fn ends_a_gap_when_the_node_reports_again() {
    let known = vec![silent("n1", 10, None), silent("n2", 10, None), lost("n1", 3)];
    let gaps = update(known, &reporting("n1", 30));
    let expected = [lost("n1", 3), silent("n1", 10, Some(30)), silent("n2", 10, None)];
    assert_eq!(gaps, expected);
    assert_eq!(update(gaps, &reporting("n1", 99)), expected, "the end does not change");
}

#[test]
fn continues_a_gap_if_the_node_stops_reporting_again() {
    let gaps = merge(vec![silent("n1", 10, Some(20))], vec![silent("n1", 30, None)]);
    assert_eq!(gaps, [silent("n1", 10, None)]);
    let gaps = merge(gaps, vec![silent("n1", 30, Some(40))]);
    assert_eq!(gaps, [silent("n1", 10, Some(40))]);
}

#[test]
fn merges_gaps_over_the_limit_into_one() {
    let node = |number: usize| format!("n{number:03}");
    let known = (0..MAX_LISTED).map(|number| lost(&node(number), 1)).collect();
    let ongoing = silent("z", 10, None);
    let fresh: Vec<Gap> =
        (0..500).map(|number| lost(&node(number), 2)).chain([ongoing.clone()]).collect();
    let gaps = merge(known, fresh.clone());
    assert_eq!(gaps.len(), MAX_LISTED + 1);
    assert_eq!(gaps[MAX_LISTED - 1], ongoing, "an ongoing gap is preferred");
    assert_eq!(gaps[0], lost("n000", 2), "a known gap stays");
    let unlisted = &gaps[MAX_LISTED];
    assert_eq!((unlisted.node.as_deref(), &*unlisted.reason), (None, UNLISTED));
    assert_eq!(unlisted.lost, Some(2 * (500 - 19)));
    assert_eq!(merge(gaps.clone(), fresh), gaps, "merging the same again changes nothing");
}

#[test]
fn shortens_a_list_that_is_over_the_limit() {
    let known = (0..300).map(|number| silent(&format!("n{number:03}"), 10, None)).collect();
    let gaps = merge(known, Vec::new());
    assert_eq!(gaps.len(), MAX_LISTED + 1);
    assert_eq!(merge(gaps.clone(), Vec::new()), gaps);
}

#[test]
fn outages_stay_separate_beside_any_number_of_nodes() {
    let source = |since, until| Gap {
        node: None,
        reason: INTERRUPTED.to_owned(),
        ..silent("", since, Some(until))
    };
    let nodes = (0..2 * MAX_LISTED).map(|number| silent(&format!("n{number}"), 0, Some(99)));
    let fresh = vec![source(70, 80), source(15, 30)];
    let gaps = merge(nodes.chain([source(10, 20)]).collect(), fresh.clone());
    assert_eq!(gaps.iter().filter_map(outage).collect::<Vec<_>>(), [(10, 30), (70, 80)]);
    assert_eq!(merge(gaps.clone(), fresh), gaps);
}
