//! Finds the verdicts that depend on what files do not show: the further labels of a stand-in, the
//! ports of a missing Service, and the address of the API server.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_objects::Index;
use netenf_policy::dns::DomainPattern;
use netenf_policy::{
    Direction, Endpoint, Explanation, Labels, Peer, Policy, Protocol, TransportSet,
};

use super::pair::{Pair, counterexample};
use super::{Checker, Counterexample};
use crate::connection::{UNUSUAL_PORT, Verdict};
use crate::endpoint::EndpointPattern;
use crate::error::QueryError;
use crate::query::destination::Target;
use crate::query::stand_in::{SERVICE, is_stand_in};
use crate::query::{Query, QueryAnswer, QueryContext};
use crate::reachability::Outcome;
use crate::reachability::unseen::{PossibleEnd, Question, UnseenPods};

const FURTHER_LABELS: &str = "a policy asks for further labels, which the pods may have; add --fetch-charts or --cluster-state";
const OTHER_PORT: &str =
    "the Service may lead to another port, which is open; add --fetch-charts or --cluster-state";
const OUTSIDE: &str =
    "the API server may have an allowed address outside the cluster; add --cluster-state";

/// The stand-ins among the workloads, and the policies that may apply to them.
#[derive(Debug)]
pub(super) struct StandIns<'a> {
    /// The namespace and the labels of each.
    pods: BTreeSet<(Arc<str>, Labels)>,
    unseen: UnseenPods<'a>,
}

impl<'a> StandIns<'a> {
    pub(super) fn new(index: &'a Index, policies: &'a [Arc<Policy>]) -> Self {
        let workloads = index.workloads().filter(|workload| is_stand_in(workload));
        let endpoints = workloads.filter_map(|workload| index.endpoints_of(workload)).flatten();
        let pods = endpoints
            .filter_map(|end| end.as_pod().map(|pod| (pod.namespace.clone(), pod.labels.clone())));
        Self { pods: pods.collect(), unseen: UnseenPods::new(index, policies) }
    }

    /// The domain names that further labels may open for the stand-ins among `clients`.
    pub(super) fn possible_names(&self, clients: &[Endpoint]) -> BTreeSet<DomainPattern> {
        let mut names = BTreeSet::new();
        for client in clients.iter().filter(|client| self.contains(client)) {
            for policy in self.unseen.possible_policies(&self.possible_end(client)) {
                names.extend(policy.peers(Direction::Egress).flat_map(Peer::listed_names));
            }
        }
        names
    }

    fn contains(&self, endpoint: &Endpoint) -> bool {
        endpoint.as_pod().is_some_and(|pod| {
            pod.name.is_none() && self.pods.contains(&(pod.namespace.clone(), pod.labels.clone()))
        })
    }

    /// Whether an endpoint is known only in part.
    fn is_partial(&self, endpoint: &Endpoint) -> bool {
        self.contains(endpoint) || *endpoint == Endpoint::api_server()
    }

    fn possible_end(&self, endpoint: &Endpoint) -> PossibleEnd {
        match endpoint.as_pod() {
            Some(pod) if self.contains(endpoint) => PossibleEnd::Partial(pod.clone()),
            Some(pod) => PossibleEnd::Known(pod.clone()),
            None => PossibleEnd::Exact(endpoint.clone()),
        }
    }

    /// Ports that stand for all: what both ends allow begins where a range of one of them begins.
    fn relevant_ports(&self, pair: &Pair) -> BTreeSet<(Protocol, u16)> {
        let mut ports = BTreeSet::from([UNUSUAL_PORT]);
        for (end, direction) in pair.iter().zip([Direction::Egress, Direction::Ingress]) {
            let end = self.possible_end(end);
            let rules =
                self.unseen.possible_policies(&end).filter_map(|policy| policy.rules(direction));
            for allowed in rules.flatten().map(|rule| rule.transports(pair[1].named_ports())) {
                for protocol in Protocol::ALL {
                    ports.extend(allowed.ports(protocol).map(|range| (protocol, *range.start())));
                }
            }
        }
        ports
    }

