//! Workloads that get another name, other labels or another service account in a release.

use netenf_testkit::binary::peer_program;
use rstest::rstest;
use serde_json::{Value, json};

use super::{Environment, PROTECT, Run, protected, run_printed, service, undecided, workload};

const RELEASE: &str = "promote namespace/shop --protect -f next.yaml --dir policies";

fn write_release(environment: &Environment, objects: &[Value]) {
    let texts: Vec<_> = objects.iter().map(|object| format!("---\n{object}\n")).collect();
    environment.write("next.yaml", texts.concat());
}

/// A Deployment with this name as its label.
fn deployment(name: &str, image: &str) -> Value {
    let mut object = workload("Deployment", name, &json!({"app": name}), &[]);
    object["spec"]["template"]["spec"]["containers"][0]["image"] = image.into();
    object
}

/// The Deployment `name` with the label `app: backend`, behind the Service of `api`.
fn behind_api(name: &str) -> Vec<Value> {
    let labels = json!({"app": "backend"});
    vec![workload("Deployment", name, &labels, &[]), service("api", &labels, 80, 8080)]
}

/// Adds a rule to the spec of a policy, as a person would in an editor.
fn write_rule(environment: &Environment, policy: &str, rule: &str) {
    let file = format!("policies/shop/{policy}.policy.yaml");
    let list = format!("\n    {}:\n", policy.rsplit('-').next().unwrap());
    let text = environment.read(&file);
    assert!(text.contains(&list), "{text}");
    environment.write(&file, text.replacen(&list, &format!("{list}    - {rule}\n"), 1));
}

/// The printed command that allows many connections.
fn allow_all(run: &Run) -> Option<&str> {
    let line = run.stderr.lines().find(|line| line.starts_with("  to allow "))?;
    Some(line.split_once("kubectl netenf ")?.1)
}

fn works_after_release(environment: &Environment, call: &str) -> bool {
    let (from, to) = call.split_once(' ').unwrap();
    let flags = "-n shop --cluster-state state.yaml -f next.yaml --dir policies";
    environment.is_allowed(&format!("--from {from} --to {to} {flags}"))
}

/// Each question as `CLIENT SERVER PORTS`, with a `?` for a guess.
fn questions(environment: &Environment, command: &str) -> Vec<String> {
    let describe = |row: &Value| {
        let names = ["client", "server", "ports"].map(|field| row[field].as_str().unwrap());
        let names = names.map(|name| name.splitn(3, '/').nth(2).unwrap_or(name));
        names.join(" ") + if row["guessed"] == true { "?" } else { "" }
    };
    undecided(environment, command).iter().map(describe).collect()
}

#[rstest]
#[case::a_workload(
    &[
        ("deployment-api-egress", "{to: [{podSelector: {matchLabels: {app: db}}}], ports: [{port: 5433}]}"),
        ("statefulset-db-ingress", "{from: [{podSelector: {matchLabels: {app: api}}}], ports: [{port: 5433}]}"),
    ],
    "NEW sts/db:5433", "NEW sts/db:5434"
)]
#[case::only_the_tunnel_of_a_mesh(
    &[("deployment-api-egress", "{to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}, podSelector: {matchLabels: {app: prometheus}}}], ports: [{port: 15008}]}")],
    "NEW monitoring/sts/prometheus:15008", "NEW monitoring/sts/prometheus:9090"
)]
#[case::a_rule_at_one_end_only(
    &[("deployment-api-egress", "{to: [{podSelector: {matchLabels: {app: db}}}], ports: [{port: 5433}]}")],
    "NEW sts/db:5432", "NEW sts/db:5433"
)]
#[case::a_port_range_at_both_ends(
    &[
        ("deployment-api-egress", "{to: [{podSelector: {matchLabels: {app: db}}}], ports: [{port: 7000, endPort: 7100}]}"),
        ("statefulset-db-ingress", "{from: [{podSelector: {matchLabels: {app: api}}}], ports: [{port: 7000, endPort: 7100}]}"),
    ],
    "NEW sts/db:7050", "NEW sts/db:7101"
)]
#[case::all_ports_of_a_client(
    &[
        ("deployment-web-egress", "{to: [{podSelector: {matchLabels: {app: api}}}]}"),
        ("deployment-api-ingress", "{from: [{podSelector: {matchLabels: {app: web}}}]}"),
    ],
    "deploy/web NEW:4000/UDP", "sts/db NEW:4000/UDP"
)]
#[case::a_network_with_exceptions(
    &[("deployment-api-egress", "{to: [{ipBlock: {cidr: 0.0.0.0/0, except: [198.51.100.0/24]}}], ports: [{port: 25}]}")],
    "NEW 203.0.113.9:25", "NEW 198.51.100.9:25"
)]
#[case::every_server(
    &[("deployment-api-egress", "{ports: [{port: 123, protocol: UDP}]}")],
    "NEW 203.0.113.9:123/UDP", "NEW 203.0.113.9:123"
)]
#[case::outside_clients(
    &[("deployment-api-ingress", "{from: [{ipBlock: {cidr: 192.0.2.0/24}}], ports: [{port: 8080}]}")],
    "192.0.2.9 NEW:8080", "203.0.113.9 NEW:8080"
)]
#[case::a_namespace(
    &[("deployment-api-ingress", "{from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}], ports: [{port: 9200}]}")],
    "monitoring/pods/app=later NEW:9200", "deploy/web NEW:9200"
)]
#[case::pods_that_come_later(
    &[("deployment-api-ingress", "{from: [{namespaceSelector: {}, podSelector: {matchLabels: {role: probe}}}], ports: [{port: 9200}]}")],
    "monitoring/pods/role=probe NEW:9200", "monitoring/sts/prometheus NEW:9200"
)]
#[ignore = "slow; `make test-slow` runs it"]
fn a_successor_gets_what_a_person_wrote_and_no_more(
    #[case] rules: &[(&str, &str)],
    #[case] allowed: &str,
    #[case] denied: &str,
    #[values("backend", "api")] name: &str,
) {
    let environment = protected();
    for (policy, rule) in rules {
        write_rule(&environment, policy, rule);
    }
    write_release(&environment, &behind_api(name));

    let run = environment.run(RELEASE);
    environment.run_ok(allow_all(&run).expect(&run.stderr));
    environment.run_ok(RELEASE);

    let works = |call: &str| {
        works_after_release(&environment, &call.replace("NEW", &format!("deploy/{name}")))
    };
    assert!(works(allowed), "{run}");
    assert!(!works(denied), "{run}");
}

