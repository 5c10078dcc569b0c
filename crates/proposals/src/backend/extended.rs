//! Extended rules: those in `spec.extendedRules`, for peers that a `NetworkPolicy` cannot name.
//!
//! Their evidence has a peer of its own form, which [`evidence_peer`] writes and [`of_rule`] reads.

use k8s_openapi::api::networking::v1::NetworkPolicyPort;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use netenf_api::{
    Direction, Entity, ExtendedPeer, ExtendedRule, PeerRef, RemotePodSelector, RuleEvidence,
};
use netenf_learn::PeerType;
use netenf_learn::domain::rule_names;
use netenf_learn::name::{is_label, is_namespace_name};
use netenf_objects::translation::{self, extended_target};
use netenf_policy::{DomainPattern, ExtendedTarget, RemotePods};

use super::findings::{Findings, quoted};
use super::network_policy::validate_port;
use super::rule::{self, Addition};
use crate::convert;

/// The targets without details, with their names as peers of the kind `Entity`.
const ENTITIES: [(ExtendedTarget, &str); 4] = [
    (ExtendedTarget::ApiServer, "api-server"),
    (ExtendedTarget::Nodes, "nodes"),
    (ExtendedTarget::OwnNode, "own-node"),
    (ExtendedTarget::IngressProxy, "ingress"),
];

/// The peer in a spec.
pub fn render_peer(target: &ExtendedTarget) -> ExtendedPeer {
    let mut peer = ExtendedPeer::default();
    match target {
        ExtendedTarget::ApiServer => peer.entity = Some(Entity::ApiServer),
        ExtendedTarget::Nodes => peer.entity = Some(Entity::Nodes),
        ExtendedTarget::OwnNode => peer.entity = Some(Entity::OwnNode),
        ExtendedTarget::IngressProxy => peer.entity = Some(Entity::IngressProxy),
        ExtendedTarget::Name(pattern) => peer.domain_name = Some(pattern.to_string()),
        ExtendedTarget::RemotePods(RemotePods { cluster, namespace, pods }) => {
            peer.remote_pods = Some(RemotePodSelector {
                cluster: cluster.to_string(),
                namespace: namespace.to_string(),
                pod_selector: convert::selector(pods),
            });
        }
    }
    peer
}

/// The peer in the evidence of a rule for `target`; `seen` is the peer that it is written for.
pub fn evidence_peer(target: &ExtendedTarget, seen: &PeerRef) -> PeerRef {
    let named = |kind: &str, name: String| PeerRef {
        kind: Some(kind.to_owned()),
        name: Some(name),
        ..PeerRef::default()
    };
    match target {
        ExtendedTarget::Name(pattern) if pattern.is_wildcard => {
            named("External", pattern.to_string())
        }
        ExtendedTarget::Name(pattern) => {
            let mut addresses: Vec<String> =
                seen.address.iter().chain(&seen.addresses).cloned().collect();
            addresses.sort();
            addresses.dedup();
            PeerRef {
                names: vec![pattern.to_string()],
                addresses,
                ..named("External", pattern.to_string())
            }
        }
        ExtendedTarget::RemotePods(_) => seen.clone(),
        ExtendedTarget::ApiServer
        | ExtendedTarget::Nodes
        | ExtendedTarget::OwnNode
        | ExtendedTarget::IngressProxy => {
            let name =
                ENTITIES.into_iter().find(|(entity, _)| entity == target).map(|(_, name)| name);
            named("Entity", name.unwrap_or_default().to_owned())
        }
    }
}

/// The target of the extended rule whose evidence has this peer and selector; `None` for other rules.
pub fn of_rule(peer: &PeerRef, selector: Option<&LabelSelector>) -> Option<ExtendedTarget> {
    let name = peer.name.as_deref()?;
    match PeerType::from(&peer.kind) {
        PeerType::External => DomainPattern::parse(name).map(ExtendedTarget::Name),
        PeerType::Entity => {
            ENTITIES.into_iter().find(|(_, own)| *own == name).map(|(entity, _)| entity)
        }
        PeerType::Remote => Some(ExtendedTarget::RemotePods(RemotePods {
            cluster: name.split_once('/')?.0.into(),
            namespace: peer.namespace.as_deref()?.into(),
            pods: Some(translation::selector(selector?).0).filter(|pods| !pods.is_empty())?,
        })),
        _ => None,
    }
}

/// The target of an evidence entry, if its rule is an extended one.
pub(crate) fn of_evidence(entry: &RuleEvidence) -> Option<ExtendedTarget> {
    of_rule(&entry.peer, entry.selector.as_ref())
}

/// The narrowest targets that together allow an observed peer; none if no extended rule does.
pub fn for_peer(peer: &PeerRef, selector: Option<&LabelSelector>) -> Vec<ExtendedTarget> {
    if let Some(target) = of_rule(peer, selector) {
        return vec![target];
    }
    match PeerType::from(&peer.kind) {
        PeerType::External => {
            let names = rule_names(peer.names.iter().map(String::as_str));
            names.into_iter().map(ExtendedTarget::Name).collect()
        }
        PeerType::ApiServer => vec![ExtendedTarget::ApiServer],
        PeerType::Node if peer.name.as_deref().is_some_and(netenf_learn::is_own_node_address) => {
            vec![ExtendedTarget::OwnNode]
        }
        PeerType::Node => vec![ExtendedTarget::Nodes],
        _ => Vec::new(),
    }
}

