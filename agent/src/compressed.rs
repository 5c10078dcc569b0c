//! Keeps objects that are seldom read in little memory.
//!
//! The agent holds every proposal and policy. Decoded, a rule takes 4 kB of memory; compressed, it
//! takes a few bytes. There may be 100,000 rules.

use std::fmt;
use std::marker::PhantomData;

use kube::Resource;
use kube::api::ObjectMeta;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// The fastest level of zstd; it reduces a proposal to a tenth of its JSON text.
const LEVEL: i32 = 1;

/// An object, as compressed JSON.
pub(crate) struct Compressed<K> {
    /// The part of the object's metadata that is read often.
    pub(crate) metadata: ObjectMeta,
    bytes: Box<[u8]>,
    /// Length of the JSON text, in bytes.
    text_length: usize,
    kind: PhantomData<fn() -> K>,
}

// === impl Compressed ===

impl<K: Serialize + DeserializeOwned> Compressed<K> {
    /// Compresses the object, and keeps its name, UID and version at hand; `None` if it has no JSON
    /// text, which objects of the API server always have.
    pub(crate) fn new(object: &K) -> Option<Self>
    where
        K: Resource,
    {
        let whole = object.meta();
        let metadata = ObjectMeta {
            name: whole.name.clone(),
            uid: whole.uid.clone(),
            resource_version: whole.resource_version.clone(),
            ..ObjectMeta::default()
        };
        Self::with_metadata(object, &metadata)
    }

    /// Compresses a part of the object with this metadata.
    pub(crate) fn with_metadata(object: &K, metadata: &ObjectMeta) -> Option<Self> {
        let text = serde_json::to_vec(object).ok()?;
        let bytes = zstd::bulk::compress(&text, LEVEL).ok()?.as_slice().into();
        let metadata = metadata.clone();
        Some(Self { metadata, bytes, text_length: text.len(), kind: PhantomData })
    }

    /// Returns the object.
    pub(crate) fn decompress(&self) -> Option<K> {
        let text = zstd::bulk::decompress(&self.bytes, self.text_length).ok()?;
        serde_json::from_slice(&text).ok()
    }
}

impl<K> fmt::Debug for Compressed<K> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (name, length) = (&self.metadata.name, self.bytes.len());
        formatter
            .debug_struct("Compressed")
            .field("name", name)
            .field("length", &length)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests;
