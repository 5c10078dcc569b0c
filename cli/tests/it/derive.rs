//! `derive` without a cluster.

use insta::assert_snapshot;
use rstest::rstest;

use crate::environment::Environment;

const DERIVE: &str = "derive -f manifests --enforcer calico --scope workload";
const STORE: &str =
    "derive -f manifests --enforcer calico --cluster-state state.yaml --dir policies";
const LEARN: &str = "learn --input-file flows.jsonl --cluster-state state.yaml --dir policies";

/// Adds a variable to `web`.
fn add_variable(environment: &Environment, variable: &str) {
    let manifests = environment.read("manifests/shop.yaml");
    environment.write(
        "manifests/shop.yaml",
        manifests.replace("env: [{name: API_URL", &format!("env: [{variable}, {{name: API_URL")),
    );
}

#[test]
fn explains_each_connection_without_the_value_of_a_secret() {
    let environment = Environment::new();
    add_variable(
        &environment,
        "{name: PAY_URL, value: 'https://pay.example.com'}, {name: CACHE_ADDR, value: 'cache:6379'}",
    );
    assert_snapshot!(environment.run(&format!("{DERIVE} --explain --default-deny ingress")));
    for flags in ["", " --accept uncovered", " --explain", " --explain -o json", " --form proposal"]
    {
        let run = environment.run(&format!("{DERIVE}{flags}")).to_string();
        assert!(!run.contains("example-password"), "{run}");
    }
}

#[test]
fn the_printed_policies_allow_exactly_what_is_declared() {
    let environment = Environment::new();
    environment.write("derived.yaml", environment.run_ok(DERIVE));
    let audit = environment.run_ok("audit -f manifests -f derived.yaml --all --fail-on low");
    assert!(audit.contains("no findings"), "{audit}");
    let check =
        "check -n shop --cluster-state state.yaml -f derived.yaml --to statefulset/db:5432 --from";
    assert_eq!(
        ["api", "web"].map(|from| environment.run(&format!("{check} deployment/{from}")).code),
        [0, 1]
    );
}

#[rstest]
fn declared_and_learned_rules_join_in_any_order(
    #[values([STORE, LEARN], [LEARN, STORE])] commands: [&str; 2],
) {
    let environment = Environment::new();
    for command in commands {
        environment.run_ok(command);
    }
    let runs = ["get statefulset/db -n shop", "diff -n shop"]
        .map(|command| environment.run(&format!("{command} --dir policies")).stdout);
    insta::allow_duplicates!(assert_snapshot!("joined", runs.concat()));
    let before = environment.files("policies");
    assert!(environment.run_ok(STORE).lines().all(|line| line.ends_with(" unchanged")));
    assert_eq!(environment.files("policies"), before);
}

#[test]
fn a_new_connection_of_a_promoted_workload_waits_for_a_person() {
    let environment = Environment::new();
    environment.run_ok(STORE);
    environment.run_ok("promote deployment/web -n shop --dir policies");
    add_variable(
        &environment,
        "{name: DB, value: 'db:5432'}, {name: PAY_URL, value: 'https://pay.example.com'}",
    );
    environment.run_ok(STORE);
    for (reason, flags) in [("Late", ""), ("External", " --cidr 192.0.2.0/24")] {
        let id = environment.uncovered_id("deployment-web-egress", reason);
        environment.run_ok(&format!("allow {id}{flags} --dir policies"));
    }
    environment.run_ok(STORE);
    assert_snapshot!(
        environment.run("get deployment/web -n shop --direction egress -o tree --dir policies")
    );
}

