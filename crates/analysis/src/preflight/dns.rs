//! Checks that an egress policy allows DNS.

use std::collections::BTreeMap;
use std::sync::Arc;

use netenf_api::{Direction, Protocol};
use netenf_learn::{ClusterLookup as _, PeerType, cluster_dns};
use netenf_objects::{Index, translation};
use netenf_policy::{Endpoint, Labels, Peer, Policy, PolicyObject, Selector, Transport};
use netenf_proposals::text::Advice;

use super::cluster::finding;
use super::{
    Check, CheckName, CheckResult, PreflightInput, failure, has_no_objects, item, network_policy,
};
use crate::endpoint::endpoint_name;
use crate::evaluator::connection::dns::{DNS_PORTS, Dns, DnsVerdict, assumed_pod};
use crate::evaluator::reachability::Reachability;

/// Without DNS, an egress policy breaks every client that uses names.
pub(super) fn check(input: &PreflightInput<'_>) -> Option<Check> {
    if input.object.direction() != Some(Direction::Egress) {
        return None;
    }
    let policy = network_policy(input.object).filter(|policy| !is_only_for_hosts(input, policy))?;
    if is_allowed_alone(input, &policy) || is_allowed_by_others(input, &policy) {
        return Some(item(CheckName::Dns, CheckResult::Pass, "DNS is allowed".to_owned()));
    }
    let seen = input.index.platform().seen_resolvers;
    let next = match input.dns {
        _ if !seen.is_empty() => format!(
            "other pods ask {}, so learn this workload again or allow UDP and TCP port 53 there",
            seen[0]
        ),
        Some(servers) if !servers.caches.is_empty() => format!(
            "allow UDP and TCP port 53 to the nodes' DNS cache at {}",
            servers.caches.iter().map(ToString::to_string).collect::<Vec<_>>().join(" and ")
        ),
        Some(servers) => format!(
            "allow UDP and TCP port {} to the DNS pods in the namespace {}",
            servers.port, servers.namespace
        ),
        None if input.is_live => "add a rule for the DNS servers of the cluster".to_owned(),
        None if has_no_objects(input) => {
            "learn with --cluster-state so that the cluster's DNS is known".to_owned()
        }
        None => "learn flows in which the workload resolves names".to_owned(),
    };
    let message = "DNS is not allowed, so name lookups would fail".to_owned();
    Some(failure(CheckName::Dns, message, format!("{next}, or accept with --accept dns")))
}

/// A warning for each egress policy whose pods the `ingress` policies of the DNS pods deny.
pub(super) fn closed_servers(
    index: &Index,
    ingress: &Reachability,
    promoted: &[Arc<Policy>],
) -> BTreeMap<PolicyObject, Check> {
    let dns = Dns::new(index, ingress, index.dns());
    let is_restricted = dns.is_restricted();
    let denial = |pod: Endpoint| {
        let name = endpoint_name(&pod);
        let DnsVerdict::Denied(_, decision) = dns.evaluate(&ingress.prepare(pod)) else {
            return None;
        };
        Some(format!("{name}: {}", decision.reason))
    };
    let of_policy = |policy: &Arc<Policy>| {
        let details = selected_pods(index, policy).into_iter().filter_map(denial).collect();
        let check = finding(
            CheckName::Blocked,
            "pods whose lookups the policies of the DNS pods deny",
            details,
        )?;
        let hint = Some(
            Advice::from("allow them in those policies").or_accept(CheckName::Blocked.as_str()),
        );
        Some((policy.object.clone(), Check { hint, ..check }))
    };
    promoted
        .iter()
        .filter(|policy| is_restricted && policy.egress.is_some())
        .filter_map(of_policy)
        .collect()
}

fn selected_pods(index: &Index, policy: &Policy) -> Vec<Endpoint> {
    let workloads = index.selected_by(&policy.object.key().0.into(), &policy.subject.pods);
    let pods = workloads.iter().filter_map(|workload| index.endpoints_of(workload)).flatten();
    pods.filter(|pod| policy.selects(pod)).collect()
}

