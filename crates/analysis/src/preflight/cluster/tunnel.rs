//! Finds rules for pods in a mesh whose tunnel no policy allows.

use std::cell::{LazyCell, RefCell};
use std::collections::HashMap;
use std::rc::Rc;

use netenf_learn::cluster_dns;
use netenf_learn::mesh::Tunnel;
use netenf_policy::{
    Direction, Endpoint, Entity, Peer, PodSet, Policy, Protocol, Rule, Transport, TransportSet,
};

use super::{ClusterChecks, direction_name, finding};
use crate::evaluator::hop::Proxy;
use crate::evaluator::reachability::EquivalenceClass;
use crate::evaluator::route::port_group::uses_tunnel;
use crate::preflight::{Check, CheckName};

/// The pods of peers, which many policies share. `None` stands for every peer.
pub(super) type PeerCache = RefCell<HashMap<(Direction, Option<PodSet>), Rc<Pods>>>;

/// Pods, prepared for the rules of one direction.
pub(super) struct Pods {
    endpoints: Vec<Endpoint>,
    classes: Vec<EquivalenceClass>,
}

impl ClusterChecks<'_> {
    /// Directions in which Istio tunnels connections to a port that no policy allows.
    pub(super) fn ambient(&self, policy: &Policy) -> Option<Check> {
        if !self.workloads.has_ambient_pods() {
            return None;
        }
        let details = self.missing_tunnels(policy, Tunnel::Ambient);
        let check =
            finding(CheckName::Ambient, "directions without the port of Istio's tunnel", details)?;
        let hint = "add the port to the policy, or accept with --accept ambient";
        Some(Check { hint: Some(hint.into()), ..check })
    }

    /// Names the directions with a rule whose connections take a tunnel that their peers may not use.
    pub(super) fn missing_tunnels(&self, policy: &Policy, tunnel: Tunnel) -> Vec<String> {
        let directions = [Direction::Ingress, Direction::Egress].into_iter();
        let missing = directions.filter(|direction| self.lacks_tunnel(policy, *direction, tunnel));
        let describe = |direction| {
            format!("{}: allow TCP {} for the same peers", direction_name(direction), tunnel.port())
        };
        missing.map(describe).collect()
    }

    /// The pods in `set`, without their names and addresses, which change.
    pub(super) fn pods_of(&self, set: &PodSet) -> Vec<Endpoint> {
        let selected = self.workloads.selected(set);
        let mut pods: Vec<_> = selected
            .filter_map(|known| self.index.endpoints_of(known.workload))
            .flatten()
            .collect();
        for endpoint in &mut pods {
            if let Endpoint::Pod(pod) = endpoint {
                (pod.name, pod.addresses) = (None, Vec::new());
            }
        }
        pods
    }

    fn lacks_tunnel(&self, policy: &Policy, direction: Direction, tunnel: Tunnel) -> bool {
        let rules = policy.rules(direction).unwrap_or_default();
        let port = Transport::Port(Protocol::Tcp, tunnel.port());
        let with_port = rules.iter().filter(|rule| rule.transports(&[]).contains(port));
        let allowed_peers: Vec<&Peer> = with_port.flat_map(|rule| &rule.peers).collect();
        if allowed_peers.contains(&&Peer::Entity(Entity::All)) {
            return false;
        }
        let own = LazyCell::new(|| self.prepare(direction, self.pods_of(&policy.subject)));
        rules.iter().any(|rule| {
            let mut others = rule.peers.iter().filter(|peer| !allowed_peers.contains(peer));
            others.any(|peer| self.is_cut_off(&own, direction, rule, peer, tunnel))
        })
    }

    /// Whether the connections that `rule` allows with `peer` need a tunnel that all policies
    /// together leave closed.
    fn is_cut_off(
        &self,
        own: &Pods,
        direction: Direction,
        rule: &Rule,
        peer: &Peer,
        tunnel: Tunnel,
    ) -> bool {
        let set = match peer {
            Peer::Pods(set) => Some(set),
            // An egress rule for every server is meant for those outside the cluster.
            Peer::Entity(Entity::All) if direction == Direction::Ingress => None,
            _ => return false,
        };
        let is_unknown = set.is_some_and(|set| self.workloads.selected(set).next().is_none());
        if is_unknown {
            // Clients that the objects do not show are probably in the same mesh.
            let ends = [&own.endpoints[..]; 2];
            return direction == Direction::Ingress && self.is_tunnelled(rule, ends, tunnel);
        }
        let peers = self.meshed_pods_of(direction, set);
        let (clients, servers) = direction.subject_and_peer(own, &*peers);
        !self.outlook.rules(direction).allows_tunnel([&clients.classes, &servers.classes], tunnel)
            && self.is_tunnelled(rule, [&clients.endpoints, &servers.endpoints], tunnel)
    }

    fn is_tunnelled(
        &self,
        rule: &Rule,
        [clients, servers]: [&[Endpoint]; 2],
        tunnel: Tunnel,
    ) -> bool {
        // Lookups work by UDP, which no tunnel carries.
        let dns = TransportSet::tcp([cluster_dns::PORT]);
        servers.iter().any(|server| {
            let ports = rule.transports(server.named_ports()).difference(&dns);
            uses_tunnel(self.index, tunnel, clients, server, &ports)
        })
    }

    fn prepare(&self, direction: Direction, endpoints: Vec<Endpoint>) -> Pods {
        Pods { classes: self.outlook.rules(direction).equivalence_classes(&endpoints), endpoints }
    }

    /// The pods of `set` that are in a mesh. Without a set these are all, and one of a future
    /// namespace.
    fn meshed_pods_of(&self, direction: Direction, set: Option<&PodSet>) -> Rc<Pods> {
        let mut cache = self.peers.borrow_mut();
        Rc::clone(cache.entry((direction, set.cloned())).or_insert_with(|| {
            let mut pods = self.pods_of(set.unwrap_or(&PodSet::default()));
            pods.retain(|pod| Proxy::of(pod) != Proxy::None);
            if set.is_none() {
                pods.push(Endpoint::Pod(self.index.any_pod_in(&"-".into())));
            }
            Rc::new(self.prepare(direction, pods))
        }))
    }
}
