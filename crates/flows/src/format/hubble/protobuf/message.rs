//! The messages of Hubble's stream, in which endpoints and Services stay encoded.
//!
//! They are most of a flow's bytes, and the same ones recur. So their bytes are the key of a cache.
//! Names and numbers are those of [`netenf_proto::flow`] and [`netenf_proto::observer`].

use bytes::Bytes;
use netenf_proto::{flow, relay};
use prost::{Message, Oneof};
use prost_types::Timestamp;

/// `observer.GetFlowsResponse`.
#[derive(Message)]
pub(super) struct Response {
    #[prost(oneof = "Content", tags = "1, 2, 3")]
    pub(super) content: Option<Content>,
    #[prost(string, tag = "1000")]
    pub(super) node_name: String,
    #[prost(message, optional, tag = "1001")]
    pub(super) time: Option<Timestamp>,
}

#[derive(Oneof)]
pub(super) enum Content {
    #[prost(message, tag = "1")]
    Flow(Box<Flow>),
    #[prost(message, tag = "2")]
    NodeStatus(relay::NodeStatusEvent),
    #[prost(message, tag = "3")]
    LostEvents(flow::LostEvent),
}

/// The fields of `flow.Flow` that are read.
#[derive(Message)]
pub(super) struct Flow {
    #[prost(message, optional, tag = "1")]
    pub(super) time: Option<Timestamp>,
    #[prost(int32, tag = "2")]
    pub(super) verdict: i32,
    #[prost(uint32, tag = "3")]
    pub(super) drop_reason: u32,
    #[prost(message, optional, tag = "5")]
    pub(super) ip: Option<flow::Ip>,
    #[prost(message, optional, tag = "6")]
    pub(super) l4: Option<flow::Layer4>,
    #[prost(bytes = "bytes", optional, tag = "8")]
    pub(super) source: Option<Bytes>,
    #[prost(bytes = "bytes", optional, tag = "9")]
    pub(super) destination: Option<Bytes>,
    #[prost(int32, tag = "10")]
    pub(super) r#type: i32,
    #[prost(string, tag = "11")]
    pub(super) node_name: String,
    #[prost(string, repeated, tag = "13")]
    pub(super) source_names: Vec<String>,
    #[prost(string, repeated, tag = "14")]
    pub(super) destination_names: Vec<String>,
    #[prost(message, optional, tag = "15")]
    pub(super) l7: Option<flow::Layer7>,
    #[prost(bool, tag = "16")]
    pub(super) reply: bool,
    #[prost(message, optional, tag = "19")]
    pub(super) event_type: Option<flow::CiliumEventType>,
    #[prost(bytes = "bytes", optional, tag = "20")]
    pub(super) source_service: Option<Bytes>,
    #[prost(bytes = "bytes", optional, tag = "21")]
    pub(super) destination_service: Option<Bytes>,
    #[prost(int32, tag = "22")]
    pub(super) traffic_direction: i32,
    #[prost(int32, tag = "25")]
    pub(super) drop_reason_desc: i32,
    #[prost(message, optional, tag = "26")]
    pub(super) is_reply: Option<bool>,
    #[prost(message, repeated, tag = "21004")]
    pub(super) egress_denied_by: Vec<flow::Policy>,
    #[prost(message, repeated, tag = "21005")]
    pub(super) ingress_denied_by: Vec<flow::Policy>,
}
