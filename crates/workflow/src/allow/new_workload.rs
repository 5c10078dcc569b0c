//! Gives a workload that the default-deny closes policies of its own. A rule in the default-deny
//! would be for all future pods.

use std::collections::BTreeSet;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_api::metadata::{REVERT_AT_ANNOTATION, SUSPENDED_ANNOTATION};
use netenf_api::{Backend, Direction, PeerRef, Provenance, UncoveredReason};
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::{Index, translation};
use netenf_proposals::lifecycle::{Resource, ResourceKey, Stored};
use netenf_proposals::{render, text};

use crate::changes::Changes;
use crate::default_deny::{self, is_default_deny};
use crate::message::{Level, RequestError};
use crate::new_policy;
use crate::peer_selector::{is_for, peer_selector};
use crate::plan::Plan;
use crate::store_view::StoreView;
use crate::table::{Entry, Row, workload_of};
use crate::unlisted;

/// Replaces the entries of `call` in a default-deny by entries in the policies of its workloads.
pub(super) fn move_entries<S: StoreView>(
    store: &S,
    index: &Index,
    row: &mut Row,
    changes: &mut Changes,
    plan: &mut Plan,
) -> Result<(), S::Error> {
    let is_closing = |entry: &mut Entry| {
        store.may_change(&entry.object.namespace)
            && store.find(&entry.object).is_some_and(|stored| is_default_deny(&stored.object))
    };
    let entries: Vec<Entry> = row.entries.extract_if(.., is_closing).collect();
    for entry in entries {
        let Some(closing) = changes.get(store, &entry.object) else { continue };
        let Some(direction) = closing.direction() else { continue };
        changes.get_mut(store, &entry.object)?.after.remove_entry(&entry.item.id);
        let (subject, _) = row.subject_and_peer(direction);
        let workload = workload_of(subject).ok_or_else(|| without_labels(subject))?;
        for adopted in adopt(store, index, (subject, &workload), changes)? {
            let text = format!("{adopted} now has policies of its own");
            plan.follow_ups.push(Level::Info.message(text));
        }
        let own = changes.get(store, &own_key(store, (subject, &workload), direction));
        if let Some(own) =
            own.filter(|own| row.entries.iter().all(|other| other.object != own.key()))
            && unlisted::denies(store, index, own, row) != Some(false)
        {
            let entry = Entry::unlisted(own, row, index);
            row.entries.extend(entry);
        }
    }
    row.entries.retain(|entry| !changes.deleted.contains(&entry.object));
    Ok(())
}

/// Lets policies of the workload take the place of each default-deny that selects it. Returns the names
/// of the workloads that have got policies.
fn adopt<S: StoreView>(
    store: &S,
    index: &Index,
    (subject, workload): (&PeerRef, &Workload),
    changes: &mut Changes,
) -> Result<BTreeSet<String>, S::Error> {
    let pods = own_pods(store, index, (subject, workload))?;
    let labels = translation::selector(&pods).0.labels;
    let objects = store.objects().iter().map(|stored| &stored.object);
    let mut others = default_deny::labels_of_workloads(objects, &workload.namespace);
    others.extend(index.workload_labels(&workload.namespace).map(|(_, labels)| labels.clone()));
    let mut adopted = BTreeSet::new();
    for stored in default_deny::stored(store, &workload.namespace) {
        let closing = changes.get(store, &stored.object.key()).unwrap_or(&stored.object).clone();
        if !default_deny::selects(&closing, &labels) {
            continue;
        }
        let changed =
            default_deny::leaving_out(&closing, &BTreeSet::from([labels.clone()]), &others);
        take_place(store, index, (subject, workload), &closing, changes)?;
        adopted.insert(text::peer(subject));
        // A selector can leave pods out only by one label, which other workloads may have too.
        for (other, labels) in index.workload_labels(&workload.namespace) {
            let is_opened =
                default_deny::selects(&closing, labels) && !default_deny::selects(&changed, labels);
            if is_opened && other != workload && !index.is_host_network(other) {
                let peer = peer_of(other);
                take_place(store, index, (&peer, other), &closing, changes)?;
                adopted.insert(text::peer(&peer));
            }
        }
        changes.set(store, changed);
    }
    Ok(adopted)
}

/// Gives the workload a policy that keeps it as closed as the default-deny `closing` does, and for as long.
fn take_place<S: StoreView>(
    store: &S,
    index: &Index,
    (subject, workload): (&PeerRef, &Workload),
    closing: &Resource,
    changes: &mut Changes,
) -> Result<(), S::Error> {
    let (Some(direction), Some(mode)) = (closing.direction(), closing.mode()) else {
        return Ok(());
    };
    let key = own_key(store, (subject, workload), direction);
    let mut policy = if let Some(policy) = changes.get(store, &key) {
        policy.clone()
    } else {
        let pods = own_pods(store, index, (subject, workload))?;
        let mut policy = new_policy::for_workload(workload, Backend::Kubernetes, direction, pods);
        let objects = store.objects().iter().map(|stored| &stored.object);
        new_policy::Infrastructure::new(objects, index).add_to(&mut policy);
        policy
    };
    if policy.mode() < Some(mode) {
        policy = new_policy::in_mode(policy, mode);
        for name in [REVERT_AT_ANNOTATION, SUSPENDED_ANNOTATION] {
            policy.set_annotation(name, closing.annotation(name).map(str::to_owned));
        }
    }
    if store.find(&key.counterpart()).is_some_and(has_nothing_to_review) {
        changes.deleted.insert(key.counterpart());
    }
    changes.set(store, policy);
    Ok(())
}

/// The selector of the workload's pods, which has at least one label.
fn own_pods<S: StoreView>(
    store: &S,
    index: &Index,
    (subject, workload): (&PeerRef, &Workload),
) -> Result<LabelSelector, S::Error> {
    let pods = match index.selector(workload) {
        Some(selector) => Some(render::selector(&selector)),
        None => peer_selector(store, subject)?,
    };
    let pods = pods.filter(|pods| !translation::selector(pods).0.labels.is_empty());
    Ok(pods.ok_or_else(|| without_labels(subject))?)
}

fn peer_of(workload: &Workload) -> PeerRef {
    PeerRef {
        kind: Some(workload.kind.to_string()),
        namespace: Some(workload.namespace.to_string()),
        name: Some(workload.name.to_string()),
        ..PeerRef::default()
    }
}

/// The key of the workload's policy, which may not exist yet.
fn own_key(
    store: &impl StoreView,
    (subject, workload): (&PeerRef, &Workload),
    direction: Direction,
) -> ResourceKey {
    let mut objects = store.objects().iter().map(|stored| &stored.object);
    let own = objects.find(|object| {
        object.as_policy().is_some()
            && object.direction() == Some(direction)
            && is_for(object, subject)
    });
    own.map_or_else(|| new_policy::key_for(workload, direction), Resource::key)
}

/// Whether a proposal has only lookups and blocked attempts. Other rules stay in it, since nobody has
/// reviewed them.
fn has_nothing_to_review(proposal: &Stored) -> bool {
    let object = &proposal.object;
    !object.is_derived()
        && object.evidence().iter().all(|rule| rule.provenance == Provenance::Infrastructure)
        && object.uncovered().iter().all(|item| item.reason == UncoveredReason::Unanswered)
}

fn without_labels(subject: &PeerRef) -> RequestError {
    RequestError::new(
        format!(
            "no label selects only the pods of {}, so they cannot get policies",
            text::peer(subject)
        ),
        "give them a label such as app.kubernetes.io/name; in a folder, add --cluster-state",
    )
}
