//! Lets verbs read the store, and shows and writes their plans.

use std::collections::BTreeMap;
use std::mem;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::Violation;
use netenf_learn::ClusterLookup as _;
use netenf_learn::proposal::ObservedEdge;
use netenf_objects::Index;
use netenf_policy::ExtendedSupport;
use netenf_store::{ResourceKey, Revision, Stored};
use netenf_workflow::{Level, ObjectResult, Plan, StoreView};

use super::{Session, local_user};
use crate::args::{DryRunArgs, GlobalArgs};
use crate::clock;
use crate::error::{CommandError, Exit};
use crate::output::{self, print};
use crate::wiring::{StateArgs, drops, read_index};

const UNREADABLE_OBJECTS: &str = "these objects cannot be read, so rules for tunnels and Services may be missing; save them again";

impl Session {
    /// Shows and writes a plan on the command line.
    pub(crate) fn execute(
        &self,
        global: &GlobalArgs,
        mut plan: Plan,
    ) -> Result<Exit, CommandError> {
        let exit = self.write_plan(&mut plan)?;
        let lines = plan.results.iter().map(|result| self.result_line(global, result) + "\n");
        print(&lines.collect::<String>())?;
        self.reporter.send(plan.follow_ups);
        Ok(exit)
    }

    /// Shows and writes a plan, and waits for the agent. That of a whole `namespace` is summed up.
    pub(crate) fn execute_and_await(
        &self,
        global: &GlobalArgs,
        namespace: Option<&str>,
        plan: Plan,
    ) -> Result<Exit, CommandError> {
        let Some(namespace) = namespace else {
            return self.await_agent(global, self.execute(global, plan)?);
        };
        Ok(self.await_agent_quietly(global, self.execute_for_namespace(namespace, plan)?)?.0)
    }

    /// Shows and writes a decision about connections, whose other ends may be in any namespace.
    pub(crate) fn execute_for_connections(
        &self,
        global: &GlobalArgs,
        plan: Plan,
    ) -> Result<Exit, CommandError> {
        let is_elsewhere =
            |result: &ObjectResult| Some(&*result.object.namespace) != global.selected_namespace();
        let scope =
            GlobalArgs { all_namespaces: plan.results.iter().any(is_elsewhere), ..global.clone() };
        Ok(self.await_agent_quietly(global, self.execute(&scope, plan)?)?.0)
    }

    /// Writes a plan, and prints a line for each kind of change instead of one for each object.
    pub(crate) fn execute_for_namespace(
        &self,
        namespace: &str,
        mut plan: Plan,
    ) -> Result<Exit, CommandError> {
        let (exit, lines) = self.write_for_namespace(namespace, &mut plan)?;
        print(&lines.into_iter().map(|line| line + "\n").collect::<String>())?;
        self.reporter.send(plan.follow_ups);
        Ok(exit)
    }

    /// [`Self::write_plan`], which also returns a line for each kind of change.
    pub(crate) fn write_for_namespace(
        &self,
        namespace: &str,
        plan: &mut Plan,
    ) -> Result<(Exit, Vec<String>), CommandError> {
        // Those of this level are about single objects.
        for messages in [&mut plan.notes, &mut plan.follow_ups] {
            messages.retain(|message| message.level != Level::Info);
        }
        let exit = self.write_plan(plan)?;
        let mut counts = BTreeMap::<&str, usize>::new();
        for result in &plan.results {
            *counts.entry(&result.text).or_default() += 1;
        }
        let (name, dry) =
            (output::escaped_line(namespace), DryRunArgs { mode: self.dry_run }.suffix());
        let lines = counts.into_iter().map(|(text, count)| {
            let policies = if count == 1 { "policy" } else { "policies" };
            format!("namespace/{name}: {count} {policies} {text}{dry}")
        });
        Ok((exit, lines.collect()))
    }

    /// Reports the warnings of a plan, and asks the user to confirm `action` unless this is a dry run.
    pub(crate) fn confirm(&self, plan: &mut Plan, action: &str) -> Result<(), CommandError> {
        self.reporter.send(mem::take(&mut plan.warnings));
        if self.is_dry_run() { Ok(()) } else { output::confirm(action) }
    }

