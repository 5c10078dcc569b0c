//! The nodes and edges of the map.

use std::collections::{BTreeMap, BTreeSet};

use foldhash::HashMap;
use netenf_learn::PeerType;
use netenf_learn::proposal::Peer;
use netenf_policy::{Direction, PolicyObject};

use crate::cluster::Cluster;

use crate::posture::{Status, explain_command};
use crate::report::{Connection, Edge, EdgeState, NextStep, Node, NodeKind, Overview};
use crate::traffic::Traffic;

pub(crate) mod connection;
mod denied_lookups;
mod unused;

/// A node before all are known.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
enum End {
    Member(usize),
    Other { category: NodeKind, namespace: Option<String>, name: String, kind: String },
}

/// The connections by client, server and whether they are folded.
type Edges = HashMap<(End, End, bool), Vec<Connection>>;

/// Adds the nodes and edges to an audit.
pub(crate) fn build(
    cluster: &Cluster<'_>,
    traffic: &Traffic<'_>,
    statuses: &[Status],
    overview: &mut Overview,
) {
    let mut edges = Edges::default();
    for link in &traffic.links {
        let from = link.members[0]
            .map_or_else(|| other(&link.edge.source.peer, Direction::Ingress), End::Member);
        let to = link.members[1]
            .map_or_else(|| other(&link.edge.destination.peer, Direction::Egress), End::Member);
        let connection = connection::describe(cluster, link);
        let is_folded = !connection.state.is_problem() && connection::is_routine(cluster, link);
        let known = edges.entry((from, to, is_folded)).or_default();
        // A recording does not show what policies see of such a call.
        let is_hidden = connection.state == EdgeState::WouldDeny
            && link.way.as_ref().is_some_and(|way| way.has_detour)
            && !known
                .iter()
                .any(|other| other.ports == connection.ports && other.state.is_problem());
        if is_hidden {
            known.push(connection);
        } else {
            connection::merge(known, connection);
        }
    }
    denied_lookups::add(cluster, &mut edges);
    unused::add(cluster, traffic, &mut edges);
    let is_reported = |end: &End| match end {
        End::Member(position) => {
            cluster.input.reports(Some(&cluster.members[*position].id.namespace))
        }
        End::Other { namespace, .. } => cluster
            .input
            .context
            .namespace
            .is_none_or(|wanted| namespace.as_deref() == Some(wanted)),
    };
    edges.retain(|(from, to, _), _| is_reported(from) || is_reported(to));
    let mut ends: BTreeSet<End> =
        (0..cluster.members.len()).map(End::Member).filter(is_reported).collect();
    ends.extend(edges.keys().flat_map(|(from, to, _)| [from.clone(), to.clone()]));
    let mut findings: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    for (number, finding) in
        overview.findings.iter().enumerate().filter(|(_, finding)| finding.accepted.is_none())
    {
        for position in &finding.workloads {
            findings.entry(*position).or_default().push(number);
        }
    }
    let positions: HashMap<&End, usize> = ends.iter().zip(0..).collect();
    overview.nodes = ends.iter().map(|end| node(cluster, statuses, end, &mut findings)).collect();
    overview.edges = edges
        .into_iter()
        .filter_map(|((from, to, folded), mut connections)| {
            connections.sort_by_key(|connection| std::cmp::Reverse(connection.state));
            let state = connections.first()?.state;
            Some(Edge { from: positions[&from], to: positions[&to], state, folded, connections })
        })
        .collect();
    overview.edges.sort_by_key(|edge| (edge.from, edge.to, edge.folded));
}

fn node(
    cluster: &Cluster<'_>,
    statuses: &[Status],
    end: &End,
    findings: &mut BTreeMap<usize, Vec<usize>>,
) -> Node {
    let position = match end.clone() {
        End::Member(position) => position,
        End::Other { category, namespace, name, kind } => {
            let (policies, findings) = Default::default();
            return Node {
                category,
                namespace,
                kind,
                name,
                posture: None,
                policies,
                findings,
                next: None,
            };
        }
    };
    let (member, status) = (&cluster.members[position], &statuses[position]);
    let pods = member.pods.iter().filter(|_| !member.is_host_network);
    let selecting = pods.flat_map(|pod| {
        Direction::BOTH.into_iter().flat_map(|side| cluster.reach.policies_of(side, pod))
    });
    let policies: BTreeSet<(PolicyObject, bool)> =
        selecting.map(|policy| (policy.object.whole(), policy.is_staged)).collect();
    let explain = || NextStep {
        workload: member.short_name(),
        reason: "see all that may connect".to_owned(),
        command: explain_command(cluster, member),
        rank: u8::MAX,
    };
    Node {
        category: NodeKind::Workload,
        namespace: Some(member.id.namespace.to_string()),
        kind: member.id.kind.to_lowercase(),
        name: member.id.name.to_string(),
        posture: Some(status.postures),
        policies: policies
            .into_iter()
            .map(|(object, is_staged)| {
                format!("{object}{}", if is_staged { " (monitor)" } else { "" })
            })
            .collect(),
        findings: findings.remove(&position).unwrap_or_default(),
        next: Some(status.next.clone().unwrap_or_else(explain)),
    }
}

/// The node of a peer that is no known workload. All nodes are one, and so are all outside clients.
fn other(peer: &Peer, direction: Direction) -> End {
    let kind = peer.kind.as_deref().unwrap_or("Unknown");
    let named = || {
        let name = peer.names.first().or(peer.name.as_ref()).or(peer.service.as_ref());
        name.map(ToString::to_string).or(peer.address.map(|address| address.to_string()))
    };
    let (category, kind, name) = match (PeerType::from(&peer.kind), direction) {
        (PeerType::Node, _) => (NodeKind::Cluster, "cluster", "nodes".to_owned()),
        (PeerType::ApiServer, _) => (NodeKind::Cluster, "cluster", "API server".to_owned()),
        (PeerType::External | PeerType::Network, Direction::Ingress) => {
            (NodeKind::Outside, "outside", "outside clients".to_owned())
        }
        (PeerType::Network, Direction::Egress) => {
            let name = if peer.name.as_deref() == Some("pvt") {
                "private networks"
            } else {
                "the internet"
            };
            (NodeKind::Outside, "outside", name.to_owned())
        }
        (PeerType::External, Direction::Egress) => {
            (NodeKind::Outside, "outside", named().unwrap_or_else(|| "unknown".to_owned()))
        }
        (_, _) => {
            let category =
                if peer.namespace.is_some() { NodeKind::Workload } else { NodeKind::Cluster };
            (category, kind, named().unwrap_or_else(|| kind.to_lowercase()))
        }
    };
    let namespace =
        peer.namespace.as_deref().filter(|_| category == NodeKind::Workload).map(str::to_owned);
    End::Other { category, namespace, name, kind: kind.to_lowercase() }
}
