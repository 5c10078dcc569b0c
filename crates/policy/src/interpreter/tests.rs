use rstest::rstest;

use super::*;
use crate::{
    Labels, NamedPort, Peer, PodEndpoint, PodSet, PolicyObject, Port, PortMatch, PortRange,
    Protocol, Selector, Tier,
};

fn labels(text: &str) -> Labels {
    text.split(',').filter(|l| !l.is_empty()).filter_map(|l| l.split_once('=')).collect()
}

fn select(text: &str) -> Selector {
    Selector::of_labels(labels(text))
}

fn pod(namespace: &str, text: &str, address: &str) -> Endpoint {
    Endpoint::Pod(PodEndpoint {
        namespace: namespace.into(),
        namespace_labels: [("kubernetes.io/metadata.name", namespace)].into_iter().collect(),
        labels: labels(text),
        addresses: vec![address.parse().unwrap()],
        ports: vec![NamedPort { name: "http".into(), protocol: Protocol::Tcp, number: 8080 }],
        ..PodEndpoint::default()
    })
}

/// A policy for `app=db` in `shop`. It allows `app=web` of the same namespace on port 5432, all
/// pods of `ops` on the port named http, and 10.0.0.0/8 without 10.1.0.0/16 on ports 9000 to 9100.
fn policy() -> Policy {
    let port = |range| Some(vec![Port::Protocol(PortMatch { protocol: Protocol::Tcp, range })]);
    let rule = |peer, range| Rule::accept(Some(vec![peer]), port(range));
    let object = PolicyObject::namespaced("NetworkPolicy", "shop", "db");
    Policy {
        ingress: Some(vec![
            rule(
                Peer::Pods(PodSet::in_namespace("shop", select("app=web"))),
                PortRange::Numbers(5432, 5432),
            ),
            rule(
                Peer::Pods(PodSet::by_labels(
                    select("kubernetes.io/metadata.name=ops"),
                    Selector::default(),
                )),
                PortRange::Named("http".into()),
            ),
            rule(
                Peer::block("10.0.0.0/8".parse().unwrap(), vec!["10.1.0.0/16".parse().unwrap()]),
                PortRange::Numbers(9000, 9100),
            ),
        ]),
        ..Policy::new(object, Tier::NETWORK_POLICY, PodSet::in_namespace("shop", select("app=db")))
    }
}

#[rstest]
#[case::own_namespace(pod("shop", "app=web", "10.2.0.1"), 5432, Some(0))]
#[case::other_port(pod("shop", "app=web", "10.2.0.1"), 5433, None)]
#[case::same_labels_elsewhere(pod("test", "app=web", "10.2.0.1"), 5432, None)]
#[case::named_port(pod("ops", "app=any", "10.2.0.1"), 8080, Some(1))]
#[case::range_low(Endpoint::Address("10.9.9.9".parse().unwrap()), 9000, Some(2))]
#[case::range_high(Endpoint::Address("10.9.9.9".parse().unwrap()), 9100, Some(2))]
#[case::beyond_range(Endpoint::Address("10.9.9.9".parse().unwrap()), 9101, None)]
#[case::excepted(Endpoint::Address("10.1.2.3".parse().unwrap()), 9000, None)]
#[case::a_pod_is_in_a_block_too(pod("test", "", "10.2.0.9"), 9000, Some(2))]
fn the_first_matching_rule_allows(
    #[case] source: Endpoint,
    #[case] port: u16,
    #[case] rule: Option<usize>,
) {
    let destination = pod("shop", "app=db,role=main", "10.2.0.2");
    let connection = Connection { source, destination, protocol: Protocol::Tcp, port };
    let verdict = Policies::new([&policy()]).explain(&connection);
    assert!(verdict.egress.is_allowed);
    let policy = policy();
    let expected = match rule {
        Some(index) => {
            let rule = &policy.rules(Direction::Ingress).unwrap()[index];
            DecisionReason::Rule(RuleId::written(&policy, index, rule))
        }
        None => DecisionReason::Isolated(vec![policy.object]),
    };
    assert_eq!(verdict.ingress.reason, expected);
}

