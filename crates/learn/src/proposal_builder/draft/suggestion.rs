//! Suggests a port range for a peer with many high ports, or with a few random ones.
//! A user decides whether to use it.

use netenf_policy::Protocol;

use super::{RulePort, TrafficByPeer};
use crate::proposal::{FIRST_EPHEMERAL_PORT, LAST_EPHEMERAL_PORT, RulePeer, Suggestion};
use crate::proposal_builder::entry_id::suggestion_id;

/// Ports with a larger gap between them do not belong to one range.
const MAX_PORT_GAP: u16 = 1000;

/// How many scattered ephemeral ports show that the server gets them at random.
const MIN_EPHEMERAL_PORTS: usize = 3;

/// Suggests for each protocol the ephemeral range, and a range of at least `min_ports` sorted ports.
pub(super) fn suggest_ranges(
    id_prefix: &str,
    rule: &RulePeer,
    ports: &[(&RulePort, &TrafficByPeer)],
    min_ports: usize,
) -> Vec<Suggestion> {
    let mut suggestions = Vec::new();
    for protocol in [Protocol::Tcp, Protocol::Udp, Protocol::Sctp] {
        let ephemeral = suggest_ephemeral_range(id_prefix, rule, protocol, ports);
        let last = if ephemeral.is_some() { FIRST_EPHEMERAL_PORT - 1 } else { u16::MAX };
        suggestions.extend(ephemeral);
        let is_high = |(of, port): &RulePort| *of == protocol && (1024..=last).contains(port);
        let high: Vec<_> = ports.iter().filter(|(port, _)| is_high(port)).collect();
        // A gap may separate the server's main port from the range, so only the longest run counts.
        let runs = high.chunk_by(|((_, one), _), ((_, next), _)| next - one <= MAX_PORT_GAP);
        let Some(run) = runs.max_by_key(|run| run.len()) else { continue };
        let (Some((first, peers)), Some((last, _))) = (run.first(), run.last()) else { continue };
        if let (true, Some(peer)) = (run.len() >= min_ports, peers.keys().next()) {
            suggestions.push(Suggestion {
                id: suggestion_id(id_prefix, rule, protocol),
                rule: rule.clone(),
                peer: peer.clone(),
                protocol,
                port: first.1,
                end_port: last.1,
                ports: run.len(),
            });
        }
    }
    suggestions
}

/// Suggests the whole ephemeral range, since the next start of the server can use any port of it.
fn suggest_ephemeral_range(
    id_prefix: &str,
    rule: &RulePeer,
    protocol: Protocol,
    ports: &[(&RulePort, &TrafficByPeer)],
) -> Option<Suggestion> {
    let ephemeral = ports.iter().filter(|((of, _), peers)| {
        *of == protocol && peers.values().any(|details| details.is_ephemeral)
    });
    let ephemeral: Vec<_> = ephemeral.collect();
    let (((_, first), peers), ((_, last), _)) = (ephemeral.first()?, ephemeral.last()?);
    // Neighbours, such as 50051 to 50053, are configured.
    if ephemeral.len() < MIN_EPHEMERAL_PORTS || last - first <= MAX_PORT_GAP {
        return None;
    }
    Some(Suggestion {
        id: suggestion_id(&format!("{id_prefix} ephemeral"), rule, protocol),
        rule: rule.clone(),
        peer: peers.keys().next()?.clone(),
        protocol,
        port: FIRST_EPHEMERAL_PORT,
        end_port: if *last > LAST_EPHEMERAL_PORT { u16::MAX } else { LAST_EPHEMERAL_PORT },
        ports: ephemeral.len(),
    })
}
