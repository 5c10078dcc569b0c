//! The connections that a folder or a cluster has recorded.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_api::{FlowSourceStatus, PeerRef};
use netenf_learn::Timestamp;
use netenf_learn::label::PodOrigin;
use netenf_learn::proposal::{ObservedEdge, ObservedEndpoint};
use netenf_learn::{ClusterLookup as _, Workload, label};
use netenf_objects::Index;
use netenf_objects::time::api_time;
use netenf_policy::{PodEndpoint, Selector};
use netenf_proposals::lifecycle::{Resource, Stored};
use netenf_proposals::render;

use crate::coverage::{self, Coverage, RecordedInput, RecordedTime};
use crate::fit::lacks_namespace;
use crate::preflight::{DeclaredConnection, LiveSource, Outage, UnreadableRecord};
use crate::unchecked::{UncheckedConnection, UnreadAddress};

mod difference;
pub(crate) mod evidence;
mod gap;
mod last_use;
mod next_pods;
mod release;
pub mod request;
mod saved_edge;
mod table;

pub use netenf_proposals::lifecycle::peer::subject;

pub use difference::{ChangedPolicies, Difference, NotJudged};
pub use gap::{GapCause, TableGap};
pub use last_use::{LastUses, ObjectUses};
pub use next_pods::group_ends;
pub use release::{Inheritance, InheritedRule, Likeness, Overlay, Release, Rename};
pub use saved_edge::{SavedEdge, SavedEndpoint};
pub use table::{DecodeError, KnownRows, MAX_LAG, SavedTable, namespaces_of};
pub(crate) use table::{compress, decompress};

/// The table of each namespace that was asked for, or why there is none.
pub type Tables = BTreeMap<String, Result<SavedTable, GapCause>>;

/// Recorded connections, and the objects that they are evaluated with.
#[derive(Debug)]
pub struct RecordedTraffic {
    /// The connections.
    pub edges: Vec<ObservedEdge>,
    /// The denied attempts. A cluster leaves out those that a status lists as a violation.
    pub denied: Vec<ObservedEdge>,
    /// What the table of each namespace lacks. It has no entry if no table was asked for.
    pub table_gaps: BTreeMap<String, Vec<TableGap>>,
    /// The cluster's objects.
    pub index: Index,
    /// When flows were recorded.
    pub timeline: Timeline,
    /// The second from which the times of a cluster's connections are exact. Earlier ones may be up
    /// to [`MAX_LAG`] behind, and so may all if the agent was not asked.
    pub counted_since: Option<i64>,
    /// When a folder recorded the calls of each namespace.
    pub active: BTreeMap<String, RecordedTime>,
    /// Whether no connection was dropped at a limit.
    pub is_complete: bool,
    /// Whether it is of a cluster whose `FlowSource` could not be read.
    pub is_source_unread: bool,
    /// The connections that the cluster's objects declare. Only a preflight reads them.
    pub declared: Vec<DeclaredConnection>,
    /// The declared connections of which an end or the port is unknown.
    pub unchecked: Vec<UncheckedConnection>,
    /// The Secrets and `ConfigMaps` that were not read, and that may hold addresses.
    pub unread_addresses: Vec<UnreadAddress>,
    /// The objects that could not be read, so that what they declare is unknown.
    pub unread: Vec<String>,
    /// The recordings of a folder with flows that could not be read.
    pub unreadable: Vec<RecordedInput>,
    /// The agent's source, for a preflight on a cluster.
    pub source: Option<LiveSource>,
    /// The scrapers and ingress controllers, which find their targets while they run.
    pub discovering: BTreeSet<Workload>,
    /// The manifests that are laid over the objects.
    pub release: Option<Release>,
    /// The rules of one namespace that need the consent of another.
    pub requests: Vec<request::Request>,
}

/// When flows were recorded.
#[derive(Debug)]
pub enum Timeline {
    /// In the time of a folder's recordings, which is the same for all objects.
    Recordings(RecordedTime),
    /// Since each object began to learn, and until this second.
    AgentUntil(i64),
}

impl RecordedTraffic {
    /// Assumes that the namespaces with traffic after the objects were saved exist. They are newer
    /// than the objects, and not deleted.
    pub fn expect_later_namespaces(&mut self, saved_at: Timestamp) {
        let all = self.edges.iter().chain(&self.denied);
        for edge in all.filter(|edge| edge.last.is_some_and(|last| last > saved_at)) {
            for namespace in
                [&edge.source, &edge.destination].iter().flat_map(|end| &end.peer.namespace)
            {
                if lacks_namespace(&self.index, namespace) {
                    self.index.expect_namespace(namespace);
                }
            }
        }
    }

