//! The events of a life, and the guarantees. Each failure begins with the name of its guarantee.

use std::collections::BTreeSet;
use std::mem;
use std::sync::Arc;

use netenf_analysis::preflight::{CheckName, Requirements};
use netenf_api::{Direction, Mode};
use netenf_learn::{Observation, Timestamp};
use netenf_loader::StateArgs;
use netenf_objects::Index;
use netenf_policy::Selector;
use netenf_proposals::lifecycle::{self, DemotionTarget, Resource};
use netenf_proposals::protection::Scope;
use netenf_proposals::text::Place;
use netenf_workflow::{self as workflow, NamespacePlan, Plan, PromoteRequest};
use netenf_workspace::step::{self, Promotion, Targets};
use tempfile::TempDir;

use crate::agent::Agent;
use crate::network::flow;
use crate::person::{Person, stands_for};
use crate::store::Store;
use crate::world::{
    BACKUP_TO_DB, CALLS, Call, DEPLOYMENTS, Host, LATER, NAMESPACE, NEW_ACCOUNT, POOL, Plugin,
    SECOND_REPLICA, START, Setup, WEB_TO_DB, WEB_TO_DIRECTORY, WEB_TO_OUTSIDE, WEB_TO_STRANGER,
    World,
};

mod apply;
mod closed;
mod command;
mod folder;
mod force;
mod prune;
mod release;
mod scope;

pub(crate) use closed::Opening;
use command::{Command, WHOLE, plan_of};
pub(crate) use force::Part;
pub(crate) use release::{Extent, Release};

/// The most commands that a person runs until the namespace is protected.
const MAX_COMMANDS: usize = 12;

