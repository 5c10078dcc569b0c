//! The connections that the cluster's objects declare, as `derive` finds them.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead};
use std::sync::Arc;

use netenf_analysis::connection::restricted_probes;
use netenf_analysis::endpoint::{EndpointPattern, endpoint_name};
use netenf_analysis::preflight::{Certainty, DeclaredConnection, Host, control_plane_calls};
use netenf_analysis::query::qualified_name;
use netenf_analysis::unchecked::{
    UncheckedConnection, UncheckedKind, UnreadAddress, UnroutableCall, Unseen,
};
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_objects::object::{Detail, RawEntry, may_declare, read_documents, take_items};
use netenf_policy::{Direction, Endpoint, NamedPort, PodEndpoint, Protocol, SIDECAR_PORTS};
use serde_json::Value;

use crate::rules::find_connections;
use crate::rules::ingress_controller::serves_routes;
use crate::rules::unrendered::target_namespace;
use crate::{
    Confidence, Derivation, Document, Documents, Edge, EdgeEnd, Evidence, Options, Origin, Plugin,
    Rule, Scope, Symbol, Unknown,
};
use netenf_analysis::shared_rule::is_scraper;

mod change;
mod difference;
mod questions;
mod rename;
mod replicas;
mod solver;
mod unseen;

pub use difference::Applied;

/// Stands for the file of these objects.
const LOCATION: &str = "the cluster's objects";

/// The objects that may declare connections.
#[derive(Debug)]
pub struct Declarations {
    documents: Documents,
    /// The namespace of objects without one.
    namespace: Arc<str>,
    /// The workloads that a release lets grow beyond one pod.
    growing: BTreeMap<Workload, replicas::Growth>,
    /// Whether the user may not read the ConfigMaps of all namespaces.
    pub lacks_settings: bool,
}

/// What objects declare.
#[derive(Debug, Default)]
pub struct Declared {
    /// The connections that can be evaluated.
    pub connections: Vec<DeclaredConnection>,
    /// The workloads that operators will create for custom resources, each with a pod.
    pub operands: Vec<(Workload, PodEndpoint)>,
    /// The others.
    pub unchecked: Vec<UncheckedConnection>,
    /// What is known about the ends that are not among the objects.
    pub unseen: Unseen,
    /// The calls that reach no pod, whatever the policies are.
    pub unroutable: BTreeSet<UnroutableCall>,
    /// The Secrets and ConfigMaps from which workloads may take addresses, and that were not read.
    pub unread_addresses: Vec<UnreadAddress>,
    /// The scrapers and ingress controllers.
    pub discovering: BTreeSet<Workload>,
}

/// What the connections are found for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    Audit,
    Preflight,
    Operands,
}

/// The scrapers and ingress controllers that labels show. Every namespace may get calls from them.
pub fn shared_clients(index: &Index) -> BTreeSet<Workload> {
    let lasting = index.top_workloads().filter(|workload| !workload.is_short_lived());
    let is_shared = |workload: &&Workload| {
        index.labels(workload).is_some_and(|labels| is_scraper(&labels) || serves_routes(&labels))
    };
    lasting.filter(is_shared).cloned().collect()
}

impl Declarations {
    /// No objects yet. Those without a namespace belong to `namespace`.
    pub fn new(namespace: Option<&str>) -> Self {
        let namespace = namespace.unwrap_or("default").into();
        Self {
            documents: Documents::default(),
            namespace,
            growing: BTreeMap::new(),
            lacks_settings: false,
        }
    }

    /// The connections that a preflight asks about, including guessed ones and those of further replicas.
    pub fn to_expected(&self, index: &Index) -> Declared {
        self.derive(index, Purpose::Preflight, Vec::new())
    }

    /// The connections of today's pods, and the workloads of operators that are not in `index` yet.
    pub fn to_declared(&self, index: &Index) -> Declared {
        let mut declared = self.derive(index, Purpose::Audit, control_plane_calls(index));
        declared
            .unchecked
            .extend(index.top_workloads().flat_map(|workload| probes(index, workload)));
        declared
    }

