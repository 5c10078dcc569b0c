//! What node agents say about themselves: what they have put in force, and where pods ask for names.
//!
//! A node has two agents during an upgrade, so all of this is kept for each run.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use netenf_proto::netenf::v1::ReportEdgesRequest;
use tokio::sync::watch;

use super::connected_nodes::UNAVAILABLE_AFTER;

/// The states of the agents of all available nodes. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct AgentStates {
    state: Arc<Mutex<State>>,
    resolvers: watch::Sender<BTreeSet<IpAddr>>,
}

#[derive(Debug, Default)]
struct State {
    /// When the server started.
    since: Option<Instant>,
    /// The connected runs of each node, or else its last one.
    nodes: BTreeMap<Arc<str>, BTreeMap<String, Run>>,
}

#[derive(Debug, Default)]
struct Run {
    streams: usize,
    /// The `resourceVersion` up to which it enforces NetworkPolicies.
    version: Option<u64>,
    sees_drops: bool,
    resolver: Option<IpAddr>,
}

impl AgentStates {
    /// The `resourceVersion` up to which each node enforces NetworkPolicies at `now`. Until every
    /// agent has had time to connect to a new server, those of `all_nodes` that have not count as
    /// having the version 0.
    pub fn policy_versions(
        &self,
        all_nodes: impl Iterator<Item = Arc<str>>,
        now: Instant,
    ) -> BTreeMap<Arc<str>, u64> {
        let state = self.lock();
        let is_new = state.since.is_none_or(|since| now < since + UNAVAILABLE_AFTER);
        let silent = all_nodes.take_while(|_| is_new).map(|node| (node, 0));
        let reported = state.nodes.iter().filter_map(|(node, runs)| {
            Some((node.clone(), runs.values().filter_map(|run| run.version).min()?))
        });
        silent.chain(reported).collect()
    }

    /// For each node, whether its agent enforces policies or reports what others drop.
    pub fn drop_visibility(&self) -> Vec<(Arc<str>, bool)> {
        let sees = |run: &Run| run.sees_drops || run.version.is_some();
        self.lock()
            .nodes
            .iter()
            .map(|(node, runs)| (node.clone(), runs.values().any(sees)))
            .collect()
    }

    /// The addresses at which nodes answer DNS queries themselves, and each change of them.
    pub fn resolvers(&self) -> watch::Receiver<BTreeSet<IpAddr>> {
        self.resolvers.subscribe()
    }

    /// Forgets all agents, at the start of a server.
    pub(super) fn restart(&self, now: Instant) {
        *self.lock() = State { since: Some(now), ..State::default() };
    }

    /// Takes the first message of a stream.
    pub(super) fn connect(&self, first: &ReportEdgesRequest) {
        let mut state = self.lock();
        let runs = state.nodes.entry(first.node.as_str().into()).or_default();
        let run = runs.entry(first.run.clone()).or_default();
        run.streams += 1;
        run.sees_drops = first.sees_drops;
        run.resolver = first.local_resolver.parse().ok();
        runs.retain(|_, run| run.streams > 0);
        self.publish_resolvers(&state);
    }

    pub(super) fn update(&self, report: &ReportEdgesRequest) {
        let mut state = self.lock();
        let runs = state.nodes.get_mut(report.node.as_str());
        let Some(run) = runs.and_then(|runs| runs.get_mut(&report.run)) else { return };
        if let Some(version) = report.policy_version {
            run.version = (version > 0).then_some(version);
        }
        run.sees_drops = report.sees_drops;
        let resolver = report.local_resolver.parse().ok();
        if std::mem::replace(&mut run.resolver, resolver) != resolver {
            self.publish_resolvers(&state);
        }
    }

    pub(super) fn disconnect(&self, node: &str, run: &str) {
        let mut state = self.lock();
        let Some(runs) = state.nodes.get_mut(node) else { return };
        if let Some(run) = runs.get_mut(run) {
            run.streams = run.streams.saturating_sub(1);
        }
        if runs.len() > 1 {
            runs.retain(|_, run| run.streams > 0);
            self.publish_resolvers(&state);
        }
    }

    pub(super) fn remove(&self, node: &str) {
        let mut state = self.lock();
        state.nodes.remove(node);
        // Pods go on asking their nodes while no agent can report that.
        if !state.nodes.is_empty() {
            self.publish_resolvers(&state);
        }
    }

    fn publish_resolvers(&self, state: &State) {
        let resolvers = state
            .nodes
            .values()
            .filter_map(|runs| runs.values().find_map(|run| run.resolver))
            .collect();
        self.resolvers.send_if_modified(|known| std::mem::replace(known, resolvers) != *known);
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use rstest::rstest;

    use super::*;

    /// After the letter of a run, `+` connects, `-` disconnects, `.` reports, and a number is a version.
    #[rstest]
    #[case::newer("a8", Some(8))]
    #[case::report("a.", Some(7))]
    #[case::fault("a0", None)]
    #[case::broken_stream("a-", Some(7))]
    #[case::next_stream_comes_first("a+ a- b+ b0", Some(7))]
    #[case::next_agent_only_observes("a- b+ b.", None)]
    #[case::two_agents("b+ b8 a. b.", Some(7))]
    #[case::upgraded("b+ b8 a. a-", Some(8))]
    #[case::failed_upgrade("b+ b0 b-", Some(7))]
    fn a_version_lasts_while_its_agent_enforces(
        #[case] events: &str,
        #[case] expected: Option<u64>,
    ) {
        let (agents, start) = (AgentStates::default(), Instant::now());
        agents.restart(start);
        for (run, event) in format!("a+ a7 {events}").split(' ').map(|word| word.split_at(1)) {
            let report = ReportEdgesRequest {
                node: "n1".to_owned(),
                run: run.to_owned(),
                policy_version: event.parse().ok(),
                ..ReportEdgesRequest::default()
            };
            match event {
                "+" => agents.connect(&report),
                "-" => agents.disconnect("n1", run),
                _ => agents.update(&report),
            }
        }
        let at = |now| agents.policy_versions(["n1".into(), "n2".into()].into_iter(), now);
        assert_eq!(at(start), [("n1".into(), expected.unwrap_or(0)), ("n2".into(), 0)].into());
        let later = expected.map(|version| ("n1".into(), version));
        assert_eq!(at(start + UNAVAILABLE_AFTER), later.into_iter().collect());
    }
}
