use netenf_objects::object::parse_objects;
use rstest::rstest;

use super::*;

/// The ignored policies and the messages about them.
#[rstest]
#[case::several_of_one_kind(
    "{apiVersion: network.openshift.io/v1, kind: EgressNetworkPolicy, metadata: {name: default, namespace: a}}
---
{apiVersion: network.openshift.io/v1, kind: EgressNetworkPolicy, metadata: {name: default, namespace: b}}",
    &["EgressNetworkPolicy a/default", "EgressNetworkPolicy b/default"],
    "EgressNetworkPolicy a/default, b/default: ignored: policies of network.openshift.io/v1 are not supported"
)]
#[case::misspelled(
    "{apiVersion: networking.k8s.io/v1, kind: NetworkPolciy, metadata: {name: a}}",
    &["NetworkPolciy a (unreadable)"],
    "NetworkPolciy a: ignored: networking.k8s.io/v1 has no such kind; did you mean NetworkPolicy?"
)]
#[case::a_namespace_without_labels(
    "{apiVersion: v1, kind: Namespace, metadata: {name: a, labels: {team: y}}}",
    &["Namespace a (unreadable)"],
    "state.yaml, line 1: Namespace/a cannot be read and was left out: metadata.labels.team is true and not a text: put it in quotes"
)]
#[case::in_capitals(
    "{apiVersion: networking.k8s.io/v1, kind: NETWORKPOLICY, metadata: {name: a}}",
    &["NETWORKPOLICY a (unreadable)"],
    "NETWORKPOLICY a: ignored: networking.k8s.io/v1 has no such kind; did you mean NetworkPolicy?"
)]
#[case::misspelled_for_cilium(
    "{apiVersion: cilium.io/v2, kind: CiliumNetworkPolcy, metadata: {name: a}}",
    &["CiliumNetworkPolcy a (unreadable)"],
    "CiliumNetworkPolcy a: ignored: cilium.io/v2 has no such kind; did you mean CiliumNetworkPolicy?"
)]
#[case::another_kind_of_cilium(
    "{apiVersion: cilium.io/v2, kind: CiliumEgressNATPolicy, metadata: {name: a}}",
    &[],
    ""
)]
#[case::an_unknown_version_of_istio(
    "{apiVersion: security.istio.io/v9, kind: AuthorizationPolicy, metadata: {name: a}}",
    &["AuthorizationPolicy a (unreadable)"],
    "state.yaml, line 1: AuthorizationPolicy/a cannot be read and was left out: this kind is not supported in security.istio.io/v9"
)]
#[case::a_copy_by_a_network_plugin(
    "{apiVersion: controlplane.antrea.io/v1beta2, kind: NetworkPolicy, metadata: {name: a}}",
    &[],
    ""
)]
fn names_each_policy_that_is_not_evaluated(
    #[case] text: &str,
    #[case] expected: &[&str],
    #[case] message: &str,
) {
    let (objects, mut diagnostics) = parse_objects("state.yaml", text);
    let ignored = find_ignored(&objects, &[], &mut diagnostics);
    let unreadable = |one: &IgnoredPolicy| if one.is_unreadable { " (unreadable)" } else { "" };
    let ignored: Vec<String> =
        ignored.iter().map(|one| format!("{}{}", one.object, unreadable(one))).collect();
    let messages: Vec<String> =
        diagnostics.iter().map(|one| format!("{}: {}", one.location, one.message)).collect();
    assert_eq!(
        (ignored, messages.join("\n")),
        (expected.iter().map(ToString::to_string).collect(), message.to_owned())
    );
}

#[test]
fn names_ignored_policies_before_other_problems() {
    let text = "{metadata: {name: no-kind}}\n---\n{apiVersion: kuma.io/v1alpha1, kind: TrafficPermission, metadata: {name: a}}";
    let (objects, mut diagnostics) = parse_objects("state.yaml", text);
    find_ignored(&objects, &[], &mut diagnostics);
    let locations: Vec<&str> = diagnostics.iter().map(|one| &*one.location).collect();
    assert_eq!(locations, ["TrafficPermission a", "state.yaml, line 1"]);
}
