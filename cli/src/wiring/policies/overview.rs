//! Loads all that `audit`, `map` and `diff --draft` evaluate: objects, policies and traffic.
//!
//! Unlike other verbs, these work on a cluster without netenf's CRDs, and in all namespaces unless
//! one is named.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::rc::Rc;
use std::sync::Arc;

use netenf_analysis::coverage::describe_unwatched;
use netenf_analysis::query::{ApplicablePolicies, PolicyScope};
use netenf_analysis::recorded_traffic::{RecordedTraffic, Tables};
use netenf_analysis::suggestion::similar_names;
use netenf_analysis::unused::Usage;
use netenf_api::{Mode, Violation};
use netenf_derive::declared::{Declarations, Declared};
use netenf_learn::proposal::ObservedEndpoint;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_loader::ClusterObjects;
use netenf_loader::object_source;
use netenf_objects::diagnostic::{Effect, Subject};
use netenf_objects::index::UncertainRelease;
use netenf_objects::object::Kind;
use netenf_objects::{Diagnostic, Object};
use netenf_overview::{Completeness, Input, Overview, Releases, Source};
use netenf_policy::{Peer, PodEndpoint, Policy, PolicyObject, Rule};
use netenf_store::Severity;
use netenf_workspace::Session;
use netenf_workspace::denial_reports::DenialReports;

use super::{LoadedPolicies, PolicyInput, Sources, equal_priorities};
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, report};
use crate::wiring::FlowInput;
use crate::wiring::recording::Recording;

mod base;
mod draft;
mod editing;

pub(crate) use draft::Draft;
pub(crate) use editing::addressable;

/// Whether the objects that declare connections are kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Declaring {
    /// Only their connections are.
    Once,
    /// They are, since a draft may replace some.
    ForDraft,
}

/// Objects, policies and traffic.
pub(crate) struct Inventory {
    /// The flags, with the namespace that the user named.
    pub(crate) global: GlobalArgs,
    /// The traffic; its objects are in `sources`.
    pub(crate) traffic: RecordedTraffic,
    /// The recorded seconds after which a rule is reported as unused.
    pub(crate) unused_for: Option<i64>,
    /// Whether rules that no manifest declares are reported.
    pub(crate) lists_undeclared: bool,
    input: PolicyInput,
    sources: Sources,
    denials: Vec<Violation>,
    unenforced: Option<String>,
    /// The ends of the denials in the recording, with their labels.
    denied_ends: Vec<ObservedEndpoint>,
    recording_flags: Vec<String>,
    declared: Declared,
    declarations: Option<Declarations>,
    /// The pods of the version that it is compared with.
    former_pods: Vec<(Workload, PodEndpoint)>,
    unrendered: BTreeSet<String>,
    pub(crate) releases: Releases,
    /// The policies of `-f`, `-k` and `--chart`.
    given: BTreeSet<PolicyObject>,
    files: BTreeMap<PolicyObject, Source>,
    namespace_files: BTreeMap<String, String>,
    /// What of the store could not be read.
    unread: Vec<String>,
    /// What is missing without making the result wrong.
    notes: Vec<String>,
}

