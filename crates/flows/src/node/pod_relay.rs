//! Passes the starting pods of each node on to the agents of the others.
//!
//! Only the last list of a node is kept, so a slow agent skips lists and holds up nothing.

use std::collections::{BTreeMap, HashMap};

use netenf_proto::netenf::v1::{StartingPod, StartingPods};
use tokio::sync::watch;

/// The most addresses of a pod.
pub const MAX_POD_ADDRESSES: usize = 8;

/// The most starting pods of a node. Other nodes wait for the API server to name the rest.
const MAX_PODS: usize = 256;

/// Longer than each UID and each address.
const MAX_TEXT: usize = 64;

/// Clones share the lists.
#[derive(Debug, Clone, Default)]
pub(super) struct PodRelay(watch::Sender<Lists>);

#[derive(Debug, Default)]
struct Lists {
    last_revision: u64,
    by_revision: BTreeMap<u64, StartingPods>,
    revisions: HashMap<String, u64>,
}

impl PodRelay {
    /// Replaces the list of a node.
    pub(super) fn set(&self, node: &str, pods: &[StartingPod]) {
        let is_valid = |pod: &&StartingPod| {
            pod.addresses.len() <= MAX_POD_ADDRESSES
                && pod.addresses.iter().chain([&pod.uid]).all(|text| text.len() <= MAX_TEXT)
        };
        let pods: Vec<_> = pods.iter().filter(is_valid).take(MAX_PODS).cloned().collect();
        self.0.send_if_modified(|lists| {
            let known =
                lists.revisions.get(node).and_then(|revision| lists.by_revision.get(revision));
            if known.map_or(pods.is_empty(), |known| known.pods == pods) {
                return false;
            }
            lists.remove(node);
            lists.last_revision += 1;
            lists.revisions.insert(node.to_owned(), lists.last_revision);
            lists
                .by_revision
                .insert(lists.last_revision, StartingPods { node: node.to_owned(), pods });
            true
        });
    }

    pub(super) fn remove(&self, node: &str) {
        self.0.send_modify(|lists| lists.remove(node));
    }

    /// Waits for the first list after `revision` that is not of `node`, and returns it with its revision.
    pub(super) async fn next_after(&self, revision: u64, node: &str) -> (u64, StartingPods) {
        let mut changes = self.0.subscribe();
        loop {
            if let Some((revision, list)) = changes
                .borrow()
                .by_revision
                .range(revision + 1..)
                .find(|(_, list)| list.node != node)
            {
                return (*revision, list.clone());
            }
            // This cannot fail, since `self` has a sender.
            let _ = changes.changed().await;
        }
    }
}

impl Lists {
    fn remove(&mut self, node: &str) {
        if let Some(revision) = self.revisions.remove(node) {
            self.by_revision.remove(&revision);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn an_agent_gets_the_last_valid_list_of_each_other_node() {
        let pod = |uid: &str| StartingPod { uid: uid.to_owned(), addresses: Vec::new() };
        let list = |node: &str, pods| StartingPods { node: node.to_owned(), pods };
        let relay = PodRelay::default();
        for (node, uid) in
            [("n1", "own"), ("n2", "old"), ("n3", "gone"), ("n2", "new"), ("n2", "new")]
        {
            relay.set(node, &[pod(uid), pod(&"x".repeat(65))]);
        }
        relay.set("n3", &[]);
        assert_eq!(relay.next_after(0, "n1").await, (4, list("n2", vec![pod("new")])));
        assert_eq!(relay.next_after(4, "n1").await, (5, list("n3", Vec::new())));
    }
}
