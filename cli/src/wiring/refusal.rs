//! Reports what stands between policies and their enforcement. A refusal leaves standard output empty.

use std::collections::BTreeSet;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use netenf_analysis::preflight::{Check, CheckName, CheckResult};
use netenf_store::ResourceKey;
use netenf_workflow::{Level, NamespacePlan, UserMessage};

use super::connections::Undecided;
use super::{StateArgs, requests};
use crate::error::CommandError;
use crate::output::{self, escaped_line, list_some, pluralize};

/// The most policies and details that one check names.
const MAX_NAMED: usize = 3;

const NOT_WATCHED: &str = "Not watched long enough, or not completely";
const FAILED: &str = "Checks that fail";

/// The checks of several policies with the same name and hint.
struct Group<'a> {
    first: &'a Check,
    policies: Vec<String>,
    details: Vec<&'a str>,
    known_details: BTreeSet<&'a str>,
}

/// Parses the values of `--accept`.
pub(crate) fn accept_parser() -> impl TypedValueParser<Value = CheckName> {
    PossibleValuesParser::new(CheckName::ACCEPTED_BY_NAME.map(CheckName::label)).try_map(|name| {
        let mut checks = CheckName::ACCEPTED_BY_NAME.into_iter();
        checks.find(|check| check.label() == name).ok_or("not a check")
    })
}

/// The checks and the questions of several namespaces. A connection between two of them is listed once.
pub(crate) fn merge<'a>(outcomes: impl IntoIterator<Item = &'a NamespacePlan>) -> NamespacePlan {
    let mut merged = NamespacePlan::default();
    let mut ids = BTreeSet::new();
    for outcome in outcomes {
        merged.plan.checks.extend_from_slice(&outcome.plan.checks);
        let new = outcome.undecided.iter().filter(|connection| ids.insert(connection.id()));
        merged.undecided.extend(new.cloned());
        merged.waiting.extend_from_slice(&outcome.waiting);
        merged.is_release |= outcome.is_release;
    }
    merged
}

/// The undecided connections of `outcome`, with commands for the namespace that denies them, or for all.
pub(crate) fn undecided<'a>(
    outcome: &'a NamespacePlan,
    namespace: Option<&'a str>,
    state: &'a StateArgs,
) -> Undecided<'a> {
    Undecided { connections: &outcome.undecided, namespace, state, is_release: outcome.is_release }
}

/// Reports the undecided connections, the open requests and the failed checks of `outcome`.
pub(crate) fn report(outcome: &NamespacePlan, namespace: Option<&str>, state: &StateArgs) {
    let checks = check_lines(outcome).into_iter().map(|line| escaped_line(&line) + "\n");
    let text = undecided(outcome, namespace, state).text()
        + &requests::sent_text(&outcome.waiting)
        + &checks.collect::<String>();
    if !text.is_empty() {
        output::report(text.trim_end());
    }
}

/// Fails with a report if one of `outcomes` is refused. `result` says what was not done.
pub(crate) fn require_ready<'a>(
    outcomes: impl IntoIterator<Item = &'a NamespacePlan>,
    namespace: Option<&str>,
    state: &StateArgs,
    result: &str,
) -> Result<(), CommandError> {
    let merged = merge(outcomes);
    if !merged.is_refused() {
        notes(&merged).into_iter().for_each(output::report_message);
        return Ok(());
    }
    report(&merged, namespace, state);
    Err(CommandError::negative(format!("{result}: {}", obstacles(&merged)))
        .with_hint("follow the steps above, and repeat the command"))
}

