//! `apply`: applies manifests after their derived policies are in force.

use std::time::Duration;

use clap::ValueEnum;
use netenf_api::Mode;
use netenf_api::metadata::APPLICATION_LABEL;
use netenf_client::{ApplyOptions, ClientError, Conflicts, Connection, Leader};
use netenf_derive::order::{self, Plan, Stage};
use netenf_derive::{Derivation, Language, backend};
use netenf_objects::Plugin;
use netenf_objects::object::Detail;
use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;
use netenf_workspace::session::require_current_agent;
use serde_json::Value;

use crate::args::{DryRun, DryRunArgs, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped, print, report, report_advice};
use crate::wiring::derivation::{
    DeriveArgs, Inputs, has_agent_for_istio, is_incomplete, no_enforcer, other_backend_error,
    still_blocked, store, summary,
};

mod check;
mod execute;
mod recorded;

use execute::Executor;

const DEFAULT_TIMEOUT: Duration = Duration::from_mins(2);

/// Apply manifests with their derived policies, policies first
///
/// Derives policies as derive does, and applies everything on the server side in this order:
/// namespaces and CRDs, default-deny for namespaces in which nothing runs, the policies, other
/// objects, the workloads with servers before their clients, and default-deny for the remaining
/// namespaces. No workload is applied before all policies are in force.
///
/// Nothing is applied if that would block traffic whose effect was not shown: of workloads that run
/// already, of rules that would be removed, of pods that are not in the manifests, of declared
/// connections without a rule, or of ports and peers that the manifests leave open.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Print the order
  kubectl netenf apply -f manifests --dry-run

  # Begin here: close the boundary of the application, and leave its inside open
  kubectl netenf apply -f manifests --scope application --internet none

  # Install an application behind default-deny
  kubectl netenf apply -k overlays/prod

  # Also wait until servers are available before their clients are applied
  kubectl netenf apply -f manifests --wait --timeout 10m")]
