//! The trust domain of a mesh, as its configuration or its policies show it.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use netenf_objects::Index;
use netenf_policy::{Condition, DEFAULT_TRUST_DOMAIN, Layer, Peer, Policy, Principal};

/// The trust domain of the mesh; `None` if none of the policies is for a mesh.
///
/// Without the mesh configuration, it is the domain that our own policies name most often, since
/// they have learned it. Those of others may name foreign meshes, so they count only if none of them
/// names the default.
pub fn trust_domain<'a>(
    index: &'a Index,
    policies: impl IntoIterator<Item = &'a Arc<Policy>>,
) -> Option<&'a str> {
    let mut of_mesh =
        policies.into_iter().filter(|policy| policy.tier.layer == Layer::Mesh).peekable();
    of_mesh.peek()?;
    if let Some(configured) = index.trust_domain() {
        return Some(configured);
    }
    let peers: Vec<&Peer> = of_mesh.flat_map(|policy| policy.all_peers()).collect();
    let own = count_domains(peers.iter().filter_map(|peer| {
        if let Peer::Principal(principal) = peer { Some(principal) } else { None }
    }));
    let of_others =
        count_domains(peers.iter().flat_map(|peer| peer.conditions()).filter_map(|leaf| {
            if let Condition::Identity(principal) = leaf { Some(principal) } else { None }
        }));
    let counts = if own.is_empty() && !of_others.contains_key(DEFAULT_TRUST_DOMAIN) {
        of_others
    } else {
        own
    };
    let rank = |(domain, count): &(&str, usize)| (Reverse(*count), *domain != DEFAULT_TRUST_DOMAIN);
    Some(counts.into_iter().min_by_key(rank).map_or(DEFAULT_TRUST_DOMAIN, |(domain, _)| domain))
}

fn count_domains<'a>(principals: impl Iterator<Item = &'a Principal>) -> BTreeMap<&'a str, usize> {
    let mut counts = BTreeMap::new();
    let domains = principals.filter_map(|principal| Some(principal.0.split_once("/ns/")?.0));
    // A pattern is no domain, and neither is the start of a URL.
    for domain in domains.filter(|domain| !domain.contains(['*', '/'])) {
        *counts.entry(domain).or_default() += 1;
    }
    counts
}

#[cfg(test)]
mod tests;
