//! The annotation of the Lease, from which the next leader continues.
//!
//! It holds the time until which every rule, violation and row is written. The next leader reads the
//! flows again from `Start::MARGIN` before it, since nodes report at different speeds, and so counts
//! a few of them twice.

use jiff::fmt::temporal::DateTimeParser;
use netenf_learn::Timestamp;

/// The name of a source that never repeats flows, while some may be received and not written. A
/// leader that finds it in the Lease follows one that was killed.
pub(crate) fn while_receiving(source: &str) -> String {
    format!("{source} receiving")
}

/// The Lease's annotation: everything that `source` reported until `until` is written.
pub(crate) fn format_annotation(source: &str, until: Timestamp) -> String {
    let time = jiff::Timestamp::from_nanosecond(until.0.into()).unwrap_or_default();
    format!("{source} {time}")
}

/// Parses the time of [`format_annotation`]; `None` if the annotation is about another source.
pub(crate) fn parse_annotation(annotation: &str, source: &str) -> Option<Timestamp> {
    static PARSER: DateTimeParser = DateTimeParser::new();
    let (annotated_source, time) = annotation.rsplit_once(' ')?;
    let time = PARSER.parse_timestamp(time).ok().filter(|_| annotated_source == source)?;
    i64::try_from(time.as_nanosecond()).ok().map(Timestamp)
}

#[cfg(test)]
mod tests;