    /// Adds a diff of each spec to the warnings on a cluster. Git shows the change of a folder.
    pub(crate) fn add_diffs(&self, plan: &mut Plan) -> Result<(), CommandError> {
        let mut diffs = Vec::new();
        for after in plan.objects().filter(|_| self.is_cluster() || self.writes_manifests()) {
            let Some(before) = self.find(&after.key()) else { continue };
            diffs.push(Level::Info.message(output::spec_difference(&before.object, after)?));
        }
        plan.warnings.extend(diffs);
        Ok(())
    }

    /// Reports the warnings of a plan and writes it. Its results and follow-ups remain to be shown.
    pub(crate) fn write_plan(&self, plan: &mut Plan) -> Result<Exit, CommandError> {
        let exit = if plan.has_errors() { Exit::Negative } else { Exit::Done };
        self.reporter.send(plan.notes.iter().chain(&plan.warnings).cloned());
        // An empty write still tidies the folder, which a refused request must not do.
        if exit == Exit::Done || !plan.operations.is_empty() {
            self.write(mem::take(&mut plan.operations), mem::take(&mut plan.revisions))?;
        }
        Ok(exit)
    }

    /// A result as kubectl reports a change.
    pub(crate) fn result_line(&self, global: &GlobalArgs, result: &ObjectResult) -> String {
        let ObjectResult { object, violation, text } = result;
        let (namespaced, dry) =
            (global.is_all_namespaces(), DryRunArgs { mode: self.dry_run }.suffix());
        let Some(id) = violation else {
            return format!("{} {text}{dry}", output::object_name(object, namespaced));
        };
        let policy = output::policy_name(object, namespaced);
        format!("{} {text} ({policy}){dry}", output::violation_name(id))
    }
}

impl Session {
    /// The cluster's objects, or what a folder remembers of its enforcer.
    fn enforcement(&self) -> Result<&Index, CommandError> {
        if let Some(index) = self.enforcement.get() {
            return Ok(index);
        }
        let index = match self.cluster() {
            Some(store) => {
                let listed =
                    self.listing.objects.first().map(|stored| stored.object.key().namespace);
                read_index(
                    &StateArgs::default(),
                    Some(store.connection()),
                    listed.as_deref(),
                    &self.reporter,
                )?
            }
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

    fn writes_manifests(&self) -> bool {
        self.manifests.is_some()
    }

    fn is_dry_run(&self) -> bool {
        self.dry_run.is_some()
    }

    fn now(&self) -> Time {
        // Flows are compared with this time, and the clock of a laptop may be wrong.
        Time(self.cluster().map_or_else(clock::now, |store| store.connection().server_time()))
    }

    /// The user as the API server knows them, or the local user for a folder.
    fn author(&self) -> Option<String> {
        self.cluster().map_or_else(local_user, |store| store.connection().user())
    }

    fn revisions(&self, key: &ResourceKey) -> Result<Vec<Revision>, CommandError> {
        let mut revisions = self.history(&key.namespace, &key.name)?;
        revisions.retain(|revision| revision.object.kind() == key.kind);
        Ok(revisions)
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
            let index = read_index(&state, None, None, &self.reporter).unwrap_or_else(|_| {
                self.reporter.send([Level::Warning.message(UNREADABLE_OBJECTS)]);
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
                .cluster()
                .and_then(|store| store.connection().flow_source(None))
                .is_some_and(|source| source.provider == "cilium"),
        })
    }

    fn may_change(&self, namespace: &str) -> bool {
        if let Some(manifests) = &self.manifests {
            return manifests.has_namespace(self, namespace);
        }
        let Some(store) = self.cluster() else { return true };
        let ask = || {
            let policies = format!("workloadnetworkpolicies.{}", netenf_api::GROUP);
            // If the server does not answer, the write shows it.
            store.connection().can("update", &policies, Some(namespace)).unwrap_or(true)
        };
        *self.changeable.borrow_mut().entry(namespace.to_owned()).or_insert_with(ask)
    }

    fn denied_by_others(&self) -> Result<Vec<Violation>, CommandError> {
        let Some(flags) = &self.agent_flags else { return Ok(self.state()?.denied_by_others) };
        let mut notes = Vec::new();
        let denials = self.drops.get_or_init(|| drops::of_agent(flags, &mut notes)).clone();
        self.reporter.send(notes.into_iter().map(|note| Level::Note.message(note)));
        Ok(denials)
    }
}
