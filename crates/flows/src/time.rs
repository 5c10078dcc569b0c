//! Parses RFC 3339 times, and the other spellings in logs.

use netenf_learn::Timestamp;

/// The seconds of a day.
const DAY: i64 = 86_400;

/// Parses an RFC 3339 time; `None` if the text is not one, or if the time is out of range. UTC
/// times with at most nanoseconds, the usual case, are parsed here; `jiff` is slower and parses the
/// rest.
pub(crate) fn parse_rfc3339(text: &str) -> Option<Timestamp> {
    parse_utc(text.as_bytes()).or_else(|| {
        let time: jiff::Timestamp = text.parse().ok()?;
        i64::try_from(time.as_nanosecond()).ok().map(Timestamp)
    })
}

/// Parses Unix time, or a time that begins with its year. Without a zone it is in UTC. Other orders
/// of day and month are ambiguous.
pub(crate) fn parse_any_time(text: &str) -> Option<Timestamp> {
    parse_utc(text.as_bytes()).or_else(|| parse_unix(text)).or_else(|| {
        let (date, time) = text.split_once([' ', 'T', 't'])?;
        let (date, time) = (date.replace('/', "-"), time.trim_end_matches("UTC").replace(' ', ""));
        let padding = if time.find(':') == Some(1) { "0" } else { "" };
        let text = format!("{date}T{padding}{time}");
        parse_rfc3339(&text).or_else(|| parse_rfc3339(&(text + "Z")))
    })
}

/// Parses seconds, milliseconds, microseconds or nanoseconds since 1970, for times after 2001.
fn parse_unix(text: &str) -> Option<Timestamp> {
    let (whole, fraction) = text.split_once(['.', ',']).unwrap_or((text, ""));
    let mut figures = whole.bytes().chain(fraction.bytes());
    if ![10, 13, 16, 19].contains(&whole.len())
        || !figures.clone().all(|byte| byte.is_ascii_digit())
    {
        return None;
    }
    let nanoseconds = (0..19)
        .fold(0, |sum, _| sum * 10 + figures.next().map_or(0, |byte| u64::from(byte - b'0')));
    nanoseconds.try_into().ok().map(Timestamp)
}

/// Parses `2026-11-30T01:54:03.690729757Z`, with up to nine digits after the point.
fn parse_utc(text: &[u8]) -> Option<Timestamp> {
    let (moment, rest) = text.split_first_chunk::<19>()?;
    let separators = [moment[4], moment[7], moment[10], moment[13], moment[16]];
    if separators != *b"--T::" {
        return None;
    }
    let number = |from: usize, to: usize| digits(&moment[from..to]);
    let days = days(number(0, 4)?, number(5, 7)?, number(8, 10)?)?;
    let (hour, minute, second) = (number(11, 13)?, number(14, 16)?, number(17, 19)?);
    if hour > 23 || minute > 59 || second > 59 {
        return None;
    }
    let seconds = days * DAY + hour * 3600 + minute * 60 + second;
    seconds.checked_mul(1_000_000_000)?.checked_add(nanoseconds(rest)?).map(Timestamp)
}

/// The nanoseconds in `.690729757Z`.
fn nanoseconds(rest: &[u8]) -> Option<i64> {
    match rest.strip_suffix(b"Z").or_else(|| rest.strip_suffix(b"+00:00"))? {
        [] => Some(0),
        [b'.', fraction @ ..] if matches!(fraction.len(), 1..=9) => {
            let missing = u32::try_from(9 - fraction.len()).ok()?;
            Some(digits(fraction)? * 10_i64.pow(missing))
        }
        _ => None,
    }
}

/// Parses decimal digits; `None` if there is any other character.
fn digits(text: &[u8]) -> Option<i64> {
    text.iter().try_fold(0, |number, byte| {
        let digit = byte.wrapping_sub(b'0');
        (digit <= 9).then_some(number * 10 + i64::from(digit))
    })
}

/// The days from 1970-01-01 to a date of the Gregorian calendar. A year is counted from March here,
/// so that a leap day is its last day.
fn days(year: i64, month: i64, day: i64) -> Option<i64> {
    let leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    let length = match month {
        2 => 28 + i64::from(leap),
        4 | 6 | 9 | 11 => 30,
        1 | 3 | 5 | 7 | 8 | 10 | 12 => 31,
        _ => return None,
    };
    if !(1..=length).contains(&day) {
        return None;
    }
    let (year, month) = if month > 2 { (year, month - 3) } else { (year - 1, month + 9) };
    let era = year.div_euclid(400);
    let year_of_era = year.rem_euclid(400);
    let day_of_year = (153 * month + 2) / 5 + day - 1;
    Some(
        era * 146_097 + year_of_era * 365 + year_of_era / 4 - year_of_era / 100 + day_of_year
            - 719_468,
    )
}

/// Converts a time; `None` if it is not valid or out of range.
#[cfg(feature = "live")]
pub fn timestamp(time: &prost_types::Timestamp) -> Option<Timestamp> {
    let nanos = u32::try_from(time.nanos).ok().filter(|nanos| *nanos < 1_000_000_000)?;
    time.seconds.checked_mul(1_000_000_000)?.checked_add(i64::from(nanos)).map(Timestamp)
}

/// Converts a time to that of protobuf.
#[cfg(feature = "live")]
pub fn protobuf_timestamp(time: Timestamp) -> prost_types::Timestamp {
    const SECOND: i64 = 1_000_000_000;
    prost_types::Timestamp {
        seconds: time.0.div_euclid(SECOND),
        nanos: i32::try_from(time.0.rem_euclid(SECOND)).unwrap_or_default(),
    }
}

#[cfg(test)]
mod tests;
