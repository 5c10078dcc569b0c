//! Whether the policies let a pod resolve names.

use std::net::IpAddr;

use netenf_learn::cluster_dns::{self, PORT};
use netenf_learn::cluster_lookup::DnsTarget;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_policy::dns::DomainName;
use netenf_policy::{Direction, Endpoint, PodEndpoint, Protocol};

use super::Verdict;
use crate::endpoint::endpoint_name;
use crate::hop::Ports;
use crate::reachability::{Answer, Reachability};

/// Whether the clients can resolve a name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lookup {
    /// The name.
    pub name: String,
    /// The verdict for all clients.
    pub verdict: Verdict,
    /// Why it is not allowed.
    pub reason: Option<String>,
}

/// The address of `NodeLocal DNSCache`, unless another one is set.
const NODE_LOCAL: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(169, 254, 20, 10));

/// Whether all of `sources` can resolve `name`, and why not.
pub(crate) fn evaluate(
    index: &Index,
    reach: &Reachability,
    sources: &[Endpoint],
    name: &str,
) -> Lookup {
    let denial = name_resolution_denial(index, reach, sources, name);
    let refusal = || sources.iter().find_map(|pod| refusal_by_proxy(index, reach, pod, name));
    let found = denial.map(|reason| (Verdict::Denied, reason)).or_else(refusal);
    let (verdict, reason) = found.unzip();
    Lookup { name: name.to_owned(), verdict: verdict.unwrap_or(Verdict::Allowed), reason }
}

/// The workloads of a namespace, or of all, whose egress policies do not allow every lookup.
pub fn restricted_workloads<'a>(index: &'a Index, namespace: Option<&str>) -> Vec<&'a Workload> {
    let reach = Reachability::of_direction(&index.policies_with([]), Direction::Egress);
    let is_restricted = |workload: &&Workload| {
        let pods = index.endpoints_of(workload).unwrap_or_default();
        evaluate(index, &reach, &pods, "any.invalid").verdict != Verdict::Allowed
    };
    let workloads = index
        .top_workloads()
        .filter(|workload| namespace.is_none_or(|name| *workload.namespace == *name));
    workloads.filter(is_restricted).collect()
}

/// Says that a DNS proxy certainly refuses one of the host `names` of a server to a client. What a short
/// name inside the cluster stands for depends on the cluster's domain, so it is left out.
pub fn refusal(
    index: &Index,
    reach: &Reachability,
    [clients, servers]: [&[Endpoint]; 2],
    names: &[String],
) -> Option<String> {
    let full_names: Vec<&str> = match servers {
        [Endpoint::DomainName(name)] => vec![name.as_str()],
        _ => names.iter().map(String::as_str).filter(|name| name.contains(".svc.")).collect(),
    };
    let lookups = clients.iter().flat_map(|pod| full_names.iter().map(move |name| (pod, name)));
    let mut refusals = lookups.filter_map(|(pod, name)| refusal_by_proxy(index, reach, pod, name));
    refusals.find_map(|(verdict, reason)| (verdict == Verdict::Denied).then_some(reason))
}

/// Says that Cilium's DNS proxy refuses `name`, if the pod has DNS rules and none matches it.
fn refusal_by_proxy(
    index: &Index,
    reach: &Reachability,
    pod: &Endpoint,
    name: &str,
) -> Option<(Verdict, String)> {
    let domain = if name.rsplit('.').next() == Some("svc") { ".cluster.local" } else { "" };
    let full_name = DomainName::parse(&format!("{name}{domain}"))?;
    let allowed = index.allowed_lookups(pod);
    if allowed.is_empty() || allowed.iter().any(|glob| glob.matches(&full_name)) {
        return None;
    }
    let reason =
        format!("no DNS rule of Cilium lets {} look up {name}{domain}", endpoint_name(pod));
    // A second rule for the same server may have no names, and then allows all.
    let (server, port) = dns_servers(index, reach).into_iter().next()?;
    let egress = Ports { ingress: None, mesh: None, ..(Protocol::Udp, port).into() };
    let rules = reach.verdict([std::slice::from_ref(pod), &[server]], &egress)?.matching;
    Some(if rules.iter().all(|rule| std::ptr::eq(*rule, rules[0])) {
        (Verdict::Denied, reason)
    } else {
        (Verdict::Unknown, format!("{reason}, but another rule for its DNS server may"))
    })
}

/// Says which of `sources` cannot resolve `name`, if DNS is denied to one.
///
/// One DNS server is enough. If no address of one is known, every external address counts.
fn name_resolution_denial(
    index: &Index,
    reach: &Reachability,
    sources: &[Endpoint],
    name: &str,
) -> Option<String> {
    let pods = sources.iter().filter(|source| matches!(source, Endpoint::Pod(_)));
    let pods: Vec<Endpoint> = pods.cloned().collect();
    let servers = dns_servers(index, &reach.selecting(&pods));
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
fn dns_servers(index: &Index, reach: &Reachability) -> Vec<(Endpoint, u16)> {
    let dns = index.dns().unwrap_or_else(|| DnsTarget {
        namespace: cluster_dns::NAMESPACE.into(),
        selector: cluster_dns::most_usual_selector(),
        port: PORT,
        addresses: index.service_addresses(cluster_dns::NAMESPACE, "kube-dns"),
    });
    let routes = dns
        .addresses
        .iter()
        .filter_map(|address| index.route_to_address(*address, (Protocol::Udp, PORT))?.ok());
    let servers = routes.flat_map(|route| route.servers);
    let mut servers: Vec<(Endpoint, u16)> =
        servers.map(|server| (server.endpoint, server.port)).collect();
    if servers.is_empty() {
        let pod = index.any_pod_in(&dns.namespace);
        let pod = PodEndpoint { labels: dns.selector.labels, ..pod };
        servers.push((Endpoint::Pod(pod), dns.port));
    }
    let has_address = |(endpoint, _): &(Endpoint, u16)| match endpoint {
        Endpoint::Pod(pod) => !pod.addresses.is_empty(),
        Endpoint::Node { .. } | Endpoint::Address(_) => true,
        Endpoint::DomainName(_) | Endpoint::Foreign(_) | Endpoint::Unknown => false,
    };
    if !servers.iter().any(has_address) {
        let external = reach.external_endpoints(index).into_iter();
        servers.extend(external.map(|endpoint| (endpoint, PORT)));
    }
    // NodeLocal DNSCache answers on its own address and on that of the Service.
    let node_local = Workload::new(cluster_dns::NAMESPACE, "DaemonSet", "node-local-dns");
    if index.has_workload(&node_local) {
        let addresses = dns.addresses.into_iter().chain([NODE_LOCAL]);
        servers.extend(addresses.map(|address| (Endpoint::Address(address), PORT)));
    }
    servers
}
