//! Logs: one JSON object a line, on standard error.

use tracing_subscriber::EnvFilter;
use tracing_subscriber::filter::LevelFilter;

const HINT: &str =
    "use error, warn, info, debug or trace, or levels by module such as info,netenf_cluster=debug";

/// Starts logging at `level`.
pub(crate) fn start(level: &Level) {
    tracing_subscriber::fmt()
        .json()
        .flatten_event(true)
        .with_env_filter(EnvFilter::new(&level.0))
        .with_writer(std::io::stderr)
        .init();
}

/// A valid log level, or levels by module: `info,netenf_cluster=debug`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Level(String);

// === impl Level ===

impl Default for Level {
    fn default() -> Self {
        Self("info".to_owned())
    }
}

impl std::str::FromStr for Level {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        // `EnvFilter` reads a word that is not a level as the name of a module, and would log only
        // that module.
        let is_level = |word: &str| word.parse::<LevelFilter>().is_ok();
        if text.split(',').any(|part| !part.contains('=') && !is_level(part.trim())) {
            return Err(HINT.to_owned());
        }
        EnvFilter::try_new(text)
            .map(|_| Self(text.to_owned()))
            .map_err(|error| format!("{error}; {HINT}"))
    }
}
