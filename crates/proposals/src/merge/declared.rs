//! Merges what manifests declare into stored proposals and policies.
//!
//! As with learning, a person's edits stay and a rule that they removed is not added again. A rule
//! that the manifests no longer declare is removed, unless it was observed or a person wrote it.

use k8s_openapi::api::networking::v1::{NetworkPolicyPeer, NetworkPolicySpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta};
use netenf_api::metadata::DERIVED_LABEL;
use netenf_api::{
    Direction, ExtendedRule, Provenance, RuleEvidence, TargetRef, UncoveredPeer,
    WorkloadNetworkPolicy, WorkloadNetworkPolicyProposal, WorkloadNetworkPolicyProposalSpec,
};
use netenf_learn::PeerType;
use netenf_learn::name::short_hash;

use super::after_promotion::uncovered_rule;
use super::rule::mark_refused;
use super::rule_match::RuleMatch;
use super::status;
use crate::backend::network_policy::{all_pods_peer, block_peer, pod_peer};
use crate::backend::rule::{self, Rule};
use crate::backend::{Body, BodyMut, extended};
use crate::condition::SELECTOR_INFERRED;
use crate::lifecycle::peer::{address_blocks, is_for_peer};
use crate::lifecycle::port_of;
use crate::policy_body::PolicyBody;
use crate::render::{evidence_key, has_same_peer_key, learned_direction};

/// The kind of the peer that stands for all pods of the cluster.
pub const ALL_PODS: &str = "AllPods";

/// The name of the peer that stands for the clients of a port for which manifests declare none.
pub const UNKNOWN_CLIENTS: &str = "unknown-clients";

/// The IDs of declared items begin with it, and those of learned ones with `u`.
const ID_PREFIX: char = 'd';

/// What manifests declare for one workload and direction.
#[derive(Debug, Clone, PartialEq)]
pub struct Declared {
    /// The namespace of the workload.
    pub namespace: String,
    /// The name of its proposal or policy.
    pub name: String,
    /// The workload.
    pub target: TargetRef,
    /// The direction.
    pub direction: Direction,
    /// Selects the workload's pods.
    pub selector: LabelSelector,
    /// One entry for each peer, port and protocol.
    pub rules: Vec<DeclaredRule>,
    /// The connections without a rule, with IDs from [`item_id`].
    pub uncovered: Vec<UncoveredPeer>,
}

/// A declared rule.
#[derive(Debug, Clone, PartialEq)]
pub struct DeclaredRule {
    /// The peer in the spec; `None` for a rule without peers, and for an extended one.
    pub peer: Option<NetworkPolicyPeer>,
    /// Its port, and where it is declared.
    pub evidence: RuleEvidence,
}

/// The ID of the declared item that `identity` describes.
pub fn item_id(identity: &str) -> String {
    format!("{ID_PREFIX}{}", &short_hash(identity)[..7])
}

/// Whether an item was declared, and not observed.
pub(super) fn is_declared(item: &UncoveredPeer) -> bool {
    item.id.starts_with(ID_PREFIX)
}

/// Merges into the stored proposal of the kubernetes backend, or creates one.
pub fn merge_proposal(
    stored: Option<&WorkloadNetworkPolicyProposal>,
    declared: &Declared,
) -> WorkloadNetworkPolicyProposal {
    let mut proposal = stored.cloned().unwrap_or_else(|| empty_proposal(declared));
    let (spec, more) = match BodyMut::of_proposal(&mut proposal.spec) {
        Some(BodyMut::NetworkPolicy(spec, more)) => (spec, more),
        Some(BodyMut::AuthorizationPolicy(_)) | None => return proposal,
    };
    mark_derived(&mut proposal.metadata);
    let status = proposal.status.get_or_insert_default();
    // Once traffic was learned, learning follows the selector of the running workload.
    let is_inferred = status.conditions.iter().any(|it| it.type_ == SELECTOR_INFERRED);
    let is_learned = status.learned_since.is_some() && !is_inferred;
    if spec.pod_selector.is_none() || (spec.pod_selector == status.selector && !is_learned) {
        spec.pod_selector = Some(declared.selector.clone());
        status.selector = Some(declared.selector.clone());
        status.conditions.retain(|condition| condition.type_ != SELECTOR_INFERRED);
    }
    mark_refused(&mut status.rules, &body(declared, spec, more));
    let mut rules = rule::take_rules(spec, declared.direction);
    for entry in status
        .rules
        .iter_mut()
        .filter(|it| !it.declared_by.is_empty() && RuleMatch::of(it).is_none())
    {
        entry.refused = !is_written(&rules, written_peer(entry).as_ref(), entry);
    }
    remove_undeclared((&mut rules, more), &mut status.rules, declared);
    rule::put_rules(spec, declared.direction, rules);
    let before = body(declared, spec, more);
    let mut rules = rule::take_rules(spec, declared.direction);
    for new in &declared.rules {
        if !add_evidence(&mut status.rules, new).refused && !is_allowed(&before, &rules, new) {
            match extended::of_evidence(&new.evidence) {
                Some(target) => drop(extended::add(more, &target, port_of(&new.evidence))),
                None => add_rule(&mut rules, new),
            }
        }
    }
    rule::put_rules(spec, declared.direction, rules);
    for item in
        status::remove_allowed(&body(declared, spec, more), &status.rules, &mut status.uncovered)
    {
        status::add_evidence(&mut status.rules, item);
    }
    status.rules.sort_by_cached_key(evidence_key);
    replace_items(
        &mut status.uncovered,
        declared.uncovered.clone(),
        &body(declared, spec, more),
        &status.rules,
    );
    status.update_counts();
    proposal
}

