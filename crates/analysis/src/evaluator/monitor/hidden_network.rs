//! Goldmane's `pub` and `pvt`, which stand for an address that it does not report.

use ipnet::IpNet;
use netenf_learn::PeerType;
use netenf_learn::proposal;
use netenf_policy::address_range::private_blocks;
use netenf_policy::{Action, Peer, Rule};

/// Some public or some private address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum HiddenNetwork {
    Public,
    Private,
}

impl HiddenNetwork {
    pub(super) fn of(peer: &proposal::Peer) -> Option<Self> {
        let has_address = peer.address.is_some() || !peer.addresses.is_empty();
        match peer.name.as_deref()? {
            _ if has_address || PeerType::from(&peer.kind) != PeerType::Network => None,
            "pub" => Some(Self::Public),
            "pvt" => Some(Self::Private),
            _ => None,
        }
    }

    /// Whether the rule lets some of these addresses pass.
    pub(super) fn may_be_allowed_by(self, rule: &Rule) -> bool {
        let has_address = |peer: &Peer| {
            if let Peer::Networks { blocks, except } = peer {
                return blocks.iter().any(|block| self.overlaps(*block, except));
            }
            peer.blocks().any(|block| self.overlaps(block, &[]))
        };
        rule.action != Action::Deny && rule.peers.iter().any(has_address)
    }

    fn overlaps(self, block: IpNet, except: &[IpNet]) -> bool {
        let is_private = private_blocks().iter().any(|private| private.contains(&block));
        let has_whole = |private: &IpNet| {
            block.contains(private) && !except.iter().any(|gap| gap.contains(private))
        };
        match self {
            Self::Public => !is_private,
            Self::Private => is_private || private_blocks().iter().any(has_whole),
        }
    }
}
