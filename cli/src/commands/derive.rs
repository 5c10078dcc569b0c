//! `derive`: compiles manifests to policies or proposals.

use std::path::PathBuf;

use clap::ValueEnum;
use netenf_api::Mode;
use netenf_client::ClientError;
use netenf_derive::backend::{self, delivery};
use netenf_derive::{Derivation, Language, NoEnforcer};
use netenf_objects::object::Detail;
use netenf_proposals::advice;
use netenf_proposals::suggestion::Subcommand;
use serde::Serialize;
use serde_json::{Value, json};

use crate::args::{DryRunArgs, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped, print, report};
use crate::typed_command;
use crate::wiring::derivation::{
    DeriveArgs, Inputs, Secrets, has_agent_for_istio, is_incomplete, lacks_objects, no_enforcer,
    other_backend_error, still_blocked, store, summary,
};
use crate::wiring::form;

mod audit;
mod explain;
mod readable;

/// The policies of applications have no monitor mode, so they would block at once what is missing.
const NEXT_IF_INCOMPLETE: &str = "next: supply what the warnings above ask for, and derive again; for workloads that run, promote namespace/NAME monitors first";

/// The value of `--against` for the cluster's own policies.
const CLUSTER: &str = "cluster";

/// Derive policies from manifests, before there is any traffic
///
/// Finds the connections that the manifests declare: addresses in variables, arguments, ConfigMaps
/// and Secrets, routes, load balancers, webhooks, scrapes and intents. Each gets an egress rule for
/// its client and an ingress rule for its server.
///
/// Prints NetworkPolicies, or CiliumNetworkPolicies for Cilium, with a default-deny policy for each
/// namespace. With --dir or --save it stores proposals instead, together with what was learned.
/// Without manifests it reads the workloads that run in the namespace.
///
/// Exits with 1 if a document cannot be read, workloads are not rendered, or the policies would deny a
/// connection that they were written for; the rest is still used.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Begin here: close the boundary of each application, and leave its inside open
  kubectl netenf derive -f manifests --enforcer calico --scope application

  # Print narrow policies for files, or for what runs in a namespace; -k and --chart render first
  kubectl netenf derive -f manifests --enforcer calico
  kubectl netenf derive -n shop

  # Print them short and with comments, or as a template for the chart
  kubectl netenf derive -f manifests --enforcer calico --form compact
  kubectl netenf derive -f manifests --enforcer calico --form helm --release shop

  # Print intents to complete with what the manifests do not show
  kubectl netenf derive -f manifests --enforcer calico --form intent

  # Show why each rule exists, and what the manifests leave open
  kubectl netenf derive -f manifests --enforcer calico --explain

  # Store proposals to review and monitor
  kubectl netenf derive -f manifests --enforcer calico --dir policies

  # In CI: do the policies in a folder block a declared connection?
  kubectl netenf derive -f manifests --against ../main/policies --fail-on blocked")]
