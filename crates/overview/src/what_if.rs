//! What a change of policies would deny of the recorded and the declared connections.

use std::collections::BTreeMap;
use std::sync::Arc;

use foldhash::HashSet;
use netenf_analysis::monitor::{EdgeVerdict, Monitor};
use netenf_learn::proposal::{ObservedEdge, Peer};
use netenf_objects::Index;
use netenf_policy::{DecisionReason, Policy, Protocol};

use crate::cluster::Cluster;
use crate::input::Input;
use crate::rule;
use crate::traffic::{declared_edges, doubt_about_address};

/// Why the policies in force do not allow a connection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Denial {
    /// Whether that is certain. Otherwise it depends on something that is not known.
    pub is_certain: bool,
    /// The policy and the rule, in words.
    pub reason: String,
}

/// A connection that the objects declare, and that was not recorded.
#[derive(Debug, Clone)]
pub struct Declared {
    /// Its ends and its port. An address beside a domain name only stands in for the real one.
    pub edge: ObservedEdge,
    /// The object and the field that declare it.
    pub place: String,
    /// `None` if the policies allow it.
    pub denial: Option<Denial>,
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

/// The declared connections without a recorded one, by their position in [`Input::declared`].
pub fn declared(input: &Input<'_>) -> BTreeMap<usize, Declared> {
    if input.declared.is_empty() {
        return BTreeMap::new();
    }
    let cluster = Cluster::new(input);
    let recorded: HashSet<_> = input.edges.iter().flat_map(keys).collect();
    let edges: Vec<(usize, ObservedEdge)> = declared_edges(&cluster)
        .filter(|(_, edge)| !keys(edge).any(|key| recorded.contains(&key)))
        .collect();
    let borrowed: Vec<&ObservedEdge> = edges.iter().map(|(_, edge)| edge).collect();
    let verdicts = cluster.monitor.verdicts(cluster.index, &borrowed);
    let judged = edges.into_iter().zip(verdicts).map(|((position, edge), verdict)| {
        let denial = denial(&verdict).map(|denial| {
            doubt_about_address(&cluster, &edge, &verdict)
                .map_or(denial, |doubt| Denial { is_certain: false, reason: doubt.to_owned() })
        });
        (position, Declared { edge, place: input.declared[position].place.clone(), denial })
    });
    judged.collect()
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
    let reason = match &side.decision.reason {
        DecisionReason::Rule(denying) => {
            format!("{} {} denies it", denying.policy, rule::path(denying, direction))
        }
        reason => format!("{}: {reason}", direction.name()),
    };
    Some(Denial { is_certain: true, reason })
}
