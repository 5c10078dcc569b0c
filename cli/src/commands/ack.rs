//! `ack`: acknowledges violations, and removes acknowledgements.

use std::collections::BTreeMap;

use clap::ValueEnum;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_analysis::suggestion::similar_names;
use netenf_api::WorkloadNetworkPolicy;
use netenf_api::violation::MAX_REASON_LENGTH;
use netenf_policy::Selector;
use netenf_proposals::label_selector;
use netenf_proposals::lifecycle;
use netenf_proposals::lifecycle::{Acknowledgement, MIN_ID_PREFIX, is_id_match};
use netenf_store::{Change, NewRevision, Resource, ResourceKey, Stored, Verb};

use crate::args::{DryRunArgs, GlobalArgs};
use crate::clock;
use crate::error::{CommandError, Exit};
use crate::output::{self, pluralize, print, report};
use crate::wiring::session::Session;
use crate::wiring::violation::{self, EndpointFilter, Entry};

/// Acknowledge violations, so that they are no longer reported
///
/// Acknowledged connections stay denied, and new ones are only counted. To permit them, use allow.
/// IDs are those that violations prints; the first four characters are enough if they are unique.
/// Invalid IDs do not prevent changes to the others.
#[derive(Debug, clap::Args)]
#[command(override_usage = "kubectl netenf ack --reason <TEXT> [OPTIONS] <ID>...
       kubectl netenf ack --reason <TEXT> [OPTIONS] --all
       kubectl netenf ack --undo [OPTIONS] <ID>...|--all")]
#[command(after_help = "Examples:
  # Acknowledge a violation
  kubectl netenf ack vf760ecfd --reason migration --dir policies

  # Show which violations to external addresses would be acknowledged
  kubectl netenf ack --all --to world --reason updates --dir policies --dry-run

  # Remove an acknowledgement
  kubectl netenf ack vf760ecfd --undo --dir policies")]
