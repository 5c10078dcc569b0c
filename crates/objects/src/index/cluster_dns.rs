//! Finds the cluster's DNS among the objects. Distributions and Helm charts use different names,
//! namespaces and labels.

use std::collections::BTreeSet;
use std::net::IpAddr;

use netenf_learn::cluster_dns::{self, NAMESPACE, PORT};
use netenf_learn::cluster_lookup::DnsTarget;
use netenf_policy::{Protocol, Selector};

use super::node::address_after;
use super::service::resolve_target_port;
use super::{Index, ObjectKey, Service, ServicePort, WorkloadEntry};
use crate::platform::Sign;

/// Why a Service is the cluster's DNS, the most certain reason first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Evidence {
    /// It has the address that installers give to the kubelet as `clusterDNS`.
    Address,
    /// It has the name that applications rely on.
    StandardName,
    /// Its pods have a usual label of DNS pods.
    Label,
    /// It has a usual name.
    Name,
    /// It is a system Service that serves DNS.
    Port,
}

impl Index {
    /// Sets the addresses at which nodes report that they answer the DNS queries of their pods.
    pub fn set_node_resolvers(&mut self, addresses: Vec<IpAddr>) {
        self.node_resolvers = addresses;
    }

    /// What [`Self::set_node_resolvers`] has set, or else what the platform is known for. A pod may run
    /// on any node, so it needs all of them.
    pub fn node_resolvers(&self) -> Vec<IpAddr> {
        match &self.node_resolvers[..] {
            _ if self.is_for_cilium() => Vec::new(),
            [] if self.has_sign(&Sign::AutoMode) => self.usual_dns_addresses().collect(),
            reported => reported.to_vec(),
        }
    }

    /// The cluster's DNS pods: those behind the Service with the most certain evidence, or else
    /// those with a usual label.
    pub(super) fn find_dns(&self) -> Option<DnsTarget> {
        let mut services: Vec<(Evidence, &ObjectKey, &Service)> = self
            .services
            .iter()
            .filter_map(|(key, service)| Some((self.dns_evidence(key, service)?, key, service)))
            .collect();
        services.sort_by_key(|(evidence, key, _)| {
            (*evidence, !cluster_dns::is_usual_namespace(&key.0), *key)
        });
        let mut targets =
            services.into_iter().filter_map(|(_, key, service)| self.dns_service(key, service));
        targets.next().or_else(|| self.dns_pods())
    }

    fn dns_evidence(&self, key: &ObjectKey, service: &Service) -> Option<Evidence> {
        let (namespace, name) = (&*key.0, &*key.1);
        if (namespace, name) == (NAMESPACE, "kube-dns") {
            let is_usual = self.has_cluster_dns_address(service);
            return Some(if is_usual { Evidence::Address } else { Evidence::StandardName });
        }
        let serves = |protocol| {
            service.ports.iter().any(|port| (port.port, port.protocol) == (PORT, protocol))
        };
        if !serves(Protocol::Udp) || !serves(Protocol::Tcp) {
            return None;
        }
        if self.has_cluster_dns_address(service) {
            Some(Evidence::Address)
        } else if cluster_dns::usual_label(&service.selector).is_some() {
            Some(Evidence::Label)
        } else if cluster_dns::is_usual_name(name) {
            Some(Evidence::Name)
        } else {
            (namespace == NAMESPACE).then_some(Evidence::Port)
        }
    }

    fn has_cluster_dns_address(&self, service: &Service) -> bool {
        self.usual_dns_addresses().any(|tenth| service.addresses.contains(&tenth))
    }

    /// The tenth address of each range of Services. The API server's Service has the first one.
    fn usual_dns_addresses(&self) -> impl Iterator<Item = IpAddr> {
        let api_server = self.services.get(&("default".into(), "kubernetes".into()));
        api_server
            .into_iter()
            .flat_map(|api_server| &api_server.addresses)
            .map(|first| address_after(*first, 9))
    }

