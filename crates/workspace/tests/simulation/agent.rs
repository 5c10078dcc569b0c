//! The agent's loops, without threads: it evaluates flows, writes them later, and reconciles.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::mem;
use std::sync::Arc;

use netenf_analysis::denied_traffic::monitored_policy;
use netenf_analysis::recorded_traffic::SavedTable;
use netenf_analysis::{monitor, violation_list};
use netenf_api::metadata::is_of_workload;
use netenf_api::{
    Backend, Direction, Mode, Violation, WorkloadNetworkPolicy, WorkloadNetworkPolicyProposal,
};
use netenf_learn::name::policy_name;
use netenf_learn::proposal::{LearningResult, Proposal};
use netenf_learn::{Config, Learner, Limits, Observation, Timestamp};
use netenf_objects::istio::DryRunSupport;
use netenf_objects::{Enforcer, Index};
use netenf_proposals::backend::capabilities;
use netenf_proposals::boundary;
use netenf_proposals::lifecycle::{Resource, ResourceKey};
use netenf_reconcile::{
    self as reconcile, ExtendedState, LearnedInput, Learning, NamedObjects, PolicyState, Step,
    Successes, Surroundings, ViolationState,
};

use crate::store::Store;
use crate::world::{NAMESPACE, START, time};

pub(crate) struct Agent {
    backend: Backend,
    /// The flows that are still on their way.
    pub(crate) arriving: Vec<Observation>,
    pending: Vec<Evaluated>,
    successes: Successes,
}

struct Evaluated {
    result: LearningResult,
    violations: BTreeMap<ResourceKey, Vec<Violation>>,
}

/// What the reconcilers read about the objects with one name.
struct Cache<'a> {
    agent: &'a Agent,
    store: &'a Store,
    index: &'a Index,
    name: &'a str,
}

impl Agent {
    pub(crate) fn new(backend: Backend) -> Self {
        Self { backend, arriving: Vec::new(), pending: Vec::new(), successes: Successes::default() }
    }

    /// A learner that has read the arriving flows.
    pub(crate) fn learn(&mut self, index: &Arc<Index>) -> Learner<Arc<Index>> {
        let mut config = Config { backend: capabilities(self.backend), ..Config::default() };
        config.scope.namespaces.insert(NAMESPACE.into());
        let mut learner = Learner::new(config, Arc::clone(index));
        for flow in self.arriving.drain(..) {
            learner.observe(&flow);
        }
        learner.close_connections();
        learner
    }

    /// Learns the flows, and evaluates them by the policies of this moment.
    pub(crate) fn evaluate(&mut self, store: &Store, index: &Arc<Index>) {
        if self.arriving.is_empty() {
            return;
        }
        let mut result = self.learn(index).result();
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
                    || reconcile::is_trial_due(policy, &time(store.now))
            };
            if object.as_policy().is_some_and(has_work) || boundary::is_member(object) {
                store.queue.insert(key.name.clone());
            }
        }
        for _ in 0..1_000 {
            let Some(name) = store.queue.pop_first() else { return };
            for step in self.plan(store, index, &name) {
                store.execute(step);
            }
        }
        panic!("the reconciler does not stop: {:?}", store.queue);
    }

    /// The next steps for the objects with this name, in the agent's own order.
    fn plan(&self, store: &Store, index: &Index, name: &str) -> Vec<Step> {
        let [proposal, policy] = store.named(name);
        let objects = NamedObjects {
            proposal: proposal.and_then(Resource::as_proposal),
            policy: policy.and_then(Resource::as_policy),
            refusal: None,
            is_learning_refused: false,
            api_server: &[],
            now: &time(store.now),
        };
        let (steps, _) = reconcile::next_steps(objects, Cache { agent: self, store, index, name });
        if !steps.is_empty() {
            return steps;
        }

        // In the agent, another loop restores the violations that a full status has cut.
        let (Some(policy), Some(Ok(table))) = (objects.policy, store.tables.get(NAMESPACE)) else {
            return Vec::new();
        };
        let neighbors: Vec<_> = store.objects.values().cloned().collect();
        reconcile::restore_cut_violations(policy, &neighbors, table, index)
    }
}

impl Surroundings for Cache<'_> {
    type Draft = ();

    fn mode_of(&self, name: &str) -> Option<Mode> {
        self.store.named(name)[1]?.mode_in_force()
    }

    fn policy(&self, name: &str) -> Option<WorkloadNetworkPolicy> {
        self.store.named(name)[1]?.as_policy().cloned()
    }

    /// [`Agent::write`] does that, so that a life decides when it happens.
    fn plan_learned(&mut self) -> Option<(Vec<Step>, ())> {
        None
    }

    fn with_waiting_counts<'a>(
        &self,
        proposal: &'a WorkloadNetworkPolicyProposal,
    ) -> Cow<'a, WorkloadNetworkPolicyProposal> {
        Cow::Borrowed(proposal)
    }

    fn awaits_learning(&mut self) -> bool {
        false
    }

    fn plan_enforcement(&self, policy: &WorkloadNetworkPolicy, refusal: Option<&str>) -> Vec<Step> {
        let store = self.store;
        let native =
            |policy: &WorkloadNetworkPolicy| store.native.get(policy.metadata.name.as_ref()?);
        let policies = store.objects.values().filter_map(Resource::as_policy);
        let (enforced, unenforced): (Vec<_>, Vec<_>) =
            policies.partition(|policy| native(policy).is_some());
        let recent = store
            .native
            .iter()
            .filter(|(_, native)| reconcile::is_recent(&native.metadata, &time(store.now)));
        let recent: Vec<_> = recent.map(|(name, _)| &**name).collect();

        let direction = policy.spec.direction.unwrap();
        let parts = store.native.iter().filter(|(name, part)| {
            let is_egress = part.spec["policyTypes"][0] == "Egress";
            !is_of_workload(name) && is_egress == (direction == Direction::Egress)
        });
        let parts: Vec<_> = parts.map(|(_, part)| part.clone()).collect();
        let boundary = store.named(boundary::name(direction))[1].and_then(Resource::as_policy);

        reconcile::reconcile_policy(&PolicyState {
            policy,
            neighbors: reconcile::Neighbors {
                parts: &parts,
                boundary,
                recent: &recent,
                enforced: &enforced,
                unenforced: &unenforced,
            },
            native: store.native.get(self.name),
            backend: self.agent.backend,
            enforcer: Enforcer::Present { name: "the interpreter" },
            extended: ExtendedState::default(),
            dry_run: DryRunSupport::Unknown,
            reach: None,
            missed_pods: &[],
            bypassed_by: None,
            nodes: None,
            refusal,
            now: &time(store.now),
        })
    }

    fn clear_violations(self, policy: &WorkloadNetworkPolicy) -> Vec<Step> {
        let names = reconcile::names_of_successors(policy);
        let successors: Vec<_> = names.iter().filter_map(|name| self.policy(name)).collect();
        let state =
            ViolationState { policy, successors: &successors, successes: &self.agent.successes };
        reconcile::clear_allowed_violations(state, self.index)
    }
}
