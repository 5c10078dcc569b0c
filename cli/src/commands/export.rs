//! `export`: prints or writes policies as Kubernetes objects.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use clap::ValueEnum;
use netenf_analysis::connection::lookup;
use netenf_analysis::preflight::{CheckName, Requirements};
use netenf_analysis::query::qualified_name;
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_analysis::root_policy::find_reach;
use netenf_api::metadata::is_of_workload;
use netenf_api::{Mode, WorkloadNetworkPolicy};
use netenf_learn::ClusterLookup as _;
use netenf_loader::Overlays;
use netenf_objects::Index;
use netenf_objects::istio::DryRunSupport;
use netenf_proposals::backend::dns_proxy_spec;
use netenf_proposals::boundary::Boundary;
use netenf_proposals::default_deny::{is_for_all_pods, pods_of};
use netenf_proposals::lifecycle::Mapping;
use netenf_proposals::manifest::to_manifest;
use netenf_proposals::native_policy::{ExtendedEnforcer, NativePolicy};
use netenf_proposals::protection::Protection;
use netenf_proposals::text::Subcommand;
use netenf_proposals::{advice, native_policy};
use netenf_store::{Resource, Stored};
use netenf_workflow::{PromoteRequest, StoreView as _};
use netenf_workspace::Session;
use serde_json::json;

use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped, pluralize, print, report};
use crate::wiring::StateArgs;
use crate::wiring::derivation::store::native_files;
use crate::wiring::form;
use crate::wiring::refusal::{self, accept_parser};
use crate::wiring::selection::{Selection, allow_namespaces, describe_namespaces};

mod applications;
mod chart;
mod checksum;
mod expressions;
mod folder;
mod portable;
mod readable;

/// The name of the policy of `--dns-proxy`.
const DNS_PROXY: &str = "netenf-dns-proxy";

/// Export policies as Kubernetes objects to apply
///
/// By default these are short NetworkPolicies, or Istio's own policies: one for each workload
/// in protect mode and the shared ones, with the reason for each rule. --form helm writes them as a
/// template for the application's chart. Both are compared with the policies first, and nothing is
/// written if a verdict differs. --form native writes each policy as the API server stores it.
///
/// The preflight of promote --protect runs first. Nothing is exported while the objects would block a
/// connection that nobody has decided, or while a check fails.
///
/// For a policy in monitor mode nothing is exported, because the cluster could enforce it: many
/// versions of Istio ignore the annotation istio.io/dry-run. Only if --cluster-state shows that every
/// istiod and ztunnel supports it, --form native exports an AuthorizationPolicy with that annotation.
///
/// Extended rules are exported for the cluster's enforcer: as an object of Cilium, GKE or EKS, or as an
/// annotation for netenf's node agents. Apply the objects in the printed order, and delete them in reverse.
///
/// With --output-dir, files of earlier exports are removed if their policy is gone or no longer
/// enforced. This affects only the selected namespace and workloads. Your own files are never
/// changed or removed.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Print the objects of all policies in protect mode
  kubectl netenf export --dir policies

  # Write short policies with comments for a review, and a kustomization.yaml
  kubectl netenf export -n shop --dir policies --output-dir deploy

  # Write them as a template into the application's chart
  kubectl netenf export -n shop --dir policies --form helm --release shop --output-dir chart

  # Print the policy that lets Hubble report domain names
  kubectl netenf export --dns-proxy -n shop

  # Print WorkloadNetworkPolicies, which the agent enforces
  kubectl netenf export --form wnp --dir policies")]
#[command(mut_args = |flag| form::with_lone_release(StateArgs::with_short_flag(flag)))]
#[command(mut_arg("names", describe_namespaces), mut_arg("selector", allow_namespaces))]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    /// Kind of objects to export
    #[arg(long, value_enum, default_value_t = Form::Compact, value_name = "FORM")]
    form: Form,
    /// Also export monitoring policies and proposals, as if they protected
    #[arg(long)]
    assume_protect: bool,
    /// Preflight checks to accept if they fail, as for promote
    #[arg(long, value_name = "CHECK", value_delimiter = ',', value_parser = accept_parser(), hide_possible_values = true)]
    accept: Vec<CheckName>,
    #[command(flatten)]
    portable: portable::PortableArgs,
    #[command(flatten)]
    state: StateArgs,
    /// Folder for the files and a kustomization.yaml, or the chart for --form helm; by default the
    /// objects are printed
    #[arg(long, value_name = "DIR")]
    output_dir: Option<PathBuf>,

    /// Print only the Cilium policy that makes Hubble report domain names; it isolates nothing. It is
    /// for the namespace of -n, or else for all
    #[arg(long, conflicts_with_all = ["names", "form", "assume_protect", "output_dir"])]
    dns_proxy: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Form {
    #[value(
        help = "One NetworkPolicy or AuthorizationPolicy for each policy, as the API server stores it"
    )]
    Native,
    #[value(help = "WorkloadNetworkPolicy, which the agent enforces")]
    Wnp,
    #[value(help = "Short NetworkPolicies or AuthorizationPolicies, with a comment for each rule")]
    Compact,
    #[value(help = "The compact form as a template for the application's chart")]
    Helm,
}

