//! Finds the nodes that connect with most of a namespace, such as a collector. Their edges would
//! cover the rest of the map, so a count stands for those that work.

use std::collections::{BTreeMap, BTreeSet};

use netenf_overview::Overview;

/// A hub connects with at least so many workloads of a namespace, and with a third of them.
const MIN_PEERS: usize = 7;

#[derive(Default)]
pub(crate) struct Hubs {
    /// The edges that are drawn only for a selection.
    pub(crate) edges: BTreeSet<usize>,
    /// For each hub, the number of these edges from it and to it.
    counts: BTreeMap<usize, [usize; 2]>,
}

impl Hubs {
    pub(super) fn find(overview: &Overview, edges: &[usize]) -> Self {
        let mut hubs = Self::default();
        // A frontend calls many servers too, and that is what the map should show.
        for (side, percent) in [(1, 33), (0, 70)] {
            let mut by_end = BTreeMap::<_, Vec<usize>>::new();
            for number in edges.iter().filter(|number| !hubs.edges.contains(number)) {
                let edge = &overview.edges[*number];
                let ends = [edge.from, edge.to];
                if let Some(namespace) = overview.nodes[ends[1 - side]]
                    .namespace
                    .as_ref()
                    .filter(|_| !edge.state.is_problem())
                {
                    by_end.entry((ends[side], namespace)).or_default().push(*number);
                }
            }
            for ((hub, namespace), own) in by_end {
                let size = overview
                    .nodes
                    .iter()
                    .filter(|node| node.namespace.as_ref() == Some(namespace))
                    .count();
                if own.len() >= MIN_PEERS.max(size * percent / 100) {
                    hubs.counts.entry(hub).or_default()[side] += own.len();
                    hubs.edges.extend(own);
                }
            }
        }
        hubs
    }

    /// What stands for the edges of a node; empty if it is no hub.
    pub(crate) fn label(&self, node: usize) -> String {
        match self.counts.get(&node) {
            None => String::new(),
            Some([0, clients]) => format!("+{clients} clients"),
            Some([servers, 0]) => format!("+{servers} servers"),
            Some([servers, clients]) => format!("+{clients} clients, {servers} servers"),
        }
    }
}
