//! The recorded traffic of a store, and the objects that it is evaluated with.

use std::collections::BTreeMap;

use netenf_analysis::monitor::MonitoredPolicy;
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_analysis::violation_list;
use netenf_api::Violation;
use netenf_client::ClusterStore;
use netenf_derive::declared::Declarations;
use netenf_learn::proposal::{LearningResult, ObservedEdge};
use netenf_objects::Index;
use netenf_store::ResourceKey;
use netenf_workflow::{Level, UserMessage};

use super::Session;
use crate::args::GlobalArgs;
use crate::error::CommandError;
use crate::wiring::StateArgs;
use crate::wiring::agent_status::warn_unseen_denials;
use crate::wiring::cluster_state::{ClusterObjects, read_index};
use crate::wiring::learned_state::{LearnedState, StateFiles};

impl Session {
    /// What the folder keeps of its recordings. It is empty for a cluster.
    pub(crate) fn state(&self) -> Result<LearnedState, CommandError> {
        Ok(self.folder().map(StateFiles::read).transpose()?.unwrap_or_default().into_state())
    }

    pub(super) fn read_edges(&self) -> Result<Vec<ObservedEdge>, CommandError> {
        let Some(store) = self.cluster() else { return Ok(self.state()?.edges_and_attempts()) };
        let listed = self.listing.objects.first().map(|stored| stored.object.key().namespace);
        let index = read_index(
            &StateArgs::default(),
            Some(store.connection()),
            listed.as_deref(),
            &self.reporter,
        )?;
        Ok(RecordedTraffic::of_cluster(&self.listing.objects, index, None).edges)
    }

    /// The violations of each of `policies` in a recording, which are counted in the funnel of `learned`.
    pub(crate) fn find_violations(
        &self,
        policies: &[MonitoredPolicy],
        learned: &mut LearningResult,
        index: &Index,
    ) -> BTreeMap<ResourceKey, Vec<Violation>> {
        let (violations, conflicts) = violation_list::evaluate(policies, learned, index);
        self.reporter.send(UserMessage::of_diagnostics(conflicts.iter()));
        violations
    }

    /// The objects of `--cluster-state`, or without it those of the cluster.
    pub(crate) fn index(
        &self,
        state: &StateArgs,
        global: &GlobalArgs,
    ) -> Result<Index, CommandError> {
        read_index(
            state,
            self.cluster().map(ClusterStore::connection),
            global.selected_namespace(),
            &self.reporter,
        )
    }

    /// The recorded traffic, and the objects that it is evaluated with.
    pub(crate) fn recorded_traffic(
        &self,
        state: &StateArgs,
        global: &GlobalArgs,
    ) -> Result<RecordedTraffic, CommandError> {
        self.traffic_with(self.index(state, global)?)
    }

    pub(crate) fn traffic_with(&self, index: Index) -> Result<RecordedTraffic, CommandError> {
        if let Some(store) = self.cluster() {
            let last_flow = store.connection().last_flow();
            return Ok(RecordedTraffic::of_cluster(&self.listing.objects, index, last_flow));
        }
        let state = self.state()?;
        self.reporter.send(state.warning().map(|text| Level::Warning.message(text)));
        Ok(state.traffic(index))
    }

    /// The recorded and the declared traffic for a preflight, with a warning if the source hides
    /// denials.
    pub(crate) fn preflight_traffic(
        &self,
        state: &StateArgs,
        global: &GlobalArgs,
    ) -> Result<RecordedTraffic, CommandError> {
        self.declared_traffic(state, global, global.selected_namespace())
    }

    /// The same, with what the `ConfigMaps` of the namespace `declaring`, or of all, declare.
    pub(crate) fn declared_traffic(
        &self,
        state: &StateArgs,
        global: &GlobalArgs,
        declaring: Option<&str>,
    ) -> Result<RecordedTraffic, CommandError> {
        let cluster = self.cluster().map(ClusterStore::connection);
        let (live, namespace) =
            (cluster.filter(|_| !state.has_files()), global.selected_namespace());
        let mut objects = ClusterObjects::default();
        objects.declarations = Some(Declarations::new(namespace));
        objects.load(live, (state, &[]), namespace)?;
        if let Some(cluster) = live {
            let forbidden = cluster
                .list_in(declaring, &[("configmaps", &["v1"])], |list| objects.declare(list))?;
            if !forbidden.is_empty() && declaring.is_none() {
                self.reporter.send([Level::Warning.message("you may not list all ConfigMaps, so connections that they declare are not known")]);
                cluster.list_config_maps(namespace, |list| objects.declare(list))?;
            }
        }
        let declared =
            objects.declarations.take().map(Declarations::into_connections).unwrap_or_default();
        let index = objects.into_index(&self.reporter);
        let mut traffic = RecordedTraffic { declared, ..self.traffic_with(index)? };
        if let Some(cluster) = cluster {
            match cluster.flow_source(None) {
                Some(source) => traffic.set_source(&source, cluster.server_time()),
                None => self.reporter.send([Level::Warning.message(
                    "cannot read the FlowSource, so it is unknown whether flows still arrive",
                )]),
            }
        }
        warn_unseen_denials(global);
        Ok(traffic)
    }
}
