//! Shows the preflight of `promote`: as text for people, or as JSON.

use netenf_analysis::preflight::CheckName;
use netenf_proposals::text::{Command, Subcommand};
use netenf_workflow::{Level, NamespacePlan};
use netenf_workspace::step::Outcomes;
use serde::Serialize;

use super::release_report::{self, ReleaseJson};
use super::{Args, next_step, preflight_table};
use crate::error::CommandError;
use crate::output;
use crate::wiring::connections::ConnectionJson;
use crate::wiring::refusal;
use crate::wiring::requests::{self, RequestJson};
use crate::wiring::steps::{OutcomeJson, Steps};

/// The output of `-o json`.
#[derive(Serialize)]
struct Report<'a> {
    items: Vec<preflight_table::PreflightJson<'a>>,
    connections: Vec<ConnectionJson<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    waiting: Vec<RequestJson<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    summary: Vec<String>,
    #[serde(flatten)]
    release: Option<ReleaseJson<'a>>,
    namespaces: Vec<OutcomeJson<'a>>,
}

/// Shows the questions and the checks of all namespaces, and the verdict about a release.
pub(super) fn print(
    steps: &Steps<'_>,
    args: &Args,
    outcomes: &Outcomes,
) -> Result<(), CommandError> {
    let planned = || outcomes.values().flatten();
    let mut merged = refusal::merge(planned());
    let namespace = steps.global.selected_namespace();
    let release = planned().find(|outcome| outcome.is_release).zip(namespace);

    if args.output.is_some() {
        for question in planned().flat_map(|outcome| &outcome.later_questions) {
            if merged.undecided.iter().all(|known| known.id() != question.id()) {
                merged.undecided.push(question.clone());
            }
        }
        let undecided = refusal::undecided(&merged, namespace, &args.state);
        return output::print(&output::json(&Report {
            items: preflight_table::items_json(&merged.plan, args.mode()),
            connections: undecided.to_json(),
            waiting: requests::to_json(&merged.waiting),
            summary: planned().flat_map(summary).collect(),
            release: release.map(|(outcome, namespace)| {
                release_report::to_json(&outcome.release, &accept_new_kinds(args, namespace))
            }),
            namespaces: steps.to_json(outcomes),
        })?);
    }

    if args.all_checks {
        let table = preflight_table::text(&merged.plan);
        merged.plan.checks.clear();
        if planned().any(NamespacePlan::is_refused) {
            output::report(table.trim_end());
        } else {
            output::print(&table)?;
        }
    }
    // They say how wide the rules of the answers will be. A dialog has shown them already.
    let asking = planned().filter(|outcome| !outcome.undecided.is_empty() && !args.can_ask());
    steps.global.reporter.send(asking.flat_map(|outcome| outcome.plan.effects.iter().cloned()));
    refusal::report(&merged, namespace, &args.state);

    let Some((outcome, namespace)) = release else { return Ok(()) };
    release_report::report_new_kinds(&outcome.release, &accept_new_kinds(args, namespace));
    if !outcome.is_refused() {
        let verdict = if outcome.plan.results.is_empty() && outcome.release.is_empty() {
            "needs nothing new for the release"
        } else {
            "is ready for the release"
        };
        let text = format!("namespace/{namespace} {verdict}{}", args.dry_run.suffix());
        steps.global.reporter.send([Level::Info.message(text)]);
    }
    Ok(())
}

/// What is open and closed in a namespace.
fn summary(outcome: &NamespacePlan) -> Vec<String> {
    let effects = outcome.plan.effects.iter().map(|effect| effect.text(output::place()));
    outcome.summary.iter().cloned().chain(effects).collect()
}

/// This command again, with the answer that accepts the new kinds of its release.
fn accept_new_kinds(args: &Args, namespace: &str) -> Command {
    let checks = args.accept.iter().chain([&CheckName::NewKinds]);
    let accepted: Vec<_> = checks.map(|check| check.label()).collect();
    let target = format!("namespace/{namespace}");
    let mut command =
        Subcommand::Promote.with([&target, "--protect", "--accept", &accepted.join(",")]);
    if args.no_default_deny {
        command = command.with(["--no-default-deny"]);
    }
    next_step::with_same_flags(args, command)
}