#[command(mut_args = form::with_lone_release)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent flags")]
pub(crate) struct Args {
    #[command(flatten)]
    input: DeriveArgs,
    /// Derive from the workloads that run in the cluster too; this is the default without manifests
    #[arg(long, conflicts_with = "cluster_state")]
    running: bool,
    /// Also read the Secrets of those workloads' namespaces, for the hosts in them
    #[arg(long)]
    read_secrets: bool,
    /// File or folder with the cluster's objects, which show its DNS, API server and other Services (repeatable)
    #[arg(long, value_name = "PLACE")]
    cluster_state: Vec<PathBuf>,
    /// Read those objects from the cluster; this is the default if nothing else shows the enforcer
    #[arg(long, conflicts_with = "cluster_state")]
    from_cluster: bool,
    /// Store proposals in the cluster
    #[arg(long, conflicts_with_all = ["against", "cluster_state"])]
    save: bool,
    /// Print each connection with its evidence, and all findings, instead of objects
    #[arg(long, conflicts_with = "against")]
    explain: bool,
    /// Compare the connections with the policies in a file or folder, or in the cluster
    #[arg(long, value_name = "PLACE|cluster")]
    against: Option<PathBuf>,
    /// With --against, the differences for which the exit code is 1
    #[arg(long, value_enum, requires = "against", default_value_t = audit::FailOn::Any, value_name = "WHAT")]
    fail_on: audit::FailOn,
    /// Kind of objects to print
    #[arg(long, value_enum, default_value_t = Form::Native, value_name = "FORM")]
    form: Form,
    /// Annotate the objects so that this tool applies them before workloads and hooks
    #[arg(long, value_enum, value_name = "TOOL", conflicts_with_all = ["against", "explain", "save"])]
    order_for: Option<Tool>,
    /// Print and store nothing, and exit with 3, if a document cannot be read
    #[arg(long)]
    strict: bool,
    #[command(flatten)]
    dry_run: DryRunArgs,
    /// Output: yaml or json for objects, json for --explain and --against
    #[arg(short, long, value_enum, value_name = "FORMAT")]
    output: Option<Format>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Form {
    #[value(help = "NetworkPolicy or CiliumNetworkPolicy, which the cluster enforces")]
    Native,
    #[value(help = "WorkloadNetworkPolicy in monitor mode, which the agent evaluates")]
    Monitor,
    #[value(help = "WorkloadNetworkPolicy in protect mode, which the agent enforces")]
    Protect,
    #[value(help = "WorkloadNetworkPolicyProposal, with evidence")]
    Proposal,
    #[value(help = "NetworkIntent to complete, with the unknown peers and the hints")]
    Intent,
    #[value(help = "The native objects, short and with comments, for a review")]
    Compact,
    #[value(help = "The compact form as a template for the application's chart")]
    Helm,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Tool {
    #[value(name = "argo-cd", help = "Sync waves, and copies for PreSync hooks")]
    ArgoCd,
    #[value(help = "Copies for pre-install and pre-upgrade hooks, also in Flux")]
    Helm,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Format {
    Yaml,
    Json,
}

/// The objects in `-o json`.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct List {
    api_version: &'static str,
    kind: &'static str,
    items: Vec<Value>,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    if args.save && global.folder().is_some() {
        return Err(CommandError::usage(
            "--save stores proposals in the cluster, and --dir in a folder",
        )
        .with_hint("use one of them, and check NETENF_DIR"));
    }
    if args.form != Form::Helm {
        form::check_release(args.input.rendered())?;
    }
    let is_running = args.running || !args.input.has_source();
    args.check_flags(is_running)?;
    let needs_cluster = is_running
        || args.save
        || args.from_cluster
        || args.against.as_deref() == Some(CLUSTER.as_ref());
    let mut live = needs_cluster.then(|| connect(global, &args.input)).transpose()?;
    let namespace =
        live.as_ref().unwrap_or(global).namespace.clone().unwrap_or_else(|| "default".to_owned());
    args.input
        .render_for(live.as_ref().and_then(|live| live.cluster.as_ref()), &args.cluster_state);
    let mut inputs = args.input.read(&namespace, Detail::Declared)?;
    inputs.read_state(&args.cluster_state)?;
    if let Some(cluster) = live.as_ref().and_then(|live| live.cluster.as_ref()) {
        if args.save && has_agent_for_istio(cluster) {
            return Err(other_backend_error());
        }
        if is_running {
            let secrets = if args.read_secrets { Secrets::Read } else { Secrets::Skip };
            let selected = (!global.all_namespaces).then_some(&*namespace);
            args.input.add_running(&mut inputs, cluster, selected, secrets)?;
        }
        inputs.fetch(cluster)?;
    }
    match args.input.derive(&inputs, args.against.as_ref().map(|_| audit::ANY_ENFORCER)) {
        Ok(derivation) => return args.finish(global, live.as_ref(), &derivation, &inputs),
        Err(NoEnforcer::NotFound) if live.is_none() && args.cluster_state.is_empty() => {}
        Err(error) => return Err(no_enforcer(error)),
    }
    let cluster = match netenf_client::Connection::open(&global.kube.options()) {
        Err(ClientError::NoCluster) => return Err(no_enforcer(NoEnforcer::NotFound)),
        other => other?,
    };
    inputs.fetch(&cluster).map_err(|error| {
        let command = typed_command::with_flag("--enforcer", "other");
        CommandError::from(error).with_hint(format!("or do without the cluster: {command}"))
    })?;
    live = Some(GlobalArgs { cluster: Some(cluster), dir: None, ..global.clone() });
    let derivation = args.input.derive(&inputs, None).map_err(no_enforcer)?;
    args.finish(global, live.as_ref(), &derivation, &inputs)
}

/// The flags with the cluster of the kubeconfig instead of a folder.
fn connect(global: &GlobalArgs, input: &DeriveArgs) -> Result<GlobalArgs, CommandError> {
    let cluster = match netenf_client::Connection::open(&global.kube.options()) {
        Err(ClientError::NoCluster) if !input.has_source() => {
            return Err(CommandError::usage(
                "no manifests are given, and no cluster is configured",
            )
            .with_hint("add -f, -k or --chart, or set KUBECONFIG"));
        }
        other => other?,
    };
    let namespace = global.namespace.as_deref().unwrap_or(cluster.namespace()).to_owned();
    Ok(GlobalArgs {
        dir: None,
        namespace: Some(namespace),
        cluster: Some(cluster),
        ..global.clone()
    })
}

// === impl Args ===

impl Args {
    fn check_flags(&self, is_running: bool) -> Result<(), CommandError> {
        let is_not_printed =
            self.save || self.explain || self.against.is_some() || self.order_for.is_some();
        let (message, hint) = if is_running && !self.cluster_state.is_empty() {
            ("--cluster-state needs manifests", "give them with -f, -k or --chart")
        } else if self.read_secrets && !is_running {
            (
                "--read-secrets is for workloads that run",
                "add --running, or give the Secrets with -f",
            )
        } else if self.form.is_only_text() && (is_not_printed || self.output == Some(Format::Json))
        {
            (
                if self.form == Form::Intent {
                    "--form intent only prints YAML"
                } else {
                    "--form compact and --form helm only print YAML"
                },
                "leave out --save, --explain, --against, --order-for and -o",
            )
        } else if self.input.is_for_applications()
            && (self.against.is_some() || matches!(self.form, Form::Monitor | Form::Protect))
        {
            (
                "--against, --form monitor and --form protect are for narrow policies",
                "leave out --scope application",
            )
        } else {
            return Ok(());
        };
        Err(CommandError::usage(message).with_hint(hint))
    }

    /// Prints, stores or compares the result. `live` has the cluster, if it was read.
    fn finish(
        &self,
        global: &GlobalArgs,
        live: Option<&GlobalArgs>,
        derivation: &Derivation<'_>,
        inputs: &Inputs,
    ) -> Result<Exit, CommandError> {
        self.input.check_internet(derivation)?;
        summary::report_errors(derivation);
        if self.strict && is_incomplete(derivation) {
            return Err(CommandError::failed(
                "nothing was derived, since a document cannot be read",
            )
            .with_hint("correct it, or run without --strict to use the others"));
        }
        let is_json = self.output == Some(Format::Json);
        if let Some(place) = &self.against {
            return audit::run(
                global,
                live.filter(|_| place.as_os_str() == CLUSTER),
                (place, self.input.state_args()),
                (derivation, inputs),
                (self.fail_on, is_json),
            );
        }
        let store = live.filter(|_| self.save).or(global.folder().map(|_| global));
        let store = store.filter(|_| !self.form.is_only_text());
        let policies = match (store, self.form) {
            (None, Form::Native | Form::Intent | Form::Compact | Form::Helm) => {
                derivation.policies(derivation.enforcer.language)
            }
            (None, Form::Monitor | Form::Protect) => derivation.agent_policies(),
            (Some(_), _) | (None, Form::Proposal) => derivation.proposals(),
        };
        let form = if store.is_some() { Form::Proposal } else { self.form };
        let objects = form.objects(derivation, inputs, &policies);
        let mode =
            if form.is_native() || form == Form::Protect { Mode::Protect } else { Mode::Monitor };
        let blocked = still_blocked(derivation, inputs, &policies, &objects, mode);
        let mut exit = if lacks_objects(derivation) || !blocked.is_empty() {
            Exit::Negative
        } else {
            Exit::Done
        };
        if let Some(store) = store {
            exit = store::write(store, derivation, &policies, self.dry_run, self.explain, exit)?;
        } else if !self.explain {
            self.print_objects(derivation, inputs, &policies, objects)?;
        }
        // What the proposals lack is left to learning.
        let policies = if self.input.is_for_applications() {
            derivation.policies(derivation.enforcer.language)
        } else {
            policies
        };
        if self.explain {
            print(&if is_json {
                explain::json(derivation, &policies)?
            } else {
                explain::text(derivation, &policies)
            })?;
        } else {
            summary::report_warnings(derivation, &policies);
        }
        if store.is_none() && self.form != Form::Proposal {
            summary::report_assumptions(derivation);
        }
        summary::report_counts(derivation, inputs);
        if !blocked.is_empty() {
            summary::report_blocked(&blocked);
            return Ok(exit);
        }
        let is_incomplete = summary::report_missing(derivation, &policies);
        summary::report_applications(derivation);
        if is_incomplete && self.input.is_for_applications() {
            report(NEXT_IF_INCOMPLETE);
        } else {
            self.report_next_step(derivation, store.is_some());
        }
        Ok(exit)
    }

    fn report_next_step(&self, derivation: &Derivation<'_>, is_stored: bool) {
        if !derivation.workloads.values().any(|workload| workload.is_managed) {
            return report("next: add the manifests of the workloads, or use --running");
        }
        if self.input.is_for_applications() {
            return report(if is_stored {
                "next: enforce the boundary with apply --scope application, and promote the proposals once traffic has confirmed them"
            } else {
                "next: apply the policies, store narrow proposals with --save, and promote them once traffic has confirmed them"
            });
        }
        if is_stored {
            let command = Subcommand::Promote.with(["--all"]);
            return output::report_advice(advice![
                "next: to monitor these proposals, run ",
                command
            ]);
        }

        let safer = |advice: &str, flag, value| {
            let command = typed_command::with_flag(flag, value);
            format!("these policies block as soon as you apply them; {advice}, run: {command}")
        };
        let step = match self.form {
            Form::Intent => {
                "complete these intents, save them in a file, and add it with -f".to_owned()
            }
            Form::Monitor => {
                "apply these policies, and protect when no violations appear".to_owned()
            }
            Form::Proposal => "apply these proposals, and promote them to monitor mode".to_owned(),
            Form::Protect => safer("to monitor first", "--form", "monitor"),
            Form::Native | Form::Compact | Form::Helm => {
                safer("to leave the traffic inside the application open", "--scope", "application")
            }
        };
        report(&escaped(&format!("next: {step}")));
    }

    fn print_objects(
        &self,
        derivation: &Derivation<'_>,
        inputs: &Inputs,
        policies: &[netenf_derive::Policy<'_>],
        mut objects: Vec<Value>,
    ) -> Result<(), CommandError> {
        match self.form {
            Form::Intent => return print(&escaped(&backend::intent::templates(derivation))),
            Form::Compact => {
                return readable::print_compact(inputs, &readable::sources(policies, objects));
            }
            Form::Helm => {
                let sources = readable::sources(policies, objects);
                return readable::print_template(self, derivation, inputs, &sources);
            }
            Form::Monitor | Form::Proposal => store::report_left_out(derivation, policies),
            Form::Native | Form::Protect => {}
        }
        if let Some(tool) = self.order_for {
            let tool = match tool {
                Tool::ArgoCd => delivery::Tool::ArgoCd,
                Tool::Helm => delivery::Tool::Helm,
            };
            for server in delivery::annotate(derivation, policies, &mut objects, tool) {
                report(&escaped(&format!(
                    "warning: {server}: if it runs without a policy, only the hooks reach it until they end; \
                     release the policies once without --order-for first"
                )));
            }
        }
        print(&match self.output {
            Some(Format::Json) => {
                output::json(&List { api_version: "v1", kind: "List", items: objects })?
            }
            Some(Format::Yaml) | None => objects
                .iter()
                .map(output::yaml_value)
                .collect::<Result<Vec<_>, _>>()?
                .join(output::YAML_SEPARATOR),
        })
    }
}

// === impl Form ===

impl Form {
    /// Whether it has the objects that the network plugin enforces.
    const fn is_native(self) -> bool {
        matches!(self, Self::Native | Self::Compact | Self::Helm)
    }

    /// Whether it has comments, so that it can neither be stored nor be printed as JSON.
    const fn is_only_text(self) -> bool {
        matches!(self, Self::Intent | Self::Compact | Self::Helm)
    }

    fn objects(
        self,
        derivation: &Derivation<'_>,
        inputs: &Inputs,
        policies: &[netenf_derive::Policy<'_>],
    ) -> Vec<Value> {
        let with_default_deny = |mut objects: Vec<Value>, language| {
            objects.extend(backend::default_deny_policies(derivation, language));
            objects
        };
        let language = derivation.enforcer.language;
        match self {
            Self::Intent => Vec::new(),
            Self::Native | Self::Compact | Self::Helm => {
                with_default_deny(inputs.native_policies(derivation, policies, language), language)
            }
            Self::Monitor => backend::for_agent(policies, Mode::Monitor),
            Self::Protect => with_default_deny(
                backend::for_agent(policies, Mode::Protect),
                Language::NetworkPolicy,
            ),
            Self::Proposal => policies
                .iter()
                .filter_map(|policy| Some(json!(backend::proposal::object(derivation, policy)?)))
                .collect(),
        }
    }
}
