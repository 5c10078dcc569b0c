//! Whether the policies let a pod resolve names.

use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_policy::dns::DomainName;
use netenf_policy::{Direction, Endpoint, Protocol};

use super::Verdict;
use super::dns::{Dns, DnsVerdict};
use crate::endpoint::endpoint_name;
use crate::hop::Ports;
use crate::reachability::Reachability;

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

/// Whether all of `sources` can resolve `name`, and why not.
pub(crate) fn evaluate(
    index: &Index,
    reach: &Reachability,
    sources: &[Endpoint],
    name: &str,
) -> Lookup {
    let dns = Dns::new(index, reach, index.dns());
    let of_pod = |pod: &Endpoint| {
        let client = endpoint_name(pod);
        match dns.evaluate(&reach.prepare(pod.clone())) {
            DnsVerdict::Denied(_, decision) => Some((
                Verdict::Denied,
                format!(
                    "{client} cannot resolve {name}, because DNS (53/UDP) is denied: {}",
                    decision.reason
                ),
            )),
            DnsVerdict::Unknown(_) => Some((
                Verdict::Unknown,
                format!(
                    "{client} may not resolve {name}: no rule is known to allow the cluster's DNS"
                ),
            )),
            DnsVerdict::Allowed => refusal_by_proxy(index, reach, pod, name),
        }
    };
    let found = sources
        .iter()
        .filter(|source| source.as_pod().is_some())
        .filter_map(of_pod)
        .min_by_key(|(verdict, _)| *verdict != Verdict::Denied);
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

/// Whether all clients can reach the DNS server, and resolve the host `names` of a server.
pub fn verdict(
    index: &Index,
    reach: &Reachability,
    clients: &[Endpoint],
    names: &[String],
) -> Verdict {
    // A shorter name may be that of a Service, so only the way to the DNS server counts for it.
    let full_names = names.iter().filter(|name| name.split('.').count() > 2);
    let dns = Dns::new(index, reach, index.dns());
    let verdicts = clients.iter().filter(|client| client.as_pod().is_some()).flat_map(|pod| {
        match dns.evaluate(&reach.prepare(pod.clone())) {
            DnsVerdict::Denied(..) => vec![Verdict::Denied],
            DnsVerdict::Unknown(_) => vec![Verdict::Unknown],
            DnsVerdict::Allowed => full_names
                .clone()
                .filter_map(|name| Some(refusal_by_proxy(index, reach, pod, name)?.0))
                .collect(),
        }
    });
    let strictest =
        verdicts.min_by_key(|verdict| (*verdict != Verdict::Denied, *verdict == Verdict::Allowed));
    strictest.unwrap_or(Verdict::Allowed)
}

/// Says that Cilium's DNS proxy refuses `name`, if the pod has DNS rules and none matches it.
fn refusal_by_proxy(
    index: &Index,
    reach: &Reachability,
    pod: &Endpoint,
    name: &str,
) -> Option<(Verdict, String)> {
    let domain = if name.rsplit('.').next() == Some("svc") {
        format!(".{}", index.cluster_domain())
    } else {
        String::new()
    };
    let full_name = DomainName::parse(&format!("{name}{domain}"))?;
    let allowed = index.allowed_lookups(pod);
    if allowed.is_empty() || allowed.iter().any(|glob| glob.matches(&full_name)) {
        return None;
    }
    let reason =
        format!("no DNS rule of Cilium lets {} look up {name}{domain}", endpoint_name(pod));
    // A second rule for the same server may have no names, and then allows all.
    let (server, port) = Dns::new(index, reach, index.dns()).servers.into_iter().next()?;
    let egress = Ports { ingress: None, mesh: None, ..(Protocol::Udp, port).into() };
    let rules = reach.verdict([std::slice::from_ref(pod), &[server.endpoint]], &egress)?.matching;
    Some(if rules.iter().all(|rule| std::ptr::eq(*rule, rules[0])) {
        (Verdict::Denied, reason)
    } else {
        (Verdict::Unknown, format!("{reason}, but another rule for its DNS server may"))
    })
}
