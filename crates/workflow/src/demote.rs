//! Returns policies to monitor mode, or turns them into proposals again.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_analysis::connection::bypass;
use netenf_analysis::denied_traffic::{count_newly_denied, monitored_policies};
use netenf_api::metadata::is_of_workload;
use netenf_api::{Mode, UncoveredReason};
use netenf_objects::Index;
use netenf_policy::PolicyObject;
use netenf_proposals::advice;
use netenf_proposals::default_deny::is_for_all_pods;
use netenf_proposals::lifecycle::{
    self, Demoted, DemotionTarget, Resource, ResourceKey, Stored, Verb,
};
use netenf_proposals::merge::merge_leftover_proposal;
use netenf_proposals::text::{Command, Subcommand, describe_unexpected_denials, pluralize};

use crate::boundary;
use crate::default_deny::prepare_opening;
use crate::message::{Level, RequestError, UserMessage};
use crate::peer_selector::peer_selector;
use crate::plan::{Plan, UndoCommands};
use crate::store_view::StoreView;

/// Demotes several `groups` of policies to `target`. Each gets a plan, or is refused. The first plan
/// names what they deny together.
pub fn demote<S: StoreView>(
    store: &S,
    groups: &[Vec<&Stored>],
    target: DemotionTarget,
) -> Vec<Result<Plan, S::Error>> {
    let mut demoted = BTreeSet::new();
    let plans = groups.iter().map(|selected| plan_demotion(store, selected, target, &mut demoted));
    let mut plans: Vec<_> = plans.collect();
    if let Some(first) = plans.iter_mut().flatten().next() {
        report_newly_denied(store, &demoted, first);
    }
    plans
}

/// The plan for one group. Adds the keys of its policies to `demoted`.
fn plan_demotion<S: StoreView>(
    store: &S,
    selected: &[&Stored],
    target: DemotionTarget,
    demoted: &mut BTreeSet<ResourceKey>,
) -> Result<Plan, S::Error> {
    let (mut plan, mut undo) = (Plan::default(), UndoCommands::new());
    let selected = &boundary::with_whole_boundaries(store, selected)?;
    if selected.iter().all(|stored| stored.object.as_policy().is_none()) {
        let hint = advice![Subcommand::Get, " lists proposals and policies"];
        return Err(
            RequestError::new("no policy is selected; proposals cannot be demoted", hint).into()
        );
    }

    let is_pending = |stored: &&&Stored| {
        target == DemotionTarget::Proposal || stored.object.mode() == Some(Mode::Protect)
    };
    for stored in selected.iter().filter(is_pending) {
        demote_policy(store, stored, target, &mut plan, &mut undo)?;
    }
    if plan.operations.is_empty() {
        let text =
            "the policies are in monitor mode already; --to proposal turns them into proposals";
        plan.follow_ups.push(Level::Note.message(text));
    }
    demoted.extend(undo.values().flatten().cloned());
    prepare_opening(store, &mut plan);
    plan.add_undo(store, &undo);
    Ok(plan)
}

/// Names those `policies` whose pods would be denied more once they no longer protect.
pub fn isolation_notes<'a>(
    store: &impl StoreView,
    policies: impl Iterator<Item = &'a Resource>,
    index: &Index,
) -> Vec<UserMessage> {
    let in_force: Vec<_> =
        policies.filter(|policy| policy.mode_in_force() == Some(Mode::Protect)).collect();
    let keys: BTreeSet<_> = in_force.iter().map(|policy| policy.key()).collect();
    let ending: Vec<_> =
        in_force.iter().filter_map(|policy| Some(Arc::new(policy.translate()?.0))).collect();
    let has_boundary = |own: &PolicyObject| {
        let (namespace, name) = own.key();
        let stored = store.find(&ResourceKey::policy(namespace, name));
        let direction = stored.and_then(|stored| stored.object.direction());
        let boundary = direction.and_then(|side| store.find(&boundary::key(namespace, side)));
        boundary.is_some_and(|stored| {
            stored.object.mode_in_force() == Some(Mode::Protect)
                && !keys.contains(&stored.object.key())
        })
    };
    let note = |(own, other): (PolicyObject, PolicyObject)| {
        if has_boundary(&own) {
            return Level::Note
                .message(format!("when {own} no longer protects, the boundary selects its pods again, and allows what {other} does not"))
                .with_hint("to close them again, promote it with --protect");
        }
        Level::Note
            .message(format!("when {own} no longer protects, {other} still isolates its pods, and blocks what it does not allow"))
            .with_hint("apply a policy that allows these pods what they need")
    };
    let closing =
        store.objects().iter().filter(|stored| !is_of_workload(&stored.object.key().name));
    let closing: Vec<_> =
        closing.filter_map(|stored| Some(Arc::new(stored.object.translate()?.0))).collect();
    bypass::still_isolated(index, &ending, &closing).into_iter().map(note).collect()
}

