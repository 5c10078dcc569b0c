//! Evaluates conditions for one endpoint.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use ipnet::IpNet;

use crate::condition::{Condition, Locality, Property, Truth, ValueTest};
use crate::dns::{DnsClient, DomainCache, NameGlob};
use crate::endpoint::{Endpoint, PodEndpoint};
use crate::foreign::ForeignEndpoint;
use crate::mesh::{MeshMode, Principal};

const UNKNOWN_ACCOUNT: &str = "the service account of a pod is not known";
const UNKNOWN_ACCOUNT_LABELS: &str = "the ServiceAccount of a pod is not among the objects";
const UNKNOWN_IDENTITY: &str = "the flows do not show the identity of a pod";
const UNKNOWN_ADDRESS: &str = "the address of an endpoint is not known";
const UNKNOWN_NODE: &str = "the node of a pod is not known";
const UNKNOWN_MESH: &str =
    "a pod may or may not be in the mesh: its Namespace is not among the objects";

/// The networks from which pods and nodes get their addresses (RFC 1918, 6598 and 4193).
const PRIVATE: [IpNet; 5] = [
    IpNet::new_assert(IpAddr::V4(Ipv4Addr::new(10, 0, 0, 0)), 8),
    IpNet::new_assert(IpAddr::V4(Ipv4Addr::new(172, 16, 0, 0)), 12),
    IpNet::new_assert(IpAddr::V4(Ipv4Addr::new(192, 168, 0, 0)), 16),
    IpNet::new_assert(IpAddr::V4(Ipv4Addr::new(100, 64, 0, 0)), 10),
    IpNet::new_assert(IpAddr::V6(Ipv6Addr::new(0xfc00, 0, 0, 0, 0, 0, 0, 0)), 7),
];

/// An endpoint with all that conditions ask about it.
#[derive(Clone, Copy)]
pub(crate) struct Candidate<'e> {
    pub(crate) endpoint: &'e Endpoint,
    domains: Option<&'e DomainCache>,
    pub(crate) locality: Locality,
}

impl Condition {
    /// Whether it holds for an endpoint of which no resolved names are known.
    pub fn evaluate(&self, endpoint: &Endpoint) -> Truth<'_> {
        Candidate::new(endpoint, None).meets(self)
    }
}

impl<'e> Candidate<'e> {
    pub(crate) fn new(endpoint: &'e Endpoint, domains: Option<&'e DomainCache>) -> Self {
        Self { endpoint, domains, locality: Locality::Unknown }
    }

