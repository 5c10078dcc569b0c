//! A bounded map that forgets its oldest entries, many at a time.

use std::hash::Hash;

use foldhash::HashMap;

/// Entries are added to the young generation, and leave at the second rotation after that.
pub(crate) struct Generations<K, V> {
    young: HashMap<K, V>,
    old: HashMap<K, V>,
    /// The most entries of one generation.
    limit: usize,
}

// === impl Generations ===

impl<K: Hash + Eq, V> Generations<K, V> {
    pub(crate) fn new(limit: usize) -> Self {
        Self { young: HashMap::default(), old: HashMap::default(), limit }
    }

    pub(crate) fn get(&self, key: &K) -> Option<&V> {
        self.young.get(key).or_else(|| self.old.get(key))
    }

    pub(crate) fn remove(&mut self, key: &K) -> Option<V> {
        self.young.remove(key).or_else(|| self.old.remove(key))
    }

    /// Adds an entry whose key is not in the map. Entries that must make room go to `evicted`.
    pub(crate) fn insert(&mut self, key: K, value: V, evicted: impl FnMut(V)) {
        if self.young.len() >= self.limit {
            self.rotate(evicted);
        }
        self.young.insert(key, value);
    }

    /// Passes the old generation to `evicted`, and starts a new one.
    pub(crate) fn rotate(&mut self, evicted: impl FnMut(V)) {
        self.old.drain().map(|(_, value)| value).for_each(evicted);
        std::mem::swap(&mut self.young, &mut self.old);
    }
}
