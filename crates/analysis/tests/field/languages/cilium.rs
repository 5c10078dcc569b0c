use rstest::rstest;

use super::*;

/// A policy of `shop` for the pods of an app.
pub(super) fn policy(app: &str, rest: &str) -> String {
    let spec = format!("spec: {{endpointSelector: {{matchLabels: {{app: {app}}}}}, {rest}}}");
    object("cilium.io/v2", "CiliumNetworkPolicy", &format!("shop/{app}"), &spec)
}

fn cluster_wide(rest: &str) -> String {
    object(
        "cilium.io/v2",
        "CiliumClusterwideNetworkPolicy",
        "all",
        &format!("spec: {{endpointSelector: {{}}, {rest}}}"),
    )
}

fn settings(data: &str) -> String {
    object("v1", "ConfigMap", "kube-system/cilium-config", &format!("data: {{{data}}}"))
}

pub(super) const DNS: &str =
    "{toEntities: [all], toPorts: [{ports: [{port: '53'}], rules: {dns: [{matchPattern: '*'}]}}]}";

#[rstest]
#[case::no_rules_for_the_direction("ingress: [], egress: [{}]", "web api:80 allow, api db:80 deny")]
#[case::an_empty_rule_allows_nothing("ingress: [{}]", "web api:80 deny, node/n1 api:80 allow")]
#[case::a_denial_isolates("ingressDeny: [{}]", "web api:80 deny")]
#[case::all_pods_of_the_namespace(
    "ingress: [{fromEndpoints: [{}]}]",
    "web api:80 allow, probe api:80 deny, 1.1.1.1 api:80 deny, node/n2 api:80 deny"
)]
#[case::an_empty_list(
    "ingress: [{fromEndpoints: [], toPorts: [{ports: [{port: '80'}]}]}]",
    "web api:80 deny"
)]
#[case::ports_alone(
    "ingress: [{toPorts: [{ports: [{port: '80'}]}]}]",
    "1.1.1.1 api:80 allow, web api:80/UDP allow, web api:81 deny"
)]
#[case::ports_of_the_backend(
    "ingress: [{toPorts: [{ports: [{port: http}, {port: '90', endPort: 99, protocol: TCP}]}]}]",
    "web svc/api:80 allow, web api:80 deny, web api:95 allow, web api:95/UDP deny"
)]
#[case::port_zero(
    "ingress: [{toPorts: [{ports: [{port: '0', protocol: UDP}]}]}]",
    "web api:7/UDP allow, web api:7 deny"
)]
#[case::icmp("ingress: [{icmps: [{fields: [{type: 8}]}]}]", "web api:8 deny")]
#[case::a_denial_wins(
    "ingress: [{fromEntities: [all]}], ingressDeny: [{fromEndpoints: [{matchLabels: {app: web}}]}]",
    "web api:80 deny, db api:80 allow, probe api:80 allow"
)]
#[case::without_default_deny(
    "enableDefaultDeny: {ingress: false, egress: true}, ingressDeny: [{toPorts: [{ports: [{port: '80'}]}]}]",
    "web api:80 deny, web api:81 allow, api db:80 allow"
)]
#[case::a_denial_beats_the_own_node(
    "ingressDeny: [{fromEntities: [host], toPorts: [{ports: [{port: '80'}]}]}]",
    "node/n1 api:80 deny, node/n1 api:81 allow, node/n2 api:81 deny"
)]
#[case::any_namespace(
    "ingress: [{fromEndpoints: [{matchExpressions: [{key: 'k8s:io.kubernetes.pod.namespace', operator: Exists}]}]}]",
    "probe api:80 allow, 1.1.1.1 api:80 deny"
)]
#[case::namespace_labels(
    "ingress: [{fromEndpoints: [{matchLabels: {io.cilium.k8s.namespace.labels.team: ops}}]}]",
    "probe api:80 allow, web api:80 deny"
)]
#[case::an_account_stays_in_the_namespace(
    "ingress: [{fromEndpoints: [{matchLabels: {io.cilium.k8s.policy.serviceaccount: web}}]}]",
    "web api:80 allow, probe api:80 deny, db api:80 deny"
)]
#[case::a_label_outside_the_identity(
    "ingress: [{fromEndpoints: [{matchLabels: {pod-template-hash: abc}}]}]",
    "web api:80 deny"
)]
#[case::a_reserved_label(
    "ingress: [{fromEndpoints: [{matchLabels: {'reserved:remote-node': ''}}]}]",
    "node/n2 api:80 allow, web api:80 deny"
)]
#[case::the_cluster_is_not_known(
    "ingress: [{fromEndpoints: [{matchLabels: {io.cilium.k8s.policy.cluster: east}}]}]",
    "web api:80 unknown, probe api:80 deny"
)]
#[case::host("egress: [{toEntities: [host]}]", "api node/n1:80 allow, api node/n2:80 deny")]
#[case::remote_node(
    "egress: [{toEntities: [remote-node]}]",
    "api node/n1:80 deny, api node/n2:80 allow"
)]
#[case::api_server(
    "egress: [{toEntities: [kube-apiserver]}]",
    "api apiserver:6443 allow, api node/n3:6443 deny, api 1.1.1.1:443 deny"
)]
#[case::cluster(
    "egress: [{toEntities: [cluster]}]",
    "api probe:80 allow, api node/n3:80 allow, api 1.1.1.1:80 deny"
)]
#[case::world(
    "egress: [{toEntities: [world, none]}]",
    "api probe:80 deny, api node/n3:80 deny, api 1.1.1.1:80 allow"
)]
#[case::cidrs_match_the_world(
    "egress: [{toCIDRSet: [{cidr: 0.0.0.0/0, except: [1.1.1.0/24]}]}]",
    "api db:80 deny, api node/n2:80 deny, api 1.1.1.1:80 deny, api 8.8.8.8:80 allow"
)]
#[case::denied_cidrs_too(
    "egress: [{toEntities: [all]}], egressDeny: [{toCIDR: [0.0.0.0/0]}]",
    "api db:80 allow, api node/n2:80 allow, api 8.8.8.8:80 deny"
)]
#[case::groups_of_a_cloud(
    "egress: [{toGroups: [{aws: {region: a}}]}]",
    "api 8.8.8.8:80 unknown, api db:80 deny"
)]
#[case::http(
    "ingress: [{toPorts: [{ports: [{port: '80', protocol: TCP}], rules: {http: [{method: GET}]}}]}, {fromEndpoints: [{matchLabels: {app: db}}]}]",
    "web api:80 narrowed, db api:80 allow, web api:81 deny"
)]
#[case::http_without_default_deny(
    "enableDefaultDeny: {ingress: false}, ingress: [{toPorts: [{ports: [{port: '80', protocol: TCP}], rules: {http: [{method: GET}]}}]}]",
    "web api:80 narrowed, web api:81 allow"
)]
#[case::an_exception_denies_nothing(
    "egress: [{toCIDRSet: [{cidr: 1.0.0.0/8, except: [1.1.1.0/24]}]}, {toCIDR: [1.1.1.1/32]}]",
    "api 1.1.1.1:80 allow, api 1.1.1.2:80 deny"
)]
#[case::a_denied_service_is_not_resolved(
    "egress: [{toEntities: [all]}], egressDeny: [{toServices: [{k8sService: {serviceName: api}}], toPorts: [{ports: [{port: '80'}]}]}]",
    "api db:80 deny, api db:81 allow"
)]
#[case::an_unknown_field(
    "ingress: [{fromFriends: [a], toPorts: [{ports: [{port: '80'}]}]}, {fromEndpoints: [{matchLabels: {app: db}}]}]",
    "web api:80 unknown, web api:81 deny, db api:80 allow"
)]
#[case::nodes_need_a_setting(
    "ingress: [{fromNodes: [{matchLabels: {pool: edge}}]}]",
    "node/n3 api:80 unknown, web api:80 unknown"
)]
fn one_policy(#[case] spec: &str, #[case] claims: &str) {
    assert_claims(&[policy("api", spec)], claims);
}

