//! Ids of uncovered entries and suggestions. They are stored in objects, so they must stay the
//! same.

use netenf_policy::Protocol;
use sha2::{Digest as _, Sha256};

use crate::identity::Workload;
use crate::observation::Direction;
use crate::proposal::{Peer, RulePeer};
use crate::proposal_builder::draft::UncoveredKey;

// Ids hash `Debug` text: renaming a type, field or variant that it includes changes stored ids.

/// The prefix of all ids in the proposal for `workload`.
pub(super) fn proposal_prefix(workload: &Workload, direction: Direction) -> String {
    format!("{}/{}/{} {direction:?}", workload.namespace, workload.kind, workload.name)
}

/// The prefix of all ids of an endpoint without a proposal.
pub(super) fn unassigned_prefix(subject: &Peer, direction: Direction) -> String {
    format!("{subject:?} {direction:?}")
}

pub(super) fn uncovered_id(prefix: &str, key: &UncoveredKey) -> String {
    let text = format!("{prefix} {:?} {} {:?}", key.peer, key.protocol, key.port);
    format!("u{}", short_id(&text))
}

pub(super) fn suggestion_id(prefix: &str, rule: &RulePeer, protocol: Protocol) -> String {
    format!("s{}", short_id(&format!("{prefix} {rule:?} {protocol:?}")))
}

/// A hash of six characters: stable, and short enough to type.
fn short_id(text: &str) -> String {
    const ALPHABET: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";
    let digest = Sha256::digest(text.as_bytes());
    digest.iter().take(6).map(|byte| char::from(ALPHABET[usize::from(byte & 31)])).collect()
}

#[cfg(test)]
mod tests;
