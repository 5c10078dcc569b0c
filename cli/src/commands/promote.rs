//! `promote`: turns proposals into policies, and switches policies to protect mode.

use std::cell::Cell;
use std::path::{Path, PathBuf};

use clap::builder::{PossibleValuesParser, TypedValueParser};
use netenf_analysis::preflight::{CheckName, Requirements};
use netenf_api::Mode;
use netenf_proposals::lifecycle::DenyAll;
use netenf_proposals::manifest;
use netenf_proposals::protection::Scope;
use netenf_proposals::text::Subcommand;
use netenf_workflow::{Level, Plan, PromoteRequest};
use netenf_workspace::Session;
use netenf_workspace::denial_reports::DenialReports;
use netenf_workspace::manifest::ManifestFolder;
use netenf_workspace::{retry, step};

use crate::args::{DryRunArgs, GlobalArgs};
use crate::clock;
use crate::error::{CommandError, Exit};
use crate::output::report_escaped;
use crate::output::{self, JsonFormat, escaped, pluralize, report};
use crate::wiring::StateArgs;
use crate::wiring::execution::Execute as _;
use crate::wiring::namespace_selection::NamespaceSelection;
use crate::wiring::selection::{DirectionName, Selection, allow_namespaces, describe_namespaces};

mod namespace;
pub(super) mod preflight_summary;
mod preflight_table;
mod release_report;
mod several;

/// Turn proposals into policies that monitor or protect
///
/// By default a policy only monitors: it reports the connections that it would deny. With --protect
/// a preflight is printed first, and nothing is changed unless every check passes or is accepted. It
/// counts what policies in protect mode allow, and not what others only monitor.
///
/// namespace/NAME --scope namespace gives a namespace a boundary: its pods may call each other, and other
/// namespaces are admitted one by one. With --protect it asks about each connection that would be
/// blocked, and on a cluster it starts a trial of ten minutes, which confirm ends.
///
/// With --scope workload, or without any scope, each workload gets only its own rules. Future workloads
/// can then only use DNS. Repeat it with -f before each release, and it asks about what is new.
///
/// Several namespace/NAME, namespaces -l SELECTOR and namespaces -A take the same steps for each
/// namespace. Each connection is asked once, and a namespace that is not ready holds back no other.
///
/// On a cluster, without workloads, it selects everything in the namespace and asks before a change.
#[derive(Debug, Clone, clap::Args)]
#[command(after_help = "Examples:
  # Monitor the boundary of a namespace; it says when to repeat this with --protect
  kubectl netenf promote namespace/shop --scope namespace --direction ingress --dir policies

  # Monitor each workload of a namespace
  kubectl netenf promote namespace/shop --scope workload --dir policies

  # Protect each namespace with a label, after monitoring them
  kubectl netenf promote namespaces -l tier=app --protect

  # Report what a workload's policies would deny
  kubectl netenf promote deployment/web -n shop --dir policies

  # Show the preflight without changing anything
  kubectl netenf promote deployment/web --protect -n shop --dir policies --dry-run

  # Protect a workload, and deny its uncovered connections
  kubectl netenf promote sts/db -n shop --protect --deny-uncovered all --dir policies")]
#[command(mut_arg("names", describe_namespaces), mut_arg("selector", allow_namespaces))]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    #[command(flatten)]
    namespaces: NamespaceSelection,
    /// Promote all proposals of the namespace and, with --protect, all monitoring policies
    #[arg(long, conflicts_with = "names")]
    all: bool,
    /// How strictly to close namespace/NAME, which remembers it; without --direction, in the directions chosen so far, or else in both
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
    /// Manifests of the next release of namespace/NAME; otherwise like --cluster-state (repeatable)
    #[arg(short, long, value_name = "PLACE")]
    filename: Vec<PathBuf>,
    /// Minimum recorded time for --protect
    #[arg(long, value_name = "TIME", default_value = "24h", value_parser = clock::parse_seconds)]
    min_window: i64,
    /// Time without new rules that --protect requires
    #[arg(long, value_name = "TIME", default_value = "1h", value_parser = clock::parse_seconds)]
    quiet_period: i64,
    /// Preflight checks to accept if they fail or warn
    #[arg(long, value_name = "CHECK", requires = "protect", value_delimiter = ',', value_parser = accept_parser())]
    accept: Vec<CheckName>,
    /// Print every check of every policy, also those that pass
    #[arg(long, requires = "protect")]
    all_checks: bool,
    /// Uncovered connections to keep blocked: their IDs, or all
    #[arg(long = "deny-uncovered", value_name = "ID", value_delimiter = ',')]
    accept_uncovered: Vec<String>,
    /// Protect even without any rule, which denies everything
    #[arg(long, requires = "protect")]
    deny_all: bool,
    /// Protect proposals that were never in monitor mode, without a question or warning
    #[arg(long, requires = "protect")]
    skip_monitor: bool,
    /// Let the agent return to monitor mode after this time, unless you run confirm
    #[arg(long, value_name = "TIME", requires = "protect", value_parser = clock::parse_seconds)]
    revert_after: Option<i64>,
    /// Protect the policies that pass, and list the others by cause
    #[arg(long, requires = "protect")]
    skip_failed: bool,
    /// Also run the preflight of policies that protect already; a dry run of only such policies always does
    #[arg(long, requires = "protect")]
    recheck: bool,
    /// In namespaces whose workloads are all protected, also deny the traffic of future workloads
    #[arg(long, requires = "protect", conflicts_with = "revert_after")]
    default_deny: bool,
    /// Leave the future workloads of namespace/NAME open
    #[arg(long, requires = "protect", conflicts_with = "default_deny")]
    no_default_deny: bool,
    /// For namespace/NAME on Cilium, turn the DNS proxy on for workloads with outside servers
    #[arg(long, conflicts_with_all = ["protect", "resume"])]
    dns_proxy: bool,
    /// Allow the scrapers and ingress controllers in namespace/NAME to reach all pods; change nothing else
    #[arg(long, conflicts_with_all = ["protect", "resume", "dns_proxy", "output"])]
    future_targets: bool,
    /// End a suspension by demote --suspend, and change no mode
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
    /// Whether an earlier attempt has written a part of a namespace's first protection.
    #[arg(skip)]
    has_begun: Cell<bool>,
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
    if let Some(namespaces) = args.selection.several_namespaces(global)? {
        return several::run(global, args, &namespaces);
    }
    args.namespaces.advise_whole_namespaces(global, Subcommand::Promote);

    let args = &args.with_manifests()?;
    // A script expects one document, and the first one is printed before the write.
    if args.accepts_any_connection() || args.output.is_some() {
        return promote(global, args);
    }
    retry::on_new_traffic(&global.reporter, || promote(global, args))
}

