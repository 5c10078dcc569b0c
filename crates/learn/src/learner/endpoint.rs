//! Resolves the endpoints of an observation to recorded identities, with a cache.

use std::collections::BTreeSet;
use std::hash::BuildHasher as _;
use std::net::IpAddr;
use std::sync::Arc;

use foldhash::fast::FixedState;

use super::{Learner, ReportingNode};
use crate::classify::SkipReason;
use crate::cluster_lookup::{AddressOwner, ClusterLookup};
use crate::config::PeerKind;
use crate::gap::MAX_NODES;
use crate::identity::Identity;
use crate::label::{Keys, StableLabels, differing_keys};
use crate::observation::{
    Direction, Entities, FlowEndpoint, Observation, Provider, ReportedIdentity,
};
use crate::reporting::{Reports, has_both_ends};
use crate::resolve::{
    ResolvedIdentity, WAYPOINT, depends_on_time, has_only_dns_name, hidden_client, is_remote,
    remote_identity, resolve,
};
use crate::totals::{IdentityRecord, MAX_SET_SIZE, ProtocolSet, keep_smallest};

/// The cache is cleared when it has this many entries.
const MAX_CACHED_IDENTITIES: usize = 1 << 17;
/// How many nodes are recorded for one identity: the size of the largest supported Kubernetes
/// cluster.
const MAX_NODES_PER_IDENTITY: usize = 5_000;

/// The endpoints of an observation and the node that reported it, as indexes into the learner's
/// lists.
#[derive(Debug, Clone, Copy)]
pub(super) struct ResolvedEndpoints {
    pub(super) source: u32,
    pub(super) destination: u32,
    pub(super) node: Option<u32>,
    /// Whether the observation names the address of a service instead of the destination's.
    pub(super) before_translation: bool,
}

/// Everything that the identity of an endpoint depends on.
#[derive(Debug, PartialEq, Eq, Hash)]
pub(super) struct IdentityCacheKey {
    /// Where the reported identity is in memory: flows of one endpoint share it.
    reported_identity: usize,
    address: Option<IpAddr>,
    /// The reporting node, if the workload is named: each such node is recorded once.
    node: Option<u32>,
    is_source: bool,
    /// Whether the endpoint is in another cluster than the reporting node.
    is_remote: bool,
}

/// A cached result of resolving an endpoint.
pub(super) struct CachedIdentity {
    result: Result<u32, SkipReason>,
    /// Whether it is a workload whose object is known. Later objects can change any other result.
    pub(super) has_object: bool,
    /// Keeps the memory of the key in use, so that no other identity gets the same address.
    _reported_identity: Arc<ReportedIdentity>,
}

// === impl Learner ===

impl<D: ClusterLookup> Learner<D> {
    /// Resolves both endpoints, or returns why the observation is skipped.
    pub(super) fn resolve_endpoints(
        &mut self,
        observation: &Observation,
    ) -> Result<ResolvedEndpoints, SkipReason> {
        if self.is_outside_pods(observation) {
            return Err(SkipReason::NotSubject);
        }
        if [&observation.source, &observation.destination].into_iter().any(is_service_loopback) {
            return Err(SkipReason::SamePod);
        }
        let node = self.reporting_node(observation);
        let source = self.resolve_cached(observation, &observation.source, true, node)?;
        let destination =
            self.resolve_cached(observation, &observation.destination, false, node)?;
        if observation.was_found_idle()
            && (self.is_deleted_pod(source) || self.is_deleted_pod(destination))
        {
            return Err(SkipReason::DeletedPod);
        }
        self.count_lost_address(observation, source, destination);
        let source = match self.node_port_of(observation, (source, destination)) {
            Some(node_port) => self.identity_id(node_port)?,
            None => source,
        };
        if has_both_ends(observation.provider) {
            for (id, direction) in [(source, Direction::Egress), (destination, Direction::Ingress)]
            {
                let reports = &mut self.identities[id as usize].reports;
                *reports = reports.merged(Reports::of(observation, direction));
            }
        }
        if !observation.destination.names.is_empty() {
            self.add_asked_names((source, destination), &observation.destination.names);
        }
        Ok(ResolvedEndpoints { source, destination, node, before_translation: false })
    }

