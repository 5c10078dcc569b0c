//! `diff --draft` and `--delete`: what a change of any policies would deny and newly allow.

use rstest::rstest;
use serde_json::{Value, json};

use crate::audit::policy;
use crate::environment::Environment;
use crate::map::{MAILER, to_block};

mod requests;
mod unchecked;
mod unknown_ends;
mod waypoints;

const DIFF: &str = "diff --dir policies --cluster-state state.yaml";

pub(crate) const WALL: &str = "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: default-deny}, spec: {podSelector: {}}}";

const LOOKUPS: &str = "{ports: [{port: 53, protocol: UDP}]}";

fn cilium(rule: &str) -> String {
    format!(
        "{{apiVersion: cilium.io/v2, kind: CiliumNetworkPolicy, metadata: {{name: api, namespace: shop}},
          spec: {{endpointSelector: {{matchLabels: {{app: api}}}}, ingress: [{rule}]}}}}"
    )
}

/// An `AdminNetworkPolicy` with one rule for connections from `client` to `api`.
fn guardrail(priority: u8, action: &str, client: &str) -> String {
    let pods = |app| {
        format!(
            "{{pods: {{namespaceSelector: {{}}, podSelector: {{matchLabels: {{app: {app}}}}}}}}}"
        )
    };
    format!(
        "{{apiVersion: policy.networking.k8s.io/v1alpha1, kind: AdminNetworkPolicy, metadata: {{name: guardrail-{priority}}},
          spec: {{priority: {priority}, subject: {}, ingress: [{{action: {action}, from: [{}]}}]}}}}",
        pods("api"),
        pods(client)
    )
}

/// The verdicts of the declared connections in a result.
fn declared_verdicts(result: &Value) -> Vec<&str> {
    let declared = result["declared"].as_array().unwrap();
    declared.iter().map(|item| item["verdict"].as_str().unwrap()).collect()
}

/// The denied connections and the newly allowed pairs, by the names of their ends.
fn effect(environment: &Environment, flags: &str) -> Vec<String> {
    let run = environment.run(&format!("{DIFF} {flags} -o json"));
    let result: Value = serde_json::from_str(&run.stdout).expect(&run.stderr);
    let name = |end: &Value| end["name"].as_str().unwrap_or("other").to_owned();
    let denied = result["denied"].as_array().unwrap().iter();
    let denied = denied.map(|item| {
        format!(
            "{} {} > {}",
            item["verdict"].as_str().unwrap(),
            name(&item["source"]),
            name(&item["dest"])
        )
    });
    let allowed = result["allowed"].as_array().unwrap().iter();
    let all: Vec<String> = denied
        .chain(allowed.map(|item| format!("allow {} > {}", name(&item["from"]), name(&item["to"]))))
        .collect();
    let is_same =
        all.is_empty() && result["declared"] == json!([]) && result["httpPolicies"] == json!([]);
    assert_eq!(run.code, i32::from(!is_same), "{run}");
    all
}

#[test]
fn a_wall_shows_the_traffic_that_it_would_deny_and_changes_nothing() {
    let environment = Environment::with_proposals();
    environment.write("wall.yaml", WALL);
    let before = environment.files(".");
    insta::assert_snapshot!(environment.run(&format!("{DIFF} --draft wall.yaml -n shop")));
    assert_eq!(environment.files("."), before);
}

#[rstest]
#[case::a_guardrail(
    String::new(),
    "{apiVersion: policy.networking.k8s.io/v1alpha1, kind: AdminNetworkPolicy, metadata: {name: quiet}, spec: {priority: 1,
      subject: {namespaces: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}, egress: [{action: Deny, to: [{namespaces: {}}]}]}}".to_owned(),
    &["deny prometheus > api"]
)]
#[case::a_changed_policy_of_cilium(
    cilium("{fromEndpoints: [{matchLabels: {app: web}}]}"),
    cilium("{fromEndpoints: [{matchLabels: {app: cache}}]}"),
    &["deny web > api", "allow cache > api"]
)]
#[case::an_undecided_rule(
    cilium("{fromEndpoints: [{matchLabels: {app: web}}]}"),
    cilium("{fromEndpoints: [{matchLabels: {app: web}}], onTuesdays: true}"),
    &["unknown web > api"]
)]
#[case::one_more_denial(guardrail(2, "Deny", "cache"), guardrail(1, "Deny", "web"), &["deny web > api"])]
#[case::a_replaced_denial(guardrail(2, "Deny", "cache"), guardrail(2, "Deny", "web"), &["deny web > api", "allow cache > api"])]
#[case::a_pass_before_a_denial(guardrail(2, "Deny", "cache"), guardrail(1, "Pass", "cache"), &["allow cache > api"])]
#[case::an_exception_to_a_denial(guardrail(2, "Deny", "cache"), guardrail(1, "Allow", "cache"), &["allow cache > api"])]
#[case::the_same_policy(policy("api", "ingress: []"), policy("api", "ingress: []"), &[])]
fn only_the_change_counts(
    #[case] current: String,
    #[case] draft: String,
    #[case] expected: &[&str],
) {
    let environment = Environment::with_proposals();
    environment.write("state.yaml", format!("{}\n---\n{current}", environment.read("state.yaml")));
    environment.write("draft.yaml", draft);
    assert_eq!(effect(&environment, "--draft draft.yaml"), expected);
}

