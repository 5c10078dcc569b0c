//! Acknowledges violations, and removes acknowledgements.

use std::collections::BTreeMap;

use netenf_analysis::suggestion::similar_names;
use netenf_analysis::violation_list::{ListedViolation, ViolationFilter, stored_violations};
use netenf_api::WorkloadNetworkPolicy;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::{self, Acknowledgement, ResourceKey, Stored, Verb, is_id_match};
use netenf_proposals::text::Subcommand;

use crate::identifier;
use crate::message::{Level, RequestError, UserMessage};
use crate::plan::{ObjectResult, Plan};
use crate::store_view::StoreView;

/// Which violations to acknowledge, and why.
#[derive(Debug)]
pub struct AcknowledgeRequest<'a> {
    /// The violations to choose from.
    pub filter: ViolationFilter<'a>,
    /// Their IDs, or unique prefixes. `None` chooses all that need a change.
    pub ids: Option<&'a [String]>,
    /// The reason; `None` removes the acknowledgements.
    pub reason: Option<&'a str>,
}

/// Changes the violations of the `selected` policies. An error for one does not prevent the change
/// of the others.
pub fn acknowledge(
    store: &impl StoreView,
    selected: &[&Stored],
    request: &AcknowledgeRequest<'_>,
) -> Plan {
    let mut entries = stored_violations(selected);
    entries.retain(|entry| request.filter.matches(entry));
    let (mut plan, mut errors) = (Plan::default(), Vec::new());
    let mut by_policy: BTreeMap<ResourceKey, Vec<&ListedViolation<'_>>> = BTreeMap::new();
    for entry in choose(store, &entries, request, &mut errors) {
        by_policy.entry(entry.policy.object.key()).or_default().push(entry);
    }
    if by_policy.is_empty() && request.ids.is_none() {
        let text = advice![
            "nothing to change; ",
            Subcommand::Violations.with(["--acknowledged"]),
            " lists all violations"
        ];
        plan.warnings.push(Level::Info.message(text));
    }
    for entries in by_policy.values() {
        change_policy(store, entries, request.reason, &mut plan, &mut errors);
    }
    let ids: Vec<&str> =
        plan.results.iter().filter_map(|result| result.violation.as_deref()).collect();
    if !ids.is_empty() && request.reason.is_some() && !store.is_dry_run() {
        let text = advice!["undo with ", Subcommand::Ack.with(ids).with(["--undo"])];
        plan.follow_ups.push(Level::Info.message(text));
    }
    plan.follow_ups.extend(errors.into_iter().map(UserMessage::from));
    plan
}

/// The requested violations, without duplicates.
fn choose<'e, 'a>(
    store: &impl StoreView,
    entries: &'e [ListedViolation<'a>],
    request: &AcknowledgeRequest<'_>,
    errors: &mut Vec<RequestError>,
) -> Vec<&'e ListedViolation<'a>> {
    let Some(ids) = request.ids else {
        let is_undo = request.reason.is_none();
        return entries.iter().filter(|entry| entry.acknowledged.is_some() == is_undo).collect();
    };
    let mut chosen: Vec<&ListedViolation<'a>> = Vec::new();
    for id in ids {
        match find(store, entries, identifier::parse(id), request.filter.within) {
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

/// Changes the policy that contains `entries`.
fn change_policy(
    store: &impl StoreView,
    entries: &[&ListedViolation<'_>],
    reason: Option<&str>,
    plan: &mut Plan,
    errors: &mut Vec<RequestError>,
) {
    let Some(stored) = entries.first().map(|entry| entry.policy) else { return };
    let Some(mut policy) = stored.object.as_policy().cloned() else { return };
    let text = if reason.is_some() { "acknowledged" } else { "no longer acknowledged" };
    let mut ids = Vec::new();
    for entry in entries {
        match change_violation(store, &policy, entry, reason) {
            Ok(changed) => {
                policy = changed;
                ids.push(entry.violation.id.as_str());
                let violation = Some(entry.violation.id.clone());
                plan.results.push(ObjectResult {
                    object: stored.object.key(),
                    violation,
                    text: text.to_owned(),
                });
            }
            Err(error) => errors.push(error),
        }
    }
    if !ids.is_empty() {
        let summary = match reason {
            Some(reason) => format!("{text} {}: {}", ids.join(", "), reason.replace('\n', " ")),
            None => format!("{text}: {}", ids.join(", ")),
        };
        plan.replace(store, stored, policy.into(), Verb::Acknowledge, summary);
    }
}

fn change_violation(
    store: &impl StoreView,
    policy: &WorkloadNetworkPolicy,
    entry: &ListedViolation<'_>,
    reason: Option<&str>,
) -> Result<WorkloadNetworkPolicy, RequestError> {
    let id = &entry.violation.id;
    match (reason, entry.acknowledged) {
        (Some(reason), _) => {
            let (author, time) = (store.author(), store.now());
            let acknowledgement =
                Acknowledgement { reason, author: author.as_deref(), time: &time };
            Ok(lifecycle::acknowledge(policy, id, &acknowledgement)?)
        }
        (None, Some(_)) => Ok(lifecycle::unacknowledge(policy, id)?),
        (None, None) => Err(RequestError::new(
            format!("{id} is not acknowledged"),
            advice![Subcommand::Violations.with(["--acknowledged"]), " lists those that are"],
        )),
    }
}
