//! The plain format, to which any other log can be converted: JSON Lines or CSV with the same names.

mod table;

use std::net::IpAddr;
use std::sync::Arc;

use netenf_learn::classify::policy_protocol;
use netenf_learn::{FlowEndpoint, LogKind, PodName, ReportedIdentity, WorkloadName};
use serde::Deserialize;
use serde_json::{Map, Value};

use self::table::Table;
use super::log::{self, Scalar};
use crate::cache::Cache;
use crate::proto_json::{parse_address, without_zero_fraction};
use crate::{Decode, DecodeError, Format, Record};

/// The plain format.
pub static FORMAT: Format = Format {
    // The header of a CSV file gives the meaning of its rows.
    is_stateless: false,
    ..Format::log("the plain format", "plain", "Any other source, as JSON Lines or CSV", || {
        Box::<Decoder>::default()
    })
};

/// The names of the fields. The first [`REQUIRED`] are not optional.
const NAMES: Row<'_> = ["time", "client", "server", "port", "protocol", "verdict", "sampling"];
const REQUIRED: usize = 5;

/// The position of the verdict among them.
const VERDICT: usize = 5;

/// The kinds that may be written in any letter case.
const KINDS: [&str; 7] =
    ["Pod", "Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Job", "CronJob"];

const ALLOWED: [&str; 5] = ["allow", "allowed", "accept", "accepted", "forwarded"];
const DENIED: [&str; 6] = ["deny", "denied", "drop", "dropped", "reject", "rejected"];

/// The values of a connection, in the order of [`NAMES`]. A missing one is empty.
type Row<'a> = [&'a str; 7];

/// What the text of a client or server stands for.
type Peer = (Arc<ReportedIdentity>, Option<IpAddr>);

#[derive(Debug, Default)]
struct Decoder {
    /// Set by the header of a CSV file.
    table: Option<Table>,
    peers: Cache<Peer>,
}

#[derive(Default, Deserialize)]
#[serde(default, bound(deserialize = "'de: 'a"))]
struct Object<'a> {
    time: Scalar<'a>,
    client: Scalar<'a>,
    server: Scalar<'a>,
    port: Scalar<'a>,
    protocol: Scalar<'a>,
    verdict: Scalar<'a>,
    sampling: Scalar<'a>,
}

/// Whether a line is the header of a CSV file, even one with wrong columns.
pub(crate) fn is_header(line: &str) -> bool {
    Table::from_header(line).is_some()
}

impl Decode for Decoder {
    fn decode(&mut self, line: &[u8]) -> Result<Option<Record>, DecodeError> {
        let text = &*log::text(line);
        if log::is_object(text) {
            return self.object(text);
        }
        let error = match self.table.as_mut().map(|table| table.row(text)) {
            None => DecodeError::Foreign,
            Some(Ok(row)) if row.iter().all(|cell| cell.is_empty()) => return Ok(None),
            Some(row) => match row.and_then(|row| flow(row, &mut self.peers)) {
                Err(error) => error,
                decoded => return decoded,
            },
        };
        let header = Table::from_header(text).ok_or(error)?;
        // The rows below a wrong header must not be read with the columns of an earlier one.
        self.table = None;
        self.table = Some(header?);
        Ok(None)
    }
}

impl Decoder {
    fn object(&mut self, text: &str) -> Result<Option<Record>, DecodeError> {
        let Object { time, client, server, port, protocol, verdict, sampling } =
            &log::parse(text, "\"client\":")?;
        if [client, server, port].iter().filter(|value| !value.0.is_empty()).count() < 2 {
            return Err(DecodeError::Foreign);
        }
        let row = [time, client, server, port, protocol, verdict, sampling];
        let row = row.map(|value| log::trim(&value.0));
        // Commas separate the fields. Most lines have only known ones.
        let known = row.iter().filter(|value| !value.is_empty()).count();
        if !row[VERDICT].is_empty() || memchr::memchr_iter(b',', text.as_bytes()).count() < known {
            return flow(row, &mut self.peers);
        }
        let fields: Map<String, Value> = log::parse(text, "")?;
        let (mut row, mut denying) = (row, None);
        for (name, value) in fields.iter().filter_map(|(name, value)| Some((name, value.as_str()?)))
        {
            match table::position(name) {
                Some(position) if row[position].is_empty() => row[position] = log::trim(value),
                None if is_denial(value) => denying = Some(&**name),
                Some(_) | None => {}
            }
        }
        flow(require_verdict(row, denying)?, &mut self.peers)
    }
}

