//! Goldmane, the flow source of Calico: `FlowResult` and single flows as proto JSON, and the flows
//! that Calico's web interface Whisker serves.
//!
//! A flow counts the connections between two endpoints in one time window. Its endpoints have names
//! and labels but no addresses, and the nodes of both endpoints report it.

mod enums;
mod policy;
#[cfg(feature = "live")]
mod protobuf;
mod whisker;
mod wire;

use std::hash::{BuildHasher, Hash, Hasher};
use std::sync::Arc;

use foldhash::quality::FixedState;
use netenf_learn::{
    DropReason, Event, FlowEndpoint, Icmp, Network, Observation, PodName, Provider,
    ReportedIdentity, Reporter, ServiceRef, TcpFlags, Timestamp, Transport, Verdict,
};
use serde_json::value::RawValue;

use self::enums::{Action, EndpointType};
use self::policy::Denials;
use self::wire::{Flow, FlowResult, Key};
use crate::cache::{Cache, Interner};
use crate::proto_json::{EnumValue, Integer, Text};
use crate::{Decode, DecodeError, Format, Record, error};

/// The JSON of the messages that Goldmane's API streams.
pub static FORMAT: Format = Format {
    name: "Goldmane",
    provider: "calico",
    provider_help: "Calico: Goldmane",
    is_message: |_| false,
    is_flow: |keys| keys.has_any(&["Key", "key"]) || keys.has_all(&["source_name", "dest_name"]),
    text_output: |_| None,
    is_log: false,
    is_stateless: true,
    new_decoder: || Box::<Decoder>::default(),
};

/// Decodes Goldmane's flows. Equal endpoints, services, policies and names share their memory.
#[derive(Debug, Default)]
pub(crate) struct Decoder {
    endpoints: Cache<Arc<ReportedIdentity>>,
    policies: Cache<Denials>,
    services: Cache<Arc<ServiceRef>>,
    names: Interner,
    /// The buffer in which cache keys are built.
    cache_key: Vec<u8>,
}

/// The source or destination in the key of a flow.
#[derive(Clone, Copy)]
struct Side<'a> {
    kind: EndpointType,
    name: Option<&'a str>,
    namespace: Option<&'a str>,
    labels: Labels<'a>,
}

