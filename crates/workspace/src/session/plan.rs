//! Lets verbs read the store, and writes their plans.

use std::mem;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_analysis::neighbors::Neighbors;
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::{Backend, Violation};
use netenf_learn::ClusterLookup as _;
use netenf_learn::proposal::ObservedEdge;
use netenf_loader::StateArgs;
use netenf_objects::Index;
use netenf_policy::ExtendedSupport;
use netenf_store::{Resource, ResourceKey, Revision, Stored};
use netenf_workflow::{Level, Plan, StoreView};

use super::{Session, local_user};
use crate::cluster::Cluster;
use crate::error::{CommandError, Exit};

const UNREADABLE_OBJECTS: &str = "these objects cannot be read, so rules for tunnels and Services may be missing; save them again";

impl Session {
    /// Reports the warnings of a plan and writes it. Its results and follow-ups remain to be shown.
    pub fn write_plan(&self, plan: &mut Plan) -> Result<Exit, CommandError> {
        let exit = if plan.has_errors() { Exit::Negative } else { Exit::Done };
        self.report(plan.notes.iter().chain(&plan.warnings).cloned());
        // An empty write still tidies the folder, which a refused request must not do.
        if exit == Exit::Done || !plan.operations.is_empty() {
            self.write(mem::take(&mut plan.operations), mem::take(&mut plan.revisions))?;
        }
        Ok(exit)
    }

    /// The selected namespaces in which a folder has ever changed a proposal or policy.
    pub fn namespaces_with_history(&self) -> Result<Vec<String>, CommandError> {
        let Some(store) = self.folder() else { return Ok(Vec::new()) };
        let mut names = store.namespaces_with_history()?;
        names.retain(|name| self.workspace.namespace.as_ref().is_none_or(|wanted| wanted == name));
        Ok(names)
    }

    /// The objects of the cluster. A user who may not list all gets those of the listed namespace.
    pub(super) fn read_cluster_index(&self) -> Result<Index, CommandError> {
        let mut namespaces =
            self.listing.objects.iter().map(|stored| stored.object.key().namespace);
        let listed = namespaces.find(|name| !self.is_neighbor(name));
        self.read_index_in(&StateArgs::default(), listed.as_deref())
    }

    /// The cluster's objects, or what a folder remembers of its enforcer.
    fn enforcement(&self) -> Result<&Index, CommandError> {
        if let Some(index) = self.enforcement.get() {
            return Ok(index);
        }
        let index = match self.cluster() {
            Some(_) => self.read_cluster_index()?,
            None => self.state()?.with_enforcement(Index::default()),
        };
        Ok(self.enforcement.get_or_init(|| index))
    }
}

impl StoreView for Session {
    type Error = CommandError;

    fn objects(&self) -> &[Stored] {
        &self.listing.objects
    }

    fn is_cluster(&self) -> bool {
        self.cluster().is_some()
    }

    fn backend(&self) -> Option<Backend> {
        self.connection()?.flow_source(None)?.backend
    }

    fn writes_manifests(&self) -> bool {
        self.manifests.is_some()
    }

    fn is_dry_run(&self) -> bool {
        self.dry_run.is_some()
    }

    fn now(&self) -> Time {
        // Flows are compared with this time, and the clock of a laptop may be wrong.
        Time(self.cluster().map_or_else(&*self.workspace.clock, Cluster::now))
    }

    /// The user as the API server knows them, or the local user for a folder.
    fn author(&self) -> Option<String> {
        self.connection().map_or_else(local_user, netenf_client::Connection::user)
    }

    fn revisions(&self, key: &ResourceKey) -> Result<Vec<Revision>, CommandError> {
        let mut revisions = self.history(&key.namespace, &key.name)?;
        revisions.retain(|revision| revision.object.kind() == key.kind);
        Ok(revisions)
    }

    fn missing_files(&self, namespace: &str) -> Vec<Resource> {
        let Some(store) = self.folder() else { return Vec::new() };
        let is_missing = |name: &str| {
            let key = ResourceKey::policy(namespace, name);
            self.find(&key).or(self.find(&key.counterpart())).is_none()
        };
        let revisions = store.last_revisions(namespace, is_missing).unwrap_or_default();
        revisions.into_iter().map(|revision| revision.object).collect()
    }

    fn traffic(&self) -> Result<RecordedTraffic, CommandError> {
        match self.cluster() {
            Some(_) => Ok(RecordedTraffic::of_cluster(
                self.objects(),
                self.available_tables(),
                Index::default(),
                None,
            )),
            None => Ok(self.state()?.traffic(Index::default())),
        }
    }

    fn edges(&self) -> Result<&[ObservedEdge], CommandError> {
        match self.edges.get() {
            Some(edges) => Ok(edges),
            None => self.read_edges().map(|edges| &**self.edges.get_or_init(|| edges)),
        }
    }

    fn cluster_objects(&self) -> Result<Option<&Index>, CommandError> {
        if self.is_cluster() {
            return self.enforcement().map(Some);
        }
        if self.remembered.get().is_none() {
            let state = self.or_remembered(&StateArgs::default());
            // Allowing a connection may end an outage, and works without the objects.
            let index = self.workspace.read_index(&state, None).unwrap_or_else(|_| {
                self.report([Level::Note.message(UNREADABLE_OBJECTS)]);
                Index::default()
            });
            self.remembered.get_or_init(|| index);
        }
        Ok(self.remembered.get().filter(|index| !index.is_empty()))
    }

    fn extended_support(&self) -> Result<Option<ExtendedSupport>, CommandError> {
        Ok(self.enforcement()?.extended_support())
    }

    fn matches_nodes(&self) -> Result<bool, CommandError> {
        Ok(self.enforcement()?.address_matching().is_some_and(|matching| matching.nodes))
    }

    fn needs_entities(&self) -> Result<bool, CommandError> {
        let index = self.enforcement()?;
        Ok(match index.extended_support() {
            Some(support) => {
                support == ExtendedSupport::Cilium
                    && index.address_matching().is_none_or(|matching| !matching.nodes)
            }
            None => self
                .connection()
                .and_then(|cluster| cluster.flow_source(None))
                .is_some_and(|source| source.provider == "cilium"),
        })
    }

    fn neighbors(&self) -> Option<&Neighbors> {
        self.neighbors.as_ref()
    }

    fn may_read(&self, namespace: &str) -> bool {
        self.has_all_namespaces
            || self.namespace() == Some(namespace)
            || self.is_neighbor(namespace)
    }

    fn may_change(&self, namespace: &str) -> bool {
        if self.is_neighbor(namespace) {
            return false;
        }
        if let Some(manifests) = &self.manifests {
            return manifests.has_namespace(self, namespace);
        }
        let Some(cluster) = self.connection() else { return true };
        let ask = || {
            let policies = format!("workloadnetworkpolicies.{}", netenf_api::GROUP);
            // If the server does not answer, the write shows it.
            cluster.can("update", &policies, Some(namespace)).unwrap_or(true)
        };
        *self.changeable.borrow_mut().entry(namespace.to_owned()).or_insert_with(ask)
    }

    fn denied_by_others(&self) -> Result<Vec<Violation>, CommandError> {
        if !self.is_cluster() {
            return Ok(self.state()?.denied_by_others);
        }
        let mut notes = Vec::new();
        let denials = self.drops.get_or_init(|| self.workspace.drops_of_agent(&mut notes)).clone();
        self.report(notes.into_iter().map(|note| Level::Note.message(note)));
        Ok(denials)
    }
}
