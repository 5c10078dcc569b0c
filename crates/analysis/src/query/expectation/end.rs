//! The clients or the servers of an expectation, and what its exceptions leave of them.

use netenf_policy::Endpoint;
use netenf_policy::address_range::{self, AddressRange};
use netenf_policy::dns::DomainName;

use super::{Checker, resolve_existing};
use crate::endpoint::EndpointPattern;
use crate::error::QueryError;

/// One end of an expectation.
#[derive(Default)]
pub(super) struct End {
    pub(super) endpoints: Vec<Endpoint>,
    /// For `world` as the server: the names and patterns in rules, each with a name that it matches.
    pub(super) names: Vec<(String, DomainName)>,
    /// The ranges that its addresses stand for.
    ranges: Vec<AddressRange>,
}

/// What an exception leaves out.
pub(super) enum Exception {
    Addresses(AddressRange),
    /// A domain name, or a pattern as a rule writes it.
    Name(String),
    World,
    Endpoints(Vec<Endpoint>),
}

impl Exception {
    pub(super) fn parse(checker: &Checker<'_>, text: &str) -> Result<Self, QueryError> {
        Ok(match checker.context.source(text)? {
            EndpointPattern::IpBlock(block) => Self::Addresses(block.into()),
            EndpointPattern::DomainName(name) => Self::Name(name),
            EndpointPattern::World => Self::World,
            pattern @ (EndpointPattern::Workload { .. }
            | EndpointPattern::Pod { .. }
            | EndpointPattern::Namespace(_)
            | EndpointPattern::Node(_)
            | EndpointPattern::IngressProxy
            | EndpointPattern::AnyNode
            | EndpointPattern::ApiServer) => {
                // A release also has the pods that its narrower policies stand for.
                let members = checker.context.of_release(&pattern);
                Self::Endpoints(if members.is_empty() {
                    resolve_existing(&checker.context, &pattern, checker.reach)?.endpoints
                } else {
                    members.into_iter().flat_map(|(_, pods)| pods).collect()
                })
            }
        })
    }

    fn matches(&self, endpoint: &Endpoint) -> bool {
        match self {
            Self::Addresses(range) => {
                let addresses = endpoint.addresses();
                !addresses.is_empty()
                    && addresses.iter().all(|address| (range.first..=range.last).contains(address))
            }
            Self::Name(name) => {
                matches!(endpoint, Endpoint::DomainName(own) if own.as_str() == name)
            }
            Self::World => matches!(endpoint, Endpoint::Address(_) | Endpoint::DomainName(_)),
            Self::Endpoints(all) => all.iter().any(|other| is_same(other, endpoint)),
        }
    }
}

impl End {
    /// The `endpoints` of a pattern, or of none if they are behind a Service or a forwarded port.
    pub(super) fn new(
        checker: &Checker<'_>,
        pattern: Option<&EndpointPattern>,
        endpoints: Vec<Endpoint>,
    ) -> Self {
        let ranges = match pattern {
            Some(EndpointPattern::World) => checker.reach.external_ranges(checker.context.index),
            Some(EndpointPattern::IpBlock(block)) => checker.reach.ranges_within((*block).into()),
            Some(_) | None => Vec::new(),
        };
        Self { endpoints, names: Vec::new(), ranges }
    }

    /// Leaves out what `exception` matches. Returns whether it matches anything.
    pub(super) fn remove(&mut self, checker: &Checker<'_>, exception: &Exception) -> bool {
        let before = self.endpoints.len();
        // Workloads without running pods may have equal endpoints, and an exception is for only one of them.
        let mut unused: Vec<&Endpoint> = match exception {
            Exception::Endpoints(all) => all.iter().collect(),
            Exception::Addresses(_) | Exception::Name(_) | Exception::World => Vec::new(),
        };
        self.endpoints.retain(|endpoint| {
            let is_template = endpoint.as_pod().is_some_and(|pod| pod.name.is_none());
            if !is_template || !matches!(exception, Exception::Endpoints(_)) {
                return !exception.matches(endpoint);
            }
            let position = unused.iter().position(|other| *other == endpoint);
            position.map(|position| unused.swap_remove(position)).is_none()
        });
        let is_removed = self.endpoints.len() < before;
        match exception {
            Exception::Addresses(range) => self.cut(checker, *range) || is_removed,
            Exception::Name(name) => {
                let before = self.names.len();
                self.names.retain(|(pattern, _)| pattern != name);
                is_removed || self.names.len() < before
            }
            Exception::World => {
                self.names.clear();
                self.ranges.clear();
                is_removed
            }
            Exception::Endpoints(all) => {
                // The API server may have an address outside the cluster.
                let addresses =
                    all.iter().filter(|endpoint| matches!(endpoint, Endpoint::Address(_)));
                let cuts: Vec<bool> = addresses
                    .flat_map(Endpoint::addresses)
                    .map(|address| self.cut(checker, AddressRange::new(*address, *address)))
                    .collect();
                is_removed || cuts.contains(&true)
            }
        }
    }

    /// One address stands for a range, so each part that is left of a range gets an address of its own.
    fn cut(&mut self, checker: &Checker<'_>, removed: AddressRange) -> bool {
        let (touched, kept): (Vec<AddressRange>, _) = std::mem::take(&mut self.ranges)
            .into_iter()
            .partition(|range| range.first <= removed.last && removed.first <= range.last);
        self.ranges = kept;
        for range in &touched {
            let overlap =
                AddressRange::new(range.first.max(removed.first), range.last.min(removed.last));
            for rest in address_range::gaps(*range, &[overlap]) {
                let within =
                    checker.reach.endpoints_within(checker.context.index, rest).into_iter();
                self.endpoints
                    .extend(within.filter(|endpoint| matches!(endpoint, Endpoint::Address(_))));
                self.ranges.push(rest);
            }
        }
        !touched.is_empty()
    }
}

/// A Service lists its pods with fewer properties than their workload does.
fn is_same(one: &Endpoint, other: &Endpoint) -> bool {
    match (one, other) {
        (Endpoint::Pod(one), Endpoint::Pod(other)) if one.name.is_some() => {
            (&one.namespace, &one.name) == (&other.namespace, &other.name)
        }
        (Endpoint::Node { name: one, .. }, Endpoint::Node { name: other, .. }) => one == other,
        _ => one == other,
    }
}