/// Marks the evidence of a policy as declared. Its rules do not change, since a person promoted
/// them; what they lack is listed as uncovered.
pub fn merge_policy(stored: &WorkloadNetworkPolicy, declared: &Declared) -> WorkloadNetworkPolicy {
    let mut policy = stored.clone();
    let (spec, more) = match Body::of_policy(&stored.spec) {
        Some(Body::NetworkPolicy(spec, more)) => (spec, more),
        Some(Body::AuthorizationPolicy(_)) | None => return policy,
    };
    let (body, rules) =
        (body(declared, spec, more), rule::take_rules(&mut spec.clone(), declared.direction));
    mark_derived(&mut policy.metadata);
    let status = policy.status.get_or_insert_default();
    status.rules.iter_mut().for_each(|entry| entry.declared_by.clear());
    let mut items = declared.uncovered.clone();
    for new in &declared.rules {
        let is_refused = status.rules.iter().any(|entry| entry.refused && is_entry_of(entry, new));
        if is_refused || is_allowed(&body, &rules, new) {
            add_evidence(&mut status.rules, new);
        } else {
            items.push(missing_rule(declared, &new.evidence));
        }
    }
    status.rules.sort_by_cached_key(evidence_key);
    replace_items(&mut status.uncovered, items, &body, &status.rules);
    policy
}

fn mark_derived(metadata: &mut ObjectMeta) {
    metadata.labels.get_or_insert_default().insert(DERIVED_LABEL.to_owned(), "true".to_owned());
}

fn empty_proposal(declared: &Declared) -> WorkloadNetworkPolicyProposal {
    let body = NetworkPolicySpec {
        policy_types: Some(vec![declared.direction.to_string()]),
        ..NetworkPolicySpec::default()
    };
    WorkloadNetworkPolicyProposal {
        metadata: ObjectMeta {
            name: Some(declared.name.clone()),
            namespace: Some(declared.namespace.clone()),
            ..ObjectMeta::default()
        },
        spec: WorkloadNetworkPolicyProposalSpec {
            target_ref: Some(declared.target.clone()),
            direction: Some(declared.direction),
            ..WorkloadNetworkPolicyProposalSpec::kubernetes(body)
        },
        status: None,
    }
}

fn body(declared: &Declared, spec: &NetworkPolicySpec, more: &[ExtendedRule]) -> PolicyBody {
    let direction = learned_direction(declared.direction);
    PolicyBody::new(&declared.namespace, direction, Some(Body::NetworkPolicy(spec, more)))
}

/// Whether an entry exists only because of manifests. The rules for DNS and the API server stay
/// while those are needed, also if their addresses are unknown this time.
fn is_only_declared(entry: &RuleEvidence, declared: &Declared) -> bool {
    match entry.provenance {
        Provenance::Declared | Provenance::Hint => true,
        Provenance::Infrastructure => {
            PeerType::from(&entry.peer.kind) != PeerType::Dns
                && declared.uncovered.iter().all(|item| item.peer.kind != entry.peer.kind)
        }
        Provenance::Observed | Provenance::Inferred | Provenance::Manual => false,
    }
}

/// Removes the entries that only earlier manifests declared, and their rules.
fn remove_undeclared(
    (rules, more): (&mut Vec<Rule>, &mut Vec<ExtendedRule>),
    entries: &mut Vec<RuleEvidence>,
    declared: &Declared,
) {
    let is_stale = |entry: &mut RuleEvidence| {
        let was_declared = !std::mem::take(&mut entry.declared_by).is_empty();
        was_declared
            && entry.count == 0
            && !entry.refused
            && is_only_declared(entry, declared)
            && !declared
                .rules
                .iter()
                .any(|new| is_entry_of(entry, new) && entry.selector == new.evidence.selector)
    };
    let stale: Vec<RuleEvidence> = entries.extract_if(.., is_stale).collect();
    for old in stale {
        if let Some(target) = extended::of_evidence(&old) {
            extended::remove(more, &target, &port_of(&old));
            continue;
        }
        let written = (written_peer(&old), port_of(&old));
        let blocks = address_blocks(&old.peer);
        let is_within = |entry: &RuleEvidence| {
            address_blocks(&entry.peer).iter().any(|own| blocks.iter().any(|it| it.contains(own)))
        };
        let needs_rule = |entry: &RuleEvidence| {
            extended::of_evidence(entry).is_none()
                && (written_peer(entry) == written.0 || (entry.count > 0 && is_within(entry)))
        };
        if entries
            .iter()
            .any(|entry| !entry.refused && port_of(entry) == written.1 && needs_rule(entry))
        {
            continue;
        }
        rules.retain_mut(|rule| {
            let is_own = rule.peers == written.0.as_slice() && rule.ports.contains(&written.1);
            rule.ports.retain(|port| !is_own || *port != written.1);
            !is_own || !rule.ports.is_empty()
        });
    }
}