/// The labels of a side, which are only parsed if the side is not cached.
#[derive(Clone, Copy)]
enum Labels<'a> {
    Json(&'a RawValue),
    /// Each is `KEY=VALUE`.
    List(&'a [String]),
}

// === impl Decoder ===

impl Decode for Decoder {
    /// Decodes one `FlowResult` or one flow. `None` is a blank line.
    fn decode(&mut self, line: &[u8]) -> Result<Option<Record>, DecodeError> {
        if !FORMAT.has_object(line)? {
            return Ok(None);
        }
        let text = error::text(line)?;
        let result: FlowResult<'_> = error::parse(text)?;
        let flow = match result.flow {
            Some(flow) => flow,
            None if result.key.is_some() => error::parse(text)?,
            None if result.source_name.is_some() && result.dest_name.is_some() => {
                whisker::parse(text)?
            }
            None => return Err(DecodeError::wrong_format(&FORMAT, line)),
        };
        let Some(key) = &flow.key else {
            return Err(DecodeError::wrong_format(&FORMAT, line));
        };
        let denials = self.denials(key, text)?;
        let labels = [flow.source_labels, flow.dest_labels];
        let labels = labels.map(|raw| raw.map_or(Labels::List(&[]), Labels::Json));
        self.flow(&flow, key, labels, denials, text).map(Record::Flow).map(Some)
    }
}

impl Decoder {
    fn flow(
        &mut self,
        flow: &Flow<'_>,
        key: &Key<'_>,
        labels: [Labels<'_>; 2],
        denials: Denials,
        line: &str,
    ) -> Result<Observation, DecodeError> {
        let (from, to) = sides(key, labels);
        let action = key.action.map_or(Action::Unknown, |action| action.0);
        let denial_kind = denials.kind.filter(|_| action == Action::Deny);
        let (verdict, denied_by) = denials.verdict(action);
        let reporter = key.reporter.and_then(|reporter| reporter.0.0);
        let start = flow.start_time.map(|start| start.0).filter(|start| *start != 0);
        let (source, destination) = (self.endpoint(from, line)?, self.endpoint(to, line)?);
        Ok(Observation {
            time: start.map(Timestamp::from_seconds),
            transport: self.transport(key.proto.as_ref()),
            destination_port: key.dest_port.map(|port| port.0),
            verdict,
            drop_reason: (verdict == Verdict::Dropped).then_some(DropReason::Policy),
            direction: reporter.map(enums::direction),
            reporter,
            answered: reporter
                .filter(|_| action == Action::Allow)
                .and_then(|reporter| has_answer(flow, reporter)),
            denied_by,
            denial_kind,
            idle_since: start.filter(|_| is_idle(flow)).map(Timestamp::from_seconds),
            was_open: !has(flow.num_connections_started) && has(flow.num_connections_live),
            service: self.service(key),
            connections: connections(flow),
            connection_key: Some(connection_key(from, to, key, start)),
            ..Observation::new(Provider::Goldmane, Event::Connection, source, destination)
        })
    }

    fn endpoint(&mut self, side: Side<'_>, line: &str) -> Result<FlowEndpoint, DecodeError> {
        let Self { endpoints, names, cache_key, .. } = self;
        side.write_cache_key(cache_key);
        let identity = endpoints
            .try_get_or_insert_with(cache_key, || identity(side, names, line).map(Arc::new))?;
        Ok(FlowEndpoint { identity, address: None, names: Vec::new() })
    }

    /// The protocol. Felix, Calico's node agent, writes names in lower case, and numbers for
    /// protocols without a name.
    fn transport(&mut self, proto: Option<&Text<'_>>) -> Transport {
        match present(proto) {
            None => Transport::Missing,
            Some("tcp" | "TCP" | "6") => Transport::Tcp(TcpFlags::NONE),
            Some("udp" | "UDP" | "17") => Transport::Udp,
            Some("sctp" | "SCTP" | "132") => Transport::Sctp,
            Some("icmp" | "ICMP" | "1") => Transport::Icmp(Icmp::V4(None)),
            Some("icmp6" | "icmpv6" | "ICMPv6" | "58") => Transport::Icmp(Icmp::V6(None)),
            Some(other) => Transport::Other(self.names.intern(other)),
        }
    }

    fn denials(&mut self, key: &Key<'_>, line: &str) -> Result<Denials, DecodeError> {
        let Some(raw) = key.policies else { return Ok(Denials::default()) };
        let Self { policies, names, .. } = self;
        policies.try_get_or_insert_with(raw.get().as_bytes(), || {
            error::parse_part(raw, line).map(|trace| Denials::new(&trace, names))
        })
    }

    fn service(&mut self, key: &Key<'_>) -> Option<Arc<ServiceRef>> {
        let name = present(key.dest_service_name.as_ref());
        let namespace = present(key.dest_service_namespace.as_ref());
        let (name, namespace) = name.zip(namespace)?;
        let port = key.dest_service_port.map(|port| port.0).filter(|port| *port != 0);
        let Self { services, names, cache_key, .. } = self;
        cache_key.clear();
        for part in [namespace.as_bytes(), name.as_bytes(), &port.unwrap_or(0).to_be_bytes()] {
            cache_key.extend_from_slice(part);
            cache_key.push(0);
        }
        Some(services.get_or_insert_with(cache_key, || {
            let (namespace, name) = (names.intern(namespace), names.intern(name));
            Arc::new(ServiceRef { namespace, name, port })
        }))
    }
}

// === impl Side ===

impl Side<'_> {
    /// Writes all fields to `key`. Different sides have different keys.
    fn write_cache_key(&self, key: &mut Vec<u8>) {
        key.clear();
        key.push(self.kind.number());
        let mut write = |part: &str| {
            key.extend_from_slice(&part.len().to_le_bytes());
            key.extend_from_slice(part.as_bytes());
        };
        write(self.namespace.unwrap_or_default());
        write(self.name.unwrap_or_default());
        match self.labels {
            Labels::Json(raw) => write(raw.get()),
            Labels::List(labels) => labels.iter().map(String::as_str).for_each(write),
        }
    }
}

/// The text, unless it is `-`, which Goldmane writes for an absent value.
fn present<'a>(text: Option<&'a Text<'_>>) -> Option<&'a str> {
    Text::non_empty(text).filter(|text| *text != "-")
}

fn sides<'a>(key: &'a Key<'_>, labels: [Labels<'a>; 2]) -> (Side<'a>, Side<'a>) {
    let kind =
        |kind: Option<EnumValue<EndpointType>>| kind.map_or(EndpointType::Unknown, |kind| kind.0);
    let source = Side {
        kind: kind(key.source_type),
        name: present(key.source_name.as_ref()),
        namespace: present(key.source_namespace.as_ref()),
        labels: labels[0],
    };
    let destination = Side {
        kind: kind(key.dest_type),
        name: present(key.dest_name.as_ref()),
        namespace: present(key.dest_namespace.as_ref()),
        labels: labels[1],
    };
    (source, destination)
}

