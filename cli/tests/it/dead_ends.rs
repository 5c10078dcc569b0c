//! What the output tells a user to do works.

use serde_json::{Value, json};

use crate::environment::Environment;
use crate::node_recording::{flow, with_recording};

const LEARN: &str = "learn --input-file node.jsonl --cluster-state state.yaml --dir policies";
const PROTECT: &str = "promote --all -n shop --protect --accept window,new-rules,declared,unseen,monitor --cluster-state state.yaml --dir policies";

/// The commands that `diff` prints for uncovered items.
fn commands(environment: &Environment) -> Vec<String> {
    let diff = environment.run("diff --dir policies").stdout;
    let commands = diff.lines().filter_map(|line| line.split_once(": kubectl netenf "));
    commands.map(|(_, command)| format!("{command} --dir policies")).collect()
}

/// `web` calls a node port. The node of `api` sees the node that forwards the connection.
fn with_node_port() -> Environment {
    Environment::shared((), || {
        let called = flow("10.244.1.10 10.244.2.15 8080 10.0.0.4:30080");
        let mut forwarded = flow("10.0.0.4 10.244.2.15 8080");
        forwarded["observation"]["node"] = json!("n2");
        forwarded["observation"]["connectionKey"] = json!(2);
        let environment = with_recording(&called);
        environment.write("node.jsonl", format!("{called}\n{forwarded}\n"));
        environment.run_ok(LEARN);
        environment
    })
}

#[test]
fn both_ends_of_a_node_port_are_protected_by_the_commands_of_diff() {
    let environment = with_node_port();
    insta::assert_snapshot!(environment.run("diff --dir policies"), @"
    exit 1
    ----- stdout -----
    proposal shop/deployment-api-ingress
    ? uncovered <- nodeport/shop/public  8080/TCP  3 times  last 26h ago  node port  [c67d7bfd3]; also seen with a node as the peer, which forwards it
        a node port hides its clients, so open the port to everyone: kubectl netenf allow c67d7bfd3 --dir policies
    proposal shop/deployment-web-egress
    + allow     -> kube-system/dns       53/TCP     not seen  infrastructure
    + allow     -> kube-system/dns       53/UDP     not seen  infrastructure
    ? uncovered -> nodeport/shop/public  30080/TCP  3 times  last 26h ago  node port  [c5937c344]
        allow the node port and the pods behind it: kubectl netenf allow c5937c344 --dir policies
    ");
    for command in commands(&environment) {
        environment.run_ok(&command);
    }
    environment.run_ok(PROTECT);
    environment.run_ok(LEARN);
    assert_eq!(environment.run("diff --dir policies").stderr, "no differences\n");
    for (from, to) in [("shop/deploy/web", "10.0.0.4:30080"), ("node/n1", "shop/deploy/api:8080")] {
        environment.run_ok(&format!(
            "check --from {from} --to {to} --cluster-state state.yaml --dir policies"
        ));
    }
}

#[test]
fn a_node_port_can_be_left_denied() {
    let environment = with_node_port();
    let run = environment.run(&format!("{PROTECT} --deny-uncovered all"));
    assert_eq!(run.code, 0, "{run}");
}

#[test]
fn the_label_that_diff_asks_for_gives_a_cron_job_its_rule() {
    let cron_job = |labels: &str| {
        format!(
            "\n---\n{{apiVersion: batch/v1, kind: CronJob, metadata: {{name: nightly, namespace: shop}}, \
             spec: {{jobTemplate: {{spec: {{template: {{metadata: {{labels: {{{labels}}}}}}}}}}}}}}}\n---\n\
             {{apiVersion: v1, kind: Pod, status: {{podIP: 10.244.1.78}}, metadata: {{name: nightly-1, namespace: shop, \
             labels: {{{labels}}}, ownerReferences: [{{apiVersion: batch/v1, kind: CronJob, name: nightly, uid: u, controller: true}}]}}}}\n"
        )
    };
    let environment = with_recording(&flow("10.244.1.78 10.244.2.15 8080"));
    let state = environment.read("state.yaml");
    environment.write("state.yaml", state.clone() + &cron_job(""));
    environment.run_ok(LEARN);
    let id = environment.uncovered_id("deployment-api-ingress", "NoSelector");
    insta::assert_snapshot!(environment.run(&format!("allow {id} --dir policies")), @"
    exit 1
    ----- stderr -----
    error: cannot allow traffic in proposal shop/deployment-api-ingress: the labels of the pods of u585vv3 are not known
    hint: no label selects only its pods: add app.kubernetes.io/name: nightly to spec.jobTemplate.spec.template.metadata.labels of shop/cronjob/nightly and let it connect again, which gives it a rule. To protect without a rule for it: kubectl netenf promote deployment-api-ingress --protect --deny-uncovered c1e3b1bed -n shop --dir policies
    ");
    environment.write("state.yaml", state + &cron_job("app.kubernetes.io/name: nightly"));
    environment.run_ok(LEARN);
    assert_eq!(commands(&environment), [""; 0]);
}

#[test]
fn diff_shows_the_open_items_of_a_policy() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote deployment-web-egress --dir policies");
    let run = environment.run("diff deployment-web-egress --dir policies");
    assert_eq!((run.code, run.stdout.matches("kubectl netenf allow ").count()), (0, 2), "{run}");
}

#[test]
fn what_derive_adds_to_a_policy_is_a_difference() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote --all --dir policies");
    environment.run_ok("diff --dir policies");
    environment.run_ok("derive -f manifests -n shop --enforcer calico --dir policies");
    for (format, reason) in [("text", "found late"), ("json", "Late")] {
        let run = environment.run(&format!("diff --dir policies -o {format}"));
        assert!(run.code == 1 && run.stdout.contains(reason), "{run}");
    }
}

