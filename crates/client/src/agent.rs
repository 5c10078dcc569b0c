//! The agent in the cluster: which replica leads, and its gRPC service.

mod flow_stream;
mod leader;
mod rollout;
mod seen_flows;
mod service;
mod version;

pub use flow_stream::{FlowEvent, FlowStream};
pub use leader::Leader;
pub use service::Agent;
pub use version::{OlderPart, version_skew};
