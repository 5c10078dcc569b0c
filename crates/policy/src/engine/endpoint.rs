//! Finds the rules of an endpoint that is described by its labels and addresses.
//!
//! A recorded pod may be gone, and a workload may have no pod yet, so they cannot be looked up by
//! address as the endpoints of a packet are.

use std::iter::successors;
use std::sync::Arc;

use crate::candidate::Candidate;
use crate::condition::Locality;
use crate::direction::Direction;
use crate::dns::{DnsClient, DomainCache, DomainName, DomainPattern};
use crate::endpoint::Endpoint;
use crate::policy::Policy;
use crate::unproxied::ProxySettings;

use super::pod_selector::EVERY_POD;
use super::rule_set::{RuleSet, RuleSetUnion};
use super::rule_table::{PoliciesBySubject, RuleTable, SelectorIndex, direction_index};
use super::{Engine, conditional};

/// An endpoint with the rules that concern it. It is valid until the policies of its engine or the
/// resolved names change.
#[derive(Debug, Clone)]
pub struct CompiledEndpoint {
    /// The pod selectors that match it; empty unless it is a pod.
    pod_selectors: Vec<u32>,
    /// The node that it is or runs on.
    pub(super) node: Option<Arc<str>>,
    /// For egress and ingress.
    pub(super) rules: [EndpointRules; 2],
    pub(super) has_sidecar: bool,
    /// The settings of its proxy, and the same pod as a client outside the mesh.
    pub(super) unproxied: Option<Box<(Arc<ProxySettings>, Self)>>,
}

/// The rules of an endpoint in one direction, without those that concern every pod or peer.
#[derive(Debug, Clone, Default)]
pub(super) struct EndpointRules {
    /// The rules in force that apply to it.
    pub(super) subject: RuleSet,
    /// The rules whose peers match it.
    pub(super) peer: RuleSet,
    /// The indexes of the policies that isolate it, including staged ones.
    pub(super) isolating: Vec<u32>,
    /// The staged ones among them.
    pub(super) staged_isolating: Vec<u32>,
    /// The rules of staged policies with conditions that apply to it, by the index of the policy.
    pub(super) staged: Vec<(u32, RuleSet)>,
    /// The indexes of the policies whose condition it does not meet, sorted.
    unselecting: Vec<u32>,
    /// For a node, `peer` for its own pods and for others, if rules tell them apart.
    pub(super) peer_by_locality: Option<Box<[RuleSet; 2]>>,
}

/// The rules in force for a pod in one direction. Pods with equal ones treat all other pods alike,
/// apart from named ports.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct SubjectRules(Direction, RuleSet, Option<Arc<ProxySettings>>);

impl CompiledEndpoint {
    /// The rules in force that apply to it.
    pub fn subject_rules(&self, direction: Direction) -> SubjectRules {
        let unproxied = self.unproxied.as_deref().map(|(ports, _)| Arc::clone(ports));
        SubjectRules(direction, self.rules[direction_index(direction)].subject.clone(), unproxied)
    }

    /// The same pod as a client outside the mesh, if it excludes ports from its proxy.
    pub fn without_proxy(&self) -> Option<&Self> {
        self.unproxied.as_deref().map(|(_, plain)| plain)
    }

    pub(super) fn is_pod(&self) -> bool {
        !self.pod_selectors.is_empty()
    }

    /// The pod selectors that match it, without the one that matches every pod.
    fn own_selectors(&self) -> &[u32] {
        self.pod_selectors.get(1..).unwrap_or_default()
    }
}

impl Engine {
    /// Finds the rules that concern an endpoint, among the policies of the last
    /// [`compile`](Self::compile). `domains` has the names that were resolved to its addresses.
    pub fn compile_endpoint(&self, endpoint: &Endpoint, domains: &DomainCache) -> CompiledEndpoint {
        let mut pod_selectors = Vec::new();
        if let Some(pod) = endpoint.as_pod() {
            pod_selectors.push(EVERY_POD);
            pod_selectors.extend(self.pod_selectors.matching(pod.selectable()));
        }
        let mut compiled = CompiledEndpoint {
            pod_selectors,
            node: endpoint.node().cloned(),
            rules: Default::default(),
            has_sidecar: endpoint.has_sidecar(),
            unproxied: endpoint.proxy_settings().map(|ports| {
                Box::new((
                    Arc::clone(ports),
                    self.compile_endpoint(&endpoint.without_proxy(), domains),
                ))
            }),
        };
        let mut union = RuleSetUnion::default();
        for direction in Direction::BOTH {
            let (table, index) = self.table(direction);
            // A pod selector that is newer than the table has no rules yet.
            let numbers = || compiled.own_selectors().iter().map(|number| *number as usize);
            union.extend(numbers().filter_map(|number| index.subjects.get(number)));
            let mut rules = self.conditional_rules(direction, (endpoint, &compiled), &mut union);
            rules.subject = union.take();
            union.extend(numbers().filter_map(|number| index.peers.get(number)));
            add_rules_by_address(&mut union, (table, index), endpoint);
            self.add_rules_by_possible_address(&mut union, direction, endpoint);
            add_rules_by_name(&mut union, index, endpoint, domains);
            let mut peer = Candidate::new(endpoint, Some(domains));
            if index.conditional.has_own_node && matches!(endpoint, Endpoint::Node { .. }) {
                let unconditional = union.take();
                rules.peer_by_locality =
                    Some(Box::new([Locality::Own, Locality::Remote].map(|locality| {
                        peer.locality = locality;
                        union.add(&unconditional);
                        index.conditional.add_matching(&mut union, peer);
                        union.take()
                    })));
                peer.locality = Locality::Unknown;
                union.add(&unconditional);
            }
            index.conditional.add_matching(&mut union, peer);
            rules.peer = union.take();
            rules.isolating = policy_numbers(&[&index.isolating], &compiled);
            rules.isolating.retain(|number| rules.unselecting.binary_search(number).is_err());
            let is_staged = |number: &u32| table.policies[*number as usize].is_staged;
            rules.staged_isolating = rules.isolating.iter().copied().filter(is_staged).collect();
            compiled.rules[direction_index(direction)] = rules;
        }
        compiled
    }

