//! The way to a change of the store: choose, preview, confirm, run.
//!
//! Only [`start`] changes the store, and only the answer to a preview leads there.

use std::collections::BTreeSet;

use jiff::SignedDuration;
use netenf_api::Mode;
use netenf_proposals::lifecycle::{DemotionTarget, Resource, ResourceKey, ResourceKind};
use netenf_proposals::text::pluralize;

use super::{decide, namespace, navigate};
use crate::action::Action;
use crate::command::{Command, Job, Outcome, Status, Verb};
use crate::dialog::{Control, Question, Step};
use crate::diff::Diff;
use crate::line::{Line, Tone};
use crate::message::Effect;
use crate::model::{Model, Pane};
use crate::write_plan::WritePlan;

pub(super) const BUSY: &str = "wait until the running change has ended";

/// The reason that is stored if the user gives none.
const UNWANTED: &str = "unwanted";

pub(super) fn preview_write(model: &mut Model) {
    let objects = &model.objects;
    if !objects.link.is_live() {
        return model
            .notify(Tone::Warning, "cannot write without a connection; decisions are kept");
    }
    let namespace = objects.namespace.as_deref();
    let plan = WritePlan::new(objects.decisions.pending(), namespace, |key| objects.stored(key));
    if plan.is_empty() {
        return model.notify(Tone::Plain, "no decisions to write in the shown namespaces");
    }
    let scope = namespace.map_or(vec!["-A"], |namespace| vec!["-n", namespace]);
    let mut body = plan.preview();
    body.push(model.settings.command_line(&[vec!["review", "--plain"], scope].concat()));
    let job = Job::Write(plan);
    model.open_dialog(job.title(), body, Control::buttons(vec![('y', "Write", Step::Start(job))]));
}

pub(super) fn promote(model: &mut Model) {
    let Some(monitor) = for_selection(model, Verb::Promote(Mode::Monitor)) else { return };
    let mut protect =
        Command::new(Verb::Promote(Mode::Protect), monitor.objects.clone(), Vec::new());
    protect.requirements.clone_from(&model.settings.requirements);
    let mut body = vec![
        Tone::Plain.line("Monitor mode reports all other connections; protect mode denies them."),
    ];
    for object in &monitor.objects {
        body.push(Tone::Strong.line(object.key().to_string()));
        body.extend(Diff::new(None, object).into_lines());
    }
    let mut choices = vec![('p', "Protect", Step::Check(protect))];
    if are_proposals(&monitor.objects) {
        choices.insert(0, ('m', "Monitor", Step::Check(monitor)));
    }
    model.open_dialog("Promote", body, Control::buttons(choices));
}

pub(super) fn check_selection(model: &mut Model, verb: Verb) {
    if let Some(command) = for_selection(model, verb) {
        check(model, command);
    }
}

/// Only policies that all monitor become proposals, and the dialog shows that first.
pub(super) fn demote(model: &mut Model) {
    let Some(mut command) = for_selection(model, Verb::Demote(DemotionTarget::Monitor)) else {
        return;
    };
    if command.objects.iter().all(|object| object.mode() != Some(Mode::Protect)) {
        command.verb = Verb::Demote(DemotionTarget::Proposal);
    }
    check(model, command);
}

pub(super) fn block(model: &mut Model) {
    if let Some(command) = for_selection(model, Verb::Acknowledge) {
        check_as_unwanted(model, command);
    }
}

/// Starts the dry run of a command that blocks connections, without asking for a reason.
pub(super) fn check_as_unwanted(model: &mut Model, mut command: Command) {
    UNWANTED.clone_into(&mut command.reason);
    check(model, command);
}

pub(super) fn acknowledge(model: &mut Model) {
    let Some(command) = for_selection(model, Verb::Acknowledge) else { return };
    let count = pluralize(command.connections.len(), "connection");
    let mut body = vec![Tone::Plain.line(format!("Keep {count} blocked, and stop reporting."))];
    body.extend(selected_connection(model, &command));
    model.open_dialog(command.title(), body, Control::ask(Question::Reason(command)));
}

/// Offers the command that leads back to the state before the last change.
pub(super) fn undo(model: &mut Model) {
    let Some(command) = model.last_change.clone() else { return };
    if command.verb == Verb::Allow {
        check(model, Command::new(Verb::Rollback, command.results, Vec::new()));
    } else {
        undo_promotion(model, &command);
    }
}

