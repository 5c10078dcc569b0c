//! The limits of a proposal's size, and the messages about those that were exceeded.

use crate::wording::pluralize;

/// What a limit of a proposal's size counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LimitKind {
    /// Peers with rules.
    Peers,
    /// Ports of one peer.
    PortsOfPeer,
    /// Ports of all peers.
    AllPorts,
    /// Ports that a rule allows, with their evidence.
    Evidence,
    /// Uncovered items.
    Uncovered,
}

impl LimitKind {
    pub(crate) const ALL: [Self; 5] =
        [Self::Peers, Self::PortsOfPeer, Self::AllPorts, Self::Evidence, Self::Uncovered];

    /// The counted noun and the words after it. Stored messages are recognized by them.
    pub(crate) const fn words(self) -> (&'static str, &'static str) {
        match self {
            Self::Peers => ("peer", ""),
            Self::PortsOfPeer => ("port", " of one peer"),
            Self::AllPorts => ("port", " of all peers"),
            Self::Evidence => ("port", " without evidence"),
            Self::Uncovered => ("uncovered item", ""),
        }
    }

    /// The message that `number` of them were left out.
    pub fn message(self, number: usize, limit: usize) -> String {
        let (noun, rest) = self.words();
        format!("{}{rest} over the limit of {limit}", pluralize(number, noun))
    }
}
