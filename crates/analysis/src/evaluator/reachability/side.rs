//! Evaluates the policies at one end of a hop, for endpoints that are asked about many times.

use std::sync::{Arc, OnceLock};

use netenf_objects::Index;
use netenf_policy::{
    CompiledEndpoint, Connection, Decision, Direction, Endpoint, ExplainedDecision, PairRules,
    Policy, Protocol, Transport, TransportSet,
};

use super::link::any_pod;
use super::{EquivalenceClass, Reachability};
use crate::hop::{DirectPorts, Ports, Proxy};

/// An endpoint with the rules that concern it.
#[derive(Debug)]
pub struct Compiled {
    /// The endpoint.
    pub endpoint: Endpoint,
    /// Its rules.
    pub rules: CompiledEndpoint,
    /// The same for each address family, once a list of ports needs it.
    classes: OnceLock<Vec<EquivalenceClass>>,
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
        Compiled { rules: self.compile(&endpoint), endpoint, classes: OnceLock::new() }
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

    /// What the policies in force of a subject decide about a direct connection with its peer.
    pub fn decide(
        &self,
        direction: Direction,
        ends: Ends<'_>,
        transport: (Protocol, u16),
    ) -> Verdict {
        let DirectPorts { ports, with_older_linkerd } = direct_ports(direction, ends, transport);
        let verdict = self.decide_ports(direction, ends, &ports);
        let Some(older) = with_older_linkerd else { return verdict };
        match (verdict, self.decide_ports(direction, ends, &older)) {
            (verdict @ Verdict::Allowed(_), Verdict::Allowed(_))
            | (verdict @ Verdict::Denied(_), Verdict::Denied(_)) => verdict,
            (_, _) => Verdict::Unknown,
        }
    }

    fn decide_ports(&self, direction: Direction, ends: Ends<'_>, ports: &Ports) -> Verdict {
        let (source, destination) = direction.subject_and_peer(&ends.0.endpoint, &ends.1.endpoint);
        let (rules, protocol) = (self.rules(direction, ends), ports.protocol);
        let decisions = ports.layers(direction).map(|(layer, port)| {
            let transport = Transport::Port(protocol, port);
            rules.describe(rules.decide(layer, transport, destination.named_ports()))
        });
        let Some(decision) = decisions.reduce(ExplainedDecision::and) else {
            return Verdict::Unknown;
        };
        if decision.is_allowed {
            return Verdict::Allowed(decision);
        }
        // One layer that denies for certain is enough.
        let is_doubtful = || {
            ports.layers(direction).all(|(layer, port)| {
                let (source, destination) = (source.clone(), destination.clone());
                let connection = Connection { source, destination, protocol, port };
                let of_layer =
                    self.in_force(direction, ends.0).filter(|policy| policy.tier.layer == layer);
                let policies = self.interpreter(of_layer);
                policies.explain_direction(direction, &connection).is_allowed
                    || policies.doubt_in(&[direction], &connection).is_some()
            })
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
        transport: (Protocol, u16),
    ) -> bool {
        let rules = self.rules(direction, ends);
        let ports = direct_ports(direction, ends, transport).ports;
        ports.layers(direction).all(|(layer, port)| {
            rules.decide(layer, Transport::Port(ports.protocol, port), &[]) == Decision::Default
        })
    }

    /// The ports that the policies in force of one direction allow between a subject and its peer,
    /// on any route.
    pub fn allowed(&self, index: &Index, direction: Direction, ends: Ends<'_>) -> TransportSet {
        let ends: [&Compiled; 2] = direction.subject_and_peer(ends.0, ends.1).into();
        let classes = ends.map(|end| {
            &end.classes.get_or_init(|| self.equivalence_classes(&[any_pod(&end.endpoint)]))[..]
        });
        self.allowed_between(index, &[direction], classes).any_pair
    }

    fn rules<'s>(&'s self, direction: Direction, (subject, peer): Ends<'s>) -> PairRules<'s> {
        let (source, destination) = direction.subject_and_peer(subject, peer);
        self.engine.between(direction, &source.rules, &destination.rules)
    }
}

/// The ports of the hop between the two ends themselves.
fn direct_ports(
    direction: Direction,
    (subject, peer): Ends<'_>,
    transport @ (protocol, port): (Protocol, u16),
) -> DirectPorts {
    let (client, server) = direction.subject_and_peer(&subject.endpoint, &peer.endpoint);
    let proxy = |end: &Endpoint, side| {
        let skips_proxy = end.skips_proxy(side, Transport::Port(protocol, port));
        if skips_proxy { Proxy::None } else { Proxy::of(end) }
    };
    Ports::between(
        proxy(client, Direction::Egress),
        proxy(server, Direction::Ingress),
        std::slice::from_ref(server),
        transport,
    )
}
