//! Describes a connection: its state, what decides, and what would allow it.

use ipnet::IpNet;
use netenf_analysis::connection::Via;
use netenf_analysis::monitor::SideVerdict;
use netenf_analysis::preflight::Host;
use netenf_analysis::query::qualified_name;
use netenf_api::Mode;
use netenf_learn::proposal::Peer;
use netenf_learn::{ClusterLookup as _, PeerType, Timestamp};
use netenf_policy::{DecisionReason, Direction, ExplainedDecision, Layer, Protocol};
use netenf_proposals::text::Subcommand;
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::command::command;
use crate::lookups::is_cluster_lookup;
use crate::report::{Connection, Decision, EdgeState};
use crate::rule;
use crate::traffic::{Link, Way, unknown_address};

/// The most addresses and nodes that a connection lists.
const MAX_PEERS: usize = 5;

pub(crate) fn describe(cluster: &Cluster<'_>, link: &Link<'_>) -> Connection {
    let (edge, verdict) = (&*link.edge, &link.verdict);
    let refusal = if verdict.is_denied() { None } else { link.refused_lookup(cluster) };
    let (state, doubt) =
        if refusal.is_some() { (EdgeState::WouldDeny, None) } else { state(cluster, link) };
    let refusal = refusal.map(|reason| Decision { allowed: false, policy: String::new(), reason });
    let side = |side: &Option<SideVerdict>, direction| {
        if doubt.is_some() {
            return None;
        }
        let side = side.as_ref()?;
        let mut decision = decision(&side.decision, direction);
        if side.is_staged {
            decision.reason.push_str(" (monitor mode)");
        }
        let detour = link.way.as_ref().and_then(|way| way.ports.detour.as_ref());
        if !decision.allowed
            && let Some(detour) = detour
        {
            decision.reason += &format!("; {detour}");
        }
        Some(decision)
    };
    let ends = [&edge.source.peer, &edge.destination.peer].into_iter().zip(link.members);
    let others = ends.filter(|(_, member)| member.is_none() && link.is_seen());
    let is_denied = matches!(state, EdgeState::WouldDeny | EdgeState::Denied);
    let mut proposals = Vec::new();
    if is_denied {
        proposals.extend(
            verdict
                .denials()
                .filter_map(|(direction, side)| proposal(cluster, link, direction, side)),
        );
    }
    Connection {
        ports: format!("{}/{}", edge.port, edge.protocol.name()),
        state,
        count: edge.count,
        first_seen: edge.first.and_then(time),
        last_seen: edge.last.and_then(time),
        peers: others.flat_map(|(peer, _)| addresses(peer)).take(MAX_PEERS).collect(),
        declared_by: link.declared.map(|declared| declared.place.clone()),
        egress: refusal.or_else(|| side(&verdict.egress, Direction::Egress)),
        ingress: side(&verdict.ingress, Direction::Ingress),
        proposal: proposals.into_iter().reduce(|egress, ingress| egress + &ingress),
        commands: if state.is_problem() { commands(cluster, link) } else { Vec::new() },
        doubt,
    }
}

/// A connection without any traffic or decision.
pub(super) fn unseen(ports: String, state: EdgeState) -> Connection {
    Connection {
        ports,
        state,
        count: 0,
        first_seen: None,
        last_seen: None,
        peers: Vec::new(),
        declared_by: None,
        egress: None,
        ingress: None,
        doubt: None,
        proposal: None,
        commands: Vec::new(),
    }
}

/// The policies and the rule of a decision.
pub(super) fn decision(decision: &ExplainedDecision, direction: Direction) -> Decision {
    let (policy, reason) = match &decision.reason {
        DecisionReason::Rule(rule) => (rule.policy.to_string(), rule::path(rule, direction)),
        DecisionReason::Isolated(policies) => {
            (netenf_learn::wording::list_some(policies, 3), "no rule allows it".to_owned())
        }
        DecisionReason::Default => (String::new(), "no policy restricts it".to_owned()),
        reason @ (DecisionReason::NotAPod | DecisionReason::SamePod | DecisionReason::OwnNode) => {
            (String::new(), reason.to_string())
        }
    };
    Decision { allowed: decision.is_allowed, policy, reason }
}

/// Adds a connection to those of its edge. What was seen comes before what is declared.
pub(super) fn merge(known: &mut Vec<Connection>, new: Connection) {
    let is_same = |own: &&mut Connection| {
        own.ports == new.ports && (own.state == new.state || new.declared_by.is_some())
    };
    // Records of one port are near each other, so a scan of many ports stays cheap.
    let Some(own) = known.iter_mut().rev().take(64).find(is_same) else { return known.push(new) };
    own.count = own.count.saturating_add(new.count);
    own.first_seen = own.first_seen.take().into_iter().chain(new.first_seen).min();
    own.last_seen = own.last_seen.take().max(new.last_seen);
    own.declared_by = own.declared_by.take().or(new.declared_by);
    for (list, more) in [(&mut own.peers, new.peers), (&mut own.commands, new.commands)] {
        for item in more {
            if list.len() < MAX_PEERS && !list.contains(&item) {
                list.push(item);
            }
        }
    }
}

/// Whether it is DNS, a probe or the call of a sidecar, which nearly every workload has.
pub(super) fn is_routine(cluster: &Cluster<'_>, link: &Link<'_>) -> bool {
    let edge = &link.edge;
    let is_probe = PeerType::from(&edge.source.peer.kind) == PeerType::Node
        && edge.protocol == Protocol::Tcp
        && link.members[1].is_some_and(|server| {
            cluster.index.is_probe_port(&cluster.members[server].id, edge.port) == Some(true)
        });
    is_cluster_lookup(edge)
        || is_probe
        || link.declared.is_some_and(|declared| declared.host == Host::ControlPlane)
}