#[command(mut_args = |flag| {
    let is_for_repository = ["render", "exclude", "environment"].contains(&flag.get_id().as_str());
    if is_for_repository { flag.hide(true) } else { flag }
})]
pub(crate) struct Args {
    #[command(flatten)]
    input: DeriveArgs,
    /// Kind of policies; by default native for Cilium, with Istio's agent and without any, otherwise protect
    #[arg(long, value_enum, value_name = "FORM")]
    form: Option<Form>,
    /// Apply although these checks fail
    #[arg(long, value_enum, value_delimiter = ',', value_name = "CHECKS")]
    accept: Vec<check::Check>,
    /// Time that nodes get to program the policies, unless netenf's node agents enforce them
    #[arg(long, default_value = "2s", value_name = "TIME", value_parser = crate::clock::parse_seconds)]
    settle: i64,
    /// Wait until each group of workloads is available before the next is applied
    #[arg(long)]
    wait: bool,
    /// Add a scheduling gate to pod templates, which the agent removes when the policies are in force
    #[arg(long)]
    scheduling_gates: bool,
    /// Take over fields that other managers own
    #[arg(long)]
    force_conflicts: bool,
    #[command(flatten)]
    dry_run: DryRunArgs,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Form {
    #[value(help = "NetworkPolicy or CiliumNetworkPolicy")]
    Native,
    #[value(
        help = "WorkloadNetworkPolicy in protect mode, which the agent enforces and acknowledges"
    )]
    Protect,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    if !args.input.has_source() {
        return Err(
            CommandError::usage("no manifests are given").with_hint("add -f, -k or --chart")
        );
    }
    if args.input.reads_repository() {
        return Err(CommandError::usage("apply does not install a whole repository")
            .with_hint("leave out --render, --exclude and --environment, and use -k or --chart"));
    }
    let global = &global.with_cluster()?;
    let (Some(cluster), Some(namespace)) = (&global.cluster, &global.namespace) else {
        return Err(ClientError::NoCluster.into());
    };
    args.input.render_for(Some(cluster), &[]);
    let mut inputs = args.input.read(namespace, Detail::All)?;
    inputs.fetch(cluster)?;
    let derivation = args.input.derive(&inputs, None).map_err(no_enforcer)?;
    args.input.check_internet(&derivation)?;
    summary::report_errors(&derivation);
    if is_incomplete(&derivation) {
        return Err(CommandError::failed("nothing was applied, since a document cannot be read")
            .with_hint("correct it, and run the command again"));
    }
    let form = args.form(global, cluster, &derivation)?;
    if form == Form::Protect && has_agent_for_istio(cluster) {
        return Err(other_backend_error());
    }
    let language =
        if form == Form::Native { derivation.enforcer.language } else { Language::NetworkPolicy };
    let policies = match form {
        Form::Native => derivation.policies(language),
        Form::Protect => derivation.agent_policies(),
    };
    summary::report_warnings(&derivation, &policies);
    summary::report_assumptions(&derivation);
    summary::report_counts(&derivation, &inputs);
    summary::report_missing(&derivation, &policies);
    summary::report_applications(&derivation);
    for document in inputs.manifests.objects.iter().filter(|it| order::is_other_hook(it)) {
        report(&escaped(&format!("note: {document} is left out, since it is not an install hook")));
    }
    let objects = match form {
        Form::Native => inputs.native_policies(&derivation, &policies, language),
        Form::Protect => backend::for_agent(&policies, Mode::Protect),
    };
    report_leftovers(&derivation, &inputs, &objects);
    let written = [objects.clone(), backend::default_deny_policies(&derivation, language)].concat();
    let blocked =
        still_blocked(&derivation, &inputs, &policies, &written, netenf_api::Mode::Protect);
    recorded::report_preflight(global, &derivation, &objects)?;
    let mut plan = order::plan(&derivation, &inputs.manifests.objects, objects, language);
    if args.scheduling_gates {
        order::add_scheduling_gates(&mut plan);
    }
    let checked =
        check::run(&derivation, (&policies, language), &inputs, namespace, blocked, &args.accept)
            .and_then(|()| {
                check::secrets(&args.input, &inputs, (cluster, namespace), &args.accept)
            });
    if args.dry_run.mode == Some(DryRun::Client) {
        print(&text(&plan))?;
        return checked.map(|()| Exit::Done);
    }
    checked?;
    // The CRDs stay after an uninstall, and must not stop native policies then.
    if args.dry_run.mode.is_none() && (form == Form::Protect || !global.workspace().lacks_agent()) {
        require_current_agent(cluster, namespace)?;
    }
    let agent = (derivation.enforcer == Plugin::NODE_AGENT).then(|| global.workspace().agent());
    Executor { agent: agent.and_then(Result::ok), ..args.executor(global, cluster) }.run(&plan)?;
    if args.input.is_for_applications() && args.dry_run.mode.is_none() {
        return store_proposals(global, cluster, &derivation, args.dry_run);
    }
    Ok(Exit::Done)
}

/// What is applied depends on the agent, and must not depend on the moment of its restart.
fn leader(global: &GlobalArgs, cluster: &Connection) -> Result<Leader, ClientError> {
    cluster.await_leader(global.timeout_or(DEFAULT_TIMEOUT), || {
        report("waiting for the agent, which ran less than a minute ago");
    })
}

fn store_proposals(
    global: &GlobalArgs,
    cluster: &Connection,
    derivation: &Derivation<'_>,
    dry_run: DryRunArgs,
) -> Result<Exit, CommandError> {
    if leader(global, cluster).is_err() {
        report_advice(advice![
            "next: to narrow the inside, run ",
            Subcommand::Install,
            ", and then derive --save"
        ]);
        return Ok(Exit::Done);
    }
    if has_agent_for_istio(cluster) {
        report("next: to narrow the inside, promote the proposals that the agent learns");
        return Ok(Exit::Done);
    }
    let exit =
        store::write(global, derivation, &derivation.proposals(), dry_run, false, Exit::Done)
            .map_err(|error| {
                error.with_hint(
            "the manifests and their boundary are applied; derive --save stores the proposals",
        )
            })?;
    report(
        "next: once traffic has confirmed the proposals, promote them; in protect mode a workload leaves the open inside",
    );
    Ok(exit)
}

