//! Chooses single violations, by their IDs or by a filter.

use netenf_analysis::suggestion::similar_names;
use netenf_analysis::violation_list::ListedViolation;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::{ResourceKey, is_id_match};
use netenf_proposals::text::Subcommand;

use super::AcknowledgeRequest;
use crate::identifier;
use crate::message::RequestError;
use crate::selection::ConnectionRef;
use crate::store_view::StoreView;

/// The requested violations, without duplicates.
pub(super) fn choose<'e, 'a>(
    store: &impl StoreView,
    entries: &'e [ListedViolation<'a>],
    request: &AcknowledgeRequest<'_>,
    errors: &mut Vec<RequestError>,
) -> Vec<&'e ListedViolation<'a>> {
    let Some(ids) = request.connections else {
        let is_undo = request.reason.is_none();
        return entries.iter().filter(|entry| entry.acknowledged.is_some() == is_undo).collect();
    };
    let mut chosen: Vec<&ListedViolation<'a>> = Vec::new();
    for id in ids.iter().filter_map(ConnectionRef::id_of_entry) {
        match find(store, entries, id, request.filter.within) {
            Ok(entry) if chosen.iter().any(|other| std::ptr::eq(*other, entry)) => {}
            Ok(entry) => chosen.push(entry),
            Err(error) => errors.push(error),
        }
    }
    chosen
}

/// Finds the violation with this ID, which may be a unique prefix.
fn find<'e, 'a>(
    store: &impl StoreView,
    entries: &'e [ListedViolation<'a>],
    id: &str,
    namespace: Option<&str>,
) -> Result<&'e ListedViolation<'a>, RequestError> {
    let mut found: Vec<&ListedViolation<'a>> =
        entries.iter().filter(|entry| is_id_match(&entry.violation.id, id)).collect();
    // Policies of other namespaces have violations by workloads of this one, with the same IDs.
    let is_in_namespace =
        |entry: &&ListedViolation<'a>| namespace == Some(&entry.policy.object.key().namespace);
    if found.iter().any(is_in_namespace) {
        found.retain(is_in_namespace);
    }
    match found.as_slice() {
        [entry] => Ok(entry),
        [] => Err(identifier::explain_missing(store, id).unwrap_or_else(|| not_found(entries, id))),
        several => {
            let name = |entry: &&ListedViolation<'_>| {
                let ResourceKey { namespace, name, .. } = entry.policy.object.key();
                format!("{} of {namespace}/{name}", entry.violation.id)
            };
            let names: Vec<String> = several.iter().map(name).collect();
            Err(identifier::ambiguous(id, &format!("it matches {}", names.join(" and "))))
        }
    }
}

fn not_found(entries: &[ListedViolation<'_>], id: &str) -> RequestError {
    let similar = similar_names(id, entries.iter().map(|entry| entry.violation.id.as_str()));
    let hint = match similar.as_slice() {
        [] => advice![Subcommand::Violations.with(["--acknowledged"]), " lists the ids"],
        similar => format!("did you mean {}?", similar.join(" or ")).into(),
    };
    RequestError::new(format!("no violation has the id {id:?}"), hint)
}
