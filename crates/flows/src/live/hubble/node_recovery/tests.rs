use super::*;

fn failure(time: i64) -> NodeStatus {
    NodeStatus { state: NodeState::Error, ..connected(vec!["a".into()], Timestamp(time)) }
}

#[test]
fn only_the_first_flow_after_a_failure_ends_it() {
    let mut nodes = NodeRecovery::default();
    assert_eq!(nodes.add_status(&failure(10)), None);
    assert_eq!(nodes.add_flow("default/b", Timestamp(11)), None);
    let states = [9, 11, 12].map(|time| nodes.add_flow("default/a", Timestamp(time)));
    assert_eq!(states, [None, Some(connected(vec!["a".into()], Timestamp(11))), None]);
}

#[test]
fn a_failure_that_is_reported_late_has_already_ended() {
    let mut nodes = NodeRecovery::default();
    assert_eq!(nodes.add_flow("default/a", Timestamp(15)), None);
    assert_eq!(nodes.add_status(&failure(10)), Some(connected(vec!["a".into()], Timestamp(15))));
}
