//! A flow in the agent's JSON, without its times.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use netenf_learn::{
    DenialKind, Direction, DnsAnswer, DropReason, Event, Icmp, Observation, PolicyRef, Provider,
    Reporter, ServiceRef, TcpFlags, Transport, Verdict,
};
use serde::{Deserialize, Serialize};

use super::endpoint::JsonEndpoint;
use super::word::{Word, flags};

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Flow {
    provider: Word<Provider>,
    node: Option<Arc<str>>,
    event: Word<Event>,
    source: JsonEndpoint,
    destination: JsonEndpoint,
    transport: JsonTransport,
    source_port: Option<u16>,
    destination_port: Option<u16>,
    verdict: Word<Verdict>,
    drop_reason: Option<Arc<str>>,
    reply: Option<bool>,
    answered: Option<bool>,
    direction: Option<Word<Direction>>,
    reporter: Option<Word<Reporter>>,
    denied_by: Option<Policy>,
    #[serde(skip_serializing_if = "Option::is_none")]
    denial_kind: Option<Word<DenialKind>>,
    service: Option<Service>,
    #[serde(skip_serializing_if = "Option::is_none")]
    service_address: Option<SocketAddr>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    was_open: bool,
    dns: Option<Dns>,
    connections: u64,
    connection_key: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    log_cluster: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_forwarded: bool,
    error: Option<Arc<str>>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "protocol", rename_all = "UPPERCASE", rename_all_fields = "camelCase")]
enum JsonTransport {
    Tcp { flags: Vec<Word<TcpFlags>> },
    Udp,
    Sctp,
    Icmp { type_and_code: Option<(u8, u8)> },
    Icmpv6 { type_and_code: Option<(u8, u8)> },
    Other { name: Option<Arc<str>> },
}

#[derive(Serialize, Deserialize)]
struct Policy {
    kind: Arc<str>,
    namespace: Option<Arc<str>>,
    name: Arc<str>,
}

#[derive(Serialize, Deserialize)]
struct Service {
    namespace: Arc<str>,
    name: Arc<str>,
    port: Option<u16>,
}

#[derive(Serialize, Deserialize)]
struct Dns {
    query: Arc<str>,
    addresses: Vec<IpAddr>,
}

impl From<Observation> for Flow {
    fn from(flow: Observation) -> Self {
        let policy = |PolicyRef { kind, namespace, name }| Policy { kind, namespace, name };
        let service = |ServiceRef { namespace, name, port }| Service { namespace, name, port };
        let dns = |DnsAnswer { query, addresses }| Dns { query, addresses };
        Self {
            provider: Word(flow.provider),
            node: flow.node,
            event: Word(flow.event),
            source: flow.source.into(),
            destination: flow.destination.into(),
            transport: flow.transport.into(),
            source_port: flow.source_port,
            destination_port: flow.destination_port,
            verdict: Word(flow.verdict),
            drop_reason: flow.drop_reason.map(|reason| match reason {
                DropReason::Policy => "Policy".into(),
                DropReason::Other(reason) => reason,
            }),
            reply: flow.reply,
            answered: flow.answered,
            direction: flow.direction.map(Word),
            reporter: flow.reporter.map(Word),
            denied_by: flow.denied_by.map(Arc::unwrap_or_clone).map(policy),
            // Other fields show the other kinds.
            denial_kind: flow
                .denial_kind
                .filter(|kind| matches!(kind, DenialKind::Rule | DenialKind::Isolation))
                .map(Word),
            service: flow.service.map(Arc::unwrap_or_clone).map(service),
            service_address: flow.service_address,
            was_open: flow.was_open,
            dns: flow.dns.map(Arc::unwrap_or_clone).map(dns),
            connections: flow.connections,
            connection_key: flow.connection_key,
            log_cluster: flow.log_cluster,
            is_forwarded: flow.is_forwarded,
            error: flow.error,
        }
    }
}

impl From<Flow> for Observation {
    fn from(flow: Flow) -> Self {
        let policy = |Policy { kind, namespace, name }| PolicyRef { kind, namespace, name }.into();
        let service =
            |Service { namespace, name, port }| ServiceRef { namespace, name, port }.into();
        Self {
            provider: flow.provider.0,
            time: None,
            node: flow.node,
            event: flow.event.0,
            source: flow.source.into(),
            destination: flow.destination.into(),
            transport: flow.transport.into(),
            source_port: flow.source_port,
            destination_port: flow.destination_port,
            verdict: flow.verdict.0,
            drop_reason: flow.drop_reason.map(|reason| match &*reason {
                "Policy" => DropReason::Policy,
                _ => DropReason::Other(reason),
            }),
            reply: flow.reply,
            answered: flow.answered,
            direction: flow.direction.map(|word| word.0),
            reporter: flow.reporter.map(|word| word.0),
            denied_by: flow.denied_by.map(policy),
            denial_kind: match (flow.provider.0, flow.verdict.0, flow.direction.is_some()) {
                (Provider::Node, Verdict::Dropped, false) => Some(DenialKind::Unknown),
                (_, Verdict::Dropped, _)
                    if flow.event.0 == Event::Request && flow.dns.is_some() =>
                {
                    Some(DenialKind::Lookup)
                }
                _ => flow.denial_kind.map(|word| word.0),
            },
            opened_at: None,
            service: flow.service.map(service),
            service_address: flow.service_address,
            idle_since: None,
            was_open: flow.was_open,
            dns: flow.dns.map(|Dns { query, addresses }| DnsAnswer { query, addresses }.into()),
            connections: flow.connections,
            connection_key: flow.connection_key,
            log_cluster: flow.log_cluster,
            is_forwarded: flow.is_forwarded,
            error: flow.error,
        }
    }
}

impl From<Transport> for JsonTransport {
    fn from(transport: Transport) -> Self {
        match transport {
            Transport::Tcp(set) => Self::Tcp { flags: flags(|flag| set.contains(flag)) },
            Transport::Udp => Self::Udp,
            Transport::Sctp => Self::Sctp,
            Transport::Icmp(Icmp::V4(type_and_code)) => Self::Icmp { type_and_code },
            Transport::Icmp(Icmp::V6(type_and_code)) => Self::Icmpv6 { type_and_code },
            Transport::Other(name) => Self::Other { name: Some(name) },
            Transport::Missing => Self::Other { name: None },
        }
    }
}

impl From<JsonTransport> for Transport {
    fn from(transport: JsonTransport) -> Self {
        match transport {
            JsonTransport::Tcp { flags } => {
                Self::Tcp(flags.iter().fold(TcpFlags::NONE, |all, flag| all.with(flag.0)))
            }
            JsonTransport::Udp => Self::Udp,
            JsonTransport::Sctp => Self::Sctp,
            JsonTransport::Icmp { type_and_code } => Self::Icmp(Icmp::V4(type_and_code)),
            JsonTransport::Icmpv6 { type_and_code } => Self::Icmp(Icmp::V6(type_and_code)),
            JsonTransport::Other { name } => name.map_or(Self::Missing, Self::Other),
        }
    }
}