impl Inventory {
    pub(crate) fn read(
        input: &PolicyInput,
        flows: &FlowInput,
        global: &GlobalArgs,
        declaring: Declaring,
    ) -> Result<Self, CommandError> {
        // A user who may not list all namespaces gets that of the context, also with -A.
        let with_store = input.with_store(global)?;
        let with_store = GlobalArgs {
            all_namespaces: with_store.all_namespaces && with_store.cluster.is_none(),
            ..with_store
        };
        let (cluster, namespace) = (with_store.cluster.as_ref(), with_store.selected_namespace());
        let (mut unread, mut notes) = (Vec::new(), Vec::new());
        let workspace = with_store.workspace();
        let session = match with_store.folder().filter(|_| !input.assume_protect) {
            Some(folder) => Some(Session::open_summaries(&workspace.in_folder(folder))?),
            None => Session::open_if_installed(&workspace, &mut unread)?,
        };
        let problems = session.iter().flat_map(|session| &session.listing().diagnostics);
        unread.extend(
            problems.filter(|problem| problem.severity == Severity::Error).map(ToString::to_string),
        );
        let mut objects = ClusterObjects::default();
        objects.origins = Some(Vec::new());
        objects.declarations = Some(Declarations::new(namespace));
        objects.load(input.request(&with_store))?;
        let (unrendered, releases) = (objects.unrendered_namespaces(), objects.releases());
        let given = &objects.policies[objects.policies_of_state..];
        let given =
            given.iter().filter_map(|object| Some(object_source::origin(object)?.0)).collect();
        notes.extend(take_notes(&mut objects));
        let mut diagnostics = mem::take(&mut objects.diagnostics);
        diagnostics.extend(objects.policy_diagnostics());
        let ClusterObjects {
            index,
            policies,
            is_incomplete,
            declarations,
            origins,
            namespace_files,
            ..
        } = objects;
        let declared =
            declarations.as_ref().map_or_default(|declarations| declarations.to_declared(&index));
        let declarations = declarations.filter(|_| declaring == Declaring::ForDraft);
        let mut denied_ends = Vec::new();
        let (mut traffic, denials) = match &session {
            Some(session) if cluster.is_some() && flows.files.is_empty() => {
                (session.present_traffic(index)?, with_store.workspace().drops_of_agent(&mut notes))
            }
            None if flows.files.is_empty() => {
                (RecordedTraffic::of_cluster(&[], &Tables::new(), index, None), Vec::new())
            }
            Some(_) | None => {
                let mut state =
                    session.as_ref().map(Session::state).transpose()?.unwrap_or_default();
                let stored = session.as_ref().map_or(&[][..], |session| &session.listing().objects);
                let (index, ends) =
                    Recording::add_to(flows, &mut state, index, stored, &mut notes, &mut unread)?;
                denied_ends = ends;
                notes.extend(cluster.map(|_| {
                    "left out: the traffic that the agent saw, which --input-file replaces"
                        .to_owned()
                }));
                unread.extend(state.warning());
                (state.traffic(index), state.denied_by_others)
            }
        };
        let index = Rc::new(mem::take(&mut traffic.index));
        let stored = session.iter().flat_map(|session| &session.listing().objects);
        let selected = stored.clone().map(|stored| &stored.object).filter(|object| {
            namespace.is_none() || object.metadata().namespace.as_deref() == namespace
        });
        notes.extend(describe_unwatched(&index, selected));
        let ours = stored.filter_map(|stored| Some(&stored.object.as_policy()?.metadata));
        let ours = ours.map(|policy| object_source::namespaced("WorkloadNetworkPolicy", policy));
        let files = origins.into_iter().flatten().chain(ours).collect();
        Ok(Self {
            unenforced: DenialReports::read(&with_store.workspace()).unenforced(),
            global: GlobalArgs { cluster: with_store.cluster, ..global.clone() },
            files,
            namespace_files,
            sources: Sources {
                index,
                session: session.map(Rc::new),
                policies,
                diagnostics,
                is_incomplete,
            },
            unused_for: None,
            lists_undeclared: false,
            input: input.clone(),
            traffic,
            denials,
            denied_ends,
            recording_flags: flows.flags(),
            declared,
            declarations,
            former_pods: Vec::new(),
            unrendered,
            releases,
            given,
            unread,
            notes,
        })
    }

    /// Adds the pods that `ends` name and the files do not show. No result of [`Self::policies`] may exist meanwhile.
    pub(crate) fn add_stand_ins(&mut self, ends: &[String], namespace: Option<&str>) {
        if let Some(index) = Rc::get_mut(&mut self.sources.index).filter(|_| !ends.is_empty()) {
            super::stand_ins::add(index, &self.sources.policies, &self.unrendered, namespace, ends);
        }
    }

    /// The policies that count, with the objects.
    pub(crate) fn policies(&self) -> LoadedPolicies {
        let assumed = self.input.assume_protect;
        self.sources.policies(if assumed {
            PolicyScope::AssumeProtect
        } else {
            PolicyScope::InForce
        })
    }

