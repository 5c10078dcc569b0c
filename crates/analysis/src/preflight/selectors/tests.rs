use netenf_api::WorkloadNetworkPolicyProposal;
use netenf_objects::object::parse_objects;
use rstest::rstest;
use serde_json::json;

use super::*;
use crate::preflight::{CheckName, CheckResult, ClusterChecks};

/// A StatefulSet in `shop` whose pods have these labels, one list for each pod.
fn workload(name: &str, pods: &[&str]) -> String {
    let template = pods.first().copied().unwrap_or("app: none");
    let mut text = format!(
        "{{kind: StatefulSet, metadata: {{name: {name}, namespace: shop}}, spec: {{selector: {{matchLabels: {{app: {name}}}}}, \
         template: {{metadata: {{labels: {{{template}}}}}, spec: {{containers: []}}}}}}}}\n---\n"
    );
    for (number, labels) in pods.iter().enumerate() {
        text += &format!(
            "{{kind: Pod, metadata: {{name: {name}-{number}, namespace: shop, labels: {{{labels}}}, ownerReferences: \
             [{{apiVersion: apps/v1, kind: StatefulSet, name: {name}, uid: u, controller: true}}]}}, spec: {{containers: []}}, \
             status: {{phase: Running}}}}\n---\n"
        );
    }
    text
}

fn index(text: &str) -> Index {
    let (objects, diagnostics) = parse_objects("test", text);
    assert_eq!(diagnostics, []);
    Index::of(objects)
}

/// A proposal for the egress of `web` to `db`, learned when all pods had the label `app` only.
fn proposal(own: &str, rule: &str) -> Resource {
    let labels = |text: &str| -> serde_json::Value {
        serde_saphyr::from_str(&format!("{{matchLabels: {{{text}}}}}")).unwrap()
    };
    let object: WorkloadNetworkPolicyProposal = serde_json::from_value(json!({
        "metadata": {"name": "statefulset-web-egress", "namespace": "shop"},
        "spec": {
            "backend": "kubernetes", "direction": "Egress", "targetRef": {"kind": "StatefulSet", "name": "web"},
            "kubernetes": {"podSelector": labels(own), "policyTypes": ["Egress"], "egress": [
                {"to": [{"podSelector": labels(rule)}], "ports": [{"port": 5432, "protocol": "TCP"}]},
            ]},
        },
        "status": {"rules": [{
            "peer": {"kind": "StatefulSet", "namespace": "shop", "name": "db"}, "selector": labels("app: db"),
            "port": 5432, "protocol": "TCP", "provenance": "observed", "count": 1,
        }]},
    }))
    .unwrap();
    object.into()
}

const OWN: &str = "app: web";
const DB: &str = "app: db";

#[rstest]
#[case::all_are_selected(&[OWN, OWN], &[DB], OWN, DB, &[])]
#[case::no_pod_runs(&[], &[], OWN, DB, &["the policy does not apply to any pod of shop/statefulset/web", "the egress rules do not match any pod of shop/statefulset/db"])]
#[case::more_labels(&["app: web, tier: front"], &["app: db, tier: back"], OWN, DB, &[])]
#[case::some_are_not_selected(&[OWN, "app: site"], &[DB], OWN, DB, &["the policy does not apply to web-1 of shop/statefulset/web"])]
#[case::many_are_not_selected(&[OWN, "a: b", "a: b", "a: b", "a: b", "a: b"], &[DB], OWN, DB,
    &["the policy does not apply to web-1, web-2, web-3 and 2 more of shop/statefulset/web"])]
#[case::a_label_of_one_rollout(&["app: web, pod-template-hash: b"], &[DB], "app: web, pod-template-hash: a", DB,
    &["the policy does not apply to any pod of shop/statefulset/web"])]
#[case::labels_of_the_peer_changed(&[OWN], &["app: postgres"], OWN, DB, &["the egress rules do not match any pod of shop/statefulset/db"])]
#[case::labels_of_one_pod_changed(&[OWN], &[DB, "app: postgres"], OWN, DB, &["the egress rules do not match db-1 of shop/statefulset/db"])]
#[case::a_person_followed_the_labels(&[OWN], &["app: postgres"], OWN, "app: postgres", &[])]
#[case::a_person_replaced_the_peer(&[OWN], &["app: postgres"], OWN, "app: cache", &[])]
fn names_the_pods_that_selectors_miss(
    #[case] web: &[&str],
    #[case] db: &[&str],
    #[case] own: &str,
    #[case] rule: &str,
    #[case] expected: &[&str],
) {
    let index = index(&(workload("web", web) + &workload("db", db)));
    assert_eq!(find_missed_pods(&index, &proposal(own, rule)), expected);
}

#[test]
fn unknown_workloads_are_not_compared() {
    assert_eq!(find_missed_pods(&Index::default(), &proposal("a: b", "c: d")), [""; 0]);
    let others = index(&workload("cache", &["app: cache"]));
    assert_eq!(find_missed_pods(&others, &proposal("a: b", "c: d")), [""; 0]);
}

#[rstest]
#[case::both_fit(&[OWN], "app: cache", None, &[])]
#[case::of_another_workload(&[OWN], "app: web", Some(CheckResult::Note), &["the policy also applies to shop/statefulset/worker"])]
#[case::both_problems(&[OWN, "app: site"], "app: web", Some(CheckResult::Fail), &[
    "the policy does not apply to web-1 of shop/statefulset/web",
    "the policy also applies to shop/statefulset/worker",
])]
fn pods_of_other_workloads_are_a_warning(
    #[case] web: &[&str],
    #[case] worker: &str,
    #[case] result: Option<CheckResult>,
    #[case] details: &[&str],
) {
    let index = index(&(workload("web", web) + &workload("worker", &[worker])));
    let object = proposal(OWN, DB);
    let outlook = crate::preflight::Outlook::new(
        &[],
        &[&object],
        &index,
        crate::preflight::KnownConnections::default(),
    );
    let checks = ClusterChecks::new(&index, &outlook).run(&object);
    let check = checks.iter().find(|check| check.name == CheckName::Selectors);
    assert_eq!(check.map(|check| check.result), result);
    assert_eq!(check.map_or(&[][..], |check| &check.details), details);
}
