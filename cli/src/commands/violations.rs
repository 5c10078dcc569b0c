//! `violations`: lists connections that policies deny, or would deny.

use std::collections::BTreeSet;

use clap::ValueEnum;
use netenf_analysis::denied_traffic::monitored_policies;
use netenf_analysis::violation_list::{self, ListedViolation, deciding_rule};
use netenf_api::{Violation, ViolationReason};
use netenf_client::{ClientError, Connection};
use netenf_learn::classify::SkipReason;
use netenf_objects::Index;
use netenf_proposals::advice;
use netenf_proposals::connection::KeptBlocked;
use netenf_proposals::default_deny::is_for_all_pods;
use netenf_proposals::lifecycle::peer::{is_target, violation_subject};
use netenf_proposals::text::{
    Advice, Subcommand, describe_unexpected_denials, unexpected_denial_hint,
};
use netenf_store::Stored;
use netenf_workflow::{
    ConnectionKey, StoreView as _, Successes, Table, allow_into, group_drops, is_before_its_rule,
};
use netenf_workspace::Session;

use crate::args::GlobalArgs;
use crate::clock;
use crate::error::{CommandError, Exit};
use crate::output::{self, OrTemplate, escaped, pluralize, print, report, report_advice};
use crate::wiring::direct_flows::listed_drops;
use crate::wiring::drops;
use crate::wiring::endpoint_filter::EndpointFilter;
use crate::wiring::recording::{ReadRecording, Recording};
use crate::wiring::recording_report;
use crate::wiring::selection::{self, SearchResult, Selection};
use crate::wiring::watch::WatchArgs;

mod agent_drops;
mod cut;
mod direct;
mod json;
mod table;
mod watch;

/// List connections that policies deny, or would deny in protect mode
///
/// The table has one row and one ID for each connection. The other formats list the
/// violation of each policy.
///
/// By default these are the violations that the agent, or learn, stored in the policies. With
/// --input-file they are found in a recording, and nothing is written. Acknowledged violations are
/// hidden by default. With -n either endpoint can be in the namespace.
///
/// Without an agent, it lists the drops that Hubble Relay or Goldmane reports, through a port-forward.
///
/// Drops by policies of others are listed too, with the policy and its rule: as not-ours, or as
/// would-drop in an audit mode or for a staged policy. They need no folder and no cluster, and do not
/// affect the exit code.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # List the violations of a namespace
  kubectl netenf violations -n shop --dir policies

  # Compare a new recording with the policies without storing anything
  kubectl netenf violations --input-file flows.jsonl --cluster-state state.yaml --dir policies

  # Find the policies that drop connections in a recording
  kubectl netenf violations --input-file flows.jsonl --cluster-state state.yaml

  # For CI: exit with 1 if there were violations in the last 24 hours
  kubectl netenf violations --since 24h --exit-code --dir policies")]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    #[command(flatten)]
    recording: Recording,
    /// Only violations since a time (RFC 3339) or within an age (5m, 2h, 3d)
    #[arg(long, value_name = "TIME")]
    since: Option<String>,
    #[command(flatten)]
    endpoints: EndpointFilter,
    /// Also show acknowledged violations, with a STATE column
    #[arg(long)]
    acknowledged: bool,
    /// Exit with 1 if a violation is listed, if no policy is selected, or if none applied to any flow of the recording; exit with 3 if a violation may be missing
    #[arg(long, conflicts_with = "watching")]
    exit_code: bool,
    #[command(flatten)]
    watch: WatchArgs,
    /// Print no column titles
    #[arg(long)]
    no_headers: bool,
    /// Output: table, wide, json, yaml, name or a template
    #[arg(short, long, value_enum, default_value_t = Format::Table, value_name = "FORMAT")]
    #[arg(value_parser = OrTemplate(Format::Json))]
    output: Format,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Format {
    Table,
    Wide,
    Json,
    Yaml,
    Name,
}

