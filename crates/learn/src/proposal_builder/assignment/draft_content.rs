//! Fills the draft of one proposal with all traffic of its subject.

use std::net::IpAddr;
use std::sync::Arc;

use ipnet::IpNet;
use netenf_policy::Protocol;

use super::ambient::probe_peer;
use super::dns_rule::DnsRule;
use super::outcome::Subject;
use super::peer_rule::PeerRules;
use super::{Assigner, Assignment, Side, TrafficEntry, TrafficSummary};
use crate::cluster_lookup::{AddressOwner, ClusterLookup};
use crate::config::PeerKind;
use crate::identity::{Identity, WorkloadSelector};
use crate::label::looks_generated;
use crate::learner::Learner;
use crate::mesh::Tunnel;
use crate::mesh::parse_service_account;
use crate::observation::{Direction, Network};
use crate::peer_type::PeerType;
use crate::proposal::{FIRST_EPHEMERAL_PORT, Peer, Provenance, RulePeer, summarize_workloads};
use crate::proposal_builder::draft::{Draft, RulePort, TrafficDetails, UncoveredKey};
use crate::proposal_builder::identity_group::IdentityGroups;
use crate::proposal_builder::{Sorted, peer};
use crate::totals::ObservationTotals;
use crate::wording::list_some;

/// The note on rules for a service's own port.
const SERVICE_PORT_NOTE: &str =
    "compat: only a rule for its address opens this port of the Service";

const SERVICE_LABELS_NOTE: &str = "compat: it allows all pods with the labels of the Service, whose address would otherwise stay closed";

const API_SERVICE_NOTE: &str =
    "compat: the network plugin checks the address of the API server's Service";

const GENERATED_NOTE: &str =
    "its labels look generated, so its next pods may not match: give them a lasting label";

/// How many node addresses a note lists.
const MAX_NODES_IN_NOTE: usize = 5;

/// How many labels a note lists.
const MAX_LABELS_IN_NOTE: usize = 10;

/// Kubelet probes under Istio ambient, by probed workload.
pub(super) type Probes = Sorted<u32, Vec<(RulePort, IpAddr, ObservationTotals)>>;

/// Identifies probes: the learner's identity of the workload, port, protocol and source address.
pub(in crate::proposal_builder) type Probe = (u32, u16, Protocol, IpAddr);

/// What was counted for one subject since an earlier snapshot.
#[derive(Default)]
pub(in crate::proposal_builder) struct NewConnections {
    /// By traffic entry.
    pub(in crate::proposal_builder) of_entries: Vec<(u32, u64)>,
    pub(in crate::proposal_builder) of_probes: Vec<(Probe, u64)>,
}

pub(super) fn group_probes<D>(learner: &Learner<D>, groups: &IdentityGroups) -> Probes {
    let mut probes = Probes::new();
    for ((workload, port, protocol, address), totals) in &learner.probes {
        let probe = ((*protocol, *port), *address, *totals);
        probes.entry(groups.representative(*workload)).or_default().push(probe);
    }
    probes
}

