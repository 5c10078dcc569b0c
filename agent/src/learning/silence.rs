//! Finds the times in which a connected source sent no flow.

use netenf_api::flow_source::MAX_SILENCE;
use netenf_learn::{Interruption, Timestamp};

/// Follows the times of flows.
#[derive(Debug)]
pub(super) struct Silence {
    newest: Timestamp,
}

impl Silence {
    /// Starts at `now`. A server's history is too incomplete to show earlier silences.
    pub(super) fn new(now: Timestamp) -> Self {
        Self { newest: now }
    }

    /// Adds the time of a flow. Returns the silence that it ends, if that was long.
    pub(super) fn end(&mut self, until: Timestamp) -> Option<Interruption> {
        let since = self.newest;
        self.newest = since.max(until);
        (since < until.minus(MAX_SILENCE)).then_some(Interruption { node: None, since, until })
    }
}

#[cfg(test)]
mod tests;
