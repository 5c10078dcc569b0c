//! The visible rows of a list.

use std::borrow::Cow;

use ratatui::layout::{Margin, Rect};

use super::canvas::{Canvas, shrink, style, total_width};
use crate::layout::{cells, rows_area, split_left};
use crate::line::{Tone, width};
use crate::list::List;
use crate::model::{Model, Pane};
use crate::row::Columns;

/// The width of the signs before a row.
const GUTTER: u16 = 2;

/// A wider cell is cut before other columns are left out for it.
const LONG_CELL: u16 = 30;

pub(super) fn draw(model: &Model, canvas: &mut Canvas<'_>, pane: Pane, frame: Rect) {
    let (list, area) = (model.list(pane), rows_area(frame));
    let rows = list.shown().iter().enumerate().skip(list.offset()).take(area.height.into());
    let texts: Vec<Vec<Cow<'_, str>>> = rows
        .clone()
        .map(|(_, row)| row.cells.iter().map(|cell| cell.format(model.now)).collect())
        .collect();
    let (_, titles) = split_left(frame.inner(Margin::new(1, 1)), GUTTER);
    let (shown, widths) = fitting_columns(list.columns, &texts, titles.width);
    let title = |column: &usize| (list.columns.titles[*column], style(Tone::Strong));
    canvas.columns(titles, &widths, shown.iter().map(title));
    for (((position, row), texts), line) in rows.zip(&texts).zip(area.rows()) {
        let style = match (position == list.cursor(), model.pane == pane) {
            (true, true) => style(row.tone).reversed(),
            (true, false) => style(row.tone).bold(),
            (false, _) => style(row.tone),
        };
        canvas.highlight(line, style);
        let rest = canvas.text(line, &signs(list, position), style);
        canvas.columns(rest, &widths, shown.iter().map(|column| (&texts[*column], style)));
    }
}

/// Signs repeat what styles show, for terminals without them.
fn signs(list: &List, position: usize) -> String {
    let cursor = if position == list.cursor() { '>' } else { ' ' };
    let state = match (list.is_marked(position), list.shown()[position].is_changed) {
        (true, _) => '*',
        (false, true) => '~',
        (false, false) => ' ',
    };
    format!("{cursor}{state}")
}

/// The positions of the columns that fit, and their widths.
fn fitting_columns(
    columns: &Columns,
    rows: &[Vec<Cow<'_, str>>],
    available: u16,
) -> (Vec<usize>, Vec<u16>) {
    let widest = |(column, title): (usize, &&str)| {
        cells(rows.iter().map(|row| width(&row[column])).fold(title.len(), usize::max))
            .min(available)
    };
    let widest: Vec<u16> = columns.titles.iter().enumerate().map(widest).collect();
    let mut shown: Vec<usize> = (0..columns.titles.len()).collect();
    for title in columns.optional {
        let needed: Vec<u16> = shown.iter().map(|column| widest[*column].min(LONG_CELL)).collect();
        if total_width(&needed) > available {
            shown.retain(|column| columns.titles[*column] != *title);
        }
    }
    let mut widths: Vec<u16> = shown.iter().map(|column| widest[*column]).collect();
    shrink(&mut widths, available);
    (shown, widths)
}
