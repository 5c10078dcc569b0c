//! Joins the two lines that Envoy logs for a request through a gateway.
//!
//! The server's line has the address from `X-Forwarded-For` instead of the gateway's, so its client
//! is unknown. The gateway's line names both ends. The lines are counted for each server, and those
//! of the server that no gateway accounts for keep their unknown client.

use std::collections::BTreeMap;
use std::net::IpAddr;

use super::Learner;
use crate::cluster_lookup::ClusterLookup;
use crate::observation::{Observation, Reporter, Verdict};
use crate::time::Timestamp;

/// The most servers for which lines are counted. Those of others are not joined.
const MAX_SERVERS: usize = 1 << 14;

/// The lines that are not joined yet, by the server's address and port.
#[derive(Debug, Default)]
pub(super) struct ForwardedRequests(BTreeMap<(IpAddr, u16), Requests>);

#[derive(Debug, Default)]
struct Requests {
    of_gateways: Lines,
    of_server: Lines,
}

/// A number of lines, and the first of them.
#[derive(Debug, Default)]
struct Lines(Option<(u64, Observation)>);

impl ForwardedRequests {
    /// Counts a line of Envoy. Returns whether it has to wait for that of a gateway.
    pub(super) fn holds(&mut self, line: &Observation) -> bool {
        let lacks_client =
            line.reporter == Some(Reporter::Destination) && line.source.address.is_none();
        let has_passed = line.verdict == Verdict::Forwarded && line.answered != Some(false);
        let Some(server) = line.destination.address.zip(line.destination_port) else {
            return false;
        };
        if !has_passed
            || !(lacks_client || line.is_forwarded)
            || (self.0.len() >= MAX_SERVERS && !self.0.contains_key(&server))
        {
            return false;
        }
        let requests = self.0.entry(server).or_default();
        let lines = if lacks_client { &mut requests.of_server } else { &mut requests.of_gateways };
        lines.0.get_or_insert_with(|| (0, line.clone())).0 += 1;
        lacks_client
    }

    pub(super) fn is_waiting(&self) -> bool {
        self.0.values().any(|requests| requests.of_server.0.is_some())
    }
}

impl<D: ClusterLookup> Learner<D> {
    /// Learns the lines that have waited for a gateway's. Those that still lack it go on waiting if
    /// they are not older than `waiting_since`.
    pub fn release_forwarded_requests(&mut self, waiting_since: Option<Timestamp>) {
        let mut all = std::mem::take(&mut self.forwarded.0);
        let is_old = |(count, first): &mut (u64, Observation)| {
            *count == 0 || waiting_since.is_none() || first.time < waiting_since
        };
        for Requests { of_gateways, of_server } in all.values_mut() {
            if let (Some((sent, gateway)), Some((received, server))) =
                (&mut of_gateways.0, &mut of_server.0)
            {
                let joined = Observation {
                    source: gateway.source.clone(),
                    source_port: gateway.source_port,
                    time: gateway.time,
                    ..server.clone()
                };
                let count = (*sent).min(*received);
                self.add_repeatedly(&joined, count);
                (*sent, *received) = (*sent - count, *received - count);
                // The oldest lines are joined first, so the rest is recent.
                (gateway.time, server.time) = (self.last_observed, self.last_observed);
            }
            of_gateways.0.take_if(is_old);
            if let Some((count, line)) = of_server.0.take_if(is_old) {
                self.add_repeatedly(&line, count);
            }
        }
        all.retain(|_, requests| {
            requests.of_gateways.0.is_some() || requests.of_server.0.is_some()
        });
        self.forwarded.0 = all;
    }

    fn add_repeatedly(&mut self, line: &Observation, count: u64) {
        for _ in 0..count {
            // The counters include the skip reason.
            let _ = self.add_and_count(line);
        }
    }
}
