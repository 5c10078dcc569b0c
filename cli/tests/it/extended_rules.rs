//! Rules by domain name, and for the API server, nodes, the ingress proxy and other clusters.

use rstest::rstest;
use serde_json::{Value, json};

use crate::cilium_recording::{self, lines, to_name};
use crate::environment::{Environment, UNWATCHED};

const LEARN: &str = "learn --input-file flows.jsonl --cluster-state state.yaml --dir policies";
const PROTECT: &str = "promote --all -A --protect --accept window,new-rules,monitor,unseen --dir policies --cluster-state state.yaml";
const EGRESS: &str = "deployment-web-egress";

/// A folder that has learned `flows` in a cluster with this network plugin.
pub(crate) fn learned(plugin: &str, flows: &str, flags: &str) -> Environment {
    Environment::shared((plugin, flows, flags), || {
        let environment = Environment::new();
        environment.write("flows.jsonl", flows);
        environment.write("state.yaml", cilium_recording::state(plugin));
        environment.run_ok(&format!("{LEARN} {flags}"));
        environment
    })
}

/// Allows every uncovered item with the command that `diff` offers for it.
pub(crate) fn follow_hints(environment: &Environment) {
    for line in environment.run("diff -A --dir policies").stdout.lines() {
        if let Some((_, command)) = line.split_once(": kubectl netenf allow ") {
            environment.run_ok(&format!("allow {command} --dir policies"));
        }
    }
}

fn get(environment: &Environment, name: &str) -> Value {
    let list = environment.run_ok(&format!("get {name} -n shop --dir policies -o json"));
    serde_json::from_str::<Value>(&list).unwrap()["items"][0].take()
}

fn names(object: &Value) -> Vec<&str> {
    let rules = object["spec"]["extendedRules"].as_array().into_iter().flatten();
    rules.filter_map(|rule| rule["peer"]["domainName"].as_str()).collect()
}

fn violations(environment: &Environment) -> Vec<Value> {
    let list = environment.run_ok("violations -A --dir policies -o json");
    serde_json::from_str::<Value>(&list).unwrap()["items"].as_array().unwrap().clone()
}

fn learn_more(environment: &Environment, flows: impl IntoIterator<Item = Value>, flags: &str) {
    environment.write("flows.jsonl", lines(flows));
    environment.run_ok(&format!("{LEARN} {flags}"));
}

#[rstest]
fn a_cilium_cluster_ends_without_uncovered_items_and_addresses(
    #[values("", "--external names")] flags: &str,
) {
    let environment = learned("cilium", &cilium_recording::flows(), flags);
    follow_hints(&environment);
    let preflight = environment.run_ok(&format!("{PROTECT} --all-checks"));
    assert!(preflight.contains("Cilium enforces the extended rules"), "{preflight}");
    environment.run_ok(&format!("{LEARN} {flags}"));
    assert_eq!(violations(&environment), [Value::Null; 0]);

    let rule = |peer: Value, port: u16| json!({"peer": peer, "ports": [{"protocol": "TCP", "port": port}]});
    let remote = json!({"cluster": "east", "namespace": "data", "podSelector": {"matchLabels": {"app": "db"}}});
    let mut expected = vec![
        rule(json!({"entity": "ApiServer"}), 6443),
        rule(json!({"entity": "Nodes"}), 9100),
        rule(json!({"remotePods": remote}), 5432),
    ];
    expected
        .extend(cilium_recording::NAMES.map(|(name, _)| rule(json!({"domainName": name}), 443)));
    let ingress = vec![rule(json!({"entity": "IngressProxy"}), 8080)];
    for (name, expected) in [(EGRESS, expected), ("deployment-web-ingress", ingress)] {
        let policy = get(&environment, name);
        assert_eq!(policy["spec"]["extendedRules"], json!(expected));
        assert_eq!(policy["status"]["uncovered"], Value::Null);
        let evidence = policy["status"]["rules"].as_array().unwrap().iter();
        let of_rules = evidence.filter(|entry| entry["peer"]["kind"] != "Dns");
        assert_eq!(
            of_rules.filter(|entry| entry["count"].as_u64() > Some(0)).count(),
            expected.len()
        );
    }
    let exported = environment.run_ok("export --form native -A --dir policies");
    assert!(!exported.contains("ipBlock") && !exported.contains("CIDR"), "{exported}");
    let kinds: Vec<&str> =
        exported.lines().filter_map(|line| line.strip_prefix("kind: ")).collect();
    assert_eq!(kinds, ["CiliumNetworkPolicy", "NetworkPolicy"].repeat(2));
}

