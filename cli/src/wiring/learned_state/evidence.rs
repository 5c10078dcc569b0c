//! The connections of a cluster, rebuilt from the status of its proposals and policies.
//!
//! The agent stores no list of connections. Each one that it saw is the evidence of a rule, an
//! uncovered item or a violation, in the objects of one or both of its workloads.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use ipnet::IpNet;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, Time};
use netenf_analysis::preflight::RecordedTime;
use netenf_api::{Direction, PeerRef, Protocol, UncoveredReason, Violation};
use netenf_learn::Workload;
use netenf_objects::Index;
use netenf_policy::PodEndpoint;
use netenf_proposals::gap::outage;
use netenf_proposals::lifecycle::peer::violation_peer;
use netenf_store::{Listing, Resource};

use super::edge::{Edge, Endpoint};

type Labels = BTreeMap<String, String>;

/// Connections between the workload of an object and one peer.
struct Entry<'a> {
    peer: &'a PeerRef,
    selector: Option<&'a LabelSelector>,
    protocol: Protocol,
    port: Option<u16>,
    count: i64,
    seen: (Option<&'a Time>, Option<&'a Time>),
    violation: Option<&'a Violation>,
}

/// Finds the labels and the port names of workloads.
struct Workloads<'a> {
    index: &'a Index,
    pods: HashMap<Workload, Vec<PodEndpoint>>,
    /// For workloads that were deleted, or that the user may not read.
    selectors: HashMap<Workload, &'a LabelSelector>,
}

/// The connections that the objects list, each once.
pub(super) fn edges(listing: &Listing, index: &Index) -> Vec<Edge> {
    let objects = || listing.objects.iter().map(|stored| &stored.object);
    let selectors = objects().flat_map(selectors).collect();
    let mut workloads = Workloads { index, pods: HashMap::new(), selectors };
    let mut all: Vec<(bool, Edge)> = Vec::new();
    for object in objects() {
        let entries = entries(object).filter(|entry| entry.count > 0);
        all.extend(
            entries.filter_map(|it| Some((it.violation.is_none(), workloads.edge(object, &it)?))),
        );
    }
    // Of several records, that of a violation is kept: its ID depends on how it names the peers.
    all.sort_by_key(|(is_other, _)| *is_other);
    let mut edges = BTreeMap::new();
    for (_, edge) in all {
        let key = (identity(&edge.source), identity(&edge.destination), edge.protocol, edge.port);
        let count = edge.count;
        let known = edges.entry(key).or_insert(edge);
        known.count = known.count.max(count);
    }
    edges.into_values().collect()
}

/// The time from the first connection of the object until `end`, without outages of the source.
pub(super) fn recorded(object: &Resource, end: i64) -> RecordedTime {
    let mut recorded = RecordedTime::default();
    let Some(mut start) = object.learned_period().0.map(|since| since.0.as_second()) else {
        return recorded;
    };
    // The agent may have run long before the workload existed.
    let first = entries(object).filter_map(|entry| entry.seen.0).min();
    start = first.map_or(start, |first| start.max(first.0.as_second()));
    let mut gaps: Vec<_> = object.gaps().iter().filter_map(outage).collect();
    gaps.sort_unstable();
    for (since, until) in gaps {
        recorded.add_period((start, since.min(end)));
        start = start.max(until);
    }
    recorded.add_period((start, end));
    recorded
}

// === impl Workloads ===

