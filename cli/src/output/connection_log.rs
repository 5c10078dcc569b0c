//! Prints warnings of the API server and, with `-v`, the requests to it.

use std::sync::atomic::{AtomicBool, AtomicU8, Ordering};

use netenf_client::Notice;

use super::{escaped, report};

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
    let (level, text) = match notice {
        Notice::Connecting { context, route } => {
            (1, format!("context {context:?}, server {route}"))
        }
        Notice::Request(line) => (6, line.to_owned()),
        Notice::Warning(text) => {
            HAS_WARNED.store(true, Ordering::Relaxed);
            (0, format!("warning: {text}"))
        }
    };
    if level <= VERBOSITY.load(Ordering::Relaxed) {
        report(&escaped(&text));
    }
}
