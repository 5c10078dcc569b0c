//! What `--base` says about a change: what it allows and no longer allows, and what was broken before.

use std::assert_matches;

use rstest::rstest;
use serde_json::Value;

use super::unseen::{case, copy};
use super::{audit, policy, with_policy};

/// Each change as a line that begins with `-`, `+`, or `?` if it is not judged.
pub(super) fn changes(report: &Value) -> Vec<String> {
    let list = |name: &str| report["base"][name].as_array().unwrap().iter();
    let line = |sign, change: &Value| {
        let [from, to, ports] =
            ["from", "to", "ports"].map(|field| change[field].as_str().unwrap());
        format!("{sign} {from} -> {to} {ports}")
    };
    let lost = list("noLongerAllowed").map(|change| line('-', change));
    let gained = list("newlyAllowed").map(|change| line('+', change));
    let unknown =
        list("notJudged").map(|entry| format!("? {}", entry["object"]["name"].as_str().unwrap()));
    lost.chain(gained).chain(unknown).collect()
}

#[rstest]
#[case::with_pods("", "shop/deployment/report -> shop/deployment/db")]
#[case::without_pods("--exclude app.yaml", "pods app=report in shop -> pods app=db in shop")]
fn the_summary_names_a_lost_peer(#[case] flags: &str, #[case] ends: &str) {
    let environment = case("lost-peer", "good");
    copy(&environment, "lost-peer", ("base", "bad"));
    let text = environment
        .run_ok(&format!("audit -f repo --base base --fail-on medium -o markdown {flags}"));
    let line = format!(
        "No longer allowed:\n\n- {} on 5432/TCP; changed: NetworkPolicy shop/db\n",
        ends.replace('>', "\\>")
    );
    assert!(text.contains(&line) && text.contains("; 1 no longer allowed**"), "{text}");
}

fn ingress(rules: &str) -> String {
    policy("db", &format!("ingress: [{rules}]"))
}

fn egress(rules: &str) -> String {
    policy("db", &format!("policyTypes: [Egress], egress: [{rules}]"))
}

fn object(version: &str, kind: &str, spec: &str) -> String {
    format!(
        "{{apiVersion: {version}, kind: {kind}, metadata: {{name: db, namespace: shop}}, spec: {{{spec}}}}}"
    )
}

fn cilium(rules: &str) -> String {
    object(
        "cilium.io/v2",
        "CiliumNetworkPolicy",
        &format!("endpointSelector: {{matchLabels: {{app: db}}}}, {rules}"),
    )
}

fn istio(rules: &str) -> String {
    object(
        "security.istio.io/v1",
        "AuthorizationPolicy",
        &format!("selector: {{matchLabels: {{app: db}}}}, rules: [{rules}]"),
    )
}

fn release(allows_external: &str) -> String {
    let values = format!("values: {{networkPolicy: {{allowExternal: {allows_external}}}}}");
    object("helm.toolkit.fluxcd.io/v2", "HelmRelease", &values)
}

fn client(label: &str) -> String {
    format!(
        "{{apiVersion: v1, kind: Pod, metadata: {{name: client, namespace: shop, labels: {{{label}}}}}, spec: {{containers: [{{name: main}}]}}}}\n"
    ) + &ingress(API)
}

fn namespace(role: &str) -> String {
    format!(
        "{{apiVersion: v1, kind: Namespace, metadata: {{name: edge, labels: {{role: {role}}}}}}}\n"
    ) + &ingress("{from: [{namespaceSelector: {matchLabels: {role: edge}}}], ports: [{port: 80}]}")
}

const API: &str = "{from: [{podSelector: {matchLabels: {app: api}}}], ports: [{port: 80}]}";
const ALL: &str = "{from: [{podSelector: {}}], ports: [{port: 80}]}";
const LOOKUPS: &str = "{toEntities: [cluster], toPorts: [{ports: [{port: '53'}], rules: {dns: [{matchPattern: '*'}]}}]}";
const WORLD: &str = "{to: [{ipBlock: {cidr: 0.0.0.0/0}}], ports: [{port: 443}]}";

