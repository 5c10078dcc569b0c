//! Whether the policies let a pod resolve names.

use std::net::IpAddr;

use netenf_learn::cluster_dns::{self, PORT};
use netenf_learn::cluster_lookup::DnsTarget;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_policy::{Endpoint, PodEndpoint, Protocol};

use super::QueryContext;
use crate::endpoint::endpoint_name;
use crate::reachability::{Answer, Reachability};

/// The address of `NodeLocal DNSCache`, unless another one is set.
const NODE_LOCAL: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(169, 254, 20, 10));

impl QueryContext<'_> {
    /// Says which of `sources` cannot resolve `name`, if DNS is denied to one.
    ///
    /// One DNS server is enough. If no address of one is known, every external address counts.
    pub(super) fn name_resolution_denial(
        &self,
        reach: &Reachability,
        sources: &[Endpoint],
        name: &str,
    ) -> Option<String> {
        let pods = sources.iter().filter(|source| matches!(source, Endpoint::Pod(_)));
        let pods: Vec<Endpoint> = pods.cloned().collect();
        let servers = self.dns_servers(&reach.selecting(&pods));
        let endpoints = servers.iter().map(|(server, _)| server).chain(&pods).cloned();
        let reach = reach.selecting(&endpoints.collect::<Vec<_>>());
        let check = |pods: &[Endpoint]| -> Vec<Answer> {
            let answers = servers.iter().filter_map(|(server, port)| {
                reach.check(pods, std::slice::from_ref(server), (Protocol::Udp, *port))
            });
            answers.collect()
        };
        if check(&pods).iter().any(|answer| answer.denied == 0) {
            return None;
        }
        pods.iter().find_map(|pod| {
            let answers = check(std::slice::from_ref(pod));
            let is_denied = answers.iter().all(|answer| answer.denied == answer.pairs);
            let denied = answers.first().filter(|_| is_denied)?;
            let decisions = [&denied.explanation.egress, &denied.explanation.ingress];
            let denial = decisions.into_iter().find(|decision| !decision.is_allowed)?;
            Some(format!(
                "{} cannot resolve {name}, because DNS (53/UDP) is denied: {}",
                endpoint_name(pod),
                denial.reason
            ))
        })
    }

    /// The endpoints that answer DNS queries, with their ports.
    fn dns_servers(&self, reach: &Reachability) -> Vec<(Endpoint, u16)> {
        let dns = self.index.dns().unwrap_or_else(|| DnsTarget {
            namespace: cluster_dns::NAMESPACE.into(),
            selector: cluster_dns::most_usual_selector(),
            port: PORT,
            addresses: self.index.service_addresses(cluster_dns::NAMESPACE, "kube-dns"),
        });
        let routes = dns.addresses.iter().filter_map(|address| {
            self.index.route_to_address(*address, (Protocol::Udp, PORT))?.ok()
        });
        let servers = routes.flat_map(|route| route.servers);
        let mut servers: Vec<(Endpoint, u16)> =
            servers.map(|server| (server.endpoint, server.port)).collect();
        if servers.is_empty() {
            let pod = self.index.any_pod_in(&dns.namespace);
            let pod = PodEndpoint { labels: dns.selector.labels, ..pod };
            servers.push((Endpoint::Pod(pod), dns.port));
        }
        let has_address = |(endpoint, _): &(Endpoint, u16)| match endpoint {
            Endpoint::Pod(pod) => !pod.addresses.is_empty(),
            Endpoint::Node { .. } | Endpoint::Address(_) => true,
            Endpoint::DomainName(_) | Endpoint::Foreign(_) | Endpoint::Unknown => false,
        };
        if !servers.iter().any(has_address) {
            let external = reach.external_endpoints(self.index).into_iter();
            servers.extend(external.map(|endpoint| (endpoint, PORT)));
        }
        // NodeLocal DNSCache answers on its own address and on that of the Service.
        let node_local = Workload::new(cluster_dns::NAMESPACE, "DaemonSet", "node-local-dns");
        if self.index.has_workload(&node_local) {
            let addresses = dns.addresses.into_iter().chain([NODE_LOCAL]);
            servers.extend(addresses.map(|address| (Endpoint::Address(address), PORT)));
        }
        servers
    }
}
