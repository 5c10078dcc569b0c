//! Finds the selector of each identity's pods: in the workload's object, or inferred from labels in
//! flows.

use std::sync::Arc;

use netenf_policy::{Labels, Selector};

use super::label_index::LabelIndex;
use crate::cluster_lookup::ClusterLookup;
use crate::identity::{Identity, SelectorOrigin, Workload, WorkloadSelector};
use crate::label::{Keys, differing_keys};
use crate::learner::Learner;
use crate::proposal::Reason;

/// What flows show about the labels of each group of identities.
struct SelectorFinder<'a, D> {
    learner: &'a Learner<D>,
    labels: &'a [Option<Labels>],
    left_out: Vec<Keys>,
    index: LabelIndex<'a>,
}

/// The selector for the pods of each identity, or why there is none.
pub(super) fn find_selectors<D: ClusterLookup>(
    learner: &Learner<D>,
    representatives: &[u32],
    labels: &[Option<Labels>],
) -> Vec<Result<WorkloadSelector, Reason>> {
    let mut index = LabelIndex::default();
    let mut left_out = vec![Keys::new(); labels.len()];
    for (id, record) in (0u32..).zip(&learner.identities) {
        let group = representatives[id as usize];
        let (Some(own), Some(common)) = (&record.labels, &labels[group as usize]) else { continue };
        let keys = record.left_out.iter().cloned().chain(differing_keys(own, common));
        left_out[group as usize].extend(keys);
        if let Some(namespace) = record.identity.namespace().filter(|_| group == id) {
            index.insert(namespace, common, id);
        }
    }
    let finder = SelectorFinder { learner, labels, left_out, index };
    (0u32..)
        .zip(&learner.identities)
        .map(|(id, record)| finder.find(id, &record.identity))
        .collect()
}

impl<D: ClusterLookup> SelectorFinder<'_, D> {
    fn find(&self, id: u32, identity: &Identity) -> Result<WorkloadSelector, Reason> {
        let cluster = &self.learner.cluster;
        match identity {
            // In this order, a workload that is deleted between the two calls is found.
            Identity::Workload(workload) => {
                match (cluster.selector(workload), self.learner.deleted_workload(id)) {
                    (_, Some(last)) => self.of_object(workload, last.selector.clone(), Keys::new()),
                    (Some(selector), None) => {
                        let (selector, mut left_out) = self.confirm(id, workload, selector);
                        left_out.extend(cluster.left_out_labels(workload));
                        self.of_object(workload, selector, left_out)
                    }
                    (None, None) => self.infer(id, &workload.namespace),
                }
            }
            Identity::Pods { namespace, .. } => self.infer(id, namespace),
            Identity::Pod { .. } if cluster.is_empty() => Err(Reason::NoSelector),
            Identity::Pod { .. } => Err(Reason::UnknownOwner),
            _ => Err(Reason::NoSelector),
        }
    }

    /// Removes the labels from the selector of a workload without an object that its earlier pods
    /// had with other values. Returns their keys too.
    fn confirm(&self, id: u32, workload: &Workload, selector: Selector) -> (Selector, Keys) {
        let Some(reported) = &self.labels[id as usize] else { return (selector, Keys::new()) };
        if self.learner.cluster.has_object(workload) {
            return (selector, Keys::new());
        }
        // A label that no flow has may be one that the source filters.
        let labels = selector.labels.filtered(|key| match reported.value(key) {
            Some(value) => selector.labels.value(key) == Some(value),
            None => !self.left_out[id as usize].contains(key),
        });
        let left_out = differing_keys(&labels, &selector.labels).collect();
        (Selector { labels, ..selector }, left_out)
    }

    fn of_object(
        &self,
        workload: &Workload,
        selector: Selector,
        left_out: Keys,
    ) -> Result<WorkloadSelector, Reason> {
        if selector.is_empty() {
            return Err(Reason::NoSelector);
        }
        let mut also_selected = self.learner.cluster.selected_by(&workload.namespace, &selector);
        also_selected.retain(|other| other != workload);
        Ok(WorkloadSelector { selector, origin: SelectorOrigin::Object, also_selected, left_out })
    }

    /// Uses the labels of the identity as its selector. If they would also select the pods of
    /// another identity, that must be a known workload, or another revision or run of this one.
    fn infer(&self, id: u32, namespace: &Arc<str>) -> Result<WorkloadSelector, Reason> {
        let cluster = &self.learner.cluster;
        let own = self.labels[id as usize].as_ref().filter(|labels| !labels.is_empty());
        let own = own.ok_or_else(|| {
            if cluster.has_objects_in(namespace) {
                Reason::UnknownOwner
            } else {
                Reason::NoSelector
            }
        })?;
        let selector = Selector::of_labels(own.clone());
        let mut also_selected = cluster.selected_by(namespace, &selector);
        for &other in self.index.candidates(namespace, own).iter().filter(|other| **other != id) {
            let labels = self.labels[other as usize].as_ref();
            let Some(labels) = labels.filter(|labels| labels.contains_all(own)) else { continue };
            match self.workload(other) {
                Some(workload) if cluster.has_workload(workload) => {}
                workload if labels == own && self.is_revision(id, other) => {
                    also_selected.extend(workload.cloned());
                }
                Some(_) | None => return Err(Reason::NoSelector),
            }
        }
        also_selected.sort();
        let left_out = self.left_out[id as usize].clone();
        Ok(WorkloadSelector { selector, origin: SelectorOrigin::Inferred, also_selected, left_out })
    }

    /// Whether the identity may differ from `other` only by labels that were left out.
    fn is_revision(&self, id: u32, other: u32) -> bool {
        let is_job = |id| self.workload(id).is_some_and(|workload| &*workload.kind == "Job");
        !self.left_out[id as usize].is_empty() || (is_job(id) && is_job(other))
    }

    fn workload(&self, id: u32) -> Option<&Workload> {
        self.learner.identities[id as usize].identity.workload()
    }
}
