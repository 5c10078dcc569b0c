//! Turns proposals into policies, and switches policies to protect mode.

use netenf_analysis::preflight::{
    self, Check, CheckName, CheckResult, ClusterChecks, PreflightInput, RecordedWorkloads,
    Requirements,
};
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_analysis::root_policy::find_reach;
use netenf_api::metadata::SUSPENDED_ANNOTATION;
use netenf_api::{Backend, Direction, Mode};
use netenf_learn::ClusterLookup as _;
use netenf_objects::Index;
use netenf_proposals::advice;
use netenf_proposals::connection::{ConnectionKey, shown_id};
use netenf_proposals::lifecycle::{
    self, DenyAll, Refusal, RefusalReason, Resource, Selection, Stored, Verb, is_id_match,
};
use netenf_proposals::protection::Scope;
use netenf_proposals::text::{Advice, Command, Subcommand, pluralize};

use crate::message::{Level, RequestError, UserMessage, field_warnings};
use crate::plan::{Plan, UndoCommands};
use crate::store_view::StoreView;
use crate::table::{Connection, Evaluation};
use crate::{boundary, default_deny};

/// How to promote, and what the user accepts.
#[derive(Debug, Clone, Default, PartialEq)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of the command")]
pub struct PromoteRequest {
    /// The mode of the policies.
    pub mode: Mode,
    /// Whether the user named the objects, so that ignored proposals are promoted too.
    pub is_by_name: bool,
    /// The limits of the preflight, and its checks that may fail.
    pub requirements: Requirements,
    /// The IDs of uncovered items that may be denied, or `all`.
    pub accept_uncovered: Vec<String>,
    /// Whether a policy without rules may protect.
    pub deny_all: DenyAll,
    /// Whether the user wants to protect proposals that were never in monitor mode.
    pub accepts_skipping_monitor: bool,
    /// The seconds after which the agent returns to monitor mode.
    pub revert_after: Option<i64>,
    /// The values of `--cluster-state`, which hints repeat.
    pub cluster_state: Vec<String>,
    /// The other flags about objects, such as `--enforcer`.
    pub object_flags: Vec<String>,
    /// The objects as the user saw them in the review. Accepted checks do not cover violations that
    /// came later.
    pub reviewed: Vec<Resource>,
    /// Whether the objects that pass are protected although others fail.
    pub skips_failed: bool,
    /// Whether policies that protect already get a preflight too.
    pub rechecks: bool,
    /// Whether namespaces that are protected throughout get a default-deny. Otherwise it is offered.
    pub adds_default_deny: bool,
    /// The scope that the user names for a namespace.
    pub scope: Option<Scope>,
    /// The direction that the user names for a namespace.
    pub direction: Option<Direction>,
}

/// The policy that an object becomes, and its preflight.
pub(crate) struct Promotion<'a> {
    pub(crate) stored: &'a Stored,
    /// The stored object, with the uncovered items that the user accepted.
    pub(crate) object: Resource,
    pub(crate) policy: Resource,
    checks: Vec<Check>,
}

/// What a preflight checks.
#[derive(Clone, Copy)]
pub(crate) struct Candidate<'a> {
    /// The proposal or policy, with what is known about its traffic.
    pub(crate) object: &'a Resource,
    /// The policy that it becomes.
    pub(crate) policy: &'a Resource,
}

/// The result of a preflight.
pub(crate) struct Preflight {
    /// The checks of each candidate, in their order.
    pub(crate) checks: Vec<Vec<Check>>,
    pub(crate) warnings: Vec<UserMessage>,
}

/// Promotes the `selected` objects. `read_traffic` is only called if there is a preflight.
///
/// One refused object prevents all changes to protect mode, unless the request skips it. Changes
/// to monitor mode are still made.
pub fn promote<S: StoreView>(
    store: &S,
    selected: &[&Stored],
    request: &PromoteRequest,
    read_traffic: impl FnOnce() -> Result<RecordedTraffic, S::Error>,
) -> Result<Plan, S::Error> {
    let mut plan = promote_selected(store, selected, request, read_traffic)?;
    default_deny::warn_of_opened(store, &mut plan, || store.cluster_objects())?;
    default_deny::forget_promoted(store, &mut plan);
    Ok(plan)
}

