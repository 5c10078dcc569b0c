//! Recognizes `NodeLocal DNSCache`, whose queries bypass connection tracking and the DNS Service.

use std::net::IpAddr;

use k8s_openapi::api::apps::v1::DaemonSet;
use k8s_openapi::api::core::v1::Container;

/// The addresses on which a `DaemonSet` answers the queries of each node's pods.
pub(crate) fn addresses(set: &DaemonSet) -> Vec<IpAddr> {
    // A tenant's DaemonSet must not add addresses to the policies of others.
    let is_system = set.metadata.namespace.as_deref() == Some(netenf_learn::cluster_dns::NAMESPACE);
    if !is_system || crate::enforcer::node_count(set) == Some(0) {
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
mod tests {
    use rstest::rstest;
    use serde_json::json;

    use super::*;
    use crate::enforcer::detection_fields;

    #[rstest]
    #[case::iptables(
        "kube-system",
        true,
        "-localip 169.254.20.10,10.96.0.10 -conf x",
        "169.254.20.10 10.96.0.10"
    )]
    #[case::one_word("kube-system", true, "--localip=169.254.25.10", "169.254.25.10")]
    #[case::template("kube-system", true, "-localip __PILLAR__LOCAL__DNS__", "")]
    #[case::no_value("kube-system", true, "-localip", "")]
    #[case::local_redirect("kube-system", false, "-localip 169.254.20.10", "")]
    #[case::tenant("shop", true, "-localip 203.0.113.7", "")]
    fn the_addresses_are_read_also_from_a_trimmed_object(
        #[case] namespace: &str,
        #[case] is_on_host: bool,
        #[case] arguments: &str,
        #[case] expected: &str,
    ) {
        let args = Some(arguments.split(' ').map(str::to_owned).collect());
        let whole = Container { args, ..Container::default() };
        let trimmed = Container { args: detection_fields(&whole).1, ..Container::default() };
        for container in [whole, trimmed] {
            let pod = json!({"hostNetwork": is_on_host, "containers": [container]});
            let set =
                json!({"metadata": {"namespace": namespace}, "spec": {"template": {"spec": pod}}});
            let found = addresses(&serde_json::from_value(set).unwrap());
            assert_eq!(found.iter().map(IpAddr::to_string).collect::<Vec<_>>().join(" "), expected);
        }
    }
}
