//! Changes the model for a message.

use std::mem;

use crate::dialog::Overlay;
use crate::layout;
use crate::line::Tone;
use crate::message::{Effect, FlowEvent, Input, Message, StoreEvent};
use crate::model::{Link, Model, Pane, Tab};
use crate::row::Row;

mod action;
mod change;
mod decide;
mod dialog;
mod namespace;
mod navigate;
mod prompt;

/// Applies `message`, and returns what the caller has to do.
pub fn update(model: &mut Model, message: Message) -> Vec<Effect> {
    if matches!(message, Message::Action(_) | Message::Input(_)) {
        model.notices.dismiss();
        model.is_tab_chosen = true;
    }
    match message {
        Message::Action(action) => action::perform(model, action),
        Message::Input(input) => on_input(model, &input),
        Message::Interrupt => model.effects.push(Effect::Quit),
        Message::Click(position) => navigate::click(model, position),
        Message::Wheel(position, rows) => navigate::wheel(model, position, rows),
        Message::Focused => model.focused_at = Some(model.now),
        Message::Resized(size) => model.size = size,
        Message::Drawn => {
            model.namespaces.has_unseen_change = false;
            if let Some(Overlay::Dialog(dialog)) = &mut model.overlay {
                dialog.is_drawn = true;
            }
        }
        Message::Tick(now) => {
            model.now = now;
            change::start_after_wait(model);
        }
        Message::Namespaces(event) => namespace::on_event(model, event),
        Message::Store(event) => on_store_event(model, event),
        Message::Flows(event) => on_flow_event(model, event),
        Message::Checked(command, outcome) => change::on_checked(model, command, outcome),
        Message::Finished(outcome) => change::on_finished(model, outcome),
        Message::Notice(line) => model.notices.show(line, model.now),
    }
    follow_selection(model);
    mem::take(&mut model.effects)
}

/// Each handler takes the overlay, and puts it back unless the input closes it.
fn on_input(model: &mut Model, input: &Input) {
    match model.overlay.take() {
        Some(Overlay::Filter(field)) => prompt::filter(model, field, input),
        Some(Overlay::Jump(field)) => prompt::jump(model, field, input),
        Some(Overlay::Help { query, cursor }) => prompt::help(model, query, cursor, input),
        Some(Overlay::Dialog(dialog)) => dialog::on_input(model, dialog, input),
        None => {}
    }
}

fn on_store_event(model: &mut Model, event: StoreEvent) {
    match event {
        StoreEvent::Cached(objects, time) => model.objects.set_cached(objects, time),
        StoreEvent::Listed(objects) => {
            model.objects.link = Link::Live;
            model.objects.set_all(objects);
            show_first_tab(model);
        }
        StoreEvent::Changed(object) => model.objects.set(&object.key(), Some(object)),
        StoreEvent::Deleted(key) => model.objects.set(&key, None),
        StoreEvent::Failed(error, retry_in) => {
            model.notices.log(&Tone::Bad.line(&error), model.now);
            model.objects.link.fail(error, retry_in, model.now);
        }
        StoreEvent::User(name) => model.user = Some(name),
        StoreEvent::Forbidden => {
            model.is_forbidden = true;
            model.notify(Tone::Plain, "read-only: you may not change proposals or policies here");
        }
    }
}

/// Starts with the first tab that has something to decide.
fn show_first_tab(model: &mut Model) {
    let tabs = [Tab::Proposals, Tab::Violations, Tab::Policies];
    let filled = tabs.into_iter().find(|tab| model.tab_list(*tab).total() > 0);
    if !mem::replace(&mut model.is_tab_chosen, true) {
        model.tab = filled.unwrap_or(model.tab);
    }
}

fn on_flow_event(model: &mut Model, event: FlowEvent) {
    let Some(link) = &mut model.flows.link else { return };
    match event {
        FlowEvent::Connected => *link = Link::Live,
        FlowEvent::Flow(flow) => model.flows.add(&flow),
        FlowEvent::Lost(count) => model.flows.lost = model.flows.lost.saturating_add(count),
        FlowEvent::Failed(error, retry_in) => {
            model.notices.log(&Tone::Bad.line(&error), model.now);
            link.fail(error, retry_in, model.now);
        }
    }
}

/// Shows the selected object in the other panes, and keeps the cursors visible.
fn follow_selection(model: &mut Model) {
    if model.tab.has_rules() {
        let key = model.list(Pane::List).selected().and_then(Row::object).cloned();
        // If the open object disappears, the next key must not decide on another one.
        if key != model.review.key {
            model.pane = Pane::List;
        }
        model.review.show(&model.objects, key.as_ref());
    }
    for (pane, area) in layout::panes(model) {
        if pane != Pane::Detail {
            model.list_mut(pane).scroll_to_cursor(layout::rows_area(area).height.into());
        }
    }
}