    /// The pods behind a Service; `None` if they cannot be selected.
    fn dns_service(&self, key: &ObjectKey, service: &Service) -> Option<DnsTarget> {
        let mut ports: Vec<&ServicePort> =
            service.ports.iter().filter(|port| port.port == PORT).collect();
        ports.sort_by_key(|port| port.protocol != Protocol::Udp);
        let selector = if service.selector.is_empty() {
            let backends = ports.iter().flat_map(|port| self.backends(key, service, port));
            let mut selectors = backends
                .filter_map(|(workload, _)| Some(self.workloads.get(&workload)?.selector.clone()));
            selectors.find(|selector| !selector.is_empty())?
        } else {
            Selector::of_labels(service.selector.clone())
        };
        // No selector matches pods on the host's network.
        let selected = self.workloads_in(&key.0);
        let mut selected = selected.filter(|(_, entry)| selector.matches(&entry.labels)).peekable();
        if selected.peek().is_some() && selected.all(|(_, entry)| entry.host_network) {
            return None;
        }
        let port = ports.into_iter().find_map(|port| self.pod_port(key, service, port));
        Some(DnsTarget {
            namespace: key.0.clone(),
            selector,
            port: port.unwrap_or(PORT),
            addresses: service.addresses.iter().copied().collect(),
            caches: self.dns_cache_addresses(),
        })
    }

    /// The port of the pods behind a Service's port: of known pods, of listed endpoints, or else
    /// the number in the Service.
    fn pod_port(&self, key: &ObjectKey, service: &Service, port: &ServicePort) -> Option<u16> {
        let listed = || {
            let endpoints = self.endpoints.get(key)?.values().flatten();
            let mut ports = endpoints.flat_map(|endpoint| &endpoint.ports);
            ports.find(|one| (&one.name, one.protocol) == (&port.name, port.protocol))
        };
        let known = self.backends(key, service, port).first().map(|(_, number)| *number);
        known
            .or_else(|| listed().map(|one| one.number))
            .or_else(|| resolve_target_port(&port.target, port.protocol, &[]))
    }

    /// The workload with the most usual label of DNS pods in the usual namespaces, without a
    /// Service.
    fn dns_pods(&self) -> Option<DnsTarget> {
        let workloads = self
            .workloads
            .iter()
            .filter(|(workload, _)| cluster_dns::is_usual_namespace(&workload.namespace))
            .filter(|(_, entry)| !entry.host_network);
        let candidates = workloads.filter_map(|(workload, entry)| {
            let label = cluster_dns::usual_label(&entry.labels)?;
            Some(((label.rank, workload), (label.selector, entry)))
        });
        let ((_, workload), (selector, entry)) = candidates.min_by_key(|(order, _)| *order)?;
        Some(DnsTarget {
            namespace: workload.namespace.clone(),
            selector,
            port: declared_dns_port(entry).unwrap_or(PORT),
            addresses: Vec::new(),
            caches: self.dns_cache_addresses(),
        })
    }

    /// Cilium translates the DNS Service before a cache on the node sees the query, and matches no
    /// address of a node by a block. There, flows show what pods ask.
    pub(super) fn dns_cache_addresses(&self) -> Vec<IpAddr> {
        if self.is_for_cilium() {
            return Vec::new();
        }
        let running =
            self.dns_caches.iter().filter(|(key, _)| self.node_counts.get(*key) != Some(&0));
        let addresses: BTreeSet<_> = running
            .flat_map(|(_, addresses)| addresses)
            .copied()
            .chain(self.node_resolvers())
            .collect();
        addresses.into_iter().collect()
    }
}

/// The port on which the containers of DNS pods answer. They declare no other UDP port.
fn declared_dns_port(entry: &WorkloadEntry) -> Option<u16> {
    entry.ports.iter().find(|port| port.protocol == Protocol::Udp).map(|port| port.number)
}