#[inline]
fn flow(row: Row<'_>, peers: &mut Cache<Peer>) -> Result<Option<Record>, DecodeError> {
    let [time, client, server, port, protocol, verdict, sampling] = row;
    let mut endpoint = |field, text: &str| {
        let invalid = || {
            log::invalid(field, text, "an IP address, or NAMESPACE/KIND/NAME of a workload or pod")
        };
        let peer = peers.try_get_or_insert_with(text.as_bytes(), || peer(text).ok_or_else(invalid));
        peer.map(|(identity, address)| FlowEndpoint { identity, address, names: Vec::new() })
    };
    let mut flow =
        log::connection(kind(sampling)?, endpoint("client", client)?, endpoint("server", server)?);
    flow.time = Some(log::time("time", time)?);
    flow.transport = log::transport(protocol)?;
    if policy_protocol(&flow.transport).is_some() {
        flow.destination_port = Some(log::port("port", port)?);
    }
    flow.connection_key =
        Some(log::connection_key((flow.time, client, server, flow.destination_port)));
    if ALLOWED.iter().any(|word| verdict.eq_ignore_ascii_case(word)) {
        flow.answered = Some(true);
    } else if is_denial(verdict) {
        log::deny(&mut flow);
    } else if !verdict.is_empty() {
        return Err(log::invalid("verdict", verdict, "allow, deny or nothing"));
    }
    Ok(Some(Record::Flow(flow)))
}

fn is_denial(value: &str) -> bool {
    DENIED.iter().any(|word| log::trim(value).eq_ignore_ascii_case(word))
}

/// Refuses a row without a verdict if a field of another name is `denying`: it would earn a rule.
fn require_verdict<'a>(row: Row<'a>, denying: Option<&str>) -> Result<Row<'a>, DecodeError> {
    match denying {
        Some(name) if row[VERDICT].is_empty() => {
            Err(log::invalid("the field with the denial", name, "the name verdict"))
        }
        Some(_) | None => Ok(row),
    }
}

fn kind(sampling: &str) -> Result<LogKind, DecodeError> {
    if sampling.is_empty() {
        return Ok(LogKind::Plain);
    }
    match without_zero_fraction(sampling).parse::<u64>() {
        Ok(0 | 1) => Ok(LogKind::Plain),
        Ok(_) => Ok(LogKind::Sampled),
        Err(_) => {
            Err(log::invalid("sampling", sampling, "a whole number, such as 50 for one in 50"))
        }
    }
}

fn peer(text: &str) -> Option<Peer> {
    if let Some(address) = parse_address(text) {
        return Some((Arc::default(), Some(address)));
    }
    let parts: Vec<&str> = text.splitn(4, '/').collect();
    let [namespace, kind, name] = parts[..] else { return None };
    let kind = KINDS.into_iter().find(|known| kind.eq_ignore_ascii_case(known)).unwrap_or(kind);
    if parts.contains(&"") || !kind.starts_with(char::is_uppercase) || kind == "Service" {
        return None;
    }
    // Names in Kubernetes have no capital letters.
    let [namespace, name] = [namespace, name].map(|name| Arc::from(name.to_ascii_lowercase()));
    let mut identity =
        ReportedIdentity { namespace: Some(namespace), ..ReportedIdentity::default() };
    match kind {
        "Pod" => identity.pod = Some(PodName::Exact(name)),
        _ => identity.workload = Some(WorkloadName { kind: kind.into(), name }),
    }
    Some((Arc::new(identity), None))
}
