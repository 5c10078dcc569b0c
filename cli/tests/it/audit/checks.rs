//! Each check on the objects of the demo: a mistake that it finds, and similar policies that are right.

use rstest::rstest;

use super::{AUDIT, FLANNEL, audit, findings, policy, with_policy};
use crate::draft::denied_network;
use crate::map::MAILER;

const DNS: &str = "{to: [{namespaceSelector: {}, podSelector: {matchLabels: {k8s-app: kube-dns}}}], ports: [{port: 53, protocol: UDP}, {port: 53}]}";
const HTTP: &str = "{to: [{ipBlock: {cidr: 0.0.0.0/0}}], ports: [{port: 80}]}";
const CLOUD_NODE: &str = "---\n{apiVersion: v1, kind: Node, metadata: {name: a, labels: {topology.kubernetes.io/region: eu-west-1}}}\n";
const MONITORING: &str =
    "namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}";

fn pods(app: &str) -> String {
    format!("podSelector: {{matchLabels: {{app: {app}}}}}")
}

fn from(app: &str, port: u16) -> String {
    format!("{{from: [{{{}}}], ports: [{{port: {port}}}]}}", pods(app))
}

fn to(app: &str, port: u16) -> String {
    from(app, port).replace("from", "to")
}

fn ingress(app: &str, rules: &[&str]) -> String {
    policy(app, &format!("ingress: [{}]", rules.join(", ")))
}

fn egress(app: &str, rules: &[&str]) -> String {
    policy(app, &format!("policyTypes: [Egress], egress: [{}]", rules.join(", ")))
}

fn object(version: &str, kind: &str, spec: &str) -> String {
    format!(
        "---\n{{apiVersion: {version}, kind: {kind}, metadata: {{name: other, namespace: shop}}, spec: {{{spec}}}}}\n"
    )
}

fn cilium(rules: &str) -> String {
    object(
        "cilium.io/v2",
        "CiliumNetworkPolicy",
        &format!("endpointSelector: {{matchLabels: {{app: api}}}}, {rules}"),
    )
}

/// A policy of Cilium for two domain names, with these DNS rules.
fn two_names(lookups: &str) -> String {
    cilium(&format!(
        "egress: [{{toFQDNs: [{{matchName: a.example.com}}, {{matchName: b.example.org}}]}},
          {{toEntities: [cluster], toPorts: [{{ports: [{{port: '53'}}], rules: {{dns: [{lookups}]}}}}]}}]"
    ))
}

const FOR_SERVICE: &str = "targetRefs: [{kind: Service, name: api}], action: DENY, rules: [{to: [{operation: {ports: ['8080']}}]}]";

/// An `AuthorizationPolicy`, and its namespace with a label of Istio.
fn istio(label: &str, spec: &str) -> String {
    object("security.istio.io/v1", "AuthorizationPolicy", spec)
        + &format!(
            "---\n{{apiVersion: v1, kind: Namespace, metadata: {{name: shop, labels: {{istio.io/{label}}}}}}}\n"
        )
}

fn calico(rules: &str) -> String {
    object("projectcalico.org/v3", "NetworkPolicy", &format!("selector: app == 'api', {rules}"))
}

/// A Service whose port has another name than that of the pods.
fn named_service(app: &str) -> String {
    object(
        "v1",
        "Service",
        &format!("selector: {{app: {app}}}, ports: [{{name: front, port: 8080}}]"),
    )
}

fn host_pods() -> String {
    FLANNEL
        .replace("kube-flannel-ds, namespace: kube-flannel", "agent, namespace: shop")
        .replace("flannel", "agent")
}

