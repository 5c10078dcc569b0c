//! The rules that the network plugin needs for a route. All that writes a rule starts from these.

use std::net::IpAddr;
use std::sync::Arc;

use netenf_objects::Index;
use netenf_policy::{Direction, Endpoint, Labels, Protocol};

use super::{Call, CallEnds, Hop, Role, Route, Via, waypoint};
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

impl NeededRule {
    /// The rules that let a call pass on each of `ways`, also if the objects leave its route in doubt.
    pub fn on_ways(
        index: &Index,
        CallEnds { clients, servers }: CallEnds<'_>,
        transport: (Protocol, u16),
        ways: &[Via],
    ) -> Vec<Self> {
        let mut rules = Vec::new();
        for via in ways {
            let route = Route::new(index, None, Call { clients, servers, transport, via });
            for rule in route.hops().flat_map(Hop::needed_rules) {
                if !rules.contains(&rule) {
                    rules.push(rule);
                }
            }
        }
        rules
    }
}

impl From<&Role> for HopEnd {
    fn from(role: &Role) -> Self {
        match role {
            Role::Own
            | Role::WithProxy
            | Role::WithoutProxy
            | Role::NodeClient
            | Role::BehindWaypoint(_)
            | Role::AtWaypoint(_) => Self::Own,
            Role::Waypoint(passed) => {
                let (namespace, labels) = waypoint::selector_of(passed);
                Self::Proxy(namespace, labels)
            }
            Role::Address(address) => Self::Address(*address),
        }
    }
}

impl Hop<'_> {
    pub(in crate::evaluator) fn needed_rules(&self) -> Vec<NeededRule> {
        let mut rules = Vec::new();
        for ports in self.possible_ports() {
            let mut add = |direction, subject: &Role, peers: Vec<HopEnd>, port| {
                rules.extend(peers.into_iter().map(|peer| NeededRule {
                    direction,
                    subject: subject.into(),
                    peer,
                    port,
                    detour: ports.detour.clone(),
                }));
            };
            if let Some(port) = ports.egress {
                let (servers, port) = self.servers_for_rule(port);
                add(Direction::Egress, &self.client_role, servers, port);
            }
            if let Some(port) = ports.ingress {
                add(Direction::Ingress, &self.server_role, self.clients_for_rule(), port);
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
            None => (vec![HopEnd::from(&self.server_role)], port),
        }
    }

    fn clients_for_rule(&self) -> Vec<HopEnd> {
        let nodes = self.clients.iter().filter(|client| matches!(client, Endpoint::Node { .. }));
        let addresses: Vec<_> =
            nodes.flat_map(Endpoint::addresses).copied().map(HopEnd::Address).collect();
        if addresses.is_empty() { vec![HopEnd::from(&self.client_role)] } else { addresses }
    }
}
