//! What a change of policies would deny of the recorded and the declared connections.

use std::collections::{BTreeMap, BTreeSet};

use foldhash::{HashMap, HashSet};
use netenf_analysis::connection::dns::DnsVerdict;
use netenf_analysis::monitor::EdgeVerdict;
use netenf_analysis::preflight::{DeclaredConnection, Host};
use netenf_learn::PeerType;
use netenf_learn::proposal::{ObservedEdge, Peer};
use netenf_policy::{
    Action, DecisionReason, Direction, ExplainedDecision, PolicyObject, Protocol, RequestFilters,
};

use crate::cluster::Cluster;
use crate::input::Input;
use crate::lookups::{Lookup, declared_lookups, find_dns, unlisted_names};
use crate::rule;
use crate::traffic::{
    DeclaredEdge, EdgeCall, Evaluated, edges_with_known_client, is_known, refused_lookup,
    unknown_address, verdicts,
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

/// What a declared connection has in common with a recorded one.
#[derive(PartialEq, Eq, Hash)]
struct Key<'a> {
    client: End<'a>,
    server: End<'a>,
    protocol: Protocol,
    port: u16,
}

/// An end of a connection. One outside the cluster has only its domain name.
#[derive(Default, PartialEq, Eq, Hash)]
struct End<'a> {
    kind: Option<&'a str>,
    namespace: Option<&'a str>,
    name: Option<&'a str>,
}

