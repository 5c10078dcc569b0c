//! Rules that pods in Istio's ambient mode need besides the observed ones.
//!
//! ztunnel sends connections between pods of the mesh through a tunnel (HBONE) to port 15008 of the
//! destination, and NetworkPolicies are enforced outside the tunnel. The kubelet's probes come from
//! an address of their own. See "Ambient and Kubernetes NetworkPolicy" in Istio's documentation.

use std::net::IpAddr;

use ipnet::IpNet;
use netenf_policy::{Labels, Protocol};

use super::{Assigner, Side};
use crate::cluster_lookup::ClusterLookup;
use crate::config::PeerKind;
use crate::mesh::AMBIENT_PROBES;
use crate::mesh::Tunnel;
use crate::proposal::{Peer, RulePeer};
use crate::proposal_builder::draft::{Draft, RulePort};

impl<D: ClusterLookup> Assigner<'_, D> {
    /// The tunnel of a mesh that the connection from pod to pod may use.
    pub(super) fn tunnel(&self, side: Side, (protocol, port): RulePort) -> Option<Tunnel> {
        let (source, destination) = side.direction.subject_and_peer(side.subject, side.peer);
        let is_pod = |id: u32| self.learner.identities[id as usize].identity.namespace().is_some();
        let may_be_tunneled = self.learner.config.backend.peers == PeerKind::Network
            && protocol == Protocol::Tcp
            && is_pod(source)
            && is_pod(destination);
        let tunnel = if !may_be_tunneled {
            None
        } else if self.is_ambient(destination) {
            Some(Tunnel::Ambient)
        } else {
            self.has_linkerd_proxies(source, destination).then_some(Tunnel::Linkerd)
        };
        tunnel.filter(|tunnel| tunnel.carries(port))
    }

    /// Adds the rules for kubelet probes that the subject's containers declare. ztunnel does not
    /// report these connections.
    pub(super) fn add_declared_probes(&self, draft: &mut Draft, subject: u32) {
        let Some(workload) = self.learner.identities[subject as usize].identity.workload() else {
            return;
        };
        let ports = self.learner.cluster.probe_ports(workload);
        if ports.is_empty() || !self.is_ambient(subject) {
            return;
        }
        let has_ipv6 = self.learner.cluster.node_addresses(None).iter().any(IpAddr::is_ipv6);
        for address in AMBIENT_PROBES.into_iter().filter(|address| address.is_ipv4() || has_ipv6) {
            for port in &ports {
                let rule = RulePeer::Block(self.probe_block(address));
                draft.add_infrastructure(rule, probe_peer(address), (Protocol::Tcp, *port), None);
            }
        }
    }

    /// The range of a probe's address.
    pub(super) fn probe_block(&self, address: IpAddr) -> IpNet {
        let prefix = match address {
            IpAddr::V4(_) => 32,
            IpAddr::V6(_) => self.learner.config.ambient_probe_v6_prefix,
        };
        IpNet::new(address, prefix).unwrap_or_else(|_| IpNet::from(address)).trunc()
    }

    /// Whether the pods of the identity are in ambient mode. If the namespace is unknown, pods that
    /// ztunnel reports are.
    pub(super) fn is_ambient(&self, id: u32) -> bool {
        let record = &self.learner.identities[id as usize];
        let Some(namespace) = record.identity.namespace() else { return false };
        let labels: Option<Labels> = self.groups.labels(self.learner, id);
        let by_labels = self.learner.cluster.is_ambient(namespace, &labels.unwrap_or_default());
        by_labels.unwrap_or(record.is_reported_by_ztunnel)
    }
}

/// The description of a probe.
pub(super) fn probe_peer(address: IpAddr) -> Peer {
    Peer { kind: Some("Probe".into()), address: Some(address), ..Peer::default() }
}
