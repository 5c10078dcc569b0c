use std::collections::BTreeSet;
use std::sync::Arc;

use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{Pod, PodStatus};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference, Time};
use netenf_learn::cluster_lookup::{AddressOwner, PodEntry};
use netenf_learn::{ClusterLookup, PodName, Timestamp, Workload};
use rstest::rstest;
use serde_json::json;

use super::RETENTION;
use crate::object;
use crate::object::{Kind, Object, PolicyKind};
use crate::{Diagnostic, Index, ObjectNames};

mod sequence;

/// The objects of a text, all of which must be readable.
fn objects(text: &str) -> Vec<Object> {
    let is_unreadable = |it: &&Diagnostic| it.message.contains("left out");
    let (objects, diagnostics) = object::parse_objects("test", text);
    assert_eq!(diagnostics.iter().find(is_unreadable), None);
    objects
}

fn object(text: &str) -> Object {
    objects(text).remove(0)
}

/// Applies a complete list of the objects of a kind.
fn replace(
    index: &mut Index,
    kind: &Kind,
    objects: impl IntoIterator<Item = Object>,
    at: Timestamp,
) {
    let mut listed = ObjectNames::default();
    for object in objects {
        let (namespace, name) = object.key();
        listed.insert(namespace, name);
        index.apply(object);
    }
    index.remove_unlisted(kind, &listed, at);
}

/// The pod of a `StatefulSet` that was created at this hour; each has the same name and address and
/// another node.
fn pod_of_hour(hour: i64) -> Object {
    let text = json!({
        "kind": "Pod",
        "metadata": {
            "name": "db-0", "namespace": "shop", "uid": format!("u{hour}"),
            "generateName": "db-", "creationTimestamp": format!("2026-09-01T{hour:02}:00:00Z"),
        },
        "spec": {"nodeName": format!("n{hour}"), "containers": []},
        "status": {
            "phase": "Running", "podIP": "10.1.0.1",
            "startTime": format!("2026-09-01T{hour:02}:00:01Z"),
        },
    });
    object(&text.to_string())
}

/// This time on 1 September.
fn at(time: &str) -> Timestamp {
    let time: jiff::Timestamp = format!("2026-09-01T{time}Z").parse().unwrap();
    Timestamp(i64::try_from(time.as_nanosecond()).unwrap())
}

/// The node of the pod that had the address of `pod_of_hour` at this time.
fn node_at(index: &Index, time: Option<&str>) -> Option<Arc<str>> {
    match index.address_owner("10.1.0.1".parse().unwrap(), time.map(at))? {
        AddressOwner::Pod(pod) => pod.node,
        AddressOwner::Node { .. } | AddressOwner::ApiServer => None,
    }
}

const WORLD: &str = "
{kind: Namespace, metadata: {name: shop, labels: {team: a}}}
---
{kind: Node, metadata: {name: n1}, status: {addresses: [{type: InternalIP, address: 10.0.0.4}]}}
---
{kind: Pod, metadata: {name: web-a, generateName: web-, namespace: shop, labels: {app: web, one: a}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-1, uid: u, controller: true}]}, spec: {nodeName: n1, containers: []}, status: {podIP: 10.1.0.9}}
";