impl Declared {
    /// What it has in common with the same connection after the objects changed.
    pub(crate) fn key(&self) -> impl Ord + use<> {
        let ObservedEdge { source, destination, protocol, port, .. } = &self.edge;
        let ends = [&source.peer, &destination.peer].map(|peer| {
            // The address beside a name is a stand-in, which may differ after the change.
            let address = if peer.names.is_empty() { peer.address } else { None };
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
        let mut outcome = Self { denial: denial(verdict), ..self };
        for (direction, side) in verdict.denials().filter(|(_, side)| !side.is_staged) {
            outcome.denying.push(direction);
            if verdict.doubt.is_some() {
                let candidates =
                    unknown_address::candidates_for_pod(cluster, edge, direction, side);
                outcome.candidates.extend(candidates.into_iter().cloned());
            }
        }
        outcome
    }

    /// Why the connection is or may be worse off than `before`. The content of HTTP rules is not
    /// evaluated, so those of `changed` objects count as new.
    pub fn new_denial(&self, before: &Self, changed: &BTreeSet<PolicyObject>) -> Option<Denial> {
        // What is certainly denied already cannot break.
        if before.denial.as_ref().is_some_and(|old| old.is_certain) {
            return None;
        }
        if let Some(denial) = &self.denial
            && (denial.is_certain || before.denial.is_none() || self.is_less_likely_than(before))
        {
            return Some(denial.clone());
        }
        // The verdict is no worse than before, but a lookup or some requests may fail now.
        let reason =
            self.new_unlisted_name(before).or_else(|| self.new_request_filter(before, changed))?;
        Some(Denial { is_certain: false, reason })
    }

    /// Whether a connection that was in doubt has lost a way to be allowed. A rule that shrinks from
    /// 10.0.0.0/8 to 10.1.0.0/16 may lose the unknown address, and one that grows cannot.
    fn is_less_likely_than(&self, before: &Self) -> bool {
        let is_kept = |old| self.candidates.iter().any(|new| unknown_address::covers(new, old));
        self.denying.iter().any(|side| !before.denying.contains(side))
            || !before.candidates.iter().all(is_kept)
    }

    fn new_unlisted_name(&self, before: &Self) -> Option<String> {
        let name = self.unlisted.iter().find(|name| !before.unlisted.contains(name))?;
        Some(format!("no DNS rule of Cilium allows looking up {name}"))
    }

    fn new_request_filter(
        &self,
        before: &Self,
        changed: &BTreeSet<PolicyObject>,
    ) -> Option<String> {
        self.filters.iter().find_map(|(stage, rules)| {
            let Some(old_rules) = before.filters.get(stage) else {
                let policy = rules.first()?.policy.whole();
                return Some(format!("HTTP rules of {policy} let only some requests pass"));
            };
            // A request can only be lost by a change to a rule that allowed it, or to one that denies now.
            let allowed = old_rules.iter().filter(|rule| rule.action != Action::Deny);
            let denied = rules.iter().filter(|rule| rule.action == Action::Deny);
            let mut policies = allowed.chain(denied).map(|rule| rule.policy.whole());
            Some(format!(
                "the HTTP rules of {} may change",
                policies.find(|policy| changed.contains(policy))?
            ))
        })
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
    // A recording does not show by which name the client called a Service, and a manifest does.
    let mut hosts = HashMap::default();
    for DeclaredEdge { position, edge } in declared {
        hosts.extend(keys(edge).map(|key| (key, &input.declared[*position].host)));
    }
    let calls: Vec<_> = input.edges.iter().map(|edge| EdgeCall { edge, host: None }).collect();
    let evaluated = verdicts(cluster, &calls).into_iter().zip(request_filters(cluster, &calls));
    let mut outcomes = Vec::new();
    for (edge, (Evaluated { verdict, .. }, filters)) in input.edges.iter().zip(evaluated) {
        let host = keys(edge).find_map(|key| hosts.get(&key).copied()).unwrap_or(&Host::Unknown);
        let unlisted = unlisted_names(cluster, edge, host);
        let outcome = Outcome { unlisted, filters, ..Outcome::default() };
        outcomes.push(outcome.with_verdict(cluster, edge, &verdict));
    }
    outcomes
}

fn declared(cluster: &Cluster<'_>, declared: &[DeclaredEdge]) -> BTreeMap<usize, Declared> {
    let mut found = BTreeMap::new();
    if declared.is_empty() {
        return found;
    }
    let input = cluster.input;
    let recorded: HashSet<_> = input.edges.iter().flat_map(keys).collect();
    let is_recorded = |edge| keys(edge).any(|key| recorded.contains(&key));
    let (to_known, to_unknown_pods): (Vec<_>, Vec<_>) =
        declared.iter().partition(|declared| is_known(cluster, &declared.edge.destination.peer));
    let calls: Vec<_> = to_known
        .iter()
        .map(|declared| EdgeCall {
            edge: &declared.edge,
            host: Some(&input.declared[declared.position].host),
        })
        .collect();
    let evaluated = verdicts(cluster, &calls).into_iter().zip(request_filters(cluster, &calls));
    for (DeclaredEdge { position, edge }, (evaluated, filters)) in
        to_known.into_iter().zip(evaluated)
    {
        // The recorded connection stands for the declared one, unless that has hops which the
        // recording does not show, such as the tunnel of a mesh.
        let has_detour = evaluated.way.as_ref().is_some_and(|way| way.has_detour);
        if is_recorded(edge) && !has_detour {
            continue;
        }
        let DeclaredConnection { host, place, .. } = &input.declared[*position];
        let outcome = declared_outcome(cluster, edge, host, &evaluated, filters);
        found.insert(*position, Declared { edge: edge.clone(), place: place.clone(), outcome });
    }
    // Without the pods of the server, only the lookup of its name can be judged.
    for DeclaredEdge { position, edge } in to_unknown_pods {
        if is_recorded(edge) {
            continue;
        }
        let DeclaredConnection { host, place, .. } = &input.declared[*position];
        let outcome =
            Outcome { unlisted: unlisted_names(cluster, edge, host), ..Outcome::default() };
        found.insert(*position, Declared { edge: edge.clone(), place: place.clone(), outcome });
    }
    for lookup in declared_lookups(cluster, &find_dns(cluster), declared) {
        // Lookups are numbered after the declared connections.
        found.insert(input.declared.len() + lookup.declared, to_declared(input, lookup));
    }
    found
}

fn declared_outcome(
    cluster: &Cluster<'_>,
    edge: &ObservedEdge,
    host: &Host,
    Evaluated { verdict, way }: &Evaluated<'_>,
    filters: RequestFilters,
) -> Outcome {
    let unlisted = unlisted_names(cluster, edge, host);
    let mut outcome =
        Outcome { unlisted, filters, ..Outcome::default() }.with_verdict(cluster, edge, verdict);
    if let Some(denial) = &mut outcome.denial
        && let Some(way) = way
        && let Some(detour) = &way.ports.detour
    {
        denial.reason += &format!("; {detour}");
    }
    // A manifest has api.example.com, and a rule has 203.0.113.0/24. The name may point there, so
    // the denial is not certain.
    let candidates = match (verdict.denials().find(|(_, side)| !side.is_staged), &verdict.egress) {
        (Some((direction, side)), _) => unknown_address::candidates(cluster, edge, direction, side),
        (None, Some(egress)) if verdict.doubt.is_some() => {
            unknown_address::candidates(cluster, edge, Direction::Egress, egress)
        }
        (None, _) => Vec::new(),
    };
    if !candidates.is_empty() {
        outcome.candidates.extend(candidates.into_iter().cloned());
        let reason = unknown_address::DOUBT.to_owned();
        outcome.denial = Some(Denial { is_certain: false, reason });
    }
    // A client that cannot resolve the name never connects, whatever its address is.
    if !verdict.is_denied()
        && let Some(reason) = refused_lookup(cluster, edge, host)
    {
        outcome.denial = Some(Denial { is_certain: true, reason });
    }
    outcome
}

fn request_filters(cluster: &Cluster<'_>, calls: &[EdgeCall<'_>]) -> Vec<RequestFilters> {
    let edges: Vec<&ObservedEdge> = calls.iter().map(|call| call.edge).collect();
    cluster.monitor.request_filters(cluster.index, &edges)
}

fn to_declared(input: &Input<'_>, lookup: Lookup) -> Declared {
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
    Declared { edge: lookup.edge, place, outcome }
}

/// One key for each name of the server.
fn keys(edge: &ObservedEdge) -> impl Iterator<Item = Key<'_>> {
    fn end(peer: &Peer) -> End<'_> {
        End {
            kind: peer.kind.as_deref(),
            namespace: peer.namespace.as_deref(),
            name: peer.name.as_deref(),
        }
    }
    let server = &edge.destination.peer;
    let names = server.names.iter().map(|name| End { name: Some(&**name), ..End::default() });
    // By their kind alone, all servers outside the cluster would be the same one.
    let own =
        if PeerType::from(&server.kind) == PeerType::External { None } else { Some(end(server)) };
    names.chain(own).map(|server| Key {
        client: end(&edge.source.peer),
        server,
        protocol: edge.protocol,
        port: edge.port,
    })
}

fn denial(verdict: &EdgeVerdict<'_>) -> Option<Denial> {
    if let Some(doubt) = &verdict.doubt {
        return Some(Denial { is_certain: false, reason: doubt.to_string() });
    }
    // A staged policy only monitors.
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
