//! What a running source reports: its records, its state and its counts.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;
use std::time::SystemTime;

use netenf_learn::Timestamp;
use netenf_tls::TlsError;
use tokio::sync::{mpsc, watch};

use crate::Delivery;

/// The channels that a source writes to. The source stops when the receiver of `deliveries` is
/// closed.
#[derive(Debug, Clone)]
pub struct Output {
    /// The records.
    pub deliveries: mpsc::Sender<Delivery>,
    /// The state.
    pub state: watch::Sender<State>,
    /// The counts.
    pub counts: watch::Sender<Counts>,
}

/// The state of a source.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum State {
    /// It is not read.
    #[default]
    Idle,
    /// The first attempt to reach it has not ended.
    Connecting,
    /// Flows may arrive.
    Streaming,
    /// The recording was read to its end.
    Ended,
    /// It cannot be read.
    Failed(Failure),
}

/// Why a source cannot be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// The kind of cause.
    pub kind: FailureKind,
    /// The cause and the fix.
    pub message: String,
}

/// The kind of cause of a [`Failure`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FailureKind {
    /// There is no connection, or it broke.
    Unreachable,
    /// A certificate of either side is missing or not accepted.
    Certificate,
    /// The other side speaks another protocol, or another version of it.
    Protocol,
}

/// What a source counted since its start, beside the records that it delivered.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Counts {
    /// Flows that are older than the start time.
    pub skipped: u64,
    /// Records that were delivered before.
    pub repeated: u64,
    /// Lines of a log that are not about a connection.
    pub ignored: u64,
    /// Flows whose time was in the future.
    pub future_times: u64,
    /// Failed attempts to read the source.
    pub failures: u64,
    /// Records that could not be understood.
    pub unreadable: u64,
    /// What is wrong with the latest of them.
    pub unreadable_sample: String,
    /// When the last of them arrived that the source itself wrote, so that it may have been a flow.
    pub last_unreadable: Option<Timestamp>,
    /// The nodes whose log shipper has sent a heartbeat in the last seconds.
    pub heartbeat_nodes: Arc<BTreeSet<Arc<str>>>,
}

// === impl Output ===

impl Output {
    /// Sets the state, and logs a failure that differs from the one before.
    pub fn set_state(&self, state: State) {
        // The state belongs to the next start of the source then.
        if self.deliveries.is_closed() {
            return;
        }
        if matches!(state, State::Failed(_)) {
            self.counts.send_modify(|counts| counts.failures += 1);
        }
        if *self.state.borrow() == state {
            return;
        }
        match &state {
            State::Failed(failure) => tracing::error!("{}", failure.message),
            State::Streaming => tracing::info!("ready to receive flows"),
            State::Idle | State::Connecting | State::Ended => {}
        }
        self.state.send_replace(state);
    }

    /// Counts a record of the source that cannot be understood.
    pub(super) fn count_unreadable(&self, cause: &dyn fmt::Display) {
        self.counts.send_modify(|counts| counts.last_unreadable = Some(SystemTime::now().into()));
        self.count_unused(cause);
    }

    /// Counts a record that is not used, whoever wrote it. The 1st, 2nd, 4th and so on are logged.
    pub(super) fn count_unused(&self, cause: &dyn fmt::Display) {
        self.counts.send_modify(|counts| {
            counts.unreadable += 1;
            counts.unreadable_sample = cause.to_string();
            if counts.unreadable.is_power_of_two() {
                tracing::warn!(%cause, total = counts.unreadable, "a record cannot be read");
            }
        });
    }

    /// Waits for room for `count` deliveries, and returns the function that sends them. A reader
    /// that is cancelled while it waits has thus not marked a record as seen.
    pub(super) async fn reserve(&self, count: usize) -> impl FnMut(Delivery) {
        // An error means that the source is being stopped, which its main loop notices.
        let mut permits = self.deliveries.reserve_many(count).await.ok();
        move |delivery| {
            if let Some(permit) = permits.as_mut().and_then(Iterator::next) {
                permit.send(delivery);
            }
        }
    }
}

// === impl State ===

impl State {
    /// Why no flows arrive, although they should.
    pub fn problem(&self) -> Option<&str> {
        match self {
            Self::Connecting => Some("not connected yet"),
            Self::Failed(failure) => Some(&failure.message),
            Self::Idle | Self::Streaming | Self::Ended => None,
        }
    }
}

// === impl Failure ===

impl Failure {
    /// A failure whose message is `cause` followed by `fix`.
    pub fn new(kind: FailureKind, cause: impl fmt::Display, fix: &str) -> Self {
        Self { kind, message: format!("{cause}; {fix}") }
    }

    /// The message without the fix, which is about the agent's flags.
    pub fn cause(&self) -> &str {
        self.message.split_once("; ").map_or(&self.message, |(cause, _)| cause)
    }
}

impl From<TlsError> for Failure {
    fn from(error: TlsError) -> Self {
        let fix = match error {
            TlsError::File { .. } => "let the agent's user read it",
            TlsError::Missing(_) => {
                "add it, or correct --provider-tls-cert-dir or --provider-tls-cert-secret"
            }
            TlsError::TooLarge(_) => "keep only the needed certificates in it",
            TlsError::Object(_) => "check its name, and that the agent may list and watch it",
            TlsError::Content { .. } => "provide one as PEM",
            TlsError::Unusable { .. } => {
                "use certificates of X.509 version 3, and the key that belongs to tls.crt"
            }
        };
        Self::new(FailureKind::Certificate, &error, fix)
    }
}

#[cfg(test)]
impl Output {
    pub(super) fn for_test() -> (Self, mpsc::Receiver<Delivery>) {
        let (deliveries, received) = mpsc::channel(16);
        let (state, counts) = Default::default();
        (Self { deliveries, state, counts }, received)
    }
}
