use netenf_analysis::reachability::LinkEndpoint;
use netenf_learn::Workload;
use rstest::rstest;

use super::*;

const AMBIENT: &str = "istio.io/dataplane-mode: ambient";
const SIDECAR: &str = "istio-injection: enabled";

/// `shop` with these labels. `ops` stays outside the mesh.
fn shop(labels: &str) -> String {
    format!("{{kind: Namespace, metadata: {{name: shop, labels: {{{labels}}}}}}}")
}

fn policy(name: &str, spec: &str) -> String {
    object("security.istio.io/v1", "AuthorizationPolicy", name, &format!("spec: {{{spec}}}"))
}

fn authentication(name: &str, spec: &str) -> String {
    object("security.istio.io/v1", "PeerAuthentication", name, &format!("spec: {{{spec}}}"))
}

const API: &str = "selector: {matchLabels: {app: api}}";

#[rstest]
#[case::nothing("", "web api:80 deny, web api:80/UDP allow, web probe:80 allow")]
#[case::everything("rules: [{}]", "probe api:80 allow")]
#[case::audit("action: AUDIT", "web api:80 allow")]
#[case::principal(
    "rules: [{from: [{source: {principals: [cluster.local/ns/shop/sa/web]}}]}]",
    "web api:80 allow, db api:80 deny"
)]
#[case::patterns(
    "rules: [{from: [{source: {principals: ['*/sa/web', 'cluster.*/default']}}]}]",
    "web api:80 allow, db api:80 deny, probe api:80 deny"
)]
#[case::a_star_in_the_middle(
    "rules: [{from: [{source: {principals: ['cluster.local/ns/*/sa/web']}}]}]",
    "web api:80 deny"
)]
#[case::any_identity(
    "rules: [{from: [{source: {principals: ['*']}}]}]",
    "db api:80 allow, probe api:80 deny, 1.1.1.1 api:80 deny"
)]
#[case::account(
    "rules: [{from: [{source: {serviceAccounts: [web]}}]}]",
    "web api:80 allow, db api:80 deny"
)]
#[case::no_namespace_outside_the_mesh(
    "rules: [{from: [{source: {namespaces: [ops, 'sh*']}}]}]",
    "web api:80 allow, probe api:80 deny"
)]
#[case::so_negations_match(
    "action: DENY, rules: [{from: [{source: {notNamespaces: [ops, shop]}}]}]",
    "web api:80 allow, probe api:80 deny"
)]
#[case::addresses(
    "rules: [{from: [{source: {ipBlocks: [10.0.0.4]}}]}]",
    "probe api:80 allow, web api:80 deny"
)]
#[case::all_fields(
    "rules: [{from: [{source: {namespaces: [shop], notPrincipals: ['*/web']}}], to: [{operation: {ports: ['80']}}, {operation: {ports: ['81']}}], when: [{key: destination.port, notValues: ['81']}]}]",
    "db api:80 allow, db api:81 deny, web api:80 deny"
)]
#[case::a_denial_does_not_isolate(
    "action: DENY, rules: [{to: [{operation: {notPorts: ['80']}}]}]",
    "web api:80 allow, web api:81 deny"
)]
#[case::an_unknown_field("rules: [{from: [{source: {friends: [a]}}]}]", "web api:80 unknown")]
fn plain_fields(#[case] spec: &str, #[case] claims: &str, #[values(AMBIENT, SIDECAR)] mode: &str) {
    assert_claims(&[shop(mode), policy("shop/a", spec)], claims);
}

