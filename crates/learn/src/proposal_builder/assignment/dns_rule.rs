//! Rules for DNS. They always allow UDP and TCP, because a client repeats a query over TCP if the
//! answer is too long for UDP.

use ipnet::IpNet;
use netenf_policy::{ExtendedTarget, Protocol};

use super::{Assigner, Side};
use crate::cluster_dns;
use crate::cluster_lookup::{ClusterLookup, DnsTarget};
use crate::config::PeerKind;
use crate::identity::{Identity, Workload};
use crate::proposal::{Peer, RulePeer};
use crate::proposal_builder::draft::{Draft, RulePort};
use crate::proposal_builder::peer;
use crate::resolve::is_link_local;

const NODE_ADDRESS_NOTE: &str = "a DNS cache on each node answers here; Cilium matches addresses of nodes only with policy-cidr-match-mode=nodes";

/// A rule that observed DNS traffic led to.
pub(super) struct DnsRule {
    rule: RulePeer,
    peer: Peer,
    port: u16,
}

// === impl DnsRule ===

impl DnsRule {
    pub(super) fn new(rule: &RulePeer, peer: &Peer, (_, port): RulePort) -> Self {
        Self { rule: rule.clone(), peer: peer.clone(), port }
    }
}

impl<D: ClusterLookup> Assigner<'_, D> {
    /// Whether the traffic is DNS, by the standard port or that of the cluster's DNS pods.
    pub(super) fn is_dns(&self, side: Side, (protocol, port): RulePort) -> bool {
        let (_, server) = side.direction.subject_and_peer(side.subject, side.peer);
        let is_pod_port = self.dns.pods.as_ref().is_some_and(|target| target.port == port);
        self.learner.config.backend.protocols.contains(&Protocol::Udp)
            && protocol != Protocol::Sctp
            && (port == cluster_dns::PORT
                || (is_pod_port && self.dns.has_pods_of(self.learner, &self.groups, server)))
    }

    /// Adds the protocol that was not observed to the rules for DNS. Call it after all observed
    /// traffic is added.
    pub(super) fn complete_dns_rules(&self, draft: &mut Draft, rules: Vec<DnsRule>) {
        for DnsRule { rule, peer, port } in rules {
            let note = self.dns_note(&rule);
            for protocol in [Protocol::Tcp, Protocol::Udp] {
                draft.add_infrastructure(rule.clone(), peer.clone(), (protocol, port), note);
            }
        }
    }

    /// Adds the rules for the cluster's DNS, which every egress proposal has except that of the DNS
    /// itself.
    pub(super) fn add_cluster_dns(&self, draft: &mut Draft, subject: u32) {
        let is_dns_itself = self.dns.has_pods_of(self.learner, &self.groups, subject);
        if is_dns_itself || self.learner.config.backend.peers == PeerKind::Identity {
            return;
        }
        let pods = self.dns.pods.iter().map(|target| (dns_rule(target), target.port));
        let addresses = self
            .dns
            .node_addresses
            .iter()
            .map(|address| (RulePeer::Block(IpNet::from(*address)), cluster_dns::PORT));
        let host = self.dns.is_on_host.then_some(RulePeer::Extended(ExtendedTarget::OwnNode));
        let local = self.cache_rule().into_iter().chain(host).map(|rule| (rule, cluster_dns::PORT));
        let rules = pods.chain(addresses).chain(local).filter_map(|(rule, port)| {
            let peer = self.describe_dns(&rule)?;
            Some(DnsRule { rule, peer, port })
        });
        self.complete_dns_rules(draft, rules.collect());
    }

    /// Describes the peer of a rule for the cluster's DNS in the same way with and without traffic.
    /// `None` for other peers.
    pub(super) fn describe_dns(&self, rule: &RulePeer) -> Option<Peer> {
        let dns = Peer { kind: Some("Dns".into()), ..Peer::default() };
        match rule {
            RulePeer::Block(block) if self.dns.node_addresses.contains(&block.addr()) => {
                let address = block.addr();
                Some(if is_link_local(address) {
                    peer::from_identity(&Identity::External(address))
                } else {
                    Peer { address: Some(address), ..dns }
                })
            }
            RulePeer::Extended(ExtendedTarget::OwnNode) => Some(dns),
            rule if self.cache_rule().as_ref() == Some(rule) => Some(peer::from_workload(
                &Workload::new(cluster_dns::NAMESPACE, "DaemonSet", "node-local-dns"),
            )),
            rule => {
                let target = self.dns.pods.as_ref().filter(|target| dns_rule(target) == *rule)?;
                Some(Peer { namespace: Some(target.namespace.clone()), ..dns })
            }
        }
    }

    fn cache_rule(&self) -> Option<RulePeer> {
        Some(RulePeer::Pods {
            namespace: cluster_dns::NAMESPACE.into(),
            selector: self.dns.cache_pods.clone()?,
        })
    }

    /// A note for the reviewer of a rule that not every network plugin applies.
    pub(super) fn dns_note(&self, rule: &RulePeer) -> Option<&'static str> {
        let RulePeer::Block(block) = rule else { return None };
        let is_node_address =
            !is_link_local(block.addr()) && self.dns.node_addresses.contains(&block.addr());
        is_node_address.then_some(NODE_ADDRESS_NOTE)
    }
}

/// The rule that allows the cluster's DNS pods.
pub(super) fn dns_rule(target: &DnsTarget) -> RulePeer {
    RulePeer::Pods { namespace: target.namespace.clone(), selector: target.selector.clone() }
}
