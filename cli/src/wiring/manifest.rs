//! Policies as manifests that a delivery tool applies.

use std::path::Path;
use std::time::Duration;

use netenf_api::WorkloadNetworkPolicy;
use netenf_proposals::lifecycle;
use netenf_store::{Batch, Change, DirStore, MissingFolder, Resource, Scope, Store as _, Writer};

use crate::error::CommandError;

/// The policy without what holds only now and in one cluster.
pub(crate) fn to_manifest(policy: WorkloadNetworkPolicy) -> Resource {
    let mut object = Resource::from(WorkloadNetworkPolicy { status: None, ..policy });
    lifecycle::set_time_limit(&mut object, None);
    object.set_annotation(netenf_api::metadata::SUSPENDED_ANNOTATION, None);
    object.set_annotation("kubectl.kubernetes.io/last-applied-configuration", None);
    let metadata = object.metadata_mut();
    (metadata.uid, metadata.resource_version) = (None, None);
    (metadata.creation_timestamp, metadata.generation) = (None, None);
    object
}

/// Writes manifests to a folder. One that exists keeps its file and its comments.
pub(crate) fn write_manifests<'a>(
    folder: &Path,
    policies: impl Iterator<Item = &'a WorkloadNetworkPolicy>,
) -> Result<(), CommandError> {
    let (command, missing) = ("kubectl netenf promote", MissingFolder::Create);
    let store = DirStore::lock(folder, Writer { command, wait: Duration::ZERO, missing })?;
    let listing = store.list(Scope::All)?;
    let changes =
        policies.cloned().map(to_manifest).map(|manifest| match listing.find(&manifest.key()) {
            Some(stored) => stored.replace(manifest),
            None => Change::Create(manifest),
        });
    store.apply(&Batch { changes: changes.collect(), ..Batch::default() })?;
    Ok(())
}
