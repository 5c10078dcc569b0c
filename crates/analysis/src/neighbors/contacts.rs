//! Decides which workloads and policies of other namespaces a namespace is told about.
//!
//! These are the workloads that it has a connection with, those whose own rules name it, those behind
//! the Services that it names, and the scrapers and ingress controllers. One of its own rules shows a
//! workload only if it has all labels of that workload's selector, so a wide rule does not list the
//! pods of another team.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, Hash};
use std::sync::Arc;

use foldhash::fast::FixedState;
use netenf_api::metadata::WANTED_SERVICES_ANNOTATION;
use netenf_api::{PeerRef, Provenance};
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::{Index, translation};
use netenf_policy::{Labels, Policy, Selector};
use netenf_proposals::connection::KeptBlocked;
use netenf_proposals::default_deny::is_for_all_pods;
use netenf_proposals::lifecycle::peer::{has_pods, subject, violation_peer, violation_subject};
use netenf_proposals::lifecycle::{Resource, ResourceKey, ResourceKind, rules_with_evidence};

use super::{has_cluster_policies, selecting};
use crate::fit::workload_of;
use crate::requesting_rule::{labeled_pods, requesting_rules};

/// The most Services that one namespace can ask for.
pub const MAX_WANTED_SERVICES: usize = 100;

/// What one proposal or policy has to do with other namespaces. It does not change with counts.
#[derive(Debug, Clone, PartialEq)]
pub struct Contacts {
    pods: Selector,
    by_namespace: BTreeMap<Arc<str>, Contact>,
    /// The Services that it asks for.
    services: Vec<String>,
    /// A hash of all that its copies show.
    version: u64,
}

/// What an object has to do with one other namespace.
#[derive(Debug, Clone, Default, PartialEq)]
struct Contact {
    /// The labels by which its rules select pods there.
    named: BTreeSet<Labels>,
    /// The workloads there of its violations and uncovered connections.
    peers: BTreeSet<Workload>,
    /// Its own workloads that have a rule or a connection with that namespace.
    subjects: BTreeSet<Workload>,
    has_requests: bool,
}

/// The contacts of all proposals and policies of a cluster.
#[derive(Debug, Default)]
pub struct Directory(BTreeMap<ResourceKey, Contacts>);

/// What one namespace is told about.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Visible {
    /// The workloads of other namespaces.
    pub workloads: BTreeSet<Workload>,
    /// Their policies, and the objects with requests.
    pub objects: BTreeSet<ResourceKey>,
    /// Whether some of these have requests.
    pub has_requests: bool,
    /// The Services that it has asked for.
    pub services: BTreeSet<String>,
    /// A hash that changes with all that is told, and with the answers to these requests.
    pub version: u64,
}

/// The Services that `object` asks the agent for, each as `NAMESPACE/NAME`. The latest is first.
pub fn wanted_services(object: &Resource) -> impl Iterator<Item = &str> {
    let list = object.annotation(WANTED_SERVICES_ANNOTATION).unwrap_or_default();
    list.split(',').map(str::trim).filter(|name| !name.is_empty())
}

impl Contacts {
    /// Those of `object`.
    pub fn of(object: &Resource) -> Self {
        let own_namespace = object.key().namespace;
        let own = workload_of(&subject(object)).filter(|_| !is_for_all_pods(object));
        let mut by_namespace = BTreeMap::<Arc<str>, Contact>::new();

        for rule in rules_with_evidence(object) {
            let Some(namespace) = rule.peer.namespace() else { continue };
            let contact = by_namespace.entry(namespace.into()).or_default();
            contact.named.extend(labeled_pods(&rule.peer).map(|pods| pods.labels));
            contact.subjects.extend(own.clone());
        }

        let of_items = object.uncovered().iter().map(|item| (own.clone(), &item.peer));
        let of_violations = object.listed_violations().map(|violation| {
            (workload_of(violation_subject(violation)), violation_peer(violation))
        });
        for (subject, peer) in of_items.chain(of_violations).filter(|(_, peer)| has_pods(peer)) {
            let Some(peer) = workload_of(peer) else { continue };
            let contact = by_namespace.entry(Arc::clone(&peer.namespace)).or_default();
            contact.peers.insert(peer);
            contact.subjects.extend(subject);
        }

        for rule in requesting_rules(object) {
            by_namespace.entry(rule.namespace).or_default().has_requests = true;
        }
        by_namespace.remove(&*own_namespace);

        let is_copied = object.as_policy().is_some()
            || by_namespace.values().any(|contact| contact.has_requests);
        Self {
            pods: object.selector().map_or_default(|pods| translation::selector(pods).0),
            by_namespace,
            services: wanted_services(object)
                .take(MAX_WANTED_SERVICES)
                .map(str::to_owned)
                .collect(),
            version: if is_copied { version_of(object) } else { 0 },
        }
    }
}

impl Directory {
    /// Replaces the contacts of an object, or removes them. Returns whether that has changed anything.
    pub fn set(&mut self, key: ResourceKey, contacts: Option<Contacts>) -> bool {
        let is_changed = self.0.get(&key) != contacts.as_ref();
        match contacts {
            Some(contacts) => self.0.insert(key, contacts),
            None => self.0.remove(&key),
        };
        is_changed
    }

