//! The JSON of Goldmane's protobuf messages, with the fields that netenf uses. Field names may be
//! in `snake_case` or `lowerCamelCase`: proto JSON allows both.

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::value::RawValue;

use super::enums::{Action, EndpointType, ReportedBy};
use super::whisker::EpochSeconds;
use crate::proto_json::{EnumValue, Integer, OpenEnum, Text};

/// `goldmane.FlowResult` or `goldmane.FlowUpdate`, or a `goldmane.Flow` that stands alone.
#[derive(Deserialize)]
#[serde(expecting = "an object")]
pub(super) struct FlowResult<'a> {
    #[serde(borrow)]
    pub(super) flow: Option<Flow<'a>>,
    #[serde(rename = "Key", alias = "key")]
    pub(super) key: Option<IgnoredAny>,
    pub(super) source_name: Option<IgnoredAny>,
    pub(super) dest_name: Option<IgnoredAny>,
}

/// `goldmane.Flow`.
#[derive(Deserialize)]
#[serde(expecting = "an object")]
pub(super) struct Flow<'a> {
    #[serde(borrow, rename = "Key", alias = "key")]
    pub(super) key: Option<Key<'a>>,
    #[serde(alias = "startTime")]
    pub(super) start_time: Option<EpochSeconds>,
    #[serde(borrow, alias = "sourceLabels")]
    pub(super) source_labels: Option<&'a RawValue>,
    #[serde(borrow, alias = "destLabels")]
    pub(super) dest_labels: Option<&'a RawValue>,
    #[serde(alias = "numConnectionsStarted")]
    pub(super) num_connections_started: Option<Integer<i64>>,
    #[serde(alias = "numConnectionsLive")]
    pub(super) num_connections_live: Option<Integer<i64>>,
    #[serde(alias = "packetsIn")]
    pub(super) packets_in: Option<Integer<i64>>,
    #[serde(alias = "packetsOut")]
    pub(super) packets_out: Option<Integer<i64>>,
}

/// `goldmane.FlowKey`.
#[derive(Deserialize)]
#[serde(expecting = "an object")]
pub(super) struct Key<'a> {
    #[serde(borrow, alias = "sourceName")]
    pub(super) source_name: Option<Text<'a>>,
    #[serde(borrow, alias = "sourceNamespace")]
    pub(super) source_namespace: Option<Text<'a>>,
    #[serde(alias = "sourceType")]
    pub(super) source_type: Option<EnumValue<EndpointType>>,
    #[serde(borrow, alias = "destName")]
    pub(super) dest_name: Option<Text<'a>>,
    #[serde(borrow, alias = "destNamespace")]
    pub(super) dest_namespace: Option<Text<'a>>,
    #[serde(alias = "destType")]
    pub(super) dest_type: Option<EnumValue<EndpointType>>,
    #[serde(alias = "destPort")]
    pub(super) dest_port: Option<Integer<u16>>,
    #[serde(borrow, alias = "destServiceName")]
    pub(super) dest_service_name: Option<Text<'a>>,
    #[serde(borrow, alias = "destServiceNamespace")]
    pub(super) dest_service_namespace: Option<Text<'a>>,
    #[serde(alias = "destServicePort")]
    pub(super) dest_service_port: Option<Integer<u16>>,
    /// Only Whisker writes this object.
    #[serde(borrow)]
    pub(super) service: Option<Service<'a>>,
    #[serde(borrow, alias = "protocol")]
    pub(super) proto: Option<Text<'a>>,
    pub(super) reporter: Option<EnumValue<ReportedBy>>,
    pub(super) action: Option<EnumValue<Action>>,
    #[serde(borrow)]
    pub(super) policies: Option<&'a RawValue>,
}

/// The Service of a flow of Whisker.
#[derive(Deserialize)]
#[serde(expecting = "an object")]
pub(super) struct Service<'a> {
    #[serde(borrow)]
    pub(super) name: Option<Text<'a>>,
    #[serde(borrow)]
    pub(super) namespace: Option<Text<'a>>,
    pub(super) port: Option<Integer<u16>>,
}

/// `goldmane.PolicyTrace`.
#[derive(Deserialize)]
#[serde(expecting = "an object")]
pub(super) struct Trace<'a> {
    #[serde(borrow, alias = "enforcedPolicies", alias = "enforced")]
    pub(super) enforced_policies: Option<Vec<Hit<'a>>>,
    #[serde(borrow, alias = "pendingPolicies", alias = "pending")]
    pub(super) pending_policies: Option<Vec<Hit<'a>>>,
}

/// `goldmane.PolicyHit`.
#[derive(Deserialize)]
#[serde(expecting = "an object")]
pub(super) struct Hit<'a> {
    #[serde(borrow)]
    pub(super) kind: Option<OpenEnum<'a>>,
    #[serde(borrow)]
    pub(super) namespace: Option<Text<'a>>,
    #[serde(borrow)]
    pub(super) name: Option<Text<'a>>,
    #[serde(borrow)]
    pub(super) tier: Option<Text<'a>>,
    pub(super) action: Option<EnumValue<Action>>,
    #[serde(alias = "policyIndex")]
    pub(super) policy_index: Option<Integer<i64>>,
    #[serde(borrow)]
    pub(super) trigger: Option<Box<Hit<'a>>>,
}
