use rstest::rstest;
use serde_json::{Value, json};

use super::*;

/// TCP ports.
fn tcp(ports: &[u16]) -> TransportSet {
    let mut transports = TransportSet::default();
    for port in ports {
        transports.insert(Protocol::Tcp, *port..=*port);
    }
    transports
}

#[rstest]
#[case::nothing(tcp(&[]), tcp(&[]), "nothing", json!([]))]
#[case::between_all(tcp(&[80]), tcp(&[80]), "80/TCP", json!([{"protocol": "TCP", "port": 80}]))]
#[case::between_some(
    tcp(&[80]), tcp(&[]), "80/TCP (only for some pods)", json!([{"protocol": "TCP", "port": 80, "allPods": false}])
)]
#[case::more_between_some(
    tcp(&[80, 443]), tcp(&[80]), "80/TCP,443/TCP (only for some pods)",
    json!([{"protocol": "TCP", "port": 80}, {"protocol": "TCP", "port": 443, "allPods": false}])
)]
#[case::everything_between_some(
    TransportSet::all(), tcp(&[]), "everything (only for some pods)",
    json!([
        {"protocol": "TCP", "allPods": false}, {"protocol": "UDP", "allPods": false},
        {"protocol": "SCTP", "allPods": false}, {"protocol": "Other", "allPods": false},
    ])
)]
fn marks_ports_that_only_some_pods_may_use(
    #[case] some: TransportSet,
    #[case] all: TransportSet,
    #[case] text: &str,
    #[case] json: Value,
) {
    let allowed = AllowedTransports { any_pair: some, every_pair: all };
    assert_eq!((ports_text(&allowed).as_str(), json!(ports_json(&allowed))), (text, json));
}

#[test]
fn a_range_of_some_pods_is_not_split_at_the_ports_of_all() {
    let mut every_port = TransportSet::default();
    every_port.insert(Protocol::Tcp, 1..=u16::MAX);
    let allowed = AllowedTransports { any_pair: every_port, every_pair: tcp(&[5432]) };
    assert_eq!(ports_text(&allowed), "5432/TCP,all-TCP (only for some pods)");
}
