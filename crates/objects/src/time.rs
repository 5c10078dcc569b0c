//! Converts and compares times, and parses durations. An unknown time (`None`) is ignored.

use std::time::Duration;

use jiff::{SignedDuration, Span, SpanRelativeTo, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_learn as learn;

/// Converts the time of an observation to the API's type. Returns `None` if it is out of range.
pub fn api_time(time: learn::Timestamp) -> Option<Time> {
    Timestamp::from_nanosecond(i128::from(time.0)).ok().map(Time)
}

/// Converts a time of the API to that of an observation. Returns `None` if it is out of range.
pub fn observation_time(time: &Time) -> Option<learn::Timestamp> {
    i64::try_from(time.0.as_nanosecond()).ok().map(learn::Timestamp)
}

/// The earlier of the two.
pub fn earlier(one: Option<Time>, other: Option<Time>) -> Option<Time> {
    [one, other].into_iter().flatten().min_by_key(|time| time.0)
}

/// The later of the two.
pub fn later(one: Option<Time>, other: Option<Time>) -> Option<Time> {
    [one, other].into_iter().flatten().max_by_key(|time| time.0)
}

/// Parses the duration of a flag or an annotation: `300ms`, `1.5h`, `1d12h`, `2 hours` or `PT10M`.
/// A day has 24 hours. A negative duration is invalid.
pub fn parse_duration(text: &str) -> Option<Duration> {
    parse_ordered(text).or_else(|| {
        // jiff takes units only once each, from the largest to the smallest.
        let text = text.bytes().all(|byte| byte.is_ascii_alphanumeric()).then_some(text)?;
        let parts = text
            .as_bytes()
            .chunk_by(|before, byte| before.is_ascii_digit() || !byte.is_ascii_digit());
        let parts = parts.map(|bytes| parse_ordered(str::from_utf8(bytes).ok()?));
        parts.reduce(|total, part| total?.checked_add(part?))?
    })
}

fn parse_ordered(text: &str) -> Option<Duration> {
    let with_days = |_| text.parse::<Span>()?.to_duration(SpanRelativeTo::days_are_24_hours());
    text.parse::<SignedDuration>().or_else(with_days).ok()?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use rstest::rstest;

    use super::parse_duration;

    #[rstest]
    #[case("0s", Some(0))]
    #[case("300ms", Some(300))]
    #[case("1.5s", Some(1_500))]
    #[case("1m 30s", Some(90_000))]
    #[case("2 minutes", Some(120_000))]
    #[case("PT1M", Some(60_000))]
    #[case("1d", Some(86_400_000))]
    #[case("1d1h1m1s1ms", Some(90_061_001))]
    #[case("1d 12h", Some(129_600_000))]
    #[case("2 days", Some(172_800_000))]
    #[case("P1D", Some(86_400_000))]
    #[case("1w", Some(604_800_000))]
    #[case::any_order("1s1m1s", Some(62_000))]
    #[case::empty("", None)]
    #[case::no_number("d", None)]
    #[case::no_unit("1d30", None)]
    #[case::negative("-5m", None)]
    #[case::in_the_past("1h0m ago", None)]
    #[case::too_many_days("9223372036854775807d", None)]
    #[case::too_large_a_sum(&"9000000000000000000s".repeat(3), None)]
    fn parses_durations(#[case] text: &str, #[case] milliseconds: Option<u128>) {
        assert_eq!(parse_duration(text).map(|duration| duration.as_millis()), milliseconds);
    }
}
