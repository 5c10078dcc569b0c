//! Writes objects as YAML in one pass, without building a tree of each.
//!
//! The text is the same as that of the YAML library for the arranged tree. Entries are written in the
//! order of the Rust types, and their texts are put into the order of the file when their mapping
//! ends. What a proposal does not contain, such as text of several lines in annotations, is left to
//! the library.
//!
//! With the library alone, learning into a folder of 2,000 proposals takes 35 % more CPU time, and
//! learning into an empty one 18 % more.

use serde::Serialize;

use super::arrange;
use super::scalar::Scalars;

mod serializer;

use serializer::{Place, ValueWriter};

/// Writes many objects, one after the other.
#[derive(Debug, Default)]
pub(crate) struct YamlWriter {
    out: String,
    /// The text of a mapping whose entries are put into order.
    sorted: String,
    scalars: Scalars,
    /// The entries of the mappings that are being written, the outermost first.
    entries: Vec<Entry>,
}

/// The text of an entry of a mapping, without its indentation.
#[derive(Debug, Clone, Copy)]
struct Entry {
    /// Its place in the order of the file.
    rank: usize,
    start: usize,
    end: usize,
}

/// A mapping that is being written.
#[derive(Debug, Clone, Copy)]
struct Mapping<'a> {
    /// The key of the mapping.
    key: &'a str,
    /// The usual order of its keys.
    order: &'static [&'static str],
    /// Whether it can have any keys, which are not fields.
    has_free_keys: bool,
    place: Place,
    /// The column of its keys.
    column: usize,
    /// Where its text starts.
    start: usize,
    /// The index of its first entry.
    first_entry: usize,
    /// Whether each value is the default one.
    is_default: bool,
}

/// What is known about a written value, to decide whether its entry is left out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Shape {
    Null,
    Scalar { is_default: bool },
    List { is_empty: bool },
    Map { is_empty: bool, has_only_defaults: bool },
}

/// The value needs the YAML library.
#[derive(Debug)]
struct Unsupported;

// === impl YamlWriter ===

impl YamlWriter {
    /// The YAML of an object or a revision; `None` if it needs the YAML library.
    pub(super) fn write(&mut self, value: &impl Serialize) -> Option<String> {
        self.out.clear();
        self.entries.clear();
        let root = ValueWriter { writer: self, key: "", place: Place::Root, column: 0 };
        let shape = value.serialize(root).ok()?;
        matches!(shape, Shape::Map { is_empty: false, .. }).then(|| self.out.clone())
    }

    fn indent(&mut self, column: usize) {
        push_spaces(&mut self.out, column);
    }

    fn start_mapping<'a>(&mut self, key: &'a str, place: Place, column: usize) -> Mapping<'a> {
        let start = self.out.len();
        if place == Place::AfterKey {
            self.out.push('\n');
        }
        Mapping {
            key,
            order: arrange::order(key),
            has_free_keys: arrange::has_free_keys(key),
            place,
            column: if place == Place::Root { column } else { column + 2 },
            start,
            first_entry: self.entries.len(),
            is_default: true,
        }
    }

    /// Writes an entry, unless the file leaves it out.
    fn write_entry(
        &mut self,
        mapping: &mut Mapping<'_>,
        name: &str,
        value: &(impl Serialize + ?Sized),
    ) -> Result<(), Unsupported> {
        if !arrange::is_written(mapping.key, name) {
            return Ok(());
        }
        let before = self.out.len();
        if self.entries.len() > mapping.first_entry || mapping.place == Place::AfterKey {
            self.indent(mapping.column);
        }
        let start = self.out.len();
        self.scalars.push_key(&mut self.out, name).ok_or(Unsupported)?;
        self.out.push(':');
        let column = mapping.column;
        // Keys of labels and annotations are not fields, even if they have the name of one.
        let key = if mapping.has_free_keys { "" } else { name };
        let value_writer = ValueWriter { writer: self, key, place: Place::AfterKey, column };
        let shape = value.serialize(value_writer)?;
        if mapping.has_free_keys && !matches!(shape, Shape::Scalar { .. }) {
            return Err(Unsupported);
        }
        if shape.is_left_out(name) {
            self.out.truncate(before);
            return Ok(());
        }
        mapping.is_default &= shape.is_default();
        let rank = arrange::rank(mapping.order, name);
        self.entries.push(Entry { rank, start, end: self.out.len() });
        Ok(())
    }

    fn end_mapping(&mut self, mapping: &Mapping<'_>) -> Shape {
        let is_empty = self.entries.len() == mapping.first_entry;
        if is_empty {
            self.out.truncate(mapping.start);
            self.out.push_str(if mapping.place == Place::AfterKey { " {}\n" } else { "{}\n" });
        } else {
            self.sort_entries(mapping);
        }
        self.entries.truncate(mapping.first_entry);
        Shape::Map { is_empty, has_only_defaults: mapping.is_default }
    }

    /// Puts the texts of the entries into the order of the file.
    fn sort_entries(&mut self, mapping: &Mapping<'_>) {
        let entries = &mut self.entries[mapping.first_entry..];
        if entries.is_sorted_by_key(|entry| entry.rank) {
            return;
        }
        let start = entries[0].start;
        // The sort is stable: keys without a rank of their own keep the order of the Rust types.
        entries.sort_by_key(|entry| entry.rank);
        self.sorted.clear();
        for (position, entry) in entries.iter().enumerate() {
            if position > 0 {
                push_spaces(&mut self.sorted, mapping.column);
            }
            self.sorted.push_str(&self.out[entry.start..entry.end]);
        }
        self.out.truncate(start);
        self.out.push_str(&self.sorted);
    }
}

fn push_spaces(out: &mut String, mut count: usize) {
    const SPACES: &str = "                                ";
    while count > 0 {
        let part = count.min(SPACES.len());
        out.push_str(&SPACES[..part]);
        count -= part;
    }
}

// === impl Shape ===

impl Shape {
    /// Whether it is the default value, which means the same as a missing field.
    const fn is_default(self) -> bool {
        match self {
            Self::Null => true,
            Self::Scalar { is_default } => is_default,
            Self::List { is_empty } | Self::Map { is_empty, .. } => is_empty,
        }
    }

    /// Whether the file leaves out an entry with this value.
    fn is_left_out(self, name: &str) -> bool {
        match self {
            Self::Null | Self::List { is_empty: true } => true,
            Self::Map { has_only_defaults, .. } if name == "status" => has_only_defaults,
            Self::Map { is_empty, .. } => is_empty && arrange::has_free_keys(name),
            Self::Scalar { .. } | Self::List { is_empty: false } => false,
        }
    }
}
