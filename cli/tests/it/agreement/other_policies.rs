//! Each denial is reported with its cause, which may be a policy of others.

use rstest::rstest;
use serde_json::{Value, json};

use super::networks::{case, on_cilium};
use super::{Case, answer, items};
use crate::environment::Environment;

const PREFLIGHT: &str = "promote api -n shop --protect --accept monitor --dry-run --dir monitored";

const CILIUM_DENIAL: &str = "{apiVersion: cilium.io/v2, kind: CiliumNetworkPolicy, metadata: {name: closed, namespace: shop}, \
    spec: {endpointSelector: {matchLabels: {app: api}}, ingressDeny: [{fromEndpoints: [{}]}]}}";

const ADMIN_DENIAL: &str = "{apiVersion: policy.networking.k8s.io/v1alpha1, kind: AdminNetworkPolicy, metadata: {name: closed}, \
    spec: {priority: 1, subject: {pods: {namespaceSelector: {}, podSelector: {matchLabels: {app: api}}}}, ingress: [{action: Deny, from: [{namespaces: {}}]}]}}";

impl Case {
    fn protect_and_record_drop(&self) {
        let flows = self.environment.read("flows.jsonl");
        let mut line: Value = flows
            .lines()
            .find(|line| line.contains(r#""destination_port":8080"#))
            .unwrap()
            .parse()
            .unwrap();
        line["flow"]["verdict"] = "DROPPED".into();
        line["flow"]["drop_reason_desc"] = "POLICY_DENIED".into();
        line["flow"]["traffic_direction"] = "INGRESS".into();
        self.environment.write("flows.jsonl", line.to_string());
        self.replace("monitored/shop/api.policy.yaml", "monitor", "protect");
    }

    fn preflight_check(&self, name: &str) -> Option<Value> {
        items(&self.json(PREFLIGHT)["items"][0]["preflight"])
            .find(|check| check["item"] == name)
            .cloned()
    }
}

#[rstest]
#[case::cilium("cilium", CILIUM_DENIAL)]
#[case::admin("calico-node", ADMIN_DENIAL)]
fn a_drop_that_a_deny_rule_explains_is_listed_once(#[case] plugin: &str, #[case] policy: &str) {
    let case = case("control-allowed", |objects| objects.replace("calico-node", plugin), "{}");
    case.add_object(policy);
    case.add_monitored_policy();
    let blocked = case.preflight_check("blocked").unwrap();
    assert_eq!(blocked["result"], "fail");
    assert!(blocked["hint"].to_string().contains("check -n shop --dir monitored"), "{blocked}");
    assert_eq!(case.preflight_check("declared"), None);

    case.protect_and_record_drop();
    let run = case
        .environment
        .run("violations -A --input-file flows.jsonl --dir monitored --cluster-state objects.yaml");
    let rows: Vec<_> = run.stdout.lines().skip(1).collect();
    assert!(matches!(rows[..], [row] if row.ends_with("denied-by-policy")), "{run}");
}

#[rstest]
#[case::closed("", true)]
#[case::open("{ports: [{port: 53, protocol: UDP}, {port: 53}]}", false)]
fn the_preflight_names_a_policy_that_closes_the_dns_pods(#[case] rule: &str, #[case] warns: bool) {
    let case = case("control-allowed", |objects| objects, "{}");
    case.replace("policy.yaml", "[Ingress], ingress", "[Egress], egress");
    case.add_object(&format!("{{kind: NetworkPolicy, metadata: {{name: dns, namespace: kube-system}}, spec: {{podSelector: {{}}, ingress: [{rule}]}}}}"));
    case.add_monitored_policy();
    let check = case.preflight_check("blocked");
    assert_eq!(
        check.map(|check| check.to_string().contains("NetworkPolicy kube-system/dns")),
        warns.then_some(true)
    );
}

#[rstest]
#[case("8080", true, "works")]
#[case("8080", false, "works")]
#[case("22", true, "fails")]
#[case("22", false, "unknown")]
fn the_firewall_of_a_node_decides_in_all_commands(
    #[case] port: &str,
    #[case] has_settings: bool,
    #[case] right: &str,
) {
    let case = on_cilium("v1.20.0", "enable-host-firewall: 'true'");
    if !has_settings {
        case.replace("objects.yaml", "cilium-config", "other");
    }
    case.replace(
        "objects.yaml",
        "serviceAccountName: web",
        "hostNetwork: true, dnsPolicy: ClusterFirstWithHostNet",
    );
    case.replace("objects.yaml", "10.244.1.10", "10.0.0.1");
    case.replace("policy.yaml", "ingress: []", "ingress: [{}]");
    case.add_object(&json!({
        "apiVersion": "cilium.io/v2", "kind": "CiliumClusterwideNetworkPolicy", "metadata": {"name": "nodes"},
        "spec": {"nodeSelector": {}, "egress": [{"toEntities": ["all"], "toPorts": [{"ports": [{"port": port}, {"port": "53"}]}]}]},
    }).to_string());
    case.add_monitored_policy();
    assert_eq!([case.check(), case.map(""), case.explain().unwrap()], [right; 3]);
    let explained = &case.json("explain shop/sts/web")["items"][0]["egress"];
    assert!(explained["rules"].to_string().contains("nodes"), "{explained}");
    assert_eq!(explained["default"] == "deny", has_settings);
    if has_settings {
        assert_eq!(case.preflight("api"), right);
    }
    assert_eq!(case.preflight_check("declared"), None);
    assert_eq!(case.run("diff --draft policy.yaml").0, 0);
    assert_eq!(case.run("diff --delete ccnp/nodes").0, 1);

    case.replace("objects.yaml", "http://api.shop.svc.cluster.local", "");
    case.environment.write(
        "flows.csv",
        "time,client,server,port,protocol\n2026-09-01T08:00:00Z,10.0.0.1,10.244.2.10,8080,TCP\n",
    );
    let map = case.json("map --input-file flows.csv --output-file -");
    let has = |state| items(&map["edges"]).any(|edge| edge["state"] == state);
    assert_eq!(answer(has("would-deny"), has("unknown")), right, "{map}");
}

#[rstest]
#[case::may_allow("Allow?", "unknown")]
#[case::may_deny("Deny? Allow", "unknown")]
#[case::may_pass("Pass? Deny", "unknown")]
#[case::allowed_on_both_ways("Pass? Allow", "works")]
#[case::allowed_anyway("Allow? Allow", "works")]
#[case::denied_anyway("Deny?", "fails")]
#[case::denied_before("Deny Allow?", "fails")]
fn explain_lists_what_is_unknown(#[case] actions: &str, #[case] right: &str) {
    let case = case("control-allowed", |objects| objects, "");
    let rules: Vec<_> = actions
        .split(' ')
        .map(|action| match action.strip_suffix('?') {
            Some(action) => {
                json!({"action": action, "protocol": "TCP", "source": {"ports": [40_000]}})
            }
            None => json!({"action": action}),
        })
        .collect();
    case.environment.write("policy.yaml", json!({
        "apiVersion": "projectcalico.org/v3", "kind": "NetworkPolicy", "metadata": {"name": "api", "namespace": "shop"},
        "spec": {"selector": "app == 'api'", "ingress": rules},
    }).to_string());
    assert_eq!([case.check(), case.map(""), case.explain().unwrap()], [right; 3]);
    assert_eq!(case.json("explain -A -f policy.yaml")["unknown"] != json!([]), right == "unknown");
    case.environment.write("old/policy.yaml", case.environment.read("policy.yaml"));
    case.environment
        .write("new/namespace.yaml", "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}");
    let run = case
        .environment
        .run("diff --connectivity -A --base old --dir new --cluster-state objects.yaml");
    assert_eq!(run.stderr.contains("unknown verdict differ"), right == "unknown", "{run}");
    for workload in ["-A", "shop/sts/web"] {
        let run = case
            .environment
            .run(&format!("explain {workload} -f policy.yaml --cluster-state objects.yaml"));
        assert_eq!(run.stdout.contains("(unknown;"), right == "unknown", "{run}");
    }
}

#[rstest]
#[case::closed_dns_pods("dns-ingress", "db.acme.com", true)]
#[case::unlisted_name("cilium-dns-rule", "db.acme.org", true)]
#[case::listed_name("cilium-dns-rule", "db.acme.com", false)]
fn a_draft_checks_the_lookup_of_a_host_without_a_port(
    #[case] name: &str,
    #[case] host: &str,
    #[case] warns: bool,
) {
    let environment = Environment::with_testdata(&format!("agreement/{name}"));
    let policy = environment.read("policy.yaml").replace("example", "acme");
    environment
        .write("policy.yaml", policy.replace("  egress:\n", "  egress:\n  - toEntities: [all]\n"));
    let case = Case { environment, fields: json!({}) };
    case.replace("objects.yaml", "http://api.shop.svc.cluster.local", host);
    case.replace("objects.yaml", "API_URL", "API_HOST");
    let run = case.environment.run("diff --draft policy.yaml --cluster-state objects.yaml");
    assert_eq!(run.to_string().contains("allow the DNS lookup of its host"), warns, "{run}");
}

#[test]
fn explain_names_the_policies_of_a_waypoint() {
    let case = case("waypoint-hop", |objects| objects, "");
    case.add_object("{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {name: closed, namespace: shop}, \
         spec: {targetRefs: [{kind: Service, group: '', name: api}], action: DENY, rules: [{}]}}");
    let names_it = |workload| {
        case.json(&format!("explain shop/sts/{workload}")).to_string().contains("closed")
    };
    assert_eq!(["api", "web"].map(names_it), [true, false]);
}

#[rstest]
#[case::all_pods("api", "podSelector: {}", false)]
#[case::other_pods("api", "podSelector: {matchLabels: {app: db}}", true)]
#[case::a_peer_without_pods("job", "podSelector: {matchLabels: {app: web}}", true)]
#[case::a_current_address("web", "ipBlock: {cidr: 10.244.1.10/32}", true)]
fn a_wider_rule_may_open_the_tunnel(#[case] app: &str, #[case] peer: &str, #[case] fails: bool) {
    let rules = format!(
        "{{from: [{{podSelector: {{matchLabels: {{app: web}}}}}}, {{podSelector: {{matchLabels: {{app: {app}}}}}}}], ports: [{{port: 8080}}]}}, \
         {{from: [{{{peer}}}], ports: [{{port: 15008}}]}}"
    );
    let case = case("ambient-app-port", |objects| objects, &rules);
    case.add_monitored_policy();
    assert_eq!(case.preflight_check("ambient").is_some(), fails);
}

#[rstest]
#[case("53", "deny")]
#[case("54", "allow")]
fn a_deny_rule_stands_above_the_lookups_of_our_names(#[case] port: &str, #[case] verdict: &str) {
    let case = on_cilium("v1.20.0", "");
    case.add_object(&CILIUM_DENIAL.replace(
        "ingressDeny: [{fromEndpoints: [{}]}]",
        &format!("egressDeny: [{{toEntities: [all], toPorts: [{{ports: [{{port: '{port}'}}]}}]}}]"),
    ));
    case.add_object("{apiVersion: networkenforcer.kubewarden.io/v1alpha1, kind: WorkloadNetworkPolicy, metadata: {name: api, namespace: shop}, \
         spec: {backend: kubernetes, mode: protect, kubernetes: {podSelector: {}, policyTypes: [Egress]}, \
         extendedRules: [{peer: {domainName: example.com}, ports: [{port: 443}]}]}}");
    let output = case.json("check --from shop/sts/api --to example.com:443");
    assert_eq!(output["lookup"]["verdict"], verdict, "{output}");
}

#[rstest]
#[case::in_the_mesh("serviceAccountName: web", false)]
#[case::outside("hostNetwork: true, dnsPolicy: ClusterFirstWithHostNet", true)]
fn a_hint_says_when_it_opens_a_port_to_every_client(#[case] client: &str, #[case] warns: bool) {
    let case =
        case("ambient-app-port", |objects| objects.replace("serviceAccountName: web", client), "");
    case.environment.write("monitored/shop/api.policy.yaml", "{apiVersion: networkenforcer.kubewarden.io/v1alpha1, kind: WorkloadNetworkPolicy, metadata: {name: api, namespace: shop}, \
         spec: {backend: istio, mode: monitor, istio: {selector: {matchLabels: {app: api}}, rules: [{to: [{operation: {ports: ['1']}}]}]}}}");
    let check = case.preflight_check("declared").unwrap().to_string();
    assert_eq!(check.contains("needs a rule for every client"), warns, "{check}");
}

#[rstest]
#[case::allowed("{}", true)]
#[case::without_a_rule("{ports: [{port: 1}]}", false)]
fn the_map_and_the_audit_show_the_drops_of_a_recording(
    #[case] rule: &str,
    #[case] is_unexpected: bool,
) {
    let case = case("control-allowed", |objects| objects, rule);
    case.add_monitored_policy();
    case.protect_and_record_drop();
    let map = case.json("map -f policy.yaml --input-file flows.jsonl --output-file -");
    assert!(items(&map["edges"]).any(|edge| edge["state"] == "denied"), "{map}");
    let audit = case.json("audit --input-file flows.jsonl --dir monitored");
    assert_eq!(
        items(&audit["findings"]).any(|finding| finding["check"] == "unexpected-denial"),
        is_unexpected,
        "{audit}"
    );
}

#[test]
fn a_drop_by_an_unknown_deny_rule_is_listed() {
    let case = case("control-allowed", |objects| objects, "{}");
    case.add_monitored_policy();
    case.protect_and_record_drop();
    case.replace("flows.jsonl", "POLICY_DENIED", "POLICY_DENY");
    let run = case.environment.run("violations -A --input-file flows.jsonl --dir monitored");
    assert!(run.stdout.ends_with("denied-by-unknown-policy\n"), "{run}");
}

#[test]
fn a_client_that_was_only_denied_can_be_allowed() {
    let case = case("control-allowed", |objects| objects, "{ports: [{port: 1}]}");
    case.add_monitored_policy();
    case.protect_and_record_drop();
    case.json("learn --input-file flows.jsonl --dir monitored");
    let listed = case.environment.run("violations -n shop -o name --dir monitored").stdout;
    let run = case.environment.run(&format!("allow {} -n shop --dir monitored", listed.trim()));
    assert_eq!(run.code, 0, "{run}");
    assert_eq!(
        case.json("check --from shop/sts/web --to shop/svc/api:80 --dir monitored")["verdict"],
        "allow"
    );
}

#[rstest]
#[case("aws-vpc-cni", "10.96.0.1", "works")]
#[case("aws-vpc-cni", "172.16.0.2", "fails")]
#[case("calico", "10.96.0.1", "fails")]
#[case("calico", "172.16.0.2", "works")]
fn the_plugin_decides_which_address_of_the_api_server_counts(
    #[case] enforcer: &str,
    #[case] address: &str,
    #[case] right: &str,
) {
    let environment = Environment::with_testdata("agreement/aws-service-port");
    let case = Case {
        environment,
        fields: json!({"to": "apiserver:443", "flags": format!("--enforcer {enforcer}")}),
    };
    case.add_object("{apiVersion: v1, kind: Service, metadata: {name: kubernetes, namespace: default}, spec: {clusterIP: 10.96.0.1, ports: [{name: https, port: 443}]}}");
    case.add_object("{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: kubernetes, namespace: default, labels: {kubernetes.io/service-name: kubernetes}}, \
         addressType: IPv4, endpoints: [{addresses: [172.16.0.2]}], ports: [{name: https, port: 443}]}");
    if enforcer == "calico" {
        case.replace("objects.yaml", "aws-node", "calico-node");
    }
    case.replace("objects.yaml", "http://api.shop", "https://kubernetes.default");
    case.replace(
        "policy.yaml",
        "  egress:\n",
        &format!("  egress:\n  - to: [{{ipBlock: {{cidr: {address}/32}}}}]\n"),
    );
    let answers = case.answers();
    assert!(answers.iter().all(|(_, answer)| *answer == right), "{answers:?}");

    case.replace("objects.yaml", "https://kubernetes.default.svc.cluster.local", "");
    case.environment.write(
        "flows.jsonl",
        "time,client,server,port,protocol\n2026-09-01T08:00:00Z,10.244.1.10,172.16.0.2,443,TCP\n",
    );
    let recording = "--input-file flows.jsonl";
    assert_eq!([case.monitor(), case.map(recording), case.draft(recording)], [right; 3]);
    case.json("learn --input-file flows.jsonl --dir monitored");
    for id in case.environment.run("violations -n shop -o name --dir monitored").stdout.lines() {
        case.environment.run_ok(&format!("allow {id} -n shop --dir monitored"));
    }
    assert_eq!(case.monitor(), "works");
}

#[rstest]
#[case("Allow", true)]
#[case("Deny", false)]
fn a_drop_is_unexplained_unless_the_firewall_of_a_node_may_deny_it(
    #[case] action: &str,
    #[case] warns: bool,
) {
    let case = case("control-allowed", |objects| objects, "{}");
    case.add_object("{apiVersion: projectcalico.org/v3, kind: HostEndpoint, metadata: {name: n2, labels: {host: a}}, spec: {node: n2}}");
    case.add_object(&json!({
        "apiVersion": "projectcalico.org/v3", "kind": "GlobalNetworkPolicy", "metadata": {"name": "nodes"},
        "spec": {"selector": "has(host)", "applyOnForward": true, "ingress": [{"action": action}]},
    }).to_string());
    case.add_monitored_policy();
    case.protect_and_record_drop();
    let run = case
        .environment
        .run("learn --input-file flows.jsonl --dir learned --cluster-state objects.yaml");
    assert_eq!(run.stderr.contains("denied, and the policies allow"), warns, "{run}");
}

/// The block may contain the client, which has no pod.
#[rstest]
#[case("Allow", "{}", "works")]
#[case("Allow", "", "unknown")]
#[case("Deny", "{}", "unknown")]
#[case("Deny", "", "fails")]
fn an_undecided_pass_is_unknown_only_if_the_two_ways_differ(
    #[case] otherwise: &str,
    #[case] later: &str,
    #[case] right: &str,
) {
    let case = case("control-allowed", without_client_pod, later);
    case.add_object(
        "{apiVersion: projectcalico.org/v3, kind: Tier, metadata: {name: first}, spec: {order: 1}}",
    );
    case.add_object(&json!({
        "apiVersion": "projectcalico.org/v3", "kind": "NetworkPolicy", "metadata": {"name": "first.api", "namespace": "shop"},
        "spec": {"tier": "first", "selector": "app == 'api'", "ingress": [{"action": "Pass", "source": {"nets": ["10.244.1.0/24"]}}, {"action": otherwise}]},
    }).to_string());
    assert_eq!([case.check(), case.map(""), case.explain().unwrap()], [right; 3]);
    let run = case.environment.run("check --from shop/sts/web --to shop/svc/api:80 -f policy.yaml --cluster-state objects.yaml");
    assert_eq!(run.stdout.contains("ingress  may deny"), right == "unknown", "{run}");
}

#[rstest]
#[case("::/0", "works")]
#[case("fd00::/8", "unknown")]
fn two_blocks_together_contain_a_dual_stack_pod(#[case] block: &str, #[case] right: &str) {
    let rule =
        format!("{{from: [{{ipBlock: {{cidr: 0.0.0.0/0}}}}, {{ipBlock: {{cidr: '{block}'}}}}]}}");
    let case = case("control-allowed", without_client_pod, &rule);
    case.replace(
        "objects.yaml",
        "podIP: 10.244.2.10",
        "podIPs: [{ip: 10.244.2.10}, {ip: 'fd02::10'}]",
    );
    case.replace("objects.yaml", "10.96.0.20", "10.96.0.20, clusterIPs: [10.96.0.20, 'fd03::20']");
    assert_eq!([case.check(), case.map(""), case.explain().unwrap()], [right; 3]);
}

#[rstest]
#[case("fd03::20", "0.0.0.0/0", "fails")]
#[case("fd03::20", "::/0", "works")]
#[case("10.96.0.20", "0.0.0.0/0", "works")]
fn a_client_without_pods_uses_the_family_of_the_service(
    #[case] service: &str,
    #[case] block: &str,
    #[case] right: &str,
    #[values(false, true)] is_calico_rule: bool,
) {
    let case = case(
        "control-allowed",
        without_client_pod,
        &json!({"from": [{"ipBlock": {"cidr": block}}]}).to_string(),
    );
    case.replace("objects.yaml", "10.96.0.20", &format!("'{service}'"));
    case.replace(
        "objects.yaml",
        "podIP: 10.244.2.10",
        "podIPs: [{ip: 10.244.2.10}, {ip: 'fd02::10'}]",
    );
    if is_calico_rule {
        case.environment.write("policy.yaml", json!({
            "apiVersion": "projectcalico.org/v3", "kind": "NetworkPolicy", "metadata": {"name": "api", "namespace": "shop"},
            "spec": {"selector": "app == 'api'", "ingress": [{"action": "Allow", "source": {"nets": [block]}}]},
        }).to_string());
    }
    assert_eq!([case.check(), case.map(""), case.draft("")], [right; 3]);
}

fn without_client_pod(objects: impl AsRef<str>) -> String {
    objects.as_ref().split_inclusive('\n').filter(|line| !line.contains("name: web-0")).collect()
}