    /// The releases of Flux, Argo CD and k3s, each in the namespace of its pods.
    pub fn releases(&self) -> impl Iterator<Item = Workload> {
        self.documents.objects.iter().filter_map(|document| {
            Some(Workload::new(target_namespace(document)?, document.kind(), document.name()))
        })
    }

    /// Only [`Declared::operands`].
    pub fn into_operands(mut self, index: &Index) -> Vec<(Workload, PodEndpoint)> {
        self.documents.objects.retain(|document| {
            document.group().contains('.') && !document.group().ends_with(".k8s.io")
        });
        if self.documents.objects.is_empty() {
            Vec::new()
        } else {
            self.derive(index, Purpose::Operands, Vec::new()).operands
        }
    }

    fn derivation(&self) -> Option<Derivation<'_>> {
        // The network plugin decides about rules, and not about connections.
        let options = Options {
            enforcer: Plugin::named("calico"),
            cluster_domain: String::new(),
            reads_releases: true,
            ..Options::default()
        };
        let (derivation, _) = find_connections(&self.documents, &[], &options).ok()?;
        Some(derivation)
    }

    fn derive(
        &self,
        index: &Index,
        purpose: Purpose,
        of_sidecars: Vec<DeclaredConnection>,
    ) -> Declared {
        let Some(derivation) = self.derivation() else { return Declared::default() };
        let operands = derivation.workloads.values().filter(|workload| {
            matches!(workload.origin, Origin::Operand)
                && !workload.is_host_network
                && (purpose != Purpose::Preflight || !solver::is_solver(workload))
                && index.selected_by(&workload.id.namespace, &workload.selector).is_empty()
        });
        let operands = operands.map(|workload| (workload.id.clone(), operand_pod(workload, index)));
        let mut declared = Declared { operands: operands.collect(), ..Declared::default() };
        declared.connections = of_sidecars;
        let sidecars: Vec<_> =
            declared.connections.iter().map(|call| call.client.clone()).collect();
        let mut ends = unseen::Ends::new(&derivation, &self.documents.objects, index);
        let unseen_calls = derivation.unseen_calls.iter().filter(|edge| !edge.is_hint());
        for edge in unseen_calls.flat_map(|edge| with_running_ends(edge, &derivation, index)) {
            ends.add(&edge);
        }
        let to_unknown_hosts = derivation.gaps.iter().filter(|gap| is_to_unknown_host(gap));
        let client_ports = questions::ClientPorts::new(&derivation, index, &self.growing);
        let is_wanted = |edge: &&Edge| match purpose {
            Purpose::Audit => !edge.is_for_more_replicas(),
            Purpose::Preflight => {
                !client_ports.contain(edge) && !solver::has_solver(&derivation, edge)
            }
            Purpose::Operands => false,
        };
        let edges = derivation.edges.iter().filter(is_wanted).chain(to_unknown_hosts);
        // Each cluster binds some roles to all accounts.
        let is_for_all_accounts = |edge: &Edge| edge.is_hint() && edge.has_rule(Rule::RoleBinding);
        let edges = edges.filter(|edge| !edge.is_dns() && !is_for_all_accounts(edge));
        for edge in edges.flat_map(|edge| with_running_ends(edge, &derivation, index)) {
            let edge = &*edge;
            let mut add = |edge: &Edge, kind| {
                declared.unchecked.extend(unchecked_connections(&derivation, edge, kind));
            };
            if edge.has_rule(Rule::Sidecar) {
                if !pattern(&edge.source).is_some_and(|client| sidecars.contains(&client)) {
                    add(edge, UncheckedKind::Mesh);
                }
            } else if is_guess(edge) {
                add(edge, UncheckedKind::Guess);
            } else {
                let connection = connection(edge);
                if connection.is_none()
                    || is_to_unknown_host(edge)
                    || is_service_without_pods(&derivation, &edge.destination)
                {
                    let is_to_sidecar = edge.has_rule(Rule::Scrape)
                        && edge.port.is_some_and(|port| SIDECAR_PORTS.contains(&port.first));
                    if !is_to_sidecar && !is_to_unknown_host(edge) {
                        ends.add(edge);
                    }
                    add(
                        edge,
                        if is_to_sidecar { UncheckedKind::Mesh } else { UncheckedKind::Incomplete },
                    );
                }
                declared.connections.extend(connection);
            }
        }
        if purpose == Purpose::Preflight {
            let mut scrapers = questions::scrapers_of_annotations(&derivation);
            if self.lacks_settings {
                scrapers.extend(questions::configurable_scrapers(&derivation));
            }
            declared.connections.extend(questions::guesses(
                &derivation,
                &client_ports,
                &scrapers,
                index,
            ));
            solver::add_calls(&derivation, &self.documents.objects, index, &mut declared);
            self.name_autoscalers(&mut declared.connections);
            declared.discovering = questions::discovering(&derivation, index);
        }
        declared.unseen = ends.unseen;
        declared.unread_addresses = derivation.unread_addresses;
        declared.unroutable = derivation.unroutable;
        declared.unroutable.retain(|call| call.is_confirmed_by(index));
        declared
    }

    /// Adds the objects of a JSON or YAML text.
    pub fn read(&mut self, text: impl BufRead) -> io::Result<()> {
        read_documents(LOCATION, text, Detail::Declared, &mut |entry| {
            if let RawEntry::Document { value, .. } = entry {
                self.add(value);
            }
        })
    }

    /// The calls that these objects declare once `manifests` are applied, without guesses.
    pub fn calls_beside(&self, manifests: &Documents, options: &Options) -> Vec<Edge> {
        if self.is_empty() {
            return Vec::new();
        }
        let mut all = manifests.clone();
        all.add_running(self.documents.clone());
        let options =
            Options { enforcer: Some(Plugin::OTHER), scope: Scope::Workload, ..options.clone() };
        let Ok((Derivation { mut edges, workloads, .. }, _)) =
            find_connections(&all, &[], &options)
        else {
            return Vec::new();
        };
        edges.retain_mut(|edge| {
            edge.evidence.retain(|evidence| {
                let names_server = matches!(
                    evidence.rule,
                    Rule::Address | Rule::Route | Rule::Scrape | Rule::Webhook
                );
                names_server
                    && *evidence.file == *LOCATION
                    && evidence.confidence != Confidence::Hint
            });
            !edge.evidence.is_empty()
        });
        // The pods of a custom resource are those of the workloads that its operator has created.
        let with_running_client = |edge: Edge| {
            let EdgeEnd::Workload(client) = &edge.source else { return vec![edge] };
            let Some(operand) =
                workloads.get(client).filter(|workload| workload.origin == Origin::Operand)
            else {
                return vec![edge];
            };
            let running = workloads.values().filter(|workload| {
                workload.origin == Origin::Manifest
                    && workload.id.namespace == client.namespace
                    && operand.selector.matches(&workload.labels)
            });
            let edges: Vec<_> = running
                .map(|workload| Edge {
                    source: EdgeEnd::Workload(workload.id.clone()),
                    ..edge.clone()
                })
                .collect();
            if edges.is_empty() { vec![edge] } else { edges }
        };
        edges.into_iter().flat_map(with_running_client).collect()
    }

    /// Adds an object or a list, except what only repeats its owner's template: most of a cluster.
    pub fn add(&mut self, value: Value) {
        self.add_in(value, None);
    }

    /// Like [`Self::add`], with another namespace for objects without one.
    pub fn add_in(&mut self, mut value: Value, namespace: Option<&str>) {
        if let Some(items) = take_items(&mut value) {
            return items.into_iter().for_each(|item| self.add_in(item, namespace));
        }
        let has_name =
            ["name", "generateName"].iter().any(|field| value["metadata"][field].is_string());
        if may_declare(&value) && has_name {
            let namespace = value["metadata"]["namespace"].as_str().or(namespace);
            let namespace = namespace.map_or_else(|| self.namespace.clone(), Arc::from);
            self.documents.objects.push(Document {
                file: LOCATION.into(),
                line: 0,
                namespace,
                value,
            });
        }
    }
}

