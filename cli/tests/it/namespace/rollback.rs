//! Undoing an `allow`.

use rstest::rstest;
use serde_json::json;

use super::{Environment, PROTECT, add_objects, id, monitored, undecided, workload, works};

const SHOP: &str = "-n shop --dir policies";

/// The protected shop, with a Deployment that has no policies yet.
fn protected() -> Environment {
    Environment::shared((), || {
        let environment = super::protected();
        let mailer = workload("Deployment", "mailer", &json!({"app": "mailer"}), &[]);
        add_objects(&environment, &[mailer]);
        environment
    })
}

fn allow(environment: &Environment, from: &str, to: &str) {
    environment.run_ok(&format!("allow --from {from} --to {to} {SHOP}"));
}

/// How many rules of all policies have this port.
fn count_rules(environment: &Environment, port: u16) -> usize {
    environment
        .run_ok("export --form native --dir policies")
        .matches(&format!("port: {port}\n"))
        .count()
}

#[rstest]
#[case::at_the_client("deploy/web", "sts/db:7001", "deployment-web-egress")]
#[case::at_the_server("deploy/web", "sts/db:7001", "statefulset-db-ingress")]
#[case::at_both("deploy/web", "sts/db:7001", "deployment-web-egress statefulset-db-ingress")]
#[case::at_a_new_workload("deploy/mailer", "sts/db:7001", "deployment-mailer-egress")]
#[case::beside_a_new_workload("deploy/mailer", "sts/db:7001", "statefulset-db-ingress")]
fn both_ends_lose_the_rule_and_a_repetition_restores_nothing(
    #[case] from: &str,
    #[case] to: &str,
    #[case] names: &str,
) {
    let environment = protected();
    allow(&environment, from, to);
    assert_eq!(count_rules(&environment, 7001), 2);

    environment.run_ok(&format!("rollback {names} {SHOP}"));
    assert_eq!(count_rules(&environment, 7001), 0);
    assert!(works(&environment, from, "kube-system/svc/kube-dns:53/UDP"));

    let files = environment.files("policies/shop");
    for name in names.split(' ').chain(["statefulset-db-ingress"]) {
        let run = environment.run(&format!("rollback {name} {SHOP}"));
        assert_eq!(run.code, 1, "{run}");
    }
    assert_eq!(environment.files("policies/shop"), files);

    allow(&environment, from, to);
    assert!(works(&environment, from, to));
}

#[rstest]
#[case::another_client_later(["deploy/web sts/db:7001", "deploy/api sts/db:7001"], "deploy/api", 7001)]
#[case::another_port_earlier(["deploy/web sts/db:7002", "deploy/web sts/db:7001"], "deploy/web", 7002)]
fn the_other_end_keeps_the_rules_of_other_commands(
    #[case] allowed: [&str; 2],
    #[case] client: &str,
    #[case] port: u16,
) {
    let environment = protected();
    for ends in allowed {
        let (from, to) = ends.split_once(' ').unwrap();
        allow(&environment, from, to);
    }

    environment.run_ok(&format!("rollback deployment-web-egress {SHOP}"));

    assert!(works(&environment, client, &format!("sts/db:{port}")));
    assert_eq!(count_rules(&environment, 7001) + count_rules(&environment, 7002), 2);
}

#[test]
fn an_earlier_revision_undoes_each_allow_since_and_names_the_rules() {
    let environment = protected();
    let history = environment.run_ok(&format!("history deployment-web-egress {SHOP}"));
    let revision = history.lines().last().unwrap().split_whitespace().nth(1).unwrap();
    let exported = environment.run_ok("export --form native --dir policies");
    allow(&environment, "deploy/web", "sts/db:7001");
    allow(&environment, "deploy/web", "deploy/api:7002");

    let run =
        environment.run(&format!("rollback deployment-web-egress --to-revision {revision} {SHOP}"));

    assert_eq!(environment.run_ok("export --form native --dir policies"), exported);
    insta::assert_snapshot!(run, @"
    exit 0
    ----- stdout -----
    policy shop/deployment-web-egress rolled back to revision 5
    policy shop/deployment-api-ingress rolled back too, because the same command changed it
    policy shop/statefulset-db-ingress rolled back too, because the same command changed it
    ----- stderr -----
    rules removed from shop/deployment-web-egress: to shop/deployment/api on 7002/TCP, to shop/statefulset/db on 7001/TCP; that traffic is now denied, unless another rule allows it
    rules removed from shop/deployment-api-ingress: from shop/deployment/web on 7002/TCP; that traffic is now denied, unless another rule allows it
    rules removed from shop/statefulset-db-ingress: from shop/deployment/web on 7001/TCP; that traffic is now denied, unless another rule allows it
    ");
    insta::assert_snapshot!(environment.run(&format!("rollback deployment-web-egress {SHOP}")), @"
    exit 1
    ----- stderr -----
    error: policy shop/deployment-web-egress is rolled back already; another rollback would restore its rules to shop/deployment/api on 7002/TCP, to shop/statefulset/db on 7001/TCP
    hint: choose a revision with --to-revision; kubectl netenf history deployment-web-egress -n shop --dir policies lists them
    ");
}

#[rstest]
fn the_connection_is_asked_about_again(
    #[values("deployment-web-egress", "statefulset-db-ingress")] name: &str,
) {
    let environment = monitored();
    let questions = undecided(&environment, PROTECT);
    environment.run_ok(&format!("allow {} {SHOP}", id(&environment, "9999/TCP")));
    assert_ne!(undecided(&environment, PROTECT), questions);

    environment.run_ok(&format!("rollback {name} {SHOP}"));

    assert_eq!(undecided(&environment, PROTECT), questions);
}
