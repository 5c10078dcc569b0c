//! Decisions on the rules of the open object. Nothing here changes the store.

use netenf_proposals::lifecycle::{Resource, ResourceKey, RuleKey};
use netenf_proposals::text::pluralize;

use super::change;
use crate::command::{Command, Scope, Verb};
use crate::decision::Decision;
use crate::dialog::{Control, Question, Step};
use crate::line::{Line, Tone};
use crate::message::Effect;
use crate::model::Model;
use crate::row::{Row, rule, uncovered};

const NO_RULE: &str = "select a learned rule; rules written by hand are changed in the spec";

pub(super) const ESSENTIAL_LEFT_OUT: &str =
    "DNS and other infrastructure are left out; block them one by one";

/// Allows the refused rules of the selection. Without any, offers the ways to allow its connections
/// or suggestions.
pub(super) fn allow(model: &mut Model) {
    let rows = model.review.rules.targets();
    let refused = rows.iter().filter(|row| row.is_refused()).filter_map(|row| row.rule());
    let decisions: Vec<Decision> = refused.cloned().map(Decision::Accept).collect();

    if !decisions.is_empty() {
        add_to_open(model, decisions);
    } else if rows.iter().any(|row| lacks_rule(row)) {
        offer_ways_to_allow(model);
    } else if !rows.is_empty() {
        model.notify(Tone::Plain, "already allowed");
    }
}

/// Refuses the allowed rules of the selection. Without any, keeps its connections blocked.
pub(super) fn block(model: &mut Model) {
    let list = &model.review.rules;
    let rows = list.targets();
    let has_refused = rows.iter().any(|row| row.is_refused());
    // Marking all rows must not cut the pods off from DNS.
    let (kept, others): (Vec<&Row>, Vec<&Row>) = rows
        .into_iter()
        .filter(|row| !row.is_refused())
        .partition(|row| row.is_essential && list.has_marks());
    let has_kept = !kept.is_empty();
    let rules = others.iter().filter_map(|row| row.rule());
    let decisions: Vec<Decision> = rules.cloned().map(Decision::Refuse).collect();

    if has_kept {
        model.notify(Tone::Plain, ESSENTIAL_LEFT_OUT);
    }
    if !decisions.is_empty() {
        add_to_open(model, decisions);
    } else if let Some(command) = for_connections(model, Verb::Acknowledge) {
        change::check_as_unwanted(model, command);
    } else if !has_kept {
        model.notify(Tone::Warning, if has_refused { "already refused" } else { NO_RULE });
    }
}

/// Asks why the selected connections stay blocked.
pub(super) fn acknowledge(model: &mut Model) {
    let Some(command) = for_connections(model, Verb::Acknowledge) else {
        return model.notify(Tone::Warning, "select an uncovered connection");
    };
    let mut rows = model.review.rules.targets();
    rows.retain(|row| row.connection().is_some());
    let body = describe(model, &rows);
    model.open_dialog(command.title(), body, Control::ask(Question::Reason(command)));
}

/// Asks a question about the selected rule.
pub(super) fn ask(model: &mut Model, title: &str, question: fn(ResourceKey, RuleKey) -> Question) {
    let (Some(key), Some(row)) = (&model.review.key, model.review.rules.selected()) else { return };
    let Some(rule) = row.rule() else { return model.notify(Tone::Warning, NO_RULE) };
    let control = Control::ask(question(key.clone(), rule.clone()));
    model.open_dialog(title, row.describe(&rule::COLUMNS, model.now), control);
}

/// Offers the choices for the selected connections, or else for the selected suggestions.
fn offer_ways_to_allow(model: &mut Model) {
    let Some(object) = open_object(model) else { return };
    let mut rows = model.review.rules.targets();
    rows.retain(|row| lacks_rule(row));
    let body = describe(model, &rows);
    let suggestions = rows.iter().filter_map(|row| row.suggestion()).cloned();
    let decisions: Vec<Decision> = suggestions.map(Decision::Allow).collect();
    let choices = if decisions.is_empty() {
        connection_choices(object, &rows)
    } else if decisions.len() == rows.len() {
        vec![('a', "Allow", Step::Decide(object.key(), decisions))]
    } else {
        return model.notify(Tone::Warning, "allow connections and suggestions separately");
    };
    model.open_dialog("Allow", body, Control::buttons(choices));
}

