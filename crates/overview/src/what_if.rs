//! What a change of policies would deny of the recorded and the declared connections.

use std::collections::{BTreeMap, BTreeSet};

use foldhash::{HashMap, HashSet};
use netenf_analysis::connection::dns::DnsVerdict;
use netenf_analysis::monitor::EdgeVerdict;
use netenf_analysis::preflight::Host;
use netenf_learn::PeerType;
use netenf_learn::proposal::{ObservedEdge, Peer};
use netenf_policy::{
    Action, DecisionReason, Direction, ExplainedDecision, PolicyObject, Protocol, RequestFilters,
    RuleId,
};

use crate::cluster::Cluster;
use crate::input::Input;
use crate::lookups::{Lookup, declared_lookups, find_dns, unlisted_names};
use crate::rule;
use crate::traffic::{
    DeclaredEdge, edges_with_known_client, is_known, refused_lookup, unknown_address, verdicts,
};

/// Why the policies in force do not allow a connection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Denial {
    /// Whether that is certain. Otherwise it depends on something that is not known.
    pub is_certain: bool,
    /// The policy and the rule, in words.
    pub reason: String,
}

/// What the policies in force do with a connection.
#[derive(Debug, Clone, Default)]
pub struct Outcome {
    /// `None` if they allow it.
    denial: Option<Denial>,
    /// The peers of rules that may have the address of its other end, if that is not known.
    candidates: Vec<netenf_policy::Peer>,
    /// The directions in which they deny it, or may.
    denying: Vec<Direction>,
    /// The names of its server that the client may not look up.
    unlisted: Vec<String>,
    /// The rules by which only some of its HTTP requests pass.
    filters: RequestFilters,
}

/// A connection that the objects declare.
#[derive(Debug, Clone)]
pub struct Declared {
    /// Its ends and its port. An address beside a domain name only stands in for the real one.
    pub edge: ObservedEdge,
    /// The object and the field that declare it.
    pub place: String,
    /// What the policies do with it.
    pub outcome: Outcome,
}

/// What the policies in force do with all connections.
#[derive(Debug)]
pub struct Outcomes {
    /// The outcome of each of [`Input::edges`].
    pub recorded: Vec<Outcome>,
    /// The declared connections that were not recorded, and the lookups that they need, in the
    /// order of [`Input::declared`].
    pub declared: BTreeMap<usize, Declared>,
}

/// The kind, the namespace and the name of an end; for an outside one its domain name.
type End<'a> = [Option<&'a str>; 3];

impl Declared {
    /// What it has in common with the same connection after the objects changed.
    pub(crate) fn key(&self) -> impl Ord + use<> {
        let ObservedEdge { source, destination, protocol, port, .. } = &self.edge;
        let ends = [&source.peer, &destination.peer].map(|peer| {
            let address = peer.address.filter(|_| peer.names.is_empty());
            (
                [&peer.kind, &peer.namespace, &peer.name].map(Option::clone),
                peer.names.clone(),
                address,
            )
        });
        (ends, *protocol, *port)
    }
}

impl Outcome {
    fn with_verdict(
        self,
        cluster: &Cluster<'_>,
        edge: &ObservedEdge,
        verdict: &EdgeVerdict<'_>,
    ) -> Self {
        let denials = || verdict.denials().filter(|(_, side)| !side.is_staged);
        let doubtful = denials().filter(|_| verdict.doubt.is_some());
        Self {
            denial: denial(verdict),
            denying: denials().map(|(direction, _)| direction).collect(),
            candidates: doubtful
                .flat_map(|side| unknown_address::candidates_for_pod(cluster, edge, side))
                .cloned()
                .collect(),
            ..self
        }
    }

