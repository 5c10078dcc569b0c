//! Moves between rows, panes, tabs and namespaces.

use jiff::SignedDuration;
use ratatui::layout::{Position, Rect};

use super::namespace;
use crate::dialog::Control;
use crate::filter::Filter;
use crate::layout;
use crate::line::wrap;
use crate::message::Effect;
use crate::model::{Format, Link, Model, Pane, Place, Tab};

const DOUBLE_CLICK_TIME: SignedDuration = SignedDuration::from_millis(400);

/// A click this soon after the window got the focus is the one that focused it.
const FOCUS_CLICK_TIME: SignedDuration = SignedDuration::from_millis(150);

pub(super) fn open(model: &mut Model) {
    let list = model.list(model.pane);
    let Some(row) = list.selected() else { return };
    if model.tab == Tab::Namespaces {
        namespace::open(model);
    } else if model.pane == Pane::List && model.tab.has_rules() {
        model.pane = Pane::Rules;
    } else {
        model.open_dialog("Evidence", row.describe(list.columns, model.now), Control::close());
    }
}

pub(super) fn back(model: &mut Model) {
    let has_rows = model.pane != Pane::Detail;
    let list = model.focused_list();
    if has_rows && list.has_marks() {
        list.clear_marks();
    } else if has_rows && !list.filter().text().is_empty() {
        list.set_filter(Filter::default());
    } else if model.tab == Tab::Connections {
        model.tab = Tab::Namespaces;
    } else {
        model.pane = if has_rows { Pane::List } else { Pane::Rules };
    }
}

pub(super) fn next_pane(pane: Pane) -> Pane {
    match pane {
        Pane::List => Pane::Rules,
        Pane::Rules => Pane::Detail,
        Pane::Detail => Pane::List,
    }
}

/// Goes to the diff, or switches the format if the user already looks at it.
pub(super) fn switch_detail(model: &mut Model) {
    if model.pane == Pane::List || area(model, Pane::Detail).is_empty() {
        return show_diff(model);
    }
    model.review.scroll = 0;
    model.review.format = match model.review.format {
        Format::Diff => Format::Yaml,
        Format::Yaml => Format::Diff,
    };
}

pub(super) fn show_diff(model: &mut Model) {
    (model.pane, model.review.format, model.review.scroll) = (Pane::Detail, Format::Diff, 0);
}

/// Flows are only streamed once the user has opened their tab.
pub(super) fn show_tab(model: &mut Model, tab: Tab) {
    (model.tab, model.pane) = (tab, Pane::List);
    let is_cluster = !matches!(model.settings.place, Place::Folder(_));
    if tab == Tab::Flows && is_cluster && model.flows.link.is_none() {
        model.flows.link = Some(Link::loading(model.now));
        model.effects.push(Effect::FollowFlows);
    }
}

/// Shows all namespaces; from there the last single one, or else that of the selected row.
pub(super) fn switch_scope(model: &mut Model) {
    if model.objects.namespace.is_some() {
        model.settings.namespace.clone_from(&model.objects.namespace);
        return watch(model, None);
    }
    let namespace = model.settings.namespace.as_deref().or(model.current_namespace());
    watch(model, namespace.map(str::to_owned));
}

pub(super) fn watch(model: &mut Model, namespace: Option<String>) {
    model.effects.push(Effect::Watch(namespace.clone()));
    if let Some(name) = namespace.as_ref().filter(|_| model.tab == Tab::Connections)
        && model.namespaces.open != namespace
    {
        model.namespaces.open(name.clone(), model.now);
    }
    model.objects.reload(namespace, model.now);
    model.flows.reset();
    model.is_forbidden = false;
    show_tab(model, model.tab);
}

pub(super) fn scroll(model: &mut Model, pane: Pane, rows: isize) {
    if pane == Pane::Detail {
        let area = layout::text_area(area(model, pane));
        let last = wrap(&model.review.detail, area.width).len().saturating_sub(area.height.into());
        model.review.scroll = model.review.scroll.saturating_add_signed(rows).min(last);
    } else {
        let list = model.list_mut(pane);
        list.select(list.cursor().saturating_add_signed(rows));
    }
}

/// The number of rows in the focused pane.
pub(super) fn page(model: &Model) -> isize {
    usize::from(layout::rows_area(area(model, model.pane)).height).cast_signed()
}

pub(super) fn wheel(model: &mut Model, position: Position, rows: isize) {
    if let Some((pane, _)) = pane_at(model, position) {
        scroll(model, pane, rows);
    }
}

pub(super) fn click(model: &mut Model, position: Position) {
    let now = model.now;
    if model.focused_at.take().is_some_and(|time| now.duration_since(time) < FOCUS_CLICK_TIME) {
        return;
    }
    let Some((pane, area)) = pane_at(model, position) else { return };
    model.pane = pane;
    let (rows, list) = (layout::rows_area(area), model.focused_list());
    let row = list.offset() + usize::from(position.y.saturating_sub(rows.y));
    if pane == Pane::Detail || !rows.contains(position) || row >= list.shown().len() {
        return;
    }
    list.select(row);
    let last = model.last_click.replace((position, now));
    if last.is_some_and(|(at, time)| at == position && now.duration_since(time) < DOUBLE_CLICK_TIME)
    {
        open(model);
    }
}

/// The area of a pane; empty if it is hidden.
fn area(model: &Model, pane: Pane) -> Rect {
    let mut panes = layout::panes(model).into_iter();
    panes.find_map(|(own, area)| (own == pane).then_some(area)).unwrap_or_default()
}

fn pane_at(model: &Model, position: Position) -> Option<(Pane, Rect)> {
    layout::panes(model).into_iter().find(|(_, area)| area.contains(position))
}
