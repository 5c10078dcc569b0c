use rstest::rstest;

use super::*;
use crate::EngineFeed;
use crate::object::parse_objects;

const NODES: &str = "
{kind: Node, metadata: {name: here}, status: {addresses: [{type: InternalIP, address: 192.0.2.1}]}}
---
{kind: Node, metadata: {name: there}, spec: {podCIDR: 10.0.2.0/24}}
---
{kind: Node, metadata: {name: cloud}}";

/// A pod whose UID is its name.
fn pod(name: &str, node: &str, address: &str) -> String {
    format!(
        "{{kind: Pod, metadata: {{namespace: shop, name: {name}, uid: {name}}}, spec: {{nodeName: {node}, containers: []}}, status: {{podIP: '{address}'}}}}"
    )
}

#[rstest]
#[case::starting("here", "new", "10.0.1.9", "", Some("new"))]
#[case::second_address("here", "db", "169.254.172.2", "", Some("db"))]
#[case::other_node("there", "far", "10.0.2.9", "", Some("far"))]
#[case::other_node_without_a_range("cloud", "rented", "10.7.7.7", "", Some("rented"))]
#[case::outside_its_range("there", "far", "10.0.1.9", "", None)]
#[case::link_local_elsewhere("cloud", "rented", "169.254.172.2", "", None)]
#[case::pod_of_another_node("there", "new", "10.0.2.9", "", None)]
#[case::address_of_a_pod("here", "db", "10.0.1.4", "", Some("web"))]
#[case::address_of_a_node("here", "new", "192.0.2.1", "", None)]
#[case::two_claims("here", "db new", "10.0.1.9", "", None)]
#[case::listed_later("here", "db", "10.0.1.9", &pod("new", "here", "10.0.1.9"), Some("new"))]
#[case::confirmed("here", "new", "10.0.1.9", &pod("new", "here", "10.0.1.9"), Some("new"))]
#[case::replaced("here", "new", "10.0.1.9", &pod("new", "here", "").replace("uid: ", "uid: x"), None)]
fn a_seen_address_counts_unless_it_may_be_that_of_another(
    #[case] node: &str,
    #[case] claimants: &str,
    #[case] address: IpAddr,
    #[case] later: &str,
    #[case] expected: Option<&str>,
) {
    let (mut feed, mut engine) = (EngineFeed::new("here"), Engine::default());
    let objects = [
        NODES,
        &pod("db", "here", "10.0.1.3"),
        &pod("web", "here", "10.0.1.4"),
        &pod("new", "here", ""),
        &pod("far", "there", ""),
        &pod("rented", "cloud", ""),
    ];
    feed.set_seen_addresses(
        node,
        claimants.split(' ').map(|uid| (uid.to_owned(), vec![address])).collect(),
    );
    for text in [&objects.join("\n---\n"), later] {
        for object in parse_objects("test", text).0 {
            feed.apply(object, &mut engine);
        }
        feed.finish(&mut engine);
    }
    assert_eq!(engine.publish().pod_at(address).map(|pod| &*pod.key.1), expected);
    assert_eq!(feed.finish(&mut engine), None);
}

#[test]
fn a_running_pod_gets_neither_the_second_address_of_another_nor_that_of_the_next() {
    let (mut feed, mut engine) = (EngineFeed::new("there"), Engine::default());
    let objects = [NODES, &pod("db", "there", "10.0.2.3"), &pod("web", "there", "10.0.2.4")];
    for object in parse_objects("test", &objects.join("\n---\n")).0 {
        feed.apply(object, &mut engine);
    }
    let [second, next]: [IpAddr; 2] =
        ["169.254.172.2", "10.0.2.5"].map(|text| text.parse().unwrap());
    for claimed in [Vec::new(), vec![second, next]] {
        feed.set_seen_addresses(
            "there",
            [("db".into(), vec![second]), ("web".into(), claimed)].into(),
        );
        feed.finish(&mut engine);
    }
    let snapshot = engine.publish();
    assert_eq!(
        [second, next].map(|address| snapshot.pod_at(address).map(|pod| &*pod.key.1)),
        [Some("db"), None]
    );
}
