//! Finds the rules that policies lack for the connection of a query. It never changes a deny rule.

use std::collections::BTreeSet;

use netenf_learn::{ClusterLookup as _, Workload};
use netenf_policy::address_range::AddressRange;
use netenf_policy::dns::DomainName;
use netenf_policy::{
    DecisionReason, Direction, Endpoint, Layer, MeshMode, Protocol, Selector, TransportSet,
};
use netenf_proposals::backend::Target;

use super::destination::Target as Destination;
use super::peer_group::{PeerGroup, resolve};
use super::{MissingRule, Query, QueryContext, SelectingPolicy, Subject};
use crate::connection::denied_end::DeniedEnd;
use crate::connection::dns::{Dns, DnsVerdict};
use crate::connection::{Call, CallEnds, HopEnd, Route, Via};
use crate::endpoint::endpoint_name;
use crate::error::QueryError;
use crate::reachability::{LinkEndpoint, Reachability};

/// What it takes to allow a connection.
#[derive(Debug, Default)]
pub struct Opening {
    /// The rules to add; none if the connection is allowed.
    pub rules: Vec<MissingRule>,
    /// Why no added rule can allow it.
    pub obstacles: BTreeSet<String>,
    /// What the rules leave denied.
    pub notes: BTreeSet<String>,
    clients: Vec<PeerGroup>,
    servers: Vec<Server>,
}

/// Servers of a query that need the same rules.
#[derive(Debug)]
struct Server {
    group: PeerGroup,
    transport: (Protocol, u16),
}

/// A call between two groups.
#[derive(Clone, Copy)]
struct GroupCall<'a> {
    client: &'a PeerGroup,
    server: &'a PeerGroup,
    transport: (Protocol, u16),
}

struct Finder<'a> {
    context: &'a QueryContext<'a>,
    reach: &'a Reachability,
    workloads: Vec<(Workload, Vec<Endpoint>)>,
    dns: Dns<'a>,
    opening: Opening,
}

// === impl Query ===

impl Query {
    /// The rules that each end and each hop lack. A server that is called by name also needs DNS.
    pub fn opening(
        &self,
        context: &QueryContext<'_>,
        reach: &Reachability,
    ) -> Result<Opening, QueryError> {
        let (index, workloads) = (context.index, context.workloads_with_endpoints());
        let sources = resolve(context, reach, &self.from)?;
        let clients = PeerGroup::split(index, &workloads, Some(&self.from), sources);
        let mut servers = Vec::new();
        for (destination, port) in &self.targets {
            let (pattern, endpoints) = match destination {
                Destination::Endpoint(endpoint) => (None, vec![endpoint.clone()]),
                Destination::Pattern(pattern) => (Some(pattern), resolve(context, reach, pattern)?),
            };
            let groups = PeerGroup::split(index, &workloads, pattern, endpoints);
            servers.extend(
                groups.into_iter().map(|group| Server { group, transport: (self.protocol, *port) }),
            );
        }
        let dns = Dns::new(index, reach, index.dns());
        let mut finder = Finder { context, reach, workloads, dns, opening: Opening::default() };
        let mut denials = Vec::new();
        for client in &clients {
            for server in &servers {
                let call = GroupCall { client, server: &server.group, transport: server.transport };
                denials.push(finder.add_call(call, &self.via));
                finder.add_lookup(call, self.name.is_some());
            }
        }
        // A deny rule for a part of a range, such as the metadata service, is meant to stay.
        let is_range = |group: &PeerGroup| matches!(group.targets[..], [Target::Block(block)] if block.prefix_len() < block.max_prefix_len());
        let has_range =
            clients.iter().chain(servers.iter().map(|server| &server.group)).any(is_range);
        let mut opening = finder.opening;
        if has_range && denials.iter().any(Vec::is_empty) {
            let denials = denials.into_iter().flatten();
            opening
                .notes
                .extend(denials.map(|denial| format!("some addresses stay denied: {denial}")));
        } else {
            let describe = |denial| format!("{denial}, and an added rule cannot change that");
            opening.obstacles.extend(denials.into_iter().flatten().map(describe));
        }
        Ok(Opening { clients, servers, ..opening })
    }
}

// === impl Opening ===

impl Opening {
    /// The ports between two ends that the query asks for.
    pub fn asked_ports(&self, source: &LinkEndpoint, destination: &LinkEndpoint) -> TransportSet {
        let mut ports = TransportSet::default();
        let servers: Vec<&PeerGroup> = self.servers.iter().map(|server| &server.group).collect();
        if contains(&Vec::from_iter(&self.clients), source) && contains(&servers, destination) {
            for Server { transport: (protocol, port), .. } in &self.servers {
                ports.insert(*protocol, *port..=*port);
            }
        }
        ports
    }
}

