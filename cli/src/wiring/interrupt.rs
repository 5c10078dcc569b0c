//! Lets a command print its result after Ctrl-C.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::flag;

use crate::error::CommandError;

/// Whether the user asked to stop. The default one catches nothing.
#[derive(Debug, Default)]
pub(crate) struct Interrupt(Arc<AtomicBool>);

// === impl Interrupt ===

impl Interrupt {
    /// Catches the first SIGINT or SIGTERM. A second one ends the program.
    pub(crate) fn catch() -> Result<Self, CommandError> {
        let caught = Arc::default();
        for signal in [SIGINT, SIGTERM] {
            flag::register_conditional_default(signal, Arc::clone(&caught))
                .and_then(|_| flag::register(signal, Arc::clone(&caught)))
                .map_err(|error| CommandError::failed("cannot catch Ctrl-C").with_cause(error))?;
        }
        Ok(Self(caught))
    }

    pub(crate) fn is_caught(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}
