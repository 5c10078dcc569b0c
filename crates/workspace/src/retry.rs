//! Repeats a command whose write met newly listed connections or newly learned rules.
//!
//! The store itself writes over newer counts. Only the command can judge a new connection, so it
//! reads, checks and asks again.

use std::collections::BTreeSet;

use netenf_workflow::Level;

use crate::error::CommandError;
use crate::reporter::Reporter;
use crate::step::Outcomes;

const ATTEMPTS: usize = 4;

/// Runs `command`, which must be able to finish what it has written in part.
pub fn on_new_traffic<T>(
    reporter: &Reporter,
    mut command: impl FnMut() -> Result<T, CommandError>,
) -> Result<T, CommandError> {
    for attempt in 2..=ATTEMPTS {
        match command() {
            Err(error) if error.is_traffic_conflict() => report_retry(reporter, &error, attempt),
            result => return result,
        }
    }
    command()
}

/// Runs `command` for all its targets, and again for the namespaces whose write has met new traffic.
pub fn each_on_new_traffic(
    reporter: &Reporter,
    mut command: impl FnMut(Option<&BTreeSet<String>>) -> Result<Outcomes, CommandError>,
) -> Result<Outcomes, CommandError> {
    let mut outcomes = command(None)?;
    for attempt in 2..=ATTEMPTS {
        let mut again = BTreeSet::new();
        for (namespace, outcome) in &outcomes {
            if let Err(error) = outcome
                && error.is_traffic_conflict()
            {
                report_retry(reporter, error, attempt);
                again.insert(namespace.clone());
            }
        }
        if again.is_empty() {
            break;
        }
        outcomes.extend(command(Some(&again))?);
    }
    Ok(outcomes)
}

/// The number keeps each retry visible, since a repeated note is not printed.
fn report_retry(reporter: &Reporter, error: &CommandError, attempt: usize) {
    let text = format!("{}; checking again (attempt {attempt} of {ATTEMPTS})", error.text());
    reporter.send([Level::Note.message(text)]);
}
