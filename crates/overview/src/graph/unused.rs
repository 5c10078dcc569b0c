//! The edges that rules allow, and that are neither seen nor declared.

use netenf_policy::{Direction, Peer, PodSet, Protocol, Rule, TransportSet};
use netenf_proposals::text::transports_text;

use super::{Edges, End, connection};
use crate::cluster::{Cluster, Compiled, Verdict};
use crate::report::{Connection, Decision, EdgeState, NodeKind};
use crate::rule::{WrittenRule, breadth, is_for_dns};
use crate::traffic::Traffic;

/// The most workloads at either end of a rule that get an edge each. More peers are one node, and a
/// rule for more subjects is a property of all of them, not an edge.
const MAX_WORKLOADS: usize = 12;

/// The most peers that get an edge each.
const MAX_PEERS: usize = 4;

pub(super) fn add(cluster: &Cluster<'_>, traffic: &Traffic<'_>, edges: &mut Edges) {
    for written in cluster.rules.iter().filter(|rule| rule.accepts() && !rule.policy.is_staged) {
        if cluster.select(&written.policy.subject).len() > MAX_WORKLOADS {
            continue;
        }
        let is_used = traffic.using(written).next().is_some();
        // A workload with a rule for everything is shown as open.
        let is_shown = |rule: &&&Rule| {
            !is_for_dns(rule) && breadth(rule) != Some(crate::rule::Breadth::Everyone)
        };
        for rule in written.parts.iter().filter(is_shown) {
            for peer in &rule.peers {
                match peer {
                    Peer::Pods(pods)
                        if !pods.pods.is_empty()
                            && (1..=MAX_PEERS).contains(&cluster.select(pods).len()) =>
                    {
                        add_pairs(cluster, written, pods, edges);
                    }
                    _ if is_used => {}
                    _ => add_peer(cluster, (written, rule), peer, edges),
                }
            }
        }
    }
}

/// Adds an edge for each pair that both ends allow, unless the pair has one.
fn add_pairs(cluster: &Cluster<'_>, rule: &WrittenRule<'_>, pods: &PodSet, edges: &mut Edges) {
    for subject in cluster.subjects(rule.policy) {
        for peer in cluster.pods(pods).filter(|(peer, _)| *peer != subject.0) {
            let ((from, client), (to, server)) = rule.direction.subject_and_peer(subject, peer);
            let key = |is_folded| (End::Member(from), End::Member(to), is_folded);
            if !edges.contains_key(&key(false))
                && !edges.contains_key(&key(true))
                && let Some(connection) = between(cluster, client, server)
            {
                edges.insert(key(false), vec![connection]);
            }
        }
    }
}

fn between(cluster: &Cluster<'_>, client: &Compiled, server: &Compiled) -> Option<Connection> {
    let sides = [(Direction::Egress, (client, server)), (Direction::Ingress, (server, client))];
    let [egress, ingress] =
        sides.map(|(direction, ends)| cluster.reach.allowed(cluster.index, direction, ends));
    let allowed = egress.intersection(&ingress);
    let port = Protocol::ALL
        .into_iter()
        .find_map(|protocol| Some((protocol, *allowed.ports(protocol).next()?.start())))?;
    let [egress, ingress] =
        sides.map(|(direction, ends)| match cluster.reach.decide(direction, ends, port) {
            Verdict::Allowed(decision) => Some(connection::decision(&decision, direction)),
            Verdict::Denied(_) | Verdict::Unknown => None,
        });
    Some(unused(&allowed, egress, ingress))
}

/// Adds an edge between each subject and a node that stands for the peer.
fn add_peer(
    cluster: &Cluster<'_>,
    (written, rule): (&WrittenRule<'_>, &Rule),
    peer: &Peer,
    edges: &mut Edges,
) {
    let name = (cluster.input.describe)(peer);
    // Clients and servers are two nodes, so that the picture reads from left to right.
    let kind =
        if written.direction == Direction::Ingress { "allowed clients" } else { "allowed servers" };
    let other =
        End::Other { category: NodeKind::Rule, namespace: None, name, kind: kind.to_owned() };
    for (position, pod) in cluster.subjects(written.policy) {
        let named =
            if written.direction == Direction::Ingress { pod.endpoint.named_ports() } else { &[] };
        let transports = rule.transports(named);
        if transports.is_empty() {
            continue;
        }
        let (policy, reason) = (written.policy.object.to_string(), written.path.clone());
        let (egress, ingress) = written
            .direction
            .subject_and_peer(Some(Decision { allowed: true, policy, reason }), None);
        let (from, to) = written.direction.subject_and_peer(End::Member(position), other.clone());
        connection::merge(
            edges.entry((from, to, false)).or_default(),
            unused(&transports, egress, ingress),
        );
    }
}

fn unused(
    transports: &TransportSet,
    egress: Option<Decision>,
    ingress: Option<Decision>,
) -> Connection {
    let ports =
        if transports.is_all() { "every port".to_owned() } else { transports_text(transports) };
    Connection { egress, ingress, ..connection::unseen(ports, EdgeState::Unused) }
}
