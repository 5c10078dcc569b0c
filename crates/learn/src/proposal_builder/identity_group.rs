//! Groups identities that are the same, and finds the selectors of their pods.
//!
//! A node names the workloads of its own pods only, so other nodes report the same pods without a
//! workload. Pods without a workload belong to the one workload of their namespace whose labels
//! they have.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netenf_policy::Labels;

use crate::cluster_lookup::ClusterLookup;
use crate::identity::{Identity, WorkloadSelector};
use crate::learner::Learner;
use crate::mesh::linkerd_namespace;
use crate::proposal::Reason;

mod label_index;
mod selector;

use label_index::RarestLabelIndex;

/// All identities, grouped. Each group has one representative. The lists are indexed by identity.
#[derive(Debug, Default)]
pub(super) struct IdentityGroups {
    representatives: Vec<u32>,
    selectors: Vec<Result<WorkloadSelector, Reason>>,
    deleted: Vec<bool>,
    names: Vec<BTreeSet<Arc<str>>>,
    /// By server: the names that each client asked for.
    asked_names: BTreeMap<u32, BTreeMap<u32, BTreeSet<Arc<str>>>>,
    labels: Vec<Option<Labels>>,
    linkerd: Vec<Option<Arc<str>>>,
}

// === impl IdentityGroups ===

impl IdentityGroups {
    pub(super) fn new<D: ClusterLookup>(learner: &Learner<D>) -> Self {
        let representatives = find_representatives(learner);
        let labels = common_labels(learner, &representatives);
        let selectors = selector::find_selectors(learner, &representatives, &labels);
        let mut names = vec![BTreeSet::new(); learner.identities.len()];
        for (id, record) in learner.identities.iter().enumerate() {
            let group_names = &mut names[representatives[id] as usize];
            group_names.extend(record.names.iter().cloned());
            if let Identity::External(address) = record.identity {
                group_names.extend(learner.dns_names.get(&address).into_iter().flatten().cloned());
            }
        }
        let mut asked_names: BTreeMap<u32, BTreeMap<u32, BTreeSet<_>>> = BTreeMap::new();
        for ((client, server), asked) in &learner.asked_names {
            let [client, server] = [client, server].map(|id| representatives[*id as usize]);
            asked_names
                .entry(server)
                .or_default()
                .entry(client)
                .or_default()
                .extend(asked.iter().cloned());
        }
        let ids = (0..).take(learner.identities.len());
        let deleted = ids.map(|id| learner.deleted_workload(id).is_some()).collect();
        let linkerd = labels
            .iter()
            .zip(&learner.identities)
            .map(|(labels, record)| {
                let reported = labels.as_ref().and_then(linkerd_namespace).map(Arc::from);
                reported.or_else(|| learner.cluster.linkerd_namespace(record.identity.workload()?))
            })
            .collect();
        Self { representatives, selectors, deleted, names, asked_names, labels, linkerd }
    }

    /// The identity that represents the group of `id`.
    pub(super) fn representative(&self, id: u32) -> u32 {
        self.representatives[id as usize]
    }

    /// The selector for the pods of `id`, or why there is none.
    pub(super) fn selector(&self, id: u32) -> Result<&WorkloadSelector, Reason> {
        self.selectors[id as usize].as_ref().map_err(|reason| *reason)
    }

    /// All that was found for `id`.
    pub(super) fn facts(&self, id: u32) -> impl std::hash::Hash {
        (
            self.selector(id),
            self.is_deleted(id),
            self.names(id, None),
            self.asked_names.get(&id),
            self.linkerd(id),
        )
    }

    /// The namespace of Linkerd's control plane, if the pods of `id` have its proxy.
    pub(super) fn linkerd(&self, id: u32) -> Option<&Arc<str>> {
        self.linkerd[id as usize].as_ref()
    }

    /// Whether `id` is a workload that no longer exists.
    pub(super) fn is_deleted(&self, id: u32) -> bool {
        self.deleted[id as usize]
    }