    /// What the objects and tables of a cluster show about its traffic. The agent last received a
    /// flow at `last_flow`.
    pub fn of_cluster(
        objects: &[Stored],
        tables: &Tables,
        mut index: Index,
        last_flow: Option<jiff::Timestamp>,
    ) -> Self {
        let counted = objects.iter().filter_map(|stored| stored.object.learned_period().1);
        let timeline = match counted.map(|time| time.0).chain(last_flow).max() {
            Some(end) => Timeline::AgentUntil(end.as_second()),
            None => Timeline::Recordings(RecordedTime::default()),
        };
        let (mut edges, denied) = evidence::edges(objects, tables, &index);
        use_later_labels(&mut edges);
        use_later_names(&mut edges);
        index.add_seen_resolvers(&edges);
        Self {
            edges,
            denied,
            table_gaps: table_gaps(objects, tables),
            index,
            timeline,
            counted_since: None,
            is_complete: true,
            active: BTreeMap::new(),
            declared: Vec::new(),
            unchecked: Vec::new(),
            is_source_unread: false,
            unread_addresses: Vec::new(),
            unread: Vec::new(),
            unreadable: Vec::new(),
            source: None,
            discovering: BTreeSet::new(),
            release: None,
            requests: Vec::new(),
        }
    }

    /// Lets each recorded Job stand for its next run. A deleted one is added to the objects, and the
    /// calls of one without labels get those that its template has now.
    pub fn expect_next_runs(&mut self) {
        let mut runs = Vec::new();
        for edge in self.edges.iter_mut().chain(&mut self.denied) {
            let client = edge.source.peer.workload().filter(|client| {
                client.is_short_lived() && self.index.has_objects_in(&client.namespace)
            });
            runs.extend(client.map(|client| (client, edge)));
        }
        runs.sort_by_key(|(_, edge)| std::cmp::Reverse((edge.source.labels.is_some(), edge.last)));
        for (client, ObservedEdge { source, .. }) in runs {
            let labels = self
                .index
                .label_rules()
                .split(&source.labels.clone().unwrap_or_default(), PodOrigin::Unknown)
                .labels;
            // A mesh reports identities, and no labels.
            let is_unlabeled = labels.is_empty() && source.peer.identity.is_none();
            if &*client.kind == "Job" && (is_unlabeled || !labels.is_empty()) {
                self.index.expect_workload(
                    client.clone(),
                    &PodEndpoint { labels, ..PodEndpoint::default() },
                );
            }
            if is_unlabeled
                && !self.index.is_host_network(&client)
                && let Some(labels) = self.index.labels(&client)
            {
                Arc::make_mut(source).labels = Some(labels);
            }
        }
    }

    /// Adds the state of the agent's source. A replay has no flows of the present.
    pub fn set_source(&mut self, status: &FlowSourceStatus, now: jiff::Timestamp) {
        if status.provider == "replay" {
            self.source = None;
            return;
        }
        let counted = match self.timeline {
            Timeline::AgentUntil(end) => Some(end),
            Timeline::Recordings(_) => None,
        };
        let last = counted.max(status.last_flow.as_ref().map(|time| time.0.as_second()));
        let unlisted = &status.nodes_without_sockets;
        // A full list may be cut, so it does not show that the other nodes list their sockets.
        let is_listed = status.lists_sockets && unlisted.len() < netenf_api::flow_source::MAX_NODES;
        self.source = Some(LiveSource {
            silence: last.map(|last| now.as_second() - last),
            outage: Outage::new(status, now),
            unreadable: status.last_unreadable.as_ref().map(|time| UnreadableRecord {
                time: time.0,
                age: now.as_second() - time.0.as_second(),
                reason: status.unreadable_sample.clone(),
            }),
            without_success: status
                .last_successful_flow
                .as_ref()
                .map(|time| now.as_second() - time.0.as_second()),
            unlisted_nodes: (is_listed || status.provider == "node").then(|| unlisted.clone()),
        });
    }

    /// What was watched of the workload and the direction of an object.
    pub fn coverage_of(&self, object: &Resource) -> Coverage {
        let namespace = object.metadata().namespace.as_ref();
        let is_about_object = |input: &&RecordedInput| {
            input.namespace.is_none() || input.namespace.as_ref() == namespace
        };
        Coverage {
            unreadable: self.unreadable.iter().filter(is_about_object).cloned().collect(),
            time: self.timeline.time_of(object),
            unwatched: coverage::unwatched(&self.index, object),
        }
    }
}

impl Timeline {
    /// The time in which flows were recorded for an object.
    pub fn time_of(&self, object: &Resource) -> RecordedTime {
        match self {
            Self::Recordings(time) => time.clone(),
            Self::AgentUntil(end) => evidence::recorded(object, *end),
        }
    }
}

