//! `diff --draft` and `--delete`: what a change of policies would deny and newly allow.

use std::collections::BTreeSet;

use netenf_overview::draft::{Before, Effect};
use netenf_policy::PolicyObject;
use netenf_policy::WrittenAs;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::protection::Protection;
use netenf_proposals::text::Subcommand;

use super::{Args, Format};
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::report_diagnostics;
use crate::output::{escaped_line, print, report, report_advice};
use crate::wiring::policies::overview::{Declaring, Inventory};
use crate::wiring::policies::{PolicyInput, report_note};

mod effect;

use effect::Report;

const NO_TRAFFIC: &str = "no traffic is recorded, so it is unknown what this would break besides the declared connections";
const NO_OBJECTS: &str = "only workloads that proposals and policies name are compared; give the workloads with --cluster-state";
const NOT_AS_WRITTEN: &str =
    "the draft is not evaluated as it is written, so the result may be wrong";

/// For which effect of a draft the exit code is 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum FailOn {
    Changes,
    Breaks,
}

impl Args {
    /// Prints what the draft would deny of the recorded and the declared connections, and what it
    /// would newly allow.
    pub(super) fn compare_draft(&self, global: &GlobalArgs) -> Result<Exit, CommandError> {
        self.check_draft_flags()?;
        let input = PolicyInput { state: self.evaluation.state.clone(), ..PolicyInput::default() };
        let mut inventory =
            Inventory::read(&input, &self.evaluation.flows, global, Declaring::ForDraft)?;
        let old = inventory.policies();
        let (before, ignored_before) = (inventory.evaluate(&old, Before::new), old.ignored().len());
        let problems_before: BTreeSet<_> = old.diagnostics().iter().cloned().collect();
        drop(old);
        let has_namespace = inventory.check_namespace();
        let drafted = inventory.apply(&self.draft)?;
        let (after, mut seen) = (inventory.policies(), BTreeSet::new());
        report_diagnostics(after.diagnostics().iter().filter(|problem| seen.insert(*problem)));
        let effect = inventory.evaluate(&after, |input| before.compare(input, &drafted));
        let is_same = effect.is_empty() && effect.doubts.is_empty() && effect.widenings.is_empty();
        let fails =
            if self.fail_on == Some(FailOn::Breaks) { effect.may_break() } else { !is_same };
        if effect.is_empty() && !effect.idle.is_empty() {
            has_namespace?;
        }
        let mut warnings: Vec<_> = inventory.warnings().chain(&effect.guesses).cloned().collect();
        warnings.extend(
            effect.idle.iter().map(selects_nothing).chain(&effect.doubts | &effect.widenings),
        );
        if !effect.changes_policies && is_same {
            report_note("this changes no policy in force");
        } else if inventory.traffic.edges.is_empty() && (effect.has_workloads || !is_same) {
            warnings.push(NO_TRAFFIC.to_owned());
        }
        if after.index.is_empty() {
            warnings.push(NO_OBJECTS.to_owned());
        }
        for text in &warnings {
            report(&escaped_line(&format!("warning: {text}")));
        }
        let has_new_problem = drafted.has_fault
            || after.ignored().len() > ignored_before
            || after.diagnostics().iter().any(|problem| !problems_before.contains(problem));
        warnings.extend(has_new_problem.then(|| NOT_AS_WRITTEN.to_owned()));
        let output = Report { effect, warnings };
        print(&match self.output {
            Format::Json => output.json(&after.ignored())?,
            Format::Markdown => output.markdown(),
            Format::Text | Format::Dot | Format::Yaml => output.text(),
        })?;
        if drafted.changed.is_empty() && output.effect.may_break() && !self.draft.draft.is_empty() {
            inventory.evaluate(&after, |input| {
                self.advise_release(
                    &output.effect,
                    input.context.resources,
                    global.namespace.as_deref(),
                );
            });
        }
        if (output.effect.is_empty() || !fails) && has_new_problem {
            let error = CommandError::failed(NOT_AS_WRITTEN);
            return Err(error.with_hint("see the warning about it above"));
        }
        let effect = &output.effect;
        let is_misplaced = !self.draft.draft.is_empty()
            && !effect.has_workloads
            && !effect.idle.is_empty()
            && effect.idle.iter().all(|policy| inventory.is_misplaced(policy));
        if is_same && is_misplaced {
            return Err(CommandError::nothing_checked(
                "no workload is known in the namespace of the draft",
            )
            .with_hint("add -n, or give the workloads with --cluster-state"));
        }
        if !fails {
            let changed = drafted.objects.iter().map(|object| object.namespace.as_deref());
            let of_workloads = drafted.workloads.iter().map(|workload| Some(&*workload.namespace));
            let namespaces: BTreeSet<_> = changed.chain(of_workloads).collect();
            after.require_evaluated(|name| {
                namespaces.contains(&None) || namespaces.contains(&Some(name))
            })?;
        }
        Ok(inventory.fail_if_unread(if fails { Exit::Negative } else { Exit::Done }))
    }

    /// Prints the command that prepares a protected namespace for the workloads of the draft.
    fn advise_release(&self, effect: &Effect, ours: &[Resource], selected: Option<&str>) {
        let edges = effect
            .declared
            .iter()
            .map(|(call, _)| &call.edge)
            .chain(effect.denied.iter().map(|(edge, _)| edge));
        let namespaces = edges
            .flat_map(|edge| [&edge.source, &edge.destination])
            .filter_map(|end| end.peer.namespace.as_deref());
        let mut protected = namespaces.filter(|name| Protection::of(name, ours).closes_new_pods());
        let Some(name) = protected.find(|name| selected.is_none_or(|selected| selected == *name))
        else {
            return;
        };
        let mut command = Subcommand::Promote.with([&format!("namespace/{name}"), "--protect"]);
        for (flag, paths) in
            [("-f", &self.draft.draft), ("--cluster-state", &self.evaluation.state.cluster_state)]
        {
            command =
                command.with(paths.iter().flat_map(|path| [flag.into(), path.to_string_lossy()]));
        }
        report_advice(advice!["hint: if this is a release, allow its connections with ", command]);
    }

    fn check_draft_flags(&self) -> Result<(), CommandError> {
        if matches!(self.output, Format::Dot | Format::Yaml) || !self.selection.names.is_empty() {
            return Err(CommandError::usage(
                "--draft and --delete take no workloads, and have no -o dot or yaml",
            )
            .with_hint("use -o text, markdown or json; the result is for all workloads"));
        }
        Ok(())
    }
}

fn selects_nothing(object: &PolicyObject) -> String {
    let mesh =
        if object.written_as() == WrittenAs::AuthorizationPolicy { " in the mesh" } else { "" };
    format!("{object} selects no known workload{mesh}; check its selector and namespace, or add -n")
}