#[test]
fn a_deletion_can_deny_and_allow() {
    let environment = Environment::with_proposals();
    let from_web = policy("api", "ingress: [{from: [{podSelector: {matchLabels: {app: web}}}]}]");
    let wall = WALL.replace("default-deny", "default-deny, namespace: shop");
    environment.write(
        "state.yaml",
        format!("{}\n---\n{wall}\n{from_web}", environment.read("state.yaml")),
    );
    assert_eq!(effect(&environment, "--delete netpol/api"), ["deny web > api"]);
    let opened = effect(&environment, "--delete shop/networkpolicy/default-deny");
    assert!(
        opened.contains(&"allow web > db".to_owned())
            && !opened.contains(&"allow db > api".to_owned()),
        "{opened:?}"
    );
    insta::assert_snapshot!(environment.run(&format!("{DIFF} --delete netpol/apii")), @"
    exit 3
    ----- stderr -----
    error: cannot delete netpol/apii: there is no such policy
    hint: did you mean shop/networkpolicy/api?
    ");
}

#[test]
fn a_draft_replaces_the_policy_of_the_store_and_counts_as_protecting() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote deployment/api -n shop --direction ingress --dir policies");
    let stored = environment.read("policies/shop/deployment-api-ingress.policy.yaml");
    environment.write("draft.yaml", stored.replace("port: 8080", "port: 8081"));
    assert_eq!(effect(&environment, "--draft draft.yaml"), ["deny web > api"]);
}

#[test]
fn says_that_nothing_is_known_without_traffic() {
    let environment = Environment::new();
    environment.write("wall.yaml", WALL);
    let run = environment.run("diff --cluster-state state.yaml --draft wall.yaml -n shop");
    assert!(run.stderr.contains("no traffic is recorded, so it is unknown"), "{run}");
}

fn to_blocks(cidr: &str) -> String {
    policy(
        "mailer",
        &format!("policyTypes: [Egress], egress: [{LOOKUPS}, {}]", to_block(cidr, 443)),
    )
}

#[rstest]
#[case::a_sidecar(
    "{apiVersion: networking.istio.io/v1, kind: Sidecar, metadata: {name: own, namespace: shop}, spec: {egress: [{hosts: [./*]}]}}".to_owned(),
    "may hide Services"
)]
#[case::no_traffic(policy("api", "ingress: []"), "no traffic is recorded")]
#[case::one_of_two_policies_lacks_its_namespace(
    format!("{WALL}\n---\n{}", policy("api", "ingress: [{}]")),
    "deny selects no known workload"
)]
fn every_format_says_what_is_left_out(
    #[case] draft: String,
    #[case] warning: &str,
    #[values("markdown", "json")] format: &str,
) {
    let environment = Environment::new();
    environment.write("draft.yaml", draft);
    let run =
        environment.run(&format!("diff --cluster-state state.yaml --draft draft.yaml -o {format}"));
    assert!(run.stderr.contains(warning) && run.stdout.contains(warning), "{run}");
}

