//! The upper twelve bits of the marks of packets and connections. The other bits are never changed.
//!
//! | mark | bits 30 and 31 | bits 20 to 29 |
//! |---|---|---|
//! | of a packet in a queue | [`Record::ByName`] if its connection has it | its [`State`] |
//! | of an accepted packet | a [`Record`] | the [`Generation`] of the verdict |
//! | of a connection | [`Record::ByName`] or nothing | the generation that last allowed it |
//!
//! A packet leaves the table without these bits.

use std::hash::{BuildHasher as _, RandomState};

/// All bits that are used.
pub(super) const MASK: u32 = RECORD | GENERATION;
pub(super) const RECORD: u32 = 0xc000_0000;
pub(super) const GENERATION: u32 = 0x3ff0_0000;

/// The lowest bit of [`GENERATION`].
const STEP: u32 = 1 << 20;

/// What connection tracking knows about a packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u32)]
pub(super) enum State {
    /// It is from a client that has got no answer yet, or it is not tracked.
    New = 0,
    /// It is from the client of an answered connection.
    Established = STEP,
    /// It is from the server.
    Reply = 2 * STEP,
    /// It fits no connection.
    Invalid = 3 * STEP,
}

/// What the kernel remembers of an accepted packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u32)]
pub(super) enum Record {
    /// Only its connection.
    Connection = 0,
    /// Also its tuple.
    Tuple = 0x4000_0000,
    /// Also the tuple that it answers.
    ReversedTuple = 0x8000_0000,
    /// Only its connection, and that a domain name allowed it.
    ByName = RECORD,
}

/// Numbers the states of the cluster. It is never the value of a [`State`], and starts again after
/// 1,020 changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Generation(u32);

impl State {
    pub(super) fn of(mark: u32) -> Self {
        let others = [Self::Established, Self::Reply, Self::Invalid];
        others.into_iter().find(|state| mark & GENERATION == *state as u32).unwrap_or(Self::New)
    }

    /// Whether the packet belongs to a connection that is open.
    pub(super) fn is_open(self) -> bool {
        matches!(self, Self::Established | Self::Reply)
    }
}

impl Generation {
    const FIRST: u32 = State::Invalid as u32 + STEP;

    /// The generation in a mark, or the first one.
    pub(super) fn of(mark: u32) -> Self {
        Self((mark & GENERATION).max(Self::FIRST))
    }

    /// Connections may still have marks of rules that were removed.
    pub(super) fn random() -> Self {
        Self::of(u32::try_from(RandomState::new().hash_one(0) >> 32).unwrap_or_default())
    }

    pub(super) fn next(self) -> Self {
        Self::of(self.0 + STEP)
    }

    pub(super) fn bits(self) -> u32 {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_generation_is_no_state_and_returns_only_after_all_others() {
        let first = Generation::of(0);
        let later = std::iter::successors(Some(first.next()), |generation| Some(generation.next()));
        let others: Vec<_> = later.take_while(|generation| *generation != first).collect();
        assert_eq!(others.len(), 1019);
        for generation in others.into_iter().chain([first]) {
            assert_eq!(generation.bits() & !GENERATION, 0);
            assert!(generation.bits() > State::Invalid as u32);
        }
    }
}
