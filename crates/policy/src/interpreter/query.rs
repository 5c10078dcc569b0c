//! Matches rules against one direction of a connection.

use std::net::IpAddr;
use std::time::Duration;

use ipnet::IpNet;

use crate::candidate::Candidate;
use crate::condition::{Locality, Truth};
use crate::direction::Direction;
use crate::dns::{DnsClient, DomainCache, DomainPattern};
use crate::endpoint::Endpoint;
use crate::label::Labels;
use crate::packet::Transport;
use crate::peer::{Entity, Peer};
use crate::policy::Policy;
use crate::port::{NamedPort, Port, PortMatch, PortRange};
use crate::rule::{Action, Rule, RuleEffect};
use crate::tier::Layer;

/// One direction of a connection.
#[derive(Clone)]
pub(super) struct Query<'a> {
    pub(super) direction: Direction,
    /// The endpoint whose policies are evaluated.
    pub(super) subject: &'a Endpoint,
    /// The other endpoint.
    pub(super) peer: &'a Endpoint,
    pub(super) transport: Transport,
    /// The named ports of the destination: "Named ports resolve on the destination pod."
    pub(super) named_ports: &'a [NamedPort],
    /// Labels of the nodes that have the peer's address.
    pub(super) nodes: Vec<&'a Labels>,
    /// The resolved names, and the time at which they must be valid.
    pub(super) domains: Option<(&'a DomainCache, Duration)>,
    /// The pod or node whose resolved names count.
    pub(super) client: DnsClient,
}

impl<'a> Query<'a> {
    pub(super) fn new(
        direction: Direction,
        (source, destination): (&'a Endpoint, &'a Endpoint),
        transport: Transport,
    ) -> Self {
        let (subject, peer) = direction.subject_and_peer(source, destination);
        Self {
            direction,
            subject,
            peer,
            transport,
            named_ports: destination.named_ports(),
            nodes: if let Endpoint::Node { labels, .. } = peer { vec![labels] } else { Vec::new() },
            domains: None,
            client: DnsClient::Node,
        }
    }

    /// Whether a rule of `policy` matches the connection.
    pub(super) fn matches<'p>(&self, policy: &'p Policy, rule: &'p Rule) -> Truth<'p> {
        let matches_ports = |ports: &Vec<Port>| ports.iter().any(|port| self.matches_port(port));
        if rule.effect() == RuleEffect::DeniesAll || rule.ports.as_ref().is_none_or(matches_ports) {
            self.matches_endpoints(policy, rule)
        } else {
            Truth::No
        }
    }

    /// Whether a rule of `policy` matches both endpoints, whatever its ports are.
    pub(super) fn matches_endpoints<'p>(&self, policy: &'p Policy, rule: &'p Rule) -> Truth<'p> {
        if (policy.tier.layer, self.direction) == (Layer::Mesh, Direction::Ingress)
            && self.peer.skips_proxy(Direction::Egress, self.transport)
        {
            let peer = &self.peer.without_proxy();
            return Query { peer, ..self.clone() }.matches_endpoints(policy, rule);
        }
        let peer = if rule.effect() == RuleEffect::DeniesAll {
            Truth::Yes
        } else {
            // A dual-stack pod may be in the blocks of two peers together.
            let each = rule.peers.iter().map(|peer| self.matches_peer(peer, rule.action));
            Truth::any(each.chain([self.peer.may_be_in(&rule.peers)]))
        };
        peer.and(self.matches_subject(policy, rule))
    }

    /// Whether the subject meets the conditions of `policy` and of its rule.
    pub(super) fn matches_subject<'p>(&self, policy: &'p Policy, rule: &'p Rule) -> Truth<'p> {
        let of_rule = Candidate::new(self.subject, None).meets_optional(rule.subject_condition());
        policy.condition_holds(self.subject).and(of_rule)
    }

