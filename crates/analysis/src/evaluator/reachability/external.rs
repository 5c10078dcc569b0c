//! External addresses: those that nothing in the cluster uses, in ranges that policies treat alike.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::net::IpAddr;

use netenf_policy::Endpoint;
use netenf_policy::address_range::{self, AddressRange};

use super::Reachability;
use netenf_objects::index::Index;

impl Reachability {
    /// All external addresses, in ranges that policies treat alike. Ranges that the cluster uses
    /// completely are left out, and so is IPv6 if neither a policy nor the cluster has an IPv6
    /// address.
    pub fn external_ranges(&self, index: &Index) -> Vec<AddressRange> {
        let has_v6 = self.names_ipv6 || index.has_ipv6();
        let of_family = self.world.iter().filter(|range| has_v6 || range.first.is_ipv4());
        let is_free = |address| matches!(index.endpoint_at(address), Endpoint::Address(_));
        // Listing all addresses of the cluster is slow, and rarely needed.
        let held = LazyCell::new(|| index.current_addresses());
        let ranges = of_family.copied();
        ranges
            .filter(|range| {
                is_free(range.first)
                    || is_free(range.last)
                    || (range.first != range.last && free_address(*range, &held).is_some())
            })
            .collect()
    }

    /// The parts of a block that policies treat alike.
    pub fn ranges_within(&self, block: AddressRange) -> Vec<AddressRange> {
        let cut = |range: &AddressRange| {
            let cut = AddressRange::new(range.first.max(block.first), range.last.min(block.last));
            (cut.first.is_ipv4() == cut.last.is_ipv4() && cut.first <= cut.last).then_some(cut)
        };
        self.world.iter().filter_map(cut).collect()
    }

    /// Endpoints that represent all external addresses: one unused address of each range.
    pub fn external_endpoints(&self, index: &Index) -> Vec<Endpoint> {
        free_endpoints(self.external_ranges(index), &index.current_addresses())
    }

    /// Endpoints that represent all addresses of a block: one unused address of each range, and the
    /// pods and nodes that have addresses in it.
    pub fn endpoints_within(&self, index: &Index, block: AddressRange) -> Vec<Endpoint> {
        let held = index.current_addresses();
        let mut endpoints = free_endpoints(self.ranges_within(block), &held);
        endpoints.extend(
            held.range(block.first..=block.last).map(|address| index.endpoint_at(*address)),
        );
        endpoints
    }
}

/// The ranges that contain an address which is not `held`.
pub(super) fn with_free_address(
    ranges: impl IntoIterator<Item = AddressRange>,
    held: &BTreeSet<IpAddr>,
) -> Vec<AddressRange> {
    ranges.into_iter().filter(|range| free_address(*range, held).is_some()).collect()
}

fn free_endpoints(ranges: Vec<AddressRange>, held: &BTreeSet<IpAddr>) -> Vec<Endpoint> {
    ranges
        .into_iter()
        .filter_map(|range| free_address(range, held))
        .map(Endpoint::Address)
        .collect()
}

/// The first address of a range that is not `held`.
fn free_address(range: AddressRange, held: &BTreeSet<IpAddr>) -> Option<IpAddr> {
    let own = held.range(range.first..=range.last);
    let own: Vec<AddressRange> = own.map(|address| AddressRange::new(*address, *address)).collect();
    address_range::gaps(range, &own).first().map(|gap| gap.first)
}

#[cfg(test)]
mod tests;