#[rstest]
#[case::on_all_ports(
    "{toServices: [{k8sService: {serviceName: api}}]}",
    "web api:1 allow, web db:1 deny"
)]
#[case::by_labels(
    "{toServices: [{k8sServiceSelector: {selector: {matchLabels: {exposed: 'yes'}}}}]}",
    "web api:1 allow, web db:1 deny"
)]
#[case::not_the_api_server(
    "{toServices: [{k8sService: {serviceName: kubernetes, namespace: default}}]}",
    "web apiserver:6443 deny"
)]
#[case::none_matches(
    "{toServices: [{k8sService: {serviceName: gone}}], toPorts: [{ports: [{port: '80'}]}]}",
    "web db:80 allow, web db:81 deny"
)]
#[case::of_a_namespace_that_is_not_given(
    "{toServices: [{k8sService: {serviceName: a, namespace: far}}], toPorts: [{ports: [{port: '80'}]}]}",
    "web db:80 unknown, web db:81 deny"
)]
fn services(#[case] rule: &str, #[case] claims: &str) {
    assert_claims(&[policy("web", &format!("egress: [{rule}]"))], claims);
}

#[rstest]
#[case::name("matchName: A.io.", "web a.io:443 allow, web b.a.io:443 deny")]
#[case::one_label(
    "matchPattern: '*.a.io'",
    "web b.a.io:443 allow, web c.b.a.io:443 deny, web a.io:443 deny"
)]
#[case::several_labels(
    "matchPattern: '**.a.io'",
    "web b.a.io:443 allow, web c.b.a.io:443 allow, web a.io:443 deny"
)]
#[case::inside_a_label(
    "matchPattern: 's3**x*.a.io'",
    "web s3x.a.io:443 allow, web s3-ax-1.a.io:443 allow, web s3.x.a.io:443 deny"
)]
#[case::every_name(
    "matchPattern: '*'",
    "web c.b.a.io:443 allow, web 1.1.1.1:443 deny, web db:443 deny"
)]
fn names(#[case] name: &str, #[case] claims: &str) {
    assert_claims(&[policy("web", &format!("egress: [{DNS}, {{toFQDNs: [{{{name}}}]}}]"))], claims);
}

