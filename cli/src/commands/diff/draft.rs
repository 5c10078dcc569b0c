//! `diff --draft` and `--delete`: what a change of policies would deny and newly allow.

use std::collections::BTreeSet;

use netenf_overview::draft::Before;
use netenf_policy::PolicyObject;
use netenf_policy::WrittenAs;

use super::{Args, Format};
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{escaped, print, report};
use crate::wiring::cluster_state::report_diagnostics;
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
            report(&escaped(&format!("warning: {text}")));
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
        if (output.effect.is_empty() || !fails) && has_new_problem {
            let error = CommandError::failed(NOT_AS_WRITTEN);
            return Err(error.with_hint("see the warning about it above"));
        }
        Ok(inventory.fail_if_unread(if fails { Exit::Negative } else { Exit::Done }))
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
