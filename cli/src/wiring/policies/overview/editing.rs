//! Shows the user's files to a patch, and evaluates them with its changes before anything is written.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use netenf_analysis::query::{PolicyScope, in_scope};
use netenf_analysis::reachability::Reachability;
use netenf_api::Violation;
use netenf_learn::{Timestamp, Workload, label};
use netenf_loader::{ClusterObjects, Editable};
use netenf_objects::object::{Detail, Entry, read_objects};
use netenf_objects::{Diagnostic, Index, Object};
use netenf_patch::{Files, Folder, Listing, Patch};
use netenf_policy::{PodEndpoint, PolicyObject};
use netenf_proposals::render;
use netenf_workflow::workload_of;

use super::Inventory;
use crate::error::CommandError;
use crate::output::list_some;
use crate::wiring::policies::LoadedPolicies;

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

    /// Lets encrypted files no longer count as missing.
    pub(crate) fn skip_encrypted(&mut self) {
        self.sources.policies.retain(|object| {
            !matches!(object, Object::Broken { kind, .. } if kind == ClusterObjects::ENCRYPTED)
        });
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

    /// The objects.
    pub(crate) fn index(&self) -> &Index {
        &self.sources.index
    }

    /// Reads `place` again with the texts of `patch`. Returns the new policies, and the first problem that
    /// is new. No result of [`Self::policies`] may exist meanwhile.
    pub(crate) fn read_patched(
        &mut self,
        place: &Editable,
        patch: &Patch,
        namespace: Option<&str>,
    ) -> Result<(Vec<Object>, Option<String>), CommandError> {
        let texts: BTreeMap<PathBuf, String> =
            patch.files.iter().map(|(file, change)| (file.clone(), change.new.clone())).collect();
        let old = self.sources.diagnostics.iter().chain(self.sources.index.diagnostics());
        let old: BTreeSet<String> = old.map(|problem| problem.message.clone()).collect();
        let objects = self.read_again(place, &texts, namespace)?;
        let mut problems = objects.diagnostics.iter().cloned().chain(objects.policy_diagnostics());
        let new = problems.find(|problem| !old.contains(&problem.message));
        drop(problems);
        *self.index_mut()? = objects.index;
        let named = objects
            .policies
            .into_iter()
            .filter_map(|object| Some((super::object_source::origin(&object)?.0, object)));
        let added: BTreeMap<_, _> =
            named.filter(|(name, _)| !self.files.contains_key(name)).collect();
        let mut problem =
            new.map(|Diagnostic { location, message, .. }| format!("{location}: {message}"));
        if added.len() > patch.count_new_policies() {
            problem = Some(format!(
                "a new file is deployed more than once, as {}",
                list_some(added.keys(), 3)
            ));
        }
        Ok((added.into_values().collect(), problem))
    }

    /// Reverts [`Self::read_patched`], which has `added` these policies.
    pub(crate) fn revert(
        &mut self,
        place: &Editable,
        (patch, added): (&Patch, &[Object]),
        namespace: Option<&str>,
    ) -> Result<(), CommandError> {
        let old = patch
            .files
            .iter()
            .filter_map(|(file, change)| Some((file.clone(), change.old.clone()?)));
        for policy in added {
            self.index_mut()?.delete(policy, Timestamp(0));
        }
        *self.index_mut()? = self.read_again(place, &old.collect(), namespace)?.index;
        Ok(())
    }

    /// Takes the index, and adds `place` with `texts` to it.
    fn read_again(
        &mut self,
        place: &Editable,
        texts: &BTreeMap<PathBuf, String>,
        namespace: Option<&str>,
    ) -> Result<ClusterObjects, CommandError> {
        let index = std::mem::take(self.index_mut()?);
        let pod_of = |workload: &Workload| index.endpoints_of(workload)?.first()?.as_pod().cloned();
        let known: Vec<_> = index
            .top_workloads()
            .filter_map(|workload| Some((workload.clone(), pod_of(workload)?)))
            .collect();
        let mut objects = ClusterObjects::default();
        objects.index = index;
        objects.read_changed(place, texts, namespace)?;
        // Reading a release or a custom resource again removes the pods that were assumed for it.
        for (workload, pod) in known {
            if objects.index.endpoints_of(&workload).is_none() {
                objects.index.expect_workload(workload, &pod);
            }
        }
        Ok(objects)
    }

    /// Adds the rules that `patch` only prints, as if a person had added them.
    pub(crate) fn add_printed(&mut self, patch: &Patch) -> Result<(), CommandError> {
        let index = self.index_mut()?;
        for manual in &patch.manual {
            read_objects(
                "the printed rule",
                manual.policy.to_string().as_bytes(),
                Detail::Used,
                &mut |entry| {
                    if let Entry::Object(policy) = entry {
                        index.apply(policy);
                    }
                },
            )?;
        }
        Ok(())
    }

    pub(super) fn index_mut(&mut self) -> Result<&mut Index, CommandError> {
        Rc::get_mut(&mut self.sources.index)
            .ok_or_else(|| CommandError::failed("the objects are in use"))
    }
}

impl LoadedPolicies {
    /// What the policies allow now and, if some are staged, once these are in force.
    pub(crate) fn stages(&self) -> Vec<Reachability> {
        // Rules are added for a release as it was rendered.
        let mut known = self.policies.clone();
        known.retain(|policy| !policy.object.is_release());
        let mut stages = vec![Reachability::new(&known).with_node_policies(&self.index)];
        let mut staged = self.index.policies_with([]);
        staged.retain(|policy| policy.is_staged);
        if !staged.is_empty() {
            staged.extend(known);
            let all = in_scope(staged, PolicyScope::AssumeProtect);
            stages.push(Reachability::new(&all).with_node_policies(&self.index));
        }
        stages
    }
}

impl UserFiles<'_> {
    /// Whether the policies of `file` are deployed to several namespaces, as those of a common base are.
    fn is_common_base(&self, file: &Path) -> bool {
        let policies = self
            .inventory
            .files
            .iter()
            .filter(|(_, source)| source.file.as_deref().map(Path::new) == Some(file));
        let namespaces: Vec<_> =
            policies.filter_map(|(object, _)| object.namespace.as_ref()).collect();
        if namespaces.iter().all(|namespace| *namespace == namespaces[0]) {
            return false;
        }
        let written =
            self.place.read(file).ok().and_then(|text| netenf_patch::yaml::objects(&text).ok());
        written.is_some_and(|written| {
            let kinds = written.iter().filter_map(|(_, object)| object["kind"].as_str());
            kinds.filter(|kind| kind.ends_with("Policy")).count() < namespaces.len()
        })
    }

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
        self.place.contains(file)
            && self.place.overlay_of(file).is_none()
            && !self.is_common_base(file)
    }

    fn exists(&self, path: &Path) -> bool {
        path.symlink_metadata().is_ok()
    }

    fn read(&self, file: &Path) -> Result<String, String> {
        self.place.read(file)
    }

    fn folder_beside(&self, file: &Path, namespace: &str) -> Option<Folder> {
        let root = Some(self.place.path()).filter(|root| root.is_dir())?;
        if !self.contains(file) {
            let own =
                self.is_common_base(file).then(|| self.place.kustomization_of(namespace)).flatten();
            let kustomization = own
                .or_else(|| self.place.overlay_of(file))
                .or_else(|| self.place.kustomization())?;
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
