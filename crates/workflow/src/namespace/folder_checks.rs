//! Checks that a folder still has all that a person has written and that `learn` has seen.

use netenf_analysis::preflight::{Check, CheckName};
use netenf_analysis::recorded_traffic::{RecordedTraffic, subject};
use netenf_api::Mode;
use netenf_learn::ClusterLookup as _;
use netenf_proposals::lifecycle::{Resource, Stored};
use netenf_proposals::protection::Scope;

use crate::boundary;
use crate::store_view::StoreView;
use crate::table::workload_of;

/// The failed checks of a namespace in which `policies` go into force.
pub(crate) fn find(
    store: &impl StoreView,
    traffic: &RecordedTraffic,
    namespace: &str,
    policies: &[&Resource],
) -> Vec<Check> {
    let mut checks = Vec::from_iter(unknown_fields(store, namespace, policies));
    checks.extend(lost_files(store, traffic, namespace));
    if !store.is_cluster() && !traffic.is_complete {
        let message = "the folder is full, so some recorded connections were not evaluated";
        let hint = "use one folder for fewer namespaces";
        checks.push(Check::failed(CheckName::Unread, message, hint));
    }
    checks
}

/// A misspelt field is left out, so that its rule allows more.
fn unknown_fields(
    store: &impl StoreView,
    namespace: &str,
    policies: &[&Resource],
) -> Option<Check> {
    let mut details = Vec::new();
    for stored @ Stored { object, location, .. } in store.stored_in(namespace) {
        for field in stored.unknown_fields_in_spec() {
            let is_selected = policies.iter().any(|policy| policy.key() == object.key());
            if is_selected || object.as_policy().is_some() {
                details.push(format!("{field} in {location}"));
            }
        }
    }
    let hint = "correct their spelling; without such a field, a rule may allow everyone";
    Check::listing(CheckName::Fields, "unknown fields in rules", details, hint)
}

/// Without its policy a workload is open, or the default-deny cuts it off.
fn lost_files(store: &impl StoreView, traffic: &RecordedTraffic, namespace: &str) -> Option<Check> {
    let index = &traffic.index;
    let is_needed = |policy: &Resource| {
        let is_gone = workload_of(&subject(policy))
            .is_some_and(|workload| !index.is_empty() && !index.has_workload(&workload));
        // Tightening deletes a boundary.
        let is_replaced = boundary::is_member(policy)
            && store.protection(namespace).goals().are_chosen
            && store.protection(namespace).goals().of_policy(policy.direction()) == Scope::Workload;
        policy.mode() == Some(Mode::Protect) && !is_gone && !is_replaced
    };
    let lost = store.missing_files(namespace).into_iter().filter(is_needed);

    let message = "policies in protect mode whose files are empty or gone";
    let hint = format!(
        "restore each file; if you have removed a policy on purpose, delete .netenf/history/{namespace}/NAME in the folder"
    );
    Check::listing(CheckName::Unread, message, lost.map(|policy| policy.key().name).collect(), hint)
}
