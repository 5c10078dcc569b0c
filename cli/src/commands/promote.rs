//! `promote`: turns proposals into policies, and switches policies to protect mode.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use netenf_analysis::preflight::{CheckName, Requirements};
use netenf_api::Mode;
use netenf_proposals::advice;
use netenf_proposals::protection::Scope;
use netenf_proposals::text::Subcommand;
use netenf_workflow::{Level, PromoteRequest};
use netenf_workspace::step::{self, Outcomes, Promotion, Targets};
use netenf_workspace::{Session, retry};

use crate::args::{DryRunArgs, GlobalArgs};
use crate::clock;
use crate::error::{CommandError, Exit};
use crate::output::{self, JsonFormat, report_escaped};
use crate::wiring::StateArgs;
use crate::wiring::refusal::accept_parser;
use crate::wiring::selection::{DirectionName, Selection, allow_namespaces, describe_namespaces};
use crate::wiring::steps::Steps;

mod next_step;
mod preflight_table;
mod questions;
mod release_report;
mod report;

/// Give a namespace or a workload policies that monitor, and then protect
///
/// namespace/NAME gives a namespace without policies its ingress boundary: its pods may call each other,
/// and other namespaces are admitted one by one. --direction egress adds the other boundary. With
/// --scope workload, each workload gets only its own rules, and later workloads can only use DNS.
///
/// New policies only monitor: they report the connections that they would deny. Repeat the command with
/// --protect to block. It asks about each connection that would be blocked, and changes nothing unless
/// every check of the preflight passes or is accepted. On a cluster it starts a trial of ten minutes,
/// which confirm ends.
///
/// With -f, --protect checks the manifests of a release, and never changes a mode.
///
/// Workloads, --all and several namespaces take the same steps. Each connection is asked once, and a
/// namespace that is not ready holds back no other. On a cluster, the default is the current namespace.
#[derive(Debug, Clone, clap::Args)]
#[command(after_help = "Examples:
  # Monitor the boundary of a namespace; it says when to repeat this with --protect
  kubectl netenf promote namespace/shop --dir policies

  # Monitor each workload of a namespace
  kubectl netenf promote namespace/shop --scope workload --dir policies

  # Protect each namespace with a label, after monitoring them
  kubectl netenf promote namespaces -l tier=app --protect

  # Report what a workload's policies would deny
  kubectl netenf promote deployment/web -n shop --dir policies

  # Show the preflight without changing anything
  kubectl netenf promote deployment/web --protect -n shop --dir policies --dry-run")]
#[command(group = clap::ArgGroup::new("enforcing").args(["protect", "resume"]))]
#[command(mut_arg("names", describe_namespaces), mut_arg("selector", allow_namespaces))]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    /// Promote all proposals of the namespace and, with --protect, all monitoring policies
    #[arg(long, conflicts_with = "names")]
    all: bool,
    /// How strictly to close namespace/NAME, which remembers it; by default a new namespace gets the ingress boundary
    #[arg(long, value_enum, value_name = "SCOPE", conflicts_with_all = ["resume", "future_targets"])]
    scope: Option<ScopeName>,
    /// Report connections that the policy would deny (the default)
    #[arg(long, conflicts_with = "protect")]
    monitor: bool,
    /// Deny connections that the policy does not allow
    #[arg(long)]
    protect: bool,
    #[command(flatten)]
    state: StateArgs,
    /// Manifests of the next release, to check with --protect (repeatable)
    #[arg(short, long, value_name = "PLACE")]
    filename: Vec<PathBuf>,
    /// Minimum recorded time for --protect
    #[arg(long, value_name = "TIME", default_value = "24h", value_parser = clock::parse_seconds)]
    min_window: i64,
    /// Time without new rules that --protect requires
    #[arg(long, value_name = "TIME", default_value = "1h", value_parser = clock::parse_seconds)]
    quiet_period: i64,
    /// Preflight checks to accept if they fail
    #[arg(long, value_name = "CHECK", requires = "enforcing", value_delimiter = ',', value_parser = accept_parser())]
    accept: Vec<CheckName>,
    /// Print every check of every policy, also those that pass
    #[arg(long, requires = "protect")]
    all_checks: bool,
    /// Uncovered connections to keep blocked: their IDs, or all
    #[arg(long = "deny-uncovered", value_name = "ID", value_delimiter = ',')]
    accept_uncovered: Vec<String>,
    /// Length of the trial on a cluster, instead of ten minutes; 0 skips it
    #[arg(long, value_name = "TIME", requires = "protect", value_parser = clock::parse_trial)]
    revert_after: Option<i64>,
    /// Leave the future workloads of namespace/NAME open
    #[arg(long, requires = "protect")]
    no_default_deny: bool,
    /// For namespace/NAME on Cilium, turn the DNS proxy on for workloads with outside servers
    #[arg(long, conflicts_with_all = ["protect", "resume"])]
    dns_proxy: bool,
    /// Allow the scrapers and ingress controllers in namespace/NAME to reach all pods; change nothing else
    #[arg(long, conflicts_with_all = ["protect", "resume", "dns_proxy", "output"])]
    future_targets: bool,
    /// End a suspension by demote --suspend after the preflight, and change no mode
    #[arg(long, conflicts_with_all = ["monitor", "protect", "gitops", "accept_uncovered", "output"])]
    resume: bool,
    /// Write the policies as manifests to this folder, and leave it to you to apply them
    #[arg(long = "output-dir", value_name = "DIR")]
    pub(super) gitops: Option<PathBuf>,
    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
    #[command(flatten)]
    dry_run: DryRunArgs,
    /// Output: json (the preflight)
    #[arg(short, long, value_enum, value_name = "FORMAT")]
    output: Option<JsonFormat>,
}

