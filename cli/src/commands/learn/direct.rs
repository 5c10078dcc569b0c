//! Learns from Hubble Relay or Goldmane, without an agent.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use netenf_learn::Learner;
use netenf_objects::Index;

use super::Args;
use crate::clock;
use crate::error::{CommandError, Exit};
use crate::output::{report, report_error};
use crate::wiring::direct_flows::{DirectLearner, DirectSource, Event, Extent};
use crate::wiring::interrupt::Interrupt;
use crate::wiring::recording::{ReadRecording, Recording};

// === impl Args ===

impl Args {
    /// Feeds `learner` until the time is up or the user interrupts. If the source fails after some
    /// flows, they are kept, and only the exit code says so.
    pub(super) fn read_source(
        &self,
        source: &DirectSource,
        recording: &Recording,
        learner: Learner<Arc<Index>>,
    ) -> Result<(ReadRecording, Exit), CommandError> {
        let (extent, length) = match self.duration {
            Some(seconds) => (
                Extent::For(Duration::from_secs(seconds.unsigned_abs())),
                format!(" for {}", clock::format_duration(seconds)),
            ),
            None if self.watch => (Extent::Endless, String::new()),
            None => (Extent::Recent, String::new()),
        };
        let interrupt = Interrupt::catch()?;
        let mut learner = DirectLearner::new(source, recording, learner);
        let result = source.read_with_progress(extent, &interrupt, |event| {
            learner.add(&event);
            if matches!(event, Event::CaughtUp) {
                report(&format!("learning{length}; Ctrl-C ends it and keeps the result"));
            }
            Ok(ControlFlow::Continue(()))
        });
        let read = learner.finish();
        match result {
            Ok(()) => Ok((read, Exit::Done)),
            Err(error) if read.recorded.window().is_none() => Err(error),
            Err(error) => {
                report_error(&error);
                Ok((read, Exit::Failed))
            }
        }
    }
}
