//! Questions to the user.

use std::fs::File;
use std::io::{BufRead as _, BufReader, IsTerminal as _};
use std::sync::OnceLock;

use super::report;
use crate::error::CommandError;

/// The terminal, if standard input has other data.
static TERMINAL: OnceLock<File> = OnceLock::new();

/// Reads the answers from the terminal instead of standard input, if there is one.
pub(crate) fn ask_on_terminal() {
    if let Ok(terminal) = File::open(if cfg!(windows) { "CONIN$" } else { "/dev/tty" }) {
        TERMINAL.get_or_init(|| terminal);
    }
}

/// Whether a person can answer a question.
pub(crate) fn can_ask() -> bool {
    (TERMINAL.get().is_some() || std::io::stdin().is_terminal()) && std::io::stderr().is_terminal()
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
    let length = match TERMINAL.get() {
        // A terminal returns one line at a time.
        Some(terminal) => BufReader::new(terminal).read_line(&mut answer),
        None => std::io::stdin().read_line(&mut answer),
    };
    let length =
        length.map_err(|error| CommandError::failed("cannot read the answer").with_cause(error))?;
    Ok((length > 0).then(|| answer.trim().to_ascii_lowercase()))
}