/// Values of `--scope`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum ScopeName {
    /// The boundary: allow everything inside, and admit other namespaces on their ports
    Namespace,
    /// Allow each workload only its own connections
    Workload,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    if !args.state.rendered.is_empty() {
        let cluster = global.with_store().ok().and_then(|store| store.cluster);
        args.state.rendered.repository.render_for(cluster.as_ref(), &args.state.cluster_state);
    }
    let mut steps =
        Steps::new(global, Subcommand::Promote, (&args.selection, args.all), args.dry_run)?;
    steps.is_quiet = args.output.is_some();
    let is_implied = !args.all && !args.selection.is_given() && steps.global.cluster.is_some();
    if let Some(namespace) = steps.global.selected_namespace().filter(|_| is_implied) {
        steps.namespaces = Some(namespace.into());
    }
    args.check_flags(&steps)?;
    if is_implied && args.protect && !args.yes && args.dry_run.mode.is_none() {
        let namespace = steps.whole_namespace().unwrap_or_default();
        output::confirm(&format!("protect the namespace {namespace}"))?;
    }

    let mut args = args.with_manifests(steps.whole_namespace())?;
    if let Some(namespace) = steps.whole_namespace().filter(|_| args.future_targets) {
        return questions::allow_future_targets(&steps.global, &args, namespace);
    }

    let reporter = steps.global.reporter.clone();
    let is_repeatable = !args.accepts_any_connection();
    let mut attempt = |only: Option<&BTreeSet<String>>| {
        let (session, targets, mut outcomes) = questions::plan_and_ask(&steps, &mut args, only)?;
        steps.write(&session, &targets, &mut outcomes)?;
        Ok(outcomes)
    };
    let outcomes = if is_repeatable {
        retry::each_on_new_traffic(&reporter, attempt)?
    } else {
        attempt(None)?
    };

    report::print(&steps, &args, &outcomes)?;
    let proxy_exit = questions::offer_dns_proxies(&steps.global, &args, &outcomes)?;
    next_step::advise(&steps, &args, &outcomes);
    let is_cluster = steps.global.cluster.is_some();
    let exit = steps.finish(outcomes, |namespace, outcome| {
        next_step::refusal(&args, is_cluster, namespace, outcome)
    })?;
    Ok(if exit == Exit::Done { proxy_exit } else { exit })
}

/// Opens the store, and plans the step for all targets, or for those in `only` some namespaces.
fn plan(
    steps: &Steps<'_>,
    args: &Args,
    only: Option<&BTreeSet<String>>,
) -> Result<(Session, Targets, Outcomes), CommandError> {
    let (mut session, targets) = steps.open(only)?;
    if args.protect {
        session = session.look_up_services(&args.state, None)?;
    }
    let mut promotion = Promotion::new(targets, &args.state, args.request_for(&steps.global));
    promotion.only_checks |= !args.filename.is_empty() || !args.state.rendered.is_empty();

    let outcomes = if args.resume {
        step::resume(&session, &promotion)?
    } else if args.protect {
        step::protect(&session, &promotion)?
    } else {
        let mut outcomes = step::monitor(&session, &promotion)?;
        for (namespace, outcome) in &mut outcomes {
            if outcome.as_ref().is_ok_and(|planned| planned.goes_back) {
                *outcome = Err(args.refuse_going_back(namespace));
            }
        }
        outcomes
    };

    let is_unchanged = outcomes.values().all(|outcome| {
        outcome.as_ref().is_ok_and(|outcome| {
            outcome.plan.operations.is_empty() && !outcome.is_refused() && !outcome.is_release
        })
    });
    if is_unchanged && outcomes.len() == 1 && !args.dns_proxy && !promotion.only_checks {
        let state = if args.protect { "are in protect mode" } else { "exist" };
        session.report([Level::Info.message(format!("the selected policies {state} already"))]);
    }
    Ok((session, promotion.targets, outcomes))
}

