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
    policies: Vec<String>,
    details: Vec<&'a str>,
}

/// Prints [`check_lines`].
pub(crate) fn print_checks(result: &NamespacePlan) -> Result<(), CommandError> {
    print(&check_lines(result).iter().map(|line| escaped_line(line) + "\n").collect::<String>())
}

/// What was not watched, and the other checks that did not pass. The undecided connections stand
/// for the checks that they fail.
pub(crate) fn check_lines(result: &NamespacePlan) -> Vec<String> {
    let keys = || result.plan.checks.iter().map(|(key, _)| key);
    let is_mixed = keys().zip(keys().skip(1)).any(|(key, next)| key.namespace != next.namespace);
    let name = |key: &ResourceKey| {
        if is_mixed { format!("{}/{}", key.namespace, key.name) } else { key.name.clone() }
    };

    let mut groups: Vec<Group<'_>> = Vec::new();
    for (key, checks) in &result.plan.checks {
        for check in checks {
            let is_problem = matches!(check.result, CheckResult::Fail | CheckResult::Warn);
            if is_problem && !result.is_about_undecided(key, check) {
                add(&mut groups, name(key), check);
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

fn add<'a>(groups: &mut Vec<Group<'a>>, policy: String, check: &'a Check) {
    // Windows and counts differ between policies, and the cause is the same.
    let is_alike = |group: &&mut Group<'_>| {
        (group.first.name, group.first.result, &group.first.hint)
            == (check.name, check.result, &check.hint)
    };
    let details = check.details.iter().map(String::as_str);
    let Some(group) = groups.iter_mut().find(is_alike) else {
        return groups.push(Group {
            first: check,
            policies: vec![policy],
            details: details.collect(),
        });
    };
    group.policies.push(policy);
    for detail in details {
        if !group.details.contains(&detail) {
            group.details.push(detail);
        }
    }
}

impl Group<'_> {
    fn lines(&self) -> Vec<String> {
        let policies = list_some(&self.policies, MAX_NAMED);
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