fn demote_policy<S: StoreView>(
    store: &S,
    stored: &Stored,
    target: DemotionTarget,
    plan: &mut Plan,
    undo: &mut UndoCommands,
) -> Result<(), S::Error> {
    let Some(policy) = stored.object.as_policy() else { return Ok(()) };
    let key = stored.object.key();
    // A boundary has no proposal. The next one is built from the proposals of the workloads.
    if boundary::is_member(&stored.object) && target == DemotionTarget::Proposal {
        if is_for_all_pods(&stored.object) {
            boundary::keep_answers(store, &stored.object, plan).map_err(RequestError::from)?;
        }
        plan.add_result(key, "deleted (boundary)");
        plan.delete(store, stored, Verb::Demote);
        return Ok(());
    }

    let other = store.find(&key.counterpart());
    let proposal = other.and_then(|stored| stored.object.as_proposal());
    // Until the agent has finished a promotion, the evidence is in the proposal.
    let leftover = proposal.filter(|proposal| lifecycle::is_leftover(proposal, policy));
    let merged = leftover.map(|proposal| merge_leftover_proposal(policy, proposal));
    let policy = merged.as_ref().unwrap_or(policy);
    let state = match lifecycle::demote(policy, target, proposal)? {
        Demoted::Policy(policy) => {
            let mut object = Resource::from(policy);
            lifecycle::set_time_limit(&mut object, None);
            plan.replace(store, stored, object, Verb::Demote, "protect to monitor");
            "monitor"
        }
        Demoted::Proposal(mut proposal) => {
            if let Some(denials) = describe_unexpected_denials(stored.object.violations().iter()) {
                plan.effects.push(Level::Info.message(format!("{denials}; a proposal does not remember that, so correct the rule before you protect again")));
            }
            // Violations have no selectors, and the review needs one to allow an item.
            let items = proposal.status.iter_mut().flat_map(|status| &mut status.uncovered);
            for item in items.filter(|item| item.reason == UncoveredReason::Late) {
                if item.selector.is_none()
                    && item.peer.namespace.is_some()
                    && item.peer.identity.is_none()
                {
                    item.selector = peer_selector(store, &item.peer)?;
                }
            }
            // A leftover proposal is replaced first, so its policy is only deleted after that.
            let replaced = other.unwrap_or(stored);
            plan.replace(store, replaced, proposal.into(), Verb::Demote, "policy to proposal");
            if other.is_some() {
                plan.operations.push(stored.delete());
            }
            "proposal"
        }
    };
    plan.add_result(key.clone(), format!("demoted ({state})"));
    if !boundary::is_member(&stored.object) {
        undo.entry(promotion(&stored.object, target)).or_default().push(key);
    }
    Ok(())
}

/// The first command on the way back from `target` to the mode of `policy`.
fn promotion(policy: &Resource, target: DemotionTarget) -> Command {
    match policy.mode() {
        Some(Mode::Protect) if target == DemotionTarget::Monitor => {
            Subcommand::Promote.with(["--protect"])
        }
        Some(Mode::Protect | Mode::Monitor) | None => Subcommand::Promote.into(),
    }
}

/// Adds an error for each policy in protect mode that denies what only the `demoted` ones allowed.
/// The demotion is still made.
fn report_newly_denied(store: &impl StoreView, demoted: &BTreeSet<ResourceKey>, plan: &mut Plan) {
    let mut before = monitored_policies(store.objects());
    before.retain(|policy| policy.mode == Mode::Protect && is_of_workload(&policy.name));
    let mut after = before.clone();
    after.retain(|policy| {
        !demoted.contains(&ResourceKey::policy(&*policy.namespace, &*policy.name))
    });
    if after.is_empty() || after.len() == before.len() {
        return;
    }
    let Ok(traffic) = store.traffic() else {
        let text = "cannot read the recorded traffic, so the other policies were not checked";
        return plan.follow_ups.push(Level::Note.message(text));
    };

    for (policy, count) in count_newly_denied(&before, &after, &traffic) {
        let connections = pluralize(usize::try_from(count).unwrap_or(usize::MAX), "connection");
        plan.follow_ups.push(Level::Error.message(format!(
            "{policy} still protects, and now denies {connections} that only the demoted policies allow; demote it too"
        )));
    }
}
