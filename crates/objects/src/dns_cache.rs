//! Recognizes `NodeLocal DNSCache`, whose queries bypass connection tracking and the DNS Service.

use std::net::IpAddr;

use k8s_openapi::api::apps::v1::DaemonSet;
use k8s_openapi::api::core::v1::Container;

/// The addresses on which a `DaemonSet` answers the queries of each node's pods.
pub(crate) fn addresses(set: &DaemonSet) -> Vec<IpAddr> {
    // A tenant's DaemonSet must not add addresses to the policies of others.
    let is_system = set.metadata.namespace.as_deref() == Some(netenf_learn::cluster_dns::NAMESPACE);
    if !is_system {
        return Vec::new();
    }
    // Behind Cilium's local redirect policy, the cache is an ordinary pod.
    let pods = set.spec.iter().flat_map(|spec| &spec.template.spec);
    let containers =
        pods.filter(|pod| pod.host_network == Some(true)).flat_map(|pod| &pod.containers);
    let listed = containers.filter_map(local_ip).flat_map(|list| list.split(','));
    let addresses = listed.filter_map(|address| address.trim().parse::<IpAddr>().ok());
    addresses.filter(|address| !address.is_unspecified()).collect()
}

/// The value of `-localip`, in any spelling of Go's flags.
pub(crate) fn local_ip(container: &Container) -> Option<&str> {
    let mut words = container.command.iter().chain(&container.args).flatten();
    let rest = words.find_map(|word| word.trim_start_matches('-').strip_prefix("localip"))?;
    if rest.is_empty() { words.next().map(String::as_str) } else { rest.strip_prefix('=') }
}

#[cfg(test)]
mod tests;
