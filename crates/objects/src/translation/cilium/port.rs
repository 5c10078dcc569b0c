//! The ports, ICMP types and HTTP rules of Cilium's rules.

use netenf_policy::{Action, Condition, Direction, Port, PortMatch, PortRange, Protocol};

use super::{Translator, dns};
use crate::translation::field::{Field, Problem};
use crate::translation::is_port_name;

/// The most ports or ICMP types in one list.
const MAX_ITEMS: usize = 40;

/// Protocols without ports that a rule can name.
const PORTLESS: [&str; 7] = ["VRRP", "IGMP", "GRE", "IPIP", "IPV6", "ESP", "AH"];

const MEMBERS: [&str; 6] =
    ["ports", "rules", "serverNames", "listener", "terminatingTLS", "originatingTLS"];

/// Ports that a rule treats alike.
pub(super) struct PortGroup {
    /// `None` stands for every port and protocol.
    pub(super) ports: Option<Vec<Port>>,
    /// Whether a proxy decides about each request.
    pub(super) is_for_requests: bool,
}

/// What the proxy does on some ports.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Proxy {
    None,
    Dns,
    Requests,
}

impl Translator<'_> {
    /// The ports of a rule, and the condition that stands for unknown members among them.
    pub(super) fn ports(
        &mut self,
        direction: Direction,
        action: Action,
        rule: &Field<'_>,
    ) -> Result<(Vec<PortGroup>, Condition), Problem> {
        let (entries, icmps) = (rule.list("toPorts")?, rule.list("icmps")?);
        let group = |ports, is_for_requests| PortGroup { ports, is_for_requests };
        match (entries.is_empty(), icmps.is_empty()) {
            (true, true) => return Ok((vec![group(None, false)], Condition::ALWAYS)),
            (true, false) => {
                return Ok((vec![group(Some(icmp_types(&icmps)?), false)], Condition::ALWAYS));
            }
            (false, false) => return Err(rule.problem("combines icmps and toPorts")),
            (false, true) => {}
        }
        let (mut plain, mut proxied, mut unknown) = (Vec::new(), Vec::new(), Vec::new());
        for entry in entries {
            let known = if action == Action::Accept { &MEMBERS[..] } else { &MEMBERS[..1] };
            unknown.push(self.findings.unknown_members(&entry, known)?);
            let proxy =
                if action == Action::Accept { self.proxy(direction, &entry)? } else { Proxy::None };
            let has_other_filter = action == Action::Accept
                && (entry.member("listener").is_some() || !entry.list("serverNames")?.is_empty());
            let list = if proxy == Proxy::Requests || has_other_filter {
                &mut proxied
            } else {
                &mut plain
            };
            for port in limited(&entry, "ports")? {
                unknown
                    .push(self.findings.unknown_members(&port, &["port", "endPort", "protocol"])?);
                list.extend(self.port(&port, proxy)?);
            }
        }
        let groups =
            [(plain, false), (proxied, true)].into_iter().filter(|(ports, _)| !ports.is_empty());
        Ok((
            groups.map(|(ports, is_for_requests)| group(Some(ports), is_for_requests)).collect(),
            Condition::all(unknown),
        ))
    }

    fn proxy(&self, direction: Direction, entry: &Field<'_>) -> Result<Proxy, Problem> {
        let Some(rules) = entry.member("rules") else { return Ok(Proxy::None) };
        let names = rules.list("dns")?;
        // Kafka's rules, and those for other protocols, narrow requests as those for HTTP do.
        let is_filled = |(name, list): &(&str, Field<'_>)| {
            *name != "dns" && list.value().as_array().is_none_or(|items| !items.is_empty())
        };
        let proxy = match (names.is_empty(), rules.members()?.iter().any(is_filled)) {
            (true, false) => return Ok(Proxy::None),
            (true, true) => Proxy::Requests,
            (false, true) => return Err(rules.problem("has rules for several protocols")),
            (false, false) if direction == Direction::Ingress => {
                return Err(rules.problem("has DNS rules, which are only for egress"));
            }
            (false, false) if entry.list("ports")?.is_empty() => {
                return Err(rules.problem("has DNS rules without ports"));
            }
            (false, false) => Proxy::Dns,
        };
        if self.nodes.is_some() && proxy == Proxy::Requests {
            return Err(rules.problem("has HTTP rules, which are not for nodes"));
        }
        names.iter().try_for_each(|name| dns::glob(name).map(drop))?;
        if self.context.settings.has_proxy() {
            Ok(proxy)
        } else {
            Err(rules.problem("needs the setting enable-l7-proxy"))
        }
    }

    fn port(&self, field: &Field<'_>, proxy: Proxy) -> Result<Vec<Port>, Problem> {
        let (text, protocol) = (
            field.text_of("port")?.to_ascii_lowercase(),
            field.text_of("protocol")?.to_ascii_uppercase(),
        );
        if text.is_empty()
            && self.context.settings.is_on("enable-extended-ip-protocols") == Some(false)
        {
            return Err(field.problem("has no port"));
        }
        let end = field
            .member("endPort")
            .map(|end| u16::try_from(end.number()?).map_err(|_| end.problem("is not a port")))
            .transpose()?;
        let range = match (number(&text), end.unwrap_or(0)) {
            _ if is_port_name(&text) => PortRange::Named(text.into()),
            (Some(0), 0) => PortRange::Any,
            (Some(first), last) => PortRange::Numbers(first, last.max(first)),
            (None, _) => {
                return Err(field.problem(format!(
                    "has the port {text:?}, which is neither a number nor a name"
                )));
            }
        };
        match (proxy, &range) {
            (Proxy::Dns | Proxy::Requests, PortRange::Any) => {
                return Err(field.problem("is port 0, which cannot have rules"));
            }
            (Proxy::Dns, PortRange::Numbers(first, last)) if first < last => {
                return Err(field.problem("is a range, which cannot have DNS rules"));
            }
            (Proxy::Requests, _) if protocol != "TCP" => {
                return Err(field.problem("has HTTP rules and another protocol than TCP"));
            }
            _ => {}
        }
        if PORTLESS.contains(&&*protocol) && range == PortRange::Any {
            return Ok(vec![Port::Other(protocol.into())]);
        }
        let is_named = |known: &Protocol| ["", "ANY", known.name()].contains(&&*protocol);
        let protocols = Protocol::ALL.into_iter().filter(is_named);
        let ports: Vec<Port> = protocols
            .map(|protocol| Port::Protocol(PortMatch { protocol, range: range.clone() }))
            .collect();
        if ports.is_empty() {
            Err(field.problem(format!("has the protocol {protocol:?}, which has no ports")))
        } else {
            Ok(ports)
        }
    }
}

