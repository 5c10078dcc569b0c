//! Replaces an outside address by the name that the workload has resolved to it.
//!
//! The address is all that is known before a DNS proxy runs, and of a connection that is older than
//! the agent. Beside its name it would be a second question about the same server. An address that is still
//! called long after its name stays: a rule for the name admits it only while a lookup is recent.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::{
    Mode, PeerRef, Protocol, RuleEvidence, UncoveredPeer, Violation, WorkloadNetworkPolicy,
};
use netenf_learn::PeerType;

use super::LAST_USE_PRECISION;
use super::declared::is_declared;
use crate::backend::{self, extended};

/// The outside servers of one workload whose names are known.
struct NamedServers(Vec<NamedServer>);

struct NamedServer {
    peer: PeerRef,
    port: Option<u16>,
    protocol: Protocol,
    /// When it was last called by its name, in seconds.
    last_seen: Option<i64>,
}

/// Gives the violations of a policy the known names of their servers, and removes the entries that
/// these names replace.
pub fn replace_named_addresses(policy: &mut WorkloadNetworkPolicy) {
    let Some(status) = &mut policy.status else { return };
    let named = NamedServers::of(&status.rules, &status.uncovered, &status.violations);
    named.remove_items(&mut status.uncovered);
    let before = status.violations.len();
    status.violations.retain_mut(|violation| {
        let Violation { dest, protocol, dst_port, action, last_seen, .. } = violation;
        // What the enforcer has dropped did not pass under any name.
        let server = named
            .find(dest, (*dst_port, *protocol), Some(last_seen))
            .filter(|_| *action == Mode::Monitor);
        let Some(server) = server else { return true };
        dest.names.clone_from(&server.names);
        let port = backend::port(*protocol, *dst_port, None);
        !extended::allows_peer(&policy.spec.extended_rules, dest, &port)
    });
    if status.violations.len() < before {
        status.active_violation_count = i64::try_from(status.violations.len()).unwrap_or(i64::MAX);
    }
}

/// Removes the uncovered addresses that a rule or another item has under a name.
pub(super) fn remove_items(rules: &[RuleEvidence], uncovered: &mut Vec<UncoveredPeer>) {
    NamedServers::of(rules, uncovered, &[]).remove_items(uncovered);
}

impl NamedServers {
    fn of(rules: &[RuleEvidence], uncovered: &[UncoveredPeer], violations: &[Violation]) -> Self {
        let rules = rules.iter().filter(|rule| !rule.refused);
        let all = rules
            .map(|rule| (&rule.peer, rule.port, rule.protocol, rule.last_seen.as_ref()))
            .chain(
                uncovered
                    .iter()
                    .map(|item| (&item.peer, item.port, item.protocol, item.last_seen.as_ref())),
            )
            .chain(violations.iter().map(|entry| {
                (&entry.dest, entry.dst_port, entry.protocol, Some(&entry.last_seen))
            }));
        let named = all.filter(|(peer, ..)| !peer.names.is_empty());
        let servers = named.map(|(peer, port, protocol, last_seen)| NamedServer {
            peer: peer.clone(),
            port,
            protocol,
            last_seen: last_seen.map(|time| time.0.as_second()),
        });
        Self(servers.collect())
    }

    /// The named server of a `peer` that has only an address, and that was `last_seen` then.
    fn find(
        &self,
        peer: &PeerRef,
        (port, protocol): (Option<u16>, Protocol),
        last_seen: Option<&Time>,
    ) -> Option<&PeerRef> {
        if !peer.names.is_empty() || PeerType::from(&peer.kind) != PeerType::External {
            return None;
        }
        let address = peer.address.as_ref()?;
        // The last use of a rule is written only from time to time.
        let earliest = last_seen.map(|time| time.0.as_second() - LAST_USE_PRECISION);
        let has_address = |server: &&NamedServer| {
            (server.port, server.protocol) == (port, protocol)
                && server.last_seen >= earliest
                && server
                    .peer
                    .address
                    .iter()
                    .chain(&server.peer.addresses)
                    .any(|own| own == address)
        };
        Some(&self.0.iter().find(has_address)?.peer)
    }

    fn remove_items(&self, uncovered: &mut Vec<UncoveredPeer>) {
        uncovered.retain(|item| {
            item.accepted
                || is_declared(item)
                || self
                    .find(&item.peer, (item.port, item.protocol), item.last_seen.as_ref())
                    .is_none()
        });
    }
}

#[cfg(test)]
mod tests;