/// `DB` stands for the pods of the policy, and `API` for those of the usual peer.
#[rstest]
#[case::same(ingress(API), ingress(API), &[])]
#[case::reordered(ingress(&format!("{API}, {ALL}")), ingress(&format!("{ALL}, {API}")), &[])]
#[case::still_allowed(ingress(&format!("{API}, {ALL}")), ingress(ALL), &[])]
#[case::another_port(ingress(API), ingress(&API.replace("80", "81")), &["- API -> DB 80/TCP", "+ API -> DB 81/TCP"])]
#[case::a_port_name(ingress(&API.replace("80", "http")), ingress(""), &["- API -> DB http/TCP"])]
#[case::the_first_policy(policy("x", ""), policy("x", "") + &ingress(API), &["- everyone without a rule -> DB every port"])]
#[case::the_last_policy(policy("x", "") + &ingress(API), policy("x", ""), &["+ everyone -> DB every port"])]
#[case::a_block(egress(WORLD), egress(""), &["- DB -> 0.0.0.0/0 443/TCP"])]
#[case::an_exception(egress(WORLD), egress(&WORLD.replace("/0", "/0, except: [8.8.8.0/24]")), &["- DB -> a part of 0.0.0.0/0 443/TCP"])]
#[case::a_variable(egress(&WORLD.replace("0.0.0.0/0", "'${NET}'")), egress(""), &["? db"])]
#[case::fewer_namespaces(ingress(&API.replace("{podSelector", "{namespaceSelector: {}, podSelector")), ingress(API), &["- pods app=api in all namespaces -> DB 80/TCP"])]
#[case::the_values_of_a_chart(release("true"), release("false"), &["? db"])]
#[case::the_label_of_a_client(client("app: api"), client("app: other"), &["- shop/pod/client -> DB 80/TCP"])]
#[case::the_label_of_a_namespace(namespace("edge"), namespace("none"), &["- all pods in edge -> DB 80/TCP"])]
#[case::a_denial(
    cilium("ingress: [{fromEndpoints: [{}]}]"),
    cilium("ingress: [{fromEndpoints: [{}]}], ingressDeny: [{fromEndpoints: [{matchLabels: {app: api}}]}]"),
    &["- API -> DB every port"]
)]
#[case::an_unknown_kind(object("crd.antrea.io/v1beta1", "NetworkPolicy", "priority: 1") + "\n" + &ingress(""), object("crd.antrea.io/v1beta1", "NetworkPolicy", "priority: 2") + "\n" + &ingress(""), &["? db"])]
fn a_change_is_compared_without_its_pods(
    #[case] old: String,
    #[case] new: String,
    #[case] expected: &[&str],
) {
    let environment = with_policy(&new);
    environment.write("base.yaml", old);
    let run = environment.run("audit -f policy.yaml --base base.yaml -o json");
    let lines = changes(&serde_json::from_str(&run.stdout).unwrap());
    let mut lines: Vec<_> = lines
        .iter()
        .map(|line| {
            line.replace("pods app=db in shop", "DB").replace("pods app=api in shop", "API")
        })
        .collect();
    lines.dedup();
    assert_eq!(lines, expected, "{run}");
}

#[rstest]
#[case::a_name(
    cilium(&format!("egress: [{{toFQDNs: [{{matchName: a.example.com}}]}}, {LOOKUPS}]")),
    cilium(&format!("egress: [{LOOKUPS}]")),
    "-",
    "a.example.com"
)]
#[case::the_api_server(
    cilium("egress: [{toEntities: [kube-apiserver]}]"),
    cilium("egress: [{}]"),
    "-",
    "every port"
)]
#[case::a_principal(
    istio("{from: [{source: {principals: [cluster.local/ns/shop/sa/api]}}]}"),
    istio(""),
    "-",
    "sa/api"
)]
#[case::a_path(
    istio("{to: [{operation: {paths: [/a]}}]}"),
    istio("{to: [{operation: {paths: [/b]}}]}"),
    "?",
    "db"
)]
fn other_languages_are_compared_too(
    #[case] old: String,
    #[case] new: String,
    #[case] sign: &str,
    #[case] text: &str,
) {
    let environment = with_policy(&new);
    environment.write("base.yaml", old);
    let lines = changes(&audit(&environment, "audit -f policy.yaml --base base.yaml"));
    assert_matches!(&lines[..], [line] if line.starts_with(sign) && line.contains(text));
}

#[test]
fn new_labels_change_what_is_allowed() {
    let environment = case("lost-peer", "bad");
    copy(&environment, "lost-peer", ("base", "bad"));
    environment.write(
        "repo/app.yaml",
        environment.read("repo/app.yaml").replace("app: report", "app: reports"),
    );
    let lines = changes(&audit(&environment, "audit -f repo --base base"));
    assert_eq!(lines, ["- shop/deployment/report -> shop/deployment/db 5432/TCP"]);
}