impl Workloads<'_> {
    fn edge(&mut self, object: &Resource, entry: &Entry<'_>) -> Option<Edge> {
        let port = entry.port?;
        let (direction, subject) = match entry.violation {
            Some(it) if it.direction == Direction::Egress => (it.direction, it.source.clone()),
            Some(it) => (it.direction, it.dest.clone()),
            None => (object.direction()?, subject(object)),
        };
        let subject = self.endpoint(subject, object.selector());
        let peer = self.endpoint(entry.peer.clone(), entry.selector);
        let (source, destination) = match direction {
            Direction::Egress => (subject, peer),
            Direction::Ingress => (peer, subject),
        };
        let ports = self.pods(&destination.peer).iter().take(1).flat_map(|pod| &pod.ports);
        let names = ports.filter(|named| named.number == port).map(|named| named.name.to_string());
        Some(Edge {
            port_names: names.collect(),
            source,
            destination,
            protocol: entry.protocol,
            port,
            count: entry.count.unsigned_abs(),
            observations: entry.count.unsigned_abs(),
            first: entry.seen.0.cloned(),
            last: entry.seen.1.cloned(),
        })
    }

    fn endpoint(&mut self, mut peer: PeerRef, selector: Option<&LabelSelector>) -> Arc<Endpoint> {
        let pods = self.pods(&peer).iter().map(|pod| pod.labels.clone());
        let common = pods.reduce(|one, other| one.intersection(&other));
        let labels =
            common.map(|all| all.iter().map(|(key, value)| (key.into(), value.into())).collect());
        let selector = selector.or_else(|| self.selectors.get(&workload(&peer)?).copied());
        // The rule for a CIDR no longer lists its addresses, so the first one stands for them.
        if let Some(Ok(network)) = peer.address.as_deref().map(str::parse::<IpNet>) {
            peer.address = Some(network.network().to_string());
        }
        Arc::new(Endpoint { peer, labels: labels.or_else(|| selector.map(matching_labels)) })
    }

    fn pods(&mut self, peer: &PeerRef) -> &[PodEndpoint] {
        let Some(workload) = workload(peer) else { return &[] };
        self.pods.entry(workload).or_insert_with_key(|workload| {
            let endpoints = self.index.endpoints_of(workload).into_iter().flatten();
            let pod =
                |it| if let netenf_policy::Endpoint::Pod(pod) = it { Some(pod) } else { None };
            endpoints.filter_map(pod).collect()
        })
    }
}

fn entries(object: &Resource) -> impl Iterator<Item = Entry<'_>> {
    let rules = object.evidence().iter().map(|rule| Entry {
        peer: &rule.peer,
        selector: rule.selector.as_ref(),
        protocol: rule.protocol,
        port: rule.port,
        count: rule.count,
        seen: (rule.first_seen.as_ref(), rule.last_seen.as_ref()),
        violation: None,
    });
    // An attempt without an answer is no connection. The preflight checks it as an uncovered item.
    let uncovered = object.uncovered().iter().filter(|it| it.reason != UncoveredReason::Unanswered);
    let uncovered = uncovered.map(|item| Entry {
        peer: &item.peer,
        selector: item.selector.as_ref(),
        protocol: item.protocol,
        port: item.port,
        count: item.count,
        seen: (item.first_seen.as_ref(), item.last_seen.as_ref()),
        violation: None,
    });
    let acknowledged = object.acknowledged().iter().map(|entry| &entry.violation);
    let violations = object.violations().iter().chain(acknowledged).map(|violation| Entry {
        peer: violation_peer(violation),
        selector: None,
        protocol: violation.protocol,
        port: violation.dst_port,
        count: violation.count,
        seen: (Some(&violation.first_seen), Some(&violation.last_seen)),
        violation: Some(violation),
    });
    rules.chain(uncovered).chain(violations)
}

/// The selectors that an object has for its peers and for its own workload.
fn selectors(object: &Resource) -> impl Iterator<Item = (Workload, &LabelSelector)> {
    let peers = entries(object).filter_map(|entry| workload(entry.peer).zip(entry.selector));
    peers.chain(workload(&subject(object)).zip(object.selector()))
}

fn subject(object: &Resource) -> PeerRef {
    let target = object.target_ref();
    PeerRef {
        kind: target.map(|target| target.kind.to_string()),
        namespace: Some(object.key().namespace),
        name: target.map(|target| target.name.clone()),
        ..PeerRef::default()
    }
}

fn workload(peer: &PeerRef) -> Option<Workload> {
    Some(Workload::new(peer.namespace.as_deref()?, peer.kind.as_deref()?, peer.name.as_deref()?))
}

/// An endpoint without what only one side knows about it.
fn identity(endpoint: &Endpoint) -> Endpoint {
    Endpoint {
        peer: PeerRef { service: None, ..endpoint.peer.clone() },
        labels: endpoint.labels.clone(),
    }
}

/// The fewest labels that a selector matches.
fn matching_labels(selector: &LabelSelector) -> Labels {
    let expressions = selector.match_expressions.iter().flatten();
    let required = expressions
        .filter(|it| ["In", "Exists"].contains(&&*it.operator))
        .map(|it| (it.key.clone(), it.values.iter().flatten().next().cloned().unwrap_or_default()));
    required.chain(selector.match_labels.clone().unwrap_or_default()).collect()
}

#[cfg(test)]
mod tests;
