//! The last list of a cluster, which fills the screen until the API server has answered.

use std::path::PathBuf;
use std::{fs, io};

use netenf_store::Resource;
use netenf_tui::StoreEvent;

use super::files;
use crate::args::GlobalArgs;

/// The cached objects. A damaged cache counts as none.
pub(super) fn load(global: &GlobalArgs) -> Option<StoreEvent> {
    let path = path(global)?;
    let time = fs::metadata(&path).ok()?.modified().ok()?.try_into().ok()?;
    Some(StoreEvent::Cached(serde_json::from_slice(&fs::read(path).ok()?).ok()?, time))
}

pub(super) fn save(global: &GlobalArgs, objects: &[Resource]) -> io::Result<()> {
    path(global).map_or(Ok(()), |path| files::write(&path, &serde_json::to_vec(objects)?))
}

/// A folder has no cache.
fn path(global: &GlobalArgs) -> Option<PathBuf> {
    let cluster = global.cluster.as_ref()?;
    let user = global.kube.as_user.as_deref().unwrap_or_default();
    let namespace = global.selected_namespace().unwrap_or_default();
    let identity = [cluster.server(), cluster.context(), user, namespace].join("\n");
    files::cache(&files::name_for("list", &identity)).ok()
}
