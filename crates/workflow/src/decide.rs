//! Writes decisions on single rules.

use netenf_proposals::lifecycle::{Resource, Stored, Verb};

use crate::hops;
use crate::identifier;
use crate::message::Level;
use crate::plan::Plan;
use crate::store_view::StoreView;

/// Replaces each stored object with its reviewed version, which has a summary for the history.
pub fn decide<S: StoreView>(
    store: &S,
    reviewed: Vec<(&Stored, Resource, String)>,
) -> Result<Plan, S::Error> {
    let mut plan = Plan::default();
    for (stored, mut object, summary) in reviewed {
        for line in hops::complete(|| store.cluster_objects(), &stored.object, &mut object)?
            .unwrap_or_default()
        {
            plan.warnings.push(Level::Info.message(format!("{} {line}", object.key())));
        }
        plan.add_result(object.key(), "reviewed");
        if object != stored.object {
            record_cleared_entries(store, &stored.object, &object, &mut plan)?;
            plan.replace(store, stored, object, Verb::Review, summary);
        }
    }
    Ok(plan)
}

/// Records the object before the change, if it lists entries that the change clears and that the
/// last revision does not have. Learning only records new rules, and a rollback needs the entries.
pub(crate) fn record_cleared_entries<S: StoreView>(
    store: &S,
    before: &Resource,
    after: &Resource,
    plan: &mut Plan,
) -> Result<(), S::Error> {
    let last = store.revisions(&before.key())?.pop().map(|revision| revision.object);
    let is_kept = |id| last.iter().chain([after]).any(|object| identifier::is_listed(object, id));
    if !identifier::listed(before).all(is_kept) {
        plan.record(store, before.clone(), Verb::Learn, "listed traffic of a recording");
    }
    Ok(())
}