    /// The node port that stands for the client, if a node has replaced its address.
    fn node_port_of(
        &self,
        observation: &Observation,
        (client, server): (u32, u32),
    ) -> Option<Identity> {
        if !(observation.source.identity.entities.contains(Entities::WORLD)
            && self.identities[client as usize].hides_clients)
        {
            return None;
        }
        hidden_client::node_port(
            &self.cluster,
            observation,
            self.identities[server as usize].identity.workload()?,
        )
    }

    /// Whether a node reports traffic in which no pod takes part. On a public address that is mostly
    /// scans, whose addresses must not use up the limit of identities.
    fn is_outside_pods(&self, observation: &Observation) -> bool {
        let is_pod = |endpoint: &FlowEndpoint| {
            let owner = |address| self.cluster.address_owner(address, observation.address_time());
            matches!(endpoint.address.and_then(owner), Some(AddressOwner::Pod(_)))
        };
        observation.provider == Provider::Node
            && observation.has_only_addresses()
            && !is_pod(&observation.source)
            && !is_pod(&observation.destination)
    }

    fn resolve_cached(
        &mut self,
        observation: &Observation,
        endpoint: &FlowEndpoint,
        is_source: bool,
        node: Option<u32>,
    ) -> Result<u32, SkipReason> {
        let key = IdentityCacheKey {
            reported_identity: Arc::as_ptr(&endpoint.identity).addr(),
            address: endpoint.address,
            node: node.filter(|_| endpoint.identity.workload.is_some()),
            is_source,
            is_remote: is_remote(observation.node.as_deref(), &endpoint.identity),
        };
        // The key does not include DNS names, and an unknown address may be given to a pod later.
        let is_cacheable = !has_only_dns_name(endpoint) && !observation.has_only_addresses();
        let cached = self.identity_cache.get(&key).filter(|_| is_cacheable);
        let result = match cached.map(|cached| cached.result) {
            Some(result) => result,
            None => {
                let result = self.resolve_endpoint(observation, endpoint, is_source);
                if is_cacheable && !depends_on_time(&self.cluster, endpoint) {
                    self.cache(key, endpoint, result);
                }
                result
            }
        };
        if let (Ok(id), false) = (result, endpoint.names.is_empty()) {
            self.add_names(id, &endpoint.names);
        }
        result
    }

    fn cache(
        &mut self,
        key: IdentityCacheKey,
        endpoint: &FlowEndpoint,
        result: Result<u32, SkipReason>,
    ) {
        if self.identity_cache.len() >= MAX_CACHED_IDENTITIES {
            self.identity_cache.clear();
        }
        let workload = result.ok().and_then(|id| self.identities[id as usize].identity.workload());
        let has_object = workload.is_some_and(|workload| self.cluster.has_object(workload));
        let cached =
            CachedIdentity { result, has_object, _reported_identity: endpoint.identity.clone() };
        self.identity_cache.insert(key, cached);
    }

    fn resolve_endpoint(
        &mut self,
        observation: &Observation,
        endpoint: &FlowEndpoint,
        is_source: bool,
    ) -> Result<u32, SkipReason> {
        let remote = remote_identity(observation.node.as_deref(), &endpoint.identity);
        let account = || self.mesh_account(observation, endpoint).filter(|_| is_source);
        let node = || calling_node(observation).filter(|_| is_source);
        let resolved = match remote.or_else(account).or_else(node) {
            Some(identity @ Identity::RemotePod { .. }) => {
                ResolvedIdentity::remote(identity, &self.cluster, &endpoint.identity)
            }
            Some(identity) => ResolvedIdentity::new(identity),
            None => resolve(&self.cluster, endpoint, observation.address_time())?,
        };
        let resolved = self.limit_outside_address(resolved, endpoint);
        let id = self.record_identity(resolved, endpoint, observation)?;
        if is_source
            && hidden_client::is_masqueraded(&self.cluster, endpoint, observation.address_time())
        {
            self.identities[id as usize].hides_clients = true;
        }
        Ok(id)
    }

