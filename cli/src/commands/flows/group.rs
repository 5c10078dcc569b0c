//! Counts connections by source, destination, port and verdict.

use std::collections::{BTreeMap, HashSet};
use std::net::IpAddr;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_analysis::endpoint::resolve_peer;
use netenf_api::PeerRef;
use netenf_learn::classify::SkipReason;
use netenf_learn::proposal::Denial;
use netenf_learn::{Observation, Timestamp, Traffic, TrafficState};
use netenf_objects::Index;
use netenf_proposals::render;
use serde::Serialize;

use super::filter;
use crate::error::CommandError;
use crate::output::{self, Table};

/// What the flows of a group have in common. Groups of denials are listed first.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    is_denied: std::cmp::Reverse<bool>,
    source: PeerRef,
    destination: PeerRef,
    protocol: String,
    port: Option<u16>,
    verdict: String,
    by: Option<String>,
}

/// The number of connections of a group, and the times of the first and the last.
#[derive(Debug, Clone, Default)]
struct Totals {
    count: u64,
    first: Option<Timestamp>,
    last: Option<Timestamp>,
}

/// How many connections of skipped flows are remembered, so that each is counted once. Further ones
/// are counted for each flow.
const MAX_CONNECTIONS: usize = 1 << 20;

/// The addresses and ports of both endpoints, and the reason for skipping.
type Connection = (Option<IpAddr>, Option<IpAddr>, Option<u16>, Option<u16>, &'static str);

/// A line of `-o json`.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct GroupJson<'a> {
    source: &'a PeerRef,
    destination: &'a PeerRef,
    protocol: Option<&'a str>,
    port: Option<u16>,
    verdict: &'a str,
    count: u64,
    first_seen: Option<Time>,
    last_seen: Option<Time>,
    denied_by: Option<&'a str>,
}

/// The groups of a recording.
#[derive(Default)]
pub(super) struct Groups {
    groups: BTreeMap<Key, Totals>,
    connections: HashSet<Connection>,
}

// === impl Groups ===

impl Groups {
    /// Adds a flow that learning skips.
    pub(super) fn add_skipped(&mut self, index: &Index, flow: &Observation, skip: SkipReason) {
        let (source, destination) = (flow.source.address, flow.destination.address);
        let ports = (flow.source_port, flow.destination_port);
        let connection = (source, destination, ports.0, ports.1, skip.name());
        let is_known = self.connections.contains(&connection);
        if self.connections.len() < MAX_CONNECTIONS {
            self.connections.insert(connection);
        }
        let key = Key {
            is_denied: std::cmp::Reverse(false),
            source: resolve_peer(index, &flow.source, flow.time),
            destination: resolve_peer(index, &flow.destination, flow.time),
            protocol: filter::protocol(&flow.transport),
            port: flow.destination_port,
            verdict: upper_kebab_case(skip.name()),
            by: flow.denied_by.as_ref().map(ToString::to_string),
        };
        self.add(key, u64::from(!is_known), flow.time, flow.time);
    }

    pub(super) fn add_traffic(&mut self, traffic: &Traffic) {
        let verdict = match traffic.state {
            TrafficState::Working => "ALLOWED",
            TrafficState::Unanswered => "UNANSWERED",
            TrafficState::Refused => "REFUSED",
            TrafficState::Ambiguous => "AMBIGUOUS",
        };
        let key = Key {
            is_denied: std::cmp::Reverse(false),
            source: render::peer(&traffic.source),
            destination: render::peer(&traffic.destination),
            protocol: traffic.protocol.to_string(),
            port: traffic.port,
            verdict: verdict.to_owned(),
            by: None,
        };
        self.add(key, traffic.count, traffic.first, traffic.last);
    }

    pub(super) fn add_denial(&mut self, denial: &Denial) {
        let protocol = denial.protocol.map(|protocol| render::protocol(protocol).to_string());
        let key = Key {
            is_denied: std::cmp::Reverse(true),
            source: render::peer(&denial.source.peer),
            destination: render::peer(&denial.destination.peer),
            protocol: protocol.unwrap_or_default(),
            port: denial.port,
            verdict: "DENIED".to_owned(),
            by: denial.by.as_ref().map(ToString::to_string),
        };
        self.add(key, denial.count, denial.first, denial.last);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.groups.is_empty()
    }

    /// The groups as a table.
    pub(super) fn table(&self, is_wide: bool) -> String {
        let mut titles = vec!["FROM", "TO", "PORT", "COUNT", "LAST", "VERDICT"];
        if is_wide {
            titles.extend(["FIRST", "POLICY"]);
        }
        let mut table = Table::new(&titles);
        for (key, totals) in &self.groups {
            let mut row = vec![
                output::peer_with_address(&key.source),
                output::peer_with_address(&key.destination),
                key.port.map_or_default(|port| format!("{port}/")) + &key.protocol,
                totals.count.to_string(),
                time(totals.last),
                key.verdict.clone(),
            ];
            if is_wide {
                row.extend([time(totals.first), key.by.clone().unwrap_or_default()]);
            }
            table.row(row);
        }
        if table.is_empty() { String::new() } else { table.text(true) }
    }

    /// The groups as JSON, one per line.
    pub(super) fn json(&self) -> Result<String, CommandError> {
        let mut text = String::new();
        for (key, totals) in &self.groups {
            let record = GroupJson {
                source: &key.source,
                destination: &key.destination,
                protocol: if key.protocol.is_empty() { None } else { Some(&key.protocol) },
                port: key.port,
                verdict: &key.verdict,
                count: totals.count,
                first_seen: totals.first.and_then(netenf_objects::time::api_time),
                last_seen: totals.last.and_then(netenf_objects::time::api_time),
                denied_by: key.by.as_deref(),
            };
            text.push_str(&output::json_line(&record)?);
        }
        Ok(text)
    }

    fn add(&mut self, key: Key, count: u64, first: Option<Timestamp>, last: Option<Timestamp>) {
        let totals = self.groups.entry(key).or_default();
        totals.count = totals.count.saturating_add(count);
        totals.first = totals.first.into_iter().chain(first).min();
        totals.last = totals.last.max(last);
    }
}

/// Converts `NodeLocal` to `NODE-LOCAL`.
fn upper_kebab_case(name: &str) -> String {
    let mut word = String::new();
    for letter in name.chars() {
        if letter.is_ascii_uppercase() && !word.is_empty() {
            word.push('-');
        }
        word.push(letter.to_ascii_uppercase());
    }
    word
}

fn time(time: Option<Timestamp>) -> String {
    time.and_then(netenf_objects::time::api_time).map_or_default(|time| output::format_time(time.0))
}