/// What the policies or a recording show.
#[derive(Default)]
struct Found<'a> {
    entries: Vec<ListedViolation<'a>>,
    /// The denials by policies of others.
    denials: Vec<Violation>,
    /// The distinct connections of the recording.
    connections: usize,
    /// Those to which no policy applied, if there is no violation.
    without_policy: usize,
    /// The time that the flows cover, as the end of a sentence.
    period: String,
    /// Whether a violation may be missing, because something was not read or judged.
    is_incomplete: bool,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let global = &args.with_store(global)?;
    let since =
        args.since.as_deref().map(|text| clock::parse_time(text, clock::now())).transpose()?;
    // Without names, -n selects violations by either endpoint, so search policies of all
    // namespaces.
    let is_named = !args.selection.names.is_empty();
    let endpoints =
        args.endpoints.patterns(global, global.selected_namespace().filter(|_| !is_named))?;
    let scope = GlobalArgs { all_namespaces: global.all_namespaces || !is_named, ..global.clone() };
    let is_recent = |violation: &Violation| {
        let last = violation.last_seen.0.as_nanosecond();
        since.is_none_or(|since| last >= i128::from(since.0))
    };
    let source = args.direct_source(global)?;
    let is_watched = |drop: &Violation| {
        endpoints.matches_violation(drop, None) && is_recent(drop) && args.selects_denial(drop, &[])
    };
    if let Some(source) = source.as_ref().filter(|_| args.watch.is_given()) {
        args.selection.check_names(&[], &scope)?;
        return args.follow_drops(global, source, is_watched);
    }
    if args.watch.is_given() {
        let is_selected = |entry: &ListedViolation<'_>| {
            (args.selection.matches(entry.policy, &scope)
                || args.selection.names_subject_of(&entry.violation, &scope))
                && endpoints.matches(entry)
                && is_recent(&entry.violation)
        };
        return args.follow(global, &scope, is_selected, is_watched);
    }
    let session = args.open(global, source.is_some())?;
    let (search, found) = args.search(global, &scope, &session)?;
    let Found { mut entries, mut denials, without_policy, connections, mut period, is_incomplete } =
        found;
    if let Some(source) = &source {
        (denials, period) = args.recent_drops(source)?;
    }
    let has_violations = !entries.is_empty() || !denials.is_empty();
    entries.retain(|entry| endpoints.matches(entry) && is_recent(&entry.violation));
    denials.retain(|denial| {
        endpoints.matches_violation(denial, None)
            && is_recent(denial)
            && args.selects_denial(denial, &search.objects)
    });
    if let Some(source) = &source {
        listed_drops::add(source.cluster(), &denials);
    }
    // The other formats and the exit code are about the violation of each policy.
    let kept_blocked = if args.is_for_people() && !args.exit_code && !args.recording.is_given() {
        KeptBlocked::of(session.objects().iter().map(|stored| &stored.object))
    } else {
        KeptBlocked::default()
    };
    let hidden =
        if args.acknowledged { 0 } else { remove_acknowledged(&mut entries, &kept_blocked) };
    print(&args.text(global, &entries, &denials)?)?;
    args.report_hints(&entries);
    args.report_drop_hint(&denials);
    args.report_totals(&entries, &denials);
    let is_empty_recording =
        args.exit_code && args.recording.is_given() && connections == 0 && !has_violations;
    let is_unchecked = is_empty_recording || (without_policy > 0 && without_policy == connections);
    if is_unchecked {
        let level = if args.exit_code { "error: " } else { "" };
        report(&format!(
            "{level}no policy applied to any flow, so nothing was checked\nhint: for another environment, use the policies of export --form wnp --map-namespace",
        ));
    } else if without_policy > 0 {
        report(&format!(
            "no violations found in this recording, but no policy applied to {without_policy} of its {connections} distinct connections"
        ));
    } else if hidden > 0 {
        let hidden = pluralize(hidden, "acknowledged connection");
        report(&format!("hidden: {hidden}; --acknowledged also shows these"));
    } else if entries.is_empty() && denials.is_empty() && search.missing.is_empty() {
        selection::report_empty_namespace(global, session.listing().objects.iter());
        report_advice(if has_violations {
            format!("no violations found that match the filters{period}").into()
        } else if source.is_some() {
            format!("no drops found in the recent flows{period}; --watch waits for new ones").into()
        } else {
            args.no_violations_message(global, &search.objects, &period)
        });
    }
    let has_rows = args.is_for_people() && (hidden > 0 || !entries.is_empty());
    if !args.recording.is_given() && (has_rows || !has_violations) {
        report_uncovered(&search.objects, &entries);
    }
    let lacks_policy = entries.is_empty() && args.lacks_policy(global, &search.objects, &session);
    let exit = if args.exit_code && (is_unchecked || lacks_policy || !entries.is_empty()) {
        Exit::Negative
    } else {
        args.judge_empty_list(global, is_incomplete)
    };
    Ok(session.fail_if_unreadable(search.report_missing(exit)))
}

// === impl Args ===

impl Args {
    /// Opens the store, if there is one. Drops from a direct source need none.
    fn open(&self, global: &GlobalArgs, has_source: bool) -> Result<Session, CommandError> {
        let workspace = &global.workspace();
        let mut session = if has_source {
            Session::open_if_installed(workspace, &mut Vec::new())?
                .unwrap_or_else(|| Session::without_store(workspace))
        } else if global.cluster.is_none() && global.folder().is_none() {
            Session::without_store(workspace)
        } else {
            Session::open(workspace)?
        };

        session.add_neighbors();
        if self.acknowledged && !has_source {
            session.add_recent_use();
        }
        Ok(session)
    }