/// A pod that an operator will create.
fn operand_pod(operand: &crate::Workload<'_>, index: &Index) -> PodEndpoint {
    let ports = operand.ports.iter().map(|(name, port)| NamedPort {
        name: name.as_str().into(),
        protocol: port.protocol,
        number: port.first,
    });
    let pod = index.pod_in(&operand.id.namespace);
    PodEndpoint { labels: operand.labels.clone(), ports: ports.collect(), ..pod }
}

/// The edge, with the workloads that an operator has created in place of its custom resource.
fn with_running_ends<'a>(
    edge: &'a Edge,
    derivation: &Derivation<'_>,
    index: &Index,
) -> Vec<Cow<'a, Edge>> {
    let running = |end: &EdgeEnd| {
        // A monitor is meant for the only scraper that there is.
        if *end == EdgeEnd::Symbol(Symbol::Monitoring)
            && certainty(edge) > Certainty::Possible
            && let [scraper @ EdgeEnd::Workload(id)] = derivation.bind(end)[..]
            && index.has_workload(id)
        {
            return Some(vec![scraper.clone()]);
        }
        let EdgeEnd::Workload(id) = end else { return None };
        let operand =
            derivation.workloads.get(id).filter(|workload| workload.origin == Origin::Operand)?;
        let selected = index.selected_by(&id.namespace, &operand.selector);
        (!selected.is_empty()).then(|| selected.into_iter().map(EdgeEnd::Workload).collect())
    };
    let (sources, destinations) = (running(&edge.source), running(&edge.destination));
    if sources.is_none() && destinations.is_none() {
        return vec![Cow::Borrowed(edge)];
    }
    let destinations = destinations.unwrap_or_else(|| vec![edge.destination.clone()]);
    let mut edges = Vec::new();
    for source in sources.unwrap_or_else(|| vec![edge.source.clone()]) {
        for destination in destinations.iter().cloned() {
            edges.push(Cow::Owned(Edge { source: source.clone(), destination, ..edge.clone() }));
        }
    }
    edges
}

