use std::collections::BTreeMap;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;
use crate::object::parse_objects;

/// An object of one of five kinds, whose content depends on `version`.
fn object(kind: usize, name: usize, version: usize) -> Object {
    let metadata = format!("name: n{name}, labels: {{v: v{version}}}");
    let selector = format!("{{matchLabels: {{v: v{version}}}}}");
    let phase = ["Running", "Pending", "Succeeded"][version];
    let text = match kind {
        0 => format!("kind: Namespace, apiVersion: v1, metadata: {{{metadata}}}"),
        1 => format!(
            "kind: Node, apiVersion: v1, metadata: {{name: n{name}}}, spec: {{podCIDR: 10.{name}.{version}.0/24}}"
        ),
        2 => format!(
            "kind: Pod, apiVersion: v1, metadata: {{namespace: n0, {metadata}}}, \
             status: {{phase: {phase}, podIP: 10.0.0.{version}}}"
        ),
        3 => format!(
            "kind: NetworkPolicy, apiVersion: networking.k8s.io/v1, \
             metadata: {{namespace: n0, {metadata}}}, spec: {{podSelector: {selector}}}"
        ),
        _ => format!(
            "kind: AdminNetworkPolicy, apiVersion: policy.networking.k8s.io/v1alpha1, \
             metadata: {{{metadata}}}, spec: {{priority: 1, subject: {{namespaces: {selector}}}}}"
        ),
    };
    parse_objects("test", &format!("{{{text}}}")).0.remove(0)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn changes_that_were_applied_equal_a_rebuild(
        changes in prop::collection::vec((0..6, 0..5_usize, 0..3_usize, 0..3_usize), 1..30),
    ) {
        let (mut feed, mut engine) = (EngineFeed::new("here"), Engine::default());
        let (mut versions, mut before) = (BTreeMap::new(), None);
        for (operation, kind, name, version) in changes {
            let changed = object(kind, name, version);
            match operation {
                0 => {
                    feed.remove(&changed.kind(), &EngineFeed::key(&changed), &mut engine);
                    versions.remove(&(kind, name));
                }
                1 => {
                    let (mut listed, (namespace, text)) = (ObjectNames::default(), changed.key());
                    listed.insert(namespace, text);
                    feed.remove_unlisted(&changed.kind(), &listed, &mut engine);
                    versions.retain(|key: &(usize, usize), _| key.0 != kind || key.1 == name);
                }
                _ => {
                    feed.apply(changed, &mut engine);
                    versions.insert((kind, name), version);
                }
            }
            let has_changed = feed.finish(&mut engine).is_some();
            let objects = versions.iter().map(|((kind, name), version)| object(*kind, *name, *version));
            let (fed, rebuilt) = (engine.cluster(), Index::of(objects).cluster());
            prop_assert_eq!(&fed.namespaces, &rebuilt.namespaces);
            prop_assert_eq!(&fed.nodes, &rebuilt.nodes);
            prop_assert_eq!(&fed.pods, &rebuilt.pods);
            prop_assert_eq!(&fed.policies, &rebuilt.policies);
            let earlier = before.replace(versions.clone()).unwrap_or_default();
            prop_assert_eq!(has_changed, earlier != versions);
        }
    }
}

#[test]
fn more_changes_than_the_index_keeps_are_all_applied() {
    let (mut feed, mut engine) = (EngineFeed::new("here"), Engine::default());
    feed.apply(object(4, 0, 0), &mut engine);
    feed.finish(&mut engine);
    feed.remove(&object(4, 0, 0).kind(), &EngineFeed::key(&object(4, 0, 0)), &mut engine);
    for name in 0..1100 {
        feed.apply(object(3, name, 0), &mut engine);
    }
    assert_eq!(feed.finish(&mut engine), Some(ModelChange::Policies));
    assert_eq!(engine.cluster().policies, feed.index().cluster().policies);
}
