//! The cluster's DNS, and whether a pod may use it.

use ipnet::IpNet;
use netenf_learn::ClusterLookup as _;
use netenf_policy::{
    Action, DecisionReason, Direction, Endpoint, Entity, ExplainedDecision, NamedPort, Peer,
    PodEndpoint, PodSet, Policy, Protocol, Rule, Selector,
};

use crate::cluster::{Cluster, Compiled, Verdict};
use crate::input::Completeness;
use crate::rule::{DNS_PORTS, has_dns_port};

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
    /// Whether a rule may allow a server that the objects do not show.
    pub(crate) has_other_server: bool,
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
        let mut rules =
            rules.filter(|rule| !is_cut_off || rule.peers != [Peer::Entity(Entity::All)]);
        let is_only_server = self.is_only_server(cluster, pod);
        let has_other_server = rules.any(|rule| may_allow(cluster, rule, self, is_only_server));
        Some(EgressDenial { decision: denial, has_other_server })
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

/// The egress rules of a policy that allow.
pub(crate) fn accepting(policy: &Policy) -> impl Iterator<Item = &Rule> {
    policy.egress.iter().flatten().filter(|rule| rule.action == Action::Accept)
}

/// Whether a rule may allow a DNS server that the objects do not show: a cache on the nodes, a
/// server outside, or the cluster's own if that is unknown.
fn may_allow(cluster: &Cluster<'_>, rule: &Rule, dns: &Dns, is_only_server: bool) -> bool {
    let may_be_server = |peer: &Peer| match peer {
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
    has_dns_port(rule) && rule.peers.iter().any(may_be_server)
}
