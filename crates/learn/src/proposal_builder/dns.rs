//! Finds the cluster's DNS: in the cluster's objects, or else in flows.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use netenf_policy::{ExtendedTarget, Labels, Protocol, Selector};

use crate::cluster_dns::{self, NAMESPACE, PORT, UNPRIVILEGED_PORT, UsualLabel};
use crate::cluster_lookup::{ClusterLookup, DnsTarget};
use crate::identity::Identity;
use crate::learner::Learner;
use crate::proposal_builder::identity_group::IdentityGroups;
use crate::resolve::is_link_local;
use crate::totals::{EdgeKey, IdentityRecord};

/// Everything that answers the queries of the cluster's pods.
#[derive(Hash)]
pub(super) struct ClusterDns {
    /// The DNS pods and their port.
    pub(super) pods: Option<DnsTarget>,
    /// Addresses on which a DNS cache on each node answers, as `NodeLocal DNSCache` does: a link-local
    /// one, and that of the DNS Service.
    pub(super) node_addresses: BTreeSet<IpAddr>,
    /// The pods of a cache on each node.
    pub(super) cache_pods: Option<Selector>,
    /// Whether pods ask a service of their own node, which only an extended rule can name.
    pub(super) is_on_host: bool,
}

/// The ports of each queried endpoint.
type QueriedPorts = BTreeMap<u32, BTreeSet<(Protocol, u16)>>;

// === impl ClusterDns ===

impl ClusterDns {
    pub(super) fn find<D: ClusterLookup>(
        learner: &Learner<D>,
        groups: &IdentityGroups,
        edges: impl Iterator<Item = EdgeKey>,
    ) -> Self {
        let in_objects = learner.cluster.dns();
        let mut queried = QueriedPorts::new();
        // Of TCP, only the standard ports show a DNS server.
        let may_be_query = |key: &EdgeKey| {
            key.protocol == Protocol::Udp || [PORT, UNPRIVILEGED_PORT].contains(&key.port)
        };
        let queries: Vec<_> = edges.filter(may_be_query).collect();
        for key in &queries {
            if matches!(key.protocol, Protocol::Udp | Protocol::Tcp) {
                queried.entry(key.destination).or_default().insert((key.protocol, key.port));
            }
        }
        let service = in_objects.as_ref().map(|target| &*target.addresses);
        let mut node_addresses = find_node_addresses(learner, &queried, service);
        node_addresses.extend(in_objects.iter().flat_map(|target| &target.caches));
        // The cache asks the pods with the usual label, and so do clients while it restarts.
        let is_behind_cache =
            !node_addresses.is_empty() && !learner.cluster.has_objects_in(NAMESPACE);
        let usual = || DnsTarget {
            namespace: NAMESPACE.into(),
            selector: cluster_dns::most_usual_selector(),
            port: PORT,
            addresses: Vec::new(),
            caches: Vec::new(),
        };
        let pods = in_objects
            .or_else(|| find_in_flows(learner, groups, &queried))
            .or_else(|| is_behind_cache.then(usual));
        let platform = learner.cluster.platform();
        node_addresses.extend(platform.resolvers);
        let asked = default_resolvers(learner, &queries).filter_map(|server| match server {
            Identity::External(address) => Some(*address),
            Identity::Node { name, .. } => name.parse().ok(),
            _ => None,
        });
        let (local, others): (Vec<_>, Vec<_>) = asked
            .filter(|address| cluster_dns::is_platform_resolver(*address))
            .chain(platform.seen_resolvers)
            .partition(|address| cluster_dns::is_local_dns(*address));
        node_addresses.extend(others);
        let is_on_host = !local.is_empty()
            && learner
                .extended_support()
                .is_some_and(|support| support.enforces(&ExtendedTarget::OwnNode));
        if !is_on_host {
            node_addresses.extend(local);
        }
        Self { pods, node_addresses, cache_pods: platform.dns_cache_pods, is_on_host }
    }

    /// Whether the identity `id` belongs to the DNS pods.
    pub(super) fn has_pods_of<D: ClusterLookup>(
        &self,
        learner: &Learner<D>,
        groups: &IdentityGroups,
        id: u32,
    ) -> bool {
        let Some(target) = &self.pods else { return false };
        let record = &learner.identities[id as usize];
        let (Identity::Workload(_) | Identity::Pods { .. }) = record.identity else { return false };
        let is_selected = |labels: &Labels| target.selector.matches(labels);
        record.identity.namespace() == Some(&target.namespace)
            && (record.labels.as_ref().is_some_and(is_selected)
                || groups.selector(id).is_ok_and(|found| is_selected(&found.selector.labels))
                || groups.labels(learner, id).as_ref().is_some_and(is_selected))
    }
}

/// Whether it is an address of the `LocalDNS` of AKS.
pub(super) fn is_host_resolver(address: &str) -> bool {
    address.parse().is_ok_and(cluster_dns::is_local_dns)
}

