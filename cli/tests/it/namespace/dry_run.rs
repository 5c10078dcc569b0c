//! What real Helm prints for a dry run, as the manifests of a release.

use netenf_testkit::binary::peer_program;
use rstest::rstest;
use serde_json::{Value, json};

use super::{Environment, MONITOR, PROTECT, Run, protect, workload};

/// It is in the values, the notes and the Secrets of the samples.
const PASSWORD: &str = "hunter2";

/// The protected shop, with the samples and their chart.
fn protected() -> Environment {
    Environment::shared((), || {
        let environment = Environment::of_demo();
        for (name, content) in environment.files(netenf_testkit::testdata("helm").to_str().unwrap())
        {
            environment.write(&name, content);
        }
        environment
            .run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir policies");
        environment.run_ok(MONITOR);
        protect(&environment, "");
        environment
    })
}

#[track_caller]
fn piped(environment: &Environment, command: &str, text: &str) -> Run {
    let run = environment.run_with_input(&format!("{command} -f -"), text.as_bytes());
    assert!(!run.to_string().contains(PASSWORD), "{run}");
    run
}

/// The clients that a check with `-o json` asks about, without the random part of the hook's name.
#[track_caller]
fn clients(run: &Run) -> Vec<String> {
    let report: Value = run.stdout.parse().expect(&run.stderr);
    let rows = report["connections"].as_array().unwrap().iter();
    rows.map(|row| row["client"].as_str().unwrap().split('-').next().unwrap().to_owned()).collect()
}

fn check(environment: &Environment, text: &str) -> Run {
    piped(environment, &format!("{PROTECT} --dry-run -o json"), text)
}

#[rstest]
fn each_form_has_the_hooks_and_the_objects(#[values("helm3", "helm4")] helm: &str) {
    let environment = protected();
    let forms = [
        "install.txt",
        "first-without-notes.txt",
        "upgrade.txt",
        "debug.txt",
        "upgrade.json",
        "upgrade.yaml",
    ];
    for form in forms {
        let text = environment.read(&format!("{helm}/{form}"));
        let pulled = format!("Pulled: example.com/shop:1\nDigest: sha256:0\n{text}");
        for text in [text.replace('\n', "\r\n"), pulled, text] {
            let run = check(&environment, &text);
            assert_eq!(
                clients(&run),
                ["shop/deployment/search", "shop/job/migrate"],
                "{form}\n{run}"
            );
            assert!(!run.to_string().contains("from-"), "{form}\n{run}");
        }
    }
}

#[rstest]
fn the_address_in_a_hidden_secret_is_named_as_unknown(#[values("helm3", "helm4")] helm: &str) {
    let environment = protected();
    let run = piped(&environment, PROTECT, &environment.read(&format!("{helm}/hide-secret.txt")));
    assert!(run.stderr.contains("shop/job/migrate-"), "{run}");
    assert!(run.stderr.contains("- DATABASE_URL of deployment/search"), "{run}");
}

#[test]
fn each_command_may_get_a_dry_run_of_its_own_and_stores_no_password() {
    let environment = protected();
    let run = piped(&environment, PROTECT, &environment.read("helm4/debug.txt"));
    let (_, rest) = run.stderr.split_once("kubectl netenf allow ").unwrap();
    let allow = format!("allow {}", rest.lines().next().unwrap().replace("-f -", ""));

    let answer = piped(&environment, &allow, &environment.read("helm4/upgrade.json"));
    assert_eq!(answer.code, 0, "{answer}");
    let again = piped(&environment, PROTECT, &environment.read("helm3/upgrade.yaml"));
    assert_eq!(
        again.stderr.lines().last(),
        Some("namespace/shop needs nothing new for the release")
    );
    for (name, content) in environment.files("policies") {
        assert!(!String::from_utf8_lossy(&content).contains(PASSWORD), "{name}");
    }
}

#[rstest]
#[case(
    "derive --enforcer calico --form proposal --cluster-state state.yaml",
    "deployment-search-egress"
)]
#[case("audit --cluster-state state.yaml", "7 open")]
#[case(
    "check --from shop/deploy/search --to shop/sts/db:5432 --cluster-state state.yaml",
    "allowed"
)]
fn other_verbs_find_its_objects_in_the_namespace_of_the_release(
    #[case] command: &str,
    #[case] part: &str,
) {
    let environment = protected();
    for form in ["debug.txt", "upgrade.json"] {
        let run = piped(&environment, command, &environment.read(&format!("helm4/{form}")));
        let output = run.to_string();
        assert!(run.code <= 1, "{run}");
        assert!(output.contains(part), "{run}");
        assert!(!output.contains("namespace: default"), "{run}");
        assert!(!output.contains("from-"), "{run}");
    }
}

#[test]
fn the_notes_of_one_release_do_not_hide_the_next() {
    let environment = protected();
    for form in ["upgrade.txt", "upgrade.json"] {
        let first = environment.read(&format!("helm3/{form}"));
        let run = check(&environment, &format!("{first}{}", first.replace("search", "worker")));
        assert!(clients(&run).contains(&"shop/deployment/worker".to_owned()), "{run}");
    }
}

