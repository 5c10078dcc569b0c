//! Changes whose effect no listed connection or pair shows. Each is a warning, and keeps the draft
//! from passing.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_analysis::reachability::example::PolicyChange;
use netenf_analysis::reachability::trust_domain;
use netenf_learn::Workload;
use netenf_policy::containment::{covers_peer, covers_ports};
use netenf_policy::{
    Action, Condition, DEFAULT_TRUST_DOMAIN, Direction, Endpoint, Layer, Peer, PodSet, Policy,
    Principal, Rule, Truth,
};
use netenf_proposals::text::Subcommand;

use super::scope::{Scope, selecting_policies};
use super::{Drafted, Effect};
use crate::command::command;
use crate::input::{Completeness, Input};
use crate::rule::is_for_dns;

/// A rule that accepts, and one of its peers.
type AllowedPeer<'a> = (&'a Rule, &'a Peer);

/// The warnings for a draft that turns the first of `policies` into the second.
pub(super) fn warnings(
    input: &Input<'_>,
    drafted: &Drafted,
    scope: &Scope<'_>,
    effect: &Effect,
    policies: [&[Arc<Policy>]; 2],
    workloads: &[(Workload, Vec<Endpoint>)],
) -> BTreeSet<String> {
    let (index, mut found) = (input.context.index, BTreeSet::new());
    let old_domain = trust_domain(index, policies[0]).unwrap_or(DEFAULT_TRUST_DOMAIN);
    if let Some(domain) = trust_domain(index, policies[1])
        && index.trust_domain().is_none()
        && domain != old_domain
        && policies[1].iter().any(|policy| names_trust_domain(policy, domain))
    {
        found.insert(format!(
            "the result holds only if the mesh's trust domain is {domain}, not {old_domain}; check the principals"
        ));
    }
    found.extend(drafted.authenticating.iter().map(|object| {
        format!("{object} requires mutual authentication; check that its peers can authenticate")
    }));
    found.extend(drafted.sidecars.iter().map(|sidecar| {
        format!("{sidecar} may hide Services from its pods, which is not evaluated; review it")
    }));
    if effect.recorded > 0 {
        let check = command(Subcommand::Check, &[], &[]);
        found.extend(scope.at_waypoints.intersection(&drafted.changed).map(|object| {
            format!(
                "{object} is for a waypoint, so its effect on recorded traffic is unknown; try each client with {check}"
            )
        }));
    }
    for policy in
        policies[0].iter().filter(|policy| drafted.objects.contains(&policy.object.whole()))
    {
        if !policies[1].contains(policy) && may_be_missing(input, &policy.subject, workloads) {
            found.insert(format!(
                "{} changes for pods that are not among the objects; review it",
                policy.object
            ));
        }
        found.extend(lost_peers(input, policy, policies[1], workloads).into_iter().map(|peer| {
            format!("{} allows less for a peer that is not among the objects: {}; check that it is gone", policy.object, (input.describe)(peer))
        }));
    }
    found
}

/// The warnings for peers that may be allowed more, although no pair is.
pub(super) fn widenings(
    input: &Input<'_>,
    drafted: &Drafted,
    scope: &Scope<'_>,
    policies: [&[Arc<Policy>]; 2],
    workloads: &[(Workload, Vec<Endpoint>)],
) -> BTreeSet<String> {
    let is_drafted = |policy: &&Arc<Policy>| drafted.objects.contains(&policy.object.whole());
    let by_form = policies[1]
        .iter()
        .filter(is_drafted)
        .map(|policy| (policy, uncompared_peers(policy, policies, scope, workloads)));
    let by_example = policies
        .into_iter()
        .flatten()
        .filter(is_drafted)
        .map(|policy| (policy, peers_with_more_access(input, policy, policies, workloads)));
    let warnings = by_form.chain(by_example).flat_map(|(policy, peers)| {
        peers.into_iter().map(input.describe).map(|peer| {
            format!(
                "{} may allow more for a peer that is not compared: {peer}; review its rule",
                policy.object
            )
        })
    });
    warnings.collect()
}

