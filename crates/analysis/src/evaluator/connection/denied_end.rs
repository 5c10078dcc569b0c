//! Finds each end of each hop that denies a call. An answer shows only one of them.

use netenf_objects::Index;
use netenf_policy::{DecisionReason, Direction, Endpoint, Layer};

use super::unknown_address::Name;
use super::{NeededRule, Route};
use crate::hop::{Detour, Ports};
use crate::reachability::{Answer, Reachability};
use crate::route::Hop;

/// The places where policies decide about a hop.
const ENDS: [(Layer, Direction); 3] = [
    (Layer::Network, Direction::Egress),
    (Layer::Network, Direction::Ingress),
    (Layer::Mesh, Direction::Ingress),
];

/// The policies of one layer at one end of a hop, which deny it or may.
#[derive(Debug)]
pub(crate) struct DeniedEnd {
    pub(crate) layer: Layer,
    pub(crate) direction: Direction,
    /// The endpoints at this end.
    pub(crate) subjects: Vec<Endpoint>,
    pub(crate) reason: DecisionReason,
    /// Whether the denial does not depend on something unknown.
    pub(crate) is_certain: bool,
    /// Whether the client bypasses its proxy, and so has no identity in the mesh.
    pub(crate) is_unproxied: bool,
    /// The rules that the network plugin needs at this end.
    pub(crate) needed: Vec<NeededRule>,
}

impl Route<'_> {
    /// The ends that deny the call, and the firewall of a node if that does.
    pub(crate) fn denied_ends(&self, reach: &Reachability) -> Vec<DeniedEnd> {
        let mut ends = Vec::new();
        for hop in self.hops() {
            for (layer, direction) in ENDS {
                let Some(answer) = hop.denial_at(self.index, reach, layer, direction) else {
                    continue;
                };
                let (subjects, _) = direction.subject_and_peer(&hop.clients, &hop.servers);
                let mut needed = hop.needed_rules();
                needed.retain(|rule| rule.direction == direction);
                let end = DeniedEnd::new(layer, direction, answer);
                let is_unproxied =
                    hop.possible_ports().any(|ports| ports.detour == Some(Detour::Unproxied));
                ends.push(DeniedEnd { subjects: subjects.to_vec(), is_unproxied, needed, ..end });
            }
        }
        if let Some((direction, answer)) = self.denial_by_nodes(reach) {
            ends.push(DeniedEnd::new(Layer::Network, direction, answer));
        }
        ends
    }
}

impl DeniedEnd {
    fn new(layer: Layer, direction: Direction, answer: Answer) -> Self {
        let explanation = answer.explanation;
        let (decision, _) = direction.subject_and_peer(explanation.egress, explanation.ingress);
        Self {
            layer,
            direction,
            subjects: Vec::new(),
            reason: decision.reason,
            is_certain: answer.doubt.is_none(),
            is_unproxied: false,
            needed: Vec::new(),
        }
    }
}

impl Hop<'_> {
    fn denial_at(
        &self,
        index: &Index,
        reach: &Reachability,
        layer: Layer,
        direction: Direction,
    ) -> Option<Answer> {
        let evaluate = |all: &Ports| {
            let port = Some(all.at(direction, layer)?);
            let none = Ports { egress: None, ingress: None, mesh: None, ..all.clone() };
            let ports = match (layer, direction) {
                (Layer::Network, Direction::Egress) => Ports { egress: port, ..none },
                (Layer::Network, Direction::Ingress) => Ports { ingress: port, ..none },
                (Layer::Mesh, _) => Ports { mesh: port, ..none },
            };
            if let Some(name) = Name::among(index, self.ends()) {
                return name.evaluate(reach, self.ends(), &ports);
            }
            // Only the client's policies see a Service that is not translated yet.
            if ports.egress.is_none() {
                return reach.check(&self.clients, &self.servers, ports);
            }
            let (servers, ports) = self.as_evaluated(reach, &ports);
            reach.check(&self.clients, &servers, ports)
        };
        self.possible_ports().filter_map(evaluate).find(|answer| answer.denied > 0)
    }
}