#[rstest]
#[case::pod(
    "{kind: Pod, metadata: {name: web-b, generateName: web-, namespace: shop, labels: {app: web}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-1, uid: u, controller: true}]}, spec: {serviceAccountName: robot, containers: [{name: c, ports: [{containerPort: 80}]}]}, status: {podIPs: [{ip: 10.1.0.8}, {ip: 10.1.0.9}]}}"
)]
#[case::bare_pod(
    "{kind: Pod, metadata: {name: bare, namespace: alone}, status: {podIP: 10.1.0.9}}"
)]
#[case::pod_on_the_hosts_network(
    "{kind: Pod, metadata: {name: agent, namespace: alone}, spec: {hostNetwork: true, nodeName: n1, containers: []}, status: {podIP: 10.0.0.4}}"
)]
#[case::replica_set(
    "{kind: ReplicaSet, metadata: {name: web-1, namespace: shop, ownerReferences: [{apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: web, uid: u, controller: true}]}, spec: {selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}}}}"
)]
#[case::deployment(
    "{kind: Deployment, metadata: {name: web, namespace: shop}, spec: {selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}}}}"
)]
#[case::stateful_set(
    "{kind: StatefulSet, metadata: {name: db, namespace: alone}, spec: {selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}}}}"
)]
#[case::daemon_set(
    "{kind: DaemonSet, metadata: {name: agent, namespace: alone}, spec: {selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}}}}"
)]
#[case::job(
    "{kind: Job, metadata: {name: report-1, namespace: alone, ownerReferences: [{apiVersion: batch/v1, kind: CronJob, name: report, uid: u, controller: true}]}, spec: {template: {metadata: {labels: {app: report}}, spec: {containers: []}}}}"
)]
#[case::cron_job(
    "{kind: CronJob, metadata: {name: report, namespace: alone}, spec: {schedule: '* * * * *', jobTemplate: {spec: {template: {metadata: {labels: {app: report}}, spec: {containers: []}}}}}}"
)]
#[case::service(
    "{apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {clusterIP: 10.96.0.9, selector: {app: web}, ports: [{port: 80, nodePort: 30080}]}}"
)]
#[case::slice(
    "{kind: EndpointSlice, addressType: IPv4, metadata: {name: web-x, namespace: shop, labels: {kubernetes.io/service-name: web}}, endpoints: [{addresses: [10.1.0.9], targetRef: {kind: Pod, name: web-a}}], ports: [{name: '', port: 80}]}"
)]
#[case::endpoints_of_the_api_server(
    "{kind: Endpoints, metadata: {name: kubernetes, namespace: default}, subsets: [{addresses: [{ip: 10.0.0.2}], ports: [{port: 6443}]}]}"
)]
#[case::node(
    "{kind: Node, metadata: {name: n0}, spec: {podCIDR: 10.1.0.0/24}, status: {addresses: [{type: InternalIP, address: 10.0.0.4}]}}"
)]
#[case::namespace("{kind: Namespace, metadata: {name: alone}}")]
#[case::policy_with_a_diagnostic(
    "{kind: NetworkPolicy, metadata: {name: p, namespace: alone}, spec: {podSelector: {}, policyTypes: [Sideways]}}"
)]
#[case::cluster_policy_with_a_diagnostic(
    "{apiVersion: policy.networking.k8s.io/v1alpha1, kind: AdminNetworkPolicy, metadata: {name: p}, spec: {priority: 2, subject: {}}}"
)]
#[case::ours(
    "{apiVersion: networkenforcer.kubewarden.io/v1alpha1, kind: WorkloadNetworkPolicy, metadata: {name: web, namespace: alone}, spec: {backend: kubernetes}}"
)]
#[case::without_a_template(
    "{apiVersion: x/v1, kind: Other, metadata: {name: web, namespace: alone}}"
)]
#[case::of_an_unknown_kind(
    "{apiVersion: argoproj.io/v1alpha1, kind: Rollout, metadata: {name: web, namespace: shop}, spec: {selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}}}}"
)]
fn deleting_an_object_removes_everything_that_came_from_it(#[case] text: &str) {
    let expected = Index::of(objects(WORLD));
    let deleted = |one: &Object| {
        let mut index = Index::of(objects(WORLD).into_iter().chain([one.clone()]));
        index.delete(one, at("10:00:00"));
        index
    };
    let replaced = |one: &Object| {
        let mut index = Index::of(objects(WORLD).into_iter().chain([one.clone()]));
        let left = objects(WORLD).into_iter().filter(|left| left.kind() == one.kind());
        replace(&mut index, &one.kind(), left, at("10:00:00"));
        index
    };
    let one = object(text);
    for mut index in [deleted(&one), replaced(&one)] {
        index.remove_expired(at("10:06:00"));
        assert_eq!(index, expected);
    }
}

