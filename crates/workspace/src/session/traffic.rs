//! The recorded traffic of a store, and the objects that it is evaluated with.

use std::collections::BTreeMap;
use std::time::UNIX_EPOCH;

use netenf_analysis::monitor::MonitoredPolicy;
use netenf_analysis::neighbors::Neighbors;
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_analysis::requesting_rule::find_requests;
use netenf_analysis::violation_list;
use netenf_api::Violation;
use netenf_derive::declared::{Declarations, Declared};
use netenf_learn::proposal::{LearningResult, ObservedEdge, Peer};
use netenf_learn::{ClusterLookup as _, PeerType};
use netenf_loader::{ClusterObjects, Manifests, StateArgs};
use netenf_objects::Index;
use netenf_store::ResourceKey;
use netenf_workflow::{Level, StoreView as _, UserMessage};

use super::Session;
use crate::error::CommandError;
use crate::learned_state::{LearnedState, StateFiles};
use crate::manifest::hook_copy::Hook;
use crate::objects::into_index;
use crate::remembered_objects;

impl Session {
    /// What the folder keeps of its recordings. It is empty for a cluster.
    pub fn state(&self) -> Result<LearnedState, CommandError> {
        Ok(self.folder().map(StateFiles::read).transpose()?.unwrap_or_default().into_state())
    }

    pub(super) fn read_edges(&self) -> Result<Vec<ObservedEdge>, CommandError> {
        if !self.is_cluster() {
            return Ok(self.state()?.edges_and_attempts());
        }
        let index = self.read_cluster_index()?;
        let RecordedTraffic { mut edges, denied, .. } = RecordedTraffic::of_cluster(
            &self.listing.objects,
            self.available_tables(),
            index,
            None,
        );
        edges.extend(denied);
        Ok(edges)
    }

    /// The violations of each of `policies` in a recording, which are counted in the funnel of `learned`.
    pub fn find_violations(
        &self,
        policies: &[MonitoredPolicy],
        learned: &mut LearningResult,
        index: &Index,
    ) -> BTreeMap<ResourceKey, Vec<Violation>> {
        let (violations, conflicts) = violation_list::evaluate(policies, learned, index);
        self.report(UserMessage::of_diagnostics(conflicts.iter()));
        violations
    }

    /// Lets a folder remember where the objects of `state` are.
    pub fn remember_objects(&self, state: &StateArgs) -> Result<(), CommandError> {
        let Some(store) = self.folder().filter(|_| self.dry_run.is_none()) else { return Ok(()) };
        remembered_objects::save(store.folder(), state, &self.workspace.reporter)
    }

    /// `state`, or if it names no objects, those that the folder remembers.
    pub(super) fn or_remembered(&self, state: &StateArgs) -> StateArgs {
        let store = self.folder().filter(|_| !state.has_files());
        store
            .and_then(|store| {
                remembered_objects::load(store.folder(), state, &self.workspace.reporter)
            })
            .unwrap_or_else(|| state.clone())
    }

    /// The objects of `--cluster-state`, or without it those of the cluster.
    pub fn index(&self, state: &StateArgs) -> Result<Index, CommandError> {
        self.read_index_in(state, self.workspace.namespace.as_deref())
    }

    /// The objects of `state` or of the cluster. A team gets those of `namespace` and its neighbors.
    pub(super) fn read_index_in(
        &self,
        state: &StateArgs,
        namespace: Option<&str>,
    ) -> Result<Index, CommandError> {
        let mut objects = ClusterObjects::default();
        objects.neighbors = self.neighbors.as_ref().map(Neighbors::outlines);
        self.workspace.load(&mut objects, state, namespace)?;
        Ok(into_index(objects, &self.workspace.reporter))
    }

    /// The objects of `state`; `None` if it has no flag about objects.
    pub fn given_index(&self, state: &StateArgs) -> Result<Option<Index>, CommandError> {
        let is_given = state.has_files() || !state.other_flags().is_empty();
        is_given.then(|| self.index(state)).transpose()
    }

