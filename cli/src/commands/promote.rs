//! `promote`: turns proposals into policies, and switches policies to protect mode.

use std::path::PathBuf;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use netenf_api::{Mode, WorkloadNetworkPolicy};

use netenf_analysis::monitor::DeniedTraffic;
use netenf_analysis::preflight;
use netenf_analysis::preflight::{
    Check, CheckName, CheckResult, ClusterChecks, PreflightInput, RecordedWorkloads, Requirements,
};
use netenf_analysis::root_policy::find_reach;
use netenf_proposals::lifecycle;
use netenf_proposals::lifecycle::{
    DenyAll, Refusal, RefusalReason, Selection as Accepted, is_id_match,
};
use netenf_store::{Resource, ResourceKey, Stored};

use crate::args::{DryRunArgs, GlobalArgs};
use crate::clock;
use crate::error::{CommandError, Exit};
use crate::output::{self, JsonFormat, escaped, report};
use crate::wiring::agent_status::warn_unseen_denials;
use crate::wiring::denied_traffic;
use crate::wiring::field_warning::report_field_warnings;
use crate::wiring::learned_state::LearnedState;
use crate::wiring::selection::Selection;
use crate::wiring::session::Session;

mod preflight_table;
mod write;

use preflight_table::report_preflight;

/// Turn proposals into policies that monitor or protect
///
/// By default a policy only monitors: it reports the connections that it would deny. With --protect
/// a preflight is printed first, and nothing is changed unless every check passes or is accepted. It
/// counts what policies in protect mode allow, and not what others only monitor.
///
/// On a cluster, without workloads, it selects everything in the namespace and asks before a change.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Report what a workload's policies would deny
  kubectl netenf promote deployment/web -n shop --dir policies

  # Show the preflight without changing anything
  kubectl netenf promote deployment/web --protect -n shop --dir policies --dry-run

  # Protect a workload, and accept that uncovered connections are denied
  kubectl netenf promote sts/db -n shop --protect --accept-uncovered all --dir policies")]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    /// Promote all proposals of the namespace and, with --protect, all monitoring policies
    #[arg(long, conflicts_with = "names")]
    all: bool,
    /// Report connections that the policy would deny (the default)
    #[arg(long, conflicts_with = "protect")]
    monitor: bool,
    /// Deny connections that the policy does not allow
    #[arg(long)]
    protect: bool,
    /// The cluster's objects, whose policies count in the preflight: a file, a folder or -
    /// (repeatable)
    #[arg(long, value_name = "PLACE", requires = "protect")]
    cluster_state: Vec<PathBuf>,
    /// Minimum recorded time for --protect
    #[arg(long, value_name = "TIME", default_value = "24h", value_parser = clock::parse_seconds)]
    min_window: i64,
    /// Time without new rules that --protect requires
    #[arg(long, value_name = "TIME", default_value = "1h", value_parser = clock::parse_seconds)]
    quiet_period: i64,
    #[arg(long, value_name = "ITEM", requires = "protect", value_delimiter = ',', value_parser = accept_parser(), help = accept_help())]
    accept: Vec<CheckName>,
    /// Uncovered items that may be denied: their IDs, or all
    #[arg(long, value_name = "ID", value_delimiter = ',')]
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
    /// Write the policies as manifests to this folder, and leave it to you to apply them
    #[arg(long, value_name = "DIR", conflicts_with_all = ["revert_after", "dry_run"])]
    gitops: Option<PathBuf>,
    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
    #[command(flatten)]
    dry_run: DryRunArgs,
    /// Output: json (the preflight)
    #[arg(short, long, value_enum, value_name = "FORMAT")]
    output: Option<JsonFormat>,
}

/// The policy that an object becomes, and its preflight.
struct Plan<'a> {
    stored: &'a Stored,
    /// The stored object, with the uncovered items that the user accepted.
    object: Resource,
    policy: Resource,
    items: Vec<Check>,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let global = &global.with_store()?;
    if args.revert_after.is_some() && global.cluster.is_none() {
        return Err(CommandError::usage("--revert-after needs the agent, and a folder has none")
            .with_hint("run the command on a cluster, without --dir"));
    }
    let session = Session::open_for_change(global, "promote", args.dry_run.mode)?;
    let found =
        args.selection.find_for_change(&session, global, args.all || global.cluster.is_some())?;
    args.check_ids(&found)?;
    if found.is_empty() {
        report("nothing to promote; kubectl netenf learn creates proposals");
    }
    let mut plans = Vec::new();
    let mut refusals = Vec::new();
    for stored in found {
        if let Some(note) = args.reason_to_skip(&stored.object) {
            report(&escaped(&format!("{} {note}", stored.object.key())));
            continue;
        }
        match args.plan(&session, stored) {
            Ok(plan) => plans.push(plan),
            Err(error) => refusals.push(error),
        }
    }
    if args.protect && !plans.is_empty() {
        if let Some(review) = &global.review {
            refuse_new_violations(&session, &review.before)?;
        }
        let (state, index) = session.recorded_traffic(&args.cluster_state, global)?;
        warn_unseen_denials(global);
        args.run_preflight(&session, &state, &ClusterChecks::new(&index), &mut plans);
    }
    report_preflight(global, args, &plans)?;
    refusals.iter().for_each(output::report_error);
    // One refusal prevents all changes to protect mode; changes to monitor mode are still made.
    if refusals.is_empty() || !args.protect {
        match &args.gitops {
            Some(folder) => args.write_manifests(folder, &plans)?,
            None => args.write(global, &session, plans)?,
        }
    }
    session.await_agent(global, if refusals.is_empty() { Exit::Done } else { Exit::Negative })
}

