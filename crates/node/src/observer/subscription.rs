//! Follows the kernel's events, and reads its table at the start and after each loss.

use std::time::{Duration, Instant};

use netenf_learn::Timestamp;

use crate::conntrack::{Dump, Events};
use crate::host::{self, Timeouts};
use crate::netlink::Progress;
use crate::problem::Problem;
use crate::tracker::Tracker;
use crate::window::Loss;

/// The pause between two passes over the table. The kernel keeps a reset connection for ten
/// seconds, and others for longer.
const DUMP_PAUSE: Duration = Duration::from_secs(2);

pub(super) struct Subscription {
    events: Events,
    dump: Option<(Dump, Timeouts)>,
    /// Whether events were lost since the last pass began.
    needs_dump: bool,
    next_dump: Instant,
}

// === impl Subscription ===

impl Subscription {
    /// Subscribes and then reads the whole table, so that no connection falls in between.
    pub(super) fn start(tracker: &mut Tracker, now: Timestamp) -> Result<Self, Problem> {
        let events = Events::subscribe()?;
        host::send_probe();
        // The request makes the kernel load the module, if it can.
        let dump = Some((Dump::start()?, Timeouts::read()));
        let mut subscription = Self { events, dump, needs_dump: false, next_dump: Instant::now() };
        host::check_events()?;
        let mut entries = 0;
        while subscription.dump.is_some() {
            entries += subscription.read(tracker, now)?;
        }
        if entries == 0 { Err(Problem::NotTracking) } else { Ok(subscription) }
    }

    /// Reads the waiting events, and a part of the table if that is due. Returns the number of
    /// entries of that part.
    pub(super) fn read(&mut self, tracker: &mut Tracker, now: Timestamp) -> Result<usize, Problem> {
        let lost = self.events.read(|change, entry| tracker.update(change, entry, now))?;
        tracker.table.add_loss(Loss::Events, lost);
        self.needs_dump |= lost > 0;
        if self.needs_dump && self.dump.is_none() && self.next_dump <= Instant::now() {
            (self.dump, self.needs_dump) = (Some((Dump::start()?, Timeouts::read())), false);
        }
        let Some((dump, timeouts)) = &mut self.dump else { return Ok(0) };
        let mut entries = 0;
        let progress = dump.read(|entry| {
            entries += 1;
            tracker.add_existing(entry, now.minus(timeouts.idle_time(entry)), now);
        })?;
        if progress == Progress::Done {
            (self.dump, self.next_dump) = (None, Instant::now() + DUMP_PAUSE);
        }
        Ok(entries)
    }
}