#[test]
fn an_inherited_rule_can_be_kept_blocked_and_allowed_later() {
    let environment = protected();
    write_rule(&environment, "deployment-api-egress", "{to: [{ipBlock: {cidr: 192.0.2.0/24}}]}");
    write_release(&environment, &behind_api("backend"));

    let rows = undecided(&environment, RELEASE);
    let rule = rows.iter().find(|row| row["server"] == "external/192.0.2.0/24").unwrap();
    for row in &rows {
        run_printed(&environment, &row[if row == rule { "ack" } else { "allow" }]);
    }
    environment.run_ok(RELEASE);
    assert!(!works_after_release(&environment, "deploy/backend 192.0.2.9:22"));

    run_printed(&environment, &rule["allow"]);
    assert!(works_after_release(&environment, "deploy/backend 192.0.2.9:22"));

    let files = environment.files("policies");
    run_printed(&environment, &rule["allow"]);
    assert_eq!(environment.files("policies"), files);
}

#[test]
fn learned_rules_are_inherited_without_their_recording() {
    let environment = protected();
    let flows = environment.read("flows.jsonl");
    environment.write("few.jsonl", flows.lines().find(|line| line.contains(":9999")).unwrap());
    environment
        .run_ok("learn --fresh --input-file few.jsonl --cluster-state state.yaml --dir policies");
    write_release(&environment, &behind_api("backend"));

    let asked = questions(&environment, RELEASE);
    assert!(asked.contains(&"backend db 5432/TCP".to_owned()), "{asked:?}");
    assert!(asked.contains(&"web backend 8080/TCP".to_owned()), "{asked:?}");
}

#[test]
fn an_allowed_drop_is_asked_about_as_a_guess_if_only_the_program_shows_the_rename() {
    let environment = protected();
    let drop = json!({"flow": {
        "time": "2026-09-02T12:10:00Z", "verdict": "DROPPED", "node_name": "n1",
        "drop_reason": 133, "drop_reason_desc": "POLICY_DENIED", "traffic_direction": "EGRESS",
        "IP": {"source": "10.244.9.1", "destination": "203.0.113.50"},
        "l4": {"TCP": {"source_port": 40_000, "destination_port": 443, "flags": {"SYN": true}}},
        "source": {"namespace": "shop", "pod_name": "cache-0", "labels": ["k8s:app=cache"],
            "workloads": [{"name": "cache", "kind": "Deployment"}]},
        "destination": {"identity": 2, "labels": ["reserved:world"]},
        "Type": "L3_L4", "event_type": {"type": 1, "sub_type": 133},
    }});
    environment.write("drop.jsonl", drop.to_string());
    environment.run_ok("learn --input-file drop.jsonl --cluster-state state.yaml --dir policies");
    run_printed(&environment, &undecided(&environment, PROTECT)[0]["allow"]);
    write_release(&environment, &[deployment("store", "cache")]);

    let run = environment.run(RELEASE);
    assert_eq!(questions(&environment, RELEASE), ["store external/203.0.113.50 443/TCP?"]);
    assert!(
        run.stderr.contains("if shop/deployment/store replaces shop/deployment/cache"),
        "{run}"
    );
    assert_eq!(allow_all(&run), None);

    run_printed(&environment, &undecided(&environment, RELEASE)[0]["allow"]);
    environment.run_ok(RELEASE);
    assert!(works_after_release(&environment, "deploy/store 203.0.113.50:443"));
}

