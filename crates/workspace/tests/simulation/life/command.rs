//! Runs the steps that the plugin runs, on the simulated cluster or on a folder.

use std::sync::Arc;

use netenf_loader::StateArgs;
use netenf_store::Stored;
use netenf_workflow::{Connection, Plan, StoreView as _, Target};
use netenf_workspace::step::{self, Outcomes};
use netenf_workspace::{Location, Reporter, Session, Workspace};

use super::Life;
use crate::cluster::Snapshot;
use crate::person::{acknowledge, is_unexpected};
use crate::world::{INGRESS_TO_WEB, NAMESPACE, time};

/// The namespace as a whole.
pub(super) const WHOLE: Target<'static> = Target::whole(NAMESPACE);

/// The plan of a step that nothing can refuse.
pub(super) fn plan_of(outcomes: Outcomes) -> Plan {
    step::only(outcomes).unwrap().plan
}

/// One run of the plugin.
pub(super) struct Command {
    pub(super) session: Session,
    cluster: Option<Arc<Snapshot>>,
}

impl Command {
    /// All proposals and policies.
    pub(super) fn objects(&self) -> Vec<&Stored> {
        self.session.objects().iter().collect()
    }
}

impl Life {
    pub(super) fn command(&self) -> Command {
        let cluster = match &self.folder {
            Some(folder) => {
                self.save_objects(folder);
                None
            }
            None => Some(Arc::new(Snapshot::of(&self.store, &self.world))),
        };
        let session =
            Session::open_for_change(&self.workspace(cluster.clone()), "simulation", None);
        Command { session: session.unwrap(), cluster }
    }

    /// The settings of a command on `cluster`, or else on the folder.
    pub(super) fn workspace(&self, cluster: Option<Arc<Snapshot>>) -> Workspace {
        let folder = || Some(Location::Folder(self.folder.as_ref()?.path().join("policies")));
        let now = time(self.store.now).0;
        Workspace {
            location: cluster.map(|cluster| Location::Cluster(cluster)).or_else(folder),
            manifests: None,
            namespace: Some(NAMESPACE.to_owned()),
            timeout: None,
            direct_agent: None,
            clock: Arc::new(move || now),
            reporter: Reporter::silent(),
            report_renderer: |_| (),
            stops_waiting: Arc::default(),
        }
    }

    /// Writes the plan of a command, and lets the network get its policies.
    pub(super) fn write(&mut self, command: Command, mut plan: Plan) {
        let Command { session, cluster } = command;
        session.write_plan(&mut plan).unwrap();
        drop(session);

        match cluster {
            Some(cluster) => {
                for batch in cluster.take_writes() {
                    self.store.apply(batch);
                }
            }
            None => self.apply_export(),
        }
        self.reconcile();
    }

    /// Lets the person answer a question, which may be about the manifests in `objects`.
    pub(super) fn answer(&mut self, connection: &Connection, objects: &StateArgs) {
        // Only a call in protect mode clears such a row by itself.
        if is_unexpected(connection) && self.store.native.is_empty() {
            self.person.asked.push(connection.clone());
            self.person.blocked.push(connection.clone());
            let command = self.command();
            let plan = acknowledge(&command.session, objects, connection).unwrap();
            return self.write(command, plan);
        }

        // A folder does not store when its boundary has admitted an ingress controller.
        let undated = self.setup.is_folder.then_some(INGRESS_TO_WEB);
        if let Some(call) = self.person.call_to_repeat(connection, undated) {
            self.wait(self.setup.loading_time);
            self.call(call);
            return self.wait(1);
        }

        let command = self.command();
        let plan = self.person.answer(&command.session, objects, connection);
        self.write(command, plan);
    }
}
