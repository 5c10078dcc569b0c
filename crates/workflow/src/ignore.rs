//! Sets proposals aside, so that they are only promoted by name.

use netenf_api::metadata::IGNORED_ANNOTATION;
use netenf_proposals::lifecycle::{Stored, Verb};

use crate::plan::Plan;
use crate::store_view::StoreView;

/// Ignores the proposals.
pub fn ignore(store: &impl StoreView, proposals: &[&Stored]) -> Plan {
    annotate(store, proposals, Some("true"), "ignored")
}

/// No longer ignores the proposals.
pub fn unignore(store: &impl StoreView, proposals: &[&Stored]) -> Plan {
    annotate(store, proposals, None, "no longer ignored")
}

fn annotate(
    store: &impl StoreView,
    proposals: &[&Stored],
    value: Option<&str>,
    state: &str,
) -> Plan {
    let mut plan = Plan::default();
    for stored in proposals {
        plan.add_result(stored.object.key(), state);
        if stored.object.is_ignored() != value.is_some() {
            let mut proposal = stored.object.clone();
            proposal.set_annotation(IGNORED_ANNOTATION, value.map(str::to_owned));
            plan.replace(store, stored, proposal, Verb::Review, state);
        }
    }
    plan
}
