//! Recordings of real Cilium, Calico and Istio (`tests/testdata/real`), each with the right result.

use rstest::rstest;

use crate::environment::Environment;
use crate::learning_reports::assert_output;

const PROTECT: &str =
    "promote --protect --accept window,new-rules,monitor,unseen --cluster-state state.gz";
const FORCE: &str =
    "--deny-uncovered all --accept restart,future-targets,open,unattributed,secrets,host-network";
const VIOLATIONS: &str = "violations -A --input-file denied.gz --cluster-state state.gz";

fn learn(network: &str) -> Environment {
    Environment::shared(network, || {
        let environment = Environment::with_testdata(&format!("real/{network}"));
        let learn = "learn --input-file flows.gz --cluster-state state.gz";
        assert_output(&environment, learn, &["exit 0", " 0 errors"]);
        environment
    })
}

/// Protects the `selection`, with its undecided connections kept blocked.
fn protect_anyway(environment: &Environment, selection: &str) {
    environment.block_undecided(&format!("{selection} --cluster-state state.gz --dir policies"));
    assert_output(environment, &format!("{PROTECT} {selection} {FORCE}"), &["exit 0"]);
}

/// The IDs and flags of the `allow` commands that a text advises.
fn advice(text: &str) -> impl Iterator<Item = &str> {
    text.lines().filter_map(|line| Some(line.split_once("kubectl netenf allow ")?.1))
}

#[rstest]
#[case::masqueraded_client("cilium", "diff edge/deploy/np", "<- nodeport/edge/np 8080", "node/")]
#[case::external_ip("cilium", "diff edge/deploy/extip", "<- nodeport/edge/extip 8080", "node/")]
#[case::ignored_label(
    "cilium",
    "export edge/deploy/odd --assume-protect --accept window,new-rules,restart",
    "team: x",
    "kubernetes.io/name"
)]
#[case::service_loopback("cilium", "diff shop/deploy/api", "<- shop/deployment/web", "app=api")]
#[case::selector_as_name("cilium", "diff -A", "external/a.img.example.test", "external/*")]
#[case::api_server(
    "calico",
    "diff deployment-api-egress -n shop",
    "--cidr 172.30.0.254/32",
    "may be a node"
)]
#[case::refused_attempt(
    "calico",
    "diff shop/sts/db",
    "uncovered <- other/deployment/stranger 9999",
    "allow <- other/"
)]
#[case::idle_connection(
    "calico",
    "diff shop/deploy/cache",
    "allow <- shop/deployment/consumer 5672",
    "Unanswered"
)]
#[case::router("cilium", "diff -A", "an address in the pod range of node-1", "node/169")]
#[case::open_in_many_windows(
    "calico",
    "diff shop/deploy/cache",
    "consumer 5672/TCP 1 time",
    "Unanswered"
)]
#[case::own_namespace("calico", "get -A", "shop", "calico-system")]
#[case::matched_api_server("cilium", "allow uzj9c60 -A", "allows uzj9c60", "may have no effect")]
#[case::operator(
    "calico",
    "audit --cluster-state state.gz --all",
    "low empty-peer Calico",
    "medium empty-peer Calico"
)]
#[case::pods_of_a_deployment(
    "calico",
    "derive -f state.gz --scope workload --form proposal",
    "deployment-api-egress",
    "no known workload reads"
)]
#[case::own_service(
    "istio",
    "diff shop/deploy/site",
    "allow <- cluster.local/ns/shop/sa/site 8080",
    "? uncovered"
)]
#[case::server_outside(
    "istio",
    "diff legacy/deploy/billing",
    "server is outside the mesh",
    "the caller"
)]
#[case::open_connection(
    "istio",
    "diff shop/sts/db",
    "allow <- cluster.local/ns/ops/sa/reports 5432/TCP 1 time",
    "? uncovered"
)]
fn proposals_fit_the_network(
    #[case] network: &str,
    #[case] command: &str,
    #[case] right: &str,
    #[case] wrong: &str,
) {
    let text = assert_output(&learn(network), command, &[right]);
    assert!(!text.contains(wrong), "{text}");
}

#[rstest]
#[case::older_than_felix(
    "calico",
    "shop/deploy/cache",
    "kubectl rollout restart deployment/cache -n shop"
)]
#[case::unseen_pool(
    "calico",
    "shop/deploy/cache",
    "shop/deployment/cache 5672/TCP: not seen yet; declared in"
)]
#[case::outside_the_mesh(
    "istio",
    "legacy/deploy/billing",
    "no enforcer: it selects pods outside the mesh"
)]
fn the_preflight_names_what_the_flows_hide(
    #[case] network: &str,
    #[case] workload: &str,
    #[case] expected: &str,
) {
    assert_output(&learn(network), &format!("{PROTECT} {workload}"), &[expected]);
}

#[test]
fn a_pod_that_is_younger_than_felix_needs_no_restart() {
    let text =
        assert_output(&learn("calico"), &format!("{PROTECT} shop/deploy/consumer"), &["exit 0"]);
    assert!(!text.contains("restart"), "{text}");
}