/// The help of `--accept`, with its values.
fn accept_help() -> String {
    format!(
        "Preflight checks to accept if they fail: {}",
        CheckName::ACCEPTED_BY_NAME.map(CheckName::as_str).join(", ")
    )
}

fn accept_parser() -> impl TypedValueParser<Value = CheckName> {
    PossibleValuesParser::new(CheckName::ACCEPTED_BY_NAME.map(CheckName::as_str)).try_map(|name| {
        let mut checks = CheckName::ACCEPTED_BY_NAME.into_iter();
        checks.find(|check| check.as_str() == name).ok_or("not a check")
    })
}

// === impl Args ===

impl Args {
    fn mode(&self) -> Mode {
        if self.protect { Mode::Protect } else { Mode::Monitor }
    }

    /// A note if the object is ignored, is in the requested mode already, or protects.
    fn reason_to_skip(&self, object: &Resource) -> Option<&'static str> {
        if object.is_ignored() && self.selection.names.is_empty() {
            return Some("is ignored; name it to promote it");
        }
        match (object.as_policy()?.spec.mode, self.mode()) {
            (Mode::Monitor, Mode::Monitor) => {
                Some("is already in monitor mode; --protect makes it deny connections")
            }
            (Mode::Protect, Mode::Protect) => Some("is already in protect mode"),
            (Mode::Protect, Mode::Monitor) => {
                Some("is already in protect mode; kubectl netenf demote returns it to monitor mode")
            }
            (Mode::Monitor, Mode::Protect) => None,
        }
    }

    /// Builds the policy. Its preflight has only the check for rules yet.
    fn plan<'a>(&self, session: &Session, stored: &'a Stored) -> Result<Plan<'a>, CommandError> {
        refuse_unknown_fields(stored)?;
        let object = self.with_accepted(&stored.object)?;
        let (policy, rules) = match self.promoted(session, &object, DenyAll::Refuse) {
            Ok(policy) => (policy, None),
            Err(refusal) if *refusal.reason == RefusalReason::NoRules => {
                (self.promoted(session, &object, DenyAll::Accept)?, Some(self.no_rules()))
            }
            Err(refusal) => return Err(refusal.into()),
        };
        report_field_warnings(&object);
        let mut policy = Resource::from(policy);
        if self.revert_after.is_some() {
            lifecycle::set_time_limit(&mut policy, self.revert_after);
        }
        Ok(Plan { stored, object, policy, items: rules.into_iter().collect() })
    }

    /// Runs the preflight of all policies. They are promoted together or not at all, so they are
    /// evaluated together.
    fn run_preflight(
        &self,
        session: &Session,
        state: &LearnedState,
        cluster: &ClusterChecks<'_>,
        plans: &mut [Plan<'_>],
    ) {
        let index = cluster.index();
        let edges = state.edges();
        let workloads = RecordedWorkloads::new(&edges);
        // A full folder does not know the connections of all workloads.
        let is_complete = state.warning().is_none();
        let policies: Vec<Resource> = plans.iter().map(|plan| plan.policy.clone()).collect();
        let policies: Vec<&Resource> = policies.iter().collect();
        let denied = denied_traffic::find_denied(session, &policies, index, &edges);
        let cluster_state: Vec<String> =
            self.cluster_state.iter().map(|path| path.display().to_string()).collect();
        for plan in plans {
            let key = plan.policy.key();
            let is_own = |one: &&DeniedTraffic| {
                (&one.policy.0, &one.policy.1) == (&key.namespace, &key.name)
            };
            let denied: Vec<DeniedTraffic> = denied.iter().filter(is_own).cloned().collect();
            let allowing = if denied.is_empty() {
                Vec::new()
            } else {
                denied_traffic::find_allowing(session, &policies, index, &denied)
            };
            let reach = find_reach(index, &plan.policy, &edges);
            let input = PreflightInput {
                object: &plan.object,
                recorded: &state.recorded_for(&plan.object),
                denied: (!edges.is_empty()).then_some(denied.as_slice()),
                is_recorded: !is_complete || workloads.contain(&plan.object),
                index,
                cluster_state: &cluster_state,
                is_live: session.is_cluster(),
                enforcer: index.enforcer(None, plan.object.backend()),
                reach: reach.as_ref(),
                allowing: &allowing,
            };
            let mut checks = preflight::run_checks(&input, &self.requirements());
            checks.extend(unevaluated_violations(&plan.object).filter(|_| session.is_cluster()));
            checks.extend(cluster.run(&plan.object));
            preflight::accept_failures(&mut checks, &self.requirements());
            plan.items.splice(0..0, checks);
        }
    }

    fn no_rules(&self) -> Check {
        Check {
            name: CheckName::Rules,
            result: if self.deny_all { CheckResult::Accepted } else { CheckResult::Fail },
            message: "no rules: everything would be denied".to_owned(),
            hint: Some("learn longer, allow uncovered items, or accept with --deny-all".to_owned()),
            details: Vec::new(),
        }
    }

    /// Fails if an id of `--accept-uncovered` is not among the uncovered items.
    fn check_ids(&self, found: &[&Stored]) -> Result<(), CommandError> {
        let exists = |id: &str| {
            let mut items = found.iter().flat_map(|stored| stored.object.uncovered());
            id == "all" || items.any(|item| is_id_match(&item.id, id))
        };
        match self.accept_uncovered.iter().find(|id| !exists(id)) {
            None => Ok(()),
            Some(id) => Err(CommandError::negative(format!(
                "the selected policies have no uncovered item with the id {id:?}"
            ))
            .with_hint("kubectl netenf diff shows the ids")),
        }
    }

    fn requirements(&self) -> Requirements {
        Requirements {
            min_window: self.min_window,
            quiet_period: self.quiet_period,
            accept: self.accept.clone(),
        }
    }

    /// Marks the uncovered items that the user accepted.
    fn with_accepted(&self, object: &Resource) -> Result<Resource, CommandError> {
        if self.accept_uncovered.iter().any(|id| id == "all") {
            return Ok(lifecycle::accept_uncovered(object, Accepted::All)?);
        }
        // If several objects are selected, each has only some of the ids.
        let belongs_here =
            |id: &&String| object.uncovered().iter().any(|item| is_id_match(&item.id, id));
        let ids: Vec<String> = self.accept_uncovered.iter().filter(belongs_here).cloned().collect();
        if ids.is_empty() {
            Ok(object.clone())
        } else {
            Ok(lifecycle::accept_uncovered(object, Accepted::Ids(&ids))?)
        }
    }

    fn promoted(
        &self,
        session: &Session,
        object: &Resource,
        deny_all: DenyAll,
    ) -> Result<WorkloadNetworkPolicy, Refusal> {
        match object {
            Resource::Proposal(proposal) => {
                let key = object.key();
                let existing =
                    session.listing().find(&ResourceKey::policy(key.namespace, key.name));
                let existing = existing.and_then(|stored| stored.object.as_policy());
                lifecycle::promote(proposal, self.mode(), existing, deny_all)
            }
            Resource::Policy(policy) => lifecycle::set_mode(policy, self.mode(), deny_all),
        }
    }
}

