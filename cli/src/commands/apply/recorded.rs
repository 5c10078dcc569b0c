//! Finds the recorded calls that the derived policies would block.

use netenf_derive::Derivation;
use netenf_workspace::{Session, step};
use serde_json::Value;

use crate::args::GlobalArgs;
use crate::error::CommandError;
use crate::wiring::derivation::gaps::{Check, Gap};

/// The undecided connections of the preflight. `written` are the policies that are applied.
pub(super) fn find_blocked(
    global: &GlobalArgs,
    derivation: &Derivation<'_>,
    written: &[Value],
) -> Result<Option<Gap>, CommandError> {
    if !derivation.workloads.values().any(|workload| workload.is_managed && workload.is_running) {
        return Ok(None);
    }
    let session = Session::open_if_installed(&global.workspace(), &mut Vec::new())?;
    let Some(session) = session.filter(|session| !session.listing().objects.is_empty()) else {
        return Ok(None);
    };

    let calls = step::undecided_if_applied(&session, derivation, written)?.into_iter();
    let calls =
        calls.map(|call| format!("{} -> {} {}", call.client(), call.server(), call.ports()));
    let answer = "declare each that is needed in an intent";
    Ok(Gap::listing(Check::Blocked, "the derived policies deny recorded calls", calls, answer))
}
