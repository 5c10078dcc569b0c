//! Hubble, the flow source of Cilium: `GetFlowsResponse` and single flows as proto JSON.
//!
//! The same endpoints appear on nearly every line. Each is parsed once and then found in a cache by
//! its text, so a line costs little more than the fields that differ from flow to flow.

mod drop_reason;
mod endpoint;
mod enums;
mod flow;
#[cfg(feature = "live")]
mod protobuf;
mod wire;

use std::sync::Arc;

use netenf_learn::{LostEvents, NodeState, NodeStatus, PolicyRef, ReportedIdentity, ServiceRef};

use self::endpoint::CachedEndpoint;
use self::enums::LostOrigin;
use self::wire::{Lost, Response, Status};
use crate::cache::{Cache, Interner};
use crate::proto_json::Text;
use crate::{Decode, DecodeError, Format, Record, error};

/// The JSON that `hubble observe -o json` prints and that Hubble exports.
pub static FORMAT: Format = Format {
    name: "Hubble",
    provider: "cilium",
    provider_help: "Cilium: Hubble",
    is_message: |keys| keys.has_any(EVENTS),
    // Only Goldmane's flows have a key.
    is_flow: |keys| keys.has_any(FLOW_FIELDS) && !keys.has_any(&["Key", "key"]),
    text_output: |line| {
        let is_compact = line.contains(" -> ") && line.contains("(ID:");
        let is_text = is_compact || line.starts_with("TIMESTAMP");
        is_text.then_some("text output of hubble observe (add -o json)")
    },
    is_log: false,
    is_stateless: true,
    new_decoder: || Box::<Decoder>::default(),
};

/// Fields of `GetFlowsResponse` that hold no flow, in both spellings of proto JSON.
const EVENTS: &[&str] = &[
    "lost_events",
    "lostEvents",
    "node_status",
    "nodeStatus",
    "agent_event",
    "agentEvent",
    "debug_event",
    "debugEvent",
];

/// Fields of a flow. A field mask may leave out any of them.
const FLOW_FIELDS: &[&str] = &["verdict", "IP", "l4", "Type", "event_type", "eventType"];

/// Decodes Hubble's flows. Equal endpoints, services, policies and names share their memory.
#[derive(Debug, Default)]
pub(crate) struct Decoder {
    endpoints: Cache<CachedEndpoint>,
    services: Cache<Option<Arc<ServiceRef>>>,
    policies: Cache<Option<Arc<PolicyRef>>>,
    names: Interner,
    /// The identity of an endpoint that the flow leaves out.
    unknown_identity: Arc<ReportedIdentity>,
}

// === impl Decoder ===

impl Decode for Decoder {
    /// Decodes one `GetFlowsResponse` or one flow. `None` is a blank line or an event of the Cilium
    /// agent that is not about flows.
    fn decode(&mut self, line: &[u8]) -> Result<Option<Record>, DecodeError> {
        if !FORMAT.has_object(line)? {
            return Ok(None);
        }
        let line = error::text(line)?;
        let response: Response<'_> = error::parse(line)?;
        if let Some(flow) = response.flow.as_ref().filter(|flow| flow.has_content()) {
            return self.flow(flow, Some(&response), line).map(Record::Flow).map(Some);
        }
        if let Some(lost) = &response.lost_events {
            return Ok(Some(Record::Lost(self.lost(lost, &response))));
        }
        if let Some(status) = &response.node_status {
            return Ok(Some(Record::NodeStatus(self.status(status, &response))));
        }
        if response.is_flow() {
            return self.flow(&error::parse(line)?, None, line).map(Record::Flow).map(Some);
        }
        if response.is_agent_event() {
            return Ok(None);
        }
        Err(DecodeError::wrong_format(&FORMAT, line.as_bytes()))
    }
}

impl Decoder {
    fn lost(&mut self, lost: &Lost, response: &Response<'_>) -> LostEvents {
        LostEvents {
            count: lost.num_events_lost.map_or(0, |count| count.0),
            origin: self.names.intern(lost.source.map_or(LostOrigin::UNKNOWN, |origin| origin.0).0),
            node: self.node(response.node_name.as_ref()),
            time: response.time.map(|time| time.0),
        }
    }

    fn status(&mut self, status: &Status<'_>, response: &Response<'_>) -> NodeStatus {
        let nodes = status.node_names.iter().flatten();
        NodeStatus {
            state: status.state_change.map_or(NodeState::Unknown, |state| state.0),
            nodes: nodes.map(|name| self.names.intern(name.as_str())).collect(),
            message: Text::non_empty(status.message.as_ref()).map(Into::into),
            version: None,
            time: response.time.map(|time| time.0),
        }
    }

    fn node(&mut self, name: Option<&Text<'_>>) -> Option<Arc<str>> {
        Text::non_empty(name).map(|name| self.names.intern(name))
    }
}

#[cfg(test)]
mod tests;
