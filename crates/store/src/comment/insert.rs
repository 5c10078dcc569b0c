//! Inserts comments into a YAML text.

use std::collections::BTreeMap;

use super::anchor::{Anchor, anchor};
use super::layout::{Comment, Id, Layout, LayoutEntry, Shape};
use super::pair::Pairs;

/// The comments that are added to a line.
#[derive(Debug, Default)]
struct Additions<'a> {
    above: Vec<&'a Comment>,
    same_line: Option<&'a Comment>,
    /// With the column of each.
    below: Vec<(usize, &'a Comment)>,
}

/// Inserts the comments of `old` into the text `new`, whose layout is `target`.
pub(super) fn insert(new: &str, old: &Layout, target: &Layout, pairs: &Pairs) -> String {
    let mut writer = Writer { target, lines: BTreeMap::new(), rest: Vec::new() };
    for comment in &old.comments {
        match anchor(old, comment) {
            Anchor::Above(id) => match pairs.get(&id) {
                Some(id) => writer.above(*id, comment),
                None => writer.end(old, pairs, old.entries[id].parent, comment),
            },
            Anchor::SameLine(id) => match pairs.get(&id) {
                Some(id) => writer.same_line(*id, comment),
                None => writer.end(old, pairs, old.entries[id].parent, comment),
            },
            Anchor::End(owner) => writer.end(old, pairs, owner, comment),
        }
    }
    writer.write(new)
}

struct Writer<'a> {
    target: &'a Layout,
    lines: BTreeMap<usize, Additions<'a>>,
    /// Comments for the end of the text.
    rest: Vec<&'a Comment>,
}

// === impl Writer ===

impl<'a> Writer<'a> {
    fn above(&mut self, id: Id, comment: &'a Comment) {
        let line = self.target.entries[id].line;
        self.lines.entry(line).or_default().above.push(comment);
    }

    fn same_line(&mut self, id: Id, comment: &'a Comment) {
        let entry = &self.target.entries[id];
        let is_taken = self.target.comments.iter().any(|own| own.line == entry.line);
        let additions = self.lines.entry(entry.line).or_default();
        if additions.same_line.is_some() || is_taken || !takes_comment(entry) {
            additions.above.push(comment);
        } else {
            additions.same_line = Some(comment);
        }
    }

    /// Adds a comment to the end of `owner`, or of the nearest enclosing block that still exists.
    fn end(&mut self, old: &Layout, pairs: &Pairs, owner: Option<Id>, comment: &'a Comment) {
        let mut owner = owner;
        while let Some(id) = owner {
            let entry = pairs.get(&id).map(|id| &self.target.entries[*id]);
            if let Some((entry, first)) = entry.and_then(|entry| Some((entry, first(entry)?))) {
                let column = self.target.entries[first].column;
                let below = &mut self.lines.entry(entry.last_line).or_default().below;
                below.push((column, comment));
                return;
            }
            owner = old.entries[id].parent;
        }
        self.rest.push(comment);
    }

    fn write(self, new: &str) -> String {
        let mut text = String::with_capacity(new.len() + 256);
        let first = self.target.entries.first().map(|entry| entry.line);
        for (number, line) in new.split_inclusive('\n').enumerate() {
            let Some(additions) = self.lines.get(&number) else {
                text.push_str(line);
                continue;
            };
            let indent = line.len() - line.trim_start_matches(' ').len();
            for comment in &additions.above {
                push(&mut text, indent, comment);
                if comment.before_blank && first == Some(number) {
                    text.push('\n');
                }
            }
            push_line(&mut text, line, additions.same_line);
            let mut below = additions.below.clone();
            // Comments of inner blocks come first.
            below.sort_by_key(|(column, _)| std::cmp::Reverse(*column));
            for (column, comment) in below {
                end_line(&mut text);
                push(&mut text, column, comment);
            }
        }
        for comment in &self.rest {
            end_line(&mut text);
            push(&mut text, 0, comment);
        }
        text
    }
}

/// The first entry in the value of `entry`, if that is a block.
fn first(entry: &LayoutEntry) -> Option<Id> {
    match entry.shape {
        Shape::Block => entry.children.first().copied(),
        Shape::Flow | Shape::Scalar { .. } => None,
    }
}

/// Whether a comment can follow at the end of the first line of the entry.
fn takes_comment(entry: &LayoutEntry) -> bool {
    match &entry.shape {
        Shape::Scalar { open, .. } => *open && !entry.in_flow,
        Shape::Block => !entry.in_flow,
        Shape::Flow => !entry.in_flow && entry.line == entry.last_line,
    }
}

fn push(text: &mut String, column: usize, comment: &Comment) {
    text.extend(std::iter::repeat_n(' ', column));
    text.push_str(&comment.text);
    text.push('\n');
}

fn push_line(text: &mut String, line: &str, same_line: Option<&Comment>) {
    let Some(comment) = same_line else {
        text.push_str(line);
        return;
    };
    text.push_str(line.trim_end_matches('\n'));
    text.push(' ');
    text.push_str(&comment.text);
    text.push('\n');
}

fn end_line(text: &mut String) {
    if !text.is_empty() && !text.ends_with('\n') {
        text.push('\n');
    }
}
