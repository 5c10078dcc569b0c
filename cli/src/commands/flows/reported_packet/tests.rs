use std::sync::Arc;

use netenf_learn::{FlowEndpoint, Provider, TcpFlags, Transport};
use rstest::rstest;

use super::*;

fn endpoint(address: &str) -> FlowEndpoint {
    FlowEndpoint { identity: Arc::default(), address: address.parse().ok(), names: vec![] }
}

/// A SYN from 10.1.0.6:40000 to 10.1.0.7:8080.
fn syn() -> Observation {
    Observation {
        time: Some(Timestamp::from_seconds(100)),
        transport: Transport::Tcp(TcpFlags::SYN),
        source_port: Some(40_000),
        destination_port: Some(8080),
        verdict: Verdict::Forwarded,
        ..Observation::new(
            Provider::Hubble,
            Event::Packet,
            endpoint("10.1.0.6"),
            endpoint("10.1.0.7"),
        )
    }
}

fn later(milliseconds: i64) -> Timestamp {
    Timestamp(100_000_000_000 + milliseconds * 1_000_000)
}

#[rstest]
#[case::other_node(Observation { node: Some("n2".into()), time: Some(later(-3)), ..syn() }, false)]
#[case::policy_verdict(Observation { event: Event::PolicyVerdict, ..syn() }, false)]
#[case::to_the_proxy(Observation { verdict: Verdict::Redirected, time: Some(later(1)), ..syn() }, false)]
#[case::sent_again(Observation { time: Some(later(1000)), ..syn() }, true)]
#[case::denied_elsewhere(Observation { verdict: Verdict::Dropped, ..syn() }, true)]
#[case::other_client_port(Observation { source_port: Some(40_001), ..syn() }, true)]
#[case::request_inside(Observation { event: Event::Request, ..syn() }, true)]
#[case::without_address(Observation { source: endpoint(""), ..syn() }, true)]
#[case::without_time(Observation { time: None, ..syn() }, true)]
fn another_report_of_a_packet_is_not_new(#[case] report: Observation, #[case] is_new: bool) {
    let mut packets = ReportedPackets::default();
    assert!(packets.add(&syn()));
    assert_eq!(packets.add(&report), is_new);
}

#[test]
fn both_reports_of_an_aggregated_connection_are_one() {
    let report = |direction| Observation {
        connection_key: Some(7),
        event: Event::Connection,
        source: endpoint(""),
        direction,
        ..syn()
    };
    let mut packets = ReportedPackets::default();
    assert!(packets.add(&report(None)));
    assert!(!packets.add(&report(Some(netenf_learn::Direction::Ingress))));
}
