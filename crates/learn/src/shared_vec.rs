//! A vector whose copies share their items until one of them changes some.

use std::iter::FlatMap;
use std::ops::{Index, IndexMut};
use std::slice::Iter;
use std::sync::Arc;

/// Number of items that are copied together.
const CHUNK: usize = 256;

/// A list that is cheap to copy, however long it is. Changing an item that a copy shares first
/// copies up to [`CHUNK`] items.
#[derive(Debug, Clone)]
pub(crate) struct SharedVec<T> {
    /// All chunks except the last one are full.
    chunks: Vec<Arc<Vec<T>>>,
}

// === impl SharedVec ===

impl<T> Default for SharedVec<T> {
    fn default() -> Self {
        Self { chunks: Vec::new() }
    }
}

impl<T> SharedVec<T> {
    pub(crate) fn len(&self) -> usize {
        let Some((last, full)) = self.chunks.split_last() else { return 0 };
        full.len() * CHUNK + last.len()
    }

    pub(crate) fn iter(&self) -> <&Self as IntoIterator>::IntoIter {
        self.into_iter()
    }
}

impl<T: Clone> SharedVec<T> {
    /// Keeps the items for which `keep` is true. Returns its result for each item.
    pub(crate) fn retain(&mut self, mut keep: impl FnMut(&mut T) -> bool) -> Vec<bool> {
        let items = std::mem::take(&mut self.chunks).into_iter().flat_map(Arc::unwrap_or_clone);
        items.map(|mut item| keep(&mut item).then(|| self.push(item)).is_some()).collect()
    }

    pub(crate) fn push(&mut self, item: T) {
        match self.chunks.last_mut() {
            Some(last) if last.len() < CHUNK => Arc::make_mut(last).push(item),
            _ => self.chunks.push(Arc::new(vec![item])),
        }
    }
}

impl<T> Index<usize> for SharedVec<T> {
    type Output = T;

    fn index(&self, index: usize) -> &T {
        &self.chunks[index / CHUNK][index % CHUNK]
    }
}

impl<T: Clone> IndexMut<usize> for SharedVec<T> {
    fn index_mut(&mut self, index: usize) -> &mut T {
        &mut Arc::make_mut(&mut self.chunks[index / CHUNK])[index % CHUNK]
    }
}

impl<'a, T> IntoIterator for &'a SharedVec<T> {
    type Item = &'a T;
    type IntoIter = FlatMap<Iter<'a, Arc<Vec<T>>>, Iter<'a, T>, fn(&'a Arc<Vec<T>>) -> Iter<'a, T>>;

    fn into_iter(self) -> Self::IntoIter {
        self.chunks.iter().flat_map(|chunk| chunk.iter())
    }
}

#[cfg(test)]
mod tests {
    use super::{CHUNK, SharedVec};

    #[test]
    fn a_change_does_not_affect_copies() {
        let mut list = SharedVec::default();
        let count = 2 * CHUNK + 3;
        (0..count).for_each(|number| list.push(number));
        let copy = list.clone();
        list[CHUNK] = 7;
        list.push(9);
        assert_eq!((list[CHUNK], list.len(), list[count]), (7, count + 1, 9));
        assert!(copy.iter().copied().eq(0..count));
        assert_eq!((copy.len(), SharedVec::<u8>::default().len()), (count, 0));
    }
}
