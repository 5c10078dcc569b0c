//! The rules that the network plugin needs for a route. All that writes a rule starts from these.

use std::net::IpAddr;
use std::sync::Arc;

use netenf_policy::{Direction, Endpoint, Labels};

use super::{Hop, Route};
use crate::hop::Detour;

/// A rule that one end of a hop needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NeededRule {
    /// The direction of the policy.
    pub direction: Direction,
    /// Whose policy needs it.
    pub subject: HopEnd,
    /// The peer of the rule.
    pub peer: HopEnd,
    /// The port, in the protocol of the call.
    pub port: u16,
    /// Why it is not for the ends and the port of the call.
    pub detour: Option<Detour>,
}

/// One end of a hop.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum HopEnd {
    /// The client or the server of the call.
    Own,
    /// The pods of a proxy between them, by namespace and labels.
    Proxy(Arc<str>, Labels),
    /// A Service, by namespace and selector. Any selector that matches these labels opens it.
    Service(Arc<str>, Labels),
    /// An address of a node or a Service.
    Address(IpAddr),
}

impl Route<'_> {
    /// The rules that let the call pass, also if the objects leave its way in doubt.
    pub fn needed_rules(&self) -> Vec<NeededRule> {
        let mut rules = Vec::new();
        for rule in self.hops().flat_map(Hop::needed_rules) {
            if !rules.contains(&rule) {
                rules.push(rule);
            }
        }
        rules
    }
}

impl Hop<'_> {
    fn needed_rules(&self) -> Vec<NeededRule> {
        let mut rules = Vec::new();
        for ports in self.possible_ports() {
            let mut add = |direction, subject: &HopEnd, peers: Vec<HopEnd>, port| {
                rules.extend(peers.into_iter().map(|peer| NeededRule {
                    direction,
                    subject: subject.clone(),
                    peer,
                    port,
                    detour: ports.detour.clone(),
                }));
            };
            if let Some(port) = ports.egress {
                let (servers, port) = self.servers_for_rule(port);
                add(Direction::Egress, &self.client_end, servers, port);
            }
            if let Some(port) = ports.ingress {
                add(Direction::Ingress, &self.server_end, self.clients_for_rule(), port);
            }
        }
        rules
    }

    fn servers_for_rule(&self, port: u16) -> (Vec<HopEnd>, u16) {
        match &self.service {
            Some(service) if service.is_first_port() => (
                vec![HopEnd::Service(service.pod.namespace.clone(), service.pod.labels.clone())],
                service.target,
            ),
            Some(service) => {
                (service.pod.addresses.iter().copied().map(HopEnd::Address).collect(), service.port)
            }
            None => (vec![self.server_end.clone()], port),
        }
    }

    fn clients_for_rule(&self) -> Vec<HopEnd> {
        let nodes = self.clients.iter().filter(|client| matches!(client, Endpoint::Node { .. }));
        let addresses: Vec<_> =
            nodes.flat_map(Endpoint::addresses).copied().map(HopEnd::Address).collect();
        if addresses.is_empty() { vec![self.client_end.clone()] } else { addresses }
    }
}