#[rstest]
#[case::a_right_policy(ingress("api", &[&from("web", 8080)]), &[])]
#[case::no_pod(ingress("apii", &[]), &["medium no-pod apii"])]
#[case::everything_for_no_pod(ingress("apii", &["{}"]), &["medium no-pod apii", "low allows-everything apii spec.ingress[0]"])]
#[case::a_wall_before_its_pods(object("networking.k8s.io/v1", "NetworkPolicy", "podSelector: {}").replace("shop", "new"), &[])]
#[case::empty_peer(ingress("api", &[&from("gone", 8080)]), &["medium empty-peer api spec.ingress[0]"])]
#[case::a_label_that_no_namespace_has(
    ingress("api", &["{from: [{namespaceSelector: {matchLabels: {name: monitoring}}}]}"]),
    &["medium empty-peer api spec.ingress[0]"]
)]
#[case::split_peer(
    ingress("api", &[&format!("{{from: [{{{MONITORING}}}, {{{}}}]}}", pods("prometheus"))]),
    &["high split-peer api spec.ingress[0]"]
)]
#[case::two_peers_that_are_meant(ingress("api", &[&format!("{{from: [{{{MONITORING}}}, {{{}}}]}}", pods("web"))]), &[])]
#[case::service_port_at_the_server(ingress("api", &[&from("web", 80)]), &["high service-port api spec.ingress[0]"])]
#[case::service_port_at_the_client(egress("web", &[DNS, &to("api", 80)]), &["high service-port web spec.egress[1]"])]
#[case::the_name_of_a_service_port(ingress("api", &[&from("web", 1).replace('1', "front")]) + &named_service("api"), &["high service-port api spec.ingress[0]"])]
#[case::the_name_and_the_number(ingress("api", &[&from("web", 1).replace('1', "front}, {port: 8080")]) + &named_service("api"), &[])]
#[case::a_guardrail_beside_a_rule_for_dns(
    egress("web", &["{ports: [{port: 53, protocol: UDP}]}"])
        + "---\n{apiVersion: policy.networking.k8s.io/v1alpha1, kind: AdminNetworkPolicy, metadata: {name: system},
           spec: {priority: 1, subject: {pods: {namespaceSelector: {}, podSelector: {matchLabels: {app: web}}}},
             egress: [{action: Deny, to: [{namespaces: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}]}]}}",
    &["high no-dns system"]
)]
#[case::a_name_that_no_service_has(ingress("api", &[&from("web", 1).replace('1', "sidecar")]) + &named_service("api"), &[])]
#[case::rules_without_their_type(policy("web", &format!("policyTypes: [Ingress], egress: [{DNS}]")), &["high not-enforced web"])]
#[case::a_guardrail_without_dns(
    "{apiVersion: policy.networking.k8s.io/v1alpha1, kind: AdminNetworkPolicy, metadata: {name: inside},
      spec: {priority: 1, subject: {namespaces: {}}, egress: [
        {action: Allow, to: [{namespaces: {matchLabels: {kubernetes.io/metadata.name: shop}}}]}, {action: Deny, to: [{namespaces: {}}]}]}}".to_owned(),
    &["high no-dns inside"]
)]
#[case::both_ports(ingress("api", &[&from("web", 80), &from("web", 8080)]), &[])]
#[case::everything_in(ingress("api", &["{}"]), &["high allows-everything api spec.ingress[0]"])]
#[case::the_internet_in(ingress("api", &["{from: [{ipBlock: {cidr: 0.0.0.0/0, except: [10.0.0.0/8]}}]}"]), &["high allows-everything api spec.ingress[0]"])]
#[case::everything_but_one_port(
    object("projectcalico.org/v3", "NetworkPolicy", "ingress: [{action: Deny, protocol: TCP, destination: {ports: [23]}}, {action: Allow}]"),
    &["high allows-everything other spec.ingress[1]"]
)]
#[case::everyone_but_one_address(
    calico("ingress: [{action: Deny, source: {nets: [192.0.2.1/32]}}, {action: Allow}]"),
    &["high allows-everything other spec.ingress[1]"]
)]
#[case::everyone_in_one_network(
    calico("ingress: [{action: Deny, source: {notNets: [10.0.0.0/8]}}, {action: Allow}]"),
    &["low allows-everything other spec.ingress[1]"]
)]
#[case::everyone_but_one_workload(
    cilium("ingress: [{fromEntities: [all]}], ingressDeny: [{fromEndpoints: [{matchLabels: {app: web}}]}]"),
    &["high allows-everything other spec.ingress[0]"]
)]
#[case::everyone_but_the_world(
    cilium("ingress: [{fromEntities: [all]}], ingressDeny: [{fromEntities: [world]}]"),
    &["low allows-everything other spec.ingress[0]"]
)]
#[case::ipv6_without_the_internet(
    calico("ingress: [{action: Deny, source: {nets: ['2000::/3']}}, {action: Allow, source: {nets: ['::/0']}}]"),
    &["low allows-everything other spec.ingress[1]"]
)]
#[case::everything_out(egress("api", &["{}"]), &["low allows-everything api spec.egress[0]"])]
#[case::everything_beside_a_narrow_rule(egress("api", &[DNS, "{}"]), &["medium allows-everything api spec.egress[1]", "low shadowed api spec.egress[0]"])]
#[case::one_port_for_everyone(ingress("api", &["{ports: [{port: 8080}]}"]), &[])]
#[case::shadowed_by_a_later_rule(
    ingress("api", &[&from("web", 8080), "{from: [{podSelector: {}}], ports: [{port: 8000, endPort: 9000}]}"]),
    &["low shadowed api spec.ingress[0]"]
)]
#[case::the_second_of_two_equal_rules(ingress("api", &[&from("web", 8080), &from("web", 8080)]), &["low shadowed api spec.ingress[1]"])]
#[case::shadowed_by_a_guardrail(
    ingress("api", &[&from("web", 8080)])
        + "---\n{apiVersion: policy.networking.k8s.io/v1alpha1, kind: AdminNetworkPolicy, metadata: {name: all},
           spec: {priority: 1, subject: {namespaces: {}}, ingress: [{action: Deny, from: [{namespaces: {}}]}]}}",
    &["medium shadowed api spec.ingress[0]"]
)]
#[case::no_dns(egress("web", &[&to("api", 8080)]), &["high no-dns web"])]
#[case::dns_over_tcp_only(egress("web", &[&DNS.replace("UDP", "TCP")]), &["high no-dns web"])]
#[case::dns_by_the_address_of_its_service(
    cilium("egress: [{toCIDR: [10.96.0.10/32], toPorts: [{ports: [{port: '53'}]}]}]"),
    &["high no-dns other"]
)]
#[case::dns_by_all_addresses_on_cilium(
    cilium("egress: [{toCIDR: [0.0.0.0/0], toPorts: [{ports: [{port: '53'}]}]}]"),
    &["high no-dns other"]
)]
#[case::dns_by_a_link_local_address(cilium("egress: [{toCIDR: [169.254.20.10/32], toPorts: [{ports: [{port: '53'}]}]}]"), &[])]
#[case::dns_by_a_server_of_the_pod(
    cilium("egress: [{toCIDR: [10.0.0.0/8], toPorts: [{ports: [{port: '53'}]}]}]").replace("app: api", "app: mailer")
        + "---\n" + &MAILER.replace("{containers", "{dnsPolicy: None, dnsConfig: {nameservers: [10.0.0.2]}, containers"),
    &["high denied-connection other"]
)]
#[case::names_that_no_dns_rule_allows(two_names("{matchPattern: '*.local'}"), &["high not-enforced other"])]
#[case::one_name_that_no_dns_rule_allows(two_names("{matchName: a.example.com}"), &["high not-enforced other"])]
#[case::a_dns_rule_for_each_name(two_names("{matchName: a.example.com}, {matchPattern: '*.example.org'}"), &[])]
#[case::http_fields_for_ztunnel(
    istio("dataplane-mode: ambient", "selector: {matchLabels: {app: api}}, rules: [{to: [{operation: {methods: [GET]}}]}]"),
    &["high not-enforced other spec.rules[0]"]
)]
#[case::a_denied_path_for_ztunnel(
    istio("dataplane-mode: ambient", "action: DENY, rules: [{to: [{operation: {paths: [/admin]}}]}]"),
    &["high not-enforced other spec.rules[0]"]
)]
#[case::http_fields_for_a_sidecar(istio("rev: default", "selector: {matchLabels: {app: api}}, rules: [{to: [{operation: {methods: [GET]}}]}]"), &[])]
#[case::a_service_without_a_waypoint(istio("dataplane-mode: ambient", FOR_SERVICE), &["high not-enforced other"])]
#[case::a_service_with_a_waypoint(istio("use-waypoint: waypoint", FOR_SERVICE), &[])]
#[case::a_kind_that_cilium_lacks(
    cilium("ingress: [{fromEndpoints: [{matchLabels: {app: web}}]}]")
        + "---\n{apiVersion: policy.networking.k8s.io/v1alpha1, kind: AdminNetworkPolicy, metadata: {name: admin}, spec: {priority: 1, subject: {namespaces: {}}, ingress: [{action: Deny, from: [{namespaces: {}}]}]}}",
    &["high not-enforced admin"]
)]
#[case::dns_by_another_policy(
    egress("web", &[&to("api", 8080)]) + &object("networking.k8s.io/v1", "NetworkPolicy", &format!("podSelector: {{}}, policyTypes: [Egress], egress: [{DNS}]")),
    &[]
)]
#[case::a_cache_on_the_node(egress("web", &["{to: [{ipBlock: {cidr: 169.254.20.10/32}}], ports: [{port: 53, protocol: UDP}]}"]), &[])]
#[case::a_guardrail_against_the_cache(
    egress("web", &["{to: [{ipBlock: {cidr: 169.254.20.10/32}}, {podSelector: {}}], ports: [{port: 53, protocol: UDP}]}"])
        + "---\n" + &denied_network("169.254.0.0/16"),
    &["high no-dns network"]
)]
#[case::no_egress_at_all(egress("web", &[]), &[])]
#[case::one_sided(egress("web", &[DNS, &to("db", 5432)]) + &ingress("db", &[&from("api", 5432)]), &["medium one-sided web spec.egress[1]"])]
#[case::both_sides(egress("web", &[DNS, &to("db", 5432)]) + &ingress("db", &[&from("web", 5432)]), &[])]
#[case::metadata_in_a_cloud(egress("web", &[DNS, HTTP]) + CLOUD_NODE, &["medium metadata web spec.egress[1]"])]
#[case::metadata_elsewhere(egress("web", &[DNS, HTTP]), &["low metadata web spec.egress[1]"])]
#[case::metadata_after_another_denial(
    calico("egress: [{action: Deny, destination: {nets: [192.0.2.0/24]}}, {action: Allow}]") + CLOUD_NODE,
    &["medium metadata other spec.egress[1]", "low allows-everything other spec.egress[1]"]
)]
#[case::metadata_excepted(egress("web", &[DNS, "{to: [{ipBlock: {cidr: 0.0.0.0/0, except: [169.254.0.0/16]}}]}"]), &[])]
#[case::no_enforcer(ingress("api", &[]) + FLANNEL, &["high not-enforced api"])]
#[case::host_network(ingress("agent", &[]) + &host_pods(), &["high not-enforced agent"])]
#[case::cilium_everything(cilium("ingress: [{fromEntities: [all]}]"), &["high allows-everything other spec.ingress[0]"])]
#[case::cilium_denies_first(
    cilium("ingress: [{fromEndpoints: [{matchLabels: {app: web}}]}], ingressDeny: [{fromEndpoints: [{}]}]"),
    &["medium shadowed other spec.ingress[0]"]
)]
#[case::cilium_refuses(cilium("ingress: [{fromEntities: [world], fromCIDR: [10.0.0.0/8]}]"), &["high not-enforced other"])]
#[case::calico_empty_peer(calico("ingress: [{action: Allow, source: {selector: app == 'gone'}}]"), &["medium empty-peer other spec.ingress[0]"])]
#[case::calico_after_a_denial(
    calico("ingress: [{action: Deny}, {action: Allow, source: {selector: app == 'web'}}]"),
    &["medium shadowed other spec.ingress[1]"]
)]
#[case::calico_on_another_plugin(
    calico("ingress: []") + &FLANNEL.replace("kube-flannel-ds", "cilium").replace("flannel", "cilium"),
    &["high not-enforced other"]
)]
#[case::istio_outside_the_mesh(object("security.istio.io/v1", "AuthorizationPolicy", ""), &["high not-enforced other"])]
fn finds_mistakes_and_nothing_else(#[case] objects: String, #[case] expected: &[&str]) {
    let report = audit(&with_policy(&objects), AUDIT);
    assert_eq!(findings(&report), expected, "{report:#}");
}

