//! Compares existing policies with what the manifests declare, by the verdicts of the policy engine.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::Arc;

use netenf_analysis::expected_pods::ExpectedPods;
use netenf_analysis::reachability::side::Compiled;
use netenf_api::Direction;
use netenf_learn::cluster_dns;
use netenf_learn::mesh::LINKERD_LABEL;
use netenf_objects::NAMESPACE_NAME;
use netenf_policy::{Endpoint, Labels, PodEndpoint, PodTraits, Protocol, TransportSet};

use crate::derivation::Derivation;
use crate::edge::Edge;
use crate::json::Fields as _;
use crate::peer::{EdgeEnd, Symbol, Unknown};
use crate::policy::Policy;
use crate::port::Port;
use crate::workload::{Origin, Workload};

/// Stands for addresses outside the cluster; no real host has it (RFC 5737).
const OUTSIDE: Endpoint = Endpoint::Address(std::net::IpAddr::V4(Ipv4Addr::new(203, 0, 113, 254)));

/// The namespace of a pod that stands for those of any other namespace. It is not a valid name.
const OTHER_NAMESPACE: &str = "_other";

/// The differences between policies and declarations.
#[derive(Debug, Clone, Default)]
pub struct Audit<'a> {
    /// Declared connections that the policies deny, and the directions that deny them.
    pub blocked: Vec<(&'a Edge, Vec<Direction>)>,
    /// What the policies allow and no manifest declares.
    pub undeclared: Vec<Undeclared>,
    /// Declared connections whose peer or verdict is unknown.
    pub unchecked: Vec<&'a Edge>,
    /// Whether one of these is to a domain name, and only listed networks are allowed.
    pub may_block_name: bool,
    /// Why verdicts are unknown, each with whether more objects could decide it.
    pub doubts: BTreeMap<String, bool>,
}

/// Connections that are allowed and not declared. What a wider source may do is not repeated for
/// the workloads in it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Undeclared {
    /// The client.
    pub source: EdgeEnd,
    /// The server.
    pub destination: EdgeEnd,
    /// The ports.
    pub ports: TransportSet,
}