/// The pod of 10:00 is deleted at 10:30. The pod of 11:00 is replaced by the pod of 12:00.
#[rstest]
#[case::before("09:00:00", None)]
#[case::first("10:20:00", Some("n10"))]
#[case::between("10:45:00", None)]
#[case::second("11:20:00", Some("n11"))]
#[case::third("12:20:00", Some("n12"))]
fn an_address_belongs_to_the_pod_that_had_it_at_that_time(
    #[case] time: &str,
    #[case] expected: Option<&str>,
) {
    let mut index = Index::of([pod_of_hour(10)]);
    index.delete(&pod_of_hour(10), at("10:30:00"));
    index.apply(pod_of_hour(11));
    index.apply(pod_of_hour(12));
    assert_eq!(node_at(&index, Some(time)), expected.map(Arc::from));
    assert_eq!(node_at(&index, None), Some("n12".into()));
    assert!(index.is_address_reused("10.1.0.1".parse().unwrap()));
}

#[test]
fn the_later_of_two_pods_with_one_name_stays_in_any_order() {
    let indices = [
        Index::of([pod_of_hour(10), pod_of_hour(11)]),
        Index::of([pod_of_hour(11), pod_of_hour(10)]),
    ];
    for mut index in indices {
        let times = [Some("10:20:00"), Some("11:20:00"), None];
        let nodes = times.map(|time| node_at(&index, time).unwrap());
        assert_eq!(nodes, ["n10", "n11", "n11"].map(Arc::from));
        // The late deletion of the first pod does not delete the second one.
        index.delete(&pod_of_hour(10), at("12:00:00"));
        assert_eq!(node_at(&index, None), Some("n11".into()));
    }
}

/// Exports may have their UIDs removed.
#[test]
fn a_pod_without_a_uid_replaces_the_pod_of_its_name() {
    let stripped = object("{kind: Pod, metadata: {name: db-0, namespace: shop}}");
    let mut index = Index::of([pod_of_hour(10), stripped.clone()]);
    assert_eq!(index, Index::of([stripped.clone()]));
    index.delete(&stripped, at("10:00:00"));
    index.remove_expired(at("11:00:00"));
    assert_eq!(index, Index::default());
}

#[rstest]
#[case::by_name(PodName::Exact("db-0".into()))]
#[case::by_generated_name(PodName::Generated("db-".into()))]
fn keeps_a_deleted_pod_for_five_minutes(#[case] name: PodName) {
    let mut index = Index::of([pod_of_hour(10)]);
    let expected = index.pod("shop", &name);
    assert!(expected.is_some());
    index.delete(&pod_of_hour(10), at("10:30:00"));
    index
        .remove_expired(Timestamp(at("10:30:00").0 + i64::try_from(RETENTION.as_nanos()).unwrap()));
    assert_eq!(index.pod("shop", &name), expected);
    assert_eq!(index.endpoints_of(&Workload::new("shop", "Pod", "db-0")), None);
    index.remove_expired(at("10:35:00.000000001"));
    assert_eq!(index, Index::default());
}

/// The garbage collector deletes a Job before its pods.
#[test]
fn pods_of_a_deleted_job_still_belong_to_its_cron_job() {
    let pod = "{kind: Pod, metadata: {name: report-1-x, namespace: shop, ownerReferences: [{apiVersion: batch/v1, kind: Job, name: report-1, uid: u, controller: true}]}}";
    let job = "{kind: Job, metadata: {name: report-1, namespace: shop, ownerReferences: [{apiVersion: batch/v1, kind: CronJob, name: report, uid: u, controller: true}]}, spec: {template: {}}}";
    let name = PodName::Exact("report-1-x".into());
    let owner = |index: &Index| index.pod("shop", &name).map(|pod: PodEntry| pod.workload);
    let mut index = Index::of([object(pod), object(job)]);
    let report = Some(Workload::new("shop", "CronJob", "report"));
    index.delete(&object(job), at("10:00:00"));
    assert_eq!(owner(&index), report);
    assert_eq!(index.top_workloads().next(), None);
    index.delete(&object(pod), at("10:00:10"));
    assert_eq!(owner(&index), report);
    index.remove_expired(at("10:06:00"));
    assert_eq!(index, Index::default());
}

