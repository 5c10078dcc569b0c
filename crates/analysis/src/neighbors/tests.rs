use netenf_objects::object::parse_objects;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;

use super::*;
use crate::recorded_traffic::request::{Answer, MAX_WAITING};
use crate::requesting_rule::find_requests;

/// The Deployments of the cluster. Their pods have the labels `app=NAME` and `tier=app`.
const WORKLOADS: [(&str, &str); 4] =
    [("shop", "web"), ("billing", "payments"), ("billing", "ledger"), ("private", "vault")];

fn deployment((namespace, name): (&str, &str)) -> Value {
    let labels = json!({"app": name, "tier": "app"});
    json!({
        "apiVersion": "apps/v1", "kind": "Deployment",
        "metadata": {"name": name, "namespace": namespace},
        "spec": {"selector": {"matchLabels": {"app": name}}, "template": {"metadata": {"labels": labels}}},
    })
}

fn index_of(objects: impl IntoIterator<Item = Value>) -> Index {
    Index::of(objects.into_iter().flat_map(|object| parse_objects("test", &object.to_string()).0))
}

fn peer(namespace: &str, labels: &Value) -> Value {
    let namespaces = json!({"matchLabels": {"kubernetes.io/metadata.name": namespace}});
    json!({"namespaceSelector": namespaces, "podSelector": {"matchLabels": labels}})
}

/// A policy in protect mode for one Deployment, with rules that have no evidence.
fn policy((namespace, name): (&str, &str), direction: &str, rules: &[Value]) -> Resource {
    let field = direction.to_lowercase();
    let policy = json!({
        "metadata": {"name": format!("deployment-{name}-{field}"), "namespace": namespace},
        "spec": {
            "mode": "protect", "backend": "kubernetes", "direction": direction,
            "targetRef": {"kind": "Deployment", "name": name},
            "kubernetes": {
                "podSelector": {"matchLabels": {"app": name}}, "policyTypes": [direction], field: rules,
            },
        },
    });
    serde_json::from_value::<WorkloadNetworkPolicy>(policy).unwrap().into()
}

/// The policy of `shop/web`, which asks for these ports of the pods in `billing` with `labels`.
fn asking(labels: &Value, ports: impl IntoIterator<Item = usize>) -> Resource {
    let ports: Vec<_> = ports.into_iter().map(|port| json!({"port": port})).collect();
    policy(WORKLOADS[0], "Egress", &[json!({"to": [peer("billing", labels)], "ports": ports})])
}

/// What the agent tells `viewer`, after it was stored and read again.
fn told(viewer: &str, objects: &[Resource], index: &Index) -> Neighbors {
    let mut directory = Directory::default();
    for object in objects {
        directory.set(object.key(), Some(Contacts::of(object)));
    }

    let visible = &directory.visible(index, &BTreeSet::new())[viewer];
    let shown = objects.iter().filter(|object| visible.objects.contains(&object.key()));
    let copies = shown.map(|object| ViewerCopy::new(object, viewer, visible, index));
    Neighbors::decode(&Neighbors::new(viewer, visible, copies, index).encode()).unwrap()
}

/// The answers to the requests of the shop.
fn answers(objects: &[Resource], index: &Index) -> Vec<(String, Answer)> {
    let requests = find_requests(&Vec::from_iter(objects), index).into_iter();
    let sent = requests.filter(|request| request.requester == "shop");
    sent.map(|request| (request.key().to_string(), request.answer)).collect()
}

fn ingress_rules() -> impl Strategy<Value = Vec<Value>> {
    let peers = select(vec![
        peer("shop", &json!({"app": "web"})),
        peer("shop", &json!({"app": "other"})),
        peer("private", &json!({"app": "vault"})),
        json!({"podSelector": {"matchLabels": {"app": "ledger"}}}),
        json!({"podSelector": {}}),
        json!({"namespaceSelector": {}, "podSelector": {"matchLabels": {"tier": "app"}}}),
        json!({"namespaceSelector": {"matchExpressions": [{"key": "env", "operator": "Exists"}]}}),
        json!({"ipBlock": {"cidr": "192.0.2.0/24"}}),
    ]);
    let ports = select(vec![
        json!({"port": 1}),
        json!({"port": 2, "endPort": 3}),
        json!({"port": 1, "protocol": "UDP"}),
        json!({"protocol": "TCP"}),
    ]);
    let rule = (vec(peers, 0..3), vec(ports, 0..2));
    vec(rule.prop_map(|(from, ports)| json!({"from": from, "ports": ports})), 0..3)
}

