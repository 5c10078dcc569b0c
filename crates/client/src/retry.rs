//! Decides whether and when a lost stream is opened again.

use std::time::Duration;

use tokio::time::Instant;

/// The number of failures in a row after which a stream ends. Each pause is a second longer than
/// the last one, so they take about seven minutes.
const MAX_FAILURES: u32 = 30;

/// A stream that was open for this long has worked, so failures are counted from the start.
const STABLE_TIME: Duration = Duration::from_secs(5);

/// The failures of a stream.
#[derive(Debug, Default)]
pub(crate) struct Retry {
    failures: u32,
    opened: Option<Instant>,
    was_open: bool,
}

// === impl Retry ===

impl Retry {
    pub(crate) fn on_open(&mut self, time: Instant) {
        (self.opened, self.was_open) = (Some(time), true);
    }

    /// Whether the stream was ever open.
    pub(crate) fn was_open(&self) -> bool {
        self.was_open
    }

    /// Counts a failure. Returns the pause before the next attempt, unless there were too many.
    pub(crate) fn on_failure(&mut self) -> Option<Duration> {
        let was_stable = self.opened.take().is_some_and(|time| time.elapsed() > STABLE_TIME);
        self.failures = if was_stable { 1 } else { self.failures + 1 };
        (self.failures < MAX_FAILURES).then(|| Duration::from_secs(self.failures.into()))
    }
}
