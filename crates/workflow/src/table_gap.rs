//! Reports the connections that a cluster has not kept.
//!
//! A loss stops a verb only while it lies in the time that the verb relies on, so waiting ends it.

use netenf_analysis::preflight::{Check, CheckName, CheckResult};
use netenf_analysis::recorded_traffic::{GapCause, RecordedTraffic, TableGap};
use netenf_api::ConditionType;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::text::Advice;

use crate::message::{Level, UserMessage};
use crate::store_view::StoreView;

/// A warning for each gap in the table of a namespace.
pub fn table_warnings(traffic: &RecordedTraffic, namespace: &str) -> Vec<UserMessage> {
    let gaps = traffic.table_gaps.get(namespace).into_iter().flatten();
    gaps.map(|gap| Level::Warning.message(describe(namespace, gap))).collect()
}

/// Says so if the table of a namespace cannot be read, or was damaged after the second `since`.
pub(crate) fn describe_unreadable(
    traffic: &RecordedTraffic,
    namespace: &str,
    since: i64,
) -> Option<String> {
    let mut gaps = traffic.table_gaps.get(namespace)?.iter().filter(|gap| gap.ends_after(since));
    let gap = gaps.find(|gap| matches!(gap.cause, GapCause::Damaged | GapCause::Unreadable(_)))?;
    Some(describe(namespace, gap))
}

/// The checks of a preflight that relies on the last `window` seconds.
pub(crate) fn preflight_checks(
    store: &impl StoreView,
    object: &Resource,
    traffic: &RecordedTraffic,
    window: i64,
) -> Vec<Check> {
    let without_port = object.violations().iter().filter(|violation| violation.dst_port.is_none());
    checks(object, traffic, store.now().0.as_second().saturating_sub(window), without_port.count())
}

/// The checks for a trial, which began when the policy was last put into force.
pub(crate) fn trial_checks(policy: &Resource, traffic: &RecordedTraffic) -> Vec<Check> {
    checks(policy, traffic, start_of_trial(policy), 0)
}

/// The failed check, if the source has lost flows during the trial of `policy`.
pub(crate) fn check_losses(policy: &Resource) -> Option<Check> {
    let gap = policy.gaps().iter().find(|gap| {
        gap.until.as_ref().is_some_and(|time| time.0.as_second() >= start_of_trial(policy))
    })?;
    let message = format!(
        "blocked connections may be missing, because the source had a gap during the trial: {}",
        gap.reason
    );
    Some(Check::failed(CheckName::Source, message, "let the trial end, and start another"))
}

fn start_of_trial(policy: &Resource) -> i64 {
    let status = policy.as_policy().and_then(|policy| policy.status.as_ref());
    let mut conditions = status.into_iter().flat_map(|status| &status.conditions);
    let enforced = conditions.find(|condition| condition.type_ == ConditionType::Enforced.as_str());
    let start = enforced.map(|condition| &condition.last_transition_time);
    let start = start.or(policy.metadata().creation_timestamp.as_ref());
    start.map_or(0, |time| time.0.as_second())
}

/// Checks the time from the second `start` on.
fn checks(
    object: &Resource,
    traffic: &RecordedTraffic,
    start: i64,
    without_port: usize,
) -> Vec<Check> {
    let namespace = object.key().namespace;
    let gaps = traffic.table_gaps.get(&namespace);
    let mut checks: Vec<_> =
        gaps.into_iter().flatten().map(|gap| check_gap(&namespace, gap, start)).collect();
    // The table has what a status has cut. A loss in the table fails its own check.
    let is_covered = gaps.is_some_and(|gaps| {
        gaps.iter().all(|gap| gap.is_loss() || gap.is_sample() || !gap.ends_after(start))
    });
    let count = without_port + if is_covered { 0 } else { object.cut_violations() };
    if count > 0 {
        let hint = "look for them in the exported violations; accept with --accept traffic";
        checks.push(Check {
            name: CheckName::Traffic,
            result: CheckResult::Fail,
            message: format!("violations without a port, or cut from the full list: {count}"),
            hint: Some(hint.into()),
            details: Vec::new(),
        });
    }
    checks
}

fn check_gap(namespace: &str, gap: &TableGap, start: i64) -> Check {
    let fails = gap.is_loss() && gap.ends_after(start);
    let hint = match (&gap.cause, gap.until) {
        (GapCause::Missing, None) => {
            "the agent writes it if its CRDs and roles are current, and it learns in this namespace"
        }
        (GapCause::Scan, _) => crate::table::ADVICE_FOR_SCAN,
        (GapCause::ManyServers, _) => "allow these ports by a name, a wide --cidr or --any",
        (GapCause::Unreadable(_), _) => "use the roles and the plugin of the agent's version",
        (_, None) => "wait until the agent has replaced it, and then for --min-window",
        (_, Some(_)) if fails => "wait until the gap is older than --min-window",
        (_, Some(_)) => "check the jobs that have not run since then",
    };
    let (name, hint) = (CheckName::Unread, Advice::from(hint));
    Check {
        name,
        result: if fails { CheckResult::Fail } else { CheckResult::Note },
        message: describe(namespace, gap),
        hint: Some(if fails { hint.or_accept(name.as_str()) } else { hint }),
        details: Vec::new(),
    }
}

fn describe(namespace: &str, gap: &TableGap) -> String {
    format!("the connection table of {namespace} {gap}")
}
