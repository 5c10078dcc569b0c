//! Loads the policies and objects that `check`, `explain` and `diff --connectivity` evaluate.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_analysis::expected_pods::ExpectedPods;
use netenf_analysis::query::expectation::Checker;
use netenf_analysis::query::ignored::{IgnoredPolicy, find_ignored};
use netenf_analysis::query::{
    PolicyScope, QueryContext, RecordedSelectors, applicable_policies, in_scope, trust_domain,
    written_authorization_policy,
};
use netenf_analysis::reachability::Reachability;
use netenf_analysis::recorded_traffic::peer_selector;
use netenf_api::PeerRef;
use netenf_client::Connection;
use netenf_learn::Workload;
use netenf_learn::proposal::ObservedEdge;
use netenf_loader::{ClusterObjects, Request, require_rendered};
use netenf_objects::{Diagnostic, Index, Object};
use netenf_policy::{Labels, Layer, PodEndpoint, Policy};
use netenf_store::{Resource, ResourceKey};
use netenf_workspace::Session;
use netenf_workspace::remembered_objects;

use super::GetState;
use super::cluster_state::request;
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::report_diagnostics;
use crate::output::{escaped_line, list_some, pluralize, report};
use crate::wiring::StateArgs;

pub(crate) mod overview;
mod stand_ins;

/// The flags for policies and objects, besides the folder of `--dir`.
#[derive(Debug, Clone, Default, clap::Args)]
pub(crate) struct PolicyInput {
    /// File or folder with policies and objects to evaluate; they replace those of the same name in
    /// --cluster-state; - is standard input (repeatable)
    #[arg(short = 'f', long = "filename", value_name = "PLACE")]
    pub(crate) filename: Vec<PathBuf>,
    #[command(flatten)]
    pub(crate) state: StateArgs,
    /// Evaluate monitoring policies and proposals as if they protected
    #[arg(long)]
    pub(crate) assume_protect: bool,
    /// The ends of a question, for which the files may lack the pods.
    #[arg(skip)]
    pub(crate) ends: Vec<String>,
}

/// Policies and objects, ready to be evaluated.
pub(crate) struct LoadedPolicies {
    pub(crate) index: Rc<Index>,
    /// The store, unless only files are given.
    session: Option<Rc<Session>>,
    /// Proposals and policies of netenf. For each name, the folder comes before `--filename`, and
    /// that before `--cluster-state`.
    resources: Vec<Resource>,
    /// The connections that were learned into the folder, read when they are first needed.
    edges: OnceCell<Vec<ObservedEdge>>,
    /// The service accounts in these connections.
    accounts: OnceCell<RecordedAccounts>,
    /// The policies of the cluster, and those made from `resources`.
    policies: Vec<Arc<Policy>>,
    diagnostics: Vec<Diagnostic>,
    ignored: Vec<IgnoredPolicy>,
    /// Whether the user may not list some objects of the cluster.
    is_incomplete: bool,
}

/// The labels of pods with their service account, by namespace.
type RecordedAccounts = BTreeMap<Arc<str>, Vec<(Labels, String)>>;

/// What was read, before it is known which of our policies count.
struct Sources {
    index: Rc<Index>,
    session: Option<Rc<Session>>,
    policies: Vec<Object>,
    diagnostics: Vec<Diagnostic>,
    is_incomplete: bool,
}

/// Objects that policies may refer to.
pub(crate) struct ReferencedObjects {
    /// The objects that exist already, and those of manifests that are no workloads.
    pub(super) base: Vec<Object>,
    /// The workloads of manifests, which replace the deployed ones.
    pub(super) workloads: Vec<Object>,
}

// === impl PolicyInput ===

impl PolicyInput {
    /// The flags with the cluster as the store, unless files or a folder are given. Fails if -f has
    /// what needs -k or --chart.
    pub(crate) fn with_store(&self, global: &GlobalArgs) -> Result<GlobalArgs, CommandError> {
        if self.has_files() {
            self.filename
                .iter()
                .filter(|path| !path.is_dir())
                .try_for_each(|path| require_rendered(path, None))?;
            return Ok(global.clone());
        }
        global.with_store().map_err(|error| {
            error.with_hint(
                "for manifests, add -f DIR; for a saved cluster state, add --cluster-state FILE",
            )
        })
    }

