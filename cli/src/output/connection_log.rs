//! Prints warnings of the API server and, with `-v`, the requests to it.

use std::sync::atomic::{AtomicBool, AtomicU8, Ordering};

use netenf_client::Notice;
use netenf_workflow::Level;

use super::report_message;

static VERBOSITY: AtomicU8 = AtomicU8::new(0);
static HAS_WARNED: AtomicBool = AtomicBool::new(false);

/// The listener for a level of `-v`.
pub(crate) fn listener(verbosity: u8) -> fn(Notice<'_>) {
    VERBOSITY.store(verbosity, Ordering::Relaxed);
    log
}

/// Whether the API server sent a warning.
pub(crate) fn has_warned() -> bool {
    HAS_WARNED.load(Ordering::Relaxed)
}

fn log(notice: Notice<'_>) {
    let (verbosity, message) = match notice {
        Notice::Connecting { context, route } => {
            (1, Level::Info.message(format!("context {context:?}, server {route}")))
        }
        Notice::Request(line) => (6, Level::Info.message(line)),
        Notice::Warning(text) => {
            HAS_WARNED.store(true, Ordering::Relaxed);
            (0, Level::Warning.message(text))
        }
    };
    if verbosity <= VERBOSITY.load(Ordering::Relaxed) {
        report_message(message);
    }
}