/// Gives an outside address the names under which the same client has called it since.
pub fn use_later_names(edges: &mut [ObservedEdge]) {
    let call = |edge: &ObservedEdge| {
        let address = edge.destination.peer.address?;
        Some((edge.source.peer.workload()?, address, edge.protocol, edge.port))
    };
    let mut named = HashMap::new();
    for edge in edges.iter().filter(|edge| !edge.destination.peer.names.is_empty()) {
        let Some(call) = call(edge) else { continue };
        let (last, server) = named.entry(call).or_insert((None, Arc::clone(&edge.destination)));
        if edge.last > *last {
            *last = edge.last;
            *server = Arc::clone(&edge.destination);
        }
    }
    if named.is_empty() {
        return;
    }

    for edge in edges.iter_mut().filter(|edge| edge.destination.peer.names.is_empty()) {
        // A rule for the name admits the address only while a lookup is recent.
        let later = call(edge).and_then(|call| named.get(&call));
        if let Some((_, server)) = later.filter(|(last, _)| *last >= edge.last) {
            edge.destination = Arc::clone(server);
        }
    }
}

/// Gives pods that no selector can match the labels that their workload has got since. Its next pods
/// have these too.
pub fn use_later_labels(edges: &mut [ObservedEdge]) {
    // Edges share their endpoints, so each is looked at once.
    let mut ends = HashMap::new();
    for edge in &*edges {
        for end in [&edge.source, &edge.destination] {
            let (last, _) = ends.entry(Arc::as_ptr(end)).or_insert((edge.last, end));
            *last = edge.last.max(*last);
        }
    }
    let lacks_labels = |end: &ObservedEndpoint| {
        end.peer.namespace.is_some()
            && end.labels.as_ref().is_none_or(|labels| label::stable(labels).is_empty())
    };
    let (old, mut others): (Vec<_>, Vec<_>) =
        ends.into_values().partition(|(_, end)| lacks_labels(end));
    if old.is_empty() {
        return;
    }
    others.sort();
    let latest: BTreeMap<_, _> = others
        .into_iter()
        .filter_map(|(last, end)| Some((end.peer.workload()?, (last, end.labels.as_ref()?))))
        .collect();
    let replaced = old.into_iter().filter_map(|(last, end)| {
        let &(_, labels) = latest.get(&end.peer.workload()?).filter(|(later, _)| *later > last)?;
        Some((
            Arc::as_ptr(end),
            Arc::new(ObservedEndpoint { peer: end.peer.clone(), labels: Some(labels.clone()) }),
        ))
    });
    let replaced: HashMap<_, _> = replaced.collect();
    for end in edges.iter_mut().flat_map(|edge| [&mut edge.source, &mut edge.destination]) {
        if let Some(later) = replaced.get(&Arc::as_ptr(end)) {
            *end = Arc::clone(later);
        }
    }
}

/// The labels that all pods of the peer had, without those that change with each rollout. `None` if
/// another workload also has them.
pub fn peer_selector(edges: &[ObservedEdge], peer: &PeerRef) -> Option<LabelSelector> {
    let endpoints = || edges.iter().flat_map(|edge| [&edge.source, &edge.destination]);
    let is_own = |endpoint: &ObservedEndpoint| {
        (
            endpoint.peer.kind.as_deref(),
            endpoint.peer.namespace.as_deref(),
            endpoint.peer.name.as_deref(),
        ) == (peer.kind.as_deref(), peer.namespace.as_deref(), peer.name.as_deref())
    };
    let own = endpoints()
        .filter(|endpoint| is_own(endpoint))
        .filter_map(|endpoint| endpoint.labels.clone());
    let common = label::stable(&own.reduce(|common, labels| common.intersection(&labels))?);
    let is_shared = endpoints().any(|endpoint| {
        endpoint.peer.namespace.as_deref() == peer.namespace.as_deref()
            && !is_own(endpoint)
            && endpoint.labels.as_ref().is_some_and(|labels| labels.contains_all(&common))
    });
    // Either selector would also allow the pods of other workloads.
    if common.is_empty() || is_shared {
        return None;
    }
    Some(render::selector(&Selector::of_labels(common)))
}

fn table_gaps(objects: &[Stored], tables: &Tables) -> BTreeMap<String, Vec<TableGap>> {
    // The namespaces of which the agent has seen flows, each with the second of its last violation.
    let mut watched = BTreeMap::<String, Option<i64>>::new();
    for Stored { object, .. } in objects {
        let with_port = object.listed_violations().filter(|found| found.dst_port.is_some());
        let last = with_port.map(|violation| violation.last_seen.0.as_second()).max();
        if last.is_some() || object.learned_period().1.is_some() {
            let latest = watched.entry(object.key().namespace).or_default();
            *latest = last.max(*latest);
        }
    }
    let mut all = BTreeMap::new();
    for (namespace, table) in tables {
        let gaps = match (table, watched.get(namespace)) {
            (Err(GapCause::Missing), None) => continue,
            (Err(cause), _) => vec![TableGap::new(cause.clone(), None)],
            (Ok(table), last_violation) => {
                let (mut gaps, since) = (table.gaps().to_vec(), Some(table.period().1));
                let limit = since.and_then(api_time).map(|end| end.0.as_second() + MAX_LAG);
                if last_violation.is_some_and(|last| *last > limit) {
                    gaps.push(TableGap { since, ..TableGap::new(GapCause::Missing, None) });
                }
                gaps
            }
        };
        all.insert(namespace.clone(), gaps);
    }
    all
}
