//! What policies decide about the connections of the manifests.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Arc;

use netenf_analysis::expected_pods::ExpectedPods;
use netenf_api::Direction;
use netenf_learn::cluster_dns;
use netenf_learn::mesh::LINKERD_LABEL;
use netenf_objects::NAMESPACE_NAME;
use netenf_policy::{Endpoint, Labels, PodEndpoint, PodTraits, Protocol, TransportSet};

use crate::derivation::Derivation;
use crate::edge::Edge;
use crate::json::Fields as _;
use crate::peer::{EdgeEnd, Symbol};
use crate::policy::Policy;
use crate::port::Port;
use crate::workload::Workload;

/// Stands for addresses outside the cluster; no real host has it (RFC 5737).
const OUTSIDE: Endpoint = Endpoint::Address(std::net::IpAddr::V4(Ipv4Addr::new(203, 0, 113, 254)));

/// The namespace of a pod that stands for those of any other namespace. It is not a valid name.
const OTHER_NAMESPACE: &str = "_other";

/// The connections that have rules in `derived`, and that the `written` objects deny all the same.
pub fn still_blocked<'a>(
    derivation: &'a Derivation<'a>,
    derived: &[Policy<'a>],
    written: &ExpectedPods<'_>,
    mode: netenf_api::Mode,
) -> Vec<&'a Edge> {
    // What cannot be monitored is left out, and reported as that.
    let left_out = derived
        .iter()
        .filter(|policy| mode == netenf_api::Mode::Monitor && policy.target().is_none());
    let left_out: BTreeSet<_> = left_out.map(|policy| &policy.workload.id).collect();
    let uncovered = derived.iter().flat_map(|policy| &policy.uncovered);
    let uncovered: BTreeSet<_> = uncovered.map(|item| std::ptr::from_ref(item.edge)).collect();
    let has_rules = |edge: &&Edge| {
        derivation.is_accepted(edge)
            && !derivation.is_of_test(edge)
            && !uncovered.contains(&std::ptr::from_ref(*edge))
            // An intent may give a name any addresses.
            && !matches!(edge.destination, EdgeEnd::DomainName(_))
    };
    let is_blocked = |edge: &&Edge| {
        let denied = denials(derivation, written, edge);
        denied.into_iter().flatten().any(|direction| {
            let own = if direction == Direction::Egress { &edge.source } else { &edge.destination };
            matches!(own, EdgeEnd::Workload(id) if derivation.workloads[id].is_managed && !left_out.contains(id))
        })
    };
    derivation.edges.iter().filter(has_rules).filter(is_blocked).collect()
}

/// The directions in which `policies` deny some of an edge; `None` if one of its ends or the verdict
/// is unknown.
pub fn denials(
    derivation: &Derivation<'_>,
    policies: &ExpectedPods<'_>,
    edge: &Edge,
) -> Option<Vec<Direction>> {
    let resolve = |end: &EdgeEnd| {
        let nodes = if let EdgeEnd::Workload(id) = end { policies.nodes_of(id) } else { None };
        nodes.or_else(|| endpoints(derivation, end))
    };
    let (sources, servers) = (resolve(&edge.source)?, resolve(&edge.destination)?);
    // The API server has one of two ports.
    let choices = match (edge.port, &edge.destination) {
        (None, EdgeEnd::Symbol(Symbol::ApiServer)) => {
            Port::API_SERVER.map(|port| to_set(Some(port))).to_vec()
        }
        (port, _) => vec![to_set(port)],
    };
    let host = edge.host();
    let mut is_unknown = false;
    let mut is_denied = |direction| {
        let mut pairs =
            sources.iter().flat_map(|source| servers.iter().map(move |server| (source, server)));
        pairs.any(|(source, server)| {
            let [client, target] = [(&edge.source, source), (&edge.destination, server)]
                .map(|(end, endpoint)| by_entity(end).unwrap_or_else(|| endpoint.clone()));
            let is_name = matches!(target, Endpoint::DomainName(_));
            let ends = [source, if is_name { &target } else { server }];
            for ports in &choices {
                match policies.allows(direction, ends, ports, &host) {
                    Ok(true) => return false,
                    Ok(false) => {}
                    Err(_) => {
                        is_unknown = true;
                        return false;
                    }
                }
            }
            if [&client, &target] == ends {
                return true;
            }
            // Cilium knows the API server as such, whatever its addresses are.
            let by_entity = policies.allowed(direction, [&client, &target]);
            choices.iter().all(|ports| has_ports(&ports.difference(&by_entity)))
        })
    };
    // A rule for many pods at one end does not ask that each of them is open.
    let ends = [
        (Direction::Egress, netenf_policy::Direction::Egress, &edge.source),
        (Direction::Ingress, netenf_policy::Direction::Ingress, &edge.destination),
    ];
    let denied =
        ends.into_iter().filter(|(_, direction, own)| !own.is_group() && is_denied(*direction));
    let denied: Vec<Direction> = denied.map(|(direction, ..)| direction).collect();
    (!denied.is_empty() || !is_unknown).then_some(denied)
}