#[test]
fn keeps_an_object_that_was_deleted_and_created_again() {
    let set = |owner: &str| {
        object(&format!(
            "{{kind: ReplicaSet, metadata: {{name: web-1, namespace: shop, ownerReferences: [{{apiVersion: apps/v1, kind: Deployment, name: {owner}, uid: u, controller: true}}]}}}}"
        ))
    };
    let mut index = Index::of([set("old")]);
    index.delete(&set("old"), at("10:00:00"));
    index.apply(set("web"));
    index.remove_expired(at("11:00:00"));
    assert_eq!(index, Index::of([set("web")]));
}

#[rstest]
#[case::removed_owner(
    "{kind: ReplicaSet, metadata: {name: web-1, namespace: shop, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: u, controller: true}]}}",
    "{kind: ReplicaSet, metadata: {name: web-1, namespace: shop}}"
)]
#[case::labels_of_a_pod(
    "{kind: Pod, metadata: {name: web-b, namespace: shop, labels: {app: other}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-1, uid: u, controller: true}]}}",
    "{kind: Pod, metadata: {name: web-b, namespace: shop, labels: {app: web}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-1, uid: u, controller: true}]}}"
)]
#[case::service_of_a_slice(
    "{kind: EndpointSlice, addressType: IPv4, metadata: {name: x, namespace: default, labels: {kubernetes.io/service-name: kubernetes}}, endpoints: [{addresses: [10.0.0.2]}], ports: [{port: 6443}]}",
    "{kind: EndpointSlice, addressType: IPv4, metadata: {name: x, namespace: default, labels: {kubernetes.io/service-name: web}}, endpoints: [{addresses: [10.0.0.2]}], ports: [{port: 6443}]}"
)]
#[case::template_of_an_unknown_kind(
    "{apiVersion: x/v1, kind: Other, metadata: {name: web, namespace: alone, ownerReferences: [{apiVersion: x/v1, kind: Owner, name: web, uid: u, controller: true}]}, spec: {template: {metadata: {labels: {app: web}}}}}",
    "{apiVersion: x/v1, kind: Other, metadata: {name: web, namespace: alone}, spec: {workloadRef: {name: web}}}"
)]
fn a_newer_version_removes_everything_that_came_from_the_older(
    #[case] older: &str,
    #[case] newer: &str,
) {
    let with = |versions: &[&str]| {
        let versions = versions.iter().map(|text| object(text));
        Index::of(objects(WORLD).into_iter().chain(versions))
    };
    assert_eq!(with(&[older, newer]), with(&[newer]));
}

#[test]
fn replaces_only_the_objects_of_the_listed_kind() {
    let policy = |kind: &str, name: &str| {
        object(&format!(
            "{{apiVersion: policy.networking.k8s.io/v1alpha1, kind: {kind}, metadata: {{name: {name}}}, spec: {{priority: 2, subject: {{namespaces: {{}}}}}}}}"
        ))
    };
    let admin = |name: &str| policy("AdminNetworkPolicy", name);
    let baseline = policy("BaselineAdminNetworkPolicy", "default");
    let mut index = Index::of([admin("a"), admin("b"), baseline.clone()]);
    let kind = Kind::PolicyDocument(PolicyKind::named("AdminNetworkPolicy").unwrap());
    replace(&mut index, &kind, [admin("b"), admin("c")], at("10:00:00"));
    assert_eq!(index, Index::of([admin("b"), admin("c"), baseline]));
}

