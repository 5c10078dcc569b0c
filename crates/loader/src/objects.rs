//! Reads Kubernetes objects from files, folders, standard input and a cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::io::BufRead;
use std::path::{Path, PathBuf};

use k8s_openapi::api::networking::v1::NetworkPolicy;
use netenf_api::Backend;
use netenf_api::metadata::COPY_OF_ANNOTATION;
use netenf_client::{Connection, Listed};
use netenf_derive::declared::Declarations;
use netenf_input::Input;
use netenf_objects::enforcer::Enforcer;
use netenf_objects::index::Served;
use netenf_objects::object::{Detail, Entry, read_objects, read_with_declared};
use netenf_objects::platform::AUTO_MODE_SETTINGS;
use netenf_objects::resource::{ApiResource, GetState, Purpose};
use netenf_objects::translation::UnsupportedPolicy;
use netenf_objects::translation::{CILIUM_SETTINGS, PolicyDocument, PolicyKind};
use netenf_objects::{Diagnostic, Index, Object};
use netenf_overview::{Releases, Source};
use netenf_policy::PolicyObject;

use crate::cluster::{CLUSTER, Lister, Namespaces};
use crate::error::LoadError;
use crate::object_files::{is_git_crypt, read_files};
use crate::object_source::{self, Origin};
use crate::renderer::{RenderArgs, Report};
use crate::repository::{Editable, RepositoryArgs, is_folder};
use crate::state_args::StateArgs;
use crate::template::require_rendered;

/// More bytes than a list without objects has.
const MAX_EMPTY_LIST: usize = 512;

/// The objects of files, folders and standard input.
#[derive(Debug, Default)]
pub struct ClusterObjects {
    /// All objects.
    pub index: Index,
    /// The objects that are or may be policies, in the order in which they were read. The rules of
    /// NetworkPolicies are only in the index.
    pub policies: Vec<Object>,
    /// Problems, in the order of the files.
    pub diagnostics: Vec<Diagnostic>,
    /// Whether the user may not list some objects of the cluster.
    pub is_incomplete: bool,
    /// The objects that may declare connections, if they are wanted.
    pub declarations: Option<Declarations>,
    /// The agent's outlines of other namespaces, as a list. They replace what the user may not list.
    pub neighbors: Option<String>,
    /// The files and annotations of policies and Namespaces, if they are wanted.
    pub origins: Option<Vec<Origin>>,
    /// How many of the policies are from the cluster or `--cluster-state`.
    pub policies_of_state: usize,
    /// What was skipped or cannot be seen.
    pub notes: Vec<String>,
    /// The namespaces into which a repository deploys from elsewhere.
    unrendered: BTreeSet<String>,
    /// The releases that repositories install.
    releases: Releases,
    /// The positions in `policies` of the objects of Flux and Argo CD that a repository accounts for.
    followed: BTreeSet<usize>,
    /// For each namespace, the first file with one of its objects.
    pub namespace_files: BTreeMap<String, String>,
    /// The file that is being read.
    file: Option<String>,
    count: usize,
    /// The file of each policy of a network plugin or mesh.
    files: BTreeMap<PolicyObject, String>,
}

/// Where objects are read. Later ones replace earlier ones.
#[derive(Clone, Copy)]
pub struct Request<'a> {
    /// The cluster.
    pub cluster: Option<&'a Connection>,
    /// `--cluster-state`, and what is rendered.
    pub state: &'a StateArgs,
    /// The values of `--filename`.
    pub files: &'a [PathBuf],
    /// The namespace of objects without one, and the one that is listed if not all may be.
    pub namespace: Option<&'a str>,
    /// Shows the messages of renderers.
    pub report: Report,
}

// === impl ClusterObjects ===

impl ClusterObjects {
    /// The kind of the broken object that stands for an encrypted file.
    pub const ENCRYPTED: &'static str = "encrypted file";

