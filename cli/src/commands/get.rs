//! `get`: lists proposals and policies.

use clap::ValueEnum;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ListMeta, Time};
use netenf_api::{ConditionType, Mode, Provenance, RuleEvidence};
use netenf_proposals::advice;
use netenf_proposals::lifecycle::{State, count_rules, end_of_trial, has_time_limit};
use netenf_proposals::text::{Subcommand, format_duration};
use netenf_store::{Resource, Stored};
use netenf_workspace::Session;
use serde::Serialize;

use crate::args::GlobalArgs;
use crate::clock;
use crate::error::{CommandError, Exit};
use crate::output::{self, OrTemplate, Table, print, report, report_advice};
use crate::wiring::selection::Selection;
use crate::wiring::watch::WatchArgs;

mod tree;

/// List proposals and policies
///
/// STATE is learning (no rules yet, or new rules within the last hour of the recording), stable (no
/// new rules in that hour), ignored, monitor or protect. NEW counts the rules of that hour. UNCOVERED counts
/// the connections that no rule allows; kept-blocked(N) are those that a user chose to leave denied.
/// BLOCKED counts the denied attempts that nobody has decided, and TRIAL is the time left to confirm.
/// For protect(not-enforced), the condition Enforced in -o yaml has the cause; without it, no agent runs.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # List everything in all namespaces
  kubectl netenf get --dir policies

  # List the proposals and policies of a workload with more columns
  kubectl netenf get deployment/web -n shop --dir policies -o wide

  # Print the objects of a namespace as a Kubernetes List
  kubectl netenf get -n shop --dir policies -o json")]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    /// Show only objects in this state (repeatable)
    #[arg(long, value_name = "STATE", value_parser = State::ALL.map(State::as_str))]
    state: Vec<String>,
    #[command(flatten)]
    watch: WatchArgs,
    #[command(flatten)]
    tree: tree::TreeArgs,
    /// Print no column titles
    #[arg(long)]
    no_headers: bool,
    /// Output: wide, json, yaml, name, tree or a template
    #[arg(short, long, value_enum, value_name = "FORMAT")]
    #[arg(value_parser = OrTemplate(Format::Json))]
    output: Option<Format>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Format {
    Wide,
    Json,
    Yaml,
    Name,
    Tree,
}

/// The output of `-o json`, as kubectl has it.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct List<T> {
    api_version: &'static str,
    kind: &'static str,
    metadata: ListMeta,
    items: Vec<T>,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    args.check_tree_flags()?;
    let global = &global.with_store()?;
    if args.watch.is_given() {
        return args.follow(global).map(|()| Exit::Done);
    }
    let mut session = Session::open_namespace(&global.workspace())?;
    // The objects of other namespaces give the hint for an empty one.
    let needs_others = args.selection.names_a_namespace() || session.listing().objects.is_empty();
    if needs_others && !session.has_all_namespaces() {
        session = Session::open(&global.workspace())?;
    }
    if matches!(args.output, None | Some(Format::Wide | Format::Tree)) {
        session.add_recent_use();
    }
    let mut search = args.selection.search([&*session.listing().objects], global)?;
    let mut found = std::mem::take(&mut search.objects);
    found.retain(|stored| args.has_state(stored));
    print(&args.text(global, &found, &mut Vec::new())?)?;
    if found.is_empty() && search.missing.is_empty() {
        report_advice(advice![
            "nothing found; ",
            Subcommand::Learn,
            " creates proposals, ",
            Subcommand::Status,
            " shows what was seen"
        ]);
    }
    Ok(session.fail_if_unreadable(search.report_missing(Exit::Done)))
}

// === impl Args ===

impl Args {
    fn check_tree_flags(&self) -> Result<(), CommandError> {
        let is_tree = self.output == Some(Format::Tree);
        if is_tree && self.watch.is_given() {
            return Err(CommandError::usage("-o tree cannot be watched").with_hint("use -o wide"));
        }
        if !is_tree && self.tree.has_filter() {
            return Err(
                CommandError::usage("--from and --to filter the tree").with_hint("add -o tree")
            );
        }
        Ok(())
    }

