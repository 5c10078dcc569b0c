//! What a person is asked about.

use std::collections::BTreeSet;
use std::fmt;

use netenf_learn::wording::{list_some, pluralize};
use netenf_proposals::connection::{
    ConnectionGroup, ConnectionKey, End, Opening, group_by_connection, join_outside_clients,
};
use netenf_proposals::lifecycle::ResourceKey;
use netenf_proposals::text::label_change;

use super::{Entry, Listing, Row};

/// Nobody can review all ports of a scan, so one command never opens them.
pub(crate) const ADVICE_FOR_SCAN: &str = "allow each needed port with --from and --to";

/// One row, all ports of a scan, or the outside clients of a port.
#[derive(Debug, Clone, PartialEq)]
pub struct Connection(ConnectionGroup<Row>);

impl Connection {
    /// Joins the rows that are one question, sorted by the names of their ends.
    pub(super) fn of_rows(rows: impl Iterator<Item = Row>) -> Vec<Self> {
        let keyed = rows.map(|row| (row.question_key(), row));
        let (joined, others): (Vec<_>, Vec<_>) = keyed.partition(|(_, row)| row.may_be_joined());
        let groups = group_by_connection(join_outside_clients(joined).into_iter().chain(others));
        let mut all: Vec<_> = groups.into_iter().map(Self).collect();
        all.sort_by(|left, right| {
            (left.client(), left.server()).cmp(&(right.client(), right.server()))
        });
        for Self(group) in &mut all {
            if let [row] = &group.members[..] {
                (group.client, group.server) = row.shown_names();
            }
        }
        all
    }

    /// One question about all `rows` of a client that no rule can select.
    pub(super) fn of_unlabeled(mut rows: Vec<Row>) -> Self {
        let key = rows[0].key();
        let advice = format!("{}. To keep it blocked", label_change(&rows[0].client));
        for entry in rows.iter_mut().flat_map(|row| &mut row.entries) {
            entry.opening = Opening::Impossible(advice.clone());
        }
        let others =
            rows[1..].iter().map(|row| format!("{} {}", row.key().server, row.key().port_name()));
        Self(ConnectionGroup {
            id: if rows.len() == 1 { key.id() } else { key.client_id() },
            client: key.client.to_string(),
            server: key.server.to_string(),
            ports: vec![list_some(
                [key.port_name()].into_iter().chain(others).collect::<Vec<_>>(),
                10,
            )],
            members: rows,
        })
    }

    /// Whether `text` has the form of its ID, and not of that of a violation or an uncovered item.
    pub fn is_id(text: &str) -> bool {
        text.starts_with('c')
    }

    /// The same at both ends.
    pub fn id(&self) -> &str {
        &self.0.id
    }

    pub(super) fn set_id(&mut self, id: String) {
        self.0.id = id;
    }

    pub(super) fn first_key(&self) -> Option<ConnectionKey> {
        self.0.members.first().map(Row::key)
    }

    /// The name of the client.
    pub fn client(&self) -> &str {
        &self.0.client
    }

    /// The name of the server.
    pub fn server(&self) -> &str {
        &self.0.server
    }

    /// The port and the protocol, or the number of ports and the first ones.
    pub fn ports(&self) -> String {
        self.0.describe_ports()
    }

    /// How many connections were seen.
    pub fn count(&self) -> i64 {
        self.0.members.iter().map(Row::count).fold(0, i64::saturating_add)
    }

    /// Whether a policy in protect mode has denied it, and the network did not let it pass.
    pub fn was_blocked(&self) -> bool {
        self.entries().any(|entry| entry.blocked_count > 0)
    }

    /// Whether it was never seen, and only a guess suggests it. An answer for many leaves it out.
    pub fn is_guess(&self) -> bool {
        self.0.members.iter().any(|row| row.is_guess && row.count() == 0)
    }

