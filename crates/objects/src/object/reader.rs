//! Reads the objects of a stream one by one, so that memory does not grow with the size of a List.
//!
//! ```text
//! stream -> documents and items (yaml, json) -> used fields (block, value) -> Object
//! ```

use std::io::{self, BufRead};

use serde_json::Value;

use super::{Object, add_kind, may_declare, parse_document};
use crate::diagnostic::Diagnostic;

mod anchors;
mod block;
mod json;
mod options;
mod unexpected;
mod value;
mod yaml;

pub use block::from_block_yaml;
pub use options::{documents_from_yaml, from_yaml, yaml_options};

use anchors::Anchors;
use json::JsonParts;
use unexpected::Unexpected;
use value::ParseError;
use yaml::YamlParts;

/// The longest text of one object, in bytes. The API server accepts about 3 MiB.
pub const MAX_OBJECT: usize = 16 << 20;

/// Reading stops after this many documents that are not objects, if there was no object before.
const MAX_FOREIGN: usize = 100;

/// What is read of each object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Detail {
    /// All fields.
    All,
    /// The fields that an [`Index`](crate::Index) and policies use.
    Used,
    /// All fields that describe what runs: no status, and no schemas of CRDs.
    Declared,
}

/// What a stream contains.
#[derive(Debug, Clone, PartialEq)]
#[expect(clippy::large_enum_variant, reason = "most entries are objects")]
pub enum Entry {
    /// An object.
    Object(Object),
    /// A problem with an object, or with a text that is none.
    Diagnostic(Diagnostic),
}

/// What a stream contains, before its objects are given their types.
#[derive(Debug, Clone, PartialEq)]
pub enum RawEntry {
    /// A document, or an item of a List.
    Document {
        /// The line on which it begins, from 1.
        line: usize,
        /// Its content.
        value: Value,
    },
    /// A text that may have been an object.
    Broken(Diagnostic),
    /// A line that belongs to no object, such as a warning of `kubectl`.
    Ignored(Diagnostic),
}

/// How a text is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Syntax {
    Json,
    Yaml,
}

/// A document, or an item of a List.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Part {
    kind: PartKind,
    /// The number of document markers before it.
    document: usize,
    /// The line on which it begins, from 1.
    line: usize,
    text: Vec<u8>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum PartKind {
    /// A document that is not a List, or whose items are in its text.
    Document,
    /// An item of the document that follows.
    Item,
    /// A List whose items were returned before.
    List,
}

/// The documents and items of a stream.
enum Parts {
    Json(JsonParts),
    Yaml(YamlParts),
}

/// Turns parts into objects.
struct ObjectReader<'a> {
    /// The name of the stream in messages.
    location: &'a str,
    detail: Detail,
    syntax: Syntax,
    sink: &'a mut dyn FnMut(RawEntry),
    declare: Option<&'a mut dyn FnMut(Value)>,
    /// The kind and version of the items of the current List; `None` if its beginning was not
    /// read yet.
    item_type: Option<Value>,
    /// Items without a kind, until the kind of their List is known.
    untyped: Vec<Part>,
    /// The anchors in the items of the current List.
    anchors: Anchors,
    /// The document of the last item.
    document: usize,
    has_objects: bool,
    foreign: usize,
}

/// Reads the objects of `reader`, which is UTF-8 text, and passes them to `sink`. A part that cannot
/// be read is reported, and the others are still read.
pub fn read_objects(
    location: &str,
    reader: impl BufRead,
    detail: Detail,
    sink: &mut dyn FnMut(Entry),
) -> io::Result<()> {
    read_documents(location, reader, detail, &mut |entry| give_type(location, entry, sink))
}

/// Like [`read_objects`] with [`Detail::Used`]. It also passes the objects that may declare
/// connections to `declare`, with [`Detail::Declared`].
pub fn read_with_declared(
    location: &str,
    reader: impl BufRead,
    sink: &mut dyn FnMut(Entry),
    declare: &mut dyn FnMut(Value),
) -> io::Result<()> {
    read(
        location,
        reader,
        Detail::Used,
        &mut |entry| give_type(location, entry, sink),
        Some(declare),
    )
}

