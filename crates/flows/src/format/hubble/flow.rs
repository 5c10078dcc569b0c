//! Converts a Hubble flow to an observation.

use std::sync::Arc;

use netenf_learn::{
    DenialKind, DnsAnswer, DropReason, Event, FlowEndpoint, Icmp, Observation, PolicyRef, Provider,
    ServiceRef, TcpFlags, Transport, Verdict,
};
use serde_json::value::RawValue;

use super::enums::{FlowType, L7Type};
use super::wire::{self, Flow, Layer4, Response};
use super::{Decoder, drop_reason, endpoint};
use crate::DecodeError;
use crate::cache::{Cache, Interner};
use crate::error::parse_part;
use crate::proto_json::{Address, Integer, OpenEnum, Text};

/// The label that holds the kind of a policy.
const DERIVED_FROM: &str = "io.cilium.k8s.policy.derived-from=";

/// The transport protocol of a flow, and its ports.
struct TransportLayer {
    transport: Transport,
    source_port: Option<u16>,
    destination_port: Option<u16>,
}

impl Decoder {
    /// Converts `flow`, which is a field of `response` or stands alone.
    pub(super) fn flow(
        &mut self,
        flow: &Flow<'_>,
        response: Option<&Response<'_>>,
        line: &str,
    ) -> Result<Observation, DecodeError> {
        let verdict = flow.verdict.map_or(Verdict::Unknown, |verdict| verdict.0);
        let event = event(flow, verdict);
        let reply = is_reply(flow);
        let layer = self.transport(flow.l4.as_ref());
        let ip = flow.ip.as_ref();
        let time = flow.time.or_else(|| response?.time);
        let node = Text::non_empty(flow.node_name.as_ref())
            .or_else(|| Text::non_empty(response?.node_name.as_ref()));
        let source = self.endpoint(
            flow.source,
            ip.and_then(|ip| ip.source),
            flow.source_names.as_ref(),
            line,
        )?;
        let destination = self.endpoint(
            flow.destination,
            ip.and_then(|ip| ip.destination),
            flow.destination_names.as_ref(),
            line,
        )?;
        let refused = self.refused_lookup(flow, event, verdict);
        let denial_kind = if refused.is_some() {
            Some(DenialKind::Lookup)
        } else {
            is_denied_by_rule(flow).then_some(DenialKind::Rule)
        };
        Ok(Observation {
            time: time.map(|time| time.0),
            node: node.map(|node| self.names.intern(node)),
            transport: layer.transport,
            source_port: layer.source_port,
            destination_port: layer.destination_port,
            verdict,
            drop_reason: self.drop_reason(flow),
            reply,
            direction: flow.traffic_direction.and_then(|direction| direction.0.0),
            denied_by: self.denied_by(flow, line)?,
            denial_kind,
            service: self.service(flow, reply, line)?,
            dns: refused.or_else(|| self.dns(flow, event)),
            connections: flow.aggregate.as_ref().map_or(1, |flows| flows.flow_count().max(1)),
            ..Observation::new(Provider::Hubble, event, source, destination)
        })
    }

    /// An endpoint with the names that the pod has resolved, or else with that of its identity.
    fn endpoint(
        &mut self,
        raw: Option<&RawValue>,
        address: Option<Address>,
        resolved_names: Option<&Vec<Text<'_>>>,
        line: &str,
    ) -> Result<FlowEndpoint, DecodeError> {
        let Self { endpoints, names, unknown_identity, .. } = self;
        let (identity, domains) = match raw {
            None => (Arc::clone(unknown_identity), Vec::new()),
            Some(raw) => {
                let cached = endpoints.try_get_or_insert_with(raw.get().as_bytes(), || {
                    parse_part(raw, line).map(|wire| endpoint::parse(&wire, names))
                })?;
                (cached.identity, cached.domains)
            }
        };
        let mut asked = Vec::new();
        for name in resolved_names.into_iter().flatten().map(|name| names.intern(name.as_str())) {
            if !asked.contains(&name) {
                asked.push(name);
            }
        }
        Ok(FlowEndpoint {
            identity,
            address: address.and_then(|address| address.0),
            names: if asked.is_empty() { domains } else { asked },
        })
    }

