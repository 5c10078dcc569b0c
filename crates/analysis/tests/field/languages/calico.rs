use rstest::rstest;

use super::*;

const V3: &str = "projectcalico.org/v3";

/// A policy of `shop` for `api`.
pub(super) fn policy(name: &str, rest: &str) -> String {
    object(
        V3,
        "NetworkPolicy",
        &format!("shop/{name}"),
        &format!("spec: {{selector: app == 'api', {rest}}}"),
    )
}

fn global(name: &str, spec: &str) -> String {
    object(V3, "GlobalNetworkPolicy", name, &format!("spec: {{{spec}}}"))
}

/// A policy with one rule for the ingress from everyone.
fn acting(name: &str, place: &str, action: &str) -> String {
    policy(name, &format!("{place}, ingress: [{{action: {action}}}]"))
}

fn tier(name: &str, spec: &str) -> String {
    object(V3, "Tier", name, &format!("spec: {{{spec}}}"))
}

fn network_set(kind: &str, name: &str, net: &str) -> String {
    object(V3, kind, name, &format!("spec: {{nets: [{net}]}}"))
        .replace("metadata: {", "metadata: {labels: {role: partner}, ")
}

const FROM_WEB: &str = "{from: [{podSelector: {matchLabels: {app: web}}}]}";

