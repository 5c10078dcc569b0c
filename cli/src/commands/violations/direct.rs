//! `violations` without an agent: the drops that Hubble Relay or Goldmane reports.

use std::collections::HashMap;
use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use netenf_api::Violation;

use super::Args;
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{escaped, place, report};
use crate::wiring::direct_flows::{
    DirectLearner, DirectSource, Event, Extent, listed_drops, recent_until, report_losses,
};
use crate::wiring::drops;
use crate::wiring::interrupt::Interrupt;

/// The shortest pause between two searches for drops. The reports of both ends arrive within it.
const SHORTEST_PAUSE: Duration = Duration::from_secs(1);

/// In much traffic, drops are searched so seldom that it takes a tenth of the time.
const PAUSE_FACTOR: u32 = 9;

/// After this time, the policies are read again before a known drop is printed.
const OBJECTS_LIFETIME: Duration = Duration::from_mins(1);

/// Finds the drops that change while flows arrive.
struct DropWatch<'a> {
    learner: DirectLearner<'a>,
    is_selected: &'a dyn Fn(&Violation) -> bool,
    /// What was returned of each connection. The learner limits their number.
    counts: HashMap<String, i64>,
    /// The time of the next search, if flows have arrived since the last one.
    due: Option<Instant>,
    earliest: Instant,
    objects_read: Instant,
    /// The lost flows that it has reported.
    lost: u64,
    has_unknown_verdicts: bool,
}

// === impl Args ===

impl Args {
    /// The cluster's source of flows, if no agent runs. Without one, what an agent stored is listed.
    pub(super) fn direct_source(
        &self,
        global: &GlobalArgs,
    ) -> Result<Option<DirectSource>, CommandError> {
        let is_direct = !self.recording.is_given() && global.workspace().lacks_agent();
        let Some(cluster) = global.cluster.as_ref().filter(|_| is_direct) else { return Ok(None) };
        match DirectSource::find(global) {
            Err(error) if error.exit() == Exit::Failed && cluster.serves_our_resources()? => {
                let cause = error.describe(place());
                report(&escaped(&format!("only stored violations are listed: {cause}")));
                Ok(None)
            }
            found => found.map(Some),
        }
    }

    /// The drops among the flows that `source` still holds, and the time that these cover.
    pub(super) fn recent_drops(
        &self,
        source: &DirectSource,
    ) -> Result<(Vec<Violation>, String), CommandError> {
        let recent = recent_until(source, &self.recording, &Interrupt::catch()?)?;
        Ok((drops::find(&[], &recent.learned, &recent.index), recent.period))
    }

    /// Prints the recent drops, and then each one that is new or happens again.
    pub(super) fn follow_drops(
        &self,
        global: &GlobalArgs,
        source: &DirectSource,
        is_selected: impl Fn(&Violation) -> bool,
    ) -> Result<Exit, CommandError> {
        let mut watch = DropWatch::new(DirectLearner::load(source, &self.recording)?, &is_selected);
        let (mut widths, mut has_hint) = (Vec::new(), false);
        source.read(Extent::Endless, &Interrupt::default(), |event| {
            let changed = watch.add(&event);
            let is_list = matches!(event, Event::CaughtUp);
            if !changed.is_empty() && (!is_list || self.watch.has_list()) {
                listed_drops::add(source.cluster(), &changed);
                self.print_changes(global, (&[], &changed), &mut widths)?;
                if !std::mem::replace(&mut has_hint, true) {
                    self.report_drop_hint(&changed);
                }
            }
            if is_list {
                super::watch::report_start(global);
            }
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(Exit::Done)
    }
}

// === impl DropWatch ===

impl<'a> DropWatch<'a> {
    fn new(learner: DirectLearner<'a>, is_selected: &'a dyn Fn(&Violation) -> bool) -> Self {
        let now = Instant::now();
        Self {
            learner,
            is_selected,
            counts: HashMap::new(),
            due: None,
            earliest: now,
            objects_read: now,
            lost: 0,
            has_unknown_verdicts: false,
        }
    }

    /// Returns the drops that are new or have happened again, the latest last.
    fn add(&mut self, event: &Event<'_>) -> Vec<Violation> {
        self.learner.add(event);
        match event {
            Event::CaughtUp => {
                let found = self.find();
                self.keep_changed(found)
            }
            Event::Record(_) if self.due.is_none() && self.learner.is_following() => {
                self.due = Some(self.earliest.max(Instant::now() + SHORTEST_PAUSE));
                Vec::new()
            }
            Event::Tick if self.due.is_some_and(|due| Instant::now() >= due) => self.search(),
            Event::Record(_) | Event::Gap(_) | Event::Unreadable | Event::Tick => Vec::new(),
        }
    }

    /// A drop may be that of a new policy, so it waits for current objects.
    fn search(&mut self) -> Vec<Violation> {
        let mut found = self.find();
        let is_old = self.objects_read.elapsed() > OBJECTS_LIFETIME;
        let needs_objects = |(connection, count): (&String, &i64)| {
            self.counts.get(connection).is_none_or(|known| is_old && known != count)
        };
        if count_by_connection(&found).iter().any(needs_objects) {
            if !self.learner.replace_objects() {
                self.due = Some(self.earliest.max(Instant::now() + SHORTEST_PAUSE));
                return Vec::new();
            }
            (found, self.objects_read) = (self.find(), Instant::now());
        }
        self.keep_changed(found)
    }

    fn find(&mut self) -> Vec<Violation> {
        let (learner, started) = (self.learner.learner(), Instant::now());
        let learned = learner.result();
        report_losses(learned.funnel.lost.saturating_sub(self.lost));
        self.lost = learned.funnel.lost;
        if !self.has_unknown_verdicts {
            self.has_unknown_verdicts = drops::report_unknown_verdicts(&learned);
        }
        let mut found = drops::find(&[], &learned, learner.cluster());
        found.retain(self.is_selected);
        (self.due, self.earliest) = (None, Instant::now() + started.elapsed() * PAUSE_FACTOR);
        found
    }

    fn keep_changed(&mut self, found: Vec<Violation>) -> Vec<Violation> {
        let counts = count_by_connection(&found);
        let is_changed = |drop: &Violation| {
            let connection = connection(drop);
            counts.get(&connection) != self.counts.get(&connection)
        };
        let changed = found.into_iter().rev().filter(is_changed).collect();
        self.counts.extend(counts);
        changed
    }
}

fn count_by_connection(drops: &[Violation]) -> HashMap<String, i64> {
    let mut counts = HashMap::new();
    for drop in drops {
        *counts.entry(connection(drop)).or_default() += drop.count;
    }
    counts
}

/// Unlike the ID of a drop, this stays the same when the policies change.
fn connection(drop: &Violation) -> String {
    format!("{:?}", (&drop.source, &drop.dest, &drop.protocol, drop.dst_port))
}
