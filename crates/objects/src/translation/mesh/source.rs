//! The clients in Istio's rules.

use std::net::IpAddr;

use ipnet::IpNet;
use netenf_policy::{Condition, Principal, Property, ValueTest};

use crate::translation::field::{Field, Problem};
use crate::translation::output::Findings;
use crate::translation::parse_cidr;

/// What a list of values is compared with.
#[derive(Clone, Copy)]
pub(super) enum Attribute<'a> {
    Principal,
    Namespace,
    /// A service account; one without a namespace is in this one.
    Account(&'a str),
    Address,
}

/// Holds for the clients that have an identity.
pub(super) fn has_identity() -> Condition {
    identity("*")
}

/// Holds if one of the list `names[0]` matches, or that is empty, and none of the list `names[1]`.
pub(super) fn matching(
    parent: &Field<'_>,
    names: [&str; 2],
    attribute: Attribute<'_>,
    findings: &mut Findings,
) -> Result<Condition, Problem> {
    let mut any_of = |items: Vec<Field<'_>>| {
        let conditions = items.iter().map(|item| value(item, attribute, findings));
        conditions.collect::<Result<Vec<_>, _>>().map(Condition::any)
    };
    let (included, excluded) = (parent.list(names[0])?, parent.list(names[1])?);
    let included = if included.is_empty() { Condition::ALWAYS } else { any_of(included)? };
    Ok(Condition::all([included, any_of(excluded)?.negated()]))
}

fn value(
    item: &Field<'_>,
    attribute: Attribute<'_>,
    findings: &mut Findings,
) -> Result<Condition, Problem> {
    let text = item.text()?;
    if text.is_empty() {
        return Err(item.problem("is empty"));
    }
    Ok(match attribute {
        Attribute::Principal => identity(text),
        Attribute::Namespace => {
            let test = match (text.strip_prefix('*'), text.strip_suffix('*')) {
                _ if text.trim_matches('*').contains('*')
                    || (text.len() > 1 && text.starts_with('*') && text.ends_with('*')) =>
                {
                    let unknown = findings.unknown(
                        item.problem("has a wildcard that ztunnel and sidecars read differently"),
                    );
                    return Ok(Condition::all([has_identity(), unknown]));
                }
                (Some(suffix), _) => ValueTest::EndsWith(suffix.into()),
                (None, Some(prefix)) => ValueTest::StartsWith(prefix.into()),
                (None, None) => ValueTest::In(vec![text.into()]),
            };
            Condition::all([Condition::Property(Property::IdentityNamespace, test), has_identity()])
        }
        Attribute::Account(_) if text.contains('*') => return Err(item.problem("has a wildcard")),
        Attribute::Account(own) => {
            let (namespace, name) = text.split_once('/').unwrap_or((own, text));
            identity(&format!("*/ns/{namespace}/sa/{name}"))
        }
        Attribute::Address => {
            let block = parse_cidr(text).or_else(|| text.parse::<IpAddr>().ok().map(IpNet::from));
            Condition::networks(vec![block.ok_or_else(|| item.problem("is not a CIDR"))?.trunc()])
        }
    })
}

fn identity(pattern: &str) -> Condition {
    Condition::Identity(Principal(pattern.into()))
}
