//! Verdicts and logs, as the sources and documents of other projects define them.

use rstest::rstest;
use serde_json::Value;

use crate::environment::{Environment, Run};

/// Learns a recording of `tests/testdata/specifications`, and protects all without waiting.
pub(crate) fn protect(environment: &Environment, flows: &str, state: &str) -> Run {
    environment
        .run_ok(&format!("learn --input-file {flows} --cluster-state {state} --dir policies"));
    environment.run("promote --all -A --protect --accept monitor,unseen --min-window 0s --quiet-period 0s --dir policies")
}

fn environment() -> Environment {
    Environment::with_testdata("specifications")
}

/// Whether `web` reaches the ports 80 and 443 of the Service, which both lead to 8080.
fn reaches_service(environment: &Environment, policies: &str) -> [bool; 2] {
    [80, 443].map(|port| {
        let run = environment.run(&format!("check --from shop/deployment/web --to shop/service/api:{port} --cluster-state eks-two.yaml {policies} -o json"));
        run.stdout.parse::<Value>().unwrap()["verdict"] == "allow"
    })
}

#[rstest]
#[case::target_port("podSelector: {}", "{port: 8080}", [true, false])]
#[case::port_of_the_service("podSelector: {}", "{port: 80}, {port: 443}", [false, false])]
#[case::all_ports("podSelector: {}", "", [true, true])]
#[case::whole_protocol("podSelector: {}", "{protocol: TCP}", [true, true])]
#[case::other_protocol("podSelector: {}", "{port: 8080, protocol: UDP}", [false, false])]
#[case::range_from_the_target("podSelector: {}", "{port: 8080, endPort: 8090}", [true, true])]
#[case::range_around_the_target("podSelector: {}", "{port: 1, endPort: 9000}", [false, false])]
#[case::other_pods("podSelector: {matchLabels: {app: db}}", "{port: 8080}", [false, false])]
#[case::block("ipBlock: {cidr: 10.96.1.2/32}", "{port: 443}", [false, true])]
#[case::block_with_the_target("ipBlock: {cidr: 10.0.0.0/8}", "{port: 8080}", [false, false])]
fn amazon_opens_the_first_port_to_a_target(
    #[case] peer: &str,
    #[case] ports: &str,
    #[case] expected: [bool; 2],
) {
    let environment = environment();
    environment.write("policy.yaml", format!(
        "{{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {{name: web, namespace: shop}}, \
         spec: {{podSelector: {{}}, policyTypes: [Egress], egress: [{{to: [{{{peer}}}], ports: [{ports}]}}]}}}}"
    ));
    assert_eq!(reaches_service(&environment, "-f policy.yaml"), expected);
}

#[rstest]
#[case::first(2, [true, false])]
#[case::both(4, [true, true])]
fn learned_rules_open_the_called_ports_of_a_service(
    #[case] lines: usize,
    #[case] expected: [bool; 2],
) {
    let environment = environment();
    environment.write(
        "log",
        environment.read("second-port.log").split_inclusive('\n').take(lines).collect::<String>(),
    );
    let run = protect(&environment, "log", "eks-two.yaml");
    assert_eq!((run.code, reaches_service(&environment, "--dir policies")), (0, expected), "{run}");
}

#[test]
fn a_call_that_a_sidecar_could_not_make_is_a_violation_and_no_rule() {
    let environment = environment();
    protect(&environment, "blocked.log", "sidecars.yaml");
    environment.run_ok("promote --all -A --dir policies");
    let run = environment.run("violations --input-file blocked.log --cluster-state sidecars.yaml --exit-code --dir policies");
    assert!(run.code == 1 && run.stdout.contains("5432/TCP"), "{run}");
}

