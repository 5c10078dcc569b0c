//! The annotation of the Lease, from which the next leader continues.
//!
//! It holds the time until which every rule, violation and row is written. The next leader reads the
//! flows again from `Start::MARGIN` before it, since nodes report at different speeds, and so counts
//! a few of them twice.

use jiff::fmt::temporal::DateTimeParser;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use netenf_api::Violation;
use netenf_learn::Timestamp;

/// What the leader before has written.
#[derive(Debug, Clone, Default)]
pub(crate) struct EarlierWrites {
    /// The time in the Lease.
    pub(crate) complete_until: Option<Timestamp>,
    /// The latest `learnedUntil` of a policy. The Lease is written later, so it may be behind.
    pub(crate) partial_until: Option<MicroTime>,
}

impl EarlierWrites {
    /// Whether the violation's flows are from before the time in the Lease.
    pub(crate) fn cover(&self, violation: &Violation) -> bool {
        let last_seen = violation.last_seen.0.as_nanosecond();
        self.complete_until.is_some_and(|until| last_seen <= until.0.into())
    }

    /// Whether the `listed` entry of a status already counts the violation's flows.
    pub(crate) fn have_counted(&self, violation: &Violation, listed: &Violation) -> bool {
        // Flows have nanoseconds, but the API stores seconds or microseconds.
        let last_seen = violation.last_seen.0;
        let was_read = |until: &MicroTime| last_seen.as_microsecond() <= until.0.as_microsecond();
        self.cover(violation)
            || (last_seen.as_second() <= listed.last_seen.0.as_second()
                && self.partial_until.as_ref().is_some_and(was_read))
    }
}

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