/// The verdicts for `web`: under ztunnel, and under a sidecar on an HTTP port and on a TCP port.
#[rstest]
#[case::allow("rules: [{to: [{operation: {methods: [GET]}}]}]", ["deny", "narrowed", "deny"])]
#[case::allow_drops_the_whole_rule("rules: [{from: [{source: {requestPrincipals: [a]}}, {source: {namespaces: [shop]}}]}]", ["deny", "allow", "deny"])]
#[case::deny_with_ports("action: DENY, rules: [{to: [{operation: {ports: ['8080', '9000'], paths: [/a]}}]}]", ["deny", "narrowed", "deny"])]
#[case::deny_only_http("action: DENY, rules: [{to: [{operation: {paths: [/a]}}]}]", ["allow", "narrowed", "deny"])]
#[case::deny_with_a_source("action: DENY, rules: [{from: [{source: {namespaces: [shop]}}], when: [{key: 'request.headers[a]', values: [b]}]}]", ["allow", "narrowed", "deny"])]
#[case::custom("action: CUSTOM, provider: {name: a}, rules: [{}]", ["allow", "unknown", "unknown"])]
fn http_fields(#[case] spec: &str, #[case] verdicts: [&str; 3]) {
    let [ztunnel, http, tcp] = verdicts;
    assert_claims(&[shop(AMBIENT), policy("shop/a", spec)], &format!("web api:8080 {ztunnel}"));
    assert_claims(
        &[shop(SIDECAR), policy("shop/a", spec)],
        &format!("web api:8080 {http}, web api:9000 {tcp}"),
    );
}

#[rstest]
#[case::deny_before_allow(&[policy("shop/a", "rules: [{}]"), policy("shop/b", "action: DENY, rules: [{}]")], "web api:80 deny")]
#[case::one_allow_is_enough(&[policy("shop/a", ""), policy("shop/b", &format!("{API}, rules: [{{}}]"))], "web api:80 allow, web db:80 deny")]
#[case::root_namespace(&[policy("istio-system/a", API)], "web api:80 deny, web db:80 allow")]
#[case::only_in_the_mesh(&[policy("istio-system/a", "")], "web probe:80 allow")]
#[case::dry_run(&[policy("shop/a", "").replace("metadata: {", "metadata: {annotations: {istio.io/dry-run: 'true'}, ")], "web api:80 allow")]
#[case::the_network_too(&[policy("shop/a", "rules: [{}]"), network_policy("")], "web api:80 deny")]
#[case::no_waypoint(&[policy("shop/a", "targetRefs: [{kind: Service, name: api}]")], "web svc/api:80 allow")]
#[case::strict(&[authentication("shop/a", "mtls: {mode: STRICT}"), policy("shop/a", "rules: [{}]")], "web api:80 allow, probe api:80 deny, node/n1 api:80 allow")]
#[case::the_narrowest_wins(&[authentication("istio-system/a", "mtls: {mode: STRICT}"), authentication("shop/a", "mtls: {mode: PERMISSIVE}"), authentication("shop/b", &format!("{API}, mtls: {{mode: STRICT}}, portLevelMtls: {{81: {{mode: PERMISSIVE}}}}"))], "probe db:80 allow, probe api:80 deny, probe api:81 allow")]
#[case::unset_inherits(&[authentication("istio-system/a", "mtls: {mode: STRICT}"), authentication("shop/a", API)], "probe api:80 deny, web probe:80 allow")]
#[case::the_oldest_wins(&[authentication("shop/a", "mtls: {mode: STRICT}"), authentication("shop/b", "").replace("metadata: {", "metadata: {creationTimestamp: '2020-01-01T00:00:00Z', ")], "probe api:80 allow")]
#[case::a_selector_in_the_root_namespace(&[authentication("istio-system/a", &format!("{API}, mtls: {{mode: STRICT}}"))], "probe api:80 allow")]
#[case::disable_keeps_identities(&[authentication("shop/a", "mtls: {mode: DISABLE}"), policy("shop/a", "rules: [{from: [{source: {namespaces: [shop]}}]}]")], "web api:80 allow")]
fn several_objects(#[case] objects: &[String], #[case] claims: &str) {
    assert_claims(&[&[shop(AMBIENT)], objects].concat(), claims);
}

