//! Monitors namespaces, protects them, and prepares one for a release.

use std::cell::LazyCell;

use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::Mode;
use netenf_loader::StateArgs;
use netenf_workflow::{
    self as workflow, DEFAULT_TRIAL, NamespacePlan, Plan, PromoteRequest, StoreView as _,
};

use super::namespace_set::{NamespaceSet, Outcomes, only};
use crate::denial_reports::DenialReports;
use crate::error::CommandError;
use crate::other_backend;
use crate::session::Session;

/// The promotion of whole namespaces.
#[derive(Debug, Clone)]
pub struct Promotion<'a> {
    /// The namespaces.
    pub namespaces: NamespaceSet,
    /// The objects that replace those of the cluster, and the manifests of a release.
    pub objects: &'a StateArgs,
    /// The limits of the preflight, and the length of the trial. The step sets the rest.
    pub request: PromoteRequest,
    /// Whether later workloads stay open.
    pub skips_default_deny: bool,
    /// Whether an earlier attempt of the same command has begun to protect the namespace.
    pub has_begun: bool,
}

impl<'a> Promotion<'a> {
    /// A promotion with a default-deny.
    pub fn new(
        namespaces: impl Into<NamespaceSet>,
        objects: &'a StateArgs,
        request: PromoteRequest,
    ) -> Self {
        let namespaces = namespaces.into();
        Self { namespaces, objects, request, skips_default_deny: false, has_begun: false }
    }
}

/// [`monitor_each`] for one namespace.
pub fn monitor(session: &Session, step: &Promotion<'_>) -> Result<NamespacePlan, CommandError> {
    only(monitor_each(session, step)?)
}

/// Gives each namespace its boundary, or each workload its policies, in monitor mode.
pub fn monitor_each(session: &Session, step: &Promotion<'_>) -> Result<Outcomes, CommandError> {
    let request = PromoteRequest { mode: Mode::Monitor, ..step.request.clone() };
    plan_each(session, step, |namespaces, traffic| {
        workflow::monitor_namespaces(session, namespaces, &request, traffic)
    })
}

/// [`protect_each`] for one namespace.
pub fn protect(session: &Session, step: &Promotion<'_>) -> Result<NamespacePlan, CommandError> {
    only(protect_each(session, step)?)
}

/// Switches all policies of each namespace to protect mode, unless one of its connections is undecided
/// or one of its checks fails.
///
/// With manifests, a namespace that has been protected before only gets what their release needs.
pub fn protect_each(session: &Session, step: &Promotion<'_>) -> Result<Outcomes, CommandError> {
    let mut request = PromoteRequest {
        mode: Mode::Protect,
        adds_default_deny: !step.skips_default_deny,
        ..step.request.clone()
    };
    plan_each(session, step, |namespaces, traffic| {
        // A pipeline runs this before each release, so it must not undo a demotion.
        if let Some(release) = &traffic.release
            && !step.has_begun
            && !session.phase(&release.namespace).is_before_protection()
        {
            let outcome = workflow::prepare_release(session, &request, traffic, release);
            return Outcomes::from([(release.namespace.clone(), outcome.map_err(Into::into))]);
        }

        // Only the agent can end a trial.
        if session.is_cluster() {
            request.revert_after.get_or_insert(DEFAULT_TRIAL);
        }
        let mut outcomes = workflow::protect_namespaces(session, namespaces, &request, traffic);

        // A trial proves nothing if the agent cannot see what it blocks.
        let reports = LazyCell::new(|| DenialReports::read(session.workspace()));
        for NamespacePlan { plan, .. } in outcomes.values_mut().flatten() {
            if !plan.operations.is_empty() {
                plan.warnings.extend(reports.warnings());
            }
        }
        outcomes
    })
}

/// Lets the scrapers and ingress controllers of one namespace reach pods that do not exist yet.
pub fn allow_future_targets(session: &Session, step: &Promotion<'_>) -> Result<Plan, CommandError> {
    let outcomes = plan_each(session, step, |namespaces, traffic| {
        let allow = |name| workflow::allow_future_targets(session, name, traffic).into();
        namespaces.iter().map(|&name| (name.to_owned(), Ok(allow(name)))).collect()
    });
    Ok(only(outcomes?)?.plan)
}

/// Reads the recorded and the declared connections once, and lets `plan` decide about the namespaces
/// whose policies the agent would accept.
fn plan_each(
    session: &Session,
    step: &Promotion<'_>,
    plan: impl FnOnce(&[&str], &RecordedTraffic) -> Outcomes,
) -> Result<Outcomes, CommandError> {
    session.include_whole_namespace();
    let traffic = session.expected_traffic_in(step.objects, step.namespaces.only())?;
    let namespaces = step.namespaces.to_promote(session, &traffic.index)?;

    let cluster = session.workspace().connection();
    let mut outcomes = Outcomes::new();
    let mut accepted = Vec::new();
    for namespace in &namespaces {
        match other_backend::refuse_promotion(cluster, session.objects(), namespace) {
            Ok(()) => accepted.push(namespace.as_str()),
            Err(error) => outcomes.extend([(namespace.clone(), Err(error))]),
        }
    }

    if !accepted.is_empty() {
        outcomes.extend(plan(&accepted, &traffic));
    }
    Ok(outcomes)
}
