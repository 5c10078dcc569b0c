//! Facts about one node or one version count in all commands.

use rstest::rstest;
use serde_json::json;

use super::Case;
use crate::environment::Environment;

pub(super) fn case(name: &str, edit: impl Fn(String) -> String, ingress: &str) -> Case {
    let environment = Environment::with_testdata(&format!("agreement/{name}"));
    environment.write("objects.yaml", edit(environment.read("objects.yaml")));
    environment.write("policy.yaml", format!(
        "{{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {{name: api, namespace: shop}}, \
         spec: {{podSelector: {{matchLabels: {{app: api}}}}, policyTypes: [Ingress], ingress: [{ingress}]}}}}"
    ));
    Case { environment, fields: json!({"to": "shop/svc/api:80", "port": 8080}) }
}

#[track_caller]
pub(super) fn assert_all(case: &Case, right: &str) {
    let answers = case.answers();
    assert!(answers.iter().all(|(_, answer)| *answer == right), "{answers:?}");
}

#[rstest]
#[case::on_another_node("n1", 1, true)]
#[case::on_its_node("n2", 1, false)]
#[case::during_a_rollout("n1", 2, false)]
fn a_pod_is_open_on_a_node_without_the_plugin(
    #[case] node: &str,
    #[case] wanted: u8,
    #[case] is_open: bool,
) {
    let edit = |objects: String| {
        let status = format!(
            "kind: DaemonSet, status: {{observedGeneration: 1, desiredNumberScheduled: {wanted}}},"
        );
        objects.replace("kind: DaemonSet,", &status)
            + &format!(
                "- {{apiVersion: v1, kind: Pod, spec: {{nodeName: {node}, hostNetwork: true, containers: []}}, metadata: {{name: calico, namespace: kube-system, \
             ownerReferences: [{{apiVersion: apps/v1, kind: DaemonSet, name: calico-node, uid: a, controller: true}}]}}}}\n"
            )
    };
    let case = case("control-allowed", edit, "{ports: [{port: 1}]}");
    assert_all(&case, if is_open { "works" } else { "fails" });
    for command in [
        "promote api -n shop --protect --accept monitor --dry-run --dir monitored",
        "audit -f policy.yaml",
    ] {
        assert_eq!(
            case.json(command).to_string().contains("nodes without the network plugin"),
            is_open,
            "{command}"
        );
    }
}

#[rstest]
#[case::own_address("vxlan", "10.0.0.0/24", "fails")]
#[case::tunnel("vxlan", "10.244.1.0/32", "works")]
#[case::routed("host-gw", "10.0.0.0/24", "works")]
fn a_node_calls_with_the_address_of_its_tunnel(
    #[case] backend: &str,
    #[case] block: &str,
    #[case] right: &str,
) {
    let node =
        format!("{{name: n1, annotations: {{flannel.alpha.coreos.com/backend-type: {backend}}}}}");
    let rule = format!("{{from: [{{ipBlock: {{cidr: {block}}}}}]}}");
    let case = case("host-network-client", |objects| objects.replace("{name: n1}", &node), &rule);
    assert_all(&case, right);
    let explained = case.json("explain shop/sts/api -f policy.yaml");
    assert_eq!(
        explained["items"][0]["ingress"]["peers"].to_string().contains("n1"),
        right == "works",
        "{explained}"
    );
}

#[rstest]
#[case::both("'fd03::20'", "fd00::/64", "works")]
#[case::only_the_tunnel("'fd03::20'", "fd01::/64", "fails")]
#[case::service_without_ipv6("", "fd01::/64", "works")]
fn a_family_without_a_tunnel_has_the_address_of_the_node(
    #[case] service: &str,
    #[case] block: &str,
    #[case] right: &str,
) {
    let edit = |objects: String| {
        objects
            .replace(
                "{name: n1}",
                "{name: n1, annotations: {projectcalico.org/IPv4IPIPTunnelAddr: 10.244.1.1}}",
            )
            .replace(
                "address: 10.0.0.1}",
                "address: 10.0.0.1}, {type: InternalIP, address: 'fd00::1'}",
            )
            .replace(
                "clusterIP: 10.96.0.20",
                &format!("clusterIP: 10.96.0.20, clusterIPs: [10.96.0.20, {service}]"),
            )
            .replace("podIP: 10.244.2.10", "podIPs: [{ip: 10.244.2.10}, {ip: 'fd02::20'}]")
    };
    let rule = json!({"from": [{"ipBlock": {"cidr": "10.0.0.0/8"}}, {"ipBlock": {"cidr": block}}]});
    let mut case = case("host-network-client", edit, &rule.to_string());
    // `explain` lists the way to the pod, not to its Service.
    case.fields["port"].take();
    assert_all(&case, right);
}

