//! What a change of policies would deny of the recorded and the declared connections.

use std::collections::BTreeMap;
use std::sync::Arc;

use foldhash::HashSet;
use netenf_analysis::monitor::{EdgeVerdict, Monitor};
use netenf_learn::proposal::{ObservedEdge, ObservedEndpoint, Peer};
use netenf_objects::Index;
use netenf_policy::{DecisionReason, Direction, ExplainedDecision, Policy, Protocol};

use crate::cluster::{Cluster, workload_of};
use crate::dns::{Dns, unlisted_name};
use crate::input::Input;
use crate::rule::{self, DNS_PORTS};
use crate::traffic::{declared_edges, unknown_address};

/// Why the policies in force do not allow a connection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Denial {
    /// Whether that is certain. Otherwise it depends on something that is not known.
    pub is_certain: bool,
    /// The policy and the rule, in words.
    pub reason: String,
}

/// A connection that the objects declare.
#[derive(Debug, Clone)]
pub struct Declared {
    /// Its ends and its port. An address beside a domain name only stands in for the real one.
    pub edge: ObservedEdge,
    /// The object and the field that declare it.
    pub place: String,
    /// `None` if the policies allow it.
    pub denial: Option<Denial>,
    /// The peers of rules that may have the address of its other end, if that is not known.
    candidates: Vec<netenf_policy::Peer>,
}

impl Denial {
    /// Whether the connection was allowed `before`, or may have been and now certainly is not.
    pub fn is_new(&self, before: Option<&Self>) -> bool {
        before.is_none_or(|before| !before.is_certain && self.is_certain)
    }
}

impl Declared {
    /// Whether its denial is new, or a rule is gone that may have allowed it `before`.
    pub fn is_newly_denied(&self, before: &Self) -> bool {
        let is_kept = |old| self.candidates.iter().any(|new| unknown_address::covers(new, old));
        let has_lost_rule = !before.candidates.iter().all(is_kept);
        self.denial.as_ref().is_some_and(|own| own.is_new(before.denial.as_ref()) || has_lost_rule)
    }
}

/// The kind, the namespace and the name of an end; for an outside one its domain name.
type End<'a> = [Option<&'a str>; 3];

/// For each of `edges`, why `policies` do not allow it; `None` if they do.
pub fn denials(
    index: &Index,
    policies: &[Arc<Policy>],
    edges: &[ObservedEdge],
) -> Vec<Option<Denial>> {
    let monitor = Monitor::of_policies(policies.iter().cloned());
    monitor.verdicts(index, &edges.iter().collect::<Vec<_>>()).iter().map(denial).collect()
}

/// The declared connections, and the lookups that they need. Of one that was recorded, only the name
/// is judged. The numbers depend only on [`Input::declared`].
pub fn declared(input: &Input<'_>) -> BTreeMap<usize, Declared> {
    if input.declared.is_empty() {
        return BTreeMap::new();
    }
    let cluster = Cluster::new(input);
    let recorded: HashSet<_> = input.edges.iter().flat_map(keys).collect();
    let (seen, edges): (Vec<_>, Vec<_>) = declared_edges(&cluster)
        .partition(|(_, edge)| keys(edge).any(|key| recorded.contains(&key)));
    let borrowed: Vec<&ObservedEdge> = edges.iter().map(|(_, edge)| edge).collect();
    let verdicts = cluster.monitor.verdicts(cluster.index, &borrowed);
    let judged = edges.into_iter().zip(verdicts).map(|((position, edge), verdict)| {
        let denying = verdict.denials().find(|(_, side)| !side.is_staged);
        let candidates = denying.map(|side| unknown_address::candidates(&cluster, &edge, side));
        let candidates: Vec<_> = candidates.into_iter().flatten().cloned().collect();
        let denial = if candidates.is_empty() {
            denial(&verdict)
        } else {
            Some(Denial { is_certain: false, reason: unknown_address::DOUBT.to_owned() })
        };
        (position, edge, denial, candidates)
    });
    let seen = seen.into_iter().map(|(position, edge)| (position, edge, None, Vec::new()));
    let all = judged.chain(seen).map(|(position, edge, denial, candidates)| {
        let denial = denial.or_else(|| {
            let reason = format!(
                "no DNS rule of Cilium allows looking up {}",
                unlisted_name(&cluster, &edge)?
            );
            Some(Denial { is_certain: false, reason })
        });
        let place = input.declared[position].place.clone();
        (position, Declared { edge, place, denial, candidates })
    });
    all.chain(lookups(&cluster)).collect()
}

