//! Assigns answers whose source leaves out the server's port, as Hubble's aggregated flows do.
//!
//! Such an answer may belong to any port that the client tried, so it counts for all of them. Only in
//! a port scan it counts for the ports that the server declares: there, one open port must not prove
//! that all of them are open.

use netenf_policy::Protocol;

use super::{MergedEdge, is_declared};
use crate::cluster_lookup::ClusterLookup;
use crate::connection_table::AttemptResult::MaybeAnswered;
use crate::learner::Learner;
use crate::totals::EdgeKey;

/// The number of ports of one server from which on a client scans it. Few clients use so many ports
/// of one server, and to lose working connections is worse than to allow a closed port.
const SCANNED_PORTS: usize = 10;

/// Counts the attempts to which such an answer belongs as answered. `edges` are sorted by key.
pub(super) fn assign<D: ClusterLookup>(learner: &Learner<D>, edges: &mut [(EdgeKey, MergedEdge)]) {
    let have_same_endpoints = |(one, _): &(EdgeKey, MergedEdge),
                               (other, _): &(EdgeKey, MergedEdge)| {
        (one.source, one.destination) == (other.source, other.destination)
    };
    for edges in edges.chunk_by_mut(have_same_endpoints) {
        let tried_ports = [Protocol::Tcp, Protocol::Udp, Protocol::Sctp].map(|protocol| {
            let own = edges.iter().filter(|(key, _)| key.protocol == protocol);
            own.filter(|(_, edge)| edge.attempts.has(MaybeAnswered)).count()
        });
        for (key, edge) in edges.iter_mut().filter(|(_, edge)| edge.attempts.has(MaybeAnswered)) {
            if tried_ports[key.protocol as usize] < SCANNED_PORTS || is_declared(learner, key) {
                edge.attempts.confirm_answers();
            }
        }
    }
}
