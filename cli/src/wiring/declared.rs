//! The connections that the cluster's objects declare, as `derive` finds them.

use std::net::IpAddr;
use std::sync::Arc;

use netenf_analysis::endpoint::EndpointPattern;
use netenf_analysis::preflight::{DeclaredConnection, Host};
use netenf_derive::{
    Derivation, Document, Documents, Edge, EdgeEnd, Options, Origin, Plugin, Rule, Symbol, Unknown,
};
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_objects::object::{Detail, RawEntry, read_documents, take_items};
use netenf_policy::dns::DomainName;
use netenf_policy::{Direction, Endpoint, NamedPort, PodEndpoint, Protocol, TransportSet};
use serde_json::Value;

/// The objects that may declare connections.
#[derive(Debug)]
pub(super) struct Declarations {
    documents: Documents,
    /// The namespace of objects without one.
    namespace: Arc<str>,
}

/// What objects declare.
#[derive(Debug, Default)]
pub(super) struct Declared {
    pub(super) connections: Vec<DeclaredConnection>,
    /// The workloads that operators will create for custom resources, each with a pod.
    pub(super) operands: Vec<(Workload, PodEndpoint)>,
    pub(super) unchecked: Vec<UncheckedConnection>,
}

/// A declared connection that has no verdict, because its port or one of its ends is not known.
#[derive(Debug)]
pub(crate) struct UncheckedConnection {
    /// Its known end.
    pub(crate) workload: Workload,
    /// Its direction at that end.
    pub(crate) direction: Direction,
    /// The ports that it may use.
    pub(crate) ports: TransportSet,
    /// Endpoints that stand for the other end, if there are any.
    pub(crate) stand_ins: Vec<Endpoint>,
    /// Its ends and its port, as `derive` prints them.
    pub(crate) text: String,
}

impl Declarations {
    pub(super) fn new(namespace: Option<&str>) -> Self {
        Self { documents: Documents::default(), namespace: namespace.unwrap_or("default").into() }
    }

    /// Adds the objects of a text. Its problems are reported when it is read for the index.
    pub(super) fn read(&mut self, text: &[u8]) {
        let _ = read_documents("", text, Detail::DeclaredWithoutRules, &mut |entry| {
            if let RawEntry::Document { value, .. } = entry {
                self.add(value);
            }
        });
    }

    /// Whether an object is a Service, or has a pod or the template of one.
    pub(super) fn has_workloads_or_services(&self) -> bool {
        self.documents.objects.iter().any(|document| {
            let spec = &document.value["spec"];
            document.value["kind"] == "Service"
                || ["containers", "template", "jobTemplate"].iter().any(|key| !spec[key].is_null())
        })
    }

    pub(super) fn into_connections(self) -> Vec<DeclaredConnection> {
        self.derive(&Index::default(), |_| true).connections
    }

    /// The connections of today's pods, and the workloads of operators that are not in `index` yet.
    pub(super) fn into_declared(self, index: &Index) -> Declared {
        self.derive(index, |edge| !edge.is_for_more_replicas())
    }

    fn derive(self, index: &Index, is_wanted: fn(&&Edge) -> bool) -> Declared {
        // The network plugin decides about rules, and not about connections.
        let options = Options { enforcer: Plugin::named("calico"), ..Options::default() };
        let Ok(derivation) = netenf_derive::derive(&self.documents, &[], &options) else {
            return Declared::default();
        };
        let operands = derivation.workloads.values().filter(|workload| {
            matches!(workload.origin, Origin::Operand)
                && !workload.is_host_network
                && index.selected_by(&workload.id.namespace, &workload.selector).is_empty()
        });
        let operands = operands.map(|workload| {
            let named = |(name, port): &(String, netenf_derive::Port)| NamedPort {
                name: name.as_str().into(),
                protocol: port.protocol,
                number: port.first,
            };
            let (labels, ports) = (workload.labels.clone(), workload.ports.iter().map(named));
            let pod = index.pod_in(&workload.id.namespace);
            (workload.id.clone(), PodEndpoint { labels, ports: ports.collect(), ..pod })
        });
        let mut declared = Declared { operands: operands.collect(), ..Declared::default() };
        let to_missing_services = derivation.gaps.iter().filter(|gap| {
            gap.port.is_some() && matches!(gap.destination, EdgeEnd::Unknown(Unknown::Host(_)))
        });
        let edges = derivation.edges.iter().filter(is_wanted).chain(to_missing_services);
        for edge in edges.filter(|edge| needs_verdict(edge)) {
            let connection = connection(edge);
            if connection.is_none() || is_service_without_pods(&derivation, &edge.destination) {
                declared.unchecked.extend(unchecked_connections(&derivation, edge));
            }
            declared.connections.extend(connection);
        }
        declared
    }

