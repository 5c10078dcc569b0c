//! The progress of flows that take more than a second to read. It needs a terminal.

use std::io::IsTerminal as _;
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use netenf_flows::Progress;

use crate::clock::format_duration;
use crate::output::report;

/// The number of records between two checks of the time. Checking is cheap compared to so many
/// records, and still frequent for a slow source.
const CHECK_INTERVAL: u32 = 64;

/// The bar, which is created when it is first shown.
pub(crate) struct Bar {
    started: Instant,
    records: u32,
    is_terminal: bool,
    bar: Option<ProgressBar>,
}

/// The line for live flows, which is created when it is first shown.
pub(crate) struct Spinner {
    /// `None` if it is never shown.
    shown_from: Option<Instant>,
    bar: Option<ProgressBar>,
}

// === impl Spinner ===

impl Spinner {
    pub(crate) fn new() -> Self {
        let shown_from = Instant::now() + Duration::from_secs(1);
        Self { shown_from: std::io::stderr().is_terminal().then_some(shown_from), bar: None }
    }

    pub(crate) fn hidden() -> Self {
        Self { shown_from: None, bar: None }
    }

    /// Shows the number of flows, and the time that is left.
    pub(crate) fn show(&mut self, flows: u64, left: Option<Duration>) {
        if self.shown_from.is_none_or(|from| Instant::now() < from) {
            return;
        }
        let seconds = left.and_then(|left| i64::try_from(left.as_secs()).ok());
        let left = seconds.map(|seconds| format!(", {} left", format_duration(seconds)));
        let bar = self.bar.get_or_insert_with(|| {
            let bar = ProgressBar::new_spinner();
            bar.set_draw_target(ProgressDrawTarget::stderr_with_hz(4));
            bar
        });
        bar.set_message(format!("flows: {flows}{}", left.unwrap_or_default()));
        bar.tick();
    }

    /// Prints a line above it.
    pub(crate) fn report(&self, text: &str) {
        match &self.bar {
            Some(bar) => bar.suspend(|| report(text)),
            None => report(text),
        }
    }

    /// Removes it until it is shown again.
    pub(crate) fn clear(&mut self) {
        if let Some(bar) = self.bar.take() {
            bar.finish_and_clear();
        }
    }
}

impl Drop for Spinner {
    fn drop(&mut self) {
        self.clear();
    }
}

// === impl Bar ===

impl Bar {
    pub(crate) fn new() -> Self {
        let is_terminal = std::io::stderr().is_terminal();
        Self { started: Instant::now(), records: 0, is_terminal, bar: None }
    }

    /// Counts a record, and returns whether to update the bar.
    pub(crate) fn is_due(&mut self) -> bool {
        self.records = self.records.wrapping_add(1);
        self.is_terminal
            && self.records.is_multiple_of(CHECK_INTERVAL)
            && self.started.elapsed() > Duration::from_secs(1)
    }

    /// Updates the bar.
    pub(crate) fn show(&mut self, progress: Progress) {
        let bar = self.bar.get_or_insert_with(|| new_bar(progress.total));
        bar.set_position(progress.read);
    }
}

impl Drop for Bar {
    fn drop(&mut self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
        }
    }
}

fn new_bar(total: Option<u64>) -> ProgressBar {
    let (bar, template) = match total {
        Some(total) => {
            (ProgressBar::new(total), "{bar:30} {bytes}/{total_bytes} {binary_bytes_per_sec} {eta}")
        }
        None => (ProgressBar::new_spinner(), "{spinner} {bytes} {binary_bytes_per_sec}"),
    };
    bar.set_draw_target(ProgressDrawTarget::stderr_with_hz(4));
    if let Ok(style) = ProgressStyle::with_template(template) {
        bar.set_style(style);
    }
    bar
}
