//! What the node agents that enforce have put in force.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use super::connected_nodes::UNAVAILABLE_AFTER;

/// For each node, the `resourceVersion` up to which its agent enforces NetworkPolicies. Clones share
/// them. A node is left out while it is unavailable, or its agent does not enforce.
#[derive(Debug, Clone, Default)]
pub struct PolicyVersions(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    /// When the server started.
    since: Option<Instant>,
    /// The run of each node's agent, and its version.
    nodes: BTreeMap<Arc<str>, (String, u64)>,
    /// The nodes whose agents do not know extended rules.
    outdated: BTreeSet<Arc<str>>,
}

impl PolicyVersions {
    /// The versions at `now`. Until every agent has had time to connect to a new server, those of
    /// `all_nodes` that have not count as having the version 0.
    pub fn by_node(
        &self,
        all_nodes: impl Iterator<Item = Arc<str>>,
        now: Instant,
    ) -> BTreeMap<Arc<str>, u64> {
        let state = self.lock();
        let is_new = state.since.is_none_or(|since| now < since + UNAVAILABLE_AFTER);
        let silent = all_nodes.take_while(|_| is_new).map(|node| (node, 0));
        silent
            .chain(state.nodes.iter().map(|(node, (_, version))| (node.clone(), *version)))
            .collect()
    }

    /// The nodes whose agents enforce policies, and do not know extended rules.
    pub fn outdated_nodes(&self) -> Vec<Arc<str>> {
        let state = self.lock();
        state.outdated.iter().filter(|node| state.nodes.contains_key(*node)).cloned().collect()
    }

    /// Takes what an agent says about extended rules when it sends its version.
    pub(super) fn set_extended_rules(&self, node: &str, are_enforced: bool) {
        let outdated = &mut self.lock().outdated;
        if are_enforced {
            outdated.remove(node);
        } else {
            outdated.insert(node.into());
        }
    }

    /// Forgets all versions, at the start of a server.
    pub(super) fn restart(&self, now: Instant) {
        *self.lock() = State { since: Some(now), ..State::default() };
    }

    /// Takes a message of an agent, which may have no version.
    pub(super) fn update(&self, node: &str, run: &str, version: Option<u64>) {
        let nodes = &mut self.lock().nodes;
        match version {
            Some(version @ 1..) => drop(nodes.insert(node.into(), (run.to_owned(), version))),
            None if nodes.get(node).is_none_or(|(known, _)| known == run) => {}
            Some(0) | None => drop(nodes.remove(node)),
        }
    }

    pub(super) fn remove(&self, node: &str) {
        let mut state = self.lock();
        state.nodes.remove(node);
        state.outdated.remove(node);
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use rstest::rstest;

    use super::*;

    #[test]
    fn an_agent_without_extended_rules_is_outdated_until_it_is_replaced() {
        let versions = PolicyVersions::default();
        for (are_enforced, expected) in [(false, vec![Arc::from("n1")]), (true, Vec::new())] {
            versions.set_extended_rules("n1", are_enforced);
            versions.update("n1", "run", Some(7));
            assert_eq!(versions.outdated_nodes(), expected);
        }
    }

    #[rstest]
    #[case::newer("first", Some(8), Some(8))]
    #[case::report("first", None, Some(7))]
    #[case::fault("first", Some(0), None)]
    #[case::next_agent_only_observes("second", None, None)]
    fn a_version_lasts_while_its_agent_enforces(
        #[case] run: &str,
        #[case] version: Option<u64>,
        #[case] expected: Option<u64>,
    ) {
        let (versions, start) = (PolicyVersions::default(), Instant::now());
        versions.restart(start);
        versions.update("n1", "first", Some(7));
        versions.update("n1", run, version);
        let at = |now| versions.by_node(["n1".into(), "n2".into()].into_iter(), now);
        assert_eq!(at(start), [("n1".into(), expected.unwrap_or(0)), ("n2".into(), 0)].into());
        let later = expected.map(|version| ("n1".into(), version));
        assert_eq!(at(start + UNAVAILABLE_AFTER), later.into_iter().collect());
    }
}