const FROM_WEB: &str = "rules: [{from: [{source: {serviceAccounts: [web]}}]}]";

#[rstest]
#[case::the_pod_sees_the_waypoint(&[policy("shop/a", FROM_WEB)], "web svc/api:80 deny, web api:8080 allow")]
#[case::the_waypoint_sees_the_client(&[policy("shop/a", &FROM_WEB.replace("web", "proxy")), policy("shop/b", &format!("targetRefs: [{{kind: Service, name: api}}], {FROM_WEB}"))], "web svc/api:80 allow, db svc/api:80 deny, web api:8080 deny")]
#[case::by_its_gateway(&[policy("shop/b", "targetRef: {kind: Gateway, name: proxy}, rules: [{to: [{operation: {methods: [GET]}}]}]")], "web svc/api:80 narrowed, web api:8080 allow, probe svc/api:80 allow")]
#[case::not_for_a_headless_service(&[object("v1", "Service", "shop/db", "spec: {clusterIP: None, selector: {app: db}, ports: [{port: 80}]}"), policy("shop/b", "targetRef: {kind: Gateway, name: proxy}")], "web svc/db:80 allow, web svc/api:80 deny")]
#[case::it_ignores_policies_for_pods(&[object("v1", "Pod", "shop/proxy", "spec: {containers: [{name: istio-proxy}]}").replace("metadata: {", "metadata: {labels: {gateway.istio.io/managed: istio.io-mesh-controller}, "), policy("shop/a", "")], "web pod/proxy:15008 allow, web api:80 deny")]
#[case::by_its_class(&[policy("istio-system/b", "targetRefs: [{kind: GatewayClass, name: istio-waypoint}]")], "web svc/api:80 deny")]
fn waypoints(#[case] objects: &[String], #[case] claims: &str) {
    assert_claims(
        &[&[shop(&format!("{AMBIENT}, istio.io/use-waypoint: proxy"))], objects].concat(),
        claims,
    );
}

#[rstest]
#[case::through_the_waypoint("web", true)]
#[case::denied_by_the_waypoint("db", false)]
fn links_lead_through_waypoints(#[case] client: &str, #[case] is_linked: bool) {
    let index = index(&[
        shop(&format!("{AMBIENT}, istio.io/use-waypoint: proxy")),
        policy("shop/a", &FROM_WEB.replace("web", "proxy")),
        policy("shop/b", &format!("targetRefs: [{{kind: Service, name: api}}], {FROM_WEB}")),
    ]);
    let policies = index.policies_with([]);
    let workloads = context(&index, &policies).workloads_with_endpoints();
    let links = Reachability::new(&policies).links(&index, &workloads, |_| true);
    let pod = |name| LinkEndpoint::Workload(Workload::new("shop", "Pod", name));
    let link =
        links.iter().find(|link| link.source == pod(client) && link.destination == pod("api"));
    let ports: Vec<_> = link.unwrap().allowed.any_pair.ports(Protocol::Tcp).cloned().collect();
    assert_eq!(ports, if is_linked { vec![8080..=8080, 9000..=9000] } else { Vec::new() });
}

#[test]
fn a_pod_shows_that_it_is_in_the_mesh_unless_its_namespace_is_missing() {
    let pod = |metadata: &str| {
        format!(
            "{{kind: Pod, metadata: {{name: a, namespace: new, {metadata}}}, spec: {{containers: []}}}}"
        )
    };
    assert_claims(&[pod(""), policy("new/a", "")], "web new/pod/a:80 unknown");
    assert_claims(
        &[pod("annotations: {ambient.istio.io/redirection: enabled}"), policy("new/a", "")],
        "web new/pod/a:80 deny",
    );
}

