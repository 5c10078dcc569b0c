//! The rows of one namespace with their decisions, including those that no policy denies.

use std::collections::{BTreeMap, BTreeSet};

use netenf_analysis::recorded_traffic::{RecordedTraffic, subject};
use netenf_api::{Provenance, RuleEvidence};
use netenf_learn::cluster_dns;
use netenf_learn::wording::{list_some, pluralize, setting_name};
use netenf_proposals::connection::{ConnectionKey, End, Opening};
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::lifecycle::peer::{covers_network, hidden_network};
use netenf_proposals::render;

use super::{Connection, Entry, Row, Table};

/// A connection of a namespace, and what was decided about it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConnectionStatus {
    /// What `allow` and `ack` take.
    pub id: String,
    /// The name of the client.
    pub client: String,
    /// The name of the server.
    pub server: String,
    /// The port and the protocol, or the number of ports and the first ones.
    pub ports: String,
    /// What was decided.
    pub state: ConnectionState,
    /// Why it is known.
    pub evidence: String,
    /// Whether only a guess suggests it.
    pub is_guess: bool,
    /// Whether pods need it to run: DNS, the API server or other infrastructure.
    pub is_essential: bool,
    /// The narrowest way to allow it.
    pub opening: Opening,
}

/// What was decided about a connection, in the order of a list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ConnectionState {
    /// A policy has dropped it, and nobody has decided.
    Dropped,
    /// Protect mode would block it, and nobody has decided.
    Undecided,
    /// Only another namespace denies it, and nobody has decided there.
    OtherEnd,
    /// A person keeps it blocked.
    KeptBlocked,
    /// No proposal or policy denies it.
    Allowed,
}

impl ConnectionState {
    /// The state in a list.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Dropped | Self::Undecided => "undecided",
            Self::OtherEnd => "other namespace",
            Self::KeptBlocked => "blocked",
            Self::Allowed => "allowed",
        }
    }

    /// Whether the namespace waits for a decision about it.
    pub const fn is_undecided(self) -> bool {
        matches!(self, Self::Dropped | Self::Undecided)
    }
}

impl ConnectionStatus {
    pub(crate) fn undecided(connection: &Connection) -> Self {
        let state = if connection.was_blocked() {
            ConnectionState::Dropped
        } else {
            ConnectionState::Undecided
        };
        Self::denied(connection, state)
    }

    fn denied(connection: &Connection, state: ConnectionState) -> Self {
        Self {
            id: connection.id().to_owned(),
            client: connection.client().to_owned(),
            server: connection.server().to_owned(),
            ports: connection.ports(),
            state,
            evidence: connection.evidence(),
            is_guess: connection.is_guess(),
            is_essential: connection.keys().iter().any(is_essential),
            opening: connection.opening(),
        }
    }

    fn allowed(key: &ConnectionKey, count: u64, rule: Option<&RuleEvidence>) -> Self {
        let mut evidence = describe_count(count);
        match rule {
            Some(rule) if rule.provenance == Provenance::Manual => {
                evidence += "; allowed by a person";
            }
            Some(rule) if !rule.declared_by.is_empty() => {
                let settings = rule.declared_by.iter().map(|field| setting_name(field));
                evidence = format!("{evidence}; declared in {}", list_some(settings, 1));
            }
            Some(_) | None => {}
        }
        Self {
            id: key.id(),
            client: key.client.to_string(),
            server: key.server.to_string(),
            ports: key.port_name(),
            state: ConnectionState::Allowed,
            evidence,
            is_guess: false,
            is_essential: is_essential(key),
            opening: Opening::Narrowest,
        }
    }
}

impl Table {
    /// The undecided connections of each namespace that has a `wanted` entry.
    pub(crate) fn undecided_by_namespace(
        &self,
        wanted: impl Fn(&Entry) -> bool,
    ) -> BTreeMap<String, Vec<Connection>> {
        let mut by_namespace = BTreeMap::<&str, BTreeMap<_, _>>::new();
        for (key, row) in self.rows.iter().filter(|(key, _)| !self.kept_blocked.contains(key)) {
            for entry in row.entries.iter().filter(|entry| wanted(entry)) {
                by_namespace.entry(&entry.object.namespace).or_default().insert(key, row);
            }
        }
        let all = by_namespace.into_iter();
        all.map(|(name, rows)| (name.to_owned(), self.join_jobs(rows.into_iter()))).collect()
    }