fn state(cluster: &Cluster<'_>, link: &Link<'_>) -> (EdgeState, Option<String>) {
    let verdict = &link.verdict;
    let state = match (verdict.denials().next(), &verdict.doubt) {
        _ if link.violations.iter().any(|(violation, _)| violation.action == Mode::Protect) => {
            EdgeState::Denied
        }
        (_, Some(doubt)) => return (EdgeState::Unknown, Some(doubt.to_string())),
        (Some((direction, side)), None)
            if !link.is_seen()
                && !unknown_address::candidates(cluster, &link.edge, direction, side)
                    .is_empty() =>
        {
            return (EdgeState::Unknown, Some(unknown_address::DOUBT.to_owned()));
        }
        (Some(_), None) => EdgeState::WouldDeny,
        (None, None) if link.is_seen() => EdgeState::Allowed,
        (None, None) => EdgeState::Declared,
    };
    (state, None)
}

/// The rule that one end lacks. No rule of its own helps against a denial by a rule, or in a mesh.
fn proposal(
    cluster: &Cluster<'_>,
    link: &Link<'_>,
    direction: Direction,
    side: &SideVerdict,
) -> Option<String> {
    let (DecisionReason::Isolated(_), Layer::Network) = (&side.decision.reason, side.layer) else {
        return None;
    };
    let edge = &link.edge;
    let (own, other) = direction.subject_and_peer(&edge.source.peer, &edge.destination.peer);
    let (subject, peer) = direction.subject_and_peer(link.members[0], link.members[1]);
    let peers: Vec<Value> = match peer {
        Some(peer) => {
            let namespace = &cluster.members[peer].id.namespace;
            vec![rule::pods_peer(own.namespace.as_deref(), namespace, &cluster.selector(peer)?)]
        }
        // The address of a declared name only stands in for the real one.
        None if !link.is_seen() && !other.names.is_empty() => return None,
        None => {
            let addresses: std::collections::BTreeSet<_> =
                other.address.iter().chain(&other.addresses).collect();
            addresses
                .into_iter()
                .map(|address| json!({"ipBlock": {"cidr": IpNet::from(*address).to_string()}}))
                .collect()
        }
    };
    let port = link.way.as_ref().map_or(Some(edge.port), |way| way.ports.for_rule(direction))?;
    let rule = rule::network_rule(direction, &peers, [(edge.protocol, port)]);
    let name = netenf_proposals::text::escaped_line(&qualified_name(&cluster.members[subject?].id));
    // A rule without peers would allow everyone.
    if peers.is_empty() {
        return None;
    }
    Some(format!("# for {name}\n{}", rule::yaml(direction, &[rule])))
}

fn commands(cluster: &Cluster<'_>, link: &Link<'_>) -> Vec<String> {
    let (input, edge) = (cluster.input, &link.edge);
    let allow = link.violations.iter().filter_map(|(violation, namespace)| {
        let (verb, mut words) = if violation.is_unexpected() {
            let policy = violation.decided_by.as_ref()?.name.as_deref()?;
            (Subcommand::Demote, vec![policy, "--to", "monitor"])
        } else {
            (Subcommand::Allow, vec![violation.id.as_str()])
        };
        words.extend(["-n", (*namespace)?]);
        Some(command(verb, &words, &[&input.store_flags]))
    });
    let mut commands: Vec<String> = allow.collect();
    let end = |peer: &Peer, member: Option<usize>| match (
        member,
        PeerType::from(&peer.kind),
        peer.address,
    ) {
        (Some(member), ..) => Some(qualified_name(&cluster.members[member].id)),
        (None, PeerType::ApiServer, _) => Some("apiserver".to_owned()),
        (None, ..) if !link.is_seen() => {
            Some(peer.names.first().map_or("world", |name| name).to_owned())
        }
        (None, _, Some(std::net::IpAddr::V6(address))) => Some(format!("[{address}]")),
        (None, _, address) => address.map(|address| address.to_string()),
    };
    let ends =
        end(&edge.source.peer, link.members[0]).zip(end(&edge.destination.peer, link.members[1]));
    if commands.is_empty()
        && let Some((from, to)) = ends
    {
        let to = match (link.way.as_deref(), &edge.destination.peer.namespace) {
            (
                Some(Way { via: Via::Service { name, port }, has_detour: true, .. }),
                Some(namespace),
            ) => {
                format!("{namespace}/svc/{name}:{port}")
            }
            _ => format!("{to}:{}", edge.port),
        };
        let to = format!("{to}/{}", edge.protocol.name());
        let mut words = vec!["--from", &from, "--to", &to];
        if !link.verdict.is_denied() {
            words.push("--assume-protect");
        }
        commands.push(command(
            Subcommand::Check,
            &words,
            &[&input.store_flags, &input.object_flags(None)],
        ));
    }
    commands
}

fn addresses(peer: &Peer) -> Vec<String> {
    match (PeerType::from(&peer.kind), &peer.name) {
        (PeerType::Node, Some(name)) => vec![name.to_string()],
        _ if peer.addresses.is_empty() => peer.address.iter().map(ToString::to_string).collect(),
        _ => peer.addresses.iter().map(ToString::to_string).collect(),
    }
}

fn time(time: Timestamp) -> Option<String> {
    Some(jiff::Timestamp::from_second(time.0 / 1_000_000_000).ok()?.to_string())
}
