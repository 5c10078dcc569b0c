//! Waits for a condition, up to a time limit.

use std::thread;
use std::time::{Duration, Instant};

use anyhow::bail;

/// The shortest time between two checks of a condition.
const INTERVAL: Duration = Duration::from_millis(50);

/// The longest time between two checks, unless the interval is longer.
const MAX_PAUSE: Duration = Duration::from_millis(500);

/// Calls `check` until it returns a value, and returns that value.
///
/// # Errors
/// If `check` fails, or returns no value within `limit`. The error of a timeout names `condition`.
pub fn wait_for<T>(
    limit: Duration,
    condition: &str,
    check: impl FnMut() -> anyhow::Result<Option<T>>,
) -> anyhow::Result<T> {
    wait_every(INTERVAL, limit, condition, check)
}

/// Like [`wait_for`], with another `interval` between the checks.
pub fn wait_every<T>(
    interval: Duration,
    limit: Duration,
    condition: &str,
    mut check: impl FnMut() -> anyhow::Result<Option<T>>,
) -> anyhow::Result<T> {
    let start = Instant::now();
    loop {
        let before_check = Instant::now();
        if let Some(found) = check()? {
            return Ok(found);
        }
        if start.elapsed() > limit {
            bail!("{condition}: timed out after {} s", limit.as_secs());
        }
        // A check that starts a program must leave most of the CPU to what it waits for.
        thread::sleep((2 * before_check.elapsed()).min(MAX_PAUSE).max(interval));
    }
}

#[cfg(test)]
mod tests;