/// How the pod selectors of NetworkPolicies are written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum SelectorForm {
    Unchanged,
    /// Without `matchLabels`, to which a kustomization would add its labels.
    Expressions,
}

/// A file to write.
struct File {
    name: String,
    text: String,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    if args.form != Form::Helm {
        form::check_release(&args.state.rendered)?;
    }
    if args.dns_proxy {
        return print_dns_proxy(global, &args.state);
    }
    let global = &args.with_store(global)?;
    let session = Session::open(&global.workspace())?;
    session.require_readable()?;
    let traffic = args.read_traffic(&session, global)?;
    let mut selected = args.selection.find_with_namespaces(&session, global, &traffic.index)?;
    add_exceptions(&session, &mut selected);

    // The policies are never written for remembered objects, so that each checkout exports the same.
    let without_objects;
    let index = if args.has_objects(global) {
        &traffic.index
    } else {
        let index = session.workspace().read_index(&args.state, global.selected_namespace())?;
        without_objects = session.state()?.with_enforcement(index);
        &without_objects
    };
    let mut files = Vec::new();
    let mut sources = Vec::new();
    let mut skipped = 0;
    let mut target = portable::Target::new(&args.portable, index, args.has_objects(global));
    let selectors = args.selector_form();
    // A default-deny or a boundary that is applied first blocks what the other policies will allow.
    selected.sort_by_key(|Stored { object, .. }| {
        is_for_all_pods(object)
            && object.as_policy().and_then(pods_of).is_some_and(|pods| pods.is_empty())
    });
    for stored in &selected {
        if let Some(suspension) = stored.object.suspension() {
            report(&escaped(&format!(
                "note: the {} was suspended {suspension}; a manifest does not carry that",
                stored.object.key()
            )));
        }
        let count = files.len() + sources.len();
        for mut policy in args.parts(&session, &stored.object) {
            if matches!(args.form, Form::Compact | Form::Helm) {
                sources.extend(readable::sources(policy, &stored.object, &mut target, index)?);
            } else {
                let is_written = args.form == Form::Wnp
                    || policy.mode_in_force() == Mode::Protect
                    || index.dry_run_support() == DryRunSupport::Honoured;
                if is_written && let Resource::Policy(adapted) = target.adapt(policy.clone())? {
                    policy = Arc::unwrap_or_clone(adapted);
                }
                files.extend(args.files(policy, index, selectors)?);
            }
        }
        // The proposals behind a boundary are not meant to be exported.
        let goals = || session.protection(&stored.object.key().namespace).goals();
        let is_meant = || {
            goals().includes(&stored.object)
                || !selected.iter().any(|own| goals().includes(&own.object))
        };
        if files.len() + sources.len() == count && is_meant() {
            skipped += 1;
        }
    }
    target.finish()?;
    args.run_preflight(&session, global, &selected, &traffic)?;
    if args.form != Form::Wnp {
        let policies = selected
            .iter()
            .filter_map(|stored| policy_to_export(&stored.object, args.assume_protect));
        let protecting = policies.filter(|policy| policy.spec.mode == Mode::Protect);
        applications::check(global, args, index, protecting)?;
    }
    if skipped > 0 {
        report(&format!(
            "not exported, as not in protect mode: {}; --assume-protect also exports these",
            pluralize(skipped, "object")
        ));
    }
    let scope = args.removal_scope(global, &selected, &target.mapping);
    let export = readable::Export { args, global, index, known: &traffic.index, sources };
    match &args.output_dir {
        _ if args.form == Form::Compact => export.write_compact(&scope)?,
        _ if args.form == Form::Helm => export.write_template()?,
        Some(path) => folder::update(path, &files, &scope)?,
        None => {
            print(&files.iter().map(|file| file.text.as_str()).collect::<Vec<_>>().join("---\n"))?;
        }
    }
    if let Some(folder) = global.folder().filter(|_| !args.selection.is_given()) {
        let derived = native_files(folder, global.selected_namespace())?;
        if !derived.is_empty() {
            report(&escaped(&format!(
                "note: not exported, since derive wrote them ready to apply: {}",
                output::list_some(derived.keys(), 3)
            )));
        }
    }
    Ok(Exit::Done)
}

