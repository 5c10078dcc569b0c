//! Questions to the user.

use std::io::IsTerminal as _;

use super::report;
use crate::error::CommandError;

/// Whether a person can answer a question.
pub(crate) fn can_ask() -> bool {
    std::io::stdin().is_terminal() && std::io::stderr().is_terminal()
}

/// Asks the user to confirm `action`. Without a terminal this is an error that suggests `--yes`.
pub(crate) fn confirm(action: &str) -> Result<(), CommandError> {
    if !can_ask() {
        return Err(CommandError::usage(format!(
            "cannot ask for confirmation without a terminal: {action}?"
        ))
        .with_hint("confirm with --yes, or preview the change with --dry-run"));
    }
    if agrees(action)? { Ok(()) } else { Err(CommandError::negative("nothing was changed")) }
}

/// Asks whether `action` should be taken. Only yes counts.
pub(crate) fn agrees(action: &str) -> Result<bool, CommandError> {
    Ok(matches!(ask(&format!("{action}? [y/N]"))?.as_deref(), Some("y" | "yes")))
}

/// Prints a question, and returns the answer in lower case; `None` at the end of the input.
pub(crate) fn ask(question: &str) -> Result<Option<String>, CommandError> {
    report(question);
    let mut answer = String::new();
    let length = std::io::stdin()
        .read_line(&mut answer)
        .map_err(|error| CommandError::failed("cannot read the answer").with_cause(error))?;
    Ok((length > 0).then(|| answer.trim().to_ascii_lowercase()))
}
