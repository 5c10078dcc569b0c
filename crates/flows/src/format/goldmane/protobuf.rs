//! Converts the protobuf messages of Goldmane's API. The result equals that for their JSON.

use netenf_learn::Observation;
use netenf_proto::goldmane::{Flow, FlowKey, PolicyHit, PolicyTrace};

use super::policy::Denials;
use super::whisker::EpochSeconds;
use super::{Decoder, Labels, wire};
use crate::DecodeError;
use crate::format::protobuf::{enum_value, integer, text};
use crate::proto_json::{Integer, OpenEnum};

impl Decoder {
    /// Converts the flow of one window.
    pub(crate) fn convert_flow(&mut self, flow: &Flow) -> Result<Observation, DecodeError> {
        let Some(key) = &flow.key else {
            return Err(DecodeError::Message("the message has no flow with a key".to_owned()));
        };
        let counts = wire::Flow {
            key: None,
            start_time: Some(EpochSeconds(flow.start_time)),
            source_labels: None,
            dest_labels: None,
            num_connections_started: Some(Integer(flow.num_connections_started)),
            num_connections_live: Some(Integer(flow.num_connections_live)),
            packets_in: Some(Integer(flow.packets_in)),
            packets_out: Some(Integer(flow.packets_out)),
        };
        let labels = [Labels::List(&flow.source_labels), Labels::List(&flow.dest_labels)];
        let denials = key.policies.as_ref().map(|it| Denials::new(&trace(it), &mut self.names));
        self.flow(&counts, &key_fields(key)?, labels, denials.unwrap_or_default(), "")
    }
}

/// A key without its policies.
fn key_fields(key: &FlowKey) -> Result<wire::Key<'_>, DecodeError> {
    Ok(wire::Key {
        source_name: text(&key.source_name),
        source_namespace: text(&key.source_namespace),
        source_type: enum_value(key.source_type),
        dest_name: text(&key.dest_name),
        dest_namespace: text(&key.dest_namespace),
        dest_type: enum_value(key.dest_type),
        dest_port: integer(key.dest_port)?,
        dest_service_name: text(&key.dest_service_name),
        dest_service_namespace: text(&key.dest_service_namespace),
        dest_service_port: integer(key.dest_service_port)?,
        service: None,
        proto: text(&key.proto),
        reporter: enum_value(key.reporter),
        action: enum_value(key.action),
        policies: None,
    })
}

fn trace(trace: &PolicyTrace) -> wire::Trace<'_> {
    wire::Trace {
        enforced_policies: Some(trace.enforced_policies.iter().map(hit).collect()),
        pending_policies: Some(trace.pending_policies.iter().map(hit).collect()),
    }
}

fn hit(rule: &PolicyHit) -> wire::Hit<'_> {
    wire::Hit {
        kind: rule.kind.try_into().ok().map(OpenEnum::Number),
        namespace: text(&rule.namespace),
        name: text(&rule.name),
        tier: text(&rule.tier),
        action: enum_value(rule.action),
        policy_index: Some(Integer(rule.policy_index)),
        trigger: rule.trigger.as_deref().map(|trigger| Box::new(hit(trigger))),
    }
}