/// A lookup for each client of a declared connection, unless its lookups were recorded. They are
/// numbered after the declared connections.
fn lookups(cluster: &Cluster<'_>) -> Vec<(usize, Declared)> {
    let (input, dns) = (cluster.input, Dns::find(cluster));
    let recorded = input.edges.iter().filter(|edge| DNS_PORTS.contains(&edge.port));
    let mut done: HashSet<_> = recorded.filter_map(|edge| workload_of(&edge.source.peer)).collect();
    let server = Peer {
        kind: Some("Service".into()),
        namespace: dns.pods.only_namespace().map(Into::into),
        name: Some("dns".into()),
        ..Peer::default()
    };
    let server = Arc::new(ObservedEndpoint { peer: server, labels: None });
    let by_name = declared_edges(cluster).filter(|(_, edge)| {
        let server = &edge.destination.peer;
        server.namespace.is_some() || !server.names.is_empty()
    });
    let lookup = |(position, edge): (usize, ObservedEdge)| {
        let client = workload_of(&edge.source.peer).filter(|client| done.insert(client.clone()))?;
        let member = &cluster.members[cluster.position(&client)?];
        let pod = member.pods.first().filter(|_| !member.is_host_network)?;
        let at_client =
            dns.egress_denial(cluster, pod).map(|found| certain(Direction::Egress, &found));
        let denial = at_client
            .or_else(|| Some(certain(Direction::Ingress, &dns.ingress_denial(cluster, pod)?)));
        let edge = ObservedEdge {
            destination: Arc::clone(&server),
            protocol: Protocol::Udp,
            port: dns.port,
            ..edge
        };
        let place = input.declared[position].place.clone();
        Some((
            input.declared.len() + position,
            Declared { edge, place, denial, candidates: Vec::new() },
        ))
    };
    by_name.filter_map(lookup).collect()
}

/// What a declared connection has in common with a recorded one.
fn keys(edge: &ObservedEdge) -> impl Iterator<Item = (End<'_>, End<'_>, Protocol, u16)> {
    fn end(peer: &Peer) -> End<'_> {
        [&peer.kind, &peer.namespace, &peer.name].map(Option::as_deref)
    }
    let server = &edge.destination.peer;
    let names = server.names.iter().map(|name| [None, None, Some(&**name)]);
    let own = Some(end(server)).filter(|_| server.kind.as_deref() != Some("External"));
    names.chain(own).map(|server| (end(&edge.source.peer), server, edge.protocol, edge.port))
}

fn denial(verdict: &EdgeVerdict<'_>) -> Option<Denial> {
    if let Some(doubt) = &verdict.doubt {
        return Some(Denial { is_certain: false, reason: doubt.to_string() });
    }
    let (direction, side) = verdict.denials().find(|(_, side)| !side.is_staged)?;
    Some(certain(direction, &side.decision))
}

fn certain(direction: Direction, decision: &ExplainedDecision) -> Denial {
    let reason = match &decision.reason {
        DecisionReason::Rule(denying) => {
            format!("{} {} denies it", denying.policy, rule::path(denying, direction))
        }
        reason => format!("{}: {reason}", direction.name()),
    };
    Denial { is_certain: true, reason }
}
