//! The next release of a protected namespace.

use std::path::Path;

use netenf_testkit::tmux::Tmux;
use rstest::rstest;
use serde_json::{Value, json};

use super::{Environment, PROTECT, Run, add_objects, protected, service, workload, works};

const NOTHING_NEW: &str = "namespace/shop needs nothing new for the release\n";

/// The protected shop, and these manifests without their namespace in `next.yaml`.
fn before(release: &[Value]) -> Environment {
    let environment = protected();
    let texts: Vec<_> = release
        .iter()
        .cloned()
        .map(|mut object| {
            object["metadata"].as_object_mut().unwrap().remove("namespace");
            format!("---\n{object}\n")
        })
        .collect();
    environment.write("next.yaml", texts.concat());
    environment
}

fn piped(environment: &Environment, command: &str) -> Run {
    environment.run_with_input(command, environment.read("next.yaml").as_bytes())
}

fn prepare(environment: &Environment) -> Run {
    piped(environment, &format!("{PROTECT} -f - --cluster-state state.yaml"))
}

/// The first printed command with this verb.
fn advised(run: &Run, verb: &str) -> String {
    let text = run.to_string();
    let (_, rest) = text.split_once(&format!("kubectl netenf {verb} ")).expect(&text);
    format!("{verb} {}", rest.lines().next().unwrap())
}

fn component() -> Vec<Value> {
    let labels = json!({"app": "search", "release": "shop"});
    let mut hook = workload("Job", "seed", &json!({"release": "shop"}), &["search:9200"]);
    hook["metadata"] = json!({"namespace": "shop", "generateName": "seed-"});
    vec![
        workload("Deployment", "search", &labels, &["db:5432"]),
        service("search", &labels, 9200, 9200),
        hook,
    ]
}

fn api(name: &str, label: &str, port: u16) -> Vec<Value> {
    let labels = json!({"app": label});
    vec![workload("Deployment", name, &labels, &[]), service("api", &labels, 80, port)]
}

#[rstest]
#[case::a_component_and_a_hook(component(), &["deploy/search sts/db:5432", "job/seed deploy/search:9200"])]
#[case::another_name(api("backend", "backend", 8080), &["deploy/web deploy/backend:8080", "deploy/backend sts/db:5432"])]
#[case::other_labels(api("api", "backend", 8080), &["deploy/web deploy/api:8080", "deploy/api sts/db:5432"])]
#[case::another_port(api("api", "api", 9090), &["deploy/web deploy/api:9090"])]
fn one_printed_command_prepares_both_versions(
    #[case] release: Vec<Value>,
    #[case] needed: &[&str],
) {
    let environment = before(&release);
    let files = environment.files("policies");
    let run = prepare(&environment);
    assert!(run.code == 1 && environment.files("policies") == files, "{run}");
    let answer = piped(&environment, &advised(&run, "allow"));
    assert_eq!(answer.code, 0, "{answer}");
    let again = prepare(&environment);
    assert_eq!((again.code, &*again.stdout, &*again.stderr), (0, "", NOTHING_NEW));

    for (from, to) in needed.iter().filter_map(|call| call.split_once(' ')) {
        let flags = "-n shop --cluster-state state.yaml -f next.yaml --dir policies";
        environment.run_ok(&format!("check --from {from} --to {to} {flags}"));
        assert_eq!(
            environment.run(&format!("check --from {from} --to 203.0.113.9:443 {flags}")).code,
            1
        );
    }
    assert!(
        works(&environment, "deploy/web", "deploy/api:8080")
            && works(&environment, "deploy/api", "sts/db:5432")
    );
}

#[test]
fn the_rules_of_a_hook_are_not_for_the_rest_of_its_release() {
    let environment = before(&component());
    let run = prepare(&environment);
    insta::assert_snapshot!("questions", run);
    piped(&environment, &advised(&run, "allow"));
    add_objects(&environment, &component());
    add_objects(
        &environment,
        &[workload("Deployment", "preview", &json!({"app": "preview", "release": "shop"}), &[])],
    );
    assert!(works(&environment, "job/seed", "deploy/search:9200"));
    assert!(!works(&environment, "deploy/preview", "deploy/search:9200"));
}

#[test]
fn a_release_changes_no_mode_and_asks_about_no_other_workload() {
    let environment = before(&api("api", "api", 8080));
    add_objects(
        &environment,
        &[workload("Deployment", "stranger", &json!({"app": "stranger"}), &["db:5432"])],
    );
    environment.run_ok("demote deploy/web -n shop --dir policies");
    let files = environment.files("policies");
    let run = prepare(&environment);
    assert!(
        run.stderr.ends_with(NOTHING_NEW) && run.stdout.contains("block nothing: deployment-web"),
        "{run}"
    );
    assert_eq!(environment.files("policies"), files);
}

#[rstest]
fn other_verbs_advise_it(#[values("audit -f next.yaml", "diff --draft next.yaml")] command: &str) {
    let environment = before(&component());
    let run =
        environment.run(&format!("{command} -n shop --cluster-state state.yaml --dir policies"));
    let questions = environment.run(&advised(&run, "promote"));
    environment.run_ok(&advised(&questions, "allow"));
    assert_eq!(prepare(&environment).stderr, NOTHING_NEW);
}

