//! The folder or the cluster while a command works on it.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_analysis::neighbors::Neighbors;
use netenf_analysis::recorded_traffic::Tables;
use netenf_api::{Backend, Violation};
use netenf_client::{ClientError, ClusterStore, Connection};
use netenf_learn::proposal::ObservedEdge;
use netenf_learn::wording::pluralize;
use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;
use netenf_store::{
    Batch, Change, Diagnostic, DirStore, Listing, MissingFolder, NewRevision, Resource,
    ResourceKey, Revision, Scope, Severity, Store, StoreError, UnloadedObjects, Verb, Writer,
};
use netenf_workflow::{Level, StoreView as _, UserMessage};

use crate::cluster::Cluster;
use crate::error::{CommandError, Exit};
use crate::learned_state::StateFiles;
use crate::reporter::Reporter;
use crate::workspace::{DryRun, Workspace};

mod agent_answer;
mod agent_version;
mod folder_changes;
mod learn;
mod manifests;
mod neighbors;
mod plan;
mod recent_use;
mod tables;
mod traffic;

pub use agent_version::require_current_agent;
pub use learn::{LearnOptions, LearnResult, LearnTotals, ObjectChange};

/// The store, opened for one command.
pub struct Session {
    workspace: Workspace,
    /// `None` in a dry run on a folder that does not exist.
    store: Option<OpenStore>,
    listing: Listing,
    /// The objects that [`Contents::Visited`] left out of the listing.
    unloaded: UnloadedObjects,
    /// What is changed instead of the store.
    manifests: Option<manifests::Manifests>,
    has_all_namespaces: bool,
    /// The other namespaces, as the agent shows them to a user who may list only one.
    neighbors: Option<Neighbors>,
    needs_all_tables: Cell<bool>,
    tables: OnceCell<Result<Tables, ClientError>>,
    /// What the agent has not stored, if it was asked.
    counts: netenf_proto::netenf::v1::ListCountsResponse,
    /// The drops that the agent lists.
    drops: OnceCell<Vec<Violation>>,
    edges: OnceCell<Vec<ObservedEdge>>,
    enforcement: OnceCell<netenf_objects::Index>,
    remembered: OnceCell<netenf_objects::Index>,
    dry_run: Option<DryRun>,
    /// Whether the version of the agent has been checked, or does not matter.
    accepts_agent: Cell<bool>,
    /// The objects for which the agent's answer is awaited.
    written: RefCell<Vec<ResourceKey>>,
    /// Whether the user may change the policies of each namespace that was asked about.
    changeable: RefCell<BTreeMap<String, bool>>,
}

/// How the objects of a folder are read.
pub enum Contents<'a> {
    /// All are in the listing.
    Listed,
    /// Each is passed to the function. Most are not in the listing, to save memory.
    Visited(&'a mut dyn FnMut(&Resource)),
}

enum OpenStore {
    Folder(DirStore),
    Cluster(Arc<dyn Cluster>),
}

// === impl Session ===

impl Session {
    /// Opens the store for reading. It lists all namespaces, since peers may be in any of them, or
    /// the selected one if the user may not list all.
    pub fn open(workspace: &Workspace) -> Result<Self, CommandError> {
        let Some(cluster) = workspace.cluster() else {
            let store = OpenStore::Folder(read_folder(workspace.required_folder()?)?);
            return Ok(Self::list(store, Scope::All, workspace)?);
        };
        match Self::list(OpenStore::Cluster(Arc::clone(cluster)), Scope::All, workspace) {
            Err(StoreError::Cluster { code: Some(403), .. }) => Self::open_namespace(workspace),
            other => Ok(other?),
        }
    }

    /// Like [`Self::open`], for verbs that also work without a store: `None` without a folder, and on
    /// a cluster without the CRDs. What the user may not list is added to `unread`.
    pub fn open_if_installed(
        workspace: &Workspace,
        unread: &mut Vec<String>,
    ) -> Result<Option<Self>, CommandError> {
        let Some(cluster) = workspace.cluster() else {
            return workspace.folder().map(|_| Self::open(workspace)).transpose();
        };
        if !workspace.connection().map_or(Ok(true), Connection::serves_our_resources)? {
            return Ok(None);
        }
        for scope in [Scope::All, workspace.scope()] {
            match Self::list(OpenStore::Cluster(Arc::clone(cluster)), scope, workspace) {
                Err(StoreError::Cluster { code: Some(403), .. }) => {}
                other => return Ok(Some(other?)),
            }
            if scope == Scope::All {
                let text = "you may not list all proposals and policies of netenf, which also hold the traffic";
                unread.push(format!("the cluster: {text}"));
            }
        }
        Ok(None)
    }

