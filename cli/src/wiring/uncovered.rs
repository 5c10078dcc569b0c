//! Counts uncovered connections.

use std::collections::BTreeSet;

use netenf_api::UncoveredPeer;
use netenf_store::Resource;
use netenf_workflow::ConnectionKey;

/// The uncovered connections that nobody has decided. One between two workloads counts once,
/// although the objects of both list it.
#[derive(Debug, Default)]
pub(crate) struct UncoveredConnections(BTreeSet<ConnectionKey>);

impl UncoveredConnections {
    /// Those that `objects` list.
    pub(crate) fn of<'a>(objects: impl IntoIterator<Item = &'a Resource>) -> Self {
        let mut connections = Self::default();
        for object in objects {
            connections.add(object, object.uncovered());
        }
        connections
    }

    /// Adds these uncovered `items` of `object`, except those that are kept blocked.
    pub(crate) fn add<'a>(
        &mut self,
        object: &Resource,
        items: impl IntoIterator<Item = &'a UncoveredPeer>,
    ) {
        let undecided = items.into_iter().filter(|item| !item.accepted);
        self.0.extend(undecided.filter_map(|item| ConnectionKey::of_item(object, item)));
    }

    pub(crate) fn count(&self) -> usize {
        self.0.len()
    }
}