fn undo_promotion(model: &mut Model, promotion: &Command) {
    let policy =
        |old: &Resource| model.objects.stored(&old.key().with_kind(ResourceKind::Policy)).cloned();
    let Some(policies) = promotion.objects.iter().map(policy).collect() else {
        return model.notify(Tone::Warning, "cannot undo: the promoted policies are not listed");
    };
    let were_proposals = are_proposals(&promotion.objects);
    let target = if were_proposals { DemotionTarget::Proposal } else { DemotionTarget::Monitor };
    check(model, Command::new(Verb::Demote(target), policies, Vec::new()));
}

/// Starts the dry run of a command. It follows a running change, so that it sees all of its writes.
pub(super) fn check(model: &mut Model, command: Command) {
    let body = vec![model.settings.command_line(&command.arguments())];
    let is_busy = model.running.is_some();
    model.effects.push(if is_busy { Effect::StopWaiting } else { Effect::DryRun(command.clone()) });
    model.open_dialog(command.title(), body, Control::Checking(command, model.now));
}

/// Shows the result of a dry run, unless the user has cancelled it.
pub(super) fn on_checked(model: &mut Model, mut command: Command, outcome: Outcome) {
    let control = model.dialog().map(|dialog| &dialog.control);
    let is_awaited = matches!(control, Some(Control::Checking(awaited, _)) if *awaited == command);
    if !is_awaited || model.running.is_some() {
        return;
    }
    if command.is_for_namespace() {
        return show_namespace_preview(model, command, outcome);
    }
    let (title, mut body) = (command.title(), outcome.lines);
    command.results = outcome.objects;
    if command.verb == Verb::Allow && outcome.status == Status::Done {
        body.splice(0..0, command.changed_rules(|key| model.objects.stored(key)));
        body.extend(selected_connection(model, &command));
    }
    body.push(model.settings.command_line(&command.arguments()));
    let control = if !outcome.failed_checks.is_empty() {
        Control::ask(Question::Checks(command, Vec::from_iter(outcome.failed_checks)))
    } else if outcome.status != Status::Done {
        Control::close()
    } else if command.protects() {
        Control::ask(Question::Confirmation(command))
    } else {
        Control::buttons(vec![('y', "Confirm", Step::Start(Job::Run(command)))])
    };
    model.open_dialog(title, body, control);
}

/// A change from the table of a namespace needs one key after its preview, and no typed text.
fn show_namespace_preview(model: &mut Model, mut command: Command, outcome: Outcome) {
    let (title, mut body) = (command.title(), namespace::evidence(model, &command));
    // Warnings may fill more than the screen, so the results and the command come first.
    let (results, others): (Vec<_>, Vec<_>) =
        outcome.lines.into_iter().partition(|line| line.tone == Tone::Strong);
    body.extend(results);
    body.push(model.settings.command_line(&command.arguments()));
    body.extend(others);
    let is_refused = outcome.status != Status::Done || outcome.objects.is_empty();
    // The job fails unless it writes what the user has agreed to.
    if !command.is_agreed {
        command.results = outcome.objects;
    }
    let control = if is_refused {
        let mut failed = outcome.failed_checks.into_iter().peekable();
        let can_accept = failed.peek().is_some() && command.protects();
        let accepting = failed.try_fold(command, Command::accepting).ok().filter(|_| can_accept);
        let choice =
            accepting.map(|command| ('A', "Accept the failed checks", Step::Check(command)));
        Control::buttons(Vec::from_iter(choice))
    } else if command.is_agreed {
        let end = model.now.saturating_add(SignedDuration::from_secs(outcome.wait));
        Control::Waiting(Job::Run(command).into(), end.unwrap_or(model.now))
    } else if outcome.wait > 0 {
        Control::buttons(vec![('y', "Confirm", Step::Agree(command))])
    } else {
        Control::buttons(vec![('y', "Confirm", Step::Start(Job::Run(command)))])
    };
    model.open_dialog(title, body, control);
}

/// Starts the job that the user has agreed to, once its wait is over.
pub(super) fn start_after_wait(model: &mut Model) {
    if let Some(Control::Waiting(job, end)) = model.dialog().map(|dialog| &dialog.control)
        && *end <= model.now
    {
        start(model, Job::clone(job));
    }
}

pub(super) fn start(model: &mut Model, job: Job) {
    let body = vec![Tone::Plain.line("The change continues if you close this dialog.")];
    model.open_dialog(job.title(), body, Control::Running(model.now));
    model.running = Some((job.clone(), model.now));
    model.effects.push(Effect::Start(job));
}

