//! Finds peers that a rule allows and whose own policies deny all of that.

use netenf_policy::{Direction, Peer, PodSet, Protocol, Rule, TransportSet};
use netenf_proposals::text::transports_text;

use super::Audit;
use crate::cluster::{Cluster, Verdict};
use crate::report::{Check, Severity};
use crate::rule::{WrittenRule, is_for_dns};

/// A rule for more pairs of pods is not about any of them in particular.
const MAX_PAIRS: usize = 400;

/// The pairs of a peer, all of which the other end denies.
struct Blocked {
    peers: Vec<usize>,
    transports: TransportSet,
    reason: String,
}

pub(super) fn check(audit: &mut Audit<'_>) {
    let cluster = audit.cluster;
    for written in audit.rules().filter(|rule| rule.accepts() && !rule.policy.is_staged) {
        let Some(rule) = written.plain().filter(|rule| !is_for_dns(rule)) else { continue };
        let works = rule.peers.len() == 1
            && audit.traffic.using(written).any(|link| !link.verdict.is_denied());
        // A wrong port is reported as such.
        if works || audit.has_finding(written) {
            continue;
        }
        for peer in &rule.peers {
            let Peer::Pods(pods) = peer else { continue };
            let Some(Blocked { peers, transports, reason }) =
                blocked(cluster, (written, rule), pods)
            else {
                continue;
            };
            let (preposition, other) = match written.direction {
                Direction::Ingress => ("from", "egress"),
                Direction::Egress => ("to", "ingress"),
            };
            let (ports, names) = (transports_text(&transports), cluster.names(&peers));
            let message = format!(
                "it allows {ports} {preposition} {names}, whose {other} denies that: {reason}"
            );
            let fix = format!("add an {other} rule at the other end, or remove this peer");
            audit.add_for_rule((Check::OneSided, Severity::Medium), written, (message, fix));
        }
    }
}

fn blocked(
    cluster: &Cluster<'_>,
    (written, rule): (&WrittenRule<'_>, &Rule),
    pods: &PodSet,
) -> Option<Blocked> {
    let pairs = cluster.select(&written.policy.subject).len() * cluster.select(pods).len();
    if pods.pods.is_empty() || pairs > MAX_PAIRS {
        return None;
    }
    let direction = written.direction;
    let opposite =
        if direction == Direction::Egress { Direction::Ingress } else { Direction::Egress };
    let mut found: Option<Blocked> = None;
    for (own, subject) in cluster.subjects(written.policy) {
        for (position, peer) in cluster.pods(pods) {
            // A pod may always reach itself.
            if position == own && cluster.select(pods).len() > 1 {
                continue;
            }
            let (_, server) = direction.subject_and_peer(subject, peer);
            let written = rule.transports(server.endpoint.named_ports());
            let transports = written.intersection(&cluster.reach.allowed(
                cluster.index,
                direction,
                (subject, peer),
            ));
            if !transports
                .intersection(&cluster.reach.allowed(cluster.index, opposite, (peer, subject)))
                .is_empty()
            {
                return None;
            }
            let first = |protocol| Some((protocol, *transports.ports(protocol).next()?.start()));
            let port = Protocol::ALL.into_iter().find_map(first)?;
            let Verdict::Denied(decision) = cluster.reach.decide(opposite, (peer, subject), port)
            else {
                return None;
            };
            let reason = decision.reason.to_string();
            let blocked = found.get_or_insert(Blocked { peers: Vec::new(), transports, reason });
            if !blocked.peers.contains(&position) {
                blocked.peers.push(position);
            }
        }
    }
    found
}
