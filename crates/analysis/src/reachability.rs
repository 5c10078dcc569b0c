//! Computes which connections policies allow between workloads, nodes and external addresses.
//!
//! ```text
//! Index -> endpoints of workloads ─┐
//! policies -> Engine ──────────────┴─ Answer, Link
//! ```
//!
//! The engine decides, and the interpreter explains the one connection that an answer shows.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use netenf_learn::Workload;
use netenf_policy::address_range::{self, AddressRange};
use netenf_policy::endpoint::unrestricted_reason;
use netenf_policy::{
    CompiledEndpoint, Condition, Connection, Direction, DomainCache, Doubt, Endpoint, Engine,
    Explanation, Layer, Policies, Policy, Protocol, RuleId, Selector, Transport, TransportSet,
};

use netenf_objects::index::Index;

mod applying;
mod change;
mod equivalence;
mod external;
mod group;
mod link;
mod non_workload;
mod pairs;
mod trust_domain;
pub mod waypoint;

pub use applying::{ApplyingPolicies, ApplyingPolicy, Isolation};
pub use change::{ReachabilityChange, ReachabilitySnapshot, compare, newly_allowed};
use equivalence::{EndpointPair, EquivalenceClass, representative_pairs};
pub use group::{Group, GroupLink};
pub use link::LinkEndpoint;
use non_workload::NonWorkloadEndpoints;
use pairs::Pairs;
pub use trust_domain::trust_domain;

/// Policies, and all addresses in ranges that the policies treat alike.
#[derive(Debug, Clone)]
pub struct Reachability {
    engine: Arc<Engine>,
    /// The addresses of domain names.
    domains: DomainCache,
    world: Vec<AddressRange>,
    /// Whether a policy contains IPv6 addresses.
    names_ipv6: bool,
    /// All node selectors of the policies.
    node_selectors: BTreeSet<Selector>,
    /// The policies that tell a pod's own node from others.
    for_own_node: Vec<Arc<Policy>>,
    /// Whether policies tell nodes apart by their names.
    names_nodes: bool,
    /// Whether a policy has conditions, which may be undecided.
    has_conditions: bool,
}

/// A workload with its endpoints in groups that policies treat alike.
type ClassifiedWorkload<'e> = (&'e Workload, Vec<EquivalenceClass>);

/// Whether a connection is allowed between all pairs of endpoints of a query.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Answer {
    /// The explanation for a denied pair, or else for any pair.
    pub explanation: Explanation,
    /// The pair that the explanation is about.
    pub endpoints: (Endpoint, Endpoint),
    /// Number of pairs that policies can treat differently.
    pub pairs: usize,
    /// Number of them for which the connection is denied.
    pub denied: usize,
    /// Set if no pair is certainly denied, and one may be.
    pub doubt: Option<Doubt>,
    /// The rules by which only some HTTP requests pass, if the connection is allowed.
    pub narrowing: Vec<RuleId>,
}

/// What is allowed from one place to another.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Link {
    /// The clients.
    pub source: LinkEndpoint,
    /// The servers.
    pub destination: LinkEndpoint,
    /// The allowed protocols and ports.
    pub allowed: AllowedTransports,
}

/// Protocols and ports that are allowed between two groups of endpoints.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct AllowedTransports {
    /// Allowed for at least one pair of endpoints.
    pub any_pair: TransportSet,
    /// Allowed for all pairs of endpoints.
    pub every_pair: TransportSet,
}

/// The policy without its rules for the other direction; `None` if it has none for this one.
pub(crate) fn in_direction(policy: &Policy, direction: Direction) -> Option<Arc<Policy>> {
    policy.rules(direction)?;
    Some(Arc::new(match direction {
        Direction::Ingress => Policy { egress: None, ..policy.clone() },
        Direction::Egress => Policy { ingress: None, ..policy.clone() },
    }))
}

// === impl Reachability ===

