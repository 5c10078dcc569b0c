//! Keeps the domain names of this node's pods in a file, for the next agent.

use std::convert::Infallible;
use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use netenf_node::Names;
use tokio::task::block_in_place;
use tokio::time::sleep;

/// A crash loses the names of this time.
const INTERVAL: Duration = Duration::from_secs(5);

/// More than the most names need.
const MAX_BYTES: u64 = 8 << 20;

/// Does nothing without a path.
pub(super) struct NamesFile {
    path: Option<PathBuf>,
    names: Names,
    has_failed: bool,
}

impl NamesFile {
    pub(super) fn new(path: Option<PathBuf>, names: Names) -> Self {
        Self { path, names, has_failed: false }
    }

    /// Adds the names of the last agent. Returns the number of damaged lines.
    pub(super) fn restore(&self) -> usize {
        let Some(path) = &self.path else { return 0 };
        let mut bytes = Vec::new();
        if let Err(error) =
            File::open(path).and_then(|file| file.take(MAX_BYTES).read_to_end(&mut bytes))
            && error.kind() != io::ErrorKind::NotFound
        {
            tracing::warn!(%error, ?path, "cannot read the saved names; pods must look them up again");
        }
        let count = self.names.restore(&String::from_utf8_lossy(&bytes), SystemTime::now());
        if count > 0 {
            tracing::warn!(count, ?path, "discarded damaged names; pods must look them up again");
        }
        count
    }

    pub(super) async fn save_periodically(&mut self) -> Infallible {
        loop {
            sleep(INTERVAL).await;
            block_in_place(|| self.save());
        }
    }

    /// Replaces the file in one step. Only the first of several failures in a row is logged.
    pub(super) fn save(&mut self) {
        let Some(path) = &self.path else { return };
        let part = path.with_extension("part");
        let file = File::options().write(true).create(true).truncate(true).mode(0o600).open(&part);
        let result = file
            .and_then(|mut file| file.write_all(self.names.to_text().as_bytes()))
            .and_then(|()| fs::rename(&part, path));
        if let (Err(error), false) = (&result, self.has_failed) {
            tracing::warn!(%error, ?path, "cannot save the names; a restart of the agent loses them");
        }
        self.has_failed = result.is_err();
    }
}