    /// Why the connection is or may be worse off than `before`. The content of HTTP rules is not
    /// evaluated, so those of `changed` objects count as new.
    pub fn new_denial(&self, before: &Self, changed: &BTreeSet<PolicyObject>) -> Option<Denial> {
        if before.denial.as_ref().is_some_and(|old| old.is_certain) {
            return None;
        }
        let is_kept = |old| self.candidates.iter().any(|new| unknown_address::covers(new, old));
        let is_new = |own: &&Denial| {
            own.is_certain
                || before.denial.is_none()
                || self.denying.iter().any(|side| !before.denying.contains(side))
                || !before.candidates.iter().all(is_kept)
        };
        let of_name = || {
            let name = self.unlisted.iter().find(|name| !before.unlisted.contains(name))?;
            Some(format!("no DNS rule of Cilium allows looking up {name}"))
        };
        let of_filter = |(stage, rules): (_, &Vec<RuleId>)| {
            let Some(old_rules) = before.filters.get(stage) else {
                let policy = rules.first()?.policy.whole();
                return Some(format!("HTTP rules of {policy} let only some requests pass"));
            };
            let allowed = old_rules.iter().filter(|rule| rule.action != Action::Deny);
            let denied = rules.iter().filter(|rule| rule.action == Action::Deny);
            let mut policies = allowed.chain(denied).map(|rule| rule.policy.whole());
            Some(format!(
                "the HTTP rules of {} may change",
                policies.find(|policy| changed.contains(policy))?
            ))
        };
        let of_requests = || self.filters.iter().find_map(of_filter);
        let doubt = || Some(Denial { is_certain: false, reason: of_name().or_else(of_requests)? });
        self.denial.as_ref().filter(is_new).cloned().or_else(doubt)
    }
}

/// Evaluates the recorded and the declared connections.
pub fn evaluate(input: &Input<'_>) -> Outcomes {
    let cluster = Cluster::new(input);
    let edges: Vec<_> = edges_with_known_client(&cluster).collect();
    Outcomes { recorded: recorded(&cluster, &edges), declared: declared(&cluster, &edges) }
}

fn recorded(cluster: &Cluster<'_>, declared: &[DeclaredEdge]) -> Vec<Outcome> {
    let input = cluster.input;
    let hosts = declared
        .iter()
        .flat_map(|(position, edge)| keys(edge).map(|key| (key, &input.declared[*position].host)));
    let hosts: HashMap<_, _> = hosts.collect();
    let host = |edge| keys(edge).find_map(|key| hosts.get(&key).copied()).unwrap_or(&Host::Unknown);
    let edges: Vec<_> = input.edges.iter().map(|edge| (edge, host(edge))).collect();
    let verdicts =
        verdicts(cluster, &input.edges.iter().map(|edge| (edge, None)).collect::<Vec<_>>());
    let judged = outcomes(cluster, &edges).zip(verdicts);
    judged
        .zip(input.edges)
        .map(|((outcome, (verdict, _)), edge)| outcome.with_verdict(cluster, edge, &verdict))
        .collect()
}