fn probes(index: &Index, workload: &Workload) -> impl Iterator<Item = UncheckedConnection> {
    restricted_probes(index, workload).into_iter().map(|(client, port)| UncheckedConnection {
        kind: UncheckedKind::Mesh,
        workload: workload.clone(),
        direction: Direction::Ingress,
        ports: crate::verdicts::to_set(Some(crate::Port::tcp(port))),
        text: format!("{} -> {} {port}/TCP", endpoint_name(&client), qualified_name(workload)),
        stand_ins: vec![client],
        names: Vec::new(),
        place: "its probes".to_owned(),
        certainty: Certainty::Certain,
        fix: "in Istio's ambient mode the kubelet's probes have this address, so allow it",
    })
}

fn is_guess(edge: &Edge) -> bool {
    edge.is_hint()
        || (is_to_unknown_host(edge) && edge.port.is_none() && edge.host() == Host::Unknown)
}

fn is_to_unknown_host(edge: &Edge) -> bool {
    matches!(edge.destination, EdgeEnd::Unknown(Unknown::Host(_)))
}

fn is_service_without_pods(derivation: &Derivation<'_>, end: &EdgeEnd) -> bool {
    let EdgeEnd::Workload(id) = end else { return false };
    derivation.workloads.get(id).is_some_and(|workload| workload.origin == Origin::Service)
}

