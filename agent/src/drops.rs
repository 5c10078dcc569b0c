//! Keeps the connections that policies of others drop, or would drop.
//!
//! No object of ours could hold them, so the list is in memory and starts anew with each leader.

use std::collections::HashMap;
use std::mem;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use netenf_analysis::monitor::merge_violations;
use netenf_api::Violation;
use netenf_proto::netenf::v1::ListDropsResponse;
use netenf_reconcile::{ConnectionKey, DroppedConnection, dropped_connections};

pub(crate) use events::DropEvents;
pub(crate) use metrics::Metrics;

mod events;
mod metrics;

/// The most drops in the list. The latest are kept.
const MAX_DROPS: usize = 2_000;

/// The most of them between one client and one server, so that a scan does not displace the others.
const MAX_OF_PAIR: usize = 100;

/// The list behind a lock. Clones share it.
#[derive(Debug, Clone, Default)]
pub(crate) struct SharedDrops(Arc<Mutex<List>>);

#[derive(Debug, Default)]
struct List {
    /// The latest first.
    drops: Vec<Violation>,
    removed: u64,
}

impl SharedDrops {
    /// Forgets what an earlier term of this replica found.
    pub(crate) fn start_term(&self) {
        *self.lock() = List::default();
    }

    /// Adds drops, and returns their connections.
    pub(crate) fn add(&self, new: &[Violation]) -> Vec<DroppedConnection> {
        if new.is_empty() {
            return Vec::new();
        }
        let mut list = self.lock();
        let mut all = mem::take(&mut list.drops);
        all.extend_from_slice(new);
        let mut all = merge_violations(all);
        let (total, mut by_pair) = (all.len(), HashMap::<_, usize>::new());
        all.retain(|drop| {
            let ConnectionKey { client, server, .. } = ConnectionKey::of_denial(drop);
            let count = by_pair.entry((client, server)).or_default();
            *count += 1;
            *count <= MAX_OF_PAIR
        });
        all.truncate(MAX_DROPS);
        list.removed += u64::try_from(total - all.len()).unwrap_or_default();
        list.drops = all;
        dropped_connections(&list.drops, new)
    }

    pub(crate) fn to_response(&self) -> ListDropsResponse {
        let list = self.lock();
        let drops = list.drops.iter().filter_map(|drop| serde_json::to_string(drop).ok());
        ListDropsResponse { drops: drops.collect(), removed: list.removed }
    }

    fn lock(&self) -> MutexGuard<'_, List> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
