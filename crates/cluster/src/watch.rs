//! Watches all kinds and reports their changes in one stream.
//!
//! Each kind has its own task. It lists the kind, watches it, resumes a watch that broke, and lists
//! the kind again if the server cannot resume the watch.
//!
//! **No change is lost between the API server and the index:**
//!
//! - All tasks send to one bounded channel. A slow receiver slows the watches down.
//! - A list is sent in parts, and ends with [`Change::Listed`], also for a kind that the server does
//!   not serve. So the receiver can tell from the stream alone when it has every kind, and a large
//!   list is never in memory as a whole.
//! - An object that cannot be parsed is reported as [`Change::Unreadable`] and does not affect
//!   other objects.
//!
//! A kind that the server does not serve has no objects. The task tries again when a custom
//! resource definition changes, and from time to time. A kind that RBAC forbids is tried again
//! every 30 seconds; a [supplementary](Presence::Supplementary) one has no objects meanwhile.
//!
//! [`State`] shows whether a kind is complete. The agent is ready only when every kind is
//! [`State::Synced`], or may be absent or forbidden.

use std::collections::BTreeMap;
use std::fmt;

use kube::Client;
use netenf_objects::{Object, ObjectNames};
use serde_json::Value;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;

use crate::kind::{Kind, Presence};
use kind_watch::WatchContext;
use spawner::Spawner;

pub use metrics::Metrics;
pub use raw_object::RawObject;

mod definition;
mod kind_watch;
mod metrics;
mod raw_object;
mod spawner;
mod trim;

#[cfg(test)]
mod tests;

/// Maximum number of changes in the channel. The watches wait while it is full.
const CAPACITY: usize = 256;

/// The same if it carries proposals, which are much larger than pods.
const SMALL_CAPACITY: usize = 16;

/// A change in the cluster. Changes of one kind are in order, those of different kinds may not be.
#[derive(Debug)]
pub enum Change {
    /// The kind was listed, and each object in the list was sent. Others do not exist.
    Listed(Kind, ObjectNames),
    /// An object is in a list, or was created or changed.
    Applied(Object),
    /// An object was deleted.
    Deleted(Object),
    /// An object that cannot be parsed.
    Unreadable(UnreadableObject),
}

/// An object that the server accepted but this version cannot parse: a newer version wrote it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnreadableObject {
    /// Its kind.
    pub kind: Kind,
    /// Its namespace; empty for a cluster-wide object.
    pub namespace: String,
    /// Its name.
    pub name: String,
    /// Its UID, needed for Events about it.
    pub uid: Option<String>,
    /// Whether it was deleted.
    pub is_deleted: bool,
    /// Why it cannot be parsed.
    pub message: String,
    /// The whole object, without the managed fields of others.
    pub document: Value,
}

/// The state of the watch of a kind.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum State {
    /// The kind was not listed yet.
    Starting,
    /// All objects were received, and the watch works.
    Synced,
    /// The server does not serve the kind.
    Absent,
    /// RBAC forbids reading the kind; contains the message of the server.
    Forbidden(String),
    /// The last request failed and is retried; contains the cause.
    Failing(String),
}

/// The state of each kind.
pub type States = BTreeMap<Kind, State>;

/// Running watches.
pub struct Watches {
    /// The changes, for the owner of the index.
    pub changes: mpsc::Receiver<Change>,
    /// The state of each kind.
    pub states: watch::Receiver<States>,
    /// The tasks of the watches. They end when this is dropped.
    pub tasks: JoinSet<()>,
}

// === impl State ===

impl State {
    /// Why the agent is not ready while a kind is in this state; `None` if it can be ready.
    pub fn problem(&self, presence: Presence) -> Option<String> {
        match (self, presence) {
            (Self::Synced, _)
            | (Self::Absent, Presence::Optional | Presence::Supplementary)
            | (Self::Forbidden(_), Presence::Supplementary) => None,
            (Self::Starting | Self::Absent | Self::Forbidden(_) | Self::Failing(_), _) => {
                Some(self.to_string())
            }
        }
    }
}

impl fmt::Display for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Starting => f.write_str("not listed yet"),
            Self::Synced => f.write_str("synced"),
            Self::Absent => {
                f.write_str("not served: its custom resource definition is not installed")
            }
            Self::Forbidden(message) => write!(f, "forbidden: {message}"),
            Self::Failing(message) => write!(f, "failing: {message}"),
        }
    }
}

// === impl Watches ===

impl Watches {
    /// Starts to watch the kinds of `metrics`. The first list of each kind ends with
    /// [`Change::Listed`], as soon as the kind is listed or found to be absent.
    pub fn start(client: &Client, metrics: Metrics) -> Self {
        let kinds = metrics.kinds.clone();
        let capacity = if kinds.contains(&Kind::Proposal) { SMALL_CAPACITY } else { CAPACITY };
        let (sender, changes) = mpsc::channel(capacity);
        let (states_sender, states) =
            watch::channel(kinds.iter().map(|kind| (*kind, State::Starting)).collect());
        let (definitions_sender, definitions) = watch::channel(());
        let context = WatchContext { changes: sender, states: states_sender, definitions, metrics };
        let mut tasks = JoinSet::new();
        tasks.spawn(definition::notify_changes(client.clone(), definitions_sender));
        let mut spawner = Spawner { client: client.clone(), context, tasks };
        for kind in kinds {
            spawner.start(kind);
        }
        Self { changes, states, tasks: spawner.tasks }
    }
}