proptest! {
    #[test]
    fn a_team_gets_the_answers_of_an_administrator_and_no_other_names(
        own_rules in ingress_rules(),
        foreign_pods in select(vec![
            json!({}),
            json!({"matchExpressions": [{"key": "app", "operator": "In", "values": ["ledger", "payments"]}]}),
            json!({"matchExpressions": [{"key": "app", "operator": "NotIn", "values": ["ledger"]}]}),
        ]),
        foreign_rules in proptest::option::of(ingress_rules()),
    ) {
        let foreign = foreign_rules.map(|rules| json!({
            "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
            "metadata": {"name": "shared", "namespace": "billing"},
            "spec": {"podSelector": foreign_pods, "policyTypes": ["Ingress"], "ingress": rules},
        }));
        let index = index_of(WORKLOADS.map(deployment).into_iter().chain(foreign));
        let objects = [
            asking(&json!({"app": "payments"}), 1..=4),
            policy(WORKLOADS[1], "Ingress", &own_rules),
            policy(WORKLOADS[2], "Ingress", &[]),
        ];

        let neighbors = told("shop", &objects, &index);
        let view = index_of([deployment(WORKLOADS[0]), neighbors.outlines().parse().unwrap()]);
        let known: Vec<_> = neighbors.resources().chain([objects[0].clone()]).collect();
        prop_assert_eq!(answers(&known, &view).len(), 4);
        prop_assert_eq!(answers(&known, &view), answers(&objects, &index));

        let text = serde_json::to_string(&neighbors).unwrap();
        for private in ["ledger", "vault", "private", "192.0.2."] {
            prop_assert!(!text.contains(private), "{}: {}", private, text);
        }
    }
}

#[test]
fn a_wide_rule_lists_no_pods() {
    let objects = [asking(&json!({"tier": "app"}), [1]), policy(WORKLOADS[1], "Ingress", &[])];
    let neighbors = told("shop", &objects, &index_of(WORKLOADS.map(deployment)));
    assert!(!neighbors.has_namespace("billing"));
}

#[test]
fn a_request_is_for_the_pods_of_its_own_namespace_whatever_it_claims() {
    let mut claim =
        serde_json::to_value(asking(&json!({"app": "payments"}), [1]).as_policy()).unwrap();
    claim["spec"]["targetRef"]["name"] = "vault".into();
    claim["spec"]["kubernetes"]["podSelector"] = json!({"matchLabels": {"app": "vault"}});
    let claim = serde_json::from_value::<WorkloadNetworkPolicy>(claim).unwrap().into();

    let objects = [claim, policy(WORKLOADS[1], "Ingress", &[])];
    let names: Vec<_> = answers(&objects, &index_of(WORKLOADS.map(deployment)))
        .into_iter()
        .map(|(name, _)| name)
        .collect();
    assert_eq!(names, ["shop/deployment/vault -> billing/deployment/payments 1/TCP"]);
}

#[test]
fn a_namespace_has_a_quota_of_waiting_requests() {
    let flood = asking(&json!({"app": "payments"}), 1..=MAX_WAITING + 5);
    let objects = [flood, policy(WORKLOADS[1], "Ingress", &[])];

    let all = answers(&objects, &index_of(WORKLOADS.map(deployment)));
    let over_quota = all.iter().filter(|(_, answer)| *answer == Answer::OverQuota).count();
    assert_eq!((all.len(), over_quota), (MAX_WAITING + 5, 5));
}

#[test]
fn a_damaged_or_newer_object_is_named() {
    let stored = Neighbors::default().encode();
    let damaged = ConnectionTableSpec { data: "AAAA".to_owned(), ..stored.clone() };
    assert_eq!(Neighbors::decode(&damaged), Err(DecodeError::Damaged));

    let newer = ConnectionTableSpec { version: VERSION + 1, ..stored };
    assert_eq!(Neighbors::decode(&newer), Err(DecodeError::Version(VERSION + 1)));
}
