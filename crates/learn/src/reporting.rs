//! Which end has reported the connections of each workload.
//!
//! Goldmane and the logs of platforms report a connection from both ends, and do not say when one of
//! them is missing. Only the reports of the other end show that.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::cluster_lookup::ClusterLookup;
use crate::identity::Workload;
use crate::observation::{Direction, LogKind, Observation, Provider, Reporter, Verdict};
use crate::time::Timestamp;

/// The reports of the two ends of a connection are less than this many minutes apart.
const MAX_DELAY: i64 = 2;

const MINUTE: i64 = 60_000_000_000;

/// The reports about one identity or workload. Times are minutes since 1970.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Reports {
    /// Whether it has reported as a client.
    as_client: bool,
    /// Whether it has reported as a server.
    as_server: bool,
    /// The last report of its own node.
    own: Option<i64>,
    /// The last two minutes in which a peer has reported a connection that passed, the later first.
    by_peers: [Option<i64>; 2],
}

/// The workloads and nodes whose own reports are missing.
#[derive(Debug, Default, Hash)]
pub(crate) struct MissingReports {
    /// The nodes that have stopped reporting, each with its last report.
    pub(crate) nodes: BTreeMap<Arc<str>, Option<Timestamp>>,
    /// The directions in which a log has no line of the workload itself.
    pub(crate) directions: BTreeSet<(Workload, Direction)>,
}

/// Whether each end of a connection reports it to this kind of source.
pub(crate) const fn has_both_ends(provider: Provider) -> bool {
    matches!(
        provider,
        Provider::Goldmane | Provider::Log(LogKind::Aws | LogKind::Envoy | LogKind::Gke)
    )
}

impl Reports {
    /// What an observation shows about the end that has it in this direction.
    pub(crate) fn of(observation: &Observation, direction: Direction) -> Self {
        let reporting = observation.reporter.map(|reporter| match reporter {
            Reporter::Source => Direction::Egress,
            Reporter::Destination => Direction::Ingress,
        });
        let time = observation.time.filter(|_| observation.provider == Provider::Goldmane);
        let minute = time.map(|time| time.0.div_euclid(MINUTE));
        if reporting.or(observation.direction).is_none_or(|side| side == direction) {
            let as_client = direction == Direction::Egress;
            return Self { as_client, as_server: !as_client, own: minute, by_peers: [None; 2] };
        }
        // What the client's node denies does not reach the server's.
        let passed = minute.filter(|_| observation.verdict == Verdict::Forwarded);
        Self { by_peers: [passed, None], ..Self::default() }
    }

    pub(crate) fn merged(self, other: Self) -> Self {
        let last = self.by_peers[0].max(other.by_peers[0]);
        let earlier =
            self.by_peers.into_iter().chain(other.by_peers).filter(|minute| *minute < last);
        Self {
            as_client: self.as_client || other.as_client,
            as_server: self.as_server || other.as_server,
            own: self.own.max(other.own),
            by_peers: [last, earlier.max().flatten()],
        }
    }

    /// Whether a peer has reported a connection, and its own report is overdue at `now`.
    fn is_overdue(self, now: i64) -> bool {
        let [last, before] = self.by_peers;
        let settled = last.filter(|minute| minute + MAX_DELAY <= now).or(before);
        settled.is_some_and(|minute| self.own.is_none_or(|own| own + MAX_DELAY <= minute))
    }
}

impl MissingReports {
    /// Adds the directions without a line in a log.
    pub(crate) fn add_directions(&mut self, workloads: &BTreeMap<&Workload, Reports>) {
        for (&workload, reports) in workloads {
            for (direction, has_line) in
                [(Direction::Egress, reports.as_client), (Direction::Ingress, reports.as_server)]
            {
                if !has_line {
                    self.directions.insert((workload.clone(), direction));
                }
            }
        }
    }

    /// Adds the nodes that have a workload with an overdue report, and none that still reports.
    pub(crate) fn add_nodes(
        &mut self,
        workloads: &BTreeMap<&Workload, Reports>,
        cluster: &impl ClusterLookup,
        now: Timestamp,
    ) {
        let now = now.0.div_euclid(MINUTE);
        if !workloads.values().any(|reports| reports.is_overdue(now)) {
            return;
        }
        let mut by_node = BTreeMap::<Arc<str>, Reports>::new();
        for (workload, reports) in workloads {
            let nodes = cluster.nodes_of(workload);
            // Goldmane does not say which replica has reported.
            if nodes.len() == 1 || reports.is_overdue(now) {
                for node in nodes {
                    let known = by_node.entry(node).or_default();
                    *known = known.merged(*reports);
                }
            }
        }
        let silent = by_node.into_iter().filter(|(_, reports)| reports.is_overdue(now));
        self.nodes.extend(silent.map(|(node, reports)| {
            (node, reports.own.map(|minute| Timestamp(minute.saturating_mul(MINUTE))))
        }));
    }
}
