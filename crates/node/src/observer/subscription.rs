//! Follows the kernel's events, and reads its table: all of it at the start and after each loss, and
//! the open connections regularly, since policies must allow those too.

use std::time::{Duration, Instant};

use netenf_learn::Timestamp;

use crate::conntrack::{Dump, Events, Lookup};
use crate::host::{self, Timeouts};
use crate::netlink::Progress;
use crate::problem::Problem;
use crate::tracker::Tracker;
use crate::window::Loss;

/// The shortest pause between two passes over the table. The kernel keeps a reset connection for ten
/// seconds, and others for longer.
const SHORTEST_PAUSE: Duration = Duration::from_secs(2);

/// The kernel reports the remaining time of an entry in whole seconds.
const ROUNDING: Duration = Duration::from_secs(1);

/// The most batches of events that one call reads, so that a flood does not stop other work.
const MAX_BATCHES: usize = 50;

pub(super) struct Subscription {
    events: Events,
    pub(super) lookup: Lookup,
    pass: Option<Pass>,
    /// Whether events were lost since the last pass began.
    has_lost_events: bool,
    last_pass: Instant,
    /// The time between two passes without a loss.
    interval: Duration,
}

/// A pass over the table.
struct Pass {
    dump: Dump,
    timeouts: Timeouts,
    /// If set, only open connections with a packet in this time count.
    recent: Option<Duration>,
}

// === impl Subscription ===

impl Subscription {
    /// Subscribes and then reads the whole table, so that no connection falls in between.
    pub(super) fn start(
        interval: Duration,
        tracker: &mut Tracker,
        now: Timestamp,
    ) -> Result<Self, Problem> {
        let (events, lookup) = (Events::subscribe()?, Lookup::open()?);
        host::send_probe();
        // The request makes the kernel load the module, if it can.
        let pass = Some(Pass::start(None)?);
        host::check_events()?;
        let last_pass = Instant::now();
        let mut subscription =
            Self { events, lookup, pass, has_lost_events: false, last_pass, interval };
        let mut entries = 0;
        while subscription.pass.is_some() {
            entries += subscription.read(tracker, now)?;
        }
        if entries == 0 { Err(Problem::NotTracking) } else { Ok(subscription) }
    }

    /// Reads the waiting events, and a part of the table if that is due. Returns the number of
    /// entries of that part.
    pub(super) fn read(&mut self, tracker: &mut Tracker, now: Timestamp) -> Result<usize, Problem> {
        self.read_events(tracker, now)?;
        let pause = self.last_pass.elapsed();
        if self.pass.is_none() && self.has_lost_events && pause >= SHORTEST_PAUSE {
            (self.pass, self.has_lost_events) = (Some(Pass::start(None)?), false);
        } else if self.pass.is_none() && pause >= self.interval {
            self.pass = Some(Pass::start(Some(pause + ROUNDING))?);
        }
        let Some(pass) = &mut self.pass else { return Ok(0) };
        let (progress, entries) = pass.read(tracker, now)?;
        if progress == Progress::Done {
            (self.pass, self.last_pass) = (None, Instant::now());
        }
        Ok(entries)
    }

    fn read_events(&mut self, tracker: &mut Tracker, now: Timestamp) -> Result<(), Problem> {
        let is_answered = &mut |key: &_| self.lookup.is_answered(key);
        for _ in 0..MAX_BATCHES {
            let progress = self
                .events
                .read(|change, entry| tracker.update(change, entry, now, is_answered))?;
            tracker.look_up_new(now, is_answered);
            if progress == Progress::Done {
                break;
            }
        }
        let lost = self.events.take_lost();
        tracker.table.add_loss(Loss::Events, lost);
        self.has_lost_events |= lost > 0;
        Ok(())
    }
}

// === impl Pass ===

impl Pass {
    fn start(recent: Option<Duration>) -> Result<Self, Problem> {
        Ok(Self { dump: Dump::start()?, timeouts: Timeouts::read(), recent })
    }

    fn read(
        &mut self,
        tracker: &mut Tracker,
        now: Timestamp,
    ) -> Result<(Progress, usize), Problem> {
        let mut entries = 0;
        let progress = self.dump.read(|entry| {
            entries += 1;
            let Some(entry) = entry else { return tracker.table.add_loss(Loss::Events, 1) };
            let idle = self.timeouts.idle_time(&entry);
            if self.recent.is_none_or(|limit| entry.is_open() && idle <= limit) {
                tracker.add_existing(&entry, now.minus(idle), now);
            }
        })?;
        Ok((progress, entries))
    }
}
