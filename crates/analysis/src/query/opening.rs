//! Finds the rules that policies lack for the connection of a query. It never changes a deny rule.

use std::collections::BTreeSet;

use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::index::is_unevaluated;
use netenf_policy::address_range::AddressRange;

use netenf_policy::{
    Condition, DecisionReason, DefaultAction, Direction, Endpoint, Layer, MeshMode, Protocol,
    Selector, TransportSet,
};
use netenf_proposals::backend::Target;

use super::destination::Target as Destination;
use super::missing_rule::usual_peer;
use super::peer_group::PeerGroup;
use super::{MissingRule, Query, QueryContext, SelectingPolicy, Subject};
use crate::connection::denied_end::DeniedEnd;
use crate::connection::dns::Dns;
use crate::connection::{Call, CallEnds, HopEnd, Route, Via};
use crate::endpoint::endpoint_name;
use crate::error::QueryError;
use crate::reachability::{LinkEndpoint, Reachability};

mod lookup;
mod node_port;

/// What it takes to allow a connection.
#[derive(Debug, Default)]
pub struct Opening {
    /// The rules to add; none if the connection is allowed.
    pub rules: Vec<MissingRule>,
    /// Why no added rule can allow it.
    pub obstacles: BTreeSet<String>,
    /// Why no added rule can allow it once staged policies are in force.
    pub staged_denials: BTreeSet<String>,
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
    /// Whether the query names a Service or a node port that leads to them.
    is_forwarded: bool,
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
        let (index, mut finder) = (context.index, Finder::new(context, reach));
        let sources = context.resolve(&self.from, reach)?.endpoints;
        let clients = PeerGroup::split(index, &finder.workloads, Some(&self.from), sources);
        let mut servers = Vec::new();
        for (destination, port) in &self.targets {
            let (pattern, endpoints) = match destination {
                Destination::Endpoint(endpoint) => (None, vec![endpoint.clone()]),
                Destination::Pattern(pattern) => {
                    (Some(pattern), context.resolve(pattern, reach)?.endpoints)
                }
            };
            let groups = PeerGroup::split(index, &finder.workloads, pattern, endpoints);
            servers.extend(groups.into_iter().map(|group| Server {
                group,
                transport: (self.protocol, *port),
                is_forwarded: pattern.is_none(),
            }));
        }

        let mut denials = Vec::new();
        for client in &clients {
            for server in &servers {
                let call = GroupCall { client, server: &server.group, transport: server.transport };
                denials.push(finder.add_call(call, &self.via));
                finder.add_lookup(call, self.name.is_some());
            }
        }
        for server in &servers {
            let of_nodes = finder.add_node_port(&self.from, &clients, server);
            finder.opening.obstacles.extend(of_nodes);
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
    /// What is not known about a release or a policy that decides at one of the ends, in words.
    pub fn doubt(&self, reach: &Reachability) -> Option<String> {
        let groups = self.clients.iter().chain(self.servers.iter().map(|server| &server.group));
        groups.flat_map(|group| &group.endpoints).find_map(|end| {
            let end = reach.prepare(end.clone());
            let mut policies = reach
                .in_force(Direction::Ingress, &end)
                .filter(|policy| policy.object.is_release() || is_unevaluated(&policy.tier));
            // Only the rules for every peer are about this end.
            policies.find_map(|policy| match policy.all_peers().next()?.conditions().next()? {
                Condition::Unknown(reason) if is_unevaluated(&policy.tier) => {
                    Some(reason.to_string())
                }
                Condition::Unknown(reason) => {
                    Some(format!("{} decides, and {reason}", policy.object))
                }
                _ => None,
            })
        })
    }

    /// Adds what the same query lacks once staged policies are in force.
    pub fn add_staged(&mut self, staged: Self) {
        self.staged_denials = staged.obstacles;
        self.rules.extend(staged.rules);
    }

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

impl<'a> Finder<'a> {
    fn new(context: &'a QueryContext<'a>, reach: &'a Reachability) -> Self {
        let dns = Dns::new(context.index, reach, context.index.dns());
        Self {
            context,
            reach,
            workloads: context.workloads_with_endpoints(),
            dns,
            opening: Opening::default(),
        }
    }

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
                self.subject(own, end.layer, end.direction)
            }
        };
        let Some(subject) = subject else { return self.add_obstacle(own) };
        let mut rule = self.rule(end.layer, end.direction, subject, &end.subjects, transport);
        // A rule in another tier than the one that denies has no effect, or overrides too much.
        if let DecisionReason::Isolated(objects) = &end.reason
            && let Some(denying) =
                rule.policies.iter().find(|policy| objects.contains(&policy.object))
        {
            let tier = denying.tier.name.clone();
            rule.policies.retain(|policy| policy.tier.name == tier);
        }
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
                    peer: self.peer(peer, end.direction, &end.subjects[0]),
                    ports: vec![(transport.0, needed.port)],
                    ..rule.clone()
                });
            }
        }
    }

    /// The pods that get the rule of `group`: a whole namespace if the query names it, and all of its pods
    /// are isolated anyway.
    fn subject(&self, group: &PeerGroup, layer: Layer, direction: Direction) -> Option<Subject> {
        let index = self.context.index;
        if let [Target::Pods(namespace, selector)] = &group.targets[..]
            && selector.is_empty()
        {
            let pod = self.reach.prepare(Endpoint::Pod(index.any_pod_in(namespace)));
            let mut policies = self.reach.in_force(direction, &pod);
            if policies.any(|policy| {
                policy.tier.layer == layer
                    && policy.tier.default_action != DefaultAction::Pass
                    && policy.subject.pods.is_empty()
            }) {
                return Some(Subject {
                    namespace: namespace.clone(),
                    name: namespace.clone(),
                    title: format!("namespace/{namespace}"),
                    selector: Selector::default(),
                });
            }
        }
        group.subject(index)
    }

    fn peer(&self, peer: Target, direction: Direction, subject: &Endpoint) -> Target {
        usual_peer(
            peer,
            self.reach.in_force(direction, &self.reach.prepare(subject.clone())),
            &self.workloads,
        )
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
        let (_, opposite) = direction.subject_and_peer(Direction::Egress, Direction::Ingress);
        let [policies, opposite_policies] = [direction, opposite].map(|direction| {
            SelectingPolicy::of_subject(
                self.reach,
                &self.workloads,
                layer,
                direction,
                &subject,
                pods,
            )
        });
        MissingRule {
            layer,
            direction,
            policies,
            opposite_policies,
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
