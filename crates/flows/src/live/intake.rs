//! The checks of each live record: whether it arrived before, and whether its time is possible.

use std::collections::HashSet;
use std::hash::{BuildHasher as _, Hash};
use std::time::Duration;

use foldhash::quality::RandomState;
use netenf_learn::{Observation, Timestamp};

use super::output::Output;

/// At least this many of the latest records are recognized: the buffers of 100 Hubble nodes.
const REMEMBERED: usize = 450_000;

/// The number of tables for them. The oldest one is emptied when the newest is full.
const TABLES: usize = 5;

/// The records of one table. They just fit 1.1 MiB.
const TABLE_SIZE: usize = REMEMBERED / (TABLES - 1);

/// How far the clock of a node may be ahead.
const CLOCK_TOLERANCE: Duration = Duration::from_secs(5);

/// The hashes of the latest records. The first record allocates all the memory for them.
#[derive(Default)]
pub(super) struct SeenRecords {
    hasher: RandomState,
    /// The newest first.
    tables: [HashSet<u64, RandomState>; TABLES],
}

// === impl SeenRecords ===

impl SeenRecords {
    /// Whether the record arrived before.
    pub(super) fn contains(&self, record: impl Hash) -> bool {
        let hash = self.hasher.hash_one(record);
        self.tables.iter().any(|table| table.contains(&hash))
    }

    /// Remembers a record. Returns false, and counts it, if it arrived before.
    pub(super) fn insert(&mut self, record: impl Hash, output: &Output) -> bool {
        if self.tables[0].capacity() == 0 {
            self.tables.fill_with(resident_table);
        }
        if self.tables[0].len() >= TABLE_SIZE {
            self.tables.rotate_right(1);
            self.tables[0].clear();
        }
        let hash = self.hasher.hash_one(record);
        let [newest, older @ ..] = &mut self.tables;
        let is_new = !older.iter().any(|table| table.contains(&hash)) && newest.insert(hash);
        if !is_new {
            output.counts.send_modify(|counts| counts.repeated += 1);
        }
        is_new
    }
}

/// Replaces a missing time, or one in the future, with `now`. Returns the flow's time.
///
/// A time in the future would lengthen the learning window, and the next leader would skip all
/// flows until then.
pub(super) fn correct_time(flow: &mut Observation, now: Timestamp, output: &Output) -> Timestamp {
    if let Some(time) = flow.time.take_if(|time| time.minus(CLOCK_TOLERANCE) > now) {
        output.counts.send_modify(|counts| {
            counts.future_times += 1;
            if counts.future_times.is_power_of_two() {
                tracing::warn!(
                    node = flow.node.as_deref(),
                    seconds_ahead = time.distance(now).as_secs(),
                    "the time of a flow is in the future; synchronize the clocks of the nodes"
                );
            }
        });
    }
    *flow.time.get_or_insert(now)
}

/// An empty table whose pages are in use, so that an agent's memory after a minute is that after a
/// day, and a memory limit that is too low shows at once.
fn resident_table() -> HashSet<u64, RandomState> {
    let mut table = HashSet::with_capacity_and_hasher(TABLE_SIZE, RandomState::default());
    // About ten entries for each page.
    table.extend(0..2_500);
    table.clear();
    table
}

#[cfg(test)]
mod tests;