/// Fails for `--revert-after` in a folder.
pub(super) fn require_agent(
    global: &GlobalArgs,
    revert_after: Option<i64>,
) -> Result<(), CommandError> {
    if revert_after > Some(0) && global.cluster.is_none() {
        return Err(CommandError::usage("--revert-after needs the agent, and a folder has none")
            .with_hint("run the command on a cluster, without --dir"));
    }
    Ok(())
}

impl Args {
    /// The same flags, with the objects of `--filename` in the state. They are a release if the target
    /// is one whole `namespace`.
    fn with_manifests(&self, namespace: Option<&str>) -> Result<Self, CommandError> {
        let mut args = self.clone();
        let is_release = self.protect || (!self.resume && self.scope != Some(ScopeName::Workload));
        match namespace {
            Some(namespace) if is_release && !self.state.rendered.repository.is_given() => {
                args.state.read_manifests(&self.filename, namespace, report_escaped)?;
                if self.filename.iter().any(|path| path == Path::new("-")) {
                    output::ask_on_terminal();
                }
            }
            Some(_) | None => args.state.cluster_state.extend_from_slice(&self.filename),
        }
        Ok(args)
    }

    /// Fails for the flags that do not fit the targets or the store.
    fn check_flags(&self, steps: &Steps<'_>) -> Result<(), CommandError> {
        let first_given = |flags: &[(&'static str, bool)]| {
            flags.iter().find(|(_, is_given)| *is_given).map(|(flag, _)| *flag)
        };
        let for_namespaces = first_given(&[
            ("--dns-proxy", self.dns_proxy),
            ("--future-targets", self.future_targets),
            ("--no-default-deny", self.no_default_deny),
            ("--scope", self.scope.is_some()),
        ]);
        let for_one = first_given(&[
            ("--filename", !self.filename.is_empty()),
            ("--output-dir", self.gitops.is_some()),
            ("--future-targets", self.future_targets),
        ]);

        if let Some(flag) = for_namespaces.filter(|_| steps.namespaces.is_none()) {
            return Err(CommandError::usage(format!("{flag} is for a whole namespace"))
                .with_hint("name it as namespace/NAME"));
        }
        steps.require_one_namespace(for_one)?;
        if self.resume {
            steps.refuse_direction()?;
        }

        if self.dns_proxy && steps.global.cluster.is_none() {
            let export = Subcommand::Export.with(["--dns-proxy"]);
            return Err(CommandError::usage("--dns-proxy needs the agent, and a folder has none")
                .with_hint(advice![export, " prints a policy for it"]));
        }
        require_agent(&steps.global, self.revert_after)
    }

    /// The error if monitoring a boundary would open a protected namespace.
    fn refuse_going_back(&self, namespace: &str) -> CommandError {
        let command = Subcommand::Promote.with([&format!("namespace/{namespace}"), "--protect"]);
        CommandError::negative(format!(
            "each workload of {namespace} is protected, and a boundary would open its inside at once"
        ))
        .with_hint(advice!["to do that, run ", self.request().with_scope(command)])
    }

    /// Whether the flags would also accept a new connection, which nobody has seen.
    fn accepts_any_connection(&self) -> bool {
        self.accept_uncovered.iter().any(|id| id == "all")
    }

    fn can_ask(&self) -> bool {
        output::can_ask() && self.dry_run.mode.is_none() && self.output.is_none() && !self.yes
    }

    fn mode(&self) -> Mode {
        if self.protect { Mode::Protect } else { Mode::Monitor }
    }

    /// The request. On a cluster its hints name no release, which other commands would read in place
    /// of the cluster.
    fn request_for(&self, global: &GlobalArgs) -> PromoteRequest {
        let mut args = self.clone();
        let manifests = args.state.manifests.as_ref();
        if global.cluster.is_some() && manifests.is_some_and(|manifests| !manifests.is_snapshot()) {
            args.state.manifests = None;
        }
        args.request()
    }

    fn request(&self) -> PromoteRequest {
        let files = self.state.cluster_state.iter();
        PromoteRequest {
            requirements: Requirements {
                min_window: self.min_window,
                quiet_period: self.quiet_period,
                accept: self.accept.clone(),
            },
            accept_uncovered: self.accept_uncovered.clone(),
            revert_after: self.revert_after,
            cluster_state: files.map(|path| path.display().to_string()).collect(),
            object_flags: self.state.other_flags(),
            reviewed: Vec::new(),
            skips_default_deny: self.no_default_deny,
            scope: self.scope.map(|scope| match scope {
                ScopeName::Namespace => Scope::Namespace,
                ScopeName::Workload => Scope::Workload,
            }),
            direction: self.selection.direction.map(DirectionName::direction),
        }
    }
}

#[cfg(test)]
mod tests;
