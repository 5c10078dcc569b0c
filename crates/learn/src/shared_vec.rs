//! A vector whose copies share their items until one of them changes some.

use std::mem::take;
use std::ops::{Index, IndexMut, Range};
use std::sync::Arc;

/// Number of items that are shared together.
const CHUNK: usize = 256;

/// A list that is cheap to copy, however long it is. Changing an item that a copy shares copies
/// only that item. It records which items are changed between two copies.
#[derive(Debug, Clone)]
pub(crate) struct SharedVec<T> {
    /// All chunks except the last one are full.
    chunks: Vec<Chunk<T>>,
}

#[derive(Debug, Clone)]
struct Chunk<T> {
    items: Arc<Vec<T>>,
    /// What replaces some of them because they were shared, sorted by position.
    changed: Vec<(usize, T)>,
    /// A bit for each item that was added or borrowed mutably since the last copy.
    touched: [u64; CHUNK / 64],
}

/// The items in their order.
pub(crate) struct Iter<'a, T> {
    list: &'a SharedVec<T>,
    positions: Range<usize>,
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
        full.len() * CHUNK + last.items.len()
    }

    pub(crate) fn iter(&self) -> Iter<'_, T> {
        Iter { list: self, positions: 0..self.len() }
    }

    /// Of a result of [`Self::share`]: the positions that may differ from the copy before.
    pub(crate) fn touched(&self) -> impl Iterator<Item = usize> {
        let words = self.chunks.iter().flat_map(|chunk| chunk.touched).enumerate();
        words.filter(|(_, word)| *word != 0).flat_map(|(number, word)| {
            (0..64).filter(move |bit| word & (1 << bit) != 0).map(move |bit| number * 64 + bit)
        })
    }
}

impl<T: Clone> SharedVec<T> {
    /// Keeps the items for which `keep` is true. Returns its result for each item.
    pub(crate) fn retain(&mut self, mut keep: impl FnMut(&mut T) -> bool) -> Vec<bool> {
        let items = take(&mut self.chunks).into_iter().flat_map(|mut chunk| take(chunk.own()));
        items.map(|mut item| keep(&mut item).then(|| self.push(item)).is_some()).collect()
    }

    pub(crate) fn push(&mut self, item: T) {
        let index = self.len();
        if index.is_multiple_of(CHUNK) {
            let (items, touched) = (Arc::default(), [0; CHUNK / 64]);
            self.chunks.push(Chunk { items, changed: Vec::new(), touched });
        }
        let chunk = &mut self.chunks[index / CHUNK];
        chunk.own().push(item);
        chunk.touch(index % CHUNK);
    }

    /// A copy that shares all items.
    pub(crate) fn share(&mut self) -> Self {
        for chunk in self.chunks.iter_mut().filter(|chunk| !chunk.changed.is_empty()) {
            chunk.own();
        }
        let copy = self.clone();
        for chunk in &mut self.chunks {
            chunk.touched.fill(0);
        }
        copy
    }
}

impl<T> Index<usize> for SharedVec<T> {
    type Output = T;

    fn index(&self, index: usize) -> &T {
        let (chunk, position) = (&self.chunks[index / CHUNK], index % CHUNK);
        chunk.find_changed(position).map_or(&chunk.items[position], |found| &chunk.changed[found].1)
    }
}

impl<T: Clone> IndexMut<usize> for SharedVec<T> {
    fn index_mut(&mut self, index: usize) -> &mut T {
        let (chunk, position) = (&mut self.chunks[index / CHUNK], index % CHUNK);
        chunk.touch(position);
        if Arc::strong_count(&chunk.items) == 1 || chunk.changed.len() >= CHUNK / 2 {
            return &mut chunk.own()[position];
        }
        let found = chunk.find_changed(position).unwrap_or_else(|place| {
            chunk.changed.insert(place, (position, chunk.items[position].clone()));
            place
        });
        &mut chunk.changed[found].1
    }
}

impl<'a, T> IntoIterator for &'a SharedVec<T> {
    type Item = &'a T;
    type IntoIter = Iter<'a, T>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl<'a, T> Iterator for Iter<'a, T> {
    type Item = &'a T;

    fn next(&mut self) -> Option<&'a T> {
        Some(&self.list[self.positions.next()?])
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.positions.size_hint()
    }
}

// === impl Chunk ===

impl<T> Chunk<T> {
    fn touch(&mut self, position: usize) {
        self.touched[position / 64] |= 1 << (position % 64);
    }

    fn find_changed(&self, position: usize) -> Result<usize, usize> {
        self.changed.binary_search_by_key(&position, |(own, _)| *own)
    }

    /// The current items, which no copy shares any more.
    fn own(&mut self) -> &mut Vec<T>
    where
        T: Clone,
    {
        let items = Arc::make_mut(&mut self.items);
        for (position, item) in take(&mut self.changed) {
            items[position] = item;
        }
        items
    }
}

#[cfg(test)]
mod tests {
    use super::{CHUNK, SharedVec};

    #[test]
    fn a_change_does_not_affect_copies() {
        assert_eq!(SharedVec::<u8>::default().len(), 0);
        for changes in [1, CHUNK / 4, 4 * CHUNK] {
            let (mut list, mut expected) =
                (SharedVec::default(), (0..2 * CHUNK + 3).collect::<Vec<_>>());
            for number in &expected {
                list.push(*number);
            }
            for round in 0..3 {
                let (copy, earlier) = (list.share(), expected.clone());
                for position in (round..changes).map(|number| number * 77 % earlier.len()) {
                    list[position] += 1;
                    expected[position] += 1;
                }
                list.push(9);
                expected.push(9);
                assert!(copy.iter().eq(&earlier) && list.iter().eq(&expected), "{changes} changes");
            }
            list.share();
            list[CHUNK + 65] += 0;
            list.push(7);
            expected.push(7);
            assert!(list.share().touched().eq([CHUNK + 65, expected.len() - 1]));
            list.retain(|number| *number % 2 == 0);
            assert!(list.iter().eq(expected.iter().filter(|number| *number % 2 == 0)));
        }
    }
}