    /// Runs an analysis, such as [`netenf_overview::audit`].
    pub(crate) fn analyze(
        &self,
        analysis: fn(&Input<'_>) -> Overview,
    ) -> Result<Overview, CommandError> {
        let loaded = self.policies();
        let mut overview = self.evaluate(&loaded, analysis);
        if overview.namespaces.is_empty() && overview.unread.is_empty() {
            self.check_namespace()?;
        }
        self.add_files(&mut overview);
        let gaps = loaded
            .diagnostics
            .iter()
            .filter(|problem| self.is_expected_gap(problem.subject.as_deref()));
        let gaps: BTreeSet<_> = gaps.filter_map(Diagnostic::object).collect();
        if !gaps.is_empty() {
            overview.notes.push(format!(
                "not checked: the rules for Services that the files do not show, in {}",
                output::list_some(gaps, 3)
            ));
        }
        let notes = self.notes.iter().filter(|note| !overview.unread.contains(note));
        overview.notes.extend(notes.cloned());
        if !self.input.filename.is_empty() || !self.input.state.rendered.is_empty() {
            overview.releases = Some(self.releases);
        }
        // The process ends soon, and freeing thousands of policies takes a tenth of its time.
        mem::forget(loaded);
        Ok(overview)
    }

    /// Gives the findings about a Namespace a file. Manifests often lack their Namespace, and code
    /// scanning shows a finding only in a file.
    pub(crate) fn add_files(&self, overview: &mut Overview) {
        for finding in &mut overview.findings {
            if finding.file.is_none() && finding.object.kind == "Namespace" {
                finding.file = self.namespace_files.get(&finding.object.name).cloned();
            }
        }
    }

    /// Calls `analysis` with a result of [`Self::policies`], the objects and the traffic.
    pub(crate) fn evaluate<T>(
        &self,
        loaded: &LoadedPolicies,
        analysis: impl FnOnce(&Input<'_>) -> T,
    ) -> T {
        let (mut idle, mut unread) = (Vec::new(), self.unread.clone());
        for Diagnostic { location, message, subject } in
            loaded.diagnostics.iter().cloned().chain(equal_priorities(&loaded.index))
        {
            if self.is_expected_gap(subject.as_deref()) {
                continue;
            }
            match subject.filter(|subject| {
                !matches!(subject.effect, Effect::LacksService | Effect::Other)
                    && self.files.contains_key(&subject.object)
            }) {
                Some(subject) => idle.push((*subject, message)),
                None => unread.push(format!("{location}: {message}")),
            }
        }
        let is_reported = |object: &PolicyObject| {
            let namespaces = self.global.selected_namespace().zip(object.namespace.as_deref());
            namespaces.is_none_or(|(selected, namespace)| selected == namespace)
        };
        let with_variable = self.files.iter().filter(|(_, source)| source.has_variable);
        for (object, _) in with_variable.filter(|(object, _)| is_reported(object)) {
            unread.push(format!(
                "{object} has a variable, so its rules and the denials in its namespace are not checked"
            ));
        }
        let releases = loaded.index.uncertain_releases();
        unread.extend(
            releases.filter(|release| is_reported(&release.object)).map(UncertainRelease::note),
        );

        let mut policies = loaded.policies.clone();
        if !self.input.assume_protect {
            policies.extend(monitoring(loaded));
        }
        analysis(&Input {
            context: loaded.query_context(&self.global),
            policies,
            completeness: self.completeness(),
            unrendered: self.unrendered.clone(),
            operands: &self.declared.operands,
            former_pods: &self.former_pods,
            sources: &self.files,
            idle,
            unread,
            unchecked: &self.declared.unchecked,
            unseen: &self.declared.unseen,
            edges: &self.traffic.edges,
            attempts: &self.traffic.denied,
            timeline: &self.traffic.timeline,
            has_all_edges: self.traffic.is_complete,
            usage: self.unused_for.filter(|_| self.traffic.is_complete).map(|limit| Usage {
                index: &loaded.index,
                edges: &self.traffic.edges,
                timeline: &self.traffic.timeline,
                counted_since: self.traffic.counted_since,
                table_gaps: &self.traffic.table_gaps,
                active: &self.traffic.active,
                declared: &self.declared.connections,
                limit,
            }),
            lists_undeclared: self.lists_undeclared,
            denials: &self.denials,
            unenforced: self.unenforced.as_deref(),
            declared: &self.declared.connections,
            is_installed: self.global.cluster.is_some() && self.sources.session.is_some(),
            store_flags: match self.global.folder() {
                Some(folder) => vec!["--dir".to_owned(), folder.display().to_string()],
                None => self.global.store_flags(),
            },
            recording_flags: self.recording_flags.clone(),
            object_files: [
                ("--cluster-state", &self.input.state.cluster_state),
                ("-f", &self.input.filename),
            ]
            .into_iter()
            .flat_map(|(flag, paths)| {
                paths.iter().map(move |path| (flag, path.display().to_string()))
            })
            .collect(),
            other_flags: self.input.state.other_flags(),
            describe: |peer: &Peer| {
                output::peers(&Rule::accept(Some(vec![peer.clone()]), None)).concat()
            },
        })
    }

    /// Whether the problem is a Service that files lack, as they lack those of all remote charts.
    fn is_expected_gap(&self, subject: Option<&Subject>) -> bool {
        subject.is_some_and(|subject| subject.effect == Effect::LacksService)
            && self.completeness().is_of_files()
    }

    /// Fails if `-n` names a namespace that no object has, since nothing would be found in it.
    pub(crate) fn check_namespace(&self) -> Result<(), CommandError> {
        let Some(wanted) = self.global.selected_namespace() else { return Ok(()) };
        let of_policies = self.files.keys().filter_map(|object| object.namespace.as_deref());
        let of_workloads = self.sources.index.workloads().map(|workload| &*workload.namespace);
        let known: BTreeSet<&str> = of_policies.chain(of_workloads).collect();
        if known.contains(wanted) || self.sources.index.has_namespace(wanted) {
            return Ok(());
        }
        let hint = match &similar_names(wanted, known.into_iter())[..] {
            [] => "leave out -n for all namespaces".to_owned(),
            similar => format!("did you mean {}?", similar.join(" or ")),
        };
        Err(CommandError::failed(format!("there is no namespace {wanted}")).with_hint(hint))
    }

    /// Whether nothing is known about the pods that `policy` is for. A namespace that exists may be
    /// empty, but files put each object that lacks a namespace into `default`.
    pub(crate) fn is_misplaced(&self, policy: &PolicyObject) -> bool {
        let index = &self.sources.index;
        let namespace = policy.namespace.as_deref();
        let exists = namespace.is_some_and(|name| {
            index.has_namespace(name) && (name != "default" || self.global.cluster.is_some())
        });

        let ends = self.traffic.edges.iter().flat_map(|edge| [&edge.source, &edge.destination]);
        let recorded = ends.filter_map(|end| end.peer.namespace.as_deref());
        let mut known = index.top_workloads().map(|workload| &*workload.namespace).chain(recorded);
        !exists && !known.any(|name| namespace.is_none_or(|wanted| wanted == name))
    }

    /// Whether a policy is in the selected namespace, or is cluster-wide.
    pub(crate) fn has_policies(&self) -> bool {
        let selected = self.global.selected_namespace();
        let mut policies = self.files.keys().filter(|object| &*object.kind != "Namespace");
        policies.any(|policy| {
            selected.zip(policy.namespace.as_deref()).is_none_or(|(wanted, own)| wanted == own)
        })
    }

    /// `exit`, or `Failed` if objects or policies are missing, so that the result may be wrong.
    pub(crate) fn fail_if_unread(&self, exit: Exit) -> Exit {
        if self.is_complete() { exit } else { report_unread() }
    }

    /// Whether all objects and policies were read.
    pub(crate) fn is_complete(&self) -> bool {
        let is_broken = |object: &Object| matches!(object, Object::Broken { .. });
        let is_misspelled = || {
            let ignored = super::find_ignored(&self.sources.policies, &[], &mut Vec::new());
            ignored.iter().any(|policy| policy.is_unreadable)
        };
        self.unread.is_empty()
            && !self.sources.is_incomplete
            && !self.sources.policies.iter().any(is_broken)
            && !is_misspelled()
    }

    /// What of the store could not be read, and what else is missing.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = &String> {
        self.unread.iter().chain(&self.notes)
    }

    /// The declared connections that have no verdict.
    pub(crate) fn unchecked_connections(
        &self,
    ) -> &[netenf_analysis::unchecked::UncheckedConnection] {
        &self.declared.unchecked
    }

    fn completeness(&self) -> Completeness {
        let index = &self.sources.index;
        // A repository may have a Pod or a Node among its manifests, but not their addresses.
        let is_state = self.global.cluster.is_some()
            || !self.input.state.cluster_state.is_empty()
            || !index.current_addresses().is_empty();
        let has_pods = is_state && index.has_kind(&Kind::Pod);
        let is_whole = self.global.cluster.is_some()
            || (is_state && index.nodes().next().is_some())
            || (has_pods && index.has_objects_in("kube-system"));
        if is_whole && !self.sources.is_incomplete {
            Completeness::Cluster
        } else if has_pods {
            Completeness::Namespaces
        } else if self.sources.is_incomplete || self.sources.policies.iter().any(may_create_pods) {
            Completeness::WithOperator
        } else {
            Completeness::Manifests
        }
    }
}

impl PolicyInput {
    /// The names of the alternatives in the folders of `-f`; none if there is no choice.
    pub(crate) fn environments(&self, global: &GlobalArgs) -> Result<Vec<String>, CommandError> {
        self.state
            .rendered
            .repository
            .render_for(global.cluster.as_ref(), &self.state.cluster_state);
        Ok(self
            .state
            .rendered
            .repository
            .alternatives(&self.filename, global.selected_namespace())?)
    }

