//! The agent in the cluster: which replica leads, and its gRPC service.

mod flow_stream;
mod leader;
mod rollout;
mod seen_flows;
mod service;

pub use flow_stream::{FlowEvent, FlowStream};
pub use leader::{Leader, version_skew};
pub use service::Agent;