/// [`promote`], for a caller that says which workloads it opens.
pub(crate) fn promote_selected<S: StoreView>(
    store: &S,
    selected: &[&Stored],
    request: &PromoteRequest,
    read_traffic: impl FnOnce() -> Result<RecordedTraffic, S::Error>,
) -> Result<Plan, S::Error> {
    request.check_ids(selected)?;
    let mut plan = Plan::default();
    if selected.is_empty() {
        plan.notes.push(Level::Info.message(advice![
            "nothing to promote; ",
            Subcommand::Learn,
            " creates proposals"
        ]));
    }
    let (mut promotions, mut refusals) = (Vec::new(), Vec::new());
    for stored in selected {
        if let Some(note) = request.reason_to_skip(&stored.object) {
            plan.notes
                .push(Level::Info.message(advice![format!("{} ", stored.object.key()), note]));
            continue;
        }
        let promotion = request.refuse_inside_istio_boundary(store, &stored.object);
        match promotion.and_then(|()| request.promotion(store, stored)) {
            Ok(promotion) => {
                plan.notes.extend(field_warnings(&promotion.object));
                promotions.push(promotion);
            }
            Err(error) => refusals.push(UserMessage::from(error)),
        }
    }
    let protects = request.mode == Mode::Protect;
    let needs_traffic = protects && (!promotions.is_empty() || request.adds_default_deny);
    let traffic = if needs_traffic { Some(read_traffic()?) } else { None };
    if let Some(traffic) = &traffic {
        request.reviewed.iter().try_for_each(|seen| refuse_new_violations(store, seen))?;
        request.check_until_stable(store, traffic, &mut promotions, &mut plan);
    }
    for promotion in &mut promotions {
        plan.checks.push((promotion.object.key(), std::mem::take(&mut promotion.checks)));
    }
    plan.warnings.extend(refusals);
    // The policies passed together: one may allow what another lacks. So they fail together too.
    if protects && plan.has_errors() && !request.skips_failed {
        return Ok(plan);
    }
    // Those that protect already were only checked again.
    promotions.retain(|promotion| promotion.object.mode() != Some(Mode::Protect));
    request.add_operations(store, promotions, &mut plan);
    let Some(traffic) = &traffic else { return Ok(plan) };
    // A trial gets no default-deny. When it ends, another policy may still isolate the pods.
    if request.revert_after.is_some() {
        let warnings = crate::isolation_warnings(store, plan.objects(), &traffic.index);
        plan.warnings.extend(warnings);
    } else {
        default_deny::plan(store, selected, traffic, request.adds_default_deny, &mut plan);
    }
    Ok(plan)
}

/// Warns if the network plugin lets pods start before their rules are in force.
pub(crate) fn warn_of_first_connections(index: &Index) -> Option<UserMessage> {
    let plugin = index.network_plugins().find(|plugin| plugin.loads_rules_after_start)?;
    let text = format!(
        "{} loads a pod's rules after the pod has started, so its first connections can pass or fail whatever the rules are",
        plugin.title
    );
    let hint =
        "let Jobs and hooks retry their first connection, or wait 5 seconds in an init container";
    Some(Level::Warning.message(text).with_hint(hint))
}

impl PromoteRequest {
    /// `command` with the flags by which this request names the cluster's objects.
    pub fn with_objects(&self, command: Command) -> Command {
        let files = self.cluster_state.iter().flat_map(|path| ["--cluster-state", path]);
        command.with(files).with(&self.object_flags)
    }

    /// `command` with the scope and the direction that this request names.
    pub fn with_scope(&self, mut command: Command) -> Command {
        if let Some(scope) = self.scope {
            command = command.with(["--scope", scope.name()]);
        }
        if let Some(direction) = self.direction {
            command = command.with(["--direction", &direction.as_str().to_lowercase()]);
        }
        command
    }

    /// Fails if an accepted ID is not among the uncovered items.
    pub(crate) fn check_ids(&self, selected: &[&Stored]) -> Result<(), RequestError> {
        let exists = |id: &str| {
            id == "all"
                || selected.iter().any(|stored| !uncovered_ids(&stored.object, id).is_empty())
        };
        let Some(id) = self.accept_uncovered.iter().find(|id| !exists(id)) else { return Ok(()) };
        Err(RequestError::new(
            format!("the selected policies have no uncovered connection with the id {id:?}"),
            advice![Subcommand::Diff, " shows the ids"],
        ))
    }

