//! Detects whether the kernel supports SCTP.

use std::path::Path;
use std::process::Command;

use netenf_testkit::command::run;

/// The reason for skipping a test that needs SCTP.
pub(crate) const SKIP_REASON: &str = "the kernel has no SCTP";

/// Whether pods can open SCTP sockets.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Sctp {
    Available,
    Missing,
}

// === impl Sctp ===

impl Sctp {
    /// SCTP is available if it is loaded, or is a module that the kernel loads on first use.
    pub(crate) fn detect() -> Self {
        let is_available = Path::new("/proc/net/sctp").exists()
            || run(Command::new("modprobe").args(["--dry-run", "net-pf-2-proto-132"])).is_ok();
        if is_available { Self::Available } else { Self::Missing }
    }
}
