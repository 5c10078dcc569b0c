//! How a `WorkloadNetworkPolicyRevision` holds its object.
//!
//! `spec.object` is `{"format": 1, "data": DATA}`, where `DATA` is the object's JSON, compressed
//! with Zstandard, in Base64.

use std::io;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use netenf_store::Revision;
use serde::Deserialize as _;
use serde_json::{Value, json};

use super::migrate;

const FORMAT: u64 = 1;

/// Higher levels take several times as long, and save little.
const LEVEL: i32 = 9;

/// The API server accepts no request of more than 3 MiB, so no object is larger than this.
const MAX_OBJECT_BYTES: usize = 4 << 20;

/// The annotation in which kubectl keeps a copy of the spec.
const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// Why a stored revision cannot be read.
#[derive(Debug, thiserror::Error)]
pub(super) enum DecodeError {
    #[error("its format {0} is unknown")]
    Format(Value),
    #[error("its data is not in Base64: {0}")]
    Base64(#[from] base64::DecodeError),
    #[error("its data cannot be decompressed: {0}")]
    Compression(#[from] io::Error),
    #[error(transparent)]
    Json(#[from] serde_json::Error),
}

/// The spec for `revision`. A rollback restores evidence and violations, but neither conditions nor
/// gaps, so these are left out.
pub(super) fn encode(revision: &Revision) -> Value {
    let mut spec = json!(revision);
    let object = &mut spec["object"];
    for (parent, field) in
        [("/status", "conditions"), ("/status", "gaps"), ("/metadata/annotations", LAST_APPLIED)]
    {
        if let Some(Value::Object(fields)) = object.pointer_mut(parent) {
            fields.remove(field);
        }
    }
    // Compressing fails only without memory, and the plain object can be read too.
    if let Ok(data) = zstd::bulk::compress(object.to_string().as_bytes(), LEVEL) {
        *object = json!({"format": FORMAT, "data": BASE64_STANDARD.encode(data)});
    }
    spec
}

/// The revision in `spec`.
pub(super) fn decode(spec: &Value) -> Result<Revision, DecodeError> {
    if let Some(plain) = migrate::read_plain(spec) {
        return Ok(plain?);
    }
    let mut spec = spec.clone();
    let object = &mut spec["object"];
    if object["format"] != FORMAT {
        return Err(DecodeError::Format(object["format"].take()));
    }
    let data = BASE64_STANDARD.decode(object["data"].as_str().unwrap_or_default())?;
    *object = serde_json::from_slice(&zstd::bulk::decompress(&data, MAX_OBJECT_BYTES)?)?;
    Ok(Revision::deserialize(spec)?)
}