    /// Why it is known.
    pub fn evidence(&self) -> String {
        let blocked = self.0.members.iter().map(Row::blocked_count).fold(0, i64::saturating_add);
        let count = if self.was_blocked() { blocked } else { self.count() };
        let times = pluralize(usize::try_from(count).unwrap_or(usize::MAX), "time");
        let declared = self.0.members.iter().find_map(|row| row.origin.as_ref());
        let seen = match (self.was_blocked(), self.count()) {
            (true, _) => format!("blocked {times}"),
            (false, 0) => "not seen yet".to_owned(),
            (false, _) if self.entries().all(Entry::is_unanswered) => {
                format!("tried {times}, never answered")
            }
            (false, _) => format!("seen {times}"),
        };
        let seen = match &self.0.members[..] {
            [row] => seen + &describe_server(row),
            _ => seen,
        };
        let clients = list_some(self.joined_clients().iter().map(End::to_string), 3);
        let seen = if clients.is_empty() { seen } else { format!("{seen}, from {clients}") };
        let calls = list_some(self.calls(), 3);
        let seen = if calls.is_empty() { seen } else { format!("{seen} ({calls})") };
        declared.map_or_else(|| seen.clone(), |origin| format!("{seen}; {origin}"))
    }

    /// The workloads behind a connection between two namespaces, as `CLIENT -> SERVER`.
    pub fn calls(&self) -> BTreeSet<String> {
        let keys = self.0.members.iter().flat_map(Row::keys_of_calls);
        keys.map(|key| format!("{} -> {}", key.client, key.server)).collect()
    }

    /// The proposals and policies that deny it, each with the ID of its violation or uncovered item.
    pub fn denials(&self) -> impl Iterator<Item = (&ResourceKey, &str)> {
        self.entries().map(|entry| (&entry.object, &*entry.item.id))
    }

    /// Whether a policy has seen it since its promotion.
    pub fn is_violation(&self) -> bool {
        self.entries().any(|entry| entry.listing == Listing::Violation)
    }

    /// The number of its ports. Only a scan has several.
    pub fn port_count(&self) -> usize {
        self.0.ports.len()
    }

    /// Whether this proposal or policy denies it.
    pub(crate) fn is_denied_by(&self, object: &ResourceKey) -> bool {
        self.entries().any(|entry| {
            (&entry.object.namespace, &entry.object.name) == (&object.namespace, &object.name)
        })
    }

    /// The narrowest way to allow it that works at each end.
    pub fn opening(&self) -> Opening {
        if self.0.is_scan() {
            return Opening::Impossible(format!("{ADVICE_FOR_SCAN}. To keep the others blocked"));
        }
        // The rule for `world` allows the clients that were joined with it.
        let narrowest = self.0.members.iter().map(Row::opening).min().unwrap_or(Opening::Narrowest);
        if self.joined_clients().is_empty() { narrowest } else { narrowest.max(Opening::Port) }
    }

    /// Whether a rule for a network can allow it.
    pub fn takes_networks(&self) -> bool {
        self.opening().flags().is_some() && self.entries().all(|entry| entry.takes_networks)
    }

    /// The workload that an Event about it belongs to: the client, or else the server.
    pub fn workload(&self) -> Option<netenf_learn::Workload> {
        let row = &self.0.members[0];
        let mut ends = [&row.client, &row.server].into_iter().chain(row.calls.iter().flatten());
        ends.find_map(super::workload_of)
    }

    fn joined_clients(&self) -> Vec<End> {
        if self.0.is_scan()
            || self.0.members.len() == 1
            || self.0.members[0].client.namespace.is_some()
        {
            return Vec::new();
        }
        let clients = self.0.members.iter().map(|row| End::client(&row.client));
        clients.filter(|client| *client != End::World).collect()
    }

    /// The connections between workloads that it stands for.
    pub(crate) fn keys(&self) -> Vec<ConnectionKey> {
        let of_row = |row: &Row| match row.calls.len() {
            0 => vec![row.key()],
            _ => row.keys_of_calls().collect(),
        };
        self.0.members.iter().flat_map(of_row).collect()
    }

    pub(super) fn entries(&self) -> impl Iterator<Item = &Entry> {
        self.0.members.iter().flat_map(|row| &row.entries)
    }
}

/// What is known and what is guessed about the peer of a row, as the end of its evidence.
fn describe_server(row: &Row) -> String {
    let mut parts = Vec::new();
    if let Some(seen) = &row.seen_as {
        parts.push(format!(" as {}, probably the same server", seen.name));
    }
    if !row.known_peers.is_empty() {
        parts.push(", but the source hides the address, so there may be others".to_owned());
    }
    if !row.addresses_on_port.is_empty() {
        let addresses = list_some(&row.addresses_on_port, 3);
        parts.push(format!(", but the client has called {addresses} on this port"));
    }
    parts.concat()
}

impl fmt::Display for Connection {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}
