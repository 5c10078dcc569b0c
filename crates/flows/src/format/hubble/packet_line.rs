//! Reads lines about TCP and UDP packets without a JSON parser, if they have exactly the form in
//! which Hubble writes them.
//!
//! ```text
//! {"flow":{TIME … PORTS,"source":ENDPOINT,"destination":ENDPOINT DETAILS,"time":TIME}
//! ```
//!
//! The beginning is checked byte by byte. Endpoints and details recur, and are found by their text in
//! the caches of the decoder, which hold only parts of valid lines. Every other line is parsed as
//! JSON, with the same result.
//!
//! With this, `learn --input-file` reads about a third more flows in the same CPU time. The cached
//! details cost 10 to 15 MB.

use std::net::IpAddr;
use std::sync::Arc;

use memchr::memmem::Finder;
use netenf_learn::{
    Direction, DropReason, Event, Observation, PolicyRef, ServiceRef, TcpFlags, Timestamp,
    Transport, Verdict,
};

use crate::proto_json::{ProtoEnum as _, parse_address};
use crate::time::parse_rfc3339;

/// The length of a UUID and of a hardware address.
const UUID: usize = 36;
const HARDWARE_ADDRESS: usize = 17;

/// The parts of a line.
#[derive(Debug)]
pub(super) struct PacketLine<'a> {
    pub(super) time: Timestamp,
    pub(super) verdict: Verdict,
    pub(super) addresses: [IpAddr; 2],
    pub(super) transport: Transport,
    pub(super) ports: [Option<u16>; 2],
    /// The JSON of the source and the destination.
    pub(super) endpoints: [&'a [u8]; 2],
    /// The fields after the endpoints, without the last time.
    pub(super) details: &'a [u8],
}

/// What the fields after the endpoints mean, for flows with one verdict.
#[derive(Debug)]
pub(super) struct Details {
    pub(super) verdict: Verdict,
    pub(super) node: Option<Arc<str>>,
    pub(super) event: Event,
    pub(super) drop_reason: Option<DropReason>,
    pub(super) reply: Option<bool>,
    pub(super) direction: Option<Direction>,
    pub(super) denied_by: Option<Arc<PolicyRef>>,
    pub(super) service: Option<Arc<ServiceRef>>,
    pub(super) connections: u64,
    /// The names that DNS resolved to the addresses of the source and the destination.
    pub(super) names: [Vec<Arc<str>>; 2],
}

/// Finds the source and the destination by the text after each.
#[derive(Debug)]
pub(super) struct EndpointFinder([Finder<'static>; 2]);

/// Reads a text from its beginning.
struct Scanner<'a>(&'a [u8]);

// === impl PacketLine ===

impl<'a> PacketLine<'a> {
    /// Finds the parts of a line; `None` if it has another form.
    pub(super) fn parse(line: &'a [u8], finder: &EndpointFinder) -> Option<Self> {
        let mut scanner = Scanner(line);
        scanner.skip(b"{\"flow\":{\"time\":\"")?;
        let time_text = scanner.string()?;
        let time = parse_rfc3339(str::from_utf8(time_text).ok()?)?;
        if scanner.has(b",\"uuid\":\"") {
            scanner.plain(UUID)?;
        }
        if scanner.has(b",\"emitter\":{\"name\":\"") {
            scanner.string()?;
            scanner.skip(b",\"version\":\"")?;
            scanner.string()?;
            scanner.skip(b"}")?;
        }
        scanner.skip(b",\"verdict\":\"")?;
        let verdict = Verdict::from_name(str::from_utf8(scanner.string()?).ok()?);
        if scanner.has(b",\"ethernet\":{\"source\":\"") {
            scanner.plain(HARDWARE_ADDRESS)?;
            scanner.skip(b",\"destination\":\"")?;
            scanner.plain(HARDWARE_ADDRESS)?;
            scanner.skip(b"}")?;
        }
        scanner.skip(b",\"IP\":{\"source\":\"")?;
        let source = parse_address(str::from_utf8(scanner.string()?).ok()?)?;
        scanner.skip(b",\"destination\":\"")?;
        let destination = parse_address(str::from_utf8(scanner.string()?).ok()?)?;
        if !scanner.has(b",\"ipVersion\":\"IPv4\"") {
            scanner.skip(b",\"ipVersion\":\"IPv6\"")?;
        }
        scanner.skip(b"},\"l4\":{\"")?;
        let (transport, ports) = scanner.transport()?;
        scanner.skip(b"}},\"source\":")?;
        let [source_json, destination_json, rest] = finder.split(scanner.0)?;
        let details_end = memchr::memrchr(b',', rest)?;
        let (details, last_time) = rest.split_at(details_end);
        let last_time = last_time.strip_prefix(b",\"time\":\"")?.strip_suffix(b"\"}")?;
        (last_time == time_text).then_some(Self {
            time,
            verdict,
            addresses: [source, destination],
            transport,
            ports,
            endpoints: [source_json, destination_json],
            details,
        })
    }
}

// === impl EndpointFinder ===

impl Default for EndpointFinder {
    fn default() -> Self {
        Self([Finder::new(",\"destination\":"), Finder::new(",\"Type\":")])
    }
}

impl EndpointFinder {
    /// Splits a text that begins with the source into source, destination and the rest.
    #[inline]
    fn split<'a>(&self, text: &'a [u8]) -> Option<[&'a [u8]; 3]> {
        let [after_source, after_destination] = &self.0;
        let (source, rest) = text.split_at(after_source.find(text)?);
        let rest = &rest[after_source.needle().len()..];
        let (destination, rest) = rest.split_at(after_destination.find(rest)?);
        Some([source, destination, rest])
    }
}

