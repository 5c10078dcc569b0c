use rstest::rstest;
use serde_json::{Value, json};

use crate::Record;
use crate::ztunnel::FORMAT;

use super::*;

/// The denial of a dry run at the second 10. Clients outside the mesh have no address in it.
fn decision(client: Option<&str>) -> Value {
    json!({
        "time": "2026-09-01T10:00:10.001Z", "scope": "ztunnel::state", "policy": "shop/lock",
        "message": "dry-run: deny policy match", "proxy": {"wl": "shop/db-0"},
        "inbound": client.map(|peer| json!({"peer": peer})),
    })
}

/// A connection from the second 10 to the second 50, with changed fields.
fn access(changes: &Value) -> Value {
    let mut line = json!({
        "time": "2026-09-01T10:00:50Z", "scope": "access", "message": "connection complete",
        "src.addr": CLIENT, "src.identity": "spiffe://cluster.local/ns/shop/sa/web",
        "dst.addr": "10.0.0.2:15008", "dst.hbone_addr": "10.0.0.2:5432", "dst.workload": "db-0",
        "dst.namespace": "shop", "direction": "inbound", "duration": "40000ms",
    });
    line.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
    line
}

const CLIENT: &str = "10.0.0.1:40000";

#[rstest]
#[case::same_connection(Some(CLIENT), json!({}), Verdict::Audit)]
#[case::other_client(Some("10.0.0.1:40001"), json!({}), Verdict::Forwarded)]
#[case::other_pod(Some(CLIENT), json!({"dst.workload": "db-1"}), Verdict::Forwarded)]
#[case::later_in_the_tunnel(Some(CLIENT), json!({"duration": "5ms"}), Verdict::Forwarded)]
#[case::earlier_in_the_tunnel(Some(CLIENT), json!({"duration": "45000ms"}), Verdict::Forwarded)]
#[case::outbound(Some(CLIENT), json!({"direction": "outbound"}), Verdict::Forwarded)]
#[case::failed(Some(CLIENT), json!({"error": "io error"}), Verdict::Failed)]
#[case::outside_the_mesh(None, json!({"src.identity": null}), Verdict::Audit)]
#[case::other_outside(None, json!({"src.identity": null, "duration": "39900ms"}), Verdict::Forwarded)]
fn a_decision_joins_only_its_own_connection(
    #[case] client: Option<&str>,
    #[case] changes: Value,
    #[case] expected: Verdict,
) {
    let mut decoder = FORMAT.decoder();
    let [_, first, second] = [decision(client), access(&changes), access(&changes)].map(|line| {
        let Ok(Some(Record::Flow(flow))) = decoder.decode(line.to_string().as_bytes()) else {
            panic!("{line} is not a flow")
        };
        (flow.verdict, flow.denied_by.map(|policy| policy.name.to_string()))
    });
    assert_eq!(first, (expected, (expected == Verdict::Audit).then(|| "lock".to_owned())));
    assert_ne!(second.0, Verdict::Audit);
}
