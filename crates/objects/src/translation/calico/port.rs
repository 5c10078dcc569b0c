//! The protocols and ports of Calico's rules.

use std::sync::Arc;

use netenf_policy::{Condition, Port, PortMatch, PortRange, Protocol, TransportSet};

use crate::translation::condition;
use crate::translation::field::{Field, Problem};
use crate::translation::output::Findings;

/// A protocol of a rule.
#[derive(PartialEq)]
enum RuleProtocol {
    WithPorts(Protocol),
    Other(String),
}

/// The entries of `ports` or `notPorts`.
#[derive(Default)]
struct PortList {
    ranges: Vec<(u16, u16)>,
    names: Vec<Arc<str>>,
}

/// The ports of a rule, and the condition that stands for what cannot be evaluated.
/// `service_ports` are those of the Service that is its destination.
pub(super) fn read(
    rule: &Field<'_>,
    service_ports: Option<Vec<Port>>,
    findings: &mut Findings,
) -> Result<(Option<Vec<Port>>, Condition), Problem> {
    let (only, not) = (protocol(rule, "protocol")?, protocol(rule, "notProtocol")?);
    let has_ports = matches!(only, Some(RuleProtocol::WithPorts(_)));
    let list =
        |end, name| PortList::read(rule.member(end).and_then(|end| end.member(name)), has_ports);
    let (ports, not_ports) = (list("destination", "ports")?, list("destination", "notPorts")?);
    let mut unknown = Vec::new();
    if !list("source", "ports")?.is_empty() || !list("source", "notPorts")?.is_empty() {
        unknown.push(findings.unknown(
            rule.required("source")?.problem("names ports of the client, which it chooses itself"),
        ));
    }
    if !not_ports.names.is_empty() || (!not_ports.is_empty() && !ports.names.is_empty()) {
        unknown.push(findings.unknown(
            rule.required("destination")?.problem("has notPorts together with names of ports"),
        ));
    }
    let is_icmp = matches!(&only, Some(RuleProtocol::Other(name)) if name.starts_with("ICMP"));
    for icmp in ["icmp", "notICMP"].into_iter().filter_map(|name| rule.member(name)) {
        icmp.members()?.iter().try_for_each(|(_, number)| number.number().map(drop))?;
        if !is_icmp {
            return Err(icmp.problem("needs the protocol ICMP or ICMPv6"));
        }
    }
    let is_included = |protocol: &RuleProtocol| {
        only.as_ref().is_none_or(|only| only == protocol) && not.as_ref() != Some(protocol)
    };
    let protocols: Vec<Protocol> = Protocol::ALL
        .into_iter()
        .filter(|protocol| is_included(&RuleProtocol::WithPorts(*protocol)))
        .collect();
    let translated = match service_ports {
        Some(_) if !ports.is_empty() || !not_ports.is_empty() => {
            return Err(rule.required("destination")?.problem("combines services and ports"));
        }
        Some(mut all) => {
            all.retain(
                |port| matches!(port, Port::Protocol(port) if protocols.contains(&port.protocol)),
            );
            Some(all)
        }
        None if only.is_none() && not.is_none() && ports.is_empty() => None,
        None => {
            let other = match &only {
                Some(protocol @ RuleProtocol::Other(name)) if is_included(protocol) => {
                    Some(name.as_str())
                }
                None => Some("other protocols"),
                Some(_) => None,
            };
            let other = other.filter(|_| ports.is_empty()).map(|name| Port::Other(name.into()));
            Some(ports.without(&not_ports, &protocols).into_iter().chain(other).collect())
        }
    };
    Ok((translated, Condition::all(unknown)))
}

fn protocol(rule: &Field<'_>, name: &str) -> Result<Option<RuleProtocol>, Problem> {
    let Some(field) = rule.member(name) else { return Ok(None) };
    let text = field.text().map_or_else(|_| field.value().to_string(), str::to_owned);
    Ok(Some(match &*text {
        "TCP" | "6" => RuleProtocol::WithPorts(Protocol::Tcp),
        "UDP" | "17" => RuleProtocol::WithPorts(Protocol::Udp),
        "SCTP" | "132" => RuleProtocol::WithPorts(Protocol::Sctp),
        "1" => RuleProtocol::Other("ICMP".to_owned()),
        "58" => RuleProtocol::Other("ICMPv6".to_owned()),
        "ICMP" | "ICMPv6" | "UDPLite" => RuleProtocol::Other(text),
        _ if text.parse::<u8>().is_ok() => RuleProtocol::Other(format!("protocol {text}")),
        _ => return Err(field.problem(format!("{text:?} is not a protocol"))),
    }))
}

impl PortList {
    fn read(field: Option<Field<'_>>, has_ports: bool) -> Result<Self, Problem> {
        let mut list = Self::default();
        for item in field.map_or(Ok(Vec::new()), |field| field.items())? {
            let text = item.text().map_or_else(|_| item.value().to_string(), str::to_owned);
            let (first, last) = text.split_once(':').unwrap_or((&text, &text));
            let is_name =
                text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.-".contains(&byte))
                    && text.bytes().any(|byte| byte.is_ascii_alphabetic());
            match (first.parse::<u16>(), last.parse::<u16>()) {
                (Ok(_), Ok(_)) if !has_ports => {
                    return Err(item.problem("needs the protocol TCP, UDP or SCTP"));
                }
                (Ok(first @ 1..), Ok(last)) if first <= last => list.ranges.push((first, last)),
                _ if is_name => list.names.push(text.into()),
                _ => return Err(item.problem("is not a port, a range or a name")),
            }
        }
        Ok(list)
    }

    fn is_empty(&self) -> bool {
        self.ranges.is_empty() && self.names.is_empty()
    }

    /// These ports of `protocols` without the numbers in `excluded`. An empty list stands for all.
    fn without(&self, excluded: &Self, protocols: &[Protocol]) -> Vec<Port> {
        let numbers = |ranges: &[(u16, u16)]| {
            let mut set = TransportSet::default();
            for protocol in protocols {
                for (first, last) in ranges {
                    set.insert(*protocol, *first..=*last);
                }
            }
            set
        };
        let included = numbers(if self.is_empty() { &[(1, u16::MAX)] } else { &self.ranges });
        let mut ports = condition::ports(&included.difference(&numbers(&excluded.ranges)));
        for name in &self.names {
            ports.extend(protocols.iter().map(|protocol| {
                Port::Protocol(PortMatch {
                    protocol: *protocol,
                    range: PortRange::Named(name.clone()),
                })
            }));
        }
        ports
    }
}