#[rstest]
#[case::denied("", "", &["deny"])]
#[case::it_may_have_one_of_the_addresses("", &to_block("203.0.113.0/24", 443), &["unknown"])]
#[case::allowed("", &to_block("0.0.0.0/0", 443), &[])]
#[case::a_block_is_gone(&to_blocks("203.0.113.0/24"), &to_block("10.0.0.0/24", 443), &["unknown"])]
#[case::the_block_grows(&to_blocks("10.0.0.0/24"), &to_block("10.0.0.0/16", 443), &[])]
#[case::the_block_shrinks(&to_blocks("10.0.0.0/16"), &to_block("10.0.0.0/24", 443), &["unknown"])]
#[case::the_block_gets_a_gap(&to_blocks("10.0.0.0/24"), &to_block("10.0.0.0/16, except: [10.0.0.0/25]", 443), &["unknown"])]
#[case::the_block_stays(&to_blocks("10.0.0.0/24"), &to_block("10.0.0.0/24", 443), &[])]
#[case::beside_a_staged_policy(
    &to_blocks("10.0.0.0/24")
        .replace("networking.k8s.io/v1, kind: NetworkPolicy", "projectcalico.org/v3, kind: StagedKubernetesNetworkPolicy"),
    "",
    &["deny"]
)]
#[case::denied_before(&to_blocks("10.0.0.0/24").replace("443", "22"), "", &[])]
fn a_declared_connection_counts_without_traffic(
    #[case] current: &str,
    #[case] rule: &str,
    #[case] verdicts: &[&str],
) {
    let environment = Environment::new();
    environment.write("mailer.yaml", format!("{MAILER}\n{current}"));
    let draft = policy("mailer", &format!("policyTypes: [Egress], egress: [{LOOKUPS}, {rule}]"));
    environment.write("draft.yaml", draft);
    let line = "diff --cluster-state mailer.yaml --draft draft.yaml";
    let run = environment.run(&format!("{line} -o json"));
    let result: Value = serde_json::from_str(&run.stdout).unwrap();
    assert_eq!(declared_verdicts(&result), verdicts);
    let allows_more = result["allowed"] != json!([]);
    assert_eq!(run.code, i32::from(allows_more || !verdicts.is_empty()), "{run}");
    for format in ["text", "markdown", "json"] {
        let text = environment.run(&format!("{line} -o {format}")).stdout;
        assert_eq!(text.contains("api.mailgun.net"), !verdicts.is_empty(), "{text}");
        assert!(!text.contains("198.18."), "{text}");
    }
}

#[test]
fn a_declared_connection_that_was_recorded_is_listed_once() {
    let environment = Environment::with_proposals();
    environment.write("wall.yaml", WALL);
    let declared = |store: &str| {
        let line =
            format!("diff --cluster-state manifests --draft wall.yaml -n shop {store}-o json");
        let result: Value = serde_json::from_str(&environment.run(&line).stdout).unwrap();
        result["declared"].as_array().unwrap().iter().any(|item| item["dest"]["name"] == "api")
    };
    assert_eq!([declared(""), declared("--dir policies ")], [true, false]);
}

#[test]
fn a_declared_name_needs_dns() {
    let environment = Environment::new();
    environment.write("mailer.yaml", MAILER);
    environment.write("draft.yaml", to_blocks("0.0.0.0/0").replace("UDP", "TCP"));
    insta::assert_snapshot!(environment.run("diff --cluster-state mailer.yaml --draft draft.yaml"));
}

const CACHE: &str = "ipBlock: {cidr: 169.254.20.10/32}";

/// A guardrail that keeps all pods from a network.
pub(crate) fn denied_network(cidr: &str) -> String {
    format!(
        "{{apiVersion: policy.networking.k8s.io/v1alpha1, kind: AdminNetworkPolicy, metadata: {{name: network}},
          spec: {{priority: 1, subject: {{namespaces: {{}}}}, egress: [{{action: Deny, to: [{{networks: [{cidr}]}}]}}]}}}}"
    )
}

fn with_dns_server(peer: &str) -> String {
    let rule = LOOKUPS.replacen('{', &format!("{{to: [{{{peer}}}], "), 1);
    to_blocks("0.0.0.0/0").replace(LOOKUPS, &rule)
}