// === impl Finder ===

impl Finder<'_> {
    /// Adds the missing rules of a call, and returns the rules that deny it, in words.
    fn add_call(&mut self, between: GroupCall<'_>, via: &Via) -> Vec<String> {
        let (index, transport) = (self.context.index, between.transport);
        let (clients, servers) = (&between.client.endpoints[..], &between.server.endpoints[..]);
        let ways = match via {
            Via::Address => Via::declared(index, CallEnds { clients, servers }, transport, &[]),
            Via::Service { .. } | Via::Recording | Via::MeshRecording => vec![via.clone()],
        };
        let mut denials = Vec::new();
        for via in &ways {
            let call = Call { clients, servers, transport, via };
            for end in Route::new(index, self.context.trust_domain, call).denied_ends(self.reach) {
                let is_isolated = matches!(end.reason, DecisionReason::Isolated(_));
                let denial = format!("{}: {}", end.direction.name(), end.reason);
                // An added rule helps where no rule matches. It does not help against a deny rule.
                if is_isolated && !end.subjects.is_empty() {
                    self.add_end(&end, between);
                } else if end.is_certain {
                    denials.push(denial);
                } else {
                    self.opening.notes.insert(format!("it may stay denied: {denial}"));
                }
            }
        }
        denials
    }

    fn add_end(&mut self, end: &DeniedEnd, call: GroupCall<'_>) {
        let GroupCall { client, server, transport } = call;
        let (own, other) = end.direction.subject_and_peer(client, server);
        let subject = match end.needed.first().map(|rule| &rule.subject) {
            Some(HopEnd::Proxy(namespace, labels)) => Some(Subject {
                namespace: namespace.clone(),
                name: "waypoint".into(),
                title: format!("the waypoint in {namespace}"),
                selector: Selector::of_labels(labels.clone()),
            }),
            None | Some(HopEnd::Own | HopEnd::Service(..) | HopEnd::Address(_)) => {
                own.subject(self.context.index)
            }
        };
        let Some(subject) = subject else { return self.add_obstacle(own) };
        let rule = self.rule(end.layer, end.direction, subject, &end.subjects, transport);
        if end.layer == Layer::Mesh {
            // A client outside the mesh, or one that skips its proxy, has no identity to name.
            let pod = client.endpoints[0].as_pod();
            let pod =
                pod.filter(|pod| pod.traits.mesh != Some(MeshMode::Outside) && !end.is_unproxied);
            return self
                .add(MissingRule { identity: pod.and_then(|pod| pod.identity.clone()), ..rule });
        }
        for needed in &end.needed {
            let peers = match &needed.peer {
                HopEnd::Own => other.targets.clone(),
                HopEnd::Address(_) if matches!(other.targets[..], [Target::Extended(_)]) => {
                    other.targets.clone()
                }
                HopEnd::Address(address) => vec![Target::Block((*address).into())],
                HopEnd::Proxy(namespace, labels) | HopEnd::Service(namespace, labels) => {
                    vec![Target::Pods(namespace.clone(), Selector::of_labels(labels.clone()))]
                }
            };
            if peers.is_empty() {
                self.add_obstacle(other);
            }
            for peer in peers {
                self.add(MissingRule {
                    peer,
                    ports: vec![(transport.0, needed.port)],
                    ..rule.clone()
                });
            }
        }
    }

    /// Adds what the client lacks to resolve the name of the server, or to use it as its DNS server.
    fn add_lookup(&mut self, call: GroupCall<'_>, is_named: bool) {
        let GroupCall { client, server, transport } = call;
        let Some(pod) = client.endpoints.first().filter(|pod| pod.as_pod().is_some()) else {
            return;
        };
        let index = self.context.index;
        let is_denied =
            matches!(self.dns.evaluate(&self.reach.prepare(pod.clone())), DnsVerdict::Denied(..));
        let mut resolvers = Vec::new();
        for (endpoint, port) in self.dns.endpoints() {
            let groups = PeerGroup::split(index, &self.workloads, None, vec![endpoint.clone()]);
            resolvers.extend(groups.into_iter().map(|group| (group, port)));
        }
        let is_dns = resolvers
            .iter()
            .any(|(group, port)| group.targets == server.targets && *port == transport.1);
        // A call to an address needs no lookup, so DNS is not opened unasked.
        if is_denied && !is_named && !is_dns {
            let name =
                client.subject(index).map_or_else(|| endpoint_name(pod), |subject| subject.title);
            self.opening.notes.insert(format!(
                "{name} cannot use DNS; if it calls by name, give --to a Service, such as svc/NAME:PORT"
            ));
            return;
        }
        let lookups = self.proxy_lookups(pod, server);
        for (resolver, port) in &resolvers {
            for protocol in [Protocol::Udp, Protocol::Tcp] {
                if is_denied {
                    let lookup =
                        GroupCall { client, server: resolver, transport: (protocol, *port) };
                    let denials = self.add_call(lookup, &Via::Address);
                    self.opening
                        .notes
                        .extend(denials.iter().map(|denial| format!("DNS stays denied: {denial}")));
                }
                if let (Some(subject), Some(_)) = (client.subject(index), &lookups) {
                    let rule = self.rule(
                        Layer::Network,
                        Direction::Egress,
                        subject,
                        &client.endpoints,
                        (protocol, *port),
                    );
                    for peer in resolver.targets.iter().cloned() {
                        self.add(MissingRule { peer, lookups: lookups.clone(), ..rule.clone() });
                    }
                }
            }
        }
    }

    /// What Cilium's DNS proxy must pass so that a rule for the name of `server` works; `None` if it does
    /// already, or if no such rule is needed.
    fn proxy_lookups(&self, pod: &Endpoint, server: &PeerGroup) -> Option<String> {
        let [Target::DomainName(name)] = &server.targets[..] else { return None };
        let (allowed, domain) = (self.context.index.allowed_lookups(pod), DomainName::parse(name)?);
        if allowed.is_empty() {
            let has_rule = self.opening.rules.iter().any(|rule| rule.peer == server.targets[0]);
            // A shorter list would refuse the names that the pod has looked up so far.
            return if has_rule { Some("*".to_owned()) } else { None };
        }
        if allowed.iter().any(|pattern| pattern.matches(&domain)) {
            None
        } else {
            Some(name.clone())
        }
    }

    /// A rule of `subject` for every peer, which the caller narrows.
    fn rule(
        &self,
        layer: Layer,
        direction: Direction,
        subject: Subject,
        pods: &[Endpoint],
        transport: (Protocol, u16),
    ) -> MissingRule {
        MissingRule {
            layer,
            direction,
            policies: SelectingPolicy::of_subject(
                self.reach,
                &self.workloads,
                layer,
                direction,
                &subject,
                pods,
            ),
            subject,
            peer: Target::Anywhere,
            identity: None,
            ports: vec![transport],
            lookups: None,
        }
    }

    /// Adds a rule, or its ports to the one for the same ends.
    fn add(&mut self, rule: MissingRule) {
        let Some(known) = self.opening.rules.iter_mut().find(|known| known.has_same_ends(&rule))
        else {
            return self.opening.rules.push(rule);
        };
        known.lookups = known.lookups.take().or(rule.lookups);
        for port in rule.ports {
            if !known.ports.contains(&port) {
                known.ports.push(port);
            }
        }
    }

    fn add_obstacle(&mut self, group: &PeerGroup) {
        let name = endpoint_name(&group.endpoints[0]);
        self.opening.obstacles.insert(match group.endpoints[0] {
            Endpoint::DomainName(_) => {
                format!("only Cilium's policies can name {name}; give its addresses or a CIDR")
            }
            Endpoint::Pod(_) => {
                format!("{name} has no lasting label by which a rule could select it")
            }
            Endpoint::Address(_)
            | Endpoint::Node { .. }
            | Endpoint::Foreign(_)
            | Endpoint::Unknown => {
                format!("the addresses of {name} are unknown; give them instead")
            }
        });
    }
}

/// Whether all that `end` stands for is among `groups`.
fn contains(groups: &[&PeerGroup], end: &LinkEndpoint) -> bool {
    let endpoints = || groups.iter().flat_map(|group| &group.endpoints);
    let targets = || groups.iter().flat_map(|group| &group.targets);
    let has_node = |wanted| {
        endpoints()
            .any(|endpoint| matches!(endpoint, Endpoint::Node { name, .. } if name == wanted))
    };
    let has_range = |range: &AddressRange| {
        let is_single = range.first == range.last;
        (is_single && endpoints().any(|endpoint| endpoint.addresses().contains(&range.first)))
            || targets().any(|target| matches!(target, Target::Block(block) if block.contains(&range.first) && block.contains(&range.last)))
    };
    match end {
        LinkEndpoint::Workload(workload) => {
            groups.iter().any(|group| group.workload.as_ref() == Some(workload))
        }
        LinkEndpoint::Nodes(names) => names.iter().all(has_node),
        LinkEndpoint::ExternalAddresses(ranges) => ranges.iter().all(has_range),
        LinkEndpoint::DomainNames(names) => names
            .iter()
            .all(|name| targets().any(|target| *target == Target::DomainName(name.to_string()))),
    }
}