fn identity(
    side: Side<'_>,
    names: &mut Interner,
    line: &str,
) -> Result<ReportedIdentity, DecodeError> {
    let mut intern = |text: &str| names.intern(text);
    let Some(name) = side.name else { return Ok(ReportedIdentity::default()) };
    let network = match side.kind {
        EndpointType::Workload => return pod(side, name, names, line),
        EndpointType::Host => Some(Network::Host(intern(name))),
        EndpointType::NetworkSet => {
            Some(Network::Set { namespace: side.namespace.map(&mut intern), name: intern(name) })
        }
        EndpointType::Network => enums::network(name),
        EndpointType::Unknown => None,
    };
    Ok(ReportedIdentity { network, ..ReportedIdentity::default() })
}

/// The identity of a pod. Its name is exact, or the `generateName` followed by an asterisk.
fn pod(
    side: Side<'_>,
    name: &str,
    names: &mut Interner,
    line: &str,
) -> Result<ReportedIdentity, DecodeError> {
    let mut labels = Vec::new();
    let add = |label: &str| {
        let (key, value) = label.split_once('=').unwrap_or((label, ""));
        labels.push((names.intern(key), names.intern(value)));
    };
    match side.labels {
        Labels::Json(raw) if raw.get().starts_with('"') => {
            let joined: Text<'_> = error::parse_part(raw, line)?;
            joined.as_str().split(" | ").filter(|label| !label.is_empty()).for_each(add);
        }
        Labels::Json(raw) => {
            let texts: Option<Vec<Text<'_>>> = error::parse_part(raw, line)?;
            texts.iter().flatten().map(Text::as_str).for_each(add);
        }
        Labels::List(texts) => texts.iter().map(String::as_str).for_each(add),
    }
    labels.sort_unstable();
    let pod = match name.strip_suffix('*') {
        Some(prefix) => PodName::Generated(names.intern(prefix)),
        None => PodName::Exact(names.intern(name)),
    };
    let namespace = side.namespace.map(|namespace| names.intern(namespace));
    Ok(ReportedIdentity { namespace, pod: Some(pod), labels, ..ReportedIdentity::default() })
}

/// Whether the server sent a packet in the window; `None` if the flow has no counts of packets.
fn has_answer(flow: &Flow<'_>, reporter: Reporter) -> Option<bool> {
    (is_idle(flow) || has(flow.packets_in) || has(flow.packets_out)).then(|| match reporter {
        Reporter::Source => has(flow.packets_in),
        Reporter::Destination => has(flow.packets_out),
    })
}

/// Whether the window has only older connections, without a packet. They may work, or be refused ones.
fn is_idle(flow: &Flow<'_>) -> bool {
    let activity = [flow.num_connections_started, flow.packets_in, flow.packets_out];
    flow.start_time.is_some() && has(flow.num_connections_live) && !activity.into_iter().any(has)
}

fn has(count: Option<Integer<i64>>) -> bool {
    count.is_some_and(|count| count.0 > 0)
}

/// How many connections started in the window or, if none did, how many were open. At least 1.
fn connections(flow: &Flow<'_>) -> u64 {
    [flow.num_connections_started, flow.num_connections_live]
        .into_iter()
        .flatten()
        .find_map(|count| u64::try_from(count.0).ok().filter(|count| *count > 0))
        .unwrap_or(1)
}

/// A hash that identifies the connections of one window. Both reporters have the same one.
fn connection_key(
    source: Side<'_>,
    destination: Side<'_>,
    key: &Key<'_>,
    start: Option<i64>,
) -> u64 {
    let mut hasher = FixedState::default().build_hasher();
    for side in [source, destination] {
        (side.kind.number(), side.namespace, side.name).hash(&mut hasher);
    }
    (key.dest_port.map(|port| port.0), present(key.proto.as_ref()), start).hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests;