#[rstest]
#[case::no_workloads("", "gone", &[])]
#[case::manifests("-f manifests", "gone", &["low no-pod gone"])]
#[case::an_operator("-f manifests -f role.yaml", "gone", &[])]
#[case::a_typing_error_beside_an_operator("-f manifests -f role.yaml", "apii", &["low no-pod apii"])]
fn a_selector_is_judged_only_if_its_pods_would_be_known(
    #[case] files: &str,
    #[case] app: &str,
    #[case] expected: &[&str],
) {
    let environment = with_policy(&ingress(
        app,
        &[&format!("{{from: [{{{MONITORING}, {}}}]}}", pods("prometheus"))],
    ));
    environment.write(
        "role.yaml",
        "{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: operator},
          rules: [{apiGroups: [''], resources: [pods], verbs: [create]}]}",
    );
    let report = audit(&environment, &format!("audit -f policy.yaml {files} -n shop"));
    assert_eq!(findings(&report), expected, "{report:#}");
    assert!(report["notes"].to_string().contains("without a match"), "{report:#}");
}

/// The fixes of the findings about the sources of an Istio rule, on a cluster and on manifests.
#[rstest]
#[case::right("principals: [cluster.local/ns/shop/sa/mail-sender]", ["", ""])]
#[case::patterns("principals: ['*', 'cluster.local/ns/shop/*', '*/sa/web', 'cluster.local/ns/shop/sa/m*']", ["", ""])]
#[case::another_mesh("principals: [cluster.local/ns/shop/sa/mail-sender, partner.example/ns/a/sa/b, partner.example/payments]", ["", ""])]
#[case::excluded("notPrincipals: [cluster.local/ns/shop/sa/gone], notNamespaces: [gone]", ["", ""])]
#[case::scheme("principals: ['spiffe://cluster.local/ns/shop/sa/mail-sender']", ["without spiffe://"; 2])]
#[case::only_a_name("principals: [mail-sender]", ["TRUST-DOMAIN/ns"; 2])]
#[case::inner_wildcard("principals: ['cluster.local/ns/*/sa/mail-sender']", ["at the start or at the end"; 2])]
#[case::two_wildcards("principals: ['*/ns/shop/sa/*']", ["use one wildcard"; 2])]
#[case::another_version("serviceAccounts: [mail-sender2]", ["mail-sender?", ""])]
#[case::two_other_letters("serviceAccounts: [mail-reader]", ["in another cluster", ""])]
#[case::the_workload("principals: [cluster.local/ns/shop/sa/mailer]", ["runs as mail-sender"; 2])]
#[case::mistyped_account("serviceAccounts: [mail-sendr]", ["did you mean the service account mail-sender?"; 2])]
#[case::unknown_account("principals: [cluster.local/ns/shop/sa/gateway-istio]", ["in another cluster", ""])]
#[case::mistyped_namespace("namespaces: [shop, monitorng]", ["did you mean the namespace monitoring?", ""])]
#[case::namespace_of_a_principal("principals: [cluster.local/ns/gone/sa/web]", ["in another cluster", ""])]
fn the_sources_of_istio_must_match_a_pod(#[case] source: &str, #[case] fixes: [&str; 2]) {
    let rules = format!("rules: [{{from: [{{source: {{{source}}}}}]}}]");
    let mailer = MAILER.replace("{containers", "{serviceAccountName: mail-sender, containers");
    let environment = with_policy(
        &(mailer + "\n" + &object("security.istio.io/v1", "AuthorizationPolicy", &rules)),
    );
    for (line, fix) in [AUDIT, "audit -f policy.yaml"].into_iter().zip(fixes) {
        let report = audit(&environment, line);
        let found = report["findings"].as_array().unwrap().iter();
        let found: Vec<_> = found.filter(|finding| finding["check"] == "empty-peer").collect();
        assert_eq!(found.len(), usize::from(!fix.is_empty()), "{line}: {report:#}");
        assert!(found.iter().all(|found| found["fix"].to_string().contains(fix)), "{report:#}");
    }
}