/// Like [`read_with_declared`], for documents of any kind.
pub fn read_documents_with_declared(
    location: &str,
    reader: impl BufRead,
    sink: &mut dyn FnMut(RawEntry),
    declare: &mut dyn FnMut(Value),
) -> io::Result<()> {
    read(location, reader, Detail::Used, sink, Some(declare))
}

fn give_type(location: &str, entry: RawEntry, sink: &mut dyn FnMut(Entry)) {
    match entry {
        RawEntry::Document { line, value } => {
            parse_document(&format!("{location}, line {line}"), value, sink);
        }
        RawEntry::Broken(diagnostic) => {
            let name = diagnostic.location.clone();
            sink(Entry::Object(Object::Broken { kind: String::new(), name }));
            sink(Entry::Diagnostic(diagnostic));
        }
        RawEntry::Ignored(diagnostic) => sink(Entry::Diagnostic(diagnostic)),
    }
}

/// Like [`read_objects`], for documents of any kind.
pub fn read_documents(
    location: &str,
    reader: impl BufRead,
    detail: Detail,
    sink: &mut dyn FnMut(RawEntry),
) -> io::Result<()> {
    read(location, reader, detail, sink, None)
}

fn read<'a>(
    location: &'a str,
    mut reader: impl BufRead,
    detail: Detail,
    sink: &'a mut dyn FnMut(RawEntry),
    declare: Option<&'a mut dyn FnMut(Value)>,
) -> io::Result<()> {
    let (mut line, mut unexpected) = (1, Vec::new());
    let syntax = find_syntax(&mut reader, &mut line, &mut unexpected)?;
    let mut parts = match syntax {
        Syntax::Json => Parts::Json(JsonParts::new(line)),
        Syntax::Yaml => Parts::Yaml(YamlParts::new(line)),
    };
    parts.unexpected().append(&mut unexpected);
    let mut objects = ObjectReader {
        location,
        detail,
        syntax,
        sink,
        declare,
        item_type: None,
        untyped: Vec::new(),
        anchors: Anchors::default(),
        document: 0,
        has_objects: false,
        foreign: 0,
    };
    loop {
        let part = parts.next(&mut reader)?;
        for one in std::mem::take(parts.unexpected()) {
            if objects.report_unexpected(one) {
                return Ok(());
            }
        }
        let Some(part) = part else {
            objects.report_untyped();
            return Ok(());
        };
        if part.text.len() > MAX_OBJECT {
            let message = format!("an object is longer than {} MiB", MAX_OBJECT >> 20);
            objects.report_broken(part.line, message);
            return Ok(());
        }
        objects.syntax = parts.syntax();
        match part.kind {
            PartKind::Item => objects.read_item(part, || parts.document_so_far()),
            PartKind::List => objects.end_list(&part),
            PartKind::Document => objects.read(&part),
        }
        if objects.foreign >= MAX_FOREIGN && !objects.has_objects {
            let message = format!("the first {MAX_FOREIGN} documents are not Kubernetes objects");
            objects.report_broken(parts.line(), message);
            return Ok(());
        }
    }
}

/// Adds the next line to `line`, or its beginning if it is too long for an object. False at the end.
fn read_line(reader: &mut dyn BufRead, line: &mut Vec<u8>) -> io::Result<bool> {
    loop {
        let chunk = match reader.fill_buf() {
            Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
            other => other?,
        };
        let end = memchr::memchr(b'\n', chunk);
        let length = end.map_or(chunk.len(), |end| end + 1);
        line.extend_from_slice(&chunk[..length]);
        reader.consume(length);
        if end.is_some() || length == 0 || line.len() > MAX_OBJECT {
            return Ok(!line.is_empty());
        }
    }
}