    /// Labels of the pods of `id`: from the workload's object, or else those that all of its flows
    /// have.
    pub(super) fn labels<D: ClusterLookup>(&self, learner: &Learner<D>, id: u32) -> Option<Labels> {
        let workload = learner.identities[id as usize].identity.workload();
        let declared = workload.and_then(|workload| learner.cluster.labels(workload));
        let deleted = || Some(learner.deleted_workload(id)?.labels.clone());
        declared.or_else(deleted).or_else(|| self.labels[id as usize].clone())
    }

    /// The labels that all flows of `id` have.
    pub(super) fn reported_labels(&self, id: u32) -> Option<&Labels> {
        self.labels[id as usize].as_ref()
    }

    /// DNS names of `id`. With a `client` they are those that it asked for, if the source reports
    /// that of any client: many names share an address.
    pub(super) fn names(&self, id: u32, client: Option<u32>) -> &BTreeSet<Arc<str>> {
        static NONE: BTreeSet<Arc<str>> = BTreeSet::new();
        match client.zip(self.asked_names.get(&id)) {
            Some((client, by_client)) => by_client.get(&client).unwrap_or(&NONE),
            None => &self.names[id as usize],
        }
    }
}

/// The representative of each identity. Most identities represent themselves.
pub(super) fn find_representatives<D: ClusterLookup>(learner: &Learner<D>) -> Vec<u32> {
    let mut nodes: BTreeMap<&str, u32> = BTreeMap::new();
    let mut workloads = Vec::new();
    for (id, record) in (0u32..).zip(&learner.identities) {
        match (&record.identity, &record.labels) {
            (Identity::Node { name, workload: None }, _) => drop(nodes.insert(name, id)),
            // For the others, resolving has decided with more than labels.
            (Identity::Workload(workload), Some(labels))
                if !learner.cluster.has_workload(workload) =>
            {
                workloads.push((&*workload.namespace, labels, id));
            }
            _ => {}
        }
    }
    let workloads = RarestLabelIndex::new(&workloads);
    let has_labels_of = |pod_labels: &Labels, workload: u32| {
        let labels = learner.identities[workload as usize].labels.as_ref();
        labels.is_some_and(|labels| !labels.is_empty() && pod_labels.contains_all(labels))
    };
    let representative = |id: u32| match &learner.identities[id as usize].identity {
        Identity::Pods { namespace, labels } => {
            let candidates = workloads.candidates(namespace, labels);
            only(candidates.filter(|workload| has_labels_of(labels, *workload)))
        }
        // One address may be reported both as outside the cluster and as a node.
        Identity::External(address) => nodes.get(address.to_string().as_str()).copied(),
        _ => None,
    };
    let count = u32::try_from(learner.identities.len()).unwrap_or(u32::MAX);
    let found = |id: u32| learner.identities[id as usize].found_workload;
    (0..count).map(|id| found(id).or_else(|| representative(id)).unwrap_or(id)).collect()
}

/// The labels that all members of each group have.
fn common_labels<D: ClusterLookup>(
    learner: &Learner<D>,
    representatives: &[u32],
) -> Vec<Option<Labels>> {
    let mut common: Vec<Option<Labels>> =
        learner.identities.iter().map(|record| record.labels.clone()).collect();
    for (id, &representative) in representatives.iter().enumerate() {
        let representative = representative as usize;
        if let (true, Some(labels)) = (representative != id, &learner.identities[id].labels) {
            let group_labels = match common[representative].take() {
                Some(known) => known.intersection(labels),
                None => labels.clone(),
            };
            common[representative] = Some(group_labels);
        }
    }
    common
}

/// The only item, or `None` if there are none or several.
fn only(mut items: impl Iterator<Item = u32>) -> Option<u32> {
    let first = items.next()?;
    items.next().is_none().then_some(first)
}
