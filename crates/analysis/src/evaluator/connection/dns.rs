//! The hop from a pod to its DNS server, which every call by name needs.

use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;

use ipnet::IpNet;
use netenf_learn::ClusterLookup as _;
use netenf_learn::cluster_dns::{self, NAMESPACE, PORT};
use netenf_learn::cluster_lookup::DnsTarget;
use netenf_objects::Index;
use netenf_policy::{
    Action, DecisionReason, Direction, Endpoint, Entity, ExplainedDecision, ExtendedSupport,
    Labels, NamedPort, Peer, PodEndpoint, PodSet, Policy, Protocol, Rule, Selector, Transport,
    Truth,
};
use netenf_proposals::lifecycle::ResourceKind;

use crate::reachability::Reachability;
use crate::reachability::side::{Compiled, Verdict};

/// The port of DNS, and the one on which `CoreDNS` listens in some distributions.
pub const DNS_PORTS: [u16; 2] = [PORT, 5353];

/// The address of `NodeLocal DNSCache`, unless another one is set.
const NODE_LOCAL: IpAddr = IpAddr::V4(Ipv4Addr::new(169, 254, 20, 10));

/// The size of the largest block that counts as denied if its first and its last address are.
const MAX_HOST_BITS: u8 = 8;

/// The cluster's DNS under some policies.
#[derive(Debug)]
pub struct Dns<'a> {
    /// Its pods.
    pub pods: PodSet,
    /// Their port.
    pub port: u16,
    index: &'a Index,
    reach: &'a Reachability,
    /// Never empty. A client needs one of them, or all if nodes have reported them.
    pub(super) servers: Vec<(Compiled, u16)>,
    /// Whether the objects show it. Otherwise it is taken to be the usual kube-dns.
    is_known: bool,
    /// Whether the objects show a cache on the nodes.
    has_cache: bool,
}

/// Whether a pod reaches a DNS server.
#[derive(Debug)]
pub enum DnsVerdict {
    /// It does.
    Allowed,
    /// The policies of this direction deny it.
    Denied(Direction, Box<ExplainedDecision>),
    /// That is not known. It does if one of these peers of its rules is its server.
    Unknown(Vec<Peer>),
}

/// The egress rules of a policy that allow.
pub fn accepting(policy: &Policy) -> impl Iterator<Item = &Rule> {
    policy.egress.iter().flatten().filter(|rule| rule.action == Action::Accept)
}

/// Whether a rule has one of [`DNS_PORTS`].
pub fn has_dns_port(rule: &Rule) -> bool {
    let named = [NamedPort { name: "dns".into(), protocol: Protocol::Udp, number: DNS_PORTS[0] }];
    let transports = rule.transports(&named);
    DNS_PORTS.iter().any(|port| transports.contains(Transport::Port(Protocol::Udp, *port)))
}

/// A DNS pod that is not among the objects, with the usual name of its port.
pub(crate) fn assumed_pod(
    index: &Index,
    namespace: &Arc<str>,
    labels: Labels,
    port: u16,
) -> Endpoint {
    let ports = [("dns", Protocol::Udp), ("dns-tcp", Protocol::Tcp)]
        .map(|(name, protocol)| NamedPort { name: name.into(), protocol, number: port })
        .into();
    Endpoint::Pod(index.with_traits(PodEndpoint { labels, ports, ..index.pod_in(namespace) }, None))
}

/// The DNS of a cluster whose objects do not show it.
fn usual_target(index: &Index) -> DnsTarget {
    // Only OpenShift has such a namespace.
    let is_openshift = index.platform().host_namespace.is_some();
    let (namespace, selector, port) = if is_openshift {
        let labels = [("dns.operator.openshift.io/daemonset-dns", "default")].into_iter().collect();
        ("openshift-dns", Selector::of_labels(labels), DNS_PORTS[1])
    } else {
        (NAMESPACE, cluster_dns::most_usual_selector(), PORT)
    };
    let addresses = index.service_addresses(NAMESPACE, "kube-dns");
    DnsTarget { namespace: namespace.into(), selector, port, addresses, caches: Vec::new() }
}

