//! Drops that no rule would mend ask for none.

use rstest::rstest;
use serde_json::{Value, json};

use super::{LONG_AGO, PROTECT, Shop, Workload, denied, hidden, passed, with};

const API: &str = "10.244.1.2";
const DB: &str = "10.244.1.3";
const CLUSTER_IP: &str = "10.96.0.7";

const SERVICE: &str = "{apiVersion: v1, kind: Service, metadata: {name: db, namespace: shop}, spec: {clusterIP: 10.96.0.7, selector: {app: db}, ports: [{port: 5432}]}}";

const JUST_AFTER: &str = "2026-09-02T12:00:20Z";
const AN_HOUR_AFTER: &str = "2026-09-02T13:00:00Z";

const NO_ENDPOINTS: &str = "api shop/service/db 5432/TCP no-endpoints";
const PRIVATE: &str = "api network/pvt 5432/TCP no-rule";

/// `api` may call `db`, and `web` may not.
fn protected(db: Workload<'_>) -> Shop {
    let clients = || [Workload::new("api", API), Workload::new("web", "10.244.1.4")];
    let with_db = |db| clients().into_iter().chain([db]).collect::<Vec<_>>();
    let shop = Shop::new(&with_db(Workload::new("db", DB)), &[SERVICE]);
    shop.learn(&[passed(API, DB, 5432)]);
    shop.run_ok("promote namespace/shop --scope workload");
    shop.run_ok(PROTECT);
    shop.set_objects(&with_db(db), &[SERVICE]);
    shop
}

fn by_enforcer() -> Value {
    denied(API, CLUSTER_IP, 5432, "Egress")
}

fn by_firewall() -> Value {
    with(by_enforcer(), &json!({"direction": null}))
}

fn by_calico(client: &str) -> Value {
    hidden(by_enforcer(), client, "private")
}

#[rstest]
#[case::node_agent(by_firewall(), LONG_AGO, false, NO_ENDPOINTS)]
#[case::firewall(
    by_firewall(),
    LONG_AGO,
    true,
    "api external/10.96.0.7 5432/TCP denied-by-no-known-policy"
)]
#[case::wrong_port(
    denied(API, CLUSTER_IP, 80, "Egress"),
    LONG_AGO,
    true,
    "api shop/service/db 80/TCP no-endpoints"
)]
#[case::enforcer(by_enforcer(), JUST_AFTER, true, NO_ENDPOINTS)]
#[case::restarted(by_calico("api"), JUST_AFTER, true, NO_ENDPOINTS)]
#[case::down_for_long(by_calico("api"), LONG_AGO, false, PRIVATE)]
#[case::running_all_the_time(by_calico("api"), LONG_AGO, true, PRIVATE)]
#[case::restarted_at_another_time(by_calico("api"), AN_HOUR_AFTER, true, PRIVATE)]
#[case::another_client(by_calico("web"), JUST_AFTER, true, "web network/pvt 5432/TCP no-rule")]
fn a_drop_names_the_service_that_had_no_endpoints(
    #[case] flow: Value,
    #[case] started_at: &str,
    #[case] is_ready: bool,
    #[case] expected: &str,
) {
    let shop = protected(Workload { started_at, is_ready, ..Workload::new("db", DB) });
    shop.learn(&[flow]);
    assert_eq!(shop.rows(), [expected]);
    assert_eq!(shop.questions().is_empty(), !expected.ends_with("no-rule"));
}

#[test]
fn a_service_without_pods_does_not_explain_drops_to_a_private_network() {
    let shop = protected(Workload::new("db", DB));
    let objects = Workload::new("db", DB).objects();
    let scaled_down = objects.split("\n---\n").next().unwrap();
    shop.set_objects(&[Workload::new("api", API)], &[SERVICE, scaled_down]);
    shop.learn(&[by_calico("api")]);
    assert_eq!(shop.rows(), [PRIVATE]);
}

#[rstest]
#[case::just_finished("2026-09-02T11:59:55Z", "shop/pod/report")]
#[case::finished_long_ago(LONG_AGO, "external/10.244.1.9")]
fn a_late_attempt_belongs_to_the_pod_that_has_just_finished(
    #[case] end: &str,
    #[case] client: &str,
) {
    let pod = format!(
        "{{apiVersion: v1, kind: Pod, metadata: {{name: report, namespace: shop, labels: {{app: report}}}}, status: {{phase: Succeeded, podIP: 10.244.1.9, containerStatuses: [{{name: c, state: {{terminated: {{finishedAt: '{end}'}}}}}}]}}}}"
    );
    let shop = protected(Workload::new("db", DB));
    shop.set_objects(&[Workload::new("db", DB)], &[&pod]);
    shop.learn(&[denied("10.244.1.9", DB, 5432, "Ingress")]);
    assert_eq!(shop.rows(), [format!("{client} db 5432/TCP no-rule")]);
}

#[rstest]
#[case::learned(passed("10.244.1.9", DB, 5432))]
#[case::dropped(denied("10.244.1.9", DB, 5432, "Ingress"))]
fn the_address_of_an_unknown_pod_is_not_offered_for_a_rule(#[case] flow: Value) {
    let shop = protected(Workload::new("db", DB));
    shop.learn(&[flow]);
    let diff = shop.run("diff namespace/shop").stdout;
    assert!(diff.contains("any later pod may get this address"), "{diff}");

    let before = shop.0.files("policies");
    let allow = shop.run(&format!("allow {}", shop.questions()[0].0));
    assert!(allow.stderr.contains("has the address of a pod"), "{allow}");
    assert_eq!(shop.0.files("policies"), before);
}

#[test]
fn a_drop_that_none_of_our_policies_caused_does_not_fail_the_exit_code() {
    let shop = protected(Workload::new("db", DB));
    shop.learn(&[by_firewall()]);
    assert_eq!(shop.run_ok("violations --exit-code --no-headers").lines().count(), 1);
}
