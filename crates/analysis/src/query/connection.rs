//! A query: is a connection from one endpoint to another allowed?

use std::net::IpAddr;

use netenf_objects::index::ExternalClients;
use netenf_policy::{Endpoint, Protocol};

use super::destination::{Destination, Target};
use super::{FamilyVerdicts, QueryAnswer, Verdict};
use super::{QueryContext, ResolvedEndpoints, network_note};
use crate::endpoint::EndpointPattern;
use crate::error::QueryError;
use crate::evaluator::connection::sidecar::ControlPlanes;
use crate::evaluator::connection::{Call, Route, Via, lookup};
use crate::evaluator::hop::with_family;
use crate::evaluator::reachability::{Answer, Outcome, Reachability};

/// A parsed query.
#[derive(Debug, Clone, PartialEq)]
pub struct Query {
    /// The client.
    pub from: EndpointPattern,
    /// The server, in full form.
    pub to: String,
    /// The protocol.
    pub protocol: Protocol,
    /// The port that the client uses. For a Service, that is the port of the Service.
    pub port: u16,
    /// A note for the user about how the query was understood.
    pub note: Option<String>,
    /// The server's endpoints, with their ports after translation.
    pub(super) targets: Vec<(Target, u16)>,
    pub(super) via: Via,
    /// The name of the server that the client has to resolve, if there is one.
    pub(super) name: Option<String>,
    /// What differs for clients outside the cluster.
    external_clients: ExternalClients,
}

/// The endpoints of a query.
pub(super) struct Ends {
    pub(super) clients: Vec<Endpoint>,
    pub(super) servers: Vec<Server>,
    /// How they were found, in words.
    pub(super) notes: Vec<String>,
}

/// Evaluates connections of one protocol.
struct Evaluator<'r> {
    context: QueryContext<'r>,
    via: &'r Via,
    protocol: Protocol,
}

/// Endpoints that accept a connection, all on one port.
pub(super) struct Server {
    pub(super) endpoints: Vec<Endpoint>,
    pub(super) port: u16,
}

// === impl Query ===

impl Query {
    /// Parses a query. The server is where the connection really goes, such as the pods behind a
    /// Service.
    pub fn parse(
        context: &QueryContext<'_>,
        from: &str,
        to: &str,
        (protocol, port): (Protocol, u16),
    ) -> Result<Self, QueryError> {
        let from = context.source(from)?;
        let Destination { text, targets, via, note, name, external_clients } =
            context.destination(to, (protocol, port))?;
        Ok(Self { from, to: text, protocol, port, note, targets, via, name, external_clients })
    }

    /// Evaluates the connection for all endpoints.
    pub fn evaluate(
        &self,
        context: &QueryContext<'_>,
        reach: &Reachability,
    ) -> Result<QueryAnswer, QueryError> {
        self.evaluate_between(context, reach, self.ends(context, reach, QueryContext::resolve)?)
    }

    /// Finds the clients and the servers, each pattern with `resolve`.
    pub(super) fn ends<'c>(
        &self,
        context: &QueryContext<'c>,
        reach: &Reachability,
        resolve: impl Fn(
            &QueryContext<'c>,
            &EndpointPattern,
            &Reachability,
        ) -> Result<ResolvedEndpoints, QueryError>,
    ) -> Result<Ends, QueryError> {
        let sources = resolve(context, &self.from, reach)?;
        let mut notes: Vec<String> = sources.note.into_iter().collect();
        notes.extend(network_note::host_network(&self.from, &sources.endpoints));
        let mut servers: Vec<Server> = Vec::new();
        for (target, port) in &self.targets {
            let endpoints = match target {
                Target::Endpoint(endpoint) => vec![endpoint.clone()],
                Target::Pattern(pattern) => {
                    let found = resolve(context, pattern, reach)?;
                    notes.extend(found.note);
                    notes.extend(network_note::host_network(pattern, &found.endpoints));
                    found.endpoints
                }
            };
            match servers.iter_mut().find(|known| known.port == *port) {
                Some(known) => known.endpoints.extend(endpoints),
                None => servers.push(Server { endpoints, port: *port }),
            }
        }
        if let ExternalClients::OnNode(node) = &self.external_clients
            && are_external(&sources.endpoints)
        {
            servers.retain_mut(|Server { endpoints, .. }| {
                endpoints.retain(|endpoint| endpoint.node() == Some(node));
                !endpoints.is_empty()
            });
            if servers.is_empty() {
                return Err(QueryError::not_found(format!(
                    "no endpoint runs on node {node}, so connections from outside the cluster fail"
                ))
                .hint_text(
                    "the Service has externalTrafficPolicy: Local; use a node with its pods",
                ));
            }
        }
        Ok(Ends { clients: sources.endpoints, servers, notes })
    }

    /// Evaluates the connection for these endpoints.
    pub(super) fn evaluate_between(
        &self,
        context: &QueryContext<'_>,
        reach: &Reachability,
        Ends { clients, servers, mut notes }: Ends,
    ) -> Result<QueryAnswer, QueryError> {
        let evaluator = Evaluator { context: *context, via: &self.via, protocol: self.protocol };
        let mut routes = servers.iter().map(|server| evaluator.route(&clients, server));
        notes.extend(routes.find_map(|route| route.waypoint).map(|waypoint| {
            format!(
                "the connection passes the waypoint {}, whose identity the pods see",
                waypoint.gateway
            )
        }));
        let answer = evaluator.answer(reach, &clients, &servers, notes);
        let mut answer = answer.ok_or_else(|| {
            QueryError::not_found(format!(
                "{} and {} have no addresses of the same family, IPv4 or IPv6",
                self.from, self.to
            ))
        })?;
        if let Some(Server { port, .. }) = servers.first() {
            let target = (self.protocol, *port);
            let endpoints = answer.endpoints.clone();
            if answer.denied > 0 {
                answer.remarks.extend(network_note::no_enforcer(context.index));
            }
            answer.remarks.extend(
                [&endpoints.1, &endpoints.0]
                    .into_iter()
                    .find_map(|end| network_note::unenforced_pod(context.index, end)),
            );
            answer.notes.extend(network_note::notes(context.index, reach, endpoints, target));
        }
        let is_hidden = are_external(&clients) && self.external_clients == ExternalClients::Hidden;
        if is_hidden && answer.verdict == Verdict::Allowed {
            answer.remarks.extend(evaluator.node_denial(reach, &servers));
        }
        if answer.verdict == Verdict::Denied {
            return Ok(answer);
        }
        // An allowed call still fails if its client cannot resolve the name, or if a sidecar at either
        // end cannot reach its control plane.
        if let Some(name) = &self.name {
            let lookup = lookup::evaluate(context.index, reach, &clients, name);
            answer.remarks.extend(lookup.reason.clone());
            answer.lookup = Some(lookup);
        }
        let (source, destination) = answer.endpoints.clone();
        let denial = ControlPlanes::new(context.index).denial(reach, &[source, destination]);
        answer.remarks.extend(denial);
        Ok(answer)
    }
}

