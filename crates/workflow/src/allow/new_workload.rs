//! Gives a workload policies of its own. A rule in the default-deny would be for all pods.

use std::sync::Arc;

use netenf_api::{Backend, Direction, PeerRef, Provenance, UncoveredReason};
use netenf_objects::{Index, translation};
use netenf_policy::Selector;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::lifecycle::Stored;
use netenf_proposals::protection::Scope;
use netenf_proposals::{render, text};

use crate::changes::Changes;
use crate::default_deny::{self, is_default_deny};
use crate::message::{Level, RequestError};
use crate::new_policy::{self, DIRECTIONS, Infrastructure};
use crate::peer_selector::peer_selector;
use crate::plan::Plan;
use crate::store_view::StoreView;
use crate::table::{Entry, Listing, Row, workload_of};
use crate::{boundary, own_policy, unlisted};

/// Replaces the entries of `row` in a default-deny, or in the policy of another workload, by entries in
/// the policies of its ends.
pub(super) fn move_entries<S: StoreView>(
    store: &S,
    index: &Index,
    row: &mut Row,
    changes: &mut Changes,
    plan: &mut Plan,
) -> Result<(), S::Error> {
    for direction in DIRECTIONS {
        let subject = &row.subject_and_peer(direction).0.clone();
        let Some(namespace) = subject.namespace.as_ref().filter(|name| store.may_change(name))
        else {
            continue;
        };
        let closing = default_deny::key(namespace, direction);
        if row.entries.iter().any(|entry| entry.object == closing)
            && let Some(backend) = changes.get(store, &closing).map(Resource::backend)
        {
            create_policies(store, index, subject, backend, changes, plan)?;
        }
        let own = own_policy::find(changes.objects(store), index, subject, direction);
        let Some(own) = own.filter(|own| own.as_policy().is_some()).cloned() else { continue };
        let owner = netenf_analysis::recorded_traffic::subject(&own);
        if owner.kind != subject.kind && row.entries.iter().any(|entry| entry.object == own.key()) {
            let text = format!(
                "{} has the labels of {}, so the rules are for both",
                text::peer(subject),
                text::peer(&owner)
            );
            plan.warnings.push(Level::Note.message(text));
        }
        let is_misplaced = |entry: &mut Entry| {
            changes.get(store, &entry.object).is_some_and(|other| {
                // A policy in monitor mode allows nothing, so each that selects the pods needs the rule.
                let is_of_other =
                    other.target_ref().is_some_and(|target| Some(target) != own.target_ref())
                        && other.as_policy().is_some()
                        && own.mode_in_force() == Some(netenf_api::Mode::Protect);
                other.direction() == Some(direction)
                    && !boundary::is_member(other)
                    && (is_default_deny(other) || is_of_other)
            })
        };
        let misplaced: Vec<Entry> = row.entries.extract_if(.., is_misplaced).collect();
        for entry in misplaced
            .iter()
            .filter(|entry| entry.listing != Listing::Missing || entry.item.accepted)
        {
            let other = &mut changes.get_mut(store, &entry.object)?.after;
            let violation =
                other.violations().iter().find(|listed| listed.id == entry.item.id).cloned();
            other.remove_entry(&entry.item.id);
            entry.remove_annotation(other);

            // A rollback of the workload's policy lists again what its earlier revision had.
            if let Some(violation) = violation
                && let Resource::Policy(policy) = &mut changes.get_mut(store, &own.key())?.before
            {
                Arc::make_mut(policy).status.get_or_insert_default().violations.push(violation);
            }
        }
        if !misplaced.is_empty()
            && row.entries.iter().all(|entry| entry.object != own.key())
            && unlisted::denies(store, index, &own, row) != Some(false)
        {
            let entry = Entry::unlisted(&own, row, index);
            row.entries.extend(entry);
        }
    }
    row.entries.retain(|entry| !changes.deleted.contains(&entry.object));
    Ok(())
}

/// Creates the policies that the workload lacks. They keep it as closed as it is, and for as long.
fn create_policies<S: StoreView>(
    store: &S,
    index: &Index,
    subject: &PeerRef,
    backend: Backend,
    changes: &mut Changes,
    plan: &mut Plan,
) -> Result<(), S::Error> {
    let lacks = |direction: &Direction| {
        own_policy::find(changes.objects(store), index, subject, *direction).is_none_or(|own| {
            own.as_proposal().is_some() || own_policy::is_outdated(own, index, subject)
        })
    };
    let workload = workload_of(subject).ok_or_else(|| without_labels(subject))?;
    let goals = store.protection(&workload.namespace).goals();
    let directions = new_policy::directions(backend).iter().copied();
    let missing: Vec<_> =
        directions.filter(|side| goals.of(*side) == Scope::Workload).filter(lacks).collect();
    if missing.is_empty() {
        return Ok(());
    }

    let infrastructure = Infrastructure::new(store, index);
    for direction in missing {
        let mut policy = blank_policy(store, index, subject, backend, direction)?;
        new_policy::avoid_stored_name(store, &workload, &mut policy);
        infrastructure.add_to(&mut policy);
        if store.protection(&workload.namespace).denies_pods_of(&policy) {
            policy = default_deny::protecting(store, index, policy, |other| *other == workload)?;
        }
        let proposal = policy.key().counterpart();
        if store.find(&proposal).is_some_and(has_nothing_to_review) {
            changes.deleted.insert(proposal);
        }
        changes.set(store, policy);
    }
    plan.warnings.extend(own_policy::describe_shared_labels(store, index, &workload));
    plan.follow_ups
        .push(Level::Info.message(format!("{} now has policies of its own", text::peer(subject))));
    Ok(())
}

/// A policy without rules for the pods of `subject`. Fails if no label selects them.
pub(super) fn blank_policy<S: StoreView>(
    store: &S,
    index: &Index,
    subject: &PeerRef,
    backend: Backend,
    direction: Direction,
) -> Result<Resource, S::Error> {
    let workload = workload_of(subject).ok_or_else(|| without_labels(subject))?;
    let pods = match own_policy::selector(index, &workload) {
        Some(pods) => Some(pods),
        None => peer_selector(store, subject)?.map(|pods| translation::selector(&pods).0),
    };

    // Istio's selectors have no expressions, and without them it would select other pods too.
    let is_usable = |pods: &Selector| {
        !pods.is_empty() && (backend == Backend::Kubernetes || pods.requirements.is_empty())
    };
    let pods = pods.filter(is_usable).ok_or_else(|| without_labels(subject))?;
    Ok(new_policy::for_workload(&workload, backend, direction, render::selector(&pods)))
}

/// Whether a proposal has only lookups and blocked attempts. Other rules stay in it, since nobody has
/// reviewed them.
fn has_nothing_to_review(proposal: &Stored) -> bool {
    let object = &proposal.object;
    !object.is_derived()
        && object.evidence().iter().all(|rule| rule.provenance == Provenance::Infrastructure)
        && object.uncovered().iter().all(|item| item.reason == UncoveredReason::Unanswered)
}

pub(super) fn without_labels(subject: &PeerRef) -> RequestError {
    RequestError::new(
        format!(
            "no label selects only the pods of {}, so they cannot get policies",
            text::peer(subject)
        ),
        "give them a label such as app.kubernetes.io/name; in a folder, add --cluster-state",
    )
}
