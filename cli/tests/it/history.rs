use crate::environment::Environment;

#[test]
fn keeps_a_revision_of_every_change() {
    let environment = Environment::with_proposals();
    let promote = ["promote", "statefulset/db", "-n", "shop", "--dir", "policies"];
    let mut command = environment.command(&promote);
    environment.run_command(command.env("USER", "ann"), b"");
    let mut command =
        environment.command(&["demote", "--to=proposal", "statefulset/db", "--dir", "policies"]);
    environment.run_command(command.env("USER", "ann").env("NETENF_AUTHOR", "bot"), b"");
    insta::assert_snapshot!(environment.run("history statefulset/db -n shop --dir policies"), @"
    exit 0
    ----- stdout -----
    NAME                          REVISION   TIME                   VERB      BY       SUMMARY
    shop/statefulset-db-ingress   1          2026-09-02T12:30:00Z   learn     <none>   created from a recording
    shop/statefulset-db-ingress   2          2026-09-02T12:30:00Z   promote   ann      to monitor
    shop/statefulset-db-ingress   3          2026-09-02T12:30:00Z   demote    bot      policy to proposal
    ");
    let json = environment.run_ok("history statefulset/db -n shop --dir policies -o json");
    let json: serde_json::Value = serde_json::from_str(&json).unwrap();
    let verbs: Vec<&str> = json["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|item| item["revision"]["verb"].as_str().unwrap())
        .collect();
    assert_eq!(verbs, ["learn", "promote", "demote"]);
    insta::assert_snapshot!(environment.run("history -n nowhere --dir policies"), @"
    exit 0
    ----- stderr -----
    note: the folder has no proposals or policies in namespace nowhere
    no revisions found; only changes by commands are recorded
    ");
    insta::assert_snapshot!(environment.run("history deployment/nope --dir policies"), @r#"
    exit 1
    ----- stderr -----
    error: "deployment/nope" not found in the folder
    hint: list all objects with kubectl netenf get -A --dir policies
    "#);
}

#[test]
fn rollback_restores_the_rules_of_a_revision() {
    let environment = Environment::with_proposals();
    let file = "policies/shop/deployment-web-egress.proposal.yaml";
    let rules = |text: String| text.split("status:").next().unwrap().to_owned();
    let before = rules(environment.read(file));
    let id = environment.uncovered_id("deployment-web-egress", "External");
    environment.run_ok(&format!("allow {id} --any --dir policies"));
    let after = rules(environment.read(file));
    assert_ne!(after, before);
    let web = "rollback deployment-web-egress -n shop --dir policies";
    insta::assert_snapshot!(environment.run(&format!("{web} --dry-run")), @"
    exit 0
    ----- stdout -----
    proposal shop/deployment-web-egress rolled back to revision 1 (dry run)
    ----- stderr -----
    rules removed from shop/deployment-web-egress: to 0.0.0.0/0 without 10.0.0.0/8,100.64.0.0/10,127.0.0.0/8,169.254.0.0/16,172.16.0.0/12,192.168.0.0/16 on 443/TCP, to ::/0 without ::1/128,fc00::/7,fe80::/10 on 443/TCP
    ");
    assert_eq!(rules(environment.read(file)), after);
    insta::assert_snapshot!(environment.run(web), @"
    exit 0
    ----- stdout -----
    proposal shop/deployment-web-egress rolled back to revision 1
    ----- stderr -----
    rules removed from shop/deployment-web-egress: to 0.0.0.0/0 without 10.0.0.0/8,100.64.0.0/10,127.0.0.0/8,169.254.0.0/16,172.16.0.0/12,192.168.0.0/16 on 443/TCP, to ::/0 without ::1/128,fc00::/7,fe80::/10 on 443/TCP
    ");
    assert_eq!(rules(environment.read(file)), before);
    assert_eq!(environment.uncovered_id("deployment-web-egress", "External"), id);
    insta::assert_snapshot!(environment.run(&format!("{web} --to-revision 2")), @"
    exit 0
    ----- stdout -----
    proposal shop/deployment-web-egress rolled back to revision 2
    ----- stderr -----
    rules restored in shop/deployment-web-egress: to 0.0.0.0/0 without 10.0.0.0/8,100.64.0.0/10,127.0.0.0/8,169.254.0.0/16,172.16.0.0/12,192.168.0.0/16 on 443/TCP, to ::/0 without ::1/128,fc00::/7,fe80::/10 on 443/TCP
    ");
    assert_eq!(rules(environment.read(file)), after);
}

#[test]
fn rollback_needs_one_object_and_an_existing_revision() {
    let environment = Environment::with_proposals();
    insta::assert_snapshot!(environment.run("rollback deployment/web -n shop --dir policies"), @"
    exit 2
    ----- stderr -----
    error: deployment/web matches 2 objects: proposal shop/deployment-web-egress, proposal shop/deployment-web-ingress
    hint: give the name of one of them, or add --direction or -n
    ");
    insta::assert_snapshot!(environment.run("rollback deployment-web-egress --dir policies"), @"
    exit 1
    ----- stderr -----
    error: proposal shop/deployment-web-egress has no earlier revision; its revisions as a proposal: 1
    hint: kubectl netenf history --dir policies lists the revisions
    ");
    insta::assert_snapshot!(environment.run("rollback deployment-web-egress --to-revision 9 --dir policies"), @"
    exit 1
    ----- stderr -----
    error: proposal shop/deployment-web-egress has no revision 9; its revisions as a proposal: 1
    hint: kubectl netenf history --dir policies lists the revisions
    ");
    insta::assert_snapshot!(environment.run("rollback --dir policies"), @"
    exit 2
    ----- stderr -----
    error: rollback needs the name of a proposal or policy
    hint: kubectl netenf get --dir policies lists the names, for example deployment-web-egress
    ");
    environment.run_ok("promote deployment/web --direction egress --dir policies");
    insta::assert_snapshot!(environment.run("rollback deployment-web-egress --to-revision 1 --dir policies"), @"
    exit 1
    ----- stderr -----
    error: policy shop/deployment-web-egress has no revision 1; its revisions as a policy: 2
    hint: kubectl netenf history --dir policies lists the revisions
    ");
}

#[test]
fn rollback_never_returns_to_protect() {
    let environment = Environment::with_proposals();
    environment
        .run_ok("promote statefulset/db -n shop --protect --accept monitor,unseen --deny-uncovered all --dir policies");
    environment.run_ok("demote statefulset/db -n shop --dir policies");
    insta::assert_snapshot!(environment.run("rollback statefulset/db -n shop --dir policies"), @"
    exit 0
    ----- stdout -----
    policy shop/statefulset-db-ingress rolled back to revision 2
    ----- stderr -----
    the policy still only monitors; kubectl netenf promote --protect -n shop --dir policies makes it deny connections
    ");
    assert!(environment.run_ok("get statefulset/db --dir policies").contains("monitor"));
}

#[test]
fn rollback_from_protect_reports_that_nothing_is_blocked() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote statefulset/prometheus -n monitoring --dir policies");
    environment.run_ok("promote statefulset/prometheus -n monitoring --protect --accept future-targets --dir policies");
    let name = "statefulset-prometheus-egress -n monitoring --dir policies";
    let dry = environment.run(&format!("rollback {name} --dry-run"));
    assert!(dry.stderr.contains("nothing would be blocked by this policy any more"), "{dry}");
    let run = environment.run(&format!("rollback {name}"));
    assert!(
        run.code == 0 && run.stderr.contains("nothing is blocked by this policy any more"),
        "{run}"
    );
}

#[test]
fn rollback_of_a_protecting_policy_reports_what_is_now_denied() {
    let environment = Environment::with_proposals();
    let id = environment.uncovered_id("deployment-web-egress", "External");
    let web = "deployment-web-egress -n shop --dir policies";
    environment
        .run_ok(&format!("promote {web} --protect --accept monitor,unseen --deny-uncovered all"));
    environment.run_ok(&format!("allow {id} --any --dir policies"));
    let run = environment.run(&format!("rollback {web} --dry-run"));
    let rules = "rules removed from shop/deployment-web-egress: to 0.0.0.0/0";
    assert!(run.stderr.starts_with(rules), "{run}");
    assert!(
        run.stderr.contains("that traffic would be denied, unless another rule allows it"),
        "{run}"
    );
    let run = environment.run(&format!("rollback {web}"));
    assert!(
        run.stderr.contains("that traffic is now denied, unless another rule allows it"),
        "{run}"
    );
    let run = environment.run(&format!("rollback {web} --to-revision 3"));
    assert!(run.stderr.starts_with("rules restored in shop/deployment-web-egress: to "), "{run}");
}

/// The advice of `allow` to roll back and allow again works: the violation is open again, also if
/// learning added it after the last revision.
#[test]
fn a_rollback_lists_what_the_removed_rule_covered() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote --all --dir policies");
    environment.run_ok("learn --input-file later.jsonl --cluster-state state.yaml --dir policies");
    let violations = || environment.run_ok("violations --dir policies -o json");
    let before = violations();
    let list: serde_json::Value = serde_json::from_str(&before).unwrap();
    let items = list["items"].as_array().unwrap();
    assert_ne!(items.len(), 0);
    for item in items {
        let text = |value: &serde_json::Value| value.as_str().unwrap().to_owned();
        let id = text(&item["id"]);
        let policy = text(&item["policy"]["name"]);
        environment.run_ok(&format!("allow {id} --dir policies"));
        assert_ne!(violations(), before);
        environment.run_ok(&format!("rollback {policy} --dir policies"));
        assert_eq!(violations(), before);
        environment.run_ok(&format!("allow {id} --dir policies"));
        environment.run_ok(&format!("rollback {policy} --to-revision 2 --dir policies"));
        assert_eq!(violations(), before, "further back");
    }
}