    /// Leaves out what only repeats the template of its owner, which is most of a cluster.
    fn add(&mut self, mut value: Value) {
        if let Some(items) = take_items(&mut value) {
            return items.into_iter().for_each(|item| self.add(item));
        }
        let is_made_from_template =
            matches!(value["kind"].as_str(), Some("Pod" | "ReplicaSet" | "Job"))
                && matches!(
                    value["metadata"]["ownerReferences"][0]["kind"].as_str(),
                    Some(
                        "CronJob"
                            | "DaemonSet"
                            | "Deployment"
                            | "Job"
                            | "ReplicaSet"
                            | "StatefulSet"
                    )
                );
        // A policy gives only hints, and finding them costs more than all the rest.
        let is_policy = value["kind"] == "NetworkPolicy";
        if !is_made_from_template && !is_policy && value["metadata"]["name"].is_string() {
            let namespace = value["metadata"]["namespace"].as_str();
            let namespace = namespace.map_or_else(|| self.namespace.clone(), Arc::from);
            self.documents.objects.push(Document { file: "".into(), line: 0, namespace, value });
        }
    }
}

/// False for guesses, and for what the preflight checks in other ways.
fn needs_verdict(edge: &Edge) -> bool {
    !(edge.is_hint() || edge.has_rule(Rule::Dns) || edge.has_rule(Rule::Sidecar))
}

fn is_service_without_pods(derivation: &Derivation<'_>, end: &EdgeEnd) -> bool {
    let EdgeEnd::Workload(id) = end else { return false };
    derivation.workloads.get(id).is_some_and(|workload| workload.origin == Origin::Service)
}

/// The edge, as each of its workloads sees it.
fn unchecked_connections(derivation: &Derivation<'_>, edge: &Edge) -> Vec<UncheckedConnection> {
    let ports = netenf_derive::audit::to_set(edge.port);
    let sides = [
        (Direction::Egress, &edge.source, &edge.destination),
        (Direction::Ingress, &edge.destination, &edge.source),
    ];
    let connections = sides.into_iter().filter_map(|(direction, end, peer)| {
        let EdgeEnd::Workload(workload) = end else { return None };
        let stand_ins = if *peer == EdgeEnd::Symbol(Symbol::WebhookClients) {
            vec![Endpoint::api_server()]
        } else {
            netenf_derive::audit::endpoints(derivation, peer).unwrap_or_default()
        };
        let (workload, ports, text) = (workload.clone(), ports.clone(), edge.to_string());
        Some(UncheckedConnection { workload, direction, ports, stand_ins, text })
    });
    connections.collect()
}

fn connection(edge: &Edge) -> Option<DeclaredConnection> {
    let server = pattern(&edge.destination)?;
    // The cluster's objects have the port of the API server.
    let usual = (server == EndpointPattern::ApiServer).then_some((Protocol::Tcp, 443));
    Some(DeclaredConnection {
        client: pattern(&edge.source)?,
        server,
        transport: edge.port.map(|port| (port.protocol, port.first)).or(usual)?,
        host: host(edge),
        place: edge.evidence.first()?.field(),
    })
}

fn host(edge: &Edge) -> Host {
    let (addresses, names): (Vec<&str>, Vec<&str>) =
        edge.hosts().partition(|host| host.parse::<IpAddr>().is_ok());
    let is_scrape = edge.evidence.iter().all(|evidence| evidence.rule == Rule::Scrape);
    if names.is_empty() && (is_scrape || !addresses.is_empty()) {
        return Host::Address;
    }
    let names = names.into_iter().filter(|name| DomainName::parse(name).is_some());
    let names: Vec<String> = names.map(str::to_ascii_lowercase).collect();
    if names.is_empty() { Host::Unknown } else { Host::Names(names) }
}

fn pattern(end: &EdgeEnd) -> Option<EndpointPattern> {
    match end {
        EdgeEnd::Workload(workload) => Some(EndpointPattern::from_workload(workload)),
        EdgeEnd::Block(block) => Some(EndpointPattern::IpBlock(*block)),
        EdgeEnd::DomainName(name) => Some(EndpointPattern::DomainName(name.clone())),
        EdgeEnd::Symbol(Symbol::ApiServer) => Some(EndpointPattern::ApiServer),
        EdgeEnd::World | EdgeEnd::Symbol(Symbol::NodePortClients | Symbol::InternalClients) => {
            Some(EndpointPattern::World)
        }
        _ => None,
    }
}
