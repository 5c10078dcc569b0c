//! The workloads that come after a namespace was protected.

use rstest::rstest;
use serde_json::{Value, json};

use super::{Environment, MONITOR, add_objects, is_allowed, monitored, protect, workload, works};

/// The protected shop, and then two more Deployments.
fn protected(flags: &str) -> Environment {
    Environment::shared(flags, || {
        let environment = monitored();
        protect(&environment, flags);
        add_objects(&environment, &["mailer", "other"].map(deployment));
        environment
    })
}

fn deployment(name: &str) -> Value {
    with_labels(name, &json!({"app": name, "team": "mail"}))
}

fn with_labels(name: &str, labels: &Value) -> Value {
    workload("Deployment", name, labels, &[])
}

#[rstest]
#[case::by_default("", false)]
#[case::on_request("--no-default-deny", true)]
fn a_new_workload_may_only_look_names_up(#[case] flags: &str, #[case] is_open: bool) {
    let environment = protected(flags);
    assert!(works(&environment, "deploy/mailer", "kube-system/svc/kube-dns:53/UDP"));
    assert_eq!(works(&environment, "deploy/mailer", "203.0.113.9:443"), is_open);
    assert_eq!(works(&environment, "monitoring/sts/prometheus", "deploy/mailer:80"), is_open);
}

#[rstest]
#[case::client("deploy/mailer", "sts/db:5432", ["deploy/other", "sts/db:5432"])]
#[case::server("deploy/web", "deploy/mailer:25", ["deploy/web", "deploy/other:25"])]
#[case::both_new("deploy/mailer", "deploy/other:25", ["deploy/other", "deploy/mailer:25"])]
#[case::outside("deploy/mailer", "203.0.113.9:25", ["deploy/other", "203.0.113.9:25"])]
fn allowing_gives_it_policies_of_its_own(
    #[case] from: &str,
    #[case] to: &str,
    #[case] other: [&str; 2],
) {
    let environment = protected("");
    let rules = || {
        let query = "get new-workloads-egress new-workloads-ingress -n shop --dir policies";
        environment.run_ok(&format!(
            "{query} -o jsonpath={{..spec.kubernetes.egress}}{{..spec.kubernetes.ingress}}"
        ))
    };
    let before = rules();
    environment.run_ok(&format!("allow --from {from} --to {to} -n shop --dir policies"));
    assert!(works(&environment, from, to) && !works(&environment, other[0], other[1]));
    assert!(works(&environment, "deploy/mailer", "kube-system/svc/kube-dns:53/UDP"));
    assert!(!works(&environment, "deploy/mailer", "203.0.113.9:443"));
    assert!(!works(&environment, "monitoring/sts/prometheus", "deploy/mailer:80"));
    assert_eq!(rules(), before);

    // The default-deny must not cut it off without its policies.
    environment.run_ok("demote deploy/mailer -n shop --dir policies");
    assert!(works(&environment, "deploy/mailer", "203.0.113.9:443"));
}

#[test]
fn monitoring_opens_it_and_says_so() {
    let environment = protected("");
    let run = environment.run(MONITOR);
    let warning = "open while they are monitored: shop/deployment/mailer, shop/deployment/other";
    assert_eq!(run.code, 0, "{run}");
    assert!(run.stdout.contains(warning), "{run}");
    assert!(works(&environment, "deploy/mailer", "203.0.113.9:443"));
    assert!(!is_allowed(&environment, "deploy/mailer", "203.0.113.9:443"));
}

#[test]
fn allowing_opens_no_workload_that_shares_a_label() {
    let environment = protected("");
    let names = ["mail-api", "mail-worker", "pay-api"];
    add_objects(
        &environment,
        &names.map(|name| {
            let (app, component) = name.split_once('-').unwrap();
            with_labels(name, &json!({"app": app, "component": component}))
        }),
    );
    environment.run_ok("allow --from deploy/mail-api --to sts/db:5432 -n shop --dir policies");
    for name in names {
        let workload = format!("deploy/{name}");
        assert_eq!(works(&environment, &workload, "sts/db:5432"), name == "mail-api");
        assert!(!works(&environment, &workload, "203.0.113.9:443"), "{name}");
        assert!(
            !works(&environment, "monitoring/sts/prometheus", &format!("{workload}:80")),
            "{name}"
        );
    }
}

#[rstest]
fn a_bare_pod_is_closed_and_named(#[values(json!({"run": "debug"}), json!({}))] labels: Value) {
    let environment = monitored();
    let metadata = json!({"namespace": "shop", "name": "debug", "labels": labels});
    add_objects(
        &environment,
        &[
            json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {"containers": []}}),
        ],
    );
    let run = protect(&environment, "");
    assert!(run.stdout.contains("allows them only DNS: shop/pod/debug\n"), "{run}");
    assert!(!works(&environment, "pod/debug", "203.0.113.9:443"));
}