    pub(crate) fn meets(self, condition: &Condition) -> Truth<'_> {
        let pod = self.endpoint.as_pod();
        let waypoint = pod.and_then(|pod| pod.traits.waypoint.as_ref());
        match condition {
            Condition::All(parts) => Truth::all(parts.iter().map(|part| self.meets(part))),
            Condition::Any(parts) => Truth::any(parts.iter().map(|part| self.meets(part))),
            Condition::Not(inner) => self.meets(inner).negated(),
            Condition::Pods(pods) => pod.is_some_and(|pod| pods.contains(pod.selectable())).into(),
            Condition::Property(property, test) => {
                pod.map_or(Truth::No, |pod| has_property(pod, property, test))
            }
            Condition::Nodes(selector) => {
                matches!(self.endpoint, Endpoint::Node { labels, .. } if selector.matches(labels))
                    .into()
            }
            Condition::NodeNamed(wanted) => {
                matches!(self.endpoint, Endpoint::Node { name, .. } if name == wanted).into()
            }
            Condition::OwnNode => match (self.endpoint, self.locality) {
                (Endpoint::Node { .. }, Locality::Own) => Truth::Yes,
                (Endpoint::Node { .. }, Locality::Unknown) => Truth::Maybe(UNKNOWN_NODE),
                _ => Truth::No,
            },
            Condition::IngressProxy => {
                matches!(self.endpoint, Endpoint::Foreign(ForeignEndpoint::IngressProxy)).into()
            }
            Condition::RemotePods(pods) => match self.endpoint {
                Endpoint::Foreign(ForeignEndpoint::RemotePod { cluster, namespace, labels }) => {
                    pods.selects(cluster, namespace, labels).into()
                }
                _ => Truth::No,
            },
            Condition::World => self.is_outside().into(),
            Condition::Networks(blocks) => self.is_in(blocks),
            Condition::Name(glob) => (self.is_outside() && self.has_name(glob)).into(),
            Condition::Enforced => pod.is_some_and(|pod| !pod.traits.lacks_enforcer).into(),
            Condition::Mesh(mode) => pod.map_or(Truth::No, |pod| match pod.traits.mesh {
                _ if waypoint.is_some() => Truth::No,
                Some(own) => (own == *mode).into(),
                None => Truth::Maybe(UNKNOWN_MESH),
            }),
            Condition::Identity(principal) => {
                pod.map_or(Truth::No, |pod| has_identity(pod, principal))
            }
            Condition::Waypoint(gateway) => waypoint
                .is_some_and(|own| gateway.as_ref().is_none_or(|name| *name == own.gateway))
                .into(),
            Condition::WaypointService(service) => {
                waypoint.is_some_and(|own| own.service.as_ref() == Some(service)).into()
            }
            Condition::Unknown(reason) => Truth::Maybe(reason),
        }
    }

    /// Whether it meets a condition that may be absent.
    pub(crate) fn meets_optional(self, condition: Option<&Condition>) -> Truth<'_> {
        condition.map_or(Truth::Yes, |condition| self.meets(condition))
    }

    fn is_outside(self) -> bool {
        matches!(self.endpoint, Endpoint::Address(_) | Endpoint::DomainName(_))
    }

    /// Without an address, an endpoint is taken to use IPv4, and a pod or node a private network.
    fn is_in(self, blocks: &[IpNet]) -> Truth<'static> {
        let addresses = self.endpoint.addresses();
        if !addresses.is_empty() {
            let contains = |block: &IpNet| addresses.iter().any(|address| block.contains(address));
            return blocks.iter().any(contains).into();
        }
        let is_in_cluster = matches!(self.endpoint, Endpoint::Pod(_) | Endpoint::Node { .. });
        let is_private = |block: &IpNet| {
            PRIVATE.iter().any(|private| private.contains(block) || block.contains(private))
        };
        let networks =
            self.endpoint.as_pod().and_then(|pod| pod.traits.possible_networks.as_deref());
        let is_ipv6 = networks
            .is_some_and(|networks| networks.iter().all(|network| network.addr().is_ipv6()));
        Truth::any(blocks.iter().map(|block| match block {
            IpNet::V4(_) if is_ipv6 => Truth::No,
            IpNet::V6(block) if is_ipv6 && block.prefix_len() == 0 => Truth::Yes,
            IpNet::V6(_) if is_ipv6 => Truth::Maybe(UNKNOWN_ADDRESS),
            IpNet::V4(block) if block.prefix_len() == 0 => Truth::Yes,
            _ if is_in_cluster && !is_private(block) => Truth::No,
            _ => Truth::Maybe(UNKNOWN_ADDRESS),
        }))
    }

    fn has_name(self, glob: &NameGlob) -> bool {
        if let Endpoint::DomainName(name) = self.endpoint {
            return glob.matches(name);
        }
        let Some(domains) = self.domains else { return false };
        let addresses = self.endpoint.addresses().iter();
        let mut entries = addresses.flat_map(|address| domains.entries_of_address(*address));
        entries.any(|entry| *entry.client == DnsClient::Node && glob.matches(entry.name))
    }
}

/// The value of a property, if the pod has it; or why that is not known.
pub(crate) fn value_of<'p>(
    pod: &'p PodEndpoint,
    property: &Property,
) -> Result<Option<&'p str>, &'static str> {
    Ok(match property {
        Property::Label(key) => pod.labels.value(key),
        Property::Namespace => Some(&*pod.namespace),
        Property::IdentityNamespace => {
            let named = pod
                .identity
                .as_deref()
                .and_then(|identity| identity.split_once("/ns/")?.1.split('/').next());
            named.or(Some(&*pod.namespace))
        }
        Property::NamespaceLabel(key) => pod.namespace_labels.value(key),
        Property::Account => Some(pod.traits.account.as_deref().ok_or(UNKNOWN_ACCOUNT)?),
        Property::AccountLabel(key) => {
            pod.traits.account_labels.as_ref().ok_or(UNKNOWN_ACCOUNT_LABELS)?.value(key)
        }
    })
}

fn has_property(pod: &PodEndpoint, property: &Property, test: &ValueTest) -> Truth<'static> {
    match value_of(pod, property) {
        Ok(value) => test.matches(value).into(),
        // Every pod has an account.
        Err(_) if *property == Property::Account && *test == ValueTest::Exists => Truth::Yes,
        // No value passes, whichever the pod has.
        Err(_) if matches!(test, ValueTest::In(values) if values.is_empty()) => Truth::No,
        Err(reason) => Truth::Maybe(reason),
    }
}

fn has_identity(pod: &PodEndpoint, principal: &Principal) -> Truth<'static> {
    let is_in_mesh = match pod.traits.mesh {
        Some(mode) => (mode != MeshMode::Outside).into(),
        None => Truth::Maybe(UNKNOWN_MESH),
    };
    let matches = match &pod.identity {
        Some(identity) => principal.matches(identity).into(),
        None if *principal.0 == *"*" => Truth::Yes,
        None if pod.traits.account.is_some() => Truth::Maybe(UNKNOWN_IDENTITY),
        None => Truth::Maybe(UNKNOWN_ACCOUNT),
    };
    is_in_mesh.and(matches)
}