pub(super) fn on_finished(model: &mut Model, outcome: Outcome) {
    let Some((job, _)) = model.running.take() else { return };
    // A change that failed may be stored too, so the one before is no longer the last.
    model.last_change = None;
    for line in &outcome.lines {
        model.notices.log(line, model.now);
    }
    let is_awaited = model.dialog().is_some_and(|it| matches!(it.control, Control::Running(_)));
    model.overlay.take_if(|_| is_awaited);
    let title = job.title();
    match outcome.status {
        Status::Done => show_success(model, title, &outcome.lines),
        Status::Stored if is_awaited => {
            model.open_dialog(
                &format!("{title}: stored, with a problem"),
                outcome.lines,
                Control::close(),
            );
        }
        Status::Failed if is_awaited => show_failure(model, &job, outcome.lines),
        Status::Stored => notify_error(model, &format!("{title}: stored"), &outcome.lines),
        Status::Failed => notify_error(model, &format!("{title} failed"), &outcome.lines),
    }
    if outcome.status != Status::Failed {
        on_stored(model, job, &outcome.widened);
    }
    if let Some(Control::Checking(next, _)) = model.dialog().map(|dialog| &dialog.control) {
        model.effects.push(Effect::DryRun(next.clone()));
    }
}

fn show_success(model: &mut Model, title: &str, output: &[Line]) {
    match output.iter().find(|line| line.tone == Tone::Warning) {
        Some(warning) => model.notify(Tone::Warning, format!("{title}: done; {}", warning.text())),
        None => model.notify(Tone::Good, format!("{title}: done")),
    }
}

fn notify_error(model: &mut Model, title: &str, output: &[Line]) {
    let lines: Vec<&str> = output.iter().map(Line::text).collect();
    model.notify(Tone::Bad, format!("{title}: {}", lines.join("; ")));
}

fn on_stored(model: &mut Model, job: Job, widened: &[ResourceKey]) {
    match job {
        Job::Write(plan) => on_written(model, plan),
        Job::Run(mut command) => {
            model.list_mut(Pane::List).clear_marks();
            model.review.rules.clear_marks();
            if command.is_for_namespace() {
                model.namespaces.select_undecided(&command.connections);
            }
            command.results.retain(|object| widened.contains(&object.key()));
            let can_undo = matches!(command.verb, Verb::Promote(_)) || !command.results.is_empty();
            model.last_change = can_undo.then_some(command);
        }
    }
}

fn on_written(model: &mut Model, plan: WritePlan) {
    for key in plan.keys() {
        model.objects.decisions.forget(&key);
        model.objects.refresh_row(&key);
    }
    // The watch may report the write later, and the old rules must not return until then.
    for write in plan.writes {
        let key = write.before.key();
        if model.objects.stored(&key) == Some(&write.before) {
            model.objects.set(&key, Some(write.after));
        }
    }
    decide::save(model);
}

/// Leads back to the diff, because the usual cause is a change of the object in between.
fn show_failure(model: &mut Model, job: &Job, mut body: Vec<Line>) {
    let mut choices = Vec::new();
    match job {
        Job::Write(_) => {
            body.push(Tone::Plain.line("Your decisions are kept."));
            choices.push(('d', "Show the diff", Step::PreviewWrite));
        }
        Job::Run(command) if model.tab.has_rules() && !command.is_for_namespace() => {
            navigate::show_diff(model);
        }
        Job::Run(_) => {}
    }
    model.open_dialog(&format!("{} failed", job.title()), body, Control::buttons(choices));
}

/// The command for the marked rows, or for the selected or open one.
fn for_selection(model: &mut Model, verb: Verb) -> Option<Command> {
    let list = model.list(Pane::List);
    let rows = if model.pane == Pane::List { list.targets() } else { vec![list.selected()?] };
    let keys: BTreeSet<_> = rows.iter().filter_map(|row| row.object()).collect();
    let undecided = keys.iter().find(|key| !model.objects.decisions.of(key).is_empty());
    if let Some(key) = undecided.filter(|_| matches!(verb, Verb::Promote(_))) {
        let write = model.config().keys.hint(Action::Write);
        model.notify(Tone::Warning, format!("{key} has pending decisions; press {write} first"));
        return None;
    }
    let objects: Vec<_> =
        keys.iter().filter_map(|key| model.objects.stored(key)).cloned().collect();
    let connections = rows.iter().filter_map(|row| row.connection()).cloned().collect();
    (!objects.is_empty()).then(|| Command::new(verb, objects, connections))
}

/// The evidence of the selected connection, if the command is only about it.
fn selected_connection(model: &Model, command: &Command) -> Vec<Line> {
    let list = model.list(model.pane);
    let row = list.selected().filter(|row| command.connections.iter().eq(row.connection()));
    row.map_or_default(|row| row.describe(list.columns, model.now))
}

fn are_proposals(objects: &[Resource]) -> bool {
    objects.iter().all(|object| object.kind() == ResourceKind::Proposal)
}
