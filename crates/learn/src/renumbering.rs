//! Changes the indexes that refer to a list when items are removed from it.

/// The new indexes in a list from which items are removed.
pub(crate) struct Renumbering(Vec<Option<u32>>);

impl Renumbering {
    pub(crate) fn keeping(is_kept: Vec<bool>) -> Self {
        let mut numbers = 0..;
        Self(
            is_kept
                .into_iter()
                .map(|is_kept| if is_kept { numbers.next() } else { None })
                .collect(),
        )
    }

    /// The new index; `None` for an item that is removed.
    pub(crate) fn of(&self, old: u32) -> Option<u32> {
        *self.0.get(old as usize)?
    }

    /// Removes the same positions from another list.
    pub(crate) fn retain<T>(&self, items: &mut Vec<T>) {
        let mut numbers = self.0.iter();
        items.retain(|_| numbers.next().is_some_and(Option::is_some));
    }
}
