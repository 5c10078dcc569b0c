//! The trust domain of a mesh, as its policies show it.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use netenf_policy::{Condition, Layer, Peer, Policy, Principal};

/// The trust domain of a mesh that has no other.
const DEFAULT_TRUST_DOMAIN: &str = "cluster.local";

/// The trust domain of the mesh; `None` if none of the policies is for a mesh.
///
/// Objects do not show it, so this is the domain that the principals of the policies name most
/// often.
pub fn trust_domain<'a>(policies: impl IntoIterator<Item = &'a Arc<Policy>>) -> Option<&'a str> {
    let mut of_mesh =
        policies.into_iter().filter(|policy| policy.tier.layer == Layer::Mesh).peekable();
    of_mesh.peek()?;
    let mut counts = BTreeMap::from([(DEFAULT_TRUST_DOMAIN, 0_usize)]);
    for principal in of_mesh.flat_map(|policy| policy.all_peers()).flat_map(principals) {
        if let Some((domain, _)) = principal.0.split_once("/ns/")
            && !domain.contains('*')
        {
            *counts.entry(domain).or_default() += 1;
        }
    }
    let rank = |(domain, count): &(&str, usize)| (Reverse(*count), *domain != DEFAULT_TRUST_DOMAIN);
    counts.into_iter().min_by_key(rank).map(|(domain, _)| domain)
}

fn principals(peer: &Peer) -> impl Iterator<Item = &Principal> {
    let own = if let Peer::Principal(principal) = peer { Some(principal) } else { None };
    let in_condition = peer.conditions().filter_map(|leaf| {
        if let Condition::Identity(principal) = leaf { Some(principal) } else { None }
    });
    own.into_iter().chain(in_condition)
}

#[cfg(test)]
mod tests;
