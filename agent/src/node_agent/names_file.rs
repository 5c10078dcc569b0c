//! Keeps the domain names of this node's pods in a file, for the next agent.

use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime};

use netenf_node::Names;
use netenf_node::enforcer::Enforcer;

/// How often the file is written without a new name, for the times of the last use.
const REFRESH_INTERVAL: Duration = Duration::from_mins(1);

/// More than the most names need.
const MAX_BYTES: u64 = 32 << 20;

/// More than the first line needs.
const MAX_HEADER_BYTES: u64 = 64;

/// Does nothing without a path.
pub(super) struct NamesFile {
    path: Option<PathBuf>,
    names: Names,
    has_failed: bool,
    /// The time of the file that was last read or written.
    restored: Option<SystemTime>,
    saved: Instant,
    /// Whether the file belongs to a newer agent.
    is_handed_over: bool,
}

impl NamesFile {
    pub(super) fn new(path: Option<PathBuf>, names: Names) -> Self {
        Self {
            path,
            names,
            has_failed: false,
            restored: None,
            saved: Instant::now(),
            is_handed_over: false,
        }
    }

    /// Adds the names of the last agent, if it has saved new ones.
    pub(super) fn restore(&mut self, enforcer: &Enforcer) {
        let Some(path) = &self.path else { return };
        let modified = modified(path);
        if std::mem::replace(&mut self.restored, modified) == modified {
            return;
        }
        let mut bytes = Vec::new();
        if let Err(error) = refuse_newer(path)
            .and_then(|()| File::open(path))
            .and_then(|file| file.take(MAX_BYTES).read_to_end(&mut bytes))
            && error.kind() != io::ErrorKind::NotFound
        {
            tracing::warn!(%error, ?path, "cannot read the saved names; pods must look them up again");
        }
        let count = enforcer.restore_names(&String::from_utf8_lossy(&bytes));
        if count > 0 {
            tracing::warn!(count, ?path, "discarded damaged names; pods must look them up again");
        }
    }

    /// Saves what is new. Of two agents, the old one saves once more, and then only the new one does.
    pub(super) fn update(&mut self, enforcer: &Enforcer) {
        let is_replaced = enforcer.is_replaced();
        let is_writer = if is_replaced { !self.is_handed_over } else { !enforcer.awaits_names() };
        if is_writer
            && (self.names.take_change()
                || self.has_failed
                || self.saved.elapsed() >= REFRESH_INTERVAL)
        {
            self.save(enforcer);
        }
        self.is_handed_over = is_replaced && !self.has_failed;
    }

    /// Replaces the file in one step. Only the first of several failures in a row is logged.
    fn save(&mut self, enforcer: &Enforcer) {
        let Some(path) = &self.path else { return };
        let part = path.with_extension(if enforcer.is_replaced() { "last" } else { "part" });
        let create =
            || File::options().write(true).create(true).truncate(true).mode(0o600).open(&part);
        let result = refuse_newer(path)
            .and_then(|()| create())
            .and_then(|mut file| file.write_all(enforcer.saved_names().as_bytes()))
            .and_then(|()| fs::rename(&part, path));
        if let (Err(error), false) = (&result, self.has_failed) {
            tracing::warn!(%error, ?path, "cannot save the names; a restart of the agent loses them");
        }
        (self.has_failed, self.saved, self.restored) =
            (result.is_err(), Instant::now(), modified(path));
    }
}

/// Fails if a later release has written the file in another format.
fn refuse_newer(path: &Path) -> io::Result<()> {
    let first_line = |file: File| BufReader::new(file.take(MAX_HEADER_BYTES)).lines().next()?.ok();
    let header = File::open(path).ok().and_then(first_line);
    let Some(version) = header.as_deref().and_then(Names::newer_version) else { return Ok(()) };
    Err(io::Error::other(format!(
        "it has the unknown version {version}; upgrade the node agent, or delete the file"
    )))
}

fn modified(path: &Path) -> Option<SystemTime> {
    fs::metadata(path).and_then(|file| file.modified()).ok()
}
