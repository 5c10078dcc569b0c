//! Prints the preflight.

use netenf_analysis::preflight::{Check, CheckResult};
use netenf_api::Mode;
use serde_json::{Value, json};

use super::{Args, Plan};
use crate::args::GlobalArgs;
use crate::error::CommandError;
use crate::output::{self, JsonFormat, colored, escaped, print, wrapped};

/// Shows the checks, or hands them to the review. Fails if one of them failed.
pub(super) fn report_preflight(
    global: &GlobalArgs,
    args: &Args,
    plans: &[Plan<'_>],
) -> Result<(), CommandError> {
    if let Some(review) = &global.review {
        let checked = plans.iter().filter(|plan| !plan.items.is_empty());
        review.results().preflight =
            checked.map(|plan| (plan.object.key(), plan.items.clone())).collect();
        return require_passed(plans);
    }
    print_preflight(plans, args.mode(), args.output)?;
    require_passed(plans).map_err(|error| {
        error.with_hint(
            "each FAIL line shows what to do; without --protect the policy only monitors",
        )
    })
}

fn require_passed(plans: &[Plan<'_>]) -> Result<(), CommandError> {
    let failed =
        |plan: &Plan<'_>| plan.items.iter().filter(|item| item.result == CheckResult::Fail).count();
    let names: Vec<String> =
        plans.iter().filter(|plan| failed(plan) > 0).map(|plan| plan.object.key().name).collect();
    if names.is_empty() {
        return Ok(());
    }
    let checks = output::pluralize(plans.iter().map(failed).sum(), "check");
    Err(CommandError::negative(format!("not promoted: {checks} failed ({})", names.join(", "))))
}

/// Prints the checks of all policies, as a table or as JSON.
fn print_preflight(
    plans: &[Plan<'_>],
    mode: Mode,
    format: Option<JsonFormat>,
) -> Result<(), CommandError> {
    if format == Some(JsonFormat::Json) {
        let items: Vec<Value> = plans.iter().map(|plan| plan_json(plan, mode)).collect();
        return print(&output::json(&json!({ "items": items }))?);
    }
    let names = || plans.iter().map(|plan| escaped(&plan.stored.object.key().name));
    let messages =
        plans.iter().flat_map(|plan| &plan.items).map(|item| item.message.chars().count());
    let name_width = names().map(|name| name.chars().count()).max().unwrap_or(0);
    // Longer messages do not count, so that one of them does not widen the column for all.
    let width = messages.filter(|length| *length <= 60).max().unwrap_or(0);
    let mut text = String::new();
    for (plan, name) in plans.iter().zip(names()) {
        for item in &plan.items {
            text.push_str(&line(&format!("{name:<name_width$}"), item, width));
            text.push('\n');
            text.extend(item.details.iter().map(|one| format!("  - {}\n", escaped(one))));
        }
    }
    print(&text)
}

fn plan_json(plan: &Plan<'_>, mode: Mode) -> Value {
    let item_json = |item: &Check| {
        json!({
            "item": item.name.as_str(),
            "result": result_name(item.result),
            "message": item.message,
            "hint": item.hint,
            "details": item.details,
        })
    };
    let key = plan.stored.object.key();
    json!({
        "namespace": key.namespace,
        "name": key.name,
        "mode": mode,
        "preflight": plan.items.iter().map(item_json).collect::<Vec<_>>(),
    })
}

fn result_name(result: CheckResult) -> &'static str {
    match result {
        CheckResult::Pass => "pass",
        CheckResult::Warn => "warn",
        CheckResult::Fail => "fail",
        CheckResult::Accepted => "accepted",
    }
}

/// Formats a check of the preflight: its message, its result, and a hint if it failed.
fn line(name: &str, item: &Check, width: usize) -> String {
    let result = match item.result {
        CheckResult::Pass => colored(32, "pass"),
        CheckResult::Warn => colored(33, "warn"),
        CheckResult::Fail => colored(31, "FAIL"),
        CheckResult::Accepted => colored(33, "accepted"),
    };
    let hint = item.hint.as_deref().filter(|_| item.result == CheckResult::Fail).map(escaped);
    let message = escaped(&item.message);
    let beside = hint.as_ref().map(|hint| format!("  ({hint})")).unwrap_or_default();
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
