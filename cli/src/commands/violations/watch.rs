//! `violations --watch`: prints violations when they are new, and when they happen again.

use netenf_analysis::violation_list::{ListedViolation, stored_violations};
use netenf_api::{GROUP, Violation};
use netenf_store::Stored;

use super::agent_drops::AgentDrops;
use super::{Args, Format, json};
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped, print, report};
use crate::wiring::watch::Update;

// === impl Args ===

impl Args {
    pub(super) fn follow(
        &self,
        global: &GlobalArgs,
        scope: &GlobalArgs,
        is_selected: impl Fn(&ListedViolation<'_>) -> bool,
        is_drop_selected: impl Fn(&Violation) -> bool,
    ) -> Result<Exit, CommandError> {
        if self.recording.is_given() {
            return Err(CommandError::usage("--watch cannot follow a recording")
                .with_hint("run the command without --input-file, or without --watch"));
        }
        report_start(global);
        let all_namespaces = global.all_namespaces || may_watch_all(global)?;
        let watched = GlobalArgs { all_namespaces, ..global.clone() };
        let check = |objects: &[Stored]| self.selection.check_names(objects, scope);
        let mut widths = Vec::new();
        let mut of_agent = AgentDrops::default();
        if !self.watch.has_list() {
            of_agent.changed(global);
        }
        let mut has_hint = false;
        self.watch.follow(&watched, check, |update| {
            let mut entries = changed(update);
            entries
                .retain(|it| is_selected(it) && (self.acknowledged || it.acknowledged.is_none()));
            let mut drops = of_agent.changed(global);
            drops.retain(&is_drop_selected);
            self.print_changes(global, (&entries, &drops), &mut widths)?;
            if !drops.is_empty() && !std::mem::replace(&mut has_hint, true) {
                self.report_drop_hint(&drops);
            }
            Ok(())
        })?;
        Ok(Exit::Done)
    }

    /// Prints violations and drops after earlier ones, whose columns have `widths`.
    pub(super) fn print_changes(
        &self,
        global: &GlobalArgs,
        (entries, drops): (&[ListedViolation<'_>], &[Violation]),
        widths: &mut Vec<usize>,
    ) -> Result<(), CommandError> {
        let list = json::list(entries, drops);
        let items = list.items.iter();
        print(&match self.output {
            Format::Table | Format::Wide => {
                Ok(self.table(global, entries, drops).next_rows(!self.no_headers, widths))
            }
            Format::Json => items.map(output::json_line).collect(),
            Format::Yaml => {
                items.map(|item| Ok(output::yaml_value(item)? + output::YAML_SEPARATOR)).collect()
            }
            Format::Name => self.text(global, entries, drops),
        }?)
    }
}

pub(super) fn report_start(global: &GlobalArgs) {
    report(&escaped(&match global.selected_namespace() {
        Some(namespace) => {
            format!("watching violations in namespace {namespace}; -A watches all, Ctrl-C ends")
        }
        None => "watching violations in all namespaces; Ctrl-C ends".to_owned(),
    }));
}

/// Policies of other namespaces have violations by workloads of the selected one.
fn may_watch_all(global: &GlobalArgs) -> Result<bool, CommandError> {
    let Some(cluster) = &global.cluster else { return Ok(true) };
    Ok(cluster.can("watch", &format!("workloadnetworkpolicies.{GROUP}"), None)?)
}

/// The violations that differ from those of the earlier policies, the latest last.
fn changed(update: &Update) -> Vec<ListedViolation<'_>> {
    let is_known = |entry: &ListedViolation<'_>| {
        update.before.get(&entry.policy.object.key()).is_some_and(|before| {
            match entry.acknowledged {
                Some(acknowledged) => before.object.acknowledged().contains(acknowledged),
                None => before.object.violations().contains(&entry.violation),
            }
        })
    };
    let policies: Vec<&Stored> = update.after.values().collect();
    stored_violations(&policies).into_iter().rev().filter(|entry| !is_known(entry)).collect()
}
