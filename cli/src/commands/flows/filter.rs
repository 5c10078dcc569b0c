//! Filters for flows: several values of a flag are alternatives, and different flags must all
//! match.

use std::fmt;
use std::sync::Arc;

use clap::ValueEnum;
use jiff::Timestamp as Time;
use netenf_analysis::endpoint::EndpointPattern;
use netenf_learn::classify::{Class, SkipReason, classify};
use netenf_learn::{Direction, FlowEndpoint, Observation, Reporter, Timestamp, Transport, Verdict};
use netenf_objects::Index;
use regex_lite::Regex;

use super::endpoint::endpoint_text;
use crate::clock;
use crate::error::CommandError;

/// The filter flags. `--not --peer host` arrives here as `--not-peer host`.
#[derive(Debug, Clone, Default, clap::Args)]
#[command(next_help_heading = "Filters")]
pub(crate) struct FilterArgs {
    /// Sender or receiver: KIND/NAME, pod/NAME, node/NAME, namespace/NAME, an address, CIDR or
    /// domain name, world, host, apiserver
    #[arg(value_name = "WORKLOAD", help_heading = None::<&str>)]
    endpoints: Vec<String>,
    /// Sender, in the same form as WORKLOAD
    #[arg(long, value_name = "ENDPOINT")]
    from: Vec<String>,
    /// Receiver, in the same form as WORKLOAD
    #[arg(long, value_name = "ENDPOINT")]
    to: Vec<String>,
    /// Sender or receiver, in the same form as WORKLOAD
    #[arg(long, value_name = "ENDPOINT")]
    peer: Vec<String>,
    /// Regular expression for the sender or receiver as printed, such as '^shop/web-'
    #[arg(long = "match", value_name = "REGEX")]
    matching: Vec<Regex>,
    /// Port number of the sender or receiver
    #[arg(long, value_name = "PORT", value_parser = parse_port)]
    port: Vec<u16>,
    /// Protocol: tcp, udp, sctp, icmp, vrrp, igmp, esp, ah, gre or a number
    #[arg(long, value_name = "PROTOCOL", value_parser = parse_protocol)]
    protocol: Vec<String>,
    /// Verdict that the source reported; on a cluster, would-deny includes monitor mode
    #[arg(long, value_enum, value_name = "VERDICT")]
    verdict: Vec<VerdictName>,
    /// Direction that the source reported
    #[arg(long, value_enum, value_name = "DIRECTION")]
    direction: Vec<DirectionName>,
    /// Only flows after a time (RFC 3339) or age (5m, 2h, 3d)
    #[arg(long, value_name = "TIME")]
    pub(super) since: Option<String>,
    /// Only flows before a time (RFC 3339) or age (5m, 2h, 3d)
    #[arg(long, value_name = "TIME")]
    until: Option<String>,
    /// Invert the next filter, for example --not --peer host
    #[arg(long)]
    not: bool,
    #[arg(long, hide = true)]
    not_from: Vec<String>,
    #[arg(long, hide = true)]
    not_to: Vec<String>,
    #[arg(long, hide = true)]
    not_peer: Vec<String>,
    #[arg(long, hide = true)]
    not_match: Vec<Regex>,
    #[arg(long, hide = true, value_parser = parse_port)]
    not_port: Vec<u16>,
    #[arg(long, hide = true, value_parser = parse_protocol)]
    not_protocol: Vec<String>,
    #[arg(long, value_enum, hide = true)]
    not_verdict: Vec<VerdictName>,
    #[arg(long, value_enum, hide = true)]
    not_direction: Vec<DirectionName>,
}

/// Values of `--verdict`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum VerdictName {
    Allowed,
    Denied,
    WouldDeny,
}

/// Values of `--direction`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum DirectionName {
    Ingress,
    Egress,
}

/// The parsed filters.
#[derive(Debug, Clone, Default)]
pub(crate) struct Filter {
    namespace: Option<String>,
    /// The conditions, all of which must hold.
    conditions: Vec<Condition>,
    since: Option<Timestamp>,
    until: Option<Timestamp>,
    /// The cluster's objects, which map addresses to workloads.
    index: Arc<Index>,
}

/// Holds if one of its tests does, or if it is negated and none does.
#[derive(Debug, Clone)]
struct Condition {
    negated: bool,
    subject: &'static str,
    tests: Vec<Test>,
}

#[derive(Debug, Clone)]
enum Test {
    From(EndpointPattern),
    To(EndpointPattern),
    Either(EndpointPattern),
    Name(Regex),
    Port(u16),
    Protocol(String),
    Verdict(VerdictName),
    Direction(Direction),
}

// === impl FilterArgs ===

impl FilterArgs {
    /// Whether a wanted endpoint is written with its namespace.
    pub(super) fn names_namespace(&self) -> bool {
        [&self.endpoints, &self.from, &self.to, &self.peer].into_iter().flatten().any(|text| {
            matches!(text.split('/').collect::<Vec<_>>()[..], ["namespace" | "ns", _] | [_, _, _])
        })
    }

