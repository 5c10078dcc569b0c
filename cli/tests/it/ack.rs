use std::io::Write as _;
use std::process::Stdio;

use serde_json::Value;

use crate::environment::{Environment, Run};
use crate::progress::pseudo_terminal;
use crate::recording;
use crate::violations::with_violations;

const LATER: &str = "--input-file later.jsonl --cluster-state state.yaml --dir policies";

/// The demo with two violations: web connects to a cache, and a pod without an owner to api.
fn with_two_violations() -> Environment {
    Environment::shared((), || {
        let environment = with_violations();
        environment.write("toolbox.jsonl", recording::from_pod_without_owner());
        environment.run_ok("learn --input-file toolbox.jsonl --dir policies");
        environment
    })
}

fn status(environment: &Environment, name: &str) -> Value {
    let list = environment.run_ok(&format!("get {name} --dir policies -o json"));
    serde_json::from_str::<Value>(&list).unwrap()["items"][0]["status"].clone()
}

#[test]
fn hides_acknowledged_violations() {
    let environment = with_violations();
    let ack = ["ack", "vf76", "--reason", "the cache moves", "--dir", "policies"];
    let before = environment.files("policies");
    insta::assert_snapshot!(environment.run_args(&[&ack[..], &["--dry-run"]].concat()), @"
    exit 0
    ----- stdout -----
    violation/vf760ecfd acknowledged (policy shop/deployment-web-egress) (dry run)
    ");
    assert_eq!(environment.files("policies"), before);
    let mut command = environment.command(&ack);
    insta::assert_snapshot!(environment.run_command(command.env("NETENF_AUTHOR", "ben"), b""), @"
    exit 0
    ----- stdout -----
    violation/vf760ecfd acknowledged (policy shop/deployment-web-egress)
    ----- stderr -----
    undo with kubectl netenf ack vf760ecfd --undo --dir policies
    ");
    insta::assert_snapshot!(environment.run("violations --exit-code --dir policies"), @"
    exit 0
    ----- stderr -----
    hidden: 1 acknowledged connection; --acknowledged also shows these
    note: the policies have no rule for 3 earlier connections; see kubectl netenf diff --dir policies
    ");
    insta::assert_snapshot!(environment.run("violations --acknowledged -n shop --dir policies"), @"
    exit 0
    ----- stdout -----
    ID          LAST   COUNT   FROM                  TO                      PORT       DIR      MODE      REASON    STATE
    cf3be91c9   28m    3       shop/deployment/web   shop/deployment/cache   6379/TCP   egress   monitor   no-rule   acknowledged
    ----- stderr -----
    note: the policies have no rule for 3 earlier connections; see kubectl netenf diff -n shop --dir policies
    ");
    let json = environment.run_ok("violations --acknowledged -o json --dir policies");
    let json: Value = serde_json::from_str(&json).unwrap();
    insta::assert_snapshot!(json["items"][0]["acknowledged"], @r#"{"at":"2026-09-02T12:30:00Z","by":"ben","reason":"the cache moves"}"#);
    let status = status(&environment, "deployment-web-egress");
    assert_eq!(
        (&status["violationCount"], &status["activeViolationCount"]),
        (&3.into(), &0.into())
    );
    insta::assert_snapshot!(environment.run("history deployment-web-egress --dir policies"), @"
    exit 0
    ----- stdout -----
    NAME                         REVISION   TIME                   VERB          BY       SUMMARY
    shop/deployment-web-egress   1          2026-09-02T12:30:00Z   learn         <none>   created from a recording
    shop/deployment-web-egress   2          2026-09-02T12:30:00Z   promote       <none>   to monitor
    shop/deployment-web-egress   3          2026-09-02T12:30:00Z   acknowledge   ben      acknowledged vf760ecfd: the cache moves
    ");
}

#[test]
fn counts_repeated_violations_as_acknowledged() {
    let environment = with_violations();
    environment.run_ok("ack vf760ecfd --reason known --dir policies");
    insta::assert_snapshot!(environment.run(&format!("violations --exit-code {LATER}")), @"
    exit 0
    ----- stderr -----
    18 flows received: 6 learned, 0 uncovered, 6 skipped, 6 violating, 0 errors; 0 lost by the source
    skipped: replies (6)
    hidden: 1 acknowledged connection; --acknowledged also shows these
    ");
    insta::assert_snapshot!(environment.run(&format!("violations --acknowledged -n shop {LATER}")), @"
    exit 0
    ----- stdout -----
    ID          LAST   COUNT   FROM                  TO                      PORT       DIR      MODE      REASON    STATE
    cf3be91c9   28m    3       shop/deployment/web   shop/deployment/cache   6379/TCP   egress   monitor   no-rule   acknowledged
    ----- stderr -----
    18 flows received: 6 learned, 0 uncovered, 6 skipped, 6 violating, 0 errors; 0 lost by the source
    skipped: replies (6)
    listed: 1 violation with 3 connections
    ");
    environment.run_ok(&format!("learn {LATER}"));
    let status = status(&environment, "deployment-web-egress");
    assert_eq!(status["violations"], Value::Null);
    assert_eq!(status["acknowledgedViolations"][0]["violation"]["count"], 6);
}

#[test]
fn undo_reports_a_violation_again() {
    let environment = with_violations();
    let ack = "ack vf760ecfd --reason known --dir policies";
    let violations = environment.run_ok("violations --dir policies");
    environment.run_ok(ack);
    insta::assert_snapshot!(environment.run(ack), @"
    exit 1
    ----- stderr -----
    error: cannot acknowledge a violation of policy shop/deployment-web-egress: vf760ecfd is already acknowledged
    hint: status.acknowledgedViolations shows the reason
    ");
    insta::assert_snapshot!(environment.run("ack vf760ecfd --undo --dir policies"), @"
    exit 0
    ----- stdout -----
    violation/vf760ecfd no longer acknowledged (policy shop/deployment-web-egress)
    ");
    assert_eq!(environment.run_ok("violations --dir policies"), violations);
    insta::assert_snapshot!(environment.run("ack vf760ecfd --undo --dir policies"), @"
    exit 1
    ----- stderr -----
    error: vf760ecfd is not acknowledged
    hint: kubectl netenf violations --acknowledged --dir policies lists those that are
    ");
    // A rollback restores the rules and keeps the acknowledgement.
    environment.run_ok(ack);
    environment.run_ok("promote deployment-web-egress --protect --accept traffic,window,new-rules,enforcer,dns,monitor,unseen --deny-uncovered all --dir policies");
    environment.run_ok("rollback deployment-web-egress --dir policies");
    assert_eq!(environment.run_ok("violations --dir policies"), "");
}

#[test]
fn acknowledges_valid_ids_and_reports_the_others() {
    let environment = with_two_violations();
    insta::assert_snapshot!(environment.run("ack vf760ecfe vf760ecfd nothing-like vf7 vf76 --reason known --dir policies"), @r#"
    exit 1
    ----- stdout -----
    violation/vf760ecfd acknowledged (policy shop/deployment-web-egress)
    ----- stderr -----
    undo with kubectl netenf ack vf760ecfd --undo --dir policies
    error: no violation has the id "vf760ecfe"
    hint: did you mean vf760ecfd?
    error: no violation has the id "nothing-like"
    hint: kubectl netenf violations --acknowledged --dir policies lists the ids
    error: the id "vf7" is too short
    hint: give at least 4 characters
    "#);
    assert_eq!(environment.run_ok("violations --dir policies -o name").lines().count(), 1);
    insta::assert_snapshot!(environment.run("ack vf760ecfd -n monitoring --reason known --dir policies"), @r#"
    exit 1
    ----- stderr -----
    error: no violation has the id "vf760ecfd"
    hint: kubectl netenf violations --acknowledged -n monitoring --dir policies lists the ids
    "#);
}

/// A policy file that was copied to another namespace has the same ids.
#[test]
fn an_id_in_two_namespaces_needs_a_namespace() {
    let environment = with_violations();
    let file = "policies/shop/deployment-web-egress.policy.yaml";
    let copied = environment.read(file).replace("  namespace: shop\n", "  namespace: copy\n");
    environment.write(&file.replace("shop", "copy"), copied);
    insta::assert_snapshot!(environment.run("ack vf760ecfd --reason known --dir policies"), @r#"
    exit 1
    ----- stderr -----
    error: the id "vf760ecfd" is ambiguous: it matches vf760ecfd of copy/deployment-web-egress and vf760ecfd of shop/deployment-web-egress
    hint: give more characters of the id, or the namespace with -n
    "#);
    for namespace in ["shop", "copy"] {
        let ack = format!("ack vf760ecfd -n {namespace} --reason known --dir policies");
        environment.run_ok(&ack);
    }
    assert_eq!(environment.run_ok("violations --dir policies"), "");
}

#[test]
fn all_needs_a_confirmation() {
    let environment = with_two_violations();
    let before = environment.files("policies");
    insta::assert_snapshot!(environment.run("ack --all --reason known --dir policies"), @"
    exit 2
    ----- stderr -----
    error: cannot ask for confirmation without a terminal: acknowledge 2 violations?
    hint: confirm with --yes, or preview the change with --dry-run
    ");
    insta::assert_snapshot!(environment.run("ack --all --reason known --dry-run=client -n shop --dir policies"), @"
    exit 0
    ----- stdout -----
    violation/v12397325 acknowledged (policy shop/deployment-api-ingress) (dry run)
    violation/vf760ecfd acknowledged (policy shop/deployment-web-egress) (dry run)
    ");
    assert_eq!(environment.files("policies"), before);
    insta::assert_snapshot!(environment.run("ack --all --to deploy/cache --reason known --yes -o name --dir policies"), @"
    exit 0
    ----- stdout -----
    violation/vf760ecfd
    ----- stderr -----
    undo with kubectl netenf ack vf760ecfd --undo --dir policies
    ");
    insta::assert_snapshot!(environment.run("ack --all --reason known -y --dir policies"), @"
    exit 0
    ----- stdout -----
    violation/v12397325 acknowledged (policy shop/deployment-api-ingress)
    ----- stderr -----
    undo with kubectl netenf ack v12397325 --undo --dir policies
    ");
    insta::assert_snapshot!(environment.run("ack --all --reason known --dir policies"), @"
    exit 0
    ----- stderr -----
    nothing to change; kubectl netenf violations --acknowledged --dir policies lists all violations
    ");
    insta::assert_snapshot!(environment.run("ack --all --undo --yes --dir policies"), @"
    exit 0
    ----- stdout -----
    violation/v12397325 no longer acknowledged (policy shop/deployment-api-ingress)
    violation/vf760ecfd no longer acknowledged (policy shop/deployment-web-egress)
    ");
}

#[test]
fn allows_an_acknowledged_violation() {
    let environment = with_violations();
    environment.run_ok("ack vf760ecfd --reason known --dir policies");
    environment.run_ok("allow vf760ecfd --dir policies");
    assert_eq!(environment.run_ok("violations --acknowledged --dir policies"), "");
}

/// `kubectl netenf ack $(kubectl netenf violations -o name)`.
#[test]
fn accepts_names_that_violations_prints() {
    let environment = with_violations();
    let name = environment.run_ok("violations -o name --dir policies").trim().to_owned();
    let allowed = environment.run_ok(&format!("allow {name} --dry-run --dir policies"));
    assert!(allowed.contains("allows vf760ecfd"), "{allowed}");
    let ack = format!("ack {name} --reason known -o name --dir policies");
    assert_eq!(environment.run_ok(&ack).trim(), name);
}

#[test]
fn asks_for_confirmation_on_a_terminal() {
    for (answer, code, left) in [("n\n", 1, 2), ("\n", 1, 2), ("y\n", 0, 0)] {
        let environment = with_two_violations();
        let (mut user, program) = pseudo_terminal();
        user.write_all(answer.as_bytes()).unwrap();
        let mut command =
            environment.command(&["ack", "--all", "--reason", "known", "--dir", "policies"]);
        command.stdin(program.try_clone().unwrap()).stdout(Stdio::null()).stderr(program);
        let status = command.status().unwrap();
        assert_eq!(status.code(), Some(code), "{answer:?}");
        let violations = environment.run_ok("violations --dir policies -o name");
        assert_eq!(violations.lines().count(), left, "{answer:?}");
    }
}

fn ack_with_reason(reason: &str) -> Run {
    with_violations().run_args(&["ack", "vf760ecfd", "--reason", reason, "--dir", "policies"])
}

#[test]
fn requires_a_reason_of_limited_length() {
    insta::assert_snapshot!(with_violations().run("ack vf760ecfd --dir policies"), @"
    exit 2
    ----- stderr -----
    error: the following required arguments were not provided:
      --reason <TEXT>

    Usage: kubectl netenf ack --reason <TEXT> [OPTIONS] <ID>...
           kubectl netenf ack --reason <TEXT> [OPTIONS] --all
           kubectl netenf ack --undo [OPTIONS] <ID>...|--all

    For more information, try '--help'.
    ");
    insta::assert_snapshot!(ack_with_reason(" "), @"
    exit 2
    ----- stderr -----
    error: invalid value ' ' for '--reason <TEXT>': the reason is empty

    For more information, try '--help'.
    ");
    let run = ack_with_reason(&"x".repeat(1025));
    assert!(
        run.code == 2 && run.stderr.contains("1025 characters are more than the limit of 1024"),
        "{run}"
    );
    assert_eq!(ack_with_reason(&"x".repeat(1024)).code, 0);
    insta::assert_snapshot!(with_violations().run("ack --reason known --dir policies"), @"
    exit 2
    ----- stderr -----
    error: the following required arguments were not provided:
      <ID>...

    Usage: kubectl netenf ack --reason <TEXT> [OPTIONS] <ID>...
           kubectl netenf ack --reason <TEXT> [OPTIONS] --all
           kubectl netenf ack --undo [OPTIONS] <ID>...|--all

    For more information, try '--help'.
    ");
}

#[test]
fn escapes_control_characters_in_reasons() {
    let environment = with_violations();
    let reason = "two\nlines\u{1b}[31m";
    environment.run_args(&["ack", "vf760ecfd", "--reason", reason, "--dir", "policies"]);
    let history = environment.run_ok("history deployment-web-egress --dir policies");
    assert!(history.ends_with("acknowledged vf760ecfd: two lines\\u{1b}[31m\n"), "{history}");
    let shown = environment.run_ok("violations --acknowledged -o yaml --dir policies");
    assert!(!shown.contains('\u{1b}'), "{shown}");
}

#[rstest::rstest]
#[case::pods("c2df50886", 2)]
#[case::name("c7e1eb683", 1)]
fn an_allowed_connection_is_blocked_at_each_end(#[case] id: &str, #[case] ends: usize) {
    let environment = Environment::of_demo();
    let learn = "learn --input-file flows.jsonl --cluster-state state.yaml --dir policies";
    environment.run_ok(learn);
    let run = |line: &str| environment.run(&format!("{line} -n shop --dir policies"));
    let questions = || run("promote namespace/shop --protect --dry-run").stdout;
    environment.run_ok("promote namespace/shop --scope workload --dir policies");
    environment.run_ok("allow c7e1eb683 --dir policies");
    let refused_after = |line: &str| {
        assert_eq!(run(line).code, 0, "{line}");
        run("get -o json").stdout.matches("\"refused\": true").count()
    };

    assert_eq!(run(&format!("ack {id} --reason old")).code, 1);
    assert_eq!(refused_after(&format!("ack {id} --reason old --remove-rules")), ends);
    environment.run_ok(learn);
    assert!(!questions().contains(id), "{}", questions());
    assert_eq!(refused_after(&format!("allow {id}")), 0);
}
