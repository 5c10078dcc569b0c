//! The DNS lookups that connections need, and whether policies and Cilium's DNS rules allow them.

use std::sync::Arc;

use foldhash::HashSet;
use netenf_analysis::preflight::Host;
use netenf_learn::proposal::{ObservedEdge, ObservedEndpoint, Peer};
use netenf_policy::dns::DomainName;
use netenf_policy::{Direction, ExplainedDecision, Protocol};

use crate::cluster::{Cluster, Compiled, Member};
use crate::dns::{Dns, is_cluster_lookup, uses_cluster_dns};
use crate::rule::DNS_PORTS;
use crate::traffic::DeclaredEdge;

/// The domain of Services in most clusters.
const DOMAIN: &str = "svc.cluster.local";

/// The lookups of a workload that declares a server by its name.
pub(crate) struct Lookup {
    /// The position in the input of its first such connection.
    pub(crate) declared: usize,
    /// The position of the workload.
    pub(crate) client: usize,
    /// From the workload to the cluster's DNS.
    pub(crate) edge: ObservedEdge,
    pub(crate) verdict: LookupVerdict,
}

/// What the policies in force decide about a [`Lookup`].
pub(crate) enum LookupVerdict {
    Allowed,
    Denied(Direction, Box<ExplainedDecision>),
    /// It passes only if one of these peers is the client's DNS server.
    Unknown(Vec<netenf_policy::Peer>),
}

/// A lookup for each client of a declared connection, unless its lookups were recorded.
pub(crate) fn declared_lookups(
    cluster: &Cluster<'_>,
    dns: &Dns,
    declared: &[DeclaredEdge],
) -> Vec<Lookup> {
    let input = cluster.input;
    let client_of = |edge: &ObservedEdge| cluster.position(&edge.source.peer.workload()?);
    let recorded = input.edges.iter().filter(|edge| DNS_PORTS.contains(&edge.port));
    // A query to a server outside does not replace the lookups of a pod that uses the cluster's DNS.
    let recorded = recorded.filter_map(|edge| {
        client_of(edge).filter(|client| {
            is_cluster_lookup(edge) || !uses_cluster_dns(cluster, &cluster.members[*client])
        })
    });
    let mut done: HashSet<usize> = recorded.collect();
    let server = Peer {
        kind: Some("Service".into()),
        namespace: dns.pods.only_namespace().map(Into::into),
        name: Some("dns".into()),
        ..Peer::default()
    };
    let server = Arc::new(ObservedEndpoint { peer: server, labels: None });
    let by_name = declared.iter().filter(|(position, edge)| {
        let server = &edge.destination.peer;
        input.declared[*position].host != Host::Address
            && (server.namespace.is_some() || !server.names.is_empty())
    });
    let lookup = |(position, edge): &DeclaredEdge| {
        let client = client_of(edge)?;
        let member = &cluster.members[client];
        if member.is_host_network || !done.insert(client) {
            return None;
        }
        let verdicts = member.pods.iter().map(|pod| verdict(cluster, dns, pod));
        let verdict = verdicts.min_by_key(|verdict| match verdict {
            LookupVerdict::Denied(..) => 0,
            LookupVerdict::Unknown(_) => 1,
            LookupVerdict::Allowed => 2,
        })?;
        let edge = ObservedEdge {
            destination: Arc::clone(&server),
            protocol: Protocol::Udp,
            port: dns.port,
            ..edge.clone()
        };
        Some(Lookup { declared: *position, client, edge, verdict })
    };
    by_name.filter_map(lookup).collect()
}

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
        (Some(_), Host::Address | Host::ControlPlane) => Vec::new(),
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

fn verdict(cluster: &Cluster<'_>, dns: &Dns, pod: &Compiled) -> LookupVerdict {
    match (dns.egress_denial(cluster, pod), dns.ingress_denial(cluster, pod)) {
        (Some(denial), _) if denial.other_servers.is_empty() => {
            LookupVerdict::Denied(Direction::Egress, denial.decision.into())
        }
        (_, Some(decision)) => LookupVerdict::Denied(Direction::Ingress, decision.into()),
        (Some(denial), None) => LookupVerdict::Unknown(denial.other_servers),
        (None, None) => LookupVerdict::Allowed,
    }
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
