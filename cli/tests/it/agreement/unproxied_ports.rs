//! The ports that a pod excludes from the proxy of a mesh count in all commands.

use rstest::rstest;
use serde_json::{Value, json};

use super::networks::{assert_all, case};
use super::{Case, items};

/// Adds an annotation to the pod and the template of a workload.
fn annotate(objects: &str, workload: &str, key: &str, value: &str) -> Value {
    let mut list: Value = serde_saphyr::from_str(objects).unwrap();
    for object in list["items"].as_array_mut().unwrap() {
        for path in ["/metadata", "/spec/template/metadata"] {
            if let Some(metadata) = object.pointer_mut(path)
                && metadata["labels"]["app"] == workload
            {
                metadata["annotations"][key] = value.into();
            }
        }
    }
    list
}

fn allow_only(case: &Case, account: &str) {
    let source = json!({"principals": [format!("cluster.local/ns/shop/sa/{account}")]});
    let policy = json!({
        "apiVersion": "security.istio.io/v1", "kind": "AuthorizationPolicy",
        "metadata": {"name": "api", "namespace": "shop"},
        "spec": {"selector": {"matchLabels": {"app": "api"}}, "rules": [{"from": [{"source": source}]}]},
    });
    case.environment.write("policy.yaml", policy.to_string());
}

/// The Service sends port 80 to 8080.
#[rstest]
#[case("api", "excludeInboundPorts", "25, 8080", "db", ["works", "works"])]
#[case("api", "excludeInboundPorts", "80", "db", ["fails", "fails"])]
#[case("api", "includeInboundPorts", "", "db", ["works", "works"])]
#[case("api", "includeInboundPorts", "8080", "db", ["fails", "fails"])]
#[case("api", "includeInboundPorts", "*", "db", ["fails", "fails"])]
#[case("api", "excludeOutboundPorts", "80,8080", "web", ["works", "works"])]
#[case("web", "excludeInboundPorts", "80,8080", "db", ["fails", "fails"])]
#[case("web", "excludeOutboundPorts", "80", "web", ["fails", "works"])]
#[case("web", "excludeOutboundPorts", "8080", "web", ["works", "fails"])]
#[case("web", "includeOutboundIPRanges", "", "web", ["fails", "fails"])]
#[case("web", "includeOutboundIPRanges", "*", "web", ["works", "works"])]
#[case("web", "excludeOutboundIPRanges", "0.0.0.0/0", "web", ["fails", "fails"])]
#[case("web", "excludeOutboundIPRanges", "169.254.169.254/32", "web", ["works", "works"])]
#[case("web", "excludeOutboundIPRanges", "1.1.1.1/32, 10.96.0.0/12", "web", ["fails", "works"])]
#[ignore = "slow; `make test-slow` runs it"]
fn istio_decides_only_about_what_its_sidecars_see(
    #[case] workload: &str,
    #[case] key: &str,
    #[case] value: &str,
    #[case] account: &str,
    #[case] to_service_and_pod: [&str; 2],
    #[values(false, true)] has_pods: bool,
) {
    let edit = |objects: String| {
        let mut list =
            annotate(&objects, workload, &format!("traffic.sidecar.istio.io/{key}"), value);
        list["items"].as_array_mut().unwrap().retain(|object| has_pods || object["kind"] != "Pod");
        list.to_string()
    };
    assert_answers(case("principal", edit, ""), account, to_service_and_pod);
}

#[rstest]
#[case(&[("excludeOutboundIPRanges", "10.244.0.0/16")], ["works", "fails"])]
#[case(&[("includeOutboundIPRanges", "10.96.0.0/12")], ["works", "fails"])]
#[case(&[("includeOutboundIPRanges", "10.244.0.0/16")], ["fails", "works"])]
#[case(&[("includeOutboundIPRanges", ""), ("includeOutboundPorts", "80")], ["works", "fails"])]
#[case(&[("excludeOutboundIPRanges", "10.0.0.0/8"), ("includeOutboundPorts", "80")], ["fails", "fails"])]
#[case(&[("includeOutboundIPRanges", ""), ("config", "proxyMetadata: {OUTPUT_CERTS: /certs}")], ["works", "works"])]
#[ignore = "slow; `make test-slow` runs it"]
fn the_called_address_decides_whether_a_client_has_an_identity(
    #[case] annotations: &[(&str, &str)],
    #[case] to_service_and_pod: [&str; 2],
) {
    let edit = |objects| {
        annotations.iter().fold(objects, |objects: String, (key, value)| {
            let prefix = if *key == "config" { "proxy" } else { "traffic.sidecar" };
            annotate(&objects, "web", &format!("{prefix}.istio.io/{key}"), value).to_string()
        })
    };
    assert_answers(case("principal", edit, ""), "web", to_service_and_pod);
}

