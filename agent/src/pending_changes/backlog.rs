//! Chooses the proposals to build. The others wait as keys, which take almost no memory.

use std::collections::HashSet;

use netenf_learn::{Direction, Workload};

use super::{Flush, PendingChanges};
use crate::object_key::ObjectKey;

/// How many built proposals may wait for their write.
pub(super) const MAX_WAITING: usize = 256;

/// How many proposals a flush may build in any case, so that objects that cannot be written do not
/// hold up the others.
const MIN_BUILT: usize = 16;

impl PendingChanges {
    /// The subjects whose proposals this flush builds: as many as can be written soon, rules before
    /// counts and the oldest first. `is_urgent` proposals never wait.
    pub(crate) fn choose_proposals(
        &mut self,
        flush: Flush,
        is_urgent: impl Fn(&ObjectKey) -> bool,
    ) -> HashSet<(Workload, Direction)> {
        let room = MAX_WAITING.saturating_sub(self.waiting_proposals()).max(MIN_BUILT);
        let (mut chosen, mut others) = (HashSet::new(), Vec::new());
        for (key, change) in self.changes.iter().filter(|(_, change)| change.needs_proposal(flush))
        {
            // Violations are written together with the items of the same connections.
            let has_write = change.learned.is_some() || !change.violations.is_empty();
            if flush == Flush::Final || has_write || change.is_awaited || is_urgent(key) {
                chosen.extend(change.subject.clone());
            } else if change.subject.is_some() {
                others.push(change);
            }
        }
        others.sort_unstable_by_key(|change| {
            let since = change.written_before.map_or(u64::MAX, |progress| progress.flushes);
            (since, change.counts_since)
        });
        self.has_backlog = others.len() > room;
        chosen.extend(others.into_iter().take(room).filter_map(|change| change.subject.clone()));
        chosen
    }

    /// Records that the learner has no proposal for a chosen subject, which is deleted for example.
    pub(crate) fn mark_without_proposal(&mut self, key: &ObjectKey) {
        if let Some(change) = self.changes.get_mut(key) {
            (change.is_outdated, change.lacks_proposal) = (false, true);
            change.clear_time_if_counted();
            change.clear_progress_if_written();
        }
    }

    /// Whether the last flush has left proposals unbuilt.
    pub(crate) fn has_backlog(&self) -> bool {
        self.has_backlog
    }

    /// Whether the last flush should continue, since the writers will soon have nothing to do.
    pub(crate) fn has_room_for_backlog(&self) -> bool {
        self.has_backlog && self.waiting_proposals() <= MAX_WAITING / 4
    }

    pub(super) fn waiting_proposals(&self) -> usize {
        self.changes
            .values()
            .filter(|change| change.learned.is_some() && !change.is_refused)
            .count()
    }
}
