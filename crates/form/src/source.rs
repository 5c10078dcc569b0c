//! What a form is written from: native policies, with the evidence for their rules.

use std::collections::BTreeSet;

use netenf_api::RuleEvidence;
use netenf_api::metadata::{
    EXTENDED_RULES_ANNOTATION, UNCOVERED_ANNOTATION, default_deny_of, namespace_policy_of,
};
use netenf_objects::{Language, translation};
use netenf_policy::{Direction, PodSet, PolicyObject, PortMatch, PortRange, Protocol, Selector};
use netenf_proposals::backend::{AllowedPeer, Target, TargetRule, policy_spec};
use netenf_proposals::lifecycle::{MatchedEvidence, Resource, rules_with_evidence};
use netenf_proposals::native_policy::NativePolicyKind;
use netenf_proposals::render;
use serde_json::{Value, json};

use crate::error::FormError;
pub use crate::policy::Workload;
use crate::policy::{Peer, Permission, Policy, Role, covers_port};
use crate::read;
use crate::reason::{Reason, Who};

/// A native policy as `export` or `derive` writes it in the native form.
#[derive(Debug, Clone)]
pub struct Source {
    pub(crate) document: Value,
    pub(crate) workload: Option<Workload>,
    evidence: Vec<Evidence>,
}

/// An entry of the evidence, with a peer that rules have for it.
#[derive(Debug, Clone)]
struct Evidence {
    direction: Direction,
    peer: Peer,
    entry: RuleEvidence,
}

/// Reads all sources. Peers without evidence are named after the workload with their selector.
pub(crate) fn read_all(sources: &[&Source]) -> Result<Vec<Policy>, FormError> {
    let mut policies = sources.iter().map(|source| source.read()).collect::<Result<Vec<_>, _>>()?;

    let mut owners = Vec::new();
    for Policy { namespace, pods, workloads, .. } in &policies {
        for workload in workloads {
            let who = Who::Workload { namespace: namespace.clone(), name: workload.name.clone() };
            owners.push((Peer::Pods(PodSet::in_namespace(namespace, pods.clone())), who));
        }
    }
    for permission in policies.iter_mut().flat_map(|policy| &mut policy.permissions) {
        if permission.reasons.iter().all(|reason| reason.who.is_none()) {
            let own = owners.iter().filter(|(peer, _)| *peer == permission.peer);
            let reasons = own.map(|(_, who)| Reason { who: Some(who.clone()), why: None });
            permission.reasons.extend(reasons);
        }
    }
    Ok(policies)
}

// === impl Source ===

impl Source {
    /// Gives the policy a label.
    pub fn add_label(&mut self, key: &str, value: &str) {
        self.document["metadata"]["labels"][key] = value.into();
    }

    /// A native policy without evidence. A default-deny or a boundary has no `workload`.
    pub const fn new(document: Value, workload: Option<Workload>) -> Self {
        Self { document, workload, evidence: Vec::new() }
    }

    /// The kind, namespace and name of its object.
    pub fn object(&self) -> PolicyObject {
        read::object(&self.document)
    }

    /// The workload that it is for.
    pub const fn workload(&self) -> Option<&Workload> {
        self.workload.as_ref()
    }

    /// Adds the evidence of the proposal or policy that it was written for.
    pub fn add_evidence_of(&mut self, object: &Resource) {
        let namespace = object.key().namespace;
        for rule in rules_with_evidence(object) {
            let (MatchedEvidence::Certain(entries) | MatchedEvidence::Possible(entries)) =
                rule.evidence
            else {
                continue;
            };
            let peers = match rule.peer {
                AllowedPeer::Any => vec![Peer::Any],
                AllowedPeer::Peer(peer) => Vec::from_iter(read::peer(&json!(peer), &namespace)),
                AllowedPeer::Principal(name) => vec![Peer::Principal(name.into())],
                AllowedPeer::Extended(target) => {
                    self.peers_of(rule.direction, &Target::Extended(target))
                }
            };
            for entry in entries {
                self.add(rule.direction, &peers, entry);
            }
        }
    }

    /// Adds the evidence for its rule about `target`.
    pub fn add_evidence(
        &mut self,
        direction: netenf_api::Direction,
        target: &Target,
        entry: &RuleEvidence,
    ) {
        self.add(direction, &self.peers_of(direction, target), entry);
    }

