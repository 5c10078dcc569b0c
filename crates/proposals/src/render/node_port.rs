//! Lists a connection through a node port once.
//!
//! A node that forwards it replaces the address of the client, so the server's node reports the same
//! connection as one from that node.

use netenf_api::{UncoveredPeer, UncoveredReason};
use netenf_objects::time::{earlier, later};

const NOTE: &str = "also seen with a node as the peer, which forwards it";

/// Merges the items for nodes into an item for a node port with the same port.
pub(crate) fn fold_forwarded(items: &mut Vec<UncoveredPeer>) {
    let ports = items.iter().filter(|item| item.reason == UncoveredReason::NodePort);
    let ports: Vec<_> = ports.map(|item| (item.protocol, item.port)).collect();
    let is_forwarded = |item: &mut UncoveredPeer| {
        item.reason == UncoveredReason::Node && ports.contains(&(item.protocol, item.port))
    };
    for node in items.extract_if(.., is_forwarded).collect::<Vec<_>>() {
        let own = items.iter_mut().find(|item| {
            (item.reason, item.protocol, item.port)
                == (UncoveredReason::NodePort, node.protocol, node.port)
        });
        let Some(item) = own else { continue };
        item.count = item.count.max(node.count);
        item.first_seen = earlier(item.first_seen.take(), node.first_seen);
        item.last_seen = later(item.last_seen.take(), node.last_seen);
        if !item.notes.iter().any(|note| note == NOTE) {
            item.notes.push(NOTE.to_owned());
            item.notes.sort();
        }
    }
}
