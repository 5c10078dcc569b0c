//! Compiles a cluster's policies, so that a verdict costs little however many policies there are.
//!
//! # How a verdict is found
//!
//! Each direction has a `RuleTable` with the rules of all layers and tiers in the order of
//! evaluation. The index of a rule is its position. A tier that isolates ends with one more
//! position, which denies.
//!
//! A `RuleSet` holds positions as bits. There is one for the rules that apply to a pod, one for the
//! rules whose peers match the other endpoint, and one for the rules whose ports match. The lowest
//! position in all of them is the rule that decides. Finding it intersects a few bit sets, whatever
//! the number of policies.
//!
//! ```text
//! pod      -> identity (namespace, labels) -> pod selectors that match -> rule sets
//! address  -> pod, nodes, CIDR blocks, domain names -> rule sets
//! port     -> rule sets
//! ```
//!
//! | module | content |
//! |---|---|
//! | `rule_table` | the rules of a direction, and which of them match what |
//! | `rule_set` | sets of rules as bits |
//! | `pod_selector`, `identity` | the pod selectors of all policies, and the pods with the same rules |
//! | `address_owner` | the pods, nodes and domain names at an address |
//! | `name_class` | the domain names that have the same rules |
//! | `prefix`, `port` | the rules that match an address or a port |
//! | `copy_on_write` | collections whose copies share unchanged parts |
//! | `conditional` | the rules that depend on conditions |
//! | `possible_address` | the rules that match a pod without a known address |
//! | `search` | the first matching rule |
//! | `snapshot` | the verdict on a packet, by its addresses |
//! | `endpoint`, `pair` | the verdict on a connection between described endpoints |
//! | `likeness` | the pods that rules treat alike |
//!
//! # What a change costs
//!
//! The owner changes the [`Engine`], and compiles it or publishes a [`Snapshot`].
//!
//! - A changed pod, namespace, node or domain name updates only its own entries.
//! - A changed policy rebuilds, at the next [`Engine::compile`], the table of each direction in
//!   which its rules differ. The table of the other direction stays.
//! - Pods are matched again only against pod selectors that are new.
//! - Addresses of a domain name are looked up again only if rules begin or cease to contain the name
//!   itself. Wildcards change no address.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use crate::cluster::Cluster;
use crate::direction::Direction;
use crate::dns::{Answer, AnswerError, CacheEntry};
use crate::explanation::Explanation;
use crate::label::Labels;
use crate::packet::Packet;
use crate::peer::Peer;
use crate::policy::{Policy, PolicyObject};
use crate::rule::{Action, Rule};

mod address_owner;
mod condition_index;
mod conditional;
mod copy_on_write;
mod endpoint;
mod identity;
mod likeness;
mod name_class;
mod pair;
mod pod_selector;
mod port;
mod possible_address;
mod prefix;
mod rule_set;
mod rule_table;
mod search;
mod snapshot;

pub use endpoint::{CompiledEndpoint, SubjectRules};
use identity::Identities;
pub use likeness::{Likeness, class_numbers};
use name_class::NameClasses;
pub use pair::{MatchingRules, PairRules};
use pod_selector::PodSelectors;
use rule_set::RuleSetUnion;
use rule_table::{CompiledPolicy, SelectorIndex, direction_index};
pub use search::Decision;
pub use snapshot::{PodLocation, Snapshot, StartingPod, Verdict};

/// The policies of a cluster in compiled form.
#[derive(Debug, Default)]
pub struct Engine {
    cluster: Cluster,
    pod_selectors: PodSelectors,
    identities: Identities,
    name_classes: NameClasses,
    policies: BTreeMap<PolicyObject, CompiledPolicy>,
    selector_indexes: [SelectorIndex; 2],
    snapshot: Snapshot,
    /// Directions whose policies changed since their tables were built.
    stale: Vec<Direction>,
    address_claims: address_owner::AddressClaims,
    scratch: RuleSetUnion,
    /// Whether what is undecided counts in favour of a connection.
    is_permissive: bool,
}

impl Engine {
    /// Compiles a cluster.
    pub fn new(cluster: Cluster) -> Self {
        let Cluster { namespaces, pods, nodes, policies, dns } = cluster;
        let mut engine = Self::default();
        engine.cluster.dns = dns;
        for (name, labels) in namespaces {
            engine.apply_namespace(&name, labels);
        }
        for node in nodes.into_values() {
            engine.apply_node(node);
        }
        for policy in policies.into_values() {
            engine.apply_policy(policy);
        }
        for pod in pods.into_values() {
            engine.apply_pod(pod);
        }
        let resolved: BTreeSet<IpAddr> = engine.cluster.dns.all_addresses().collect();
        engine.refresh_names(resolved);
        engine
    }

    /// Compiles these policies, without any pods.
    pub fn of_policies(policies: impl IntoIterator<Item = Arc<Policy>>) -> Self {
        Self::default().with_policies(policies)
    }

    /// Compiles what the policies allow if all that is undecided turns out in favour of a connection.
    pub fn permissive(policies: impl IntoIterator<Item = Arc<Policy>>) -> Self {
        Self { is_permissive: true, ..Self::default() }.with_policies(policies)
    }

    /// The cluster that the policies apply to.
    pub fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    /// Compiles the policies that changed.
    pub fn compile(&mut self) {
        let stale = std::mem::take(&mut self.stale);
        if !stale.is_empty() {
            self.rebuild(&stale);
        }
    }

    /// Compiles the policies that changed, and returns a snapshot of the current state.
    pub fn publish(&mut self) -> Arc<Snapshot> {
        self.compile();
        self.snapshot.identities = self.identities.rules.clone();
        self.snapshot.name_classes = self.name_classes.rule_sets.clone();
        Arc::new(self.snapshot.clone())
    }

