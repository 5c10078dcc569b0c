//! The networks from which the next pod may get its address.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use ipnet::IpNet;
use netenf_policy::address_range::private_blocks;

/// The number of pods in each network. The ranges of nodes do not show them, since several network
/// plugins assign addresses themselves.
#[derive(Debug, Default, PartialEq)]
pub(super) struct PodNetworks(BTreeMap<IpNet, usize>);

impl PodNetworks {
    pub(super) fn insert(&mut self, address: IpAddr) {
        *self.0.entry(network_of(address)).or_default() += 1;
    }

    pub(super) fn remove(&mut self, address: IpAddr) {
        let network = network_of(address);
        if let Some(count @ 2..) = self.0.remove(&network) {
            self.0.insert(network, count - 1);
        }
    }

    /// The networks that have pods, or else all private ones.
    pub(super) fn possible(&self) -> Arc<[IpNet]> {
        if self.0.is_empty() {
            // With 100.64.0.0/10, the usual rule for the Internet would seem to allow pods.
            return private_blocks().into();
        }
        self.0.keys().copied().collect()
    }
}

fn network_of(address: IpAddr) -> IpNet {
    IpNet::new_assert(address, if address.is_ipv4() { 16 } else { 48 }).trunc()
}
