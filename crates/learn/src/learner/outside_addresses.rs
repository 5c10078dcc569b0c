//! Limits the outside addresses that are kept apart.
//!
//! A public server or a crawler meets millions of them. They must not use up the memory, or the room
//! for the cluster's own edges. Further ones become one peer without an address. Its connections are
//! counted and uncovered, so somebody has to decide about them.

use std::net::IpAddr;

use super::Learner;
use crate::cluster_lookup::ClusterLookup;
use crate::identity::Identity;
use crate::observation::{FlowEndpoint, Observation};
use crate::resolve::{ResolvedIdentity, is_link_local};

const NOTE: &str = "too many outside addresses to keep them apart: these are all further ones";

/// How many addresses have an identity. Private ones count apart, so that a flood from the internet
/// does not hide the machines nearby.
#[derive(Debug, Default)]
pub(super) struct OutsideAddresses {
    public: usize,
    private: usize,
}

impl OutsideAddresses {
    /// Counts a new identity, if it is an outside address.
    pub(super) fn add(&mut self, identity: &Identity) {
        match identity {
            Identity::External(address) if is_private(*address) => self.private += 1,
            Identity::External(_) => self.public += 1,
            _ => {}
        }
    }
}

impl<D: ClusterLookup> Learner<D> {
    /// Takes its address from an outside endpoint if it is new, and there are too many.
    pub(super) fn limit_outside_address(
        &self,
        resolved: ResolvedIdentity,
        endpoint: &FlowEndpoint,
    ) -> ResolvedIdentity {
        let Identity::External(address) = resolved.identity else { return resolved };
        let OutsideAddresses { public, private } = self.outside_addresses;
        if (if is_private(address) { private } else { public }) < self.config.limits.addresses {
            return resolved;
        }
        // A rule may follow from a domain name, and a link-local address may be the DNS server.
        let is_needed = !endpoint.names.is_empty()
            || self.dns_names.contains_key(&address)
            || is_link_local(address);
        if is_needed || self.identity_ids.contains_key(&resolved.identity) {
            return resolved;
        }
        ResolvedIdentity { note: Some(NOTE), ..ResolvedIdentity::new(Identity::Unknown) }
    }

    /// Counts the observation if its `source` or `destination` identity has lost its address.
    pub(super) fn count_lost_address(
        &mut self,
        observation: &Observation,
        source: u32,
        destination: u32,
    ) {
        let OutsideAddresses { public, private } = self.outside_addresses;
        if public.max(private) < self.config.limits.addresses {
            return;
        }
        let has_lost = |endpoint: &FlowEndpoint, id: u32| {
            endpoint.address.is_some() && self.identities[id as usize].identity == Identity::Unknown
        };
        if has_lost(&observation.source, source) || has_lost(&observation.destination, destination)
        {
            self.count_over_limit("outside addresses");
        }
    }
}

fn is_private(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(v4) => v4.is_private(),
        IpAddr::V6(v6) => v6.is_unique_local(),
    }
}
