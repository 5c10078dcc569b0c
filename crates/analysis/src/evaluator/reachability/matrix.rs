//! Finds the value of every pair of workloads by evaluating few of them.

use std::collections::BTreeMap;
use std::hash::Hash;

use foldhash::HashMap;
use netenf_policy::class_numbers;

/// Which pairs have the same value: those with the same two classes that are no exception.
pub(super) struct Matrix {
    /// The class of each workload as a source.
    pub(super) sources: Vec<usize>,
    /// The class of each workload as a destination.
    pub(super) destinations: Vec<usize>,
    /// The sources that are an exception for each destination, in any order.
    pub(super) exceptions: Vec<Vec<usize>>,
    /// Whether every source is an exception for the destination.
    pub(super) is_irregular: Vec<bool>,
}

/// Destinations, with all sources that have one value for them. Both lists are sorted.
pub(super) struct Block<V> {
    pub(super) value: V,
    pub(super) sources: Vec<usize>,
    pub(super) destinations: Vec<usize>,
}

/// A set of sources whose description is short even if it has many.
#[derive(Default, PartialEq, Eq, Hash)]
struct Sources {
    classes: Vec<usize>,
    without: Vec<usize>,
    with: Vec<usize>,
}

impl Matrix {
    /// The matrix for values that depend on both of `sides`. `numbers` has the position of each
    /// workload in them.
    pub(super) fn of_both(sides: &[Self; 2], numbers: &[[Option<usize>; 2]]) -> Self {
        let classes = |of: fn(&Self) -> &[usize]| {
            class_numbers(
                numbers
                    .iter()
                    .map(|numbers| [0, 1].map(|side| Some(of(&sides[side])[numbers[side]?]))),
            )
        };
        let mut both = Self {
            sources: classes(|side| &side.sources),
            destinations: classes(|side| &side.destinations),
            exceptions: vec![Vec::new(); numbers.len()],
            is_irregular: vec![false; numbers.len()],
        };
        for (side, matrix) in sides.iter().enumerate() {
            let joined: HashMap<usize, usize> = numbers
                .iter()
                .zip(0..)
                .filter_map(|(numbers, new)| Some((numbers[side]?, new)))
                .collect();
            for (old, new) in &joined {
                both.exceptions[*new]
                    .extend(matrix.exceptions[*old].iter().filter_map(|source| joined.get(source)));
                both.is_irregular[*new] |= matrix.is_irregular[*old];
            }
        }
        both
    }

    /// The pairs that have a value and a wanted workload, in any order.
    pub(super) fn blocks<V: Copy + Ord + Hash>(
        self,
        is_wanted: &[bool],
        mut evaluate: impl FnMut(usize, usize) -> Option<V>,
    ) -> Vec<Block<V>> {
        let [classes, columns] = [self.sources, self.destinations]
            .map(|classes| class_numbers(classes.iter().zip(is_wanted)));
        let mut members = vec![Vec::new(); classes.iter().max().map_or(0, |last| last + 1)];
        for (source, class) in classes.iter().enumerate() {
            members[*class].push(source);
        }
        let mut destinations: Vec<_> = self.exceptions.into_iter().enumerate().collect();
        destinations.sort_by_key(|(destination, _)| columns[*destination]);
        let mut found: HashMap<(V, Sources), Vec<usize>> = HashMap::default();
        for alike in destinations.chunk_by_mut(|left, right| columns[left.0] == columns[right.0]) {
            let mut usual =
                Usual { values: BTreeMap::new(), unknown: (0..members.len()).collect() };
            for (destination, exceptions) in alike {
                let destination = *destination;
                let mut exceptions = if self.is_irregular[destination] {
                    (0..classes.len()).collect()
                } else {
                    std::mem::take(exceptions)
                };
                exceptions.sort_unstable();
                exceptions.dedup();
                let mut value = |source: usize| {
                    (is_wanted[source] || is_wanted[destination])
                        .then(|| evaluate(source, destination))?
                };
                usual.learn(&members, &exceptions, &mut value);
                let exceptions =
                    exceptions.into_iter().map(|source| (source, classes[source], value(source)));
                for key in usual.sources_by_value(exceptions) {
                    found.entry(key).or_default().push(destination);
                }
            }
        }
        join(found, &members)
    }
}

/// The values of one class of destinations, by the class of the source.
struct Usual<V> {
    values: BTreeMap<usize, V>,
    /// The classes of which only exceptions were met so far.
    unknown: Vec<usize>,
}

impl<V: Copy + Ord> Usual<V> {
    fn learn(
        &mut self,
        members: &[Vec<usize>],
        exceptions: &[usize],
        mut value: impl FnMut(usize) -> Option<V>,
    ) {
        self.unknown.retain(|class| {
            let source =
                members[*class].iter().find(|source| exceptions.binary_search(source).is_err());
            if let Some(value) = source.and_then(|source| value(*source)) {
                self.values.insert(*class, value);
            }
            source.is_none()
        });
    }

    /// `exceptions` has sources in ascending order, each with its class and its value.
    fn sources_by_value(
        &self,
        exceptions: impl Iterator<Item = (usize, usize, Option<V>)>,
    ) -> BTreeMap<V, Sources> {
        let mut sources: BTreeMap<V, Sources> = BTreeMap::new();
        for (class, value) in &self.values {
            sources.entry(*value).or_default().classes.push(*class);
        }
        for (source, class, value) in exceptions {
            let usual = self.values.get(&class).copied();
            if let Some(usual) = usual.filter(|_| usual != value) {
                sources.entry(usual).or_default().without.push(source);
            }
            if let Some(value) = value.filter(|_| usual != value) {
                sources.entry(value).or_default().with.push(source);
            }
        }
        sources
    }
}

/// Lists the sources, and joins the destinations whose different descriptions mean the same ones.
fn join<V: Hash + Eq>(
    found: HashMap<(V, Sources), Vec<usize>>,
    members: &[Vec<usize>],
) -> Vec<Block<V>> {
    let mut joined: HashMap<(V, Vec<usize>), Vec<usize>> = HashMap::default();
    for ((value, Sources { classes, without, with: mut sources }), destinations) in found {
        let usual = classes.iter().flat_map(|class| &members[*class]);
        sources.extend(usual.filter(|source| without.binary_search(source).is_err()));
        sources.sort_unstable();
        if !sources.is_empty() {
            joined.entry((value, sources)).or_default().extend(destinations);
        }
    }
    let blocks = joined.into_iter().map(|((value, sources), mut destinations)| {
        destinations.sort_unstable();
        Block { value, sources, destinations }
    });
    blocks.collect()
}

impl<V> Block<V> {
    /// Its pairs of two different workloads.
    pub(super) fn pairs(&self) -> impl Iterator<Item = [usize; 2]> {
        let pairs = self
            .sources
            .iter()
            .flat_map(|from| self.destinations.iter().map(move |to| [*from, *to]));
        pairs.filter(|[from, to]| from != to)
    }
}

#[cfg(test)]
mod tests;