    fn has_state(&self, stored: &Stored) -> bool {
        let state = State::of(&stored.object).as_str();
        self.state.is_empty() || self.state.iter().any(|wanted| wanted == state)
    }

    /// Prints objects when they change, and reports those that are deleted.
    fn follow(&self, global: &GlobalArgs) -> Result<(), CommandError> {
        let all_namespaces = global.all_namespaces || self.selection.names_a_namespace();
        let watched = GlobalArgs { all_namespaces, ..global.clone() };
        let is_selected =
            |stored: &Stored| self.selection.matches(stored, global) && self.has_state(stored);
        let mut widths = Vec::new();
        let check = |objects: &[Stored]| self.selection.check_names(objects, global);
        self.watch.follow(&watched, check, |update| {
            for (key, stored) in &update.before {
                if is_selected(stored) && !update.after.contains_key(key) {
                    report(&output::escaped(&format!("{key} deleted")));
                }
            }
            let changed: Vec<&Stored> =
                update.after.values().filter(|it| is_selected(it)).collect();
            print(&self.text(global, &changed, &mut widths)?)
        })
    }

    /// Formats objects. `widths` are those of the rows that were printed before.
    fn text(
        &self,
        global: &GlobalArgs,
        found: &[&Stored],
        widths: &mut Vec<usize>,
    ) -> Result<String, CommandError> {
        let objects = found.iter().map(|stored| &stored.object);
        let is_named = matches!(found, [only] if self.selection.is_name_of(only));
        match self.output {
            None | Some(Format::Wide) => {
                Ok(self.table(global, found).next_rows(!self.no_headers, widths))
            }
            Some(Format::Json) if self.watch.is_given() || (is_named && output::has_template()) => {
                objects.map(output::json_line).collect()
            }
            Some(Format::Json) => output::json(&List {
                api_version: "v1",
                kind: "List",
                metadata: ListMeta::default(),
                items: objects.collect(),
            }),
            Some(Format::Yaml) if self.watch.is_given() => {
                objects.map(|object| Ok(output::yaml(object)? + output::YAML_SEPARATOR)).collect()
            }
            Some(Format::Yaml) => output::yaml_documents(objects.cloned()),
            Some(Format::Tree) => self.tree.text(objects, global.selected_namespace()),
            Some(Format::Name) => Ok(objects
                .map(|object| output::object_name(&object.key(), global.is_all_namespaces()) + "\n")
                .collect()),
        }
    }

    fn table(&self, global: &GlobalArgs, found: &[&Stored]) -> Table {
        let wide = self.output == Some(Format::Wide);
        let namespaced = global.is_all_namespaces();
        let mut titles = vec!["NAME", "STATE", "RULES", "UNCOVERED", "NEW", "LAST-SEEN", "AGE"];
        if namespaced {
            titles.insert(0, "NAMESPACE");
        }
        if wide {
            titles.extend(["WORKLOAD", "DIRECTION", "BACKEND", "VIOLATIONS", "GAPS"]);
        }
        // Rows that a watch prints later have to fit the first titles.
        let has_manifests = !self.watch.is_given() && found.iter().any(|it| it.object.is_derived());
        if has_manifests {
            titles.extend(["NOT-SEEN", "NOT-DECLARED"]);
        }
        let has_denials = !self.watch.is_given()
            && found
                .iter()
                .any(|Stored { object, .. }| has_time_limit(object) || blocked(object) > 0);
        if has_denials {
            titles.extend(["BLOCKED", "TRIAL"]);
        }
        let mut table = Table::new(&titles);
        for stored in found {
            let mut row = row(&stored.object);
            if namespaced {
                row.insert(0, stored.object.key().namespace);
            }
            if wide {
                row.extend(wide_cells(&stored.object));
            }
            if has_manifests {
                row.extend(manifest_cells(&stored.object));
            }
            if has_denials {
                row.extend(denial_cells(&stored.object));
            }
            table.row(row);
        }
        table
    }
}