#[rstest]
#[case::tunnel("web", 15008, false, "works")]
#[case::inner_port("web", 8080, false, "fails")]
#[case::another_client("db", 15008, false, "fails")]
#[case::shared_with_an_idle_workload("web", 15008, true, "unknown")]
fn a_recorded_identity_stands_for_its_pods(
    #[case] app: &str,
    #[case] port: u16,
    #[case] is_shared: bool,
    #[case] right: &str,
) {
    let edit = |objects: String| {
        let of_web = objects.lines().filter(|line| {
            is_shared && line.contains("serviceAccountName: web") && !line.contains("kind: Pod")
        });
        let twin = of_web
            .collect::<Vec<_>>()
            .join("\n")
            .replace("web", "job")
            .replace("Name: job", "Name: web");
        (objects + &twin).replace("http://api.shop.svc.cluster.local", "")
    };
    let rule = json!({"from": [{"podSelector": {"matchLabels": {"app": app}}}], "ports": [{"port": port}]});
    let case = case("ambient-app-port", edit, &rule.to_string());
    case.environment.write("flows.jsonl", concat!(
        "2026-09-01T08:00:00.000000Z\tinfo\taccess\tconnection complete\tsrc.addr=10.244.1.10:43000 ",
        r#"src.workload="web-0" src.namespace="shop" src.identity="spiffe://cluster.local/ns/shop/sa/web" "#,
        r#"dst.addr=10.244.2.10:15008 dst.hbone_addr=10.244.2.10:8080 dst.workload="api-0" dst.namespace="shop" "#,
        r#"dst.identity="spiffe://cluster.local/ns/shop/sa/default" direction="inbound" bytes_sent=9 bytes_recv=9 duration="2ms""#,
    ));
    let recording = "--input-file flows.jsonl";
    assert_eq!([case.map(recording), case.draft(recording)], [right; 2]);
    // With a policy of the mesh, `learn` compares the flows with the policies.
    case.environment.write("mesh.yaml", "{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {name: all, namespace: shop}, spec: {rules: [{}]}}");
    let run = case.environment.run(&format!("learn {recording} --dir learned --cluster-state objects.yaml --cluster-state policy.yaml --cluster-state mesh.yaml"));
    assert_eq!(run.stderr.contains("policies of the cluster deny"), right == "fails", "{run}");
}

#[rstest]
#[case("api.shop.svc", true)]
#[case("api.shop.svc.corp.example.", true)]
#[case("api.shop.svc.other.example", false)]
#[case("api.shop.svc.cluster.local", false)]
fn only_names_in_the_given_domain_are_services(#[case] name: &str, #[case] is_service: bool) {
    let case = case("control-allowed", |objects| objects, "");
    let output = case.json(&format!(
        "check --from shop/sts/web --to {name}:80 -f policy.yaml --cluster-domain corp.example"
    ));
    assert_eq!(output["verdict"] == "deny", is_service, "{output}");
}

#[rstest]
#[case("kube-flannel-ds", true)]
#[case("calico-node", false)]
fn a_given_enforcer_that_the_objects_contradict_is_reported(
    #[case] plugin: &str,
    #[case] warns: bool,
) {
    let case = case("control-allowed", |objects| objects.replace("calico-node", plugin), "");
    let run = case.environment.run("explain shop/sts/api -f objects.yaml --enforcer calico");
    assert_eq!(run.stderr.contains("Calico enforces the policies, although"), warns, "{run}");
}

