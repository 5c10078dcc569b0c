//! The progress of a replay, and its counts of lines.

use std::fmt;
use std::sync::Arc;

use crate::{Content, Format};

/// The location of a record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Location {
    /// The name of the input.
    pub input: Arc<str>,
    /// The line on which the record begins, from 1. If the container runtime split it, the line on
    /// which it ends.
    pub line: u64,
}

/// How much of its inputs a replay has read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Progress {
    /// Bytes read so far, before decompression.
    pub read: u64,
    /// Bytes of all inputs; `None` unless all are files.
    pub total: Option<u64>,
}

/// The counts of a replay so far. `lines` is the sum of the four counts that follow it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Summary {
    /// Lines, or JSON documents where these span several lines.
    pub lines: u64,
    /// Lines with a record.
    pub records: u64,
    /// Blank lines, and parts of lines that the container runtime split.
    pub blank: u64,
    /// Lines that the source writes but that are not about flows.
    pub ignored: u64,
    /// Lines that could not be decoded.
    pub bad: u64,
    /// The first line that could not be decoded, and what is wrong with it.
    pub first_bad: Option<(Location, String)>,
    /// The inputs that are cut off after that line, in the same form. Each counts as one bad line,
    /// however much is missing.
    pub later_truncations: Vec<(Location, &'static str)>,
    /// The inputs that were opened, in order.
    pub inputs: Vec<InputSummary>,
}

/// One input of a replay.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InputSummary {
    /// Its name.
    pub input: Arc<str>,
    /// Its format, from the options or detected.
    pub format: Option<&'static Format>,
    /// What it looks like, if no line of it could be decoded.
    pub content: Option<Content>,
    /// Its first line that is not blank.
    pub first_line: u64,
    /// Whether the rest was skipped because none of its first lines has a known format.
    pub is_abandoned: bool,
}

// === impl Location ===

impl fmt::Display for Location {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}:{}", self.input, self.line)
    }
}

// === impl Summary ===

impl Summary {
    /// The number of lines that could be decoded, whether they are about flows or not.
    pub const fn decoded(&self) -> u64 {
        self.records + self.ignored
    }
}