    /// What each namespace with proposals or policies is told about. All are told about the `shared`
    /// workloads.
    pub fn visible(&self, index: &Index, shared: &BTreeSet<Workload>) -> BTreeMap<String, Visible> {
        let mut all = self.directly_visible(index);

        let foreign = index.foreign_policies();
        let has_cluster_policies = has_cluster_policies(&foreign);

        // Many namespaces have the same neighbors.
        let mut known = BTreeMap::new();
        for (viewer, visible) in &mut all {
            visible.workloads.extend(shared.iter().cloned());
            let wanted = self.in_namespace(viewer).flat_map(|(_, contacts)| &contacts.services);
            visible.services = wanted.take(MAX_WANTED_SERVICES).cloned().collect();
            visible.workloads.extend(visible.services.iter().flat_map(|name| behind(name, index)));
            visible
                .workloads
                .retain(|workload| *workload.namespace != **viewer && index.has_workload(workload));

            let mut versions = vec![hash((
                index.namespace_labels(viewer),
                has_cluster_policies,
                &visible.services,
            ))];
            for workload in &visible.workloads {
                let (policies, version) = known.entry(workload.clone()).or_insert_with(|| {
                    (self.policies_of(workload, index), outline_version(workload, &foreign, index))
                });
                visible.objects.extend(policies.iter().cloned());
                versions.push(*version);
            }
            versions.extend(visible.objects.iter().map(|key| self.0[key].version));
            if visible.has_requests {
                versions.extend(self.in_namespace(viewer).map(|(_, contacts)| contacts.version));
            }
            visible.version = hash(versions);
        }
        all
    }

    /// The workloads at the other end of rules and connections, and the objects with requests.
    fn directly_visible(&self, index: &Index) -> BTreeMap<String, Visible> {
        let viewers = self.0.keys().map(|key| (key.namespace.clone(), Visible::default()));
        let mut all: BTreeMap<_, _> = viewers.collect();

        for (key, contacts) in &self.0 {
            for (namespace, contact) in &contacts.by_namespace {
                if let Some(own) = all.get_mut(&key.namespace) {
                    own.workloads.extend(contact.peers.iter().cloned());
                    for labels in &contact.named {
                        own.workloads.extend(named_workloads(index, namespace, labels));
                    }
                }

                let Some(other) = all.get_mut(&**namespace) else { continue };
                other.workloads.extend(contact.subjects.iter().cloned());
                if contact.has_requests {
                    other.objects.insert(key.clone());
                    other.has_requests = true;
                }
            }
        }
        all
    }

    fn in_namespace(&self, namespace: &str) -> impl Iterator<Item = (&ResourceKey, &Contacts)> {
        let later = self.0.range(ResourceKey::proposal(namespace, "")..);
        later.take_while(move |(key, _)| key.namespace == namespace)
    }

    /// The policies that select the pods of a workload.
    fn policies_of(&self, workload: &Workload, index: &Index) -> Vec<ResourceKey> {
        let labels = index.labels(workload).unwrap_or_default();
        let selecting = self.in_namespace(&workload.namespace).filter(|(key, contacts)| {
            key.kind == ResourceKind::Policy && contacts.pods.matches(&labels)
        });
        selecting.map(|(key, _)| key.clone()).collect()
    }
}

/// The workloads of a namespace that `labels` select, and whose own selector has no further ones.
fn named_workloads(index: &Index, namespace: &Arc<str>, labels: &Labels) -> Vec<Workload> {
    let mut selected = index.selected_by(namespace, &Selector::of_labels(labels.clone()));
    selected.retain(|workload| {
        index
            .selector(workload)
            .is_some_and(|whole| !whole.labels.is_empty() && whole.matches(labels))
    });
    selected
}

/// The workloads that the Service `NAMESPACE/NAME` selects.
fn behind(service: &str, index: &Index) -> Vec<Workload> {
    let Some((namespace, name)) = service.split_once('/') else { return Vec::new() };
    let Some(labels) = index.selector_of_service(namespace, name) else { return Vec::new() };
    index.selected_by(&namespace.into(), &Selector::of_labels(labels.clone()))
}

fn outline_version(workload: &Workload, foreign: &[&Policy], index: &Index) -> u64 {
    let outlines = serde_json::to_vec(&index.outlines_of(workload)).unwrap_or_default();
    let labels = index.namespace_labels(&workload.namespace);
    hash((outlines, labels, format!("{:?}", selecting(foreign, workload, index))))
}

/// Changes with the spec, the decisions and the violations of other namespaces. Counts of violations
/// change it once a minute.
fn version_of(object: &Resource) -> u64 {
    let metadata = object.metadata();
    let is_foreign =
        |peer: &PeerRef| peer.namespace.is_some() && peer.namespace != metadata.namespace;

    let violations =
        object.violations().iter().filter(|violation| is_foreign(violation_peer(violation)));
    let violations: Vec<_> = violations
        .map(|violation| (&violation.id, violation.last_seen.0.as_second() / 60))
        .collect();
    let manual = object.evidence().iter().filter(|rule| rule.provenance == Provenance::Manual);
    let manual: Vec<_> = manual.map(|rule| (&rule.peer.name, rule.port, &rule.notes)).collect();

    let spec = (&metadata.uid, metadata.generation, &metadata.annotations);
    hash((spec, violations, manual, KeptBlocked::reasons(object)))
}

fn hash(value: impl Hash) -> u64 {
    FixedState::default().hash_one(value)
}
