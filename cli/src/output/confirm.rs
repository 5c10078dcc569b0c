//! Questions to the user.

use std::io::IsTerminal as _;

use super::capture::is_capturing;
use super::report;
use crate::error::CommandError;

/// Asks the user to confirm `action`. Without a terminal this is an error that suggests `--yes`.
pub(crate) fn confirm(action: &str) -> Result<(), CommandError> {
    let input = std::io::stdin();
    if is_capturing() || !input.is_terminal() || !std::io::stderr().is_terminal() {
        return Err(CommandError::usage(format!(
            "cannot ask for confirmation without a terminal: {action}?"
        ))
        .with_hint("confirm with --yes, or preview the change with --dry-run"));
    }
    report(&format!("{action}? [y/N]"));
    let mut answer = String::new();
    input
        .read_line(&mut answer)
        .map_err(|error| CommandError::failed("cannot read the answer").with_cause(error))?;
    match answer.trim().to_ascii_lowercase().as_str() {
        "y" | "yes" => Ok(()),
        _ => Err(CommandError::negative("nothing was changed")),
    }
}