#[rstest]
#[case::dns_in_the_wrong_namespace(
    egress("web", &[&DNS.replace("namespaceSelector: {}, ", "")]),
    "high  no-dns  NetworkPolicy shop/web"
)]
#[case::a_label_that_the_namespace_lacks(
    ingress("api", &["{from: [{namespaceSelector: {matchLabels: {name: other}}}]}"]) + "---\n{apiVersion: v1, kind: Namespace, metadata: {name: other}}",
    "there are no pods in namespaces name=other"
)]
#[case::a_selector_that_is_not_judged(egress("web", &[DNS]), "missing from the objects: pods k8s-app=kube-dns")]
#[case::a_pod_without_its_owner(
    "{apiVersion: v1, kind: Pod, metadata: {name: a-b-c, namespace: shop, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: a-b, uid: a, controller: true}]}}".to_owned(),
    "the objects lack the ReplicaSet of some pods"
)]
#[case::the_name_without_a_dns_rule(
    two_names("{matchName: a.example.com}"),
    "toFQDNs[1] needs a rule with rules.dns for b.example.org:"
)]
#[case::the_enforcer_of_the_policies(
    cilium("ingress: [{fromEntities: [host]}]"),
    "--enforcer cilium"
)]
#[case::given_twice(ingress("api", &["{}"]) + &ingress("api", &[]), "shop/api is given more than once")]
#[case::an_unknown_check(
    ingress("api", &[]).replace("shop}", "shop, annotations: {networkenforcer.kubewarden.io/accept-nodns: x}}"),
    "accepts nodns, and no check has that name"
)]
fn manifests_are_enough_for_these_remarks(#[case] objects: String, #[case] expected: &str) {
    let text = with_policy(&objects).run_ok("audit -f manifests -f policy.yaml -n shop");
    assert!(text.contains(expected), "{text}");
}
