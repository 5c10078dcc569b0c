//! Finds the entry that a comment belongs to.

use super::layout::{Comment, Id, Layout, LayoutEntry, Shape};

/// The part of the document that a comment belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Anchor {
    /// The entry below it.
    Above(Id),
    /// The entry on its line.
    SameLine(Id),
    /// The end of the value of an entry, or of the document.
    End(Option<Id>),
}

/// Finds the part of the document that `comment` belongs to.
pub(super) fn anchor(layout: &Layout, comment: &Comment) -> Anchor {
    if !comment.own_line
        && let Some(id) = entry_at_line(layout, comment.line)
    {
        return Anchor::SameLine(id);
    }
    if let Some(owner) = brackets(layout, comment.line) {
        let children = layout.entries[owner].children.iter().copied();
        let next = children.into_iter().find(|id| layout.entries[*id].line > comment.line);
        return next.map_or(Anchor::End(Some(owner)), Anchor::Above);
    }
    let next = layout.entries.iter().position(|entry| entry.line > comment.line);
    let outer = next.map(|id| layout.entries[id].column);
    // A comment that is indented more than the next entry belongs to the end of the block before
    // it.
    if outer.is_none_or(|outer| comment.column > outer)
        && let Some(id) = last_within(layout, comment, outer)
    {
        return Anchor::End(layout.entries[id].parent);
    }
    next.map_or(Anchor::End(None), Anchor::Above)
}

/// The entry that a comment at the end of `line` belongs to: the innermost one that starts on the
/// line outside brackets, else inside brackets, else the innermost one that continues on the line.
fn entry_at_line(layout: &Layout, line: usize) -> Option<Id> {
    let last = |matches: &dyn Fn(&LayoutEntry) -> bool| layout.entries.iter().rposition(matches);
    last(&|entry| entry.line == line && !entry.in_flow)
        .or_else(|| last(&|entry| entry.line == line))
        .or_else(|| last(&|entry| entry.line < line && line <= entry.last_line))
}

/// The innermost entry whose value is in brackets around `line`.
fn brackets(layout: &Layout, line: usize) -> Option<Id> {
    layout.entries.iter().rposition(|entry| {
        entry.shape == Shape::Flow && entry.line <= line && line < entry.last_line
    })
}

/// The last entry of the innermost block before the comment that the comment can belong to.
fn last_within(layout: &Layout, comment: &Comment, outer: Option<usize>) -> Option<Id> {
    let mut current = layout.entries.iter().rposition(|entry| entry.line < comment.line);
    while let Some(id) = current {
        let entry = &layout.entries[id];
        let is_within = outer.is_none_or(|outer| entry.column > outer);
        if entry.column <= comment.column && is_within && !entry.in_flow {
            return Some(id);
        }
        current = entry.parent;
    }
    None
}
