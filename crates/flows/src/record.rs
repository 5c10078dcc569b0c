//! What one line of a recording, or one message of a stream, holds.

use netenf_learn::{LostEvents, NodeStatus, Observation};

/// What one line of a recording, or one message of a stream, holds.
#[derive(Debug, Clone, PartialEq)]
#[expect(clippy::large_enum_variant, reason = "most records are flows")]
pub enum Record {
    /// A flow.
    Flow(Observation),
    /// Events that the source lost.
    Lost(LostEvents),
    /// The state of nodes that the source reads from.
    NodeStatus(NodeStatus),
}
