//! The merged flows of 15 seconds.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};
use std::sync::Arc;
use std::time::UNIX_EPOCH;

use netenf_proto::goldmane::Flow;
use prost::Message;
use prost::bytes::Bytes;
use serde_json::Value;

use super::json;

/// The length of a window. Windows start at its multiples.
pub const WINDOW_SECONDS: i64 = 15;

/// A complete window. Its flows are encoded once, so that sending them is fast in a debug build.
#[derive(Clone)]
pub struct Window {
    pub(super) start: i64,
    pub(super) results: Arc<[EncodedResult]>,
}

/// A `FlowResult` whose flow is already encoded.
#[derive(Clone, Message)]
pub(super) struct EncodedResult {
    #[prost(int64, tag = "1")]
    pub(super) id: i64,
    #[prost(bytes = "bytes", tag = "2")]
    pub(super) flow: Bytes,
}

/// The start of the window that is `offset` windows after the current one, in Unix seconds.
pub fn window_start(offset: i64) -> i64 {
    (now() / WINDOW_SECONDS + offset) * WINDOW_SECONDS
}

pub(super) fn now() -> i64 {
    UNIX_EPOCH.elapsed().unwrap_or_default().as_secs().cast_signed()
}

/// Merges flows with equal keys, and returns the newest first; otherwise the order is random.
pub(super) fn merge(flows: Vec<Flow>) -> Vec<EncodedResult> {
    let mut merged = HashMap::new();
    for flow in flows {
        let key = flow.key.as_ref().map(Message::encode_to_vec);
        merged.entry(key).and_modify(|sum| add(sum, &flow)).or_insert(flow);
    }
    let result = |(key, flow): (_, Flow)| EncodedResult {
        id: (BuildHasherDefault::<DefaultHasher>::new().hash_one(key) >> 8).cast_signed(),
        flow: flow.encode_to_vec().into(),
    };
    let mut merged = Vec::from_iter(merged);
    merged.sort_by_key(|(_, flow)| -flow.start_time);
    merged.into_iter().map(result).collect()
}

// === impl Window ===

impl Window {
    /// The window from `start` with these flows, each the JSON of a `FlowResult` with any times.
    pub fn new(start: i64, flows: &[Value]) -> anyhow::Result<Self> {
        let (start_time, end_time) = (start, start + WINDOW_SECONDS);
        let flow =
            |result: &Value| Ok(Flow { start_time, end_time, ..json::flow(&result["flow"])? });
        let flows = flows.iter().map(flow).collect::<anyhow::Result<_>>()?;
        Ok(Self { start, results: merge(flows).into() })
    }

    /// The number of flows after merging.
    pub fn flow_count(&self) -> usize {
        self.results.len()
    }
}

fn add(sum: &mut Flow, flow: &Flow) {
    if flow.end_time == 0 {
        return;
    }
    sum.start_time = sum.start_time.min(flow.start_time);
    sum.end_time = sum.end_time.max(flow.end_time);
    sum.source_labels.retain(|label| flow.source_labels.contains(label));
    sum.dest_labels.retain(|label| flow.dest_labels.contains(label));
    sum.packets_in += flow.packets_in;
    sum.packets_out += flow.packets_out;
    sum.bytes_in += flow.bytes_in;
    sum.bytes_out += flow.bytes_out;
    sum.num_connections_started += flow.num_connections_started;
    sum.num_connections_completed += flow.num_connections_completed;
    sum.num_connections_live += flow.num_connections_live;
}