/// Compares `policies` with the connections of the manifests.
pub fn audit<'a>(derivation: &'a Derivation<'a>, policies: &ExpectedPods<'_>) -> Audit<'a> {
    let mut audit = Audit::default();
    for edge in derivation.edges.iter().filter(|edge| derivation.is_accepted(edge)) {
        match denials(derivation, policies, edge, &mut audit.doubts) {
            None => {
                audit.may_block_name |= needs_listed_address(derivation, policies, edge);
                audit.unchecked.push(edge);
            }
            Some(directions) if directions.is_empty() => {}
            Some(directions) => audit.blocked.push((edge, directions)),
        }
    }
    // Nothing declares that replicas without a port call each other.
    let has_client = |gap: &&Edge| {
        matches!(gap.source, EdgeEnd::Workload(_))
            && gap.destination != EdgeEnd::Unknown(Unknown::Replicas)
    };
    audit.unchecked.extend(derivation.gaps.iter().filter(has_client));
    let declared = declared_ports(derivation);
    let workloads =
        derivation.workloads.values().filter(|it| it.is_managed && it.origin != Origin::Service);
    let mut clients = Vec::new();
    for workload in workloads {
        let own = EdgeEnd::Workload(workload.id.clone());
        for direction in derivation.options.default_deny.directions() {
            let allowed = match direction {
                Direction::Ingress => allowed_ingress(derivation, policies, workload, &mut clients),
                Direction::Egress => allowed_egress(derivation, policies, workload),
            };
            for (peer, ports) in allowed {
                let pair = if *direction == Direction::Ingress {
                    (peer, own.clone())
                } else {
                    (own.clone(), peer)
                };
                let ports =
                    declared.get(&pair).map_or(ports.clone(), |known| ports.difference(known));
                if has_ports(&ports) {
                    audit.undeclared.push(Undeclared {
                        source: pair.0,
                        destination: pair.1,
                        ports,
                    });
                }
            }
        }
    }
    audit
}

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
        let denied = denials(derivation, written, edge, &mut BTreeMap::new());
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
    doubts: &mut BTreeMap<String, bool>,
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
                    Err(doubt) => {
                        doubts.insert(doubt.to_string(), !is_name);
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

/// Whether the edge is to a domain name, and its client may not reach an arbitrary public address.
fn needs_listed_address(
    derivation: &Derivation<'_>,
    policies: &ExpectedPods<'_>,
    edge: &Edge,
) -> bool {
    let is_denied =
        |client: &Endpoint| {
            has_ports(&to_set(edge.port).difference(
                &policies.allowed(netenf_policy::Direction::Egress, [client, &OUTSIDE]),
            ))
        };
    matches!(edge.destination, EdgeEnd::DomainName(_))
        && endpoints(derivation, &edge.source).iter().flatten().any(is_denied)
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

/// Who may connect to a workload, from the widest source to single workloads. The clients are the
/// same for each workload, so the first call prepares them.
fn allowed_ingress(
    derivation: &Derivation<'_>,
    policies: &ExpectedPods<'_>,
    workload: &Workload<'_>,
    prepared: &mut Vec<Compiled>,
) -> Vec<(EdgeEnd, TransportSet)> {
    let server = pod(derivation, workload);
    let (target, mut position) = (policies.prepare(netenf_policy::Direction::Ingress, &server), 0);
    let mut from = |client: &dyn Fn() -> Endpoint| {
        if position == prepared.len() {
            prepared.push(policies.prepare(netenf_policy::Direction::Ingress, &client()));
        }
        position += 1;
        policies
            .allowed_between(netenf_policy::Direction::Ingress, [&prepared[position - 1], &target])
    };
    let pod_in = |name: &Arc<str>| Endpoint::Pod(any_pod(derivation, name, &Labels::default()));
    let (world, all_pods) = (from(&|| OUTSIDE), from(&|| pod_in(&OTHER_NAMESPACE.into())));
    let mut found = vec![(EdgeEnd::AllPods, all_pods.difference(&world)), (EdgeEnd::World, world)];
    for namespace in derivation.namespace_labels.keys() {
        let ports = from(&|| pod_in(namespace));
        found.push((
            EdgeEnd::Pods(Arc::clone(namespace), Labels::default()),
            ports.difference(&all_pods),
        ));
        let clients = crate::inventory::workloads_in(&derivation.workloads, namespace);
        for client in
            clients.filter(|client| !client.is_host_network && client.origin != Origin::Service)
        {
            let ports = from(&|| pod(derivation, client)).difference(&ports);
            if has_ports(&ports) {
                let egress = policies
                    .allowed(netenf_policy::Direction::Egress, [&pod(derivation, client), &server]);
                found.push((EdgeEnd::Workload(client.id.clone()), ports.intersection(&egress)));
            }
        }
    }
    found
}

/// Connections to other workloads are listed with their servers.
fn allowed_egress(
    derivation: &Derivation<'_>,
    policies: &ExpectedPods<'_>,
    workload: &Workload<'_>,
) -> Vec<(EdgeEnd, TransportSet)> {
    vec![(
        EdgeEnd::World,
        policies.allowed(netenf_policy::Direction::Egress, [&pod(derivation, workload), &OUTSIDE]),
    )]
}

/// The declared ports of each pair. An edge also declares the workloads that its ends name.
fn declared_ports(derivation: &Derivation<'_>) -> BTreeMap<(EdgeEnd, EdgeEnd), TransportSet> {
    let peers = |edge: &Edge, peer: &EdgeEnd| -> Vec<EdgeEnd> {
        let named = derivation
            .workloads_at(edge, peer)
            .into_iter()
            .map(|it| EdgeEnd::Workload(it.id.clone()));
        let is_anywhere = *peer == EdgeEnd::Symbol(Symbol::WebhookClients)
            && !derivation.is_bound(Symbol::WebhookClients);
        named
            .chain(derivation.bind(peer).into_iter().cloned())
            .chain(is_anywhere.then_some(EdgeEnd::World))
            .collect()
    };
    let mut declared: BTreeMap<(EdgeEnd, EdgeEnd), TransportSet> = BTreeMap::new();
    for edge in derivation.edges.iter().filter(|edge| derivation.is_accepted(edge)) {
        for source in peers(edge, &edge.source) {
            for server in peers(edge, &edge.destination) {
                let ports = declared.entry((source.clone(), server)).or_default();
                *ports = ports.union(&to_set(edge.port));
            }
        }
    }
    declared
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
