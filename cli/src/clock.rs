//! The current time, ages and durations.

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_learn as learn;
use netenf_objects::time::parse_duration;
pub(crate) use netenf_proposals::text::format_duration;

use crate::error::CommandError;

/// Environment variable with a fixed current time, so that tests can compare whole outputs.
const NOW_VARIABLE: &str = "NETENF_TEST_NOW";

/// The current time in whole seconds, the precision of Kubernetes timestamps.
pub(crate) fn now() -> Timestamp {
    let now = fixed().unwrap_or_else(Timestamp::now);
    Timestamp::from_second(now.as_second()).unwrap_or(now)
}

/// The time that a test has set.
pub(crate) fn fixed() -> Option<Timestamp> {
    std::env::var(NOW_VARIABLE).ok()?.parse().ok()
}

/// The time since `time` as kubectl prints ages: one number and its unit.
pub(crate) fn age(time: Option<&Time>) -> String {
    let Some(time) = time else { return "<unknown>".to_owned() };
    format_duration(now().as_second().saturating_sub(time.0.as_second()).max(0))
}

/// Parses a duration such as `90s`, `10m`, `1h30m` or `7d` to seconds.
pub(crate) fn parse_seconds(text: &str) -> Result<i64, String> {
    let invalid = |what| format!("{text:?} is not {what}; write for example 90s, 10m, 1h30m or 7d");
    match parse_duration(text) {
        Some(duration) if duration.subsec_nanos() > 0 => Err(invalid("a whole number of seconds")),
        duration => duration
            .and_then(|duration| duration.as_secs().try_into().ok())
            .ok_or_else(|| invalid("a duration")),
    }
}

/// Parses the value of `--revert-after`, where 0 needs no unit.
pub(crate) fn parse_trial(text: &str) -> Result<i64, String> {
    if text == "0" { Ok(0) } else { parse_seconds(text) }
}

/// Parses the value of `--unused-for`. The last use of a rule may be an hour behind.
pub(crate) fn parse_unused_for(text: &str) -> Result<i64, String> {
    Some(parse_seconds(text)?)
        .filter(|seconds| *seconds >= 2 * netenf_proposals::merge::LAST_USE_PRECISION)
        .ok_or_else(|| "write at least 2h, since the last use is kept only to the hour".to_owned())
}

/// Parses a time, or an age relative to `now`.
pub(crate) fn parse_time(text: &str, now: Timestamp) -> Result<learn::Timestamp, CommandError> {
    let ago = |seconds: i64| Timestamp::from_second(now.as_second().checked_sub(seconds)?).ok();
    let time = match (text.parse::<Timestamp>(), parse_seconds(text)) {
        (Ok(time), _) => Some(time),
        (Err(_), Ok(seconds)) => ago(seconds),
        (Err(_), Err(_)) => None,
    };
    let nanos = time.and_then(|time| i64::try_from(time.as_nanosecond()).ok());
    nanos.map(learn::Timestamp).ok_or_else(|| {
        CommandError::usage(format!("{text:?} is not a time"))
            .with_hint("write a time such as 2026-09-01T10:00:00Z, or an age such as 5m, 2h or 3d")
    })
}

#[cfg(test)]
mod tests;
