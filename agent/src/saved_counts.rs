//! Counts that wait to be written, saved so that a killed agent does not lose them.
//!
//! Counts alone are written to an object every ten minutes at most, since a large cluster has
//! thousands of objects. Until then they are saved together, in a few `ConfigMaps` (`store.rs`). The
//! next leader adds them to the objects before it starts to learn.
//!
//! **Nothing is counted twice.** Each entry names the time until which the stored object counted
//! when the entry was saved. An object that was written since then has a later `learnedUntil`, and
//! contains the counts of the entry.

use std::collections::HashMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use netenf_learn::Timestamp;
use netenf_proposals::lifecycle::Resource;
use serde::{Deserialize, Serialize};

use crate::micro_time::{end_of_microsecond, to_micro_time};
use crate::object_cache::ObjectCache;
use crate::pending_changes::SavedObject;

pub(crate) use store::{CountStore, RestoredCounts};

mod store;

/// The level of zstd. Most of the text is random.
const LEVEL: i32 = 3;

/// Maximum number of counts in a part, which needs up to 10 bytes for each. A `ConfigMap` holds 1
/// MiB.
const MAX_COUNTS: usize = 90_000;

/// Maximum number of parts.
pub(crate) const MAX_PARTS: usize = 4;

/// Maximum size of a decompressed part, in bytes.
const MAX_TEXT: usize = 16 << 20;

/// All counts that no object holds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SavedCounts {
    /// When they were collected.
    pub(crate) collected: Timestamp,
    /// The time of the latest observation. Later ones are in no count.
    pub(crate) until: Option<Timestamp>,
    /// Whether the agent ended after it had written everything.
    pub(crate) is_final: bool,
    pub(crate) objects: Vec<SavedObject>,
}

/// What a `ConfigMap` contains.
#[derive(Serialize, Deserialize)]
struct Part {
    collected: i64,
    until: Option<i64>,
    is_final: bool,
    objects: Vec<SavedObject>,
}

// === impl SavedCounts ===

impl SavedCounts {
    /// Encodes the counts as parts, and returns how many objects did not fit.
    pub(crate) fn encode(&self) -> (Vec<Vec<u8>>, usize) {
        let mut parts: Vec<Vec<SavedObject>> = vec![Vec::new()];
        let (mut size, mut dropped) = (0, 0);
        for object in &self.objects {
            size += object.counts.len();
            if size > MAX_COUNTS {
                if parts.len() == MAX_PARTS {
                    dropped += 1;
                    continue;
                }
                size = object.counts.len();
                parts.push(Vec::new());
            }
            parts.last_mut().into_iter().for_each(|part| part.push(object.clone()));
        }
        let encode = |objects| {
            let (collected, until) = (self.collected.0, self.until.map(|time| time.0));
            let part = Part { collected, until, is_final: self.is_final, objects };
            let text = serde_json::to_vec(&part).unwrap_or_default();
            zstd::bulk::compress(&text, LEVEL).unwrap_or_default()
        };
        (parts.into_iter().map(encode).collect(), dropped)
    }

    /// Decodes parts. A part that was not replaced by the last save is older than the others; of two
    /// entries for an object the newer one counts. Returns `None` if no part can be read.
    pub(crate) fn decode(parts: &[Vec<u8>]) -> Option<Self> {
        let decode = |part: &Vec<u8>| {
            let text = zstd::bulk::decompress(part, MAX_TEXT).ok()?;
            serde_json::from_slice::<Part>(&text).ok()
        };
        let mut parts: Vec<Part> = parts.iter().filter_map(decode).collect();
        parts.sort_by_key(|part| part.collected);
        let newest = parts.last()?;
        let (collected, until) = (Timestamp(newest.collected), newest.until.map(Timestamp));
        let is_final = newest.is_final;
        let mut objects: HashMap<(String, String), SavedObject> = HashMap::new();
        // After an orderly end, everything is in the objects.
        for object in parts.into_iter().filter(|_| !is_final).flat_map(|part| part.objects) {
            objects.insert((object.namespace.clone(), object.name.clone()), object);
        }
        Some(Self { collected, until, is_final, objects: objects.into_values().collect() })
    }

    /// The stored object with its counts; `None` if it does not exist or was written since then.
    pub(crate) fn restore(&self, saved: &SavedObject, cache: &ObjectCache) -> Option<Resource> {
        let key = saved.key();
        let is_unchanged = |until: &Option<MicroTime>| {
            until.as_ref().and_then(end_of_microsecond).map(|time| time.0) == saved.stored_until
        };
        match (cache.proposal(&key), cache.policy(&key)) {
            (Some(mut proposal), None) => {
                let status = proposal
                    .status
                    .as_mut()
                    .filter(|status| is_unchanged(&status.learned_until))?;
                saved.counts.add_to(&mut status.rules, &mut status.uncovered, self.until);
                status.learned_until = self.until.and_then(to_micro_time);
                Some(proposal.into())
            }
            (None, Some(mut policy)) => {
                let status =
                    policy.status.as_mut().filter(|status| is_unchanged(&status.learned_until))?;
                saved.counts.add_to(&mut [], &mut status.uncovered, self.until);
                status.learned_until = self.until.and_then(to_micro_time);
                Some(policy.into())
            }
            // Two objects share the time until which they count.
            (Some(_), Some(_)) | (None, None) => None,
        }
    }
}

#[cfg(test)]
mod tests;
