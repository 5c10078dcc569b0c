//! A translation follows the objects that it refers to, and readers are told so.

use netenf_learn::Timestamp;
use netenf_objects::{EngineFeed, Object};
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

#[test]
fn the_enforcer_of_nodes_keeps_to_kubernetes() {
    let (mut feed, mut engine) = (EngineFeed::default(), Engine::default());
    let objects = [daemon_set("cilium"), to_service(), network_policy("{}")];
    for text in &objects {
        feed.apply(parse(text), &mut engine);
    }
    feed.finish(&mut engine);
    assert!(engine.cluster().policies.values().eq(index(&objects).policies()));
}
