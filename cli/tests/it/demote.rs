use crate::environment::Environment;

#[test]
fn goes_past_monitor_mode_only_on_request() {
    let environment = Environment::with_proposals();
    environment
        .run_ok("promote statefulset/db -n shop --protect --accept monitor,unseen --deny-uncovered all --dir policies");
    insta::assert_snapshot!(environment.run("demote statefulset/db -n shop --dir policies"), @"
    exit 0
    ----- stdout -----
    policy shop/statefulset-db-ingress demoted (monitor)
    ----- stderr -----
    undo with kubectl netenf promote --protect statefulset-db-ingress -n shop --dir policies
    ");
    insta::assert_snapshot!(environment.run("demote statefulset/db -n shop --dir policies"), @"
    exit 0
    ----- stderr -----
    note: the policies are in monitor mode already; --to proposal turns them into proposals
    ");
    insta::assert_snapshot!(environment.run("demote statefulset/db --to proposal -n shop --dir policies"), @"
    exit 0
    ----- stdout -----
    policy shop/statefulset-db-ingress demoted (proposal)
    ----- stderr -----
    undo with kubectl netenf promote statefulset-db-ingress -n shop --dir policies
    ");
    insta::assert_snapshot!(environment.run("get statefulset/db --dir policies"), @"
    exit 0
    ----- stdout -----
    NAMESPACE   NAME                     STATE      RULES   UNCOVERED         NEW   LAST-SEEN   AGE
    shop        statefulset-db-ingress   learning   2       kept-blocked(1)   0     3h          28h
    ");
}

/// The way back into force leads through monitor mode.
#[test]
fn the_undo_of_a_demotion_to_proposals_only_monitors() {
    let environment = Environment::with_proposals();
    environment
        .run_ok("promote statefulset/db -n shop --protect --accept monitor --deny-uncovered all --dir policies");
    environment.run_ok("promote deployment/api -n shop --direction ingress --dir policies");
    let run = environment
        .run("demote --to proposal statefulset/db deployment/api -n shop --dir policies");
    insta::assert_snapshot!(run.stderr, @"undo with kubectl netenf promote deployment-api-ingress statefulset-db-ingress -n shop --dir policies");
}

#[test]
fn promoting_and_demoting_keep_the_evidence() {
    let environment = Environment::with_proposals();
    let file = "policies/monitoring/statefulset-prometheus-egress.proposal.yaml";
    let evidence = |text: String| text.split("rules:").nth(1).unwrap().to_owned();
    let before = evidence(environment.read(file));
    environment.run_ok("promote statefulset/prometheus -n monitoring --dir policies");
    environment.run_ok("demote --to proposal statefulset/prometheus -n monitoring --dir policies");
    assert_eq!(evidence(environment.read(file)), before);
}

#[test]
fn demotes_directly_to_a_proposal() {
    let environment = Environment::with_proposals();
    environment
        .run_ok("promote statefulset/db -n shop --protect --accept monitor,unseen --deny-uncovered all --dir policies");
    insta::assert_snapshot!(environment.run("demote statefulset/db --to proposal -n shop --dir policies"), @"
    exit 0
    ----- stdout -----
    policy shop/statefulset-db-ingress demoted (proposal)
    ----- stderr -----
    undo with kubectl netenf promote statefulset-db-ingress -n shop --dir policies
    ");
}

#[test]
fn a_dry_run_changes_nothing() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote --all -n shop --dir policies");
    let before = environment.files("policies");
    insta::assert_snapshot!(environment.run("demote --to proposal --all -n shop --dry-run --dir policies"), @"
    exit 0
    ----- stdout -----
    policy shop/deployment-api-egress demoted (proposal) (dry run)
    policy shop/deployment-api-ingress demoted (proposal) (dry run)
    policy shop/deployment-web-egress demoted (proposal) (dry run)
    policy shop/deployment-web-ingress demoted (proposal) (dry run)
    policy shop/statefulset-db-ingress demoted (proposal) (dry run)
    ");
    assert_eq!(environment.files("policies"), before);
}

#[test]
fn a_namespace_returns_to_monitor_mode_with_a_warning_for_pods_that_stay_isolated() {
    let environment = Environment::with_proposals();
    let flags = "-n shop --dir policies --cluster-state state.yaml";
    environment.run_ok("promote deployment/web -n shop --dir policies");
    environment
        .run_ok(&format!("promote deployment/api --protect --accept monitor,unseen --yes {flags}"));
    let closed = "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: closed}, spec: {podSelector: {}}}";
    std::fs::write(environment.path("closed.yaml"), format!("---\n{closed}")).unwrap();

    let run =
        environment.run(&format!("demote --all --to monitor {flags} --cluster-state closed.yaml"));

    assert_eq!((run.code, run.stdout.matches("demoted (monitor)").count()), (0, 2), "{run}");
    assert!(
        run.stderr.contains("api-ingress no longer protects, NetworkPolicy shop/closed still"),
        "{run}"
    );
    assert!(!run.stderr.contains("api-egress, NetworkPolicy"), "{run}");
}
