//! The endpoints of links between workloads, nodes, domain names and external addresses.

use std::sync::Arc;

use netenf_learn::Workload;
use netenf_policy::address_range::{self, AddressRange};
use netenf_policy::{DomainPattern, Endpoint, PodEndpoint};

/// One side of a link. The API server is among nodes or external addresses.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum LinkEndpoint {
    /// A workload.
    Workload(Workload),
    /// Nodes by name.
    Nodes(Vec<Arc<str>>),
    /// Domain names outside the cluster.
    DomainNames(Vec<DomainPattern>),
    /// Addresses that nothing in the cluster uses.
    ExternalAddresses(Vec<AddressRange>),
}

impl LinkEndpoint {
    /// Replaces the first node of each of the `groups` by all of its nodes.
    pub(super) fn name_all_nodes(&mut self, groups: &[Vec<Arc<str>>]) {
        if let Self::Nodes(names) = self {
            *names = groups
                .iter()
                .filter(|group| names.binary_search(&group[0]).is_ok())
                .flatten()
                .cloned()
                .collect();
            names.sort();
        }
    }

    /// Joins adjacent address ranges.
    pub(super) fn with_joined_ranges(self) -> Self {
        match self {
            Self::ExternalAddresses(ranges) => Self::ExternalAddresses(address_range::join(ranges)),
            Self::Workload(_) | Self::Nodes(_) | Self::DomainNames(_) => self,
        }
    }

    /// Splits it into one for each node, name or range.
    pub(super) fn split(&self) -> Vec<Self> {
        match self {
            Self::Workload(_) => vec![self.clone()],
            Self::Nodes(all) => all.iter().map(|one| Self::Nodes(vec![one.clone()])).collect(),
            Self::DomainNames(all) => {
                all.iter().map(|one| Self::DomainNames(vec![one.clone()])).collect()
            }
            Self::ExternalAddresses(all) => {
                all.iter().map(|one| Self::ExternalAddresses(vec![*one])).collect()
            }
        }
    }

    /// An empty one of the same kind, to merge others into; workloads are never merged.
    pub(super) fn emptied(&self) -> Self {
        match self {
            Self::Workload(_) => self.clone(),
            Self::Nodes(_) => Self::Nodes(Vec::new()),
            Self::DomainNames(_) => Self::DomainNames(Vec::new()),
            Self::ExternalAddresses(_) => Self::ExternalAddresses(Vec::new()),
        }
    }

    /// Adds one of the same kind.
    pub(super) fn merge(&mut self, other: Self) {
        match (self, other) {
            (Self::Nodes(own), Self::Nodes(more)) => own.extend(more),
            (Self::DomainNames(own), Self::DomainNames(more)) => own.extend(more),
            (Self::ExternalAddresses(own), Self::ExternalAddresses(more)) => own.extend(more),
            (
                Self::Workload(_)
                | Self::Nodes(_)
                | Self::DomainNames(_)
                | Self::ExternalAddresses(_),
                _,
            ) => {}
        }
    }
}

/// The endpoint as any pod of its workload, on any node.
pub(super) fn any_pod(endpoint: &Endpoint) -> Endpoint {
    match endpoint {
        Endpoint::Pod(pod) => Endpoint::Pod(PodEndpoint { name: None, node: None, ..pod.clone() }),
        Endpoint::Node { .. }
        | Endpoint::Address(_)
        | Endpoint::DomainName(_)
        | Endpoint::Foreign(_)
        | Endpoint::Unknown => endpoint.clone(),
    }
}
