//! The commands with policies of Cilium, Calico and Istio.

use insta::assert_snapshot;
use rstest::rstest;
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

/// Proposals, `policies.yaml`, and `denied.jsonl` with denials from web to api on 8080 and 81.
fn with_denials(policies: &str) -> Environment {
    let environment = Environment::with_proposals();
    environment.write("policies.yaml", policies);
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
    environment
}

const VIOLATIONS: &str =
    "violations -A --dir policies --input-file denied.jsonl --cluster-state policies.yaml";

#[test]
fn a_denial_without_a_policy_gets_one_and_differences_are_counted() {
    let run = with_denials(CALICO).run(VIOLATIONS);
    assert!(run.to_string().contains("CalicoNetworkPolicy/shop/api"), "{run}");
    assert!(
        run.stderr
            .contains("reports as denied, and the policies allow: 1, such as web -> api 81/TCP"),
        "{run}"
    );
}

#[test]
fn flows_names_the_policy_and_the_rule_of_a_denial() {
    let environment = with_denials(CALICO);
    let flows = "flows --input-file denied.jsonl --cluster-state policies.yaml -o wide";
    assert_snapshot!(environment.run_ok(flows) + &environment.run_ok(&format!("{flows} --group")));
}

#[test]
fn a_denial_with_an_unknown_verdict_gets_no_policy() {
    let environment =
        with_denials(&CALICO.replace("selector: app starts with 'w'", "friends: [a]"));
    let flows = "flows --input-file denied.jsonl --cluster-state policies.yaml -o wide";
    for command in [flows, VIOLATIONS] {
        let run = environment.run(command);
        assert!(run.code == 0 && !run.stdout.contains("CalicoNetworkPolicy"), "{run}");
    }
}

/// The lines of the preflight for the ingress of api, beside `policies`.
fn preflight(policies: &str) -> String {
    let environment = Environment::with_proposals();
    environment.write("policies.yaml", policies);
    let promote = "promote deployment-api-ingress -n shop --dir policies --protect --dry-run --accept window,new-rules,monitor";
    let run = environment.run(&format!(
        "{promote} --deny-uncovered all --cluster-state state.yaml --cluster-state policies.yaml"
    ));
    run.to_string()
}

#[test]
fn the_preflight_names_an_unknown_verdict() {
    assert_snapshot!(preflight(
        "{apiVersion: cilium.io/v2, kind: CiliumNetworkPolicy, metadata: {name: web, namespace: shop}, spec: {
          endpointSelector: {matchLabels: {app: web}},
          egress: [{toEndpoints: [{matchLabels: {io.cilium.k8s.policy.cluster: east}}]}]}}"
    ));
}

#[test]
fn the_preflight_names_a_policy_of_cilium_that_allows_more() {
    let text = preflight(
        "{apiVersion: cilium.io/v2, kind: CiliumNetworkPolicy, metadata: {name: open, namespace: shop}, spec: {
          endpointSelector: {}, ingress: [{fromEntities: [world], toPorts: [{ports: [{port: '22', protocol: TCP}]}]}]}}",
    );
    assert!(
        text.contains("CiliumNetworkPolicy shop/open allows 22/TCP from addresses outside"),
        "{text}"
    );
}

const AMBIENT: &str = "{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {istio.io/dataplane-mode: ambient}}}";

/// An `AuthorizationPolicy` that allows one service account of shop.
fn allowing(target: &str, account: &str) -> String {
    format!(
        "{{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {{name: {account}, namespace: shop}},
          spec: {{{target}, rules: [{{from: [{{source: {{principals: [cluster.local/ns/shop/sa/{account}]}}}}]}}]}}}}\n---\n"
    )
}

const API_PODS: &str = "selector: {matchLabels: {app: api}}";
const API_SERVICE: &str = "targetRefs: [{kind: Service, name: api}]";

#[rstest]
#[case::allowed(AMBIENT, &[(API_PODS, "default")], false)]
#[case::blocked(AMBIENT, &[(API_PODS, "other")], true)]
#[case::through_a_waypoint(&with_waypoint(), &[(API_PODS, "proxy"), (API_SERVICE, "default")], false)]
#[case::blocked_by_a_waypoint(&with_waypoint(), &[(API_SERVICE, "other")], true)]
#[case::the_waypoint_is_blocked(&with_waypoint(), &[(API_PODS, "default")], true)]
fn the_audit_compares_declared_calls_with_the_policies_of_istio(
    #[case] namespace: &str,
    #[case] policies: &[(&str, &str)],
    #[case] is_denied: bool,
) {
    let environment = Environment::new();
    environment.write("manifests/namespace.yaml", namespace);
    let policies = policies.iter().map(|(target, account)| allowing(target, account));
    environment.write("policies.yaml", policies.collect::<String>());
    let audit = environment.run_ok("audit -f manifests -f policies.yaml --all");
    assert_eq!(audit.contains("denied-connection"), is_denied, "{audit}");
}

fn with_waypoint() -> String {
    AMBIENT.replace("ambient}", "ambient, istio.io/use-waypoint: proxy}")
}

#[rstest]
#[case::service("egress: [{toServices: [{k8sService: {serviceName: api, namespace: shop}}]}]")]
#[case::account(
    "egress: [{toEndpoints: [{matchLabels: {io.cilium.k8s.policy.serviceaccount: default}}]}]"
)]
fn the_audit_knows_the_services_and_accounts_of_the_manifests(#[case] rules: &str) {
    let environment = Environment::new();
    let dns = "{toPorts: [{ports: [{port: '53'}]}]}";
    let rules = rules.replace("egress: [", &format!("egress: [{dns}, "));
    environment.write(
        "policies.yaml",
        format!("{{apiVersion: cilium.io/v2, kind: CiliumNetworkPolicy, metadata: {{name: web, namespace: shop}}, spec: {{endpointSelector: {{matchLabels: {{app: web}}}}, {rules}}}}}"),
    );
    let audit = environment.run_ok("audit -f manifests -f policies.yaml --all");
    assert!(!audit.contains("denied-connection"), "{audit}");
}

#[test]
fn an_unknown_version_is_named_and_the_rest_is_judged() {
    let policies =
        format!("{}\n---{CILIUM}", CILIUM.replace("/v2", "/v9").replace("name: api", "name: new"));
    assert_snapshot!(run(&policies, &["check --from deploy/web --to deploy/api:22"]));
}

#[test]
fn explain_shows_that_a_tier_after_a_pass_has_an_effect() {
    let later = "{apiVersion: projectcalico.org/v3, kind: GlobalNetworkPolicy, metadata: {name: later}, spec: {ingress: [{action: Allow}]}}";
    let explained = [CALICO.to_owned(), CALICO.replace("action: Pass", "action: Log")]
        .map(|first| run(&format!("{first}---\n{later}"), &["explain deploy/api"]));
    assert_eq!(explained.map(|text| text.contains("no effect")), [false, true]);
}
