//! Lets a verb work on manifests. It sees the store as it will be once they are applied, and its changes
//! go to the files.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::path::Path;

use netenf_api::Mode;
use netenf_objects::Index;
use netenf_proposals::manifest;
use netenf_proposals::merge::merge_leftover_proposal;
use netenf_store::{Change, Resource, ResourceKey, Stored};
use netenf_workflow::{Level, StoreView as _};

use super::{Session, problem_message};
use crate::error::CommandError;
use crate::manifest::hook_copy::{self, Hook};
use crate::manifest::{Edits, ManifestFolder};
use crate::workspace::{DryRun, Workspace};

/// The manifests that a session changes.
pub(super) struct Manifests {
    folder: ManifestFolder,
    /// The policies as the store has them.
    running: BTreeMap<ResourceKey, Resource>,
    /// The hooks among the objects that were read.
    pub(super) hooks: RefCell<Vec<Hook>>,
    /// Whether the command is for a whole namespace, so that the folder gets all of its policies.
    is_for_namespace: Cell<bool>,
}

impl Session {
    /// Opens the store, if there is one, with the manifests in `path` laid over it.
    pub(super) fn open_manifests(
        workspace: &Workspace,
        path: &Path,
        dry_run: Option<DryRun>,
    ) -> Result<Self, CommandError> {
        let mut session = match workspace.location {
            Some(_) => Self::open(workspace)?,
            None => Self::without_store(workspace),
        };
        let folder = ManifestFolder::read(path)?;
        workspace.reporter.send(folder.listing.diagnostics.iter().map(problem_message));
        session.listing.diagnostics.clone_from(&folder.listing.diagnostics);

        let stored = session.objects().iter().filter(|stored| !hook_copy::is_copy(&stored.object));
        let mut objects: BTreeMap<_, _> =
            stored.map(|stored| (stored.object.key(), stored.clone())).collect();
        let running =
            objects.iter().map(|(key, stored)| (key.clone(), stored.object.clone())).collect();
        for file in folder.listing.objects.iter().filter(|file| !hook_copy::is_copy(&file.object)) {
            lay_over(&mut objects, file);
        }
        let no_objects = Index::default();
        let index = session.cluster_objects()?.unwrap_or(&no_objects);
        let policies: Vec<_> = folder
            .listing
            .objects
            .iter()
            .filter_map(|file| objects.get(&file.object.key())?.object.as_policy().cloned())
            .collect();
        for policy in &policies {
            let object =
                Resource::from(netenf_reconcile::without_answered(policy, &policies, index));
            objects.entry(object.key()).and_modify(|stored| stored.object = object);
        }
        session.listing.objects = objects.into_values().collect();
        session.manifests = Some(Manifests {
            folder,
            running,
            hooks: RefCell::default(),
            is_for_namespace: Cell::default(),
        });
        session.for_change(dry_run)
    }

    /// Lets the next write add the policies of the namespace that the manifests lack.
    pub(crate) fn include_whole_namespace(&self) {
        self.manifests.iter().for_each(|manifests| manifests.is_for_namespace.set(true));
    }

    /// Fails if a manifest protects, and the cluster does not have that version of it.
    pub(crate) fn require_applied(&self) -> Result<(), CommandError> {
        let Some(Manifests { folder, running, .. }) = &self.manifests else { return Ok(()) };
        let waiting = self.objects().iter().map(|stored| &stored.object).find(|object| {
            self.namespace().is_none_or(|name| name == object.key().namespace)
                && object.mode() == Some(Mode::Protect)
                && running
                    .get(&object.key())
                    .is_none_or(|own| own.mode() != object.mode() || own.body() != object.body())
        });
        waiting.map_or(Ok(()), |object| {
            Err(CommandError::negative(format!(
                "nothing is confirmed: the {} in {} is not applied yet",
                object.key(),
                folder.path.display()
            ))
            .with_hint(
                "commit it, wait for the sync, test your application, and repeat the command",
            ))
        })
    }
}

impl Manifests {
    /// Whether the policies of a namespace belong into this folder. Others may be in another repository.
    pub(super) fn has_namespace(&self, session: &Session, namespace: &str) -> bool {
        session.namespace() == Some(namespace)
            || self
                .folder
                .listing
                .objects
                .iter()
                .any(|file| file.object.key().namespace == namespace)
    }

    pub(super) fn write(&self, session: &Session, changes: &[Change]) -> Result<(), CommandError> {
        let changed = changes.iter().filter_map(Change::object);
        let has_proposals = changed.clone().next().is_some();
        if has_proposals && changed.clone().all(|object| object.as_proposal().is_some()) {
            return Err(CommandError::negative(
                "nothing was written: only proposals would change, and they have no manifests",
            )
            .with_hint("promote the namespace first"));
        }
        let whole = session.namespace().filter(|_| self.is_for_namespace.get());
        let mut edits = Edits::new();
        for object in whole.into_iter().flat_map(|name| session.objects_in(name)).chain(changed) {
            let (key, Some(policy)) = (object.key(), object.as_policy()) else { continue };
            let new = manifest::update(self.folder.file(&key), policy);
            edits.insert(hook_copy::key(&key), self.copy_for_hooks(&new, session));
            edits.insert(key, Some(new));
        }
        for change in changes {
            if let Change::Delete { key, .. } = change {
                edits.insert(key.clone(), None);
                edits.insert(hook_copy::key(key), None);
            }
        }
        if !session.is_dry_run() {
            session.report(self.folder.write(edits)?.map(|text| Level::Info.message(text)));
        }
        Ok(())
    }

    /// The copy that the folder should have of a manifest.
    fn copy_for_hooks(&self, manifest: &Resource, session: &Session) -> Option<Resource> {
        let key = manifest.key();
        let (existing, hooks) = (self.folder.file(&hook_copy::key(&key)), self.hooks.borrow());
        let applied =
            if session.store.is_some() { self.running.get(&key) } else { self.folder.file(&key) };
        // Until something protects the namespace, nothing blocks a hook.
        let files = self.folder.listing.objects.iter().map(|file| &file.object);
        let is_blocking = session.store.is_none()
            || self.running.values().chain(files).any(|policy| {
                policy.mode() == Some(Mode::Protect) && policy.key().namespace == key.namespace
            });
        let new = hook_copy::new_copy(&hooks, manifest, applied, existing).filter(|_| is_blocking);
        let is_obsolete =
            self.is_for_namespace.get() && applied.is_some_and(|own| own.body() == manifest.body());
        match (new, existing) {
            (_, Some(other)) if !hook_copy::is_copy(other) => Some(other.clone()),
            (Some(new), _) => Some(new),
            (None, copy) => copy.filter(|_| !is_obsolete).cloned(),
        }
    }
}

/// Replaces the policy or the proposal of a manifest.
fn lay_over(objects: &mut BTreeMap<ResourceKey, Stored>, file: &Stored) {
    let (key, Some(policy)) = (file.object.key(), file.object.as_policy()) else { return };
    let proposal = objects.remove(&key.counterpart());
    let promoted = || {
        let proposal = proposal.as_ref()?.object.as_proposal()?;
        let mut merged = merge_leftover_proposal(policy, proposal);
        merged.metadata.creation_timestamp.clone_from(&proposal.metadata.creation_timestamp);
        Some(merged)
    };
    let running =
        objects.get(&key).and_then(|stored| stored.object.as_policy().cloned()).or_else(promoted);
    let object = manifest::lay_over(running.as_ref().unwrap_or(policy), policy);
    objects.insert(key, Stored { object, ..file.clone() });
}
