//! Turns events of the terminal into messages.

use ratatui::crossterm::event::{Event, KeyEventKind, MouseButton, MouseEvent, MouseEventKind};
use ratatui::layout::{Position, Size};

use crate::action::Action;
use crate::keymap::{INTERRUPT, key_name};
use crate::layout::is_too_small;
use crate::message::{Input, Message};
use crate::model::Model;

const WHEEL_ROWS: isize = 3;
const PAGE_LINES: isize = 10;

/// The meaning of `event` in the current state; `None` if it has none.
pub fn message_for(model: &Model, event: Event) -> Option<Message> {
    match event {
        Event::Key(key) if key.kind != KeyEventKind::Release => key_message(model, &key_name(key)?),
        Event::Mouse(mouse) if model.config().mouse => mouse_message(model, mouse),
        Event::Paste(text) => Some(Message::Input(Input::Paste(text))),
        Event::Resize(width, height) => Some(Message::Resized(Size::new(width, height))),
        Event::FocusGained => Some(Message::Focused),
        Event::Key(_) | Event::Mouse(_) | Event::FocusLost => None,
    }
}

fn key_message(model: &Model, key: &str) -> Option<Message> {
    let action = model.config().keys.action(key);
    if key == INTERRUPT {
        return Some(Message::Interrupt);
    }
    // Nobody can confirm what the screen does not show.
    if is_too_small(model) {
        return (action == Some(Action::Quit)).then_some(Message::Interrupt);
    }
    if model.overlay.is_none() {
        return action.map(Message::Action);
    }
    let global = action.filter(|action| matches!(action, Action::Suspend | Action::Redraw));
    input(key).map(Message::Input).or(global.map(Message::Action))
}

fn input(key: &str) -> Option<Input> {
    Some(match key {
        "enter" | "ctrl-j" => Input::Submit,
        "esc" => Input::Cancel,
        "backspace" | "ctrl-h" => Input::Backspace,
        "ctrl-u" => Input::Clear,
        "tab" | "right" => Input::Next,
        "shift-tab" | "left" => Input::Previous,
        "down" => Input::Scroll(1),
        "up" => Input::Scroll(-1),
        "pgdn" => Input::Scroll(PAGE_LINES),
        "pgup" => Input::Scroll(-PAGE_LINES),
        "end" => Input::Scroll(isize::MAX),
        "home" => Input::Scroll(isize::MIN),
        "space" => Input::Character(' '),
        _ => Input::Character(key.parse().ok()?),
    })
}

fn mouse_message(model: &Model, mouse: MouseEvent) -> Option<Message> {
    let position = Position::new(mouse.column, mouse.row);
    let wheel = |rows| match model.overlay {
        Some(_) => Message::Input(Input::Scroll(rows)),
        None => Message::Wheel(position, rows),
    };
    match mouse.kind {
        MouseEventKind::ScrollDown => Some(wheel(WHEEL_ROWS)),
        MouseEventKind::ScrollUp => Some(wheel(-WHEEL_ROWS)),
        MouseEventKind::Down(MouseButton::Left) if model.overlay.is_none() => {
            Some(Message::Click(position))
        }
        _ => None,
    }
}