/// The verdict lists the rules that may have the address of a server, so the engine leaves them out.
fn prepare_server(reach: &Reachability, mut server: Endpoint) -> Compiled {
    if let Endpoint::Pod(pod) = &mut server {
        pod.traits.possible_networks = None;
    }
    reach.prepare(server)
}

impl<'a> Dns<'a> {
    /// The servers of `target`, which is the DNS that the objects show.
    pub fn new(index: &'a Index, reach: &'a Reachability, target: Option<DnsTarget>) -> Self {
        let DnsTarget { namespace, selector, port, addresses, caches } =
            target.unwrap_or_else(|| usual_target(index));
        let routes = addresses
            .iter()
            .filter_map(|address| index.route_to_address(*address, (Protocol::Udp, PORT))?.ok());
        let mut servers: Vec<_> = routes
            .flat_map(|route| route.servers)
            .map(|server| (server.endpoint, server.port))
            .collect();
        if servers.is_empty() {
            servers.extend(
                index
                    .endpoints_with_labels(&namespace, selector.labels.clone())
                    .into_iter()
                    .map(|pod| (pod, port)),
            );
        }
        let is_known = !servers.is_empty();
        if !is_known {
            servers.push((assumed_pod(index, &namespace, selector.labels.clone(), port), port));
        }
        let has_cache = !caches.is_empty()
            || index
                .workload_labels(&NAMESPACE.into())
                .any(|(workload, _)| workload.name.replace('-', "").contains("localdns"));
        let platform = index.platform();
        if let Some(cache) = platform.dns_cache_pods {
            servers = vec![(assumed_pod(index, &NAMESPACE.into(), cache.labels, PORT), PORT)];
        } else if !platform.resolvers.is_empty() {
            servers = platform
                .resolvers
                .iter()
                .map(|address| (Endpoint::Address(*address), PORT))
                .collect();
        } else if caches.is_empty() && !platform.seen_resolvers.is_empty() {
            servers = platform
                .seen_resolvers
                .iter()
                .map(|address| (Endpoint::Address(*address), PORT))
                .collect();
        } else if !caches.is_empty() {
            // A cache takes the address of the Service so that pods can go on asking that.
            let (taken, own): (Vec<_>, Vec<_>) =
                caches.into_iter().partition(|cache| addresses.contains(cache));
            let asked = if taken.is_empty() { own } else { taken };
            servers = asked.into_iter().map(|address| (Endpoint::Address(address), PORT)).collect();
        } else if has_cache {
            // Its addresses are unknown. Usually it has its own and that of the Service.
            servers.extend(
                addresses
                    .into_iter()
                    .chain([NODE_LOCAL])
                    .map(|address| (Endpoint::Address(address), PORT)),
            );
        }
        let servers = servers
            .into_iter()
            .map(|(server, port)| (prepare_server(reach, server), port))
            .collect();
        Self {
            pods: PodSet::in_namespace(&namespace, selector),
            port,
            index,
            reach,
            servers,
            is_known: is_known
                || !platform.resolvers.is_empty()
                || !platform.seen_resolvers.is_empty(),
            has_cache,
        }
    }

    /// Adds a server that recorded traffic shows. A pod counts only if the objects show none.
    pub fn add_server(&mut self, server: Endpoint, port: u16) {
        if !self.is_reported() && (!self.is_known || server.as_pod().is_none()) {
            self.servers.push((prepare_server(self.reach, server), port));
        }
    }

    /// The servers that pods ask, each with its port.
    pub(crate) fn endpoints(&self) -> impl Iterator<Item = (&Endpoint, u16)> {
        self.servers.iter().map(|(server, port)| (&server.endpoint, *port))
    }

    /// Whether an ingress policy selects a server.
    pub(crate) fn is_restricted(&self) -> bool {
        self.servers
            .iter()
            .any(|(server, _)| self.reach.in_force(Direction::Ingress, server).next().is_some())
    }

