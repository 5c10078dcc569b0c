//! Changes the store for the review, and turns plans into lines of its dialogs.

use std::sync::mpsc;

use netenf_analysis::preflight::{Check, CheckResult};
use netenf_proposals::text::Advice;
use netenf_store::{Resource, ResourceKey, StoreError};
use netenf_tui::{Command, Job, Line, Outcome, Status, Tone, WritePlan};
use netenf_workflow::{Level, NamespacePlan, Plan, StoreView as _, UserMessage};
use netenf_workspace::Session;
use netenf_workspace::retry;

use super::{namespace_job, request, store};
use crate::args::{DryRun, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{self, connection_log};
use crate::wiring::execution::result_line;
use crate::wiring::refusal;

pub(super) fn run(global: &GlobalArgs, job: &Job) -> Outcome {
    match job {
        Job::Write(decisions) => {
            execute(global, None, |session| Ok(plan_decisions(session, decisions)?.into()))
        }
        Job::Run(command) => run_command(global, command, None),
    }
}

/// On a cluster, the dry run also shows whether the API server permits the change.
pub(super) fn dry_run(global: &GlobalArgs, command: &Command) -> Outcome {
    let mode = if global.cluster.is_some() { DryRun::Server } else { DryRun::Client };
    run_command(global, command, Some(mode))
}

/// Plans the decisions, unless the result would differ from the diff that the user confirmed.
pub(super) fn plan_decisions(
    session: &Session,
    decisions: &WritePlan,
) -> Result<Plan, CommandError> {
    let mut reviewed = Vec::new();
    for write in &decisions.writes {
        let key = write.before.key();
        let stored = session.find(&key).ok_or_else(|| changed(&key))?;
        let object = write.apply_to(&stored.object).ok_or_else(|| changed(&key))?;
        reviewed.push((stored, object, write.summary()));
    }
    netenf_workflow::decide(session, reviewed)
}

pub(super) fn tone(message: &UserMessage) -> Tone {
    match message.level {
        Level::Error => Tone::Bad,
        Level::Warning => Tone::Warning,
        Level::Info | Level::Note => Tone::Plain,
    }
}

/// Limits a command to the change that the user saw.
fn run_command(global: &GlobalArgs, command: &Command, dry_run: Option<DryRun>) -> Outcome {
    let global = &store::in_namespace(global, command.namespace());
    if command.is_for_namespace() {
        return with_messages(global, |global, outcome| {
            namespace_job::run(global, command, dry_run, outcome)
        });
    }
    execute(global, dry_run, |session| {
        if let Some(key) = command.outdated_object(|key| Some(&session.find(key)?.object)) {
            return Err(changed(&key).into());
        }
        let (planned, _) = request::plan(session, command)?;
        if dry_run.is_none() {
            require_shown(session, command, &planned.plan)?;
        }
        Ok(planned)
    })
}

/// Fails if the plan makes a change that the preview did not have. The rules differ from those of
/// the dry run if, for example, a peer has other labels by now.
pub(super) fn require_shown(
    session: &Session,
    command: &Command,
    plan: &Plan,
) -> Result<(), StoreError> {
    let stored = |after: &Resource| Some(&session.find(&after.key())?.object);
    let unseen = plan.objects().find(|after| !command.has_shown(stored(after), after));
    unseen.map_or(Ok(()), |after| Err(changed(&after.key())))
}

fn changed(key: &ResourceKey) -> StoreError {
    StoreError::Changed { location: format!("the {key}") }
}

/// Makes a plan and writes it. The outcome has the messages, then the preflight, then the results.
fn execute(
    global: &GlobalArgs,
    dry_run: Option<DryRun>,
    make_plan: impl Fn(&Session) -> Result<NamespacePlan, CommandError>,
) -> Outcome {
    with_messages(global, |global, outcome| {
        let session = Session::open_for_change(&global.workspace(), "review", dry_run)?;
        let mut planned = make_plan(&session)?;
        if planned.is_refused() {
            let text = format!("not promoted: {}", refusal::obstacles(&planned));
            planned.plan.warnings.push(Level::Error.message(text));
        }
        let mut plan = planned.plan;
        // Accepting a check does not help while a connection is undecided.
        if planned.undecided.is_empty() {
            outcome.failed_checks.extend(plan.failed_checks().map(|(_, check)| check.name));
        }
        outcome.objects.extend(plan.objects().cloned());
        outcome.widened.clone_from(&plan.widened);
        for (key, checks) in plan.checks.iter().filter(|(_, checks)| !checks.is_empty()) {
            outcome
                .lines
                .push(Tone::Strong.line(format!("Preflight of {}/{}", key.namespace, key.name)));
            outcome.lines.extend(checks.iter().flat_map(check_lines));
        }
        let exit = session.write_plan(&mut plan)?;
        if session.has_written() {
            outcome.status = Status::Stored;
        }
        let results = plan.results.iter().map(|result| result_line(&session, result));
        outcome.lines.extend(results.map(|line| Tone::Plain.line(line)));
        global.reporter.send(plan.effects.into_iter().chain(plan.follow_ups));
        session.await_agent(exit)
    })
}

/// The outcome of the last attempt of `work`, which begins with the messages that it has reported.
fn with_messages(
    global: &GlobalArgs,
    work: impl Fn(&GlobalArgs, &mut Outcome) -> Result<Exit, CommandError>,
) -> Outcome {
    let (sender, messages) = mpsc::channel();
    let global = &GlobalArgs { reporter: output::job_reporter(sender), ..global.clone() };
    connection_log::send_warnings_to(&global.reporter);
    let mut outcome = Outcome::default();
    let result = retry::on_new_traffic(&global.reporter, || {
        messages.try_iter().for_each(drop);
        outcome = Outcome::default();
        work(global, &mut outcome)
    });
    match result {
        Ok(Exit::Done) => outcome.status = Status::Done,
        Ok(Exit::Negative | Exit::Usage | Exit::Failed) => {}
        Err(error) => global.reporter.send([UserMessage::from(&error)]),
    }
    outcome
        .lines
        .splice(0..0, messages.try_iter().flat_map(|message| message_lines(&message, global)));
    outcome
}

/// The first line has the tone of the message, and its hints are plain.
fn message_lines(message: &UserMessage, global: &GlobalArgs) -> Vec<Line> {
    let tones = [tone(message)].into_iter().chain(std::iter::repeat(Tone::Plain));
    tones.zip(message.text(&global.place()).lines()).map(|(tone, text)| tone.line(text)).collect()
}

fn check_lines(check: &Check) -> impl Iterator<Item = Line> {
    let result = check.result_word();
    let tone = match check.result {
        CheckResult::Fail => Tone::Bad,
        CheckResult::Pass => Tone::Good,
        CheckResult::Note | CheckResult::Accepted => Tone::Accent,
    };
    let details = check.details.iter().map(|detail| Tone::Plain.line(format!("  - {detail}")));
    // The review has keys instead of the flags that hints end with.
    let change = check.hint.as_ref().and_then(Advice::instead_of_accepting);
    let change = change.map(|change| Tone::Plain.line(format!("  {change}")));
    [tone.line(format!("{result:<8} {:<9} {}", check.name, check.message))]
        .into_iter()
        .chain(details)
        .chain(change)
}
