//! Joins the line of a dry-run policy that would deny a connection with that connection's access
//! line.
//!
//! The first is written when the connection starts and names the policy. The second is written when
//! it ends and has the port and the identities. They share the pod, the client's address and the
//! start time. The time matters because the connections in one tunnel have the same client address,
//! and policy lines about clients outside the mesh have none.
//!
//! Enforced denials need no join: their access line names the policy.

use std::collections::BTreeMap;
use std::hash::BuildHasher as _;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use foldhash::quality::FixedState;
use netenf_learn::{Direction, Event, Observation, PolicyRef, Timestamp, Verdict};
use serde_json::value::RawValue;

/// The most decisions that wait for their access line. Beyond it the older half is forgotten; their
/// connections are then reported as allowed, as they were.
const MAX_WAITING: usize = 65_536;

/// How far a decision may be from the start of its connection.
const TOLERANCE: Duration = Duration::from_secs(1);

/// The same for a decision that only its time and pod identify.
const TOLERANCE_WITHOUT_CLIENT: Duration = Duration::from_millis(10);

/// The decisions of dry runs on connections that are still open.
#[derive(Debug, Default)]
pub(super) struct DryRuns {
    /// The policy, by the hash of pod and client and by time.
    waiting: BTreeMap<(u64, Timestamp), Option<Arc<PolicyRef>>>,
}

// === impl DryRuns ===

impl DryRuns {
    /// Keeps a policy line, if it is the denial of a dry run.
    pub(super) fn remember(&mut self, decision: &Observation) {
        let (Verdict::Audit, Some(time)) = (decision.verdict, decision.time) else { return };
        if self.waiting.len() >= MAX_WAITING {
            self.forget_older_half();
        }
        self.waiting.insert((hash(decision, client(decision)), time), decision.denied_by.clone());
    }

    /// Adds the decision to an access line, if a dry run would have denied its connection.
    pub(super) fn join(&mut self, connection: &mut Observation, duration: Option<&RawValue>) {
        let is_inbound_end = connection.event == Event::Connection
            && connection.direction == Some(Direction::Ingress);
        if self.waiting.is_empty() || !is_inbound_end {
            return;
        }
        let key = self.find(connection, duration.and_then(parse_duration).unwrap_or_default());
        if let Some(policy) = key.and_then(|key| self.waiting.remove(&key))
            && connection.verdict == Verdict::Forwarded
        {
            (connection.verdict, connection.denied_by) = (Verdict::Audit, policy);
        }
    }

    fn find(&self, connection: &Observation, duration: Duration) -> Option<(u64, Timestamp)> {
        let (client, tolerance) = match connection.source.identity.mesh_identity {
            Some(_) => (client(connection), TOLERANCE),
            None => (None, TOLERANCE_WITHOUT_CLIENT),
        };
        let (hash, end) = (hash(connection, client), connection.time?);
        let start = end.minus(duration);
        let before = self.waiting.range((hash, start.minus(tolerance))..(hash, start)).next_back();
        let after = self.waiting.range((hash, start)..=(hash, end)).next();
        let keys = before.into_iter().chain(after).map(|(key, _)| *key);
        keys.min_by_key(|(_, time)| time.distance(start))
            .filter(|(_, time)| time.distance(start) <= tolerance)
    }

    fn forget_older_half(&mut self) {
        let mut times: Vec<Timestamp> = self.waiting.keys().map(|(_, time)| *time).collect();
        let median = *times.select_nth_unstable(self.waiting.len() / 2).1;
        self.waiting.retain(|(_, time), _| *time > median);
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
fn parse_duration(json: &RawValue) -> Option<Duration> {
    json.get().trim_matches('"').strip_suffix("ms")?.parse().ok().map(Duration::from_millis)
}

#[cfg(test)]
mod tests;