    /// Adds all objects of the request.
    pub fn load(&mut self, request: Request<'_>) -> Result<(), LoadError> {
        let Request { cluster, state, files, namespace, report } = request;
        state.rendered.repository.render_for(cluster, &state.cluster_state);
        if let Some(cluster) = cluster {
            self.fetch(cluster, namespace)?;
        }
        let repository = Some(&state.rendered.repository);
        self.read(
            &state.cluster_state,
            ("--cluster-state", repository.filter(|args| args.is_given())),
            namespace,
        )?;
        if let Some(manifests) = &state.manifests {
            manifests.add_to(self, namespace);
        }
        self.policies_of_state = self.policies.len();
        if !files.is_empty() || !state.rendered.is_empty() {
            let deployed = self.index.deployed();
            // The files that are judged come first, since only they can be changed.
            let of_state = std::mem::take(&mut self.namespace_files);
            self.read(files, ("--filename", repository), namespace)?;
            self.render(&state.rendered, namespace, report)?;
            self.index.roll_out(deployed);
            for (namespace, file) in of_state {
                self.namespace_files.entry(namespace).or_insert(file);
            }
        }
        if let (Some(plugin), Enforcer::Absent { why }) =
            (state.enforcer, self.index.enforcer(None, Backend::Kubernetes))
        {
            self.diagnostics.push(Diagnostic::new(
                "--enforcer",
                format!(
                    "assuming that {} enforces the policies, although {why}; check the flag",
                    plugin.title
                ),
            ));
        }
        self.index.assume(state.enforcer, state.cluster_domain.as_deref());
        Ok(())
    }

    /// Adds the objects of a cluster, or those of `namespace` if the user may not list all.
    fn fetch(&mut self, cluster: &Connection, namespace: Option<&str>) -> Result<(), LoadError> {
        let mut lister = Lister::new(cluster)?;
        let wants_calls = self.declarations.is_some();
        let is_wanted = |resource: &ApiResource| {
            resource.purpose != Purpose::Secrets
                && (wants_calls || !resource.purpose.only_declares())
        };
        lister.list(Namespaces::AllOr(namespace), is_wanted, |purpose, list| {
            match &mut self.declarations {
                // Reading from memory does not fail.
                Some(declarations) if purpose.only_declares() => {
                    drop(declarations.read(list.as_bytes()));
                }
                Some(_) | None => self.add_list(list),
            }
        })?;
        if let Some(declarations) = &mut self.declarations {
            declarations.lacks_settings = lister.unread.lacks_settings();
        }

        self.index.set_node_resolvers(cluster.node_resolvers());
        let mut forbidden = lister.unread.required();
        self.is_incomplete = !forbidden.is_empty();
        if let Some(outlines) = self.neighbors.take().filter(|_| self.is_incomplete) {
            self.add_list(&outlines);
            return Ok(());
        }

        self.notes.extend(lister.unread.notes());
        forbidden.extend(self.fetch_referenced(cluster)?);
        if !forbidden.is_empty() {
            let message = format!(
                "you may not list all {}; ask for the chart's ClusterRole that ends with -cluster-reader",
                forbidden.join(", ")
            );
            self.diagnostics.insert(0, Diagnostic::new(CLUSTER, message));
        }
        Ok(())
    }