#[rstest]
fn going_back_opens_only_that_workload(
    #[values("--to monitor", "--to proposal", "--suspend")] flags: &str,
) {
    let environment = protected("");
    add_objects(&environment, &[with_labels("twin", &json!({"app": "mailer", "team": "second"}))]);
    environment.run_ok("allow --from deploy/mailer --to sts/db:5432 -n shop --dir policies");
    environment.run_ok(&format!("demote deploy/mailer {flags} -n shop --dir policies"));
    environment
        .write("native.yaml", environment.run_ok("export --form native -n shop --dir policies"));
    for (name, is_open) in [("mailer", true), ("twin", false), ("other", false)] {
        assert_eq!(
            works(&environment, &format!("deploy/{name}"), "203.0.113.9:443"),
            is_open,
            "{name}"
        );
        let check = format!(
            "check --from 203.0.113.9 --to deploy/{name}:80 -n shop -f native.yaml --cluster-state state.yaml"
        );
        assert_eq!(environment.run(&check).code, i32::from(!is_open), "{name}");
    }
}

#[test]
fn a_workload_that_is_opened_with_another_is_named() {
    let environment = protected("");
    add_objects(&environment, &[with_labels("canary", &json!({"app": "web", "track": "canary"}))]);
    let run =
        environment.run("demote deploy/web -n shop --dir policies --cluster-state state.yaml");
    assert!(run.stderr.contains("also open these: shop/deployment/canary\n"), "{run}");
}

#[test]
fn what_an_older_default_deny_misses_is_named_and_closed_only_after_a_preflight() {
    let environment = protected("");
    for direction in ["egress", "ingress"] {
        let file = format!("policies/shop/new-workloads-{direction}.policy.yaml");
        let old =
            "podSelector: {matchExpressions: [{key: app, operator: NotIn, values: [mailer]}]}";
        environment.write(&file, environment.read(&file).replace("podSelector: {}", old));
    }
    let status = environment.run_ok("status --dir policies");
    assert!(status.contains("they are open: shop/deployment/mailer"), "{status}");
    assert_eq!(environment.run(super::PROTECT).code, 1);
    assert!(works(&environment, "deploy/mailer", "203.0.113.9:443"));
    environment.run_ok(MONITOR);
    protect(&environment, "");
    add_objects(&environment, &[with_labels("twin", &json!({"app": "mailer"}))]);
    assert!(!works(&environment, "deploy/twin", "203.0.113.9:443"));
}

#[rstest]
fn the_printed_deletions_begin_with_the_default_deny(#[values("native", "wnp")] form: &str) {
    let environment = protected("");
    let export = format!("export -n shop --form {form} --output-dir deploy --dir policies");
    environment.run_ok(&export);
    environment.run_ok("demote namespace/shop --to proposal --dir policies");

    let messages = environment.run(&export).stderr;

    let commands = messages.lines().filter(|line| line.contains("kubectl delete"));
    let mut is_default_deny: Vec<_> =
        commands.map(|line| line.contains("/new-workloads-")).collect();
    is_default_deny.dedup();
    assert_eq!(is_default_deny, [true, false], "{messages}");
}

#[test]
fn the_default_deny_is_applied_before_the_policies_of_a_workload_are_deleted() {
    let environment = protected("");
    let export = "export --form native -n shop --output-dir deploy --dir policies";
    environment.run_ok(export);
    environment.run_ok("demote deployment/web --to monitor -n shop --dir policies");

    let messages = environment.run(export).stderr;

    let (before, _) = messages.split_once("kubectl delete").unwrap();
    assert!(before.contains("first apply the files in deploy"), "{messages}");
}

const FIRST_CONNECTIONS: &str = "first connections can pass or fail whatever the rules are";

#[rstest]
#[case("kube-router", 1)]
#[case("k3s", 1)]
#[case("calico", 0)]
#[case("node", 0)]
fn a_plugin_that_loads_rules_late_is_named_and_stops_nothing(
    #[case] plugin: &str,
    #[case] mentions: usize,
) {
    let environment = monitored();
    let flags = format!("--cluster-state state.yaml --enforcer {plugin}");
    let run = protect(&environment, &flags);
    assert_eq!(run.stdout.matches(FIRST_CONNECTIONS).count(), mentions, "{run}");

    for (kind, expected) in [("Job", mentions), ("Deployment", 0)] {
        let name = kind.to_lowercase();
        environment
            .write("next.yaml", workload(kind, &name, &json!({"app": name}), &[]).to_string());
        let run = protect(&environment, &format!("{flags} -f next.yaml"));
        assert_eq!(run.stdout.matches(FIRST_CONNECTIONS).count(), expected, "{run}");
    }
}