#[test]
fn a_hint_is_not_protected_without_consent() {
    let environment = Environment::new();
    add_variable(
        &environment,
        "{name: A, valueFrom: {configMapKeyRef: {name: c, key: db.host, optional: true}}}",
    );
    let check =
        "check -n shop --cluster-state state.yaml --from deployment/web --to statefulset/db:5432";
    for (flags, code) in [(" --accept uncovered", 1), (" --allow-hints", 0)] {
        environment.write("derived.yaml", environment.run_ok(&format!("{DERIVE}{flags}")));
        assert_eq!(environment.run(&format!("{check} -f derived.yaml")).code, code);
    }
    environment.run_ok(STORE);
    environment.run_ok("promote --all --dir policies");
    let run = environment
        .run("promote deployment/web -n shop --protect --accept window,enforcer,monitor,unseen --dir policies");
    assert!(
        run.code == 1 && run.stderr.contains("shop/statefulset/db 5432/TCP: not seen yet"),
        "{run}"
    );
    assert_eq!(environment.run(&format!("{check} --assume-protect --dir policies")).code, 1);
    for name in ["deployment-web-egress", "statefulset-db-ingress"] {
        environment.run_ok(&format!(
            "allow {} --dir policies",
            environment.uncovered_id(name, "Ambiguous")
        ));
    }
    environment.run_ok(STORE);
    assert_eq!(environment.run(&format!("{check} --assume-protect --dir policies")).code, 0);
    assert!(!environment.run("diff --dir policies").stdout.contains("uncertain"));
}

#[test]
fn a_folder_gets_native_files_and_keeps_those_of_people() {
    let environment = Environment::new();
    let cluster =
        "{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: pg, namespace: shop}}";
    environment.write("manifests/pg.yaml", cluster);
    environment.write("policies/shop/mine.networkpolicy.yaml", "# Mine\n");
    let native = |flags: &str| -> Vec<String> {
        let output = environment
            .run_ok(&format!("{STORE} --scope workload --accept isolated,uncovered{flags}"));
        output
            .lines()
            .filter(|line| line.contains(".yaml"))
            .map(|line| line.replace(".networkpolicy.yaml", ""))
            .collect()
    };
    assert_eq!(native(" --dry-run")[2], "shop/default-deny created (dry run)");
    assert_eq!(
        native(""),
        [
            "shop/cluster-pg-egress created",
            "shop/cluster-pg-ingress created",
            "shop/default-deny created"
        ]
    );
    environment.write("manifests/pg.yaml", "");
    assert_eq!(
        native(" --default-deny egress"),
        [
            "shop/cluster-pg-egress removed",
            "shop/cluster-pg-ingress removed",
            "shop/default-deny updated"
        ]
    );
    assert_eq!(environment.read("policies/shop/mine.networkpolicy.yaml"), "# Mine\n");
}

#[test]
fn a_broken_document_stops_it_until_that_is_accepted() {
    let environment = Environment::new();
    let expected = environment.run_ok(DERIVE);
    environment.write(
        "manifests/broken.yaml",
        "kind: ConfigMap\nmetadata: {name: a}\n---\nkind: Service\nmetadata:\n  name: [b\n",
    );
    assert_snapshot!(environment.run(DERIVE));
    assert_eq!(environment.run_ok(&format!("{DERIVE} --accept unread")), expected);
}

#[test]
fn refuses_what_it_cannot_derive() {
    let environment = Environment::new();
    environment.write("chart/Chart.yaml", "name: shop");
    environment.write("values.yaml", "replicas: 2");
    environment.write("repo/base/kustomization.yaml", "namespace: store");
    environment.write("overlay/kustomization.yml", "resources: [../manifests/shop.yaml]");
    let commands = [
        "",
        "-f repo",
        "-f overlay/kustomization.yml",
        "-f manifests --read-secrets",
        "-f manifests",
        "-f chart --enforcer calico",
        "-f values.yaml --enforcer calico",
        "-f manifests --dns coredns",
    ];
    assert_snapshot!(
        commands.map(|flags| environment.run(&format!("derive {flags}")).to_string()).concat()
    );
}