    /// Opens a folder for a command that only evaluates the policies; see [`DirStore::list_summaries`].
    pub fn open_summaries(workspace: &Workspace) -> Result<Self, CommandError> {
        let store = read_folder(workspace.required_folder()?)?;
        let listing = store.list_summaries()?;
        Ok(Self::new(Some(OpenStore::Folder(store)), listing, Scope::All, workspace))
    }

    /// Opens the store for reading, and lists only the selected namespace of a cluster.
    pub fn open_namespace(workspace: &Workspace) -> Result<Self, CommandError> {
        let Some(cluster) = workspace.cluster() else { return Self::open(workspace) };
        Ok(Self::list(OpenStore::Cluster(Arc::clone(cluster)), workspace.scope(), workspace)?)
    }

    /// Opens the store for a change, and locks it if it is a folder. A dry run only reads it.
    pub fn open_for_change(
        workspace: &Workspace,
        command: &str,
        dry_run: Option<DryRun>,
    ) -> Result<Self, CommandError> {
        let skew = workspace.connection().and_then(Connection::version_warning);
        workspace.reporter.send(skew.map(|text| Level::Warning.message(text)));
        if let Some(path) = &workspace.manifests {
            return Self::open_manifests(workspace, path, dry_run);
        }
        if workspace.cluster().is_some() {
            let mut session = Self { dry_run, ..Self::open(workspace)? };
            session.add_neighbors();
            return Ok(session);
        }
        let folder = workspace.required_folder()?;
        let store = open_folder(folder, command, MissingFolder::Refuse, dry_run)?;
        Self::list(OpenStore::Folder(store), Scope::All, workspace)?.for_change(dry_run)
    }

    /// Opens and locks the folder for new proposals, and creates it if it is missing. A dry run
    /// only reads it.
    pub fn open_or_create(
        workspace: &Workspace,
        command: &str,
        dry_run: Option<DryRun>,
        contents: Contents<'_>,
    ) -> Result<Self, CommandError> {
        let folder = workspace.required_folder()?;
        if dry_run.is_some() && !folder.exists() {
            return Ok(Self::without_store(workspace));
        }

        let dry_run = dry_run.map(|_| DryRun::Client);
        let store = open_folder(folder, command, MissingFolder::Create, dry_run)?;
        let (listing, unloaded) = match contents {
            Contents::Listed => (store.list(Scope::All)?, UnloadedObjects::new()),
            Contents::Visited(visit) => store.list_unloaded(visit)?,
        };
        let session = Self::new(Some(OpenStore::Folder(store)), listing, Scope::All, workspace);
        Self { unloaded, ..session }.for_change(dry_run)
    }

    /// A session without any proposal or policy.
    pub fn without_store(workspace: &Workspace) -> Self {
        let workspace = Workspace { location: None, ..workspace.clone() };
        Self::new(None, Listing::default(), Scope::All, &workspace)
    }

    fn for_change(self, dry_run: Option<DryRun>) -> Result<Self, CommandError> {
        self.require_readable()?;
        Ok(Self { dry_run, ..self })
    }

    fn list(store: OpenStore, scope: Scope<'_>, workspace: &Workspace) -> Result<Self, StoreError> {
        let listing = store.as_store().list(scope)?;
        Ok(Self::new(Some(store), listing, scope, workspace))
    }

    /// Reports the problems of `listing`.
    fn new(
        store: Option<OpenStore>,
        listing: Listing,
        scope: Scope<'_>,
        workspace: &Workspace,
    ) -> Self {
        workspace.reporter.send(listing.diagnostics.iter().map(problem_message));
        Self {
            workspace: workspace.clone(),
            store,
            listing,
            unloaded: UnloadedObjects::new(),
            manifests: None,
            has_all_namespaces: scope == Scope::All,
            neighbors: None,
            needs_all_tables: Cell::new(false),
            tables: OnceCell::new(),
            counts: netenf_proto::netenf::v1::ListCountsResponse::default(),
            drops: OnceCell::new(),
            edges: OnceCell::new(),
            enforcement: OnceCell::new(),
            remembered: OnceCell::new(),
            dry_run: Some(DryRun::Client),
            accepts_agent: Cell::new(false),
            written: RefCell::default(),
            changeable: RefCell::default(),
        }
    }

