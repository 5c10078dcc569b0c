use std::time::Duration;

use proptest::prelude::*;

use super::*;
use crate::cluster::Cluster;
use crate::endpoint::Connection;
use crate::engine::tests::generate::{cluster, packets};
use crate::explanation::ExplainedDecision;
use crate::packet::Packet;

/// The decision about a transport. Exactly one of `decisions` must contain it.
fn decision(decisions: &[TransportDecision], transport: Transport) -> (bool, &DecisionReason) {
    let holding: Vec<&TransportDecision> =
        decisions.iter().filter(|part| part.transports.contains(transport)).collect();
    let [part] = holding[..] else { panic!("{} parts hold {transport:?}", holding.len()) };
    (part.is_allowed, &part.reason)
}

fn check(cluster: &Cluster, packet: &Packet) {
    let Transport::Port(protocol, port @ 1..) = packet.transport else { return };
    let policies = Policies::new(cluster.policies.values().map(|policy| &**policy))
        .with_domains(&cluster.dns, Duration::ZERO);
    let endpoint = |address| cluster.endpoint(cluster.pod_at(address), address);
    let (source, destination) = (endpoint(packet.source), endpoint(packet.destination));
    let [egress, ingress] = [(Direction::Egress, &source), (Direction::Ingress, &destination)].map(
        |(direction, endpoint)| {
            let decisions = policies.transport_decisions(direction, &source, &destination);
            assert_eq!(
                policies.selecting(endpoint).transport_decisions(direction, &source, &destination),
                decisions
            );
            decisions
        },
    );
    let explanation = policies.explain(&Connection { source, destination, protocol, port });
    let same = |decisions: &[TransportDecision], decision: &ExplainedDecision| {
        assert_eq!(
            self::decision(decisions, packet.transport),
            (decision.is_allowed, &decision.reason)
        );
    };
    same(&egress, &explanation.egress);
    same(&ingress, &explanation.ingress);
    for decisions in [egress, ingress] {
        let all =
            decisions.iter().fold(TransportSet::default(), |all, part| all.union(&part.transports));
        assert!(all.is_all());
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 1_000, ..ProptestConfig::default() })]

    #[test]
    fn the_decisions_equal_those_for_single_ports(cluster in cluster(), packets in packets()) {
        for packet in &packets {
            check(&cluster, packet);
        }
    }
}
