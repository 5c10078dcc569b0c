//! Checks that an egress policy allows DNS.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_api::{Direction, Protocol, RuleEvidence};
use netenf_learn as learn;
use netenf_learn::ClusterLookup as _;
use netenf_learn::cluster_lookup::DnsTarget;
use netenf_objects::{Index, NAMESPACE_NAME, translation};
use netenf_policy::{Endpoint, NamedPort, Peer, PodEndpoint, PodSet, Policy, Selector, Transport};
use netenf_proposals::lifecycle::Resource;

use super::{Check, CheckName, CheckResult, PreflightInput, failure, item, network_policy};
use crate::connection::{Call, Route, Via};
use crate::reachability::Reachability;

const UDP: netenf_policy::Protocol = netenf_policy::Protocol::Udp;

/// Without DNS, an egress policy breaks every client that uses names.
pub(super) fn check(input: &PreflightInput<'_>) -> Option<Check> {
    let egress = input.object.direction() == Some(Direction::Egress);
    let policy = network_policy(input.object).filter(|_| egress)?;
    if allows_dns(input, &policy, input.dns) || is_allowed_by_others(input, &policy) {
        return Some(item(CheckName::Dns, CheckResult::Pass, "DNS is allowed".to_owned()));
    }
    let next = match input.dns {
        Some(servers) => format!(
            "allow UDP and TCP port {} to the DNS pods in the namespace {}",
            servers.port, servers.namespace
        ),
        None if input.is_live => "add a rule for the DNS servers of the cluster".to_owned(),
        None if input.cluster_state.is_empty() => {
            "learn with --cluster-state so that the cluster's DNS is known".to_owned()
        }
        None => "learn flows in which the workload resolves names".to_owned(),
    };
    let message = "DNS is not allowed, so name lookups would fail".to_owned();
    Some(failure(CheckName::Dns, message, format!("{next}, or accept with --accept dns")))
}

/// Whether the policy allows UDP to a DNS server: to a cache on the nodes that is in the evidence,
/// or to the cluster's DNS pods. If the cluster's objects do not show these, they are those in the
/// evidence, or have the usual labels of kube-dns.
fn allows_dns(input: &PreflightInput<'_>, policy: &Policy, servers: Option<&DnsTarget>) -> bool {
    let known = || known_servers(input.object);
    if known().any(|rule| allows_address(policy, rule)) {
        return true;
    }
    if let Some(servers) = servers {
        let pods = dns_pods(input.index, servers);
        return pods.iter().any(|pod| allows(policy, pod, servers.port));
    }
    let mut ports: BTreeSet<u16> = known().filter_map(|rule| rule.port).collect();
    // The port of the Service, and the one where CoreDNS listens in some distributions.
    ports.extend([53, 5353]);
    ports.iter().any(|port| allows(policy, &kube_dns(*port), *port))
        || known().any(|rule| allows_pods(policy, rule))
}

/// Whether the cluster's policies, which add up with this one, allow egress to the DNS pods.
fn is_allowed_by_others(input: &PreflightInput<'_>, policy: &Policy) -> bool {
    let (index, Some(servers)) = (input.index, input.dns) else { return false };
    let workloads = index.selected_by(&policy.object.key().0.into(), &policy.subject.pods);
    let clients: Vec<Endpoint> =
        workloads.iter().filter_map(|workload| index.endpoints_of(workload)).flatten().collect();
    let mut policies = index.policies_with([&Arc::new(policy.clone())]);
    policies.retain(|policy| clients.iter().any(|client| policy.selects(client)));
    let call = Call {
        clients: &clients,
        servers: &dns_pods(index, servers),
        transport: (UDP, servers.port),
        via: &Via::Address,
    };
    let answer = Route::new(index, None, call).evaluate(&Reachability::new(&policies));
    answer.is_some_and(|answer| answer.denied == 0)
}

/// The evidence for DNS over UDP.
fn known_servers(object: &Resource) -> impl Iterator<Item = &RuleEvidence> {
    object.evidence().iter().filter(|rule| {
        !rule.refused && rule.protocol == Protocol::Udp && rule.peer.kind.as_deref() == Some("Dns")
    })
}

fn allows(policy: &Policy, server: &Endpoint, port: u16) -> bool {
    policy.allows(learn::Direction::Egress, server, Transport::Port(UDP, port))
}

/// Whether the policy allows a server that is known by its address.
fn allows_address(policy: &Policy, rule: &RuleEvidence) -> bool {
    let address = rule.peer.address.as_deref().and_then(|address| address.parse().ok());
    address.is_some_and(|address| {
        allows(policy, &Endpoint::Address(address), rule.port.unwrap_or(learn::cluster_dns::PORT))
    })
}

/// Whether the policy allows the pods in the evidence. Evidence without their labels only shows the
/// namespace.
fn allows_pods(policy: &Policy, rule: &RuleEvidence) -> bool {
    let port = rule.port.unwrap_or(learn::cluster_dns::PORT);
    let Some(namespace) = rule.peer.namespace.as_deref() else { return false };
    match &rule.selector {
        Some(selector) => {
            let labels = translation::selector(selector).0.labels;
            allows(policy, &dns_pod(namespace.into(), labels, port), port)
        }
        None => names_namespace(policy, namespace, port),
    }
}

/// The cluster's DNS pods.
fn dns_pods(index: &Index, servers: &DnsTarget) -> Vec<Endpoint> {
    let workloads = index.workload_labels(&servers.namespace);
    let workloads = workloads.filter(|(_, labels)| servers.selector.matches(labels));
    let pods: Vec<Endpoint> =
        workloads.filter_map(|(workload, _)| index.endpoints_of(workload)).flatten().collect();
    if !pods.is_empty() {
        return pods;
    }
    let labels = servers.selector.labels.clone();
    vec![dns_pod(servers.namespace.clone(), labels, servers.port)]
}

/// A pod of kube-dns, with its usual labels.
fn kube_dns(port: u16) -> Endpoint {
    dns_pod("kube-system".into(), [("k8s-app", "kube-dns")].into_iter().collect(), port)
}

/// A DNS pod, with the usual name of its port.
fn dns_pod(namespace: Arc<str>, labels: netenf_policy::Labels, port: u16) -> Endpoint {
    Endpoint::Pod(PodEndpoint {
        namespace_labels: [(NAMESPACE_NAME, &*namespace)].into_iter().collect(),
        namespace,
        labels,
        ports: vec![NamedPort { name: "dns".into(), protocol: UDP, number: port }],
        ..PodEndpoint::default()
    })
}

/// Whether a rule allows the UDP port to all pods of that namespace, or singles out that port for
/// some of them. Which pods are DNS servers is not known.
fn names_namespace(policy: &Policy, namespace: &str, port: u16) -> bool {
    let is_named = |pods: &PodSet| pods.only_namespace() == Some(namespace);
    policy.egress.iter().flatten().any(|rule| {
        let allows = |port| rule.transports(&[]).contains(Transport::Port(UDP, port));
        let is_singled_out = !allows(port.wrapping_sub(1)) && !allows(port.wrapping_add(1));
        let may_be_servers = |peer: &Peer| {
            matches!(peer, Peer::Pods(pods) if is_named(pods) && (is_singled_out || pods.pods == Selector::default()))
        };
        allows(port) && rule.peers.iter().any(may_be_servers)
    })
}

#[cfg(test)]
mod tests;