    /// A note if the object is ignored, is in the requested mode already, or protects.
    fn reason_to_skip(&self, object: &Resource) -> Option<Advice> {
        if object.is_ignored() && !self.is_by_name {
            return Some("is ignored; name it to promote it".into());
        }
        if default_deny::is_default_deny(object) {
            return Some("is the default-deny, which --default-deny updates".into());
        }
        if boundary::is_member(object) {
            let command =
                Subcommand::Promote.with([format!("namespace/{}", object.key().namespace)]);
            return Some(advice!["belongs to the boundary, which ", command, " promotes"]);
        }
        match (object.mode()?, self.mode) {
            (Mode::Monitor, Mode::Monitor) => {
                Some("is already in monitor mode; --protect makes it deny connections".into())
            }
            (Mode::Protect, Mode::Protect) if self.rechecks => None,
            (Mode::Protect, _) if object.suspension().is_some() => Some(advice![
                "is suspended; ",
                Subcommand::Promote.with(["--resume"]),
                " enforces it again"
            ]),
            (Mode::Protect, Mode::Protect) => Some("is already in protect mode".into()),
            (Mode::Protect, Mode::Monitor) => Some(advice![
                "is already in protect mode; ",
                Subcommand::Demote.with(["--to", "monitor"]),
                " returns it to monitor mode"
            ]),
            (Mode::Monitor, Mode::Protect) => None,
        }
    }

    /// Fails if the policy would have no effect, because the boundary's rules add to it.
    fn refuse_inside_istio_boundary(
        &self,
        store: &impl StoreView,
        object: &Resource,
    ) -> Result<(), RequestError> {
        let key = object.key();
        let has_boundary = store.find(&boundary::key(&key.namespace, Direction::Ingress)).is_some();
        if self.mode != Mode::Protect || object.backend() != Backend::Istio || !has_boundary {
            return Ok(());
        }

        let target = format!("namespace/{}", key.namespace);
        Err(RequestError::new(
            format!(
                "cannot protect {} alone: Istio cannot leave one workload out of the boundary of {}",
                key.name, key.namespace
            ),
            advice![
                "tighten the whole namespace with ",
                Subcommand::Promote.with([&target, "--scope", "workload"])
            ],
        ))
    }