#[rstest]
#[case::deny_before_kubernetes(&[network_policy(FROM_WEB), acting("a", "order: 999.5", "Deny")], "web api:80 deny")]
#[case::deny_after_kubernetes(&[network_policy(FROM_WEB), acting("a", "order: 1001", "Deny")], "web api:80 allow, db api:80 deny")]
#[case::same_order_earlier_name(&[network_policy(FROM_WEB), acting("a", "order: 1000", "Deny")], "web api:80 deny")]
#[case::same_order_later_name(&[network_policy(FROM_WEB), acting("z", "order: 1000", "Deny")], "web api:80 allow")]
#[case::allow_opens_an_isolated_pod(&[network_policy(""), acting("a", "order: 2000", "Allow")], "web api:80 allow")]
#[case::pass_skips_kubernetes(&[network_policy(""), acting("a", "order: 1", "Pass")], "web api:80 allow")]
#[case::no_order_is_last(&[acting("a", "tier: default", "Deny"), acting("b", "order: 9e9", "Allow")], "web api:80 allow")]
#[case::kinds_interleave(&[global("g", "order: 2, ingress: [{action: Allow}]"), acting("a", "order: 1", "Deny")], "web api:80 deny, web db:80 allow")]
#[case::log_continues(&[policy("a", "ingress: [{action: Log}, {action: Allow, protocol: TCP}]")], "web api:80 allow, web api:80/UDP deny")]
#[case::a_tier_denies_at_its_end(&[tier("t", "order: 5"), policy("a", "tier: t, types: [Ingress]"), network_policy("{}")], "web api:80 deny, web db:80 allow")]
#[case::or_passes(&[tier("t", "order: 5, defaultAction: Pass"), policy("a", "tier: t, types: [Ingress]"), network_policy(FROM_WEB)], "web api:80 allow, db api:80 deny")]
#[case::pass_goes_to_the_next_tier(&[tier("t", "order: 5"), acting("a", "tier: t", "Pass"), acting("b", "tier: t", "Allow"), network_policy(FROM_WEB)], "web api:80 allow, db api:80 deny")]
#[case::a_tier_without_order_is_last(&[tier("t", ""), acting("a", "tier: t", "Deny"), network_policy(FROM_WEB)], "web api:80 allow")]
#[case::tiers_of_one_order_by_name(&[tier("b", "order: 5"), tier("a", "order: 5"), acting("x", "tier: b", "Deny"), acting("y", "tier: a", "Allow")], "web api:80 allow")]
#[case::before_admin(&[tier("t", "order: 999"), acting("a", "tier: t", "Allow"), cluster_policy("Admin", "Deny")], "web api:80 allow")]
#[case::after_admin(&[tier("t", "order: 1001"), acting("a", "tier: t", "Allow"), cluster_policy("Admin", "Deny")], "web api:80 deny")]
#[case::baseline_after_a_pass(&[acting("a", "order: 1", "Pass"), cluster_policy("Baseline", "Deny")], "web api:80 deny")]
#[case::a_missing_tier(&[acting("a", "tier: t", "Deny")], "web api:80 unknown, web db:80 allow")]
#[case::all_isolates_everything(&[global("g", "selector: all()")], "web probe:80 deny, web 1.1.1.1:80 allow, node/n1 api:80 allow")]
#[case::types_follow_the_rules(&[policy("a", "egress: [{action: Deny}]")], "web api:80 allow, api db:80 deny")]
#[case::not_where_it_is_stored(&[policy("a", "egress: [{action: Deny}]").replace(V3, "crd.projectcalico.org/v1")], "web api:80 deny")]
#[case::counted_once_as_it_is_stored(&[policy("default.a", "egress: [{action: Deny}]").replace(V3, "crd.projectcalico.org/v1"), policy("a", "egress: [{action: Deny}]")], "web api:80 deny")]
#[case::only_for_hosts(&[global("g", "preDNAT: true, applyOnForward: true, ingress: [{action: Deny}]")], "web api:80 allow")]
#[case::subjects_by_namespace(&[global("g", "namespaceSelector: team == 'ops'")], "web probe:80 deny, web api:80 allow")]
#[case::accounts_are_missing(&[global("g", "serviceAccountSelector: has(strict)")], "web api:80 unknown")]
#[case::accounts(&[global("g", "serviceAccountSelector: has(strict)"), "{apiVersion: v1, kind: ServiceAccount, metadata: {name: api, namespace: shop, labels: {strict: a}}}".into()], "web api:80 deny")]
#[case::a_host_endpoint(&[object(V3, "HostEndpoint", "n2", "spec: {node: n2}").replace("metadata: {", "metadata: {labels: {host: a}, "), global("g", "selector: has(host), ingress: [{action: Allow}]")], "web node/n2:22 unknown, web node/n3:22 allow, node/n2 web:80 allow")]
#[case::a_set_matches_pods(&[network_set("NetworkSet", "shop/set", "10.0.0.4/32"), policy("a", "ingress: [{action: Allow, source: {selector: has(role)}}]")], "probe api:80 allow, web api:80 deny")]
#[case::a_service_as_the_source(&[global("g", "ingress: [{action: Allow, source: {services: {name: api, namespace: shop}}}]")], "api db:1 allow, web db:8080 deny")]
#[case::names_and_labels_of_accounts(&[policy("a", "ingress: [{action: Allow, source: {serviceAccounts: {names: [web, default], selector: has(strict)}}}]"), "{apiVersion: v1, kind: ServiceAccount, metadata: {name: web, namespace: shop, labels: {strict: a}}}".into(), "{apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: shop}}".into()], "web api:80 allow, db api:80 deny")]
#[case::no_names_in_cluster_policies(&[daemon_set("calico-node"), object("policy.networking.k8s.io/v1alpha2", "ClusterNetworkPolicy", "a", "spec: {tier: Admin, priority: 1, subject: {namespaces: {}}, egress: [{action: Accept, to: [{domainNames: [a.io]}, {networks: [1.1.1.0/24]}]}, {action: Deny, to: [{networks: [0.0.0.0/0]}]}]}")], "web 1.1.1.1:80 deny")]
#[case::another_plugin(&[daemon_set("cilium"), acting("a", "order: 1", "Deny")], "web api:80 allow")]
fn order(#[case] objects: &[String], #[case] claims: &str) {
    assert_claims(objects, claims);
}

#[rstest]
#[case("app == 'web'", "allow")]
#[case("app==\"db\"", "deny")]
#[case("role != 'a' && role not in {'a'}", "allow")]
#[case(
    "role == '' || role in {''} || role contains '' || role starts with '' || has(role)",
    "deny"
)]
#[case(
    "app in {'a', 'web'} && app contains 'e' && app starts with 'w' && app ends with 'b'",
    "allow"
)]
#[case("has(app) || has(role) && has(none)", "allow")]
#[case("(has(app) || has(role)) && has(none)", "deny")]
#[case("!has(app) || !!has(role)", "deny")]
#[case("!(app == 'db' && all())", "allow")]
#[case(
    "projectcalico.org/namespace == 'shop' && projectcalico.org/serviceaccount == 'web' && projectcalico.org/orchestrator == 'k8s'",
    "allow"
)]
#[case(
    "pcns.team == 'shop' && pcns.projectcalico.org/name == 'shop' && pcsa.projectcalico.org/name == 'web'",
    "allow"
)]
#[case(&format!("{}has(app){}", "(".repeat(100_000), ")".repeat(100_000)), "unknown")]
#[case(&format!("{}has(app)", "!".repeat(100_001)), "deny")]
#[case(&format!("{}has(app)", "has(a) || ".repeat(5_000)), "allow")]
fn selectors(#[case] selector: &str, #[case] verdict: &str) {
    let rule = format!("ingress: [{{action: Allow, source: {{selector: {selector:?}}}}}]");
    assert_claims(&[policy("a", &rule)], &format!("web api:80 {verdict}"));
}

