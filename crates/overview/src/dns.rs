//! The cluster's DNS, and whether a pod may use it.

use std::net::IpAddr;

use ipnet::IpNet;
use netenf_learn::ClusterLookup as _;
use netenf_learn::proposal::ObservedEdge;
use netenf_policy::{
    Action, DecisionReason, Direction, Endpoint, Entity, ExplainedDecision, NamedPort, Peer,
    PodEndpoint, PodSet, Policy, Protocol, Rule, Selector, Truth,
};

use crate::cluster::{Cluster, Compiled, Member, Verdict};
use crate::input::Completeness;
use crate::rule::{self, DNS_PORTS, has_dns_port};

/// The size of the largest block that counts as denied if its first and its last address are.
const MAX_HOST_BITS: u8 = 8;

/// The cluster's DNS.
pub(crate) struct Dns {
    pub(crate) pods: PodSet,
    pub(crate) port: u16,
    server: Compiled,
    /// Whether the objects show it. Otherwise it is taken to be the usual kube-dns.
    is_known: bool,
    /// Whether the objects show a cache on the nodes.
    has_cache: bool,
}

/// A denial of the cluster's DNS by the policies of a client.
pub(crate) struct EgressDenial {
    pub(crate) decision: ExplainedDecision,
    /// The peers of its rules that may be a server which the objects do not show.
    pub(crate) other_servers: Vec<Peer>,
}

impl Dns {
    pub(crate) fn find(cluster: &Cluster<'_>) -> Self {
        let target = cluster.index.dns();
        let usual = || Selector::of_labels([("k8s-app", "kube-dns")].into_iter().collect());
        let namespace =
            target.as_ref().map_or_else(|| "kube-system".into(), |target| target.namespace.clone());
        let port = target.as_ref().map_or(DNS_PORTS[0], |target| target.port);
        let pods =
            PodSet::in_namespace(&namespace, target.map_or_else(usual, |target| target.selector));
        let known = cluster.pods(&pods).next().map(|(_, pod)| pod.endpoint.clone());
        let is_known = known.is_some() && cluster.knows(&namespace);
        let endpoint = known.unwrap_or_else(|| {
            let ports =
                vec![NamedPort { name: "dns".into(), protocol: Protocol::Udp, number: port }];
            let pod = PodEndpoint {
                labels: pods.pods.labels.clone(),
                ports,
                ..cluster.index.pod_in(&namespace)
            };
            Endpoint::Pod(cluster.index.with_traits(pod, None))
        });
        let mut workloads = cluster.index.workloads();
        let has_cache =
            workloads.any(|workload| workload.name.replace('-', "").contains("localdns"));
        Self { pods, server: cluster.compile(endpoint), port, is_known, has_cache }
    }

    /// How the policies of `pod` keep it from the cluster's DNS, if they do.
    pub(crate) fn egress_denial(
        &self,
        cluster: &Cluster<'_>,
        pod: &Compiled,
    ) -> Option<EgressDenial> {
        let selecting = || {
            cluster
                .engine()
                .selecting(Direction::Egress, &pod.rules)
                .filter(|policy| !policy.is_staged)
        };
        let is_server =
            pod.endpoint.as_pod().is_some_and(|pod| self.pods.contains(pod.selectable()));
        // The companion of our policy allows the lookups that its names need.
        let has_companion = cluster.index.is_for_cilium()
            && selecting()
                .filter(|policy| &*policy.object.kind == "WorkloadNetworkPolicy")
                .any(|policy| policy.all_peers().any(|peer| matches!(peer, Peer::Domains(_))));
        if is_server || has_companion {
            return None;
        }
        let denial = self.denial(cluster, Direction::Egress, (pod, &self.server))?;
        // A rule for every peer names no other server, so it does not make up for a rule that denies.
        let is_cut_off =
            self.is_known && !self.has_cache && matches!(denial.reason, DecisionReason::Rule(_));
        let rules = selecting().flat_map(|policy| accepting(policy));
        let rules = rules.filter(|rule| !is_cut_off || rule.peers != [Peer::Entity(Entity::All)]);
        let is_only_server = self.is_only_server(cluster, pod);
        let peers = rules.flat_map(|rule| other_servers(cluster, rule, self, is_only_server));
        let mut found = EgressDenial { decision: denial, other_servers: Vec::new() };
        for peer in peers {
            match self.address_denial(cluster, pod, &peer) {
                None => found.other_servers.push(peer),
                Some(decision) if matches!(decision.reason, DecisionReason::Rule(_)) => {
                    found.decision = decision;
                }
                Some(_) => {}
            }
        }
        Some(found)
    }

    /// The egress rule that allows it, as YAML for a NetworkPolicy in `policy_namespace`.
    pub(crate) fn egress_rule(&self, policy_namespace: Option<&str>) -> String {
        let namespace = self.pods.only_namespace().unwrap_or_default();
        let peer = rule::pods_peer(policy_namespace, namespace, &self.pods.pods);
        let ports = [Protocol::Udp, Protocol::Tcp].map(|protocol| (protocol, self.port));
        rule::yaml(Direction::Egress, &[rule::network_rule(Direction::Egress, &[peer], ports)])
    }

