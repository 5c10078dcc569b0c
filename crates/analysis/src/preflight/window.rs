//! Checks that flows were recorded for long enough, and that no rule is new.

use netenf_api::Provenance;
use netenf_learn::GapKind;
use netenf_learn::wording::pluralize;
use netenf_proposals::lifecycle::Resource;

use super::{Check, CheckName, CheckResult, PreflightInput, Requirements, failure, item};

/// Compares the recorded time with the required one. Lost flows are always shown, since traffic
/// during a gap is unknown.
pub(super) fn window(input: &PreflightInput<'_>, requirements: &Requirements) -> Check {
    let least = format_duration(requirements.min_window);
    let gaps = gaps(input.object);
    let pauses = match input.recorded.pauses() {
        0 => String::new(),
        pauses => format!(", not counting {} without any flow", format_duration(pauses)),
    };
    let with_gaps = |message: String, link: &str| match &gaps {
        Some(gaps) => format!("{message}{pauses}, {link}with {gaps}"),
        None => message + &pauses,
    };
    let too_short = |message: String, for_recordings: &str| {
        let next = if input.is_live { "let the agent learn longer" } else { for_recordings };
        let hint = format!("{next}, or accept with --accept window");
        failure(CheckName::Window, with_gaps(message, "and "), hint)
    };
    match input.recorded.window() {
        None => {
            let message = format!("window unknown, at least {least} needed");
            too_short(message, "learn from a recording with times")
        }
        Some(window) if window >= requirements.min_window - tolerance(requirements.min_window) => {
            let result = if gaps.is_some() { CheckResult::Note } else { CheckResult::Pass };
            let message = if window < requirements.min_window {
                format!("window {}, which counts as {least}", format_exactly(window))
            } else {
                format!("window {} >= {least}", format_duration(window))
            };
            item(CheckName::Window, result, with_gaps(message, "but "))
        }
        Some(window) => {
            too_short(format!("window {} < {least}", format_duration(window)), "record longer")
        }
    }
}

/// How much shorter than required a window may be, in seconds. It lasts from the first flow to the
/// last one, so a recording that was requested for exactly the required time is always a little
/// shorter.
const fn tolerance(min_window: i64) -> i64 {
    min_window / 100
}

/// Describes the times for which flows of the object's pods are missing.
fn gaps(object: &Resource) -> Option<String> {
    let gaps = object.gaps();
    let lost: i64 = gaps.iter().filter_map(|gap| gap.lost).fold(0, i64::saturating_add);
    let lost = if lost > 0 { format!(" ({lost} events lost)") } else { String::new() };
    let omissions: Vec<_> = gaps
        .iter()
        .filter_map(|gap| {
            let GapKind::Incomplete(omission) = GapKind::of(&gap.reason) else { return None };
            Some(omission)
        })
        .collect();
    let causes =
        if omissions.is_empty() { String::new() } else { format!(": {}", omissions.join("; ")) };
    (!gaps.is_empty()).then(|| format!("{}{lost}{causes}", pluralize(gaps.len(), "gap")))
}

pub(super) fn quiet(input: &PreflightInput<'_>, requirements: &Requirements) -> Check {
    let period = format_duration(requirements.quiet_period);
    // Rules that the cluster itself needs exist from the start.
    let evidence = input
        .object
        .evidence()
        .iter()
        .filter(|rule| !rule.refused && rule.provenance != Provenance::Infrastructure);
    let firsts =
        evidence.filter_map(|rule| rule.first_seen.as_ref()).map(|time| time.0.as_second());
    if input.recorded.window().is_none() {
        return item(
            CheckName::Quiet,
            CheckResult::Note,
            "no traffic was recorded, so it is unknown whether new connections still appear"
                .to_owned(),
        );
    }
    // The period counts recorded time: a pause between recordings would always be quiet.
    let new =
        firsts.filter(|first| input.recorded.since(*first) < requirements.quiet_period).count();
    let message =
        format!("{} in the last {period} of recorded traffic", pluralize(new, "new rule"));
    if new == 0 {
        return item(CheckName::Quiet, CheckResult::Pass, message);
    }
    failure(
        CheckName::Quiet,
        message,
        "wait until no new rules appear, or accept with --accept new-rules",
    )
}

/// Formats a duration to the second, or to the minute from an hour on.
fn format_exactly(seconds: i64) -> String {
    match seconds {
        ..3_600 => format!("{}m{}s", seconds / 60, seconds % 60),
        _ => format!("{}h{}m", seconds / 3_600, seconds % 3_600 / 60),
    }
}

/// Formats a duration, exactly if it is a whole number of units.
pub(super) fn format_duration(seconds: i64) -> String {
    match seconds {
        // One day is shown as 24h, like the default of its flag.
        3_600..172_800 if seconds % 3_600 == 0 => format!("{}h", seconds / 3_600),
        60..3_600 if seconds % 60 == 0 => format!("{}m", seconds / 60),
        ..120 => format!("{seconds}s"),
        120..7_200 => format!("{}m", seconds / 60),
        7_200..172_800 => format!("{}h", seconds / 3_600),
        _ => format!("{}d", seconds / 86_400),
    }
}
