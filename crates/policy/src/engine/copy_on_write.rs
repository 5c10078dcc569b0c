//! A map and a vector whose copies share unchanged parts. So it is cheap to publish a snapshot, and
//! to change one entry afterwards.

use std::hash::BuildHasher;
use std::net::IpAddr;
use std::sync::Arc;

use foldhash::quality::RandomState;

/// Number of branches of the map, and of leaves of a branch.
const FAN: usize = 64;
/// Number of entries in a chunk of the vector.
const CHUNK: usize = 128;

/// Values by address: a hash table in parts. Mostly a lookup reads one entry, and no other memory
/// that depends on the size of the map.
#[derive(Debug, Clone)]
pub(super) struct AddressMap<V> {
    branches: Arc<[Branch<V>]>,
    hasher: RandomState,
}

type Branch<V> = Arc<[Leaf<V>]>;

/// A small hash table: an address is at the place that its hash gives, or in the entries after it up
/// to the next empty one. After the last entry comes the first.
type Leaf<V> = Arc<[AlignedEntry<V>]>;

/// Each entry has a cache line of its own.
#[derive(Debug, Clone)]
#[repr(align(64))]
struct AlignedEntry<V>(Option<(IpAddr, V)>);

/// A vector that is stored in chunks.
#[derive(Debug, Clone)]
pub(super) struct ChunkedVec<T> {
    chunks: Arc<[Chunk<T>]>,
}

type Chunk<T> = Arc<[Option<T>]>;

impl<V: Clone> Default for AddressMap<V> {
    fn default() -> Self {
        let leaf: Leaf<V> = Arc::new([]);
        let branch: Branch<V> = vec![leaf; FAN].into();
        Self { branches: vec![branch; FAN].into(), hasher: RandomState::default() }
    }
}

impl<V: Clone> AddressMap<V> {
    pub(super) fn value(&self, address: &IpAddr) -> Option<&V> {
        let (branch, leaf, rest) = self.place(address);
        let leaf = &self.branches[branch][leaf];
        let (before, from) = leaf.split_at(divide(rest, leaf.len()).0);
        let mut run = from.iter().chain(before).map_while(|entry| entry.0.as_ref());
        run.find(|(known, _)| known == address).map(|(_, value)| value)
    }

    /// Sets the value of an address; `None` removes it.
    pub(super) fn set(&mut self, address: IpAddr, value: Option<V>) {
        let (branch, leaf, _) = self.place(&address);
        let entries = self.branches[branch][leaf].iter().filter_map(|entry| entry.0.clone());
        let others = entries.filter(|(known, _)| *known != address);
        let entries = others.chain(value.map(|value| (address, value))).collect();
        let built = self.build(entries);
        Arc::make_mut(&mut Arc::make_mut(&mut self.branches)[branch])[leaf] = built;
    }

    /// Builds a leaf in which a third of the entries is empty.
    fn build(&self, entries: Vec<(IpAddr, V)>) -> Leaf<V> {
        let count = entries.len().div_ceil(2) * 3;
        let mut leaf = vec![AlignedEntry(None); count];
        for (address, value) in entries {
            let mut at = divide(self.place(&address).2, count).0;
            while leaf[at].0.is_some() {
                at = (at + 1) % count;
            }
            leaf[at].0 = Some((address, value));
        }
        leaf.into()
    }

    /// The branch and the leaf of an address, and the unused part of its hash.
    fn place(&self, address: &IpAddr) -> (usize, usize, u64) {
        let bits = match address {
            IpAddr::V4(address) => u128::from(address.to_bits()),
            IpAddr::V6(address) => address.to_bits(),
        };
        let (branch, rest) = divide(self.hasher.hash_one(bits), FAN);
        let (leaf, rest) = divide(rest, FAN);
        (branch, leaf, rest)
    }
}

/// Divides the range of `u64` into equal parts. Returns the part with the number, and the number's
/// place in that part, again from 0 to `u64::MAX`.
fn divide(number: u64, parts: usize) -> (usize, u64) {
    let product = u128::from(number) * parts as u128;
    let part = usize::try_from(product >> 64).unwrap_or(usize::MAX);
    (part, u64::try_from(product & u128::from(u64::MAX)).unwrap_or(u64::MAX))
}

impl<T> Default for ChunkedVec<T> {
    fn default() -> Self {
        Self { chunks: Arc::new([]) }
    }
}

impl<T: Clone> ChunkedVec<T> {
    pub(super) fn value(&self, index: u32) -> Option<&T> {
        let index = index as usize;
        self.chunks.get(index / CHUNK)?.get(index % CHUNK)?.as_ref()
    }

    pub(super) fn set(&mut self, index: u32, value: &T) {
        let (chunk, index) = (index as usize / CHUNK, index as usize % CHUNK);
        if self.chunks.len() <= chunk {
            let new = self.chunks.len()..=chunk;
            let new = new.map(|_| Chunk::from(vec![None; CHUNK]));
            self.chunks = self.chunks.iter().cloned().chain(new).collect();
        }
        Arc::make_mut(&mut Arc::make_mut(&mut self.chunks)[chunk])[index] = Some(value.clone());
    }
}

#[cfg(test)]
mod tests;
