//! After a person has followed every hint, the preflight fails only because of time. The flows are
//! random parts of the recordings of real networks.

use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use rstest::rstest;
use serde_json::{Value, json};

use crate::environment::Environment;
use crate::real_networks::unpack;

/// A hint may lead to one at the other end, and lists at most ten connections.
const MAX_ROUNDS: usize = 3;

/// What the person knows about addresses that the plugin asks for.
const NETWORK: &str = "172.30.0.0/24";

#[rstest]
#[ignore = "slow; `make test-slow` runs it"]
fn following_every_hint_leaves_only_failures_about_time(
    #[values("cilium", "calico", "calico-vxlan", "istio")] network: &str,
) {
    let config = Config {
        cases: 4,
        rng_seed: RngSeed::Fixed(1),
        max_shrink_iters: 0,
        failure_persistence: None,
        ..Config::default()
    };
    let result = TestRunner::new(config).run(&any::<u64>(), |mask| {
        let environment = Environment::with_testdata(&format!("real/{network}"));
        let flows = unpack(&environment, "flows.gz");
        let kept =
            flows.lines().enumerate().filter(|(number, _)| mask >> (number / 4 % 64) & 1 == 1);
        environment.write("flows.gz", kept.map(|(_, line)| line).collect::<Vec<_>>().join("\n"));
        environment.run_ok("learn --input-file flows.gz --cluster-state state.gz --dir policies");
        let mut failures = Vec::new();
        for _ in 0..MAX_ROUNDS {
            follow_diff(&environment, NETWORK);
            failures = follow_preflight(&environment);
            if failures.is_empty() {
                break;
            }
        }
        prop_assert_eq!(failures, [""; 0]);
        Ok(())
    });
    result.unwrap();
}

/// The person knows either the network of the nodes and the client, or only the client's address.
#[rstest]
fn the_advice_admits_the_tunnel_addresses_of_nodes(
    #[values(NETWORK, "172.30.0.254/32")] network: &str,
) {
    let environment = Environment::with_testdata("real/calico-vxlan");
    environment.run_ok("learn --input-file flows.gz --cluster-state state.gz --dir policies");
    follow_diff(&environment, network);
    follow_preflight(&environment);
    environment
        .run_ok("promote --all -n shop --protect --accept monitor,unseen --min-window 0s --quiet-period 0s --dir policies");
    let admitted = |workload| {
        let policy = environment.run_ok(&format!(
            "export --form native {workload} -n shop --direction ingress --dir policies"
        ));
        ["10.244.84.128/32", "10.244.247.0/32"].map(|address| policy.contains(address))
    };
    assert_eq!(admitted("deployment/web"), [true, true], "both nodes forward the node port");
    assert!(admitted("deployment/api").contains(&true), "a client is on the network of its node");
    assert_eq!(admitted("statefulset/db"), [false, false]);
}

#[test]
fn the_review_admits_the_tunnel_address_of_an_allowed_node() {
    let environment = Environment::with_testdata("real/calico-vxlan");
    environment.run_ok("learn --input-file flows.gz --cluster-state state.gz --dir policies");
    let review = "review --plain -n shop --dir policies --filter dir:ingress";
    let run = environment.run_with_input(review, b"\n\n\nallow 172.30.0.2/32\ndone\nyes\n");
    let policy = environment.run_ok("get deployment-api-ingress -n shop -o yaml --dir policies");
    assert!(
        policy.contains("10.244.247.0/32")
            && run.stderr.contains("also allows external/10.244.247.0 on"),
        "{run}{policy}"
    );
}

fn follow_diff(environment: &Environment, network: &str) {
    for line in environment.run("diff -n shop --dir policies").stdout.lines() {
        if let Some((_, arguments)) = line.split_once("kubectl netenf allow ") {
            // One rule may cover several items, whose IDs are then gone.
            environment.run(&format!("allow {}", arguments.replace("NETWORK", network)));
        }
    }
}

/// Adds the rules that the preflight advises, and returns its failures.
fn follow_preflight(environment: &Environment) -> Vec<String> {
    let run = environment.run(
        "promote --all -n shop --protect --accept monitor,restart,unknown,unseen --dry-run -o json --cluster-state state.gz --dir policies",
    );
    let output: Value = run.stdout.parse().unwrap_or_default();
    assert!(output["items"][0]["preflight"][0].is_object(), "{run}");
    // A rule for a name without a known address counts only if `allow` has made it.
    let for_names = output["connections"].as_array().unwrap().iter().filter_map(|row| {
        let command = row["allow"].as_str()?.strip_prefix("kubectl netenf ")?;
        let is_for_name = row["server"].as_str()?.starts_with("external/");
        (is_for_name && command.contains("NETWORK")).then(|| command.replace("NETWORK", NETWORK))
    });
    for command in for_names {
        environment.run_ok(&command);
    }

    let mut failures = Vec::new();
    for item in output["items"].as_array().unwrap() {
        let checks = item["preflight"].as_array().unwrap().iter();
        for check in checks.filter(|check| {
            check["result"] == "fail" && check["item"] != "window" && check["item"] != "quiet"
        }) {
            // This person changes only policies, and no Service.
            if !check["details"].to_string().contains("set externalTrafficPolicy") {
                failures.push(format!("{}: {check}", item["name"]));
            }
            for step in check["hint"].as_str().unwrap().replace("NETWORK", NETWORK).split("; ") {
                add_rules(environment, item["name"].as_str().unwrap(), step);
            }
        }
    }
    failures
}

/// Follows a hint of the form `add to FIELD of the policy: RULES`.
pub(crate) fn add_rules(environment: &Environment, name: &str, hint: &str) {
    let Some((field, rules)) =
        hint.strip_prefix("add to ").and_then(|rest| rest.split_once(" of the policy: "))
    else {
        return;
    };
    let rules: Vec<Value> = serde_json::from_str(&format!("[{rules}]")).unwrap();
    let path = format!("policies/shop/{name}.proposal.yaml");
    let mut object: Value = serde_saphyr::from_str(&environment.read(&path)).unwrap();
    let list = field.split('.').fold(&mut object, |value, key| &mut value[key]);
    *list = json!([list.as_array().cloned().unwrap_or_default(), rules].concat());
    environment.write(&path, serde_saphyr::to_string(&object).unwrap());
}