    /// Evaluates the conditions on the subjects of policies. The rules in force that apply are added
    /// to `subject`.
    fn conditional_rules(
        &self,
        direction: Direction,
        (endpoint, compiled): (&Endpoint, &CompiledEndpoint),
        subject: &mut RuleSetUnion,
    ) -> EndpointRules {
        let (table, index) = self.table(direction);
        let mut rules = EndpointRules::default();
        if index.conditional.subjects.is_empty() {
            return rules;
        }
        let mut in_force = Vec::new();
        for number in policy_numbers(&[&index.isolating, &index.passing], compiled) {
            let Some(positions) = index.conditional.subjects.get(&number) else { continue };
            let policy = &*table.policies[number as usize];
            let written = policy.rules(direction).unwrap_or_default();
            match conditional::applying((policy, written), positions, endpoint, self.in_doubt()) {
                None => rules.unselecting.push(number),
                Some(applying) if policy.is_staged => {
                    let positions: Vec<u32> = applying.collect();
                    rules.staged.push((number, RuleSet::from_positions(&positions)));
                }
                Some(applying) => in_force.extend(applying),
            }
        }
        subject.add(&RuleSet::from_positions(&in_force));
        rules
    }

    /// The policies that apply to an endpoint in a direction, in the order of evaluation. Staged
    /// ones are among them.
    pub fn selecting(
        &self,
        direction: Direction,
        endpoint: &CompiledEndpoint,
    ) -> impl Iterator<Item = &Arc<Policy>> + use<'_> {
        let (table, index) = self.table(direction);
        let mut numbers = policy_numbers(&[&index.isolating, &index.passing], endpoint);
        let unselecting = &endpoint.rules[direction_index(direction)].unselecting;
        numbers.retain(|number| unselecting.binary_search(number).is_err());
        numbers.into_iter().map(|number| &table.policies[number as usize])
    }

    pub(super) fn table(&self, direction: Direction) -> (&RuleTable, &SelectorIndex) {
        let position = direction_index(direction);
        (&self.snapshot.tables[position], &self.selector_indexes[position])
    }
}

/// The policies that select the endpoint, sorted, from lists of policies by their subject.
fn policy_numbers(indexes: &[&PoliciesBySubject], endpoint: &CompiledEndpoint) -> Vec<u32> {
    let selectors = endpoint.pod_selectors.iter();
    let lists = selectors.flat_map(|number| indexes.iter().filter_map(|index| index.get(number)));
    let mut numbers: Vec<u32> = lists.flatten().copied().collect();
    numbers.sort_unstable();
    numbers
}

/// Adds the rules for networks, nodes and the world that match the endpoint.
fn add_rules_by_address(
    union: &mut RuleSetUnion,
    (table, index): (&RuleTable, &SelectorIndex),
    endpoint: &Endpoint,
) {
    for address in endpoint.addresses() {
        let rules = table.prefixes.matching_rules(*address);
        union.add_words(table.blocks(), |block| rules.summary(block), |word| rules.word(word));
    }
    if endpoint.addresses().is_empty() && !endpoint.lacks_address() {
        union.add(&index.all_addresses_denied);
    }
    match endpoint {
        Endpoint::Node { labels, .. } => {
            let matching = index.nodes.iter().filter(|(selector, _)| selector.matches(labels));
            union.extend(matching.map(|(_, rules)| rules));
        }
        Endpoint::Address(_) => union.add(&table.world),
        Endpoint::DomainName(_) => union.extend([&table.world, &index.all_addresses]),
        Endpoint::Pod(_) | Endpoint::Foreign(_) | Endpoint::Unknown => {}
    }
}

/// Adds the rules for the endpoint's domain names and for its identity.
fn add_rules_by_name(
    union: &mut RuleSetUnion,
    index: &SelectorIndex,
    endpoint: &Endpoint,
    domains: &DomainCache,
) {
    if !index.patterns.is_empty() {
        let entries =
            endpoint.addresses().iter().flat_map(|address| domains.entries_of_address(*address));
        let resolved =
            entries.filter(|entry| *entry.client == DnsClient::Node).map(|entry| entry.name);
        let own = if let Endpoint::DomainName(name) = endpoint { Some(name) } else { None };
        let patterns = resolved.chain(own).flat_map(matching_patterns);
        union.extend(patterns.filter_map(|pattern| index.patterns.get(&pattern)));
    }
    if let Some(identity) = endpoint.identity().filter(|identity| !identity.is_empty()) {
        union.extend(index.identities.get(identity));
        let matching = index.principals.iter().filter(|(principal, _)| principal.matches(identity));
        union.extend(matching.map(|(_, rules)| rules));
    }
}

/// All patterns that match a name: itself, and a wildcard for each domain above it.
fn matching_patterns(name: &DomainName) -> impl Iterator<Item = DomainPattern> + use<> {
    let wildcards = successors(name.parent(), DomainName::parent)
        .map(|name| DomainPattern { name, is_wildcard: true });
    wildcards.chain([DomainPattern { name: name.clone(), is_wildcard: false }])
}
