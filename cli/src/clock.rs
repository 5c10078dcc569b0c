//! The current time, ages and durations.

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_learn as learn;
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
    let invalid = || format!("{text:?} is not a duration; write for example 90s, 10m, 1h30m or 7d");
    let mut rest = text;
    let mut total = 0_i64;
    while !rest.is_empty() {
        let at = rest.find(|c: char| !c.is_ascii_digit()).ok_or_else(invalid)?;
        let (number, unit) = rest.split_at(at);
        let factor = match unit.as_bytes() {
            [b's', ..] => 1,
            [b'm', ..] => 60,
            [b'h', ..] => 3_600,
            [b'd', ..] => 86_400,
            _ => return Err(invalid()),
        };
        let part = number.parse::<i64>().ok().and_then(|number| number.checked_mul(factor));
        total = part.and_then(|part| total.checked_add(part)).ok_or_else(invalid)?;
        rest = &unit[1..];
    }
    if text.is_empty() { Err(invalid()) } else { Ok(total) }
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
