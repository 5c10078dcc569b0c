//! Each listed drop gets its rule, or is named.

use rstest::rstest;
use serde_json::Value;

use super::repositories::run_with_renderers;
use super::{API, allow, changed_lines, deployment, policy, shop};
use crate::environment::Environment;
use crate::recording::denied_connection;

fn dropped(server: &'static str, address: &'static str, pod: &'static str) -> String {
    let line = denied_connection(
        ("web-7d9f8b6c5-abcde", "10.244.1.10", "web"),
        (pod, address, server),
        8080,
        &Value::Null,
    );
    format!("{}\n", line.trim_end())
}

fn ids(table: &str) -> String {
    table
        .lines()
        .skip(1)
        .filter_map(|row| row.split_whitespace().nth(1))
        .collect::<Vec<_>>()
        .join(" ")
}

#[test]
fn ids_that_get_no_rule_are_named_and_the_others_are_done() {
    let environment = shop();
    let canary = deployment("shop", "canary", "app: report, track: canary");
    let spec = "  podSelector: {matchExpressions: [{key: track, operator: DoesNotExist}, {key: app, operator: NotIn, values: [stranger]}]}";
    environment.write("deploy/own.yaml", policy("NetworkPolicy", spec) + &canary);
    environment.write("deploy/api.yaml", API);
    let flows = [
        dropped("report", "10.244.1.11", "report-7d9f8b6c5-abcde"),
        dropped("api", "10.244.1.12", "api-7d9f8b6c5-abcde"),
        dropped("stranger", "10.244.1.13", "stranger-7d9f8b6c5-abcde"),
    ];
    environment.write("drops.jsonl", flows.concat());
    let ids =
        ids(&environment.run_ok("violations --input-file drops.jsonl --cluster-state state.yaml"));
    let run = allow(&environment, &format!("c0000000 {ids} --input-file drops.jsonl"), "deploy");
    for part in [
        "exit 3",
        "c0000000: no dropped",
        "do not explain the drop",
        "report 8080/TCP stays blocked",
    ] {
        assert!(run.to_string().contains(part), "{part}\n{run}");
    }
    assert!(environment.read("deploy/api.yaml").contains("app: web"), "{run}");
    assert_eq!(
        (environment.files("deploy").len(), run.stdout.matches("allowed").count()),
        (2, 1),
        "{run}"
    );
}

#[test]
fn the_list_says_what_it_does_not_cover() {
    let (environment, flow) = (shop(), dropped("api", "10.244.1.12", "api-7d9f8b6c5-abcde"));
    environment.write("drops.jsonl", flow.replace("DROPPED", "NEWER") + &flow);
    let run = environment.run("violations --input-file drops.jsonl");
    assert!(run.stderr.contains("unknown verdict, which may be drops: 1"), "{run}");
    let run = environment.run("violations --input-file later.jsonl");
    assert!(run.stderr.contains("no drops found in this recording, from 2026-"), "{run}");
}

#[test]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn eight_real_drops_are_mended_in_the_policies_of_their_workloads() {
    let environment = Environment::with_testdata("real/cilium-tickets");
    let flags = "--input-file drops.jsonl --cluster-state cluster.yaml";
    let ids = ids(&environment.run_ok(&format!("violations {flags} --cluster-state open.yaml")));
    let audit = run_with_renderers(
        &environment,
        &format!("audit --all -f deploy --render -o json {flags}"),
    );
    let report: Value = audit.stdout.parse().unwrap();
    let mut findings = report["findings"].as_array().unwrap().iter();
    assert!(findings.all(|finding| finding["check"] != "denied-connection"
        || finding["object"]["name"] != "allow-dns"));

    let before = environment.files("deploy");
    let run = run_with_renderers(&environment, &format!("allow {ids} --into deploy {flags}"));
    assert_eq!((run.code, run.stdout.matches("\nallowed: ").count()), (0, 8), "{run}");
    let mut changed = environment.files("deploy");
    changed.retain(|name, text| before.get(name) != Some(text));
    assert_eq!(
        changed.keys().collect::<Vec<_>>(),
        [
            "blog/netpol.yaml",
            "data/netpol.yaml",
            "gateway/netpol.yaml",
            "tickets/policies/mailer.yaml",
            "tickets/policies/portal.yaml",
            "tickets/policies/queue.yaml",
            "tickets/policies/search.yaml"
        ]
    );
    let lines = changed_lines(&run);
    assert!(
        lines.contains("matchName: mail.example.test")
            && lines.contains("- world")
            && !lines.contains("CIDR"),
        "{run}"
    );
}