/// The edge, as each of its workloads sees it.
fn unchecked_connections(
    derivation: &Derivation<'_>,
    edge: &Edge,
    kind: UncheckedKind,
) -> Vec<UncheckedConnection> {
    let mut ports = crate::verdicts::to_set(edge.port);
    let fix = match edge.port {
        _ if kind == UncheckedKind::Mesh => "the mesh needs it, so allow this port",
        _ if kind == UncheckedKind::Guess => "this is a guess; see kubectl netenf derive --explain",
        Some(port) if is_to_unknown_host(edge) => {
            ports.insert(port.protocol, 1..=u16::MAX);
            "the Service and its target port are unknown; add it with --cluster-state"
        }
        None if is_to_unknown_host(edge) => {
            "add the port to the address, or the Service with --cluster-state"
        }
        _ => "check that a rule allows it",
    };
    let sides = [
        (Direction::Egress, &edge.source, &edge.destination),
        (Direction::Ingress, &edge.destination, &edge.source),
    ];
    let connections = sides.into_iter().filter_map(|(direction, end, peer)| {
        let EdgeEnd::Workload(workload) = end else { return None };
        let stand_ins = if *peer == EdgeEnd::Symbol(Symbol::WebhookClients) {
            vec![Endpoint::api_server()]
        } else {
            // An unknown Prometheus is allowed if every pod is.
            let any_pod =
                (*peer == EdgeEnd::Symbol(Symbol::Monitoring)).then_some(&EdgeEnd::AllPods);
            [peer]
                .into_iter()
                .chain(any_pod)
                .find_map(|end| crate::verdicts::endpoints(derivation, end))
                .unwrap_or_default()
        };
        let (workload, ports, text) = (workload.clone(), ports.clone(), edge.to_string());
        Some(UncheckedConnection {
            kind,
            workload,
            direction,
            ports,
            stand_ins,
            names: match edge.host() {
                Host::Names(names, _) if direction == Direction::Egress && edge.port.is_none() => {
                    names
                }
                Host::Names(..) | Host::Address | Host::ControlPlane | Host::Unknown => Vec::new(),
            },
            text,
            fix,
            place: edge.evidence.first()?.field(),
            certainty: certainty(edge),
        })
    });
    connections.collect()
}

fn connection(edge: &Edge) -> Option<DeclaredConnection> {
    let server = pattern(&edge.destination).or_else(|| missing_service(edge))?;
    // The cluster's objects have the port of the API server.
    let default_port = (server == EndpointPattern::ApiServer).then_some((Protocol::Tcp, 443));
    let field = edge.evidence.first()?.field();
    Some(DeclaredConnection {
        client: pattern(&edge.source)?,
        server,
        transport: edge.port.map(|port| (port.protocol, port.first)).or(default_port)?,
        host: edge.host(),
        place: if edge.is_for_more_replicas() {
            format!("{field} {}", crate::edge::IF_SCALED_UP)
        } else {
            field
        },
        certainty: certainty(edge),
        is_port_guessed: edge.evidence.iter().all(|evidence| {
            evidence.rule == Rule::Address
                && evidence
                    .matched
                    .rsplit(':')
                    .next()
                    .is_none_or(|port| port.parse::<u16>().is_err())
        }),
    })
}

fn certainty(edge: &Edge) -> Certainty {
    let of_evidence = |evidence: &Evidence| match (evidence.rule, evidence.confidence) {
        _ if evidence.shared_by.is_some() || evidence.may_be_unused => Certainty::Possible,
        (Rule::Scrape, _) if evidence.path.contains("annotations") => Certainty::Possible,
        (Rule::UnknownClients | Rule::ShippedPolicy | Rule::Replicas | Rule::Operand, _)
        | (_, Confidence::Hint) => Certainty::Possible,
        (Rule::RoleBinding | Rule::Scrape | Rule::Forwarding, _) | (_, Confidence::Name) => {
            Certainty::Likely
        }
        _ => Certainty::Certain,
    };
    edge.evidence.iter().map(of_evidence).max().unwrap_or(Certainty::Possible)
}

/// The Service that an edge names, if it is not among the objects. Only its lookup has a verdict.
fn missing_service(edge: &Edge) -> Option<EndpointPattern> {
    let EdgeEnd::Unknown(Unknown::Host(host)) = &edge.destination else { return None };
    Some(EndpointPattern::from_workload(&unseen::service_of(host, &edge.source)?))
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
