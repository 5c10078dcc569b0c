//! The way back: demotes and suspends policies.
//!
//! It may end an outage. So it reads as little as it can before the change, goes on without what it
//! cannot read, and works with an agent of any version.

use netenf_api::Mode;
use netenf_objects::Index;
use netenf_proposals::advice;
use netenf_proposals::boundary::is_member;
use netenf_proposals::lifecycle::{DemotionTarget, Resource, Stored};
use netenf_proposals::protection::Scope;
use netenf_workflow::{
    self as workflow, Level, NamespacePlan, Plan, StoreView as _, Target, UserMessage,
};

use super::targets::Outcomes;
use crate::error::CommandError;
use crate::session::Session;

/// Demotes the policies of each target. One that is in monitor mode as wanted gets an empty plan.
pub fn demote(session: &Session, targets: &[Target<'_>], to: DemotionTarget) -> Outcomes {
    session.accept_older_agent();
    let must_change = |object: &Resource| match to {
        DemotionTarget::Monitor => object.mode() == Some(Mode::Protect),
        DemotionTarget::Proposal => object.as_policy().is_some(),
    };
    let (groups, left_out): (Vec<_>, Vec<_>) =
        targets.iter().map(|target| writable(session, *target, must_change)).unzip();
    let plans = workflow::demote(session, &groups, to).into_iter().zip(left_out);
    let outcomes = plans.map(|(plan, left_out)| Ok(outcome(plan?, left_out)));
    targets.iter().map(|target| target.namespace.to_owned()).zip(outcomes).collect()
}

/// Stops enforcing the policies of each target, and changes no spec. Without `objects`, it takes those
/// of the cluster, or those that a folder remembers.
pub fn suspend(session: &Session, targets: &[Target<'_>], objects: Option<&Index>) -> Outcomes {
    session.accept_older_agent();
    let no_objects = Index::default();
    let index = session.index_or_known(objects).unwrap_or_else(|error| {
        report_unchecked(session, &error);
        &no_objects
    });

    let outcomes = targets.iter().map(|target| {
        let (selected, left_out) =
            writable(session, *target, |object| object.as_policy().is_some());
        let plan = workflow::suspend(session, &selected, index).map_err(Into::into);
        (target.namespace.to_owned(), plan.map(|plan| outcome(plan, left_out)))
    });
    outcomes.collect()
}

/// Whether a default-deny would block the pods if their policy became a proposal now, or a boundary
/// would miss them. A deleted policy loses its rules at once; in monitor mode it waits for the others.
pub fn needs_monitor_mode_first(session: &Session, selected: &[&Stored]) -> bool {
    let is_closed = |policy: &Resource| {
        let protection = session.protection(&policy.key().namespace);
        let has_boundary =
            policy.direction().is_some_and(|side| protection.scope(side) == Scope::Namespace);
        is_in_force(policy) && (protection.closes_new_pods() || has_boundary)
    };
    session.is_cluster() && selected.iter().any(|stored| is_closed(&stored.object))
}

/// Reports which pods of the `demoted` policies stay isolated, and which others are open now. Call it
/// after the write, since reading the objects takes time and may be forbidden.
pub fn report_side_effects(
    session: &Session,
    demoted: &[&Stored],
    read_index: impl FnOnce() -> Result<Index, CommandError>,
) {
    let policies: Vec<_> = demoted.iter().map(|stored| &stored.object).collect();
    if !policies.iter().copied().any(is_in_force) {
        return;
    }

    match read_index() {
        Ok(index) => {
            session.report(workflow::isolation_notes(session, policies.iter().copied(), &index));
            session.report(workflow::opening_notes(session, &policies, &index));
        }
        Err(error) => report_unchecked(session, &error),
    }
}

/// The objects of `target` that can be written, and an error for each other one that `must_change`.
/// Writing a policy would lose its misspelt fields, which must not keep the other policies in force.
fn writable<'a>(
    session: &'a Session,
    target: Target<'_>,
    must_change: impl Fn(&Resource) -> bool,
) -> (Vec<&'a Stored>, Vec<UserMessage>) {
    let selected = target.stored(session);
    let is_misspelt = |stored: &&Stored| {
        stored.object.as_policy().is_some()
            && stored.unknown_fields.iter().any(|path| path.split('.').next() != Some("status"))
    };
    let misspelt: Vec<_> = selected.iter().copied().filter(is_misspelt).collect();
    // A boundary and its exceptions change together.
    let changes_with = |stored: &Stored, other: &Stored| {
        let [object, other] = [&stored.object, &other.object];
        object.key() == other.key()
            || (is_member(object) && is_member(other) && object.direction() == other.direction())
    };
    let cause = |stored: &Stored| misspelt.iter().find(|other| changes_with(stored, other));

    let intact: Vec<_> =
        selected.iter().copied().filter(|stored| cause(stored).is_none()).collect();
    // The store explains why it cannot change the only policies.
    if !intact.iter().any(|stored| must_change(&stored.object)) {
        return (selected, Vec::new());
    }

    let unchanged = selected.iter().filter(|stored| must_change(&stored.object));
    let errors = unchanged.filter_map(|stored| {
        let Stored { unknown_fields, location, .. } = cause(stored)?;
        let state = if is_in_force(&stored.object) { "still protects" } else { "is unchanged" };
        let fields = unknown_fields.join(", ");
        let text = format!("{} {state} because of unknown fields: {fields}", stored.object.key());
        let hint = format!("correct {location}, and repeat the command");
        Some(Level::Error.message(text).with_hint(hint))
    });
    (intact, errors.collect())
}

fn outcome(mut plan: Plan, left_out: Vec<UserMessage>) -> NamespacePlan {
    plan.follow_ups.extend(left_out);
    plan.into()
}

fn report_unchecked(session: &Session, error: &CommandError) {
    let cause = error.as_advice();
    let text = advice!["cannot check whether other policies isolate these pods: ", cause];
    session.report([Level::Note.message(text)]);
}

fn is_in_force(policy: &Resource) -> bool {
    policy.mode_in_force() == Some(Mode::Protect)
}