#[test]
fn a_dry_run_for_another_namespace_is_refused() {
    let environment = protected();
    let text =
        environment.read("helm4/upgrade.txt").replace("NAMESPACE: shop", "NAMESPACE: default");
    let run = piped(&environment, PROTECT, &text);
    assert!(run.stderr.contains("into the namespace default instead of shop"), "{run}");
}

#[test]
fn a_dry_run_that_failed_changes_nothing_beside_other_manifests() {
    let environment = protected();
    environment.write(
        "idle.yaml",
        workload("Deployment", "idle", &json!({"app": "idle"}), &[]).to_string(),
    );
    let files = environment.files("policies");
    let sample = |name: &str| environment.read(&format!("helm4/{name}"));

    for (text, message) in [
        (String::new(), "standard input has no Kubernetes objects"),
        (
            format!("Error: Kubernetes cluster unreachable {PASSWORD}\n"),
            "has no Kubernetes objects",
        ),
        (format!("Error: UPGRADE FAILED: {PASSWORD}\n"), "Helm has failed"),
        (environment.read("helm3/failed.txt"), "Helm has failed"),
        (sample("upgrade.txt") + &sample("failed.txt"), "Helm has failed"),
        (sample("upgrade.json").replace("pending-upgrade", "failed"), "Helm has failed"),
        (sample("no-dry-run.txt"), "add --dry-run=server"),
    ] {
        let run = piped(&environment, &format!("{PROTECT} -f idle.yaml"), &text);
        assert_eq!(run.code, 3, "{run}");
        assert!(run.stderr.contains(message), "{run}");
    }
    assert!(environment.files("policies") == files, "the store was changed");
}

#[rstest]
fn a_dry_run_that_is_cut_off_fails(
    #[values("debug.txt", "upgrade.json", "upgrade.yaml")] form: &str,
) {
    let environment = protected();
    let files = environment.files("policies");
    let whole = environment.read(&format!("helm3/{form}"));
    let needed = whole.find("\n\nNOTES:").unwrap_or(whole.len() - 2);

    // A cut at the end of a line often leaves valid YAML.
    let line_ends = whole.match_indices('\n').map(|(at, _)| at + 1).step_by(3);
    let lengths = line_ends.chain((1..needed).step_by(needed / 12)).chain([needed]);
    for length in lengths.filter(|&length| length <= needed) {
        environment.write("cut.txt", &whole[..length]);
        let run = environment.run(&format!("{PROTECT} -f cut.txt"));
        assert_eq!(run.code, 3, "{length}\n{run}");
        assert!(!run.to_string().contains(PASSWORD), "{run}");
    }
    assert!(environment.files("policies") == files, "the store was changed");
}

#[test]
fn an_error_does_not_quote_a_value_of_the_wrong_type() {
    let environment = protected();
    let text =
        environment.read("helm4/upgrade.txt").replace("\"postgres://db:5432/shop\"", "80731524");
    let run = piped(&environment, PROTECT, &text);
    assert_eq!(run.code, 3, "{run}");
    assert!(!run.stderr.contains("80731524"), "{run}");
}

#[rstest]
#[case::of_another_group(json!({"apiVersion": "longhorn.io/v1beta2", "kind": "Node", "metadata": {"name": "n1"}}))]
#[case::owned_in_another_group(json!({"apiVersion": "example.com/v1", "kind": "Pod", "metadata": {"name": "a", "ownerReferences": [{"kind": "Set"}]}}))]
#[case::without_owners(json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a", "ownerReferences": []}, "spec": {"containers": [{"name": "a", "image": "a"}]}}))]
fn only_the_nodes_and_owned_pods_of_kubernetes_make_a_snapshot(#[case] object: Value) {
    let environment = protected();
    let job = workload("Job", "migrate", &json!({"app": "migrate"}), &["db:5432"]);
    let run = piped(&environment, PROTECT, &format!("{job}\n---\n{object}\n"));
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains("shop/job/migrate -> shop/statefulset/db"), "{run}");
}

#[rstest]
#[case::both("", &["shop/job/first", "shop/job/later"])]
#[case::needs_its_passwords("{{ if .Release.IsUpgrade }}{{ fail \"give the passwords\" }}{{ end }}", &["shop/job/first"])]
#[ignore = "needs Helm; `make test-all` runs it"]
fn a_chart_has_the_jobs_of_an_installation_and_of_an_upgrade(
    #[case] guard: &str,
    #[case] expected: &[&str],
) {
    let environment = protected();
    let [first, later] =
        ["first", "later"].map(|name| workload("Job", name, &json!({"app": name}), &["db:5432"]));
    environment.write("jobs/Chart.yaml", environment.read("chart/Chart.yaml"));
    environment.write(
        "jobs/templates/job.yaml",
        format!("{guard}{{{{ if .Release.IsInstall }}}}\n{first}\n{{{{ else }}}}\n{later}\n{{{{ end }}}}\n"),
    );

    let line = format!("{PROTECT} --chart jobs --release shop --dry-run -o json");
    let mut command = environment.command(&line.split(' ').collect::<Vec<_>>());
    command.env("PATH", peer_program("helm").with_file_name(""));
    assert_eq!(clients(&environment.run_command(&mut command, b"")), expected);
}
