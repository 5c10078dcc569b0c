//! Finds rules that no longer fit the cluster.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_learn::{Workload, label};
use netenf_objects::{Index, translation};
use netenf_policy::{
    Direction, Labels, Layer, Peer, PodEndpoint, PodSet, Policy, Selector, Transport,
};
use netenf_proposals::lifecycle::{MatchedEvidence, Resource, rules_with_evidence};

use super::cluster::finding;
use super::selectors::missed_pods;
use super::{Check, CheckName, expected, network_policy};
use crate::query::qualified_name;

/// Kinds whose pods are expected to end.
const SHORT_LIVED: [&str; 4] = ["CronJob", "Job", "Pod", "Pods"];

/// A selector that matches no running pod.
struct EmptySelector {
    description: String,
    /// Whether similar pods run, which may have replaced its own.
    has_successor: bool,
}

/// Describes what the rules of `object` were written for and miss now: pods with other labels, new
/// endpoints of Services and of the API server, and workloads that were replaced. It looks at this
/// policy alone.
pub fn find_stale_rules(index: &Index, object: &Resource) -> Vec<String> {
    let policy = network_policy(object);
    let mut found = missed_pods(index, object, policy.as_ref());
    let Some(policy) = policy else { return found };
    let rules = rules_with_evidence(object);
    let rules = rules.iter().filter(|rule| rule.direction == netenf_api::Direction::Egress);
    let evidence = rules.flat_map(|rule| match &rule.evidence {
        MatchedEvidence::None => &[][..],
        MatchedEvidence::Certain(entries) | MatchedEvidence::Possible(entries) => entries,
    });
    let connections = evidence.filter_map(|rule| expected::through_services(index, object, rule));
    let denied = connections.flatten().filter(|connection| {
        let transport = Transport::Port(connection.transport.0, connection.transport.1);
        let mut servers = connection.server.endpoints.iter();
        servers.any(|server| !policy.allows(Direction::Egress, server, transport))
    });
    let denied = denied.map(|connection| format!("no rule allows {}", connection.describe()));
    found.extend(denied.collect::<BTreeSet<_>>());
    found.extend(without_pods(index, object, &policy).into_iter().map(|empty| empty.description));
    found
}

/// Names the selectors that match no pod, and fails if similar pods run. `policy` is the model of `object`.
pub(super) fn check(index: &Index, object: &Resource, policy: &Policy) -> Option<Check> {
    if policy.tier.layer != Layer::Network {
        return None;
    }
    let selectors = without_pods(index, object, policy);
    let has_successor = selectors.iter().any(|empty| empty.has_successor);
    let details = selectors.into_iter().map(|empty| empty.description).collect();
    let check = finding(CheckName::Stale, "selectors that match no running pod", details)?;
    // Selectors that miss the pods of a known workload fail a check of their own.
    if !missed_pods(index, object, Some(policy)).is_empty() {
        return None;
    }
    if !has_successor {
        return Some(check.into_note());
    }
    Some(check.with_hint("select the new pods by labels that stay"))
}

/// Whether a rule of the policy selects the pod, for any port.
pub(super) fn is_peer(policy: &Policy, pod: &PodEndpoint) -> bool {
    pod_peers(policy).any(|set| set.contains(pod.selectable()))
}

fn pod_peers(policy: &Policy) -> impl Iterator<Item = &PodSet> {
    policy.all_peers().filter_map(|peer| if let Peer::Pods(set) = peer { Some(set) } else { None })
}

fn without_pods(index: &Index, object: &Resource, policy: &Policy) -> Vec<EmptySelector> {
    let is_short_lived = |selector: &Selector| {
        object.evidence().iter().any(|rule| {
            rule.peer.kind.as_deref().is_some_and(|kind| SHORT_LIVED.contains(&kind))
                && rule
                    .selector
                    .as_ref()
                    .is_some_and(|own| translation::selector(own).0 == *selector)
        })
    };
    let peers: BTreeSet<&PodSet> = pod_peers(policy).collect();
    let peers = peers.into_iter().map(|set| ("a rule", set, is_short_lived(&set.pods)));
    let target = object.target_ref().map(netenf_api::TargetRef::workload_kind);
    let own =
        ("the policy", &policy.subject, target.is_some_and(|kind| SHORT_LIVED.contains(&kind)));
    let found = [own].into_iter().chain(peers).filter_map(|(what, set, is_short_lived)| {
        let (namespace, selector) = (Arc::from(set.only_namespace()?), &set.pods);
        // The objects may be of other namespaces only.
        index.workload_labels(&namespace).next()?;
        // A selector that only excludes is for pods to come.
        if selector.matches(&Labels::default())
            || index.pod_labels(&namespace).any(|(_, labels)| selector.matches(labels))
        {
            return None;
        }
        let idle = index.workloads_matching(&namespace, selector).next();
        let labels = idle.map_or(&selector.labels, |(_, labels)| labels);
        let is_cron_job = idle.is_some_and(|(workload, _)| &*workload.kind == "CronJob");
        // A CronJob has no pod between its runs, so similar pods have not replaced it.
        let successor =
            if is_cron_job { None } else { successor(index, policy, &namespace, labels) };
        let successor =
            successor.filter(|workload| !is_short_lived || SHORT_LIVED.contains(&&*workload.kind));
        let ending = match &successor {
            Some(workload) => {
                let name = qualified_name(workload);
                format!("; the pods of {name} look similar, but have other labels")
            }
            None if idle.is_some() || is_short_lived => return None,
            None => String::new(),
        };
        let pairs: Vec<String> =
            selector.labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
        let description =
            format!("{what} selects no pod with {} in {namespace}{ending}", pairs.join(","));
        Some(EmptySelector { description, has_successor: successor.is_some() })
    });
    found.collect()
}

/// A running workload that looks like the next revision of pods with the `old` labels, and that the
/// policy does not know: only values with digits differ, such as versions and hashes.
fn successor(
    index: &Index,
    policy: &Policy,
    namespace: &Arc<str>,
    old: &Labels,
) -> Option<Workload> {
    let old = label::stable(old);
    let has_digit = |value: &str| value.contains(|letter: char| letter.is_ascii_digit());
    let letters = |value: &str| value.replace(|letter: char| letter.is_ascii_digit(), "");
    let is_similar = |labels: &Labels| {
        let values =
            || old.iter().map(|(key, value)| (value, labels.value(key).unwrap_or_default()));
        values().all(|(old, new)| old == new || (has_digit(old) && has_digit(new)))
            && values().any(|(old, new)| old != new)
            && values().any(|(old, new)| !letters(old).is_empty() && letters(old) == letters(new))
    };
    let is_known = |labels: &Labels| {
        let pod = PodEndpoint { labels: labels.clone(), ..index.any_pod_in(namespace) };
        is_peer(policy, &pod) || policy.subject.contains(pod.selectable())
    };
    let mut pods = index.pod_labels(namespace);
    pods.find(|(_, labels)| is_similar(labels) && !is_known(labels)).map(|(workload, _)| workload)
}