    pub(super) fn matches_peer<'p>(&self, peer: &'p Peer, action: Action) -> Truth<'p> {
        let pod = self.peer.as_pod();
        let is_in_cluster = pod.is_some() || !self.nodes.is_empty();
        let matches = match peer {
            Peer::Pods(pods) => pod.is_some_and(|pod| pods.contains(pod.selectable())),
            Peer::Nodes(selector) => self.nodes.iter().any(|labels| selector.matches(labels)),
            Peer::Networks { .. } if self.peer.lacks_address() => {
                return self.peer.may_be_in(std::slice::from_ref(peer));
            }
            Peer::Networks { blocks, except } => self.is_in_networks(blocks, except, action),
            Peer::Domains(patterns) => {
                (action, self.direction) == (Action::Accept, Direction::Egress)
                    && patterns.iter().any(|pattern| self.has_name(pattern))
            }
            Peer::Principal(principal) => {
                self.peer.identity().is_some_and(|identity| principal.matches(identity))
            }
            Peer::Entity(Entity::All) => true,
            Peer::Entity(Entity::Cluster) => is_in_cluster,
            Peer::Entity(Entity::World) => !is_in_cluster && *self.peer != Endpoint::Unknown,
            Peer::Matching(condition) => {
                let mut peer = Candidate::new(self.peer, self.domains.map(|(domains, _)| domains));
                let [own, other] =
                    [self.subject, self.peer].map(|end| end.node().map(|name| &**name));
                peer.locality = Locality::of(own, other);
                return peer.meets(condition);
            }
            Peer::Unknown => false,
        };
        matches.into()
    }

    pub(super) fn matches_port(&self, port: &Port) -> bool {
        match port {
            Port::Protocol(PortMatch { protocol, range }) => {
                self.transport.protocol() == Some(*protocol) && self.is_in_range(range)
            }
            Port::Named(name) => self.has_port_name(name),
            Port::Other(_) => self.transport == Transport::Other,
            Port::Unknown => false,
        }
    }

    /// Whether the peer is in one of the blocks, and in no exception.
    ///
    /// A domain name is in the blocks that hold all addresses of a family: it is outside the
    /// cluster, and resolves to the family of the pod that looks it up. Only a denial assumes the
    /// same of other endpoints without addresses, because with some network plugins not even such
    /// a block includes pods.
    pub(super) fn is_in_networks(
        &self,
        blocks: &[IpNet],
        except: &[IpNet],
        action: Action,
    ) -> bool {
        let addresses = self.peer.addresses();
        if addresses.is_empty() {
            let is_assumed = action == Action::Deny || matches!(self.peer, Endpoint::DomainName(_));
            return is_assumed
                && except.is_empty()
                && blocks.iter().any(|block| block.prefix_len() == 0);
        }
        let is_in = |list: &[IpNet], address| list.iter().any(|block| block.contains(address));
        addresses.iter().any(|address| is_in(blocks, address) && !is_in(except, address))
    }

    /// Whether the pattern matches the peer's name, or a name that was resolved to its address.
    fn has_name(&self, pattern: &DomainPattern) -> bool {
        if let Endpoint::DomainName(name) = self.peer {
            return pattern.matches(name);
        }
        let Some((domains, now)) = self.domains else { return false };
        let is_resolved =
            |address: &IpAddr| domains.has_address(pattern, *address, &self.client, now);
        self.peer.addresses().iter().any(is_resolved)
    }

    fn is_in_range(&self, range: &PortRange) -> bool {
        match range {
            PortRange::Any => true,
            PortRange::Numbers(first, last) => {
                self.transport.port().is_some_and(|port| (*first..=*last).contains(&port))
            }
            PortRange::Named(name) => self.has_port_name(name),
        }
    }

    fn has_port_name(&self, name: &str) -> bool {
        self.named_ports.iter().any(|port| {
            *port.name == *name && self.transport == Transport::Port(port.protocol, port.number)
        })
    }
}