/// The peers of `policy` of which an example gains access. The form of a denial or a condition does
/// not show that.
fn peers_with_more_access<'a>(
    input: &Input<'_>,
    policy: &'a Policy,
    policies: [&[Arc<Policy>]; 2],
    workloads: &[(Workload, Vec<Endpoint>)],
) -> Vec<&'a Peer> {
    let mut found = Vec::new();
    let versions = policies.map(|side| {
        side.iter().find(|other| {
            other.precedence() == policy.precedence()
                && (&other.subject, &other.condition) == (&policy.subject, &policy.condition)
        })
    });
    for direction in Direction::BOTH {
        let is_unchanged = |position, rule| {
            versions.iter().all(|version| {
                version.and_then(|version| version.rules(direction)?.get(position)) == Some(rule)
            })
        };
        let rules = policy.rules(direction).into_iter().flatten().enumerate();
        let peers = rules.filter(|(position, rule)| !is_unchanged(*position, *rule)).flat_map(
            |(_, rule)| {
                let is_plain = rule.action == Action::Accept && policy.tier.isolates();
                let peers = rule.peers.iter().filter(move |peer| {
                    !is_plain || matches!(peer, Peer::Matching(_) | Peer::Principal(_))
                });
                peers.map(|peer| (rule.action, peer))
            },
        );
        let (mut open, mut seen) = (peers.collect::<Vec<_>>(), BTreeSet::new());
        for pod in
            workloads.iter().filter_map(|(_, pods)| pods.iter().find(|pod| policy.selects(pod)))
        {
            if open.is_empty() {
                break;
            }
            let sides =
                policies.map(|side| selecting_policies(side, pod, policy.tier.layer, direction));
            let names: Vec<_> = sides.iter().flatten().map(|selecting| &selecting.object).collect();
            if sides[0] != sides[1] && seen.insert(names) {
                let change = PolicyChange::new(input.context.index, &sides, direction, pod);
                found.extend(
                    open.extract_if(.., |(action, peer)| change.allows_more(*action, peer))
                        .map(|(_, peer)| peer),
                );
            }
        }
    }
    found
}

/// Whether `set` has no known pod, and may have some that the objects do not show.
fn may_be_missing(
    input: &Input<'_>,
    set: &PodSet,
    workloads: &[(Workload, Vec<Endpoint>)],
) -> bool {
    let is_incomplete = match input.completeness {
        Completeness::Cluster => false,
        Completeness::WithOperator => true,
        Completeness::Namespaces | Completeness::Manifests => {
            set.only_namespace().is_none_or(|name| {
                input.unrendered.contains(name)
                    || workloads.iter().all(|(id, _)| *id.namespace != *name)
            })
        }
    };
    let mut pods = workloads.iter().flat_map(|(_, pods)| pods).filter_map(Endpoint::as_pod);
    is_incomplete && !pods.any(|pod| set.contains(pod.selectable()))
}

/// The peers of an old policy that may be missing from the objects, and lose ports by `new`.
fn lost_peers<'a>(
    input: &Input<'_>,
    old: &'a Policy,
    new: &[Arc<Policy>],
    workloads: &[(Workload, Vec<Endpoint>)],
) -> Vec<&'a Peer> {
    let is_lost = |direction, allowed: AllowedPeer<'_>| {
        let subjects = workloads.iter().flat_map(|(_, pods)| pods).filter(|pod| old.selects(pod));
        subjects
            .filter_map(|pod| allowed_peers(new, pod, old.tier.layer, direction))
            .any(|kept| is_wider(allowed, &kept, &kept))
    };
    let mut found = Vec::new();
    for direction in Direction::BOTH {
        // Lookups are compared also without the DNS pods.
        for (rule, peer) in accepted(old, direction).filter(|(rule, _)| !is_for_dns(rule)) {
            if matches!(peer, Peer::Pods(set) if may_be_missing(input, set, workloads))
                && is_lost(direction, (rule, peer))
            {
                found.push(peer);
            }
        }
    }
    found
}

fn names_trust_domain(policy: &Policy, domain: &str) -> bool {
    let is_in_domain = |principal: &Principal| principal.0.split('/').next() == Some(domain);
    policy.all_peers().any(|peer| matches!(peer, Peer::Principal(name) if is_in_domain(name)))
        || policy
            .conditions()
            .any(|leaf| matches!(leaf, Condition::Identity(name) if is_in_domain(name)))
}

