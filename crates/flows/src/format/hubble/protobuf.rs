//! Decodes the protobuf messages of Hubble's stream. The result equals that for their JSON.

mod message;

use std::sync::Arc;

use bytes::Bytes;
use netenf_learn::{FlowEndpoint, Observation};
use netenf_proto::flow::{self, layer4::Protocol, layer7};
use prost::Message;
use serde::de::IgnoredAny;

use self::message::{Content, Flow, Response};
use super::flow::{policy_ref, service_ref};
use super::{Decoder, endpoint, wire};
use crate::error::excerpt;
use crate::format::protobuf::{enum_value, integer, text, texts};
use crate::proto_json::{Address, Integer, OpenEnum, Time, parse_address};
use crate::time::timestamp;
use crate::{DecodeError, Record};

impl Decoder {
    /// The fields of `flow.Flow` that [`Self::decode_message`] reads, and the UUID. HTTP headers,
    /// which may hold credentials, are not among them.
    pub(crate) const FIELDS: &[&str] = &[
        "time",
        "uuid",
        "verdict",
        "drop_reason",
        "drop_reason_desc",
        "IP",
        "l4",
        "source",
        "destination",
        "Type",
        "node_name",
        "source_names",
        "destination_names",
        "l7.type",
        "l7.dns",
        "reply",
        "is_reply",
        "event_type",
        "source_service",
        "destination_service",
        "traffic_direction",
        "egress_denied_by",
        "ingress_denied_by",
    ];

    /// Decodes one `GetFlowsResponse`.
    pub(crate) fn decode_message(&mut self, message: &Bytes) -> Result<Record, DecodeError> {
        let message: Response = decode(message)?;
        let mut response = wire::Response::default();
        response.node_name = text(&message.node_name);
        response.time = message.time.as_ref().and_then(timestamp).map(Time);
        match &message.content {
            Some(Content::Flow(flow)) => self.convert_flow(flow, &response).map(Record::Flow),
            Some(Content::LostEvents(lost)) => {
                let num_events_lost = integer(lost.num_events_lost)?;
                let lost = wire::Lost { source: enum_value(lost.source), num_events_lost };
                Ok(Record::Lost(self.lost(&lost, &response)))
            }
            Some(Content::NodeStatus(status)) => {
                let status = wire::Status {
                    state_change: enum_value(status.state_change),
                    node_names: texts(&status.node_names),
                    message: text(&status.message),
                };
                Ok(Record::NodeStatus(self.status(&status, &response)))
            }
            None => Err(DecodeError::Message("the message is of an unknown kind".to_owned())),
        }
    }

    fn convert_flow(
        &mut self,
        flow: &Flow,
        response: &wire::Response<'_>,
    ) -> Result<Observation, DecodeError> {
        let mut observation = self.flow(&packet_fields(flow)?, Some(response), "")?;
        self.identify(&mut observation.source, flow.source.as_ref())?;
        self.identify(&mut observation.destination, flow.destination.as_ref())?;
        let mut policies = flow.egress_denied_by.iter().chain(&flow.ingress_denied_by);
        observation.denied_by =
            policies.find_map(|it| policy_ref(&policy(it), &mut self.names)).map(Arc::new);
        let is_reply = observation.reply == Some(true);
        let addressed = if is_reply { &flow.source_service } else { &flow.destination_service };
        if let Some(encoded) = addressed {
            observation.service = self.services.try_get_or_insert_with(encoded, || {
                let decoded = decode(encoded);
                decoded
                    .map(|decoded| service_ref(&service(&decoded), &mut self.names).map(Arc::new))
            })?;
        }
        Ok(observation)
    }

    /// Adds the reported identity to an endpoint that has only its address and resolved names.
    fn identify(
        &mut self,
        endpoint: &mut FlowEndpoint,
        reported: Option<&Bytes>,
    ) -> Result<(), DecodeError> {
        let Some(reported) = reported else { return Ok(()) };
        let Self { endpoints, names, .. } = self;
        let cached = endpoints.try_get_or_insert_with(reported, || {
            decode(reported).map(|decoded| endpoint::parse(&identity(&decoded), names))
        })?;
        endpoint.identity = cached.identity;
        if endpoint.names.is_empty() {
            endpoint.names = cached.domains;
        }
        Ok(())
    }
}

fn decode<M: Message + Default>(encoded: &Bytes) -> Result<M, DecodeError> {
    M::decode(encoded.clone()).map_err(|error| DecodeError::Message(error.to_string()))
}