    /// The decision by which the policies of the DNS pods deny `pod`, if these pods are known.
    pub(crate) fn ingress_denial(
        &self,
        cluster: &Cluster<'_>,
        pod: &Compiled,
    ) -> Option<ExplainedDecision> {
        self.denial(cluster, Direction::Ingress, (&self.server, pod)).filter(|_| self.is_known)
    }

    /// Whether the DNS pods are known to be the only servers of `pod`, with the addresses that
    /// policies see.
    fn is_only_server(&self, cluster: &Cluster<'_>, pod: &Compiled) -> bool {
        let is_matched =
            cluster.index.is_for_cilium() || !self.server.endpoint.addresses().is_empty();
        let uses_it = pod.endpoint.as_pod().is_some_and(|pod| cluster.index.uses_cluster_dns(pod));
        self.is_known && !self.has_cache && is_matched && uses_it
    }

    /// How the policies of `pod` deny lookups at a peer that has only a few addresses. A guardrail
    /// for link-local addresses does that to a cache on the nodes.
    fn address_denial(
        &self,
        cluster: &Cluster<'_>,
        pod: &Compiled,
        peer: &Peer,
    ) -> Option<ExplainedDecision> {
        if peer.blocks().any(|block| block.max_prefix_len() - block.prefix_len() > MAX_HOST_BITS) {
            return None;
        }
        let mut denial = None;
        for address in peer.blocks().flat_map(|block| [block.network(), block.broadcast()]) {
            let server = cluster.compile(Endpoint::Address(address));
            // A condition may name a block in order to exclude it.
            if let Peer::Matching(condition) = peer
                && condition.evaluate(&server.endpoint) != Truth::Yes
            {
                return None;
            }
            for port in [self.port, DNS_PORTS[0]] {
                match cluster.decide(Direction::Egress, (pod, &server), (Protocol::Udp, port)) {
                    Verdict::Denied(decision) => denial = Some(decision),
                    Verdict::Allowed(_) | Verdict::Unknown => return None,
                }
            }
        }
        denial
    }

    fn denial(
        &self,
        cluster: &Cluster<'_>,
        direction: Direction,
        ends: (&Compiled, &Compiled),
    ) -> Option<ExplainedDecision> {
        match cluster.decide(direction, ends, (Protocol::Udp, self.port)) {
            Verdict::Denied(decision) => Some(decision),
            Verdict::Allowed(_) | Verdict::Unknown => None,
        }
    }
}

/// Whether a connection is a lookup inside the cluster or at a cache on a node.
pub(crate) fn is_cluster_lookup(edge: &ObservedEdge) -> bool {
    let server = &edge.destination.peer;
    let is_outside = server.kind.as_deref() == Some("External")
        && !matches!(server.address, Some(IpAddr::V4(address)) if address.is_link_local());
    DNS_PORTS.contains(&edge.port) && !is_outside
}

/// Whether the objects show that the pods of a workload ask only the cluster's DNS.
pub(crate) fn uses_cluster_dns(cluster: &Cluster<'_>, member: &Member<'_>) -> bool {
    member.selectable().all(|pod| cluster.index.uses_cluster_dns(pod))
}

/// The egress rules of a policy that allow.
pub(crate) fn accepting(policy: &Policy) -> impl Iterator<Item = &Rule> {
    policy.egress.iter().flatten().filter(|rule| rule.action == Action::Accept)
}

/// The peers of a rule that may be a DNS server which the objects do not show: a cache on the nodes,
/// a server outside, or the cluster's own if that is unknown.
fn other_servers(cluster: &Cluster<'_>, rule: &Rule, dns: &Dns, is_only_server: bool) -> Vec<Peer> {
    if !has_dns_port(rule) {
        return Vec::new();
    }
    let may_be_server = |peer: &&Peer| match peer {
        Peer::Pods(pods) => {
            let is_elsewhere = pods
                .only_namespace()
                .is_none_or(|name| name.contains("dns") || name == "kube-system");
            let is_cache = pods.pods.labels.iter().any(|(_, value)| value.contains("local-dns"));
            let is_absent = !is_elsewhere
                && cluster.input.completeness != Completeness::WithOperator
                && pods.only_namespace().is_some_and(|name| cluster.knows(name))
                && cluster.select(pods).is_empty();
            is_cache || (!dns.is_known && !is_absent && (rule.ports.is_some() || is_elsewhere))
        }
        Peer::Domains(_) => false,
        Peer::Nodes(_)
        | Peer::Networks { .. }
        | Peer::Principal(_)
        | Peer::Entity(_)
        | Peer::Matching(_)
        | Peer::Unknown => {
            // The kubelet may give pods a link-local server, which no object shows.
            let is_link_local =
                |block: IpNet| matches!(block, IpNet::V4(block) if block.addr().is_link_local());
            let is_other_server = is_only_server
                && peer.blocks().next().is_some()
                && !peer.blocks().any(is_link_local);
            peer.listed_names().next().is_none()
                && !is_other_server
                && (rule.ports.is_some()
                    || peer.blocks().next().is_some() && dns.server.endpoint.addresses().is_empty())
        }
    };
    rule.peers.iter().filter(may_be_server).cloned().collect()
}