fn promote(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let selection = &args.selection;
    let target =
        if args.resume { selection.namespace()? } else { selection.namespace_with_direction()? };
    args.check_state(target)?;
    let named = target.map(|name| global.in_namespace(name));
    let global = &args.namespaces.with_store(named.as_ref().unwrap_or(global))?;
    require_agent(global, args.revert_after)?;
    if let Some(name) = target.filter(|_| !args.resume) {
        return namespace::run(global, args, name);
    }
    // A proposal is written anew each time. Protect mode keeps what its manifest has by now.
    let global = &GlobalArgs {
        manifests: global.manifests.clone().filter(|_| args.protect),
        ..global.clone()
    };
    let session = Session::open_for_change(&global.workspace(), "promote", args.dry_run.mode)?;
    let is_all =
        args.all || args.namespaces.is_given() || (global.cluster.is_some() && !args.resume);
    let mut found = args.selection.find_for_change(&session, global, is_all)?;
    let read = || session.expected_traffic(&args.state);
    let traffic = args.namespaces.is_given().then(read).transpose()?;
    if let Some(traffic) = &traffic {
        args.namespaces.retain(&mut found, &traffic.index)?;
    }
    if args.resume {
        let plan = step::resume(&session, &found, || traffic.map_or_else(read, Ok))?;
        return session.execute_and_await(target, plan);
    }
    if found.is_empty() && args.protect && (args.recheck || args.dry_run.mode.is_some()) {
        return Err(CommandError::nothing_checked("no proposal or policy is selected")
            .with_hint("check -n and the selector"));
    }
    let mut request = args.request();
    request.rechecks |= args.dry_run.mode.is_some()
        && !args.default_deny
        && found.iter().all(|stored| stored.object.mode() == Some(Mode::Protect));
    let read_traffic = || traffic.map_or_else(read, Ok);
    let mut plan = netenf_workflow::promote(&session, &found, &request, read_traffic)?;
    global.reporter.send(std::mem::take(&mut plan.notes));
    if args.all_checks || args.output.is_some() {
        preflight_table::print_preflight(&plan, request.mode, args.output)?;
    } else {
        output::print(&preflight_summary::text(&plan.checks, "; --all-checks lists them"))?;
    }
    let hint = "each FAIL comes with what to do; without --protect the policy only monitors";
    if args.skip_failed || request.rechecks {
        plan.follow_ups.extend(plan.failures_by_cause());
    } else {
        plan.warnings.extend(plan.preflight_error().map(|error| error.with_hint(hint)));
    }
    if args.protect && !plan.operations.is_empty() {
        plan.warnings.extend(DenialReports::read(&global.workspace()).warnings());
    }
    let is_refused = args.protect && plan.has_errors() && plan.operations.is_empty();
    if let Some(folder) = args.gitops.as_deref().filter(|_| !is_refused) {
        if let Some(object) = plan.objects().next() {
            session.require_current_agent(&object.key().namespace)?;
        }
        return args.write_manifests(global, folder, &plan);
    }

    args.confirm(&session, &mut plan)?;
    if args.output.is_some() {
        plan.results.clear();
    }
    session.await_agent(session.execute(plan)?)
}