    /// Reads policies and objects, and reports problems. Without files, a folder's remembered
    /// objects count. The verdicts under a policy that cannot be evaluated are unknown.
    pub(crate) fn read(&self, global: &GlobalArgs) -> Result<LoadedPolicies, CommandError> {
        let folder = global.folder().filter(|_| !self.has_files());
        let state = folder
            .and_then(|folder| remembered_objects::load(folder, &self.state, &global.reporter))
            .unwrap_or_else(|| self.state.clone());
        let mut policies = Self { state, ..self.clone() }.load(global)?;
        policies.policies.extend(policies.index.undecided_by_other_apis());
        policies.policies.extend(policies.index.undecided_by_variables());
        report_diagnostics(policies.diagnostics.iter());
        Ok(policies)
    }

    /// Reads the policies before and after a change, and reports each problem once: those of the
    /// `older` folder and of the store, or else those that protect and all.
    pub(crate) fn read_both(
        &self,
        global: &GlobalArgs,
        older: Option<&Path>,
    ) -> Result<(LoadedPolicies, LoadedPolicies), CommandError> {
        let (before, after) = match older {
            Some(older) => {
                let input = Self { filename: vec![older.to_owned()], ..self.clone() };
                // The store has only netenf's objects, and the folders must be read alike.
                let folder = global.folder().filter(|folder| self.has_objects_in(folder));
                let newer =
                    Self { filename: Vec::from_iter(folder.map(Path::to_owned)), ..self.clone() };
                (input.load(&GlobalArgs { dir: None, ..global.clone() })?, newer.load(global)?)
            }
            None => {
                let sources = self.read_sources(global)?;
                (
                    sources.policies(PolicyScope::InForce),
                    sources.policies(PolicyScope::AssumeProtect),
                )
            }
        };
        let new = after.diagnostics.iter().filter(|one| !before.diagnostics.contains(one));
        report_diagnostics(before.diagnostics.iter().chain(new));
        Ok((before, after))
    }

    fn request<'a>(&'a self, global: &'a GlobalArgs) -> Request<'a> {
        let of_state = request(&self.state, None, global.selected_namespace());
        Request { cluster: global.cluster.as_ref(), files: &self.filename, ..of_state }
    }

    fn has_objects_in(&self, folder: &Path) -> bool {
        let files = self.state.rendered.repository.written_files(folder);
        files.iter().any(|(_, text)| text.contains("apiVersion"))
    }

    fn has_files(&self) -> bool {
        !self.filename.is_empty() || self.state.has_files()
    }

    fn load(&self, global: &GlobalArgs) -> Result<LoadedPolicies, CommandError> {
        let scope =
            if self.assume_protect { PolicyScope::AssumeProtect } else { PolicyScope::InForce };
        Ok(self.read_sources(global)?.policies(scope))
    }

    fn read_sources(&self, global: &GlobalArgs) -> Result<Sources, CommandError> {
        let has_store = global.folder().is_some() || global.cluster.is_some();
        let is_installed =
            global.cluster.as_ref().map_or(Ok(has_store), Connection::serves_our_resources)?;
        let session = is_installed.then(|| Session::open(&global.workspace())).transpose()?;
        if !has_store && !self.has_files() {
            return Err(CommandError::usage("no policies are given").with_hint(format!(
                "add --dir, -f or --cluster-state, for example with the output of {GetState}"
            )));
        }
        let objects = self.read_objects(global)?;
        let of_policies: Vec<Diagnostic> = objects.policy_diagnostics().collect();
        let ClusterObjects { index, policies, mut diagnostics, is_incomplete, .. } = objects;
        diagnostics.extend(of_policies);
        diagnostics.extend(equal_priorities(&index));
        Ok(Sources {
            index: index.into(),
            session: session.map(Rc::new),
            policies,
            diagnostics,
            is_incomplete,
        })
    }

