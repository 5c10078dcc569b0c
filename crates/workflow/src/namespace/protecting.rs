//! Switches namespaces to protect mode, each as a whole or not at all.
//!
//! The traffic is evaluated for all of them together, so a connection between two of them is one
//! question.

use netenf_analysis::preflight::Check;
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::Mode;
use netenf_learn::Workload;
use netenf_proposals::default_deny::is_for_all_pods;
use netenf_proposals::lifecycle::{DenyAll, Resource, Verb};
use netenf_proposals::protection::Scopes;

use super::{
    Choice, Closing, NamespacePlan, NamespacePlans, boundary_checks, complete_checks,
    copy_decisions, coverage_of, future_targets, is_among, missing_time, monitor_namespaces,
    objects_for, refuse_dns_namespace, refuse_suspended, release, summary,
};
use crate::message::{RequestError, UserMessage};
use crate::plan::Plan;
use crate::promote::{Candidate, Preflight, PromoteRequest, Promotion};
use crate::store_view::StoreView;
use crate::table::{Evaluation, Table};
use crate::{boundary, default_deny};

/// What is the same for all namespaces.
struct Context<'a, S> {
    store: &'a S,
    request: &'a PromoteRequest,
    traffic: &'a RecordedTraffic,
}

/// The policies of one namespace in protect mode, before their preflight.
struct Draft<'a> {
    namespace: &'a str,
    scopes: Scopes,
    /// The stored policies of its scopes.
    neighbors: Vec<&'a Resource>,
    /// Those that only monitor so far.
    promotions: Vec<Promotion<'a>>,
    /// The object of each promotion, with what was watched of the namespace.
    watched: Vec<Resource>,
    closing: Closing,
}

/// Switches all policies of each namespace to protect mode, or none of them. If the request asks for a
/// default-deny, new workloads can only use DNS.
pub fn protect_namespaces<S: StoreView>(
    store: &S,
    namespaces: &[&str],
    request: &PromoteRequest,
    traffic: &RecordedTraffic,
) -> NamespacePlans<S::Error> {
    let request = &PromoteRequest { deny_all: DenyAll::Accept, ..request.clone() };
    let context = Context { store, request, traffic };
    let mut plans = NamespacePlans::new();
    let mut pending = namespaces.to_vec();

    // A namespace must not pass because of policies that stay in monitor mode. So the ready ones are
    // checked again without the others.
    loop {
        let count = pending.len();
        plans.extend(context.check_together(&pending));
        pending.retain(|name| plans[*name].as_ref().is_ok_and(|plan| !plan.is_refused()));
        if pending.is_empty() || pending.len() == count {
            return plans;
        }
    }
}