#[rstest]
#[case::staged("c7fcc2301 --cluster-state staged.yaml", 1, "Add this to StagedGlobalNetworkPolicy")]
#[case::global("c7fcc2301 --cluster-state default-deny.yaml", 0, "+kind: NetworkPolicy")]
#[case::node_port("c5e265c35", 0, "10.244.84.128/32")]
#[case::node_port_by_network("c5e265c35 --cidr 203.0.113.0/24", 0, "10.244.247.0/32")]
#[case::node_port_by_name("--from 203.0.113.7 --to svc/front:80", 0, "10.244.247.0/32")]
fn real_drops_of_calico_get_their_rules(
    #[case] words: &str,
    #[case] code: i32,
    #[case] expected: &str,
) {
    let environment = Environment::with_testdata("real/calico-wiki");
    let run = environment.run(&format!(
        "allow {words} --into deploy -n wiki --cluster-state state.gz --input-file staged.jsonl"
    ));
    assert!(
        run.code == code && run.stdout.contains(expected) && !run.stdout.contains("unknown"),
        "{run}"
    );
}

#[rstest]
#[case("gateway", "[host, remote-node, ingress]")]
#[case("refused-name", "dns: [{matchName: pay.example.com}, {matchName: login.example.com}]")]
fn drops_of_ciliums_proxies_get_their_rules(#[case] case: &str, #[case] expected: &str) {
    let environment = Environment::with_testdata(&format!("allow/{case}"));
    // Resolvers also try the domains of their search list.
    let names = [
        "login.example.com",
        "login.example.com.svc.cluster.local",
        "pay.example.com.ec2.internal",
    ];
    environment.write(
        "drop.jsonl",
        names.map(|name| environment.read("drop.jsonl").replace(names[0], name)).concat(),
    );
    let flags = "--input-file drop.jsonl --cluster-state repo";
    let table = environment.run_ok(&format!("violations {flags}"));
    assert!(
        table.lines().count() == 2 && table.contains("CiliumNetworkPolicy/shop/web"),
        "{table}"
    );
    let run = environment.run(&format!("allow {} --into repo {flags}", ids(&table)));
    assert!(run.code == 0 && environment.read("repo/policy.yaml").contains(expected), "{run}");
}

#[test]
fn a_pod_that_cilium_does_not_manage_gets_no_rule() {
    let environment = Environment::with_testdata("allow/gateway");
    let flow = environment.read("drop.jsonl").replace("reserved:ingress", "reserved:unmanaged");
    environment.write("drop.jsonl", flow.replace(r#""identity":8"#, r#""identity":3"#));
    let (flags, files) =
        ("--input-file drop.jsonl --cluster-state repo", environment.files("repo"));
    let table = environment.run_ok(&format!("violations {flags}"));
    let run = environment.run(&format!("allow {} --into repo {flags}", ids(&table)));
    assert!(run.code == 1 && run.stderr.contains("restart that pod"), "{run}");
    assert_eq!(environment.files("repo"), files);
}

#[rstest]
#[case("release-end", "shop/deploy/web --to shop/helmrelease/wiki:8080", "+++ repo/policy.yaml")]
#[case("namespace-ends", "namespace/billing --to namespace/shop:8080", "+++ repo/policy.yaml")]
#[case(
    "cluster-wide",
    "shop/deploy/web --to shop/deploy/api:8080 --environment prod",
    "+++ repo/shop/overlays/prod/api-ingress.yaml"
)]
#[case(
    "cluster-wide",
    "shop/deploy/web --to shop/deploy/api:8080 --environment prod",
    "--into repo/shop/base --cluster-state repo"
)]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn a_repository_alone_is_enough(#[case] case: &str, #[case] ends: &str, #[case] expected: &str) {
    let environment = Environment::with_testdata(&format!("allow/{case}"));
    let run = run_with_renderers(
        &environment,
        &format!("allow --from {ends} --into repo --cluster-state repo"),
    );
    assert!(run.code == 0 && run.to_string().contains(expected), "{run}");
}
