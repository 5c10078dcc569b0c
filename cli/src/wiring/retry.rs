//! Repeats a command whose write met newly listed connections.
//!
//! The store itself writes over newer counts. Only the command can judge a new connection, so it
//! reads, checks and asks again.

use crate::error::{CommandError, Exit};
use crate::output::{escaped_line, report};

const ATTEMPTS: usize = 4;

/// Runs `command`, which must be able to finish what it has written in part.
pub(crate) fn on_status_change(
    mut command: impl FnMut() -> Result<Exit, CommandError>,
) -> Result<Exit, CommandError> {
    for _ in 1..ATTEMPTS {
        match command() {
            Err(error) if error.is_status_conflict() => {
                report(&escaped_line(&format!("note: {}; checking again", error.text())));
            }
            result => return result,
        }
    }
    command()
}