    fn add(&mut self, direction: netenf_api::Direction, peers: &[Peer], entry: &RuleEvidence) {
        let direction = render::learned_direction(direction);
        for peer in peers {
            self.evidence.push(Evidence { direction, peer: peer.clone(), entry: entry.clone() });
        }
    }

    /// The peers that the languages write for a target.
    fn peers_of(&self, direction: netenf_api::Direction, target: &Target) -> Vec<Peer> {
        let object = self.object();
        let rules = [TargetRule { target, ports: Vec::new(), dns_ports: Vec::new() }];
        let languages = [
            (Language::NetworkPolicy, NativePolicyKind::NetworkPolicy),
            (Language::Cilium, NativePolicyKind::CiliumNetworkPolicy),
        ];

        let mut peers = Vec::new();
        for (language, kind) in languages {
            let spec = policy_spec(language, &Selector::default(), direction, &rules);
            let direction = render::learned_direction(direction);
            let permissions = read::permissions(kind, &spec, direction, object.key().0);
            peers.extend(permissions.into_iter().flatten().map(|permission| permission.peer));
        }
        peers.dedup();
        peers
    }

    fn read(&self) -> Result<Policy, FormError> {
        let mut policy = read::policy(&self.document)
            .map_err(|cause| FormError::Inexpressible { policy: self.object(), cause })?;

        policy.workloads.extend(self.workload.clone());
        policy.role = if default_deny_of(&policy.name).is_some() || policy.name == "default-deny" {
            Role::DefaultDeny
        } else if namespace_policy_of(&policy.name).is_some() {
            Role::Boundary
        } else if self.workload.is_some() {
            Role::Workload
        } else {
            Role::Other
        };

        if let Some(uncovered) = policy.annotations.remove(UNCOVERED_ANNOTATION) {
            policy.notes.extend(uncovered.lines().map(|line| format!("No rule for {line}")));
        }
        if policy.annotations.contains_key(EXTENDED_RULES_ANNOTATION) {
            // The JSON of these rules has no place for comments.
            let reasons = self.evidence.iter().filter_map(|evidence| {
                Some(format!("{}: {}", evidence.peer.name()?, evidence.reason().why?))
            });
            policy.notes.extend(reasons.collect::<BTreeSet<_>>());
        }
        for permission in &mut policy.permissions {
            let own = self.evidence.iter().filter(|evidence| evidence.is_for(permission));
            permission.reasons = own.map(Evidence::reason).collect();
        }
        Ok(policy)
    }
}

// === impl Evidence ===

impl Evidence {
    fn is_for(&self, permission: &Permission) -> bool {
        // Each enforcer writes a pattern in its own way.
        let name = |peer: &Peer| Some(peer.name()?.trim_start_matches(['*', '.']).to_owned());
        let is_same_peer = self.peer == permission.peer
            || name(&self.peer).is_some_and(|own| Some(own) == name(&permission.peer));

        let own = self.port();
        let (own, allowed) = (own.as_ref(), permission.port.as_ref());
        self.direction == permission.direction
            && is_same_peer
            && (covers_port(own, allowed) || covers_port(allowed, own))
    }

    fn port(&self) -> Option<PortMatch> {
        let RuleEvidence { protocol, port, end_port, .. } = self.entry;
        let protocol = Protocol::ALL.into_iter().find(|own| own.name() == protocol.as_str())?;
        let range = port
            .map_or(PortRange::Any, |first| PortRange::Numbers(first, end_port.unwrap_or(first)));
        Some(PortMatch { protocol, range })
    }

    /// A rule that is wider than the peer of its evidence is not named after that peer.
    fn reason(&self) -> Reason {
        let is_wider = match (&self.peer, &self.entry.selector) {
            (Peer::Any, _) => true,
            (Peer::Pods(set), Some(seen)) => set.pods != translation::selector(seen).0,
            (Peer::Pods(set), None) => set.pods.is_empty(),
            (Peer::Principal(name), _) => name.contains('*'),
            (Peer::Block { cidr, .. }, _) => cidr.prefix_len() == 0,
            (Peer::Other { .. }, _) => self.peer.name().is_some(),
        };

        let mut reason = Reason::of(&self.entry);
        reason.who.take_if(|who| is_wider && *who != Who::Dns);
        reason
    }
}