#[rstest]
#[case::the_service_decides(
    [vec![deployment("audit", "api")], behind_api("backend")].concat(), &["backend db 5432/TCP"]
)]
#[case::the_old_one_stays(vec![deployment("audit", "api"), deployment("api", "api")], &[])]
#[case::another_program(vec![deployment("audit", "audit")], &[])]
#[case::two_with_its_image(vec![deployment("audit", "api"), deployment("backend", "api")], &[])]
#[case::only_one_has_its_image(vec![deployment("audit", "api")], &["audit db 5432/TCP?"])]
#[case::two_behind_its_service(
    [vec![workload("Deployment", "audit", &json!({"app": "backend"}), &[])], behind_api("backend")].concat(),
    &["audit db 5432/TCP?"]
)]
fn a_workload_has_at_most_one_successor(#[case] release: Vec<Value>, #[case] expected: &[&str]) {
    let environment = protected();
    write_release(&environment, &release);

    let mut asked = questions(&environment, RELEASE);
    asked.retain(|question| question.contains(" db "));
    assert_eq!(asked, expected);
}

/// The files of a report in `../shared`.
pub(super) fn of_report(name: &str) -> Option<Environment> {
    let folder = netenf_testkit::shared()?.join("reports").join(name);
    let environment = Environment::new();
    for (name, content) in environment.files(folder.to_str()?) {
        environment.write(&name, content);
    }
    Some(environment)
}

/// Protects the namespace of a report, with every connection that is asked about.
fn protect_report(environment: &Environment, namespace: &str, [flows, state]: [&str; 2]) {
    let promote = format!("promote namespace/{namespace} --scope workload --dir policies");
    let protect = format!("{promote} --protect --accept window,new-rules,restart,secrets");
    environment
        .run_ok(&format!("learn --input-file {flows} --cluster-state {state} --dir policies"));
    environment.run_ok(&promote);
    for row in undecided(environment, &protect) {
        run_printed(environment, &row["allow"]);
    }
    environment.run_ok(&protect);
}

const RENAME_WORKER: &str =
    "--set=components.worker=null,components.reader.account=reader,components.reader.pool=true";

#[rstest]
#[case::another_account(
    "ztunnel.log", "--set=components.worker.account=consumer", &["t-worker t-queue 5672/TCP"]
)]
#[case::another_name("ztunnel.log", RENAME_WORKER, &["t-reader t-queue 5672/TCP"])]
#[case::another_name_on_nodes("node-flows.jsonl", RENAME_WORKER, &["t-reader t-queue 15008/TCP"])]
#[case::leaves_a_shared_account(
    "ztunnel.log", "--set=components.api.account=api", &["t-api t-index 9200/TCP?", "t-api t-db 5432/TCP"]
)]
#[case::unchanged("ztunnel.log", "--is-upgrade", &[])]
#[case::new_components_with_the_same_image(
    "node-flows.jsonl", "--values=v2.yaml",
    &["t-api t-billing 8080/TCP", "t-billing t-ledger 7000/TCP", "t-billing t-db 5432/TCP"]
)]
#[ignore = "needs Helm and ../shared; `make test-all` runs it"]
fn a_chart_on_a_real_mesh(#[case] flows: &str, #[case] values: &str, #[case] expected: &[&str]) {
    let Some(environment) = of_report("istio-4") else { return };
    let state = if flows == "ztunnel.log" { "state.json" } else { "node-state.json" };
    protect_report(&environment, "tix", [flows, state]);
    let rendered = std::process::Command::new(peer_program("helm"))
        .args(["template", "t", "chart", "-n=tix", "--no-hooks", values])
        .current_dir(environment.path("."))
        .output()
        .unwrap();
    assert!(rendered.status.success(), "{rendered:?}");
    environment.write("next.yaml", rendered.stdout);
    let release = "promote namespace/tix --protect -f next.yaml --dir policies";

    let mut asked = questions(&environment, release);
    asked.retain(|question| !question.contains("t-frontend"));
    assert_eq!(asked, expected);

    for row in undecided(&environment, release) {
        run_printed(&environment, &row["allow"]);
    }
    environment.run_ok(release);
}

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn a_shared_image_suggests_no_connection() {
    let Some(environment) = of_report("later-pods/guess") else { return };
    protect_report(&environment, "flow", ["flows.jsonl", "state.yaml"]);

    let run = environment.run("promote namespace/flow --protect -f next.yaml --dir policies");
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains("- flow/statefulset/triggerer 8794/TCP"), "{run}");
    environment
        .run_ok("promote namespace/flow --protect -f next.yaml --dir policies --accept unseen");
}
