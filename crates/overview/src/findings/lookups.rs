//! Finds declared names that a client with egress to the DNS pods still cannot look up.

use std::collections::BTreeMap;

use netenf_analysis::connection::dns::{DnsVerdict, accepting};
use netenf_policy::{Direction, PolicyObject};

use super::Audit;
use crate::lookups::{declared_lookups, find_dns, uses_cluster_dns};
use crate::report::{Check, Severity};
use crate::rule::has_dns_port;
use crate::traffic::edges_with_known_client;

const NO_DNS: (Check, Severity) = (Check::NoDns, Severity::High);

pub(super) fn check(audit: &mut Audit<'_>) {
    check_servers(audit);
    check_names(audit);
}

/// The policies of the DNS pods deny clients.
fn check_servers(audit: &mut Audit<'_>) {
    let cluster = audit.cluster;
    let dns = find_dns(cluster);
    if cluster
        .pods(&dns.pods)
        .all(|(_, pod)| cluster.reach.policies_of(Direction::Ingress, pod).next().is_none())
    {
        return;
    }
    let declared: Vec<_> = edges_with_known_client(cluster).collect();
    let mut found: BTreeMap<PolicyObject, Vec<usize>> = BTreeMap::new();
    for lookup in declared_lookups(cluster, &dns, &declared) {
        let DnsVerdict::Denied(Direction::Ingress, decision) = &lookup.verdict else { continue };
        let client = &cluster.members[lookup.client];
        if let Some((policy, _)) = super::denied::cause(decision, Direction::Ingress)
            && uses_cluster_dns(cluster, client)
            && cluster.input.reports(Some(&client.id.namespace))
        {
            found.entry(policy.whole()).or_default().push(lookup.client);
        }
    }
    for (policy, clients) in found {
        let message =
            format!("it keeps {} from the DNS pods, so name lookups fail", cluster.names(&clients));
        let fix = format!("allow UDP and TCP port {} from all namespaces", dns.port);
        audit.add(NO_DNS, &policy, (message, fix)).workloads = clients;
    }
}

/// The DNS rules of a client lack the name of a server that it may call.
fn check_names(audit: &mut Audit<'_>) {
    let cluster = audit.cluster;
    for link in audit.traffic.links.iter().filter(|link| !link.verdict.is_denied()) {
        let (Some(message), Some(position)) = (link.refused_lookup(cluster), link.members[0])
        else {
            continue;
        };
        let client = &cluster.members[position];
        let mut policies = cluster.reach.policies_of(Direction::Egress, &client.pods[0]);
        if let Some(policy) = policies
            .find(|policy| accepting(policy).any(|rule| rule.ports.is_some() && has_dns_port(rule)))
            && cluster.input.reports(Some(&client.id.namespace))
        {
            let fix = "add the name under toPorts.rules.dns".to_owned();
            audit.add(NO_DNS, &policy.object, (message, fix)).workloads.push(position);
        }
    }
}
