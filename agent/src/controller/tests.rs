use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_api::Backend;
use netenf_cluster::Kind;
use netenf_cluster::lease::Leadership;
use netenf_cluster::queue::{self, Limits, Outcome, Priority, Queue};
use netenf_cluster::watch::{Change, UnreadableObject};
use netenf_learn::Timestamp;
use netenf_objects::ObjectNames;
use netenf_objects::object::{Object, parse_objects};
use prometheus_client::registry::Registry;
use tokio::sync::mpsc;

use super::Controller;
use crate::enforcement::Enforcement;
use crate::object_cache::SharedObjectCache;
use crate::object_key::ObjectKey;

fn deployment(name: &str) -> Object {
    let text = format!(
        "{{apiVersion: apps/v1, kind: Deployment, metadata: {{name: {name}, namespace: shop}}, \
         spec: {{selector: {{matchLabels: {{app: {name}}}}}, template: {{}}}}}}"
    );
    parse_objects("test", &text).0.remove(0)
}

fn controller() -> Controller {
    let index = Arc::default();
    let enforcement = Enforcement::new(Arc::clone(&index), None, Backend::Kubernetes);
    let metrics = queue::Metrics::new(&mut Registry::default());
    Controller::new(
        mpsc::channel(1).1,
        (index, Arc::new(enforcement)),
        (SharedObjectCache::default(), Arc::new(Queue::new(Limits::default(), metrics))),
        (Leadership::without_election(), crate::policy_metrics::Metrics::default()),
    )
}

#[test]
fn the_index_holds_the_workloads_after_each_change() {
    let mut controller = controller();
    let unreadable = UnreadableObject {
        kind: Kind::Deployment,
        namespace: "shop".to_owned(),
        name: "new".to_owned(),
        uid: None,
        is_deleted: false,
        message: "unknown".to_owned(),
        document: serde_json::Value::Null,
    };
    let listed = |kind, names: &[&str]| {
        let mut all = ObjectNames::default();
        for name in names {
            all.insert(Some("shop"), name);
        }
        Change::Listed(kind, all)
    };
    let steps = vec![
        (Change::Applied(deployment("early")), "early"),
        (Change::Applied(deployment("db")), "db early"),
        (Change::Applied(deployment("web")), "db early web"),
        (listed(Kind::Deployment, &["db", "web"]), "db web"),
        (Change::Applied(deployment("web")), "db web"),
        (Change::Unreadable(unreadable), "db web"),
        (Change::Deleted(deployment("db")), "web"),
        (listed(Kind::Job, &[]), "web"),
        (listed(Kind::Deployment, &[]), ""),
    ];
    for (change, expected) in steps {
        let description = format!("{change:?}");
        controller.apply(change, Timestamp(0));
        let index = controller.index_mut();
        let names: Vec<&str> = index.workloads().map(|workload| &*workload.name).collect();
        assert_eq!(names.join(" "), expected, "after {description}");
    }
    let indexed = [Kind::Deployment, Kind::Job].into();
    assert_eq!(
        *controller.pending_kinds().borrow(),
        &Kind::all().collect::<BTreeSet<_>>() - &indexed
    );
}

fn applied(text: &str) -> Change {
    Change::Applied(parse_objects("test", text).0.remove(0))
}

/// A controller that has listed the `objects`, and has the key `earlier` in its queue.
fn busy_controller(objects: &[&str]) -> Controller {
    let controller = controller();
    for object in objects {
        controller.cache.lock().apply(&applied(object));
    }
    controller.enforcement.has_changed();
    controller.pending_kinds.send_replace(BTreeSet::new());
    controller.queue.add(ObjectKey::new("shop", "earlier"), Priority::Normal).unwrap();
    controller
}

/// Empties the queue, and returns the names in their order.
async fn queued(controller: &Controller) -> String {
    let mut names = Vec::new();
    loop {
        tokio::select! {
            () = controller.queue.wait_until_idle() => return names.join(" "),
            key = controller.queue.next() => {
                controller.queue.finish(&key, Outcome::Done);
                names.push(key.name);
            }
        }
    }
}

