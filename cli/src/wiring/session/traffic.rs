//! The recorded traffic of a store, and the objects that it is evaluated with.

use std::path::PathBuf;

use netenf_api::Violation;
use netenf_learn::proposal::ObservedEdge;
use netenf_objects::Index;

use super::{Session, parse_state};
use crate::args::GlobalArgs;
use crate::error::CommandError;
use crate::output::report;
use crate::wiring::cluster_state::{fetch_cluster_state, read_cluster_state};
use crate::wiring::learned_state::LearnedState;

// === impl Session ===

impl Session {
    /// What was learned. In a cluster, workloads have only the labels of their selectors here.
    pub(crate) fn state(&self) -> Result<LearnedState, CommandError> {
        match self.cluster() {
            Some(_) => Ok(LearnedState::of_cluster(&self.listing, &Index::default(), None)),
            None => parse_state(self.blob()?.as_ref()),
        }
    }

    /// The recorded connections, with all labels of their workloads.
    pub(crate) fn edges(&self) -> Result<&[ObservedEdge], CommandError> {
        match self.edges.get() {
            Some(edges) => Ok(edges),
            None => self.read_edges().map(|edges| &**self.edges.get_or_init(|| edges)),
        }
    }

    fn read_edges(&self) -> Result<Vec<ObservedEdge>, CommandError> {
        let Some(store) = self.cluster() else { return Ok(self.state()?.edges()) };
        let listed = self.listing.objects.first().map(|stored| stored.object.key().namespace);
        let index = fetch_cluster_state(store.connection(), listed.as_deref())?;
        Ok(LearnedState::of_cluster(&self.listing, &index, None).edges())
    }

    /// The connections that policies of others denied. Only a folder keeps them.
    pub(crate) fn denied_by_others(&self) -> Result<Vec<Violation>, CommandError> {
        Ok(parse_state(self.blob()?.as_ref())?.denied_by_others)
    }

    /// The objects of `--cluster-state`, or without it those of the cluster.
    pub(crate) fn index(
        &self,
        cluster_state: &[PathBuf],
        global: &GlobalArgs,
    ) -> Result<Index, CommandError> {
        match self.cluster().filter(|_| cluster_state.is_empty()) {
            Some(store) => fetch_cluster_state(store.connection(), global.selected_namespace()),
            None => read_cluster_state(cluster_state, global.selected_namespace()),
        }
    }

    /// The recorded traffic, and the objects that it is evaluated with.
    pub(crate) fn recorded_traffic(
        &self,
        cluster_state: &[PathBuf],
        global: &GlobalArgs,
    ) -> Result<(LearnedState, Index), CommandError> {
        let index = self.index(cluster_state, global)?;
        let state = match self.cluster() {
            Some(store) => {
                LearnedState::of_cluster(&self.listing, &index, store.connection().last_flow())
            }
            None => self.state()?,
        };
        if let Some(warning) = state.warning() {
            report(&warning);
        }
        let index = state.complete(index);
        Ok((state, index))
    }
}
