//! Twelve bits of the marks of packets and connections. The other bits are never changed. They are
//! the upper ones here, and a [`MarkMask`] moves them to where the user wants them.
//!
//! | mark | bits 30 and 31 | bits 20 to 29 |
//! |---|---|---|
//! | of a packet in a queue | [`Record::ByName`] if its connection has it | its [`State`] |
//! | of an accepted packet | a [`Record`] | the [`Generation`] of the verdict |
//! | of a connection | [`Record::ByName`] or nothing | the generation that last allowed it, or [`QUEUED`] |
//!
//! A packet that was queued leaves the table without these bits, unless the generation has changed
//! meanwhile and its connection is not marked as [`QUEUED`]. Others keep their mark.

use std::hash::{BuildHasher as _, RandomState};
use std::str::FromStr;

/// All bits that are used.
pub(super) const MASK: u32 = RECORD | GENERATION;
pub(super) const RECORD: u32 = 0xc000_0000;
pub(super) const GENERATION: u32 = 0x3ff0_0000;

/// The lowest bit of [`GENERATION`].
const STEP: u32 = 1 << 20;

/// Stands for the generation of a connection while one of its packets waits for a verdict.
pub(super) const QUEUED: u32 = STEP;

/// The twelve bits of marks that the enforcer may use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MarkMask(u32);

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

/// Numbers the states of the cluster. It starts again after 968 changes. At least three of its bits
/// are set, so it is no [`State`], and unlike the flags that other programs put into marks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Generation(u32);

impl MarkMask {
    /// Moves bits of [`MASK`] to their place in a mark.
    pub(super) fn encode(self, bits: u32) -> u32 {
        self.places().filter(|(bit, _)| bits & bit != 0).map(|(_, place)| place).sum()
    }

    /// The reverse of [`Self::encode`].
    pub(super) fn decode(self, mark: u32) -> u32 {
        self.places().filter(|(_, place)| mark & place != 0).map(|(bit, _)| bit).sum()
    }

    fn places(self) -> impl Iterator<Item = (u32, u32)> {
        let bits =
            |mask: u32| (0..u32::BITS).map(|shift| 1 << shift).filter(move |bit| mask & bit != 0);
        bits(MASK).zip(bits(self.0))
    }
}

impl FromStr for MarkMask {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mask = text.strip_prefix("0x").and_then(|digits| u32::from_str_radix(digits, 16).ok());
        mask.filter(|mask| mask.count_ones() == MASK.count_ones())
            .map(Self)
            .ok_or("use a hexadecimal number in which twelve bits are set, such as 0xff000f00")
    }
}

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
    /// The generation in a mark, or else the next one.
    pub(super) fn of(mark: u32) -> Self {
        let bits = mark & GENERATION;
        if bits.count_ones() < 3 { Self::of(bits + STEP) } else { Self(bits) }
    }

    /// A generation that an agent with this one does not reach before it ends.
    pub(super) fn far_ahead(self) -> Self {
        Self::of(self.0 + 32 * STEP)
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

    #[rstest::rstest]
    #[case("0xfff00000", Some(0x8030_0000))]
    #[case("0xff000f00", Some(0x8000_0300))]
    #[case("0xff000000", None)]
    #[case("fff", None)]
    fn a_mask_moves_the_bits(#[case] text: &str, #[case] expected: Option<u32>) {
        let mask = text.parse::<MarkMask>().ok();
        assert_eq!(mask.map(|mask| mask.encode(0x8030_0000)), expected);
        assert!(
            mask.zip(expected).is_none_or(|(mask, mark)| mask.decode(mark | 0x4000) == 0x8030_0000)
        );
    }

    #[test]
    fn a_generation_is_no_state_and_returns_only_after_all_others() {
        let first = Generation::of(0);
        let later = std::iter::successors(Some(first.next()), |generation| Some(generation.next()));
        let others: Vec<_> = later.take_while(|generation| *generation != first).collect();
        assert_eq!(others.len(), 967);
        for generation in others.into_iter().chain([first]) {
            assert_eq!(generation.bits() & !GENERATION, 0);
            assert!(generation.bits() > State::Invalid as u32);
        }
    }
}
