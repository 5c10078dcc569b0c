//! Merges the observed denials, for output and for evaluating monitored policies.

use std::sync::Arc;

use netenf_policy::Protocol;

use crate::cluster_lookup::ClusterLookup;
use crate::identity::Identity;
use crate::learner::Learner;
use crate::observation::{DenialKind, Direction, PolicyRef};
use crate::proposal::{Denial, ObservedEndpoint};
use crate::proposal_builder::identity_group::IdentityGroups;
use crate::proposal_builder::{Sorted, peer, to_timestamp};
use crate::totals::{DenialKey, ObservationTotals};

/// Identifies a denial after merging identities: source, destination, direction, protocol, port,
/// policy, kind and other protocol.
type MergedKey = (
    ObservedEndpoint,
    ObservedEndpoint,
    Option<Direction>,
    Option<Protocol>,
    Option<u16>,
    Option<Arc<PolicyRef>>,
    Option<DenialKind>,
    Option<Arc<str>>,
);

/// The denials between the wanted pairs of merged identities, sorted.
pub(super) fn merge<D: ClusterLookup>(
    learner: &Learner<D>,
    groups: &IdentityGroups,
    is_wanted: impl Fn(u32, u32) -> bool,
) -> Vec<Denial> {
    let denials = learner.denials.iter();
    let totals = denials.map(|denial| (&denial.key, &denial.observations, denial.connections));
    merge_totals(learner, groups, totals, is_wanted)
}

/// The same for denials that were not enforced.
pub(super) fn merge_audited<D: ClusterLookup>(
    learner: &Learner<D>,
    groups: &IdentityGroups,
    is_wanted: impl Fn(u32, u32) -> bool,
) -> Vec<Denial> {
    // Goldmane counts no connection that began before its report.
    let totals =
        learner.audited.iter().map(|(key, (totals, count))| (key, totals, (*count).max(1)));
    merge_totals(learner, groups, totals, is_wanted)
}

fn merge_totals<'a, D: ClusterLookup>(
    learner: &Learner<D>,
    groups: &IdentityGroups,
    denials: impl Iterator<Item = (&'a DenialKey, &'a ObservationTotals, u64)>,
    is_wanted: impl Fn(u32, u32) -> bool,
) -> Vec<Denial> {
    let endpoint = |id| peer::observed_endpoint(learner, groups, groups.representative(id));
    let mut merged: Sorted<MergedKey, (u64, ObservationTotals)> = Sorted::new();
    for (key, observations, connections) in denials {
        let (source, destination, port, protocol) = key.edge;
        let ids = (groups.representative(source), groups.representative(destination));
        if !is_wanted(ids.0, ids.1) {
            continue;
        }
        let (source, mut destination) = (endpoint(source), endpoint(destination));
        if let Some(names) = peer::names_for_client(learner, groups, ids) {
            destination.peer.names = names;
        }
        // A DNS proxy matches the whole query, with its search domain.
        if key.kind == Some(DenialKind::Lookup)
            && let Identity::DnsName(name) = &learner.identities[ids.1 as usize].identity
        {
            destination.peer.names = vec![name.clone()];
        }
        let key = (
            source,
            destination,
            key.direction,
            protocol,
            port,
            key.by.clone(),
            key.kind,
            key.other_protocol.clone(),
        );
        let (count, totals) = merged.entry(key).or_insert((0, ObservationTotals::EMPTY));
        *count = count.saturating_add(connections);
        totals.merge(observations);
    }
    merged.into_iter().map(|(key, (count, totals))| build_denial(key, count, totals)).collect()
}

fn build_denial(
    (source, destination, direction, protocol, port, by, kind, other_protocol): MergedKey,
    count: u64,
    totals: ObservationTotals,
) -> Denial {
    Denial {
        source,
        destination,
        direction,
        protocol,
        port,
        by,
        kind,
        other_protocol,
        count,
        observations: totals.observations,
        first: to_timestamp(totals.first),
        last: to_timestamp(totals.last),
    }
}
