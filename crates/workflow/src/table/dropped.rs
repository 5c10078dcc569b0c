//! The connections that policies of others drop, or would drop.

use std::collections::{BTreeMap, BTreeSet};

use netenf_api::Violation;
use netenf_proposals::lifecycle::is_id_match;
use netenf_proposals::text::{Command, Subcommand};

use netenf_proposals::connection::{ConnectionGroup, ConnectionKey, group_by_connection};

/// Groups `drops` in the order in which each connection first appears.
pub fn group_drops<'a>(
    drops: impl IntoIterator<Item = &'a Violation>,
) -> Vec<ConnectionGroup<&'a Violation>> {
    group_by_connection(drops.into_iter().map(|drop| (ConnectionKey::of_denial(drop), drop)))
}

/// The connections among `drops` with the `wanted` ID, which may be shortened. The IDs of one port of
/// a scan and of one end are found too.
pub(crate) fn dropped_with_id<'a>(
    drops: &'a [Violation],
    wanted: &str,
) -> Vec<ConnectionGroup<&'a Violation>> {
    let keys: Vec<_> = drops.iter().map(ConnectionKey::of_denial).collect();
    let of_end = keys.iter().zip(drops).filter(|(_, drop)| is_id_match(&drop.id, wanted));
    let of_end: BTreeSet<_> = of_end.map(|(key, _)| key).collect();
    let mut found = BTreeMap::<String, Vec<_>>::new();
    for (key, drop) in keys.iter().zip(drops) {
        let (of_port, of_scan) = (key.id(), key.scan_id());
        if is_id_match(&of_port, wanted) || of_end.contains(key) {
            found.entry(of_port).or_default().push((key, drop));
        }
        if is_id_match(&of_scan, wanted) {
            found.entry(of_scan).or_default().push((key, drop));
        }
    }
    let groups = found.into_iter().map(|(id, members)| {
        let (keys, members): (Vec<_>, Vec<_>) = members.into_iter().unzip();
        let (client, server) = (keys[0].client.to_string(), keys[0].server.to_string());
        let ports = BTreeSet::from_iter(keys).into_iter().map(ConnectionKey::port_name).collect();
        ConnectionGroup { id, client, server, ports, members }
    });
    groups.collect()
}

/// The command that allows a dropped connection in the files of the user.
pub fn allow_into(id: &str) -> Command {
    Subcommand::Allow.with([id, "--into", "PATH"])
}