fn assert_answers(mut case: Case, account: &str, [to_service, to_pod]: [&str; 2]) {
    allow_only(&case, account);
    assert_eq!([case.check(), case.map(""), case.draft("")], [to_service; 3]);
    let recording = "--input-file flows.jsonl";
    assert_eq!([case.map(recording), case.draft(recording)], [to_service; 2]);
    case.fields["to"] = "shop/sts/api:8080".into();
    assert_eq!(case.check(), to_pod);
    assert_eq!(case.explain().unwrap(), if to_service == "works" { "works" } else { to_pod });
}

#[test]
fn no_policy_of_istio_applies_to_the_metrics_of_a_sidecar() {
    let mut case = case("principal", |objects| objects, "");
    allow_only(&case, "db");
    for (port, right) in [(15020, "works"), (15022, "fails")] {
        case.fields["to"] = format!("shop/sts/api:{port}").into();
        assert_eq!(case.check(), right);
    }
}

#[rstest]
fn prometheus_scrapes_the_sidecar_if_it_merges_the_metrics(
    #[values("true", "false")] merges: &str,
) {
    let edit = |objects: String| {
        let scraped = annotate(&objects, "api", "prometheus.io/scrape", "true").to_string();
        annotate(&scraped, "api", "prometheus.istio.io/merge-metrics", merges).to_string()
    };
    let case = case("principal", edit, "");
    let output = case.json("derive -f objects.yaml --explain --enforcer other");
    let mut scrapes = items(&output["edges"]).filter(|edge| edge["source"] == "monitoring");
    assert_eq!(scrapes.any(|edge| edge["port"] == 15020), merges == "true", "{output}");
}

/// Only the recording shows the call, with the identity that the client had before the annotation.
#[rstest]
#[case("Ports", "80", true)]
#[case("Ports", "8080", false)]
#[case("IPRanges", "10.96.0.0/12", true)]
#[case("IPRanges", "10.244.0.0/16", false)]
fn the_monitor_takes_a_recorded_call_to_pass_the_service(
    #[case] what: &str,
    #[case] excluded: &str,
    #[case] is_denied: bool,
) {
    let case =
        case("principal", |objects| objects.replace("http://api.shop.svc.cluster.local", ""), "");
    case.json("learn --input-file flows.jsonl --dir monitored --backend istio");
    assert_eq!(case.environment.run("promote --all -n shop --dir monitored").code, 0);
    let objects = case.environment.read("objects.yaml");
    let annotated = annotate(
        &objects,
        "web",
        &format!("traffic.sidecar.istio.io/excludeOutbound{what}"),
        excluded,
    );
    case.environment.write("objects.yaml", annotated.to_string());
    let output = case.json("violations --input-file flows.jsonl --dir monitored --backend istio");
    assert_eq!(items(&output["items"]).count(), usize::from(is_denied), "{output}");
    let (code, output) = case.run(
        "promote sts/api -n shop --protect --dry-run --dir monitored --accept window,new-rules,monitor",
    );
    assert_eq!(code, i32::from(is_denied), "{output}");
}

#[rstest]
#[case("principal", "web", "traffic.sidecar.istio.io/excludeOutboundPorts", "80", "fails")]
#[case("principal", "web", "traffic.sidecar.istio.io/excludeOutboundPorts", "25", "works")]
#[case("linkerd-opaque-port", "api", "linkerd.io/inject", "disabled", "fails")]
#[case("linkerd-opaque-port", "api", "linkerd.io/inject", "enabled", "works")]
fn a_new_annotation_counts_for_the_next_pods(
    #[case] name: &str,
    #[case] workload: &str,
    #[case] key: &str,
    #[case] value: &str,
    #[case] right: &str,
) {
    let case = case(name, |objects| objects, "{ports: [{port: 4143}]}");
    if name == "principal" {
        allow_only(&case, "web");
    }
    let mut manifests = annotate(&case.environment.read("objects.yaml"), workload, key, value);
    manifests["items"].as_array_mut().unwrap().retain(|object| object["kind"] == "StatefulSet");
    case.add_object(&case.environment.read("policy.yaml"));
    case.environment.write("policy.yaml", manifests.to_string());
    assert_eq!([case.map(""), case.draft("--fail-on breaks")], [right; 2]);
}

