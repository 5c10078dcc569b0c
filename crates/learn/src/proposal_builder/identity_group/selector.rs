//! Finds the selector of each identity's pods: in the workload's object, or inferred from labels in
//! flows.

use netenf_policy::{Labels, Selector};

use super::label_index::LabelIndex;
use crate::cluster_lookup::ClusterLookup;
use crate::identity::{Identity, SelectorOrigin, Workload, WorkloadSelector};
use crate::learner::Learner;
use crate::proposal::Reason;

/// The selector for the pods of each identity, or why there is none.
pub(super) fn find_selectors<D: ClusterLookup>(
    learner: &Learner<D>,
    representatives: &[u32],
    labels: &[Option<Labels>],
) -> Vec<Result<WorkloadSelector, Reason>> {
    let cluster = &learner.cluster;
    let mut index = LabelIndex::default();
    for (id, record) in (0u32..).zip(&learner.identities) {
        if let (Some(namespace), Some(labels)) = (record.identity.namespace(), &labels[id as usize])
            && representatives[id as usize] == id
        {
            index.insert(namespace, labels, id);
        }
    }
    let identities = (0u32..).zip(&learner.identities);
    let selectors = identities.map(|(id, record)| match &record.identity {
        // In this order, a workload that is deleted between the two calls is found.
        Identity::Workload(workload) => {
            match (cluster.selector(workload), learner.deleted_workload(id)) {
                (_, Some(last)) => from_object(last.selector.clone(), || {
                    others_selected(cluster, workload, &last.selector)
                }),
                (Some(selector), None) => from_object(selector, || cluster.also_selected(workload)),
                (None, None) if cluster.has_objects_in(&workload.namespace) => {
                    Err(Reason::UnknownOwner)
                }
                (None, None) => infer(id, &workload.namespace, labels, &index),
            }
        }
        Identity::Pods { namespace, .. } => infer(id, namespace, labels, &index),
        Identity::Pod { .. } if cluster.is_empty() => Err(Reason::NoSelector),
        Identity::Pod { .. } => Err(Reason::UnknownOwner),
        _ => Err(Reason::NoSelector),
    });
    selectors.collect()
}

fn from_object(
    selector: Selector,
    also_selected: impl FnOnce() -> Vec<Workload>,
) -> Result<WorkloadSelector, Reason> {
    if selector.is_empty() {
        return Err(Reason::NoSelector);
    }
    Ok(WorkloadSelector {
        selector,
        origin: SelectorOrigin::Object,
        also_selected: also_selected(),
    })
}

/// The existing workloads that the selector of a deleted workload selects.
fn others_selected(
    cluster: &impl ClusterLookup,
    deleted: &Workload,
    selector: &Selector,
) -> Vec<Workload> {
    let mut selected = cluster.selected_by(&deleted.namespace, selector);
    selected.retain(|other| other != deleted);
    selected
}

/// Uses the labels of the identity as its selector, unless they would also select another
/// identity's pods.
fn infer(
    id: u32,
    namespace: &str,
    labels: &[Option<Labels>],
    index: &LabelIndex<'_>,
) -> Result<WorkloadSelector, Reason> {
    let own_labels = labels[id as usize].as_ref().filter(|labels| !labels.is_empty());
    let own_labels = own_labels.ok_or(Reason::NoSelector)?;
    let others = index.candidates(namespace, own_labels).iter().filter(|other| **other != id);
    let mut labels_of_others = others.filter_map(|other| labels[*other as usize].as_ref());
    if labels_of_others.any(|labels| labels.contains_all(own_labels)) {
        return Err(Reason::NoSelector);
    }
    Ok(WorkloadSelector {
        selector: Selector::of_labels(own_labels.clone()),
        origin: SelectorOrigin::Inferred,
        also_selected: Vec::new(),
    })
}
