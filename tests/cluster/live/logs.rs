//! The agent as the receiver of a platform's log, which a real OpenTelemetry Collector sends.

use netenf_testkit::log_shipper::LogShipper;
use serde_json::json;

use super::flow::{pod, time};
use super::scenario::{DB_INGRESS, Scenario, provider};

#[test]
fn a_connection_that_the_server_denies_in_a_later_request_gets_no_rule() {
    let scenario = Scenario::create();
    let (client, server) = ("10.250.1.1", "10.250.1.2");
    for (name, address) in [("web", client), ("db", server)] {
        let status = json!({"status": {"podIP": address, "podIPs": [{"ip": address}]}});
        scenario.kubectl().patch_status(&format!("pod/{}", pod(name)), &status);
    }
    let mut arguments = provider("logs", "127.0.0.1:0");
    arguments
        .extend(["--provider-log-format=envoy", "--provider-tls-mode=insecure"].map(String::from));
    let agent = scenario.start("one", &arguments);
    let shipper = LogShipper::start(&agent.address("otlp"), None).unwrap();
    let now = time(0);
    let line = |cluster: &str, port: u16, details: &str| {
        let (client, server) = (format!("{client}:40000"), format!("{server}:{port}"));
        json!({
            "start_time": now, "upstream_cluster": cluster, "response_code_details": details,
            "upstream_local_address": client, "upstream_host": server,
            "downstream_remote_address": client, "downstream_local_address": server,
        })
    };
    shipper
        .write(&[json!({"msg": "ready"}), line("outbound|", 70, ""), line("inbound|", 80, "")])
        .unwrap();
    scenario.await_counts(&[(80, 1)]);
    shipper
        .write(&[line("inbound|", 70, "rbac_access_denied"), line("outbound|", 81, "")])
        .unwrap();
    scenario.await_counts(&[(80, 1), (81, 1)]);
    let gaps = scenario.proposal(DB_INGRESS)["status"]["gaps"].to_string();
    assert!(gaps.contains("Envoy logs no UDP"), "{gaps}");
}
