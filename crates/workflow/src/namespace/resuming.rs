//! Ends the suspension of policies, after the preflight of those that block again.

use std::collections::BTreeMap;

use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::Mode;
use netenf_api::metadata::SUSPENDED_ANNOTATION;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::{Resource, State, Stored};
use netenf_proposals::text::Subcommand;

use super::preflight::{self, Group};
use super::{NamespacePlan, NamespacePlans};
use crate::default_deny::is_default_deny;
use crate::message::RequestError;
use crate::plan::Plan;
use crate::promote::PromoteRequest;
use crate::store_view::StoreView;
use crate::target::Target;

/// Resumes all suspended policies of each target, or none of them. It changes no mode. Fails if the
/// only target has no suspended policy.
pub fn resume<S: StoreView>(
    store: &S,
    targets: &[Target<'_>],
    request: &PromoteRequest,
    traffic: &RecordedTraffic,
) -> Result<NamespacePlans<S::Error>, RequestError> {
    let changes: Vec<_> = targets.iter().map(|target| changes(&target.stored(store))).collect();
    if matches!(&changes[..], [only] if only.operations.is_empty()) {
        let list = Subcommand::Get.with(["--state", "suspended"]).in_all_namespaces();
        let hint = advice![list, " lists those that are"];
        return Err(RequestError::new("no selected policy is suspended", hint));
    }

    let groups = targets.iter().zip(&changes).map(|(target, plan)| {
        let blocking = plan.objects().filter(|policy| is_blocking(policy));
        Group::as_they_are(*target, &Vec::from_iter(blocking))
    });
    let groups: Vec<_> = groups.collect();
    let (_, checked) = preflight::run(store, request, traffic, &groups);

    let mut outcomes = BTreeMap::new();
    for (target, (outcome, changes)) in targets.iter().zip(checked.into_iter().zip(changes)) {
        let outcome = if !changes.objects().any(is_blocking) {
            NamespacePlan::from(changes)
        } else if outcome.is_refused() {
            outcome
        } else {
            NamespacePlan::from(Plan { checks: outcome.plan.checks, ..changes })
        };
        outcomes.insert(target.namespace.to_owned(), Ok(outcome));
    }
    Ok(outcomes)
}

fn is_blocking(policy: &Resource) -> bool {
    policy.mode() == Some(Mode::Protect)
}

fn changes(selected: &[&Stored]) -> Plan {
    let mut plan = Plan::default();
    for stored in selected.iter().filter(|stored| stored.object.suspension().is_some()) {
        let mut policy = stored.object.clone();
        policy.set_annotation(SUSPENDED_ANNOTATION, None);
        plan.add_result(policy.key(), format!("resumed ({})", State::of(&policy).as_str()));
        plan.operations.push(stored.replace(policy));
    }
    plan.operations.sort_by_key(|change| change.object().is_some_and(is_default_deny));
    plan
}