/// A number as Go reads it: a leading zero makes it octal. No text stands for all ports, as 0 does.
fn number(text: &str) -> Option<u16> {
    match text {
        "" => Some(0),
        _ if !text.bytes().all(|byte| byte.is_ascii_digit()) => None,
        _ => u16::from_str_radix(text, if text.starts_with('0') { 8 } else { 10 }).ok(),
    }
}

fn icmp_types(entries: &[Field<'_>]) -> Result<Vec<Port>, Problem> {
    let mut types = Vec::new();
    for entry in entries {
        for field in limited(entry, "fields")? {
            let protocol = match field.text_of("family")? {
                "" | "IPv4" => "ICMP",
                "IPv6" => "ICMPv6",
                other => return Err(field.problem(format!("has the family {other:?}"))),
            };
            let kind = field.required("type")?;
            let kind = kind.text().map_or_else(|_| kind.value().to_string(), str::to_owned);
            types.push(Port::Other(format!("{protocol} type {kind}").into()));
        }
    }
    Ok(types)
}

fn limited<'a>(parent: &Field<'a>, name: &str) -> Result<Vec<Field<'a>>, Problem> {
    let items = parent.list(name)?;
    if items.len() > MAX_ITEMS {
        Err(parent.problem(format!("has more than {MAX_ITEMS} {name}")))
    } else {
        Ok(items)
    }
}
