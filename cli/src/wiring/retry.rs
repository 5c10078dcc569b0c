//! Repeats a command whose write met newly listed connections or newly learned rules.
//!
//! The store itself writes over newer counts. Only the command can judge a new connection, so it
//! reads, checks and asks again.

use netenf_workflow::Level;

use crate::args::GlobalArgs;
use crate::error::CommandError;

const ATTEMPTS: usize = 4;

/// Runs `command`, which must be able to finish what it has written in part.
pub(crate) fn on_new_traffic<T>(
    global: &GlobalArgs,
    mut command: impl FnMut() -> Result<T, CommandError>,
) -> Result<T, CommandError> {
    for _ in 1..ATTEMPTS {
        match command() {
            Err(error) if error.is_traffic_conflict() => {
                let text = format!("{}; checking again", error.text());
                global.reporter.send([Level::Note.message(text)]);
            }
            result => return result,
        }
    }
    command()
}
