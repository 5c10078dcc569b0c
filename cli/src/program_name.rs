//! The name by which the user calls the program. Texts are written with `kubectl netenf`.

use std::ffi::OsStr;
use std::path::Path;

/// The names that the program's file, or a link to it, can have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ProgramName {
    /// `kubectl-netenf`, and any name that is not known.
    Plugin,
    /// `netenf`.
    Standalone,
    /// `kubectl_complete-netenf`, which kubectl runs to complete the plugin's arguments.
    Completer,
}

// === impl ProgramName ===

impl ProgramName {
    /// The name of this process.
    pub(crate) fn current() -> Self {
        Self::from_path(&std::env::args_os().next().unwrap_or_default())
    }

    /// The name of the program at `path`, with or without `.exe`.
    pub(crate) fn from_path(path: &OsStr) -> Self {
        match Path::new(path).file_stem().and_then(OsStr::to_str) {
            Some("netenf") => Self::Standalone,
            Some("kubectl_complete-netenf") => Self::Completer,
            _ => Self::Plugin,
        }
    }

    /// What the user types before a verb.
    pub(crate) const fn command(self) -> &'static str {
        match self {
            Self::Plugin | Self::Completer => "kubectl netenf",
            Self::Standalone => "netenf",
        }
    }

    /// The name of the file that runs verbs.
    pub(crate) fn file(self) -> String {
        self.command().replace(' ', "-")
    }

    /// Rewrites the commands in `text` for this name.
    pub(crate) fn rewrite(self, text: &str) -> String {
        text.replace("kubectl netenf ", &format!("{} ", self.command()))
    }
}