// === impl Args ===

impl Args {
    /// The global flags with a store. One `namespace/NAME` leaves the selected namespace as it is.
    fn with_store(&self, global: &GlobalArgs) -> Result<GlobalArgs, CommandError> {
        if self.selection.has_word_namespaces() {
            return self.selection.with_store(global);
        }
        global.with_store()
    }

    fn read_traffic(
        &self,
        session: &Session,
        global: &GlobalArgs,
    ) -> Result<RecordedTraffic, CommandError> {
        // Files are those of the target, so a chart is rendered for the new namespace.
        let renamed = self.portable.new_namespace(global.selected_namespace());
        let renamed = renamed.filter(|_| self.state.has_files());
        session.expected_traffic_in(&self.state, renamed.or(global.selected_namespace()))
    }

    /// Fails if the `selected` objects would block an undecided connection, or if a check fails.
    fn run_preflight(
        &self,
        session: &Session,
        global: &GlobalArgs,
        selected: &[&Stored],
        traffic: &RecordedTraffic,
    ) -> Result<(), CommandError> {
        let mut blocking: Vec<_> = selected.iter().map(|stored| &stored.object).collect();
        let mut namespaces: BTreeSet<_> =
            blocking.iter().map(|object| object.key().namespace).collect();
        // A namespace that has lost all its files would be opened.
        if !self.selection.is_given() {
            namespaces.extend(session.namespaces_with_history()?);
        }
        blocking.retain(|object| {
            let mode = if self.form == Form::Wnp { object.mode() } else { object.mode_in_force() };
            let is_planned = || session.protection(&object.key().namespace).is_planned(object);
            mode == Some(Mode::Protect) || (self.assume_protect && is_planned())
        });

        // With --assume-protect, the user asks to skip monitor mode.
        let accept = [&self.accept[..], &[CheckName::Monitor]].concat();
        let request = PromoteRequest {
            requirements: Requirements { accept, ..Requirements::default() },
            ..PromoteRequest::default()
        };
        let namespaces: Vec<_> = namespaces.iter().map(String::as_str).collect();

        // The objects of a target say nothing about the policies before they are adapted to it.
        let (remembered, of_origin);
        let (state, traffic) = if self.portable.is_given() && self.state.has_files() {
            remembered = StateArgs::default();
            of_origin = session.expected_traffic_in(&remembered, global.selected_namespace())?;
            (&remembered, &of_origin)
        } else {
            (&self.state, traffic)
        };
        let outcomes =
            netenf_workflow::check_before_force(session, &namespaces, &blocking, &request, traffic);
        let namespace =
            if let [only] = namespaces[..] { Some(only) } else { global.selected_namespace() };
        refusal::require_ready(outcomes.values(), namespace, state, "nothing was exported")
    }

    fn selector_form(&self) -> SelectorForm {
        match &self.output_dir {
            Some(folder) if Overlays::around(folder).add_labels() => SelectorForm::Expressions,
            Some(_) | None => SelectorForm::Unchanged,
        }
    }

    fn has_objects(&self, global: &GlobalArgs) -> bool {
        self.state.has_files() || global.cluster.is_some()
    }

    /// The policies whose files may be removed if they are no longer exported.
    fn removal_scope(
        &self,
        global: &GlobalArgs,
        selected: &[&Stored],
        mapping: &Mapping,
    ) -> folder::RemovalScope {
        let scope = if self.selection.is_given() || self.selection.direction.is_some() {
            let keys = selected.iter().map(|stored| stored.object.key());
            folder::Scope::Objects(
                keys.map(|key| (mapping.namespace(&key.namespace).to_owned(), key.name)).collect(),
            )
        } else {
            folder::Scope::Namespace(
                global.selected_namespace().map(|name| mapping.namespace(name).to_owned()),
            )
        };

        let mut names: BTreeSet<_> =
            selected.iter().map(|stored| stored.object.key().namespace).collect();
        let namespaces = names.iter().map(|name| mapping.namespace(name).to_owned()).collect();
        names.retain(|name| self.selection.has_all_of(name));
        let whole = names.iter().map(|name| mapping.namespace(name).to_owned()).collect();
        folder::RemovalScope { form: self.form, scope, whole, namespaces }
    }