    /// The flags with the folder or the cluster. A recording needs neither.
    fn with_store(&self, global: &GlobalArgs) -> Result<GlobalArgs, CommandError> {
        if !self.recording.is_given() || global.folder().is_some() {
            return global.with_store();
        }
        let has_policies = match Connection::open(&global.kube.options()) {
            Err(ClientError::NoCluster) => false,
            cluster => cluster?.serves_our_resources().unwrap_or_else(|error| {
                report(&escaped(&format!(
                    "netenf's policies in the cluster are left out: {error}"
                )));
                false
            }),
        };
        if has_policies { global.with_store() } else { Ok(global.clone()) }
    }

    /// Whether `--exit-code` has no policy to check, which is reported. A default-deny or a boundary also checks the
    /// `selected` proposals of its namespace.
    fn lacks_policy(&self, global: &GlobalArgs, selected: &[&Stored], session: &Session) -> bool {
        if !self.exit_code {
            return false;
        }
        let closed = session.objects().iter().filter(|stored| is_for_all_pods(&stored.object));
        let closed: BTreeSet<_> = closed.map(|stored| stored.object.key().namespace).collect();
        let is_checked = |Stored { object, .. }: &&Stored| {
            let namespace = object.key().namespace;
            // Without names, the policies of all namespaces are searched for the selected one.
            let is_wanted = !self.selection.names.is_empty() || global.scope().contains(&namespace);
            is_wanted && (object.as_policy().is_some() || closed.contains(&namespace))
        };
        if selected.iter().any(is_checked) {
            return false;
        }
        report("error: no policy is selected, so --exit-code checks nothing");
        true
    }

    /// With `--exit-code`, a list without violations passes only if none can be missing.
    fn judge_empty_list(&self, global: &GlobalArgs, is_incomplete: bool) -> Exit {
        if !self.exit_code {
            return Exit::Done;
        }
        let cause = if is_incomplete {
            "some flows were lost, not read or not judged"
        } else if !self.recording.is_given() && global.workspace().lacks_agent() {
            "no agent runs that finds them"
        } else {
            return Exit::Done;
        };
        report(&format!("error: violations may be missing, because {cause}"));
        Exit::Failed
    }

