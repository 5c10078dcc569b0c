//! Facts about one node or one version count in all commands.

use rstest::rstest;
use serde_json::json;

use super::Case;
use crate::environment::Environment;

fn case(name: &str, edit: impl Fn(String) -> String, ingress: &str) -> Case {
    let environment = Environment::with_testdata(&format!("agreement/{name}"));
    environment.write("objects.yaml", edit(environment.read("objects.yaml")));
    environment.write("policy.yaml", format!(
        "{{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {{name: api, namespace: shop}}, \
         spec: {{podSelector: {{matchLabels: {{app: api}}}}, policyTypes: [Ingress], ingress: [{ingress}]}}}}"
    ));
    Case { environment, fields: json!({"to": "shop/svc/api:80", "port": 8080}) }
}

#[track_caller]
fn assert_all(case: &Case, right: &str) {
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
    for command in
        ["promote api -n shop --protect --dry-run --dir monitored", "audit -f policy.yaml"]
    {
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
    assert_all(
        &case("host-network-client", |objects| objects.replace("{name: n1}", &node), &rule),
        right,
    );
}

#[rstest]
#[case::new("v1.19.0", "true", "a.eu.example.com", "allow")]
#[case::old("v1.18.6@sha256:0", "true", "a.eu.example.com", "deny")]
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
    case.environment.write("export.yaml", case.environment.run("export -A --dir ours").stdout);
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

fn on_cilium(tag: &str, setting: &str) -> Case {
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
