//! Evaluates policies of all tiers: cases with known verdicts, the API's own test vectors, and published policies.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use netenf_objects::{Diagnostic, Index, Object, object};
use netenf_policy::RuleEffect;
use netenf_policy::{Engine, Packet, Protocol, Transport};
use rstest::rstest;
use serde_json::{Value, json};

/// Verdicts that the cases leave open. In case 25 both endpoints are on one node, and a node can always reach its pods.
const SETTLED: [(&str, &str); 4] =
    [("e00", "DENY"), ("e15", "DENY"), ("e21", "ALLOW"), ("e25", "ALLOW")];

/// The kind for each list in a case.
const LISTS: [(&str, &str, &str); 7] = [
    ("Namespaces", "v1", "Namespace"),
    ("Pods", "v1", "Pod"),
    ("Nodes", "v1", "Node"),
    ("NetworkPolicies", "networking.k8s.io/v1", "NetworkPolicy"),
    ("ANPs", "policy.networking.k8s.io/v1alpha1", "AdminNetworkPolicy"),
    ("BANPs", "policy.networking.k8s.io/v1alpha1", "BaselineAdminNetworkPolicy"),
    ("CNPs", "policy.networking.k8s.io/v1alpha2", "ClusterNetworkPolicy"),
];

/// The index of a case.
fn index_of(case: &Value) -> Index {
    let lists = LISTS.iter().filter(|(name, _, _)| case.get(name).is_some());
    let objects = lists.flat_map(|(name, version, kind)| {
        let kind = format!("{kind}List");
        let list = json!({"apiVersion": version, "kind": kind, "items": case[name]});
        let (objects, told) = object::parse_objects("case", &list.to_string());
        assert_eq!(told, []);
        objects
    });
    Index::of(objects)
}

fn packet(packet: &Value) -> Packet {
    let address = |field: &str| packet[field].as_str().unwrap().parse().unwrap();
    let port = u16::try_from(packet["DPort"].as_u64().unwrap()).unwrap();
    let transport = match packet["Proto"].as_str().unwrap() {
        "TCP" => Transport::Port(Protocol::Tcp, port),
        "UDP" => Transport::Port(Protocol::Udp, port),
        "SCTP" => Transport::Port(Protocol::Sctp, port),
        _ => Transport::Other,
    };
    Packet { source: address("Src"), destination: address("Dst"), transport }
}

/// The verdicts of both evaluators; fails if they differ.
fn verdicts(case: &Value) -> Vec<&'static str> {
    let cluster = index_of(case).cluster();
    let snapshot = Engine::new(cluster.clone()).publish();
    let allowed = case["Packets"].as_array().unwrap().iter().map(|one| {
        let packet = packet(one);
        let explained = cluster.explain(&packet, Duration::ZERO).is_allowed();
        assert_eq!(snapshot.verdict(&packet, Duration::ZERO).is_allowed(), explained, "{one}");
        explained
    });
    allowed.map(|allowed| if allowed { "ALLOW" } else { "DENY" }).collect()
}

fn json_of(path: &Path) -> Value {
    serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap()
}

#[test]
fn every_case_has_the_known_verdicts() {
    let folder = netenf_testkit::testdata("tiers");
    let list = json_of(&folder.join("index.json"));
    let cases = list.as_object().unwrap();
    assert_eq!(cases.len(), 27);
    for (file, about) in cases {
        let name = file.trim_end_matches(".json");
        let settled = SETTLED.iter().find(|(known, _)| *known == name);
        let right = about["right verdicts"].as_array().unwrap().iter();
        let right: Vec<&str> = match settled {
            Some((_, verdict)) => vec![verdict],
            None => right.map(|verdict| verdict.as_str().unwrap()).collect(),
        };
        assert_eq!(verdicts(&json_of(&folder.join(file))), right, "{file}: {}", about["title"]);
    }
}