    /// The connections of a namespace with these `objects` that need no decision in it.
    pub(crate) fn decided<'a>(
        &self,
        namespace: &str,
        objects: impl Iterator<Item = &'a Resource>,
        traffic: &RecordedTraffic,
        denies: impl Fn(&Entry) -> bool,
    ) -> Vec<ConnectionStatus> {
        let mut allowed = BTreeMap::<ConnectionKey, (u64, Option<&RuleEvidence>)>::new();
        for edge in &traffic.edges {
            let ends = [&edge.source, &edge.destination];
            if ends.iter().any(|end| end.peer.namespace.as_deref() == Some(namespace)) {
                let (count, _) = allowed.entry(ConnectionKey::of_edge(edge)).or_default();
                *count = count.saturating_add(edge.count);
            }
        }
        let mut infrastructure = BTreeSet::new();
        for (row, rule) in objects.flat_map(rows_of_rules) {
            // Each pod has the rules for the infrastructure, so only their use is listed.
            if rule.provenance == Provenance::Infrastructure {
                infrastructure.insert(row.key());
                continue;
            }
            let (count, known) = allowed.entry(row.key()).or_default();
            *count = rule.count.unsigned_abs().max(*count);
            *known = Some(rule);
        }

        join_networks(&mut allowed);

        let (mut blocked, mut elsewhere) = (Vec::new(), Vec::new());
        let mut recorded = BTreeMap::new();
        for (key, row) in &self.rows {
            let is_own = |entry: &Entry| entry.object.namespace == namespace;
            let has_own_end = [&row.client, &row.server]
                .iter()
                .any(|end| end.namespace.as_deref() == Some(namespace));
            if !has_own_end || !row.entries.iter().any(&denies) {
                continue;
            }
            recorded.extend(allowed.remove(key).map(|(count, _)| (key.id(), count)));
            for other_form in row.keys_of_entries().chain(row.keys_of_calls()) {
                allowed.remove(&other_form);
            }
            if self.kept_blocked.contains(key) {
                blocked.push((key, row));
            } else if !row.entries.iter().any(|entry| is_own(entry) && denies(entry)) {
                elsewhere.push((key, row));
            }
        }
        let mut all = Vec::new();
        for (rows, state) in
            [(elsewhere, ConnectionState::OtherEnd), (blocked, ConnectionState::KeptBlocked)]
        {
            for connection in self.join_jobs(rows.into_iter()) {
                let mut status = ConnectionStatus::denied(&connection, state);
                // The policies do not count the calls from before the removal of its rules.
                if let (0, Some(count @ 1..)) = (connection.count(), recorded.get(&status.id)) {
                    status.evidence = describe_count(*count);
                }
                all.push(status);
            }
        }
        for (key, (count, rule)) in allowed {
            let mut status = ConnectionStatus::allowed(&key, count, rule);
            status.is_essential |= infrastructure.contains(&key);
            all.push(status);
        }
        all
    }
}

/// Whether a rule is for DNS, the API server or other infrastructure.
pub fn is_essential_rule(rule: &RuleEvidence) -> bool {
    rule.provenance == Provenance::Infrastructure
        || is_dns_or_api_server(rule.port, &[&End::server(&rule.peer)])
}

fn is_essential(key: &ConnectionKey) -> bool {
    is_dns_or_api_server(key.port, &[&key.client, &key.server])
}

fn is_dns_or_api_server(port: Option<u16>, ends: &[&End]) -> bool {
    port == Some(cluster_dns::PORT) || ends.contains(&&End::ApiServer)
}

/// Removes the calls with a hidden network for which the rule of a person has a row.
fn join_networks(allowed: &mut BTreeMap<ConnectionKey, (u64, Option<&RuleEvidence>)>) {
    let is_hidden = |key: &&ConnectionKey| {
        [&key.client, &key.server].iter().any(|end| matches!(end, End::Hidden(_)))
    };
    for key in allowed.keys().filter(is_hidden).cloned().collect::<Vec<_>>() {
        let ([End::Hidden(name), _] | [_, End::Hidden(name)]) = [&key.client, &key.server] else {
            continue;
        };
        let network = hidden_network(name);
        let has_rule = allowed.iter().any(|(other, (_, rule))| {
            *other != key
                && (other.port, other.protocol) == (key.port, key.protocol)
                && (other.client == key.client || other.server == key.server)
                && rule.is_some_and(|rule| covers_network(rule, &network))
        });
        if has_rule {
            allowed.remove(&key);
        }
    }
}

/// The connection of each rule of `object` that is for one port and not refused.
pub(crate) fn rows_of_rules(object: &Resource) -> impl Iterator<Item = (Row, &RuleEvidence)> {
    let rules = object.evidence().iter().filter(|rule| !rule.refused && rule.end_port.is_none());
    rules.filter_map(|rule| {
        let direction = render::learned_direction(object.direction()?);
        let peers = direction.subject_and_peer(subject(object), rule.peer.clone());
        Some((Row::new(peers.into(), rule.protocol, rule.port), rule))
    })
}

fn describe_count(count: u64) -> String {
    match usize::try_from(count).unwrap_or(usize::MAX) {
        0 => "not seen yet".to_owned(),
        count => format!("seen {}", pluralize(count, "time")),
    }
}

#[cfg(test)]
mod tests {
    use netenf_api::{PeerRef, Protocol};
    use rstest::rstest;

    use super::*;

    fn pods() -> End {
        End::Other("pods".to_owned())
    }

    #[rstest]
    #[case::dns(pods(), pods(), 53, true)]
    #[case::api_server(pods(), End::ApiServer, 6443, true)]
    #[case::webhook(End::ApiServer, pods(), 9443, true)]
    #[case::application(pods(), pods(), 6443, false)]
    fn dns_and_the_api_server_are_essential(
        #[case] client: End,
        #[case] server: End,
        #[case] port: u16,
        #[case] expected: bool,
    ) {
        let key = ConnectionKey { client, server, port: Some(port), protocol: Protocol::Tcp };
        assert_eq!(ConnectionStatus::allowed(&key, 1, None).is_essential, expected);
    }

    #[rstest]
    #[case::dns("Deployment", 53, Provenance::Observed, true)]
    #[case::api_server("ApiServer", 6443, Provenance::Observed, true)]
    #[case::control_plane("Deployment", 15012, Provenance::Infrastructure, true)]
    #[case::application("Deployment", 15012, Provenance::Observed, false)]
    fn rules_for_infrastructure_are_essential(
        #[case] kind: &str,
        #[case] port: u16,
        #[case] provenance: Provenance,
        #[case] expected: bool,
    ) {
        let peer = PeerRef { kind: Some(kind.to_owned()), ..PeerRef::default() };
        let rule = RuleEvidence::new(peer, Some(port), Protocol::Tcp, provenance);
        assert_eq!(is_essential_rule(&rule), expected);
    }
}
