//! What derived policies allow on the first day, and a boundary up to narrow policies.

use rstest::rstest;

use crate::environment::Environment;

const APPLICATION: &str = "--enforcer calico --direction egress";
const NARROW: &str = "--enforcer calico --scope workload";

fn of_case(name: &str) -> Environment {
    let environment = Environment::new();
    environment.write(
        "app.yaml",
        std::fs::read(netenf_testkit::testdata(&format!("derive/{name}.yaml"))).unwrap(),
    );
    environment
}

fn pod(name: &str, namespace: &str, labels: &str) -> String {
    format!(
        "---\n{{apiVersion: v1, kind: Pod, metadata: {{name: {name}, namespace: {namespace}, labels: {{app: {name}, {labels}}}}}, spec: {{containers: [{{name: main}}]}}}}\n"
    )
}

/// Writes the policies, and a stranger.
fn derive(environment: &Environment, flags: &str) {
    let policies = environment.run_ok(&format!("derive -f app.yaml {flags} --accept uncovered"));
    environment.write(
        "derived.yaml",
        policies + &pod("stranger", "other", "") + &pod("neighbor", "default", ""),
    );
}

/// `connection` is `CLIENT SERVER:PORT [FLAGS]`.
#[track_caller]
fn works(environment: &Environment, connection: &str) -> bool {
    environment.is_allowed(&format!(
        "-n default -f app.yaml -f derived.yaml --from {}",
        connection.replacen(' ', " --to ", 1)
    ))
}

#[rstest]
#[case(
    "namespace-answer",
    NARROW,
    "deploy/planner deploy/runner:7000",
    "deploy/planner deploy/runner:7001"
)]
#[case("bare-cronjob", NARROW, "cronjob/sweep deploy/books:5432", "deploy/other deploy/books:5432")]
#[case(
    "second-client",
    APPLICATION,
    "deploy/jobs deploy/books:5432",
    "other/pod/stranger deploy/books:5432"
)]
#[case(
    "container-port",
    APPLICATION,
    "deploy/planner deploy/runner:7100",
    "deploy/planner 192.0.2.1:443"
)]
#[case("internal-class", APPLICATION, "192.0.2.1 deploy/site:7001", "192.0.2.1 deploy/ledger:7001")]
#[case(
    "internal-class",
    "--enforcer cilium",
    "192.0.2.1 deploy/site:7001",
    "192.0.2.1 deploy/site:7000"
)]
#[case(
    "internet",
    "--enforcer calico --direction egress --internet reader",
    "deploy/reader 192.0.2.1:443",
    "deploy/books 192.0.2.1:443"
)]
#[case(
    "api-port",
    "--enforcer cilium --direction egress --internet all",
    "deploy/watcher 192.0.2.1:80",
    "deploy/watcher 10.0.0.1:80"
)]
fn the_right_connections_work(
    #[case] name: &str,
    #[case] flags: &str,
    #[case] allowed: &str,
    #[case] denied: &str,
) {
    let environment = of_case(name);
    derive(&environment, flags);
    assert_eq!([allowed, denied].map(|connection| works(&environment, connection)), [true, false]);
}

#[rstest]
#[case("internet", NARROW, "The internet is closed")]
#[case("api-port", "--enforcer cilium --scope workload", "add --api-server")]
#[case("test-hook", NARROW, "next: deploy")]
#[case("self-address", NARROW, "no client found")]
#[case("container-port", APPLICATION, "next: deploy")]
#[case(
    "internet",
    "--enforcer calico --internet reader",
    "error: --internet needs --direction egress"
)]
#[case(
    "internet",
    "--enforcer calico --direction egress --internet eader",
    "error: --internet names eader"
)]
fn it_says_what_is_closed(#[case] name: &str, #[case] flags: &str, #[case] text: &str) {
    let run = of_case(name).run(&format!("derive -f app.yaml {flags}"));
    assert!(run.stderr.contains(text), "{run}");
}

#[rstest]
#[case("world:443", true)]
#[case("0.0.0.0/0:443", true)]
#[case("192.0.2.0/24:443", false)]
fn the_note_about_the_internet_agrees_with_the_rules(#[case] peer: &str, #[case] is_open: bool) {
    let environment = of_case("internet");
    let annotated = format!(
        "{{name: reader, annotations: {{networkenforcer.kubewarden.io/intent-to: '{peer}'}}}}"
    );
    environment
        .write("app.yaml", environment.read("app.yaml").replace("{name: reader}", &annotated));
    let flags = format!("{NARROW} --accept uncovered");

    derive(&environment, NARROW);
    let run = environment.run(&format!("derive -f app.yaml {flags}"));

    assert_eq!(works(&environment, "deploy/reader 203.0.113.1:443"), is_open);
    assert!(run.stderr.contains("The internet is closed"), "{run}");
    let names_reader = run.stderr.contains("closed, except for default/deployment/reader");
    assert_eq!(names_reader, is_open, "{run}");
}

#[test]
fn an_application_has_few_policies() {
    insta::assert_snapshot!(
        of_case("second-client").run(&format!("derive -f app.yaml {APPLICATION}"))
    );
}

#[test]
fn releases_in_one_namespace_are_closed_to_each_other() {
    let environment = Environment::new();
    let pods = [
        ("web", "release: shop"),
        ("db", "app.kubernetes.io/instance: shop"),
        ("wiki", "release: wiki"),
    ];
    environment.write("app.yaml", pods.map(|(name, label)| pod(name, "default", label)).concat());
    derive(&environment, APPLICATION);
    let connections = [
        "pod/web pod/db:1",
        "pod/db pod/web:1",
        "pod/wiki pod/db:1",
        "pod/neighbor pod/db:1",
        "pod/neighbor 192.0.2.1:1",
    ];
    assert_eq!(
        connections.map(|connection| works(&environment, connection)),
        [true, true, false, false, true]
    );
}

#[test]
fn a_promoted_workload_leaves_the_open_inside() {
    let environment = of_case("second-client");
    derive(&environment, APPLICATION);
    environment.run_ok(&format!("derive -f app.yaml {APPLICATION} --dir policies"));
    let verdicts = || {
        [
            "deploy/jobs deploy/books:5432",
            "deploy/core deploy/books:5432",
            "deploy/books deploy/jobs:1",
        ]
        .map(|connection| works(&environment, &format!("{connection} --dir policies")))
    };
    let promote = "promote deployment/books -n default --direction ingress --dir policies";
    environment.run_ok(promote);
    assert_eq!(verdicts(), [true, true, true]);
    environment.run_ok(&format!(
        "{promote} --protect --accept window,new-rules,traffic,enforcer,source,unseen --cluster-state app.yaml --cluster-state derived.yaml"
    ));
    assert_eq!(verdicts(), [false, true, true]);
    let export = environment.run("export --form native --dir policies -f app.yaml -f derived.yaml");
    assert!(export.stderr.contains(r#"["promoted-by-netenf","books"]"#), "{export}");
    let export = environment.run("export --form native --dir policies");
    environment.write("export.yaml", export.stdout);
    derive(&environment, &format!("{APPLICATION} --cluster-state export.yaml"));
    assert!(!works(&environment, "deploy/jobs deploy/books:5432 -f export.yaml"));
    assert!(!works(&environment, "deploy/books 192.0.2.1:443 -f export.yaml"));
}