fn declared(cluster: &Cluster<'_>, declared: &[DeclaredEdge]) -> BTreeMap<usize, Declared> {
    if declared.is_empty() {
        return BTreeMap::new();
    }
    let input = cluster.input;
    let recorded: HashSet<_> = input.edges.iter().flat_map(keys).collect();
    let is_recorded = |edge| keys(edge).any(|key| recorded.contains(&key));
    let (edges, mut to_unknown_pods): (Vec<_>, Vec<_>) =
        declared.iter().partition(|(_, edge)| is_known(cluster, &edge.destination.peer));
    to_unknown_pods.retain(|(_, edge)| !is_recorded(edge));
    let with_hosts: Vec<_> =
        edges.iter().map(|(position, edge)| (edge, &input.declared[*position].host)).collect();
    let calls: Vec<_> = with_hosts.iter().map(|&(edge, host)| (edge, Some(host))).collect();
    let judged = edges.iter().zip(verdicts(cluster, &calls)).zip(outcomes(cluster, &with_hosts));
    let unrecorded = judged.filter(|(((_, edge), (_, way)), _)| {
        !is_recorded(edge) || way.as_ref().is_some_and(|way| way.has_detour)
    });
    let all = unrecorded.map(|(((position, edge), (verdict, way)), outcome)| {
        let mut outcome = outcome.with_verdict(cluster, edge, &verdict);
        if let Some(denial) = &mut outcome.denial
            && let Some(detour) = way.and_then(|way| way.ports.detour)
        {
            denial.reason += &format!("; {detour}");
        }
        let denying = verdict.denials().find(|(_, side)| !side.is_staged);
        let doubtful = verdict.egress.as_ref().filter(|_| verdict.doubt.is_some());
        let denying = denying.or(doubtful.map(|side| (Direction::Egress, side)));
        let candidates = denying.map(|side| unknown_address::candidates(cluster, edge, side));
        if let Some(candidates) = candidates.filter(|candidates| !candidates.is_empty()) {
            outcome.candidates.extend(candidates.into_iter().cloned());
            let reason = unknown_address::DOUBT.to_owned();
            outcome.denial = Some(Denial { is_certain: false, reason });
        }
        if !verdict.is_denied()
            && let Some(reason) = refused_lookup(cluster, edge, &input.declared[*position].host)
        {
            outcome.denial = Some(Denial { is_certain: true, reason });
        }
        let place = input.declared[*position].place.clone();
        (*position, Declared { edge: edge.clone(), place, outcome })
    });
    let all = all.chain(to_unknown_pods.into_iter().map(|(position, edge)| {
        let connection = &input.declared[*position];
        let unlisted = unlisted_names(cluster, edge, &connection.host);
        let outcome = Outcome { unlisted, ..Outcome::default() };
        (*position, Declared { edge: edge.clone(), place: connection.place.clone(), outcome })
    }));
    let lookups = declared_lookups(cluster, &find_dns(cluster), declared);
    all.chain(lookups.into_iter().map(|lookup| to_declared(input, lookup))).collect()
}

/// The outcome of each edge, without its denial.
fn outcomes(
    cluster: &Cluster<'_>,
    edges: &[(&ObservedEdge, &Host)],
) -> impl Iterator<Item = Outcome> {
    let borrowed: Vec<&ObservedEdge> = edges.iter().map(|(edge, _)| *edge).collect();
    let filters = cluster.monitor.request_filters(cluster.index, &borrowed);
    edges.iter().zip(filters).map(move |((edge, host), filters)| Outcome {
        unlisted: unlisted_names(cluster, edge, host),
        filters,
        ..Outcome::default()
    })
}

/// Lookups are numbered after the declared connections.
fn to_declared(input: &Input<'_>, lookup: Lookup) -> (usize, Declared) {
    let (denial, candidates) = match lookup.verdict {
        DnsVerdict::Allowed => (None, Vec::new()),
        DnsVerdict::Denied(direction, decision) => {
            (Some(certain(direction, &decision)), Vec::new())
        }
        DnsVerdict::Unknown(servers) => {
            let reason = "egress: no rule is known to allow the cluster's DNS".to_owned();
            (Some(Denial { is_certain: false, reason }), servers)
        }
    };
    let place = input.declared[lookup.declared].place.clone();
    let outcome = Outcome { denial, candidates, ..Outcome::default() };
    (input.declared.len() + lookup.declared, Declared { edge: lookup.edge, place, outcome })
}

/// What a declared connection has in common with a recorded one.
fn keys(edge: &ObservedEdge) -> impl Iterator<Item = (End<'_>, End<'_>, Protocol, u16)> {
    fn end(peer: &Peer) -> End<'_> {
        [&peer.kind, &peer.namespace, &peer.name].map(Option::as_deref)
    }
    let server = &edge.destination.peer;
    let names = server.names.iter().map(|name| [None, None, Some(&**name)]);
    let own = Some(end(server)).filter(|_| PeerType::from(&server.kind) != PeerType::External);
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
