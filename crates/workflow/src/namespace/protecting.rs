//! Switches the policies of each target to protect mode, all of them or none.

use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::{Backend, Direction, Mode};
use netenf_proposals::advice;
use netenf_proposals::connection::End;
use netenf_proposals::default_deny::is_for_all_pods;
use netenf_proposals::lifecycle::{Resource, Stored, Verb};
use netenf_proposals::text::Subcommand;

use super::preflight::{self, Group};
use super::{
    Choice, Closing, NamespacePlan, NamespacePlans, monitor, objects_for, open_workloads,
    refuse_dns_namespace, refuse_suspended, selected_workloads, summary,
};
use crate::acknowledge::with_decision;
use crate::message::RequestError;
use crate::plan::Plan;
use crate::promote::{self, Candidate, PromoteRequest, Promotion, describe_first_connections};
use crate::store_view::StoreView;
use crate::table::Table;
use crate::target::Target;
use crate::{boundary, default_deny};

/// Why the other end of a connection is marked as decided too.
const DECIDED_ELSEWHERE: &str = "decided at the other end";

/// What is the same for all targets.
struct Context<'a, S> {
    store: &'a S,
    request: &'a PromoteRequest,
    traffic: &'a RecordedTraffic,
}

/// The policies of one target in protect mode, before their preflight.
struct Draft<'a> {
    target: Target<'a>,
    /// Its stored proposals and policies.
    neighbors: Vec<&'a Resource>,
    /// Those that do not protect yet.
    promotions: Vec<Promotion<'a>>,
    closing: Closing,
    /// The default-denies that protect already, and stay as they are.
    unchanged: Vec<&'a Resource>,
}

