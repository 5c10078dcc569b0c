//! Reports of sources about themselves: lost events, and the states of their nodes.

use std::sync::Arc;

use crate::time::Timestamp;

/// A report that the source lost events.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LostEvents {
    /// How many events were lost.
    pub count: u64,
    /// The buffer that overflowed, as the source names it.
    pub origin: Arc<str>,
    /// The node that lost them.
    pub node: Option<Arc<str>>,
    /// When the loss was reported.
    pub time: Option<Timestamp>,
}

/// A time in which flows may have been missed. Their number is unknown.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Interruption {
    /// The node whose flows are concerned; `None` for all nodes.
    pub node: Option<Arc<str>>,
    /// Its start.
    pub since: Timestamp,
    /// Its end.
    pub until: Timestamp,
}

/// A source's report about the state of its nodes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeStatus {
    /// The new state.
    pub state: NodeState,
    /// The nodes in this state.
    pub nodes: Vec<Arc<str>>,
    /// The source's message.
    pub message: Option<Arc<str>>,
    /// The version of the reporting program, if the source names it.
    pub version: Option<Arc<str>>,
    /// When the state was reported.
    pub time: Option<Timestamp>,
}

/// The state of a node, as a flow source sees it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum NodeState {
    /// The node reports flows.
    Connected,
    /// The node cannot be reached.
    Unavailable,
    /// The node was removed from the cluster.
    Gone,
    /// The node's stream failed.
    Error,
    /// An unknown state.
    Unknown,
}
