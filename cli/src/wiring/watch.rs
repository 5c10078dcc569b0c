//! Follows the proposals and policies of a cluster or a folder.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::Path;
use std::time::{Duration, Instant};

use netenf_client::WatchEvent;
use netenf_store::{DirStore, ResourceKey, Scope, Store as _, Stored};

use crate::args::GlobalArgs;
use crate::error::CommandError;
use crate::output::report_problems;
use crate::output::{escaped, report};

/// The shortest pause between two readings of a folder.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// A large folder is read so seldom that it takes a tenth of the time.
const PAUSE_FACTOR: u32 = 9;

/// The flags of commands that can follow changes.
#[derive(Debug, Clone, Copy, clap::Args)]
pub(crate) struct WatchArgs {
    /// After the list, print each change; JSON is one document per line
    #[arg(short, long, group = "watching")]
    watch: bool,
    /// Print each change, without the list
    #[arg(long, group = "watching")]
    watch_only: bool,
}

/// Objects that changed.
#[derive(Debug, Default)]
pub(crate) struct Update {
    /// Their earlier versions, and the objects that were deleted.
    pub(crate) before: BTreeMap<ResourceKey, Stored>,
    pub(crate) after: BTreeMap<ResourceKey, Stored>,
}

/// Reports the objects of the selected namespace and their changes until `handle` breaks.
pub(crate) fn watch(
    global: &GlobalArgs,
    handle: impl FnMut(WatchEvent) -> ControlFlow<()>,
) -> Result<(), CommandError> {
    match &global.cluster {
        Some(cluster) => Ok(cluster.watch(global.selected_namespace(), handle)?),
        None => poll(global.required_folder()?, global.scope(), handle),
    }
}

/// Watches for a command, and prints the problems of the connection. The first event is the list;
/// a failure before it is an error.
pub(crate) fn watch_and_report(
    global: &GlobalArgs,
    mut handle: impl FnMut(WatchEvent) -> Result<ControlFlow<()>, CommandError>,
) -> Result<(), CommandError> {
    let (mut is_listed, mut is_interrupted) = (false, false);
    let mut result = Ok(ControlFlow::Continue(()));
    watch(global, |event| {
        is_listed |= matches!(event, WatchEvent::Listed(_));
        if is_listed {
            report_connection(&event, &mut is_interrupted);
            result = handle(event);
        } else if let WatchEvent::Interrupted { error, .. } = event {
            result = Err(error.into());
        }
        *result.as_ref().unwrap_or(&ControlFlow::Break(()))
    })?;
    result.map(drop)
}

// === impl WatchArgs ===

impl WatchArgs {
    /// Whether the command follows changes.
    pub(crate) fn is_given(self) -> bool {
        self.watch || self.watch_only
    }

    /// Whether the command prints the list before the changes.
    pub(crate) fn has_list(self) -> bool {
        !self.watch_only
    }

    /// Passes the first list to `check`, and then each change to `print` once, until the program
    /// is ended.
    pub(crate) fn follow(
        self,
        global: &GlobalArgs,
        check: impl Fn(&[Stored]) -> Result<(), CommandError>,
        mut print: impl FnMut(&Update) -> Result<(), CommandError>,
    ) -> Result<(), CommandError> {
        let (mut known, mut is_listed) = (BTreeMap::new(), false);
        watch_and_report(global, |event| {
            if let WatchEvent::Listed(listing) = &event
                && !std::mem::replace(&mut is_listed, true)
            {
                check(&listing.objects)?;
                if self.watch_only {
                    known = by_key(listing.objects.clone());
                }
            }
            print(&update(&mut known, event)).map(ControlFlow::Continue)
        })
    }
}

/// Reports a lost or restored connection, and objects that cannot be read.
fn report_connection(event: &WatchEvent, is_interrupted: &mut bool) {
    match event {
        WatchEvent::Listed(listing) => {
            if std::mem::take(is_interrupted) {
                report("connected again");
            }
            report_problems(&listing.diagnostics);
        }
        WatchEvent::Interrupted { error, retry_in } => {
            *is_interrupted = true;
            report(&escaped(&format!("{error}; trying again in {}s", retry_in.as_secs())));
        }
        WatchEvent::Changed(_) | WatchEvent::Deleted(_) | WatchEvent::Idle => {}
    }
}

/// Applies an event to the known objects.
fn update(known: &mut BTreeMap<ResourceKey, Stored>, event: WatchEvent) -> Update {
    let (mut before, after) = match event {
        WatchEvent::Listed(listing) => (std::mem::take(known), listing.objects),
        WatchEvent::Changed(stored) => (by_key(known.remove(&stored.object.key())), vec![stored]),
        WatchEvent::Deleted(key) => (by_key(known.remove(&key)), Vec::new()),
        WatchEvent::Interrupted { .. } | WatchEvent::Idle => return Update::default(),
    };
    let mut after = by_key(after);
    known.extend(after.clone());
    after.retain(|key, new| before.get(key).is_none_or(|old| old.object != new.object));
    before.retain(|key, _| after.contains_key(key) || !known.contains_key(key));
    Update { before, after }
}

fn by_key(objects: impl IntoIterator<Item = Stored>) -> BTreeMap<ResourceKey, Stored> {
    objects.into_iter().map(|stored| (stored.object.key(), stored)).collect()
}

fn poll(
    folder: &Path,
    scope: Scope<'_>,
    mut handle: impl FnMut(WatchEvent) -> ControlFlow<()>,
) -> Result<(), CommandError> {
    let (mut known, mut due) = (None, Instant::now());
    loop {
        let (mut event, started) = (WatchEvent::Idle, Instant::now());
        if started >= due {
            let listing = DirStore::open(folder)?.list(scope)?;
            due = Instant::now() + started.elapsed() * PAUSE_FACTOR;
            if known.as_ref() != Some(&listing) {
                event = WatchEvent::Listed(known.insert(listing).clone());
            }
        }
        if handle(event).is_break() {
            return Ok(());
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}