    fn transport(&mut self, l4: Option<&Layer4>) -> TransportLayer {
        let port = |port: Option<Integer<u16>>| port.map(|port| port.0);
        let without_ports =
            |transport| TransportLayer { transport, source_port: None, destination_port: None };
        match l4 {
            Some(Layer4 { tcp: Some(tcp), .. }) => TransportLayer {
                transport: Transport::Tcp(tcp.flags.as_ref().map_or(TcpFlags::NONE, tcp_flags)),
                source_port: port(tcp.source_port),
                destination_port: port(tcp.destination_port),
            },
            Some(Layer4 { udp: Some(udp), .. }) => TransportLayer {
                transport: Transport::Udp,
                source_port: port(udp.source_port),
                destination_port: port(udp.destination_port),
            },
            Some(Layer4 { sctp: Some(sctp), .. }) => TransportLayer {
                transport: Transport::Sctp,
                source_port: port(sctp.source_port),
                destination_port: port(sctp.destination_port),
            },
            Some(Layer4 { icmp4: Some(icmp), .. }) => {
                without_ports(Transport::Icmp(Icmp::V4(Some(icmp.kind()))))
            }
            Some(Layer4 { icmp6: Some(icmp), .. }) => {
                without_ports(Transport::Icmp(Icmp::V6(Some(icmp.kind()))))
            }
            Some(Layer4 { vrrp: Some(_), .. }) => {
                without_ports(Transport::Other(self.names.intern("VRRP")))
            }
            Some(Layer4 { igmp: Some(_), .. }) => {
                without_ports(Transport::Other(self.names.intern("IGMP")))
            }
            Some(_) | None => without_ports(Transport::Missing),
        }
    }

    fn drop_reason(&mut self, flow: &Flow<'_>) -> Option<DropReason> {
        let described = match &flow.drop_reason_desc {
            Some(OpenEnum::Name(name)) => drop_reason::from_name(name, &mut self.names),
            Some(OpenEnum::Number(number)) => drop_reason::from_number(*number, &mut self.names),
            None => None,
        };
        described.or_else(|| drop_reason::from_number(flow.drop_reason?.0, &mut self.names))
    }

    /// The first policy that the source names as the reason of a denial.
    fn denied_by(
        &mut self,
        flow: &Flow<'_>,
        line: &str,
    ) -> Result<Option<Arc<PolicyRef>>, DecodeError> {
        let Self { policies, names, .. } = self;
        for raw in [flow.egress_denied_by, flow.ingress_denied_by].into_iter().flatten() {
            let policy = cached(policies, raw, line, |named: Vec<wire::Named<'_>>| {
                named.iter().find_map(|policy| policy_ref(policy, names))
            })?;
            if policy.is_some() {
                return Ok(policy);
            }
        }
        Ok(None)
    }

    /// The service that the client addressed: in a reply it is the service of the source.
    fn service(
        &mut self,
        flow: &Flow<'_>,
        reply: Option<bool>,
        line: &str,
    ) -> Result<Option<Arc<ServiceRef>>, DecodeError> {
        let Self { services, names, .. } = self;
        let raw = match reply {
            Some(true) => flow.source_service,
            Some(false) | None => flow.destination_service,
        };
        let Some(raw) = raw else { return Ok(None) };
        cached(services, raw, line, |named: wire::Named<'_>| service_ref(&named, names))
    }

    /// The query that the DNS proxy refused because no rule has its name.
    fn refused_lookup(
        &mut self,
        flow: &Flow<'_>,
        event: Event,
        verdict: Verdict,
    ) -> Option<Arc<DnsAnswer>> {
        let is_refused = event == Event::Request && verdict == Verdict::Dropped;
        let dns = flow.l7.as_ref()?.dns.as_ref().filter(|_| is_refused)?;
        let query = self.names.intern(Text::non_empty(dns.query.as_ref())?);
        Some(Arc::new(DnsAnswer { query, addresses: Vec::new() }))
    }

    fn dns(&mut self, flow: &Flow<'_>, event: Event) -> Option<Arc<DnsAnswer>> {
        let dns = flow.l7.as_ref()?.dns.as_ref().filter(|_| event == Event::Response)?;
        let query = Text::non_empty(dns.query.as_ref())?;
        let addresses: Vec<_> = dns.ips.iter().flatten().filter_map(|address| address.0).collect();
        let answer = DnsAnswer { query: self.names.intern(query), addresses };
        (!answer.addresses.is_empty()).then(|| Arc::new(answer))
    }
}

/// Cilium has a drop reason for deny rules, also where it does not name their policy.
fn is_denied_by_rule(flow: &Flow<'_>) -> bool {
    const POLICY_DENY: u64 = 181;
    match &flow.drop_reason_desc {
        Some(OpenEnum::Name(name)) => &**name == "POLICY_DENY",
        Some(OpenEnum::Number(POLICY_DENY)) => true,
        Some(OpenEnum::Number(_)) | None => {
            flow.drop_reason.is_some_and(|reason| reason.0 == POLICY_DENY)
        }
    }
}