#[derive(Debug, Clone, Copy)]
pub(crate) enum Event {
    /// Its flow is late: it reaches the agent with the next `Evaluate` or `Wait`.
    Call(Call),
    /// So many outside clients call `web`.
    Visitors(u16),
    Rollout(&'static str),
    /// The server of [`WEB_TO_DIRECTORY`] gets another address, and `web` tries that for minutes.
    MoveServer,
    /// The agent evaluates flows, and does not write them yet.
    Evaluate,
    /// The agent catches up, Jobs are deleted, and these seconds pass.
    Wait(i64),
    /// The agent loses its memory, and reads the last flows again.
    RestartAgent,
    /// The person runs the next command, and does what it prints.
    Follow,
    /// The person goes on until the namespace is in protect mode.
    Protect,
    Demote,
    /// The person suspends the namespace, and resumes it.
    Suspend,
    /// The person opens one workload.
    Open(&'static str, Opening),
    /// The person prepares a release, and deploys it.
    Deploy(Release, Extent),
    /// Somebody installs a second database without asking.
    Install,
    /// A later workload is removed, as by a rollback.
    Remove(&'static str),
    /// The person chooses a scope, for one direction or for all that are closed.
    Choose(Scope, Option<Direction>),
    /// The person protects one workload inside the boundary by its own policy.
    Narrow(&'static str),
    /// The person protects some workloads, before the namespace as a whole.
    ProtectPart(Part),
    /// The person removes the unused rules, and takes that back.
    Prune,
    /// The person tries to apply the chart with derived policies.
    Apply(netenf_derive::Scope),
}

pub(crate) struct Life {
    setup: Setup,
    world: World,
    index: Arc<Index>,
    /// The API server. For a folder it has a copy of the objects.
    store: Store,
    folder: Option<TempDir>,
    agent: Agent,
    person: Person,
    /// The flows since the agent last caught up, and those of the minute before.
    recent: Vec<Observation>,
    /// The calls whose flows the agent has had time to write, and those that no flow shows.
    seen: BTreeSet<Call>,
    /// The calls that have a flow which passed.
    passed: BTreeSet<Call>,
    /// The dropped calls since the agent last caught up.
    dropped: BTreeSet<Call>,
    /// The calls that were made before their policies existed, which learning allows.
    learned: BTreeSet<Call>,
    /// The calls inside the namespace that only the end in this direction has asked about.
    asked_at_one_end: BTreeSet<(Call, Direction)>,
    /// Where [`WEB_TO_DIRECTORY`] goes now.
    directory: Call,
    /// The scopes that the person has chosen for egress and ingress.
    chosen: Option<[Scope; 2]>,
    /// Whether the namespace has ever been protected.
    has_protected: bool,
    /// Whether only some of its workloads have been protected so far.
    is_partial: bool,
    /// How many calls `prune` has cut for a while.
    pub(crate) pruned_calls: usize,
    /// How many connections have stopped `apply`.
    pub(crate) rows_of_apply: usize,
}

impl Life {
    pub(crate) fn run(setup: Setup, events: &[Event]) -> Self {
        let mut life = Self::new(setup);
        for event in [Event::Call(WEB_TO_DB), Event::Wait(10)].iter().chain(events) {
            life.apply(*event);
        }
        life.follow_until(Self::is_confirmed);
        life.wait(scope::OVERLAP);
        let calls = CALLS.iter().chain(&life.person.known);
        for call in calls.filter(|call| setup.plugin.covers(**call) && life.is_in_scope(**call)) {
            let is_meant = (call.is_needed && life.person.known.contains(call))
                || life.person.tolerated.contains(call);
            // A hook has only the labels of its release, so its rule is for all of these pods.
            let of_hook = |name| Call::needed(Host::Pod(name), call.server, call.port);
            let is_learned = [*call, of_hook("seed-1"), of_hook("seed-2")]
                .iter()
                .any(|own| life.learned.contains(own));
            assert!(
                is_meant || is_learned || life.is_denied(*call),
                "no more than was said: {call:?} is open"
            );
        }
        life
    }

    fn new(setup: Setup) -> Self {
        let world = World::new(setup);
        let mut seen = BTreeSet::new();
        if setup.has_idle_pool {
            seen.insert(POOL);
        }
        if setup.declares_name {
            seen.insert(WEB_TO_OUTSIDE);
        }
        Self {
            setup,
            index: Arc::new(world.index()),
            world,
            store: Store { now: START, ..Store::default() },
            folder: setup.is_folder.then(folder::new),
            agent: Agent::new(setup.plugin.backend()),
            person: Person { known: seen.clone(), ..Person::default() },
            recent: Vec::new(),
            seen,
            passed: BTreeSet::new(),
            dropped: BTreeSet::new(),
            learned: BTreeSet::new(),
            asked_at_one_end: BTreeSet::new(),
            directory: WEB_TO_DIRECTORY,
            chosen: None,
            has_protected: false,
            is_partial: false,
            pruned_calls: 0,
            rows_of_apply: 0,
        }
    }

    fn apply(&mut self, event: Event) {
        self.store.now += 1;
        match event {
            Event::Call(WEB_TO_DIRECTORY) => self.call(self.directory),
            Event::Call(call) => self.call(call),
            Event::Visitors(count) => {
                for number in 0..count {
                    let [high, low] = number.to_be_bytes();
                    let call = Call::needed(Host::at([198, 51, high, low]), Host::Pod("web"), 8080);
                    self.call(Call { is_needed: self.setup.wants_visitors, ..call });
                }
            }
            Event::Rollout(name) => self.start_pod(name),
            Event::MoveServer => self.move_server(),
            Event::Evaluate | Event::RestartAgent if self.setup.is_folder => {}
            Event::Evaluate => self.agent.evaluate(&self.store, &self.index),
            Event::Wait(seconds) => self.wait(seconds),
            Event::RestartAgent => {
                self.agent = Agent::new(self.setup.plugin.backend());
                self.agent.arriving.clone_from(&self.recent);
            }
            Event::Follow => self.follow(),
            Event::Protect => self.follow_until(Self::is_protected),
            Event::Choose(scope, direction) => self.choose(scope, direction),
            Event::Narrow(name) => self.narrow(name),
            Event::ProtectPart(part) => self.protect_part(part),
            Event::Prune => self.prune(),
            Event::Apply(scope) => self.try_apply(scope),
            Event::Open(name, opening) => self.open(name, opening),
            Event::Deploy(release, extent) => self.deploy(release, extent),
            Event::Install => self.start_pod("db2"),
            Event::Remove(name) => self.remove(name),
            Event::Demote | Event::Suspend if !self.is_protected() => {}
            Event::Demote => self.go_back(|command| {
                plan_of(step::demote(&command.session, &[WHOLE], DemotionTarget::Monitor))
            }),
            Event::Suspend => {
                self.go_back(|command| plan_of(step::suspend(&command.session, &[WHOLE], None)));
                self.resume(&NAMESPACE.into());
            }
        }
    }

    fn call(&mut self, call: Call) {
        if !self.setup.plugin.covers(call) {
            return;
        }
        if let Host::Pod(job) = call.client
            && !self.world.is_running(job)
        {
            self.start_pod(job);
        }
        let now = self.store.now;
        let denial = self.store.network.denial(call, now - self.setup.loading_time);
        if denial.is_some() {
            self.dropped.insert(call);
        } else {
            self.passed.insert(call);
        }
        if matches!((call.client, call.server), (Host::Pod(_), Host::Pod(_))) && denial.is_none() {
            self.learn(call);
        }
        self.person.known.insert(call);
        let flow = flow(self.setup.plugin, call, denial, now);
        self.recent.push(flow.clone());
        self.agent.arriving.push(flow);
    }

    fn start_pod(&mut self, name: &'static str) {
        self.world.start_pod(name, self.store.now);
        self.index = Arc::new(self.world.index());
        if self.setup.has_idle_pool && [POOL.client, POOL.server].contains(&Host::Pod(name)) {
            self.call(POOL);
            // The advice for a restart says to look for violations after it.
            self.wait(1);
        }
    }

    fn move_server(&mut self) {
        if !self.is_protected() || !self.person.has_answered(self.directory) {
            return;
        }
        self.wait(200);
        // Only a drop shows that a hidden address has changed.
        if self.is_protected() {
            self.directory.server =
                Host::Outside((self.directory.server.address().to_bits() + 1).into());
            self.call(self.directory);
            self.wait(10);
        }
    }

    fn wait(&mut self, seconds: i64) {
        if self.setup.is_folder {
            // A folder's time passes only with its recordings.
            self.call(WEB_TO_DB);
            self.learn_recording();
        } else {
            self.agent.evaluate(&self.store, &self.index);
            self.agent.write(&mut self.store, &self.index);
        }
        self.reconcile();
        self.seen.extend(&self.person.known);
        self.check_drops();
        self.store.now += seconds;
        self.recent.retain(|flow| flow.time > Some(Timestamp::from_seconds(self.store.now - 60)));
        if self.recent.is_empty() {
            self.world.end_jobs();
            self.index = Arc::new(self.world.index());
        }
        self.reconcile();
    }

    fn check_drops(&mut self) {
        let mut dropped = mem::take(&mut self.dropped);
        // Calico reports this stranger as it reports the allowed server. It may be taken for that
        // server's late drop, and is asked about again if it may be that server's outage.
        let is_ambiguous =
            self.setup.plugin == Plugin::Calico && self.person.has_answered(WEB_TO_DIRECTORY);
        if is_ambiguous && dropped.remove(&WEB_TO_STRANGER) {
            self.person.answered.retain(|(call, _)| *call != WEB_TO_STRANGER);
        }
        dropped.retain(|call| self.is_denied(*call) && !self.has_blocked(*call));
        if dropped.is_empty() {
            return;
        }
        let session = self.command().session;
        let traffic = session.expected_traffic(&StateArgs::default()).unwrap();
        let rows = workflow::undecided_in_namespace(&session, NAMESPACE, &traffic);
        dropped.retain(|call| !rows.iter().any(|row| stands_for(row, *call)));
        assert!(dropped.is_empty(), "every drop is a row: {dropped:?} has none");
    }

    /// Whether the person has kept a row blocked that names the call.
    fn has_blocked(&self, call: Call) -> bool {
        self.person.blocked.iter().any(|row| stands_for(row, call))
            && !(call == self.directory && self.person.has_answered(WEB_TO_DIRECTORY))
    }

    fn reconcile(&mut self) {
        let now = self.store.now;
        let is_due = |end: jiff::Timestamp| end.as_second() <= now;
        let has_ended = self.policies().filter_map(lifecycle::end_of_trial).any(is_due);
        let was_protected = self.is_protected();
        self.has_protected |= was_protected;
        self.store.verdicts = vec![self.store.network.verdicts()];
        if !self.setup.is_folder {
            self.agent.reconcile(&mut self.store, &self.index);
        }
        self.check_transitions();
        self.check_isolation();
        self.check_scopes();
        assert!(
            !self.policies().filter_map(lifecycle::end_of_trial).any(is_due),
            "the way back works: a trial goes on"
        );
        // Only an agent fills a status again from its table.
        let is_cut = |policy: &&Resource| policy.cut_violations() > 0 && !self.setup.is_folder;
        for policy in self.policies().filter(is_cut) {
            assert_eq!(
                policy.violations().len(),
                100,
                "a status is a projection: {}",
                policy.key()
            );
        }
        if !has_ended {
            assert_eq!(self.is_protected(), was_protected, "a trial ends only by a real outage");
        }
    }

    fn go_back(&mut self, step: impl FnOnce(&Command) -> Plan) {
        if self.chosen.is_some() {
            self.learn_last_recording();
        }

        // Otherwise the boundary may go first, and end its overlap with the narrower policies early.
        let direction = [Direction::Egress, Direction::Ingress].into_iter();
        if direction
            .filter(|side| self.scope(*side) == Scope::Workload)
            .any(|side| self.has_boundary_in_force(side))
        {
            self.wait(scope::OVERLAP);
        }

        let before = self.store.objects.clone();
        let command = self.command();
        let plan = step(&command);
        self.write(command, plan);

        let denied = CALLS.iter().find(|call| self.is_denied(**call));
        assert_eq!(denied, None, "the way back works");
        for (key, object) in before {
            let after = &self.store.objects[&key];
            assert!(after.body() == object.body(), "the way back works: rules have changed");
        }

        // A folder takes a drop under a policy in monitor mode for the drop of another policy.
        if self.setup.is_folder {
            self.store.now += self.setup.loading_time;
        }
    }

    fn follow_until(&mut self, is_done: impl Fn(&Self) -> bool) {
        for _ in 0..MAX_COMMANDS {
            self.wait(10);
            if is_done(self) {
                return;
            }
            self.follow();
        }
        panic!("advice ends: not after {MAX_COMMANDS} commands");
    }

    fn follow(&mut self) {
        // A namespace without policies would get a boundary, which `Choose` stands for.
        if self.chosen.is_none() && self.policies().next().is_none() {
            self.monitor_part(Part::All);
        }

        // Another namespace that is not ready must change nothing for this one.
        let targets = match self.store.now % 3 {
            0 => Targets::named([NAMESPACE, "typo"]),
            1 => Targets::Selected(Selector::default()),
            _ => NAMESPACE.into(),
        };
        let command = self.command();
        if self.is_protected() && !self.setup.is_folder {
            let requirements = Requirements::default();
            let outcomes = step::confirm(&command.session, &targets, &requirements, Some(0));
            let confirmation = outcomes.unwrap().remove(NAMESPACE).unwrap().unwrap();
            return self.follow_advice(command, confirmation.outcome);
        }

        let objects = StateArgs::default();
        let promotion = Promotion::new(targets, &objects, PromoteRequest::default());
        match step::protect(&command.session, &promotion).unwrap().remove(NAMESPACE).unwrap() {
            Ok(outcome) => {
                self.is_partial &= outcome.is_refused();
                self.put_into_force(command, outcome);
            }
            Err(error) => {
                let text = error.describe(&Place::default());
                assert!(text.contains("promote namespace/shop first"), "advice ends: {text}");
                let mut outcomes = step::monitor(&command.session, &promotion).unwrap();
                self.write(command, outcomes.remove(NAMESPACE).unwrap().unwrap().plan);
            }
        }
    }

    fn follow_advice(&mut self, command: Command, outcome: NamespacePlan) {
        let NamespacePlan { plan, undecided, missing_time, .. } = outcome;
        if undecided.is_empty() && !plan.has_errors() {
            return self.write(command, plan);
        }

        assert!(plan.operations.is_empty(), "one way into force: a refusal has changes");
        drop(command);
        for connection in &undecided {
            self.answer(connection, &StateArgs::default());
        }
        if !undecided.is_empty() {
            return;
        }

        let mut restarted = BTreeSet::<&&str>::new();
        let mut runs_job = false;
        for (key, check) in plan.failed_checks() {
            if check.name == CheckName::Unseen && check.details.concat().contains("/backup") {
                runs_job = true;
                continue;
            }
            let has_advice =
                [CheckName::Window, CheckName::Quiet, CheckName::Restart].contains(&check.name);
            assert!(has_advice, "advice ends: {key} needs an override: {check:?}");
            let hint = check.hint.as_ref().unwrap().to_string();
            let names = DEPLOYMENTS.iter().chain(&LATER).chain(&["queue"]);
            restarted.extend(names.filter(|name| hint.contains(&format!("/{name}"))));
        }
        for (name, pod) in [("worker", &NEW_ACCOUNT), ("queue", &SECOND_REPLICA)] {
            if restarted.contains(&&name) && self.world.is_running(pod) {
                restarted.insert(pod);
            }
        }
        for name in restarted {
            self.apply(Event::Rollout(name));
        }
        if runs_job {
            self.call(BACKUP_TO_DB);
            self.wait(1);
        }
        self.wait(missing_time.max(3_600));
    }

    fn policies(&self) -> impl Iterator<Item = &Resource> {
        self.store.objects.values().filter(|object| object.as_policy().is_some())
    }

    fn is_protected(&self) -> bool {
        let scopes = self.scopes();
        let planned = self.policies().filter(|policy| scopes.includes(policy));
        !self.is_partial && planned.filter_map(Resource::mode).min() == Some(Mode::Protect)
    }

    fn is_confirmed(&self) -> bool {
        self.is_protected() && !self.policies().any(lifecycle::has_time_limit)
    }

    /// The calls that netenf knows of, and that the network allows.
    fn working_calls(&self) -> Vec<Call> {
        self.seen.iter().copied().filter(|call| !self.is_denied(*call)).collect()
    }

    /// Whether the network denies the call, once it has loaded all policies.
    fn is_denied(&self, call: Call) -> bool {
        self.store.network.denial(call, self.store.now).is_some()
    }
}