    /// The same input for one of them.
    pub(crate) fn in_environment(&self, name: Option<&String>) -> Self {
        let mut input = self.clone();
        input.state.rendered.repository.environment = name.cloned();
        input
    }

    /// The same input with the places of `--base` for those of `-f`, `-k` or `--chart`.
    pub(crate) fn with_base(&self, base: &[std::path::PathBuf]) -> Result<Self, CommandError> {
        let mut input = self.clone();
        match (self.filename.is_empty(), self.state.rendered.with_places(base)) {
            (true, Some(rendered)) => input.state.rendered = rendered,
            (false, _) if self.state.rendered.is_empty() => input.filename = base.to_vec(),
            _ => {
                return Err(CommandError::usage(
                    "--base needs one of -f, -k and --chart, and no --values",
                )
                .with_hint("render both versions, and pass them to -f and --base"));
            }
        }
        Ok(input)
    }
}

impl LoadedPolicies {
    /// The problems of objects and policies.
    pub(crate) fn diagnostics(&self) -> &[Diagnostic] {
        &self.diagnostics
    }
}

/// Says that objects are missing, and returns the exit code for that.
pub(crate) fn report_unread() -> Exit {
    report("error: some objects could not be read, so the result may be wrong");
    Exit::Failed
}

/// What is missing or doubtful among the objects.
fn take_notes(objects: &mut ClusterObjects) -> Vec<String> {
    let mut notes = Vec::from_iter(generated(&objects.policies));
    notes.append(&mut objects.notes);
    notes.extend(repeated(&objects.policies[objects.policies_of_state..]));
    notes.extend(objects.index.missing_owners().iter().map(|kind| {
        format!("the objects lack the {kind} of some pods, so a workload may be listed twice")
    }));
    notes
}

/// A note for each policy that is given more than once.
fn repeated(policies: &[Object]) -> BTreeSet<String> {
    let mut seen = BTreeSet::new();
    let repeated = policies
        .iter()
        .filter_map(object_source::origin)
        .map(|(object, _)| object)
        .filter(|object| !seen.insert(object.clone()));
    repeated
        .map(|object| format!("{object} is given more than once; only the last counts"))
        .collect()
}

/// A note about the objects from which a controller creates policies.
fn generated(objects: &[Object]) -> Option<String> {
    let names: BTreeSet<_> =
        objects.iter().filter_map(object_source::generator_of_policies).collect();
    (!names.is_empty()).then(|| {
        format!("not evaluated unless they are among the objects: the policies that are created from {}", output::list_some(names, 3))
    })
}

/// Our policies in monitor mode, and Calico's staged ones.
fn monitoring(loaded: &LoadedPolicies) -> Vec<Arc<Policy>> {
    let mut ours = ApplicablePolicies::default();
    for resource in
        loaded.resources.iter().filter(|resource| resource.mode_in_force() == Some(Mode::Monitor))
    {
        ours.add(resource);
    }
    for policy in &mut ours.policies {
        Arc::make_mut(policy).is_staged = true;
    }
    let mut all = loaded.index.policies_with(&ours.policies);
    all.retain(|policy| policy.is_staged);
    all
}

/// Whether the object is a role that may create pods or their controllers.
fn may_create_pods(object: &Object) -> bool {
    let Object::Other(document) = object else { return false };
    let has = |list: &serde_json::Value, wanted: &[&str]| {
        let mut items = list.as_array().into_iter().flatten().filter_map(serde_json::Value::as_str);
        items.any(|item| item == "*" || wanted.contains(&item))
    };
    let resources = ["pods", "deployments", "statefulsets", "daemonsets", "jobs"];
    let mut rules = document["rules"].as_array().into_iter().flatten();
    rules.any(|rule| {
        has(&rule["verbs"], &["create"])
            && has(&rule["resources"], &resources)
            && has(&rule["apiGroups"], &["", "apps", "batch"])
    })
}
