//! Splits YAML into its documents, and the Lists in it into their items.

use std::io::{self, BufRead};

use super::unexpected::{self, Unexpected};
use super::{MAX_OBJECT, Part, PartKind, read_line};

/// Finds documents and items by their indentation, without parsing them.
pub(super) struct YamlParts {
    /// A line that was read and does not belong to a part yet.
    line: Vec<u8>,
    /// Its number, from 1.
    pub(super) number: usize,
    /// The document so far, without the items of its List.
    document: Part,
    /// The item so far.
    item: Part,
    items: Items,
    /// The number of document markers so far.
    documents: usize,
    /// Lines that belong to no object.
    pub(super) unexpected: Vec<Unexpected>,
}

/// Where the items of the document's List are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Items {
    /// None were found.
    Missing,
    /// The line `items:` was read.
    Expected,
    /// Their dashes are in this column.
    Column(usize),
    /// All were read.
    Complete,
}

impl YamlParts {
    /// Reads from the line `number` on.
    pub(super) fn new(number: usize) -> Self {
        Self {
            line: Vec::new(),
            number: number - 1,
            document: Part::new(PartKind::Document),
            item: Part::new(PartKind::Item),
            items: Items::Missing,
            documents: 0,
            unexpected: Vec::new(),
        }
    }

    /// What is known of the document, while its items are read.
    pub(super) fn document_so_far(&self) -> &[u8] {
        &self.document.text
    }

    /// The next document or item. Items come before their document.
    pub(super) fn next(&mut self, reader: &mut dyn BufRead) -> io::Result<Option<Part>> {
        loop {
            if self.unexpected.iter().any(|one| one.is_fatal) {
                return Ok(None);
            }
            if self.line.is_empty() && !self.read_line(reader)? {
                return Ok(self.take_item().or_else(|| self.take_document()));
            }
            if let Some(part) = self.use_line(reader)? {
                return Ok(Some(part));
            }
            if self.item.text.len().max(self.document.text.len()) > MAX_OBJECT {
                let item = self.take_item();
                return Ok(item.or_else(|| self.take_document()));
            }
        }
    }

    fn read_line(&mut self, reader: &mut dyn BufRead) -> io::Result<bool> {
        self.number += 1;
        read_line(reader, &mut self.line)
    }

    /// Adds the line to its part. If a part ends before the line, returns that part and keeps the
    /// line.
    fn use_line(&mut self, reader: &mut dyn BufRead) -> io::Result<Option<Part>> {
        let indent = self.line.iter().take_while(|byte| **byte == b' ').count();
        let content = self.line[indent..].trim_ascii_end();
        let is_blank = content.is_empty() || content.starts_with(b"#");
        let is_element = content == b"-" || content.starts_with(b"- ");
        if indent == 0 && !is_blank {
            if is_marker(content) {
                return Ok(self.end_document());
            }
            if let Some(unexpected) = unexpected::find(content, self.number) {
                if let Some(item) = self.take_item() {
                    return Ok(Some(item));
                }
                if unexpected.is_fatal
                    && let Some(document) = self.take_document()
                {
                    return Ok(Some(document));
                }
                return self.skip(reader, unexpected).map(|()| None);
            }
        }
        match self.items {
            Items::Column(column) => {
                if indent == column && is_element {
                    if let Some(item) = self.take_item() {
                        return Ok(Some(item));
                    }
                    // Without its dash, the text is that of an object.
                    self.line[indent] = b' ';
                    self.item.line = self.number;
                    self.item.document = self.documents;
                } else if !is_blank && indent <= column {
                    self.items = Items::Complete;
                    return Ok(self.take_item());
                }
                self.item.text.append(&mut self.line);
            }
            Items::Expected if is_element => {
                self.document.text.extend_from_slice(b"items: []\n");
                self.items = Items::Column(indent);
            }
            // A document can be a list of objects.
            Items::Missing if is_element && self.document.is_blank() => {
                self.items = Items::Column(indent);
            }
            Items::Expected if !is_blank => {
                self.document.text.extend_from_slice(b"items:\n");
                self.items = Items::Complete;
            }
            Items::Missing if content == b"items:" && indent == 0 => {
                self.items = Items::Expected;
                self.line.clear();
            }
            Items::Missing | Items::Expected | Items::Complete => {
                if self.document.is_blank() {
                    self.document.line = self.number;
                    self.document.text.clear();
                }
                self.document.text.append(&mut self.line);
            }
        }
        Ok(None)
    }

    /// Ends the document before the marker in the line, and keeps what follows the marker.
    fn end_document(&mut self) -> Option<Part> {
        let item = self.take_item();
        if item.is_some() {
            return item;
        }
        let document = self.take_document();
        self.documents += 1;
        let rest = self.line[3..].trim_ascii();
        let rest = if rest.is_empty() { Vec::new() } else { [rest, b"\n"].concat() };
        self.line = rest;
        document
    }

    fn skip(&mut self, reader: &mut dyn BufRead, unexpected: Unexpected) -> io::Result<()> {
        self.line.clear();
        if let Some(end) = unexpected.end {
            while self.read_line(reader)? && !self.line.starts_with(end) {
                self.line.clear();
            }
            self.line.clear();
        }
        self.unexpected.push(unexpected);
        Ok(())
    }

    fn take_item(&mut self) -> Option<Part> {
        let item = std::mem::replace(&mut self.item, Part::new(PartKind::Item));
        (!item.is_blank()).then_some(item)
    }

    fn take_document(&mut self) -> Option<Part> {
        let mut document = std::mem::replace(&mut self.document, Part::new(PartKind::Document));
        let items = std::mem::replace(&mut self.items, Items::Missing);
        if matches!(items, Items::Column(_) | Items::Complete) {
            document.kind = PartKind::List;
        }
        (!document.is_blank()).then_some(document)
    }
}

/// Whether a line without indentation ends a document.
pub(super) fn is_marker(content: &[u8]) -> bool {
    let rest = content.strip_prefix(b"---").or_else(|| content.strip_prefix(b"..."));
    rest.is_some_and(|rest| rest.is_empty() || rest[0].is_ascii_whitespace())
}