/// Counts what stands in the way.
pub(crate) fn obstacles(outcome: &NamespacePlan) -> String {
    let mut obstacles = Vec::new();
    if !outcome.undecided.is_empty() {
        obstacles.push(pluralize(outcome.undecided.len(), "undecided connection"));
    }
    if !outcome.waiting.is_empty() {
        obstacles.push(pluralize(outcome.waiting.len(), "open request"));
    }

    let failed = outcome.plan.failed_checks();
    let failed = failed.filter(|(key, check)| !outcome.is_about_undecided(key, check));
    let mut names: BTreeSet<_> = failed.map(|(_, check)| check.name.label()).collect();
    if !outcome.release.unaccepted_kinds.is_empty() {
        names.insert(CheckName::NewKinds.label());
    }
    if !names.is_empty() {
        let count = pluralize(names.len(), "failed check");
        obstacles.push(format!("{count} ({})", Vec::from_iter(names).join(", ")));
    }
    obstacles.join(" and ")
}

/// What the checks that pass add to the result.
pub(crate) fn notes(outcome: &NamespacePlan) -> Vec<UserMessage> {
    let groups = group(outcome, CheckResult::Note).into_iter();
    let texts =
        groups.map(|group| group.lines().iter().map(|line| escaped_line(line)).collect::<Vec<_>>());
    texts.map(|lines| Level::Note.message(lines.join("\n"))).collect()
}

/// What was not watched, and the other checks that fail.
pub(crate) fn check_lines(outcome: &NamespacePlan) -> Vec<String> {
    let groups = group(outcome, CheckResult::Fail);
    let heading_of = |group: &Group<'_>| match group.first.name {
        CheckName::Window
        | CheckName::Quiet
        | CheckName::Source
        | CheckName::Restart
        | CheckName::Unread
        | CheckName::Monitor => NOT_WATCHED,
        _ => FAILED,
    };

    let mut lines = Vec::new();
    for heading in [NOT_WATCHED, FAILED] {
        let listed: Vec<_> = groups.iter().filter(|group| heading_of(group) == heading).collect();
        if !listed.is_empty() {
            lines.push(format!("{heading}:"));
            lines.extend(listed.into_iter().flat_map(Group::lines).map(|line| format!("  {line}")));
        }
    }
    lines
}

/// The checks with this `result`. The undecided connections stand for the checks that they fail.
fn group(outcome: &NamespacePlan, result: CheckResult) -> Vec<Group<'_>> {
    let keys = || outcome.plan.checks.iter().map(|(key, _)| key);
    let is_mixed = keys().zip(keys().skip(1)).any(|(key, next)| key.namespace != next.namespace);
    let name = |key: &ResourceKey| {
        let needs_namespace = is_mixed && !key.name.contains('/');
        if needs_namespace { format!("{}/{}", key.namespace, key.name) } else { key.name.clone() }
    };

    let mut groups = Vec::new();
    for (key, checks) in &outcome.plan.checks {
        for check in checks {
            if check.result == result && !outcome.is_about_undecided(key, check) {
                add(&mut groups, name(key), check);
            }
        }
    }
    groups
}

fn add<'a>(groups: &mut Vec<Group<'a>>, policy: String, check: &'a Check) {
    // Windows and counts differ between policies, and the cause is the same.
    let is_alike =
        |group: &Group<'_>| (group.first.name, &group.first.hint) == (check.name, &check.hint);
    let group = match groups.iter().position(is_alike) {
        Some(position) => &mut groups[position],
        None => groups.push_mut(Group {
            first: check,
            policies: Vec::new(),
            details: Vec::new(),
            known_details: BTreeSet::new(),
        }),
    };

    group.policies.push(policy);
    let details = check.details.iter().map(String::as_str);
    group.details.extend(details.filter(|detail| group.known_details.insert(detail)));
}

impl Group<'_> {
    fn lines(&self) -> Vec<String> {
        let policies = list_some(&self.policies, MAX_NAMED);
        let message = self.first.message_for(self.details.len());
        let mut lines = vec![format!("{message} ({policies})")];
        lines.extend(self.details.iter().take(MAX_NAMED).map(|detail| format!("  - {detail}")));
        if let more @ 1.. = self.details.len().saturating_sub(MAX_NAMED) {
            lines.push(format!("  - and {more} more, which promote --protect --all-checks lists"));
        }
        lines
            .extend(self.first.hint.iter().map(|hint| format!("  {}", hint.text(output::place()))));
        lines
    }
}
