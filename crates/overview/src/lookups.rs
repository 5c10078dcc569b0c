//! The names that a client looks up for a connection, and whether Cilium's DNS rules let it.

use netenf_analysis::preflight::Host;
use netenf_learn::proposal::{ObservedEdge, ObservedEndpoint};
use netenf_policy::dns::DomainName;

use crate::cluster::{Cluster, Member};
use crate::rule::DNS_PORTS;

/// The domain of Services in most clusters.
const DOMAIN: &str = "svc.cluster.local";

/// The names of an edge's server that none of the client's DNS rules matches, if it has such rules.
/// A rule without names may still allow the lookup, and a cluster may have another domain.
pub(crate) fn unlisted_names(
    cluster: &Cluster<'_>,
    edge: &ObservedEdge,
    host: &Host,
) -> Vec<String> {
    let Some(client) = cluster.member(&edge.source.peer).filter(|client| !client.is_host_network)
    else {
        return Vec::new();
    };
    let allowed = cluster.index.allowed_lookups(&client.pods[0].endpoint);
    if allowed.is_empty()
        || allowed.iter().any(|glob| glob.matches_all())
        || DNS_PORTS.contains(&edge.port)
    {
        return Vec::new();
    }
    let is_allowed = |name: &String| {
        DomainName::parse(name).is_some_and(|name| allowed.iter().any(|glob| glob.matches(&name)))
    };
    let server = &edge.destination.peer;
    let needed = match (server.namespace.as_deref(), host) {
        (None, _) => server.names.iter().map(ToString::to_string).collect(),
        (Some(_), Host::Address) => Vec::new(),
        (Some(_), Host::Names(names)) => {
            names.iter().map(|name| qualified(cluster, name, &client.id.namespace)).collect()
        }
        (Some(namespace), Host::Unknown) => {
            let names = service_names(cluster, &edge.destination, namespace);
            // The client needs only one of them.
            if names.iter().any(is_allowed) { Vec::new() } else { names }
        }
    };
    needed.into_iter().filter(|name| !is_allowed(name)).collect()
}

/// The full name that the search path of a pod in `namespace` makes of a name in the cluster.
fn qualified(cluster: &Cluster<'_>, name: &str, namespace: &str) -> String {
    let labels: Vec<&str> = name.trim_end_matches('.').split('.').collect();
    match (labels.iter().rposition(|label| *label == "svc"), &labels[..]) {
        (Some(end), [_, _, _, ..]) => format!("{}.{DOMAIN}", labels[..end].join(".")),
        (_, [_, .., last]) if !cluster.in_namespace(last).is_empty() => {
            format!("{}.{DOMAIN}", labels.join("."))
        }
        (_, _) => format!("{}.{namespace}.{DOMAIN}", labels.join(".")),
    }
}

/// The names of the Services of a server. Without the objects, it has one of its own name.
fn service_names(cluster: &Cluster<'_>, server: &ObservedEndpoint, namespace: &str) -> Vec<String> {
    let pods = cluster.member(&server.peer).into_iter().flat_map(Member::selectable);
    let of_pods = pods.flat_map(|pod| cluster.index.services_of(namespace, &pod.labels));
    let usual = server.peer.name.as_deref().filter(|_| !cluster.knows(namespace));
    of_pods.chain(usual).map(|name| format!("{name}.{namespace}.{DOMAIN}")).collect()
}