#[rstest]
#[case::new("v1.19.0", "true", "a.eu.example.com", "allow")]
#[case::old("v1.18.6@sha256:0", "true", "a.eu.example.com", "allow")]
#[case::too_deep("v1.18.6", "true", "a.b.c.d.eu.example.com", "deny")]
#[case::one_label("v1.18.6", "true", "eu.example.com", "allow")]
#[case::without_proxy("v1.19.0", "false", "eu.example.com", "deny")]
fn our_policy_gets_the_verdict_of_its_export(
    #[case] tag: &str,
    #[case] has_proxy: &str,
    #[case] name: &str,
    #[case] verdict: &str,
) {
    let case = on_cilium(tag, &format!("enable-l7-proxy: '{has_proxy}'"));
    let policy = json!({
        "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": "WorkloadNetworkPolicy", "metadata": {"name": "web", "namespace": "shop"},
        "spec": {
            "backend": "kubernetes", "mode": "protect", "direction": "Egress",
            "kubernetes": {"podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"]},
            "extendedRules": [{"peer": {"domainName": "*.example.com"}, "ports": [{"port": 443}]}],
        },
    });
    case.environment.write("ours/shop/web.policy.yaml", policy.to_string());
    // With its settings, an export that Cilium would refuse fails.
    let objects = if has_proxy == "true" { "-f objects.yaml" } else { "" };
    case.environment.block_undecided("--all -A --dir ours --cluster-state objects.yaml");
    let export = format!("export --form native -A --dir ours --accept dns {objects}");
    case.environment.write("export.yaml", case.environment.run_ok(&export));
    for policies in ["--dir ours", "-f export.yaml"] {
        assert_eq!(
            case.json(&format!("check --from shop/sts/web --to {name}:443 {policies}"))["verdict"],
            verdict,
            "{policies}"
        );
    }
}

#[rstest]
#[case("true", 0)]
#[case("false", 1)]
fn the_policy_for_the_dns_proxy_is_refused_where_it_would_isolate(
    #[case] setting: &str,
    #[case] code: i32,
) {
    let case = on_cilium("v1.20.0", &format!("enable-non-default-deny-policies: '{setting}'"));
    let run = case.environment.run("export --dns-proxy -n shop --cluster-state objects.yaml");
    assert_eq!((run.code, run.stdout.is_empty()), (code, code == 1), "{run}");
}

pub(super) fn on_cilium(tag: &str, setting: &str) -> Case {
    let edit = |objects: String| {
        objects
            .replace("image: calico-node", &format!("image: 'cilium/cilium:{tag}'"))
            .replace("calico-node", "cilium")
            + &format!(
                "- {{apiVersion: v1, kind: ConfigMap, metadata: {{name: cilium-config, namespace: kube-system}}, data: {{{setting}}}}}\n"
            )
    };
    case("control-allowed", edit, "")
}

#[rstest]
#[case::the_network_of_pods("calico-node", "10.244.0.0/16", "unknown")]
#[case::everything("calico-node", "0.0.0.0/0", "works")]
#[case::all_but_another_network("calico-node", "0.0.0.0/0, except: [192.0.2.0/24]", "works")]
#[case::all_but_some_pods("calico-node", "0.0.0.0/0, except: [10.244.3.0/24]", "unknown")]
#[case::another_family("calico-node", "'::/0'", "fails")]
#[case::excepted_at_both_ends(
    "calico-node",
    "10.244.0.0/16, except: [10.244.0.0/32, 10.244.255.0/24]",
    "unknown"
)]
#[case::excepted("calico-node", "0.0.0.0/0, except: [10.0.0.0/8]", "fails")]
#[case::another_network("calico-node", "10.20.0.0/16", "fails")]
#[case::one_host("calico-node", "10.244.1.10/32", "fails")]
#[case::blocks_match_no_pods("cilium", "10.244.0.0/16", "fails")]
#[ignore = "slow; `make test-slow` runs it"]
fn a_block_may_contain_a_pod_without_an_address(
    #[case] plugin: &str,
    #[case] block: &str,
    #[case] right: &str,
    #[values(false, true)] has_pod: bool,
) {
    let edit = |objects: String| {
        let kept =
            objects.split_inclusive('\n').filter(|line| has_pod || !line.contains("name: web-0"));
        kept.collect::<String>()
            .replace("calico-node", plugin)
            .replace("podIP: 10.244.1.10", "message: starting")
    };
    let case =
        case("control-allowed", edit, &format!("{{from: [{{ipBlock: {{cidr: {block}}}}}]}}"));
    assert_all(&case, right);
    assert_eq!(case.draft("--input-file flows.jsonl"), right);
    if right == "unknown" {
        case.add_object(&case.environment.read("policy.yaml"));
        assert_eq!(case.draft(""), "works");
        case.replace("policy.yaml", block, "10.244.0.0/17");
        assert_eq!([case.draft(""), case.draft("--input-file flows.jsonl")], ["unknown"; 2]);
    }
}