#[test]
fn empty_or_cut_off_manifests_change_nothing() {
    let environment = before(&[workload("Deployment", "idle", &json!({"app": "idle"}), &[])]);
    let (files, whole) = (environment.files("policies"), environment.read("next.yaml"));
    let job = "apiVersion: batch/v1\nkind: Job\nmetadata:\n  name: seed\nspec:\n  template:\n    spec:\n      containers:\n      - name: main\n        image:";
    let cut = (1..=job.len()).step_by(4).map(|length| format!("{whole}---\n{}\n", &job[..length]));
    for text in cut.chain(
        ["", "---\n# Source: empty.yaml\n", &whole[..50], &format!("{job} migr")]
            .map(str::to_owned),
    ) {
        environment.write("next.yaml", &text);
        let run = prepare(&environment);
        assert!(run.code == 3 && environment.files("policies") == files, "{text}\n{run}");
    }
    environment.write("next.yaml", format!("Pulled: example.com/shop:1\n{whole}"));
    assert!(prepare(&environment).stdout.contains("2 policies created for shop/deployment/idle"));
}

#[test]
#[ignore = "needs tmux; `make test-all` runs it"]
fn the_terminal_is_asked_although_the_manifests_come_through_a_pipe() {
    let environment = before(&component());
    let Some(tmux) = Tmux::start(160, 50) else { return };
    tmux.install(Path::new(env!("CARGO_BIN_EXE_kubectl-netenf")));
    tmux.run(&format!(
        "cd {} && cat next.yaml | netenf {PROTECT} -f - --accept unseen",
        environment.path(".").display()
    ));
    for (question, answer) in [("(1/2) shop/deployment/search", "a"), ("(2/2) shop/job/seed", "b")]
    {
        tmux.await_text(question);
        tmux.enter(answer);
    }
    tmux.await_text("exit 0");
    add_objects(&environment, &component());
    assert!(
        works(&environment, "deploy/search", "sts/db:5432")
            && !works(&environment, "job/seed", "deploy/search:9200")
    );
}

#[test]
fn a_chart_that_is_rendered_for_another_namespace_is_refused() {
    let environment = before(&[]);
    environment.write(
        "next.yaml",
        component()[0].to_string().replace(r#""namespace":"shop""#, r#""namespace":"default""#),
    );
    let run = prepare(&environment);
    assert!(run.code == 1 && run.stderr.contains("--dry-run=server -n shop"), "{run}");
}

#[test]
fn its_advice_completes_an_interrupted_promotion() {
    let environment = before(&api("api", "api", 8080));
    let file = "policies/shop/new-workloads-ingress.policy.yaml";
    environment.write(file, environment.read(file).replace("mode: protect", "mode: monitor"));
    environment.run_ok(&advised(&prepare(&environment), "promote"));
    assert!(environment.read(file).contains("mode: protect"));
}

#[test]
fn a_renamed_workload_is_asked_about_the_rules_that_were_added_by_hand() {
    let environment = before(&api("backend", "backend", 9090));
    for ends in [
        "deploy/api --to 198.51.100.0/24:443",
        "deploy/api --to pay.example.com:443",
        "deploy/cache --to deploy/api:8080",
    ] {
        environment.run_ok(&format!("allow --from {ends} -n shop --dir policies"));
    }
    piped(&environment, &advised(&prepare(&environment), "allow"));
    add_objects(&environment, &api("backend", "backend", 9090));
    for (from, to) in [
        ("deploy/backend", "198.51.100.7:443"),
        ("deploy/backend", "pay.example.com:443"),
        ("deploy/cache", "deploy/backend:9090"),
    ] {
        assert!(works(&environment, from, to), "{from} {to}");
    }
}

#[rstest]
fn a_hook_with_all_labels_of_a_workload_shares_its_policies(#[values("Job", "Pod")] kind: &str) {
    let labels = json!({"app": "web", "heritage": "Helm"});
    let (mut web, mut hook) = (
        workload("Deployment", "web", &labels, &[]),
        workload("Job", "test", &labels, &["db:5432"]),
    );
    web["spec"]["selector"] = json!({"matchLabels": {"app": "web"}});
    if kind == "Pod" {
        hook = json!({"apiVersion": "v1", "kind": kind, "metadata": {"name": "test", "labels": labels}, "spec": hook["spec"]["template"]["spec"]});
    }
    let environment = before(&[web, hook]);
    let run = prepare(&environment);
    for run in [&run, &piped(&environment, &advised(&run, "allow"))] {
        assert!(run.stderr.contains("test has the labels of shop/deployment/web"), "{run}");
    }
    assert_eq!(prepare(&environment).stderr, NOTHING_NEW);
    assert!(!environment.run_ok("get -n shop --dir policies").contains("-test-"));
}

#[rstest]
fn a_release_during_a_suspension_is_closed_when_that_ends(#[values("api", "backend")] name: &str) {
    let environment = before(&api(name, "backend", 8080));
    environment.run_ok("demote namespace/shop --suspend --dir policies");
    let run = prepare(&environment);
    if run.code == 1 {
        assert_eq!(piped(&environment, &advised(&run, "allow")).code, 0);
    }
    let files = environment.files("policies");
    let policies = files.iter().filter(|(name, _)| name.ends_with(".policy.yaml"));
    for (name, text) in policies {
        let text = String::from_utf8_lossy(text);
        assert!(text.contains("mode: protect") && text.contains("/suspended"), "{name}\n{text}");
    }
}

#[test]
fn an_audit_finds_no_fault_in_the_rules_of_a_hook_that_is_gone() {
    let environment = before(&[workload("Job", "seed", &json!({"app": "seed"}), &["db:5432"])]);
    assert_eq!(piped(&environment, &advised(&prepare(&environment), "allow")).code, 0);
    let report =
        environment.run_ok("audit -n shop --cluster-state state.yaml --dir policies --all");
    assert!(!report.contains("app=seed"), "{report}");
}
