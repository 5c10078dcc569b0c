use netenf_api::WorkloadNetworkPolicyProposal;
use netenf_objects::object::parse_objects;
use rstest::rstest;
use serde_json::json;

use super::*;

const HOUR: i64 = 3_600;

/// The proposal of `web`, whose stored last call to `db` is at the time 0.
fn proposal() -> Resource {
    let (time, db) = ("1970-01-01T00:00:00Z", json!({"matchLabels": {"app": "db"}}));
    let shop = json!({"matchLabels": {"kubernetes.io/metadata.name": "shop"}});
    let proposal = json!({
        "metadata": {"name": "deployment-web-egress", "namespace": "shop"},
        "spec": {
            "backend": "kubernetes", "direction": "Egress",
            "targetRef": {"kind": "Deployment", "name": "web"},
            "kubernetes": {
                "podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"],
                "egress": [{
                    "to": [{"namespaceSelector": shop, "podSelector": db}],
                    "ports": [{"protocol": "TCP", "port": 5432}],
                }],
            },
        },
        "status": {"learnedSince": time, "rules": [{
            "peer": {"kind": "Deployment", "namespace": "shop", "name": "db"}, "selector": db,
            "port": 5432, "protocol": "TCP", "provenance": "observed", "count": 1,
            "firstSeen": time, "lastSeen": time,
        }]},
    });
    serde_json::from_value::<WorkloadNetworkPolicyProposal>(proposal).unwrap().into()
}

fn cluster(deployments: &[&str]) -> Index {
    let deployments = deployments.iter().map(|name| {
        let labels = json!({"app": name});
        json!({
            "apiVersion": "apps/v1", "kind": "Deployment",
            "metadata": {"name": name, "namespace": "shop"},
            "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}}},
        })
    });
    let node = json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}});
    let objects = deployments.chain([node]);
    Index::of(objects.flat_map(|object| parse_objects("test", &object.to_string()).0))
}

#[rstest]
#[case::agent_has_counted_all(Some(0), 24)]
#[case::leader_has_changed(Some(10 * HOUR), 34)]
#[case::agent_was_not_asked(None, 48)]
fn an_old_time_is_not_taken_for_silence(
    #[case] counted_since: Option<i64>,
    #[case] first_hour: i64,
    #[values(&["web", "db"], &["web"])] deployments: &[&str],
) {
    let (proposal, index) = (proposal(), cluster(deployments));
    let is_removed = |hour: &i64| {
        let usage = Usage {
            index: &index,
            edges: &[],
            timeline: &Timeline::AgentUntil(hour * HOUR),
            counted_since,
            table_gaps: &BTreeMap::new(),
            active: &BTreeMap::new(),
            declared: &[],
            limit: 24 * HOUR,
        };
        usage.find([&proposal]).iter().any(|unused| unused.keep.is_none())
    };
    assert_eq!((0..100).find(is_removed), Some(first_hour));
}
