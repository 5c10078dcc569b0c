//! `derive`: compiles manifests to policies or proposals.

use std::path::PathBuf;

use clap::ValueEnum;
use netenf_api::Mode;
use netenf_client::ClientError;
use netenf_derive::backend::{self, delivery};
use netenf_derive::{Derivation, Language, NoEnforcer, Policy};
use netenf_objects::object::Detail;
use netenf_proposals::advice;
use netenf_proposals::suggestion::Subcommand;
use serde::Serialize;
use serde_json::{Value, json};

use crate::args::{DryRunArgs, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped, print, report};
use crate::typed_command;
use crate::wiring::derivation::gaps::{self, Gap};
use crate::wiring::derivation::store::{self, NativeFiles};
use crate::wiring::derivation::{
    DeriveArgs, Inputs, Secrets, check_internet, has_agent_for_istio, no_enforcer,
    other_backend_error, summary,
};
use crate::wiring::form;

mod explain;
mod readable;

/// Derive policies from manifests, before there is any traffic
///
/// Finds the connections that the manifests declare: addresses in variables, arguments, ConfigMaps
/// and Secrets, routes, load balancers, webhooks, scrapes and intents.
///
/// Prints the ingress boundary of each application: its pods may call each other, only declared
/// callers get in, and egress stays open. Pods that another policy has closed are left out. With
/// --scope workload it prints a policy for each workload, and a default-deny. With --dir or --save it
/// stores proposals instead, together with what was learned. Without manifests it reads the
/// workloads that run in the namespace.
///
/// If the policies may block a needed connection, it prints none, lists the gaps with their answers,
/// and exits with 1.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Print the boundary for files, or for what runs in a namespace; -k and --chart render first
  kubectl netenf derive -f manifests --enforcer calico
  kubectl netenf derive -n shop

  # Close egress too, and let only web reach the internet
  kubectl netenf derive -f manifests --enforcer calico --direction egress --internet web

  # Print it as a template for the chart
  kubectl netenf derive -f manifests --enforcer calico --form helm --release shop

  # Allow each workload only its declared connections
  kubectl netenf derive -f manifests --enforcer calico --scope workload

  # Print intents to complete with what the manifests do not show
  kubectl netenf derive -f manifests --enforcer calico --scope workload --form intent

  # Show why each rule exists, and what the manifests leave open
  kubectl netenf derive -f manifests --enforcer calico --explain

  # Store proposals to review and monitor
  kubectl netenf derive -f manifests --enforcer calico --dir policies")]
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
    #[arg(long, conflicts_with = "cluster_state")]
    save: bool,
    /// Print each connection with its evidence, and all findings, instead of objects
    #[arg(long)]
    explain: bool,
    /// Kind of objects to print; by default compact, and native with -o json or --order-for
    #[arg(long, value_enum, value_name = "FORM")]
    form: Option<Form>,
    /// Annotate the objects so that this tool applies them before workloads and hooks
    #[arg(long, value_enum, value_name = "TOOL", conflicts_with_all = ["explain", "save"])]
    order_for: Option<Tool>,
    #[command(flatten)]
    dry_run: DryRunArgs,
    /// Output: yaml or json for objects, json for --explain
    #[arg(short, long, value_enum, value_name = "FORMAT")]
    output: Option<Format>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Form {
    #[value(help = "NetworkPolicy or CiliumNetworkPolicy, short and with comments")]
    Compact,
    #[value(help = "The same objects, one for each workload and direction")]
    Native,
    #[value(help = "WorkloadNetworkPolicy in monitor mode, which the agent evaluates")]
    Monitor,
    #[value(help = "WorkloadNetworkPolicy in protect mode, which the agent enforces")]
    Protect,
    #[value(help = "WorkloadNetworkPolicyProposal, with evidence")]
    Proposal,
    #[value(help = "NetworkIntent to complete, with the unknown peers and the hints")]
    Intent,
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
    if args.form != Some(Form::Helm) {
        form::check_release(args.input.rendered())?;
    }
    let is_running = args.running || !args.input.has_source();
    args.check_flags(is_running)?;
    let needs_cluster = is_running || args.save || args.from_cluster;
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
    match args.input.derive(&inputs) {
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
    let derivation = args.input.derive(&inputs).map_err(no_enforcer)?;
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
    /// Whether it reads a cluster, if only to find the network plugin.
    pub(crate) fn may_use_cluster(&self) -> bool {
        let looks_for_plugin = self.input.enforcer.is_none() && self.cluster_state.is_empty();
        self.running || self.from_cluster || !self.input.has_source() || looks_for_plugin
    }

    fn check_flags(&self, is_running: bool) -> Result<(), CommandError> {
        self.input.check_scope()?;
        let is_not_printed = self.save || self.explain || self.order_for.is_some();
        let (message, hint) = if is_running && !self.cluster_state.is_empty() {
            ("--cluster-state needs manifests", "give them with -f, -k or --chart")
        } else if self.read_secrets && !is_running {
            (
                "--read-secrets is for workloads that run",
                "add --running, or give the Secrets with -f",
            )
        } else if self.form.is_some_and(Form::is_only_text)
            && (is_not_printed || self.output == Some(Format::Json))
        {
            (
                if self.form == Some(Form::Intent) {
                    "--form intent only prints YAML"
                } else {
                    "--form compact and --form helm only print YAML"
                },
                "leave out --save, --explain, --order-for and -o",
            )
        } else if self.input.is_for_applications()
            && matches!(self.form, Some(Form::Monitor | Form::Protect))
        {
            (
                "--form monitor and --form protect need --scope workload",
                "add it, or leave out --form",
            )
        } else {
            return Ok(());
        };
        Err(CommandError::usage(message).with_hint(hint))
    }

    /// The form that is printed.
    fn form(&self) -> Form {
        let needs_objects = self.output == Some(Format::Json) || self.order_for.is_some();
        self.form.unwrap_or(if needs_objects { Form::Native } else { Form::Compact })
    }

    /// Prints or stores the result. `live` has the cluster, if it was read.
    fn finish(
        &self,
        global: &GlobalArgs,
        live: Option<&GlobalArgs>,
        derivation: &Derivation<'_>,
        inputs: &Inputs,
    ) -> Result<Exit, CommandError> {
        check_internet(derivation)?;
        self.input.require_readable(derivation, "nothing was derived")?;
        summary::report_counts(derivation, inputs);

        let store = live.filter(|_| self.save).or(global.folder().map(|_| global));
        let store = store.filter(|_| !self.form.is_some_and(Form::is_only_text));
        let form = if store.is_some() { Form::Proposal } else { self.form() };
        let policies = form.policies(derivation);
        let objects = form.objects(derivation, inputs, &policies);
        let gaps = if form == Form::Proposal && self.input.is_for_applications() {
            // What the proposals lack behind the boundary is left to learning.
            let boundary = Form::Native.policies(derivation);
            gaps::find(derivation, inputs, &boundary, &[], form.mode())
        } else {
            gaps::find(derivation, inputs, &policies, &objects, form.mode())
        };
        let gaps = self.input.unaccepted(gaps);

        if let Some(store) = store {
            return self.store(store, derivation, &policies, &gaps);
        }
        if self.explain {
            self.print_explanation(derivation, &policies)?;
            return Ok(Exit::Done);
        }
        let can_wait = |gap: &Gap| form.mode() == Mode::Monitor && gap.check.can_wait();
        if form == Form::Intent || gaps.iter().all(can_wait) {
            gaps::report_all(&gaps);
        } else {
            let error = self.input.refuse(derivation, &gaps, "no policy was printed");
            error.map_err(|error| self.with_hint_for_secrets(error, derivation))?;
        }

        self.print_objects(derivation, inputs, &policies, objects)?;
        if !matches!(form, Form::Intent | Form::Proposal) {
            summary::report_effect(derivation, &policies);
        }
        self.report_next_step(derivation);
        Ok(Exit::Done)
    }

    /// Stores the proposals, which block nothing, whatever the gaps are.
    fn store(
        &self,
        store: &GlobalArgs,
        derivation: &Derivation<'_>,
        policies: &[Policy<'_>],
        gaps: &[Gap],
    ) -> Result<Exit, CommandError> {
        let has_native_files = !self.input.is_for_applications() && store.folder().is_some();
        let native_files = if has_native_files && gaps.is_empty() {
            NativeFiles::Write
        } else {
            NativeFiles::Keep
        };
        let exit =
            store::write(store, derivation, policies, native_files, self.dry_run, self.explain)?;
        if self.explain {
            self.print_explanation(derivation, policies)?;
        }

        if has_native_files {
            self.input.refuse(derivation, gaps, "the proposals are stored, but no default-deny")?;
        } else if gaps.iter().all(|gap| gap.check.can_wait()) {
            gaps::report_all(gaps);
        } else {
            self.input.refuse(derivation, gaps, "the stored proposals are incomplete")?;
        }

        if let Some(namespace) = derivation.managed_namespaces.first() {
            let mut command = Subcommand::Promote.with([format!("namespace/{namespace}")]);
            if !self.input.is_for_applications() {
                command = command.with(["--scope", "workload"]);
            }
            output::report_advice(advice!["next: to monitor these proposals, run ", command]);
        }
        Ok(exit)
    }

    /// Adds that the Secrets of running workloads can be read, if that may answer a gap.
    fn with_hint_for_secrets(
        &self,
        error: CommandError,
        derivation: &Derivation<'_>,
    ) -> CommandError {
        let is_running = self.running || !self.input.has_source();
        let lacks_secret = derivation.unread_addresses.iter().any(|unread| unread.kind == "Secret");
        if is_running && lacks_secret && !self.read_secrets {
            error.with_hint("to find the addresses in Secrets, add --read-secrets")
        } else {
            error
        }
    }

    fn print_explanation(
        &self,
        derivation: &Derivation<'_>,
        policies: &[Policy<'_>],
    ) -> Result<(), CommandError> {
        print(&match self.output {
            Some(Format::Json) => explain::json(derivation, policies)?,
            Some(Format::Yaml) | None => explain::text(derivation, policies),
        })
    }

    fn report_next_step(&self, derivation: &Derivation<'_>) {
        if !derivation.workloads.values().any(|workload| workload.is_managed) {
            return report("next: add the manifests of the workloads, or use --running");
        }

        let step = match self.form() {
            Form::Intent if backend::intent::templates(derivation).is_empty() => {
                "there is no intent to complete; answer any gap as it says, and leave out --form intent".to_owned()
            }
            Form::Intent => {
                "complete these intents, save them in a file, and add it with -f".to_owned()
            }
            Form::Monitor => {
                "apply these policies, and protect when no violations appear".to_owned()
            }
            Form::Proposal => "apply these proposals, and promote their namespace".to_owned(),
            Form::Protect => format!(
                "these policies block as soon as you apply them; to monitor first, run: {}",
                typed_command::with_flag("--form", "monitor")
            ),
            Form::Native | Form::Compact | Form::Helm => {
                "deploy these policies with the manifests; they block as soon as they are applied"
                    .to_owned()
            }
        };
        report(&escaped(&format!("next: {step}")));
    }

    fn print_objects(
        &self,
        derivation: &Derivation<'_>,
        inputs: &Inputs,
        policies: &[Policy<'_>],
        mut objects: Vec<Value>,
    ) -> Result<(), CommandError> {
        match self.form() {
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
            delivery::annotate(derivation, &mut objects, tool);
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
    /// Whether its objects block once they are applied.
    const fn mode(self) -> Mode {
        match self {
            Self::Native | Self::Compact | Self::Helm | Self::Protect => Mode::Protect,
            Self::Monitor | Self::Proposal | Self::Intent => Mode::Monitor,
        }
    }

    fn policies<'a>(self, derivation: &'a Derivation<'a>) -> Vec<Policy<'a>> {
        match self {
            Self::Native | Self::Intent | Self::Compact | Self::Helm => {
                derivation.policies(derivation.enforcer.language)
            }
            Self::Monitor | Self::Protect => derivation.agent_policies(),
            Self::Proposal => derivation.proposals(),
        }
    }

    /// Whether it has comments, so that it can neither be stored nor be printed as JSON.
    const fn is_only_text(self) -> bool {
        matches!(self, Self::Intent | Self::Compact | Self::Helm)
    }

    fn objects(
        self,
        derivation: &Derivation<'_>,
        inputs: &Inputs,
        policies: &[Policy<'_>],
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
