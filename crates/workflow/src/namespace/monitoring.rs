//! Gives each target its policies in monitor mode.
//!
//! The traffic is evaluated for all of them together, so the time grows with the cluster, and not
//! with its square.

use std::collections::BTreeSet;

use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::{Mode, Provenance, RuleEvidence};
use netenf_learn::RECORDED_NOTE;
use netenf_proposals::connection::{ConnectionKey, Opening};
use netenf_proposals::lifecycle::{Resource, ResourceKey, Stored, Verb};

use super::{
    Choice, MissingPolicies, NamespacePlan, NamespacePlans, boundary_checks, dns_proxy, is_among,
    missing_time, objects_for, refuse_dns_namespace, selected_workloads, summary,
};
use crate::allow::{AllowBy, RuleWriter};
use crate::boundary;
use crate::default_deny::{self, is_default_deny};
use crate::message::{Level, RequestError};
use crate::plan::Plan;
use crate::promote::{self, PromoteRequest};
use crate::store_view::StoreView;
use crate::table::{Entry, Evaluation, Row, Table};
use crate::target::Target;

/// The policies of one namespace, before the traffic is evaluated.
struct Draft<'a, S> {
    store: &'a S,
    traffic: &'a RecordedTraffic,
    target: Target<'a>,
    plan: Plan,
    /// The policies that are stored, or that the plan writes.
    present: Vec<Resource>,
    /// The policies of the workloads and directions without a proposal.
    new: Vec<Resource>,
    goes_back: bool,
}

/// A recorded call that gets its rules without a question.
struct LearnableCall<'a> {
    row: &'a Row,
    /// Whether it was dropped, and a person has allowed it since.
    is_allowed: bool,
}

