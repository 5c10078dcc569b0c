//! Gives each entry of a status the ID of its connection, and groups entries by it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use netenf_api::{Protocol, UncoveredPeer, Violation};
use netenf_learn::name::short_hash;
use netenf_learn::wording::list_some;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::text::{pluralize, port_name};

use super::Call;

/// With this many ports between a client and a server, all of them are one connection.
const PORTS_OF_SCAN: usize = 10;

/// The client, the server and the port of a connection. Both of its ends give the same one.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConnectionKey {
    /// The name of the client.
    pub client: String,
    /// The name of the server.
    pub server: String,
    pub(super) port: Option<u16>,
    pub(super) protocol: Protocol,
}

/// All that is known of one port between a client and a server, or of all ports of a scan.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConnectionGroup<T> {
    /// What `allow` and `ack` take.
    pub id: String,
    /// The name of the client.
    pub client: String,
    /// The name of the server.
    pub server: String,
    /// The name of each port, sorted. Only a scan has several.
    pub ports: Vec<String>,
    /// Never empty.
    pub members: Vec<T>,
}

/// Groups `entries` in the order in which each connection first appears.
pub fn group_by_connection<T>(
    entries: impl IntoIterator<Item = (ConnectionKey, T)>,
) -> Vec<ConnectionGroup<T>> {
    let (keys, members): (Vec<ConnectionKey>, Vec<T>) = entries.into_iter().unzip();
    let mut by_ends = BTreeMap::<_, BTreeSet<_>>::new();
    for key in &keys {
        by_ends.entry((&key.client, &key.server)).or_default().insert(key);
    }
    let (mut groups, mut positions) = (Vec::new(), BTreeMap::new());
    for (key, member) in keys.iter().zip(members) {
        let ports = &by_ends[&(&key.client, &key.server)];
        let is_scan = ports.len() >= PORTS_OF_SCAN;
        let id = if is_scan { scan_id(&key.client, &key.server) } else { key.id() };
        let position = *positions.entry(id.clone()).or_insert_with(|| {
            groups.push(ConnectionGroup {
                id,
                client: key.client.clone(),
                server: key.server.clone(),
                ports: if is_scan {
                    ports.iter().map(|key| key.port()).collect()
                } else {
                    vec![key.port()]
                },
                members: Vec::new(),
            });
            groups.len() - 1
        });
        groups[position].members.push(member);
    }
    groups
}

impl ConnectionKey {
    /// The connection of a violation of `policy`.
    pub fn of_violation(policy: &Resource, violation: &Violation) -> Self {
        Call::of_violation(policy, violation).key()
    }

    /// The connection of a drop by a policy of others.
    pub fn of_denial(denial: &Violation) -> Self {
        let Violation { source, dest, protocol, dst_port, .. } = denial;
        Call::new(source.clone(), dest.clone(), *protocol, *dst_port).key()
    }

    /// The connection of an uncovered item of `object`; `None` if that has no direction.
    pub fn of_item(object: &Resource, item: &UncoveredPeer) -> Option<Self> {
        Some(Call::of_item(object, item)?.key())
    }

    /// What `allow` and `ack` take.
    pub fn id(&self) -> String {
        connection_id(&self.client, &self.server, &self.port())
    }

    pub(super) fn port(&self) -> String {
        port_name(self.port, None, self.protocol)
    }
}

impl fmt::Display for ConnectionKey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} -> {} {}", self.client, self.server, self.port())
    }
}

impl<T> ConnectionGroup<T> {
    /// Whether it has so many ports that nobody can review them.
    pub fn is_scan(&self) -> bool {
        self.ports.len() > 1
    }

    /// The port and the protocol, or the number of ports and the first ones.
    pub fn describe_ports(&self) -> String {
        match &self.ports[..] {
            [port] => port.clone(),
            ports => format!("{} ({})", pluralize(ports.len(), "port"), list_some(ports, 3)),
        }
    }
}

impl<T> fmt::Display for ConnectionGroup<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} -> {} {}", self.client, self.server, self.describe_ports())
    }
}

/// The ID of all ports between a client and a server.
pub(super) fn scan_id(client: &str, server: &str) -> String {
    connection_id(client, server, "*")
}

fn connection_id(client: &str, server: &str, ports: &str) -> String {
    format!("c{}", short_hash(&format!("{client} {server} {ports}")))
}
