//! Evaluates one hop for all pairs of its endpoints.

use netenf_learn::mesh::Tunnel;
use netenf_policy::endpoint::unrestricted_reason;
use netenf_policy::{
    Connection, DecisionReason, Direction, Doubt, Endpoint, ExplainedDecision, Explanation, Layer,
    Locality, Policies, Protocol, Rule, RuleId, Transport,
};

use super::Reachability;
use super::equivalence::{EndpointPair, EquivalenceClass, representative_pairs};
use crate::hop::Ports;
use crate::monitor::{EdgeVerdict, SideVerdict};

/// Whether a connection is allowed between all pairs of endpoints of a query.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Answer {
    /// The explanation for a denied pair, or else for any pair.
    pub explanation: Explanation,
    /// The pair that the explanation is about.
    pub endpoints: (Endpoint, Endpoint),
    /// The ports that it is about.
    pub ports: Ports,
    /// Number of pairs that policies can treat differently.
    pub pairs: usize,
    /// Number of them for which the connection is denied.
    pub denied: usize,
    /// Set if no pair is certainly denied, and one may be.
    pub doubt: Option<Doubt>,
    /// Whether that is because the address of a domain name is not known.
    pub depends_on_address: bool,
    /// The rules by which only some HTTP requests pass, if the connection is allowed.
    pub narrowing: Vec<RuleId>,
}

/// What an [`Answer`] comes to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    /// All pairs are allowed.
    Works,
    /// Some pairs are denied.
    WorksForSome,
    /// All pairs are denied.
    Fails,
    /// No pair is certainly denied, and one may be.
    Unknown,
}

/// The policies of one layer at one end, and the connection that they see.
struct Stage<'a> {
    direction: Direction,
    policies: Policies<'a>,
    connection: Connection,
}

impl Reachability {
    /// Whether `ports` are allowed from each of `sources` to each of `destinations`, over IPv4 and
    /// IPv6 as far as both have addresses. `None` if no pair has addresses of the same family.
    pub(in crate::evaluator) fn check(
        &self,
        sources: &[Endpoint],
        destinations: &[Endpoint],
        ports: impl Into<Ports>,
    ) -> Option<Answer> {
        let ports = ports.into();
        let [sources, destinations] =
            [sources, destinations].map(|endpoints| self.equivalence_classes(endpoints));
        let pairs: Vec<_> = representative_pairs(&sources, &destinations).collect();
        let denied: Vec<_> =
            pairs.iter().filter(|pair| !pair.allows(&self.engine, &ports)).collect();
        let certain = denied.iter().find(|pair| self.doubt(pair, &ports).is_none());
        let shown = certain.or(denied.first()).copied().or(pairs.first())?;
        let stages = self.stages(shown, &ports);
        let [egress, ingress] = Direction::BOTH.map(|direction| {
            let of_direction = stages.iter().filter(|stage| stage.direction == direction);
            of_direction.map(Stage::explain).reduce(ExplainedDecision::and).unwrap_or(
                ExplainedDecision {
                    is_allowed: true,
                    reason: DecisionReason::Default,
                    nearest_rule: None,
                },
            )
        });
        let passed = stages.iter().filter(|_| denied.is_empty());
        Some(Answer {
            doubt: self.doubt(shown, &ports),
            depends_on_address: false,
            narrowing: passed.flat_map(Stage::narrowing_rules).collect(),
            explanation: Explanation { egress, ingress },
            endpoints: (shown.source.clone(), shown.destination.clone()),
            ports,
            pairs: pairs.len(),
            denied: denied.len(),
        })
    }

    /// Whether [`check`](Self::check) denies no pair. Without an explanation, the time does not
    /// grow with the rules that do not match.
    pub(in crate::evaluator) fn allows(&self, ends: [&[Endpoint]; 2], ports: &Ports) -> bool {
        let [sources, destinations] = ends.map(|endpoints| self.equivalence_classes(endpoints));
        representative_pairs(&sources, &destinations).all(|pair| pair.allows(&self.engine, ports))
    }

    /// Whether the network lets all clients open `tunnel` to all servers.
    pub(crate) fn allows_tunnel(
        &self,
        [clients, servers]: [&[EquivalenceClass]; 2],
        tunnel: Tunnel,
    ) -> bool {
        let ports = Ports { mesh: None, ..(Protocol::Tcp, tunnel.port()).into() };
        representative_pairs(clients, servers).all(|pair| pair.allows(&self.engine, &ports))
    }

