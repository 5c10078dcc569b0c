//! Shows what the check of a release could not judge.

use netenf_policy::Direction;
use netenf_proposals::text::Command;
use netenf_workflow::ReleaseReport;
use serde::Serialize;

use crate::output::{self, escaped_line};

/// The fields of `-o json` for a release.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct ReleaseJson<'a> {
    not_judged: Vec<NotJudgedJson<'a>>,
    opened: Vec<OpenedJson<'a>>,
}

#[derive(Serialize)]
struct NotJudgedJson<'a> {
    object: &'a str,
    reason: &'a str,
    /// The command that accepts it; `None` unless its kind is new.
    accept: Option<String>,
}

#[derive(Serialize)]
struct OpenedJson<'a> {
    policy: String,
    workload: &'a str,
    direction: &'static str,
    ports: &'a str,
    peers: &'a [String],
}

/// The report for `-o json`. `accept` is the command that accepts the new kinds.
pub(super) fn to_json<'a>(report: &'a ReleaseReport, accept: &Command) -> ReleaseJson<'a> {
    let not_judged = report.not_judged.iter().map(|change| NotJudgedJson {
        object: &change.object,
        reason: &change.reason,
        accept: report.is_stopped_by(change).then(|| accept.line(output::place())),
    });
    let opened = report.opened.iter().map(|wider| OpenedJson {
        policy: wider.policy.to_string(),
        workload: &wider.workload,
        direction: match wider.direction {
            Direction::Ingress => "ingress",
            Direction::Egress => "egress",
        },
        ports: &wider.ports,
        peers: &wider.peers,
    });
    ReleaseJson { not_judged: not_judged.collect(), opened: opened.collect() }
}

/// Reports the objects that stop the check, and the command that accepts their kinds.
pub(super) fn report_new_kinds(report: &ReleaseReport, accept: &Command) {
    if report.unaccepted_kinds.is_empty() {
        return;
    }

    let mut lines = vec!["New resources that are not checked:".to_owned()];
    for change in report.not_judged.iter().filter(|change| report.is_stopped_by(change)) {
        lines.push(format!("  {}: {}", change.object, change.reason));
    }
    lines.push("  the connections of their pods may be blocked until you allow them".into());
    let command = accept.line(output::place());
    lines.push(format!("  to accept that once for these kinds: {command}"));
    if command.contains(" -f -") {
        lines.push("  pipe the same manifests into this command".to_owned());
    }
    for line in &lines {
        output::report(&escaped_line(line));
    }
}
