//! A set for few values, such as the pods with an address.
//!
//! Most of these sets have one value, for which a `BTreeSet` allocates room for eleven.

use std::collections::BTreeSet;

/// Values, sorted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct SmallSet<T>(Vec<T>);

/// A set from which values can be removed.
pub(super) trait ValueSet<T> {
    fn remove_value(&mut self, value: &T);
    fn has_values(&self) -> bool;
}

impl<T> Default for SmallSet<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T: Ord> SmallSet<T> {
    pub(super) fn insert(&mut self, value: T) {
        if let Err(position) = self.0.binary_search(&value) {
            if self.0.len() == self.0.capacity() {
                self.0.reserve_exact(1 + self.0.len() / 2);
            }
            self.0.insert(position, value);
        }
    }
}

impl<'a, T> IntoIterator for &'a SmallSet<T> {
    type Item = &'a T;
    type IntoIter = std::slice::Iter<'a, T>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

impl<T: Ord> ValueSet<T> for SmallSet<T> {
    fn remove_value(&mut self, value: &T) {
        if let Ok(position) = self.0.binary_search(value) {
            self.0.remove(position);
        }
    }

    fn has_values(&self) -> bool {
        !self.0.is_empty()
    }
}

impl<T: Ord> ValueSet<T> for BTreeSet<T> {
    fn remove_value(&mut self, value: &T) {
        self.remove(value);
    }

    fn has_values(&self) -> bool {
        !self.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::{SmallSet, ValueSet as _};

    #[test]
    fn holds_each_value_once_and_sorted() {
        let mut set = SmallSet::default();
        for value in [3, 1, 2, 3, 1] {
            set.insert(value);
        }
        assert!(set.into_iter().eq(&[1, 2, 3]));
        for value in [1, 3, 7] {
            set.remove_value(&value);
        }
        assert!(set.into_iter().eq(&[2]) && set.has_values());
        set.remove_value(&2);
        assert_eq!((set.has_values(), &set), (false, &SmallSet::default()));
    }
}