    /// The policies to export for an object. A default-deny or a boundary may need several.
    fn parts(&self, session: &Session, object: &Resource) -> Vec<WorkloadNetworkPolicy> {
        let key = object.key();
        let protection = session.protection(&key.namespace);
        let exported = |object: &Resource| {
            let is_assumed = self.assume_protect && protection.is_planned(object);
            policy_to_export(object, is_assumed)
        };
        let Some(policy) = exported(object) else { return Vec::new() };
        if self.form == Form::Wnp || is_of_workload(&key.name) {
            return vec![policy];
        }

        let neighbors: Vec<_> = session.objects_in(&key.namespace).filter_map(exported).collect();
        Protection::of_policies(&neighbors).parts(&policy)
    }

    /// The files of a policy, in the order of applying them; none if it has no object in its mode.
    fn files(
        &self,
        policy: WorkloadNetworkPolicy,
        index: &Index,
        selectors: SelectorForm,
    ) -> Result<Vec<File>, CommandError> {
        if self.form == Form::Wnp {
            native_policy::native_policy(&policy, index.dry_run_support())?;
            check_policy(&policy, index)?;
            return Ok(vec![wnp(policy)?]);
        }

        let mut objects = native_objects(&policy, index)?;
        if selectors == SelectorForm::Expressions {
            objects.iter_mut().for_each(expressions::replace_labels);
        }
        objects.into_iter().map(native_file).collect()
    }
}

/// The objects that enforce a policy, in the order of applying them; none if it has none in its mode.
fn native_objects(
    policy: &WorkloadNetworkPolicy,
    index: &Index,
) -> Result<Vec<NativePolicy>, CommandError> {
    let Some(mut native) = native_policy::native_policy(policy, index.dry_run_support())? else {
        return Ok(Vec::new());
    };
    check_policy(policy, index)?;

    let companion = add_extended_rules(&mut native, &policy.clone().into(), index)?;
    let mut objects: Vec<_> = [native].into_iter().chain(companion).collect();
    objects.sort_by_key(|object| object.kind.isolates());
    Ok(objects)
}

/// Names its doubtful fields, and fails if it would affect other namespaces.
fn check_policy(policy: &WorkloadNetworkPolicy, index: &Index) -> Result<(), CommandError> {
    let object = Resource::from(policy.clone());
    netenf_workflow::field_notes(&object).for_each(output::report_message);
    if policy.spec.mode == Mode::Protect {
        check_reach(index, &object)?;
    }
    Ok(())
}

/// The policy to export; `None` for a proposal that is not exported.
fn policy_to_export(object: &Resource, assume_protect: bool) -> Option<WorkloadNetworkPolicy> {
    match object {
        Resource::Policy(policy) => {
            let mut policy = (**policy).clone();
            if assume_protect {
                policy.spec.mode = Mode::Protect;
                if let Some(annotations) = &mut policy.metadata.annotations {
                    annotations.remove(netenf_api::metadata::SUSPENDED_ANNOTATION);
                }
            }
            Some(policy)
        }
        Resource::Proposal(proposal) if assume_protect => {
            let spec = proposal.spec.to_policy_spec(Mode::Protect);
            Some(WorkloadNetworkPolicy { metadata: proposal.metadata.clone(), spec, status: None })
        }
        Resource::Proposal(_) => None,
    }
}

/// Adds the extended rules of `object` for the cluster's enforcer, and returns the companion.
/// Fails if they would not be enforced, since the NetworkPolicy alone denies too much.
fn add_extended_rules(
    native: &mut NativePolicy,
    object: &Resource,
    index: &Index,
) -> Result<Option<NativePolicy>, CommandError> {
    let Some(policy) = object.as_policy().filter(|_| !object.extended_rules().is_empty()) else {
        return Ok(None);
    };
    let api_server = index.api_server_with_tunnels();
    let enforcer = ExtendedEnforcer {
        support: index.extended_support(),
        api_server: &api_server,
        lacks_deep_patterns: index.lacks_deep_patterns(),
    };
    if let Some(obstacle) = enforcer
        .obstacle(object.extended_rules())
        .or_else(|| native_policy::companion_refusal(index, object))
    {
        return Err(CommandError::negative(format!(
            "nothing was exported: cannot export {}: {obstacle}",
            object.key()
        ))
        .with_hint(advice![
            Subcommand::Promote.with(["--protect", "--dry-run"]),
            " lists the rules and their addresses"
        ]));
    }
    if enforcer.support.is_none() {
        let source = if index.is_empty() {
            "--cluster-state shows what the cluster has"
        } else {
            "the objects show neither of them"
        };
        report(&escaped(&format!(
            "note: {}: only Cilium and netenf's node agents enforce its extended rules, and the node agents \
             need addresses for a rule about the API server; {source}",
            object.key()
        )));
    }
    Ok(native.add_extended_rules(&policy.spec, enforcer))
}