#[rstest]
#[case("-k manifests", "kubectl")]
#[case("--chart manifests --release shop", "helm")]
fn a_missing_renderer_is_named_and_nothing_is_written(#[case] flags: &str, #[case] program: &str) {
    let environment = Environment::new();
    let words = format!("{STORE} {flags}");
    let mut command = environment.command(&words.split(' ').collect::<Vec<_>>());
    let run = environment.run_command(command.env("PATH", environment.path(".")), b"");
    assert!(run.stderr.starts_with(&format!("error: cannot run {program}: ")), "{run}");
    assert_eq!((run.code, environment.path("policies").exists()), (3, false));
}

#[test]
fn a_kustomization_that_only_lists_its_files_is_a_folder() {
    let environment = Environment::new();
    let expected = environment.run_ok(DERIVE);
    environment.write("manifests/kustomization.yaml", "resources: [./shop.yaml]");
    assert_eq!(environment.run_ok(DERIVE), expected);
}

#[rstest]
#[case::unrendered("gitops")]
#[case::closed_port_before_unknown_hosts("warning-order")]
fn the_gravest_finding_is_first_and_repeats_are_merged(#[case] case: &str) {
    let manifests =
        std::fs::read(netenf_testkit::testdata(&format!("derive/{case}.yaml"))).unwrap();
    let command = "derive -f - --enforcer calico --scope workload --form";
    let environment = Environment::new();
    let native = environment.run_with_input(&format!("{command} native"), &manifests);
    assert_eq!((native.code, &*native.stdout), (1, ""));
    assert_snapshot!(case, environment.run_with_input(&format!("{command} intent"), &manifests));
}

#[test]
fn a_port_without_a_client_is_not_protected_until_an_intent_decides() {
    let environment = Environment::new();
    let manifests = environment.read("manifests/shop.yaml");
    environment.write(
        "manifests/shop.yaml",
        manifests.replace("[{port: 5432}]", "[{port: 5432}, {port: 8008}]"),
    );
    environment.run_ok(STORE);
    environment.run_ok("promote --all --dir policies");
    let protect = "promote statefulset/db -n shop --protect --accept window,enforcer,monitor,unseen --dir policies";
    let is_stopped =
        || environment.run(protect).stderr.contains("unknown-clients -> shop/statefulset/db 8008");
    assert!(is_stopped(), "{}", environment.run(protect));
    let intents = environment.run_ok(&format!("{DERIVE} --form intent"));
    environment.write("manifests/intents.yaml", intents.replace("# - \"8008", "- \"8008"));
    environment.run_ok(STORE);
    assert!(!is_stopped());
}

#[test]
fn reads_lists_and_standard_input_into_the_given_namespace() {
    let environment = Environment::new();
    let manifests = environment.read("manifests/shop.yaml").replace(", namespace: shop", "");
    let items: Vec<serde_json::Value> = serde_saphyr::from_multiple(&manifests).unwrap();
    let list = serde_json::json!({"kind": "List", "items": items}).to_string();
    let utf16: Vec<u8> = format!("\u{feff}{}", manifests.replace('\n', "\r\n"))
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    for input in [manifests.as_bytes(), list.as_bytes(), &utf16] {
        let run = environment
            .run_with_input("derive -f - -n shop --enforcer calico --scope workload", input);
        assert_eq!(run.stdout, environment.run_ok(DERIVE), "{run}");
    }
}

#[test]
fn the_evidence_names_a_flag_only_if_the_address_is_its_value() {
    let environment = Environment::new();
    let container = "command: [sh, -c, 'connect --timeout=5s db.example.com:5432'], \
                     args: ['--server=api.example.com:443']";
    let mailer =
        crate::map::MAILER.replace("image: mailer", &format!("image: mailer, {container}"));
    environment.write("mailer.yaml", mailer);
    let text = environment.run("derive -f mailer.yaml --enforcer calico --explain").stdout;
    assert!(text.contains("command[2]") && !text.contains("--timeout"), "{text}");
    assert!(text.contains("--server of deployment/mailer"), "{text}");
}