#[rstest]
#[case::service("10.96.0.1", &["exit 1", "is the address of a Service"])]
#[case::endpoint("172.30.0.254", &["exit 0", "rules that are not verified"])]
fn a_hidden_address_is_not_verified(#[case] address: &str, #[case] expected: &[&str]) {
    let environment = learn("calico");
    let id = environment.uncovered_id("deployment-api-egress", "NoAddress");
    assert_output(&environment, &format!("allow {id} --cidr {address}/32 -A"), &["exit 0"]);
    assert_output(
        &environment,
        &format!("{PROTECT} deployment-api-egress -n shop --accept restart"),
        expected,
    );
}

#[test]
#[ignore = "slow; `make test-slow` runs it"]
fn after_all_advice_only_the_unseen_pools_are_undecided() {
    let environment = learn("cilium");
    let diff = environment.run("diff -A --dir policies").stdout;
    for arguments in advice(&diff) {
        // One rule may cover several items.
        environment.run(&format!("allow {arguments} -A --dir policies"));
    }
    let protect = format!("{PROTECT} --all -n shop --accept restart");
    let expected =
        ["shop: 2 undecided connections hint:", "queue 6379/TCP", "stream.example.test 9000/TCP"];
    assert_output(&environment, &protect, &expected);
}

#[test]
fn allow_names_the_id_at_the_other_end() {
    let environment = learn("cilium");
    let client = environment.uncovered_id("deployment-worker-egress", "Unanswered");
    let allow = |id| environment.run(&format!("allow {id} -A --dir policies")).stderr;
    let output = allow(&client);
    let [arguments] = &advice(&output).collect::<Vec<_>>()[..] else { panic!("{output}") };
    assert!(
        environment
            .run_ok(&format!("allow {arguments}"))
            .contains("deployment-stats-ingress allows")
    );
}

#[test]
fn a_drop_that_the_rules_allow_is_the_first_violation() {
    let environment = learn("cilium");
    protect_anyway(&environment, "--all -A");
    let table = environment.run(&format!("{VIOLATIONS} --dir policies")).stdout;
    let first: Vec<_> = table.lines().nth(1).unwrap().split_whitespace().collect();
    let expected =
        "edge/deployment/odd edge/deployment/plain 8080/TCP ingress protect unexpected-denial";
    assert_eq!(first[4..].join(" "), expected);
    assert_eq!(table.matches("unexpected-denial").count(), 1);

    let text = assert_output(
        &environment,
        "learn --input-file denied.gz --cluster-state state.gz",
        &["exit 0"],
    );
    assert!(!text.contains("no selected workload"), "{text}");
    assert_output(&environment, &format!("allow {} -A", first[1]), &["exit 1", "would not help"]);
    assert_output(
        &environment,
        "demote edge/deploy/plain --to proposal",
        &["exit 0", "correct the rule"],
    );
}

#[test]
fn a_global_default_deny_hides_no_violation() {
    let environment = learn("calico");
    protect_anyway(&environment, "shop/sts/db");
    assert_output(
        &environment,
        VIOLATIONS,
        &["7001/TCP ingress protect no-rule", "7002/TCP ingress protect no-rule"],
    );
}

#[test]
fn a_policy_of_ours_blocks_nothing_outside_the_mesh() {
    let check = "check --from shop/deploy/web --to legacy/deploy/billing:8080 --assume-protect --cluster-state state.gz";
    assert_output(&learn("istio"), check, &["exit 0"]);
}

#[rstest]
#[case::without_dns_proxy(
    "{apiVersion: v1, kind: ConfigMap, metadata: {name: cilium-config, namespace: kube-system}, data: {enable-l7-proxy: 'false'}}",
    "Cilium would refuse"
)]
#[case::on_no_node(
    "{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: cilium, namespace: kube-system}, \
     spec: {selector: {matchLabels: {k8s-app: cilium}}, template: {spec: {hostNetwork: true, containers: [{name: cilium-agent, image: cilium/cilium}]}}}, \
     status: {observedGeneration: 1, desiredNumberScheduled: 0}}",
    "runs on no node"
)]
fn a_cilium_that_would_not_enforce_the_policy_fails(#[case] object: &str, #[case] cause: &str) {
    let environment = learn("cilium");
    let id = environment.uncovered_id("deployment-web-egress", "External");
    assert_output(&environment, &format!("allow {id} --name -A"), &["exit 0"]);
    environment.write("changed.yaml", object);
    let protect = format!("{PROTECT} --cluster-state changed.yaml deployment-web-egress -n shop");
    assert_output(&environment, &protect, &["exit 1", cause]);
}

#[test]
fn a_selector_without_the_ignored_label_gets_no_other_pods() {
    let environment = Environment::with_testdata("real/cilium");
    environment.write("other.yaml", "{apiVersion: v1, kind: Pod, metadata: {name: other, namespace: edge, labels: {team: x}}, spec: {containers: []}}");
    environment.run_ok("learn --input-file flows.gz --cluster-state state.gz --cluster-state other.yaml --dir policies");
    assert_output(
        &environment,
        &format!("{PROTECT} edge/deploy/odd"),
        &["exit 1", "ignores the label kubernetes.io/name"],
    );
}

