//! What was read of one recording, and when a later one replaces it.

use serde::{Deserialize, Serialize};

/// A recording that was learned. A folder remembers those with a `problem`.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct RecordedInput {
    /// Its path as it was typed, or the name of a live source.
    pub name: String,
    /// The only namespace for which it was learned.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    /// The first and the last second of the flows that were read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub period: Option<(i64, i64)>,
    /// Why some of its flows may be missing.
    pub problem: Option<String>,
}

impl RecordedInput {
    /// Extends the period to a flow at this second.
    pub fn add_flow(&mut self, second: i64) {
        let (first, last) = self.period.unwrap_or((second, second));
        self.period = Some((first.min(second), last.max(second)));
    }

    /// Whether it is the `earlier` recording again. The name alone does not show that, since the next
    /// recording often overwrites the file.
    pub fn replaces(&self, earlier: &Self) -> bool {
        let has_period = earlier.period.is_none_or(|(first, last)| {
            self.period.is_some_and(|period| period.0 <= first && last <= period.1)
        });
        let has_namespace = self.namespace.is_none() || self.namespace == earlier.namespace;
        let is_same_file =
            self.name.trim_start_matches("./") == earlier.name.trim_start_matches("./");
        is_same_file && has_period && has_namespace
    }

    /// Its name and its problem, if it has one.
    pub fn describe_problem(&self) -> Option<String> {
        Some(format!("{}: {}", self.name, self.problem.as_ref()?))
    }
}