    /// Whether a workload looks like a file, which `-f` takes in other commands.
    pub(super) fn names_file(&self) -> bool {
        self.endpoints.iter().any(|text| text == "-" || std::path::Path::new(text).is_file())
    }
}

// === impl Filter ===

impl Filter {
    pub(crate) fn new(args: &FilterArgs, namespace: Option<&str>) -> Result<Self, CommandError> {
        if args.not {
            return Err(CommandError::usage("--not has no filter after it")
                .with_hint("write for example --not --peer host or --not --peer deployment/web"));
        }
        let mut filter = Self { namespace: namespace.map(str::to_owned), ..Self::default() };
        let endpoints = |texts: &[String],
                         test: fn(EndpointPattern) -> Test|
         -> Result<Vec<Test>, CommandError> {
            texts.iter().map(|text| Ok(test(EndpointPattern::parse(text, namespace)?))).collect()
        };
        let protocols =
            |texts: &[String]| texts.iter().map(|text| Test::Protocol(text.clone())).collect();
        let direction = |name: &DirectionName| match name {
            DirectionName::Ingress => Test::Direction(Direction::Ingress),
            DirectionName::Egress => Test::Direction(Direction::Egress),
        };
        let directions = |names: &[DirectionName]| names.iter().map(direction).collect();
        filter.add(false, "either end", endpoints(&args.endpoints, Test::Either)?);
        filter.add(false, "sender", endpoints(&args.from, Test::From)?);
        filter.add(false, "receiver", endpoints(&args.to, Test::To)?);
        filter.add(false, "either end", endpoints(&args.peer, Test::Either)?);
        filter.add(false, "port", args.port.iter().copied().map(Test::Port).collect());
        filter.add(false, "protocol", protocols(&args.protocol));
        filter.add(false, "verdict", args.verdict.iter().copied().map(Test::Verdict).collect());
        filter.add(false, "direction", directions(&args.direction));
        filter.add(true, "sender", endpoints(&args.not_from, Test::From)?);
        filter.add(true, "receiver", endpoints(&args.not_to, Test::To)?);
        filter.add(true, "either end", endpoints(&args.not_peer, Test::Either)?);
        filter.add(true, "port", args.not_port.iter().copied().map(Test::Port).collect());
        filter.add(true, "protocol", protocols(&args.not_protocol));
        filter.add(true, "verdict", args.not_verdict.iter().copied().map(Test::Verdict).collect());
        filter.add(true, "direction", directions(&args.not_direction));
        for (negated, patterns) in [(false, &args.matching), (true, &args.not_match)] {
            filter.add(negated, "either end", patterns.iter().cloned().map(Test::Name).collect());
        }
        let now = clock::now();
        filter.since =
            args.since.as_deref().map(|text| clock::parse_time(text, now)).transpose()?;
        filter.until =
            args.until.as_deref().map(|text| clock::parse_time(text, now)).transpose()?;
        Ok(filter)
    }

    /// Adds the cluster's objects.
    pub(crate) fn with_index(mut self, index: &Arc<Index>) -> Self {
        self.index = Arc::clone(index);
        self
    }

    /// The selected namespace, in words.
    pub(super) fn scope(&self) -> String {
        self.namespace.as_ref().map_or("all namespaces".to_owned(), |it| format!("namespace {it}"))
    }

    /// Whether the time of `--until` has passed.
    pub(super) fn has_expired(&self) -> bool {
        self.until.is_some_and(|until| i128::from(until.0) < clock::now().as_nanosecond())
    }

    /// Whether the flow itself matches.
    pub(crate) fn matches(&self, flow: &Observation) -> bool {
        let is_in = |namespace: &String| {
            [&flow.source, &flow.destination]
                .iter()
                .any(|endpoint| endpoint.identity.namespace.as_deref() == Some(namespace))
        };
        let holds = |condition: &Condition| {
            condition.tests.iter().any(|test| test.holds(flow, &self.index)) != condition.negated
        };
        self.matches_time(flow.time)
            && self.namespace.as_ref().is_none_or(is_in)
            && self.conditions.iter().all(holds)
    }

    /// Whether the connection of the flow matches.
    ///
    /// A reply is reversed first. If the opener of the connection is unknown, both directions are
    /// tried.
    pub(crate) fn matches_connection(&self, flow: &Observation) -> bool {
        match classify(flow) {
            Class::Answer(_) | Class::DeniedAnswer | Class::Skip(SkipReason::Reply) => {
                self.matches(&flow.reversed())
            }
            Class::Ambiguous(_) | Class::Refused(..) | Class::Reset | Class::Unreachable => {
                self.matches(flow) || self.matches(&flow.reversed())
            }
            Class::Open(_) | Class::Denied(_) | Class::UnsupportedProtocol | Class::Skip(_) => {
                self.matches(flow)
            }
        }
    }

