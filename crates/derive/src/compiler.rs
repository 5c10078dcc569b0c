//! Collects the edges and findings of all rules, and follows Services to their pods.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use netenf_analysis::unchecked::{UnreadAddress, UnroutableCall};
use netenf_objects::{Language, Plugin};
use netenf_policy::Protocol;

use crate::application::Application;
use crate::document::Document;
use crate::edge::{Confidence, Evidence};
use crate::finding::{Finding, FindingKind, Risk};
use crate::inventory::Inventory;
use crate::options::Options;
use crate::peer::{Binding, EdgeEnd, Symbol, Unknown, WorkloadId, describe, describe_labels};
use crate::port::Port;
use crate::service::{PortChoice, Service, ServicePort};
use crate::workload::{Origin, Workload};

mod gap;
mod host;
mod symbol;

use gap::Gap;
pub(crate) use host::Host;

/// How many Services of type `ExternalName` are followed; more are a loop.
const MAX_ALIASES: usize = 8;

/// The evidence for each client, server and port.
pub(crate) type Edges = BTreeMap<(EdgeEnd, EdgeEnd, Option<Port>), BTreeSet<Evidence>>;

pub(crate) struct Compiler<'a, 'b> {
    pub(crate) inventory: &'b Inventory<'a>,
    pub(crate) options: &'b Options,
    pub(crate) bindings: BTreeMap<Symbol, Vec<Binding>>,
    pub(crate) enforcer: Plugin,
    pub(crate) edges: Edges,
    gaps: Vec<Gap>,
    pub(crate) unseen_calls: Edges,
    pub(crate) unroutable: BTreeSet<UnroutableCall>,
    pub(crate) unread_addresses: BTreeSet<UnreadAddress>,
    pub(crate) applications: Vec<Application>,
    /// The ports and unknown peers for which an intent says that nothing is missing.
    pub(crate) ignored: BTreeSet<(WorkloadId, String)>,
    /// The hosts under which routes publish Services.
    pub(crate) public_hosts: BTreeSet<&'a str>,
    /// The workloads that name one of these hosts, each with the host.
    pub(crate) own_host_clients: BTreeSet<(WorkloadId, String)>,
    pub(crate) findings: BTreeSet<Finding>,
    /// The objects whose values a workload reads.
    pub(crate) read: BTreeSet<*const Document>,
}

// === impl Compiler ===

impl<'a, 'b> Compiler<'a, 'b> {
    pub(crate) fn new(
        inventory: &'b Inventory<'a>,
        options: &'b Options,
        enforcer: Plugin,
    ) -> Self {
        let bindings = symbol::bind(inventory, options);
        Self {
            inventory,
            options,
            bindings,
            enforcer,
            edges: BTreeMap::new(),
            gaps: Vec::new(),
            unseen_calls: Edges::new(),
            unroutable: BTreeSet::new(),
            unread_addresses: BTreeSet::new(),
            applications: Vec::new(),
            ignored: BTreeSet::new(),
            public_hosts: BTreeSet::new(),
            own_host_clients: BTreeSet::new(),
            findings: BTreeSet::new(),
            read: BTreeSet::new(),
        }
    }

    /// Adds an edge. Without a port, DNS and the API server get their own.
    pub(crate) fn add(
        &mut self,
        source: &EdgeEnd,
        destination: &EdgeEnd,
        port: Option<Port>,
        evidence: &Evidence,
    ) {
        let bound = |symbol| self.bindings.get(&symbol).into_iter().flatten().map(|it| it.port);
        let ports: BTreeSet<Option<Port>> = match (destination, port) {
            (EdgeEnd::Symbol(Symbol::Dns), None) => {
                let mut numbers: Vec<u16> =
                    bound(Symbol::Dns).map(|it| it.map_or(53, |it| it.first)).collect();
                numbers.extend(numbers.is_empty().then_some(53));
                let both =
                    |number| [Protocol::Udp, Protocol::Tcp].map(|it| Some(Port::new(it, number)));
                numbers.into_iter().flat_map(both).collect()
            }
            (EdgeEnd::Symbol(Symbol::ApiServer), None)
                if bound(Symbol::ApiServer).next().is_some() =>
            {
                bound(Symbol::ApiServer).map(|port| port.or(Some(Port::tcp(443)))).collect()
            }
            _ => BTreeSet::from([port]),
        };
        for port in ports {
            let key = (source.clone(), destination.clone(), port);
            self.edges.entry(key).or_default().insert(evidence.clone());
        }
    }

