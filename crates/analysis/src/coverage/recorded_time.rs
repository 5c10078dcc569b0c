//! The time in which flows were recorded, without the pauses between recordings.

/// How long a recording may have no flow, in seconds. Even a quiet cluster has health checks, DNS
/// queries and hourly jobs, and files are rotated without losing much. After a longer pause nobody
/// knows whether anything was recorded.
const MAX_PAUSE: i64 = 3_600;

/// The most periods. The shortest are left out, so that the window is never too long.
const MAX_PERIODS: usize = 1_000;

/// Periods with flows at most an hour apart. They depend on the times of the flows only, and
/// not on the recordings that contained them or on the order in which they were added.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RecordedTime {
    /// The first and the last second of each period, sorted.
    periods: Vec<(i64, i64)>,
}

impl RecordedTime {
    /// Adds a flow, by its time in seconds since 1970.
    pub fn add_flow(&mut self, time: i64) {
        // Most flows are in the latest period.
        match self.periods.last() {
            Some((first, last)) if (*first..=*last).contains(&time) => {}
            _ => self.add_period((time, time)),
        }
    }

    /// Adds a period, by the times of its first and its last flow.
    pub fn add_period(&mut self, (mut first, mut last): (i64, i64)) {
        if first > last {
            return;
        }
        let from = first.saturating_sub(MAX_PAUSE);
        let until = last.saturating_add(MAX_PAUSE);
        let start = self.periods.partition_point(|(_, end)| *end < from);
        let end = self.periods.partition_point(|(begin, _)| *begin <= until);
        for (known_first, known_last) in self.periods.drain(start..end) {
            first = first.min(known_first);
            last = last.max(known_last);
        }
        self.periods.insert(start, (first, last));
        if self.periods.len() > MAX_PERIODS {
            let lengths = self.periods.iter().map(|(first, last)| last.saturating_sub(*first));
            if let Some((shortest, _)) = lengths.enumerate().min_by_key(|(_, length)| *length) {
                self.periods.remove(shortest);
            }
        }
    }

    /// The first and the last second of each period, sorted.
    pub fn periods(&self) -> &[(i64, i64)] {
        &self.periods
    }

    /// The recorded seconds; `None` without any flow.
    pub fn window(&self) -> Option<i64> {
        self.periods.first().map(|(first, _)| self.since(*first))
    }

    /// The recorded seconds after `time`.
    pub fn since(&self, time: i64) -> i64 {
        let seconds =
            self.periods.iter().map(|(first, last)| last.saturating_sub(time.max(*first)));
        seconds.fold(0, |sum, seconds| sum.saturating_add(seconds.max(0)))
    }

    /// The seconds between the first and the last flow that are in no period.
    pub fn pauses(&self) -> i64 {
        let pauses = self.periods.windows(2).map(|pair| match pair {
            [(_, last), (next, _)] => next.saturating_sub(*last),
            _ => 0,
        });
        pauses.fold(0, i64::saturating_add)
    }
}

impl FromIterator<(i64, i64)> for RecordedTime {
    /// Adds all periods.
    fn from_iter<T: IntoIterator<Item = (i64, i64)>>(periods: T) -> Self {
        let mut all = Self::default();
        periods.into_iter().for_each(|period| all.add_period(period));
        all
    }
}

#[cfg(test)]
mod tests;