fn pod(name: &str, app: &str) -> String {
    format!(
        "---\n{{apiVersion: v1, kind: Pod, metadata: {{name: {name}, namespace: shop, labels: {{app: {app}}}}}, spec: {{containers: [{{name: main}}]}}}}\n"
    )
}

/// Before the change, the pod `api` is the only one that the rule selects.
#[rstest]
#[case::relabeled(pod("api", "stack"), true)]
#[case::renamed_and_relabeled(pod("stack-api", "stack"), true)]
#[case::moved(pod("api", "api").replace("shop", "other"), true)]
#[case::deleted(String::new(), true)]
#[case::renamed(pod("stack-api", "api"), false)]
#[case::moved_into_a_chart(format!("---\n{}\n", release("true")), false)]
fn a_change_that_empties_a_peer_fails_and_is_listed(
    #[case] successor: String,
    #[case] is_emptied: bool,
    #[values(false, true)] is_egress: bool,
) {
    let (rule, lost) = if is_egress {
        (egress(&API.replace("from", "to")), "- shop/pod/db -> shop/pod/api 80/TCP")
    } else {
        (ingress(API), "- shop/pod/api -> shop/pod/db 80/TCP")
    };
    let environment = with_policy(&format!("{rule}\n{}{successor}", pod("db", "db")));
    environment.write("base.yaml", format!("{rule}\n{}{}", pod("db", "db"), pod("api", "api")));

    let run = environment.run("audit -f policy.yaml --base base.yaml --fail-on medium -o json");

    let mut lines = changes(&serde_json::from_str(&run.stdout).unwrap());
    lines.retain(|line| line.starts_with('-'));
    assert_eq!(lines, if is_emptied { vec![lost] } else { vec![] }, "{run}");
    // The values of a chart that is not rendered cannot be judged.
    let code = if successor.contains("HelmRelease") { 3 } else { i32::from(is_emptied) };
    assert_eq!(run.code, code, "{run}");
}

#[test]
fn a_change_that_takes_the_pods_out_of_a_policy_fails() {
    let rest = ingress(API) + &pod("api", "api");
    let environment = with_policy(&format!("{rest}{}", pod("stack-db", "stack")));
    environment.write("base.yaml", rest + &pod("db", "db"));

    let run = environment.run("audit -f policy.yaml --base base.yaml --fail-on medium");

    assert_eq!(run.code, 1, "{run}");
    assert!(run.stdout.contains("it selected shop/pod/db before the change"), "{run}");
}

#[test]
fn a_renamed_policy_keeps_its_findings() {
    let old = policy("web", "policyTypes: [Egress], egress: [{to: [{podSelector: {}}]}]");
    let environment = with_policy(&old.replace("name: web", "name: storefront"));
    environment.write("base.yaml", old);
    let report = audit(&environment, &format!("{} --base base.yaml --fail-on low", super::AUDIT));
    assert_eq!(
        (changes(&report), &report["base"]["fixed"]),
        (vec![], &serde_json::json!([])),
        "{report:#}"
    );
    assert!(report["base"]["unchanged"].to_string().contains("no-dns"), "{report:#}");
}

#[test]
fn a_policy_that_leaves_the_files_leaves_the_cluster() {
    let environment = with_policy(&policy("web", ""));
    environment.write("base.yaml", policy("web", "") + &ingress(API));
    let report = audit(
        &environment,
        "audit --cluster-state state.yaml --cluster-state base.yaml -f policy.yaml --base base.yaml",
    );
    assert_eq!(changes(&report), ["+ everyone -> shop/statefulset/db every port"]);
}

#[rstest]
#[case::a_folder("", "", 0)]
#[case::a_file("kind: NetworkPolicy\nspec: [", "kind: NetworkPolicy\nspec: [", 0)]
#[case::a_file_that_is_changed("kind: NetworkPolicy\nspec: [", "kind: NetworkPolicy\nspec: [1", 3)]
#[case::newly_damaged("", "kind: NetworkPolicy\nspec: [", 3)]
fn only_new_damage_fails(#[case] old: &str, #[case] new: &str, #[case] code: i32) {
    let environment = case("old-broken-folder", "");
    copy(&environment, "old-broken-folder", ("repo/.base", ""));
    environment.write("repo/.base/more.yaml", old);
    environment.write("repo/more.yaml", new);
    let mut command =
        environment.command(&["audit", "-f", ".", "--base", ".base", "--fail-on=medium"]);
    let run = environment.run_command(command.current_dir(environment.path("repo")), b"");
    assert!(
        run.code == code && run.stdout.contains("not read, as in the base: ./retired"),
        "{run}"
    );
}