    /// Counts the violations of a recording, and the denials that the format leaves out.
    fn report_totals(&self, entries: &[ListedViolation<'_>], denials: &[Violation]) {
        if self.recording.is_given() && !entries.is_empty() {
            report(&format!("listed: {}", total(entries)));
        }
        if self.output == Format::Name && !denials.is_empty() {
            let denials = pluralize(denials.len(), "denial");
            report(&format!(
                "not listed: {denials} by policies of others, which have no violation"
            ));
        }
    }

    /// Says what to do about the violations of our policies.
    fn report_hints(&self, entries: &[ListedViolation<'_>]) {
        let active = entries.iter().filter(|entry| entry.acknowledged.is_none());
        let mut active = active.map(|entry| &*entry.violation);
        if let Some(denials) = describe_unexpected_denials(active.clone()) {
            report_advice(advice![format!("{denials}\nhint: "), unexpected_denial_hint()]);
            if self.recording.is_given() {
                report_advice(advice![
                    "hint: flows needs the same --input-file, and ack needs ",
                    Subcommand::Learn,
                    " with it first"
                ]);
            }
        }
        if self.is_for_people()
            && !self.recording.is_given()
            && active.any(|violation| violation.reason == ViolationReason::NoRule)
        {
            report_advice(advice![
                "hint: ",
                Subcommand::Allow.with(["ID"]),
                " allows a connection, and ",
                Subcommand::Ack.with(["ID", "--reason", "TEXT"]),
                " keeps it blocked"
            ]);
        }
    }

    /// Says what to do about drops by policies of others.
    fn report_drop_hint(&self, drops: &[Violation]) {
        if !self.is_for_people() {
            return;
        }
        let (unexplained, drops): (Vec<_>, Vec<_>) =
            drops.iter().partition(|drop| drop.is_unexplained());
        if unexplained.iter().any(|drop| !drop.lacks_endpoints()) {
            report(
                "note: no-known-policy may be the node's firewall, a pod that the network plugin did not know yet, or a policy that was fixed since",
            );
        }
        let is_unnamed = drops.iter().any(|drop| drop.decided_by.is_none());
        if is_unnamed && self.recording.is_given() {
            report(if self.recording.state.has_files() {
                "note: an unknown policy is missing from these objects, or is one of netenf's own, which need their folder or cluster"
            } else {
                "hint: add --cluster-state with the cluster's policies, to see which one decides"
            });
        }
        let (by_rule, others): (Vec<_>, Vec<_>) =
            group_drops(drops).into_iter().filter(|connection| !connection.is_scan()).partition(
                |connection| connection.members.iter().any(|drop| deciding_rule(drop).is_some()),
            );
        if !others.is_empty() {
            let command = allow_into("ID").with(self.recording.flags());
            report_advice(advice!["hint: to fix your policy files, run ", command]);
        }
        if !by_rule.is_empty() {
            report("hint: where a rule denies, only a change of that rule allows the connection");
        }
    }

    fn is_for_people(&self) -> bool {
        self.output == Format::Table && !self.no_headers
    }

    /// The selected objects, and the violations of these and of the named workloads.
    fn search<'a>(
        &self,
        global: &GlobalArgs,
        scope: &GlobalArgs,
        session: &'a Session,
    ) -> Result<(SearchResult<'a>, Found<'a>), CommandError> {
        let stored = &*session.listing().objects;
        let objects: Vec<_> =
            stored.iter().filter(|stored| self.selection.matches(stored, scope)).collect();
        let selected: BTreeSet<_> = objects.iter().map(|stored| stored.object.key()).collect();

        // A workload without policies of its own has its violations in the default-deny.
        let is_named = |violation: &Violation| {
            self.selection.names_subject_of(violation, scope)
                || self.selects_denial(violation, &objects)
        };
        let is_needed = |Stored { object, .. }: &&Stored| {
            selected.contains(&object.key())
                || (self.selection.is_given()
                    && (object.target_ref().is_none() || object.listed_violations().any(is_named)))
        };
        let mut policies: Vec<_> = stored.iter().filter(is_needed).collect();
        policies.sort_by_key(|stored| stored.object.key());
        let mut found = self.entries(global, session, &policies)?;
        found.entries.retain(|entry| {
            selected.contains(&entry.policy.object.key()) || is_named(&entry.violation)
        });

        let listed: Vec<_> = found.entries.iter().map(|entry| &*entry.violation).collect();
        let search = self.selection.search_beside(stored, &listed, scope)?;
        Ok((search, found))
    }

    /// The violations of the policies among `objects`, and the denials by policies of others.
    fn entries<'a>(
        &self,
        global: &GlobalArgs,
        session: &Session,
        objects: &[&'a Stored],
    ) -> Result<Found<'a>, CommandError> {
        if !self.recording.is_given() {
            let mut entries = violation_list::stored_violations(objects);
            let (cut, is_incomplete) = self.cut_violations(session, objects);
            entries.extend(cut);
            let denials = session.denied_by_others()?;
            return Ok(Found { entries, denials, is_incomplete, ..Found::default() });
        }
        let index = self.recording.index()?;
        let read = self.recording.learn(Some(session), &index, Ok)?;
        let has_unreadable = read.has_unreadable();
        let ReadRecording { mut learner, summary, .. } = read;
        learner.close_connections();
        let mut outcome = learner.result();
        let policies = monitored_policies(session.objects());
        let found = session.find_violations(&policies, &mut outcome, &index);
        let successes = Successes::of(&outcome, found.values().flatten());
        let mut entries = violation_list::recorded_violations(objects, found);
        entries.retain_mut(|ListedViolation { policy, violation, acknowledged }| {
            let Some(policy) = policy.object.as_policy() else { return true };
            acknowledged.take_if(|known| successes.ends_acknowledgement(policy, known, violation));
            !is_before_its_rule(policy, violation) && !successes.has_recovered(policy, violation)
        });
        // Without a policy of ours, only flows that are missing matter.
        let has_store = global.cluster.is_some() || global.folder().is_some();
        if has_store
            || outcome.denials.is_empty()
            || outcome.funnel.errors + outcome.funnel.lost > 0
        {
            recording_report::report_funnel(&outcome.funnel, &summary);
        } else {
            drops::report_unknown_verdicts(&outcome);
        }
        recording_report::report_missing_owners(&index);
        recording_report::report_unknown_workloads(&outcome, &index);
        let (denials, differences) = violation_list::denials_by_others(&policies, &outcome, &index);
        crate::output::report_diagnostics(differences.iter());
        let is_clean = entries.is_empty() && !policies.is_empty();
        let without_policy =
            if is_clean { violation_list::count_without_policy(&policies, &outcome) } else { 0 };
        let is_skipped = |reason: SkipReason| outcome.funnel.skipped.contains_key(reason.name());
        let is_incomplete = has_unreadable
            || outcome.funnel.lost > 0
            || is_skipped(SkipReason::UnknownVerdict)
            || is_skipped(SkipReason::Limit);
        Ok(Found {
            is_incomplete,
            entries,
            denials,
            without_policy,
            connections: outcome.edges.len(),
            period: drops::period(&outcome),
        })
    }

