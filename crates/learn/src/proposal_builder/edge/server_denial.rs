//! Finds the edges whose attempts the server has denied.
//!
//! The client's node reports an attempt as allowed, and the server's node its denial. Logs and
//! Goldmane have nothing by which these two reports could be joined, so their totals are compared.

use std::collections::HashMap;
use std::time::Duration;

use netenf_policy::Protocol;

use super::MergedEdge;
use crate::cluster_lookup::ClusterLookup;
use crate::connection_table::AttemptResult::Answered;
use crate::learner::Learner;
use crate::observation::Direction;
use crate::proposal_builder::identity_group::IdentityGroups;
use crate::time::Timestamp;
use crate::totals::EdgeKey;

/// Two nodes may put the same attempt into successive windows of Goldmane.
const GOLDMANE_WINDOW: Duration = Duration::from_secs(15);

/// Client, server, port and protocol.
type Key = (u32, u32, Option<u16>, Option<Protocol>);

/// The denials of one edge at its server.
#[derive(Debug, Clone, Copy)]
struct Denied {
    connections: u64,
    first: i64,
}

/// Marks each edge that has no answer, and as many denials as connections from its start on.
pub(super) fn mark<D: ClusterLookup>(
    learner: &Learner<D>,
    groups: &IdentityGroups,
    edges: &mut [(EdgeKey, MergedEdge)],
) {
    let mut denied = HashMap::<Key, Denied>::new();
    for denial in &learner.denials {
        if denial.key.direction != Some(Direction::Egress) {
            let (client, server, port, protocol) = denial.key.edge;
            let key =
                (groups.representative(client), groups.representative(server), port, protocol);
            let total = denied.entry(key).or_insert(Denied { connections: 0, first: i64::MAX });
            total.connections += denial.connections;
            total.first = total.first.min(denial.observations.first);
        }
    }
    if denied.is_empty() {
        return;
    }
    let delay =
        if learner.has_log_flows() { learner.config.pairing_window } else { GOLDMANE_WINDOW };
    for (key, edge) in edges.iter_mut().filter(|(_, edge)| !edge.attempts.has(Answered)) {
        let found = denied.get(&(key.source, key.destination, Some(key.port), Some(key.protocol)));
        edge.is_denied_at_server = found.is_some_and(|denied| {
            denied.connections >= edge.connections
                && Timestamp(denied.first).minus(delay) <= Timestamp(edge.first)
        });
    }
}