    /// The settings with which it was opened.
    pub const fn workspace(&self) -> &Workspace {
        &self.workspace
    }

    /// How far its changes go; `None` if they are written.
    pub const fn dry_run(&self) -> Option<DryRun> {
        self.dry_run
    }

    /// Passes messages to the reporter.
    pub fn report(&self, messages: impl IntoIterator<Item = UserMessage>) {
        self.workspace.reporter.send(messages);
    }

    /// Sends the following messages to `reporter`, and returns the former one.
    pub fn replace_reporter(&mut self, reporter: Reporter) -> Reporter {
        std::mem::replace(&mut self.workspace.reporter, reporter)
    }

    /// The objects of the store.
    pub fn listing(&self) -> &Listing {
        &self.listing
    }

    /// Whether the listing has the objects of all namespaces.
    pub fn has_all_namespaces(&self) -> bool {
        self.has_all_namespaces
    }

    fn cluster(&self) -> Option<&dyn Cluster> {
        if let Some(OpenStore::Cluster(cluster)) = &self.store { Some(&**cluster) } else { None }
    }

    fn api_server(&self) -> Option<&ClusterStore> {
        self.cluster()?.api_server()
    }

    fn connection(&self) -> Option<&Connection> {
        self.api_server().map(ClusterStore::connection)
    }

    /// The selected namespace of the store.
    fn namespace(&self) -> Option<&str> {
        self.workspace.namespace.as_deref().filter(|_| self.store.is_some())
    }

    fn folder(&self) -> Option<&DirStore> {
        if let Some(OpenStore::Folder(store)) = &self.store { Some(store) } else { None }
    }

    /// Removes the `forgotten` connections, and writes a folder's state in the current version.
    pub fn rewrite_state(&self, forgotten: &[ObservedEdge]) -> Result<(), CommandError> {
        self.forget_rows(forgotten);
        let Some(store) = self.folder().filter(|_| self.dry_run.is_none()) else { return Ok(()) };
        let (mut files, mut staging) = (StateFiles::read(store)?, store.stage()?);
        files.forget(forgotten);
        files.stage(&mut staging)?;
        staging.apply(Batch::default())?;
        Ok(())
    }

    /// The revisions of the objects with this name.
    pub fn history(&self, namespace: &str, name: &str) -> Result<Vec<Revision>, CommandError> {
        let Some(store) = &self.store else { return Ok(Vec::new()) };
        let history = store.as_store().history(namespace, name)?;
        self.report(history.diagnostics.iter().map(problem_message));
        Ok(history.revisions)
    }

    /// Writes all changes and their history records, or nothing if one is refused.
    pub fn write(
        &self,
        changes: Vec<Change>,
        records: Vec<NewRevision>,
    ) -> Result<(), CommandError> {
        let author = self.author();
        let records =
            records.into_iter().map(|record| NewRevision { author: author.clone(), ..record });
        self.apply(&Batch { changes, records: records.collect(), states: Vec::new() })
    }

    fn apply(&self, batch: &Batch) -> Result<(), CommandError> {
        self.refuse_change_of_neighbors(&batch.changes)?;
        // Manifests and tables of connections may be written although no object changes.
        let changed = batch.changes.iter().flat_map(Change::keys).next().map(|key| key.namespace);
        if let Some(namespace) = changed.as_deref().or(self.namespace()) {
            self.require_current_agent(namespace)?;
        }

        if let Some(manifests) = &self.manifests {
            return manifests.write(self, &batch.changes);
        }
        match (&self.store, self.dry_run) {
            (Some(store), None) => {
                let applied = store.as_store().apply(batch)?;
                self.report(applied.diagnostics.iter().map(problem_message));
                self.written.borrow_mut().extend(applied.written.into_iter().map(|(key, _)| key));
                if !batch.is_empty()
                    && self.folder().is_some_and(StateFiles::is_outdated)
                    && self.rewrite_state(&[]).is_err()
                {
                    self.report([Level::Warning.message(advice![
                        "cannot split the folder's state by namespace; ",
                        Subcommand::Learn,
                        " shows why"
                    ])]);
                }
            }
            (Some(_), Some(DryRun::Server)) => {
                self.api_server().map_or(Ok(()), |server| server.dry_run(batch))?;
            }
            (None, _) | (Some(_), Some(DryRun::Client)) => {}
        }
        Ok(())
    }

