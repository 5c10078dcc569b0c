//! Connections to and from domain names whose addresses are not known. They are evaluated for every
//! address outside the cluster, as if the name had this address.

use std::net::IpAddr;
use std::time::Duration;

use ipnet::IpNet;
use netenf_objects::Index;
use netenf_policy::address_range::{self, AddressRange};
use netenf_policy::dns::{
    Answer as DnsAnswer, CacheSettings, DnsClient, DomainName, Record, RecordData,
};
use netenf_policy::{Direction, DomainCache, Endpoint};

use super::doubt_about;
use crate::hop::Ports;
use crate::reachability::{Answer, Reachability};

/// Addresses that are not on the Internet.
const PRIVATE: [&str; 8] = [
    "10.0.0.0/8",
    "172.16.0.0/12",
    "192.168.0.0/16",
    "100.64.0.0/10",
    "169.254.0.0/16",
    "127.0.0.0/8",
    "fc00::/7",
    "fe80::/10",
];

/// Addresses that only a node and its cloud serve.
const LINK_LOCAL: [&str; 3] = ["169.254.0.0/16", "fe80::/10", "fd00:ec2::/32"];

/// The most address ranges that are listed; the others are counted.
const SHOWN: usize = 4;

/// The end of a hop that is a domain name.
#[derive(Debug)]
pub(super) struct Name<'a> {
    index: &'a Index,
    domain: DomainName,
    /// The direction of the hop at its other end.
    direction: Direction,
}

impl<'a> Name<'a> {
    pub(super) fn among(index: &'a Index, ends: [&[Endpoint]; 2]) -> Option<Self> {
        let (domain, direction) = match ends {
            [_, [Endpoint::DomainName(name)]] => (name.clone(), Direction::Egress),
            [[Endpoint::DomainName(name)], _] => (name.clone(), Direction::Ingress),
            _ => return None,
        };
        Some(Self { index, domain, direction })
    }

    /// Evaluates the hop for one address of each range that policies treat alike. `None` if none is
    /// of the family of the other end.
    pub(super) fn evaluate(
        &self,
        reach: &Reachability,
        [clients, servers]: [&[Endpoint]; 2],
        ports: &Ports,
    ) -> Option<Answer> {
        let (name, (subjects, _)) =
            (self.domain.as_str(), self.direction.subject_and_peer(clients, servers));
        let reach = reach.selecting(subjects);
        let ranges = reach.external_ranges(self.index);
        let reach = reach.with_domains(cache(name, ranges.iter().map(|range| range.first)));
        let (mut allowed, mut denied) = (Vec::new(), Vec::new());
        let answers = ranges.into_iter().filter_map(|range| {
            let address = [Endpoint::Address(range.first)];
            let (clients, servers) = self.direction.subject_and_peer(subjects, &address[..]);
            let answer = reach.check(clients, servers, ports.clone())?;
            if answer.denied == 0 { &mut allowed } else { &mut denied }.push(range);
            Some(answer)
        });
        let answers: Vec<Answer> = answers.collect();
        // A guardrail for the metadata service says nothing about other names.
        if !allowed.is_empty()
            && !name.starts_with("metadata.")
            && denied.iter().all(|range| is_within(range, &LINK_LOCAL))
        {
            return answers
                .into_iter()
                .filter(|answer| answer.denied == 0)
                .reduce(Answer::stricter);
        }
        let mut answer = answers.into_iter().reduce(Answer::stricter)?;
        if !allowed.is_empty() && !denied.is_empty() {
            let condition = condition(&address_range::join(allowed), &address_range::join(denied));
            let (side, _) = self
                .direction
                .subject_and_peer(&answer.explanation.egress, &answer.explanation.ingress);
            answer.doubt =
                doubt_about(side, &format!("the address of {name} is unknown: {condition}"));
            answer.depends_on_address = true;
        }
        Some(answer)
    }
}

/// Describes the shorter list of the allowed and the denied addresses.
fn condition(allowed: &[AddressRange], denied: &[AddressRange]) -> String {
    let (allowed, denied_text) = (list(allowed), list(denied));
    if denied.iter().all(|range| is_within(range, &PRIVATE)) {
        format!("allowed unless it is a private address ({denied_text})")
    } else if denied_text.len() <= allowed.len() {
        format!("allowed unless it is in {denied_text}")
    } else {
        format!("allowed only if it is in {allowed}")
    }
}

fn is_within(range: &AddressRange, networks: &[&str]) -> bool {
    let networks: Vec<IpNet> = networks.iter().filter_map(|text| text.parse().ok()).collect();
    range.blocks().iter().all(|block| networks.iter().any(|network| network.contains(block)))
}

fn list(ranges: &[AddressRange]) -> String {
    let ranges = address_range::render(ranges);
    let shown = ranges.iter().take(SHOWN).map(|range| match range.as_str() {
        "0.0.0.0/0" => "0.0.0.0/0 (IPv4)",
        "::/0" => "::/0 (IPv6)",
        other => other,
    });
    let shown = shown.collect::<Vec<_>>().join(", ");
    match ranges.len().saturating_sub(SHOWN) {
        0 => shown,
        more => format!("{shown} and {more} more"),
    }
}

/// A cache in which `name` has all these addresses.
fn cache(name: &str, addresses: impl Iterator<Item = IpAddr>) -> DomainCache {
    let resolver = IpAddr::from([127, 0, 0, 1]);
    let mut cache = DomainCache::new(CacheSettings {
        resolvers: [resolver].into(),
        max_addresses_per_name: usize::MAX,
        max_entries: usize::MAX,
        ..CacheSettings::default()
    });
    let record =
        |address| Record { owner: name, ttl: Duration::ZERO, data: RecordData::Address(address) };
    let records = addresses.map(record).collect();
    let answer = DnsAnswer { resolver, client: DnsClient::Node, question: name, records };
    // No rule can match an invalid name.
    let _ = cache.insert_answer(&answer, Duration::ZERO);
    cache
}