    /// Explains why a packet is allowed or denied. The cost grows with the size of the cluster.
    pub fn explain(&self, packet: &Packet, now: Duration) -> Explanation {
        self.cluster.explain(packet, now)
    }

    /// Adds or replaces a namespace.
    pub fn apply_namespace(&mut self, name: &Arc<str>, labels: Labels) {
        let previous = self.cluster.namespaces.insert(name.clone(), labels);
        if previous.as_ref() != self.cluster.namespaces.get(name) {
            self.update_namespace_labels(name);
        }
    }

    /// Removes a namespace.
    pub fn delete_namespace(&mut self, name: &str) {
        if self.cluster.namespaces.remove(name).is_some() {
            self.update_namespace_labels(name);
        }
    }

    fn update_namespace_labels(&mut self, name: &str) {
        let labels = self.cluster.namespace_labels(name);
        self.identities.update_namespace(
            name,
            &labels,
            &self.pod_selectors,
            &self.selector_indexes,
        );
    }

    /// Adds or replaces a policy.
    pub fn apply_policy(&mut self, policy: impl Into<Arc<Policy>>) {
        let source = policy.into();
        let object = source.object.clone();
        let previous = self.cluster.policies.insert(object.clone(), source.clone());
        if previous.as_ref() == Some(&source) {
            return;
        }
        let subject = self.pod_selectors.add(&source.subject);
        let peers = Direction::BOTH.map(|direction| {
            let rules = source.rules(direction).into_iter().flatten();
            rules.map(|rule| add_pod_selectors(&mut self.pod_selectors, rule)).collect()
        });
        self.replace(&object, Some(CompiledPolicy { source, subject, peers }));
    }

    /// Removes a policy.
    pub fn delete_policy(&mut self, object: &PolicyObject) {
        if self.cluster.policies.remove(object).is_some() {
            self.replace(object, None);
        }
    }

    /// Adds the addresses of a DNS answer that was received at `now`.
    pub fn apply_dns_answer(
        &mut self,
        answer: &Answer<'_>,
        now: Duration,
    ) -> Result<(), AnswerError> {
        let changed = self.cluster.dns.insert_answer(answer, now)?;
        self.refresh_names(changed);
        Ok(())
    }

    /// Adds a domain name that an earlier engine has cached.
    pub fn restore_name(&mut self, address: IpAddr, entry: &CacheEntry<'_>, now: Duration) {
        let changed = self.cluster.dns.restore(address, entry, now);
        self.refresh_names(changed);
    }

    /// Removes the domain names that expired by `now`.
    pub fn remove_expired_names(&mut self, now: Duration) {
        let changed = self.cluster.dns.remove_expired(now);
        self.refresh_names(changed);
    }

    /// Adds, replaces or removes a policy. The pod selectors of the new policy must already be
    /// counted, so that those that both use are kept.
    fn replace(&mut self, object: &PolicyObject, compiled: Option<CompiledPolicy>) {
        for direction in Direction::BOTH {
            let [before, after] = [self.policies.get(object), compiled.as_ref()].map(|compiled| {
                let policy = &*compiled?.source;
                Some((
                    policy.rules(direction)?,
                    policy.precedence(),
                    policy.is_staged,
                    (&policy.subject, &policy.condition),
                ))
            });
            if before != after && !self.stale.contains(&direction) {
                self.stale.push(direction);
            }
        }
        let before = match compiled {
            Some(compiled) => self.policies.insert(object.clone(), compiled),
            None => self.policies.remove(object),
        };
        if let Some(before) = before {
            self.pod_selectors.release(before.subject);
            let peers = before.peers.iter().flatten().flatten();
            for number in peers {
                self.pod_selectors.release(*number);
            }
        }
    }

    fn with_policies(mut self, policies: impl IntoIterator<Item = Arc<Policy>>) -> Self {
        for policy in policies {
            self.apply_policy(policy);
        }
        self.compile();
        self
    }

    /// The action of the rules that match if it is undecided whether they do.
    fn in_doubt(&self) -> Action {
        if self.is_permissive { Action::Accept } else { Action::Deny }
    }

    /// Builds the tables of these directions, and updates everything that depends on them.
    fn rebuild(&mut self, directions: &[Direction]) {
        let mut has_node_peers = false;
        for direction in directions {
            let mut policies: Vec<&CompiledPolicy> = self.policies.values().collect();
            policies.retain(|policy| policy.source.rules(*direction).is_some());
            policies.sort_by_key(|policy| policy.source.precedence());
            let (table, index) =
                rule_table::build(*direction, &policies, self.pod_selectors.len(), self.in_doubt());
            self.snapshot.tables[direction_index(*direction)] = Arc::new(table);
            has_node_peers |= !index.nodes.is_empty();
            has_node_peers |=
                !std::mem::replace(&mut self.selector_indexes[direction_index(*direction)], index)
                    .nodes
                    .is_empty();
        }
        self.identities.rebuild(
            &self.cluster,
            &mut self.pod_selectors,
            &self.selector_indexes,
            directions,
        );
        if has_node_peers {
            self.refresh_all_nodes();
        }
        if directions.contains(&Direction::Egress) {
            self.rebuild_name_classes();
        }
    }
}

/// The numbers of the pod selectors among the peers of a rule.
fn add_pod_selectors(pod_selectors: &mut PodSelectors, rule: &Rule) -> Vec<u32> {
    let mut numbers = Vec::new();
    for peer in &rule.peers {
        if let Peer::Pods(pods) = peer {
            numbers.push(pod_selectors.add(pods));
        }
    }
    numbers
}

#[cfg(test)]
pub(crate) mod tests;