#[test]
fn a_name_may_move_and_another_name_is_a_violation() {
    let environment = learned("cilium", &cilium_recording::flows(), "--external names");
    environment.run_ok("promote --all -A --dir policies");
    let other = to_name("web", &["other.example.com"], "203.0.113.7");
    learn_more(&environment, [to_name("web", &["api.example.com"], "198.51.100.1"), other], "");

    let [violation] = <[Value; 1]>::try_from(violations(&environment)).unwrap();
    assert_eq!(violation["dest"]["names"], json!(["other.example.com"]));
    environment
        .run_ok(&format!("allow {} --name --dir policies", violation["id"].as_str().unwrap()));
    assert_eq!(names(&get(&environment, EGRESS)).last(), Some(&"other.example.com"));
    assert_eq!(violations(&environment), [Value::Null; 0]);

    environment.run_ok(&format!("rollback {EGRESS} -n shop --dir policies"));
    assert_eq!(violations(&environment).len(), 1);
    environment.run_ok(&format!("demote {EGRESS} -n shop --dir policies"));
    assert_eq!(names(&get(&environment, EGRESS)), cilium_recording::NAMES.map(|(name, _)| name));
}

#[test]
fn a_workload_gets_only_the_names_that_it_asked_for() {
    let expanded = "a.example.com.shop.svc.cluster.local";
    let flows = [
        to_name("web", &[expanded], "203.0.113.7"),
        to_name("billing", &["b.example.org"], "203.0.113.7"),
    ];
    let environment = learned("cilium", &lines(flows), "--external names");
    assert_eq!(names(&get(&environment, EGRESS)), ["a.example.com"]);
    assert_eq!(names(&get(&environment, "deployment-billing-egress")), ["b.example.org"]);
}

#[rstest]
fn an_observed_name_that_is_not_valid_gets_no_rule(
    #[values("*.example.com", "*", "a\u{1b}[2J.example.com", "a\": b.example.com")] name: &str,
) {
    let flows = lines([to_name("web", &[name], "203.0.113.7")]);
    let environment = learned("cilium", &flows, "--external names");
    let id = environment.uncovered_id(EGRESS, "External");
    let run = environment.run(&format!("allow {id} --name --dir policies"));
    assert!(run.code == 1 && run.stderr.contains("no valid domain name"), "{run}");
    assert_eq!(names(&get(&environment, EGRESS)), [""; 0]);
    assert!(!environment.run("diff -A --dir policies").stdout.contains('\u{1b}'));
}

#[test]
fn names_over_the_limit_are_counted() {
    let flow = |number| {
        to_name("web", &[&format!("n{number}.example.com")], &format!("203.0.113.{number}"))
    };
    let environment =
        learned("cilium", &lines((1..=20).map(flow)), "--external names --max-peers 5");
    learn_more(&environment, (21..=23).map(flow), "--external names --max-peers 5");
    let proposal = get(&environment, EGRESS);
    assert_eq!(names(&proposal).len(), 5);
    let rest = &proposal["status"]["uncovered"][0];
    assert_eq!((&rest["reason"], &rest["count"]), (&json!("Truncated"), &json!(18)));
}

#[rstest]
fn a_pattern_is_only_suggested_and_replaces_its_names(
    #[values("", "--external names")] flags: &str,
) {
    let environment = learned("cilium", &cilium_recording::flows(), flags);
    let proposal = get(&environment, EGRESS);
    let suggestion = &proposal["status"]["suggestions"][0];
    assert_eq!(suggestion["peer"]["name"], "*.example.com");
    assert!(!names(&proposal).contains(&"*.example.com"));

    environment.run_ok(&format!("allow {} --dir policies", suggestion["id"].as_str().unwrap()));
    learn_more(&environment, [to_name("web", &["a.b.example.com"], "198.51.100.1")], flags);
    let proposal = get(&environment, EGRESS);
    assert_eq!(names(&proposal), ["*.example.com"]);
    assert_eq!(proposal["status"]["suggestions"], Value::Null);
    assert!(!proposal["status"]["uncovered"].to_string().contains("example.com"));
    environment.block_undecided("--all -A --dir policies");
    let exported = environment
        .run_ok(&format!("export --form native -A --assume-protect {UNWATCHED} --dir policies"));
    assert!(exported.contains("**.example.com"), "{exported}");
}

#[test]
fn a_name_that_a_person_removed_is_not_added_again() {
    let environment = learned("cilium", &cilium_recording::flows(), "--external names");
    let path = format!("policies/shop/{EGRESS}.proposal.yaml");
    let edited = environment
        .read(&path)
        .replace("domainName: cdn.example.com", "domainName: mine.example.org");
    environment.write(&path, edited);
    environment.run_ok(&format!("{LEARN} --external names"));
    assert_eq!(
        names(&get(&environment, EGRESS)),
        ["api.example.com", "mine.example.org", "files.example.com"]
    );
}

#[test]
fn an_invalid_rule_is_not_promoted() {
    let environment = learned("cilium", &cilium_recording::flows(), "--external names");
    let path = format!("policies/shop/{EGRESS}.proposal.yaml");
    let edited =
        environment.read(&path).replace("domainName: cdn.example.com", "domainName: '*.com'");
    environment.write(&path, edited);
    let run = environment.run(&format!("promote {EGRESS} -n shop --dir policies"));
    assert!(run.code == 1 && run.stderr.contains("spec.extendedRules[1].peer.domainName"), "{run}");
}