#[rstest]
#[case(policy("shop/a", "action: DENY"), "has no rules")]
#[case(policy("shop/a", "rules: [{from: []}]"), "spec.rules[0].from: is empty")]
#[case(policy("shop/a", "rules: [{to: [{operation: {}}]}]"), "is empty")]
#[case(policy("shop/a", "rules: [{to: [{operation: {ports: ['1-9']}}]}]"), "not a port")]
#[case(policy("shop/a", "rules: [{when: [{key: source.ip}]}]"), "neither values nor notValues")]
#[case(
    policy("shop/a", "rules: [{from: [{source: {serviceAccounts: [a], namespaces: [b]}}]}]"),
    "combines"
)]
#[case(authentication("shop/a", "portLevelMtls: {80: {mode: STRICT}}"), "needs a selector")]
fn an_invalid_policy_decides_nothing(#[case] object: String, #[case] reason: &str) {
    assert_refused(&[object], reason);
}

#[test]
fn foreign_principals_do_not_change_the_trust_domain() {
    let principals = "[cluster.local/ns/shop/sa/web, p.org/ns/shop/sa/default, p.org/ns/x/sa/b]";
    let allow =
        policy("shop/a", &format!("rules: [{{from: [{{source: {{principals: {principals}}}}}]}}]"));
    assert_claims(&[shop(AMBIENT), allow], "web api:80 allow, db api:80 deny");
}

#[test]
fn a_pod_that_started_without_a_proxy_has_no_identity() {
    let old = "{apiVersion: v1, kind: Pod, metadata: {name: old, namespace: shop}, \
               status: {phase: Running, startTime: '2026-01-01T00:00:00Z', podIP: 10.244.9.9}}";
    let strict = authentication("shop/a", "mtls: {mode: STRICT}");
    assert_claims(
        &[shop(SIDECAR), old.to_owned(), strict],
        "web api:80 allow, pod/old api:80 deny",
    );
}

#[test]
fn a_named_target_port_keeps_the_protocol_of_its_service() {
    let pod = "{apiVersion: v1, kind: Pod, metadata: {name: kv, namespace: shop, labels: {app: kv}}, \
               spec: {containers: [{name: c, ports: [{name: data, containerPort: 7000}]}]}, \
               status: {phase: Running, podIP: 10.244.9.9}}";
    let spec = "spec: {selector: {app: kv}, ports: [{name: tcp-kv, port: 70, targetPort: data}]}";
    let deny = policy("shop/a", "action: DENY, rules: [{to: [{operation: {paths: [/admin]}}]}]");
    let objects = [shop(SIDECAR), pod.to_owned(), object("v1", "Service", "shop/kv", spec), deny];
    assert_claims(&objects, "web pod/kv:7000 deny, web pod/kv:7001 narrowed");
}

#[rstest]
#[case::configured(AMBIENT, "corp.example", "allow")]
#[case::default_on_ztunnel(AMBIENT, "cluster.local", "deny")]
#[case::default_on_sidecar(SIDECAR, "cluster.local", "allow")]
#[case::alias_on_sidecar(SIDECAR, "old.example", "allow")]
#[case::foreign(SIDECAR, "other.example", "deny")]
fn the_mesh_configuration_has_the_trust_domain(
    #[case] mode: &str,
    #[case] domain: &str,
    #[case] verdict: &str,
) {
    let data = "data: {mesh: '{trustDomain: corp.example, trustDomainAliases: [old.example]}'}";
    let rules =
        format!("rules: [{{from: [{{source: {{principals: [{domain}/ns/shop/sa/web]}}}}]}}]");
    assert_claims(
        &[
            shop(mode),
            object("v1", "ConfigMap", "istio-system/istio", data),
            policy("shop/a", &rules),
        ],
        &format!("web api:80 {verdict}, db api:80 deny"),
    );
}

#[test]
fn policies_apply_to_a_pod_that_calls_its_own_service() {
    assert_claims(
        &[shop(AMBIENT), policy("shop/a", "")],
        "api svc/api:80 deny, api api:8080 allow",
    );
}