#[rstest]
#[case::one_of("In, values: [odd]")]
#[case::exists("Exists")]
fn an_expression_that_requires_an_ignored_label_fails(#[case] operator: &str) {
    let environment = learn("cilium");
    let policy = "{apiVersion: networkenforcer.kubewarden.io/v1alpha1, kind: WorkloadNetworkPolicy, \
        metadata: {name: own, namespace: edge}, spec: {backend: kubernetes, mode: monitor, kubernetes: \
        {podSelector: {matchLabels: {app: own}}, policyTypes: [Ingress], ingress: [{from: [{podSelector: \
        {matchExpressions: [{key: kubernetes.io/name, operator: OPERATOR}]}}]}]}}}";
    environment.write("policies/own.yaml", policy.replace("OPERATOR", operator));
    let expected = ["exit 1", "ignores the label kubernetes.io/name"];
    assert_output(&environment, &format!("{PROTECT} own -n edge"), &expected);
}

/// The text of a file of the recording.
pub(crate) fn unpack(environment: &Environment, name: &str) -> String {
    std::io::read_to_string(flate2::read::GzDecoder::new(
        std::fs::File::open(environment.path(name)).unwrap(),
    ))
    .unwrap()
}

#[test]
fn a_dropped_ping_is_a_violation() {
    let environment = learn("cilium");
    protect_anyway(&environment, "shop/deploy/api");
    let mut drop: serde_json::Value =
        unpack(&environment, "denied.gz").lines().next().unwrap().parse().unwrap();
    drop["flow"]["l4"] = serde_json::json!({"ICMPv4": {"type": 8}});
    environment.write("denied.gz", drop.to_string());
    assert_output(&environment, VIOLATIONS, &["shop/deployment/api ICMP ingress protect no-rule"]);
}

#[rstest]
#[case::earlier("2026-12-27", false)]
#[case::later("2026-12-29", true)]
fn a_name_replaces_its_address_unless_that_is_still_used(
    #[case] day: &str,
    #[case] is_listed: bool,
) {
    let environment = Environment::with_testdata("real/cilium");
    let flows = unpack(&environment, "flows.gz");
    let calls =
        flows.lines().filter(|line| line.contains(r#""destination_names":["a.img.example.test"]"#));
    let first: serde_json::Value = calls.clone().next().unwrap().parse().unwrap();
    let unnamed = calls.map(|line| {
        line.replace("destination_names", "other")
            .replace("fqdn:", "other:")
            .replace("2026-12-28", day)
    });
    environment.write("unnamed", unnamed.collect::<Vec<_>>().join("\n"));
    for file in ["unnamed", "flows.gz"] {
        assert_output(
            &environment,
            &format!("learn --input-file {file} --cluster-state state.gz"),
            &["exit 0"],
        );
    }
    let diff =
        assert_output(&environment, "diff edge/deploy/cdn", &["external/a.img.example.test"]);
    assert_eq!(
        diff.contains(&format!(
            "external/{} ",
            first["flow"]["IP"]["destination"].as_str().unwrap()
        )),
        is_listed,
        "{diff}"
    );
}

#[test]
fn a_private_network_on_the_port_of_a_service_names_it() {
    let environment = Environment::with_testdata("real/calico");
    assert_output(
        &environment,
        "learn --input-file start.gz --cluster-state state.gz",
        &["exit 0"],
    );
    assert_output(
        &environment,
        "diff shop/deploy/worker",
        &["may be the Service cache before it had endpoints"],
    );
}

#[rstest]
#[case::dns_proxy_widens(
    "calico",
    "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: closed, namespace: shop}, spec: {podSelector: {matchLabels: {app: api}}, policyTypes: [Egress]}}",
    "export --dns-proxy -n shop",
    "denied to them now: shop/deployment/api hint"
)]
#[case::custom_action(
    "istio",
    "{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {name: ask, namespace: shop}, spec: {action: CUSTOM, provider: {name: a}, rules: [{}]}}",
    "audit",
    "not-enforced AuthorizationPolicy shop/ask its pods have no sidecar"
)]
fn the_effect_of_another_policy_is_named(
    #[case] network: &str,
    #[case] policy: &str,
    #[case] command: &str,
    #[case] expected: &str,
) {
    let environment = learn(network);
    environment.write("policy.yaml", policy);
    assert_output(
        &environment,
        &format!("{command} --cluster-state state.gz --cluster-state policy.yaml"),
        &[expected],
    );
}

#[test]
fn the_rule_of_a_client_that_has_finished_is_no_empty_peer() {
    let environment = Environment::with_testdata("real/istio");
    environment
        .write("flows.gz", unpack(&environment, "flows.gz").replace("/sa/reports", "/sa/job"));
    assert_output(
        &environment,
        "learn --input-file flows.gz --cluster-state state.gz",
        &["exit 0"],
    );
    assert_output(&environment, "diff shop/sts/db", &["/sa/job"]);
    let audit = assert_output(
        &environment,
        "audit --assume-protect --cluster-state state.gz",
        &["finding"],
    );
    assert!(!audit.contains("/sa/job"), "{audit}");
}
