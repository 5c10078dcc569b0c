//! Chooses a few connections between workloads that show whether a cluster enforces its policies.
//!
//! Of workloads that policies treat alike, one stands for all.

use std::collections::{BTreeMap, BTreeSet};

use netenf_learn::Workload;
use netenf_policy::{Protocol, TransportSet};

use crate::evaluator::reachability::{Group, GroupLink};

/// The port of a case for which no rule names one.
const DEFAULT_PORT: (Protocol, u16) = (Protocol::Tcp, 80);

/// A connection to try.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct TestCase<'a> {
    /// The server.
    pub destination: &'a Workload,
    /// The client.
    pub source: &'a Workload,
    /// The protocol and the port of the server.
    pub port: (Protocol, u16),
}

/// The workloads that one may connect to, and those that may connect to it.
#[derive(Default)]
struct Peers<'a> {
    servers: Vec<&'a [Workload]>,
    clients: Vec<&'a [Workload]>,
    /// The lowest port that a rule names for it as a server.
    port: Option<(Protocol, u16)>,
}

/// For each link, its allowed ports and a denied one. For each `wanted` workload, a denied client
/// and a denied server.
pub fn choose<'a>(
    links: &'a [GroupLink],
    workloads: &[&'a Workload],
    wanted: impl Fn(&Workload) -> bool,
) -> BTreeSet<TestCase<'a>> {
    let mut cases: BTreeSet<_> = links.iter().filter_map(link_cases).flatten().collect();
    let peers = find_peers(links, workloads);
    let case = |source, destination| TestCase {
        source,
        destination,
        port: peers[&destination].port.unwrap_or(DEFAULT_PORT),
    };
    for (&workload, Peers { clients, servers, .. }) in peers.iter().filter(|(it, _)| wanted(it)) {
        let outside = |groups: &[&[Workload]]| {
            let mut others = workloads.iter().copied().filter(|other| *other != workload);
            others.find(|other| groups.iter().all(|group| group.binary_search(other).is_err()))
        };
        cases.extend(outside(clients).map(|client| case(client, workload)));
        cases.extend(outside(servers).map(|server| case(workload, server)));
    }
    cases
}

fn link_cases(link: &GroupLink) -> Option<impl Iterator<Item = TestCase<'_>>> {
    let (sources, destinations) = groups(link)?;
    let mut pairs =
        sources.iter().flat_map(|source| destinations.iter().map(move |it| (source, it)));
    let (source, destination) = pairs.find(|(source, destination)| source != destination)?;
    let allowed = &link.allowed.any_pair;
    let mut ports: Vec<_> =
        if allowed.is_all() { vec![DEFAULT_PORT] } else { first_ports(allowed).collect() };
    let denied = TransportSet::all().difference(allowed);
    let next = first_ports(&denied).find(|port| Some(port) > ports.first());
    ports.extend(next.or_else(|| first_ports(&denied).next()));
    Some(ports.into_iter().map(move |port| TestCase { destination, source, port }))
}

fn find_peers<'a>(
    links: &'a [GroupLink],
    workloads: &[&'a Workload],
) -> BTreeMap<&'a Workload, Peers<'a>> {
    let mut peers: BTreeMap<_, _> = workloads.iter().map(|it| (*it, Peers::default())).collect();
    for link in links {
        let Some((sources, destinations)) = groups(link) else { continue };
        let allowed = &link.allowed.any_pair;
        let port = first_ports(allowed).next().filter(|_| !allowed.is_all());
        for source in sources {
            peers.entry(source).or_default().servers.push(destinations);
        }
        for destination in destinations {
            let known = peers.entry(destination).or_default();
            known.clients.push(sources);
            known.port = known.port.into_iter().chain(port).min();
        }
    }
    peers
}

fn groups(link: &GroupLink) -> Option<(&[Workload], &[Workload])> {
    match (&link.sources, &link.destinations) {
        (Group::Workloads(sources), Group::Workloads(destinations)) => {
            Some((sources, destinations))
        }
        (Group::Outside(_), _) | (_, Group::Outside(_)) => None,
    }
}

/// The first port of each range.
fn first_ports(transports: &TransportSet) -> impl Iterator<Item = (Protocol, u16)> {
    Protocol::ALL.into_iter().flat_map(|protocol| {
        transports
            .ports(protocol)
            .filter_map(move |range| Some((protocol, range.clone().find(|port| *port > 0)?)))
    })
}