#[rstest]
#[case("enabled", "fails")]
#[case("disabled", "works")]
fn templates_get_the_proxy_of_linkerd_by_annotations(#[case] of_server: &str, #[case] right: &str) {
    let edit = |objects: String| {
        let objects = objects
            .replace("{name: shop}", "{name: shop, annotations: {linkerd.io/inject: enabled}}");
        let mut list = annotate(&objects, "api", "linkerd.io/inject", of_server);
        list["items"].as_array_mut().unwrap().retain(|object| object["kind"] != "Pod");
        list.to_string()
    };
    let mut case = case("linkerd-opaque-port", edit, "{ports: [{port: 5432}]}");
    case.fields = json!({"to": "shop/svc/api:5432", "port": 5432});
    assert_all(&case, right);
}

#[rstest]
#[case::skipped("{port: 9090}", "works")]
#[case::beside_a_named_port("{port: 9090}, {port: main}", "fails")]
fn a_rule_needs_the_tunnel_unless_all_its_ports_skip_it(#[case] ports: &str, #[case] right: &str) {
    let edit = |objects: String| {
        let objects = objects.replace("postgres://api.shop.svc.cluster.local:5432/shop", "");
        annotate(&objects, "api", "config.linkerd.io/skip-inbound-ports", "9090").to_string()
    };
    let case = case("linkerd-opaque-port", edit, &format!("{{ports: [{ports}]}}"));
    assert_eq!(case.preflight(&case.add_monitored_policy().unwrap()), right);
}

#[rstest]
#[case("api", "config.linkerd.io/skip-inbound-ports", "5000-6000", 5432)]
#[case("web", "config.linkerd.io/skip-outbound-ports", "25,5432", 5432)]
#[case("web", "config.linkerd.io/skip-inbound-ports", "5432", 4143)]
#[case("api", "traffic.sidecar.istio.io/excludeInboundPorts", "5432", 4143)]
#[ignore = "slow; `make test-slow` runs it"]
fn a_port_that_skips_linkerd_has_no_tunnel(
    #[case] workload: &str,
    #[case] key: &str,
    #[case] value: &str,
    #[case] needed: u16,
    #[values(5432, 4143)] allowed: u16,
) {
    let edit = |objects: String| annotate(&objects, workload, key, value).to_string();
    let mut case = case(
        "linkerd-opaque-port",
        edit,
        &format!(
            "{{from: [{{podSelector: {{matchLabels: {{app: web}}}}}}], ports: [{{port: {allowed}}}]}}"
        ),
    );
    case.fields = json!({"to": "shop/svc/api:5432", "port": 5432});
    assert_all(&case, if allowed == needed { "works" } else { "fails" });
}

#[rstest]
#[case("7000-7010", "{port: 4143}", "works")]
#[case("7000-7010", "{port: 7000}", "fails")]
#[case("25", "{port: 4143}", "unknown")]
#[case("25", "{port: 7000}", "unknown")]
#[case("25", "{port: 7000}, {port: 4143}", "works")]
fn only_opaque_ports_have_a_tunnel_in_every_version(
    #[case] opaque: &str,
    #[case] ports: &str,
    #[case] right: &str,
) {
    let edit = |objects: String| {
        annotate(&objects.replace("5432", "7000"), "api", "config.linkerd.io/opaque-ports", opaque)
            .to_string()
    };
    let mut case = case("linkerd-opaque-port", edit, &format!("{{ports: [{ports}]}}"));
    case.fields = json!({"to": "shop/svc/api:7000", "port": 7000});
    assert_all(&case, right);
}

#[test]
fn both_ends_must_fit_one_version_of_linkerd() {
    let mut case = case(
        "linkerd-opaque-port",
        |objects| objects.replace("5432", "7000"),
        "{ports: [{port: 7000}]}",
    );
    case.add_object("{kind: NetworkPolicy, metadata: {name: web, namespace: shop}, \
        spec: {podSelector: {}, policyTypes: [Egress], egress: [{ports: [{port: 4143}, {port: 53, protocol: UDP}]}]}}");
    case.fields = json!({"to": "shop/svc/api:7000", "port": 7000});
    assert_eq!([case.check(), case.map(""), case.explain().unwrap()], ["fails"; 3]);
}

