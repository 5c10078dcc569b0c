//! Splits a YAML text into its documents.

use std::ops::Range;

use memchr::memmem;

/// The position of a document and of its content.
///
/// ```text
/// # a comment above the marker belongs to the document           <- whole
/// ---
/// kind: …                                                        <- body
/// ...
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Span {
    /// The whole document, from the end of the previous one.
    pub(super) whole: Range<usize>,
    /// The content between the markers.
    pub(super) body: Range<usize>,
}

/// Splits `text` at its document markers. A marker at the start of a line always ends a document,
/// also inside a block scalar.
pub(super) fn split(text: &str) -> Vec<Span> {
    let mut spans = Vec::new();
    let mut whole = 0;
    let mut body = 0;
    // The text above the first marker is a document, or only directives and comments.
    let mut is_prefix = true;
    let mut end_of_body = None;
    for (start, line) in marker_candidates(text) {
        if is_marker(line, "...") {
            end_of_body.get_or_insert(start);
        } else if is_marker(line, "---") {
            let content = end_of_body.unwrap_or(start);
            let only_prefix = is_prefix && is_blank(&text[body..content]);
            if !only_prefix {
                spans.push(Span { whole: whole..start, body: body..content });
                whole = start;
            }
            is_prefix = false;
            end_of_body = None;
            body = after_marker(start, line);
        }
    }
    spans.push(Span { whole: whole..text.len(), body: body..end_of_body.unwrap_or(text.len()) });
    spans
}

/// Number of lines before `position`.
pub(super) fn lines_before(text: &str, position: usize) -> usize {
    memchr::memchr_iter(b'\n', &text.as_bytes()[..position]).count()
}

/// The lines with three dashes or three dots, each with its position. Most files have none.
fn marker_candidates(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let found = ["---", "..."].iter().flat_map(|marker| memmem::find_iter(text.as_bytes(), marker));
    let mut positions: Vec<usize> = found.collect();
    positions.sort_unstable();
    let mut end = 0;
    positions.into_iter().filter_map(move |position| {
        let start = end + text.get(end..position)?.rfind('\n').map_or(0, |newline| newline + 1);
        let line = text[start..].split_inclusive('\n').next()?;
        end = start + line.len();
        Some((start, line))
    })
}

fn is_marker(line: &str, marker: &str) -> bool {
    // A byte-order mark may precede the first marker.
    line.trim_start_matches('\u{feff}')
        .strip_prefix(marker)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with([' ', '\t', '\r', '\n']))
}

/// The start of the content: after the line of the marker, or on that line if it has content.
fn after_marker(start: usize, line: &str) -> usize {
    let marker = start + line.find("---").unwrap_or_default() + 3;
    let rest = line[marker - start..].trim();
    if rest.is_empty() || rest.starts_with('#') { start + line.len() } else { marker }
}

/// Whether the text contains only blank lines, comments and directives.
fn is_blank(text: &str) -> bool {
    text.trim_start_matches('\u{feff}').lines().all(|line| {
        let line = line.trim();
        line.is_empty() || line.starts_with(['#', '%'])
    })
}

#[cfg(test)]
mod tests;