fn row(object: &Resource) -> Vec<String> {
    let rules: Vec<&RuleEvidence> = object.evidence().iter().filter(|rule| !rule.refused).collect();
    let last = rules.iter().filter_map(|rule| rule.last_seen.as_ref()).max_by_key(|time| time.0);
    let uncovered_last = object.uncovered().iter().filter_map(|item| item.last_seen.as_ref());
    let seen = last.into_iter().chain(uncovered_last).max_by_key(|time| time.0);
    let new = last.map_or(0, |last| {
        let recent = |rule: &&&RuleEvidence| {
            rule.first_seen
                .as_ref()
                .is_some_and(|first| last.0.as_second() - first.0.as_second() < 3600)
        };
        if State::of(object) == State::Learning { rules.iter().filter(recent).count() } else { 0 }
    });
    let since = object.learned_period().0.or(object.metadata().creation_timestamp.as_ref());
    vec![
        object.key().name,
        state(object).to_owned(),
        count_rules(object).to_string(),
        uncovered(object),
        if new > 0 { format!("+{new}") } else { "0".to_owned() },
        age(seen),
        age(since),
    ]
}

/// Without a time the cell is empty: nothing was seen, or nothing was learned.
fn age(time: Option<&Time>) -> String {
    if time.is_some() { clock::age(time) } else { String::new() }
}

/// The state, with a mark if the spec says protect and the cluster does not follow it.
fn state(object: &Resource) -> &'static str {
    let is_in_cluster = object.metadata().uid.is_some();
    let enforced = object.condition(ConditionType::Enforced.as_str());
    let is_unenforced = enforced.map_or(is_in_cluster, |condition| condition.status == "False");
    match State::of(object) {
        State::Promoted(Mode::Protect) if is_unenforced => "protect(not-enforced)",
        state => state.as_str(),
    }
}

/// The number of open uncovered items, and of those that a user accepted.
fn uncovered(object: &Resource) -> String {
    let accepted = object.uncovered().iter().filter(|item| item.accepted).count();
    match (object.uncovered().len() - accepted, accepted) {
        (open, 0) => open.to_string(),
        (0, accepted) => format!("kept-blocked({accepted})"),
        (open, accepted) => format!("{open}+kept-blocked({accepted})"),
    }
}

/// The numbers of declared rules without traffic, and of observed rules that no manifest declares.
fn manifest_cells(object: &Resource) -> [String; 2] {
    let count = |is_counted: fn(&RuleEvidence) -> bool| {
        let count =
            object.evidence().iter().filter(|rule| !rule.refused && is_counted(rule)).count();
        if object.is_derived() { count.to_string() } else { String::new() }
    };
    [
        count(|rule| rule.provenance == Provenance::Declared && rule.count == 0),
        count(|rule| rule.provenance == Provenance::Observed && rule.declared_by.is_empty()),
    ]
}

/// The number of attempts that the policy has blocked, and that nobody has decided.
fn blocked(object: &Resource) -> i64 {
    let blocked = object.violations().iter().filter(|violation| violation.action == Mode::Protect);
    blocked.map(|violation| violation.count).fold(0, i64::saturating_add)
}

/// That number, and the time until the end of the trial.
fn denial_cells(object: &Resource) -> [String; 2] {
    let left = end_of_trial(object).map(|end| (end.as_second() - clock::now().as_second()).max(0));
    [
        object.as_policy().map_or_default(|_| blocked(object).to_string()),
        left.map_or_default(format_duration),
    ]
}

fn wide_cells(object: &Resource) -> Vec<String> {
    let workload = object.target_ref().map(output::workload);
    let violations = object.as_policy().map(|policy| {
        policy.status.as_ref().map_or(0, |status| status.active_violation_count).to_string()
    });
    let gaps = object.gaps().len();
    vec![
        workload.unwrap_or_default(),
        object.direction().map_or_default(|direction| direction.to_string().to_lowercase()),
        object.backend().to_string(),
        violations.unwrap_or_default(),
        if gaps > 0 { format!("partial({gaps})") } else { "0".to_owned() },
    ]
}
