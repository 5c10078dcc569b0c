//! Connections to and from domain names whose addresses are not known. They are evaluated for every
//! address outside the cluster, as if the name had this address.

use std::net::IpAddr;
use std::time::Duration;

use ipnet::IpNet;
use netenf_objects::Index;
use netenf_policy::address_range::{self, AddressRange};
use netenf_policy::dns::{Answer as DnsAnswer, CacheSettings, DnsClient, Record, RecordData};
use netenf_policy::{DomainCache, Endpoint};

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

/// The most address ranges that are listed; the others are counted.
const SHOWN: usize = 4;

/// The answer for a name whose address is not known.
pub(super) struct NameAnswer {
    /// The answer for a denied address, or else for any address.
    pub(super) answer: Answer,
    /// If the verdict depends on the address: which addresses are allowed, in words.
    pub(super) condition: Option<String>,
}

/// Evaluates a connection with `name` by calling `check` for one address of each range that
/// policies treat alike. Returns `None` if no address is of the same family as the other endpoint.
pub(super) fn evaluate(
    name: &str,
    index: &Index,
    reach: &Reachability,
    check: impl Fn(&Reachability, Endpoint) -> Option<Answer>,
) -> Option<NameAnswer> {
    let ranges = reach.external_ranges(index);
    let names = cache(name, ranges.iter().map(|range| range.first));
    let reach = reach.with_domains(names);
    let (mut allowed, mut denied) = (Vec::new(), Vec::new());
    let mut explained: Option<Answer> = None;
    for range in ranges {
        let Some(answer) = check(&reach, Endpoint::Address(range.first)) else { continue };
        if answer.denied == 0 {
            allowed.push(range);
        } else {
            denied.push(range);
        }
        if explained.as_ref().is_none_or(|known| known.denied == 0 && answer.denied > 0) {
            explained = Some(answer);
        }
    }
    let condition = (!allowed.is_empty() && !denied.is_empty())
        .then(|| condition(&address_range::join(allowed), &address_range::join(denied)));
    explained.map(|answer| NameAnswer { answer, condition })
}

/// Describes the shorter list of the allowed and the denied addresses.
fn condition(allowed: &[AddressRange], denied: &[AddressRange]) -> String {
    let private: Vec<IpNet> = PRIVATE.iter().filter_map(|block| block.parse().ok()).collect();
    let is_private = |range: &AddressRange| {
        let is_private = |block: &IpNet| private.iter().any(|private| private.contains(block));
        range.blocks().iter().all(is_private)
    };
    let (allowed, denied_text) = (list(allowed), list(denied));
    if denied.iter().all(is_private) {
        format!("allowed unless it is a private address ({denied_text})")
    } else if denied_text.len() <= allowed.len() {
        format!("allowed unless it is in {denied_text}")
    } else {
        format!("allowed only if it is in {allowed}")
    }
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