pub(crate) struct Args {
    /// IDs of violations
    #[arg(value_name = "ID", required_unless_present_any = ["all", "selector"])]
    ids: Vec<String>,
    /// All violations, or all that match --from and --to
    #[arg(long, conflicts_with = "ids")]
    all: bool,
    /// Like --all, for the policies with these labels or pod selectors, such as app=web
    #[arg(short = 'l', long, value_name = "SELECTOR", conflicts_with = "ids", value_parser = label_selector::parse)]
    selector: Option<Selector>,
    #[command(flatten)]
    endpoints: EndpointFilter,
    /// Reason for the acknowledgement, in at most 1024 characters
    #[arg(long, value_name = "TEXT", required_unless_present = "undo", value_parser = parse_reason)]
    reason: Option<String>,
    /// Remove the acknowledgement
    #[arg(long, conflicts_with = "reason")]
    undo: bool,
    /// Do not ask for confirmation; required for --all without a terminal
    #[arg(short, long)]
    yes: bool,
    #[command(flatten)]
    dry_run: DryRunArgs,
    /// Output: name
    #[arg(short, long, value_enum, value_name = "FORMAT")]
    output: Option<Format>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Format {
    Name,
}

/// The changes to write, the lines to print, and the errors of invalid ids.
#[derive(Default)]
struct Plan {
    changes: Vec<Change>,
    records: Vec<NewRevision>,
    lines: String,
    /// The ids of the changed violations.
    changed: Vec<String>,
    errors: Vec<CommandError>,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let store = global.with_store()?;
    // An ID needs no namespace, so that of the context only limits --all.
    let global = if args.ids.is_empty() { &store } else { global };
    let namespace = global.selected_namespace();
    let endpoints = args.endpoints.patterns(global, namespace)?;
    let session = Session::open_for_change(&store, "ack", args.dry_run.mode)?;
    let mut objects: Vec<&Stored> = session.listing().objects.iter().collect();
    if let Some(selector) = &args.selector {
        objects.retain(|stored| selector.matches(&label_selector::labels(&stored.object)));
    }
    let mut entries = violation::stored_violations(&objects);
    entries.retain(|entry| endpoints.matches(entry));
    let mut plan = Plan::default();
    let selected = if args.ids.is_empty() {
        args.select_all(&entries)?
    } else {
        args.select_by_id(&session, &entries, &mut plan, namespace)
    };
    let mut by_policy: BTreeMap<ResourceKey, Vec<&Entry<'_>>> = BTreeMap::new();
    for entry in selected {
        by_policy.entry(entry.policy.object.key()).or_default().push(entry);
    }
    for (key, entries) in by_policy {
        let name = output::policy_name(&key, global.is_all_namespaces());
        args.change_policy(&session, &entries, &name, &mut plan);
    }
    session.write(plan.changes, plan.records)?;
    print(&plan.lines)?;
    if !plan.changed.is_empty() && !args.undo && args.dry_run.mode.is_none() {
        report(&format!("undo with kubectl netenf ack {} --undo", plan.changed.join(" ")));
    }
    plan.errors.iter().for_each(output::report_error);
    session.await_agent(global, if plan.errors.is_empty() { Exit::Done } else { Exit::Negative })
}

// === impl Args ===

impl Args {
    /// All violations that need a change, after the user has confirmed it.
    fn select_all<'e, 'a>(
        &self,
        entries: &'e [Entry<'a>],
    ) -> Result<Vec<&'e Entry<'a>>, CommandError> {
        let needs_change = |entry: &&Entry<'_>| entry.acknowledged.is_some() == self.undo;
        let selected: Vec<&Entry<'a>> = entries.iter().filter(needs_change).collect();
        let count = pluralize(selected.len(), "violation");
        if selected.is_empty() {
            report(
                "nothing to change; kubectl netenf violations --acknowledged lists all violations",
            );
        } else if !self.yes && self.dry_run.mode.is_none() {
            output::confirm(&if self.undo {
                format!("report {count} again")
            } else {
                format!("acknowledge {count}")
            })?;
        }
        Ok(selected)
    }

    /// The violations with the given ids, without duplicates.
    fn select_by_id<'e, 'a>(
        &self,
        session: &Session,
        entries: &'e [Entry<'a>],
        plan: &mut Plan,
        namespace: Option<&str>,
    ) -> Vec<&'e Entry<'a>> {
        let mut selected: Vec<&Entry<'a>> = Vec::new();
        for id in &self.ids {
            match find(entries, id, namespace) {
                Ok(entry) if selected.iter().any(|other| std::ptr::eq(*other, entry)) => {}
                Ok(entry) => selected.push(entry),
                Err(error) => {
                    plan.errors.push(violation::denied_by_others(session, id).unwrap_or(error));
                }
            }
        }
        selected
    }

    /// Changes the policy that contains `entries`.
    fn change_policy(
        &self,
        session: &Session,
        entries: &[&Entry<'_>],
        name: &str,
        plan: &mut Plan,
    ) {
        let [first, ..] = entries else { return };
        let Some(policy) = first.policy.object.as_policy() else { return };
        let mut policy = policy.clone();
        let mut ids = Vec::new();
        for entry in entries {
            match self.change_violation(session, &policy, entry) {
                Ok(changed) => {
                    policy = changed;
                    ids.push(entry.violation.id.as_str());
                    plan.changed.push(entry.violation.id.clone());
                    plan.lines.push_str(&self.line(&entry.violation.id, name));
                }
                Err(error) => plan.errors.push(error),
            }
        }
        if !ids.is_empty() {
            let object = Resource::from(policy);
            plan.records.push(Session::history_record(
                Verb::Acknowledge,
                &object,
                self.summary(&ids),
            ));
            plan.changes.push(first.policy.replace(object));
        }
    }

    fn change_violation(
        &self,
        session: &Session,
        policy: &WorkloadNetworkPolicy,
        entry: &Entry<'_>,
    ) -> Result<WorkloadNetworkPolicy, CommandError> {
        let id = &entry.violation.id;
        if !self.undo {
            let (author, time) = (session.author(), Time(clock::now()));
            let reason = self.reason.as_deref().unwrap_or_default();
            let acknowledgement =
                Acknowledgement { reason, author: author.as_deref(), time: &time };
            return Ok(lifecycle::acknowledge(policy, id, &acknowledgement)?);
        }
        if entry.acknowledged.is_none() {
            return Err(CommandError::negative(format!("{id} is not acknowledged"))
                .with_hint("kubectl netenf violations --acknowledged lists those that are"));
        }
        Ok(lifecycle::unacknowledge(policy, id)?)
    }

    fn line(&self, id: &str, policy: &str) -> String {
        let object = output::violation_name(id);
        let dry = self.dry_run.suffix();
        match (self.output, self.undo) {
            (Some(Format::Name), _) => format!("{object}\n"),
            (None, false) => format!("{object} acknowledged ({policy}){dry}\n"),
            (None, true) => format!("{object} no longer acknowledged ({policy}){dry}\n"),
        }
    }

    /// The summary for the history, on one line.
    fn summary(&self, ids: &[&str]) -> String {
        let ids = ids.join(", ");
        match &self.reason {
            Some(reason) => format!("acknowledged {ids}: {}", reason.replace('\n', " ")),
            None => format!("no longer acknowledged: {ids}"),
        }
    }
}