    /// Reads the objects of `--cluster-state`, then those of `--filename`.
    fn read_objects(&self, global: &GlobalArgs) -> Result<ClusterObjects, CommandError> {
        let namespace = global.selected_namespace();
        let mut objects = ClusterObjects::default();
        objects.load(self.request(global))?;
        objects.notes.iter().for_each(|note| report_note(note));
        let unrendered = objects.unrendered_namespaces();
        stand_ins::add(&mut objects.index, &objects.policies, &unrendered, namespace, &self.ends);
        let (state, files) = objects.policies.split_at(objects.policies_of_state);
        report_replaced(state, files);
        if !objects.index.top_workloads().any(|workload| &*workload.namespace == "default") {
            report_default_namespace(files);
        }
        Ok(objects)
    }
}

// === impl Sources ===

impl Sources {
    fn policies(&self, scope: PolicyScope) -> LoadedPolicies {
        let Self { index, session, policies, .. } = self;
        let mut diagnostics = self.diagnostics.clone();
        let resources = unique_resources(policies, session.as_deref());
        let applicable = applicable_policies(&resources, scope);
        let mut ours = applicable.policies;
        ours.extend(other_istio_policies(policies, &ours));
        let mut ignored = find_ignored(policies, &ours, &mut diagnostics);
        ignored.extend(index.partly_evaluated_policies().iter().map(IgnoredPolicy::in_part));
        ignored.extend(index.uncertain_releases().map(|release| IgnoredPolicy {
            object: release.object.to_string(),
            is_unreadable: false,
        }));
        diagnostics.extend(applicable.diagnostics);
        diagnostics.extend(index.conflicts(&ours));
        let edges = OnceCell::new();
        LoadedPolicies {
            index: Rc::clone(index),
            session: session.clone(),
            resources,
            edges,
            accounts: OnceCell::new(),
            policies: in_scope(index.policies_with(&ours), scope),
            diagnostics,
            ignored,
            is_incomplete: self.is_incomplete,
        }
    }
}

/// Replaces the deployed workloads by those of manifests.
fn roll_out(index: &mut Index, workloads: Vec<Object>) {
    if !workloads.is_empty() {
        let deployed = index.deployed();
        for workload in workloads {
            index.apply(workload);
        }
        index.roll_out(deployed);
    }
}

/// The proposals and policies of netenf, one per name. The folder comes before `objects`, and later
/// objects before earlier ones.
fn unique_resources(objects: &[Object], session: Option<&Session>) -> Vec<Resource> {
    let mut resources: BTreeMap<ResourceKey, Resource> = BTreeMap::new();
    let mut add = |object: Resource| drop(resources.insert(object.key(), object));
    for object in objects {
        match object {
            Object::Policy(policy) => add(Resource::from(policy.clone())),
            Object::Proposal(proposal) => add(Resource::from(proposal.clone())),
            _ => {}
        }
    }
    let stored = session.into_iter().flat_map(|session| &session.listing().objects);
    stored.for_each(|stored| add(stored.object.clone()));
    resources.into_values().collect()
}

/// The `AuthorizationPolicies` that were written for other policies than `evaluated`.
fn other_istio_policies(objects: &[Object], evaluated: &[Arc<Policy>]) -> Vec<Arc<Policy>> {
    let natives = objects.iter().filter_map(|object| match object {
        Object::Other(document) => written_authorization_policy(document),
        _ => None,
    });
    let of_mesh = evaluated.iter().filter(|policy| policy.tier.layer == Layer::Mesh);
    let evaluated: BTreeSet<_> = of_mesh.map(|policy| policy.object.key()).collect();
    let others = natives.filter(|policy| !evaluated.contains(&policy.object.key()));
    // Later objects replace earlier ones of the same name.
    let by_object: BTreeMap<_, _> =
        others.map(|policy| (policy.object.clone(), Arc::new(policy))).collect();
    by_object.into_values().collect()
}