#[rstest]
#[case::no_selector("source: {}", "1.1.1.1 api:80 allow")]
#[case::in_the_namespace(
    "source: {selector: all()}",
    "web api:80 allow, probe api:80 deny, 1.1.1.1 api:80 deny, 2.2.2.2 api:80 allow, 3.3.3.3 api:80 deny"
)]
#[case::not_selector_too(
    "source: {notSelector: app == 'db'}",
    "web api:80 allow, db api:80 deny, probe api:80 deny"
)]
#[case::accounts_too(
    "source: {serviceAccounts: {names: [web]}}",
    "web api:80 allow, db api:80 deny, probe api:80 deny"
)]
#[case::all_namespaces(
    "source: {namespaceSelector: all()}",
    "probe api:80 allow, 2.2.2.2 api:80 allow, 3.3.3.3 api:80 deny"
)]
#[case::sets_have_labels_of_namespaces(
    "source: {namespaceSelector: team == 'shop', selector: has(role)}",
    "2.2.2.2 api:80 allow, web api:80 deny"
)]
#[case::global_sets(
    "source: {namespaceSelector: global()}",
    "3.3.3.3 api:80 allow, 2.2.2.2 api:80 deny, web api:80 deny"
)]
#[case::nets_match_pods(
    "source: {nets: [10.0.0.0/24], notNets: [10.0.0.1/32]}",
    "probe api:80 allow, web api:80 deny"
)]
#[case::all_fields(
    "source: {nets: [10.0.0.0/31], selector: has(app)}",
    "web api:80 allow, db api:80 deny"
)]
#[case::the_own_end("destination: {selector: app == 'db'}", "web api:80 deny")]
#[case::ports(
    "protocol: 6, destination: {ports: [80, '90:99'], notPorts: [95]}",
    "web api:80 allow, web api:94 allow, web api:95 deny, web api:80/UDP deny"
)]
#[case::named_port("destination: {ports: [http]}", "web api:8080 allow, web api:80 deny")]
#[case::not_protocol("notProtocol: TCP", "web api:80 deny, web api:80/UDP allow")]
#[case::icmp("protocol: ICMP, icmp: {type: 8}", "web api:80 deny")]
#[case::family("ipVersion: 6", "web api:80 deny")]
#[case::port_of_the_client(
    "protocol: TCP, source: {ports: [80]}",
    "web api:80 unknown, web api:80/UDP deny"
)]
#[case::http("http: {methods: [GET]}", "web api:80 narrowed")]
#[case::an_unknown_field(
    "source: {friends: [a]}, protocol: UDP",
    "web api:80/UDP unknown, web api:80 deny"
)]
fn ingress_rules(#[case] rule: &str, #[case] claims: &str) {
    let sets = [
        network_set("NetworkSet", "shop/set", "2.2.2.0/24"),
        network_set("GlobalNetworkSet", "set", "3.3.3.0/24"),
    ];
    assert_claims(
        &[&sets[..], &[policy("a", &format!("ingress: [{{action: Allow, {rule}}}]"))]].concat(),
        claims,
    );
}

#[rstest]
#[case::not_confined("selector: app == 'web'", "db probe:80 allow, db api:80 deny")]
#[case::not_selector("notSelector: has(app)", "db 1.1.1.1:80 allow, db api:80 deny")]
#[case::negation("selector: '!has(app)'", "db 1.1.1.1:80 deny")]
#[case::service(
    "services: {name: api, namespace: shop}",
    "db svc/api:80 allow, db api:81 deny, db web:8080 deny"
)]
#[case::api_server(
    "services: {name: kubernetes, namespace: default}",
    "db apiserver:6443 allow, db node/n2:22 deny"
)]
#[case::domains("domains: [a.io]", "db 1.1.1.1:80 unknown, db api:80 deny")]
fn destinations_of_a_global_policy(#[case] destination: &str, #[case] claims: &str) {
    assert_claims(
        &[global("g", &format!("egress: [{{action: Allow, destination: {{{destination}}}}}]"))],
        claims,
    );
}