/// Prints the policy that sends lookups through Cilium's DNS proxy.
fn print_dns_proxy(global: &GlobalArgs, state: &StateArgs) -> Result<Exit, CommandError> {
    let namespace = global.selected_namespace();
    let mut index =
        GlobalArgs { cluster: None, ..global.clone() }.workspace().read_index(state, namespace)?;
    let restricted = lookup::restricted_workloads(&index, namespace);
    if index.is_empty() {
        report(
            "note: the policy lets pods with egress policies look up every name; --cluster-state names them",
        );
    } else if !restricted.is_empty() {
        let names = output::list_some(restricted.into_iter().map(qualified_name), 10);
        report(&escaped(&format!(
            "note: the policy lets these look up names that are denied to them now: {names}\nhint: leave them out in spec.endpointSelector"
        )));
    }
    let servers = index.dns();
    if servers.is_none() {
        report(
            "note: the policy is for the usual pods of kube-dns; give --cluster-state if the cluster has others",
        );
    }
    let (kind, metadata) = match namespace {
        Some(namespace) => {
            ("CiliumNetworkPolicy", json!({"name": DNS_PROXY, "namespace": namespace}))
        }
        None => ("CiliumClusterwideNetworkPolicy", json!({"name": DNS_PROXY})),
    };
    let spec = dns_proxy_spec(servers.as_ref());
    let policy =
        json!({"apiVersion": "cilium.io/v2", "kind": kind, "metadata": metadata, "spec": spec});
    index.apply(
        netenf_objects::object::parse_object(kind, policy.clone()).map_err(CommandError::failed)?,
    );
    let mut parts = index.plugin_policies().iter().filter(|part| *part.object.name == *DNS_PROXY);
    if parts.any(|part| part.tier.isolates() && part.egress.is_some()) {
        return Err(CommandError::negative(
            "with the settings of this Cilium, the policy would deny all other egress",
        )
        .with_hint("set enable-non-default-deny-policies in cilium-config"));
    }
    print(&output::yaml_value(&policy)?)?;
    Ok(Exit::Done)
}

/// Fails if an Istio policy would deny traffic of other namespaces.
fn check_reach(index: &Index, object: &Resource) -> Result<(), CommandError> {
    let Some(reach) = find_reach(index, object, &[]).filter(|reach| !reach.is_contained()) else {
        return Ok(());
    };
    let (finding, next_step) = (reach.describe(), reach.next_step());
    if reach.workloads.is_empty() {
        report(&escaped(&format!("note: {}: {finding}; {next_step}", object.key())));
        return Ok(());
    }
    let message = format!("nothing was exported: cannot export {}: {finding}", object.key());
    Err(CommandError::negative(message).with_hint(next_step))
}

fn wnp(policy: WorkloadNetworkPolicy) -> Result<File, CommandError> {
    let object = to_manifest(policy);
    let key = object.key();
    let text = output::yaml_documents(std::iter::once(object))?;
    Ok(File { name: format!("{}.{}.policy.yaml", key.namespace, key.name), text })
}

fn native_file(object: NativePolicy) -> Result<File, CommandError> {
    let object = object.exported();
    let namespace = object.metadata.namespace.clone().unwrap_or_default();
    let name = object.metadata.name.clone().unwrap_or_default();
    let kind = object.kind.as_str().to_ascii_lowercase();
    let text = output::yaml_value(&object)?;
    Ok(File { name: format!("{namespace}.{name}.{kind}.yaml"), text })
}

/// A boundary without its exceptions would cut off the outside peers of their workloads.
fn add_exceptions<'a>(session: &'a Session, selected: &mut Vec<&'a Stored>) {
    let boundaries = selected.iter().filter_map(|stored| Boundary::of(stored.object.as_policy()?));
    let mut missing = Vec::new();
    for boundary in boundaries {
        let protection =
            session.protection(boundary.policy.metadata.namespace.as_deref().unwrap_or_default());
        let exceptions = protection.exceptions(boundary.direction).iter();
        missing.extend(
            exceptions.filter_map(|&policy| session.find(&Resource::from(policy.clone()).key())),
        );
    }

    missing.retain(|new| selected.iter().all(|known| known.object.key() != new.object.key()));
    selected.extend(missing);
}
