//! Evaluates the policies at one end of a hop, for endpoints that are asked about many times.

use std::sync::Arc;

use netenf_policy::{
    CompiledEndpoint, Connection, Decision, Direction, Endpoint, ExplainedDecision, Layer,
    PairRules, Policy, Protocol, Transport, TransportSet,
};

use super::Reachability;

/// An endpoint with the rules that concern it.
#[derive(Debug)]
pub struct Compiled {
    /// The endpoint.
    pub endpoint: Endpoint,
    /// Its rules.
    pub rules: CompiledEndpoint,
}

/// What the policies in force of one end decide.
#[derive(Debug)]
pub enum Verdict {
    /// They allow it.
    Allowed(ExplainedDecision),
    /// They deny it.
    Denied(ExplainedDecision),
    /// It depends on something that is not known.
    Unknown,
}

/// The subject of the policies, and its peer.
type Ends<'a> = (&'a Compiled, &'a Compiled);

impl Reachability {
    /// Finds the rules that concern an endpoint.
    pub fn prepare(&self, endpoint: Endpoint) -> Compiled {
        Compiled { rules: self.compile(&endpoint), endpoint }
    }

    /// The policies that select a pod, staged ones too, in the order of evaluation.
    pub fn policies_of(
        &self,
        direction: Direction,
        pod: &Compiled,
    ) -> impl Iterator<Item = &Arc<Policy>> + use<'_> {
        self.engine.selecting(direction, &pod.rules)
    }

    /// The policies in force that apply to a pod, in the order of evaluation.
    pub fn in_force(
        &self,
        direction: Direction,
        pod: &Compiled,
    ) -> impl Iterator<Item = &Arc<Policy>> + use<'_> {
        self.policies_of(direction, pod).filter(|policy| !policy.is_staged)
    }

    /// What the policies in force of a subject decide about a connection with its peer.
    pub fn decide(
        &self,
        direction: Direction,
        ends: Ends<'_>,
        (protocol, port): (Protocol, u16),
    ) -> Verdict {
        let (source, destination) = direction.subject_and_peer(&ends.0.endpoint, &ends.1.endpoint);
        let (rules, transport) = (self.rules(direction, ends), Transport::Port(protocol, port));
        let [network, mesh] = Layer::ALL
            .map(|layer| rules.describe(rules.decide(layer, transport, destination.named_ports())));
        let decision = network.and(mesh);
        if decision.is_allowed {
            return Verdict::Allowed(decision);
        }
        let is_doubtful = || {
            let connection = Connection {
                source: source.clone(),
                destination: destination.clone(),
                protocol,
                port,
            };
            self.interpreter(self.in_force(direction, ends.0))
                .doubt_in(&[direction], &connection)
                .is_some()
        };
        if (self.has_conditions || ends.1.endpoint.lacks_address()) && is_doubtful() {
            Verdict::Unknown
        } else {
            Verdict::Denied(decision)
        }
    }

    /// Whether a connection passes only because no rule and no isolation applies to it.
    pub fn passes_by_default(
        &self,
        direction: Direction,
        ends: Ends<'_>,
        (protocol, port): (Protocol, u16),
    ) -> bool {
        let rules = self.rules(direction, ends);
        Layer::ALL.into_iter().all(|layer| {
            rules.decide(layer, Transport::Port(protocol, port), &[]) == Decision::Default
        })
    }

    /// The ports that the policies in force of a subject allow with its peer.
    pub fn allowed(&self, direction: Direction, ends: Ends<'_>) -> TransportSet {
        let (_, server) = direction.subject_and_peer(ends.0, ends.1);
        self.rules(direction, ends).allowed_transports(server.endpoint.named_ports())
    }

    fn rules<'s>(&'s self, direction: Direction, (subject, peer): Ends<'s>) -> PairRules<'s> {
        let (source, destination) = direction.subject_and_peer(subject, peer);
        self.engine.between(direction, &source.rules, &destination.rules)
    }
}