/// Gives each namespace the policies of its scopes in monitor mode, or promotes its selected proposals.
/// A direction that is protected with the scope `workload` goes back to its boundary at once, if the
/// request names that.
pub fn monitor<S: StoreView>(
    store: &S,
    targets: &[Target<'_>],
    request: &PromoteRequest,
    traffic: &RecordedTraffic,
) -> NamespacePlans<S::Error> {
    let evaluate = |drafts: &[Result<Draft<'_, S>, S::Error>]| {
        let all: Vec<_> = drafts.iter().flatten().flat_map(Draft::policies).collect();
        Evaluation::new(&all, store.objects(), traffic).table
    };
    let namespaces: Vec<_> = targets.iter().map(|target| target.namespace).collect();
    let mut drafts: Vec<_> =
        targets.iter().map(|target| Draft::new(store, *target, request, traffic)).collect();

    let new = drafts.iter().flatten().flat_map(|draft| &draft.new);
    let new: BTreeSet<ResourceKey> = new.map(Resource::key).collect();
    if !new.is_empty() {
        let table = evaluate(&drafts);
        let learnable = learnable_calls(store, &namespaces, traffic, &table, &new);
        drafts = drafts.into_iter().map(|draft| draft?.with_recorded_rules(&learnable)).collect();
    }

    let table = evaluate(&drafts);
    let plans = drafts.into_iter().map(|draft| Ok(draft?.finish(&table, request)));
    namespaces.iter().map(|name| (*name).to_owned()).zip(plans).collect()
}

impl<'a, S: StoreView> Draft<'a, S> {
    fn new(
        store: &'a S,
        target: Target<'a>,
        request: &PromoteRequest,
        traffic: &'a RecordedTraffic,
    ) -> Result<Self, S::Error> {
        let namespace = target.namespace;
        if !target.is_whole() {
            let selected = selected_workloads(store, target)?;
            let plan = promote_proposals(store, &selected, request)?;
            let policies = selected.iter().map(|stored| &stored.object);
            let policies = policies.filter(|object| object.as_policy().is_some());
            let present = policies.chain(plan.objects()).cloned().collect();
            let new = Vec::new();
            return Ok(Self { store, traffic, target, plan, present, new, goes_back: false });
        }

        refuse_dns_namespace(&traffic.index, namespace)?;
        let choice = Choice::new(store, namespace, request, traffic)?;
        let MissingPolicies { policies: mut new, effects, .. } =
            MissingPolicies::find(store, traffic, namespace, choice.scopes)?;

        let selected = objects_for(store, namespace, choice.scopes);
        let mut plan = promote_proposals(store, &selected, request)?;
        plan.effects.extend(effects);
        let has_changes = !new.is_empty() || !plan.operations.is_empty();
        if has_changes && !choice.scopes.are_chosen {
            let text = format!("{namespace} has policies of workloads, so its scope is workload");
            let hint = "for a boundary instead, add --scope namespace --direction ingress";
            plan.effects.push(Level::Info.message(text).with_hint(hint));
        }
        choice.write(traffic, &mut plan)?;

        let mut present = boundary::objects_after(store, namespace, &plan);
        present.retain(|object| {
            object.as_policy().is_some()
                && !is_default_deny(object)
                && choice.scopes.includes(object)
        });
        let present = present.into_iter().cloned().collect();
        for policy in &mut new {
            *policy = boundary::with_answers(store, policy.clone()).map_err(RequestError::from)?;
        }
        Ok(Self { store, traffic, target, plan, present, new, goes_back: choice.goes_back() })
    }

    fn policies(&self) -> impl Iterator<Item = &Resource> {
        self.present.iter().chain(&self.new)
    }

    /// Gives the new policies the rules for these calls.
    fn with_recorded_rules(mut self, calls: &[LearnableCall<'_>]) -> Result<Self, S::Error> {
        let index = &self.traffic.index;
        let writer = RuleWriter { store: self.store, index, by: AllowBy::Narrowest };
        for LearnableCall { row, is_allowed } in calls {
            let own =
                row.entries.iter().filter(|entry| entry.object.namespace == self.target.namespace);
            for entry in own {
                if let Some(policy) = self.new.iter_mut().find(|new| new.key() == entry.object) {
                    let before = policy.evidence().to_vec();
                    writer.open(policy, entry, &row.key().id(), &mut Plan::default())?;
                    if !is_allowed {
                        mark_as_recorded(policy, &before);
                    }
                }
            }
        }
        Ok(self)
    }

    fn finish(self, table: &Table, request: &PromoteRequest) -> NamespacePlan {
        let Self { store, traffic, target, mut plan, present, new, goes_back } = self;
        let namespace = target.namespace;
        let index = &traffic.index;
        let all: Vec<&Resource> = present.iter().chain(&new).collect();
        let mut undecided = table.undecided(is_among(store, target, &all));
        boundary_checks::remove_repeated(&mut undecided);
        let unnamed_servers = if store.is_cluster() && target.is_whole() {
            dns_proxy::find(index, namespace, &all)
        } else {
            Vec::new()
        };

        for policy in &new {
            plan.add_result(policy.key(), "created for directions without traffic (monitor)");
            plan.write(store, policy.clone(), Verb::Promote, "to monitor");
        }
        plan.effects.extend(summary::effects(index, &all, &undecided));
        plan.effects.extend(summary::shared_labels(store, index, &new));
        if !goes_back {
            default_deny::describe_opened(store, index, &mut plan);
        }
        if !target.is_whole() {
            default_deny::forget_promoted(store, &mut plan);
        }

        let after = boundary::objects_after(store, namespace, &plan);
        NamespacePlan {
            summary: boundary::describe(namespace, &after),
            missing_time: missing_time(store, traffic, &all, &request.requirements),
            goes_back,
            plan,
            is_monitoring: all.iter().any(|policy| policy.mode() == Some(Mode::Monitor)),
            later_questions: undecided,
            unnamed_servers,
            ..NamespacePlan::default()
        }
    }
}

/// The plan that turns the proposals among `selected` into policies in monitor mode.
fn promote_proposals(
    store: &impl StoreView,
    selected: &[&Stored],
    request: &PromoteRequest,
) -> Result<Plan, RequestError> {
    let proposals = selected.iter().filter(|stored| stored.object.as_proposal().is_some());
    let promotions = proposals.map(|stored| request.promotion(store, stored, Mode::Monitor));
    let mut plan = Plan::default();
    promote::write(store, promotions.collect::<Result<_, _>>()?, &mut plan);
    Ok(plan)
}

/// The recorded calls between pods that only the `new` policies deny in `table`. Learning would have
/// added them, if it had proposals for these workloads.
fn learnable_calls<'a>(
    store: &impl StoreView,
    namespaces: &[&str],
    traffic: &RecordedTraffic,
    table: &'a Table,
    new: &BTreeSet<ResourceKey>,
) -> Vec<LearnableCall<'a>> {
    // A call that is only declared, or that needs a wider rule, is left to a person.
    let has_narrow_rule = |entry: &Entry| {
        new.contains(&entry.object)
            && entry.item.count > 0
            && entry.item.selector.is_some()
            && entry.opening == Opening::Narrowest
    };
    let mut rows: Vec<_> = table.rows().iter().collect();
    rows.retain(|(_, row)| row.entries.iter().all(has_narrow_rule));
    if rows.is_empty() {
        return Vec::new();
    }

    // So is one that was blocked: the edges of a cluster include its violations.
    let before = Table::of_boundaries(store, namespaces, traffic);
    let failed = traffic.edges.iter().filter(|edge| edge.has_only_failed);
    let failed: BTreeSet<_> = failed.map(ConnectionKey::of_edge).collect();
    rows.retain(|(key, _)| !before.needs_person(key) && !failed.contains(key));

    let allowed = boundary::admitted_attempts(store, traffic);
    let allowed: BTreeSet<_> = allowed.into_iter().map(ConnectionKey::of_edge).collect();
    let call = |(key, row)| LearnableCall { row, is_allowed: allowed.contains(key) };
    rows.into_iter().map(call).collect()
}

/// Notes that no person has chosen the rules that were not there `before`. Only the agent and `learn`
/// may call a rule observed.
fn mark_as_recorded(policy: &mut Resource, before: &[RuleEvidence]) {
    for rule in policy.evidence_mut() {
        if rule.provenance == Provenance::Manual && rule.count > 0 && !before.contains(rule) {
            rule.notes.push(RECORDED_NOTE.to_owned());
        }
    }
}