impl<'a, S: StoreView> Context<'a, S> {
    /// The plans of the `namespaces`, if all of them protect.
    fn check_together(&self, namespaces: &[&'a str]) -> NamespacePlans<S::Error> {
        let Self { store, request, traffic } = *self;
        let mut plans = NamespacePlans::new();
        let mut drafts = Vec::new();
        for &namespace in namespaces {
            match self.draft(namespace) {
                Ok(Some(draft)) => drafts.push(draft),
                Ok(None) => plans.extend(self.go_back(namespace)),
                Err(error) => plans.extend([(namespace.to_owned(), Err(error.into()))]),
            }
        }
        if drafts.is_empty() {
            return plans;
        }

        let all: Vec<_> = drafts.iter().flat_map(Draft::policies).collect();
        let evaluation = Evaluation::new(&all, store.objects(), traffic);
        let candidates: Vec<_> = drafts.iter().flat_map(Draft::candidates).collect();
        let Preflight { checks, warnings } =
            request.check(store, traffic, &evaluation, &candidates);

        let mut checks = checks.into_iter();
        for draft in drafts {
            let namespace = draft.namespace.to_owned();
            let own = checks.by_ref().take(draft.promotions.len()).collect();
            let plan = self.finish(draft, &evaluation.table, own, warnings.clone());
            plans.insert(namespace, plan.map_err(Into::into));
        }
        plans
    }

    /// `None` if the namespace goes back to its boundary.
    fn draft(&self, namespace: &'a str) -> Result<Option<Draft<'a>>, RequestError> {
        let Self { store, request, traffic } = *self;
        refuse_dns_namespace(&traffic.index, namespace)?;
        if let Some(release) = &traffic.release {
            release::require_namespace(release)?;
        }
        let choice = Choice::new(store, namespace, request, traffic)?;
        if choice.goes_back() {
            return Ok(None);
        }
        choice.require_boundaries(request)?;

        let scopes = choice.scopes;
        let mut stored = objects_for(store, namespace, scopes);
        let closing = Closing::new(store, namespace, request, traffic, scopes, &mut stored)?;
        refuse_suspended(store, namespace, &stored)?;
        request.check_ids(&stored)?;

        let monitoring = stored.iter().filter(|stored| stored.object.mode() == Some(Mode::Monitor));
        let promotions = monitoring.map(|stored| request.promotion(store, stored));
        let promotions = promotions.collect::<Result<Vec<_>, _>>()?;
        let neighbors: Vec<&Resource> = stored.iter().map(|stored| &stored.object).collect();
        let coverage = coverage_of(store, &neighbors);
        let watched =
            promotions.iter().map(|promotion| coverage.apply_to(&promotion.object)).collect();
        Ok(Some(Draft { namespace, scopes, neighbors, promotions, watched, closing }))
    }

    /// The boundary allows all that the workloads' policies do, so nothing is asked.
    fn go_back(&self, namespace: &str) -> NamespacePlans<S::Error> {
        let request =
            PromoteRequest { mode: Mode::Monitor, revert_after: None, ..self.request.clone() };
        let mut plans = monitor_namespaces(self.store, &[namespace], &request, self.traffic);
        plans.values_mut().flatten().for_each(|plan| plan.undecided.clear());
        plans
    }

    /// The plan of one namespace, with the `checks` of its promotions.
    fn finish(
        &self,
        mut draft: Draft<'_>,
        table: &Table,
        checks: Vec<Vec<Check>>,
        notes: Vec<UserMessage>,
    ) -> Result<NamespacePlan, RequestError> {
        let Self { store, request, traffic } = *self;
        let namespace = draft.namespace;
        let requirements = &request.requirements;
        let warnings = std::mem::take(&mut draft.closing.warnings);
        let mut plan = Plan { notes, warnings, ..Plan::default() };
        let checks = draft.watched.iter().zip(checks).collect();
        plan.checks = complete_checks(store, traffic, &draft.neighbors, checks, requirements);
        boundary_checks::waive_traffic(traffic, namespace, &mut plan);

        let all: Vec<_> = draft.policies().collect();
        let mut undecided = table.undecided(is_among(store, namespace, &all));
        if draft.scopes.are_chosen {
            boundary_checks::complete_questions(store, traffic, namespace, &mut undecided);
        }
        plan.warnings.extend(summary::warnings(&traffic.index, &draft.neighbors, &undecided));

        let discovering = self.find_discovering(&draft);
        let watched: Vec<_> = draft.watched.iter().collect();
        let missing_time = missing_time(store, traffic, &watched, requirements);
        if undecided.is_empty() && !plan.has_errors() {
            copy_decisions(store, table, &mut draft.promotions)?;
            self.add_operations(draft, &mut plan);
        }

        let after = boundary::objects_after(store, namespace, &plan);
        let summary = boundary::describe(namespace, &after);
        let rest = NamespacePlan::from(plan);
        Ok(NamespacePlan { undecided, missing_time, discovering, summary, ..rest })
    }

    /// The scrapers and ingress controllers that this promotion keeps from future targets.
    fn find_discovering(&self, draft: &Draft<'_>) -> Vec<Workload> {
        let Self { store, traffic, .. } = *self;
        let discovering = &traffic.discovering;
        let blank =
            boundary::missing_egress_exceptions(store, traffic, draft.namespace, discovering);
        let closed_now = draft.neighbors.iter().copied().chain(&blank).filter(|policy| {
            policy.mode() == Some(Mode::Monitor) || !draft.closing.default_deny.is_empty()
        });
        let found = future_targets::find(traffic, closed_now);
        found.into_iter().map(|(workload, _)| workload).collect()
    }

    fn add_operations(&self, draft: Draft<'_>, plan: &mut Plan) {
        let Self { store, request, traffic } = *self;
        for promotion in draft.promotions {
            plan.add_result(promotion.policy.key(), "promoted (protect)");
            plan.replace(store, promotion.stored, promotion.policy, Verb::Promote, "to protect");
        }
        for policy in draft.closing.policies {
            plan.add_result(policy.key(), "created (protect)");
            plan.write(store, policy, Verb::Promote, "to protect");
        }

        if request.revert_after.is_some() {
            let warnings = crate::isolation_warnings(store, plan.objects(), &traffic.index);
            plan.warnings.extend(warnings);
        }
        if !request.adds_default_deny {
            default_deny::warn_if_closed(store, draft.namespace, plan);
        }

        default_deny::write(store, draft.closing.default_deny, plan);
        // The exceptions of a boundary come before it, as the policies of workloads before a default-deny.
        plan.operations.sort_by_key(|change| change.object().is_some_and(is_for_all_pods));
        boundary::remove_replaced(store, draft.namespace, plan);
    }
}

impl Draft<'_> {
    /// All policies that protect afterwards.
    fn policies(&self) -> impl Iterator<Item = &Resource> {
        let promoted = self.promotions.iter().map(|promotion| &promotion.policy);
        let protecting =
            self.neighbors.iter().copied().filter(|policy| policy.mode() == Some(Mode::Protect));
        promoted.chain(protecting).chain(&self.closing.policies).chain(&self.closing.default_deny)
    }

    fn candidates(&self) -> impl Iterator<Item = Candidate<'_>> {
        let pairs = self.watched.iter().zip(&self.promotions);
        pairs.map(|(object, promotion)| Candidate { object, policy: &promotion.policy })
    }
}
