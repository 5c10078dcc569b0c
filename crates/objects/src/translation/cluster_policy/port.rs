//! Ports of rules.

use netenf_policy::{Port, Protocol};

use super::Schema;
use crate::translation::field::{Field, Problem};

/// One of a rule's `ports` (v1alpha1) or `protocols` (since v1alpha2), which must have exactly one
/// field.
pub(super) fn port(schema: Schema, field: &Field<'_>) -> Result<Port, Problem> {
    match schema {
        Schema::Admin | Schema::Baseline => v1alpha1_port(field),
        Schema::Cluster => v1alpha2_port(field),
    }
}

/// A port in the form of v1alpha1.
fn v1alpha1_port(field: &Field<'_>) -> Result<Port, Problem> {
    let (name, member) = field.only_member()?;
    match name {
        "portNumber" => {
            member.reject_unknown_members(&["protocol", "port"])?;
            let number = number(&member.required("port")?)?;
            Ok(Port::numbers(protocol(&member)?, number, number))
        }
        "portRange" => {
            member.reject_unknown_members(&["protocol", "start", "end"])?;
            let (start, end) = bounds(&member)?;
            if start > end {
                return Err(member.problem(format!("from {start} to {end} is not a range")));
            }
            Ok(Port::numbers(protocol(&member)?, start, end))
        }
        "namedPort" => named(&member),
        _ => Err(member.problem("is not known")),
    }
}

/// A port in the form of v1alpha2 and v1beta1.
fn v1alpha2_port(field: &Field<'_>) -> Result<Port, Problem> {
    let (name, member) = field.only_member()?;
    let protocol = match name {
        "tcp" => Protocol::Tcp,
        "udp" => Protocol::Udp,
        "sctp" => Protocol::Sctp,
        "destinationNamedPort" => return named(&member),
        _ => return Err(member.problem("is not known")),
    };
    member.reject_unknown_members(&["destinationPort"])?;
    let (name, port) = member.required("destinationPort")?.only_member()?;
    match name {
        "number" => {
            let number = number(&port)?;
            Ok(Port::numbers(protocol, number, number))
        }
        "range" => {
            port.reject_unknown_members(&["start", "end"])?;
            let (start, end) = bounds(&port)?;
            // The API requires that the start is less than the end, where v1alpha1 allows equal
            // ones.
            if start >= end {
                return Err(port.problem(format!("from {start} to {end} is not a range")));
            }
            Ok(Port::numbers(protocol, start, end))
        }
        _ => Err(port.problem("is not known")),
    }
}

fn named(field: &Field<'_>) -> Result<Port, Problem> {
    match field.text()? {
        "" => Err(field.problem("is empty")),
        name => Ok(Port::Named(name.into())),
    }
}

/// The protocol, which defaults to TCP.
fn protocol(field: &Field<'_>) -> Result<Protocol, Problem> {
    let Some(field) = field.member("protocol") else { return Ok(Protocol::Tcp) };
    match field.text()? {
        "TCP" => Ok(Protocol::Tcp),
        "UDP" => Ok(Protocol::Udp),
        "SCTP" => Ok(Protocol::Sctp),
        other => Err(field.problem(format!("{other:?} is not known"))),
    }
}

fn bounds(range: &Field<'_>) -> Result<(u16, u16), Problem> {
    Ok((number(&range.required("start")?)?, number(&range.required("end")?)?))
}

/// A port's number, from 1 to 65535.
fn number(field: &Field<'_>) -> Result<u16, Problem> {
    let value = field.number()?;
    let number = u16::try_from(value).ok().filter(|number| *number > 0);
    number.ok_or_else(|| field.problem(format!("{value} is not from 1 to 65535")))
}
