//! Sums up the preflight: one line for all that passes, and each other result once with its
//! policies.

use netenf_analysis::preflight::{Check, CheckName, CheckResult};
use netenf_store::ResourceKey;

use super::preflight_table::result_text;
use crate::output::{self, escaped, pluralize, wrapped};

/// The width of the longest result.
const RESULT_WIDTH: usize = "accepted".len();

/// The same result of several policies.
struct Group<'a> {
    check: &'a Check,
    policies: Vec<String>,
}

/// `remark` follows the number of checks that pass.
pub(crate) fn text(checks: &[(ResourceKey, Vec<Check>)], remark: &str) -> String {
    let has_namespaces = checks.iter().any(|(key, _)| key.namespace != checks[0].0.namespace);
    let (mut passed, mut groups) = (0, Vec::<Group<'_>>::new());
    for (key, check) in
        checks.iter().flat_map(|(key, all)| all.iter().map(move |check| (key, check)))
    {
        let name = output::policy_name(key, has_namespaces);
        if check.result == CheckResult::Pass {
            passed += 1;
        } else if let Some(group) = groups.iter_mut().find(|group| is_alike(group.check, check)) {
            group.policies.push(name);
        } else {
            groups.push(Group { check, policies: vec![name] });
        }
    }
    // Failures come last, next to the error.
    let order = [CheckResult::Accepted, CheckResult::Warn, CheckResult::Fail];
    groups.sort_by_key(|group| {
        (order.iter().position(|result| *result == group.check.result), group.check.name)
    });
    let mut lines = Vec::new();
    if passed > 0 {
        let total = pluralize(checks.iter().map(|(_, checks)| checks.len()).sum(), "check");
        lines.push(heading(CheckResult::Pass, "pass", &format!("{passed} of {total}{remark}")));
    }
    for (position, Group { check, policies }) in groups.iter().enumerate() {
        lines.push(heading(check.result, check.result_word(), &check.message));
        lines.push(indented(&format!("in {}", policies.join(", "))));
        lines.extend(check.details.iter().map(|detail| indented(&format!("- {detail}"))));
        let is_repeated =
            groups.get(position + 1).is_some_and(|next| next.check.hint == check.hint);
        let hint =
            check.hint.as_ref().filter(|_| check.result != CheckResult::Accepted && !is_repeated);
        lines.extend(hint.map(|hint| indented(&format!("hint: {}", hint.text(output::place())))));
    }
    lines.into_iter().map(|line| line + "\n").collect()
}

/// Whether one message can stand for both. On a cluster each policy has a window of its own, and
/// the first one is shown.
fn is_alike(shown: &Check, other: &Check) -> bool {
    let words = |check: &Check| check.message.replace(|letter: char| letter.is_ascii_digit(), "");
    shown == other
        || (shown.name == CheckName::Window
            && (other.name, other.result, words(other)) == (shown.name, shown.result, words(shown)))
}

fn heading(result: CheckResult, word: &str, message: &str) -> String {
    let indent = "PREFLIGHT  ".len() + RESULT_WIDTH + 2;
    format!("PREFLIGHT  {}  {}", result_text(result, word, RESULT_WIDTH), fitted(message, indent))
}

fn indented(text: &str) -> String {
    format!("  {}", fitted(text, 4))
}

/// Wraps the text on a terminal. In a pipe it stays on one line.
fn fitted(text: &str, indent: usize) -> String {
    let text = escaped(text);
    match output::terminal_width().filter(|columns| *columns > 2 * indent) {
        Some(columns) => wrapped(&text, columns - indent, indent),
        None => text,
    }
}