#[rstest]
#[case::the_same(with_dns_server(CACHE), &[], 0)]
#[case::a_wider_block(with_dns_server("ipBlock: {cidr: 169.254.20.0/24}"), &[], 1)]
#[case::another_address(with_dns_server("ipBlock: {cidr: 169.254.20.11/32}"), &["unknown"], 1)]
#[case::another_port(with_dns_server(CACHE).replace("53", "5353"), &["deny"], 1)]
#[case::pods(with_dns_server("namespaceSelector: {matchLabels: {name: kube-system}}"), &["unknown"], 1)]
#[case::a_guardrail_for_link_local_addresses(denied_network("169.254.0.0/16"), &["deny"], 1)]
#[case::a_guardrail_for_another_address(denied_network("169.254.20.11/32"), &[], 0)]
fn a_draft_that_loses_a_possible_dns_server_is_listed(
    #[case] draft: String,
    #[case] verdicts: &[&str],
    #[case] code: i32,
) {
    let environment = Environment::new();
    environment.write("mailer.yaml", format!("{MAILER}\n{}", with_dns_server(CACHE)));
    environment.write("draft.yaml", draft);
    let run = environment.run("diff --cluster-state mailer.yaml --draft draft.yaml -o json");
    assert_eq!(declared_verdicts(&serde_json::from_str(&run.stdout).unwrap()), verdicts);
    assert_eq!(run.code, code, "{run}");
}

#[rstest]
#[case::the_usual_pods("namespaceSelector: {}, podSelector: {matchLabels: {k8s-app: kube-dns}}", &[])]
#[case::other_pods("namespaceSelector: {}, podSelector: {matchLabels: {k8s-app: kubedns}}", &["unknown"])]
#[case::another_namespace("namespaceSelector: {matchLabels: {name: kube-system}}", &["unknown"])]
#[case::an_address("ipBlock: {cidr: 8.8.8.8/32}", &["unknown"])]
fn a_rule_that_may_miss_the_dns_of_the_cluster_is_listed(
    #[case] peer: &str,
    #[case] verdicts: &[&str],
) {
    let environment = Environment::new();
    environment.write("mailer.yaml", MAILER);
    environment.write("draft.yaml", with_dns_server(peer));
    let run = environment.run("diff --cluster-state mailer.yaml --draft draft.yaml -o json");
    let result: Value = serde_json::from_str(&run.stdout).unwrap();
    assert_eq!(declared_verdicts(&result), verdicts);
    assert_eq!(run.code, i32::from(!verdicts.is_empty()), "{run}");
}

#[test]
fn a_mistyped_namespace_is_an_error() {
    let environment = Environment::with_proposals();
    environment.write("wall.yaml", WALL);
    let run = environment.run(&format!("{DIFF} --draft wall.yaml -n shpo"));
    assert!(run.code == 3 && run.stderr.contains("did you mean shop?"), "{run}");
}

#[rstest]
#[case::no_cidr(policy("api", "ingress: [{}, {from: [{ipBlock: {cidr: 10.0.0.0/33}}]}]"))]
#[case::a_misspelled_field(policy("api", "ingress: [{form: [{podSelector: {}}]}]"))]
#[case::refused(
    "{apiVersion: projectcalico.org/v3, kind: NetworkPolicy, metadata: {name: api, namespace: shop}, spec: {selector: app is api}}".to_owned()
)]
fn a_draft_with_a_fault_does_not_pass(
    #[case] draft: String,
    #[values("", "--cluster-state draft.yaml")] in_force: &str,
) {
    let environment = Environment::new();
    environment.write("draft.yaml", draft);
    let run = environment
        .run(format!("diff --cluster-state state.yaml --draft draft.yaml {in_force}").trim_end());
    assert_eq!(run.code, 3, "{run}");
    assert!(run.stderr.contains("not evaluated as it is written"), "{run}");
}

#[test]
fn a_draft_that_corrects_a_fault_passes() {
    let environment = Environment::new();
    let faulty = policy("api", "ingress: [{}, {from: [{ipBlock: {cidr: 10.0.0.0/33}}]}]");
    environment.write("draft.yaml", faulty.replace("/33", "/32"));
    environment.write("faulty.yaml", faulty);
    let run = environment
        .run("diff --cluster-state state.yaml --cluster-state faulty.yaml --draft draft.yaml");
    assert!(run.code == 0 && !run.stderr.contains("/33"), "{run}");
}

#[test]
fn a_policy_that_the_draft_has_twice_is_named() {
    let environment = Environment::new();
    environment.write("mailer.yaml", MAILER);
    environment.write("draft.yaml", policy("mailer", "") + &policy("mailer", "ingress: [{}]"));
    let run = environment.run("diff --cluster-state mailer.yaml --draft draft.yaml");
    assert!(run.stderr.contains("NetworkPolicy shop/mailer is given more than once"), "{run}");
}