/// Finds out how a text is written by its first line with data, and takes the lines before that.
fn find_syntax(
    reader: &mut impl BufRead,
    line: &mut usize,
    unexpected: &mut Vec<Unexpected>,
) -> io::Result<Syntax> {
    loop {
        let chunk = reader.fill_buf()?;
        let blank = chunk.len() - chunk.trim_ascii_start().len();
        let Some(first) = chunk.get(blank) else {
            if chunk.is_empty() {
                return Ok(Syntax::Yaml);
            }
            *line += memchr::memchr_iter(b'\n', chunk).count();
            reader.consume(blank);
            continue;
        };
        if matches!(first, b'{' | b'[') {
            // The keys of JSON have quotes. Those of YAML in flow style need none.
            let next = chunk[blank + 1..].trim_ascii_start().first();
            let is_json = next.is_none_or(|next| matches!(next, b'"' | b'{' | b'}' | b'[' | b']'));
            return Ok(if is_json { Syntax::Json } else { Syntax::Yaml });
        }
        let begin = memchr::memrchr(b'\n', &chunk[..blank]).map_or(0, |end| end + 1);
        let end = memchr::memchr(b'\n', &chunk[blank..]).map(|end| blank + end + 1);
        let content = &chunk[blank..end.unwrap_or(chunk.len())];
        let number = *line + memchr::memchr_iter(b'\n', &chunk[..begin]).count();
        match unexpected::find(content.trim_ascii_end(), number) {
            // The message may precede JSON.
            Some(found) if found.end.is_none() && !found.is_fatal && end.is_some() => {
                unexpected.push(found);
                *line = number + 1;
                reader.consume(end.unwrap_or_default());
            }
            Some(_) | None => return Ok(Syntax::Yaml),
        }
    }
}

// === impl Part ===

impl Part {
    fn new(kind: PartKind) -> Self {
        Self { kind, document: 0, line: 1, text: Vec::new() }
    }

    /// Whether it has no data: only blank lines, comments and directives.
    fn is_blank(&self) -> bool {
        // In YAML, a carriage return alone also ends a comment.
        let mut lines =
            self.text.split(|byte| matches!(byte, b'\n' | b'\r')).map(<[u8]>::trim_ascii);
        lines.all(|line| line.is_empty() || line.starts_with(b"#") || line.starts_with(b"%"))
    }
}

// === impl Parts ===

impl Parts {
    fn next(&mut self, reader: &mut dyn BufRead) -> io::Result<Option<Part>> {
        if let Self::Json(parts) = self {
            let part = parts.next(reader)?;
            if part.is_some() || !parts.is_at_marker {
                return Ok(part);
            }
            // The documents after a marker can be YAML.
            let mut yaml = YamlParts::new(parts.number);
            yaml.unexpected.append(&mut parts.unexpected);
            *self = Self::Yaml(yaml);
        }
        match self {
            Self::Json(_) => Ok(None),
            Self::Yaml(parts) => parts.next(reader),
        }
    }

    fn syntax(&self) -> Syntax {
        match self {
            Self::Json(_) => Syntax::Json,
            Self::Yaml(_) => Syntax::Yaml,
        }
    }

    fn line(&self) -> usize {
        match self {
            Self::Json(parts) => parts.number,
            Self::Yaml(parts) => parts.number,
        }
    }

    fn unexpected(&mut self) -> &mut Vec<Unexpected> {
        match self {
            Self::Json(parts) => &mut parts.unexpected,
            Self::Yaml(parts) => &mut parts.unexpected,
        }
    }

    fn document_so_far(&self) -> Vec<u8> {
        match self {
            Self::Json(parts) => parts.document_so_far(),
            Self::Yaml(parts) => parts.document_so_far().to_vec(),
        }
    }
}

// === impl ObjectReader ===