#[rstest]
#[case("linkerd-destination", "works")]
#[case("other", "fails")]
fn a_template_gets_the_namespace_of_the_control_plane_as_a_label(
    #[case] name: &str,
    #[case] right: &str,
) {
    let edit = |objects: String| {
        let mut list = annotate(&objects, "web", "linkerd.io/inject", "enabled");
        let all = list["items"].as_array_mut().unwrap();
        all.retain(|object| object["kind"] != "Pod");
        all.push(json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name, "namespace": "mesh"},
            "spec": {"selector": {"matchLabels": {"app": name}}, "template": {"metadata": {"labels": {"app": name}}}}}));
        list.to_string()
    };
    let case = case(
        "control-allowed",
        edit,
        "{from: [{podSelector: {matchLabels: {linkerd.io/control-plane-ns: mesh}}}]}",
    );
    assert_eq!([case.check(), case.map(""), case.explain().unwrap()], [right; 3]);
}

#[rstest]
#[case("ALLOW")]
#[case("DENY")]
fn an_excluded_range_counts_for_the_pods_in_it(#[case] action: &str) {
    let edit = |objects: String| {
        let pod = objects.lines().find(|line| line.contains("name: api-0")).unwrap();
        let objects = format!(
            "{objects}{}\n",
            pod.replace("api-0", "api-1").replace("10.244.2.", "10.244.9.")
        );
        annotate(
            &objects,
            "web",
            "traffic.sidecar.istio.io/excludeOutboundIPRanges",
            "10.244.9.0/24",
        )
        .to_string()
    };
    let case = case("principal", edit, "");
    allow_only(&case, "web");
    case.replace("policy.yaml", r#""rules""#, &format!(r#""action":"{action}","rules""#));
    let output = case.json("check --from shop/sts/web --to shop/sts/api:9000 -f policy.yaml");
    assert_eq!([&output["denied"], &output["pairs"]], [1, 2]);
    let output = case.json("explain shop/sts/api -f policy.yaml");
    let peer =
        items(&output["items"][0]["ingress"]["peers"]).find(|peer| peer["name"] == "web").unwrap();
    assert!(items(&peer["ports"]).any(|range| range["allPods"] == false), "{peer}");
}

/// No pod runs, and the namespace asks for Linkerd's proxy.
fn with_injected_templates(annotations: &str, ingress: &str) -> Case {
    let edit = |objects: String| {
        let objects = objects.replace(
            "{name: shop}",
            &format!("{{name: shop, annotations: {{linkerd.io/inject: enabled, {annotations}}}}}"),
        );
        objects.split_inclusive('\n').filter(|line| !line.contains("kind: Pod,")).collect()
    };
    case("control-allowed", edit, ingress)
}

#[rstest]
#[case("", "unknown")]
#[case("config.linkerd.io/opaque-ports: '8080'", "works")]
#[case("config.linkerd.io/skip-outbound-ports: '80,8080'", "fails")]
fn templates_inherit_the_annotations_of_their_namespace(
    #[case] annotations: &str,
    #[case] right: &str,
) {
    assert_all(&with_injected_templates(annotations, "{ports: [{port: 4143}]}"), right);
}

#[test]
fn a_recording_does_not_hide_the_tunnel_of_the_next_pods() {
    let case = with_injected_templates(
        "config.linkerd.io/opaque-ports: '8080'",
        "{ports: [{port: 8080}]}",
    );
    let recording = "--input-file flows.jsonl";
    assert_eq!([case.map(recording), case.draft(recording)], ["fails"; 2]);
    case.json("learn --input-file flows.jsonl --dir learned");
    case.environment.run_ok("promote --all -n shop --dir learned");
    let output =
        case.json("check --from shop/sts/web --to shop/svc/api:80 --dir learned --assume-protect");
    assert_eq!(output["verdict"], "allow");
}

#[rstest]
#[case("", "fails")]
#[case("{port: 8080, endPort: 8090}", "works")]
fn a_template_needs_the_control_plane_of_linkerd(#[case] ports: &str, #[case] right: &str) {
    let case = with_injected_templates(
        "",
        &format!(
            "{{to: [{{podSelector: {{}}}}]}}, {{ports: [{{port: 53}}, {{port: 53, protocol: UDP}}, {ports}]}}"
        ),
    );
    case.replace(
        "policy.yaml",
        "api}}, policyTypes: [Ingress], ingress",
        "web}}, policyTypes: [Egress], egress",
    );
    for part in ["identity", "destination"] {
        let labels = json!({"linkerd.io/control-plane-component": part, "linkerd.io/control-plane-ns": "linkerd"});
        case.add_object(&json!({
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": format!("linkerd-{part}"), "namespace": "linkerd"},
            "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}}},
        }).to_string());
    }
    assert_eq!([case.check(), case.map(""), case.draft("")], [right; 3]);
}
