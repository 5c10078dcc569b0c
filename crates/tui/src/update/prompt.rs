//! Keys in the filter, the jump prompt and the help.

use super::{action, change, navigate};
use crate::dialog::{Control, Overlay, TextField};
use crate::filter::Filter;
use crate::message::{Effect, Input};
use crate::model::{Model, Tab};

/// Filters with every key. An invalid filter leaves the list as it is.
pub(super) fn filter(model: &mut Model, mut field: TextField, input: &Input) {
    if *input == Input::Cancel {
        return model.focused_list().set_filter(Filter::default());
    }
    if *input == Input::Submit && field.error.is_none() {
        return model.focused_list().choose_selected();
    }
    if let Input::Scroll(rows) = input {
        navigate::scroll(model, model.pane, *rows);
    }
    field.edit(input);
    match field.text.parse::<Filter>() {
        Ok(filter) => model.focused_list().set_filter(filter),
        Err(error) => field.error = Some(error.to_string()),
    }
    model.overlay = Some(Overlay::Filter(field));
}

pub(super) fn jump(model: &mut Model, mut field: TextField, input: &Input) {
    if *input == Input::Cancel {
        return;
    }
    if *input == Input::Submit {
        let Err(error) = go_to(model, &field.text) else { return };
        field.error = Some(error.to_owned());
    }
    if *input == Input::Next {
        field.text = complete(model, &field.text);
    }
    field.edit(input);
    model.overlay = Some(Overlay::Jump(field));
}

pub(super) fn help(model: &mut Model, mut query: TextField, cursor: usize, input: &Input) {
    let entries = model.help_entries(&query.text);
    if let (Input::Submit, Some(entry)) = (input, entries.get(cursor)) {
        return action::perform(model, *entry);
    }
    let cursor =
        if let Input::Scroll(rows) = input { cursor.saturating_add_signed(*rows) } else { 0 };
    let cursor = cursor.min(entries.len().saturating_sub(1));
    query.edit(input);
    model.overlay = (*input != Input::Cancel).then_some(Overlay::Help { query, cursor });
}

/// Runs a command of the jump prompt. Its first word may be shortened.
fn go_to(model: &mut Model, text: &str) -> Result<(), &'static str> {
    let words: Vec<&str> = text.split_whitespace().collect();
    let Some((command, arguments)) = words.split_first() else { return Ok(()) };
    match (complete(model, command).trim_end(), arguments) {
        ("quit", []) => action::quit(model),
        ("messages", []) => model.open_dialog("Messages", model.notices.logged(), Control::close()),
        ("ns", ["all"]) => navigate::watch(model, None),
        ("ns", [name]) if is_namespace(name) => navigate::watch(model, Some((*name).to_owned())),
        ("ns", _) => return Err("give the name of a namespace, or all"),
        ("ctx", _) if model.running.is_some() => return Err(change::BUSY),
        ("ctx", []) => return Err("give the name of a context"),
        ("ctx", name) => model.effects.push(Effect::SwitchContext(name.join(" "))),
        (name, _) => {
            let tab = Tab::ALL.into_iter().find(|tab| tab.name() == name && arguments.is_empty());
            navigate::show_tab(model, tab.ok_or("unknown command")?);
        }
    }
    Ok(())
}

/// The longest text that all completions start with.
fn complete(model: &Model, prefix: &str) -> String {
    let common = model.completions(prefix).into_iter().reduce(|one, other| {
        one.chars().zip(other.chars()).map_while(|(a, b)| (a == b).then_some(a)).collect()
    });
    common.unwrap_or_else(|| prefix.to_owned())
}

fn is_namespace(name: &str) -> bool {
    name.chars().all(|character| matches!(character, 'a'..='z' | '0'..='9' | '-'))
}