#[test]
fn the_last_use_of_a_rule_stays_current_after_the_promotion() {
    let mut flow = flow("10.244.1.10 10.244.2.15 8080");
    let environment = with_recording(&flow);
    environment.run_ok(LEARN);
    environment.run_ok("promote --all --dir policies");
    let last_uses = ["10:20", "11:30"].map(|time| {
        flow["time"] = json!(format!("2026-09-01T{time}:00Z"));
        environment.write("node.jsonl", flow.to_string());
        environment.run_ok(LEARN);
        let list: Value = environment
            .run_ok("get deployment-api-ingress -o json --dir policies")
            .parse()
            .unwrap();
        list["items"][0]["status"]["rules"][0]["lastSeen"].clone()
    });
    assert_eq!(last_uses, ["2026-09-01T10:00:00Z", "2026-09-01T11:30:00Z"]);
}

#[test]
fn a_question_mark_helps_and_the_plain_review_goes_on() {
    let environment = Environment::with_proposals();
    let run = environment
        .run_with_input("review --plain -n shop --dir policies", b"?\nrefuse\ndone\n?\nyes\n");
    assert_eq!((run.code, run.stderr.matches("keep it as it is").count()), (0, 2), "{run}");
    assert!(environment.run("diff -n shop --dir policies").stdout.contains("refused"));
}

#[test]
fn the_exit_code_of_violations_fails_without_a_policy() {
    let environment = Environment::with_proposals();
    let violations =
        "violations --exit-code --input-file later.jsonl --cluster-state state.yaml --dir policies";
    let run = environment.run(violations);
    assert!(run.stderr.contains("--exit-code checks nothing"), "{run}");
    assert_eq!(run.code, 1);
    environment.run_ok("promote --all --dir policies");
    assert!(!environment.run(violations).stderr.contains("checks nothing"));
}