    /// The strictest verdict of all pairs, including those of staged policies, without its doubt.
    pub(in crate::evaluator) fn verdict(
        &self,
        ends: [&[Endpoint]; 2],
        ports: &Ports,
    ) -> Option<EdgeVerdict<'_>> {
        let [sources, destinations] = ends.map(|endpoints| self.equivalence_classes(endpoints));
        let verdicts = representative_pairs(&sources, &destinations).map(|pair| {
            let [egress, ingress] =
                Direction::BOTH.map(|direction| self.side(&pair, direction, ports));
            (
                EdgeVerdict { egress, ingress, doubt: None, matching: self.matching(&pair, ports) },
                (),
            )
        });
        Some(EdgeVerdict::strictest(verdicts)?.0)
    }

    /// The verdict at one end; `None` if that is not a pod.
    fn side(
        &self,
        pair: &EndpointPair<'_>,
        direction: Direction,
        ports: &Ports,
    ) -> Option<SideVerdict> {
        direction.subject_and_peer(pair.source, pair.destination).0.as_pod()?;
        if let Some(reason) = unrestricted_reason(direction, pair.source, pair.destination) {
            let decision = ExplainedDecision { is_allowed: true, reason, nearest_rule: None };
            return Some(SideVerdict { decision, layer: Layer::Network, is_staged: false });
        }
        let (_, rules) = pair.rules(&self.engine).find(|(side, _)| *side == direction)?;
        let in_force = ports.layers(direction).map(|seen| (seen, false, rules));
        let staged = rules.with_each_staged().filter_map(|(policy, rules)| {
            let seen = ports.layers(direction).find(|(layer, _)| *layer == policy.tier.layer)?;
            Some((seen, true, rules))
        });
        let sides = in_force.chain(staged).map(|((layer, port), is_staged, rules)| {
            let transport = Transport::Port(ports.protocol, port);
            let decision = rules.decide(layer, transport, pair.destination.named_ports());
            SideVerdict { decision: rules.describe(decision), layer, is_staged }
        });
        sides.min_by_key(|SideVerdict { decision, .. }| {
            (decision.is_allowed, decision.reason == DecisionReason::Default)
        })
    }

    /// The rules in force that match the pair on one of its ports.
    fn matching(&self, pair: &EndpointPair<'_>, ports: &Ports) -> Vec<&Rule> {
        let [source, destination] = pair.classes.map(|class| &class.compiled);
        let rules = Direction::BOTH.into_iter().flat_map(|direction| {
            let ends = direction.subject_and_peer(source, destination);
            let mut rules = self.engine.matching_rules(direction, ends, Locality::Remote);
            rules.retain(|rule| {
                let transports = rule.transports(pair.destination.named_ports());
                let mut seen = ports.layers(direction);
                seen.any(|(_, port)| transports.contains(Transport::Port(ports.protocol, port)))
            });
            rules
        });
        rules.collect()
    }

    /// Why a denied pair may be allowed after all: no stage denies it for certain.
    fn doubt(&self, pair: &EndpointPair<'_>, ports: &Ports) -> Option<Doubt> {
        let lacks_address = pair.source.lacks_address() || pair.destination.lacks_address();
        let stages = (self.has_conditions || lacks_address).then(|| self.stages(pair, ports))?;
        let mut first = None;
        for stage in stages.iter().filter(|stage| !stage.explain().is_allowed) {
            first = first.or(Some(stage.policies.doubt_in(&[stage.direction], &stage.connection)?));
        }
        first
    }

    fn stages(&self, pair: &EndpointPair<'_>, ports: &Ports) -> Vec<Stage<'_>> {
        let mut stages = Vec::new();
        for (direction, subject) in Direction::BOTH.into_iter().zip(pair.classes) {
            for (layer, port) in ports.layers(direction) {
                let selecting = self.engine.selecting(direction, &subject.compiled);
                let policies =
                    self.interpreter(selecting.filter(|policy| policy.tier.layer == layer));
                let (source, destination) = (pair.source.clone(), pair.destination.clone());
                let connection = Connection { source, destination, protocol: ports.protocol, port };
                stages.push(Stage { direction, policies, connection });
            }
        }
        stages
    }
}

impl Stage<'_> {
    fn explain(&self) -> ExplainedDecision {
        self.policies.explain_direction(self.direction, &self.connection)
    }

    fn narrowing_rules(&self) -> Vec<RuleId> {
        self.policies.narrowing_rules(self.direction, &self.connection)
    }
}

impl Answer {
    /// What it comes to.
    pub fn outcome(&self) -> Outcome {
        match self.denied {
            0 => Outcome::Works,
            _ if self.doubt.is_some() => Outcome::Unknown,
            denied if denied < self.pairs => Outcome::WorksForSome,
            _ => Outcome::Fails,
        }
    }

    /// Adds up the answers for different pairs; keeps the explanation of the one that allows less.
    pub(crate) fn plus(self, other: Self) -> Self {
        let (pairs, denied) = (self.pairs + other.pairs, self.denied + other.denied);
        Self { pairs, denied, ..self.stricter(other) }
    }

    /// The answer for this hop and the next. If both allow, it has the first rule of each direction.
    pub(crate) fn then(mut self, mut next: Self) -> Self {
        // These are the two ends of one connection.
        if self.ports.layers(Direction::Ingress).next().is_none() {
            self.explanation.ingress.clone_from(&next.explanation.ingress);
            next.explanation.egress = self.explanation.egress.clone().and(next.explanation.egress);
        }
        if self.denied > 0 || next.denied > 0 {
            return self.stricter(next);
        }
        self.explanation.egress = self.explanation.egress.and(next.explanation.egress);
        self.explanation.ingress = self.explanation.ingress.and(next.explanation.ingress);
        self.narrowing.extend(next.narrowing);
        self
    }

    /// The answer that allows less; of equal ones this one.
    pub(crate) fn stricter(self, other: Self) -> Self {
        let rank = |answer: &Self| {
            (answer.denied > 0, answer.doubt.is_none(), !answer.narrowing.is_empty())
        };
        if rank(&other) > rank(&self) { other } else { self }
    }
}
