//! Lines of text that are safe to show in a terminal.

use netenf_proposals::text::escaped_line;
use ratatui::text::Span;

/// What a text means. The view chooses a style for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tone {
    /// Ordinary text.
    Plain,
    /// Secondary text.
    Faint,
    /// A heading.
    Strong,
    /// Keys, commands and the focus.
    Accent,
    /// Added, allowed or passed.
    Good,
    /// Needs attention.
    Warning,
    /// Removed, denied or failed.
    Bad,
}

/// One line without control characters.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Line {
    pub(crate) tone: Tone,
    text: String,
}

/// The number of columns that `text` takes in a terminal.
pub(crate) fn width(text: &str) -> usize {
    Span::raw(text).width()
}

/// Wraps lines to `columns`, between words where possible.
pub(crate) fn wrap<'a>(lines: impl IntoIterator<Item = &'a Line>, columns: u16) -> Vec<Line> {
    let mut wrapped = Vec::new();
    for line in lines {
        let mut rest = line.text();
        while let Some(end) = line_break(rest, columns.into()) {
            wrapped.push(Line { tone: line.tone, text: rest[..end].to_owned() });
            rest = rest[end..].trim_start();
        }
        wrapped.push(Line { tone: line.tone, text: rest.to_owned() });
    }
    wrapped
}

// === impl Tone ===

impl Tone {
    /// A line in this tone.
    pub fn line(self, text: impl AsRef<str>) -> Line {
        Line { tone: self, text: escaped_line(text.as_ref()) }
    }
}

// === impl Line ===

impl Line {
    /// What it means.
    pub fn tone(&self) -> Tone {
        self.tone
    }

    /// The escaped text.
    pub fn text(&self) -> &str {
        &self.text
    }
}

/// Where the first line of `text` ends; `None` if all of it fits.
fn line_break(text: &str, columns: usize) -> Option<usize> {
    if text.len() <= columns {
        return None;
    }
    let mut used = 0;
    let (limit, _) = text.char_indices().find(|(at, character)| {
        used += width(character.encode_utf8(&mut [0; 4]));
        used > columns && *at > 0
    })?;
    Some(
        text[..limit].rfind(' ').filter(|space| !text[..*space].trim().is_empty()).unwrap_or(limit),
    )
}
