//! The part of Istio's `AuthorizationPolicy` that our policies use: principals and ports to allow.

use netenf_api::IstioPolicySpec;
use netenf_api::istio::IstioRule;
use netenf_policy::{Peer, PodSet, Policy, PolicyObject, Port, Principal, Protocol, Rule, Tier};

use super::selector;

/// Translates the spec of the policy `namespace/name`; `kind` is the kind of its object.
///
/// The policy selects pods of its namespace. [`Index::policies_with`](crate::Index::policies_with)
/// knows whether that is the root namespace, whose policies select pods everywhere.
pub fn authorization_policy(
    kind: &str,
    namespace: &str,
    name: &str,
    spec: &IstioPolicySpec,
) -> Policy {
    let subject = PodSet::in_namespace(namespace, selector(&spec.selector).0);
    Policy {
        ingress: Some(spec.rules.iter().map(rule).collect()),
        ..Policy::new(PolicyObject::namespaced(kind, namespace, name), Tier::MESH_ALLOW, subject)
    }
}

/// A rule admits everyone if it or one of its sources names no principals, and likewise every port.
/// Istio refuses a port that is not a number, so such a rule allows nothing.
fn rule(rule: &IstioRule) -> Rule {
    let principal = |text: &str| Peer::Principal(Principal(text.into()));
    let port = |text: &str| {
        text.parse().map_or(Port::Unknown, |number| Port::numbers(Protocol::Tcp, number, number))
    };
    Rule::accept(
        any_or_listed(rule.from.iter().map(|from| &from.source.principals), principal),
        any_or_listed(rule.to.iter().map(|to| &to.operation.ports), port),
    )
}

/// The values of all lists; `None` if there is no list, or an empty one.
fn any_or_listed<'a, T>(
    lists: impl Iterator<Item = &'a Vec<String>>,
    parse: impl Fn(&str) -> T,
) -> Option<Vec<T>> {
    let mut values = Vec::new();
    for list in lists {
        if list.is_empty() {
            return None;
        }
        values.extend(list.iter().map(|text| parse(text)));
    }
    (!values.is_empty()).then_some(values)
}

#[cfg(test)]
mod tests;
