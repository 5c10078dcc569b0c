//! Looks for a connection between one client and one server that contradicts an expectation.

use std::slice;

use netenf_policy::{Endpoint, Protocol, Transport, TransportSet};

use super::{Checker, Counterexample};
use crate::connection::{Call, CallEnds, Route, Verdict, Via};
use crate::reachability::{Answer, Outcome, Reachability};
use crate::route::port_group::{first_ports, typical_ports};

/// A client and a server.
pub(super) type Pair = [Endpoint; 2];

impl Checker<'_> {
    /// The connection, unless it is certainly allowed.
    pub(super) fn find_denied(
        &self,
        pair: &Pair,
        transport: (Protocol, u16),
        via: &Via,
    ) -> Option<Counterexample> {
        let answer = self.route(pair, transport, via).denial(self.reach)?;
        let verdict = if answer.doubt.is_some() { Verdict::Unknown } else { Verdict::Denied };
        Some(counterexample(pair, transport, verdict, answer))
    }

    /// The connection, unless it is certainly denied. A port of a pod must also be closed through
    /// each Service that leads there.
    pub(super) fn find_allowed(
        &self,
        pair: &Pair,
        transport: (Protocol, u16),
        via: &Via,
    ) -> Option<Counterexample> {
        let mut ways = vec![via.clone()];
        if *via == Via::Address {
            let declared = Via::declared(self.context.index, ends(pair), transport, &[]);
            ways.extend(declared.into_iter().filter(|other| other != via));
        }
        let found = ways.iter().filter_map(|via| {
            let answer = self.route(pair, transport, via).evaluate(self.reach)?;
            let verdict = match answer.outcome() {
                Outcome::Fails => return None,
                Outcome::Works => Verdict::Allowed,
                // Even one pair has several paths, such as through each pod of a waypoint.
                Outcome::WorksForSome | Outcome::Unknown => Verdict::Unknown,
            };
            Some(counterexample(pair, transport, verdict, answer))
        });
        found.min_by_key(|found| found.verdict != Verdict::Allowed)
    }

    /// The ports that are open or may be, unless all are certainly denied.
    pub(super) fn find_open_ports(&self, pair: &Pair) -> Option<Counterexample> {
        let possible = self.possible_ports(pair);
        if possible.is_empty() {
            return None;
        }
        let certain = self.ports(self.reach, ends(pair));
        let (ports, verdict) = if certain.is_empty() {
            (possible, Verdict::Unknown)
        } else {
            (certain, Verdict::Allowed)
        };
        let CallEnds { clients, servers } = ends(pair);
        let typical = typical_ports(self.context.index, clients, servers, &ports);
        let shown = first_ports(&ports)
            .chain(typical)
            .find_map(|transport| self.find_allowed(pair, transport, &Via::Address));
        let (verdict, explanation, doubt) = shown
            .map_or((verdict, None, None), |shown| (shown.verdict, shown.explanation, shown.doubt));
        let [client, server] = pair.clone();
        Some(Counterexample { client, server, ports, verdict, explanation, doubt })
    }

    /// Whether a rule may allow the pair as it is, whatever address a name has.
    pub(super) fn may_allow(&self, pair: &Pair, transport: Option<(Protocol, u16)>) -> bool {
        let ports = self.ports(self.permissive(), ends(pair));
        transport.map_or(!ports.is_empty(), |(protocol, port)| {
            ports.contains(Transport::Port(protocol, port))
        })
    }

    /// A domain name may have any address outside the cluster.
    fn possible_ports(&self, pair: &Pair) -> TransportSet {
        let sides = pair.each_ref().map(|end| {
            let mut all = vec![end.clone()];
            if matches!(end, Endpoint::DomainName(_)) {
                all.extend(self.reach.external_endpoints(self.context.index));
            }
            all
        });
        self.ports(self.permissive(), CallEnds { clients: &sides[0], servers: &sides[1] })
    }

    fn ports(
        &self,
        reach: &Reachability,
        CallEnds { clients, servers }: CallEnds<'_>,
    ) -> TransportSet {
        reach.allowed_transports(self.context.index, clients, servers).any_pair
    }

    fn permissive(&self) -> &Reachability {
        self.permissive.get_or_init(|| self.reach.permissive())
    }

    pub(super) fn route<'r>(
        &'r self,
        pair: &'r Pair,
        transport: (Protocol, u16),
        via: &'r Via,
    ) -> Route<'r> {
        let CallEnds { clients, servers } = ends(pair);
        Route::new(
            self.context.index,
            self.context.trust_domain,
            Call { clients, servers, transport, via },
        )
    }
}

fn ends([client, server]: &Pair) -> CallEnds<'_> {
    CallEnds { clients: slice::from_ref(client), servers: slice::from_ref(server) }
}

pub(super) fn counterexample(
    pair: &Pair,
    (protocol, port): (Protocol, u16),
    verdict: Verdict,
    answer: Answer,
) -> Counterexample {
    let mut ports = TransportSet::default();
    ports.insert(protocol, port..=port);
    let doubt = match answer.doubt {
        Some(doubt) if answer.depends_on_address => Some(doubt.reason),
        Some(doubt) => Some(doubt.to_string()),
        None if verdict == Verdict::Unknown => {
            Some("only some paths between them deny it".to_owned())
        }
        None => None,
    };
    let [client, server] = pair.clone();
    Counterexample { client, server, ports, verdict, explanation: Some(answer.explanation), doubt }
}
