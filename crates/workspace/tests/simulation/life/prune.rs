//! Removes unused rules, and takes that back.

use netenf_api::Mode;
use netenf_loader::StateArgs;
use netenf_proposals::lifecycle::{Resource, has_time_limit};
use netenf_workflow::{self as workflow, PruneRequest};
use netenf_workspace::step;

use super::Life;
use crate::world::{Call, Host, WEB_TO_DB};

/// The seconds after which a rule is unused.
const UNUSED_FOR: i64 = 300;

/// An agent may write the last use of a rule a day late.
const TWO_DAYS: i64 = 2 * 86_400;

impl Life {
    /// Prunes after a time in which only `web` has called `db`. The person then misses the rules, and
    /// lets the trial end or rolls them back.
    pub(super) fn prune(&mut self) {
        self.follow_until(Self::is_confirmed);
        if !self.setup.is_folder {
            self.wait(TWO_DAYS);
        }
        for _ in 0..3 {
            self.call(WEB_TO_DB);
            self.wait(UNUSED_FOR / 2);
        }

        let working = self.working_calls();
        let command = self.command();
        let session = &command.session;
        let revert_after = step::trial(session, None);
        let request = PruneRequest { unused_for: UNUSED_FOR, revert_after, accept: Vec::new() };
        let traffic = session.expected_traffic(&StateArgs::default()).unwrap();
        let (plan, forgotten) =
            workflow::prune(session, &command.objects(), &request, traffic).unwrap();
        if plan.has_errors() {
            return assert!(
                plan.operations.is_empty(),
                "one way into force: a refusal has changes"
            );
        }

        for policy in plan.objects().filter(|policy| policy.mode() == Some(Mode::Protect)) {
            let is_tried = self.setup.is_folder || has_time_limit(policy);
            assert!(is_tried, "one way into force: {} has no trial", policy.key());
        }
        let changed: Vec<_> = plan.objects().map(Resource::key).collect();
        let said = format!("{:?}", plan.notes);
        if !forgotten.is_empty() {
            session.rewrite_state(&forgotten).unwrap();
        }
        self.write(command, plan);

        assert!(!self.is_denied(WEB_TO_DB), "asked before cut: a call of today");
        let cut: Vec<_> = working.iter().copied().filter(|call| self.is_denied(*call)).collect();
        for call in &cut {
            let is_named = said.contains(&format!("{}/TCP", call.port));
            assert!(is_named, "no more than was said: {call:?} is cut");
        }
        self.pruned_calls += cut.len();

        self.wait(revert_after.map_or(0, |seconds| seconds + 100));
        let command = self.command();
        let mut selected = command.objects();
        selected.retain(|stored| {
            // The agent ends a trial, and learns the rules of a proposal again.
            let needs_person = self.setup.is_folder || stored.object.mode() == Some(Mode::Monitor);
            changed.contains(&stored.object.key()) && needs_person
        });
        let plan = workflow::rollback(&command.session, &selected, None).unwrap();
        self.write(command, plan);
        self.wait(self.setup.loading_time);

        for call in working {
            assert!(!self.is_denied(call), "the way back works: {call:?} is still pruned");
            if self.has_both_ends(call) {
                self.call(call);
            }
        }
        self.wait(10);
    }

    fn has_both_ends(&self, call: Call) -> bool {
        [call.client, call.server].into_iter().all(|host| match host {
            Host::Pod(name) => self.world.is_running(name),
            Host::Outside(_) => true,
        })
    }
}