impl<D: ClusterLookup> Assigner<'_, D> {
    /// Builds the draft for `subject` from its traffic entries.
    pub(in crate::proposal_builder) fn draft(
        &self,
        subject: Subject,
        selector: &WorkloadSelector,
        entries: impl Iterator<Item = u32>,
    ) -> Draft {
        let mut draft = Draft::new(selector.clone());
        let mut dns_rules = Vec::new();
        for entry in entries {
            let details = self.details(entry);
            self.add_traffic(&mut draft, entry, details, subject.direction, &mut dns_rules);
        }
        self.complete_dns_rules(&mut draft, dns_rules);
        match subject.direction {
            Direction::Ingress => self.add_probes(&mut draft, subject.identity),
            Direction::Egress => {
                self.add_cluster_dns(&mut draft, subject.identity);
                self.add_istiod(&mut draft, subject.identity);
                self.add_linkerd_control_plane(&mut draft, subject.identity);
            }
        }
        draft
    }

    /// A draft of only the rules and uncovered entries with new connections, and their numbers.
    pub(in crate::proposal_builder) fn draft_of_counts(
        &self,
        subject: Subject,
        selector: &WorkloadSelector,
        new: &NewConnections,
    ) -> Draft {
        let mut draft = Draft::new(selector.clone());
        let details = |count| TrafficDetails { count, ..TrafficDetails::default() };
        for &(entry, count) in &new.of_entries {
            self.add_traffic(&mut draft, entry, details(count), subject.direction, &mut Vec::new());
        }
        if self.learner.config.backend.peers != PeerKind::Identity {
            for &((_, port, protocol, address), count) in &new.of_probes {
                let rule = RulePeer::Block(self.probe_block(address));
                draft.add_rule(rule, probe_peer(address), (protocol, port), details(count));
            }
        }
        draft
    }

    /// Adds a traffic entry as rules or as an uncovered entry. Rules for DNS are also added to
    /// `dns_rules`.
    fn add_traffic(
        &self,
        draft: &mut Draft,
        entry: u32,
        mut details: TrafficDetails,
        direction: Direction,
        dns_rules: &mut Vec<DnsRule>,
    ) {
        let traffic = &self.summary(entry);
        let side = traffic.side(direction);
        let Assignment::Draft(rules) = self.assign(traffic, side) else { return };
        let peer = self.describe_peer(side);
        let notes = &self.learner.identities[side.peer as usize].notes;
        details.notes.extend(notes.iter().map(|note| Arc::from(*note)));
        match (rules, traffic.port) {
            (PeerRules::Rules(rules, provenance), Some(port)) => {
                details.provenance = details.provenance.max(Some(provenance));
                details.notes.extend(self.note_also_allowed(side.peer));
                self.add_api_service(draft, side);
                if self.service_rule(side.peer, direction, Some(port)).is_some() {
                    details.notes.insert(SERVICE_LABELS_NOTE.into());
                }
                details.notes.extend(self.note_left_out(side.peer));
                details.notes.extend(self.note_generated(side.peer));
                if port == (Protocol::Tcp, Tunnel::Linkerd.port())
                    && self.has_linkerd_proxies(traffic.source, traffic.destination)
                {
                    details.notes.insert(Tunnel::Linkerd.note().into());
                }
                details.is_ephemeral = self.is_ephemeral(traffic.destination, port);
                self.add_further_service_ports(draft, entry, side, port);
                let tunnel = self.tunnel(side, port);
                let is_dns = self.is_dns(side, port);
                details.addresses.extend(peer.address);
                for rule in rules {
                    let peer = peer::with_rule_address(&peer, &rule);
                    dns_rules.extend(is_dns.then(|| DnsRule::new(&rule, &peer, port)));
                    if let Some(tunnel) = tunnel {
                        let details = additional_port_details(&details, tunnel.note());
                        draft.add_rule(
                            rule.clone(),
                            peer.clone(),
                            (port.0, tunnel.port()),
                            details,
                        );
                    }
                    draft.add_rule(rule, peer, port, details.clone());
                }
            }
            (PeerRules::Dns(rules), Some(port)) => {
                details.provenance = Some(Provenance::Infrastructure);
                for rule in rules {
                    let peer = self.describe_dns(&rule).unwrap_or_else(|| peer.clone());
                    dns_rules.push(DnsRule::new(&rule, &peer, port));
                    details.notes.extend(self.dns_note(&rule).map(Arc::from));
                    draft.add_rule(rule, peer, port, details.clone());
                }
            }
            (PeerRules::Uncovered(reason, note), _) => {
                details.reason = Some(reason);
                details.notes.extend(note.map(Arc::from));
                let tunnel = traffic.port.and_then(|port| self.tunnel(side, port));
                details.notes.extend(tunnel.map(|tunnel| Arc::from(tunnel.note())));
                details.notes.extend(self.note_exposed(traffic, direction));
                details.rule = self.pods_rule(side.peer).or_else(|| self.offered_rule(side));
                let (key, details) = self.uncovered_entry(entry, side, peer, details);
                draft.add_uncovered(key, details);
            }
            (PeerRules::Rules(..) | PeerRules::Dns(_), None) => {}
        }
    }

    /// Names the other workloads that a rule for the peer also allows.
    fn note_also_allowed(&self, peer: u32) -> Option<Arc<str>> {
        if let Identity::Account(account) = &self.learner.identities[peer as usize].identity {
            let (namespace, account) = parse_service_account(account)?;
            let users = self.learner.cluster.workloads_of_account(namespace, account);
            let is_shared = users.len() > 1;
            return is_shared
                .then(|| format!("{} share this identity", summarize_workloads(&users)).into());
        }
        let others = &self.groups.selector(peer).ok()?.also_selected;
        (!others.is_empty())
            .then(|| format!("its selector selects {} too", summarize_workloads(others)).into())
    }

    /// Names the labels that the selector of the peer leaves out.
    fn note_left_out(&self, peer: u32) -> Option<Arc<str>> {
        let keys = &self.groups.selector(peer).ok()?.left_out;
        let listed = || list_some(keys, MAX_LABELS_IN_NOTE);
        (!keys.is_empty())
            .then(|| format!("its selector leaves out labels that change: {}", listed()).into())
    }

    /// Warns of a selector that the next pods of the peer may not match.
    fn note_generated(&self, peer: u32) -> Option<Arc<str>> {
        let labels = &self.groups.selector(peer).ok()?.selector.labels;
        let workload = self.learner.identities[peer as usize].identity.workload();
        // The pods of an object keep the labels of its selector.
        let is_unsure = looks_generated(labels)
            && !workload.is_some_and(|workload| self.learner.cluster.has_object(workload));
        is_unsure.then(|| GENERATED_NOTE.into())
    }

    /// Names the Service by which a client outside the cluster may have come, since only the node
    /// agent reports node ports.
    fn note_exposed(&self, traffic: &TrafficSummary, direction: Direction) -> Option<Arc<str>> {
        let identity = |id: u32| &self.learner.identities[id as usize].identity;
        let is_outside = matches!(identity(traffic.source), Identity::External(_));
        let (protocol, port) =
            traffic.port.filter(|_| is_outside && direction == Direction::Ingress)?;
        let server = identity(traffic.destination).workload()?;
        let service = self.learner.cluster.exposing_service(server, port, protocol)?;
        Some(format!("the Service {service} exposes this port: --any admits all public clients, and those that come through another node appear as that node").into())
    }

    /// Whether the kernel may have chosen the port for the server.
    fn is_ephemeral(&self, server: u32, (protocol, port): RulePort) -> bool {
        let workload = self.learner.identities[server as usize].identity.workload();
        port >= FIRST_EPHEMERAL_PORT
            && workload.is_none_or(|own| !self.learner.cluster.declares_port(own, port, protocol))
    }

    /// The API server's Service has no selector, so only a rule for its address opens it.
    fn add_api_service(&self, draft: &mut Draft, side: Side) {
        if !self.learner.config.compat.service_ports
            || self.learner.identities[side.peer as usize].identity != Identity::ApiServer
        {
            return;
        }
        for address in self.learner.cluster.platform().api_service {
            let peer = peer::from_identity(&Identity::External(address));
            draft.add_infrastructure(
                RulePeer::Block(address.into()),
                peer,
                (Protocol::Tcp, 443),
                Some(API_SERVICE_NOTE),
            );
        }
    }

    /// A rule for pods opens only the first port of a Service that leads to their port.
    fn add_further_service_ports(&self, draft: &mut Draft, entry: u32, side: Side, port: RulePort) {
        if side.direction == Direction::Ingress || !self.learner.config.compat.service_ports {
            return;
        }
        let TrafficEntry::Edge(_, edge) = self.entry(entry) else { return };
        let Some(server) = self.learner.identities[side.peer as usize].identity.workload() else {
            return;
        };
        for (name, called) in self.merged.service_ports(edge, self.learner) {
            for address in
                self.learner.cluster.addresses_for_further_port(server, port, (&name, called))
            {
                let peer = peer::from_identity(&Identity::External(address));
                draft.add_infrastructure(
                    RulePeer::Block(address.into()),
                    peer,
                    (port.0, called),
                    Some(SERVICE_PORT_NOTE),
                );
            }
        }
    }

    /// Prepares an uncovered entry. Outside peers are grouped by DNS name, or by address if they
    /// have none.
    pub(super) fn uncovered_entry(
        &self,
        entry: u32,
        side: Side,
        mut peer: Peer,
        mut details: TrafficDetails,
    ) -> (UncoveredKey, TrafficDetails) {
        let identity = side.peer;
        if PeerType::from(&peer.kind) == PeerType::External {
            details.addresses.extend(peer.address);
            if let Some(first) = peer.names.first().cloned() {
                details.names.extend(peer.names);
                peer.address = None;
                peer.names = vec![first];
            }
        }
        details.addresses.extend(self.allowable_addresses(identity));
        let port = self.summary(entry).port.map(|(_, port)| port);
        details.notes.extend(
            self.note_api_server(side, port).or_else(|| self.note_possible_nodes(identity)),
        );
        details.notes.extend(self.note_empty_service(side, self.summary(entry).port));
        details.notes.extend(self.note_node_of_address(identity));
        (UncoveredKey { peer, protocol: self.protocol(entry), port }, details)
    }

    /// Offers the API server's endpoints for a call to Goldmane's private network on their port.
    fn note_api_server(&self, side: Side, port: Option<u16>) -> Option<Arc<str>> {
        let server = self.api_server.as_ref().filter(|server| Some(server.port) == port)?;
        let is_possible = side.direction == Direction::Egress
            && self.learner.identities[side.peer as usize].identity
                == Identity::Network(Network::Private)
            && server.addresses.iter().copied().any(is_private_to_calico);
        is_possible.then(|| {
            let flags: Vec<_> = server
                .addresses
                .iter()
                .map(|address| format!("--cidr {}", IpNet::from(*address)))
                .collect();
            format!("may be the API server, which {} allows", flags.join(" ")).into()
        })
    }

    /// Goldmane reports the address of a Service without endpoints as its private network.
    fn note_empty_service(&self, side: Side, port: Option<RulePort>) -> Option<Arc<str>> {
        let identity = |id: u32| &self.learner.identities[id as usize].identity;
        if side.direction == Direction::Ingress
            || *identity(side.peer) != Identity::Network(Network::Private)
        {
            return None;
        }
        let services =
            self.learner.cluster.services_with_port(identity(side.subject).namespace()?, port?);
        let names = list_some(&services, MAX_NODES_IN_NOTE);
        (!services.is_empty()).then(|| {
            format!("may be the Service {names} before it had endpoints, which needs no rule")
                .into()
        })
    }

    /// Names the node of a router that the source reports only by its address.
    fn note_node_of_address(&self, identity: u32) -> Option<Arc<str>> {
        let Identity::Node { name, .. } = &self.learner.identities[identity as usize].identity
        else {
            return None;
        };
        let node = self.learner.cluster.node_of_pod_range(name.parse().ok()?)?;
        Some(format!("an address in the pod range of {node}").into())
    }

    /// Lists the nodes that a network of Goldmane may stand for.
    fn note_possible_nodes(&self, identity: u32) -> Option<Arc<str>> {
        let is_private = match &self.learner.identities[identity as usize].identity {
            Identity::Network(Network::Private) => true,
            Identity::Network(Network::Public) => false,
            _ => return None,
        };
        let mut nodes = self.learner.cluster.node_addresses(None);
        nodes.retain(|address| is_private_to_calico(*address) == is_private);
        nodes.sort_unstable();
        let cluster = &self.learner.cluster;
        let names = nodes.iter().map(|address| match cluster.address_owner(*address, None) {
            Some(AddressOwner::Node { name, .. }) => format!("{address} ({name})"),
            Some(AddressOwner::Pod(_) | AddressOwner::ApiServer) | None => address.to_string(),
        });
        (!nodes.is_empty())
            .then(|| format!("may be a node: {}", list_some(names, MAX_NODES_IN_NOTE)).into())
    }

    /// The addresses with which a user can allow an endpoint that no selector matches.
    fn allowable_addresses(&self, identity: u32) -> Vec<IpAddr> {
        let cluster = &self.learner.cluster;
        match &self.learner.identities[identity as usize].identity {
            Identity::Node { name, workload } => {
                peer::node_addresses(cluster, name, workload.as_ref())
            }
            Identity::Router { node } => cluster.node_addresses(Some(node)),
            Identity::ApiServer => {
                self.api_server.iter().flat_map(|target| target.addresses.clone()).collect()
            }
            Identity::Workload(_)
            | Identity::Pods { .. }
            | Identity::Pod { .. }
            | Identity::Account(_)
            | Identity::NodePort { .. }
            | Identity::External(_)
            | Identity::DnsName(_)
            | Identity::Network(_)
            | Identity::Unmanaged(_)
            | Identity::RemotePod { .. }
            | Identity::IngressProxy
            | Identity::Unknown => Vec::new(),
        }
    }

    /// Adds the rules for kubelet probes that Istio's documentation recommends for ambient pods.
    /// Istio's own policies need none: ztunnel allows probes, and these policies have no rules for
    /// addresses.
    fn add_probes(&self, draft: &mut Draft, subject: u32) {
        if self.learner.config.backend.peers == PeerKind::Identity {
            return;
        }
        for (port, address, totals) in self.probes.get(&subject).into_iter().flatten() {
            let details = TrafficDetails {
                count: totals.observations,
                first: Some(totals.first),
                last: Some(totals.last),
                provenance: Some(Provenance::Infrastructure),
                notes: ["kubelet probes under Istio ambient".into()].into(),
                ..TrafficDetails::default()
            };
            let rule = RulePeer::Block(self.probe_block(*address));
            draft.add_rule(rule, probe_peer(*address), *port, details);
        }
        self.add_declared_probes(draft, subject);
    }
}

/// Whether Calico reports an address as `pvt`. Everything else is `pub`: all of IPv6, 100.64.0.0/10
/// and link-local addresses too.
fn is_private_to_calico(address: IpAddr) -> bool {
    matches!(address, IpAddr::V4(v4) if v4.is_private())
}

/// The details of a rule for a port that only the network plugin or the mesh needs.
fn additional_port_details(details: &TrafficDetails, note: &str) -> TrafficDetails {
    let provenance = Some(Provenance::Infrastructure);
    let mut details = TrafficDetails { provenance, is_ephemeral: false, ..details.clone() };
    details.notes.insert(note.into());
    details
}
