use super::*;

fn failure(time: i64) -> NodeStatus {
    let (nodes, time) = (vec!["a".into()], Some(Timestamp(time)));
    NodeStatus { state: NodeState::Error, nodes, message: None, version: None, time }
}

fn outage(since: i64, until: i64) -> Recovery {
    let status = NodeStatus { state: NodeState::Connected, ..failure(until) };
    (
        status,
        Interruption { node: Some("a".into()), since: Timestamp(since), until: Timestamp(until) },
    )
}

#[test]
fn only_the_first_flow_after_a_failure_ends_it() {
    let mut nodes = NodeRecovery::default();
    assert_eq!(nodes.add_status(&failure(10)), None);
    assert_eq!(nodes.add_flow("default/b", Timestamp(11)), None);
    let states = [9, 11, 12].map(|time| nodes.add_flow("default/a", Timestamp(time)));
    assert_eq!(states, [None, Some(outage(10, 11)), None]);
}

#[test]
fn a_failure_that_is_reported_late_has_already_ended() {
    let mut nodes = NodeRecovery::default();
    assert_eq!(nodes.add_flow("default/a", Timestamp(15)), None);
    assert_eq!(nodes.add_status(&failure(10)), Some(outage(10, 15)));
}