    /// The message if nothing is listed, with the next command if one helps.
    fn no_violations_message(
        &self,
        global: &GlobalArgs,
        objects: &[&Stored],
        period: &str,
    ) -> Advice {
        let has_policies = objects.iter().any(|stored| stored.object.as_policy().is_some());
        match (has_policies, self.recording.is_given()) {
            (false, true) if global.cluster.is_none() && global.folder().is_none() => {
                format!("no drops found in this recording{period}").into()
            }
            (true, true) => "no violations found in this recording".into(),
            (true, false) if global.cluster.is_some() => "no violations found".into(),
            (true, false) => {
                advice![
                    "no violations found; --input-file finds those of a recording, ",
                    Subcommand::Learn,
                    " stores them"
                ]
            }
            (false, _) => {
                advice![
                    "no violations found, as there are no policies; ",
                    Subcommand::Promote.with(["WORKLOAD"]),
                    " creates them"
                ]
            }
        }
    }

    /// Whether the names and the direction of the command line select a denial: it must be of the
    /// same workload and direction as one of `objects`.
    fn selects_denial(&self, denial: &Violation, objects: &[&Stored]) -> bool {
        if !self.selection.is_given() {
            return self.selection.direction.is_none_or(|it| it.direction() == denial.direction);
        }
        let subject = violation_subject(denial);
        objects.iter().any(|stored| {
            let object = &stored.object;
            object.direction() == Some(denial.direction)
                && subject.namespace.as_ref() == Some(&object.key().namespace)
                && object.target_ref().is_some_and(|target| is_target(target, subject))
        })
    }

    fn text(
        &self,
        global: &GlobalArgs,
        entries: &[ListedViolation<'_>],
        denials: &[Violation],
    ) -> Result<String, CommandError> {
        Ok(match self.output {
            Format::Table | Format::Wide => {
                self.table(global, entries, denials).next_rows(!self.no_headers, &mut Vec::new())
            }
            Format::Json => output::json(&json::list(entries, denials))?,
            Format::Yaml => output::yaml_value(&json::list(entries, denials))?,
            Format::Name => entries
                .iter()
                .map(|entry| output::violation_name(&entry.violation.id) + "\n")
                .collect(),
        })
    }
}

/// Reports the connections that the policies have taken over from their proposals without a rule.
/// They are no violations until they are seen again, but protect mode blocks them too.
fn report_uncovered(objects: &[&Stored], shown: &[ListedViolation<'_>]) {
    let shown = Table::of_violations(shown).questions();
    let shown: BTreeSet<_> = shown.iter().map(netenf_workflow::Connection::id).collect();
    let objects = objects.iter().map(|stored| &stored.object);
    let policies = objects.filter(|object| object.as_policy().is_some());
    let questions = Table::listed(policies, &Index::default()).questions();
    let count = questions
        .iter()
        .filter(|connection| !connection.is_violation() && !shown.contains(connection.id()))
        .count();
    if count > 0 {
        let connections = pluralize(count, "earlier connection");
        report_advice(advice![
            format!("note: the policies have no rule for {connections}; see "),
            Subcommand::Diff
        ]);
    }
}

fn connection_of(entry: &ListedViolation<'_>) -> ConnectionKey {
    ConnectionKey::of_violation(&entry.policy.object, &entry.violation)
}

/// Removes acknowledged violations, and returns the number of their connections.
fn remove_acknowledged(
    entries: &mut Vec<ListedViolation<'_>>,
    kept_blocked: &KeptBlocked,
) -> usize {
    let removed = entries.extract_if(.., |entry| {
        entry.acknowledged.is_some()
            || kept_blocked.contains_violation(&entry.policy.object, &entry.violation)
    });
    Table::of_violations(&removed.collect::<Vec<_>>()).questions().len()
}

/// The number of violations, and of the connections that their counts add up to.
fn total(entries: &[ListedViolation<'_>]) -> String {
    let connections = entries.iter().map(|entry| entry.violation.count).sum::<i64>();
    let connections = usize::try_from(connections).unwrap_or_default();
    let violations = pluralize(entries.len(), "violation");
    format!("{violations} with {}", pluralize(connections, "connection"))
}
