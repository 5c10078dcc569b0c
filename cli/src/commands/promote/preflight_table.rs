//! Each check of the preflight, as a table or as JSON.

use netenf_analysis::preflight::{Check, CheckResult};
use netenf_api::Mode;
use netenf_store::ResourceKey;
use netenf_workflow::Plan;
use serde::Serialize;

use crate::output::{self, colored, escaped, wrapped};

/// The checks of one policy in `-o json`.
#[derive(Serialize)]
pub(super) struct PreflightJson<'a> {
    namespace: &'a str,
    name: &'a str,
    mode: Mode,
    preflight: Vec<CheckJson<'a>>,
}

#[derive(Serialize)]
struct CheckJson<'a> {
    item: &'static str,
    result: &'static str,
    message: &'a str,
    hint: Option<String>,
    details: &'a [String],
}

/// The checks of all policies as a table.
pub(super) fn text(plan: &Plan) -> String {
    let names = || plan.checks.iter().map(|(key, _)| escaped(&key.name));
    let all = plan.checks.iter().flat_map(|(_, checks)| checks);
    let messages = all.map(|item| item.message.chars().count());
    let name_width = names().map(|name| name.chars().count()).max().unwrap_or(0);
    // Longer messages do not count, so that one of them does not widen the column for all.
    let width = messages.filter(|length| *length <= 60).max().unwrap_or(0);
    let mut text = String::new();
    for ((_, checks), name) in plan.checks.iter().zip(names()) {
        for item in checks {
            text.push_str(&line(&format!("{name:<name_width$}"), item, width));
            text.push('\n');
            text.extend(item.details.iter().map(|detail| format!("  - {}\n", escaped(detail))));
        }
    }
    text
}

/// The checks of each policy.
pub(super) fn items_json(plan: &Plan, mode: Mode) -> Vec<PreflightJson<'_>> {
    plan.checks.iter().map(|(key, checks)| object_json(key, checks, mode)).collect()
}

fn object_json<'a>(key: &'a ResourceKey, checks: &'a [Check], mode: Mode) -> PreflightJson<'a> {
    let preflight = checks.iter().map(|check| CheckJson {
        item: check.name.as_str(),
        result: result_name(check.result),
        message: &check.message,
        hint: check.hint.as_ref().map(|hint| hint.text(output::place())),
        details: &check.details,
    });
    PreflightJson {
        namespace: &key.namespace,
        name: &key.name,
        mode,
        preflight: preflight.collect(),
    }
}

fn result_name(result: CheckResult) -> &'static str {
    match result {
        CheckResult::Pass => "pass",
        CheckResult::Note => "note",
        CheckResult::Fail => "fail",
        CheckResult::Accepted => "accepted",
    }
}

/// The word for a result in its colour, filled to `width`.
fn result_text(result: CheckResult, word: &str, width: usize) -> String {
    let color = match result {
        CheckResult::Pass => 32,
        CheckResult::Note | CheckResult::Accepted => 33,
        CheckResult::Fail => 31,
    };
    colored(color, &format!("{word:<width$}"))
}

/// Formats a check of the preflight: its message, its result, and a hint unless it is accepted.
fn line(name: &str, item: &Check, width: usize) -> String {
    let result = result_text(item.result, item.result_word(), 0);
    let hint = item
        .hint
        .as_ref()
        .filter(|_| item.result != CheckResult::Accepted)
        .map(|hint| escaped(&hint.text(output::place())));
    let message = escaped(&item.message);
    let beside = hint.as_ref().map_or_default(|hint| format!("  ({hint})"));
    let length = format!("PREFLIGHT  {name}  {message:<width$}  accepted{beside}").chars().count();
    // Wrap long lines on a terminal. In a pipe each item stays on one line.
    if let Some(columns) = output::terminal_width().filter(|columns| length > *columns) {
        let text = format!("PREFLIGHT  {name}  {message}");
        let text = wrapped(&text, columns - "  accepted".len(), 4);
        let below = hint.map(|hint| format!("\n    {}", wrapped(&hint, columns - 4, 4)));
        return format!("{text}  {result}{}", below.unwrap_or_default());
    }
    format!("PREFLIGHT  {name}  {message:<width$}  {result}{beside}")
}