fn native_policy(name: &str) -> String {
    format!(
        "
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{name: {name}, namespace: shop}}
spec: {{podSelector: {{}}}}"
    )
}

/// An ingress policy whose first generation is enforced.
fn enforced_policy(name: &str, metadata: &str, mode: &str) -> String {
    let policy = format!(
        "
apiVersion: GROUP/v1alpha1
kind: WorkloadNetworkPolicy
metadata: {{name: {name}, namespace: shop, {metadata}}}
spec: {{mode: {mode}, direction: Ingress, backend: kubernetes, kubernetes: {{podSelector: {{}}}}}}
status:
  observedGeneration: 1
  conditions:
  - {{type: Enforced, status: 'True', reason: Protecting, message: '', observedGeneration: 1,
      lastTransitionTime: '2020-01-01T00:00:00Z'}}"
    );
    policy.replace("GROUP", netenf_api::GROUP)
}

#[rstest::rstest]
#[case::new_status("generation: 1", "protect", "earlier web")]
#[case::new_rule("generation: 2", "protect", "web earlier")]
#[case::demoted("generation: 2", "monitor", "web earlier")]
#[case::suspended("generation: 1, annotations: {GROUP/suspended: now}", "protect", "web earlier")]
#[case::end_of_trial(
    "generation: 1, annotations: {GROUP/revert-at: '2020-01-01T00:00:00Z'}",
    "protect",
    "web earlier"
)]
#[tokio::test]
async fn a_change_that_may_end_blocking_comes_first(
    #[case] metadata: &str,
    #[case] mode: &str,
    #[case] expected: &str,
    #[values(false, true)] is_before_start: bool,
) {
    let policy = enforced_policy("web", metadata, mode);
    let mut controller = busy_controller(&[&native_policy("web")]);
    if is_before_start {
        controller.cache.lock().apply(&applied(&policy));
        controller.enqueue_all();
    } else {
        controller.apply(applied(&policy), Timestamp(0));
    }
    controller.enqueue_due();
    assert_eq!(queued(&controller).await, expected);
}

#[rstest::rstest]
#[case::closed("new-workloads-ingress", "protect", "web")]
#[case::only_monitored("new-workloads-ingress", "monitor", "earlier")]
#[case::open("new-workloads-egress", "protect", "earlier")]
#[tokio::test]
async fn a_new_policy_comes_first_if_a_default_deny_blocks_its_pods(
    #[case] default_deny: &str,
    #[case] mode: &str,
    #[case] first: &str,
) {
    let native = native_policy(default_deny);
    let default_deny = enforced_policy(default_deny, "generation: 1", "protect");
    let mut controller = busy_controller(&[&native, &default_deny]);
    controller.apply(applied(&enforced_policy("web", "generation: 1", mode)), Timestamp(0));
    assert_eq!(controller.queue.next().await.name, first);
}

#[rstest::rstest]
#[case::nothing(None, "earlier")]
#[case::own_namespace(Some("shop"), "earlier web")]
#[case::namespace_of_a_peer(Some("bank"), "earlier web")]
#[case::another_namespace(Some("blog"), "earlier")]
#[tokio::test]
async fn a_resync_queues_a_policy_only_after_a_change_near_it(
    #[case] namespace: Option<&str>,
    #[case] expected: &str,
) {
    let policy = "
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata: {name: web, namespace: shop}
spec: {mode: monitor, backend: kubernetes, kubernetes: {podSelector: {}}}
status: {rules: [{peer: {namespace: bank}, port: 1, protocol: TCP, provenance: observed, count: 1}]}";
    let mut controller = busy_controller(&[policy]);
    if let Some(namespace) = namespace {
        let pod =
            format!("apiVersion: v1\nkind: Pod\nmetadata: {{name: a, namespace: {namespace}}}");
        controller.apply(applied(&pod), Timestamp(0));
    }
    controller.resync();
    assert_eq!(queued(&controller).await, expected);
}
