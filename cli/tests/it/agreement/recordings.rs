//! A recorded connection gets the answer of the same call, with the same cause.

use rstest::rstest;
use serde_json::json;

use super::networks::{case, on_cilium};
use super::{Case, items};

const RECORDING: &str = "--input-file flows.jsonl";

impl Case {
    fn record(&self, client: &str, server: &str) {
        self.environment.write("flows.jsonl", format!("time,client,server,port,protocol\n2026-09-01T08:00:00Z,{client},{server},8080,TCP\n"));
    }
}

#[rstest]
#[case(&["fd03::20"], "10.244.0.0/16", "fails")]
#[case(&["fd03::20"], "fd00::/8", "unknown")]
#[case(&["10.96.0.20"], "10.244.0.0/16", "unknown")]
#[case(&["10.96.0.20"], "fd00::/8", "fails")]
#[case(&["10.96.0.20", "fd03::20"], "fd00::/8", "unknown")]
#[case(&["10.96.0.20", "fd03::20"], "fd00::/8 10.244.0.0/16", "works")]
fn recorded_dual_stack_pods_need_both_families(
    #[case] service: &[&str],
    #[case] blocks: &str,
    #[case] right: &str,
) {
    let case = case(
        "control-allowed",
        |objects| objects,
        &json!({"from": blocks.split(' ').map(|block| json!({"ipBlock": {"cidr": block}})).collect::<Vec<_>>()}).to_string(),
    );
    case.replace("objects.yaml", "http://api.shop.svc.cluster.local", "");
    case.replace(
        "objects.yaml",
        "clusterIP: 10.96.0.20",
        &format!("clusterIP: '{}', clusterIPs: {}", service[0], json!(service)),
    );
    for node in [1, 2] {
        case.replace(
            "objects.yaml",
            &format!("podIP: 10.244.{node}.10"),
            &format!("podIPs: [{{ip: 10.244.{node}.10}}, {{ip: 'fd0{node}::10'}}]"),
        );
    }
    if service[0].contains(':') {
        case.record("fd01::10", "fd02::10");
    } else {
        case.record("10.244.1.10", "10.244.2.10");
    }
    assert_eq!([case.map(RECORDING), case.draft(RECORDING)], [right; 2]);
    case.add_monitored_policy();
    case.json("learn --input-file flows.jsonl --dir monitored");
    assert_eq!(case.preflight("api") == "works", right == "works");
    if right != "unknown" {
        assert_eq!([case.check(), case.monitor()], [right; 2]);
    }
}

#[rstest]
#[case::end_of_the_tier("", "first.api")]
#[case::passed("{action: Pass}", "api")]
fn a_violation_names_the_tier_that_lacks_a_rule(#[case] rule: &str, #[case] cause: &str) {
    let case = case("control-allowed", |objects| objects, "");
    case.add_object(
        "{apiVersion: projectcalico.org/v3, kind: Tier, metadata: {name: first}, spec: {order: 1}}",
    );
    case.add_object(&format!("{{apiVersion: projectcalico.org/v3, kind: NetworkPolicy, metadata: {{name: first.api, namespace: shop}}, \
        spec: {{tier: first, types: [Ingress], ingress: [{rule}]}}}}"));
    case.add_monitored_policy();
    let output = case.json("violations --input-file flows.jsonl --dir monitored");
    assert_eq!(output["items"][0]["decidedBy"]["name"], cause, "{output}");
}

#[rstest]
#[case("8080", false)]
#[case("22", true)]
fn the_audit_reports_a_denial_between_nodes(#[case] port: &str, #[case] is_denied: bool) {
    let case = on_cilium("v1.20.0", "enable-host-firewall: 'true'");
    case.add_object(&json!({
        "apiVersion": "cilium.io/v2", "kind": "CiliumClusterwideNetworkPolicy", "metadata": {"name": "nodes"},
        "spec": {"nodeSelector": {}, "ingress": [{"fromEntities": ["all"], "toPorts": [{"ports": [{"port": port}]}]}]},
    }).to_string());
    case.record("10.0.0.1", "10.0.0.2");
    let output = case.json(&format!("audit {RECORDING}"));
    assert_eq!(
        items(&output["findings"]).any(|finding| finding["check"] == "denied-connection"),
        is_denied,
        "{output}"
    );
}
