//! Conversion and comparison of times; an unknown time (`None`) is ignored.

use jiff::Timestamp;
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
