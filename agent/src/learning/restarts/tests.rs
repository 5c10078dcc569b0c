use super::*;

#[test]
fn a_restart_is_one_interruption_from_the_last_sign_of_life() {
    let (mut restarts, node, at) = (Restarts::default(), Arc::from("n1"), Timestamp::from_seconds);
    let polls = [(Some(0), 100), (Some(0), 200), (None, 300), (Some(380), 400), (Some(380), 500)];
    let found = polls.map(|(start, now)| {
        restarts.update(start.map(|start| (&node, at(start))).into_iter(), at(now))
    });
    assert_eq!(found.concat(), [Interruption { node: Some(node), since: at(185), until: at(380) }]);
}
