//! The agent's loops, without threads: it evaluates flows, writes them later, and reconciles.

use std::collections::BTreeMap;
use std::mem;
use std::sync::Arc;

use netenf_analysis::denied_traffic::monitored_policy;
use netenf_analysis::recorded_traffic::SavedTable;
use netenf_analysis::{monitor, violation_list};
use netenf_api::{Backend, Violation};
use netenf_learn::name::policy_name;
use netenf_learn::proposal::{LearningResult, Proposal};
use netenf_learn::{Config, Learner, Limits, Observation, Timestamp};
use netenf_objects::istio::DryRunSupport;
use netenf_objects::{Enforcer, Index};
use netenf_proposals::default_deny;
use netenf_proposals::lifecycle::{Resource, ResourceKey};
use netenf_reconcile::{
    self as reconcile, ExtendedState, LearnedInput, Learning, PolicyState, ProposalState, Step,
    Successes, ViolationState,
};

use crate::store::Store;
use crate::world::{NAMESPACE, START, time};

#[derive(Default)]
pub(crate) struct Agent {
    /// The flows that are still on their way.
    pub(crate) arriving: Vec<Observation>,
    pending: Vec<Evaluated>,
    successes: Successes,
}

struct Evaluated {
    result: LearningResult,
    violations: BTreeMap<ResourceKey, Vec<Violation>>,
}

impl Agent {
    /// Learns the flows, and evaluates them by the policies of this moment.
    pub(crate) fn evaluate(&mut self, store: &Store, index: &Arc<Index>) {
        if self.arriving.is_empty() {
            return;
        }
        let mut config = Config::default();
        config.scope.namespaces.insert(NAMESPACE.into());
        let mut learner = Learner::new(config, Arc::clone(index));
        for flow in self.arriving.drain(..) {
            learner.observe(&flow);
        }
        learner.close_connections();
        let mut result = learner.result();
        for proposal in &mut result.proposals {
            proposal.learned_since = Some(Timestamp::from_seconds(START));
        }
        self.successes.add(&result, store.objects.values().flat_map(Resource::listed_violations));
        let policies: Vec<_> = store.objects.values().filter_map(monitored_policy).collect();
        let (violations, _) = violation_list::evaluate(&policies, &mut result, index);
        self.pending.push(Evaluated { result, violations });
    }

    /// Writes what was evaluated.
    pub(crate) fn write(&mut self, store: &mut Store, index: &Index) {
        for Evaluated { result, violations } in mem::take(&mut self.pending) {
            let denied: Vec<_> = result
                .denials
                .iter()
                .filter_map(|denial| monitor::attempted(index, denial))
                .collect();
            let new = Ok(SavedTable::new(Timestamp::from_seconds(START)));
            store
                .tables
                .entry(NAMESPACE.to_owned())
                .or_insert(new)
                .as_mut()
                .unwrap()
                .add(&result.edges, &denied);

            let mut changes = BTreeMap::<String, (Option<&Proposal>, Vec<Violation>)>::new();
            changes.extend(violations.into_iter().map(|(key, found)| (key.name, (None, found))));
            for proposal in &result.proposals {
                let name = policy_name(&proposal.subject, proposal.direction);
                changes.entry(name).or_default().0 = Some(proposal);
            }
            let last_observation = result.window.map(|(_, last)| last);
            for (name, (learned, violations)) in changes {
                let [proposal, policy] = store.named(&name);
                let (_, steps) = reconcile::reconcile_learned(&LearnedInput {
                    proposal: proposal.and_then(Resource::as_proposal),
                    policy: policy.and_then(Resource::as_policy),
                    successes: &self.successes,
                    learning: Learning { learned, limits: Limits::default(), last_observation },
                    violations,
                });
                for step in steps {
                    store.execute(step);
                }
            }
        }
    }

    /// Reconciles until nothing changes any more.
    pub(crate) fn reconcile(&self, store: &mut Store, index: &Index) {
        for (key, object) in &store.objects {
            let has_work = |policy| {
                reconcile::has_violations(policy)
                    || !reconcile::reconcile_revert(policy, &time(store.now)).is_empty()
            };
            if object.as_policy().is_some_and(has_work) {
                store.queue.insert(key.name.clone());
            }
        }
        for _ in 0..1_000 {
            let Some(name) = store.queue.pop_first() else { return };
            for step in self.plan(store, index, &name).unwrap_or_default() {
                store.execute(step);
            }
        }
        panic!("the reconciler does not stop: {:?}", store.queue);
    }

    /// The steps of the first reconciler that has some, in the agent's order.
    fn plan(&self, store: &Store, index: &Index, name: &str) -> Option<Vec<Step>> {
        let now = &time(store.now);
        let objects = store.named(name);
        let proposal = objects[0].and_then(Resource::as_proposal);
        let policy = objects[1].and_then(Resource::as_policy);
        let policies = store.objects.values().filter_map(Resource::as_policy);
        let (enforced, unenforced): (Vec<_>, Vec<_>) = policies
            .partition(|policy| store.native.contains_key(policy.metadata.name.as_ref().unwrap()));
        let closing = objects[1].and_then(Resource::direction).map(default_deny::name);
        let parts = store
            .native
            .iter()
            .filter(|(name, _)| closing.is_some_and(|closing| name.starts_with(closing)));
        let parts: Vec<_> = parts.map(|(_, part)| part.clone()).collect();
        let state = policy.map(|policy| PolicyState {
            policy,
            neighbors: reconcile::Neighbors {
                parts: &parts,
                enforced: &enforced,
                unenforced: &unenforced,
                missed: &[],
            },
            native: store.native.get(name),
            backend: Backend::Kubernetes,
            enforcer: Enforcer::Present { name: "the interpreter" },
            extended: ExtendedState::default(),
            dry_run: DryRunSupport::Unknown,
            reach: None,
            missed_pods: &[],
            bypassed_by: None,
            nodes: None,
            refusal: None,
            now,
        });
        let promotion =
            proposal.map(|proposal| ProposalState { proposal, policy, refusal: None, now });
        let some = |steps: Vec<Step>| Some(steps).filter(|steps| !steps.is_empty());
        policy
            .and_then(|policy| some(reconcile::reconcile_revert(policy, now)))
            .or_else(|| some(reconcile::reconcile_decisions(objects[0]?, None)))
            .or_else(|| some(reconcile::reconcile_decisions(objects[1]?, None)))
            .or_else(|| some(reconcile::reconcile_proposal(&promotion?)))
            .or_else(|| some(reconcile::reconcile_policy(&state?)))
            .or_else(|| {
                let names = reconcile::names_of_successors(policy?);
                let successors: Vec<_> = names
                    .iter()
                    .filter_map(|name| store.named(name)[1]?.as_policy().cloned())
                    .collect();
                let state = ViolationState {
                    policy: policy?,
                    successors: &successors,
                    successes: &self.successes,
                };
                some(reconcile::clear_allowed_violations(state, index))
            })
            .or_else(|| {
                let neighbors: Vec<_> = store.objects.values().cloned().collect();
                let table = store.tables.get(NAMESPACE)?.as_ref().ok()?;
                some(reconcile::restore_cut_violations(policy?, &neighbors, table, index))
            })
    }
}
