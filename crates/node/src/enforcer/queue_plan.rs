//! Which queues an agent reads, and on which cores.
//!
//! A verdict is quickest on the core of its packet, since no other core has to wake up.

use std::ops::Range;

use nix::sched::{CpuSet, sched_getaffinity, sched_setaffinity};
use nix::unistd::Pid;

/// More cores share queues.
const MAX_QUEUES: u16 = 64;

const THIS_THREAD: Pid = Pid::from_raw(0);

/// Consecutive queues: those for packets, one for DNS answers, and those for floods.
#[derive(Debug, Clone)]
pub(super) struct QueuePlan {
    first: u16,
    count: u16,
    /// The cores of this process, if each has its queues.
    cores: Option<Vec<u16>>,
}

impl QueuePlan {
    /// The first queues from `first` on that are not `used`: `count` for packets, or else one for each
    /// core.
    pub(super) fn find(first: u16, count: Option<u16>, used: &[u16]) -> Option<Self> {
        let cores = count.is_none().then(allowed_cores);
        let per_core = cores.iter().flatten().max().map_or(1, |last| MAX_QUEUES.min(last + 1));
        let plan = Self { first: 0, count: count.unwrap_or(per_core), cores };
        let length = plan.all().end;
        let first = (first..=u16::MAX - length)
            .find(|first| !used.iter().any(|number| (*first..first + length).contains(number)))?;
        Some(Self { first, ..plan })
    }

    pub(super) fn is_per_core(&self) -> bool {
        self.cores.is_some()
    }

    pub(super) fn all(&self) -> Range<u16> {
        self.first..self.floods().end
    }

    pub(super) fn packets(&self) -> Range<u16> {
        self.first..self.answers()
    }

    /// Never 0.
    pub(super) fn answers(&self) -> u16 {
        self.first + self.count
    }

    pub(super) fn floods(&self) -> Range<u16> {
        let start = self.answers() + 1;
        start..start + if self.is_per_core() { self.count } else { 1 }
    }

    /// Binds this thread to the cores whose packets enter a queue. Without any, it stays free.
    pub(super) fn bind_thread(&self, number: u16) {
        let Some(range) =
            [self.packets(), self.floods()].into_iter().find(|range| range.contains(&number))
        else {
            return;
        };
        let mut set = CpuSet::new();
        let mut cores =
            self.cores.iter().flatten().filter(|core| *core % self.count == number - range.start);
        // The kernel refuses an empty set.
        let _ = cores
            .try_for_each(|core| set.set((*core).into()))
            .and_then(|()| sched_setaffinity(THIS_THREAD, &set));
    }
}

fn allowed_cores() -> Vec<u16> {
    let allowed = sched_getaffinity(THIS_THREAD).unwrap_or_default();
    let cores = (0..CpuSet::count()).filter(|core| allowed.is_set(*core) == Ok(true));
    cores.filter_map(|core| core.try_into().ok()).collect()
}

#[cfg(test)]
mod tests {
    use rstest::rstest;

    use super::*;

    #[rstest]
    #[case::free(100, &[99, 106], Some(100..106))]
    #[case::kindnet(100, &[102, 103], Some(104..110))]
    #[case::no_room(65_529, &[65_529], None)]
    fn queues_of_other_programs_are_skipped(
        #[case] first: u16,
        #[case] used: &[u16],
        #[case] expected: Option<Range<u16>>,
    ) {
        assert_eq!(QueuePlan::find(first, Some(4), used).map(|plan| plan.all()), expected);
    }
}