/// Warns about the policies that an earlier run wrote for these applications, since none is deleted.
fn report_leftovers(derivation: &Derivation<'_>, inputs: &Inputs, objects: &[Value]) {
    for old in inputs.application_policies(derivation) {
        let name = &old.value["metadata"]["labels"][APPLICATION_LABEL];
        let is_own = derivation.applications.is_empty()
            || *name == *old.namespace
            || derivation.applications.iter().any(|application| *name == application.name);
        if is_own && !objects.iter().any(|new| execute::describe(new) == old.describe()) {
            report(&escaped(&format!(
                "warning: {} is no longer derived, and still allows traffic; delete it",
                old.describe()
            )));
        }
    }
}

// === impl Args ===

impl Args {
    fn form(
        &self,
        global: &GlobalArgs,
        cluster: &Connection,
        derivation: &Derivation<'_>,
    ) -> Result<Form, CommandError> {
        let prefers_native = match derivation.enforcer.language {
            Language::Cilium => !self.scheduling_gates,
            Language::NetworkPolicy => false,
        };
        match self.form {
            None | Some(Form::Native) if self.input.is_for_applications() && !self.scheduling_gates => Ok(Form::Native),
            _ if self.input.is_for_applications() => Err(CommandError::usage("--scope application writes only native policies")
                .with_hint("leave out --form and --scheduling-gates")),
            Some(Form::Native) if self.scheduling_gates => Err(CommandError::usage(
                "the agent removes scheduling gates only for its own policies",
            )
            .with_hint("use --form protect, or leave out --scheduling-gates")),
            _ if self.scheduling_gates && !leader(global, cluster)?.removes_gates => {
                Err(CommandError::negative("nothing was applied: the agent does not remove scheduling gates, so no pod would start")
                    .with_hint("upgrade the chart with controller.schedulingGates=true"))
            }
            Some(form) => Ok(form),
            None if self.scheduling_gates || (!prefers_native && !has_agent_for_istio(cluster) && leader(global, cluster).is_ok()) => {
                Ok(Form::Protect)
            }
            None => Ok(Form::Native),
        }
    }

    fn executor<'a>(&self, global: &GlobalArgs, cluster: &'a Connection) -> Executor<'a> {
        let conflicts = if self.force_conflicts { Conflicts::Force } else { Conflicts::Fail };
        Executor {
            cluster,
            agent: None,
            options: ApplyOptions { conflicts, is_dry_run: self.dry_run.mode.is_some() },
            timeout: global.timeout_or(DEFAULT_TIMEOUT),
            settle: Duration::from_secs(self.settle.unsigned_abs()),
            awaits_workloads: self.wait,
        }
    }
}

/// The order, one heading for each stage.
fn text(plan: &Plan) -> String {
    let mut text = String::new();
    for (number, (stage, objects)) in (1..).zip(plan) {
        text.push_str(&format!("{number}. {}\n", title(*stage)));
        for object in objects {
            text.push_str(&format!(
                "   {}\n",
                output::escaped_line(&execute::describe(&object.value))
            ));
        }
    }
    text
}

fn title(stage: Stage) -> String {
    match stage {
        Stage::Definitions => "namespaces and CRDs",
        Stage::FirstDefaultDeny => "default-deny, where nothing runs yet",
        Stage::Policies => "policies, and wait until they are in force",
        Stage::Configuration => "configuration",
        Stage::Workloads(number) => return format!("workloads, group {number}"),
        Stage::Extensions => "webhooks and aggregated APIs",
        Stage::CustomResources => "custom resources",
        Stage::LastDefaultDeny => "default-deny, where pods run already",
    }
    .to_owned()
}