/// Reports the policies of `--cluster-state` that `--filename` replaces.
fn report_replaced(state: &[Object], files: &[Object]) {
    let known: BTreeSet<String> = state.iter().filter_map(policy_name).collect();
    for name in files.iter().filter_map(policy_name).filter(|name| known.contains(name)) {
        report_note(&format!("{name} of -f replaces the one of --cluster-state"));
    }
}

/// Reports the policies of `--filename` that have no namespace, not even by `-n`, and so select
/// nothing while `default` has no workload.
fn report_default_namespace(files: &[Object]) {
    for object in files {
        if matches!(object, Object::NetworkPolicy(policy) if policy.metadata.namespace.is_none())
            && let Some(name) = policy_name(object)
        {
            report_note(&format!(
                "{name} of -f names no namespace; give -n if it is for another one"
            ));
        }
    }
}

fn policy_name(object: &Object) -> Option<String> {
    match object {
        Object::NetworkPolicy(policy) => {
            let metadata = &policy.metadata;
            let namespace = metadata.namespace.as_deref().unwrap_or("default");
            Some(format!("NetworkPolicy {namespace}/{}", metadata.name.as_deref()?))
        }
        Object::PolicyDocument(policy) => Some(policy.object().to_string()),
        _ => None,
    }
}

/// Cluster-wide policies of the same tier and priority. The API does not define which of them
/// applies first.
fn equal_priorities(index: &Index) -> Vec<Diagnostic> {
    let mut by_priority: BTreeMap<_, Vec<&Policy>> = BTreeMap::new();
    for policy in index.policies().filter(|policy| policy.object.namespace.is_none()) {
        by_priority.entry((&policy.tier, policy.priority)).or_default().push(policy);
    }
    let equal = by_priority.into_values().filter(|policies| policies.len() > 1);
    let diagnostics = equal.map(|policies| {
        let names: Vec<&str> = policies.iter().map(|policy| &*policy.object.name).collect();
        let priority = policies[0].priority;
        Diagnostic::new(
            format!("{} {}", policies[0].object.kind, names.join(", ")),
            format!(
                "same priority {priority}: the API defines no order, so they apply by name here"
            ),
        )
    });
    diagnostics.collect()
}

fn recorded_accounts(edges: &[ObservedEdge]) -> RecordedAccounts {
    let mut accounts = RecordedAccounts::new();
    let mut seen = BTreeSet::new();
    for endpoint in edges.iter().flat_map(|edge| [&edge.source, &edge.destination]) {
        if let (Some(namespace), Some(labels)) = (&endpoint.peer.namespace, &endpoint.labels)
            && let Some((_, account)) =
                endpoint.peer.identity.as_deref().and_then(|identity| identity.rsplit_once("/sa/"))
            && seen.insert((namespace, labels))
        {
            accounts
                .entry(namespace.clone())
                .or_default()
                .push((labels.clone(), account.to_owned()));
        }
    }
    accounts
}

/// Prints a note on standard error.
pub(crate) fn report_note(note: &str) {
    report(&escaped_line(&format!("note: {note}")));
}

// === impl LoadedPolicies ===

impl RecordedSelectors for LoadedPolicies {
    fn selector(&self, workload: &Workload) -> Option<LabelSelector> {
        let peer = PeerRef {
            kind: Some(workload.kind.to_string()),
            namespace: Some(workload.namespace.to_string()),
            name: Some(workload.name.to_string()),
            ..PeerRef::default()
        };
        peer_selector(self.edges(), &peer)
    }

    fn service_account(&self, pod: &PodEndpoint) -> Option<String> {
        let accounts =
            self.accounts.get_or_init(|| recorded_accounts(self.edges())).get(&pod.namespace)?;
        let (_, account) = accounts.iter().find(|(labels, _)| labels.contains_all(&pod.labels))?;
        Some(account.clone())
    }
}

