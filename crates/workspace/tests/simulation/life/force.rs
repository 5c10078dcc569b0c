//! The ways into force for single workloads and after a suspension, and the laws of all ways.

use netenf_analysis::preflight::Requirements;
use netenf_api::Mode;
use netenf_loader::StateArgs;
use netenf_proposals::lifecycle::{Resource, has_time_limit};
use netenf_workflow::{self as workflow, NamespacePlan, PromoteRequest, StoreView as _};
use netenf_workspace::step::{self, Promotion, Targets};

use super::closed::is_for;
use super::command::plan_of;
use super::{Command, Life, MAX_COMMANDS};
use crate::person::stands_for;
use crate::world::NAMESPACE;

/// Some workloads of the namespace.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Part {
    Workload(&'static str),
    /// Those that have a proposal or a policy, as with `--all`.
    All,
}

impl Life {
    /// Monitors, protects and confirms a part of a namespace that has no scope yet.
    pub(super) fn protect_part(&mut self, part: Part) {
        if self.chosen.is_some() || self.has_protected {
            return;
        }
        self.wait(10);
        let Some(targets) = self.monitor_part(part) else { return };
        self.is_partial = true;

        self.repeat(|life| {
            let command = life.command();
            let objects = StateArgs::default();
            let promotion = Promotion::new(targets.clone(), &objects, PromoteRequest::default());
            let outcome = step::only(step::protect(&command.session, &promotion).unwrap()).unwrap();
            life.put_into_force(command, outcome)
        });
        if self.setup.is_folder {
            return;
        }

        self.repeat(|life| {
            let command = life.command();
            let outcomes =
                step::confirm(&command.session, &targets, &Requirements::default(), Some(0));
            let outcome = step::only(outcomes.unwrap()).unwrap().outcome;
            let is_ready = !outcome.is_refused();
            life.follow_advice(command, outcome);
            is_ready
        });
    }

    /// Promotes the proposals of `part` to monitor mode; `None` if it has no proposal or policy.
    pub(super) fn monitor_part(&mut self, part: Part) -> Option<Targets> {
        let command = self.command();
        let selected = command.session.objects_in(NAMESPACE).filter(|object| match part {
            Part::Workload(name) => is_for(object, name),
            Part::All => object.target_ref().is_some(),
        });
        let keys: Vec<_> = selected.map(Resource::key).collect();
        keys.first()?;

        let objects = StateArgs::default();
        let promotion = Promotion::new(Targets::objects(keys), &objects, PromoteRequest::default());
        let plan = plan_of(step::monitor(&command.session, &promotion).unwrap());
        self.write(command, plan);
        Some(promotion.targets)
    }

    /// Answers the questions of `--resume`, until the policies block again.
    pub(super) fn resume(&mut self, targets: &Targets) {
        self.repeat(|life| {
            let command = life.command();
            let objects = StateArgs::default();
            let promotion = Promotion::new(targets.clone(), &objects, PromoteRequest::default());
            let outcome = step::only(step::resume(&command.session, &promotion).unwrap()).unwrap();
            life.put_into_force(command, outcome)
        });
    }

    /// Writes the `outcome` of a step that begins to block, or follows its advice. Returns whether it
    /// was written.
    pub(super) fn put_into_force(&mut self, command: Command, outcome: NamespacePlan) -> bool {
        let is_ready = !outcome.is_refused();
        for policy in outcome.plan.objects().filter(|policy| policy.mode() == Some(Mode::Protect)) {
            let before = command.session.find(&policy.key());
            let is_new = before.is_none_or(|stored| stored.object.mode() != Some(Mode::Protect));
            assert!(
                !is_new || self.setup.is_folder || has_time_limit(policy),
                "one way into force: {} has no trial",
                policy.key()
            );
        }

        let working = self.working_calls();
        self.follow_advice(command, outcome);
        if !is_ready {
            return false;
        }

        for call in working.into_iter().filter(|call| self.is_denied(*call)) {
            let was_asked = self.person.asked.iter().any(|row| stands_for(row, call));
            assert!(was_asked, "asked before cut: {call:?}");
            let is_allowed = call.is_needed && self.person.has_answered(call);
            assert!(!is_allowed, "allowed, and cut: {call:?}");
        }
        self.check_export();
        true
    }

    /// An export has no failed check that the command before it has not asked about.
    fn check_export(&self) {
        if !self.setup.is_folder || self.is_partial || !self.is_protected() {
            return;
        }
        let session = self.command().session;
        let traffic = session.expected_traffic(&StateArgs::default()).unwrap();
        let policies = session.objects_in(NAMESPACE);
        let blocking: Vec<_> =
            policies.filter(|policy| policy.mode_in_force() == Some(Mode::Protect)).collect();

        let request = PromoteRequest::default();
        let outcomes = workflow::check_before_force(&session, &[], &blocking, &request, &traffic);
        let failed: Vec<_> =
            outcomes.values().flat_map(|outcome| outcome.plan.failed_checks()).collect();
        let is_asked =
            failed.iter().all(|(key, check)| outcomes[NAMESPACE].is_about_undecided(key, check));
        assert!(is_asked, "one way into force: an export fails: {failed:?}");
    }

    /// Runs a command again and again, until it succeeds.
    fn repeat(&mut self, command: impl Fn(&mut Self) -> bool) {
        let has_ended = (0..MAX_COMMANDS).any(|_| command(self));
        assert!(has_ended, "advice ends: not after {MAX_COMMANDS} commands");
    }
}
