//! The messages from a running source to the learner.

use netenf_learn::Interruption;
use tokio::sync::watch;

use crate::Record;

/// A message to the receiver of the flows.
#[derive(Debug)]
#[expect(clippy::large_enum_variant, reason = "most deliveries are records")]
pub enum Delivery {
    /// A flow, a loss or the state of a node.
    Record(Record),
    /// A time in which flows may have been missed.
    Interruption(Interruption),
    /// Ends the records of a report. To be confirmed when all of them are processed.
    Receipt(Receipt),
}

/// Confirms that a report was processed. If it is dropped without [`Self::confirm`], the agent
/// sends the report again.
#[derive(Debug)]
pub struct Receipt {
    sequence: u64,
    confirmed: watch::Sender<u64>,
}

// === impl Delivery ===

impl From<Record> for Delivery {
    fn from(record: Record) -> Self {
        Self::Record(record)
    }
}

// === impl Receipt ===

impl Receipt {
    /// Creates the receipt of the report `sequence`. Confirming it raises `confirmed` to that
    /// number.
    pub fn new(sequence: u64, confirmed: watch::Sender<u64>) -> Self {
        Self { sequence, confirmed }
    }

    /// Confirms that this report and all earlier ones of its run were processed.
    pub fn confirm(self) {
        let sequence = self.sequence;
        self.confirmed.send_if_modified(|confirmed| {
            let is_newer = *confirmed < sequence;
            *confirmed = (*confirmed).max(sequence);
            is_newer
        });
    }
}