/// The documents that test the API's schema, with the diagnostics for those that it rejects.
#[rstest]
#[case::cidr("to: [{networks: [10.0.0.0/24, 'fd00::/8']}]", None)]
#[case::cluster_wide_deny("to: [{namespaces: {}}]", None)]
#[case::deny_with_ports(
    "to: [{namespaces: {}}], protocols: [{tcp: {destinationPort: {number: 80}}}, {udp: {destinationPort: {number: 53}}}, {sctp: {destinationPort: {number: 9003}}}]",
    None
)]
#[case::deny_with_named_ports(
    "to: [{namespaces: {}}], protocols: [{destinationNamedPort: web}]",
    None
)]
#[case::port_range(
    "to: [{namespaces: {}}], protocols: [{tcp: {destinationPort: {range: {start: 8080, end: 9090}}}}]",
    None
)]
#[case::invalid_cidr("to: [{networks: [10.0.0.300/24]}]", Some("to[0].networks[0]"))]
#[case::named_port_and_networks(
    "to: [{networks: [10.0.0.0/24]}], protocols: [{destinationNamedPort: web}]",
    Some("protocols[0]")
)]
#[case::unknown_action("action: Reject, to: [{namespaces: {}}]", Some("action"))]
#[case::start_is_end(
    "to: [{namespaces: {}}], protocols: [{tcp: {destinationPort: {range: {start: 8080, end: 8080}}}}]",
    Some("protocols[0].tcp.destinationPort.range")
)]
#[case::start_after_end(
    "to: [{namespaces: {}}], protocols: [{tcp: {destinationPort: {range: {start: 9090, end: 8080}}}}]",
    Some("protocols[0].tcp.destinationPort.range")
)]
fn reports_what_the_api_rejects(
    #[case] rule: &str,
    #[case] refused: Option<&str>,
    #[values("v1alpha2", "v1beta1")] version: &str,
) {
    let action = if rule.starts_with("action") { "" } else { "action: Deny, " };
    let text = format!(
        "{{apiVersion: policy.networking.k8s.io/{version}, kind: ClusterNetworkPolicy, metadata: {{name: p}}, \
          spec: {{tier: Admin, priority: 10, subject: {{namespaces: {{}}}}, egress: [{{{action}{rule}}}]}}}}"
    );
    let (objects, told) = object::parse_objects("vector", &text);
    assert_eq!(told, []);
    let index = Index::of(objects);
    let places: Vec<&str> = index.diagnostics().map(|it| it.location.as_str()).collect();
    let place = refused.map(|path| format!("ClusterNetworkPolicy p: spec.egress[0].{path}"));
    assert_eq!(places, place.iter().map(String::as_str).collect::<Vec<_>>());
    let effective = index.policies().next().unwrap().egress.as_ref().unwrap()[0].effect();
    assert_eq!(effective == RuleEffect::DeniesAll, refused.is_some());
}

/// Expected diagnostics for published policies, with their counts. The API rejects each of these.
const TOLD: [(&str, &str, usize); 3] = [
    (
        "AdminNetworkPolicy gress-rules-gryffindor",
        "is missing: it is read as an empty selector, which selects everything",
        11,
    ),
    (
        "AdminNetworkPolicy ingress-to-ravenclaw",
        "is missing: it is read as an empty selector, which selects everything",
        1,
    ),
    (
        "NetworkPolicy ns1/egress-empty-port-range",
        "port and endPort are not a range: the port matches nothing",
        1,
    ),
];

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn reads_published_policies() {
    let Some(shared) = netenf_testkit::shared() else { return };
    let mut files = Vec::new();
    gather(&shared.join("corpora/manifests"), &mut files);
    let (mut policies, mut told) = (0, BTreeMap::new());
    for file in files {
        let text = std::fs::read_to_string(&file).unwrap();
        let (objects, read) = object::parse_objects("file", &text);
        let is_policy =
            |it: &Object| matches!(it, Object::NetworkPolicy(_) | Object::PolicyDocument(_));
        let index = Index::of(objects.into_iter().filter(is_policy));
        policies += index.policies().count();
        let of_policies = read.iter().filter(|it| format!("{it:?}").contains("Policy"));
        for Diagnostic { location: place, message, .. } in of_policies.chain(index.diagnostics()) {
            let object = place.rsplit_once(": ").map_or(&**place, |(object, _)| object);
            *told.entry((object.to_owned(), message.clone())).or_insert(0) += 1;
        }
    }
    let expected = TOLD.map(|(object, message, count)| ((object.into(), message.into()), count));
    assert_eq!(told, BTreeMap::from(expected));
    assert!(policies > 250, "{policies} policies were read");
}

fn gather(folder: &Path, files: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            gather(&path, files);
        } else if path.extension().is_some_and(|it| it == "yaml" || it == "yml" || it == "json") {
            files.push(path);
        }
    }
}
