//! Keeps the last use of a policy's rules current, so that unused rules can be found.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::{PeerRef, Protocol, RuleEvidence, UncoveredPeer};
use netenf_learn::proposal::Proposal;
use netenf_objects::time::api_time;

use super::rule::contains_port;
use crate::lifecycle::peer::is_same_or_wider;
use crate::render;

/// How old the last use may get, in seconds.
pub const LAST_USE_PRECISION: i64 = 3_600;

/// Updates `lastSeen` of all rules as soon as that of one is an hour behind. `allowed` are the
/// connections of `fresh` that learning has no rule for, and that a person allowed.
pub(super) fn update(rules: &mut [RuleEvidence], fresh: &Proposal, allowed: &[UncoveredPeer]) {
    let learned = fresh.evidence.iter().filter_map(|evidence| {
        let transport = (render::protocol(evidence.protocol), evidence.port);
        Some((render::peer(&evidence.peer), transport, api_time(evidence.last?)?))
    });
    let allowed = allowed.iter().filter_map(|item| {
        Some((item.peer.clone(), (item.protocol, item.port?), item.last_seen.clone()?))
    });
    let uses: Vec<(PeerRef, (Protocol, u16), Time)> = learned.chain(allowed).collect();
    let last_use = |rule: &RuleEvidence| {
        let own = uses.iter().filter(|(peer, (protocol, port), _)| {
            rule.protocol == *protocol
                && contains_port(rule, *port)
                && is_same_or_wider(&rule.peer, peer)
        });
        own.map(|(.., time)| time.0).max().filter(|_| !rule.refused)
    };
    let is_behind = |rule: &RuleEvidence| {
        last_use(rule).is_some_and(|last| {
            rule.last_seen
                .as_ref()
                .is_none_or(|known| last.as_second() - known.0.as_second() >= LAST_USE_PRECISION)
        })
    };
    if rules.iter().any(is_behind) {
        for rule in rules {
            rule.last_seen = last_use(rule).max(rule.last_seen.take().map(|time| time.0)).map(Time);
        }
    }
}
