//! What builds have found out about the identities. It holds until one of them or an object changes.

use std::hash::Hash;
use std::mem;
use std::sync::Arc;

use super::hash;
use crate::cluster_lookup::ClusterLookup;
use crate::learner::Learner;
use crate::proposal::peer_key;
use crate::proposal_builder::identity_group::IdentityGroups;
use crate::proposal_builder::peer;
use crate::totals::Map;

/// See [`Identities::pair`].
pub(super) type Pair = u64;

/// The lists are indexed by identity.
#[derive(Debug, Default)]
pub(super) struct Identities {
    /// The hash of everything from which the other fields follow.
    input: Option<u64>,
    pub(super) groups: Arc<IdentityGroups>,
    /// What proposals can say about the group that the identity represents.
    pub(super) hashes: Vec<u64>,
    /// If the keys of edges cannot tell its group from others: the first of these groups.
    same_key: Vec<Option<u32>>,
}

impl Identities {
    /// Returns which of [`Self::hashes`] have changed; `None` if no identity and no object has.
    pub(super) fn update<D: ClusterLookup>(&mut self, learner: &Learner<D>) -> Option<Vec<bool>> {
        let revision = learner.cluster.revision();
        let records: Vec<u64> =
            (0..).take(learner.identities.len()).map(|id| record_hash(learner, id)).collect();
        let names = (unordered_hash(&learner.dns_names), unordered_hash(&learner.asked_names));
        let input = Some(hash((revision, &records, names)));
        if input == self.input {
            return None;
        }
        // Frees the old groups first.
        let earlier = mem::take(self).hashes;
        let groups = IdentityGroups::new(learner);
        let (mut hashes, mut same_key) = (vec![0; records.len()], vec![None; records.len()]);
        let mut by_key: Map<u64, u32> = Map::default();
        for ((id, record), reported) in (0..).zip(&learner.identities).zip(records) {
            let group = groups.representative(id);
            hashes[group as usize] = hash((hashes[group as usize], reported, groups.facts(id)));
            if group != id {
                continue;
            }
            let first =
                *by_key.entry(peer_key(&peer::from_identity(&record.identity))).or_insert(id);
            if first != id {
                (same_key[first as usize], same_key[id as usize]) = (Some(first), Some(first));
            }
        }
        let is_changed = hashes.iter().enumerate().map(|(id, new)| earlier.get(id) != Some(new));
        let is_changed = is_changed.collect();
        *self = Self { input, groups: Arc::new(groups), hashes, same_key };
        Some(is_changed)
    }

    /// Whether the edges of another identity can have the same keys.
    pub(super) fn shares_key(&self, id: u32) -> bool {
        self.same_key[id as usize].is_some()
    }

    /// Identifies the traffic between two of the learner's identities, in both directions. Edges
    /// with the same key are counted together, so they get the same pair.
    pub(super) fn pair(&self, one: u32, other: u32) -> Pair {
        let [one, other] = [one, other].map(|id| {
            let group = self.groups.representative(id);
            self.same_key[group as usize].unwrap_or(group)
        });
        (u64::from(one.min(other)) << 32) | u64::from(one.max(other))
    }

    /// Marks the identities that share their key with a marked one.
    pub(super) fn extend_to_same_keys(&self, is_marked: &mut [bool]) {
        let pairs = self
            .same_key
            .iter()
            .enumerate()
            .filter_map(|(id, first)| Some((id, (*first)? as usize)));
        for (id, first) in pairs.clone() {
            is_marked[first] |= is_marked[id];
        }
        for (id, first) in pairs {
            is_marked[id] = is_marked[first];
        }
    }
}

fn record_hash<D: ClusterLookup>(learner: &Learner<D>, id: u32) -> u64 {
    let record = &learner.identities[id as usize];
    let flags = [record.is_node_address, record.hides_clients, record.is_reported_by_ztunnel];
    let lists =
        (&record.labels, &record.left_out, &record.names, &record.notes, record.nodes.len());
    hash((id, flags, lists, record.found_workload, learner.deleted_workload(id).is_some()))
}

fn unordered_hash(items: impl IntoIterator<Item: Hash>) -> u64 {
    items.into_iter().map(hash).fold(0, u64::wrapping_add)
}