/// What pods without their own DNS settings have asked. The other pods will ask it too.
fn default_resolvers<'a, D: ClusterLookup>(
    learner: &'a Learner<D>,
    edges: &'a [EdgeKey],
) -> impl Iterator<Item = &'a Identity> {
    let identity = |id: u32| &learner.identities[id as usize].identity;
    let queries = edges.iter().filter(move |key| {
        key.port == PORT
            && identity(key.destination).namespace().is_none()
            && identity(key.source).workload().is_some_and(|client| {
                *client.namespace != *NAMESPACE && learner.cluster.has_default_resolver(client)
            })
    });
    queries.map(move |key| identity(key.destination))
}

/// The addresses on which nodes answered DNS queries. `service` has the addresses of the DNS
/// Service, if the cluster's objects show them.
fn find_node_addresses<D: ClusterLookup>(
    learner: &Learner<D>,
    queried: &QueriedPorts,
    service: Option<&[IpAddr]>,
) -> BTreeSet<IpAddr> {
    let identities = (0u32..).zip(&learner.identities);
    let addresses = identities.filter_map(|(id, record)| {
        let is_queried = || queried.get(&id).is_some_and(|ports| has_port(ports, PORT));
        match &record.identity {
            Identity::External(address) => {
                let is_cache = is_link_local(*address) && !is_provided_by_cloud(*address);
                (is_cache && is_queried()).then_some(*address)
            }
            Identity::Node { name, workload: None } if record.is_node_address => {
                let address = name.parse::<IpAddr>().ok()?;
                // With the cluster's objects, a query to the Service counts for the pods behind it.
                let is_service = match service {
                    Some(service) => service.contains(&address),
                    None => cluster_dns::is_usual_address(address) && is_queried(),
                };
                is_service.then_some(address)
            }
            _ => None,
        }
    });
    addresses.collect()
}

/// The DNS pods among the endpoints of flows. Of several, those in a usual namespace are used, then
/// those with the most usual label.
fn find_in_flows<D: ClusterLookup>(
    learner: &Learner<D>,
    groups: &IdentityGroups,
    queried: &QueriedPorts,
) -> Option<DnsTarget> {
    let identities = (0u32..).zip(&learner.identities);
    let candidates = identities.filter_map(|(id, record)| {
        let namespace = record.identity.namespace()?;
        let is_usual = cluster_dns::is_usual_namespace(namespace);
        let ports = queried.get(&id);
        let label = usual_label(record, groups, id);
        let is_found = match label {
            // Outside of the usual namespaces, pods with the label must have been queried.
            Some(_) => is_usual || ports.is_some_and(|ports| dns_port(ports).is_some()),
            None => {
                ports.is_some_and(|ports| standard_port(ports).is_some())
                    && (is_usual || has_usual_name(record))
            }
        };
        let (rank, selector) = match label.filter(|_| is_found) {
            Some(UsualLabel { rank, selector }) => (rank, selector),
            None if is_found => (usize::MAX, groups.selector(id).ok()?.selector.clone()),
            None => return None,
        };
        let port = ports.and_then(dns_port).unwrap_or(PORT);
        let namespace = namespace.clone();
        let target =
            DnsTarget { namespace, selector, port, addresses: Vec::new(), caches: Vec::new() };
        Some(((!is_usual, rank, port != PORT, port), target))
    });
    let order = |(order, target): &(_, DnsTarget)| {
        (*order, target.namespace.clone(), target.selector.clone())
    };
    candidates.min_by_key(order).map(|(_, target)| target)
}

fn usual_label(record: &IdentityRecord, groups: &IdentityGroups, id: u32) -> Option<UsualLabel> {
    let selected = groups.selector(id).ok().map(|found| &found.selector.labels);
    let labels = [record.labels.as_ref(), selected];
    labels.into_iter().flatten().find_map(cluster_dns::usual_label)
}

fn has_usual_name(record: &IdentityRecord) -> bool {
    record.identity.workload().is_some_and(|workload| cluster_dns::is_usual_name(&workload.name))
}

/// The port on which pods of a DNS server answer. Their other ports, for metrics and health, are for
/// TCP.
fn dns_port(ports: &BTreeSet<(Protocol, u16)>) -> Option<u16> {
    let udp = ports.iter().find(|(protocol, _)| *protocol == Protocol::Udp).map(|(_, port)| *port);
    standard_port(ports).or(udp)
}

fn standard_port(ports: &BTreeSet<(Protocol, u16)>) -> Option<u16> {
    [PORT, UNPRIVILEGED_PORT].into_iter().find(|port| has_port(ports, *port))
}

fn has_port(ports: &BTreeSet<(Protocol, u16)>, port: u16) -> bool {
    ports.contains(&(Protocol::Udp, port)) || ports.contains(&(Protocol::Tcp, port))
}

/// Whether clouds answer on this address: a range for their DNS, time and metadata services.
fn is_provided_by_cloud(address: IpAddr) -> bool {
    matches!(address, IpAddr::V4(v4) if v4.octets()[..3] == [169, 254, 169])
}
