//! Joins the connections that are one question: the ports of a scan, and the outside clients of a port.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use netenf_learn::wording::{list_some, pluralize};

use super::{ConnectionKey, End};

/// With this many outside clients of a port, all of them are one connection.
const MANY_CLIENTS: usize = 10;

/// With this many ports between a client and a server, all of them are one connection.
const PORTS_OF_SCAN: usize = 10;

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
        let id = if is_scan { key.scan_id() } else { key.id() };
        let position = *positions.entry(id.clone()).or_insert_with(|| {
            groups.push(ConnectionGroup {
                id,
                client: key.client.to_string(),
                server: key.server.to_string(),
                ports: if is_scan {
                    ports.iter().map(|key| key.port_name()).collect()
                } else {
                    vec![key.port_name()]
                },
                members: Vec::new(),
            });
            groups.len() - 1
        });
        groups[position].members.push(member);
    }
    groups
}

/// Gives the outside clients of a port the client `world` if they are many, or if `world` calls that
/// port too. In that case it also stands for nodes and hidden networks.
pub fn join_outside_clients<T>(
    entries: impl IntoIterator<Item = (ConnectionKey, T)>,
) -> Vec<(ConnectionKey, T)> {
    let mut entries = Vec::from_iter(entries);
    let mut clients = BTreeMap::<_, BTreeSet<End>>::new();
    for (key, _) in &entries {
        if matches!(key.client, End::Outside(_) | End::World) {
            clients.entry(key.for_world()).or_default().insert(key.client.clone());
        }
    }
    for (key, _) in &mut entries {
        let world = key.for_world();
        let Some(clients) = clients.get(&world) else { continue };
        let is_joined = match key.client {
            End::Outside(_) if clients.len() >= MANY_CLIENTS => true,
            End::Outside(_) | End::ApiServer | End::Hidden(_) | End::Other(_) => {
                clients.contains(&End::World)
            }
            End::Namespaced { .. } | End::World => false,
        };
        if is_joined {
            *key = world;
        }
    }
    entries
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
