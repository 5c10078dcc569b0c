//! Writes the promoted policies, to the store or as manifests.

use std::collections::BTreeMap;
use std::path::Path;

use netenf_api::Mode;
use netenf_store::{NewRevision, Resource, ResourceKey, Verb};

use super::{Args, Plan};
use crate::args::GlobalArgs;
use crate::error::CommandError;
use crate::output::{self, escaped, print, report};
use crate::wiring::manifest;
use crate::wiring::session::Session;

// === impl Args ===

impl Args {
    pub(super) fn write_manifests(
        &self,
        folder: &Path,
        plans: &[Plan<'_>],
    ) -> Result<(), CommandError> {
        manifest::write_manifests(folder, plans.iter().filter_map(|plan| plan.policy.as_policy()))?;
        if !self.accept_uncovered.is_empty() {
            report(
                "note: manifests do not record accepted items, so these stay listed as uncovered",
            );
        }
        let (manifests, folder) = (output::pluralize(plans.len(), "manifest"), folder.display());
        report(&escaped(&format!(
            "wrote {manifests} in {} mode to {folder}; nothing changes until they are applied",
            self.mode()
        )));
        Ok(())
    }

    pub(super) fn write(
        &self,
        global: &GlobalArgs,
        session: &Session,
        plans: Vec<Plan<'_>>,
    ) -> Result<(), CommandError> {
        self.confirm(session, &plans)?;
        let mut changes = Vec::new();
        let mut records = Vec::new();
        let mut lines = String::new();
        let mut undo: BTreeMap<&str, Vec<ResourceKey>> = BTreeMap::new();
        let dry = self.dry_run.suffix();
        for plan in plans {
            undo.entry(self.demotion(&plan.stored.object)).or_default().push(plan.policy.key());
            records.push(record(self.mode(), &plan.policy));
            lines.push_str(&format!(
                "{} promoted ({}){dry}\n",
                output::object_name(&plan.policy.key(), global.is_all_namespaces()),
                self.mode()
            ));
            changes.push(plan.stored.replace(plan.policy));
        }
        session.write(changes, records)?;
        if self.output.is_none() {
            print(&lines)?;
        }
        if self.dry_run.mode.is_none() {
            let commands = undo.iter().flat_map(|(verb, keys)| output::commands_for(verb, keys));
            commands.for_each(|command| report(&format!("undo with {command}")));
        }
        Ok(())
    }

    /// Asks before it promotes objects that the user did not select, and before a cluster enforces
    /// rules that it never monitored. A script only gets a warning for the latter.
    fn confirm(&self, session: &Session, plans: &[Plan<'_>]) -> Result<(), CommandError> {
        let mut must_ask = !self.all && !self.selection.is_given();
        let proposals = plans.iter().filter(|plan| plan.object.as_proposal().is_some()).count();
        if proposals > 0 && self.protect && !self.skip_monitor && session.is_cluster() {
            let proposals = output::pluralize(proposals, "proposal");
            report(&format!("warning: monitor mode is skipped for {proposals}"));
            must_ask |= output::can_ask();
        }
        if !must_ask || self.yes || self.dry_run.mode.is_some() || plans.is_empty() {
            return Ok(());
        }
        for plan in plans {
            report(&escaped(&plan.object.key().to_string()));
        }
        let objects = output::pluralize(plans.len(), "object");
        output::confirm(&format!("promote {objects} to {} mode", self.mode()))
    }

    /// The command that leads back to `object`. One step back from protect mode is monitor mode.
    fn demotion(&self, object: &Resource) -> &'static str {
        match (object, self.mode()) {
            (Resource::Proposal(_), Mode::Protect) => "demote --to proposal",
            (Resource::Proposal(_), Mode::Monitor) | (Resource::Policy(_), _) => "demote",
        }
    }
}

fn record(mode: Mode, policy: &Resource) -> NewRevision {
    Session::history_record(Verb::Promote, policy, format!("to {mode}"))
}
