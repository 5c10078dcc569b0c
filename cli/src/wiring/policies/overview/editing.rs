//! Shows the user's files to a patch, and evaluates them with its changes before anything is written.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use netenf_api::Violation;
use netenf_learn::{Workload, label};
use netenf_loader::{ClusterObjects, Editable};
use netenf_objects::{Diagnostic, Index};
use netenf_patch::{Files, Folder, Listing, Patch};
use netenf_policy::{PodEndpoint, PolicyObject};
use netenf_proposals::render;
use netenf_workflow::workload_of;

use super::Inventory;
use crate::error::CommandError;

/// The files of `--into` among all objects.
pub(crate) struct UserFiles<'a> {
    inventory: &'a Inventory,
    place: &'a Editable,
}

/// The workload with a name that a query can parse. Pods without a known owner are named by their labels.
pub(crate) fn addressable(workload: Workload) -> Workload {
    if &*workload.kind != "Pods" {
        return workload;
    }
    Workload::new(workload.namespace, "Pod", workload.name.replace('/', "_"))
}

impl Inventory {
    /// The files of `place`, which was read as `--filename`.
    pub(crate) const fn user_files<'a>(&'a self, place: &'a Editable) -> UserFiles<'a> {
        UserFiles { inventory: self, place }
    }

    /// What the recording or the folder shows as denied.
    pub(crate) fn denials(&self) -> &[Violation] {
        &self.denials
    }

    /// Whether only a rule for all nodes can name the node with these addresses.
    pub(crate) fn needs_all_nodes(&self, addresses: &[String]) -> bool {
        let index = &self.sources.index;
        let mut known = addresses
            .iter()
            .filter_map(|address| address.parse().ok())
            .map(|address| index.endpoint_at(address));
        index.is_for_cilium() && !known.any(|endpoint| endpoint.node().is_some())
    }

    /// What could not be read or evaluated, each with its place.
    pub(crate) fn problems(&self) -> impl Iterator<Item = String> {
        let diagnostics = self.sources.diagnostics.iter();
        let diagnostics =
            diagnostics.map(|problem| format!("{}: {}", problem.location, problem.message));
        diagnostics.chain(self.unread.iter().cloned())
    }

    /// Adds the workloads that only the traffic shows, such as those of remote charts.
    pub(crate) fn add_recorded_workloads(&mut self) -> Result<(), CommandError> {
        let mut labels = BTreeMap::new();
        let ends = self.traffic.edges.iter().flat_map(|edge| [&*edge.source, &*edge.destination]);
        for end in ends.chain(&self.denied_ends) {
            if let Some((workload, own)) =
                workload_of(&render::peer(&end.peer)).map(addressable).zip(end.labels.as_ref())
            {
                let common = labels.entry(workload).or_insert_with(|| label::stable(own));
                *common = common.intersection(own);
            }
        }
        let index = self.index_mut()?;
        for (workload, labels) in labels {
            if index.endpoints_of(&workload).is_none() {
                let pod = PodEndpoint { labels, ..index.pod_in(&workload.namespace) };
                index.expect_workload(workload, &pod);
            }
        }
        Ok(())
    }

    /// Reads `place` again with the texts of `patch`, and returns the first problem that is new. No
    /// result of [`Self::policies`] may exist meanwhile.
    pub(crate) fn read_patched(
        &mut self,
        place: &Editable,
        patch: &Patch,
        namespace: Option<&str>,
    ) -> Result<Option<String>, CommandError> {
        let texts: BTreeMap<PathBuf, String> =
            patch.files.iter().map(|(file, change)| (file.clone(), change.new.clone())).collect();
        let old = self.sources.diagnostics.iter().chain(self.sources.index.diagnostics());
        let old: BTreeSet<String> = old.map(|problem| problem.message.clone()).collect();
        let mut objects = ClusterObjects::default();
        objects.index = std::mem::take(self.index_mut()?);
        objects.read_changed(place, &texts, namespace)?;
        let mut problems = objects.diagnostics.iter().cloned().chain(objects.policy_diagnostics());
        let new = problems.find(|problem| !old.contains(&problem.message));
        drop(problems);
        *self.index_mut()? = objects.index;
        Ok(new.map(|Diagnostic { location, message, .. }| format!("{location}: {message}")))
    }

    pub(super) fn index_mut(&mut self) -> Result<&mut Index, CommandError> {
        Rc::get_mut(&mut self.sources.index)
            .ok_or_else(|| CommandError::failed("the objects are in use"))
    }
}

impl UserFiles<'_> {
    /// Whether `--into` deploys the file, and not only `--cluster-state` has it.
    fn is_deployed(&self, file: &Path) -> bool {
        let state = &self.inventory.input.state.cluster_state;
        self.place.contains(file) || !state.iter().any(|path| file.starts_with(path))
    }
}

impl Files for UserFiles<'_> {
    fn policies(&self) -> Vec<(&PolicyObject, &Path)> {
        let files = self.inventory.files.iter();
        let files =
            files.filter_map(|(object, source)| Some((object, Path::new(source.file.as_ref()?))));
        files.filter(|(_, file)| self.is_deployed(file)).collect()
    }

    fn file_of_namespace(&self, namespace: &str) -> Option<&Path> {
        let path = self.place.path();
        if !path.is_dir() && self.place.read(path).is_err() {
            // Its objects could not be read, and the reason is what the user has to know.
            return Some(path);
        }
        let file = self.inventory.namespace_files.get(namespace).map(Path::new);
        file.filter(|file| self.is_deployed(file))
    }

    fn has_policy(&self, namespace: &str, name: &str) -> bool {
        let mut objects = self.inventory.files.keys();
        objects.any(|object| {
            *object.name == *name && object.namespace.as_deref().is_none_or(|own| own == namespace)
        })
    }

    fn adds_labels(&self) -> bool {
        self.place.adds_labels()
    }

    fn contains(&self, file: &Path) -> bool {
        self.place.contains(file) && self.place.overlay_of(file).is_none()
    }

    fn exists(&self, path: &Path) -> bool {
        path.symlink_metadata().is_ok()
    }

    fn read(&self, file: &Path) -> Result<String, String> {
        self.place.read(file)
    }

    fn folder_beside(&self, file: &Path) -> Option<Folder> {
        let root = Some(self.place.path()).filter(|root| root.is_dir())?;
        if !self.contains(file) {
            let kustomization =
                self.place.overlay_of(file).or_else(|| self.place.kustomization())?;
            let path = kustomization.parent().unwrap_or(root).to_owned();
            return Some(Folder {
                path,
                listings: vec![Listing { kustomization, prefix: String::new() }],
            });
        }
        let listings = self.place.listings(file).into_iter().map(|(kustomization, entry)| {
            let prefix = entry[..entry.rfind('/').map_or(0, |slash| slash + 1)].to_owned();
            Listing { kustomization, prefix }
        });
        Some(Folder { path: file.parent()?.to_owned(), listings: listings.collect() })
    }
}
