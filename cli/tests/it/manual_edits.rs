//! Learning again keeps a user's changes to proposals, and adds new observations to policies.

use rstest::rstest;
use serde_json::{Value, json};

use crate::environment::Environment;
use crate::recording;

const DEMO: &str = "learn --input-file flows.jsonl --cluster-state state.yaml --dir policies";
const EGRESS: &str = "policies/shop/deployment-web-egress";

fn object(environment: &Environment) -> Value {
    let list = environment.run_ok("get deployment-web-egress -n shop --dir policies -o json");
    serde_json::from_str::<Value>(&list).unwrap()["items"][0].clone()
}

fn rules(environment: &Environment) -> Value {
    object(environment)["spec"]["kubernetes"]["egress"].clone()
}

/// Edits the proposal for the egress of web, as a user does.
fn edit(environment: &Environment, change: impl FnOnce(&mut Value)) {
    let mut proposal = object(environment);
    change(&mut proposal);
    environment.write(&format!("{EGRESS}.proposal.yaml"), proposal.to_string());
}

#[test]
fn learning_does_not_restore_a_removed_rule() {
    for learn in [format!("{DEMO} --fresh"), DEMO.to_owned()] {
        let environment = Environment::with_proposals();
        edit(&environment, |proposal| {
            let rules = proposal["spec"]["kubernetes"]["egress"].as_array_mut().unwrap();
            rules.retain(|rule| !rule.to_string().contains("8080"));
        });
        let before = rules(&environment);
        environment.run_ok(&learn);
        assert_eq!(rules(&environment), before);
        let diff = environment.run("diff deployment/web --direction egress --dir policies").stdout;
        assert!(diff.contains("refused"), "{diff}");
    }
}

#[test]
fn get_counts_a_written_rule_beside_the_learned_ones() {
    let environment = Environment::with_proposals();
    let count = || {
        let table = environment.run_ok("get deployment-web-egress -n shop --dir policies");
        table.lines().nth(1).unwrap().split_whitespace().nth(2).unwrap().to_owned()
    };
    assert_eq!(count(), "3");
    edit(&environment, |proposal| {
        let rule = json!({"to": [{"ipBlock": {"cidr": "192.0.2.0/24"}}], "ports": [{"port": 25}]});
        proposal["spec"]["kubernetes"]["egress"].as_array_mut().unwrap().push(rule);
    });
    assert_eq!(count(), "4");
}

#[test]
fn learning_does_not_restore_a_removed_port_range() {
    let environment = Environment::new();
    environment.write("flows.jsonl", recording::with_many_ports());
    environment.run_ok(DEMO);
    let id = recording::suggestion_id(&environment);
    environment.run_ok(&format!("allow {id} --dir policies"));
    let accepted = rules(&environment);
    environment.run_ok(DEMO);
    assert_eq!(rules(&environment), accepted);
    assert_eq!(object(&environment)["status"]["suggestions"], Value::Null);
    edit(&environment, |proposal| {
        let rules = proposal["spec"]["kubernetes"]["egress"].as_array_mut().unwrap();
        rules.retain(|rule| !rule.to_string().contains("20000"));
    });
    for learn in [DEMO.to_owned(), format!("{DEMO} --fresh"), DEMO.to_owned()] {
        environment.run_ok(&learn);
        assert!(!rules(&environment).to_string().contains("200"), "{learn}");
    }
}

#[test]
fn learning_keeps_edited_selectors() {
    let environment = Environment::new();
    let learn = "learn --input-file flows.jsonl --dir policies";
    environment.run_ok(learn);
    edit(&environment, |proposal| {
        let body = &mut proposal["spec"]["kubernetes"];
        body["podSelector"]["matchLabels"]["track"] = "stable".into();
        for rule in body["egress"].as_array_mut().unwrap() {
            rule["to"][0]["podSelector"]["matchLabels"]["role"] = "primary".into();
        }
    });
    let before = object(&environment)["spec"].clone();
    for learn in [learn.to_owned(), DEMO.to_owned(), format!("{DEMO} --fresh")] {
        environment.run_ok(&learn);
        let spec = object(&environment)["spec"].clone();
        assert_eq!(
            spec["kubernetes"]["podSelector"], before["kubernetes"]["podSelector"],
            "{learn}"
        );
        for rule in before["kubernetes"]["egress"].as_array().unwrap() {
            assert!(
                spec["kubernetes"]["egress"].as_array().unwrap().contains(rule),
                "{learn}: {spec}"
            );
        }
    }
}

/// An ICMP packet from web to api, and a TCP packet that does not show who opened its connection.
fn flows_without_a_rule() -> String {
    let mut ping = recording::first_flow();
    ping["flow"]["l4"] = json!({"ICMPv4": {"type": 8}});
    let mut ambiguous = recording::first_flow();
    ambiguous["flow"]["l4"]["TCP"] =
        json!({"source_port": 40_100, "destination_port": 6_000, "flags": {"ACK": true}});
    ambiguous["flow"].as_object_mut().unwrap().remove("is_reply");
    for flow in [&mut ping, &mut ambiguous] {
        flow["flow"]["time"] = "2026-09-02T12:10:00Z".into();
    }
    format!("{ping}\n{ambiguous}\n")
}