    /// The caller's mesh identity, which Istio's policies name instead of its workload.
    fn mesh_account(&self, observation: &Observation, endpoint: &FlowEndpoint) -> Option<Identity> {
        if self.config.backend.peers != PeerKind::Identity {
            return None;
        }
        if observation.provider == Provider::Ztunnel {
            return endpoint.identity.mesh_identity.clone().map(Identity::Account);
        }
        let caller = resolve(&self.cluster, endpoint, observation.address_time()).ok()?;
        self.cluster.mesh_identity(caller.identity.workload()?).map(Identity::Account)
    }

    /// Adds what an observation reports about an identity, and returns the identity's index.
    pub(super) fn record_identity(
        &mut self,
        resolved: ResolvedIdentity,
        endpoint: &FlowEndpoint,
        observation: &Observation,
    ) -> Result<u32, SkipReason> {
        let ResolvedIdentity { identity, labels, note } = resolved;
        let id = self.identity_id(identity)?;
        let is_waypoint = self.is_waypoint(endpoint, observation);
        let record = &mut self.identities[id as usize];
        if let Some(labels) = labels {
            record.add_labels(labels);
        }
        if matches!(record.identity, Identity::Pods { .. })
            && record.unknown_pods.len() < MAX_SET_SIZE
            && record.unknown_pods.iter().all(|known| known.pod != endpoint.identity.pod)
        {
            record.unknown_pods.push(endpoint.identity.clone());
        }
        record.notes.extend(note);
        record.notes.extend(is_waypoint.then_some(WAYPOINT));
        let entities = endpoint.identity.entities;
        record.is_node_address |=
            entities.contains(Entities::HOST) || entities.contains(Entities::REMOTE_NODE);
        record.is_reported_by_ztunnel |= observation.provider == Provider::Ztunnel;
        if let (Some(node), true) = (&observation.node, endpoint.identity.workload.is_some()) {
            keep_smallest(&mut record.nodes, node.clone(), MAX_NODES_PER_IDENTITY);
        }
        Ok(id)
    }

    pub(super) fn identity_id(&mut self, identity: Identity) -> Result<u32, SkipReason> {
        if let Some(&id) = self.identity_ids.get(&identity) {
            return Ok(id);
        }
        if self.identities.len() >= self.edge_limit {
            return Err(SkipReason::Limit);
        }
        let id = u32::try_from(self.identities.len()).map_err(|_| SkipReason::Limit)?;
        self.identity_ids.insert(identity.clone(), id);
        self.outside_addresses.add(&identity);
        self.identities.push(IdentityRecord::new(identity));
        Ok(id)
    }

    fn is_waypoint(&self, endpoint: &FlowEndpoint, observation: &Observation) -> bool {
        let (Some(namespace), Some(pod)) = (&endpoint.identity.namespace, &endpoint.identity.pod)
        else {
            return false;
        };
        observation.provider == Provider::Ztunnel
            && self.cluster.pod(namespace, pod).is_some_and(|entry| entry.is_waypoint)
    }

    /// The index of the node that reported the observation; `None` over the limit.
    fn reporting_node(&mut self, observation: &Observation) -> Option<u32> {
        let node = observation.node.as_ref()?;
        if let Some((last, id)) = &self.last_reporting_node
            && Arc::ptr_eq(last, node)
        {
            return Some(*id);
        }
        let id = match self.reporting_node_ids.get(node) {
            Some(&id) => id,
            None if self.reporting_nodes.len() >= MAX_NODES => {
                self.count_over_limit("reports of nodes");
                return None;
            }
            None => {
                let id = u32::try_from(self.reporting_nodes.len()).ok()?;
                self.reporting_node_ids.insert(node.clone(), id);
                self.reporting_nodes.push(ReportingNode { answers: ProtocolSet::default() });
                id
            }
        };
        self.last_reporting_node = Some((node.clone(), id));
        Some(id)
    }