/// Each choice leads to a command, which changes the client's and the server's rules.
fn connection_choices(object: &Resource, rows: &[&Row]) -> Vec<(char, &'static str, Step)> {
    let ids: Vec<String> = rows.iter().filter_map(|row| row.connection()).cloned().collect();
    let command = |verb| Command::new(verb, vec![object.clone()], ids.clone());
    let ways: Vec<_> = rows.iter().filter_map(|row| uncovered::ways(object, row)).collect();
    let mut choices = Vec::new();
    if ways.iter().all(|way| way.is_allowable && way.is_by_name) {
        choices.push(('a', "Allow the name", Step::Check(command(Verb::Allow))));
        choices.push(('i', "IP addresses", Step::Check(command(Verb::Allow).by(Scope::Addresses))));
    } else if ways.iter().all(|way| way.is_allowable) {
        choices.push(('a', "Allow", Step::Check(command(Verb::Allow))));
    }
    if matches!(&ways[..], [way] if way.takes_networks) {
        choices.push(('c', "CIDR", Step::Ask(Question::Networks(command(Verb::Allow)).into())));
    }
    choices
}

/// Adds decisions as one step, or none if one of them is refused.
pub(super) fn add(
    model: &mut Model,
    key: &ResourceKey,
    decisions: Vec<Decision>,
) -> Result<(), String> {
    let draft = model.objects.draft(key).ok_or_else(|| format!("{key} no longer exists"))?;
    let draft = draft.with(decisions).map_err(|error| error.to_string())?;
    model.objects.decisions.set(key, draft.decisions);
    model.review.rules.clear_marks();
    on_changed(model, key);
    Ok(())
}

pub(super) fn undo(model: &mut Model) {
    let Some(key) = model.objects.decisions.undo() else {
        let limit = "nothing to undo; for written changes, use kubectl netenf rollback";
        return model.notify(Tone::Plain, limit);
    };
    on_changed(model, &key);
    model.notify(Tone::Plain, format!("undid a decision on {key}"));
}

pub(super) fn redo(model: &mut Model) {
    let Some(key) = model.objects.decisions.redo() else {
        return model.notify(Tone::Plain, "nothing to redo");
    };
    on_changed(model, &key);
    model.notify(Tone::Plain, format!("redid a decision on {key}"));
}

pub(super) fn save(model: &mut Model) {
    model.effects.push(Effect::Save(model.objects.decisions.pending().clone()));
}

fn on_changed(model: &mut Model, key: &ResourceKey) {
    model.last_change = None;
    model.objects.refresh_row(key);
    save(model);
}

fn add_to_open(model: &mut Model, decisions: Vec<Decision>) {
    let Some(key) = model.review.key.clone() else { return };
    if let Err(error) = add(model, &key, decisions) {
        model.notify(Tone::Bad, error);
    }
}

fn open_object(model: &Model) -> Option<&Resource> {
    model.objects.stored(model.review.key.as_ref()?)
}

/// The command for the selected connections; `None` if none is selected.
fn for_connections(model: &Model, verb: Verb) -> Option<Command> {
    let object = open_object(model)?;
    let rows = model.review.rules.targets();
    let ids: Vec<String> = rows.iter().filter_map(|row| row.connection()).cloned().collect();
    (!ids.is_empty()).then(|| Command::new(verb, vec![object.clone()], ids))
}

/// The evidence of one row, or the number of several.
fn describe(model: &Model, rows: &[&Row]) -> Vec<Line> {
    match rows {
        [row] => row.describe(&rule::COLUMNS, model.now),
        several => vec![Tone::Plain.line(pluralize(several.len(), "row"))],
    }
}

fn lacks_rule(row: &Row) -> bool {
    row.connection().is_some() || row.suggestion().is_some()
}
