//! Inserts the text of new items into a list, in the style that the list has.

use serde_json::{Value, json};

use super::node::{Node, Shape};
use super::style::Style;

/// Appends `items` to the list `key` of `mapping`; `None` if it has another value.
pub(super) fn append(
    text: &str,
    mapping: &Node,
    key: &str,
    items: &[Value],
    style: &Style,
) -> Option<String> {
    let Some((name, list)) = mapping.entry(key) else {
        return add_entry(text, mapping, key, items, style);
    };
    let column = column(text, name.range.start);
    match list.shape {
        Shape::List if !list.is_flow => {
            let lines = text[name.range.end..].lines().skip(1);
            let dash = lines
                .map(|line| (indentation(line), line))
                .find(|(width, line)| line[*width..].starts_with('-'))?
                .0;
            let has_flow_items =
                list.children.last().is_some_and(|last| last.is_flow && !last.children.is_empty());
            let lines = if has_flow_items {
                items.iter().map(|item| format!("{:dash$}- {}", "", style.flow(item))).collect()
            } else {
                style.block(&json!(items), dash)
            };
            Some(insert_lines(text, list.range.end, dash, &style.join(&lines), style))
        }
        Shape::List if mapping.is_flow || !list.children.is_empty() => {
            Some(insert_flow(text, list, items.iter().map(|item| style.flow(item)), style))
        }
        // An empty list or null gives way to a block.
        Shape::List | Shape::Scalar(_) if !mapping.is_flow => {
            let colon = name.range.end + text[name.range.end..].find(':')? + 1;
            let end = if list.range.is_empty() { colon } else { list.range.end };
            // Comments may stand between the key and its value.
            let gap = text.get(colon..list.range.start.min(end)).filter(|gap| gap.contains('#'));
            let kept = colon + gap.map_or(0, |gap| gap.trim_end().len());
            let text = format!("{}{}", &text[..kept], &text[end..]);
            let lines = style.block(&json!(items), column + style.list_offset);
            Some(insert_lines(&text, kept, column, &style.join(&lines), style))
        }
        Shape::List | Shape::Scalar(_) | Shape::Alias | Shape::Mapping => None,
    }
}

fn add_entry(
    text: &str,
    mapping: &Node,
    key: &str,
    items: &[Value],
    style: &Style,
) -> Option<String> {
    if mapping.is_flow {
        let entry = format!("{}: {}", style.flow(&json!(key)), style.flow(&json!(items)));
        return Some(insert_flow(text, mapping, [entry].into_iter(), style));
    }
    let column = column(text, mapping.children.first()?.range.start);
    let lines = style.block(&json!({key: items}), column);
    Some(insert_lines(text, mapping.range.end, column, &style.join(&lines), style))
}

/// Inserts lines after that of `position`, and after the comments that are deeper than `column`.
fn insert_lines(text: &str, position: usize, column: usize, lines: &str, style: &Style) -> String {
    let mut rest = text[position..].split_inclusive('\n');
    let own = rest.next().map_or(0, str::len);
    let is_inner_comment =
        |line: &&str| indentation(line) > column && line.trim_start().starts_with('#');
    let comments: usize = rest.take_while(is_inner_comment).map(str::len).sum();
    let (before, after) = text.split_at(position + own + comments);
    let line_break = if before.ends_with('\n') { "" } else { style.line_break };
    format!("{before}{line_break}{lines}{after}")
}

/// Inserts entries after the last one within brackets or braces, each in its own line if the first has one.
fn insert_flow(
    text: &str,
    collection: &Node,
    entries: impl Iterator<Item = String>,
    style: &Style,
) -> String {
    let start = collection.range.start + 1;
    let separator = match collection.children.first().map(|first| first.range.start) {
        Some(first) if text[start..first].contains('\n') => {
            format!(",{}{}", style.line_break, &text[first - column(text, first)..first])
        }
        Some(_) | None => ", ".to_owned(),
    };
    let added = entries.collect::<Vec<_>>().join(&separator);
    match collection.content_end() {
        Some(end) => format!("{}{separator}{added}{}", &text[..end], &text[end..]),
        None => format!("{}{added}{}", &text[..start], &text[start..]),
    }
}

fn column(text: &str, position: usize) -> usize {
    position - text[..position].rfind('\n').map_or(0, |end| end + 1)
}

fn indentation(line: &str) -> usize {
    line.len() - line.trim_start_matches(' ').len()
}
