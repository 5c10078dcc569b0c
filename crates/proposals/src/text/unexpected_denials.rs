//! Describes connections that the enforcer denied although a rule allows them.

use netenf_api::Violation;
use netenf_learn::wording::list_some;

use crate::advice;
use crate::connection::ConnectionKey;
use crate::text::{Advice, Subcommand};

/// What a person can do about unexpected denials.
pub fn unexpected_denial_hint() -> Advice {
    advice![
        Subcommand::Demote.with(["POLICY", "--to", "monitor"]),
        " ends the blocking; compare the rule with ",
        Subcommand::Flows.with(["--verdict", "denied"]),
        ", correct it, and then run ",
        Subcommand::Ack.with(["ID", "--reason", "TEXT"])
    ]
}

/// One sentence about the unexpected denials among `violations`; `None` if there are none.
pub fn describe_unexpected_denials<'a>(
    violations: impl IntoIterator<Item = &'a Violation>,
) -> Option<String> {
    let unexpected = violations.into_iter().filter(|violation| violation.is_unexpected());
    let lines = unexpected.map(|violation| {
        let key = ConnectionKey::of_denial(violation);
        format!("{key} [{}]", key.id())
    });
    let mut lines: Vec<String> = lines.collect();
    // The order of violations changes with their times.
    lines.sort();
    lines.dedup();
    (!lines.is_empty())
        .then(|| format!("the enforcer denied what a rule allows: {}", list_some(lines, 3)))
}