#[test]
fn a_client_of_two_node_ports_can_be_allowed() {
    let mut second = flow("10.244.1.10 10.244.2.15 9090 10.0.0.4:30090");
    second["observation"]["connectionKey"] = json!(2);
    let first = flow("10.244.1.10 10.244.2.15 8080 10.0.0.4:30080");
    let environment = with_recording(&first);
    let ports = "nodePort: 30080, name: a}, {name: b, port: 9090, nodePort: 30090}";
    environment
        .write("state.yaml", environment.read("state.yaml").replace("nodePort: 30080}", ports));
    environment.write("node.jsonl", format!("{first}\n{second}\n"));
    environment.run_ok(LEARN);
    let runs = commands(&environment).into_iter().map(|command| environment.run(&command));
    let warnings: String =
        runs.inspect(|run| assert_eq!(run.code, 0, "{run}")).map(|run| run.stderr).collect();
    assert_eq!(warnings.matches("allow each that was used").count(), 2, "{warnings}");
    environment.run_ok(PROTECT);
    environment.run_ok("check --from shop/deploy/web --to 10.0.0.4:30090 --cluster-state state.yaml --dir policies");
}

#[test]
fn an_outside_client_of_an_exposed_port_names_the_service() {
    let environment = with_recording(&flow("198.51.100.9 10.244.2.15 8080"));
    environment.run_ok(LEARN);
    let diff = environment.run("diff --dir policies").stdout;
    assert!(diff.contains("the Service shop/public exposes this port: --any"), "{diff}");
}

#[test]
fn the_preflight_says_what_it_cannot_check_without_objects() {
    let environment = with_recording(&flow("10.244.1.10 10.244.2.15 8080"));
    let plugin = "\n---\n{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: cilium, namespace: kube-system}, \
                  spec: {selector: {}, template: {spec: {hostNetwork: true, containers: []}}}}\n";
    environment.write("state.yaml", environment.read("state.yaml") + plugin);
    environment.run_ok(LEARN);
    environment.forget_objects("policies");
    let run = environment
        .run(&PROTECT.replace("--cluster-state state.yaml", "--dry-run").replace("unseen,", ""));
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains("other clients were not checked"), "{run}");
}

/// `diff` after a pod with these labels has called `api`. `objects` are its owners.
fn diff_of_client(labels: &str, owner: &str, objects: &str) -> String {
    let environment = with_recording(&flow("10.244.1.90 10.244.2.15 8080"));
    let pod = format!(
        "\n---\n{{apiVersion: v1, kind: Pod, status: {{podIP: 10.244.1.90}}, metadata: {{name: client, \
         namespace: shop, labels: {labels}, ownerReferences: [{{{owner}, uid: a, controller: true}}]}}}}\n"
    );
    environment.write("state.yaml", environment.read("state.yaml") + &pod + objects);
    environment.run_ok(&format!("{LEARN} --subjects all"));
    environment.run("diff --dir policies").stdout
        + &environment.run_ok("get -o yaml --dir policies")
}

#[test]
fn a_selector_of_generated_labels_gets_a_warning() {
    let owner = "apiVersion: example.com/v1, kind: Thing, name: thing";
    let shown = diff_of_client("{example.com/rev: 9f8e7d6c5b}", owner, "");
    for warning in ["its labels look generated", "change with each rollout: example.com/rev"] {
        assert!(shown.contains(warning), "{shown}");
    }
}

#[test]
fn a_label_with_the_name_of_a_revision_is_left_out_of_its_deployments_selector() {
    let labels = "{app: fn-00002, example.com/service: fn, example.com/revisionUID: a}";
    let deployment = format!(
        "---\n{{apiVersion: apps/v1, kind: Deployment, metadata: {{name: fn, namespace: shop, \
         ownerReferences: [{{apiVersion: example.com/v1, kind: Revision, name: fn-00002, uid: b, controller: true}}]}}, \
         spec: {{selector: {{matchLabels: {labels}}}, template: {{metadata: {{labels: {labels}}}}}}}}}\n"
    );
    let shown =
        diff_of_client(labels, "apiVersion: apps/v1, kind: Deployment, name: fn", &deployment);
    assert!(
        shown.contains("leaves out labels that change: app, example.com/revisionUID"),
        "{shown}"
    );
}
