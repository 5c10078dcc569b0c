//! The panes with their titles.

use ratatui::layout::Rect;

use super::canvas::Canvas;
use super::{status, summary, table};
use crate::layout::text_area;
use crate::line::wrap;
use crate::model::{Format, Model, Pane, Tab};
use crate::row::age;

pub(super) fn draw(model: &Model, canvas: &mut Canvas<'_>, pane: Pane, area: Rect) {
    canvas.frame(area, &title(model, pane), model.pane == pane && model.dialog().is_none());
    let (list, inner) = (model.list(pane), text_area(area));
    if pane == Pane::Detail {
        let lines = wrap(&model.review.detail, inner.width);
        return canvas.scrolled(area, inner, &lines, model.review.scroll);
    }
    let mut remarks = remarks(model, pane);
    if list.shown().is_empty() {
        canvas.lines(inner, &wrap(&status::without_rows(model, pane), inner.width));
    } else {
        table::draw(model, canvas, pane, area);
        remarks.push(format!("{} of {}", list.cursor() + 1, list.shown().len()));
    }
    if !remarks.is_empty() {
        canvas.caption(area, &remarks.join(", "));
    }
}

fn title(model: &Model, pane: Pane) -> String {
    let filter = match model.list(pane).filter().text() {
        "" => String::new(),
        text => format!(" /{text}"),
    };
    let object = model.review.key.as_ref().map(|key| format!(" of {}/{}", key.namespace, key.name));
    let object = object.unwrap_or_default();
    match (pane, model.review.format) {
        (Pane::List, _) if model.tab == Tab::Connections => summary::title(model) + &filter,
        (Pane::List, _) => format!("{}{filter}", model.tab.name()),
        (Pane::Rules, _) => format!("rules{filter}{object}"),
        (Pane::Detail, Format::Diff) => format!("diff{object}"),
        (Pane::Detail, Format::Yaml) => format!("YAML{object}"),
    }
}

/// What the lower border says about a list.
fn remarks(model: &Model, pane: Pane) -> Vec<String> {
    let (list, flows, violations) = (model.list(pane), &model.flows, &model.objects.violations);
    let paused = |count| format!("PAUSED +{count}");
    let mut remarks = match model.tab {
        Tab::Namespaces | Tab::Connections => Vec::new(),
        Tab::Proposals | Tab::Policies => {
            let count = model.review.new_rules;
            vec![
                (pane == Pane::Rules && count > 0)
                    .then(|| format!("+{count} new since you opened")),
            ]
        }
        Tab::Violations => vec![
            violations.paused.map(paused),
            violations.cleared_at.map(|time| format!("cleared {} ago", age(time, model.now))),
        ],
        Tab::Flows => vec![
            flows.paused.map(paused),
            (flows.lost > 0).then(|| format!("{} lost", flows.lost)),
            Some(format!("{} received", flows.received)),
        ],
    };
    remarks.extend([
        list.is_following.then(|| "following".to_owned()),
        list.order().column.map(|column| format!("by {}", list.columns.titles[column])),
        list.order().is_reversed.then(|| "reversed".to_owned()),
    ]);
    remarks.into_iter().flatten().collect()
}