/// A flow without its endpoints, services and policies.
fn packet_fields(flow: &Flow) -> Result<wire::Flow<'_>, DecodeError> {
    let ip = |ip: &flow::Ip| {
        let (source, destination) = (address(&ip.source)?, address(&ip.destination)?);
        Ok(wire::Ip { source: Some(source), destination: Some(destination) })
    };
    let event_type = integer(flow.event_type.map_or(0, |event| event.r#type))?;
    Ok(wire::Flow {
        time: flow.time.as_ref().and_then(timestamp).map(Time),
        verdict: enum_value(flow.verdict),
        drop_reason: integer(flow.drop_reason)?,
        drop_reason_desc: flow.drop_reason_desc.try_into().ok().map(OpenEnum::Number),
        ip: flow.ip.as_ref().map(ip).transpose()?,
        l4: flow.l4.and_then(|l4| l4.protocol).map(layer4).transpose()?,
        kind: enum_value(flow.r#type),
        node_name: text(&flow.node_name),
        source_names: texts(&flow.source_names),
        destination_names: texts(&flow.destination_names),
        l7: flow.l7.as_ref().map(layer7).transpose()?,
        reply: Some(flow.reply),
        is_reply: flow.is_reply,
        event_type: Some(wire::EventType { kind: event_type }),
        traffic_direction: enum_value(flow.traffic_direction),
        ..wire::Flow::default()
    })
}

fn layer4(protocol: Protocol) -> Result<wire::Layer4, DecodeError> {
    let ports = |source: u32, destination: u32| -> Result<_, DecodeError> {
        Ok(wire::Ports { source_port: integer(source)?, destination_port: integer(destination)? })
    };
    let message = |kind: u32, code: u32| -> Result<_, DecodeError> {
        Ok(wire::Message { kind: integer(kind)?, code: integer(code)? })
    };
    let mut layer = wire::Layer4::default();
    match protocol {
        Protocol::Tcp(tcp) => {
            layer.tcp = Some(wire::Tcp {
                source_port: integer(tcp.source_port)?,
                destination_port: integer(tcp.destination_port)?,
                flags: tcp.flags.map(tcp_flags),
            });
        }
        Protocol::Udp(udp) => layer.udp = Some(ports(udp.source_port, udp.destination_port)?),
        Protocol::Sctp(sctp) => layer.sctp = Some(ports(sctp.source_port, sctp.destination_port)?),
        Protocol::IcmPv4(icmp) => layer.icmp4 = Some(message(icmp.r#type, icmp.code)?),
        Protocol::IcmPv6(icmp) => layer.icmp6 = Some(message(icmp.r#type, icmp.code)?),
        Protocol::Vrrp(_) => layer.vrrp = Some(IgnoredAny),
        Protocol::Igmp(_) => layer.igmp = Some(IgnoredAny),
    }
    Ok(layer)
}

fn tcp_flags(flags: flow::TcpFlags) -> wire::Flags {
    let [fin, syn, rst, psh, ack] =
        [flags.fin, flags.syn, flags.rst, flags.psh, flags.ack].map(Some);
    wire::Flags { fin, syn, rst, psh, ack }
}

fn layer7(layer: &flow::Layer7) -> Result<wire::Layer7<'_>, DecodeError> {
    let dns = layer.record.as_ref().map(|layer7::Record::Dns(dns)| {
        let ips: Result<_, _> = dns.ips.iter().map(|ip| address(ip)).collect();
        ips.map(|ips| wire::Dns { query: text(&dns.query), ips: Some(ips) })
    });
    Ok(wire::Layer7 { kind: enum_value(layer.r#type), dns: dns.transpose()? })
}

fn address(text: &str) -> Result<Address, DecodeError> {
    match parse_address(text) {
        None if !text.is_empty() => {
            Err(DecodeError::Message(format!("\"{}\" is not an IP address", excerpt(text))))
        }
        address => Ok(Address(address)),
    }
}

fn identity(endpoint: &flow::Endpoint) -> wire::Endpoint<'_> {
    let workloads = endpoint.workloads.iter();
    let workloads =
        workloads.map(|it| wire::Workload { name: text(&it.name), kind: text(&it.kind) });
    wire::Endpoint {
        identity: Some(Integer(endpoint.identity)),
        cluster_name: text(&endpoint.cluster_name),
        namespace: text(&endpoint.namespace),
        labels: texts(&endpoint.labels),
        pod_name: text(&endpoint.pod_name),
        workloads: Some(workloads.collect()),
    }
}

fn policy(policy: &flow::Policy) -> wire::Named<'_> {
    let (name, namespace) = (text(&policy.name), text(&policy.namespace));
    wire::Named { name, namespace, kind: text(&policy.kind), labels: texts(&policy.labels) }
}

fn service(service: &flow::Service) -> wire::Named<'_> {
    let (name, namespace) = (text(&service.name), text(&service.namespace));
    wire::Named { name, namespace, kind: None, labels: None }
}
