//! The positions of the entries and comments in a YAML text.

use std::fmt::Write;

use serde_saphyr::granit_parser::{self, Options};

use super::build;

/// Index of an entry in [`Layout::entries`].
pub(super) type Id = usize;

/// The entries of a document in the order of the text, and its comments.
#[derive(Debug, Default)]
pub(super) struct Layout {
    pub(super) entries: Vec<LayoutEntry>,
    /// Entries of the root.
    pub(super) top: Vec<Id>,
    pub(super) comments: Vec<Comment>,
}

/// An entry of a mapping, or an item of a list.
#[derive(Debug)]
pub(super) struct LayoutEntry {
    /// The entry that contains this one; `None` for entries of the root.
    pub(super) parent: Option<Id>,
    /// The key in a mapping; `None` for an item.
    pub(super) key: Option<String>,
    /// The line where it starts, counted from 0.
    pub(super) line: usize,
    /// The column of its key or dash.
    pub(super) column: usize,
    /// The line where it ends.
    pub(super) last_line: usize,
    /// Whether it is inside brackets.
    pub(super) in_flow: bool,
    /// The form of its value.
    pub(super) shape: Shape,
    pub(super) children: Vec<Id>,
}

/// The form of a value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Shape {
    /// A scalar, and whether a comment can follow on its first line.
    Scalar { text: String, open: bool },
    /// A mapping or list with one entry per line.
    Block,
    /// A mapping or list in brackets.
    Flow,
}

/// A comment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Comment {
    /// The text, including the `#`.
    pub(super) text: String,
    pub(super) line: usize,
    pub(super) column: usize,
    /// Whether it is the only text on its line.
    pub(super) own_line: bool,
    /// Whether an empty line follows.
    pub(super) before_blank: bool,
}

/// Parser options without a limit on consecutive comments.
pub(super) fn options() -> Options {
    granit_parser::options! { max_buffered_comment_events: usize::MAX }
}

// === impl Layout ===

impl Layout {
    /// The layout of `text`; `None` if it is not valid YAML.
    pub(super) fn of(text: &str) -> Option<Self> {
        let mut layout = build::build(text)?;
        layout.extend_last_lines();
        Some(layout)
    }

    /// The entries in `parent`, or of the root.
    pub(super) fn children(&self, parent: Option<Id>) -> &[Id] {
        parent.map_or(&self.top, |parent| &self.entries[parent].children)
    }

    /// The child of `parent` under `key`.
    pub(super) fn child(&self, parent: Option<Id>, key: &str) -> Option<Id> {
        let is = |id: &Id| self.entries[*id].key.as_deref() == Some(key);
        self.children(parent).iter().copied().find(is)
    }

    /// The value of an entry as text, independent of the order of keys and the YAML style.
    pub(super) fn content(&self, id: Id) -> String {
        let entry = &self.entries[id];
        match &entry.shape {
            Shape::Scalar { text, .. } => format!("{text:?}"),
            Shape::Block | Shape::Flow => {
                let mut parts: Vec<String> =
                    entry.children.iter().map(|id| self.part(*id)).collect();
                if entry.children.iter().any(|id| self.entries[*id].key.is_some()) {
                    parts.sort_unstable();
                }
                format!("({})", parts.join(" "))
            }
        }
    }

    fn part(&self, id: Id) -> String {
        let mut part = String::new();
        if let Some(key) = &self.entries[id].key {
            let _ = write!(part, "{key:?}:");
        }
        part + &self.content(id)
    }

    /// Extends each entry to the last line of the entries in it.
    fn extend_last_lines(&mut self) {
        for id in (0..self.entries.len()).rev() {
            let LayoutEntry { parent, last_line, .. } = self.entries[id];
            if let Some(parent) = parent {
                let parent_line = &mut self.entries[parent].last_line;
                *parent_line = last_line.max(*parent_line);
            }
        }
    }
}