impl ObjectReader<'_> {
    /// Reads an item. `list` is the text of its List so far.
    fn read_item(&mut self, item: Part, list: impl FnOnce() -> Vec<u8>) {
        // A document that is itself a list ends without a List.
        if item.document != self.document {
            self.report_untyped();
            self.anchors.end_document();
            self.document = item.document;
        }
        let syntax = self.syntax;
        let item_type = self.item_type.take().unwrap_or_else(|| {
            value::parse(&list(), syntax, Detail::All, None).unwrap_or_default()
        });
        let kind = item_kind(&item_type);
        if syntax == Syntax::Yaml {
            self.anchors.add(&item.text);
        }
        match self.parse_item(&item, kind) {
            Ok(object) if object.get("kind").is_none() && kind.is_none() => self.untyped.push(item),
            Ok(mut object) => {
                add_kind(&mut object, kind, item_type.get("apiVersion"));
                self.add(&item, object);
            }
            Err(error) => self.report_broken(item.line + error.line - 1, error.message),
        }
        self.item_type = Some(item_type);
    }

    fn parse_item(&mut self, item: &Part, kind: Option<&str>) -> Result<Value, ParseError> {
        value::parse(&item.text, self.syntax, self.detail, kind)
            .or_else(|error| self.anchors.parse(&item.text, error))
    }

    /// Ends a List whose items were read. Its kind may come after them.
    fn end_list(&mut self, list: &Part) {
        self.item_type = None;
        let value = match value::parse(&list.text, self.syntax, Detail::All, None) {
            Ok(value) => value,
            Err(error) => return self.report_broken(list.line, error.message),
        };
        for item in std::mem::take(&mut self.untyped) {
            let (kind, version) = (item_kind(&value), value.get("apiVersion"));
            match self.parse_item(&item, kind) {
                Ok(mut object) => {
                    add_kind(&mut object, kind, version);
                    self.add(&item, object);
                }
                Err(error) => self.report_broken(item.line + error.line - 1, error.message),
            }
        }
        let kind = value.get("kind").and_then(Value::as_str);
        if !kind.is_some_and(|kind| kind.ends_with("List")) {
            let message = match kind {
                Some(kind) => format!("has items, but its kind is {kind} instead of List"),
                None => "items of something that is no List: the file may be cut off".to_owned(),
            };
            self.report_broken(list.line, message);
        }
    }

    /// Reports items without a kind that are in no List.
    fn report_untyped(&mut self) {
        self.item_type = None;
        for item in std::mem::take(&mut self.untyped) {
            self.add(&item, Value::Object(serde_json::Map::new()));
        }
    }

    fn read(&mut self, document: &Part) {
        self.report_untyped();
        match value::parse(&document.text, self.syntax, self.detail, None) {
            Ok(value) => self.add(document, value),
            Err(error) => self.report_broken(document.line + error.line - 1, error.message),
        }
    }

    fn add(&mut self, part: &Part, value: Value) {
        if let Some(declare) = self.declare.as_mut().filter(|_| may_declare(&value)) {
            // An item with an alias cannot be parsed alone, and was read whole.
            let mut declared =
                value::parse(&part.text, self.syntax, Detail::Declared, value["kind"].as_str())
                    .unwrap_or_else(|_| value.clone());
            add_kind(&mut declared, value["kind"].as_str(), value.get("apiVersion"));
            declare(declared);
        }
        self.has_objects |= value["kind"].as_str().is_some_and(|kind| !kind.is_empty());
        self.foreign += usize::from(!self.has_objects);
        (self.sink)(RawEntry::Document { line: part.line, value });
    }

    /// Reports a line that belongs to no object. Returns whether the text has no objects.
    fn report_unexpected(&mut self, unexpected: Unexpected) -> bool {
        if unexpected.is_fatal {
            self.report_broken(unexpected.line, unexpected.message);
        } else if !unexpected.message.is_empty() {
            let location = format!("{}, line {}", self.location, unexpected.line);
            (self.sink)(RawEntry::Ignored(Diagnostic::new(location, unexpected.message)));
        }
        unexpected.is_fatal
    }

    /// Reports a text that may have been an object.
    fn report_broken(&mut self, line: usize, message: String) {
        let location = format!("{}, line {line}", self.location);
        (self.sink)(RawEntry::Broken(Diagnostic::new(location, message)));
    }
}

/// The kind of the items of a typed List, such as `Pod` for a `PodList`.
fn item_kind(list: &Value) -> Option<&str> {
    let kind = list.get("kind").and_then(Value::as_str)?.strip_suffix("List")?;
    Some(kind).filter(|kind| !kind.is_empty())
}

#[cfg(test)]
mod tests;