/// Switches all policies of each target to protect mode, or none of them. A namespace with the scope
/// `workload` also gets its default-deny.
pub fn protect<S: StoreView>(
    store: &S,
    targets: &[Target<'_>],
    request: &PromoteRequest,
    traffic: &RecordedTraffic,
) -> NamespacePlans<S::Error> {
    let context = Context { store, request, traffic };
    let mut plans = NamespacePlans::new();
    let mut pending = targets.to_vec();

    // A namespace must not pass because of policies that stay in monitor mode. So the ready ones are
    // checked again without the others.
    loop {
        let count = pending.len();
        plans.extend(context.check_together(&pending));
        pending
            .retain(|target| plans[target.namespace].as_ref().is_ok_and(|plan| !plan.is_refused()));
        if pending.is_empty() || pending.len() == count {
            return plans;
        }
    }
}

impl<'a, S: StoreView> Context<'a, S> {
    /// The plans of the `targets`, if all of them protect.
    fn check_together(&self, targets: &[Target<'a>]) -> NamespacePlans<S::Error> {
        let Self { store, request, traffic } = *self;
        let mut plans = NamespacePlans::new();
        let mut drafts = Vec::new();
        for &target in targets {
            match self.draft(target) {
                Ok(Some(draft)) => drafts.push(draft),
                Ok(None) => plans.extend(self.go_back(target)),
                Err(error) => plans.extend([(target.namespace.to_owned(), Err(error.into()))]),
            }
        }
        if drafts.is_empty() {
            return plans;
        }

        let groups: Vec<_> = drafts.iter().map(Draft::group).collect();
        let (table, outcomes) = preflight::run(store, request, traffic, &groups);
        for (draft, outcome) in drafts.into_iter().zip(outcomes) {
            let namespace = draft.target.namespace.to_owned();
            plans.insert(namespace, self.finish(draft, &table, outcome).map_err(Into::into));
        }
        plans
    }

    /// `None` if the namespace goes back to its boundary.
    fn draft(&self, target: Target<'a>) -> Result<Option<Draft<'a>>, RequestError> {
        let Self { store, request, traffic } = *self;
        let namespace = target.namespace;
        let mut unchanged = Vec::new();
        let (stored, closing) = if target.is_whole() {
            refuse_dns_namespace(&traffic.index, namespace)?;
            let choice = Choice::new(store, namespace, request, traffic)?;
            if choice.goes_back() {
                return Ok(None);
            }
            choice.require_boundaries(request)?;

            let mut stored = objects_for(store, namespace, choice.scopes);
            let closing =
                Closing::new(store, namespace, request, traffic, choice.scopes, &mut stored)?;
            unchanged = default_deny::in_protect_mode(store, namespace);
            unchanged.retain(|old| closing.default_deny.iter().all(|new| new.key() != old.key()));
            (stored, closing)
        } else {
            let stored = selected_workloads(store, target)?;
            refuse_inside_istio_boundary(store, namespace, &stored)?;
            (stored, Closing::default())
        };
        refuse_suspended(store, namespace, &stored)?;

        let open = stored.iter().filter(|stored| stored.object.mode() != Some(Mode::Protect));
        let promotions = open.map(|stored| request.promotion(store, stored, Mode::Protect));
        let promotions = promotions.collect::<Result<_, _>>()?;
        let neighbors = stored.iter().map(|stored| &stored.object).collect();
        Ok(Some(Draft { target, neighbors, promotions, closing, unchanged }))
    }

    /// The boundary allows all that the workloads' policies do, so nothing is asked.
    fn go_back(&self, target: Target<'_>) -> NamespacePlans<S::Error> {
        monitor(self.store, &[target], self.request, self.traffic)
    }

    /// Adds the changes and their effects to the `outcome` of the preflight.
    fn finish(
        &self,
        mut draft: Draft<'_>,
        table: &Table,
        mut outcome: NamespacePlan,
    ) -> Result<NamespacePlan, RequestError> {
        let Self { store, traffic, .. } = *self;
        let target = draft.target;
        let index = &traffic.index;
        let is_refused = outcome.is_refused();
        let plan = &mut outcome.plan;
        plan.effects.append(&mut draft.closing.effects);
        plan.effects.extend(summary::effects(index, &draft.neighbors, &outcome.undecided));
        if draft.promotions.iter().any(|new| new.policy.backend() == Backend::Kubernetes) {
            plan.effects.extend(describe_first_connections(index));
        }

        if !is_refused {
            copy_decisions(store, table, &mut draft.promotions)?;
            self.add_operations(draft, plan);
        }

        let after = boundary::objects_after(store, target.namespace, plan);
        outcome.summary = boundary::describe(target.namespace, &after);
        if !target.is_whole() {
            let open = open_workloads::describe_left_open(target.namespace, &after, index);
            plan.effects.extend(open);
        }
        Ok(outcome)
    }

    fn add_operations(&self, draft: Draft<'_>, plan: &mut Plan) {
        let Self { store, request, .. } = *self;
        let namespace = draft.target.namespace;
        promote::write(store, draft.promotions, plan);
        if !draft.target.is_whole() {
            return default_deny::forget_promoted(store, plan);
        }

        for policy in draft.closing.policies {
            plan.add_result(policy.key(), "created (protect)");
            plan.write(store, policy, Verb::Promote, "to protect");
        }
        if request.skips_default_deny {
            default_deny::describe_if_closed(store, namespace, plan);
        }
        default_deny::write(store, draft.closing.default_deny, plan);

        // The exceptions of a boundary come before it, as the policies of workloads before a default-deny.
        plan.operations.sort_by_key(|change| change.object().is_some_and(is_for_all_pods));
        boundary::remove_replaced(store, namespace, plan);
    }
}

impl Draft<'_> {
    /// If nothing is left to promote, the policies that protect are checked again.
    fn group(&self) -> Group<'_> {
        let mut protecting = self.neighbors.clone();
        protecting.retain(|policy| policy.mode() == Some(Mode::Protect));
        let mut group = Group::as_they_are(self.target, &protecting);
        if !self.promotions.is_empty() {
            let promotions = self.promotions.iter();
            let candidates =
                promotions.map(|Promotion { object, policy, .. }| Candidate { object, policy });
            group.candidates = candidates.collect();
        }

        group.neighbors.clone_from(&self.neighbors);
        group.policies.splice(0..0, self.promotions.iter().map(|promotion| &promotion.policy));
        group.policies.extend(self.closing.policies.iter().chain(&self.closing.default_deny));
        group.policies.extend(&self.unchanged);
        group
    }
}

/// Fails if the `selected` policies would have no effect, because the boundary's rules add to them.
fn refuse_inside_istio_boundary(
    store: &impl StoreView,
    namespace: &str,
    selected: &[&Stored],
) -> Result<(), RequestError> {
    let has_boundary = store.find(&boundary::key(namespace, Direction::Ingress)).is_some();
    let of_istio = selected.iter().find(|stored| stored.object.backend() == Backend::Istio);
    let Some(stored) = of_istio.filter(|_| has_boundary) else { return Ok(()) };

    let command = Target::whole(namespace).command(Subcommand::Promote);
    Err(RequestError::new(
        format!(
            "cannot protect {} alone: Istio cannot leave one workload out of the boundary of {namespace}",
            stored.object.key().name
        ),
        advice!["tighten the whole namespace with ", command.with(["--scope", "workload"])],
    ))
}

/// Stores each decision at the ends that lack it, whose status would report the connection again.
fn copy_decisions(
    store: &impl StoreView,
    table: &Table,
    promotions: &mut [Promotion<'_>],
) -> Result<(), RequestError> {
    // An outside client has no policy that could lack it.
    let decided = table.rows().iter().filter(|(key, _)| {
        table.kept_blocked.contains(key) && !matches!(key.client, End::Outside(_))
    });
    for entry in decided.flat_map(|(_, row)| &row.entries).filter(|entry| !entry.item.accepted) {
        let mut candidates = promotions.iter_mut();
        if let Some(promotion) = candidates.find(|new| new.policy.key() == entry.object) {
            promotion.policy =
                with_decision(store, &promotion.policy, entry, Some(DECIDED_ELSEWHERE))?;
        }
    }
    Ok(())
}
