use std::sync::Arc;

use netenf_learn::PolicyRef;
use netenf_learn::proposal::{ObservedEndpoint, Peer};
use rstest::rstest;
use serde_json::json;

use super::*;
use crate::monitor::MonitoredPolicy;

fn denials_by_others(index: &Index, ours: &[MonitoredPolicy], all: &[Denial]) -> Vec<Violation> {
    let cache = &mut EndpointCache::default();
    let drops = Monitor::new(index, ours).attribute_drops(index, all, Mode::Protect, cache);
    drops.into_iter().flatten().collect()
}

fn endpoint(name: &str) -> ObservedEndpoint {
    let peer = Peer {
        kind: Some("Deployment".into()),
        namespace: Some("shop".into()),
        name: Some(name.into()),
        ..Peer::default()
    };
    ObservedEndpoint { peer, labels: None }
}

fn denial(kind: &str, namespace: Option<&str>, name: &str) -> Denial {
    let by =
        PolicyRef { kind: kind.into(), namespace: namespace.map(Into::into), name: name.into() };
    Denial {
        other_protocol: None,
        kind: None,
        source: endpoint("web"),
        destination: endpoint("db"),
        direction: Some(learn::Direction::Egress),
        protocol: Some(netenf_policy::Protocol::Tcp),
        port: Some(5432),
        by: Some(Arc::new(by)),
        count: 4,
        observations: 8,
        first: Some(learn::Timestamp::from_seconds(100)),
        last: Some(learn::Timestamp::from_seconds(200)),
    }
}

fn ours() -> MonitoredPolicy {
    let spec =
        json!({"backend": "kubernetes", "mode": "protect", "kubernetes": {"podSelector": {}}});
    let spec = serde_json::from_value(spec).unwrap();
    MonitoredPolicy::new("WorkloadNetworkPolicy", "shop", "deployment-web-egress", &spec).unwrap()
}

#[rstest]
#[case::other_name("NetworkPolicy", Some("shop"), "lockdown", true)]
#[case::other_namespace("NetworkPolicy", Some("ops"), "deployment-web-egress", true)]
#[case::other_kind("CiliumNetworkPolicy", Some("shop"), "deployment-web-egress", true)]
#[case::cluster_wide("GlobalNetworkPolicy", None, "lockdown", true)]
#[case::ours("NetworkPolicy", Some("shop"), "deployment-web-egress", false)]
#[case::ours_without_a_kind("", Some("shop"), "deployment-web-egress", false)]
fn finds_denials_by_policies_of_others(
    #[case] kind: &str,
    #[case] namespace: Option<&str>,
    #[case] name: &str,
    #[case] is_listed: bool,
) {
    let found = denials_by_others(&Index::default(), &[ours()], &[denial(kind, namespace, name)]);
    assert_eq!(found.len(), usize::from(is_listed), "{found:?}");
}

#[test]
fn names_the_policy_and_the_connection() {
    let found = denials_by_others(
        &Index::default(),
        &[],
        &[denial("CiliumNetworkPolicy", Some("ops"), "lockdown")],
    );
    let workload = |name: &str| json!({"kind": "Deployment", "namespace": "shop", "name": name});
    let expected = json!([{
        "id": found[0].id, "direction": "Egress", "source": workload("web"), "dest": workload("db"),
        "protocol": "TCP", "dstPort": 5432, "action": "protect", "reason": "DeniedByPolicy",
        "decidedBy": {"tier": "NetworkPolicy", "kind": "CiliumNetworkPolicy", "namespace": "ops", "name": "lockdown"},
        "count": 4, "firstSeen": "1970-01-01T00:01:40Z", "lastSeen": "1970-01-01T00:03:20Z",
    }]);
    assert_eq!(serde_json::to_value(&found).unwrap(), expected);
}

/// A denial is listed even if the source reports neither port nor protocol.
#[test]
fn keeps_denials_with_missing_details() {
    let mut denial = denial("AdminNetworkPolicy", None, "lockdown");
    (denial.protocol, denial.port, denial.first, denial.last) = (None, None, None, None);
    let found = denials_by_others(&Index::default(), &[], &[denial]);
    assert_eq!((found[0].protocol, found[0].dst_port), (Protocol::Other, None));
}
