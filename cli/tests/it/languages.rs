//! The commands with policies of Cilium, Calico and Istio.

use insta::assert_snapshot;
use serde_json::json;

use crate::environment::Environment;

const CILIUM: &str = "
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata: {name: api}
spec:
  endpointSelector: {matchLabels: {app: api}}
  ingress:
  - fromEntities: [cluster]
    toPorts: [{ports: [{port: '8080', protocol: TCP}], rules: {http: [{method: GET}]}}]
  - {fromFriends: [a], toPorts: [{ports: [{port: '9090', protocol: TCP}]}]}
  ingressDeny:
  - toPorts: [{ports: [{port: '22', protocol: TCP}]}]
";

const CALICO: &str = "
{apiVersion: projectcalico.org/v3, kind: Tier, metadata: {name: security}, spec: {order: 100}}
---
apiVersion: projectcalico.org/v3
kind: NetworkPolicy
metadata: {name: api, namespace: shop}
spec:
  tier: security
  selector: app == 'api'
  ingress:
  - {action: Log}
  - {action: Deny, protocol: TCP, source: {selector: app starts with 'w'}, destination: {ports: [8080]}}
  - {action: Pass}
";

fn run(policies: &str, commands: &[&str]) -> String {
    let environment = Environment::new();
    environment.write("policies.yaml", policies);
    let run = |command: &&str| {
        environment
            .run(&format!("{command} -n shop -f policies.yaml --cluster-state state.yaml"))
            .to_string()
    };
    commands.iter().map(run).collect::<Vec<_>>().join("\n")
}

#[test]
fn answers_name_the_rules_of_cilium() {
    assert_snapshot!(run(
        CILIUM,
        &[
            "check --from deploy/web --to deploy/api:8080",
            "check --from deploy/web --to deploy/api:9090",
            "check --from deploy/web --to deploy/api:22",
            "explain deploy/api",
        ]
    ));
}

#[test]
fn answers_name_the_rules_and_tiers_of_calico() {
    assert_snapshot!(run(
        CALICO,
        &["check --from deploy/web --to deploy/api:8080 -o json", "explain deploy/api"]
    ));
}

#[test]
fn a_denial_without_a_policy_gets_one_and_differences_are_counted() {
    let environment = Environment::with_proposals();
    environment.write("policies.yaml", CALICO);
    let end = |app: &str| json!({"identity": 1000, "namespace": "shop", "pod_name": format!("{app}-1"), "labels": [format!("k8s:app={app}")], "workloads": [{"name": app, "kind": "Deployment"}]});
    let flow = |verdict: &str, client_port: u16, port: u16| {
        let mut flow = json!({
            "time": "2026-01-01T00:00:00Z", "verdict": verdict, "Type": "L3_L4", "is_reply": false, "traffic_direction": "INGRESS",
            "IP": {"source": "10.9.0.1", "destination": "10.9.0.2"}, "source": end("web"), "destination": end("api"),
            "l4": {"TCP": {"source_port": client_port, "destination_port": port, "flags": {"SYN": true}}},
        });
        if verdict == "DROPPED" {
            flow["drop_reason_desc"] = "POLICY_DENIED".into();
        }
        json!({"flow": flow}).to_string()
    };
    environment.write(
        "denied.jsonl",
        [flow("DROPPED", 40_000, 8080), flow("DROPPED", 40_001, 81)].join("\n"),
    );
    let run = environment.run(
        "violations -A --dir policies --input-file denied.jsonl --cluster-state policies.yaml",
    );
    assert!(run.to_string().contains("CalicoNetworkPolicy/shop/api"), "{run}");
    assert!(
        run.stderr
            .contains("reports as denied, and the policies allow: 1, such as web -> api 81/TCP"),
        "{run}"
    );
}
