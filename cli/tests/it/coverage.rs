//! What nobody has watched is named, and is neither safe nor a finding.

use rstest::rstest;
use serde_json::{Value, json};

use crate::environment::Environment;
use crate::real_networks::unpack;
use crate::specifications::protect;

/// The policies whose check `source` fails, with its details.
fn unwatched(environment: &Environment) -> Vec<String> {
    let run = environment
        .run("promote --all -n shop --protect --accept monitor --dry-run -o json --dir policies");
    let output: Value = run.stdout.parse().unwrap();
    let items = output["items"].as_array().unwrap().iter().filter_map(|item| {
        let mut checks = item["preflight"].as_array()?.iter();
        let check = checks.find(|check| check["item"] == "source" && check["result"] == "fail")?;
        Some(format!("{}: {}", item["name"].as_str()?, check["details"][0].as_str()?))
    });
    items.collect()
}

#[test]
fn a_workload_without_a_sidecar_is_not_watched_by_the_log_of_sidecars() {
    let environment = Environment::with_testdata("specifications");
    assert_eq!(protect(&environment, "one-end.log", "sidecars.yaml").code, 1);
    let expected = ["egress", "ingress"].map(|direction| {
        format!("statefulset-db-{direction}: its own side: the log has only the lines of its peers")
    });
    assert_eq!(unwatched(&environment), expected);
    let audit = environment.run_ok("audit --input-file one-end.log --cluster-state sidecars.yaml");
    let words = audit.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(words.contains("statefulset-db-egress (its own side"), "{audit}");
}

#[test]
fn a_port_that_skips_the_sidecar_is_named() {
    let environment = Environment::with_testdata("specifications");
    let mut state: Value = serde_saphyr::from_str(&environment.read("sidecars.yaml")).unwrap();
    for object in state["items"].as_array_mut().unwrap() {
        let path = if object["kind"] == "Pod" { "/metadata" } else { "/spec/template/metadata" };
        if let Some(metadata) = object.pointer_mut(path) {
            metadata["annotations"]["traffic.sidecar.istio.io/excludeOutboundPorts"] =
                "3306".into();
        }
    }
    environment.write("state.json", state.to_string());
    protect(&environment, "gateway.log", "state.json");
    assert_eq!(
        unwatched(&environment),
        ["deployment-web-egress: port 3306, which skips its sidecar"]
    );
}

#[rstest]
#[case(["egress", "ingress"], "deployment-api-ingress")]
#[case(["ingress", "egress"], "deployment-web-egress")]
fn the_log_of_a_node_is_missed_until_it_is_learned(
    #[case] order: [&str; 2],
    #[case] missing: &str,
) {
    let environment = Environment::with_testdata("specifications");
    let log = environment.read("second-port.log");
    let [first, both] = order.map(|direction| {
        environment.write(
            "log",
            log.split_inclusive('\n').filter(|line| line.contains(direction)).collect::<String>(),
        );
        environment.run_ok("learn --input-file log --cluster-state eks-two.yaml --dir policies");
        unwatched(&environment)
    });
    assert!(
        first.len() == 1 && first[0].starts_with(missing) && both.is_empty(),
        "{first:?} {both:?}"
    );
}

#[test]
fn a_log_of_two_clusters_is_refused() {
    let run = Environment::with_testdata("specifications")
        .run("learn --input-file two-clusters.jsonl --cluster-state gke.yaml");
    assert!(run.code == 2 && run.stderr.contains("mixes the clusters prod and staging"), "{run}");
}

/// `web` on the node n1 calls `api` on n2 each minute, and n2 reports until `last_report`.
fn learn_minutes(environment: &Environment, minutes: std::ops::Range<i64>, last_report: i64) {
    let reports = minutes.flat_map(|minute| [(minute, "Src"), (minute, "Dst")]);
    let lines = reports.filter(|(minute, reporter)| *reporter == "Src" || *minute <= last_report).map(|(minute, reporter)| {
        let key = json!({
            "sourceName": "web-*", "sourceNamespace": "shop", "sourceType": "WorkloadEndpoint",
            "destName": "api-*", "destNamespace": "shop", "destType": "WorkloadEndpoint",
            "destPort": "8080", "proto": "tcp", "reporter": reporter, "action": "Allow",
        });
        let start = 1_788_220_800 + minute * 60;
        let flow = json!({
            "Key": key, "startTime": start, "endTime": start + 15, "sourceLabels": ["app=web"], "destLabels": ["app=api"],
            "packetsIn": 5, "packetsOut": 5, "numConnectionsStarted": 1,
        });
        format!("{}\n", json!({"flow": flow}))
    });
    environment.write("log", lines.collect::<String>());
    environment.run_ok("learn --input-file log --cluster-state objects.yaml --dir policies");
}

#[rstest]
#[case::reports(9, false)]
#[case::is_late(8, false)]
#[case::has_stopped(3, true)]
#[case::never_reported(-1, true)]
fn a_silent_node_fails_the_preflight_until_it_reports(
    #[case] last_report: i64,
    #[case] is_silent: bool,
) {
    let environment = Environment::with_testdata("agreement/control-allowed");
    learn_minutes(&environment, 0..10, last_report);
    let silent = "statefulset-api-ingress: its pods on the node n2, which sends no flows";
    assert_eq!(unwatched(&environment).concat(), if is_silent { silent } else { "" });
    for verb in ["audit", "map --output-file -", "diff --draft policy.yaml"] {
        let run =
            environment.run(&format!("{verb} -n shop --cluster-state objects.yaml --dir policies"));
        let words = run.to_string().split_whitespace().collect::<Vec<_>>().join(" ");
        assert_eq!(
            words.contains("statefulset-api-ingress (its pods on the node n2"),
            is_silent,
            "{run}"
        );
    }
    learn_minutes(&environment, 10..20, 20);
    assert_eq!(unwatched(&environment), [""; 0]);
}

#[rstest]
#[case::may_contain_it("203.0.113.7/32", false)]
#[case::is_private("10.1.2.3/32", true)]
fn a_hidden_public_address_is_denied_only_if_no_block_may_have_it(
    #[case] block: &str,
    #[case] is_denied: bool,
) {
    let environment = Environment::with_testdata("real/calico-vxlan");
    let flows = unpack(&environment, "flows.gz");
    environment.write(
        "log",
        flows.split_inclusive('\n').filter(|line| line.contains("\"pub\"")).collect::<String>(),
    );
    environment.write("policy.yaml", format!(
        "{{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {{name: out, namespace: shop}}, \
         spec: {{podSelector: {{}}, policyTypes: [Egress], egress: [{{to: [{{ipBlock: {{cidr: {block}}}}}]}}]}}}}"
    ));
    let run = environment
        .run("audit --all -n shop --cluster-state state.gz -f policy.yaml --input-file log");
    assert_eq!(run.stdout.contains("cannot reach the outside on 443"), is_denied, "{run}");
}

#[test]
fn a_stranger_beside_a_rule_for_one_private_address_is_no_unexpected_denial() {
    let environment = Environment::with_testdata("real/calico-vxlan");
    environment.run_ok("learn --input-file flows.gz --cluster-state state.gz --dir policies");
    environment.run_ok("allow -n shop u9jzeev --cidr 172.30.0.2/32 --dir policies");
    environment.run_ok(
        "promote deployment-api-ingress -n shop --protect --accept window,new-rules,monitor,unseen --dir policies",
    );
    let run = environment
        .run("violations -n shop --input-file denied.gz --cluster-state state.gz --dir policies");
    assert!(run.stdout.contains("no-rule") && !run.to_string().contains("unexpected"), "{run}");
}
