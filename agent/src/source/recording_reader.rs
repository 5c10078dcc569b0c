//! Reads flows from a recording or a named pipe.

use std::path::PathBuf;
use std::sync::Arc;

use netenf_flows::live::{Failure, FailureKind, Output, Start, State};
use netenf_flows::replay::ReplayError;
use netenf_flows::{Input, Options, Record, Replay, Summary};
use netenf_proto::netenf::v1::Provider;
use netenf_tls::CertificateStore;

use super::{CertificateOrigin, History, Source, Task};

/// The recording at this path, read as fast as it can be learned.
#[derive(Debug)]
pub(crate) struct Recording(pub(crate) PathBuf);

struct RecordingReader {
    output: Output,
    /// Older flows are skipped.
    start: Start,
}

// === impl Recording ===

impl Source for Recording {
    fn provider(&self) -> Provider {
        Provider::Replay
    }

    fn endpoint(&self) -> String {
        self.0.display().to_string()
    }

    fn history(&self) -> History {
        History::Complete
    }

    fn certificates(&self) -> Option<&CertificateOrigin> {
        None
    }

    fn run(self: Arc<Self>, start: Start, _: Option<CertificateStore>, output: Output) -> Task {
        output.set_state(State::Streaming);
        let (reader, path) = (RecordingReader { output, start }, self.0.clone());
        Box::pin(
            async move { tokio::task::block_in_place(|| reader.read(Input::from_argument(path))) },
        )
    }
}

// === impl RecordingReader ===

impl RecordingReader {
    /// Reads to the end of the recording, or until the receiver of the records is dropped. Returns
    /// the final state.
    fn read(&self, recording: Input) -> State {
        let mut replay = match Replay::new(vec![recording], Options::default()) {
            Ok(replay) => replay,
            Err(error) => return fail(error),
        };
        loop {
            self.count_unreadable(replay.summary());
            match replay.next() {
                Ok(Some(item)) if self.is_too_old(&item.record) => {
                    self.output.counts.send_modify(|counts| counts.skipped += 1);
                }
                Ok(Some(item)) => {
                    if self.output.deliveries.blocking_send(item.record.into()).is_err() {
                        return State::Idle;
                    }
                }
                Ok(None) => break,
                Err(error) => return fail(error),
            }
        }
        self.count_unreadable(replay.summary());
        tracing::info!(unreadable_lines = replay.summary().bad, "the recording has ended");
        State::Ended
    }

    /// Updates the number of unreadable lines, and logs the first one.
    fn count_unreadable(&self, summary: &Summary) {
        let before = self.output.counts.borrow().unreadable;
        if before == summary.bad {
            return;
        }
        self.output.counts.send_modify(|counts| counts.unreadable = summary.bad);
        if let Some((location, reason)) = summary.first_bad.as_ref().filter(|_| before == 0) {
            tracing::warn!(%location, reason, "a line of the recording cannot be read");
        }
    }

    /// Whether the record is a flow before the start. A flow without a time may be new.
    fn is_too_old(&self, record: &Record) -> bool {
        let Record::Flow(observation) = record else { return false };
        self.start != Start::Oldest && observation.time.is_some_and(|time| time < self.start.time())
    }
}

fn fail(error: ReplayError) -> State {
    let error = format!("{:#}", anyhow::Error::from(error));
    tracing::error!("{error}");
    State::Failed(Failure { kind: FailureKind::Unreachable, message: error })
}

#[cfg(test)]
mod tests;