#[rstest]
#[case("aws-vpc-cni", true)]
#[case("calico", false)]
fn a_pod_without_an_owner_is_named_where_the_plugin_may_leave_it_out(
    #[case] enforcer: &str,
    #[case] warns: bool,
) {
    let mut case = case("control-allowed", |objects| objects.replace("calico-node", "other"), "");
    case.fields["flags"] = format!("--enforcer {enforcer}").into();
    case.add_object("{apiVersion: v1, kind: Pod, metadata: {name: bare, namespace: shop, labels: {app: api}}, spec: {containers: []}}");
    case.add_monitored_policy();
    for command in [
        "promote api -n shop --protect --accept monitor --dry-run --dir monitored",
        "audit -f policy.yaml",
        "check --from shop/sts/web --to shop/pod/bare:80 -f policy.yaml",
    ] {
        assert_eq!(case.json(command).to_string().contains(" owner"), warns, "{command}");
    }
}

#[rstest]
#[case("true", "fails")]
#[case("false", "works")]
fn the_annotation_of_a_template_can_refuse_the_sidecar(#[case] inject: &str, #[case] right: &str) {
    let environment = Environment::with_testdata("agreement/sidecar-istiod");
    let objects = environment.read("objects.yaml");
    let kept = objects.split_inclusive('\n').filter(|line| !line.contains("name: web-0"));
    environment.write("objects.yaml", kept.collect::<String>());
    let case = Case { environment, fields: json!({"to": "shop/svc/api:80"}) };
    let annotated = format!(
        "{{metadata: {{annotations: {{sidecar.istio.io/inject: '{inject}'}}, labels: {{app: web"
    );
    case.replace("objects.yaml", "{metadata: {labels: {app: web", &annotated);
    assert_all(&case, right);
}

#[rstest]
#[case("0.0.0.0/0", "fails")]
#[case("10.0.0.0/8", "unknown")]
#[case("10.244.2.0/24", "unknown")]
#[case("192.168.0.0/16", "works")]
#[case("::/0", "works")]
fn a_denied_network_may_contain_a_pod_without_an_address(#[case] block: &str, #[case] right: &str) {
    let edit = |objects: String| {
        objects.split_inclusive('\n').filter(|line| !line.contains("name: api-0")).collect()
    };
    let case = case("control-allowed", edit, "");
    let policy = json!({
        "apiVersion": "policy.networking.k8s.io/v1alpha2", "kind": "ClusterNetworkPolicy", "metadata": {"name": "guard"},
        "spec": {"tier": "Admin", "priority": 1, "subject": {"namespaces": {}}, "egress": [
            {"action": "Accept", "to": [{"networks": ["10.244.2.53/32"]}]},
            {"action": "Deny", "to": [{"networks": [block]}]},
        ]},
    });
    case.environment.write("policy.yaml", policy.to_string());
    assert_all(&case, right);
    if right == "fails" {
        case.replace("policy.yaml", "Accept", "Pass");
        case.replace("policy.yaml", "10.244.2.53/32", "10.0.0.0/8");
        assert_all(&case, "unknown");
    }
}

#[rstest]
#[case("ambient-app-port", "ambient", [80, 8080, 15008])]
#[case("linkerd-opaque-port", "linkerd", [5432, 5432, 4143])]
fn another_policy_may_open_the_tunnel(
    #[case] name: &str,
    #[case] check: &str,
    #[case] ports: [u16; 3],
    #[values("web", "db")] client: &str,
) {
    let [called, port, tunnel] = ports;
    let rule = |app, port| json!({"from": [{"podSelector": {"matchLabels": {"app": app}}}], "ports": [{"port": port}]});
    let mut case = case(name, |objects| objects, &rule("web", port).to_string());
    case.fields = json!({"to": format!("shop/svc/api:{called}"), "port": port});
    let other = json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "mesh", "namespace": "shop"},
        "spec": {"podSelector": {}, "ingress": [rule(client, tunnel)]},
    });
    case.add_object(&other.to_string());
    case.add_monitored_policy();
    let output =
        case.json("promote api -n shop --protect --accept monitor --dry-run --dir monitored");
    let fails = super::items(&output["items"][0]["preflight"]).any(|found| found["item"] == check);
    assert_eq!(
        (case.check(), fails),
        if client == "web" { ("works", false) } else { ("fails", true) }
    );
}