// === impl Evaluator ===

impl Evaluator<'_> {
    /// Evaluates all pairs of endpoints. `None` if no pair has addresses of the same family.
    fn answer(
        &self,
        reach: &Reachability,
        sources: &[Endpoint],
        servers: &[Server],
        notes: Vec<String>,
    ) -> Option<QueryAnswer> {
        let answer = self.check(reach, sources, servers)?;
        if answer.outcome() != Outcome::WorksForSome {
            return Some(QueryAnswer::new(answer, notes));
        }
        let families = self.family_verdicts(reach, sources, servers);
        let allowed_pair = self.allowed_pair(reach, sources, servers);
        Some(QueryAnswer { allowed_pair, families, ..QueryAnswer::new(answer, notes) })
    }

    /// An answer counts the pairs of one hop, and another hop may deny those that this one allows.
    fn allowed_pair(
        &self,
        reach: &Reachability,
        sources: &[Endpoint],
        servers: &[Server],
    ) -> Option<[Endpoint; 2]> {
        servers.iter().find_map(|Server { endpoints, port }| {
            reach.distinct_pairs(sources, endpoints).into_iter().find(|[client, server]| {
                let answer = self.check(
                    reach,
                    std::slice::from_ref(client),
                    &[Server { endpoints: vec![server.clone()], port: *port }],
                );
                answer.is_some_and(|answer| answer.outcome() == Outcome::Works)
            })
        })
    }

    fn check(
        &self,
        reach: &Reachability,
        sources: &[Endpoint],
        servers: &[Server],
    ) -> Option<Answer> {
        let answers =
            servers.iter().filter_map(|server| self.route(sources, server).evaluate(reach));
        answers.reduce(Answer::plus)
    }

    fn route<'s>(&'s self, clients: &'s [Endpoint], server: &'s Server) -> Route<'s> {
        let Server { endpoints: servers, port } = server;
        let call = Call { clients, servers, transport: (self.protocol, *port), via: self.via };
        Route::new(self.context.index, self.context.trust_domain, call)
    }

    /// Says if a connection from an external address would be denied to a node, whose address the
    /// servers may see instead.
    fn node_denial(&self, reach: &Reachability, servers: &[Server]) -> Option<String> {
        let index = self.context.index;
        let nodes = index.nodes().filter_map(|node| index.endpoint_of_node(&node.name));
        let answer = self.check(reach, &nodes.collect::<Vec<_>>(), servers)?;
        (answer.denied > 0).then(|| {
            "the pods may see the address of a node as the client, and nodes are denied; \
             externalTrafficPolicy: Local keeps the client's address"
                .to_owned()
        })
    }

    /// The verdicts of both address families, if each is the same for all pairs and they differ.
    fn family_verdicts(
        &self,
        reach: &Reachability,
        sources: &[Endpoint],
        servers: &[Server],
    ) -> Option<FamilyVerdicts> {
        let verdict = |is_family: fn(&IpAddr) -> bool| {
            let of_family = |endpoints: &[Endpoint]| -> Vec<Endpoint> {
                endpoints.iter().filter_map(|one| with_family(one, is_family)).collect()
            };
            let servers = servers.iter().map(|server| Server {
                endpoints: of_family(&server.endpoints),
                port: server.port,
            });
            let servers: Vec<Server> = servers.collect();
            let answer = self.check(reach, &of_family(sources), &servers)?;
            if answer.denied == 0 || answer.denied == answer.pairs {
                Some(answer.denied == 0)
            } else {
                None
            }
        };
        let (ipv4, ipv6) = (verdict(IpAddr::is_ipv4)?, verdict(IpAddr::is_ipv6)?);
        if ipv4 == ipv6 { None } else { Some(FamilyVerdicts { ipv4, ipv6 }) }
    }
}

fn are_external(clients: &[Endpoint]) -> bool {
    clients.iter().all(|client| matches!(client, Endpoint::Address(_)))
}

#[cfg(test)]
mod tests;