    /// Whether an object was written, and the agent's answer was not awaited yet.
    pub fn has_written(&self) -> bool {
        !self.written.borrow().is_empty()
    }

    /// A history record with the current time and user.
    pub fn history_record(
        &self,
        verb: Verb,
        object: &Resource,
        summary: impl Into<String>,
    ) -> NewRevision {
        NewRevision {
            time: Time((self.workspace.clock)()),
            verb,
            author: local_user(),
            summary: summary.into(),
            object: object.clone(),
        }
    }

    /// The exit code of a command that only reads: `exit`, or `Failed` if a file could not be read.
    pub fn fail_if_unreadable(&self, exit: Exit) -> Exit {
        if count_unreadable(&self.listing) > 0 { Exit::Failed } else { exit }
    }

    /// Fails if the folder has objects for another backend. Objects of both backends have the same
    /// names, so one recording would hide what the other one showed.
    pub fn require_backend(&self, backend: Backend) -> Result<(), CommandError> {
        let objects = self.listing.objects.iter().map(|stored| &stored.object);
        let listed = objects.map(|object| (object.key(), object.backend()));
        let unloaded = self.unloaded.iter().map(|(key, (backend, _))| (key.clone(), *backend));
        let all = listed.chain(unloaded);
        let others: Vec<_> = all.filter(|(_, other)| *other != backend).collect();
        let Some((first, other)) = others.iter().min() else { return Ok(()) };
        let number = pluralize(others.len(), "object");
        Err(CommandError::negative(format!(
            "cannot use this recording for {backend} policies: \
             the folder has {number} for {other}, such as {first}"
        ))
        .with_hint("use another folder with --dir"))
    }

    /// Fails if a file could not be read: a change could conflict with what it holds.
    pub fn require_readable(&self) -> Result<(), CommandError> {
        let count = count_unreadable(&self.listing);
        if count == 0 {
            return Ok(());
        }
        Err(CommandError::failed(format!(
            "nothing was changed: cannot read {} in the folder",
            pluralize(count, "file")
        ))
        .with_hint("fix or remove the files above, and run the command again"))
    }
}

// === impl OpenStore ===

impl OpenStore {
    fn as_store(&self) -> &dyn Store {
        match self {
            Self::Folder(store) => store,
            Self::Cluster(cluster) => &**cluster,
        }
    }
}

/// Opens a folder for a change, and locks it unless this is a dry run.
fn open_folder(
    dir: &Path,
    command: &str,
    missing: MissingFolder,
    dry_run: Option<DryRun>,
) -> Result<DirStore, CommandError> {
    match dry_run {
        None => {
            let command = format!("kubectl netenf {command}");
            let store =
                DirStore::lock(dir, Writer { command: &command, wait: Duration::ZERO, missing })?;
            StateFiles::refuse_newer(&store)?;
            Ok(store)
        }
        Some(DryRun::Client) => read_folder(dir),
        Some(DryRun::Server) => Err(CommandError::usage("--dry-run=server needs a cluster")
            .with_hint("use --dry-run=client with --dir")),
    }
}

fn read_folder(dir: &Path) -> Result<DirStore, CommandError> {
    let store = DirStore::open(dir)?;
    StateFiles::refuse_newer(&store)?;
    Ok(store)
}

/// The number of files or objects that could not be read.
pub fn count_unreadable(listing: &Listing) -> usize {
    listing.diagnostics.iter().filter(|one| one.severity == Severity::Error).count()
}

/// The message about a problem of a store.
pub fn problem_message(problem: &Diagnostic) -> UserMessage {
    let level = match problem.severity {
        Severity::Error => Level::Error,
        Severity::Warning => Level::Warning,
        Severity::Note => Level::Note,
    };
    level.message(format!("{problem}; {}", problem.next_step))
}

/// The name of the user from the environment, for the history.
pub fn local_user() -> Option<String> {
    ["NETENF_AUTHOR", "USER", "LOGNAME", "USERNAME"]
        .iter()
        .find_map(|name| std::env::var(name).ok())
        .filter(|name| !name.is_empty())
}