    /// Adds the settings of Cilium and Istio, and the service accounts, as far as policies depend on
    /// them. Returns what the user may not list.
    fn fetch_referenced(&mut self, cluster: &Connection) -> Result<Vec<&'static str>, LoadError> {
        let mut forbidden = Vec::new();
        if self.index.is_for_cilium()
            && !cluster.list_config_maps_named(None, CILIUM_SETTINGS, |list| self.add_list(list))?
        {
            forbidden.push("configmaps named cilium-config");
        }
        if self.index.needs_auto_mode_settings() {
            // Without it, the enforcer is reported as unknown.
            cluster.list_config_maps_named(Some("kube-system"), AUTO_MODE_SETTINGS, |list| {
                self.add_list(list);
            })?;
        }
        let namespaces: Vec<String> =
            self.index.istiod_namespaces().into_iter().map(str::to_owned).collect();
        for namespace in &namespaces {
            let add = |list: &str| self.add_list(list);
            if !cluster.list_config_maps_named(Some(namespace), "istio", add)? {
                forbidden.push("configmaps named istio");
            }
        }
        if self.index.needs_service_accounts()
            && cluster.list_resource("v1", "serviceaccounts", None, |list| self.add_list(list))?
                == Listed::Forbidden
        {
            forbidden.push("serviceaccounts");
        }
        forbidden.dedup();
        Ok(forbidden)
    }

    fn add_list(&mut self, list: &str) {
        // Only an empty list is short, and it still shows that its kind is served.
        let empty = Some(list)
            .filter(|list| list.len() < MAX_EMPTY_LIST)
            .and_then(|list| list.parse::<serde_json::Value>().ok());
        if let Some(kind) =
            empty.and_then(|list| PolicyKind::named(list["kind"].as_str()?.strip_suffix("List")?))
        {
            self.index.set_served(kind, Served::Yes);
        }

        // Reading from memory does not fail.
        drop(self.read_objects(CLUSTER, &mut list.as_bytes(), None));
    }

    /// Adds the objects of `paths`, which are the values of `flag`. A folder is read with its
    /// subfolders or as a `repository`, and `-` is standard input. Objects without a namespace belong to `namespace`.
    pub fn read(
        &mut self,
        paths: &[PathBuf],
        (flag, repository): (&str, Option<&RepositoryArgs>),
        namespace: Option<&str>,
    ) -> Result<(), LoadError> {
        let (count, known) = (self.count, self.diagnostics.len());
        for path in paths {
            match repository.filter(|_| is_folder(path)) {
                Some(args) => self.read_repository(path, args, namespace)?,
                None => self.read_path(path, flag, namespace)?,
            }
        }
        if self.count > count || paths.is_empty() {
            return Ok(());
        }
        let first = match self.diagnostics.get(known) {
            Some(one) => format!("{}: {}", one.location, one.message),
            None => paths.iter().map(|path| describe_empty(path)).collect::<Vec<_>>().join("; "),
        };
        Err(LoadError::failed(format!("{flag} has no Kubernetes objects: {first}"))
            .with_hint(format!("give the output of {GetState}")))
    }

    /// Adds the objects that `place` would have if its files had these `texts`.
    pub fn read_changed(
        &mut self,
        place: &Editable,
        texts: &BTreeMap<PathBuf, String>,
        namespace: Option<&str>,
    ) -> Result<(), LoadError> {
        if is_folder(place.path()) {
            return self.read_repository(place.path(), &place.args_with(texts), namespace);
        }
        for (file, text) in texts {
            // Reading from memory does not fail.
            let text = text.trim_start_matches('\u{feff}');
            drop(self.read_text(&file.display().to_string(), &mut text.as_bytes(), namespace));
        }
        Ok(())
    }

    /// Adds the objects of a kustomization or a chart.
    fn render(
        &mut self,
        args: &RenderArgs,
        namespace: Option<&str>,
        report: Report,
    ) -> Result<(), LoadError> {
        let of_release = namespace.unwrap_or("default");
        for renderer in args.renderers(of_release) {
            let (name, count) = (renderer.name(), self.count);
            let text = renderer.run(report)?;
            if let Some(release) = args.uncertain_release(&renderer, of_release, &text) {
                self.notes.push(release.note());
                self.index.add_uncertain_release(release);
            }
            // Reading from memory does not fail.
            drop(self.read_text(&name, &mut text.as_slice(), namespace));
            if self.count == count {
                return Err(LoadError::failed(format!("{name} has no Kubernetes objects"))
                    .with_hint("check its resources or values"));
            }
        }
        Ok(())
    }

    fn read_path(
        &mut self,
        path: &Path,
        flag: &str,
        namespace: Option<&str>,
    ) -> Result<(), LoadError> {
        require_rendered(path, Some(flag))?;
        read_files(path, flag, &mut |location, of_text, text| {
            self.read_file(
                (location, (path != Path::new("-")).then_some(location)),
                text,
                of_text.or(namespace),
            )
        })
    }

    fn read_repository(
        &mut self,
        folder: &Path,
        args: &RepositoryArgs,
        namespace: Option<&str>,
    ) -> Result<(), LoadError> {
        let repository = args.open(folder, namespace)?;
        let parts = repository.parts(args)?;
        self.notes.extend(repository.notes(&parts));
        for part in &parts {
            self.unrendered.extend(part.unrendered.iter().cloned());
            self.releases += part.releases;
            for release in &part.uncertain {
                self.index.add_uncertain_release(release.clone());
            }
            if let Some(problem) = &part.failure {
                let name = part.folder.display().to_string();
                self.diagnostics.push(Diagnostic::new(
                    &name,
                    format!("{problem}; correct it, or add --exclude"),
                ));
                self.policies.push(Object::Broken { kind: String::new(), name });
            }
        }
        // One environment without objects must not hide the others.
        self.count +=
            usize::from(!parts.is_empty() && (!repository.is_plain || args.environment.is_some()));
        for (part, manifest) in repository.manifests(&parts) {
            let (file, namespace) =
                (manifest.file.display().to_string(), part.namespace_of(manifest).or(namespace));
            if is_git_crypt(&manifest.file) {
                let message = "git-crypt has encrypted it; unlock it, or add --exclude";
                self.diagnostics.push(Diagnostic::new(&file, message));
                self.policies.push(Object::Broken { kind: Self::ENCRYPTED.to_owned(), name: file });
                continue;
            }
            let known = self.policies.len();
            manifest.read(&mut |location, of_text, text| {
                self.read_file((location, Some(&file)), text, of_text.or(namespace))
            })?;
            let installers = self.policies[known..].iter().zip(known..);
            self.followed.extend(
                installers
                    .filter(|(object, _)| part.accounts_for(object))
                    .map(|(_, position)| position),
            );
        }
        if let Some(declarations) = &mut self.declarations {
            parts
                .iter()
                .flat_map(|part| part.applications.clone())
                .for_each(|object| declarations.add(object));
        }
        Ok(())
    }

    /// The objects and parts of files that could not be read.
    pub fn unreadable(&self) -> Vec<String> {
        let broken = self.policies.iter().filter_map(|object| match object {
            Object::Broken { kind, name } if kind.is_empty() => Some(name.clone()),
            Object::Broken { kind, name } => Some(format!("{kind}/{name}")),
            _ => None,
        });
        broken.collect()
    }

    /// The namespaces that get objects which the files do not show.
    pub fn unrendered_namespaces(&self) -> BTreeSet<String> {
        self.other_installers().chain(self.unrendered.iter().cloned()).collect()
    }

    /// How many releases the objects install.
    pub fn releases(&self) -> Releases {
        Releases { total: self.releases.total + self.other_installers().count(), ..self.releases }
    }

    /// The namespace of each release that no repository accounts for.
    fn other_installers(&self) -> impl Iterator<Item = String> {
        let others = self
            .policies
            .iter()
            .enumerate()
            .filter(|(position, _)| !self.followed.contains(position));
        others.filter_map(|(_, object)| object_source::unrendered_namespace(object))
    }

    fn read_file(
        &mut self,
        (location, file): (&str, Option<&str>),
        text: &mut dyn BufRead,
        namespace: Option<&str>,
    ) -> std::io::Result<()> {
        self.file = file.map(str::to_owned);
        let result = self.read_text(location, text, namespace);
        self.file = None;
        result
    }

    /// Adds the objects of a text. Those without a namespace get `namespace`.
    pub fn read_text(
        &mut self,
        location: &str,
        text: &mut dyn BufRead,
        namespace: Option<&str>,
    ) -> std::io::Result<()> {
        let known = self.policies.len();
        self.read_objects(location, text, namespace)?;
        let names = self.policies[known..].iter().filter_map(plugin_policy_name);
        self.files.extend(names.map(|name| (name, location.to_owned())));
        Ok(())
    }

    /// The problems of the policies in the index, each with its file if that is known.
    pub fn policy_diagnostics(&self) -> impl Iterator<Item = Diagnostic> {
        self.index.diagnostics().cloned().map(|mut diagnostic| {
            if let Some(file) = diagnostic.object().and_then(|object| self.files.get(object)) {
                diagnostic.location = format!("{file}: {}", diagnostic.location);
            }
            diagnostic
        })
    }

    fn read_objects(
        &mut self,
        location: &str,
        text: &mut dyn BufRead,
        namespace: Option<&str>,
    ) -> std::io::Result<()> {
        let mut declarations = self.declarations.take();
        let add = &mut |entry| {
            if location != CLUSTER && is_hook_copy(&entry) {
                self.count += 1;
            } else {
                self.add(entry, namespace);
            }
        };
        let result = match &mut declarations {
            Some(declarations) => read_with_declared(location, text, add, &mut |object| {
                declarations.add_in(object, namespace);
            }),
            None => read_objects(location, text, Detail::Used, add),
        };
        self.declarations = declarations;
        result
    }

    fn add(&mut self, entry: Entry, namespace: Option<&str>) {
        let mut object = match entry {
            Entry::Object(object) => object,
            Entry::Diagnostic(diagnostic) => return self.diagnostics.push(diagnostic),
        };
        if let Some(namespace) = namespace {
            object.set_default_namespace(namespace);
        }
        if let Some(origins) = &mut self.origins {
            let origin = object_source::origin(&object);
            origins.extend(
                origin.map(|(name, source)| (name, Source { file: self.file.clone(), ..source })),
            );
            let namespace = object.key().0.unwrap_or("default");
            if let Some(file) = &self.file
                && !self.namespace_files.contains_key(namespace)
            {
                self.namespace_files.insert(namespace.to_owned(), file.clone());
            }
        }
        if let Some((name, spec)) = object_source::spec_with_variable(&object) {
            self.index.set_variables(name, spec.as_ref());
        }
        self.count += usize::from(!matches!(object, Object::Broken { .. }));
        match &object {
            // Core kinds, such as ConfigMaps, are no policies. A policy with a wrong version is named.
            Object::Other(document)
                if document["apiVersion"] == "v1"
                    && UnsupportedPolicy::read(document).is_none() => {}
            Object::NetworkPolicy(policy) => {
                self.policies.push(Object::NetworkPolicy(NetworkPolicy {
                    metadata: policy.metadata.clone(),
                    spec: None,
                }));
            }
            Object::PolicyDocument(_)
            | Object::Proposal(_)
            | Object::Policy(_)
            | Object::Broken { .. }
            | Object::Other(_) => self.policies.push(object.clone()),
            Object::Pod(_)
            | Object::ReplicaSet(_)
            | Object::Deployment(_)
            | Object::StatefulSet(_)
            | Object::DaemonSet(_)
            | Object::Job(_)
            | Object::CronJob(_)
            | Object::Service(_)
            | Object::EndpointSlice(_)
            | Object::Endpoints(_)
            | Object::Node(_)
            | Object::Namespace(_) => {}
        }
        self.index.apply(object);
    }
}

/// Whether it is the copy of a policy for a hook, which exists only during a sync.
fn is_hook_copy(entry: &Entry) -> bool {
    let Entry::Object(Object::Policy(policy)) = entry else { return false };
    policy.metadata.annotations.as_ref().is_some_and(|all| all.contains_key(COPY_OF_ANNOTATION))
}

/// The name of an object of Cilium, Calico or Istio, as diagnostics have it.
fn plugin_policy_name(object: &Object) -> Option<PolicyObject> {
    let (Object::PolicyDocument(PolicyDocument { document, .. }) | Object::Other(document)) =
        object
    else {
        return None;
    };
    let kind = PolicyKind::of_document(document)
        .filter(|kind| PolicyKind::of_kubernetes().all(|own| own != *kind))?;
    let text = |name: &str| document["metadata"][name].as_str();
    Some(kind.object(text("namespace").unwrap_or("default"), text("name")?))
}

/// Says where objects were searched in a file or folder that has none and no problems.
fn describe_empty(path: &Path) -> String {
    let name = Input::from_argument(path).name();
    if path.is_dir() {
        format!("{name} has none in files that end with .yaml, .yml or .json")
    } else {
        format!("{name} has none")
    }
}