/// The pods of a workload as the policy engine sees them.
pub fn pod(derivation: &Derivation<'_>, workload: &Workload<'_>) -> Endpoint {
    let ports = workload.ports.iter().map(|(name, port)| netenf_policy::NamedPort {
        name: name.as_str().into(),
        protocol: port.protocol,
        number: port.first,
    });
    let spec = &workload.template()["spec"];
    let account = spec.text("serviceAccountName").or(spec.text("serviceAccount"));
    let account = spec.is_object().then(|| account.unwrap_or("default").into());
    let mut pod = any_pod(derivation, &workload.id.namespace, &workload.labels);
    // No template tells the index about the proxies of an operator's pods.
    if workload.origin == crate::Origin::Operand && calls_linkerd(derivation, workload) {
        pod.labels = pod.labels.iter().chain([(LINKERD_LABEL, "linkerd")]).collect();
    }
    Endpoint::Pod(PodEndpoint {
        ports: ports.collect(),
        traits: PodTraits { account, ..PodTraits::default() },
        ..pod
    })
}

fn calls_linkerd(derivation: &Derivation<'_>, workload: &Workload<'_>) -> bool {
    let own = derivation
        .edges
        .iter()
        .filter(|edge| matches!(&edge.source, EdgeEnd::Workload(id) if *id == workload.id));
    own.flat_map(|edge| &edge.evidence)
        .any(|evidence| evidence.rule == crate::Rule::Sidecar && evidence.matched == "linkerd")
}

/// What stands for a peer; `None` if that is unknown.
pub fn endpoints(derivation: &Derivation<'_>, peer: &EdgeEnd) -> Option<Vec<Endpoint>> {
    let endpoints = |peer: &EdgeEnd| {
        let pod_with = |namespace: &str, labels: &Labels| {
            Endpoint::Pod(any_pod(derivation, &namespace.into(), labels))
        };
        Some(vec![match peer {
            EdgeEnd::Workload(id) if derivation.workloads[id].is_host_network => {
                return self::endpoints(derivation, &EdgeEnd::Symbol(Symbol::Nodes));
            }
            EdgeEnd::Workload(id) => pod(derivation, &derivation.workloads[id]),
            EdgeEnd::Pods(namespace, labels) => pod_with(namespace, labels),
            EdgeEnd::AllPods => pod_with(OTHER_NAMESPACE, &Labels::default()),
            EdgeEnd::Block(block) => Endpoint::Address(block.addr()),
            EdgeEnd::World
            | EdgeEnd::DomainName(_)
            | EdgeEnd::Symbol(Symbol::ApiServer | Symbol::WebhookClients) => OUTSIDE,
            EdgeEnd::Symbol(Symbol::Dns) => {
                pod_with(cluster_dns::NAMESPACE, &cluster_dns::most_usual_selector().labels)
            }
            EdgeEnd::Symbol(_) | EdgeEnd::Unknown(_) => return None,
        }])
    };
    Some(derivation.bind(peer).into_iter().map(endpoints).collect::<Option<Vec<_>>>()?.concat())
}

/// What stands for a peer that policies can also name without an address.
fn by_entity(peer: &EdgeEnd) -> Option<Endpoint> {
    match peer {
        EdgeEnd::Symbol(Symbol::ApiServer | Symbol::WebhookClients) => Some(Endpoint::api_server()),
        EdgeEnd::DomainName(name) => {
            netenf_policy::dns::DomainName::parse(&name.replace('*', "any"))
                .map(Endpoint::DomainName)
        }
        _ => None,
    }
}

fn any_pod(derivation: &Derivation<'_>, namespace: &Arc<str>, labels: &Labels) -> PodEndpoint {
    let named = || Labels::from_iter([(NAMESPACE_NAME, &**namespace)]);
    let namespace_labels =
        derivation.namespace_labels.get(namespace).cloned().unwrap_or_else(named);
    PodEndpoint {
        namespace: Arc::clone(namespace),
        namespace_labels,
        labels: labels.clone(),
        ..PodEndpoint::default()
    }
}

fn has_ports(set: &TransportSet) -> bool {
    Protocol::ALL.into_iter().any(|protocol| set.ports(protocol).next().is_some())
}

/// The ports of an edge; all if it names none.
pub fn to_set(port: Option<Port>) -> TransportSet {
    let Some(port) = port else { return TransportSet::all() };
    let mut set = TransportSet::default();
    set.insert(port.protocol, port.first..=port.last);
    set
}