    /// What the policies of the pod and those of the servers decide.
    pub fn evaluate(&self, pod: &Compiled) -> DnsVerdict {
        let egress = self.egress(pod);
        if matches!(egress, DnsVerdict::Denied(..)) || !self.is_known {
            return egress;
        }
        let (denied, reached): (Vec<_>, Vec<_>) = self
            .servers
            .iter()
            .partition(|server| self.denial(Direction::Egress, pod, server).is_some());
        let servers = if reached.is_empty() { denied } else { reached };
        let denials: Option<Vec<_>> = servers
            .into_iter()
            .map(|server| self.denial(Direction::Ingress, pod, server))
            .collect();
        denials
            .into_iter()
            .flatten()
            .next()
            .map_or(egress, |denial| DnsVerdict::Denied(Direction::Ingress, denial.into()))
    }

    /// What the policies of the pod alone decide.
    pub fn egress(&self, pod: &Compiled) -> DnsVerdict {
        let (mut denial, mut is_doubtful) = (None, false);
        for (server, port) in &self.servers {
            match self.reach.decide(Direction::Egress, (pod, server), (Protocol::Udp, *port)) {
                Verdict::Allowed(_) if self.is_reported() => {}
                Verdict::Allowed(_) => return DnsVerdict::Allowed,
                Verdict::Denied(decision) => denial = denial.or(Some(decision)),
                Verdict::Unknown => is_doubtful = true,
            }
        }
        if denial.is_none() && !is_doubtful {
            return DnsVerdict::Allowed;
        }
        let is_ruled_out =
            denial.as_ref().is_some_and(|denial| matches!(denial.reason, DecisionReason::Rule(_)));
        if self.needs_no_rule(pod, is_ruled_out) || self.reaches_local_dns(pod) {
            return DnsVerdict::Allowed;
        }
        if is_doubtful {
            return DnsVerdict::Unknown(Vec::new());
        }
        let Some(mut denial) = denial else { return DnsVerdict::Unknown(Vec::new()) };
        // A rule for every peer names no other server, so it does not make up for a rule that denies.
        let is_cut_off =
            self.is_known && !self.has_cache && matches!(denial.reason, DecisionReason::Rule(_));
        let rules =
            self.reach.in_force(Direction::Egress, pod).flat_map(|policy| accepting(policy));
        let mut others = Vec::new();
        for rule in rules.filter(|rule| {
            has_dns_port(rule) && !(is_cut_off && rule.peers == [Peer::Entity(Entity::All)])
        }) {
            for peer in rule.peers.iter().filter(|peer| self.may_be_server(pod, rule, peer)) {
                match self.address_denial(pod, peer) {
                    None => others.push(peer.clone()),
                    Some(decision) if matches!(decision.reason, DecisionReason::Rule(_)) => {
                        denial = decision;
                    }
                    Some(_) => {}
                }
            }
        }
        if others.is_empty() {
            DnsVerdict::Denied(Direction::Egress, denial.into())
        } else {
            DnsVerdict::Unknown(others)
        }
    }

    /// How the pod's policies deny TCP to every server that they allow by UDP. Long answers need TCP
    /// (RFC 7766).
    pub fn tcp_denial(&self, pod: &Compiled) -> Option<ExplainedDecision> {
        let mut denial = None;
        for (server, port) in &self.servers {
            let decide =
                |protocol| self.reach.decide(Direction::Egress, (pod, server), (protocol, *port));
            let Verdict::Denied(decision) = decide(Protocol::Tcp) else { return None };
            if matches!(decide(Protocol::Udp), Verdict::Allowed(_)) {
                denial = Some(decision);
            }
        }
        denial
    }

    /// Whether the server is a service of the pod's own node, and a rule for that node allows it.
    fn reaches_local_dns(&self, pod: &Compiled) -> bool {
        let is_local =
            self.servers[0].0.endpoint.addresses().iter().copied().any(cluster_dns::is_local_dns);
        if !is_local {
            return false;
        }
        let Some(mut client) = pod.endpoint.as_pod().cloned() else { return false };
        let name = client.node.get_or_insert_with(|| "any".into()).clone();
        let node = self.reach.prepare(Endpoint::Node {
            name,
            labels: Labels::default(),
            addresses: Vec::new(),
        });
        matches!(
            self.reach.decide(
                Direction::Egress,
                (&self.reach.prepare(Endpoint::Pod(client)), &node),
                (Protocol::Udp, PORT)
            ),
            Verdict::Allowed(_)
        )
    }

    fn is_reported(&self) -> bool {
        !self.index.node_resolvers().is_empty()
    }

