//! Errors of a replay.

use std::io;
use std::sync::Arc;

use super::Location;
use crate::{Content, FORMATS, Format, netenf};

/// An error of a replay.
#[derive(Debug, thiserror::Error)]
pub enum ReplayError {
    /// An input is missing or not readable.
    #[error("cannot open the recording {input}")]
    Open {
        /// The input.
        input: Arc<str>,
        /// The cause.
        source: io::Error,
    },
    /// An input could not be read or decompressed.
    #[error("cannot read the recording {input} after line {line}")]
    Read {
        /// The input.
        input: Arc<str>,
        /// The last line that was read.
        line: u64,
        /// The cause.
        source: io::Error,
    },
    /// A line could not be decoded, and the replay is strict.
    #[error("{location}: {reason}")]
    Parse {
        /// The location of the line.
        location: Location,
        /// What is wrong with it.
        reason: String,
    },
    /// No input holds a record of a known source.
    #[error("{}", no_flows(input, *others, *line, seen, *forced))]
    NoFlows {
        /// The first input.
        input: Arc<str>,
        /// The number of further inputs.
        others: usize,
        /// The first line of the first input that is not blank.
        line: u64,
        /// What the first input looks like there.
        seen: Content,
        /// The format that the options require.
        forced: Option<&'static Format>,
        /// The first line with invalid JSON or an invalid field, and what is wrong with it.
        first_broken: Option<(Location, String)>,
    },
}

fn no_flows(
    input: &str,
    others: usize,
    line: u64,
    seen: &Content,
    forced: Option<&Format>,
) -> String {
    let (inputs, of_first) = match others {
        0 => (format!("{input} holds"), ""),
        others => (format!("{input} and {others} more hold"), " of the first"),
    };
    let expected = forced.map_or_else(all_formats, ToString::to_string);
    match seen {
        Content::Empty if others == 0 => format!("{inputs} no flows of {expected}: it is empty"),
        Content::Empty => format!("{inputs} no flows of {expected}: the first is empty"),
        seen => format!("{inputs} no flows of {expected}: line {line}{of_first} looks like {seen}"),
    }
}

/// The names of all sources, as a list. The agent only passes their flows on.
fn all_formats() -> String {
    let sources = FORMATS.iter().filter(|format| ***format != netenf::FORMAT && !format.is_log);
    let names: Vec<&str> = sources.map(|format| format.name).collect();
    format!("{} or a known log", names.join(", "))
}
