//! Keeps pending decisions for the next review, in one file for each cluster or folder.

use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, SyncSender};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::{self, JoinHandle};
use std::{fs, io};

use netenf_store::ResourceKey;
use netenf_tui::{Decision, Pending};

use super::files;
use crate::args::GlobalArgs;
use crate::error::CommandError;
use crate::output::report_error;

/// The file of a store.
#[derive(Debug)]
pub(super) struct SavedDecisions {
    path: PathBuf,
    /// What this process last read or saved.
    pub(super) known: Pending,
}

/// Saves on a thread of its own. On a slow disk, only the latest decisions wait.
#[derive(Debug)]
pub(super) struct Saver {
    latest: Arc<Mutex<Pending>>,
    wake: SyncSender<()>,
    thread: JoinHandle<Result<(), CommandError>>,
}

// === impl SavedDecisions ===

impl SavedDecisions {
    pub(super) fn open(global: &GlobalArgs) -> Result<Self, CommandError> {
        let path = files::state(&files::name_for("decisions", &identity(global)))
            .map_err(|error| CommandError::failed("cannot keep decisions").with_cause(error))?;
        let known = read(&path).map_err(|error| {
            CommandError::failed(format!("cannot read the decisions in {}", path.display()))
                .with_cause(error)
                .with_hint("use the version of kubectl netenf that wrote the file, or remove it to start without them")
        })?;
        Ok(Self { path, known })
    }

    pub(super) fn save(&mut self, pending: Pending) -> Result<(), CommandError> {
        self.merge(&pending).map_err(|error| {
            CommandError::failed(format!("cannot keep the decisions in {}", self.path.display()))
                .with_cause(error)
                .with_hint("set XDG_STATE_HOME to a writable folder")
        })?;
        self.known = pending;
        Ok(())
    }

    /// Keeps the decisions of another review that runs at the same time.
    fn merge(&self, pending: &Pending) -> io::Result<()> {
        if *pending == self.known {
            return Ok(());
        }
        let _lock = files::lock(&self.path)?;
        let mut all = read(&self.path)?;
        let is_changed = |key: &_| self.known.get(key) != pending.get(key);
        for (key, saved) in all.iter_mut().filter(|(key, _)| is_changed(*key)) {
            saved.retain(|decision| {
                !has(&self.known, key, decision) && !has(pending, key, decision)
            });
        }
        for (key, decisions) in pending.iter().filter(|(key, _)| is_changed(*key)) {
            all.entry(key.clone()).or_default().extend(decisions.iter().cloned());
        }
        all.retain(|_, decisions| !decisions.is_empty());
        files::write(&self.path, &serde_json::to_vec(&Vec::from_iter(all))?)
    }
}

// === impl Saver ===

impl Saver {
    pub(super) fn start(mut file: SavedDecisions) -> Self {
        let latest = Arc::new(Mutex::new(file.known.clone()));
        let (wake, woken) = mpsc::sync_channel(1);
        let shared = Arc::clone(&latest);
        let thread = thread::spawn(move || {
            let latest = || shared.lock().unwrap_or_else(PoisonError::into_inner).clone();
            for () in woken {
                file.save(latest()).unwrap_or_else(|error| report_error(&error));
            }
            file.save(latest())
        });
        Self { latest, wake, thread }
    }

    pub(super) fn save(&self, pending: Pending) {
        *self.latest.lock().unwrap_or_else(PoisonError::into_inner) = pending;
        // If the channel is full, the thread is going to save anyway.
        let _ = self.wake.try_send(());
    }

    /// Waits until the latest decisions are saved.
    pub(super) fn finish(self) -> Result<(), CommandError> {
        drop(self.wake);
        self.thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }
}

fn has(pending: &Pending, key: &ResourceKey, decision: &Decision) -> bool {
    pending.get(key).is_some_and(|decisions| decisions.contains(decision))
}

/// Tunnels to different clusters can have the same address, so the context counts too.
fn identity(global: &GlobalArgs) -> String {
    if let Some(cluster) = &global.cluster {
        return format!("{}\n{}", cluster.server(), cluster.context());
    }
    let folder = global.dir.clone().unwrap_or_default();
    fs::canonicalize(&folder).unwrap_or(folder).display().to_string()
}

fn read(path: &Path) -> io::Result<Pending> {
    let entries: Vec<_> = serde_json::from_str(files::read(path)?.as_deref().unwrap_or("[]"))?;
    Ok(entries.into_iter().collect())
}