#[test]
fn staged_policies_decide_only_if_they_are_assumed_to() {
    let staged =
        |rest: &str| policy("a", rest).replace("kind: NetworkPolicy", "kind: StagedNetworkPolicy");
    let native = network_policy("")
        .replace("networking.k8s.io/v1, kind: ", "projectcalico.org/v3, kind: StagedKubernetes");
    for (objects, now, then) in [
        (vec![staged("types: [Ingress]")], "allow", "deny"),
        (vec![native], "allow", "deny"),
        (
            vec![acting("a", "order: 1", "Deny"), staged("ingress: [{action: Allow}]")],
            "deny",
            "allow",
        ),
        (vec![acting("a", "order: 1", "Deny"), staged("stagedAction: Delete")], "deny", "allow"),
    ] {
        assert_claims(&objects, &format!("web api:80 {now}"));
        assert_claims_in(PolicyScope::AssumeProtect, &objects, &format!("web api:80 {then}"));
    }
}

#[rstest]
#[case("action: Permit", "not an action")]
#[case("action: Deny, http: {}", "only for the action Allow")]
#[case("action: Allow, destination: {ports: [80]}", "needs the protocol")]
#[case(
    "action: Allow, source: {selector: app = 'a'}",
    "spec.ingress[0].source.selector: is not a selector (expected an operator at character 5)"
)]
#[case("action: Allow, source: {selector: global()}", "only for the namespaceSelector")]
#[case("action: Allow, source: {nets: [10.0.0.0/8, 'fd00::/8']}", "either IPv4 or IPv6")]
#[case("action: Allow, source: {services: {name: api}, selector: all()}", "cannot be combined")]
#[case("action: Allow, icmp: {type: 8}", "needs the protocol ICMP")]
fn an_invalid_policy_decides_nothing(#[case] rule: &str, #[case] reason: &str) {
    assert_refused(&[policy("a", &format!("ingress: [{{{rule}}}]"))], reason);
}

#[rstest]
#[case::twins("crd.projectcalico.org/v1", "web api:80 allow")]
#[case::two_policies("projectcalico.org/v3", "web api:80 deny")]
fn only_the_stored_copy_of_a_policy_replaces_another(#[case] version: &str, #[case] claim: &str) {
    let global = |version, name, order, action| {
        let spec =
            format!("spec: {{order: {order}, types: [Ingress], ingress: [{{action: {action}}}]}}");
        object(version, "GlobalNetworkPolicy", name, &spec)
    };
    let objects = [
        global("projectcalico.org/v3", "g", 10, "Deny"),
        global(version, "default.g", 20, "Allow"),
    ];
    assert_claims(&objects, claim);
}

#[test]
fn an_unknown_field_of_service_accounts_leaves_the_other_rules() {
    let spec = "spec: {types: [Ingress], ingress: [{action: Deny, protocol: UDP}, \
                {action: Allow, source: {serviceAccounts: {later: [a]}}}]}";
    let policy = object("projectcalico.org/v3", "GlobalNetworkPolicy", "g", spec);
    assert_claims(&[policy], "web api:80/UDP deny, web api:80 unknown");
}

#[rstest::rstest]
#[case::pass("order: 10, ingress: [{action: Pass}]", true)]
#[case::allow("order: 2000, ingress: [{action: Allow}]", true)]
#[case::one_port(
    "order: 10, ingress: [{action: Allow, protocol: TCP, destination: {ports: [80]}}]",
    false
)]
#[case::some_clients("order: 10, ingress: [{action: Pass, source: {selector: has(admin)}}]", false)]
#[case::after_a_denial("order: 10, ingress: [{action: Deny}, {action: Pass}]", false)]
fn a_policy_that_opens_a_protected_pod_is_found(#[case] spec: &str, #[case] is_found: bool) {
    let objects = format!(
        "{{apiVersion: projectcalico.org/v3, kind: GlobalNetworkPolicy, metadata: {{name: other}}, spec: {{{spec}}}}}\n---\n\
         {{apiVersion: v1, kind: Pod, metadata: {{name: db, namespace: shop, labels: {{app: db}}}}, spec: {{containers: []}}}}\n---\n\
         {{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {{name: db, namespace: shop}}, spec: {{podSelector: {{matchLabels: {{app: db}}}}}}}}"
    );
    let index = netenf_objects::Index::of(netenf_objects::object::parse_objects("", &objects).0);
    let found = netenf_analysis::connection::bypass::find(&index, index.policies().next().unwrap());
    assert_eq!(found.map(|object| object.name), is_found.then(|| "other".into()));
}
