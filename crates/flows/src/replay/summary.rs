//! The progress of a replay, and its counts of lines.

use std::fmt;
use std::sync::Arc;

use super::TRUNCATED;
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
    /// How many of its bad lines may have been flows. The others are foreign text, or `cut_off`.
    pub unreadable: u64,
    /// The number of the first such line, and what is wrong with it.
    pub first_unreadable: Option<(u64, String)>,
    /// The line in which it ends too early, as it does while the recorder still writes.
    pub cut_off: Option<u64>,
}

// === impl Location ===

impl fmt::Display for Location {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}:{}", self.input, self.line)
    }
}

// === impl InputSummary ===

impl InputSummary {
    /// Why flows of this input may be missing; `None` if it was read. An input that ends too early
    /// is only a shorter recording, unless it has nothing else.
    pub fn problem(&self) -> Option<String> {
        if let Some((line, reason)) = &self.first_unreadable {
            return Some(match self.unreadable {
                1 => format!("line {line}: {reason}"),
                count => format!("{count} lines, such as line {line}: {reason}"),
            });
        }
        match self.content.as_ref()? {
            Content::Empty => self.cut_off.map(|_| TRUNCATED.to_owned()),
            // A log may have only lines about other things.
            _ if self.format.is_some_and(|format| format.is_log) => None,
            content => Some(format!("it has no flows, and begins like {content}")),
        }
    }
}

// === impl Summary ===

impl Summary {
    /// The number of lines that could be decoded, whether they are about flows or not.
    pub const fn decoded(&self) -> u64 {
        self.records + self.ignored
    }

    /// The number of bad lines that may have been flows.
    pub fn unreadable(&self) -> u64 {
        self.inputs.iter().map(|input| input.unreadable).sum()
    }
}
