//! Compares the engine with the interpreter for endpoints that are described by their properties.

use proptest::collection::vec;

use super::generate::{conditional_policy, endpoint};
use super::*;
use crate::connectivity::allowed_transports;
use crate::endpoint::unrestricted_reason;
use crate::{Connection, Endpoint, Layer, Policies, Transport};

/// Asserts that both evaluators decide alike about all transports, and about those of `packets` for
/// the same reason.
fn assert_same_rules(
    (rules, policies): (PairRules<'_>, &Policies<'_>),
    (direction, source, destination): (Direction, &Endpoint, &Endpoint),
    packets: &[Packet],
) {
    let named_ports = destination.named_ports();
    let decisions = policies.transport_decisions(direction, source, destination);
    assert_eq!(rules.allowed_transports(named_ports), allowed_transports(&decisions));
    for transport in packets.iter().map(|packet| packet.transport) {
        let Transport::Port(protocol, port) = transport else { continue };
        let (source, destination) = (source.clone(), destination.clone());
        let connection = Connection { source, destination, protocol, port };
        let explained = policies.explain_direction(direction, &connection);
        let [network, mesh] =
            Layer::ALL.map(|layer| rules.describe(rules.decide(layer, transport, named_ports)));
        assert_eq!(rules.allows(transport, named_ports), explained.is_allowed);
        assert_eq!(network.and(mesh), ExplainedDecision { nearest_rule: None, ..explained });
    }
}

/// Checks the policies in force, and each staged policy as if it alone came into force.
fn check_pair(engine: &Engine, source: &Endpoint, destination: &Endpoint, packets: &[Packet]) {
    let Cluster { policies, dns, .. } = engine.cluster();
    let all = || policies.values().map(|policy| &**policy);
    let [from, to] = [source, destination].map(|endpoint| engine.compile_endpoint(endpoint, dns));
    for direction in Direction::BOTH {
        if unrestricted_reason(direction, source, destination).is_some() {
            continue;
        }
        let (rules, side) =
            (engine.between(direction, &from, &to), (direction, source, destination));
        assert_same_rules(
            (rules, &Policies::new(all()).with_domains(dns, Duration::ZERO)),
            side,
            packets,
        );
        let mut staged = Vec::new();
        for (policy, rules) in rules.with_each_staged() {
            let in_force = Policy { is_staged: false, ..Policy::clone(policy) };
            let policies = Policies::new(
                [&in_force].into_iter().chain(policies.values().map(|policy| &**policy)),
            )
            .with_domains(dns, Duration::ZERO);
            assert_same_rules((rules, &policies), side, packets);
            staged.push(&**policy);
        }
        let (subject, compiled) = direction.subject_and_peer((source, &from), (destination, &to)).0;
        let applies =
            |policy: &&Policy| policy.selects(subject) && policy.rules(direction).is_some();
        let mut expected: Vec<&Policy> = all().filter(applies).collect();
        expected.sort_by_key(|policy| policy.precedence());
        let selecting = engine.selecting(direction, compiled).map(|policy| &**policy);
        assert_eq!(selecting.collect::<Vec<_>>(), expected);
        expected.retain(|policy| policy.is_staged && policy.tier.isolates());
        assert_eq!(staged, expected);
    }
}

proptest! {
    #![proptest_config(cases(600))]

    #[test]
    fn decides_like_the_interpreter_with_conditions(
        cluster in cluster(),
        policies in vec(conditional_policy(), 1..6),
        pairs in vec((endpoint(), endpoint()), 6),
        packets in packets(),
    ) {
        let mut engine = Engine::new(cluster);
        for policy in policies {
            engine.apply_policy(policy);
        }
        engine.compile();
        for (source, destination) in &pairs {
            check_pair(&engine, source, destination, &packets[..4]);
        }
    }

    #[test]
    fn a_permissive_engine_allows_exactly_what_is_allowed_or_unknown(
        written in vec(conditional_policy(), 1..6),
        pairs in vec((endpoint(), endpoint()), 6),
        packets in packets(),
    ) {
        let engine = Engine::permissive(written.into_iter().map(Into::into));
        let written = Policies::new(engine.cluster().policies.values().map(|policy| &**policy));
        for ((source, destination), packet) in pairs.into_iter().zip(packets) {
            let Transport::Port(protocol, port @ 1..) = packet.transport else { continue };
            let connection = Connection { source, destination, protocol, port };
            let Connection { source, destination, .. } = &connection;
            let [from, to] = [source, destination].map(|end| engine.compile_endpoint(end, &engine.cluster().dns));
            for direction in Direction::BOTH {
                if unrestricted_reason(direction, source, destination).is_some() {
                    continue;
                }
                let may_work = written.explain_direction(direction, &connection).is_allowed
                    || written.doubt_in(&[direction], &connection).is_some();
                let (rules, ports) = (engine.between(direction, &from, &to), destination.named_ports());
                prop_assert_eq!(rules.allows(packet.transport, ports), may_work);
                let possible = written.possible_transports(direction, source, destination);
                prop_assert_eq!(possible.contains(packet.transport), may_work);
                prop_assert_eq!(rules.allowed_transports(ports), possible);
            }
        }
    }

    #[test]
    fn an_engine_that_got_other_policies_decides_like_the_interpreter(
        before in cluster(),
        after in cluster(),
        kept in 0_usize..6,
        pairs in vec((endpoint(), endpoint()), 4),
        packets in packets(),
    ) {
        let mut policies = after.policies;
        policies.extend(before.policies.clone().into_iter().take(kept));
        let mut engine = Engine::new(before.clone());
        engine.compile();
        for object in before.policies.keys().filter(|object| !policies.contains_key(object)) {
            engine.delete_policy(object);
        }
        for policy in policies.values() {
            engine.apply_policy(policy.clone());
        }
        engine.compile();
        prop_assert_eq!(&engine.cluster().policies, &policies);
        for (source, destination) in &pairs {
            check_pair(&engine, source, destination, &packets[..4]);
        }
    }
}
