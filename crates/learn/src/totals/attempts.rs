//! The results that the attempts of an edge had.

use crate::connection_table::AttemptResult;

/// What is known of an edge's attempts. Each snapshot copies this for every edge, so it only says
/// which results occurred, and not how often.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct Attempts {
    /// A bit for each [`AttemptResult`].
    results: u8,
    /// Whether any client connected without a service.
    pub(crate) direct: bool,
    /// Packets of unknown direction that belong to the edge.
    pub(crate) ambiguous_packets: u64,
}

impl Attempts {
    /// Whether any attempt had this result.
    pub(crate) const fn has(self, result: AttemptResult) -> bool {
        self.results & bit(result) != 0
    }

    /// Whether any attempt was not refused.
    pub(crate) const fn may_work(self) -> bool {
        self.results & !bit(AttemptResult::Refused) != 0
    }

    pub(crate) const fn add(&mut self, result: AttemptResult) {
        self.results |= bit(result);
    }

    /// Counts the attempts that may have been answered as answered.
    pub(crate) const fn confirm_answers(&mut self) {
        self.results &= !bit(AttemptResult::MaybeAnswered);
        self.add(AttemptResult::Answered);
    }

    pub(crate) const fn merge(&mut self, other: Self) {
        self.results |= other.results;
        self.direct |= other.direct;
        self.ambiguous_packets += other.ambiguous_packets;
    }

    /// A number below 2^31 that changes with the attempts.
    pub(crate) fn summary(self) -> u32 {
        let [low, middle, high, ..] = self.ambiguous_packets.to_le_bytes();
        u32::from_le_bytes([low, middle, high, (self.results << 1) | u8::from(self.direct)])
    }
}

const fn bit(result: AttemptResult) -> u8 {
    1 << result as u8
}
