//! Messages for the user: the current toast, and the log of the last ones.

use std::collections::VecDeque;

use jiff::{SignedDuration, Timestamp};

use crate::line::{Line, Tone};

const MAX_LOGGED: usize = 100;
const TOAST_TIME: SignedDuration = SignedDuration::from_secs(5);

#[derive(Debug, Default)]
pub(crate) struct Notices {
    toast: Option<(Line, Timestamp)>,
    log: VecDeque<Line>,
}

impl Notices {
    /// Logs a message, and shows it unless it would hide an error.
    pub(crate) fn show(&mut self, line: Line, now: Timestamp) {
        self.log(&line, now);
        if line.tone == Tone::Bad || self.toast(now).is_none_or(|shown| shown.tone != Tone::Bad) {
            self.toast = Some((line, now));
        }
    }

    pub(crate) fn log(&mut self, line: &Line, now: Timestamp) {
        self.log.push_front(line.tone.line(format!(
            "{} {}",
            now.strftime("%H:%M:%S"),
            line.text()
        )));
        self.log.truncate(MAX_LOGGED);
    }

    /// The message to show. An error stays until it is dismissed.
    pub(crate) fn toast(&self, now: Timestamp) -> Option<&Line> {
        let (line, since) = self.toast.as_ref()?;
        (line.tone == Tone::Bad || now.duration_since(*since) < TOAST_TIME).then_some(line)
    }

    pub(crate) fn dismiss(&mut self) {
        self.toast = None;
    }

    /// The last messages, newest first.
    pub(crate) fn logged(&self) -> Vec<Line> {
        self.log.iter().cloned().collect()
    }
}