impl LoadedPolicies {
    /// Only `policies`, as if all of them protected.
    pub(super) fn of(policies: Vec<Object>, known: ReferencedObjects, state: &StateArgs) -> Self {
        let mut index = Index::of(known.base.into_iter().chain(policies.iter().cloned()));
        index.assume(state.enforcer, state.cluster_domain.as_deref());
        roll_out(&mut index, known.workloads);
        let sources = Sources {
            index: index.into(),
            session: None,
            policies,
            diagnostics: Vec::new(),
            is_incomplete: false,
        };
        sources.policies(PolicyScope::AssumeProtect)
    }

    /// The recorded connections of the folder.
    fn edges(&self) -> &[ObservedEdge] {
        self.edges.get_or_init(|| {
            let traffic = self.session.as_deref().map(netenf_workflow::StoreView::traffic);
            traffic.and_then(Result::ok).map_or_default(|traffic| traffic.edges)
        })
    }

    /// What a query needs to find workloads and their pods.
    pub(crate) fn query_context<'a>(&'a self, global: &'a GlobalArgs) -> QueryContext<'a> {
        QueryContext {
            index: &self.index,
            resources: &self.resources,
            namespace: global.selected_namespace(),
            recorded_selectors: self,
            trust_domain: trust_domain(&self.index, &self.policies),
        }
    }

    /// The connections that these policies allow.
    pub(crate) fn reachability(&self) -> Reachability {
        Reachability::new(&self.policies).with_node_policies(&self.index)
    }

    /// The same with undecided rules for the policies of other APIs; `None` if all verdicts are known.
    pub(crate) fn reachability_with_doubts(&self) -> Option<Reachability> {
        let undecided: Vec<_> = self.index.undecided_by_other_apis().collect();
        let has_doubts = !undecided.is_empty() || self.index.uncertain_releases().next().is_some();
        has_doubts.then(|| {
            Reachability::new(self.policies.iter().chain(&undecided))
                .with_node_policies(&self.index)
        })
    }

    /// Fails if a policy that cannot be evaluated decides in a namespace that `is_judged` accepts.
    pub(crate) fn require_evaluated(
        &self,
        is_judged: impl Fn(&str) -> bool,
    ) -> Result<(), CommandError> {
        let all = self.index.undecided_by_other_apis().chain(self.index.undecided_by_variables());
        let deciding =
            all.filter(|policy| policy.object.namespace.as_deref().is_none_or(&is_judged));
        let names: Vec<_> = deciding.map(|policy| policy.object.to_string()).collect();
        if names.is_empty() {
            return Ok(());
        }
        Err(CommandError::failed(format!(
            "the result is unknown, since these policies cannot be evaluated: {}",
            list_some(names, 3)
        ))
        .with_hint("replace their variables, or leave their files out on purpose"))
    }

    /// What answers queries and expectations with the result of [`Self::reachability`].
    pub(crate) fn checker<'a>(
        &'a self,
        global: &'a GlobalArgs,
        reach: &'a Reachability,
    ) -> Checker<'a> {
        Checker::new(self.query_context(global), reach, &self.policies)
    }

    /// The policies, for pods that do not run yet.
    pub(crate) fn for_expected_pods(&self) -> ExpectedPods<'_> {
        ExpectedPods::new(&self.index, &self.policies)
    }

    /// The kinds and names of policies that are not evaluated.
    pub(crate) fn ignored(&self) -> Vec<&str> {
        self.ignored.iter().map(|one| one.object.as_str()).collect()
    }

    /// The exit code of a command: `exit`, or `Failed` if a policy could not be read.
    pub(crate) fn fail_if_unreadable(&self, exit: Exit) -> Exit {
        let unreadable = self.ignored.iter().filter(|one| one.is_unreadable).count();
        if unreadable > 0 {
            let number = pluralize(unreadable, "object");
            report(&format!("error: cannot read {number}, so the result may be wrong"));
            return Exit::Failed;
        }
        if self.is_incomplete {
            report("error: objects of the cluster are missing, so the result may be wrong");
            return Exit::Failed;
        }
        self.session.as_ref().map_or(exit, |session| session.fail_if_unreadable(exit))
    }
}
