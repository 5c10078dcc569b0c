//! Gives the example pods the named ports that rules ask for, since only real pods know their numbers.

use std::collections::BTreeSet;

use netenf_analysis::reachability::example::PolicyChange;
use netenf_policy::{
    Direction, Endpoint, NamedPort, Port, PortMatch, PortRange, Protocol, Rule, Transport,
    TransportSet,
};
use netenf_proposals::text::transports_text;

use super::Versions;

/// The names in some rules, each with one of the highest numbers, which rules hardly have.
pub(super) struct PortNames {
    direction: Direction,
    ports: Vec<NamedPort>,
}

impl PortNames {
    pub(super) fn of(policies: &Versions<'_>, direction: Direction) -> Self {
        let rules =
            policies.iter().flatten().filter_map(|policy| policy.rules(direction)).flatten();
        let names =
            rules.flat_map(|rule| rule.ports.iter().flatten()).filter_map(|port| match port {
                Port::Named(name) => Some((name.clone(), Protocol::Tcp)),
                Port::Protocol(PortMatch { protocol, range: PortRange::Named(name) }) => {
                    Some((name.clone(), *protocol))
                }
                Port::Protocol(_) | Port::Other(_) | Port::Unknown => None,
            });
        let numbered = names.collect::<BTreeSet<_>>().into_iter().zip((1..u16::MAX).rev());
        Self {
            direction,
            ports: numbered
                .map(|((name, protocol), number)| NamedPort { name, protocol, number })
                .collect(),
        }
    }

    pub(super) fn add_to(&self, mut example: Endpoint) -> Endpoint {
        if let Endpoint::Pod(pod) = &mut example {
            pod.ports.clone_from(&self.ports);
        }
        example
    }

    /// The ports of a rule between the subject of `change` and `peer`.
    pub(super) fn ports_of(
        &self,
        rule: &Rule,
        peer: &Endpoint,
        change: &PolicyChange<'_>,
    ) -> TransportSet {
        let (_, server) = self.direction.subject_and_peer(change.subject(), peer);
        rule.transports(server.named_ports())
    }

    /// The ports in words, with the names in place of their numbers.
    pub(super) fn describe(&self, ports: &TransportSet) -> String {
        if ports.is_all() {
            return "every port".to_owned();
        }
        let (mut numbers, mut words) = (ports.clone(), Vec::new());
        for NamedPort { name, protocol, number } in &self.ports {
            let is_in_range = ports.contains(Transport::Port(*protocol, u16::MAX));
            if ports.contains(Transport::Port(*protocol, *number)) && !is_in_range {
                let mut own = TransportSet::default();
                own.insert(*protocol, *number..=*number);
                numbers = numbers.difference(&own);
                words.push(format!("{name}/{}", protocol.name()));
            }
        }
        if !numbers.is_empty() {
            words.insert(0, transports_text(&numbers));
        }
        words.join(",")
    }
}
