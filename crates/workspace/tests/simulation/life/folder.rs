//! A life without an agent: the person learns recordings into a folder, and applies its export.

use std::collections::BTreeMap;
use std::sync::Arc;

use netenf_analysis::denied_traffic::monitored_policies;
use netenf_analysis::preflight::RecordedTime;
use netenf_analysis::unused::FlowTimes;
use netenf_learn::Limits;
use netenf_loader::StateArgs;
use netenf_objects::istio::DryRunSupport;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::native_policy::native_policy;
use netenf_proposals::protection::Protection;
use netenf_workflow::StoreView as _;
use netenf_workspace::Session;
use netenf_workspace::session::{Contents, LearnOptions};
use tempfile::TempDir;

use super::Life;
use crate::world::{NAMESPACE, START};

/// A folder for policies, beside the file with the cluster's objects.
pub(super) fn new() -> TempDir {
    // Each write is synced, which costs nothing in memory.
    TempDir::new_in("/dev/shm").or_else(|_| TempDir::new()).unwrap()
}

impl Life {
    /// Saves the cluster's objects, as a person does before a command.
    pub(super) fn save_objects(&self, folder: &TempDir) -> StateArgs {
        let path = folder.path().join("state.json");
        std::fs::write(&path, self.world.state()).unwrap();
        StateArgs { cluster_state: vec![path], ..StateArgs::default() }
    }

    /// Learns the flows since the last recording. The recordings have no gaps.
    pub(super) fn learn_recording(&mut self) {
        let Some(folder) = self.folder.as_ref().filter(|_| !self.agent.arriving.is_empty()) else {
            return;
        };
        let objects = self.save_objects(folder);
        let workspace = self.workspace(None);
        let session = Session::open_or_create(&workspace, "simulation", None, Contents::Listed);
        let session = session.unwrap();

        let mut recorded = RecordedTime::default();
        for second in (START..self.store.now).step_by(60).chain([self.store.now]) {
            recorded.add_flow(second);
        }
        let mut times = FlowTimes::default();
        for flow in &self.agent.arriving {
            times.add(flow, flow.time.unwrap().0 / 1_000_000_000);
        }

        let options = LearnOptions {
            namespace: Some(NAMESPACE.to_owned()),
            fresh: false,
            limits: Limits::default(),
            returns_proposals: false,
            inputs: Vec::new(),
        };
        let index = Arc::clone(&self.index);
        let learner = self.agent.learn(&index);
        let policies = monitored_policies(session.objects());
        session.learn(learner.proposals(), policies, (&recorded, times), &index, &options).unwrap();
        session.remember_objects(&objects).unwrap();
        drop(session);
        self.apply_export();
    }

    /// Makes the policies of the network those that the folder exports.
    pub(super) fn apply_export(&mut self) {
        let session = Session::open(&self.workspace(None)).unwrap();
        let objects = session.objects_in(NAMESPACE);
        let protection = Protection::of(NAMESPACE, objects.clone());

        let mut exported = BTreeMap::new();
        for policy in objects.clone().filter_map(Resource::as_policy) {
            let parts = protection.parts(policy);
            let natives = parts.iter().map(|part| native_policy(part, DryRunSupport::Unknown));
            for native in natives.filter_map(Result::unwrap) {
                exported.insert(native.metadata.name.clone().unwrap(), native);
            }
        }

        let store = &mut self.store;
        for name in store.native.keys().chain(exported.keys()) {
            if store.native.get(name) != exported.get(name) {
                store.network.write(name, exported.get(name), store.now);
            }
        }
        store.native = exported;
        store.objects = objects.map(|object| (object.key(), object.clone())).collect();
    }
}
