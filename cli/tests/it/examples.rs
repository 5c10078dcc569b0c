//! Runs the examples of the help texts.

use std::io::Write as _;

use crate::environment::{Environment, Run};
use crate::{help, recording};

/// A NetworkPolicy for the demo's database.
const POLICY: &str = "
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: db, namespace: shop}
spec:
  podSelector: {matchLabels: {app: db}}
  policyTypes: [Egress]
  egress: [{to: [{ipBlock: {cidr: 1.1.1.0/24}}], ports: [{port: 443}]}]
";

const LEARN: &str = "learn --cluster-state state.yaml --input-file";

/// Creates the files and proposals that the examples of all commands need.
fn learned() -> Environment {
    let environment = Environment::new();
    environment.write("flows.jsonl", recording::with_many_ports());
    let mut packed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    packed.write_all(recording::demo().as_bytes()).unwrap();
    environment.write("flows.jsonl.gz", packed.finish().unwrap());
    environment.write("policy.yaml", POLICY);
    environment.write("default-deny.yaml", crate::draft::WALL);
    environment.run_ok(&format!("{LEARN} flows.jsonl --dir policies"));
    environment.run_ok(&format!("{LEARN} flows.jsonl.gz --dir ../main/policies"));
    environment
}

/// Copies the `learned` folder, and adds the files and policies for the examples of a command.
fn prepare(learned: &Environment, command: &str) -> Environment {
    let environment = learned.copy();
    match command {
        "allow" => environment.write("db.yaml", POLICY),
        "check" => environment
            .write("expect.yaml", "allow: [{from: shop/deploy/web, to: 'shop/deploy/api:8080'}]"),
        "audit" => environment.write("../main/manifests/policy.yaml", POLICY),
        "demote" => {
            environment.run_ok("promote deployment-web-egress --protect --deny-uncovered all --accept new-rules,monitor,unseen -n shop --dir policies");
        }
        "ack" => {
            environment.run_ok("promote --all -n shop --dir policies");
            environment.run_ok(&format!("{LEARN} later.jsonl --dir policies"));
        }
        "violations" => drop(environment.run_ok("promote deployment/api -n shop --dir policies")),
        "export" => {
            environment.write("chart/Chart.yaml", "{apiVersion: v2, name: shop, version: 1.0.0}");
            environment.run_ok(
                "promote statefulset/db -n shop --protect --accept monitor,unseen --deny-uncovered all --dir policies",
            );
        }
        "rollback" => {
            let id = environment.uncovered_id("deployment-web-egress", "External");
            environment.run_ok(&format!("allow {id} --dir policies"));
        }
        _ => {}
    }
    environment
}

fn examples(environment: &Environment, command: &str) -> Vec<String> {
    examples_in(&environment.run_ok(&format!("{command} --help")))
}

fn examples_in(help: &str) -> Vec<String> {
    let (_, section) = help.split_once("Examples:\n").unwrap();
    section
        .lines()
        .filter_map(|line| line.strip_prefix("  kubectl netenf "))
        .map(str::to_owned)
        .collect()
}

/// Runs an example with the ids of this recording in place of those in the help text.
fn run(environment: &Environment, example: &str) -> Run {
    if !example.contains("u3f9k2a") && !example.contains("s81c0qz") {
        return environment.run(example);
    }

    let external = environment.uncovered_id("deployment-web-egress", "External");
    let range = recording::suggestion_id(environment);
    environment.run(&example.replace("u3f9k2a", &external).replace("s81c0qz", &range))
}

/// Such an example is only parsed here.
fn needs_terminal_or_cluster(run: &Run) -> bool {
    ["needs a terminal", "no cluster is configured"].iter().any(|it| run.stderr.contains(it))
}

#[test]
fn every_command_has_three_examples() {
    let environment = Environment::new();
    for command in help::commands() {
        let examples = examples(&environment, &command);
        assert!(examples.len() >= 3, "{command} has {} examples", examples.len());
        for example in examples {
            assert_eq!(example.split(' ').next(), Some(command.as_str()), "{example}");
        }
        let help = environment.run_ok(&format!("{command} --help"));
        for line in help.split("Examples:\n").nth(1).unwrap().lines() {
            let begins = line.starts_with("  # ") || line.starts_with("  kubectl netenf ");
            assert!(line.is_empty() || begins, "{command}: too long for 100 columns: {line}");
        }
    }
    assert_eq!(examples(&environment, "").len(), 3);
}

#[test]
fn runs_every_example() {
    let learned = learned();
    for command in help::commands() {
        for example in examples(&learned, &command) {
            let environment = prepare(&learned, &command);
            if example.contains("--undo") {
                environment.run_ok("ack --all --yes --reason known --dir policies");
            }
            let run = match command.as_str() {
                "ack" | "demote" | "rollback" => environment.run(&example),
                _ => run(&environment, &example),
            };
            // Exit code 1 means differences or a failed preflight.
            let expected = match command.as_str() {
                "diff" => 1,
                _ if needs_terminal_or_cluster(&run) => 2,
                "promote" if example.contains("--dry-run") => 1,
                _ => 0,
            };
            assert_eq!(run.code, expected, "{example}\n{run}");
        }
    }
}

#[test]
fn runs_the_examples_of_the_main_help_in_order() {
    let environment = Environment::new();
    for example in examples(&environment, "") {
        environment.run_ok(&example);
    }
}

/// Without a cluster, an example for one gets as far as asking for it.
#[test]
fn the_short_help_of_every_command_has_an_example_for_a_cluster() {
    let environment = Environment::new();
    environment.write("policy.yaml", POLICY);
    for command in help::commands() {
        let examples = examples_in(&environment.run_ok(&format!("{command} -h")));
        assert!(!examples.is_empty(), "{command}");
        for example in examples {
            let run = environment.run(&example);
            if ["completion", "options"].contains(&command.as_str()) {
                assert_eq!(run.code, 0, "{example}\n{run}");
            } else if example.contains("--into") {
                // It also works on files alone, which have no drops.
                assert!(run.stderr.contains("no dropped connection"), "{example}\n{run}");
            } else {
                let asks = needs_terminal_or_cluster(&run) || run.stderr.contains("set KUBECONFIG");
                assert!(asks, "{example}\n{run}");
            }
        }
    }
}
