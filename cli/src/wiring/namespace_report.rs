//! Prints what stands between a namespace and protect mode.

use netenf_analysis::preflight::{Check, CheckName, CheckResult};
use netenf_store::ResourceKey;
use netenf_workflow::NamespacePlan;

use crate::error::CommandError;
use crate::output::{self, escaped_line, list_some, print};

/// The most policies and details that one check names.
const MAX_NAMED: usize = 3;

const HEADINGS: [&str; 3] = [
    "Not watched long enough, or not completely",
    "Checks that fail",
    "Warnings, which stop nothing",
];

/// The checks of several policies with the same name and result.
struct Group<'a> {
    first: &'a Check,
    policies: Vec<&'a str>,
    details: Vec<&'a str>,
}

/// Prints [`check_lines`].
pub(crate) fn print_checks(result: &NamespacePlan) -> Result<(), CommandError> {
    print(&check_lines(result).iter().map(|line| escaped_line(line) + "\n").collect::<String>())
}

/// What was not watched, and the other checks that did not pass. The undecided connections stand
/// for the checks that they fail.
pub(crate) fn check_lines(result: &NamespacePlan) -> Vec<String> {
    let is_about_connections = |key: &ResourceKey, check: &Check| {
        matches!(
            check.name,
            CheckName::Uncovered
                | CheckName::Traffic
                | CheckName::Declared
                | CheckName::Unknown
                | CheckName::Addresses
        ) && result.undecided.iter().any(|connection| connection.is_denied_by(key))
    };
    let mut groups: Vec<Group<'_>> = Vec::new();
    for (key, checks) in &result.plan.checks {
        for check in checks {
            let is_problem = matches!(check.result, CheckResult::Fail | CheckResult::Warn);
            if is_problem && !is_about_connections(key, check) {
                add(&mut groups, key, check);
            }
        }
    }
    let heading_of = |group: &Group<'_>| match (group.first.result, group.first.name) {
        (
            CheckResult::Fail,
            CheckName::Window
            | CheckName::Quiet
            | CheckName::Source
            | CheckName::Restart
            | CheckName::Unread,
        ) => HEADINGS[0],
        (CheckResult::Fail, _) => HEADINGS[1],
        (_, _) => HEADINGS[2],
    };
    let mut lines = Vec::new();
    for heading in HEADINGS {
        let listed: Vec<_> = groups.iter().filter(|group| heading_of(group) == heading).collect();
        if !listed.is_empty() {
            lines.push(format!("{heading}:"));
            lines.extend(listed.into_iter().flat_map(Group::lines));
        }
    }
    lines
}

fn add<'a>(groups: &mut Vec<Group<'a>>, key: &'a ResourceKey, check: &'a Check) {
    // Windows and counts differ between policies, and the cause is the same.
    let is_alike = |group: &&mut Group<'_>| {
        (group.first.name, group.first.result, &group.first.hint)
            == (check.name, check.result, &check.hint)
    };
    let details = check.details.iter().map(String::as_str);
    let Some(group) = groups.iter_mut().find(is_alike) else {
        return groups.push(Group {
            first: check,
            policies: vec![&key.name],
            details: details.collect(),
        });
    };
    group.policies.push(&key.name);
    for detail in details {
        if !group.details.contains(&detail) {
            group.details.push(detail);
        }
    }
}

impl Group<'_> {
    fn lines(&self) -> Vec<String> {
        let policies = list_some(self.policies.iter().copied(), MAX_NAMED);
        let mut lines = vec![format!("  {} ({policies})", self.first.message)];
        lines.extend(self.details.iter().take(MAX_NAMED).map(|detail| format!("    - {detail}")));
        if let more @ 1.. = self.details.len().saturating_sub(MAX_NAMED) {
            lines.push(format!("    - and {more} more, which --all-checks lists"));
        }
        lines.extend(
            self.first.hint.iter().map(|hint| format!("    {}", hint.text(output::place()))),
        );
        lines
    }
}