/// No policy applies to the pods on the network of a node.
fn is_only_for_hosts(input: &PreflightInput<'_>, policy: &Policy) -> bool {
    let namespace = Arc::from(policy.object.key().0);
    let selected = input.index.workloads_matching(&namespace, &policy.subject.pods);
    let endpoints: Vec<Endpoint> =
        selected.filter_map(|(workload, _)| input.index.endpoints_of(workload)).flatten().collect();
    !endpoints.is_empty() && endpoints.iter().all(|endpoint| endpoint.as_pod().is_none())
}

fn is_allowed_alone(input: &PreflightInput<'_>, policy: &Policy) -> bool {
    // The workload may have no known pod, so its rules are tried on any pod of the namespace.
    let mut for_all = policy.clone();
    for_all.subject.pods = Selector::default();
    let pod = Endpoint::Pod(input.index.pod_in(&policy.object.key().0.into()));
    is_allowed(input, policy, &Reachability::new([&Arc::new(for_all)]), vec![pod])
}

/// The cluster's policies add up with this one.
fn is_allowed_by_others(input: &PreflightInput<'_>, policy: &Policy) -> bool {
    let clients = selected_pods(input.index, policy);
    !clients.is_empty() && input.egress.is_some_and(|all| is_allowed(input, policy, all, clients))
}

fn is_allowed(
    input: &PreflightInput<'_>,
    policy: &Policy,
    reach: &Reachability,
    clients: Vec<Endpoint>,
) -> bool {
    let index = input.index;
    let mut dns = Dns::new(index, reach, input.dns.cloned());
    let mut pods =
        vec![(cluster_dns::NAMESPACE, cluster_dns::most_usual_selector().labels, DNS_PORTS[1])];
    let evidence = input
        .object
        .evidence()
        .iter()
        .filter(|rule| !rule.refused && rule.protocol == Protocol::Udp);
    for rule in evidence.filter(|rule| PeerType::from(&rule.peer.kind) == PeerType::Dns) {
        let port = rule.port.unwrap_or(cluster_dns::PORT);
        if let Some(address) = rule.peer.address.as_deref().and_then(|address| address.parse().ok())
        {
            dns.add_server(Endpoint::Address(address), port);
        } else if let Some(namespace) = rule.peer.namespace.as_deref() {
            let labels =
                rule.selector.as_ref().map(|selector| translation::selector(selector).0.labels);
            pods.push((
                namespace,
                labels.or_else(|| singled_out(policy, namespace, port)).unwrap_or_default(),
                port,
            ));
        }
    }
    // Without the objects of the DNS servers, the usual pods and those that were asked stand in.
    if input.dns.is_none() {
        for (namespace, labels, port) in pods {
            dns.add_server(assumed_pod(index, &namespace.into(), labels, port), port);
        }
    }
    clients
        .into_iter()
        .all(|client| matches!(dns.egress(&reach.prepare(client)), DnsVerdict::Allowed))
}

/// The labels of the pods of a namespace for which a rule has just this UDP port. Old evidence does
/// not say which pods are the servers.
fn singled_out(policy: &Policy, namespace: &str, port: u16) -> Option<Labels> {
    let around = [port.wrapping_sub(1), port, port.wrapping_add(1)]
        .map(|port| Transport::Port(netenf_policy::Protocol::Udp, port));
    let rules = policy.egress.iter().flatten().filter(|rule| {
        around.map(|port| rule.transports(&[]).contains(port)) == [false, true, false]
    });
    rules.flat_map(|rule| &rule.peers).find_map(|peer| {
        let Peer::Pods(pods) = peer else { return None };
        (pods.only_namespace() == Some(namespace)).then(|| pods.pods.labels.clone())
    })
}

#[cfg(test)]
mod tests;
