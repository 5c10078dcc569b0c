//! The flows that a server holds when a client starts, for a reader that has to know their end.

use netenf_learn::Timestamp;
use tokio::sync::watch;

/// Asks a client to deliver the flows that the server holds first, and to report their end.
#[derive(Debug, Clone)]
pub struct Backlog {
    /// The present time by the cluster's clock. A busy server would otherwise never reach the end.
    pub until: Timestamp,
    /// Whether new flows are delivered afterwards.
    pub is_followed: bool,
    /// Set when all of them were delivered.
    pub is_delivered: watch::Sender<bool>,
}

// === impl Backlog ===

impl Backlog {
    /// Reports the end. Returns only if new flows are wanted.
    pub(super) async fn finish(self) {
        self.is_delivered.send_replace(true);
        if !self.is_followed {
            std::future::pending::<()>().await;
        }
    }
}