#[test]
fn names_need_a_dns_rule_of_any_policy_of_the_pod() {
    let names = policy(
        "web",
        "egress: [{toFQDNs: [{matchPattern: '*.io'}]}, {toPorts: [{ports: [{port: '53'}]}]}]",
    );
    let dns = format!("egress: [{DNS}]");
    assert_claims(std::slice::from_ref(&names), "web a.io:443 deny");
    assert_claims(&[names.clone(), policy("db", &dns)], "web a.io:443 deny");
    assert_claims(&[names.clone(), cluster_wide(&dns)], "web a.io:443 allow");
    assert_claims(
        &[names, cluster_wide(&dns.replace("'*'", "a.io"))],
        "web a.io:443 allow, web b.io:443 deny",
    );
}

#[rstest]
#[case::all_namespaces(&[cluster_wide("ingress: [{fromEndpoints: [{}]}]")], "probe api:80 allow, 1.1.1.1 probe:80 deny")]
#[case::denies_what_kubernetes_allows(&[network_policy("{}"), policy("api", "ingressDeny: [{fromEndpoints: [{}]}]")], "web api:80 deny, probe api:80 allow")]
#[case::another_policy_isolates(&[network_policy(""), policy("api", "enableDefaultDeny: {ingress: false}, ingress: [{fromEndpoints: [{}]}]")], "web api:80 allow, probe api:80 deny")]
#[case::labels_of_network_policies(&[daemon_set("cilium"), network_policy("{from: [{podSelector: {matchLabels: {pod-template-hash: abc}}}]}")], "web api:80 deny")]
#[case::admin_accepts_first(&[cluster_policy("Admin", "Accept"), policy("api", "ingressDeny: [{fromEntities: [all]}]")], "web api:80 allow")]
#[case::baseline_before_isolation(&[cluster_policy("Baseline", "Accept"), policy("api", "ingress: [{}]")], "web api:80 allow, 1.1.1.1 api:80 deny")]
#[case::cluster_policies_are_off(&[daemon_set("cilium"), settings(""), cluster_policy("Admin", "Deny")], "web api:80 allow")]
#[case::always(&[daemon_set("cilium"), settings("enable-policy: always")], "web api:80 deny")]
#[case::never(&[settings("enable-policy: never"), network_policy(""), policy("api", "ingress: [{}]")], "web api:80 allow")]
#[case::own_node_by_policy(&[settings("allow-localhost: policy"), policy("api", "ingress: [{}]")], "node/n1 api:80 deny")]
#[case::cidrs_for_nodes(&[settings("policy-cidr-match-mode: nodes"), policy("api", "egress: [{toCIDR: [192.168.0.0/24, 10.0.0.0/8]}]")], "api node/n2:80 allow, api db:80 deny")]
#[case::own_filter(&[settings("labels: 'k8s:!app'"), policy("api", "ingress: [{}]")], "web api:80 allow")]
#[case::nodes(&[settings("enable-node-selector-labels: 'true'"), policy("api", "ingress: [{fromNodes: [{matchLabels: {pool: edge}}]}]")], "node/n3 api:80 allow, node/n2 api:80 deny")]
#[case::a_group(&[object("cilium.io/v2", "CiliumCIDRGroup", "office", "spec: {externalCIDRs: [1.1.1.0/24]}"), policy("api", "ingress: [{fromCIDRSet: [{cidrGroupRef: office}]}]")], "1.1.1.1 api:80 allow, 8.8.8.8 api:80 deny")]
#[case::a_missing_group(&[policy("api", "ingress: [{fromCIDRSet: [{cidrGroupRef: office}]}]")], "1.1.1.1 api:80 unknown, web api:80 deny")]
#[case::spec_and_specs(&[object("cilium.io/v2", "CiliumNetworkPolicy", "shop/both", "spec: {endpointSelector: {matchLabels: {app: api}}, ingress: [{}]}, specs: [{endpointSelector: {matchLabels: {app: db}}, ingress: [{}]}]")], "web api:80 deny, web db:80 deny, db web:80 allow")]
#[case::another_cluster(&[settings("cluster-name: west"), policy("api", "ingress: [{fromEndpoints: [{matchLabels: {io.cilium.k8s.policy.cluster: east}}, {matchLabels: {io.cilium.k8s.policy.cluster: west, app: db}}]}]")], "web api:80 deny, db api:80 allow")]
#[case::cidrs_for_pods(&[settings("policy-cidr-match-mode: pods"), policy("api", "egress: [{toCIDR: [192.168.0.0/24, 10.0.0.0/8]}]")], "api node/n2:80 deny, api db:80 allow")]
#[case::a_group_by_labels(&[object("cilium.io/v2", "CiliumCIDRGroup", "office", "spec: {externalCIDRs: [1.1.1.0/24]}").replace("metadata: {", "metadata: {labels: {a: b}, "), policy("api", "ingress: [{fromCIDRSet: [{cidrGroupSelector: {matchLabels: {a: b}}}]}]")], "1.1.1.1 api:80 allow, 8.8.8.8 api:80 deny")]
#[case::one_invalid_item(&[object("cilium.io/v2", "CiliumNetworkPolicy", "shop/both", "specs: [{endpointSelector: {}, ingress: [{}]}, {endpointSelector: {}}]")], "web api:80 allow")]
#[case::found_invalid(&[policy("api", "ingress: [{}]").replace("spec: {", "status: {conditions: [{type: Valid, status: 'False', message: no}]}, spec: {")], "web api:80 allow")]
#[case::another_plugin(&[daemon_set("calico-node"), policy("api", "ingress: [{}]")], "web api:80 allow")]
fn several_objects(#[case] objects: &[String], #[case] claims: &str) {
    assert_claims(objects, claims);
}

