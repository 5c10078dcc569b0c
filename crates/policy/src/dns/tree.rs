//! A tree of domain names, from the top-level domain down. All names below a name are in one
//! subtree.

use std::collections::BTreeMap;

use super::DomainName;

/// Values by domain name.
#[derive(Debug, Clone)]
pub struct DomainTree<T> {
    value: Option<T>,
    children: BTreeMap<Box<str>, DomainTree<T>>,
}

impl<T> Default for DomainTree<T> {
    fn default() -> Self {
        Self { value: None, children: BTreeMap::new() }
    }
}

impl<T> DomainTree<T> {
    /// The value at `name`.
    pub fn value(&self, name: &DomainName) -> Option<&T> {
        self.node(name)?.value.as_ref()
    }

    /// The value at `name`, inserted if it is missing.
    pub fn value_or_default(&mut self, name: &DomainName) -> &mut T
    where
        T: Default,
    {
        self.slot(name).get_or_insert_default()
    }

    /// Sets the value at `name`.
    pub fn insert(&mut self, name: &DomainName, value: T) {
        *self.slot(name) = Some(value);
    }

    fn slot(&mut self, name: &DomainName) -> &mut Option<T> {
        let mut node = self;
        for label in name.labels() {
            node = node.children.entry(label.into()).or_default();
        }
        &mut node.value
    }

    /// Removes the value at `name`, and the branches that are empty afterwards.
    pub fn remove(&mut self, name: &DomainName) -> Option<T> {
        let labels: Vec<&str> = name.labels().collect();
        self.remove_below(&labels)
    }

    fn remove_below(&mut self, labels: &[&str]) -> Option<T> {
        let Some((first, rest)) = labels.split_first() else { return self.value.take() };
        let child = self.children.get_mut(*first)?;
        let removed = child.remove_below(rest);
        if child.value.is_none() && child.children.is_empty() {
            self.children.remove(*first);
        }
        removed
    }

    /// The values at the names above `name` and at itself, from the top-level domain down.
    pub fn path(&self, name: &DomainName) -> impl Iterator<Item = &T> {
        let mut node = Some(self);
        let nodes = name.labels().map_while(move |label| {
            node = node.and_then(|node| node.children.get(label));
            node
        });
        nodes.filter_map(|node| node.value.as_ref())
    }

    /// The values below `name`, without its own.
    pub fn descendants(&self, name: &DomainName) -> impl Iterator<Item = &T> {
        let mut open: Vec<&Self> =
            self.node(name).into_iter().flat_map(|node| node.children.values()).collect();
        std::iter::from_fn(move || {
            let node = open.pop()?;
            open.extend(node.children.values());
            Some(node.value.as_ref())
        })
        .flatten()
    }

    /// Calls `visit` for each value, from the top-level domains down. What it returns is passed on to
    /// the values below instead of `above`.
    pub fn descend<S>(&self, above: &S, visit: &mut impl FnMut(&T, &S) -> Option<S>) {
        let own = self.value.as_ref().and_then(|value| visit(value, above));
        let above = own.as_ref().unwrap_or(above);
        for child in self.children.values() {
            child.descend(above, visit);
        }
    }

    /// Whether the tree has no value.
    pub fn is_empty(&self) -> bool {
        self.value.is_none() && self.children.is_empty()
    }

    fn node(&self, name: &DomainName) -> Option<&Self> {
        let mut node = self;
        for label in name.labels() {
            node = node.children.get(label)?;
        }
        Some(node)
    }
}
