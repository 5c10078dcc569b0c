//! Opens a namespace, decides on its connections, and takes its next step.

use jiff::SignedDuration;
use netenf_api::Direction;
use netenf_proposals::protection::Scope as NamespaceScope;
use netenf_proposals::text::pluralize;
use netenf_workflow::{ConnectionState, ConnectionStatus, NamespaceState, NamespaceStep, Opening};

use super::decide::ESSENTIAL_LEFT_OUT;
use super::{change, navigate};
use crate::action::Action;
use crate::command::{Command, Scope, Verb};
use crate::dialog::{Control, Question, Step};
use crate::line::{Line, Tone};
use crate::message::NamespaceEvent;
use crate::model::{Model, Tab};

pub(super) const ROW_CHANGED: &str = "the row has just changed; press the key again";

/// How long a person needs to notice that another row is selected.
const REACTION_TIME: SignedDuration = SignedDuration::from_secs(1);

pub(super) fn on_event(model: &mut Model, event: NamespaceEvent) {
    let before = model.target();
    match event {
        NamespaceEvent::Listed(statuses) => {
            model.namespaces.set_statuses(statuses, model.objects.namespace.as_deref());
        }
        NamespaceEvent::Connections(name, all) => model.namespaces.set_connections(&name, all),
        NamespaceEvent::Failed(error, retry_in) => {
            model.notices.log(&Tone::Bad.line(&error), model.now);
            model.namespaces.connections_link.fail(error.clone(), retry_in, model.now);
            model.namespaces.link.fail(error, retry_in, model.now);
        }
    }
    let after = model.target();
    model.namespaces.has_unseen_change |= after != before;
    if after.replaces(&before) {
        model.namespaces.replaced_at = Some(model.now);
    }
}

/// The other tabs follow, unless they show all namespaces.
pub(super) fn open(model: &mut Model) {
    let Some(status) = model.current_status() else { return };
    let name = status.name.clone();
    if status.state == NamespaceState::Forbidden {
        return model.notify(Tone::Warning, format!("you may not read the policies of {name}"));
    }
    model.namespaces.open(name.clone(), model.now);
    model.tab = Tab::Connections;
    if model.objects.namespace.as_ref().is_some_and(|shown| *shown != name) {
        navigate::watch(model, Some(name));
    }
}

pub(super) fn take_next_step(model: &mut Model) {
    let Some(status) = model.current_status() else { return };
    let name = status.name.clone();
    let Some(step) = status.step else {
        return model.notify(Tone::Plain, format!("{name} has no next step"));
    };
    if let Some(command) = step_command(model, name, step) {
        change::check(model, command);
    }
}

/// Offers the scopes. Each answer leads to the preview of its command.
pub(super) fn choose_scope(model: &mut Model) {
    let Some(status) = model.current_status() else { return };
    let name = status.name.clone();
    let now = status.scopes.map(|scopes| format!("{name} has the scope {scopes}."));
    let (scopes, is_closed) = (
        status.scopes,
        matches!(status.state, NamespaceState::Protected | NamespaceState::Trial(_)),
    );
    let Some(command) = step_command(model, name, NamespaceStep::Monitor) else { return };

    let texts = [
        "A boundary allows all calls inside the namespace, and other namespaces one by one.",
        "With a policy for each workload, every release has to be checked.",
    ];
    let body = now.iter().map(String::as_str).chain(texts).map(|text| Tone::Plain.line(text));
    let choices = [
        ('i', "Ingress boundary", NamespaceScope::Namespace, Some(Direction::Ingress)),
        ('e', "Egress boundary", NamespaceScope::Namespace, Some(Direction::Egress)),
        ('w', "Each workload", NamespaceScope::Workload, None),
    ];
    let choices = choices.map(|(key, label, scope, direction)| {
        let mut command = command.clone().choosing(scope, direction);
        // The way back from the scope `workload` has no monitor mode.
        let has_workloads =
            |side| scopes.is_none_or(|own| own.of(side) == NamespaceScope::Workload);
        if is_closed && direction.is_some_and(has_workloads) {
            command.verb = Verb::Step(NamespaceStep::Protect);
        }
        (key, label, Step::Check(command))
    });
    model.open_dialog("Choose the scope", body.collect(), Control::buttons(choices.into()));
}

/// The command for a step, unless decisions about the namespace have to be written first.
fn step_command(model: &mut Model, name: String, step: NamespaceStep) -> Option<Command> {
    let mut pending = model.objects.decisions.pending().keys();
    if let Some(key) = pending.find(|key| key.namespace == name) {
        let write = model.config().keys.hint(Action::Write);
        let text = format!("{key} has pending decisions; press {write} first");
        model.notify(Tone::Warning, text);
        return None;
    }

    let mut command = Command::in_namespace(Verb::Step(step), name, Vec::new());
    command.requirements.clone_from(&model.settings.requirements);
    Some(command)
}