impl Reachability {
    /// Compiles the policies.
    pub fn new<'a>(policies: impl IntoIterator<Item = &'a Arc<Policy>>) -> Self {
        let policies: Vec<Arc<Policy>> = policies.into_iter().cloned().collect();
        let blocks: BTreeSet<_> = policies.iter().flat_map(|policy| policy.blocks()).collect();
        let has = |policy: &Arc<Policy>, is_wanted: fn(&Condition) -> bool| {
            policy.conditions().any(is_wanted)
        };
        Self {
            for_own_node: policies
                .iter()
                .filter(|policy| has(policy, |leaf| *leaf == Condition::OwnNode))
                .cloned()
                .collect(),
            names_nodes: policies.iter().any(|policy| {
                has(policy, |leaf| matches!(leaf, Condition::OwnNode | Condition::NodeNamed(_)))
            }),
            has_conditions: policies.iter().any(|policy| has(policy, |_| true)),
            engine: Arc::new(Engine::of_policies(policies.iter().cloned())),
            domains: DomainCache::default(),
            world: address_range::split_at_blocks(&blocks),
            names_ipv6: blocks.iter().any(|block| block.addr().is_ipv6()),
            node_selectors: equivalence::node_selectors(&policies),
        }
    }

    /// The policies that select one of `endpoints`. For connections of these with anything that no
    /// policy selects, they decide like all policies, with fewer ranges of addresses.
    pub(crate) fn selecting(&self, endpoints: &[Endpoint]) -> Self {
        Self::new(self.selecting_any(endpoints))
    }

    /// The same policies, with the addresses that `domains` holds for the names in their rules.
    pub(crate) fn with_domains(&self, domains: DomainCache) -> Self {
        Self { domains, ..self.clone() }
    }

    /// The interpreter of the policies.
    pub fn policies(&self) -> Policies<'_> {
        self.interpreter(self.engine.cluster().policies.values())
    }

    /// Whether `port` is allowed from each of `sources` to each of `destinations`, over IPv4 and
    /// IPv6 as far as both have addresses. `None` if no pair has addresses of the same family.
    pub fn check(
        &self,
        sources: &[Endpoint],
        destinations: &[Endpoint],
        (protocol, port): (Protocol, u16),
    ) -> Option<Answer> {
        let (sources, destinations) =
            (self.equivalence_classes(sources), self.equivalence_classes(destinations));
        let pairs: Vec<_> = representative_pairs(&sources, &destinations).collect();
        let is_denied = |pair: &&EndpointPair<'_>| !pair.allows(&self.engine, (protocol, port));
        let denied: Vec<_> = pairs.iter().filter(is_denied).collect();
        let interpret = |pair: &EndpointPair<'_>| {
            let (source, destination) = (pair.source.clone(), pair.destination.clone());
            let interpreter = self.interpreter(self.selecting_any([&source, &destination]));
            (interpreter, Connection { source, destination, protocol, port })
        };
        let doubt = |pair: &EndpointPair<'_>| {
            let (interpreter, connection) = self.has_conditions.then(|| interpret(pair))?;
            interpreter.doubt(&connection)
        };
        let certain = denied.iter().find(|pair| doubt(pair).is_none());
        let shown = certain.or(denied.first()).copied().or(pairs.first())?;
        let (interpreter, connection) = interpret(shown);
        Some(Answer {
            doubt: doubt(shown),
            narrowing: if denied.is_empty() {
                interpreter.narrowing_rules(&connection)
            } else {
                Vec::new()
            },
            explanation: interpreter.explain(&connection),
            endpoints: (connection.source, connection.destination),
            pairs: pairs.len(),
            denied: denied.len(),
        })
    }

    /// Whether [`check`](Self::check) denies no pair. Without an explanation, the time does not
    /// grow with the rules that do not match.
    pub(crate) fn allows(&self, ends: [&[Endpoint]; 2], transport: (Protocol, u16)) -> bool {
        let [sources, destinations] = ends.map(|endpoints| self.equivalence_classes(endpoints));
        representative_pairs(&sources, &destinations)
            .all(|pair| pair.allows(&self.engine, transport))
    }

    /// Whether the network layer allows one direction of a connection.
    pub(crate) fn network_allows(&self, direction: Direction, connection: &Connection) -> bool {
        let Connection { source, destination, protocol, port } = connection;
        let (from, to) = (self.compile(source), self.compile(destination));
        let rules = self.engine.between(direction, &from, &to);
        unrestricted_reason(direction, source, destination).is_some()
            || rules
                .decide(
                    Layer::Network,
                    Transport::Port(*protocol, *port),
                    destination.named_ports(),
                )
                .is_allowed()
    }

    /// The protocols and ports that are allowed from `sources` to `destinations`.
    pub fn allowed_transports(
        &self,
        sources: &[Endpoint],
        destinations: &[Endpoint],
    ) -> AllowedTransports {
        self.allowed_between(
            &self.equivalence_classes(sources),
            &self.equivalence_classes(destinations),
        )
    }

    /// All allowed connections between workloads, and between them and nodes, domain names and
    /// external addresses.
    ///
    /// Only links with a workload that is `wanted` are returned. Connections of a workload with
    /// itself are left out.
    pub fn links(
        &self,
        index: &Index,
        workloads: &[(Workload, Vec<Endpoint>)],
        wanted: impl Fn(&Workload) -> bool,
    ) -> Vec<Link> {
        let known = self.classify(workloads);
        let mut links = self.between(index, &known, &wanted);
        links.extend(self.links_to_others(index, &known, &wanted));
        links.sort();
        links
    }

    /// Links between `wanted` workloads and nodes, domain names and external addresses.
    fn links_to_others(
        &self,
        index: &Index,
        known: &[ClassifiedWorkload<'_>],
        wanted: impl Fn(&Workload) -> bool,
    ) -> Vec<Link> {
        let outside = NonWorkloadEndpoints {
            ranges: self.external_ranges(index),
            nodes: self.resolve_node_groups(index, self.node_groups(index)),
            names: self.domain_patterns(known),
        };
        let wanted = known.iter().filter(|(workload, _)| wanted(workload));
        wanted
            .flat_map(|workload| self.links_outside(workload, &outside))
            .map(Link::joined)
            .collect()
    }

    fn classify<'e>(
        &self,
        workloads: &'e [(Workload, Vec<Endpoint>)],
    ) -> Vec<ClassifiedWorkload<'e>> {
        workloads
            .iter()
            .map(|(workload, endpoints)| (workload, self.equivalence_classes(endpoints)))
            .collect()
    }

    /// Links between workloads of which at least one is `wanted`.
    fn between(
        &self,
        index: &Index,
        known: &[ClassifiedWorkload<'_>],
        wanted: impl Fn(&Workload) -> bool,
    ) -> Vec<Link> {
        let mut pairs = Pairs::new(self, index, known);
        let mut links = Vec::new();
        for (from, (source, _)) in known.iter().enumerate() {
            for (to, (destination, _)) in known.iter().enumerate() {
                if from == to || !(wanted(source) || wanted(destination)) {
                    continue;
                }
                if let Some(allowed) = pairs.allowed(from, to) {
                    let place = |workload: &Workload| LinkEndpoint::Workload(workload.clone());
                    let (source, destination) = (place(source), place(destination));
                    links.push(Link { source, destination, allowed: pairs.transports(allowed) });
                }
            }
        }
        links
    }

    /// The protocols and ports that are allowed between the endpoints.
    fn allowed_between(
        &self,
        sources: &[EquivalenceClass],
        destinations: &[EquivalenceClass],
    ) -> AllowedTransports {
        let of_pairs = representative_pairs(sources, destinations).map(|pair| {
            let named_ports = pair.destination.named_ports();
            let sides = pair.rules(&self.engine).map(|rules| rules.allowed_transports(named_ports));
            let allowed = sides
                .reduce(|egress, ingress| egress.intersection(&ingress))
                .unwrap_or_else(TransportSet::all);
            AllowedTransports { any_pair: allowed.clone(), every_pair: allowed }
        });
        let all = of_pairs.reduce(|all, pair| AllowedTransports {
            any_pair: all.any_pair.union(&pair.any_pair),
            every_pair: all.every_pair.intersection(&pair.every_pair),
        });
        all.unwrap_or_default()
    }

    fn compile(&self, endpoint: &Endpoint) -> CompiledEndpoint {
        self.engine.compile_endpoint(endpoint, &self.domains)
    }

    /// The policies that select one of `endpoints`, each once.
    fn selecting_any<'e>(
        &self,
        endpoints: impl IntoIterator<Item = &'e Endpoint>,
    ) -> Vec<&Arc<Policy>> {
        let mut policies = BTreeMap::new();
        for endpoint in endpoints {
            let compiled = self.compile(endpoint);
            for direction in Direction::BOTH {
                policies.extend(
                    self.engine
                        .selecting(direction, &compiled)
                        .map(|policy| (&policy.object, policy)),
                );
            }
        }
        policies.into_values().collect()
    }

    fn interpreter<'a>(
        &'a self,
        policies: impl IntoIterator<Item = &'a Arc<Policy>>,
    ) -> Policies<'a> {
        let policies = Policies::new(policies.into_iter().map(|policy| &**policy));
        policies.with_domains(&self.domains, Duration::ZERO)
    }
}

