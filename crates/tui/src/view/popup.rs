//! Dialogs and the help.

use ratatui::layout::Rect;

use super::canvas::{Canvas, GAP, style};
use super::status::spinner;
use crate::dialog::{Button, Control, Dialog, Overlay};
use crate::layout::{self, cells, split_bottom, split_left, split_top, text_area};
use crate::line::{Tone, width};
use crate::model::Model;
use crate::row::age;

/// A narrower dialog has no room for space around its buttons.
const PADDED_BUTTONS_WIDTH: u16 = 60;

pub(super) fn draw(model: &Model, canvas: &mut Canvas<'_>) {
    match &model.overlay {
        Some(Overlay::Dialog(dialog)) => draw_dialog(model, canvas, dialog),
        Some(Overlay::Help { query, cursor }) => draw_help(model, canvas, &query.text, *cursor),
        Some(Overlay::Filter(_) | Overlay::Jump(_)) | None => {}
    }
}

fn draw_dialog(model: &Model, canvas: &mut Canvas<'_>, dialog: &Dialog) {
    let layout = layout::dialog(model, dialog);
    let (body, rest) = split_top(text_area(layout.area), layout.body_height);
    let (prompt, last) = split_bottom(rest, 1);
    canvas.frame(layout.area, &dialog.title, true);
    canvas.scrolled(layout.area, body, &layout.body, dialog.scroll);
    canvas.lines(prompt, &layout.prompt);
    let waiting = |activity, since| [Tone::Plain.line(spinner(activity, since, model.now))];
    match &dialog.control {
        Control::Buttons { buttons, focus } => draw_buttons(canvas, last, buttons, *focus),
        Control::Text { field, .. } => {
            canvas.field(last, "> ", &field.text, Tone::Plain);
        }
        Control::Checking(_, since) => canvas.lines(last, &waiting("checking", *since)),
        Control::Waiting(_, end) => {
            let text =
                format!("waiting {} for late reports of blocked connections", age(model.now, *end));
            canvas.lines(last, &[Tone::Plain.line(text)]);
        }
        Control::Running(since) => canvas.lines(last, &waiting("writing", *since)),
    }
}

fn draw_buttons(canvas: &mut Canvas<'_>, mut area: Rect, buttons: &[Button], focus: usize) {
    let is_padded = area.width >= PADDED_BUTTONS_WIDTH;
    for (position, Button { key, label, .. }) in buttons.iter().enumerate() {
        let text = if is_padded { format!(" {label} ({key}) ") } else { format!("{key} {label}") };
        area = if position == focus {
            canvas.text(area, &format!("[{text}]"), style(Tone::Strong).reversed())
        } else {
            canvas.text(area, &format!(" {text} "), style(Tone::Plain))
        };
    }
}

fn draw_help(model: &Model, canvas: &mut Canvas<'_>, query: &str, cursor: usize) {
    let entries = model.help_entries(query);
    let frame = layout::popup(model, model.help_entries("").len() + 1);
    let (field, area) = split_top(text_area(frame), 1);
    canvas.frame(frame, "Help", true);
    canvas.caption(frame, &format!("{} of {}", entries.len().min(cursor + 1), entries.len()));
    canvas.field(field, "filter: ", query, Tone::Plain);
    let offset = (cursor + 1).saturating_sub(area.height.into());
    let visible = entries.iter().enumerate().skip(offset).zip(area.rows());
    let keys = |action| model.config().keys.keys(action).collect::<Vec<_>>().join(" ");
    let widest = entries.iter().map(|action| width(&keys(*action))).max();
    let keys_width = cells(widest.unwrap_or_default()).saturating_add(GAP);
    for ((position, action), line) in visible {
        let (left, right) = split_left(line, keys_width);
        canvas.text(left, &keys(*action), style(Tone::Accent));
        canvas.text(right, action.description(), style(Tone::Plain));
        if position == cursor {
            canvas.highlight(line, style(Tone::Accent).reversed());
        }
    }
}