    /// Whether the pod is a server itself, or the companion of our policy allows the lookups of its names.
    /// A rule that denies stands above the companion.
    fn needs_no_rule(&self, pod: &Compiled, is_ruled_out: bool) -> bool {
        let mut ours = self
            .reach
            .in_force(Direction::Egress, pod)
            .filter(|policy| *policy.object.kind == *ResourceKind::Policy.as_str());
        pod.endpoint.as_pod().is_some_and(|pod| self.pods.contains(pod.selectable()))
            || (self.index.is_for_cilium()
                && self.index.extended_support() != Some(ExtendedSupport::Gke)
                && !is_ruled_out
                && ours
                    .any(|policy| policy.all_peers().any(|peer| matches!(peer, Peer::Domains(_)))))
    }

    /// Whether a peer may be a server that the objects do not show: a cache on the nodes, a server
    /// outside, or the cluster's own if that is unknown.
    fn may_be_server(&self, pod: &Compiled, rule: &Rule, peer: &Peer) -> bool {
        let index = self.index;
        // Policies see the port of the DNS pods, and not the 53 of their Service.
        let lacks_port = self.port != PORT
            && !self.has_cache
            && !rule.transports(&[]).contains(Transport::Port(Protocol::Udp, self.port))
            && pod.endpoint.as_pod().is_some_and(|pod| index.uses_cluster_dns(pod));
        if lacks_port && peer.blocks().next().is_none() {
            return false;
        }
        if let Peer::Pods(pods) = peer {
            let is_elsewhere =
                pods.only_namespace().is_none_or(|name| name.contains("dns") || name == NAMESPACE);
            let is_cache = pods.pods.labels.iter().any(|(_, value)| value.contains("local-dns"));
            let is_absent = pods.only_namespace().map(Arc::from).is_some_and(|name| {
                index.workload_labels(&name).next().is_some()
                    && index.selected_by(&name, &pods.pods).is_empty()
            });
            return is_cache
                || (!self.is_known && (is_elsewhere || (rule.ports.is_some() && !is_absent)));
        }
        let has_address = !self.servers[0].0.endpoint.addresses().is_empty();
        let is_only_server = self.is_known
            && !self.has_cache
            && (has_address || index.is_for_cilium())
            && pod.endpoint.as_pod().is_some_and(|pod| index.uses_cluster_dns(pod));
        // The kubelet may give pods a link-local server, which no object shows.
        let is_link_local = peer
            .blocks()
            .any(|block| matches!(block, IpNet::V4(block) if block.addr().is_link_local()));
        match peer.blocks().next() {
            _ if peer.listed_names().next().is_some() => false,
            Some(_) => (is_link_local || !is_only_server) && (rule.ports.is_some() || !has_address),
            None => rule.ports.is_some(),
        }
    }

    /// How the policies of `pod` deny lookups at a peer that has only a few addresses. A guardrail
    /// for link-local addresses does that to a cache on the nodes.
    fn address_denial(&self, pod: &Compiled, peer: &Peer) -> Option<ExplainedDecision> {
        if peer.blocks().any(|block| block.max_prefix_len() - block.prefix_len() > MAX_HOST_BITS) {
            return None;
        }
        let mut denial = None;
        for server in peer
            .blocks()
            .flat_map(|block| [block.network(), block.broadcast()])
            .map(Endpoint::Address)
        {
            // A condition may name a block in order to exclude it.
            if matches!(peer, Peer::Matching(condition) if condition.evaluate(&server) != Truth::Yes)
            {
                return None;
            }
            for port in [self.port, PORT] {
                denial = Some(self.denial(
                    Direction::Egress,
                    pod,
                    &(self.reach.prepare(server.clone()), port),
                )?);
            }
        }
        denial
    }

    fn denial(
        &self,
        direction: Direction,
        pod: &Compiled,
        (server, port): &(Compiled, u16),
    ) -> Option<ExplainedDecision> {
        match self.reach.decide(
            direction,
            direction.subject_and_peer(pod, server),
            (Protocol::Udp, *port),
        ) {
            Verdict::Denied(decision) => Some(decision),
            Verdict::Allowed(_) | Verdict::Unknown => None,
        }
    }
}
