//! Lines from the start of connections that wait for the line about their end.

use std::collections::BTreeMap;
use std::time::Duration;

use netenf_learn::Timestamp;

/// The most lines that wait. Beyond it the older half is forgotten.
pub(super) const MAX_WAITING: usize = 65_536;

/// How far a line may be from the start of its connection.
pub(super) const TOLERANCE: Duration = Duration::from_secs(1);

/// A value of each line, by a hash of its endpoints and by its time. The connections in one tunnel
/// have the same addresses, so only the time tells them apart.
#[derive(Debug, Default)]
pub(super) struct Waiting<T>(BTreeMap<(u64, Timestamp), T>);

impl<T> Waiting<T> {
    pub(super) fn len(&self) -> usize {
        self.0.len()
    }

    pub(super) fn insert(&mut self, key: (u64, Timestamp), value: T) {
        if self.len() >= MAX_WAITING {
            let mut times: Vec<Timestamp> = self.0.keys().map(|(_, time)| *time).collect();
            let median = *times.select_nth_unstable(self.len() / 2).1;
            self.0.retain(|(_, time), _| *time > median);
        }
        self.0.insert(key, value);
    }

    /// Removes the line that is nearest to the start of a connection that has ended.
    pub(super) fn take(
        &mut self,
        (hash, end): (u64, Timestamp),
        duration: Duration,
        tolerance: Duration,
    ) -> Option<T> {
        let start = end.minus(duration);
        let before = self.0.range((hash, start.minus(tolerance))..(hash, start)).next_back();
        let after = self.0.range((hash, start)..=(hash, end)).next();
        let keys = before.into_iter().chain(after).map(|(key, _)| *key);
        let nearest = keys.min_by_key(|(_, time)| time.distance(start));
        self.0.remove(&nearest.filter(|(_, time)| time.distance(start) <= tolerance)?)
    }
}
