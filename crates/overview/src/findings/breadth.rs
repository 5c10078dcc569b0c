//! Finds rules that allow everything.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use netenf_policy::{
    Action, Direction, Endpoint, Entity, Layer, Peer, PolicyObject, Protocol, Rule, Truth,
    WrittenAs,
};

use super::Audit;
use super::selectors::{Outcome, judge_subject};
use crate::posture::{PUBLIC_IPV4, PUBLIC_IPV6, are_protected};
use crate::report::{Check, Severity};
use crate::rule::{Breadth, WrittenRule, breadth};

/// Words in the name of a policy that is meant to be wide.
const WIDE_NAMES: [&str; 10] = [
    "allow-all",
    "allow-any",
    "all-egress",
    "all-ingress",
    "everyone",
    "internet",
    "public",
    "unrestricted",
    "allow-world",
    "from-world",
];

/// Words in the labels of pods that are there for everyone.
const ENTRY_WORDS: [&str; 12] = [
    "envoy",
    "front",
    "frontend",
    "gateway",
    "ingress",
    "ingressgateway",
    "nginx",
    "proxy",
    "router",
    "server",
    "traefik",
    "webhook",
];

/// Words in the name of a policy that is meant to be narrow.
const NARROW_WORDS: [&str; 7] = ["block", "deny", "isolate", "lockdown", "no", "not", "restrict"];

/// The rules of each policy that deny every port.
type Denials<'a> = BTreeMap<(PolicyObject, Direction), Vec<&'a Rule>>;

/// The names of the policies with ingress rules in each namespace.
type IngressPolicies<'a> = BTreeMap<Option<&'a str>, BTreeSet<&'a str>>;

pub(super) fn check(audit: &mut Audit<'_>) {
    let cluster = audit.cluster;
    let mut neighbors = IngressPolicies::new();
    for policy in audit.policies().filter(|policy| policy.ingress.is_some()) {
        neighbors
            .entry(policy.object.namespace.as_deref())
            .or_default()
            .insert(&policy.object.name);
    }
    // Cilium's denials are a policy of their own in the model, and come before all that it allows.
    let mut denying = Denials::new();
    for rule in audit.rules().filter(|rule| denies_every_port(rule.parts[0])) {
        denying
            .entry((rule.policy.object.whole(), rule.direction))
            .or_default()
            .extend(&rule.parts);
    }
    for rule in audit.rules() {
        let is_idle = cluster.select(&rule.policy.subject).is_empty()
            && !cluster.with_labels(&rule.policy.subject).is_empty();
        if !is_idle {
            check_breadth(audit, rule, &denying, &neighbors);
        }
    }
}

/// Whether the form of a policy shows that its author wants the rule to be wide.
fn is_meant_so(rule: &WrittenRule<'_>, breadth: Breadth, neighbors: &IngressPolicies<'_>) -> bool {
    let (policy, name) = (rule.policy, &rule.policy.object.name);
    if name.split(['-', '.']).any(|word| NARROW_WORDS.contains(&word)) {
        return false;
    }
    if WIDE_NAMES.iter().any(|words| format!("-{name}-").contains(&format!("-{words}-"))) {
        return true;
    }
    // Beside narrow rules, it makes them useless.
    let mut rules = policy.rules(rule.direction).into_iter().flatten();
    let is_alone = rules.all(|other| rule.parts.iter().any(|own| std::ptr::eq(*own, other)));
    match rule.direction {
        Direction::Egress => is_alone || breadth != Breadth::Everyone,
        // It exempts an entry point from the other policies.
        Direction::Ingress => {
            let mut words =
                policy.subject.pods.labels.iter().flat_map(|(_, value)| value.split('-'));
            let has_others = neighbors
                .get(&policy.object.namespace.as_deref())
                .is_some_and(|names| names.len() > 1);
            is_alone && has_others && words.any(|word| ENTRY_WORDS.contains(&word))
        }
    }
}

fn denies_every_port(rule: &Rule) -> bool {
    rule.action == Action::Deny && rule.transports(&[]).has_all_ports(Protocol::Tcp)
}

