//! Decides which of two agents on a node writes the rules, without I/O.
//!
//! During an upgrade the new agent opens other queues, and points the rules to them in one
//! transaction. So no packet meets a queue without a reader. The old agent finds the new one in the
//! table, and writes again only if that ends first.

use std::time::{Duration, Instant};

/// How long the rules are watched closely after a start, if the earlier queues stay open.
const MAX_OVERLAP: Duration = Duration::from_mins(5);

/// An agent is known by the number of its queue for DNS answers.
#[derive(Debug)]
pub(super) struct Handover {
    own: u16,
    /// The queues that were open before those of this agent, and still are.
    earlier: Vec<u16>,
    started: Instant,
    pub(super) is_replaced: bool,
}

impl Handover {
    pub(super) fn new(own: u16, earlier: Vec<u16>) -> Self {
        Self { own, earlier, started: Instant::now(), is_replaced: false }
    }

    /// Takes the agent that has last written the rules, and the queues that are open.
    pub(super) fn update(&mut self, writer: u16, open: &[u16]) {
        self.earlier.retain(|number| open.contains(number));
        self.is_replaced =
            writer != self.own && open.contains(&writer) && !self.earlier.contains(&writer);
    }

    /// Whether another agent may run.
    pub(super) fn is_under_way(&self) -> bool {
        self.is_replaced || (!self.earlier.is_empty() && self.started.elapsed() < MAX_OVERLAP)
    }
}

#[cfg(test)]
mod tests {
    use rstest::rstest;

    use super::*;

    #[rstest]
    #[case::itself(2, &[1, 2], false)]
    #[case::older(1, &[1, 2], false)]
    #[case::newer(3, &[2, 3], true)]
    #[case::newer_has_ended(3, &[2], false)]
    fn only_a_newer_agent_that_runs_replaces_this_one(
        #[case] writer: u16,
        #[case] open: &[u16],
        #[case] expected: bool,
    ) {
        let mut handover = Handover::new(2, vec![1]);
        handover.update(writer, open);
        assert_eq!((handover.is_replaced, handover.is_under_way()), (expected, open.len() == 2));
    }
}