#[test]
fn flows_that_no_rule_can_express_prevent_protecting() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote deployment/web -n shop --direction egress --dir policies");
    environment.write("icmp.jsonl", flows_without_a_rule());
    let learn = "learn --input-file icmp.jsonl --cluster-state state.yaml --dir policies";
    insta::assert_snapshot!(environment.run(learn), @"
    exit 0
    ----- stdout -----
    proposal shop/deployment-api-ingress updated
    policy shop/deployment-web-egress updated
    ----- stderr -----
    2 flows received: 0 learned, 2 uncovered, 0 skipped, 0 violating, 0 errors; 0 lost by the source
    1 proposal, 1 policy, 2 uncovered connections
    ");
    let reasons = || {
        let uncovered = object(&environment)["status"]["uncovered"].clone();
        let items = uncovered.as_array().unwrap().iter();
        items
            .map(|item| format!("{} {}", item["reason"].as_str().unwrap(), item["count"]))
            .collect::<Vec<_>>()
            .join(", ")
    };
    assert_eq!(reasons(), "External 8, Ambiguous 1, Unanswered 1, Protocol 1");
    environment.run_ok(learn);
    assert_eq!(reasons(), "External 8, Ambiguous 2, Unanswered 1, Protocol 2");
    let run = environment
        .run("promote deployment/web -n shop --direction egress --protect --accept monitor,unseen --dir policies");
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains("4 undecided connections"), "{run}");
}

#[test]
fn invalid_kubernetes_names_get_no_proposal() {
    let environment = Environment::new();
    let with_source = |edit: fn(&mut Value)| {
        let mut flow = recording::first_flow();
        edit(&mut flow["flow"]["source"]);
        format!("{flow}\n")
    };
    for (what, flows) in [
        (
            "name",
            with_source(|source| {
                source["workloads"] = json!([{"kind": "Deployment", "name": "We b"}]);
            }),
        ),
        ("namespace", with_source(|source| source["namespace"] = "sh/op".into())),
        ("label", with_source(|source| source["labels"] = json!(["k8s:app=we b"]))),
    ] {
        environment.write("odd.jsonl", flows);
        for store in ["", " --dir policies"] {
            let run = environment.run(&format!("learn --input-file odd.jsonl -o name{store}"));
            assert!(run.stdout.contains("deployment-api-ingress"), "{what}: {run}");
            assert!(!run.stdout.contains("egress"), "{what}: {run}");
            assert!(run.stderr.contains("without a proposal: "), "{what}: {run}");
        }
    }
}

/// As on a cluster, `diff` can then compare the policy with what its workload does.
#[test]
fn a_proposal_beside_a_hand_written_policy_continues_to_learn() {
    let environment = Environment::with_proposals();
    let proposal = environment.run_ok("get deployment-web-egress --dir policies -o json");
    let proposal: serde_json::Value = serde_json::from_str(&proposal).unwrap();
    let policy = serde_json::json!({
        "apiVersion": proposal["items"][0]["apiVersion"],
        "kind": "WorkloadNetworkPolicy",
        "metadata": {"name": "deployment-web-egress", "namespace": "shop"},
        "spec": proposal["items"][0]["spec"],
    });
    environment.write("policies/shop/own.yaml", policy.to_string());
    let object = |kind: &str| {
        let list =
            environment.run_ok(&format!("get {kind}/deployment-web-egress --dir policies -o json"));
        serde_json::from_str::<serde_json::Value>(&list).unwrap()["items"][0].take()
    };
    let has_cache = |part: &serde_json::Value| part.to_string().contains("cache");
    assert!(!has_cache(&object("wnpp")["spec"]));

    environment.run_ok("learn --input-file later.jsonl --cluster-state state.yaml --dir policies");
    let (proposal, policy) = (object("wnpp"), object("wnp"));
    assert!(has_cache(&proposal["spec"]), "{proposal}");
    assert!(!has_cache(&policy["spec"]) && has_cache(&policy["status"]["violations"]), "{policy}");

    let learn = "learn --input-file flows.jsonl --cluster-state state.yaml --dir policies --fresh";
    environment.run_ok(learn);
    let first = environment.run_ok("get wnpp/deployment-web-egress --dir policies -o json");
    environment.run_ok(learn);
    let second = environment.run_ok("get wnpp/deployment-web-egress --dir policies -o json");
    assert_ne!(object("wnpp")["status"], proposal["status"], "--fresh resets its evidence");
    assert_eq!(first, second, "counts do not add up with --fresh");
}

/// The policy lists the item too, or does not because it allows the connection.
#[rstest]
#[case::in_both(json!([]))]
#[case::only_in_the_proposal(json!([{"to": [{"ipBlock": {"cidr": "0.0.0.0/0"}}]}]))]
fn uncovered_items_beside_a_hand_written_policy_count_once(#[case] rules: Value) {
    let environment = Environment::with_proposals();
    let uncovered = || {
        let report = environment.run(DEMO).stderr;
        let totals = report.lines().find(|line| line.contains(" uncovered connection")).unwrap();
        totals.rsplit(", ").next().unwrap().to_owned()
    };
    let expected = uncovered();
    let proposal = object(&environment);
    let mut policy = json!({
        "apiVersion": proposal["apiVersion"],
        "kind": "WorkloadNetworkPolicy",
        "metadata": {"name": "deployment-web-egress", "namespace": "shop"},
        "spec": proposal["spec"],
    });
    policy["spec"]["kubernetes"]["egress"] = rules;
    environment.write("policies/shop/own.yaml", policy.to_string());
    assert_eq!(uncovered(), expected);
}