pub(super) fn suspend(model: &mut Model) {
    let Some(name) = model.current_namespace().map(str::to_owned) else {
        return model.notify(Tone::Warning, "select a namespace first");
    };
    let verb = Verb::Step(NamespaceStep::Suspend);
    change::check(model, Command::in_namespace(verb, name, Vec::new()));
}

/// Allows the selected connections in the narrowest way. A wider one is only taken for one of them.
pub(super) fn allow(model: &mut Model) {
    let Some((mut command, mut connections)) =
        for_selection(model, Verb::Allow, ConnectionState::Allowed)
    else {
        return;
    };

    if connections.len() > 1 && connections.iter().any(|connection| connection.is_guess) {
        leave_out(&mut command, &mut connections, |connection| connection.is_guess);
        model.notify(Tone::Warning, "guessed connections are left out; allow each one alone");
        if connections.is_empty() {
            return;
        }
        return change::check(model, command);
    }
    match &connections[..] {
        [ConnectionStatus { opening: Opening::Network, .. }] => {
            let body = evidence(model, &command);
            model.open_dialog(command.title(), body, Control::ask(Question::Networks(command)));
        }
        [ConnectionStatus { opening: Opening::Any | Opening::AnyCaller, .. }] => {
            change::check(model, command.by(Scope::Any));
        }
        _ => change::check(model, command),
    }
}

pub(super) fn block(model: &mut Model) {
    if let Some(command) = blocking(model) {
        change::check_as_unwanted(model, command);
    }
}

pub(super) fn block_with_reason(model: &mut Model) {
    if let Some(command) = blocking(model) {
        let body = evidence(model, &command);
        model.open_dialog(command.title(), body, Control::ask(Question::Reason(command)));
    }
}

/// Names the connections of a command, wherever the cursor is by now.
pub(super) fn evidence(model: &Model, command: &Command) -> Vec<Line> {
    let known = command.connections.iter().filter_map(|id| model.namespaces.connection(id));
    let line = |ConnectionStatus { client, server, ports, evidence, .. }: &ConnectionStatus| {
        Tone::Strong.line(format!("{client} -> {server} {ports}: {evidence}"))
    };
    known.map(line).collect()
}

/// Rules are only removed for a connection that was shown as allowed.
fn blocking(model: &mut Model) -> Option<Command> {
    let (mut command, mut connections) =
        for_selection(model, Verb::Acknowledge, ConnectionState::KeptBlocked)?;

    // Marking all rows must not cut the pods off from DNS.
    let has_essential = connections.iter().any(|connection| connection.is_essential);
    if has_essential && model.namespaces.connections.has_marks() {
        leave_out(&mut command, &mut connections, |connection| connection.is_essential);
        model.notify(Tone::Plain, ESSENTIAL_LEFT_OUT);
        if connections.is_empty() {
            return None;
        }
    }

    if connections.iter().any(|connection| connection.state == ConnectionState::Allowed) {
        command.verb = Verb::Block;
    }
    Some(command)
}

/// Removes connections from a selection and from its command.
fn leave_out(
    command: &mut Command,
    connections: &mut Vec<ConnectionStatus>,
    is_left_out: fn(&ConnectionStatus) -> bool,
) {
    connections.retain(|connection| !is_left_out(connection));
    command.connections = connections.iter().map(|connection| connection.id.clone()).collect();
}

/// The command for the marked or selected connections that lack the `wanted` state.
fn for_selection(
    model: &mut Model,
    verb: Verb,
    wanted: ConnectionState,
) -> Option<(Command, Vec<ConnectionStatus>)> {
    let replaced_at = model.namespaces.replaced_at.take();
    if replaced_at.is_some_and(|time| model.now.duration_since(time) < REACTION_TIME) {
        model.notify(Tone::Warning, ROW_CHANGED);
        return None;
    }
    let name = model.namespaces.open.clone()?;
    let rows = model.namespaces.connections.targets();
    if rows.is_empty() {
        return None;
    }
    let selected = rows.iter().filter_map(|row| model.namespaces.connection(row.connection()?));
    let connections: Vec<_> =
        selected.filter(|connection| connection.state != wanted).cloned().collect();
    if connections.is_empty() {
        let text = format!("{} already {}", pluralize(rows.len(), "connection"), wanted.name());
        model.notify(Tone::Plain, text);
        return None;
    }
    let ids = connections.iter().map(|connection| connection.id.clone()).collect();
    Some((Command::in_namespace(verb, name, ids), connections))
}