/// A check that the user accepted in the review must not cover violations that came later.
fn refuse_new_violations(session: &Session, reviewed: &[Resource]) -> Result<(), CommandError> {
    for seen in reviewed {
        let current = session.listing().find(&seen.key()).map(|stored| stored.object.violations());
        let mut ids = current.into_iter().flatten().map(|violation| &violation.id);
        if let Some(id) = ids.find(|id| seen.violations().iter().all(|known| known.id != **id)) {
            return Err(CommandError::negative(format!(
                "{} has the new violation {id}",
                seen.key()
            ))
            .with_hint("check it, and promote again"));
        }
    }
    Ok(())
}

/// Fails for violations whose connections are unknown: a cluster has only those in the status.
fn unevaluated_violations(object: &Resource) -> Option<Check> {
    let truncated = object.as_policy()?.status.as_ref()?.violations_truncated.unwrap_or_default();
    let without_port = object.violations().iter().filter(|it| it.dst_port.is_none()).count();
    let count = usize::try_from(truncated).unwrap_or_default() + without_port;
    (count > 0).then(|| Check {
        name: CheckName::Traffic,
        result: CheckResult::Fail,
        message: format!("violations without a port, or cut from the full list: {count}"),
        hint: Some(
            "look for them in the exported violations; accept with --accept traffic".to_owned(),
        ),
        details: Vec::new(),
    })
}

/// Refuses an object with fields that would be lost. A misspelled selector would be missing, and the
/// rule would allow more.
fn refuse_unknown_fields(stored: &Stored) -> Result<(), CommandError> {
    let in_spec = |field: &&String| field.starts_with("spec.");
    let Some(field) = stored.unknown_fields.iter().find(in_spec) else { return Ok(()) };
    let key = stored.object.key();
    Err(CommandError::negative(format!("{key} has the unknown field {field}"))
        .with_hint(format!("correct or remove it in {}", stored.location)))
}
