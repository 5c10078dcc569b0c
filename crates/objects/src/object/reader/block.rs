//! Parses an object in YAML's block style, in which `kubectl` and most tools write objects.
//!
//! Unused fields are skipped by their indentation. This is ten times as fast as the YAML library,
//! which parses values in any other style, and whole objects that are not understood here.

use std::marker::PhantomData;
use std::str;

use serde::Deserialize;
use serde::de::DeserializeSeed;
use serde::de::value::MapAccessDeserializer;
use serde_json::Value;

mod deserializer;
mod scalar;

use deserializer::Entries;

/// The deepest column of a mapping or list. It limits the recursion.
const MAX_INDENT: usize = 256;

/// A strict reader stays below the library's limits of 64 levels, of 1,024 bytes in a key, and of
/// 250,000 values, each of which has two bytes or more.
const MAX_STRICT_INDENT: usize = 60;
const MAX_STRICT_KEY: usize = 1_000;
const MAX_STRICT_TEXT: usize = 490_000;

/// Parses YAML with the library.
pub(super) type LibraryParser = fn(&[u8]) -> Option<Value>;

/// Reads a text line by line.
struct BlockReader<'a> {
    text: &'a [u8],
    /// What is left of the current line; `None` at the end of the text.
    line: Option<Line<'a>>,
    /// Where the line after it starts.
    next_start: usize,
    /// The keys of the mappings that are being read, the outermost first.
    keys: Vec<&'a str>,
    /// Parses the values in other styles.
    library: LibraryParser,
    /// Whether to refuse what a type may read differently from the library: fields that the type
    /// skips, missing values, and keys that may not be text.
    is_strict: bool,
}

/// A line of the text, or its end.
#[derive(Clone, Copy)]
struct Line<'a> {
    /// Where the whole line starts in the text.
    start: usize,
    /// The column of `content`.
    indent: usize,
    /// The text without indentation and line end.
    content: &'a [u8],
}

/// What a value follows, with its column.
#[derive(Clone, Copy)]
enum Parent {
    Key(usize),
    Dash(usize),
}

/// The beginning of a value.
enum ValueStart<'a> {
    /// A mapping whose keys are in this column.
    Mapping(usize),
    /// A list whose dashes are in this column.
    List(usize),
    Text(&'a str),
    /// Any other value, which was read to its end.
    Other(Value),
}

/// Parses a mapping in block style that has only fields of `T`, as the YAML library does if it
/// takes no number, boolean or null for text. Returns `None` for errors and for unusual texts; then
/// the library has to decide.
///
/// `T` must skip unknown fields with `IgnoredAny`, as derived types without `flatten` do.
pub fn from_block_yaml<'a, T: Deserialize<'a>>(text: &'a str) -> Option<T> {
    let is_usual = |byte: u8| matches!(byte, b' '..=b'~' | b'\n');
    // Without an early exit, the compiler checks many bytes at once.
    if text.len() > MAX_STRICT_TEXT || !text.bytes().fold(true, |all, byte| all & is_usual(byte)) {
        return None;
    }
    let reader = BlockReader::new(text.as_bytes(), scalar::parse_text_entry);
    BlockReader { is_strict: true, ..reader }.read(PhantomData)
}

/// Reads an object with `seed`; `None` if the text is not understood.
pub(super) fn parse<'a, S: DeserializeSeed<'a>>(
    text: &'a [u8],
    seed: S,
    library: LibraryParser,
) -> Option<S::Value> {
    BlockReader::new(text, library).read(seed)
}

/// The kind of an object.
pub(super) fn kind(text: &[u8]) -> Option<&str> {
    let mut reader = BlockReader::new(text, |_| None);
    let indent = reader.line?.indent;
    while let Some(line) = reader.line {
        if line.indent == indent
            && let Some(("kind", value)) = split_key(line.content)
        {
            let quotes: &[char] = &['"', '\''];
            let value = str::from_utf8(value).ok()?;
            return value.split(" #").next().map(|value| value.trim().trim_matches(quotes));
        }
        reader.advance();
    }
    None
}

/// Splits `key: value`. `None` if the text is something else, or its key is not plain text.
fn split_key(content: &[u8]) -> Option<(&str, &[u8])> {
    let (key, rest) = match content {
        [b'"', quoted @ ..] => {
            let end = quoted.iter().position(|byte| matches!(byte, b'"' | b'\\'))?;
            (&quoted[..end], quoted[end..].strip_prefix(b"\"")?)
        }
        plain => {
            let is_plain = |byte: &u8| byte.is_ascii_alphanumeric() || b"._/-".contains(byte);
            let end = plain.iter().position(|byte| !is_plain(byte))?;
            (&plain[..end], &plain[end..])
        }
    };
    let value = match rest.strip_prefix(b":")? {
        [] => &[],
        [b' ', value @ ..] => value.trim_ascii(),
        _ => return None,
    };
    Some((str::from_utf8(key).ok()?, value))
}