// === impl Answer ===

impl Answer {
    /// Adds up the answers for different pairs; keeps the explanation of the one that allows less.
    pub(crate) fn plus(self, other: Self) -> Self {
        let (pairs, denied) = (self.pairs + other.pairs, self.denied + other.denied);
        Self { pairs, denied, ..self.stricter(other) }
    }

    /// The answer that allows less; of equal ones this one.
    pub(crate) fn stricter(self, other: Self) -> Self {
        let rank = |answer: &Self| {
            (answer.denied > 0, answer.doubt.is_none(), !answer.narrowing.is_empty())
        };
        if rank(&other) > rank(&self) { other } else { self }
    }
}

// === impl AllowedTransports ===

impl AllowedTransports {
    /// Whether nothing is allowed for any pair.
    pub fn is_empty(&self) -> bool {
        self.any_pair.is_empty()
    }

    /// Whether something is allowed for some pairs and not for others.
    pub fn is_partial(&self) -> bool {
        self.any_pair != self.every_pair
    }
}

// === impl Link ===

impl Link {
    /// Joins adjacent address ranges.
    fn joined(self) -> Self {
        Self {
            source: self.source.with_joined_ranges(),
            destination: self.destination.with_joined_ranges(),
            ..self
        }
    }
}

#[cfg(test)]
mod tests;