/// Finds the violation with this id, which may be a unique prefix.
fn find<'e, 'a>(
    entries: &'e [Entry<'a>],
    id: &str,
    namespace: Option<&str>,
) -> Result<&'e Entry<'a>, CommandError> {
    let id = violation::parse_id(id);
    let matches = |entry: &&'e Entry<'a>| is_id_match(&entry.violation.id, id);
    let found: Vec<&Entry<'a>> = entries.iter().filter(matches).collect();
    // With -n the policy may be in another namespace than one endpoint; prefer policies of this
    // one.
    let is_in_namespace = |entry: &&Entry<'a>| {
        namespace.is_some_and(|namespace| entry.policy.object.key().namespace == namespace)
    };
    let preferred: Vec<&Entry<'a>> = found.iter().copied().filter(is_in_namespace).collect();
    let found = if preferred.is_empty() { found } else { preferred };
    match found.as_slice() {
        [entry] => Ok(entry),
        [] if id.len() < MIN_ID_PREFIX => {
            Err(CommandError::negative(format!("the id {id:?} is too short"))
                .with_hint(format!("give at least {MIN_ID_PREFIX} characters")))
        }
        [] => Err(not_found(entries, id)),
        several => {
            let name = |entry: &&Entry<'_>| {
                let policy = output::policy_name(&entry.policy.object.key(), true);
                format!("{} of {policy}", entry.violation.id)
            };
            let names = several.iter().map(name).collect::<Vec<_>>().join(" and ");
            Err(CommandError::negative(format!("the id {id:?} is ambiguous: it matches {names}"))
                .with_hint("give more characters of the id, or the namespace with -n"))
        }
    }
}

fn not_found(entries: &[Entry<'_>], id: &str) -> CommandError {
    let error = CommandError::negative(format!("no violation has the id {id:?}"));
    match similar_names(id, entries.iter().map(|entry| entry.violation.id.as_str())).as_slice() {
        [] => error.with_hint("kubectl netenf violations --acknowledged lists the ids"),
        similar => error.with_hint(format!("did you mean {}?", similar.join(" or "))),
    }
}

/// Parses a reason, whose length the API limits.
fn parse_reason(text: &str) -> Result<String, String> {
    let length = text.chars().count();
    if text.trim().is_empty() {
        return Err("the reason is empty".to_owned());
    }
    if length > MAX_REASON_LENGTH {
        return Err(format!("{length} characters are more than the limit of {MAX_REASON_LENGTH}"));
    }
    Ok(text.to_owned())
}
