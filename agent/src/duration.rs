//! Parses durations of the command line: `300ms`, `30s`, `5m`, `24h`.

use std::time::Duration;

use netenf_objects::time::parse_duration;

/// Parses a duration of at least a millisecond.
pub(crate) fn parse(text: &str) -> Result<Duration, &'static str> {
    let duration = parse_duration(text).ok_or("write for example 300ms, 30s, 1h30m or 1d")?;
    match u64::try_from(duration.as_millis()) {
        Ok(0) => Err("the duration must be at least 1ms"),
        Ok(_) => Ok(duration),
        Err(_) => Err("the duration is too long"),
    }
}

#[cfg(test)]
mod tests {
    use rstest::rstest;

    use super::parse;

    const EXAMPLES: &str = "write for example 300ms, 30s, 1h30m or 1d";

    #[rstest]
    #[case("300ms", Ok(300))]
    #[case("30s", Ok(30_000))]
    #[case("5m", Ok(300_000))]
    #[case("24h", Ok(86_400_000))]
    #[case("1d", Ok(86_400_000))]
    #[case("0s", Err("the duration must be at least 1ms"))]
    #[case("1ns", Err("the duration must be at least 1ms"))]
    #[case("30", Err(EXAMPLES))]
    #[case("s", Err(EXAMPLES))]
    #[case("-1s", Err(EXAMPLES))]
    #[case("99999999999999999h", Err(EXAMPLES))]
    #[case("99999999999999999s", Err("the duration is too long"))]
    fn parses_a_number_with_a_unit(#[case] text: &str, #[case] expected: Result<u128, &str>) {
        assert_eq!(parse(text).map(|duration| duration.as_millis()), expected);
    }
}
