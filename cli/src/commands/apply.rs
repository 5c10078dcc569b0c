//! `apply`: applies manifests after their derived policies are in force.

use std::time::Duration;

use clap::ValueEnum;
use netenf_api::Mode;
use netenf_client::{ApplyOptions, ClientError, Conflicts, Connection, Leader};
use netenf_derive::order::{self, Plan, Stage};
use netenf_derive::{Derivation, Language, backend};
use netenf_objects::Plugin;
use netenf_objects::object::Detail;
use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;
use netenf_workspace::session::require_current_agent;

use crate::args::{DryRun, DryRunArgs, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped, print, report, report_advice};
use crate::wiring::derivation::store::{self, NativeFiles};
use crate::wiring::derivation::{
    DeriveArgs, check_internet, gaps, has_agent_for_istio, no_enforcer, other_backend_error,
    summary,
};

mod check;
mod execute;
mod recorded;

use execute::Executor;

const DEFAULT_TIMEOUT: Duration = Duration::from_mins(2);

const NOT_APPLIED: &str = "nothing was applied";

/// Apply manifests with their derived policies, policies first
///
/// Derives policies as derive does: by default the ingress boundary of each application. Applies
/// everything on the server side in this order: namespaces and CRDs, the policies, other objects, and
/// the workloads with servers before their clients. No workload is applied before all policies are in
/// force. With --scope workload, default-deny comes first where nothing runs, and otherwise last.
///
/// Nothing is applied if that would block traffic whose effect was not shown: of workloads that run
/// already, of rules that would be removed, of pods that are not in the manifests, or through a gap
/// that also stops derive.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Print the order
  kubectl netenf apply -f manifests --dry-run

  # Install an application behind its boundary
  kubectl netenf apply -k overlays/prod

  # Allow each workload only its declared connections
  kubectl netenf apply -f manifests --scope workload

  # Also wait until servers are available before their clients are applied
  kubectl netenf apply -f manifests --wait --timeout 10m")]
#[command(mut_args = |flag| {
    let is_for_repository = ["render", "exclude", "environment"].contains(&flag.get_id().as_str());
    if is_for_repository { flag.hide(true) } else { flag }
})]
pub(crate) struct Args {
    #[command(flatten)]
    input: DeriveArgs,
    /// Kind of policies; by default native, and protect with --scope workload if the agent enforces NetworkPolicies
    #[arg(long, value_enum, value_name = "FORM")]
    form: Option<Form>,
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
    args.input.check_scope()?;
    let global = &global.with_cluster()?;
    let (Some(cluster), Some(namespace)) = (&global.cluster, &global.namespace) else {
        return Err(ClientError::NoCluster.into());
    };
    args.input.render_for(Some(cluster), &[]);
    let mut inputs = args.input.read(namespace, Detail::All)?;
    inputs.fetch(cluster)?;
    let derivation = args.input.derive(&inputs).map_err(no_enforcer)?;
    check_internet(&derivation)?;
    args.input.require_readable(&derivation, NOT_APPLIED)?;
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
    let objects = match form {
        Form::Native => inputs.native_policies(&derivation, &policies, language),
        Form::Protect => backend::for_agent(&policies, Mode::Protect),
    };
    summary::report_counts(&derivation, &inputs);

    check::require_rights(&derivation, &inputs, namespace)?;
    let written = [objects.clone(), backend::default_deny_policies(&derivation, language)].concat();
    let mut gaps = gaps::find(&derivation, &inputs, &policies, &written, Mode::Protect);
    gaps.extend(check::cluster_gaps(&derivation, &inputs, &policies, language, &objects));
    gaps.extend(recorded::find_blocked(global, &derivation, &objects)?);
    gaps.extend(check::secrets(&args.input, &inputs, (cluster, namespace))?);
    args.input.refuse(&derivation, &args.input.unaccepted(gaps), NOT_APPLIED)?;

    summary::report_effect(&derivation, &policies);
    for document in inputs.manifests.objects.iter().filter(|object| order::is_other_hook(object)) {
        report(&escaped(&format!("{document} is left out, since it is not an install hook")));
    }
    let mut plan = order::plan(&derivation, &inputs.manifests.objects, objects, language);
    if args.scheduling_gates {
        order::add_scheduling_gates(&mut plan);
    }
    if args.dry_run.mode == Some(DryRun::Client) {
        print(&text(&plan))?;
        return Ok(Exit::Done);
    }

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
            "next: to see what the boundary blocks, and to narrow the inside, run ",
            Subcommand::Install
        ]);
        return Ok(Exit::Done);
    }
    if has_agent_for_istio(cluster) {
        report("next: to narrow the inside, promote the proposals that the agent learns");
        return Ok(Exit::Done);
    }

    let proposals = derivation.proposals();
    let exit = store::write(global, derivation, &proposals, NativeFiles::Keep, dry_run, false);
    let exit = exit.map_err(|error| {
        error.with_hint(
            "the manifests and their boundary are applied; derive --save stores the proposals",
        )
    })?;
    report(
        "next: to narrow the inside once traffic has confirmed the proposals, promote them with --scope workload",
    );
    Ok(exit)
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
            _ if self.input.is_for_applications() => Err(CommandError::usage("--form protect and --scheduling-gates need --scope workload")
                .with_hint("add it, or leave them out")),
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
