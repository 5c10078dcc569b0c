//! Monitors, protects and resumes policies, and checks a release.

use std::cell::LazyCell;

use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::Mode;
use netenf_loader::StateArgs;
use netenf_proposals::boundary::Boundary;
use netenf_proposals::lifecycle::Resource;
use netenf_workflow::StoreView as _;
use netenf_workflow::{
    self as workflow, DEFAULT_TRIAL, Level, NamespacePlan, Plan, PromoteRequest, Target,
};

use super::targets::{Outcomes, Targets, only};
use crate::denial_reports::DenialReports;
use crate::error::CommandError;
use crate::other_backend;
use crate::session::Session;

/// A promotion.
#[derive(Debug, Clone)]
pub struct Promotion<'a> {
    /// What it is for.
    pub targets: Targets,
    /// The objects that replace those of the cluster, and the manifests of a release.
    pub objects: &'a StateArgs,
    /// The limits of the preflight, and the length of the trial. A length of zero skips the trial.
    pub request: PromoteRequest,
    /// Whether the objects include manifests to check. [`protect`] then changes no mode.
    pub only_checks: bool,
}

impl<'a> Promotion<'a> {
    /// A promotion that only checks if `objects` has the manifests of a release.
    pub fn new(
        targets: impl Into<Targets>,
        objects: &'a StateArgs,
        request: PromoteRequest,
    ) -> Self {
        Self { targets: targets.into(), objects, request, only_checks: objects.manifests.is_some() }
    }
}

/// Gives each namespace its boundary, or each workload its policies, in monitor mode.
pub fn monitor(session: &Session, step: &Promotion<'_>) -> Result<Outcomes, CommandError> {
    plan_each(session, step, |targets, traffic| {
        workflow::monitor(session, targets, &step.request, traffic)
    })
}

/// Switches the policies of each target to protect mode, unless one of its connections is undecided or
/// one of its checks fails. On a cluster, that starts a trial.
///
/// With the manifests of a release, a namespace only gets what the release needs.
pub fn protect(session: &Session, step: &Promotion<'_>) -> Result<Outcomes, CommandError> {
    step.request.refuse_new_violations(session)?;
    let revert_after = trial(session, step.request.revert_after);
    let request = PromoteRequest { revert_after, ..step.request.clone() };

    let outcomes = plan_each(session, step, |targets, traffic| {
        if let Some(release) = &traffic.release {
            let outcome = workflow::prepare_release(session, &request, traffic, release);
            return Outcomes::from([(release.namespace.clone(), outcome.map_err(Into::into))]);
        }

        let mut outcomes = workflow::protect(session, targets, &request, traffic);
        let reports = LazyCell::new(|| DenialReports::read(session.workspace()));
        for (namespace, outcome) in &mut outcomes {
            let Ok(outcome @ NamespacePlan { goes_back: false, .. }) = outcome else { continue };
            outcome.has_only_monitored_boundary =
                !step.targets.are_whole() && has_only_monitored_boundary(session, namespace);
            if outcome.is_refused() || !outcome.plan.operations.is_empty() {
                outcome.plan.add_checks(namespace, reports.checks(), &request.requirements);
            }
        }
        if step.only_checks {
            outcomes.values_mut().flatten().for_each(keep_modes);
        }
        outcomes
    })?;
    Ok(step.targets.hold_back(outcomes))
}

/// Ends the suspension of each target, unless one of its connections is undecided or one of its checks
/// fails.
pub fn resume(session: &Session, step: &Promotion<'_>) -> Result<Outcomes, CommandError> {
    let traffic = session.expected_traffic_in(step.objects, step.targets.only())?;
    let namespaces = step.targets.with_policies(session, || Ok(&traffic.index))?;
    let targets = step.targets.in_each(&namespaces);
    Ok(step.targets.hold_back(workflow::resume(session, &targets, &step.request, &traffic)?))
}

/// Lets the scrapers and ingress controllers of one namespace reach pods that do not exist yet.
pub fn allow_future_targets(session: &Session, step: &Promotion<'_>) -> Result<Plan, CommandError> {
    let outcomes = plan_each(session, step, |targets, traffic| {
        let allow = |name| workflow::allow_future_targets(session, name, traffic).into();
        let names = targets.iter().map(|target| target.namespace);
        names.map(|name| (name.to_owned(), Ok(allow(name)))).collect()
    });
    Ok(only(outcomes?)?.plan)
}

/// The seconds of the trial, if the user has `wanted` this length or none. Only the agent can end one.
pub fn trial(session: &Session, wanted: Option<i64>) -> Option<i64> {
    Some(wanted.unwrap_or(DEFAULT_TRIAL)).filter(|seconds| *seconds > 0 && session.is_cluster())
}

/// Leaves only the result of the preflight.
fn keep_modes(outcome: &mut NamespacePlan) {
    if !outcome.plan.operations.is_empty() {
        outcome.plan.discard_changes();
        outcome.summary.clear();
        let result =
            Level::Info.message("the preflight passes; with manifests, no mode is changed");
        let hint =
            "to protect, repeat the command without them; --cluster-state takes saved objects";
        outcome.plan.effects.push(result.with_hint(hint));
    }
}

/// Reads the recorded and the declared connections once, and lets `plan` decide about the targets whose
/// policies the agent would accept.
fn plan_each(
    session: &Session,
    step: &Promotion<'_>,
    plan: impl FnOnce(&[Target<'_>], &RecordedTraffic) -> Outcomes,
) -> Result<Outcomes, CommandError> {
    if step.targets.are_whole() {
        session.include_whole_namespace();
    }
    let traffic = session.expected_traffic_in(step.objects, step.targets.only())?;
    let namespaces = step.targets.to_promote(session, &traffic.index)?;
    let mut targets = step.targets.in_each(&namespaces);
    let selected = targets.iter().flat_map(|target| target.stored(session));
    step.request.check_ids(&Vec::from_iter(selected))?;

    let cluster = session.workspace().connection();
    let mut outcomes = Outcomes::new();
    targets.retain(|target| {
        let refusal = other_backend::refuse_promotion(cluster, session.objects(), target.namespace);
        let Err(error) = refusal else { return true };
        outcomes.insert(target.namespace.to_owned(), Err(error));
        false
    });

    if !targets.is_empty() {
        outcomes.extend(plan(&targets, &traffic));
    }
    Ok(outcomes)
}

fn has_only_monitored_boundary(session: &Session, namespace: &str) -> bool {
    let policies = session.objects_in(namespace).filter_map(Resource::as_policy);
    let modes = policies.filter_map(Boundary::of).map(|boundary| boundary.policy.spec.mode);
    modes.max() == Some(Mode::Monitor)
}
