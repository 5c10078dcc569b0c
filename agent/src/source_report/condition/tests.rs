use rstest::rstest;

use super::*;

#[rstest]
#[case::recent(State::Streaming, Some(700), [("Streaming", 0), ("RecentFlows", 1000)])]
#[case::old(State::Streaming, Some(699), [("Streaming", 0), ("NoFlows", 0)])]
#[case::none(State::Streaming, None, [("Streaming", 0), ("NoFlows", 0)])]
#[case::stopped(State::Idle, Some(1000), [("Stopped", 1000), ("NotReady", 0)])]
fn a_condition_has_its_reason_and_the_time_of_its_last_change(
    #[case] state: State,
    #[case] last_flow: Option<i64>,
    #[case] expected: [(&str, i64); 2],
) {
    let at = Timestamp::from_seconds;
    let before = conditions(&State::Streaming, None, &[], &[], at(0));
    let after = conditions(&state, last_flow.map(at), &[], &before, at(1000));
    let after = after.iter().map(|it| (&*it.reason, it.last_transition_time.0.as_second()));
    assert_eq!(after.collect::<Vec<_>>(), expected);
}

#[rstest]
#[case::all("kube-router", &[true, true], "OnAllNodes")]
#[case::unknown_plugin("", &[true], "OnAllNodes")]
#[case::some("calico", &[true, false], "OnSomeNodes")]
#[case::setting_is_off("k3s", &[false, false], "OnNoNode")]
#[case::ebpf("aws-vpc-cni", &[true], "OnNoNode")]
#[case::open_vswitch("antrea", &[true], "OnNoNode")]
#[case::starting("calico", &[], "NoAgents")]
fn drops_are_visible_where_netfilter_is_used_and_watched(
    #[case] plugin: &str,
    #[case] nodes: &[bool],
    #[case] reason: &str,
) {
    let nodes: Vec<_> = nodes.iter().map(|sees| ("node".into(), *sees)).collect();
    assert_eq!(drops_visible(Plugin::named(plugin), &nodes).2, reason);
}