/// The valid rules, each as its target and its ports.
pub fn targets(
    rules: &[ExtendedRule],
) -> impl Iterator<Item = (ExtendedTarget, &[NetworkPolicyPort])> {
    rules.iter().filter_map(|rule| Some((extended_target(&rule.peer)?, rule.ports.as_slice())))
}

/// Whether the rules allow all of an observed peer on `port`.
pub fn allows_peer(rules: &[ExtendedRule], peer: &PeerRef, port: &NetworkPolicyPort) -> bool {
    let needed = for_peer(peer, None);
    !needed.is_empty() && needed.iter().all(|target| allows(rules, target, port))
}

/// Whether a rule allows all of `target` on `port`.
pub(crate) fn allows(
    rules: &[ExtendedRule],
    target: &ExtendedTarget,
    port: &NetworkPolicyPort,
) -> bool {
    targets(rules).any(|(own, ports)| {
        own.contains(target) && ports.iter().any(|wide| rule::contains(wide, port))
    })
}

/// Allows `port` for `target`, and inserts it in order; existing rules are not moved.
pub(crate) fn add(
    rules: &mut Vec<ExtendedRule>,
    target: &ExtendedTarget,
    port: NetworkPolicyPort,
) -> Addition {
    let peer = render_peer(target);
    if let Some(own) = rules.iter_mut().find(|rule| rule.peer == peer) {
        if own.ports.iter().any(|wide| rule::contains(wide, &port)) {
            return Addition::Present;
        }
        let position = own.ports.iter().position(|known| rule::is_after(known, &port));
        own.ports.insert(position.unwrap_or(own.ports.len()), port);
        return Addition::Added;
    }
    let position = rules.iter().position(|rule| sort_key(&rule.peer) > sort_key(&peer));
    rules.insert(position.unwrap_or(rules.len()), ExtendedRule { peer, ports: vec![port] });
    Addition::Added
}

/// Removes what a rule for `target` and `port` contains, including that rule itself.
pub(crate) fn remove_contained(
    rules: &mut Vec<ExtendedRule>,
    target: &ExtendedTarget,
    port: &NetworkPolicyPort,
) {
    remove_where(rules, |own, known| target.contains(own) && rule::contains(port, known));
}

/// Removes exactly `port` of exactly `target`.
pub(crate) fn remove(
    rules: &mut Vec<ExtendedRule>,
    target: &ExtendedTarget,
    port: &NetworkPolicyPort,
) {
    remove_where(rules, |own, known| own == target && rule::is_equal(port, known));
}

/// Checks the rules of a policy with this direction.
pub(super) fn validate(
    rules: &[ExtendedRule],
    direction: Option<Direction>,
    findings: &mut Findings,
) {
    if !rules.is_empty() && direction.is_none() {
        let path = "spec.kubernetes.policyTypes".to_owned();
        findings.error(
            path,
            "not one direction",
            "Ingress or Egress, as spec.extendedRules have none",
        );
    }
    for (index, ExtendedRule { peer, ports }) in rules.iter().enumerate() {
        let path = format!("spec.extendedRules[{index}]");
        validate_peer(&format!("{path}.peer"), peer, direction, findings);
        if ports.is_empty() {
            findings.error(format!("{path}.ports"), "empty", "at least one port");
        }
        for (index, port) in ports.iter().enumerate() {
            let path = format!("{path}.ports[{index}]");
            match &port.port {
                Some(IntOrString::String(name)) => {
                    findings.error(
                        format!("{path}.port"),
                        quoted(name),
                        "a port number without quotes",
                    );
                }
                Some(IntOrString::Int(_)) | None => validate_port(&path, port, findings),
            }
        }
    }
}

fn validate_peer(
    path: &str,
    peer: &ExtendedPeer,
    direction: Option<Direction>,
    findings: &mut Findings,
) {
    match (&peer.domain_name, peer.entity, &peer.remote_pods) {
        (Some(name), None, None) => {
            let path = format!("{path}.domainName");
            if DomainPattern::parse(name).is_none() {
                findings.error(
                    path,
                    quoted(name),
                    "a name such as api.example.com or *.example.com",
                );
            } else if direction == Some(Direction::Ingress) {
                findings.error(path, quoted(name), "no name in a policy for Ingress");
            }
        }
        (None, Some(_), None) => {}
        (None, None, Some(RemotePodSelector { cluster, namespace, pod_selector })) => {
            if cluster.is_empty() || !is_label("key", cluster) {
                findings.error(
                    format!("{path}.remotePods.cluster"),
                    quoted(cluster),
                    "the name of a cluster",
                );
            }
            if !is_namespace_name(namespace) {
                findings.error(
                    format!("{path}.remotePods.namespace"),
                    quoted(namespace),
                    "the name of a namespace",
                );
            }
            findings.selector(&format!("{path}.remotePods.podSelector"), pod_selector);
        }
        _ => findings.error(
            path.to_owned(),
            "not one peer",
            "one of domainName, entity and remotePods",
        ),
    }
}

/// Entities come first, then other clusters, then names.
fn sort_key(peer: &ExtendedPeer) -> (Option<&str>, Option<(&str, &str)>, Option<Entity>) {
    let remote = peer.remote_pods.as_ref().map(|pods| (&*pods.cluster, &*pods.namespace));
    (peer.domain_name.as_deref(), remote, peer.entity)
}

fn remove_where(
    rules: &mut Vec<ExtendedRule>,
    is_removed: impl Fn(&ExtendedTarget, &NetworkPolicyPort) -> bool,
) {
    rules.retain_mut(|rule| {
        let Some(own) = extended_target(&rule.peer) else { return true };
        rule.ports.retain(|port| !is_removed(&own, port));
        !rule.ports.is_empty()
    });
}
