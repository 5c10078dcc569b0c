//! Connections that policies of others drop, or would drop.
//!
//! A drop has the form of a violation at one end. Its `action` is `Protect` if the connection was
//! dropped, and `Monitor` if an audit mode or a staged policy let it pass. `decided_by` names the
//! policy if the source or the objects tell it, and has a rule only if a rule denies.

use netenf_analysis::monitor::MonitoredPolicy;
use netenf_analysis::violation_list::denials_by_others;
use netenf_api::Violation;
use netenf_learn::Timestamp;
use netenf_learn::classify::SkipReason;
use netenf_learn::proposal::LearningResult;
use netenf_objects::Index;
use netenf_workflow::{ConnectionGroup, find_denied_connection};

use crate::error::CommandError;
use crate::output::{format_time, report};

/// The drops in `learned` that are no violations of `ours`, which may be empty; the latest first.
/// Prints nothing.
pub(crate) fn find(
    ours: &[MonitoredPolicy],
    learned: &LearningResult,
    index: &Index,
) -> Vec<Violation> {
    denials_by_others(ours, learned, index).0
}

/// The connection among `drops` with this ID, which may be shortened; `None` if there is none. Its
/// `members` are the drops at both ends, and at all ports if `is_scan`. Fails if the ID is ambiguous.
pub(crate) fn with_id<'a>(
    drops: &'a [Violation],
    id: &str,
) -> Result<Option<ConnectionGroup<&'a Violation>>, CommandError> {
    Ok(find_denied_connection(drops, id)?)
}

/// The time that the flows cover, as the end of a sentence; empty if they have none.
pub(crate) fn period(learned: &LearningResult) -> String {
    learned.window.map_or_default(|(first, last)| {
        format!(", from {} to {}", time_text(first), time_text(last))
    })
}

/// The time of a flow, in UTC.
pub(super) fn time_text(time: Timestamp) -> String {
    format_time(jiff::Timestamp::from_nanosecond(time.0.into()).unwrap_or_default())
}

/// Reports flows that may be drops, for a command that does not print the counts. Returns whether it did.
pub(crate) fn report_unknown_verdicts(learned: &LearningResult) -> bool {
    let Some(count) = learned.funnel.skipped.get(SkipReason::UnknownVerdict.name()) else {
        return false;
    };
    report(&format!("not listed: flows with an unknown verdict, which may be drops: {count}"));
    true
}
