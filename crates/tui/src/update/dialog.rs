//! Keys in a dialog, and the steps that follow its answer.

use super::{change, decide};
use crate::decision::Decisions;
use crate::dialog::{Button, Control, Dialog, Overlay, Step};
use crate::layout;
use crate::line::Tone;
use crate::message::{Effect, Input};
use crate::model::Model;

pub(super) fn on_input(model: &mut Model, mut dialog: Box<Dialog>, input: &Input) {
    let input =
        if matches!(dialog.control, Control::Text { .. }) { input } else { pager_key(input) };
    if let Input::Scroll(lines) = input {
        let layout = layout::dialog(model, &dialog);
        let last = layout.body.len().saturating_sub(layout.body_height.into());
        dialog.scroll = dialog.scroll.saturating_add_signed(*lines).min(last);
    }
    if let Some(step) = answer(&mut dialog.control, input) {
        let Err(error) = step.and_then(|step| take(model, &dialog, step)) else { return };
        if let Control::Text { field, .. } = &mut dialog.control {
            field.error = Some(error);
        } else {
            model.notify(Tone::Bad, error);
        }
    }
    model.overlay = Some(Overlay::Dialog(dialog));
}

/// Where no text is typed, letters scroll and close as in a pager.
fn pager_key(input: &Input) -> &Input {
    let Input::Character(character) = input else { return input };
    match character {
        'j' => &Input::Scroll(1),
        'k' => &Input::Scroll(-1),
        'q' => &Input::Cancel,
        _ => input,
    }
}

/// The step that the input chooses; `None` if it does not answer the dialog.
fn answer(control: &mut Control, input: &Input) -> Option<Result<Step, String>> {
    if *input == Input::Cancel {
        return Some(Ok(Step::Close));
    }
    match control {
        Control::Buttons { buttons, focus } => Some(Ok(press(buttons, focus, input)?.step.clone())),
        Control::Text { field, question } => {
            field.edit(input);
            (*input == Input::Submit).then(|| question.clone().step(&field.text))
        }
        Control::Checking(..) | Control::Waiting(..) | Control::Running(_) => None,
    }
}

fn press<'a>(buttons: &'a [Button], focus: &mut usize, input: &Input) -> Option<&'a Button> {
    match input {
        Input::Submit => return buttons.get(*focus),
        Input::Character(key) => return buttons.iter().find(|button| button.key == *key),
        Input::Next => *focus = (*focus + 1) % buttons.len(),
        Input::Previous => *focus = (*focus + buttons.len() - 1) % buttons.len(),
        Input::Paste(_) | Input::Backspace | Input::Clear | Input::Scroll(_) | Input::Cancel => {}
    }
    None
}

fn take(model: &mut Model, dialog: &Dialog, step: Step) -> Result<(), String> {
    match step {
        Step::Close => {}
        Step::Ask(question) => {
            model.open_dialog(&dialog.title, dialog.body.clone(), Control::ask(*question));
        }
        Step::Decide(key, decisions) => decide::add(model, &key, decisions)?,
        Step::PreviewWrite => change::preview_write(model),
        Step::Check(command) => change::check(model, command),
        Step::Start(_) | Step::Agree(_) if !dialog.is_drawn => {
            return Err("the key came before this dialog was shown; press it again".to_owned());
        }
        Step::Start(job) => change::start(model, job),
        Step::Agree(mut command) => {
            command.is_agreed = true;
            change::check(model, command);
        }
        Step::Quit => model.effects.push(Effect::Quit),
        Step::DiscardAndQuit => {
            model.objects.decisions = Decisions::default();
            decide::save(model);
            model.effects.push(Effect::Quit);
        }
    }
    Ok(())
}