    /// The `given` objects, or else those of the cluster, or those that a folder remembers.
    pub fn index_or_known<'a>(
        &'a self,
        given: Option<&'a Index>,
    ) -> Result<&'a Index, CommandError> {
        match given {
            Some(index) => Ok(index),
            None => Ok(self
                .cluster_objects()?
                .unwrap_or_else(|| self.remembered.get_or_init(Index::default))),
        }
    }

    /// The recorded traffic, and the objects that it is evaluated with.
    pub fn recorded_traffic(&self, state: &StateArgs) -> Result<RecordedTraffic, CommandError> {
        self.traffic_with(self.index(&self.or_remembered(state))?)
    }

    /// The recorded traffic, without the rows that tables keep of deleted workloads. That such a call
    /// would be denied now is no outage.
    pub fn present_traffic(&self, index: Index) -> Result<RecordedTraffic, CommandError> {
        let Some(store) = self.cluster() else { return self.traffic_with(index) };
        let is_gone = |peer: &Peer| {
            matches!(PeerType::from(&peer.kind), PeerType::Workload | PeerType::Pod)
                && peer.workload().is_some_and(|workload| !index.has_workload(&workload))
        };
        let mut tables = self.tables()?.clone();
        for table in tables.values_mut().flatten() {
            table.retain(|row| !is_gone(&row.source.peer) && !is_gone(&row.destination.peer));
        }
        let last_flow = store.last_flow();
        Ok(RecordedTraffic::of_cluster(&self.listing.objects, &tables, index, last_flow))
    }

    pub(crate) fn traffic_with(&self, index: Index) -> Result<RecordedTraffic, CommandError> {
        if let Some(store) = self.cluster() {
            let last_flow = store.last_flow();
            let traffic = RecordedTraffic::of_cluster(
                &self.listing.objects,
                self.tables()?,
                index,
                last_flow,
            );
            let counted_since = Some(self.counts.counted_since).filter(|since| *since > 0);
            return Ok(RecordedTraffic { counted_since, ..traffic });
        }
        let state = self.state()?;
        self.report(state.warning().map(|text| Level::Warning.message(text)));
        Ok(state.traffic(index))
    }

    /// The recorded and the declared traffic.
    pub fn expected_traffic(&self, state: &StateArgs) -> Result<RecordedTraffic, CommandError> {
        self.expected_traffic_in(state, self.workspace.namespace.as_deref())
    }

    /// The same for another namespace than the selected one, or for all.
    pub fn expected_traffic_in(
        &self,
        state: &StateArgs,
        namespace: Option<&str>,
    ) -> Result<RecordedTraffic, CommandError> {
        let (deployed, release) = self.split_release(state, namespace)?;
        let mut objects = ClusterObjects::default();
        objects.declarations = Some(Declarations::new(namespace));
        objects.neighbors = self.neighbors.as_ref().map(Neighbors::outlines);
        self.workspace.load(&mut objects, &deployed, namespace)?;

        let mut running =
            objects.declarations.take().unwrap_or_else(|| Declarations::new(namespace));
        if let (Some(cluster), Some(manifests), Some(namespace)) =
            (self.connection(), release, namespace)
        {
            manifests.read_deployed(cluster, &mut running, namespace);
        }
        let Declared { connections: declared, unchecked, unread_addresses, discovering, .. } =
            running.to_expected(&objects.index);
        let unread = objects.unreadable();
        let mut hooks = running.hooks();
        let index = into_index(objects, &self.workspace.reporter);
        let mut traffic = RecordedTraffic {
            declared,
            unchecked,
            unread_addresses,
            unread,
            discovering,
            ..self.traffic_with(index)?
        };
        if let Some(saved_at) = time_of_saving(&deployed) {
            traffic.expect_later_namespaces(saved_at);
        }
        netenf_workflow::expect_admitted_calls(self, &mut traffic);
        traffic.expect_next_runs();

        if let Some((manifests, namespace)) = release.zip(namespace) {
            if self.manifests.is_some() {
                hooks.extend(manifests.hooks(namespace));
            }
            traffic.add_release(namespace, &self.listing.objects, |index| {
                manifests.lay_over(index, running, namespace)
            });
        }
        traffic.expect_next_pods(&self.listing.objects);
        // A folder has one owner, who changes both ends at once.
        if self.is_cluster() {
            let objects: Vec<_> = self.objects().iter().map(|stored| &stored.object).collect();
            traffic.requests = find_requests(&objects, &traffic.index);
        }

        if let Some(manifests) = &self.manifests {
            let hooks = hooks.into_iter().filter_map(|(workload, precedence)| {
                Some(Hook {
                    labels: traffic.index.labels(&workload)?,
                    namespace: workload.namespace.to_string(),
                    precedence,
                })
            });
            manifests.hooks.replace(hooks.collect());
        }

        if let Some(cluster) = self.connection() {
            match cluster.read_flow_source(None) {
                Ok(Some(source)) => traffic.set_source(&source, cluster.server_time()),
                Ok(None) => {}
                Err(_) => traffic.is_source_unread = true,
            }
        }
        Ok(traffic)
    }

    /// The objects that are deployed, and the manifests that a release lays over them.
    fn split_release<'a>(
        &self,
        state: &'a StateArgs,
        namespace: Option<&str>,
    ) -> Result<(StateArgs, Option<&'a Manifests>), CommandError> {
        let manifests = state.manifests.as_deref().filter(|manifests| !manifests.is_snapshot());
        let Some((manifests, namespace)) = manifests.zip(namespace) else {
            return Ok((self.or_remembered(state), None));
        };

        let named = StateArgs { manifests: None, ..state.clone() };
        let has_protected = || !self.phase(namespace).is_before_protection();
        if let Some(store) = self.folder().filter(|_| !named.has_files() && has_protected()) {
            remembered_objects::require_files(store.folder())?;
        }

        // Until a folder knows other objects or has protected, the manifests are all of its objects.
        let deployed = self.or_remembered(&named);
        if !self.is_cluster() && !deployed.has_files() && !has_protected() {
            return Ok((state.clone(), None));
        }
        manifests.require_whole()?;
        Ok((deployed, Some(manifests)))
    }
}

/// When the oldest file of `--cluster-state` was written; `None` without such files.
fn time_of_saving(state: &StateArgs) -> Option<netenf_learn::Timestamp> {
    let files = state.cluster_state.iter().filter_map(|path| path.metadata().ok());
    let oldest = files.filter_map(|file| file.modified().ok()).min()?;
    let nanoseconds = oldest.duration_since(UNIX_EPOCH).ok()?.as_nanos();
    Some(netenf_learn::Timestamp(nanoseconds.try_into().ok()?))
}