/// The peers that `policy` adds or gives more ports, and that no other workload or address stands for.
fn uncompared_peers<'a>(
    policy: &'a Policy,
    policies: [&[Arc<Policy>]; 2],
    scope: &Scope<'_>,
    workloads: &[(Workload, Vec<Endpoint>)],
) -> Vec<&'a Peer> {
    let all_pods = || workloads.iter().flat_map(|(id, pods)| pods.iter().map(move |pod| (id, pod)));
    let subjects =
        all_pods().filter(|(id, pod)| policy.selects(pod) && scope.may_allow_more.contains(id));
    let mut found = Vec::new();
    for (subject, pod) in subjects {
        let others = || all_pods().filter(|(id, _)| *id != subject).map(|(_, pod)| pod);
        for direction in Direction::BOTH {
            let sides = policies.map(|side| allowed_peers(side, pod, policy.tier.layer, direction));
            let [Some(old), Some(new)] = sides else { continue };
            let removed = removed_peers(&old, &new);
            for (rule, peer) in accepted(policy, direction) {
                if !found.contains(&peer)
                    && is_wider((rule, peer), &old, &removed)
                    && (has_grown(peer, &removed) || !is_compared(peer, others()))
                {
                    found.push(peer);
                }
            }
        }
    }
    found
}

fn removed_peers<'a>(old: &[AllowedPeer<'a>], new: &[AllowedPeer<'_>]) -> Vec<AllowedPeer<'a>> {
    old.iter().copied().filter(|(_, peer)| new.iter().all(|(_, kept)| kept != peer)).collect()
}

/// Whether a peer selects all pods of a removed one, and so may select more that are not known.
fn has_grown(peer: &Peer, removed: &[AllowedPeer<'_>]) -> bool {
    matches!(peer, Peer::Pods(_)) && removed.iter().any(|(_, old)| covers_peer(peer, old))
}

/// Whether a peer has ports that `old` does not allow for it.
fn is_wider(
    (rule, peer): AllowedPeer<'_>,
    old: &[AllowedPeer<'_>],
    removed: &[AllowedPeer<'_>],
) -> bool {
    let covering = old.iter().filter(|(_, wide)| *wide == peer || covers_peer(wide, peer));
    // Conditions and principals cannot be compared, so a peer that replaces one may be a part of it.
    let replaced =
        removed.iter().filter(|(_, wide)| matches!(wide, Peer::Matching(_) | Peer::Principal(_)));
    let rules: Vec<&Rule> = covering.chain(replaced).map(|(rule, _)| *rule).collect();
    !covers_ports(&rules, rule)
}

/// The peers that rules allow for a pod; `None` if it is not isolated.
fn allowed_peers<'a>(
    policies: &'a [Arc<Policy>],
    pod: &Endpoint,
    layer: Layer,
    direction: Direction,
) -> Option<Vec<AllowedPeer<'a>>> {
    let selecting = selecting_policies(policies, pod, layer, direction);
    let is_isolated = selecting.iter().any(|policy| policy.tier.isolates());
    is_isolated
        .then(|| selecting.into_iter().flat_map(|policy| accepted(policy, direction)).collect())
}

fn accepted(policy: &Policy, direction: Direction) -> impl Iterator<Item = AllowedPeer<'_>> {
    let rules = policy.rules(direction).into_iter().flatten();
    let accepting = rules.filter(|rule| rule.action == Action::Accept);
    accepting.flat_map(|rule| rule.peers.iter().map(move |peer| (rule, peer)))
}

/// Whether addresses, domain names or one of `pods` stand for a peer in the comparison of pairs.
fn is_compared<'a>(peer: &Peer, mut pods: impl Iterator<Item = &'a Endpoint>) -> bool {
    match peer {
        Peer::Networks { .. } | Peer::Domains(_) | Peer::Entity(_) => true,
        Peer::Pods(set) => {
            pods.filter_map(Endpoint::as_pod).any(|pod| set.contains(pod.selectable()))
        }
        Peer::Matching(condition) => {
            peer.blocks().next().is_some()
                || peer.listed_names().next().is_some()
                || pods.any(|pod| condition.evaluate(pod) == Truth::Yes)
        }
        Peer::Nodes(_) | Peer::Principal(_) | Peer::Unknown => false,
    }
}