    /// Whether further labels may change the verdict on a port.
    fn may_change(
        &self,
        pair: &Pair,
        (protocol, port): (Protocol, u16),
        explanation: &Explanation,
    ) -> bool {
        let [client, server] = pair.each_ref().map(|end| self.possible_end(end));
        let mut ports = TransportSet::default();
        ports.insert(protocol, port..=port);
        let sides = Direction::BOTH.map(|direction| {
            let (decision, _) =
                direction.subject_and_peer(&explanation.egress, &explanation.ingress);
            let (subject, peer) = direction.subject_and_peer(&client, &server);
            let question = Question { direction, subject, peer, ports: &ports };
            (decision.is_allowed, self.unseen.may_change(decision, question))
        });
        let is_denied_anyway = sides.contains(&(false, false));
        !is_denied_anyway && sides.iter().any(|(_, may_change)| *may_change)
    }
}

impl Checker<'_> {
    /// Evaluates a query. Its verdict is unknown if it depends on what the files do not show.
    pub fn answer(&self, query: &Query) -> Result<QueryAnswer, QueryError> {
        let mut answer = query.evaluate(&self.context, self.reach)?;
        let ends = query.ends(&self.context, self.reach, QueryContext::resolve)?;
        let mut all = ends.servers.iter().flat_map(|server| &server.endpoints).chain(&ends.clients);
        if answer.verdict == Verdict::Unknown || !all.any(|end| self.stand_ins.is_partial(end)) {
            return Ok(answer);
        }
        let mut first = None;
        for server in &ends.servers {
            let transport = (query.protocol, server.port);
            for pair in self.reach.distinct_pairs(&ends.clients, &server.endpoints) {
                match self.find_doubt(query, &pair, Some(transport)) {
                    Some(doubt) => first = first.or(Some(doubt)),
                    // One certain denial decides.
                    None if self.find_denied(&pair, transport, &query.via).is_some() => {
                        return Ok(answer);
                    }
                    None => {}
                }
            }
        }
        if let Some(Counterexample {
            client, server, explanation: Some(explanation), doubt, ..
        }) = first
        {
            answer.remarks.extend(doubt);
            let endpoints = (client, server);
            return Ok(QueryAnswer {
                verdict: Verdict::Unknown,
                explanation,
                endpoints,
                allowed_pair: None,
                ..answer
            });
        }
        Ok(answer)
    }

    /// A connection of the pair whose verdict may be another one, on this port or on any.
    pub(super) fn find_doubt(
        &self,
        query: &Query,
        pair: &Pair,
        transport: Option<(Protocol, u16)>,
    ) -> Option<Counterexample> {
        if !pair.iter().any(|end| self.stand_ins.is_partial(end)) {
            return None;
        }
        let ports =
            transport.map_or_else(|| self.stand_ins.relevant_ports(pair), |port| [port].into());
        ports.into_iter().find_map(|transport| {
            let answer = self.route(pair, transport, &query.via).evaluate(self.reach)?;
            let is_denied = answer.outcome() == Outcome::Fails;
            let doubt = if self.stand_ins.may_change(pair, transport, &answer.explanation) {
                FURTHER_LABELS
            } else if is_denied && lacks_service(query) && self.may_allow(pair, None) {
                OTHER_PORT
            } else if is_denied && self.allows_external_api_server(pair, transport) {
                OUTSIDE
            } else {
                return None;
            };
            Some(Counterexample {
                doubt: Some(doubt.to_owned()),
                ..counterexample(pair, transport, Verdict::Unknown, answer)
            })
        })
    }

    /// Whether the pair may be allowed if its API server is outside the cluster, as a managed one is.
    fn allows_external_api_server(&self, pair: &Pair, transport: (Protocol, u16)) -> bool {
        let Some(side) = pair.iter().position(|end| *end == Endpoint::api_server()) else {
            return false;
        };
        self.reach.external_endpoints(self.context.index).into_iter().any(|address| {
            let mut pair = pair.clone();
            pair[side] = address;
            self.may_allow(&pair, Some(transport))
        })
    }
}

/// Whether the server is a Service that is not among the objects.
fn lacks_service(query: &Query) -> bool {
    matches!(&query.targets[..], [(Target::Pattern(EndpointPattern::Workload { kind, .. }), _)] if kind == SERVICE)
}
