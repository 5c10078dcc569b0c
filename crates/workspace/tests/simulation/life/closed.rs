//! Which pods are open, and the events that open single ones.

use std::sync::Arc;

use netenf_api::{Direction, Mode};
use netenf_proposals::boundary;
use netenf_proposals::default_deny::is_default_deny;
use netenf_proposals::lifecycle::{DemotionTarget, Resource, Stored};
use netenf_proposals::protection::Scope;
use netenf_proposals::render::learned_direction;
use netenf_workflow::{Plan, StoreView as _};
use netenf_workspace::step::{self, Targets};

use super::Life;
use super::command::plan_of;
use crate::world::{DEPLOYMENTS, LATER, NAMESPACE, Plugin, labels};

#[derive(Debug, Clone, Copy)]
pub(crate) enum Opening {
    Demote,
    /// It is resumed at once.
    Suspend,
    /// A sync changes only the modes.
    Git,
}

impl Life {
    pub(super) fn open(&mut self, name: &str, opening: Opening) {
        self.follow_until(Self::is_protected);
        let command = self.command();
        let mut selected = command.objects();
        selected.retain(|stored| {
            is_for(&stored.object, name) && stored.object.mode() == Some(Mode::Protect)
        });
        if selected.is_empty() {
            return;
        }
        let targets = Targets::objects(selected.iter().map(|stored| stored.object.key()));
        let target = targets.in_namespace(NAMESPACE);
        match opening {
            // In a folder, the files are the policies.
            Opening::Git if self.setup.is_folder => {}
            Opening::Demote => {
                let plan =
                    plan_of(step::demote(&command.session, &[target], DemotionTarget::Monitor));
                self.write(command, plan);
            }
            Opening::Suspend => {
                let plan = plan_of(step::suspend(&command.session, &[target], None));
                assert!(!plan.has_errors(), "the way back works: {:?}", plan.follow_ups);
                self.write(command, plan);
                self.resume(&targets);
            }
            Opening::Git => {
                for mut policy in
                    selected.iter().filter_map(|stored| stored.object.as_policy()).cloned()
                {
                    policy.spec.mode = Mode::Monitor;
                    self.store.replace(policy.into());
                }
                self.reconcile();
            }
        }
    }

    /// The second database takes its policies with it, and must not leave its labels open.
    pub(super) fn remove(&mut self, name: &str) {
        self.wait(100);
        self.world.remove(name);
        self.index = Arc::new(self.world.index());
        let own = self.policies().filter(|policy| name == "db2" && is_for(policy, name));
        let keys: Vec<_> = own.map(Resource::key).collect();
        if self.setup.is_folder {
            let command = self.command();
            let stored = keys.iter().map(|key| command.session.find(key).unwrap());
            let plan = Plan { operations: stored.map(Stored::delete).collect(), ..Plan::default() };
            return self.write(command, plan);
        }
        for key in keys {
            self.store.delete_policy(&key);
        }
        self.reconcile();
    }

    /// A pod has the mode of its own policy, or else that of the default-deny. A boundary in
    /// force isolates all pods.
    pub(super) fn check_isolation(&self) {
        for direction in [Direction::Egress, Direction::Ingress] {
            let policies =
                || self.policies().filter(|policy| policy.direction() == Some(direction));
            let closing = policies().find(|policy| is_default_deny(policy));
            let needs_default_deny = self.scope(direction) == Scope::Workload
                && (self.setup.plugin != Plugin::Istio || self.chosen.is_some());
            let has_boundary = self.has_boundary_in_force(direction);
            assert!(
                closing.is_some() || !self.is_protected() || !needs_default_deny,
                "closed means every pod: no default-deny"
            );
            for name in DEPLOYMENTS.into_iter().chain(LATER).chain(["migrate", "backup"]) {
                let deciding = policies().find(|policy| is_for(policy, name)).or(closing);
                let is_isolated = self.store.network.isolates(name, learned_direction(direction));
                if has_boundary || deciding.and_then(Resource::mode_in_force) == Some(Mode::Protect)
                {
                    assert!(is_isolated, "closed means every pod: {name} is open");
                } else {
                    assert!(!is_isolated, "the way back works: {name} is closed");
                }
            }
        }
    }

    /// What is the same before and after the agent's writes is so between them too.
    pub(super) fn check_transitions(&self) {
        let [first, between @ .., last] = &self.store.verdicts[..] else { return };
        for (position, verdict) in
            first.iter().enumerate().filter(|(position, verdict)| last[*position] == **verdict)
        {
            let is_steady = between.iter().all(|verdicts| verdicts[position] == *verdict);
            assert!(
                is_steady,
                "an interruption changes nothing: verdict {position} was not {verdict} for a moment"
            );
        }
    }
}

/// Whether it is the workload's own proposal or policy.
pub(super) fn is_for(object: &Resource, name: &str) -> bool {
    !boundary::is_member(object)
        && object.target_ref().is_some_and(|target| {
            target.name == name
                || (name.starts_with("seed") && labels(&target.name) == labels(name))
        })
}
