//! A translation follows the objects that it refers to, and readers are told so.

use netenf_learn::Timestamp;
use netenf_objects::object::Kind;
use netenf_objects::{EngineFeed, Object, ObjectNames};
use netenf_policy::Engine;
use rstest::rstest;

use super::*;

fn parse(text: &str) -> Object {
    parse_objects("test", text).0.remove(0)
}

fn to_service() -> String {
    cilium::policy(
        "web",
        "egress: [{toServices: [{k8sService: {serviceName: new, namespace: shop}}]}]",
    )
}

fn service(name: &str) -> String {
    object("v1", "Service", name, "spec: {selector: {app: db}}")
}

#[rstest]
#[case::its_service(to_service(), service("shop/new"))]
#[case::its_tier(
    calico::policy("a", "tier: t"),
    object("projectcalico.org/v3", "Tier", "t", "spec: {}")
)]
#[case::another_plugin(to_service(), daemon_set("calico-node"))]
#[case::a_policy(service("shop/new"), to_service())]
#[case::one_of_istio(
    service("shop/new"),
    object("security.istio.io/v1", "AuthorizationPolicy", "shop/a", "spec: {}")
)]
fn adding_and_deleting_an_object_changes_the_policies(
    #[case] first: String,
    #[case] added: String,
) {
    let mut changing = index(std::slice::from_ref(&first));
    let (before, revision) = (changing.policies_with([]), changing.revision());
    changing.apply(parse(&added));
    assert_eq!(changing.policy_changes(revision, [], []), None);
    assert_ne!(changing.policies_with([]), before);
    assert_eq!(changing.policies_with([]), index(&[first, added.clone()]).policies_with([]));
    changing.delete(&parse(&added), Timestamp(0));
    assert_eq!(changing.policies_with([]), before);
}

#[rstest]
#[case::another_service(service("shop/other"))]
#[case::the_same_policy(to_service())]
fn other_objects_change_nothing(#[case] added: String) {
    let mut changing = index(&[to_service()]);
    assert_eq!(changing.policies_with([]).len(), 1);
    let revision = changing.revision();
    changing.apply(parse(&added));
    assert_eq!(changing.revision(), revision);
}

#[rstest]
#[case::cilium("cilium", to_service())]
#[case::calico("calico-node", calico::policy("a", "order: 1, ingress: [{action: Allow}]"))]
#[case::istio(
    "ztunnel",
    object("security.istio.io/v1", "AuthorizationPolicy", "shop/a", "spec: {}")
)]
fn the_enforcer_of_nodes_keeps_to_kubernetes(#[case] plugin: &str, #[case] policy: String) {
    let (mut feed, mut engine) = (EngineFeed::new("here"), Engine::default());
    let objects = [daemon_set(plugin), policy, network_policy("{}")];
    for text in &objects {
        feed.apply(parse(text), &mut engine);
    }
    feed.finish(&mut engine);
    assert!(engine.cluster().policies.values().eq(index(&objects[2..]).policies()));
    assert_eq!(index(&objects).plugin_policies().len(), 1);
}

#[rstest]
#[case::settings(
    cilium::policy("api", "ingress: [{}]"),
    "ConfigMap",
    "kube-system/cilium-config",
    "data: {enable-policy: never}"
)]
#[case::accounts(
    calico::policy("a", "serviceAccountSelector: has(strict)"),
    "ServiceAccount",
    "shop/api",
    "secrets: []"
)]
fn a_new_list_removes_the_objects_that_it_lacks(
    #[case] policy: String,
    #[case] kind: &str,
    #[case] name: &str,
    #[case] rest: &str,
) {
    let mut changing = index(&[policy, object("v1", kind, name, rest)]);
    let verdict = |index: &Index| answer(index, PolicyScope::InForce, "web", "api:80").verdict;
    assert_eq!(verdict(&changing), Verdict::Allowed);
    changing.remove_unlisted(&Kind::Other(kind.into()), &ObjectNames::default(), Timestamp(0));
    assert_ne!(verdict(&changing), Verdict::Allowed);
}
