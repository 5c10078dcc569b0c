//! Changes whose effect no listed connection or pair shows. Each is a warning, and keeps the draft
//! from passing.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_analysis::reachability::trust_domain;
use netenf_learn::Workload;
use netenf_policy::{
    Action, Condition, DEFAULT_TRUST_DOMAIN, Direction, Endpoint, Entity, Layer, Peer, PodSet,
    Policy, Principal, Rule, Truth,
};

use super::effect::Effect;
use super::scope::Scope;
use crate::output;
use crate::wiring::policies::overview::Drafted;

/// The warnings for a draft that turns the first of `policies` into the second.
pub(super) fn warnings(
    drafted: &Drafted,
    scope: &Scope<'_>,
    effect: &Effect<'_>,
    policies: [&[Arc<Policy>]; 2],
    workloads: &[(Workload, Vec<Endpoint>)],
) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    let old_domain = trust_domain(policies[0]).unwrap_or(DEFAULT_TRUST_DOMAIN);
    if let Some(domain) = trust_domain(policies[1])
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
    if effect.recorded > 0 {
        found.extend(scope.at_waypoints.intersection(&drafted.changed).map(|object| {
            format!(
                "{object} is for a waypoint, so its effect on recorded traffic is unknown; try each client with kubectl netenf check"
            )
        }));
    }
    if effect.allowed.is_empty() && !scope.may_allow_more.is_empty() {
        let of_draft = |policy: &&Arc<Policy>| drafted.objects.contains(&policy.object.whole());
        for policy in policies[1].iter().filter(of_draft) {
            found.extend(uncompared_peers(policy, policies, workloads).into_iter().map(|peer| {
                let text = output::peers(&Rule::accept(Some(vec![peer.clone()]), None)).concat();
                format!(
                    "{} may newly allow a peer that is not compared: {text}; review its rule",
                    policy.object
                )
            }));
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

/// The peers that `policy` adds for its first pod, and that no other workload or address stands for.
fn uncompared_peers<'a>(
    policy: &'a Policy,
    policies: [&[Arc<Policy>]; 2],
    workloads: &[(Workload, Vec<Endpoint>)],
) -> Vec<&'a Peer> {
    let all_pods = || workloads.iter().flat_map(|(id, pods)| pods.iter().map(move |pod| (id, pod)));
    let Some((subject, pod)) = all_pods().find(|(_, pod)| policy.selects(pod)) else {
        return Vec::new();
    };
    let others = || all_pods().filter(|(id, _)| *id != subject).map(|(_, pod)| pod);
    let mut found = Vec::new();
    for direction in Direction::BOTH {
        let sides = policies.map(|side| allowed_peers(side, pod, policy.tier.layer, direction));
        let [Some(old), Some(new)] = sides else { continue };
        // A peer that replaces another one may be a part of it.
        let only_adds = old.iter().all(|peer| new.contains(peer));
        if only_adds {
            let added =
                accepted(policy, direction).filter(|peer| !old.iter().any(|old| covers(old, peer)));
            found.extend(added.filter(|peer| !is_compared(peer, others())));
        }
    }
    found
}

/// Whether `wide` certainly matches all that `narrow` matches.
fn covers(wide: &Peer, narrow: &Peer) -> bool {
    match (wide, narrow) {
        (Peer::Entity(Entity::All), _) | (Peer::Entity(Entity::Cluster), Peer::Pods(_)) => true,
        (Peer::Pods(wide), Peer::Pods(narrow)) if wide.pods.is_empty() => {
            *wide == PodSet::default() || wide.namespaces == narrow.namespaces
        }
        _ => wide == narrow,
    }
}

/// The peers that rules allow for a pod; `None` if it is not isolated.
fn allowed_peers<'a>(
    policies: &'a [Arc<Policy>],
    pod: &Endpoint,
    layer: Layer,
    direction: Direction,
) -> Option<Vec<&'a Peer>> {
    let selecting = policies.iter().filter(|policy| {
        policy.tier.layer == layer && policy.rules(direction).is_some() && policy.selects(pod)
    });
    let is_isolated = selecting.clone().any(|policy| policy.tier.isolates());
    is_isolated.then(|| selecting.flat_map(|policy| accepted(policy, direction)).collect())
}

fn accepted(policy: &Policy, direction: Direction) -> impl Iterator<Item = &Peer> {
    let rules = policy.rules(direction).into_iter().flatten();
    rules.filter(|rule| rule.action == Action::Accept).flat_map(|rule| &rule.peers)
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
