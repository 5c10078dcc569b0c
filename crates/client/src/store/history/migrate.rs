//! Reads the revisions of versions up to 0.3. They stay as they are until they expire.
//!
//! Their `spec.object` is the object itself, and they have no label with the hash of its spec.

use std::collections::BTreeMap;

use netenf_store::Revision;
use serde::Deserialize as _;
use serde_json::Value;

use super::{encoding, list_labelled, spec_hash};
use crate::connection::Connection;
use crate::error::ClientError;

/// The revision in `spec`; `None` if its object has a format.
pub(super) fn read_plain(spec: &Value) -> Option<serde_json::Result<Revision>> {
    spec["object"].get("format").is_none().then(|| Revision::deserialize(spec))
}

/// The hashes that the labels would have, by the name of each revision in a history.
pub(super) fn spec_hashes(
    connection: &Connection,
    history: (&str, &str),
) -> Result<BTreeMap<String, String>, ClientError> {
    let list = list_labelled(connection, history, "read old revisions")?;
    let hashes = list["items"].as_array().into_iter().flatten().filter_map(|item| {
        let revision = encoding::decode(&item["spec"]).ok()?;
        Some((item["metadata"]["name"].as_str()?.to_owned(), spec_hash(&revision.object)))
    });
    Ok(hashes.collect())
}