    fn add_asked_names(&mut self, client_and_server: (u32, u32), names: &[Arc<str>]) {
        let is_full = self.asked_names.len() >= self.config.limits.edges;
        if is_full && !self.asked_names.contains_key(&client_and_server) {
            return self.count_over_limit("names of addresses");
        }
        let known = self.asked_names.entry(client_and_server).or_default();
        let mut is_over_limit = false;
        for name in names {
            if !known.contains(name) {
                is_over_limit |= known.len() >= MAX_SET_SIZE;
                keep_smallest(known, name.clone(), MAX_SET_SIZE);
            }
        }
        if is_over_limit {
            self.count_over_limit("names of one address");
        }
    }

    fn add_names(&mut self, id: u32, names: &[Arc<str>]) {
        let known = &mut self.identities[id as usize].names;
        for name in names {
            if !known.contains(name) {
                keep_smallest(known, name.clone(), MAX_SET_SIZE);
            }
        }
    }
}

// === impl IdentityRecord ===

impl IdentityRecord {
    fn new(identity: Identity) -> Self {
        Self {
            rank: rank(&identity),
            identity,
            labels: None,
            left_out: Keys::new(),
            deleted: None,
            unknown_pods: Vec::new(),
            found_workload: None,
            names: BTreeSet::new(),
            notes: BTreeSet::new(),
            nodes: BTreeSet::new(),
            is_node_address: false,
            hides_clients: false,
            is_reported_by_ztunnel: false,
            reports: Reports::default(),
        }
    }

    /// Keeps the labels that another of its pods has too.
    fn add_labels(&mut self, pod: StableLabels) {
        let known = self.labels.get_or_insert_with(|| pod.labels.clone());
        let differing = differing_keys(known, &pod.labels);
        for key in pod.left_out.into_iter().chain(differing) {
            keep_smallest(&mut self.left_out, key, MAX_SET_SIZE);
        }
        if *known != pod.labels {
            *known = known.intersection(&pod.labels);
        }
    }
}

/// Whether it is a pod that a Service has sent to itself. Cilium gives it this address, and applies
/// no policy (its options `ipv4-service-loopback-address` and `ipv6-service-loopback-address`).
fn is_service_loopback(endpoint: &FlowEndpoint) -> bool {
    let is_loopback = |address| match address {
        IpAddr::V4(address) => address.octets() == [169, 254, 42, 1],
        IpAddr::V6(address) => address.segments() == [0xfe80, 0, 0, 0, 0, 0, 0, 1],
    };
    endpoint.address.is_some_and(is_loopback) && endpoint.identity.namespace.is_some()
}

/// The reporting node, if it called an address of its own that it translated. In IPVS mode a node
/// has the address of every Service, and uses that as the client's until it is masqueraded.
fn calling_node(observation: &Observation) -> Option<Identity> {
    let is_own = observation.service_address?.ip() == observation.source.address?;
    let name = observation.node.as_ref().filter(|_| is_own)?.clone();
    Some(Identity::Node { name, workload: None })
}

/// Orders identities by how exact they are, then by a hash of their content.
fn rank(identity: &Identity) -> u64 {
    let class: u64 = match identity {
        Identity::Workload(_) | Identity::Account(_) => 0,
        Identity::Pods { .. } => 1,
        Identity::Pod { .. } => 2,
        Identity::Node { .. }
        | Identity::Router { .. }
        | Identity::NodePort { .. }
        | Identity::ApiServer
        | Identity::External(_)
        | Identity::DnsName(_)
        | Identity::Network(_)
        | Identity::Unmanaged(_)
        | Identity::RemotePod { .. }
        | Identity::IngressProxy
        | Identity::Unknown => 3,
    };
    class << 56 | FixedState::default().hash_one(identity) >> 8
}
