//! Lines such as `default/web[Deployment] => 0.0.0.0-255.255.255.255[External] : TCP 80,UDP 53`.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use netenf_analysis::reachability::{Link, LinkEndpoint};
use netenf_learn::Workload;
use netenf_policy::address_range::{self, AddressRange};
use netenf_policy::{Protocol, TransportSet};

use super::INGRESS_CONTROLLER;

const EXTERNAL: &str = "[External]";

/// In the order of np-guard.
const PROTOCOLS: [(&str, Protocol); 3] =
    [("SCTP", Protocol::Sctp), ("TCP", Protocol::Tcp), ("UDP", Protocol::Udp)];

/// What passes between workloads, and between them and ranges of addresses.
#[derive(Debug, Default)]
pub(super) struct Lines {
    between: BTreeSet<String>,
    /// Ranges by what stands before and after them in a line.
    outside: BTreeMap<(String, String), BTreeSet<AddressRange>>,
}

// === impl Lines ===

impl Lines {
    pub(super) fn theirs(text: &str) -> Self {
        let mut lines = Self::default();
        for line in text.lines().filter(|line| !line.starts_with(INGRESS_CONTROLLER)) {
            let Some((endpoints, what)) = line.split_once(" : ") else { continue };
            let (source, destination) = endpoints.split_once(" => ").unwrap();
            lines.add(source, destination, what);
        }
        lines
    }

    pub(super) fn ours(links: &[Link]) -> Self {
        let mut lines = Self::default();
        for link in links {
            let what = transports(&link.allowed.any_pair);
            for source in endpoints(&link.source) {
                for destination in endpoints(&link.destination) {
                    lines.add(&source, &destination, &what);
                }
            }
        }
        lines
    }

    fn add(&mut self, source: &str, destination: &str, what: &str) {
        let (around, range) = match (range(source), range(destination)) {
            (Some(range), _) => ((String::new(), format!(" => {destination} : {what}")), range),
            (None, Some(range)) => ((format!("{source} => "), format!(" : {what}")), range),
            (None, None) => {
                self.between.insert(format!("{source} => {destination} : {what}"));
                return;
            }
        };
        self.outside.entry(around).or_default().insert(range);
    }

    /// All of them: np-guard divides ranges by policies that are about other workloads too, so that those which
    /// touch are joined.
    pub(super) fn whole(mut self) -> BTreeSet<String> {
        for ((before, after), ranges) in self.outside {
            let ranges = address_range::join(ranges).into_iter().map(external);
            self.between.extend(ranges.map(|range| format!("{before}{range}{after}")));
        }
        self.between
    }
}

pub(super) fn name(workload: &Workload) -> String {
    let kind = if *workload.kind == *Workload::CHILD_PODS { "Pod" } else { &workload.kind };
    format!("{}/{}[{kind}]", workload.namespace, workload.name)
}

/// The range of addresses that an end is.
pub(super) fn range(endpoint: &str) -> Option<AddressRange> {
    let (first, last) = endpoint.strip_suffix(EXTERNAL)?.split_once('-')?;
    Some(AddressRange::new(first.parse::<IpAddr>().unwrap(), last.parse().unwrap()))
}

fn external(range: AddressRange) -> String {
    format!("{}-{}{EXTERNAL}", range.first, range.last)
}

fn endpoints(place: &LinkEndpoint) -> Vec<String> {
    match place {
        LinkEndpoint::Workload(workload) => vec![name(workload)],
        LinkEndpoint::ExternalAddresses(ranges) => {
            let known = ranges.iter().filter(|range| range.first.is_ipv4());
            known.map(|range| external(*range)).collect()
        }
        // np-guard supports neither nodes nor domain names.
        LinkEndpoint::Nodes(_) | LinkEndpoint::DomainNames(_) => Vec::new(),
    }
}

pub(super) fn transports(transports: &TransportSet) -> String {
    if PROTOCOLS.iter().all(|(_, protocol)| transports.has_all_ports(*protocol)) {
        return "All Connections".to_owned();
    }
    let ports = |protocol| {
        let ranges = transports.ports(protocol).map(|range| match (range.start(), range.end()) {
            (first, last) if first == last => first.to_string(),
            (first, last) => format!("{first}-{last}"),
        });
        ranges.collect::<Vec<_>>().join(",")
    };
    let some = PROTOCOLS.map(|(name, protocol)| (name, ports(protocol)));
    let some = some.iter().filter(|(_, ports)| !ports.is_empty());
    some.map(|(name, ports)| format!("{name} {ports}")).collect::<Vec<_>>().join(",")
}

/// Compares the sets, and prints only the lines that differ.
pub(super) fn assert_same(folder: &str, ours: &BTreeSet<String>, theirs: &BTreeSet<String>) {
    let only = |one: &BTreeSet<String>, other| one.difference(other).cloned().collect::<Vec<_>>();
    let (more, less) = (only(ours, theirs), only(theirs, ours));
    assert!(ours == theirs, "{folder}: ours only {more:#?}, theirs only {less:#?}");
}