    /// Builds the policy. Its preflight has only the check for rules yet.
    pub(crate) fn promotion<'a>(
        &self,
        store: &impl StoreView,
        stored: &'a Stored,
    ) -> Result<Promotion<'a>, RequestError> {
        refuse_unknown_fields(stored)?;
        let mut object = self.with_accepted(&stored.object)?;
        if object.as_proposal().is_some() {
            object = crate::boundary::with_answers(store, object)?;
        }
        let promoted = |deny_all| match &object {
            Resource::Proposal(proposal) => {
                let existing = store.find(&object.key().counterpart());
                let existing = existing.and_then(|stored| stored.object.as_policy());
                lifecycle::promote(proposal, self.mode, existing, deny_all)
            }
            Resource::Policy(policy) => lifecycle::set_mode(policy, self.mode, deny_all),
        };
        // A policy without rules is built all the same, so that its other checks run. That it
        // denies everything becomes a check, unless it protects already.
        let (policy, checks) = match promoted(DenyAll::Refuse) {
            _ if object.mode() == Some(Mode::Protect) => (promoted(DenyAll::Accept)?, Vec::new()),
            Err(refusal) if *refusal.reason == RefusalReason::NoRules => {
                (promoted(DenyAll::Accept)?, vec![self.no_rules()])
            }
            other => (other?, Vec::new()),
        };
        let mut policy = Resource::from(policy);
        if object.mode() == Some(Mode::Monitor) {
            policy.set_annotation(SUSPENDED_ANNOTATION, None);
        }
        if self.revert_after.is_some() {
            lifecycle::set_time_limit(&mut policy, self.revert_after);
        }
        Ok(Promotion { stored, object, policy, checks })
    }

    /// Marks the uncovered items that the user accepted.
    fn with_accepted(&self, object: &Resource) -> Result<Resource, Refusal> {
        if self.accept_uncovered.iter().any(|id| id == "all") {
            return lifecycle::accept_uncovered(object, Selection::All);
        }
        // If several objects are selected, each has only some of the IDs.
        let ids: Vec<String> =
            self.accept_uncovered.iter().flat_map(|id| uncovered_ids(object, id)).collect();
        if ids.is_empty() {
            return Ok(object.clone());
        }
        lifecycle::accept_uncovered(object, Selection::Ids(&ids))
    }

    fn no_rules(&self) -> Check {
        Check {
            name: CheckName::Rules,
            result: match self.deny_all {
                DenyAll::Accept => CheckResult::Accepted,
                DenyAll::Refuse => CheckResult::Fail,
            },
            message: "no rules: everything would be denied".to_owned(),
            hint: Some(
                "learn longer, allow what is uncovered, or deny everything with --deny-all".into(),
            ),
            details: Vec::new(),
        }
    }

    /// Adds the preflight to `promotions`, and moves the skipped ones to the plan. One policy may allow what
    /// another lacks, so the rest is checked again without them.
    fn check_until_stable(
        &self,
        store: &impl StoreView,
        traffic: &RecordedTraffic,
        promotions: &mut Vec<Promotion<'_>>,
        plan: &mut Plan,
    ) {
        loop {
            let candidates: Vec<_> = promotions
                .iter()
                .map(|promotion| Candidate { object: &promotion.object, policy: &promotion.policy })
                .collect();
            let Preflight { checks: found, warnings } =
                self.run_preflight(store, store.objects(), traffic, &candidates);
            for (promotion, checks) in promotions.iter_mut().zip(found) {
                // Only this check does not depend on the other policies, so it stays between
                // rounds.
                promotion.checks.retain(|check| check.name == CheckName::Rules);
                promotion.checks.splice(0..0, checks);
            }
            let count = promotions.len();
            let failed = promotions.extract_if(.., |promotion| {
                self.skips_failed
                    && promotion.checks.iter().any(|check| check.result == CheckResult::Fail)
            });
            plan.checks.extend(failed.map(|promotion| (promotion.object.key(), promotion.checks)));
            if promotions.len() == count {
                return plan.notes.extend(warnings);
            }
        }
    }

    /// Checks the `candidates` together, beside `stored`.
    pub(crate) fn run_preflight(
        &self,
        store: &impl StoreView,
        stored: &[Stored],
        traffic: &RecordedTraffic,
        candidates: &[Candidate<'_>],
    ) -> Preflight {
        let policies: Vec<&Resource> =
            candidates.iter().map(|candidate| candidate.policy).collect();
        self.check(store, traffic, &Evaluation::new(&policies, stored, traffic), candidates)
    }

    /// Checks `candidates`, whose policies are among the evaluated ones.
    pub(crate) fn check(
        &self,
        store: &impl StoreView,
        traffic: &RecordedTraffic,
        evaluation: &Evaluation<'_>,
        candidates: &[Candidate<'_>],
    ) -> Preflight {
        let RecordedTraffic { edges, index, .. } = traffic;
        let Evaluation { table, denied, outlook, conflicts } = evaluation;
        let dns = index.dns();

        let (workloads, cluster) =
            (RecordedWorkloads::new(edges), ClusterChecks::new(index, outlook));
        let mut checks = Vec::new();
        for &Candidate { object, policy } in candidates {
            let key = policy.key();
            let denied = denied.get(&(key.namespace, key.name)).map_or(&[][..], Vec::as_slice);
            let reach = find_reach(index, policy, edges);
            let coverage = traffic.coverage_of(object);
            let input = PreflightInput {
                object,
                recorded: &coverage.time,
                // Without any recording, an empty list would pass as "nothing is denied".
                denied: if edges.is_empty() { None } else { Some(denied) },
                kept_blocked: &table.kept_blocked,
                // A full folder does not know the connections of all workloads.
                is_recorded: !traffic.is_complete || workloads.contain(object),
                index,
                dns: dns.as_ref(),
                egress: Some(outlook.egress()),
                cluster_state: &self.cluster_state,
                other_flags: &self.object_flags,
                is_live: store.is_cluster(),
                enforcer: index.enforcer(None, object.backend()),
                reach: reach.as_ref(),
            };
            let mut found = preflight::run_checks(&input, &self.requirements);
            if store.is_cluster() {
                let window = self.requirements.min_window;
                found.extend(crate::table_gap::preflight_checks(store, object, traffic, window));
            }
            found.extend(cluster.run(object));
            found.extend(preflight::find_blind_spots(
                index,
                object,
                &coverage,
                traffic.source.as_ref(),
            ));
            found.extend(preflight::check_unread(&traffic.unread));
            found.extend(outlook.checks(object, denied, &table.kept_blocked));
            // These say whether it is time to begin, and this policy protects already.
            if object.mode() == Some(Mode::Protect) {
                found.retain(|check| ![CheckName::Window, CheckName::Quiet].contains(&check.name));
            }
            preflight::accept_failures(&mut found, &self.requirements);
            checks.push(found);
        }

        let mut warnings = UserMessage::of_diagnostics(conflicts.iter());
        let begins_to_protect = candidates.iter().any(|Candidate { object, .. }| {
            object.backend() == Backend::Kubernetes && object.mode() != Some(Mode::Protect)
        });
        if begins_to_protect {
            warnings.extend(warn_of_first_connections(index));
        }
        Preflight { checks, warnings }
    }

    fn add_operations(
        &self,
        store: &impl StoreView,
        promotions: Vec<Promotion<'_>>,
        plan: &mut Plan,
    ) {
        let (mode, mut undo, mut unmonitored) = (self.mode, UndoCommands::new(), 0);
        for Promotion { stored, policy, .. } in promotions {
            let skips_monitor = stored.object.as_proposal().is_some() && mode == Mode::Protect;
            let demotion = if stored.object.as_proposal().is_some() {
                Subcommand::Demote.with(["--to", "proposal"])
            } else {
                Subcommand::Demote.with(["--to", "monitor"])
            };
            unmonitored += usize::from(skips_monitor);
            undo.entry(demotion).or_default().push(policy.key());
            plan.add_result(policy.key(), format!("promoted ({mode})"));
            plan.replace(store, stored, policy, Verb::Promote, format!("to {mode}"));
        }
        plan.add_undo(store, &undo);
        if unmonitored > 0 && !self.accepts_skipping_monitor && store.is_cluster() {
            let text =
                format!("monitor mode is skipped for {}", pluralize(unmonitored, "proposal"));
            plan.warnings.push(Level::Warning.message(text));
            plan.skips_monitor_mode = true;
        }
    }
}

/// `id` if it is that of an uncovered item of the object, or the items of the connection with this ID.
fn uncovered_ids(object: &Resource, id: &str) -> Vec<String> {
    let mut items = object.uncovered().iter();
    if !Connection::is_id(id) {
        let is_listed = items.any(|item| is_id_match(&item.id, id));
        return if is_listed { vec![id.to_owned()] } else { Vec::new() };
    }
    let own = items.filter(|item| is_id_match(&shown_id(object, item), id));
    own.map(|item| item.id.clone()).collect()
}

fn refuse_new_violations(store: &impl StoreView, seen: &Resource) -> Result<(), RequestError> {
    let mut current =
        store.find(&seen.key()).into_iter().flat_map(|stored| stored.object.violations());
    match current.find(|new| seen.violations().iter().all(|known| known.id != new.id)) {
        None => Ok(()),
        Some(new) => Err(RequestError::new(
            format!(
                "{} has the new violation {}",
                seen.key(),
                ConnectionKey::of_violation(seen, new).id()
            ),
            "check it, and promote again",
        )),
    }
}

/// Refuses an object with fields that would be lost. A misspelled selector would be missing, and the
/// rule would allow more.
fn refuse_unknown_fields(stored: &Stored) -> Result<(), RequestError> {
    let in_spec = |field: &&String| field.starts_with("spec.");
    let Some(field) = stored.unknown_fields.iter().find(in_spec) else { return Ok(()) };
    Err(RequestError::new(
        format!("{} has the unknown field {field}", stored.object.key()),
        format!("correct or remove it in {}", stored.location),
    ))
}