/// A Job of a `CronJob`, and its pod; `{}` in a name stands for the number.
fn job_and_pod(number: i64, job: &str, pod: &str) -> [Object; 2] {
    let named = |pattern: &str| pattern.replace("{}", &number.to_string());
    let metadata = |name: &str, kind: &str, owner: &str| ObjectMeta {
        name: Some(named(name)),
        namespace: Some("shop".to_owned()),
        uid: Some(number.to_string()),
        creation_timestamp: Some(Time(jiff::Timestamp::from_second(number).unwrap())),
        generate_name: Some(named("{}-")),
        labels: Some([("number".to_owned(), number.to_string())].into()),
        owner_references: Some(vec![OwnerReference {
            kind: kind.to_owned(),
            name: named(owner),
            controller: Some(true),
            ..OwnerReference::default()
        }]),
        ..ObjectMeta::default()
    };
    let address = format!("10.1.{}.{}", 100 + number / 100 % 100, 100 + number % 100);
    let status = PodStatus { pod_ip: Some(address), ..PodStatus::default() };
    [
        Object::Job(Job { metadata: metadata(job, "CronJob", "top"), ..Job::default() }),
        Object::Pod(Pod {
            metadata: metadata(pod, "Job", job),
            status: Some(status),
            ..Pod::default()
        }),
    ]
}

/// Every second a pod is created. The previous pod is deleted, or replaced by a pod with its name.
#[rstest]
#[case::of_one_name("db", "db-0")]
#[case::of_new_names("web", "web-{}")]
#[case::with_their_owners("report-{}", "report-{}-x")]
#[ignore = "slow; `make test-slow` runs it"]
fn memory_does_not_grow_with_the_number_of_created_pods(#[case] owner: &str, #[case] name: &str) {
    let mut index = Index::default();
    let mut sizes = BTreeSet::new();
    // All numbers have five digits, so that the debug text of equally large indexes has one length.
    for number in 10_000..20_000 {
        let now = Timestamp::from_seconds(number);
        for object in job_and_pod(number, owner, name) {
            index.apply(object.clone());
            if name.contains("{}") || number % 2 == 0 {
                index.delete(&object, now);
            }
        }
        if number % 1000 == 0 {
            index.remove_expired(now);
            // The counter gets more digits, and no more memory.
            index.change_count.0 = 0;
            sizes.insert(format!("{index:?}").len());
        }
    }
    // The first size is that of one pod, and all others are that of five minutes.
    assert_eq!(sizes.len(), 2);
    for object in job_and_pod(19_999, owner, name) {
        index.delete(&object, Timestamp::from_seconds(20_000));
    }
    index.remove_expired(Timestamp::from_seconds(30_000));
    assert_eq!(index, Index::default());
}

#[rstest]
fn a_deleted_workload_keeps_its_own_selector_and_port_names(
    #[values([0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0])] order: [usize; 3],
) {
    let pod =
        json!({"containers": [{"name": "main", "ports": [{"name": "http", "containerPort": 80}]}]});
    let labels = json!({"app": "web", "version": "one"});
    let spec = |selector| json!({"selector": {"matchLabels": selector}, "template": {"metadata": {"labels": labels}, "spec": pod}});
    let owner = |kind| json!([{"apiVersion": "apps/v1", "kind": kind, "name": "web", "uid": kind, "controller": true}]);
    let texts = [
        ("apps/v1", "Deployment", json!([]), spec(json!({"app": "web"}))),
        ("apps/v1", "ReplicaSet", owner("Deployment"), spec(labels.clone())),
        ("v1", "Pod", owner("ReplicaSet"), pod.clone()),
    ]
    .map(|(version, kind, owners, spec)| {
        let metadata = json!({"namespace": "shop", "name": "web", "labels": labels, "ownerReferences": owners});
        json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec}).to_string()
    });
    let (mut index, web) = (Index::default(), Workload::new("shop", "Deployment", "web"));
    for text in &texts {
        index.apply(object(text));
    }
    let mut expected = None;
    for position in order {
        if position == 0 {
            expected = index.selector(&web);
        }
        index.delete(&object(&texts[position]), Timestamp(0));
        assert_eq!(index.deleted_workload(&web).map(|it| it.selector.clone()), expected);
        assert_eq!(index.port_names(&web, 80, netenf_policy::Protocol::Tcp), ["http".into()]);
    }
    index.remove_expired(Timestamp::from_seconds(1000));
    assert_eq!(index, Index::default());
}