fn add_evidence<'a>(entries: &'a mut Vec<RuleEvidence>, new: &DeclaredRule) -> &'a RuleEvidence {
    let position = entries.iter().position(|entry| is_entry_of(entry, new)).unwrap_or_else(|| {
        entries.push(new.evidence.clone());
        entries.len() - 1
    });
    let entry = &mut entries[position];
    entry.declared_by.clone_from(&new.evidence.declared_by);
    if matches!(entry.provenance, Provenance::Declared | Provenance::Hint) {
        entry.provenance = new.evidence.provenance;
    }
    entry
}

/// Learning may know the same pods under another name, or only by their labels.
fn is_entry_of(entry: &RuleEvidence, new: &DeclaredRule) -> bool {
    let is_unnamed = entry.peer.name.is_none() || new.evidence.peer.name.is_none();
    port_of(entry) == port_of(&new.evidence)
        && (has_same_peer_key(&entry.peer, &new.evidence.peer)
            || (is_unnamed && new.peer.is_some() && written_peer(entry) == new.peer))
}

fn is_allowed(body: &PolicyBody, rules: &[Rule], new: &DeclaredRule) -> bool {
    is_written(rules, new.peer.as_ref(), &new.evidence)
        || RuleMatch::of(&new.evidence).and_then(|rule| rule.is_allowed_by(body)) == Some(true)
}

fn is_written(rules: &[Rule], peer: Option<&NetworkPolicyPeer>, entry: &RuleEvidence) -> bool {
    rules.iter().any(|rule| {
        (rule.peers.is_empty() || peer.is_some_and(|peer| rule.peers.contains(peer)))
            && (rule.ports.is_empty()
                || rule.ports.iter().any(|own| rule::contains(own, &port_of(entry))))
    })
}

fn add_rule(rules: &mut Vec<Rule>, new: &DeclaredRule) {
    match &new.peer {
        Some(peer) => drop(rule::add(rules, peer.clone(), port_of(&new.evidence))),
        None => rules.push(Rule { peers: Vec::new(), ports: vec![port_of(&new.evidence)] }),
    }
}

/// The peer that was written for an entry; `None` for a rule without peers.
fn written_peer(entry: &RuleEvidence) -> Option<NetworkPolicyPeer> {
    if extended::of_evidence(entry).is_some() {
        return None;
    }
    if let (Some(namespace), Some(selector)) = (&entry.peer.namespace, &entry.selector) {
        return Some(pod_peer(namespace, selector.clone()));
    }
    if entry.peer.kind.as_deref() == Some(ALL_PODS) {
        return Some(all_pods_peer());
    }
    address_blocks(&entry.peer).first().map(block_peer)
}

fn missing_rule(declared: &Declared, rule: &RuleEvidence) -> UncoveredPeer {
    let peer = crate::text::peer(&rule.peer);
    let places = rule.declared_by.iter().take(1).map(|place| format!("declared by {place}"));
    let range = rule
        .end_port
        .map(|last| format!("the ports up to {last} are declared too; add them by hand"));
    let identity = format!(
        "{}/{} {peer} {:?} {:?} {}",
        declared.namespace, declared.name, rule.peer.address, rule.port, rule.protocol
    );
    UncoveredPeer {
        id: item_id(&identity),
        count: 0,
        first_seen: None,
        last_seen: None,
        notes: places.chain(range).collect(),
        ..uncovered_rule(rule)
    }
}

/// Replaces the declared items, and keeps what a person decided about them.
fn replace_items(
    items: &mut Vec<UncoveredPeer>,
    mut new: Vec<UncoveredPeer>,
    body: &PolicyBody,
    rules: &[RuleEvidence],
) {
    status::remove_allowed(body, rules, &mut new);
    new.retain(|item| {
        !rules.iter().any(|rule| {
            let is_for_item = is_for_peer(rule, &item.peer);
            is_for_item
                && rule.provenance == Provenance::Manual
                && (rule.port, rule.protocol) == (item.port, item.protocol)
        })
    });
    for item in &mut new {
        if let Some(old) = items.iter().find(|old| old.id == item.id && old.accepted) {
            item.clone_from(old);
        }
    }
    items.retain(|item| !is_declared(item));
    items.extend(new);
    status::sort_items(items);
    items.dedup_by(|one, other| one.id == other.id);
}
