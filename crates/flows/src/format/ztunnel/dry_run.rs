//! Joins the line of a dry-run policy that would deny a connection with that connection's access
//! line.
//!
//! The first is written when the connection starts and names the policy. The second is written when
//! it ends and has the port and the identities. They share the pod, the client's address and the
//! start time. The time matters because the connections in one tunnel have the same client address,
//! and policy lines about clients outside the mesh have none.
//!
//! Enforced denials need no join: their access line names the policy.

use std::hash::BuildHasher as _;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use foldhash::quality::FixedState;
use netenf_learn::{Direction, Event, Observation, PolicyRef, Verdict};
use serde_json::value::RawValue;

use super::waiting::{TOLERANCE, Waiting};

/// How far a decision that only its time and pod identify may be from the start of its connection.
const TOLERANCE_WITHOUT_CLIENT: Duration = Duration::from_millis(10);

/// The decisions of dry runs on connections that are still open.
#[derive(Debug, Default)]
pub(super) struct DryRuns {
    /// The policy, by the hash of pod and client and by time.
    waiting: Waiting<Option<Arc<PolicyRef>>>,
}

// === impl DryRuns ===

impl DryRuns {
    /// Keeps a policy line, if it is the denial of a dry run.
    pub(super) fn remember(&mut self, decision: &Observation) {
        let (Verdict::Audit, Some(time)) = (decision.verdict, decision.time) else { return };
        self.waiting.insert((hash(decision, client(decision)), time), decision.denied_by.clone());
    }

    /// Adds the decision to an access line, if a dry run would have denied its connection.
    pub(super) fn join(&mut self, connection: &mut Observation, duration: Option<&RawValue>) {
        let is_inbound_end = connection.event == Event::Connection
            && connection.direction == Some(Direction::Ingress);
        if self.waiting.len() == 0 || !is_inbound_end {
            return;
        }
        let (client, tolerance) = match connection.source.identity.mesh_identity {
            Some(_) => (client(connection), TOLERANCE),
            None => (None, TOLERANCE_WITHOUT_CLIENT),
        };
        let duration = duration.and_then(parse_duration).unwrap_or_default();
        if let Some(end) = connection.time
            && let Some(policy) =
                self.waiting.take((hash(connection, client), end), duration, tolerance)
            && connection.verdict == Verdict::Forwarded
        {
            (connection.verdict, connection.denied_by) = (Verdict::Audit, policy);
        }
    }
}

fn client(line: &Observation) -> Option<(IpAddr, u16)> {
    line.source.address.zip(line.source_port)
}

fn hash(line: &Observation, client: Option<(IpAddr, u16)>) -> u64 {
    let server = &line.destination.identity;
    FixedState::default().hash_one((&server.namespace, &server.pod, client))
}

/// Parses a duration as ztunnel writes it: `"14ms"`.
pub(super) fn parse_duration(json: &RawValue) -> Option<Duration> {
    json.get().trim_matches('"').strip_suffix("ms")?.parse().ok().map(Duration::from_millis)
}

#[cfg(test)]
mod tests;