#[test]
fn a_pod_that_no_policy_selects_is_not_isolated() {
    let connection = Connection {
        source: pod("shop", "app=web", "10.2.0.1"),
        destination: pod("shop", "app=cache", "10.2.0.3"),
        protocol: Protocol::Tcp,
        port: 1,
    };
    assert_eq!(
        Policies::new([&policy()]).explain(&connection).ingress.reason,
        DecisionReason::Default
    );
}

/// A mesh policy for `app=db` that allows one principal on port 5432 and 7000.
fn mesh_policy(principal: &str) -> Policy {
    let ports = [5432, 7000].map(|port| Port::numbers(Protocol::Tcp, port, port)).to_vec();
    let peers = vec![Peer::Principal(crate::Principal(principal.into()))];
    Policy {
        object: PolicyObject::namespaced("AuthorizationPolicy", "shop", "mesh"),
        tier: Tier::MESH_ALLOW,
        ingress: Some(vec![Rule::accept(Some(peers), Some(ports))]),
        ..policy()
    }
}

/// The NetworkPolicy allows the client on port 5432 only.
#[rstest]
#[case::both_allow("td/ns/shop/sa/web", Protocol::Tcp, 5432, true, "NetworkPolicy shop/db rule 0")]
#[case::prefix("td/ns/shop/*", Protocol::Tcp, 5432, true, "NetworkPolicy shop/db rule 0")]
#[case::suffix("*/sa/web", Protocol::Tcp, 5432, true, "NetworkPolicy shop/db rule 0")]
#[case::mesh_denies(
    "td/ns/shop/sa/api",
    Protocol::Tcp,
    5432,
    false,
    "no rule of AuthorizationPolicy shop/mesh allows it"
)]
#[case::network_denies(
    "*",
    Protocol::Tcp,
    7000,
    false,
    "no rule of NetworkPolicy shop/db allows it"
)]
#[case::both_deny("*", Protocol::Tcp, 80, false, "no rule of NetworkPolicy shop/db allows it")]
fn a_connection_needs_the_permission_of_every_layer(
    #[case] principal: &str,
    #[case] protocol: Protocol,
    #[case] port: u16,
    #[case] is_allowed: bool,
    #[case] reason: &str,
) {
    let Endpoint::Pod(source) = pod("shop", "app=web", "10.1.0.1") else { panic!() };
    let source =
        Endpoint::Pod(PodEndpoint { identity: Some("td/ns/shop/sa/web".into()), ..source });
    let connection =
        Connection { source, destination: pod("shop", "app=db", "10.1.0.2"), protocol, port };
    let decision = Policies::new(&[mesh_policy(principal), policy()]).explain(&connection).ingress;
    assert_eq!((decision.is_allowed, &*decision.reason.to_string()), (is_allowed, reason));
}

#[rstest]
#[case::tcp(Protocol::Tcp, false)]
#[case::udp(Protocol::Udp, true)]
fn a_mesh_denies_only_tcp_to_a_client_without_an_identity(
    #[case] protocol: Protocol,
    #[case] is_allowed: bool,
) {
    let (source, destination) =
        (pod("shop", "app=web", "10.1.0.1"), pod("shop", "app=db", "10.1.0.2"));
    let connection = Connection { source, destination, protocol, port: 5432 };
    assert_eq!(Policies::new([&mesh_policy("*")]).explain(&connection).is_allowed(), is_allowed);
}

#[rstest]
#[case::ingress(Direction::Ingress, "a", Protocol::Tcp, true)]
#[case::reported_by_the_client(Direction::Egress, "a", Protocol::Tcp, true)]
#[case::another_client(Direction::Egress, "b", Protocol::Tcp, false)]
#[case::another_protocol(Direction::Ingress, "a", Protocol::Udp, false)]
fn a_mesh_policy_allows_only_what_its_rules_name(
    #[case] direction: Direction,
    #[case] identity: &str,
    #[case] protocol: Protocol,
    #[case] expected: bool,
) {
    let client = Endpoint::mesh_client(identity);
    assert_eq!(
        mesh_policy("a").allows(direction, &client, Transport::Port(protocol, 5432)),
        expected
    );
}
