use proptest::prelude::*;
use rstest::rstest;
use serde_json::json;

use super::*;

proptest! {
    #[test]
    fn sorts_the_ports_of_a_principal(ports in prop::collection::vec(1..20_000u16, 1..20)) {
        let mut body = IstioPolicySpec::default();
        for port in &ports {
            add_principal(&mut body, "cluster.local/ns/a/sa/b", *port);
        }
        let mut expected = ports.clone();
        expected.sort_unstable();
        expected.dedup();
        let found = body.rules[0].to[0].operation.ports.iter().map(|port| port.parse().unwrap());
        prop_assert_eq!(found.collect::<Vec<u16>>(), expected);
        prop_assert_eq!(body.rules.len(), 1);
    }
}

#[test]
fn adds_no_port_to_a_principal_with_every_port() {
    let mut body = IstioPolicySpec::default();
    add_principal(&mut body, "a", 1);
    for open in [Vec::new(), vec![IstioTo { operation: IstioOperation::default() }]] {
        body.rules[0].to = open;
        assert_eq!(add_principal(&mut body, "a", 2), Addition::Present);
    }
}

#[rstest]
#[case::exact("cluster.local/ns/a/sa/b", "cluster.local/ns/a/sa/b", true)]
#[case::any("*", "cluster.local/ns/a/sa/b", true)]
#[case::suffix("*/ns/a/sa/b", "cluster.local/ns/a/sa/b", true)]
#[case::prefix("cluster.local/ns/a/*", "cluster.local/ns/a/sa/b", true)]
#[case::other_prefix("cluster.local/ns/c/*", "cluster.local/ns/a/sa/b", false)]
#[case::empty("", "cluster.local/ns/a/sa/b", false)]
fn matches_principals_as_istio_does(
    #[case] pattern: &str,
    #[case] identity: &str,
    #[case] is_admitted: bool,
) {
    let rule = json!({"from": [{"source": {"principals": [pattern]}}],
        "to": [{"operation": {"ports": ["80"]}}]});
    let body = serde_json::from_value(json!({"selector": {}, "rules": [rule]})).unwrap();
    assert_eq!(istio_allows(&body, identity, 80), is_admitted);
    assert!(!istio_allows(&body, identity, 81));
}

/// Whether the body admits the identity on a TCP port.
pub(super) fn istio_allows(body: &IstioPolicySpec, identity: &str, port: u16) -> bool {
    let policy = netenf_objects::translation::authorization_policy("", "", "", body);
    let transport = netenf_policy::Transport::Port(netenf_policy::Protocol::Tcp, port);
    policy.allows(
        netenf_policy::Direction::Ingress,
        &netenf_policy::Endpoint::mesh_client(identity),
        transport,
    )
}
