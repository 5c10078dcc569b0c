//! What is written to the objects of one key.

use std::sync::Arc;

use netenf_api::Violation;
use netenf_learn::proposal::{ConnectionCounts, PackedProposal, Proposal};
use netenf_learn::{Limits, Timestamp};

/// A proposal with everything that was learned for one workload and direction.
#[derive(Debug)]
pub(crate) struct LearnedProposal {
    pub(super) proposal: PackedProposal,
    /// The limits of the stored object.
    pub(crate) limits: Limits,
    /// The time of the latest observation.
    pub(super) until: Option<Timestamp>,
    /// Whether changed counts alone are worth a write.
    pub(super) is_due: bool,
    /// Hash of everything except counts and times.
    pub(super) content_hash: u64,
    /// Number of counted connections.
    pub(super) total: u64,
    pub(super) counts: ConnectionCounts,
}

/// What there is to write to the objects of one key.
#[derive(Debug, Default)]
pub(crate) struct Draft {
    /// The whole proposal, and the same proposal with only the counts that are not written yet.
    pub(crate) learned: Option<(Arc<LearnedProposal>, Proposal)>,
    pub(crate) violations: Vec<Violation>,
    /// Earlier repeats of acknowledged violations.
    pub(crate) repeats: Vec<Violation>,
    /// Whether it is written even if only counts and times have changed.
    pub(crate) is_due: bool,
    /// The time of the latest observation.
    pub(crate) until: Option<Timestamp>,
}

/// How a draft ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DraftOutcome {
    Written,
    /// There was nothing that had to be written.
    Skipped {
        /// Whether its counts wait for a later write.
        keep_counts: bool,
        /// Whether there is no stored object.
        is_absent: bool,
    },
}

// === impl Draft ===

impl Draft {
    pub(crate) fn is_empty(&self) -> bool {
        self.learned.is_none() && self.violations.is_empty() && !self.is_due
    }
}
