use netenf_api::WorkloadNetworkPolicyProposal;
use netenf_objects::Index;
use netenf_objects::enforcer::Enforcer;
use netenf_objects::object::parse_objects;
use rstest::rstest;
use serde_json::json;

use super::*;
use crate::preflight::RecordedTime;

/// `CoreDNS` as some distributions install it: its pods listen on port 5353 behind the Service.
const DNS: &str = "
{kind: Service, metadata: {name: kube-dns, namespace: kube-system}, spec: {clusterIP: 10.96.0.10, selector: {k8s-app: kube-dns},
  ports: [{port: 53, protocol: UDP, targetPort: 5353}, {port: 53, protocol: TCP, targetPort: 5353}]}}
---
{kind: Deployment, metadata: {name: coredns, namespace: kube-system}, spec: {selector: {matchLabels: {k8s-app: kube-dns}},
  template: {metadata: {labels: {k8s-app: kube-dns, app: coredns}}, spec: {containers: [{name: dns, ports: [{name: dns, protocol: UDP, containerPort: 5353}]}]}}}}
---
{kind: Deployment, metadata: {name: metrics, namespace: kube-system}, spec: {selector: {matchLabels: {app: metrics}},
  template: {metadata: {labels: {app: metrics}}, spec: {containers: []}}}}
";

/// A rule to pods of a namespace on one UDP port.
fn to(namespace: &str, labels: &str, port: &str) -> String {
    format!(
        "{{to: [{{namespaceSelector: {{matchLabels: {{kubernetes.io/metadata.name: {namespace}}}}}, podSelector: {{matchLabels: {{{labels}}}}}}}], \
         ports: [{{port: {port}, protocol: UDP}}]}}"
    )
}

#[rstest]
#[case::the_servers(to("kube-system", "k8s-app: kube-dns", "5353"), true)]
#[case::by_another_label(to("kube-system", "app: coredns", "5353"), true)]
#[case::by_the_name_of_the_port(to("kube-system", "k8s-app: kube-dns", "dns"), true)]
#[case::everything("{}".to_owned(), true)]
#[case::the_port_everywhere("{ports: [{port: 5353, protocol: UDP}]}".to_owned(), true)]
#[case::the_port_of_the_service(to("kube-system", "k8s-app: kube-dns", "53"), false)]
#[case::that_port_everywhere("{ports: [{port: 53, protocol: UDP}]}".to_owned(), false)]
#[case::other_pods_there(to("kube-system", "app: metrics", "5353"), false)]
#[case::a_server_elsewhere(to("shop", "k8s-app: kube-dns", "5353"), false)]
#[case::the_address_of_the_service("{to: [{ipBlock: {cidr: 10.96.0.10/32}}], ports: [{port: 53, protocol: UDP}]}".to_owned(), false)]
fn a_rule_must_reach_the_clusters_dns(#[case] rule: String, #[case] is_allowed: bool) {
    let found = check_rule(DNS, &rule);
    assert_eq!(found.result == CheckResult::Pass, is_allowed, "{found:?}");
    let hint = "allow UDP and TCP port 5353 to the DNS pods in the namespace kube-system, or accept with --accept dns";
    assert_eq!(found.hint.map(|hint| hint.to_string()).as_deref(), (!is_allowed).then_some(hint));
}

#[rstest]
#[case::only_the_pods("169.254.20.10,10.96.0.10", None, false)]
#[case::the_service("169.254.20.10,10.96.0.10", Some("10.96.0.10"), true)]
#[case::the_unused_address("169.254.20.10,10.96.0.10", Some("169.254.20.10"), false)]
#[case::kubespray("169.254.25.10", Some("169.254.25.10"), true)]
#[case::the_usual_address("169.254.25.10", Some("169.254.20.10"), false)]
fn a_rule_must_reach_the_cache_on_the_nodes(
    #[case] listed: &str,
    #[case] allowed: Option<&str>,
    #[case] passes: bool,
) {
    let pod = json!({"hostNetwork": true, "containers": [{"name": "cache", "args": ["-localip", listed]}]});
    let labels = json!({"app": "cache"});
    let set = json!({
        "kind": "DaemonSet", "metadata": {"name": "cache", "namespace": "kube-system"},
        "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}},
    });
    let rule = match allowed {
        Some(address) => format!("{{to: [{{ipBlock: {{cidr: {address}/32}}}}]}}"),
        None => to("kube-system", "k8s-app: kube-dns", "5353"),
    };
    let found = check_rule(&format!("{DNS}---\n{set}"), &rule);
    assert_eq!(found.result == CheckResult::Pass, passes, "{found:?}");
    let hint = found.hint.unwrap_or_default().to_string();
    assert_eq!(listed.split(',').all(|address| hint.contains(address)), !passes);
}

#[rstest]
#[case::its_address("169.254.10.10", "169.254.10.10/32", true)]
#[case::the_service("169.254.10.10", "10.96.0.10/32", false)]
#[case::one_of_two_pools("169.254.10.10 169.254.10.11", "169.254.10.10/32", false)]
#[case::both_pools("169.254.10.10 169.254.10.11", "169.254.10.10/31", true)]
fn a_rule_must_reach_each_resolver_that_nodes_report(
    #[case] reported: &str,
    #[case] allowed: &str,
    #[case] passes: bool,
) {
    let found =
        check_with_resolvers(DNS, reported, &format!("{{to: [{{ipBlock: {{cidr: {allowed}}}}}]}}"));
    assert_eq!(found.result == CheckResult::Pass, passes, "{found:?}");
}

fn check_rule(objects: &str, rule: &str) -> Check {
    check_with_resolvers(objects, "", rule)
}

fn check_with_resolvers(objects: &str, resolvers: &str, rule: &str) -> Check {
    let (objects, diagnostics) = parse_objects("test", objects);
    assert_eq!(diagnostics, []);
    let rule: serde_json::Value = serde_saphyr::from_str(rule).unwrap();
    // The evidence is from a time when the servers used port 53.
    let object: WorkloadNetworkPolicyProposal = serde_json::from_value(json!({
        "metadata": {"name": "deployment-web-egress", "namespace": "shop"},
        "spec": {"backend": "kubernetes", "direction": "Egress", "kubernetes": {
            "podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"], "egress": [rule],
        }},
        "status": {"rules": [{"peer": {"kind": "Dns", "namespace": "kube-system"}, "port": 53, "protocol": "UDP", "provenance": "infrastructure"}]},
    }))
    .unwrap();
    let mut index = Index::of(objects);
    index.set_node_resolvers(
        resolvers.split_whitespace().map(|address| address.parse().unwrap()).collect(),
    );
    check(&PreflightInput {
        kept_blocked: &netenf_proposals::connection::KeptBlocked::default(),
        object: &object.into(),
        recorded: &RecordedTime::default(),
        denied: None,
        is_recorded: true,
        index: &index,
        dns: index.dns().as_ref(),
        egress: None,
        has_files: true,
        is_live: false,
        enforcer: Enforcer::Unknown,
        reach: None,
    })
    .unwrap()
}
