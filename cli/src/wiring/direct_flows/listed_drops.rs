//! Keeps listed drops in the user's cache, so that their IDs work after the source has forgotten them.

use std::collections::HashSet;
use std::io;
use std::path::PathBuf;

use netenf_api::Violation;
use netenf_client::Connection;

use crate::output::{escaped, report};
use crate::wiring::user_files;

/// The most drops of earlier lists that are kept for a cluster.
const MAX_EARLIER: usize = 2000;

/// The drops of `cluster` that were listed; none if the cache cannot be read.
pub(crate) fn load(cluster: &Connection) -> Vec<Violation> {
    let text = path(cluster).and_then(|path| user_files::read(&path)).ok().flatten();
    text.and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default()
}

/// Adds `drops`, and says so if that fails.
pub(crate) fn add(cluster: &Connection, drops: &[Violation]) {
    if !drops.is_empty()
        && let Err(error) = save(cluster, drops)
    {
        report(&escaped(&format!(
            "these IDs work only while the source has their flows: cannot write the cache: {error}"
        )));
    }
}

fn save(cluster: &Connection, drops: &[Violation]) -> io::Result<()> {
    let path = path(cluster)?;
    let _lock = user_files::lock(&path)?;
    let (known, new) = (load(cluster), drops.iter().map(|drop| &drop.id).collect::<HashSet<_>>());
    let earlier = known.iter().filter(|drop| !new.contains(&drop.id)).take(MAX_EARLIER);
    user_files::write(&path, &serde_json::to_vec(&drops.iter().chain(earlier).collect::<Vec<_>>())?)
}

fn path(cluster: &Connection) -> io::Result<PathBuf> {
    let identity = format!("{}\n{}", cluster.server(), cluster.context());
    user_files::cache(&user_files::name_for("drops", &identity))
}
