//! Decisions on the rules of the open object. Nothing here changes the store.

use netenf_proposals::lifecycle::{ResourceKey, RuleKey};
use netenf_proposals::text::pluralize;

use crate::decision::Decision;
use crate::dialog::{Control, Question, Step};
use crate::line::Tone;
use crate::message::Effect;
use crate::model::Model;
use crate::row::{Item, Row, rule};

const NO_RULE: &str = "select a learned rule; rules written by hand are changed in the spec";

/// Accepts or refuses the selected rules. Without any, resolves the selected uncovered items.
pub(super) fn toggle(model: &mut Model) {
    let rows = model.review.rules.targets();
    let decisions = toggled(&rows);
    if decisions.is_empty() && rows.iter().any(|row| open_id(row).is_some()) {
        resolve(model);
    } else {
        add_to_open(model, decisions);
    }
}

pub(super) fn toggle_all(model: &mut Model) {
    let rows: Vec<&Row> = model.review.rules.shown().iter().map(AsRef::as_ref).collect();
    add_to_open(model, toggled(&rows));
}

/// Asks a question about the selected rule.
pub(super) fn ask(model: &mut Model, title: &str, question: fn(ResourceKey, RuleKey) -> Question) {
    let (Some(key), Some(row)) = (&model.review.key, model.review.rules.selected()) else { return };
    let Some(rule) = row.rule() else { return model.notify(Tone::Warning, NO_RULE) };
    let control = Control::ask(question(key.clone(), rule.clone()));
    model.open_dialog(title, row.describe(&rule::COLUMNS, model.now), control);
}

/// Offers the choices for the selected uncovered items and suggestions.
pub(super) fn resolve(model: &mut Model) {
    let mut rows = model.review.rules.targets();
    rows.retain(|row| open_id(row).is_some());
    let Some(key) = &model.review.key else { return };
    let body = match rows.as_slice() {
        [] => return model.notify(Tone::Warning, "select an uncovered item or a suggestion"),
        [row] => row.describe(&rule::COLUMNS, model.now),
        several => vec![Tone::Plain.line(pluralize(several.len(), "item"))],
    };
    let ids: Vec<String> = rows.iter().filter_map(|row| open_id(row)).cloned().collect();
    let for_all = |decision: fn(String) -> Decision| {
        Step::Decide(key.clone(), ids.iter().cloned().map(decision).collect())
    };
    let step = |row: &&Row| rule::next_step(model.objects.stored(key)?, row);
    let mut choices = Vec::new();
    if rows.iter().all(|row| step(row).is_some_and(|step| step.is_by_name())) {
        choices.push(('n', "Name", for_all(Decision::AllowName)));
    }
    if rows.iter().filter_map(step).all(|step| step.can_allow) {
        choices.push(('a', "Allow", for_all(Decision::Allow)));
    }
    if rows.iter().all(|row| matches!(row.item(), Some(Item::Uncovered(_)))) {
        choices.push(('d', "Deny", for_all(Decision::Deny)));
        if let [id] = ids.as_slice()
            && rows.iter().filter_map(step).all(|step| step.takes_networks)
        {
            choices.push((
                'c',
                "CIDR",
                Step::Ask(Question::Networks(key.clone(), id.clone()).into()),
            ));
        }
    }
    if choices.is_empty() {
        return model.notify(Tone::Warning, "resolve these items one by one");
    }
    model.open_dialog("Resolve", body, Control::buttons(choices));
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
    model.last_promotion = None;
    model.objects.refresh_row(key);
    save(model);
}

fn add_to_open(model: &mut Model, decisions: Vec<Decision>) {
    let Some(key) = model.review.key.clone().filter(|_| !decisions.is_empty()) else {
        return model.notify(Tone::Warning, NO_RULE);
    };
    if let Err(error) = add(model, &key, decisions) {
        model.notify(Tone::Bad, error);
    }
}

/// Refuses the accepted rules among `rows`. If there are none, accepts all.
fn toggled(rows: &[&Row]) -> Vec<Decision> {
    let accepted = rows.iter().filter(|row| !row.is_refused()).filter_map(|row| row.rule());
    let refusals: Vec<Decision> = accepted.cloned().map(Decision::Refuse).collect();
    if !refusals.is_empty() {
        return refusals;
    }
    rows.iter().filter_map(|row| row.rule()).cloned().map(Decision::Accept).collect()
}

/// The ID of an uncovered item or a suggestion.
fn open_id(row: &Row) -> Option<&String> {
    match row.item()? {
        Item::Uncovered(id) | Item::Suggestion(id) => Some(id),
        Item::Rule(_) | Item::Manual(_) => None,
    }
}