#[test]
fn another_enforcer_fails_the_preflight_and_the_export() {
    let environment = learned("calico-node", &cilium_recording::flows(), "--external names");
    let run =
        environment.run(&format!("{PROTECT} --deny-uncovered all --accept enforcer,traffic,dns"));
    assert_eq!(run.code, 1, "{run}");
    for part in
        ["rules that Calico cannot enforce: 3", "api.example.com, seen at 203.0.113.7", "--cidr"]
    {
        assert!(run.stderr.contains(part), "{run}");
    }
    let run = environment.run("export --form native -A --assume-protect --dir policies");
    assert!(
        run.code == 1 && run.stdout.is_empty() && run.stderr.contains("cannot enforce"),
        "{run}"
    );
}

#[test]
fn a_second_enforcer_would_deny_what_only_the_first_allows() {
    let environment = learned("cilium", &cilium_recording::flows(), "--external names");
    let both = [cilium_recording::state("cilium"), cilium_recording::state("calico-node")];
    environment.write("state.yaml", both.join("\n---\n"));
    let run = environment.run(&format!("{PROTECT} --deny-uncovered all"));
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains("cannot enforce: 3"), "{run}");
}

#[test]
fn a_protecting_policy_gets_no_name_that_its_enforcer_ignores() {
    let flows = lines([to_name("web", &["api.example.com"], "203.0.113.7")]);
    let environment = learned("calico-node", &flows, "--external addresses");
    environment.run_ok(&format!("{PROTECT} --accept dns"));
    learn_more(&environment, [to_name("web", &["new.example.com"], "203.0.113.99")], "");
    let id = violations(&environment)[0]["id"].as_str().unwrap().to_owned();
    let run = environment.run(&format!("allow {id} --name --dir policies"));
    assert!(run.code != 0 && run.stderr.contains("--addresses or --cidr"), "{run}");
    assert_eq!(violations(&environment).len(), 1);
}

#[test]
fn addresses_stay_the_default_where_they_match() {
    let environment = learned("calico-node", &cilium_recording::flows(), "");
    for reason in ["External", "Node"] {
        let id = environment.uncovered_id(EGRESS, reason);
        environment.run_ok(&format!("allow {id} --dir policies"));
    }
    assert_eq!(get(&environment, EGRESS)["spec"]["extendedRules"], Value::Null);
    assert!(!environment.run("diff -A --dir policies").stdout.contains("--name"));
}

#[test]
fn a_violation_with_a_node_gets_an_entity_on_cilium() {
    let flows = lines([to_name("web", &["api.example.com"], "203.0.113.7")]);
    let environment = learned("cilium", &flows, "--external names");
    environment.run_ok("promote --all -A --dir policies");
    environment.write("flows.jsonl", cilium_recording::flows());
    environment.run_ok(LEARN);
    let all = violations(&environment);
    for kind in ["ApiServer", "Node", "Remote"] {
        let violation = all.iter().find(|violation| violation["dest"]["kind"] == kind).unwrap();
        let id = violation["id"].as_str().unwrap();
        let run = environment.run(&format!("allow {id} --dir policies"));
        assert_eq!(run.code, 0, "{run}");
        assert!(run.stderr.contains("new rules") && !run.stderr.contains("entity/"), "{run}");
    }
    let spec = get(&environment, EGRESS)["spec"].take();
    assert_eq!(spec["extendedRules"].as_array().unwrap().len(), 4, "{spec}");
    assert!(!spec.to_string().contains("ipBlock"), "{spec}");
}

#[test]
fn learn_says_how_to_get_names() {
    let environment = learned("cilium", &lines([to_name("web", &[], "203.0.113.7")]), "");
    let hint = environment.run(LEARN).stderr;
    assert!(
        hint.contains("no domain name is known of 1 outside server")
            && hint.contains("export --dns-proxy"),
        "{hint}"
    );

    environment.write("proxy.yaml", environment.run_ok("export --dns-proxy"));
    environment.run_ok("check --from shop/deployment/web --to 198.51.100.1:22 --cluster-state state.yaml -f proxy.yaml --dir policies");
}

#[rstest]
fn derive_writes_the_same_rules(#[values("proposal", "monitor")] form: &str) {
    let environment = Environment::new();
    let template = json!({"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "main", "image": "web"}]}});
    let intent = json!({"networkenforcer.kubewarden.io/intent-to": "api.example.com:443"});
    let deployment = json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": "shop", "annotations": intent},
        "spec": {"selector": {"matchLabels": {"app": "web"}}, "template": template},
    });
    environment.write("web.json", deployment.to_string());
    for (enforcer, has_rule) in [("cilium", true), ("node", true), ("calico", false)] {
        let objects = environment.run(&format!(
            "derive -f web.json --enforcer {enforcer} --scope workload --form {form}"
        ));
        assert_eq!(
            objects.stdout.contains("domainName: api.example.com"),
            has_rule,
            "{enforcer}: {objects}"
        );
    }
}