    /// Whether the time matches. An unknown time matches only without `--since` and `--until`.
    pub(crate) fn matches_time(&self, time: Option<Timestamp>) -> bool {
        self.since.is_none_or(|since| time.is_some_and(|time| time >= since))
            && self.until.is_none_or(|until| time.is_some_and(|time| time <= until))
    }

    fn add(&mut self, negated: bool, subject: &'static str, tests: Vec<Test>) {
        if !tests.is_empty() {
            self.conditions.push(Condition { negated, subject, tests });
        }
    }
}

/// One condition per line: `[not ]WHAT is VALUE[ or VALUE...]`.
impl fmt::Display for Filter {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let time = |time: Timestamp| Time::from_nanosecond(i128::from(time.0)).unwrap_or_default();
        if let Some(namespace) = &self.namespace {
            writeln!(formatter, "either end is namespace/{namespace}")?;
        }
        for Condition { negated, subject, tests } in &self.conditions {
            let tests: Vec<String> = tests.iter().map(ToString::to_string).collect();
            let not = if *negated { "not " } else { "" };
            writeln!(formatter, "{not}{subject} is {}", tests.join(" or "))?;
        }
        if let Some(since) = self.since {
            writeln!(formatter, "time is not before {}", time(since))?;
        }
        if let Some(until) = self.until {
            writeln!(formatter, "time is not after {}", time(until))?;
        }
        let has_no_condition = self.namespace.is_none() && self.conditions.is_empty();
        if has_no_condition && self.since.is_none() && self.until.is_none() {
            writeln!(formatter, "every flow")?;
        }
        Ok(())
    }
}

impl fmt::Display for Test {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::From(pattern) | Self::To(pattern) | Self::Either(pattern) => {
                pattern.fmt(formatter)
            }
            Self::Name(pattern) => write!(formatter, "/{pattern}/"),
            Self::Port(port) => port.fmt(formatter),
            Self::Protocol(name) => name.fmt(formatter),
            Self::Verdict(verdict) => formatter.write_str(match verdict {
                VerdictName::Allowed => "allowed",
                VerdictName::Denied => "denied",
                VerdictName::WouldDeny => "would-deny",
            }),
            Self::Direction(direction) => formatter.write_str(direction.name()),
        }
    }
}

// === impl Test ===

impl Test {
    fn holds(&self, flow: &Observation, index: &Index) -> bool {
        let matches = |pattern: &EndpointPattern, endpoint: &FlowEndpoint| {
            pattern.matches(endpoint, index, flow.time)
        };
        match self {
            Self::From(pattern) => matches(pattern, &flow.source),
            Self::To(pattern) => matches(pattern, &flow.destination),
            Self::Either(pattern) => {
                matches(pattern, &flow.source) || matches(pattern, &flow.destination)
            }
            Self::Name(pattern) => [&flow.source, &flow.destination]
                .iter()
                .any(|end| pattern.is_match(&endpoint_text(end))),
            Self::Port(port) => {
                flow.destination_port == Some(*port) || flow.source_port == Some(*port)
            }
            Self::Protocol(wanted) => protocol(&flow.transport) == *wanted,
            Self::Verdict(wanted) => verdict(flow.verdict) == Some(*wanted),
            Self::Direction(wanted) => {
                let reported = flow.direction.or(flow.reporter.map(|reporter| match reporter {
                    Reporter::Source => Direction::Egress,
                    Reporter::Destination => Direction::Ingress,
                }));
                reported == Some(*wanted)
            }
        }
    }
}

pub(super) fn protocol(transport: &Transport) -> String {
    match transport {
        Transport::Tcp(_) => "TCP".to_owned(),
        Transport::Udp => "UDP".to_owned(),
        Transport::Sctp => "SCTP".to_owned(),
        Transport::Icmp(_) => "ICMP".to_owned(),
        Transport::Other(name) => name.to_ascii_uppercase(),
        Transport::Missing => String::new(),
    }
}

pub(super) fn verdict(verdict: Verdict) -> Option<VerdictName> {
    match verdict {
        Verdict::Forwarded | Verdict::Redirected => Some(VerdictName::Allowed),
        Verdict::Audit => Some(VerdictName::WouldDeny),
        Verdict::Dropped => Some(VerdictName::Denied),
        Verdict::Failed | Verdict::Socket | Verdict::Unknown => None,
    }
}

/// Parses a port number; flows have no port names.
fn parse_port(text: &str) -> Result<u16, String> {
    text.parse().map_err(|_| "not a port number from 0 to 65535".to_owned())
}

/// Parses a protocol, and returns its name as sources write it.
fn parse_protocol(text: &str) -> Result<String, String> {
    const NAMES: [&str; 9] = ["TCP", "UDP", "SCTP", "ICMP", "VRRP", "IGMP", "ESP", "AH", "GRE"];
    let name = text.to_ascii_uppercase();
    if NAMES.contains(&name.as_str()) || name.parse::<u8>().is_ok() {
        return Ok(name);
    }
    let names = NAMES.join(", ").to_ascii_lowercase();
    Err(format!("not a protocol; write {names} or a number from 0 to 255"))
}

#[cfg(test)]
mod tests;