    /// Adds a call that gets no rule, since the pods of one end are not known.
    pub(crate) fn add_unseen(
        &mut self,
        source: &EdgeEnd,
        server: EdgeEnd,
        port: Option<Port>,
        evidence: &Evidence,
    ) {
        self.unseen_calls
            .entry((source.clone(), server, port))
            .or_default()
            .insert(evidence.clone());
    }

    /// Whether the whole namespace is one application, so that unknown pods in it need no rules.
    pub(crate) fn is_one_application(&self, namespace: &str) -> bool {
        self.applications
            .iter()
            .any(|application| *application.namespace == *namespace && application.is_namespace())
    }

    pub(crate) fn report(
        &mut self,
        kind: FindingKind,
        subject: impl fmt::Display,
        message: impl Into<String>,
    ) {
        self.findings.insert(Finding::new(kind, subject, message));
    }

    /// Like [`Self::report`], for a finding that puts only some connections at risk.
    pub(crate) fn report_risk(
        &mut self,
        risk: Risk,
        kind: FindingKind,
        subject: impl fmt::Display,
        message: impl Into<String>,
    ) {
        self.findings.insert(Finding::new(kind, subject, message).with_risk(risk));
    }

    /// Adds the edges from `source` to what stands behind a Service.
    pub(crate) fn connect(
        &mut self,
        source: &EdgeEnd,
        service: &Service<'a>,
        choice: PortChoice<'_>,
        evidence: &Evidence,
    ) {
        for (destination, port) in self.servers(source, service, choice, evidence) {
            self.add(source, &destination, port, evidence);
        }
    }

    /// Like [`Self::connect`], for a Service that a field names.
    pub(crate) fn connect_by_name(
        &mut self,
        source: &EdgeEnd,
        (namespace, name): (&str, &str),
        choice: PortChoice<'_>,
        evidence: &Evidence,
    ) {
        let evidence = evidence.clone().matching(format!("{namespace}/service/{name}"));
        match self.inventory.service(namespace, name) {
            Some(service) => self.connect(source, service, choice, &evidence),
            None => self.add_unknown_host(source, &evidence.matched, None, &evidence),
        }
    }

    /// The peers and pod ports behind a Service.
    pub(crate) fn servers(
        &mut self,
        source: &EdgeEnd,
        service: &Service<'a>,
        choice: PortChoice<'_>,
        evidence: &Evidence,
    ) -> Vec<(EdgeEnd, Option<Port>)> {
        let (asked, mut service) = (service, service);
        for _ in 0..MAX_ALIASES {
            let Some(alias) = service.external_name else {
                return self.endpoints(source, service, choice, evidence);
            };
            let alias = alias.trim_end_matches('.').to_ascii_lowercase();
            match self.resolve(&alias, "") {
                Host::Service { service: next, .. } => service = next,
                Host::Outside(peer) => {
                    let ports = dialed_ports(service, choice, &[]);
                    let ports = if ports.is_empty() {
                        vec![None]
                    } else {
                        ports.into_iter().map(Some).collect()
                    };
                    let peers = self.outside_names(asked, peer).into_iter();
                    return peers
                        .flat_map(|peer| ports.iter().map(move |port| (peer.clone(), *port)))
                        .collect();
                }
                Host::ApiServer => return vec![(EdgeEnd::Symbol(Symbol::ApiServer), None)],
                Host::UnknownService | Host::Other => break,
            }
        }
        let message =
            format!("the externalName of {} leads to no Service; correct it", service.describe());
        self.report_risk(Risk::Egress, FindingKind::Dangling, source, message);
        Vec::new()
    }

    /// Cilium matches the name that a pod asks for, which for an alias is that of the Service.
    fn outside_names(&self, alias: &Service<'_>, peer: EdgeEnd) -> Vec<EdgeEnd> {
        if self.enforcer.language != Language::Cilium || !matches!(peer, EdgeEnd::DomainName(_)) {
            return vec![peer];
        }
        let name =
            format!("{}.{}.svc.{}", alias.name, alias.namespace, self.options.cluster_domain);
        vec![peer, EdgeEnd::DomainName(name)]
    }

