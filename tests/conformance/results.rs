//! The results of a suite, and the errors that make a run incomplete.

use std::collections::BTreeMap;
use std::fmt;

/// The outcome of each test, by name.
pub(crate) type Results = BTreeMap<String, Outcome>;

/// The outcome of a test, ordered from best to worst.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum Outcome {
    Passed,
    /// The test cannot run on this machine, for the given reason.
    Skipped(String),
    /// A connection had the wrong result.
    Failed,
    /// The test has no result, for instance because its pods did not get ready.
    Error(String),
}

/// The results of one suite with one enforcer.
pub(crate) struct Column {
    pub(crate) enforcer: &'static str,
    /// The version of the cluster's Kubernetes.
    pub(crate) cluster_version: String,
    pub(crate) results: Results,
}

/// Counts the tests of each outcome.
pub(crate) fn total(results: &Results) -> String {
    let [mut passed, mut failed, mut skipped, mut errors] = [0; 4];
    for outcome in results.values() {
        match outcome {
            Outcome::Passed => passed += 1,
            Outcome::Failed => failed += 1,
            Outcome::Skipped(_) => skipped += 1,
            Outcome::Error(_) => errors += 1,
        }
    }
    let total = format!("{passed} passed, {failed} failed, {skipped} skipped");
    if errors == 0 { total } else { format!("{total}, {errors} with an error") }
}

/// Lists the tests with an error, and the enforcers with which no test ran.
pub(crate) fn errors(suite: &str, columns: &[Column]) -> Vec<String> {
    let mut errors = Vec::new();
    for Column { enforcer, results, .. } in columns {
        if results.values().all(|outcome| matches!(outcome, Outcome::Skipped(_))) {
            errors.push(format!("{enforcer}: {suite}: no test ran"));
        }
        for (test, outcome) in results {
            if let Outcome::Error(cause) = outcome {
                errors.push(format!("{enforcer}: {suite}: {test}: {cause}"));
            }
        }
    }
    errors
}

// === impl Outcome ===

impl Outcome {
    /// Reads what a page shows, on which no test has an error.
    pub(crate) fn parse(cell: &str) -> Option<Self> {
        let skipped = cell.strip_prefix("skipped: ").map(|reason| Self::Skipped(reason.to_owned()));
        skipped
            .into_iter()
            .chain([Self::Passed, Self::Failed])
            .find(|outcome| outcome.to_string() == cell)
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Passed => write!(formatter, "passed"),
            Self::Skipped(reason) => write!(formatter, "skipped: {reason}"),
            Self::Failed => write!(formatter, "**failed**"),
            Self::Error(cause) => write!(formatter, "**error**: {cause}"),
        }
    }
}

#[cfg(test)]
mod tests;
