//! Finds the times in which Calico did not run on a node. Goldmane does not report them.

use std::collections::BTreeMap;
use std::mem;
use std::sync::Arc;
use std::time::Duration;

use netenf_learn::{Interruption, Timestamp};

/// Felix loses the flows that it has not sent yet.
const SEND_INTERVAL: Duration = Duration::from_secs(15);

/// A node without the plugin for this long has left the cluster.
const MAX_ABSENCE: Duration = Duration::from_hours(24);

/// For each node, when the plugin started and when it was last seen to run.
#[derive(Debug, Default)]
pub(super) struct Restarts(BTreeMap<Arc<str>, (Timestamp, Timestamp)>);

impl Restarts {
    /// Takes the `starts` of the plugins that run `now`, and returns the interruptions before the new ones.
    pub(super) fn update<'a>(
        &mut self,
        starts: impl Iterator<Item = (&'a Arc<str>, Timestamp)>,
        now: Timestamp,
    ) -> Vec<Interruption> {
        self.0.retain(|_, (_, seen)| *seen > now.minus(MAX_ABSENCE));
        let interruptions = starts.filter_map(|(node, start)| {
            let entry = self.0.entry(node.clone()).or_insert((start, now));
            let (known_start, seen) = mem::replace(entry, (start.max(entry.0), now));
            let since = seen.min(start).minus(SEND_INTERVAL);
            (start > known_start).then(|| Interruption {
                node: Some(node.clone()),
                since,
                until: start,
            })
        });
        interruptions.collect()
    }
}

#[cfg(test)]
mod tests;