    fn endpoints(
        &mut self,
        source: &EdgeEnd,
        service: &Service<'a>,
        choice: PortChoice<'_>,
        evidence: &Evidence,
    ) -> Vec<(EdgeEnd, Option<Port>)> {
        let mut found = self.manual_endpoints(service, choice);
        for backend in service.backends.iter().map(|id| &self.inventory.workloads[id]) {
            let ports = if service.is_headless && !matches!(choice, PortChoice::Name(_)) {
                dialed_ports(service, choice, &backend.ports)
            } else {
                service
                    .chosen_ports(choice)
                    .iter()
                    .filter_map(|port| port.pod_port(backend))
                    .collect()
            };
            // Only its pods know the number of a named port.
            if ports.is_empty()
                && backend.origin == Origin::Service
                && !service.chosen_ports(choice).is_empty()
            {
                self.add_unseen(source, EdgeEnd::Workload(backend.id.clone()), None, evidence);
            }
            found.extend(
                ports.into_iter().map(|port| (EdgeEnd::Workload(backend.id.clone()), Some(port))),
            );
            self.report_unknown_backend(service, backend);
        }
        let lacks_pods = matches!(&service.backends[..], [only] if self.inventory.workloads[only].origin == Origin::Service);
        if (found.is_empty() || lacks_pods) && evidence.confidence != Confidence::Hint {
            self.unroutable.extend(unroutable_call(source, service, choice));
        }
        if found.is_empty() {
            let cause = match service.chosen_ports(choice).first() {
                _ if service.backends.is_empty() => "has no selector and no endpoints".to_owned(),
                Some(port) => format!("has no backend with a port named {}", port.target),
                None => "has no such port".to_owned(),
            };
            let message = format!(
                "{}: {} {cause} ({})",
                evidence.matched,
                service.describe(),
                evidence.place()
            );
            let finding =
                Finding::new(FindingKind::Dangling, source, message.trim_start_matches(": "));
            if service.backends.is_empty() {
                // Another controller may add the endpoints.
                self.add_gap(source, Unknown::Host(service.describe()), None, evidence, finding);
            } else {
                // The call fails without any policy too.
                self.findings.insert(finding.with_risk(Risk::None));
            }
        }
        found
    }

    fn manual_endpoints(
        &self,
        service: &Service<'a>,
        choice: PortChoice<'_>,
    ) -> Vec<(EdgeEnd, Option<Port>)> {
        let pod = |name: &str| {
            let mut workloads = self.inventory.workloads_in(&service.namespace);
            let pod = workloads.find(|it| (&*it.id.kind, &*it.id.name) == ("Pod", name))?;
            Some(EdgeEnd::Workload(pod.id.clone()))
        };
        let mut found = Vec::new();
        for endpoints in &service.endpoints {
            for port in
                service.chosen_ports(choice).into_iter().filter_map(|port| endpoints.port(port))
            {
                let peers = endpoints.addresses.iter();
                let peers =
                    peers.map(|(block, name)| name.and_then(pod).unwrap_or(EdgeEnd::Block(*block)));
                found.extend(peers.map(|peer| (peer, Some(port))));
            }
        }
        found
    }

    fn report_unknown_backend(&mut self, service: &Service<'a>, backend: &Workload<'a>) {
        if backend.origin == Origin::Service {
            let labels = describe_labels(&service.selector);
            let message = format!(
                "no known workload has the labels {labels}; its rules select any pod that gets them"
            );
            self.report(FindingKind::NoBackend, describe(&backend.id), message);
        }
    }
}

fn unroutable_call(
    source: &EdgeEnd,
    service: &Service<'_>,
    choice: PortChoice<'_>,
) -> Option<UnroutableCall> {
    let EdgeEnd::Workload(client) = source else { return None };
    let port = match (service.chosen_ports(choice).first(), choice) {
        (Some(listed), _) => listed.port,
        (None, PortChoice::Number(number)) => Port::tcp(number),
        (None, PortChoice::Exact(port)) => port,
        (None, PortChoice::All | PortChoice::Name(_)) => return None,
    };
    let service = WorkloadId::new(service.namespace.clone(), "Service", &*service.name);
    Some(UnroutableCall { client: client.clone(), service, transport: (port.protocol, port.first) })
}

/// The ports that a client reaches if no proxy translates them.
fn dialed_ports(
    service: &Service<'_>,
    choice: PortChoice<'_>,
    pod_ports: &[(String, Port)],
) -> Vec<Port> {
    let pod_ports = pod_ports.iter().map(|(_, port)| *port);
    let listed = service.chosen_ports(choice).into_iter().map(|port: &ServicePort| port.port);
    match choice {
        PortChoice::Exact(port) => vec![port],
        PortChoice::Name(_) => listed.collect(),
        PortChoice::All => listed.chain(pod_ports).collect(),
        PortChoice::Number(number) => {
            let known: Vec<Port> =
                listed.chain(pod_ports.filter(|port| port.first == number)).collect();
            if known.is_empty() { vec![Port::tcp(number)] } else { known }
        }
    }
}