// === impl Details ===

impl Details {
    /// The details of a flow that was parsed as JSON.
    pub(super) fn new(flow: &Observation, names: [Vec<Arc<str>>; 2]) -> Self {
        Self {
            verdict: flow.verdict,
            node: flow.node.clone(),
            event: flow.event,
            drop_reason: flow.drop_reason.clone(),
            reply: flow.reply,
            direction: flow.direction,
            denied_by: flow.denied_by.clone(),
            service: flow.service.clone(),
            connections: flow.connections,
            names,
        }
    }
}

// === impl Scanner ===

impl<'a> Scanner<'a> {
    /// Reads `text`; `None` if the next bytes are others.
    #[inline]
    fn skip(&mut self, text: &[u8]) -> Option<()> {
        self.0 = self.0.strip_prefix(text)?;
        Some(())
    }

    /// Reads `text` if it comes next.
    #[inline]
    fn has(&mut self, text: &[u8]) -> bool {
        self.skip(text).is_some()
    }

    /// Reads a string to its closing quote. `None` if it has escapes.
    #[inline]
    fn string(&mut self) -> Option<&'a [u8]> {
        let length = self.0.iter().position(|byte| !is_plain(*byte))?;
        let (text, rest) = self.0.split_at(length);
        self.0 = rest.strip_prefix(b"\"")?;
        Some(text)
    }

    /// Reads a string of this length and its closing quote. This is faster than [`Self::string`].
    #[inline]
    fn plain(&mut self, length: usize) -> Option<()> {
        let (text, rest) = self.0.split_at_checked(length)?;
        self.0 = rest.strip_prefix(b"\"")?;
        let is_text = text.iter().fold(true, |is_text, byte| is_text & is_plain(*byte));
        is_text.then_some(())
    }

    /// Reads the protocol after its opening quote, and the ports.
    #[inline]
    fn transport(&mut self) -> Option<(Transport, [Option<u16>; 2])> {
        if self.has(b"UDP\":{") {
            return Some((Transport::Udp, self.ports()?));
        }
        self.skip(b"TCP\":{")?;
        let ports = self.ports()?;
        let mut flags = TcpFlags::NONE;
        if self.has(b",\"flags\":{\"") {
            loop {
                let flag = match self.string()? {
                    b"SYN" => TcpFlags::SYN,
                    b"ACK" => TcpFlags::ACK,
                    b"PSH" => TcpFlags::PSH,
                    b"FIN" => TcpFlags::FIN,
                    b"RST" => TcpFlags::RST,
                    _ => return None,
                };
                self.skip(b":true").filter(|()| !flags.contains(flag))?;
                flags = flags.with(flag);
                if !self.has(b",\"") {
                    break;
                }
            }
            self.skip(b"}")?;
        }
        Some((Transport::Tcp(flags), ports))
    }

    #[inline]
    fn ports(&mut self) -> Option<[Option<u16>; 2]> {
        self.skip(b"\"source_port\":")?;
        let source = self.number()?;
        self.skip(b",\"destination_port\":")?;
        Some([Some(source), Some(self.number()?)])
    }

    /// Reads a number from 1 to 65535.
    #[inline]
    fn number(&mut self) -> Option<u16> {
        let mut number = 0_u32;
        let mut length = 0;
        for byte in self.0.iter().take_while(|byte| byte.is_ascii_digit()).take(6) {
            number = number * 10 + u32::from(byte - b'0');
            length += 1;
        }
        let has_leading_zero = self.0.first() == Some(&b'0');
        self.0 = &self.0[length..];
        u16::try_from(number).ok().filter(|_| length > 0 && !has_leading_zero)
    }
}

/// Whether a byte is an ASCII character that JSON strings contain as it is.
#[inline]
const fn is_plain(byte: u8) -> bool {
    matches!(byte, b' '..=b'~') && byte != b'"' && byte != b'\\'
}