#[rstest]
#[case::on(
    Some("enable-host-firewall: 'true'"),
    "pool: edge",
    "web node/n3:22 allow, web node/n3:80 deny, node/n1 node/n3:22 deny, web node/n2:80 allow, node/n3 web:80 allow, web api:80 allow"
)]
#[case::off(Some(""), "pool: edge", "web node/n3:80 allow")]
#[case::not_known(
    None,
    "pool: edge",
    "web node/n3:22 allow, web node/n3:80 unknown, web node/n2:80 allow"
)]
#[case::a_label_outside_the_identity(
    Some("enable-host-firewall: 'true'"),
    "kubernetes.io/hostname: n3",
    "web node/n3:80 unknown"
)]
fn the_firewall_of_nodes(#[case] data: Option<&str>, #[case] labels: &str, #[case] claims: &str) {
    let rules = "ingress: [{fromEndpoints: [{}], toPorts: [{ports: [{port: '22'}]}]}]";
    let selector = format!("nodeSelector: {{matchLabels: {{{labels}}}}}");
    let mut objects = vec![cluster_wide(rules).replace("endpointSelector: {}", &selector)];
    objects.extend(data.map(settings));
    assert_claims(&objects, claims);
}

#[rstest]
#[case("ingress: []", "has no rule")]
#[case("nodeSelector: {}, ingress: [{}]", "has both")]
#[case(
    "ingress: [{}], egress: [{toEndpoints: [{}], toFQDNs: [{matchName: a.io}]}]",
    "spec.egress[0]: combines toEndpoints and toFQDNs"
)]
#[case("ingress: [{icmps: [{}], toPorts: [{}]}]", "combines icmps and toPorts")]
#[case(&format!("ingress: [{{toPorts: [{{ports: [{}]}}]}}]", "{port: '1'},".repeat(41)), "more than 40")]
#[case("ingress: [{fromCIDRSet: [{cidr: 1.0.0.0/8, except: [2.0.0.0/24]}]}]", "not a part")]
#[case(&format!("ingress: [{}]", DNS.replace("toEntities", "fromEntities")), "only for egress")]
#[case(&format!("egress: [{}]", DNS.replace("{port: '53'}", "")), "without ports")]
#[case(&format!("egress: [{}]", DNS.replace("'53'", "'53', endPort: 54")), "is a range")]
#[case(
    "ingress: [{toPorts: [{ports: [{port: '80'}], rules: {http: [{}]}}]}]",
    "another protocol than TCP"
)]
#[case("ingress: [{fromNodes: [{}]}]", "enable-node-selector-labels")]
#[case("ingress: [{fromRequires: [{}]}]", "was removed")]
#[case("ingress: [{fromEntities: [moon]}]", "not an entity")]
#[case(&format!("egress: [{{toFQDNs: [{{matchPattern: '{}'}}]}}]", "*a".repeat(100_000)), "longer than 255")]
fn an_invalid_policy_decides_nothing(#[case] spec: &str, #[case] reason: &str) {
    assert_refused(&[settings(""), policy("api", spec)], reason);
}