/// Whether a peer of the rule may have an address outside the cluster.
fn may_match(rule: &Rule, address: IpAddr) -> bool {
    rule.peers.iter().any(|peer| match peer {
        Peer::Entity(entity) => *entity != Entity::Cluster,
        Peer::Networks { blocks, except } => {
            blocks.iter().any(|block| block.contains(&address))
                && !except.iter().any(|block| block.contains(&address))
        }
        Peer::Matching(condition) => condition.evaluate(&Endpoint::Address(address)) != Truth::No,
        _ => false,
    })
}

/// Whether a rule allows every port with half of all addresses or more, whatever it excepts.
fn allows_the_internet(rule: &Rule) -> bool {
    let is_huge = |peer: &Peer| matches!(peer, Peer::Networks { blocks, .. } if blocks.iter().any(|block| block.prefix_len() <= 1));
    rule.action == Action::Accept
        && rule.transports(&[]).has_all_ports(Protocol::Tcp)
        && rule.peers.iter().any(is_huge)
}

fn check_breadth(
    audit: &mut Audit<'_>,
    rule: &WrittenRule<'_>,
    denying: &Denials<'_>,
    neighbors: &IngressPolicies<'_>,
) {
    // In a mesh, the condition on the pod only says which proxy it has.
    let is_for_all = |part: &&&netenf_policy::Rule| {
        part.subject_condition().is_none()
            || (rule.policy.tier.layer == Layer::Mesh && rule.parts.len() == 1)
    };
    let parts = || rule.parts.iter().filter(is_for_all);
    let whole = parts().filter_map(|part| breadth(part)).max();
    let is_public =
        rule.direction == Direction::Ingress && parts().any(|part| allows_the_internet(part));
    let Some(breadth) = whole.or(is_public.then_some(Breadth::AllAddresses)) else { return };
    let peers = match breadth {
        _ if whole.is_none() => "most of the internet",
        Breadth::Everyone => "everyone",
        Breadth::AllAddresses => "every address",
        Breadth::AllPods => "all pods of all namespaces",
    };
    let (severity, preposition, fix) = match (rule.direction, breadth) {
        (Direction::Ingress, Breadth::AllPods) => (Severity::Medium, "from", "clients"),
        (Direction::Ingress, _) => (Severity::High, "from", "clients"),
        (Direction::Egress, _) => (Severity::Medium, "to", "servers"),
    };
    let rules = rule.policy.rules(rule.direction).unwrap_or_default();
    let earlier = rules.iter().take_while(|other| !std::ptr::eq(*other, rule.parts[0]));
    let denials = if rule.policy.object.written_as() == WrittenAs::Cilium {
        denying.get(&(rule.policy.object.whole(), rule.direction)).cloned().unwrap_or_default()
    } else {
        earlier.filter(|other| denies_every_port(other)).collect()
    };
    let is_allowed = |address: &IpAddr| parts().any(|part| may_match(part, *address));
    let public = [PUBLIC_IPV4, PUBLIC_IPV6].into_iter().find(is_allowed).unwrap_or(PUBLIC_IPV4);
    // A list of blocked clients leaves a pod open to the rest of the internet.
    let is_limited =
        denials.iter().any(|denial| severity != Severity::High || may_match(denial, public));
    let is_for_nobody = matches!(judge_subject(audit.cluster, rule.policy), Outcome::Empty(_));
    let (severity, rest) = if is_for_nobody {
        (Severity::Low, ", as soon as it selects a pod")
    } else if rule.policy.tier.layer == Layer::Mesh
        && !is_limited
        && are_protected(audit.cluster, rule.policy)
    {
        (Severity::Low, ", as far as other policies do")
    } else if is_limited {
        (Severity::Low, ", unless another of its rules denies it")
    } else if rule.policy.tier.layer == Layer::Mesh
        && audit.cluster.input.completeness.is_of_files()
        && audit.cluster.select(&rule.policy.subject).is_empty()
    {
        (Severity::Low, ", unless other policies protect its pods, which the files do not show")
    } else if is_meant_so(rule, breadth, neighbors) {
        (Severity::Low, ", which seems to be meant")
    } else if (rule.direction, breadth) == (Direction::Egress, Breadth::Everyone) {
        (severity, ", including the cloud's metadata address")
    } else {
        (severity, "")
    };
    let message = format!("it allows every port {preposition} {peers}{rest}");
    let fix = format!("name the {fix} and ports that are needed");
    audit.add_for_rule((Check::AllowsEverything, severity), rule, (message, fix));
}
