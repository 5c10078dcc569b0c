//! The objects for each enforcer and delivery tool.

use netenf_derive::backend::delivery::{self, Tool};
use netenf_derive::{Language, Options, Plugin};
use rstest::rstest;
use serde_json::{Value, json};

use crate::manifest::*;

fn with_intents(from: &str, to: &str) -> String {
    let annotations = format!(
        "annotations: {{networkenforcer.kubewarden.io/intent-from: '{from}', networkenforcer.kubewarden.io/intent-to: '{to}'}}"
    );
    with_metadata(&deployment("web", ""), &annotations)
}

fn cilium(manifests: &str) -> Vec<Value> {
    let options = Options { enforcer: Plugin::named("cilium"), ..Options::default() };
    with(manifests, "", &options, |it| objects(it, it.enforcer.language))
        .into_iter()
        .map(|it| it["spec"].clone())
        .collect()
}

#[test]
fn cilium_gets_entities_names_and_the_dns_proxy() {
    let tcp = |port: &str| json!({"port": port, "protocol": "TCP"});
    let on =
        |ports: &[&str]| json!([{"ports": ports.iter().map(|port| tcp(port)).collect::<Vec<_>>()}]);
    let web = json!({"matchLabels": {"app": "web"}});
    assert_eq!(
        cilium(&with_intents(
            "world:80 apiserver:9443",
            "apiserver pay.example.com:443 *.example.org:443 192.0.2.0/24"
        )),
        [
            json!({"endpointSelector": web, "ingress": [
                {"fromEntities": ["all"], "toPorts": on(&["9443"])},
                {"fromEntities": ["world"], "toPorts": on(&["80"])},
            ]}),
            json!({"endpointSelector": web, "egress": [
                {
                    "toEndpoints": [{"matchLabels": {"k8s-app": "kube-dns", "k8s:io.kubernetes.pod.namespace": "kube-system"}}],
                    "toPorts": [{"ports": [tcp("53"), {"port": "53", "protocol": "UDP"}], "rules": {"dns": [{"matchPattern": "*"}]}}],
                },
                {"toCIDR": ["192.0.2.0/24"]},
                {"toEntities": ["kube-apiserver"], "toPorts": on(&["443", "6443"])},
                {"toFQDNs": [{"matchPattern": "*.example.org"}], "toPorts": on(&["443"])},
                {"toFQDNs": [{"matchName": "pay.example.com"}], "toPorts": on(&["443"])},
            ]}),
            json!({"endpointSelector": {}, "ingress": [{}], "egress": [{}]}),
        ]
    );
}

#[test]
fn cilium_needs_no_dns_proxy_without_names() {
    let specs = cilium(&deployment("web", ""));
    assert_eq!(
        (&specs[0]["ingress"], &specs[1]["egress"][0]["toPorts"][0]["rules"]),
        (&json!([{}]), &Value::Null)
    );
}

#[test]
fn a_rule_has_at_most_forty_ports() {
    let peers: String = (1..=41).map(|port| format!("192.0.2.1:{port} ")).collect();
    let rules = cilium(&with_intents(&peers, "")).remove(0)["ingress"].take();
    let lengths = rules
        .as_array()
        .unwrap()
        .iter()
        .map(|rule| rule["toPorts"][0]["ports"].as_array().unwrap().len());
    assert_eq!(lengths.collect::<Vec<_>>(), [40, 1]);
}

#[rstest]
#[case("weave", "world:80-90", true)]
#[case("calico", "world:80-90", false)]
#[case("cilium", "world:80/SCTP", true)]
#[case("antrea", "world:80/SCTP", false)]
fn what_the_enforcer_lacks_is_reported(
    #[case] enforcer: &str,
    #[case] peer: &str,
    #[case] expected: bool,
) {
    let options = Options { enforcer: Plugin::named(enforcer), ..Options::default() };
    assert_eq!(
        with(&with_intents("", peer), "", &options, summary).ends_with("!unsupported"),
        expected
    );
}

#[test]
fn a_policy_lists_what_it_has_no_rule_for() {
    let objects = with(&with_intents("", "pay.example.com:443"), "", &CALICO, |it| {
        objects(it, Language::NetworkPolicy)
    });
    let expected = json!({"networkenforcer.kubewarden.io/uncovered": "shop/deployment/web -> pay.example.com 443/TCP (External)"});
    assert_eq!(objects[1]["metadata"]["annotations"], expected);
}

#[rstest]
#[case(Tool::Helm, "helm.sh/hook", "pre-install,pre-upgrade,pre-rollback", Value::Null)]
#[case(Tool::ArgoCd, "argocd.argoproj.io/hook", "PreSync", json!("-1000"))]
fn each_policy_has_a_copy_while_the_hooks_run(
    #[case] tool: Tool,
    #[case] key: &str,
    #[case] hook: &str,
    #[case] wave: Value,
) {
    let job = with_metadata(
        &workload("Job", "migrate", "args: ['db:5432']", ""),
        "annotations: {helm.sh/hook: pre-upgrade}",
    );
    let objects = with(&(job + &web("X", "db:80") + &DB), "", &CALICO, |it| {
        let mut objects = objects(it, Language::NetworkPolicy);
        delivery::annotate(it, &mut objects, tool);
        objects
    });
    let hooks: Vec<&Value> =
        objects.iter().filter(|it| it["metadata"]["annotations"][key] == hook).collect();
    let originals = objects
        .iter()
        .filter(|object| !hooks.contains(object) && object["metadata"]["name"] != "default-deny");
    let specs: Vec<_> = originals.map(|object| &object["spec"]).collect();
    assert_eq!(hooks.iter().map(|hook| &hook["spec"]).collect::<Vec<_>>(), specs);
    assert_eq!(hooks.len(), 6);
    let deletion = &hooks[0]["metadata"]["annotations"][format!("{key}-delete-policy")];
    assert_eq!(
        deletion.as_str().unwrap().to_lowercase().replace('-', ""),
        "beforehookcreation,hooksucceeded,hookfailed"
    );
    assert_eq!(objects[0]["metadata"]["annotations"]["argocd.argoproj.io/sync-wave"], wave);
}

#[rstest]
#[case::same("world:80", "world:80", false)]
#[case::first_rule("", "world:80", false)]
#[case::more("world:80", "world:80 world:81 all-pods:80", false)]
#[case::other_port("world:80", "world:81", true)]
#[case::fewer_ports("world", "world:80", true)]
fn a_replacement_may_only_add_rules(
    #[case] old: &str,
    #[case] new: &str,
    #[case] expected: bool,
    #[values(Language::NetworkPolicy, Language::Cilium)] language: Language,
) {
    let [old, new] = [old, new].map(|from| {
        with(&with_intents(from, ""), "", &CALICO, |it| objects(it, language)).remove(0)
    });
    assert_eq!(netenf_proposals::backend::removes_rules(&old["spec"], &new["spec"]), expected);
}