/// The value that `build` makes of `raw`, from the cache if the same text was parsed before.
fn cached<'a, W: serde::Deserialize<'a>, V>(
    cache: &mut Cache<Option<Arc<V>>>,
    raw: &'a RawValue,
    line: &str,
    build: impl FnOnce(W) -> Option<V>,
) -> Result<Option<Arc<V>>, DecodeError> {
    cache.try_get_or_insert_with(raw.get().as_bytes(), || {
        parse_part(raw, line).map(|wire| build(wire).map(Arc::new))
    })
}

pub(super) fn policy_ref(policy: &wire::Named<'_>, names: &mut Interner) -> Option<PolicyRef> {
    let name = Text::non_empty(policy.name.as_ref())?;
    Some(PolicyRef {
        kind: names.intern(policy_kind(policy).unwrap_or_default()),
        namespace: Text::non_empty(policy.namespace.as_ref()).map(|space| names.intern(space)),
        name: names.intern(name),
    })
}

/// The kind of a policy. Older servers give it only in a label.
fn policy_kind<'a>(policy: &'a wire::Named<'_>) -> Option<&'a str> {
    let label = |label: &'a Text<'_>| label.as_str().split_once(DERIVED_FROM).map(|(_, kind)| kind);
    Text::non_empty(policy.kind.as_ref()).or_else(|| policy.labels.iter().flatten().find_map(label))
}

pub(super) fn service_ref(service: &wire::Named<'_>, names: &mut Interner) -> Option<ServiceRef> {
    let name = Text::non_empty(service.name.as_ref())?;
    let namespace = Text::non_empty(service.namespace.as_ref())?;
    Some(ServiceRef { namespace: names.intern(namespace), name: names.intern(name), port: None })
}

/// The kind of event. Older servers and field masks leave out the event number, so the type of the
/// flow and its verdict decide then.
fn event(flow: &Flow<'_>, verdict: Verdict) -> Event {
    let kind = flow.kind.map_or(FlowType::Unknown, |kind| kind.0);
    let number = flow.event_type.as_ref().and_then(|event| event.kind).map_or(0, |kind| kind.0);
    match (number, kind) {
        (129, _) | (_, FlowType::L7) => request_or_response(flow),
        (7, _) | (0, FlowType::Sock) => Event::Socket,
        (1, _) => Event::Drop,
        (5, _) => Event::PolicyVerdict,
        (0, FlowType::L3L4 | FlowType::Unknown) => match verdict {
            Verdict::Dropped => Event::Drop,
            Verdict::Audit | Verdict::Redirected => Event::PolicyVerdict,
            Verdict::Socket => Event::Socket,
            Verdict::Forwarded | Verdict::Failed | Verdict::Unknown => Event::Packet,
        },
        (_, FlowType::L3L4 | FlowType::Sock | FlowType::Unknown) => Event::Packet,
    }
}

/// Whether an event of layer 7 is a request or a response. `is_reply` decides if the type is
/// missing.
fn request_or_response(flow: &Flow<'_>) -> Event {
    let kind = flow.l7.as_ref().and_then(|l7| l7.kind).map_or(L7Type::Unknown, |kind| kind.0);
    match kind {
        L7Type::Response => Event::Response,
        L7Type::Unknown if is_reply(flow) == Some(true) => Event::Response,
        L7Type::Request | L7Type::Unknown => Event::Request,
    }
}

/// Whether the server sent the packet. The deprecated field `reply` is also false if the source
/// does not know, so only its `true` counts, and only without `is_reply`.
fn is_reply(flow: &Flow<'_>) -> Option<bool> {
    flow.is_reply.or_else(|| flow.reply.filter(|reply| *reply))
}

fn tcp_flags(flags: &wire::Flags) -> TcpFlags {
    let wire::Flags { fin, syn, rst, psh, ack } = flags;
    [
        (fin, TcpFlags::FIN),
        (syn, TcpFlags::SYN),
        (rst, TcpFlags::RST),
        (psh, TcpFlags::PSH),
        (ack, TcpFlags::ACK),
    ]
    .into_iter()
    .filter(|(set, _)| **set == Some(true))
    .fold(TcpFlags::NONE, |all, (_, flag)| all.with(flag))
}