/// Fails for `--revert-after` in a folder.
pub(super) fn require_agent(
    global: &GlobalArgs,
    revert_after: Option<i64>,
) -> Result<(), CommandError> {
    if revert_after.is_some() && global.cluster.is_none() {
        return Err(CommandError::usage("--revert-after needs the agent, and a folder has none")
            .with_hint("run the command on a cluster, without --dir"));
    }
    Ok(())
}

pub(super) fn accept_parser() -> impl TypedValueParser<Value = CheckName> {
    PossibleValuesParser::new(CheckName::ACCEPTED_BY_NAME.map(CheckName::label)).try_map(|name| {
        let mut checks = CheckName::ACCEPTED_BY_NAME.into_iter();
        checks.find(|check| check.label() == name).ok_or("not a check")
    })
}

impl Args {
    /// The same flags, with the objects of `--filename` in the state.
    fn with_manifests(&self) -> Result<Self, CommandError> {
        let mut args = self.clone();
        let is_release = self.protect || self.scope == Some(ScopeName::Namespace);
        match self.selection.namespace_with_direction()? {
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

    /// Fails for objects that would not be read, and for flags that need a namespace.
    fn check_state(&self, namespace: Option<&str>) -> Result<(), CommandError> {
        let flags = [
            ("--dns-proxy", self.dns_proxy),
            ("--future-targets", self.future_targets),
            ("--no-default-deny", self.no_default_deny),
            ("--scope", self.scope.is_some()),
        ];
        if namespace.is_none()
            && let Some((flag, _)) = flags.iter().find(|(_, is_given)| *is_given)
        {
            return Err(CommandError::usage(format!("{flag} is for a whole namespace"))
                .with_hint("name it as namespace/NAME"));
        }
        let is_given = self.state.has_files() || !self.state.other_flags().is_empty();
        let is_read =
            self.protect || self.resume || self.namespaces.is_given() || namespace.is_some();
        if is_given && !is_read {
            return Err(CommandError::usage("the cluster's objects are read only for a preflight")
                .with_hint(
                    "add --protect, --resume or --namespace-selector, or promote namespace/NAME",
                ));
        }
        Ok(())
    }

    /// Whether the flags would also accept a new connection, which nobody has seen.
    fn accepts_any_connection(&self) -> bool {
        self.accept.contains(&CheckName::Traffic)
            || self.accept_uncovered.iter().any(|id| id == "all")
    }

    fn mode(&self) -> Mode {
        if self.protect { Mode::Protect } else { Mode::Monitor }
    }

    fn request(&self) -> PromoteRequest {
        PromoteRequest {
            mode: self.mode(),
            is_by_name: !self.selection.names.is_empty(),
            requirements: Requirements {
                min_window: self.min_window,
                quiet_period: self.quiet_period,
                accept: self.accept.clone(),
            },
            accept_uncovered: self.accept_uncovered.clone(),
            deny_all: if self.deny_all { DenyAll::Accept } else { DenyAll::Refuse },
            // Manifests change nothing until they are applied.
            accepts_skipping_monitor: self.skip_monitor || self.gitops.is_some(),
            revert_after: self.revert_after,
            cluster_state: self
                .state
                .cluster_state
                .iter()
                .map(|path| path.display().to_string())
                .collect(),
            object_flags: self.state.other_flags(),
            reviewed: Vec::new(),
            skips_failed: self.skip_failed,
            rechecks: self.recheck,
            adds_default_deny: self.default_deny,
            scope: self.scope.map(|scope| match scope {
                ScopeName::Namespace => Scope::Namespace,
                ScopeName::Workload => Scope::Workload,
            }),
            direction: self.selection.direction.map(DirectionName::direction),
        }
    }

    /// Asks before it promotes objects that the user did not select, and before a cluster enforces
    /// rules that it never monitored. A script only gets a warning for the latter.
    fn confirm(&self, session: &Session, plan: &mut Plan) -> Result<(), CommandError> {
        let is_selected = self.all || self.selection.is_given() || self.namespaces.is_given();
        let must_ask = !is_selected || (plan.skips_monitor_mode && output::can_ask());
        if !must_ask || self.yes || self.dry_run.mode.is_some() || plan.operations.is_empty() {
            return Ok(());
        }
        plan.warnings
            .extend(plan.checks.iter().map(|(key, _)| Level::Info.message(key.to_string())));
        let objects = pluralize(plan.checks.len(), "object");
        session.confirm(plan, &format!("promote {objects} to {} mode", self.mode()))
    }

    fn write_manifests(
        &self,
        global: &GlobalArgs,
        folder: &Path,
        plan: &Plan,
    ) -> Result<Exit, CommandError> {
        global.reporter.send(plan.warnings.iter().cloned());
        let files = ManifestFolder::read(folder)?;
        let edits = plan.objects().filter_map(|object| {
            Some((
                object.key(),
                Some(manifest::update(files.file(&object.key()), object.as_policy()?)),
            ))
        });
        if self.dry_run.mode.is_none() {
            report(&escaped(
                files.write(edits.collect())?.as_deref().unwrap_or("no manifest has changed"),
            ));
        }
        Ok(if plan.has_errors() { Exit::Negative } else { Exit::Done })
    }
}

#[cfg(test)]
mod tests;
