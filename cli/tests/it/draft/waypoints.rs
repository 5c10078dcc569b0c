//! Drafts of Istio's policies for a Service behind a waypoint.

use rstest::rstest;
use serde_json::{Value, json};

use super::requests::RELAY;
use super::{DIFF, declared_verdicts};
use crate::environment::Environment;
use crate::map::{MAILER, edges};

const AMBIENT: &str = "{apiVersion: v1, kind: Namespace, metadata: {name: shop,
  labels: {istio.io/dataplane-mode: ambient, istio.io/use-waypoint: waypoint}}}";
const OTHER_SERVICE: &str =
    "{apiVersion: v1, kind: Service, metadata: {name: admin, namespace: shop},
  spec: {selector: {app: relay}, ports: [{port: 25}]}}";
const SERVICE: &str = "targetRefs: [{kind: Service, name: smtp}]";
const PODS: &str = "selector: {matchLabels: {app: relay}}";

fn allowing(target: &str, account: &str) -> String {
    format!(
        "{{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {{name: relay, namespace: shop}},
          spec: {{{target}, rules: [{{from: [{{source: {{principals: [cluster.local/ns/shop/sa/{account}]}}}}]}}]}}}}"
    )
}

/// A mesh in which the mailer declares the relay.
fn with_mesh(policy: &str) -> Environment {
    let environment = Environment::new();
    let mailer = MAILER
        .replace("https://api.mailgun.net", "smtp://smtp:25")
        .replace("{containers", "{serviceAccountName: mailer, containers");
    environment.write("mesh.yaml", format!("{mailer}{RELAY}---\n{AMBIENT}\n---\n{policy}"));
    environment
}

#[rstest]
#[case::the_waypoint_allows_the_client(SERVICE, "mailer", &[], "declared")]
#[case::the_waypoint_allows_another(SERVICE, "web", &["deny"], "would-deny")]
#[case::another_service_of_the_pods(&SERVICE.replace("smtp", "admin"), "web", &[], "declared")]
#[case::the_pods_allow_the_waypoint(PODS, "waypoint", &[], "declared")]
#[case::the_pods_allow_only_the_client(PODS, "mailer", &["deny"], "would-deny")]
fn a_declared_connection_needs_both_hops(
    #[case] target: &str,
    #[case] account: &str,
    #[case] verdicts: &[&str],
    #[case] state: &str,
) {
    let environment = with_mesh(OTHER_SERVICE);
    environment.write("draft.yaml", allowing(target, account));
    let run = environment.run("diff --cluster-state mesh.yaml --draft draft.yaml -o json");
    assert_eq!(declared_verdicts(&serde_json::from_str(&run.stdout).unwrap()), verdicts);
    assert_eq!(run.code, i32::from(!verdicts.is_empty()), "{run}");
    assert!(!run.stderr.contains("selects no"), "{run}");
    let all = edges(&environment, "map -f mesh.yaml -f draft.yaml");
    assert!(all.contains(&format!("{state} mailer > relay 25/TCP")), "{all}");
}

#[rstest]
fn a_client_that_the_waypoint_newly_allows_is_listed(
    #[values("--draft draft.yaml", "--delete authorizationpolicy/relay")] change: &str,
) {
    let of_pods = allowing(PODS, "waypoint").replace("name: relay", "name: pods");
    let environment = with_mesh(&format!("{of_pods}\n---\n{}", allowing(SERVICE, "web")));
    environment.write("draft.yaml", allowing(SERVICE, "mailer"));
    let run = environment.run(&format!("diff --cluster-state mesh.yaml {change} -o json"));
    let result: Value = serde_json::from_str(&run.stdout).unwrap();
    let pairs = result["allowed"].as_array().unwrap().iter();
    let pairs: Value =
        pairs.map(|pair| json!([pair["from"]["name"], pair["to"]["name"]])).collect();
    assert_eq!((pairs, run.code), (json!([["mailer", "relay"]]), 1), "{run}");
}

#[test]
fn recorded_traffic_is_not_known_to_pass_a_changed_waypoint() {
    let environment = Environment::with_proposals();
    environment.write("mesh.yaml", AMBIENT);
    environment.write("draft.yaml", allowing(&SERVICE.replace("smtp", "api"), "nobody"));
    let run = environment.run(&format!("{DIFF} --cluster-state mesh.yaml --draft draft.yaml"));
    assert!(run.code == 1 && run.stderr.contains("shop/relay is for a waypoint"), "{run}");
}
