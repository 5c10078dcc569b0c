//! The workloads that come after a namespace was protected.

use rstest::rstest;
use serde_json::{Value, json};

use super::{Environment, MONITOR, PROTECT, is_allowed, monitored, run_printed, undecided};

/// The protected shop, and then two more Deployments.
fn protected(flags: &str) -> Environment {
    let environment = monitored();
    for row in undecided(&environment, PROTECT) {
        run_printed(&environment, &row["ack"]);
    }
    environment.run_ok(&format!("{PROTECT} {flags}"));
    add_objects(&environment, &["mailer", "other"].map(deployment));
    environment
}

fn deployment(name: &str) -> Value {
    with_labels(name, &json!({"app": name, "team": "mail"}))
}

fn with_labels(name: &str, labels: &Value) -> Value {
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": []}});
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"namespace": "shop", "name": name},
        "spec": {"selector": {"matchLabels": labels}, "template": template}})
}

fn add_objects(environment: &Environment, objects: &[Value]) {
    let added: Vec<_> = objects.iter().map(|object| format!("\n---\n{object}\n")).collect();
    environment.write("state.yaml", environment.read("state.yaml") + &added.concat());
}

/// Whether the policies in force allow the connection.
fn works(environment: &Environment, from: &str, to: &str) -> bool {
    let flags = "-n shop --cluster-state state.yaml --dir policies";
    let run = environment.run(&format!("check --from {from} --to {to} {flags}"));
    assert!(run.code <= 1, "{run}");
    run.code == 0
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
    assert!(run.code == 0 && run.stderr.contains(warning), "{run}");
    assert!(works(&environment, "deploy/mailer", "203.0.113.9:443"));
    assert!(!is_allowed(&environment, "deploy/mailer", "203.0.113.9:443"));
}

#[rstest]
#[case::with_a_label(json!({"run": "debug"}), "and so do new ones with their labels: run=debug\n")]
#[case::without(json!({}), "new workloads stay open, because shop/pod/debug has no label")]
fn a_pod_without_a_policy_stays_open(#[case] labels: Value, #[case] expected: &str) {
    let environment = monitored();
    let metadata = json!({"namespace": "shop", "name": "debug", "labels": labels});
    let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {"containers": []}});
    add_objects(&environment, &[pod]);
    for row in undecided(&environment, PROTECT) {
        run_printed(&environment, &row["ack"]);
    }
    let run = environment.run(PROTECT);
    assert!(run.code == 0 && run.to_string().contains(expected), "{run}");
    assert!(works(&environment, "pod/debug", "203.0.113.9:443"));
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

#[test]
fn what_leaves_it_closed_says_so_and_names_the_way_out() {
    let environment = protected("");
    environment.write("mailer.json", deployment("mailer").to_string());
    environment.run_ok("derive -f mailer.json --enforcer calico --dir policies");
    let blocked = "the default-deny for new workloads still blocks shop/deployment/mailer";
    for command in ["promote deploy/mailer", "demote deploy/mailer --suspend"] {
        let run = environment.run(&format!("{command} -n shop --dir policies"));
        assert!(
            run.stderr.contains(blocked) && run.stderr.contains("promote namespace/shop"),
            "{run}"
        );
        assert!(!works(&environment, "deploy/mailer", "203.0.113.9:443"));
    }
    environment.run_ok(MONITOR);
    assert!(works(&environment, "deploy/mailer", "203.0.113.9:443"));
}