impl<'a> Line<'a> {
    /// Whether it has no data.
    fn is_blank(&self) -> bool {
        matches!(self.content, [] | [b'#', ..])
    }

    /// Whether an element of a list begins here.
    fn is_element(&self) -> bool {
        matches!(self.content, [b'-'] | [b'-', b' ', ..])
    }

    /// Whether it continues the value of `parent`. A list may begin in the column of its key.
    fn continues(&self, parent: Parent) -> bool {
        match parent {
            Parent::Key(indent) if self.is_element() => self.indent >= indent,
            Parent::Key(indent) | Parent::Dash(indent) => self.indent > indent,
        }
    }

    /// The line from `rest` on, which is the end of its content.
    fn skip_to(self, rest: &'a [u8]) -> Self {
        Self { indent: self.indent + self.content.len() - rest.len(), content: rest, ..self }
    }
}

impl<'a> BlockReader<'a> {
    fn new(text: &'a [u8], library: LibraryParser) -> Self {
        let keys = Vec::new();
        let mut reader = Self { text, line: None, next_start: 0, keys, library, is_strict: false };
        reader.advance();
        reader
    }

    /// Reads the whole text, which is a mapping.
    fn read<S: DeserializeSeed<'a>>(mut self, seed: S) -> Option<S::Value> {
        let indent = self.line?.indent;
        let root = MapAccessDeserializer::new(Entries::new(&mut self, indent));
        seed.deserialize(root).ok().filter(|_| self.line.is_none())
    }

    /// Moves to the next line with data.
    fn advance(&mut self) {
        while let rest @ [_, ..] = &self.text[self.next_start..] {
            let length = memchr::memchr(b'\n', rest).map_or(rest.len(), |end| end + 1);
            let indent = rest.iter().take_while(|byte| **byte == b' ').count();
            let content = rest[indent..length].trim_ascii_end();
            let line = Line { start: self.next_start, indent, content };
            self.next_start += length;
            if !line.is_blank() {
                self.line = Some(line);
                return;
            }
        }
        self.line = None;
    }

    /// Skips the lines that continue the value of `parent`.
    fn skip_value(&mut self, parent: Parent) {
        while self.line.is_some_and(|line| line.continues(parent)) {
            self.advance();
        }
    }

    /// Reads the key in `line`.
    fn key(&mut self, line: Line<'a>) -> Option<&'a str> {
        let (key, value) = split_key(line.content)?;
        let is_text = || line.content.starts_with(b"\"") || scalar::is_certainly_text(key);
        if self.is_strict && (key.len() > MAX_STRICT_KEY || !is_text()) {
            return None;
        }
        self.line = Some(line.skip_to(value));
        self.keys.push(key);
        Some(key)
    }

    /// Forgets the keys of a mapping, which begin at the index `first`. `None` if a key stands
    /// twice, which is left to the YAML library.
    fn end_mapping(&mut self, first: usize) -> Option<()> {
        let keys = &mut self.keys[first..];
        keys.sort_unstable_by_key(|key| (key.len(), *key));
        let is_unique = keys.windows(2).all(|pair| pair[0] != pair[1]);
        self.keys.truncate(first);
        is_unique.then_some(())
    }

    /// Reads the beginning of the value that follows a key or a dash in the current line.
    fn node(&mut self, parent: Parent) -> Option<ValueStart<'a>> {
        let line = self.line?;
        let max_indent = if self.is_strict { MAX_STRICT_INDENT } else { MAX_INDENT };
        let collection = |first: Line<'_>| {
            let node = if first.is_element() { ValueStart::List } else { ValueStart::Mapping };
            (first.indent <= max_indent).then(|| node(first.indent))
        };
        if matches!(parent, Parent::Dash(_))
            && (line.is_element() || split_key(line.content).is_some())
        {
            return collection(line);
        }
        self.advance();
        match self.line.filter(|next| next.continues(parent)) {
            Some(next) if line.is_blank() => collection(next),
            None if line.is_blank() => (!self.is_strict).then_some(ValueStart::Other(Value::Null)),
            Some(_) => self.other_value(line, parent),
            None => scalar::parse(line.content).or_else(|| self.other_value(line, parent)),
        }
    }

    /// A value in any other style, such as a text of several lines, that begins in `first`.
    fn other_value(&mut self, first: Line<'_>, parent: Parent) -> Option<ValueStart<'a>> {
        self.skip_value(parent);
        let end = self.line.map_or(self.text.len(), |next| next.start);
        let (Parent::Key(indent) | Parent::Dash(indent)) = parent;
        let value = &self.text[first.start + first.indent..end];
        let entry = [&b" ".repeat(indent)[..], b"value: ", value].concat();
        match (self.library)(&entry)? {
            Value::Object(mut entry) if entry.len() == 1 => {
                entry.remove("value").map(ValueStart::Other)
            }
            _ => None,
        }
    }
}