#[rstest]
#[case::gateway_first(&[0, 1], 0)]
#[case::server_first(&[1, 0], 0)]
#[case::many(&[1, 0, 0, 1, 1, 0], 0)]
#[case::another_client(&[0, 1, 1], 1)]
fn the_line_of_a_gateway_names_the_client_of_its_server(
    #[case] order: &[usize],
    #[case] code: i32,
) {
    let environment = environment();
    let log = environment.read("gateway.log");
    let lines: Vec<_> = log.split_inclusive('\n').collect();
    environment.write("log", order.iter().map(|number| lines[*number]).collect::<String>());
    let run = protect(&environment, "log", "sidecars.yaml");
    assert_eq!(run.code, code, "{run}");
    let funnel = environment.run_ok("learn --input-file log --cluster-state sidecars.yaml -o json");
    assert_eq!(funnel.parse::<Value>().unwrap()["received"], order.len());
}

#[rstest]
#[case::column(
    "time,client,server,port,protocol,action\n1796112000,10.244.1.10,10.244.2.20,5432,6,REJECT",
    "action"
)]
#[case::field(r#"{"time":1796112000,"client":"10.244.1.10","server":"10.244.2.20","port":5432,"protocol":6,"result":"drop"}"#, "result")]
#[case::letter_case(r#"{"time":1796112000,"client":"10.244.1.10","server":"10.244.2.20","port":5432,"protocol":6,"Verdict":"deny"}"#, "enied")]
fn a_denial_under_another_name_earns_no_rule(#[case] log: &str, #[case] message: &str) {
    let run = environment()
        .run_with_input("learn --input-file - --cluster-state eks.yaml", log.as_bytes());
    assert!(!run.stdout.contains("5432") && run.stderr.contains(message), "{run}");
}

#[test]
fn the_stored_selector_of_an_application_counts() {
    let environment = environment();
    let run = protect(&environment, "db.csv", "synced.yaml");
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains("keep these pods open after each sync"), "{run}");
    environment.run_ok("check --from shop/deployment/web --to shop/statefulset/db:5432 --cluster-state synced.yaml --dir policies");
}

#[rstest]
#[case("deny", "unknown")]
#[case("all-unauthenticated", "allow")]
fn the_default_policy_of_linkerd_is_read_from_its_proxy(
    #[case] policy: &str,
    #[case] verdict: &str,
) {
    let environment = environment();
    let proxy = serde_json::json!({"name": "linkerd-proxy", "env": [{"name": "LINKERD2_PROXY_INBOUND_DEFAULT_POLICY", "value": policy}]});
    let pod = serde_json::json!({
        "apiVersion": "v1", "kind": "Pod", "spec": {"containers": [proxy]},
        "metadata": {"name": "meshed", "namespace": "shop", "labels": {"linkerd.io/control-plane-ns": "linkerd"}},
    });
    environment.write("pod.json", pod.to_string());
    let run = environment.run("check --from shop/deployment/web --to shop/pod/meshed:80 --cluster-state gke.yaml --cluster-state pod.json -o json");
    assert_eq!(run.stdout.parse::<Value>().unwrap()["verdict"], verdict, "{run}");
}

#[rstest]
#[case(&["--disable-network-policy", "false"], false)]
#[case(&["--disable-network-policy=false"], false)]
#[case(&["--disable-network-policy", "true"], true)]
#[case(&["--disable-network-policy", "--debug", "false"], true)]
fn k3s_may_record_a_flag_and_its_value_apart(#[case] flags: &[&str], #[case] is_off: bool) {
    let environment = environment();
    let arguments = serde_json::json!([&["server"], flags].concat()).to_string();
    let node = serde_json::json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "server", "annotations": {"k3s.io/node-args": arguments}}});
    environment.write("node.json", node.to_string());
    let run = environment.run("derive -f manifests --cluster-state node.json");
    assert_eq!(run.stderr.contains("without its network policy controller"), is_off, "{run}");
}

#[test]
fn each_result_of_sarif_is_in_a_file() {
    let environment = environment();
    environment
        .write("pod.yaml", "{apiVersion: v1, kind: Pod, metadata: {name: web, namespace: shop}}");
    let log: Value = environment.run_ok("audit -f pod.yaml -o sarif").parse().unwrap();
    let location = &log["runs"][0]["results"][0]["locations"][0];
    assert_eq!(location["physicalLocation"]["artifactLocation"]["uri"], "pod.yaml", "{log}");
}
