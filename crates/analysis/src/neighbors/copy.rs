//! Copies a proposal or policy for another namespace, with only what is about that namespace.
//!
//! The copy gives the same verdicts for the connections with that namespace's pods.

use std::collections::BTreeSet;
use std::sync::Arc;

use k8s_openapi::api::networking::v1::{NetworkPolicyPeer, NetworkPolicySpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use netenf_api::metadata::{SCOPE_ANNOTATION, SUSPENDED_ANNOTATION};
use netenf_api::{
    IstioPolicySpec, PeerRef, RuleEvidence, WorkloadNetworkPolicy, WorkloadNetworkPolicyProposal,
    WorkloadNetworkPolicyStatus,
};
use netenf_learn::mesh::parse_service_account;
use netenf_learn::{ClusterLookup as _, Note, Workload};
use netenf_objects::{Index, translation};
use netenf_policy::Labels;
use netenf_proposals::connection::{KeptBlocked, namespace_in_name};
use netenf_proposals::default_deny::DefaultDeny;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::lifecycle::peer::violation_peer;

use super::Visible;

/// A proposal or policy without what concerns others than the namespace that reads it.
#[derive(Debug)]
pub struct ViewerCopy(pub(super) Resource);

impl ViewerCopy {
    /// The copy of `object` for the namespace `viewer`, which is told about all that is `visible`.
    pub fn new(object: &Resource, viewer: &str, visible: &Visible, index: &Index) -> Self {
        let is_own = |peer: &PeerRef| peer.namespace.as_deref() == Some(viewer);
        let mut copy = with_rules_for(object, viewer, &index.namespace_labels(viewer));

        let evidence = object.evidence().iter().filter(|rule| is_own(&rule.peer));
        *copy.evidence_mut() = evidence.map(without_details).collect();

        if let Resource::Policy(policy) = &mut copy {
            let violations =
                object.violations().iter().filter(|violation| is_own(violation_peer(violation)));
            Arc::make_mut(policy).status.get_or_insert_default().violations =
                violations.cloned().collect();
        }

        let mut decisions = KeptBlocked::reasons(object);
        decisions.retain(|connection, _| has_end_in(connection, viewer));
        KeptBlocked::set_annotated(&mut copy, &decisions);

        for name in [SCOPE_ANNOTATION, SUSPENDED_ANNOTATION] {
            // A suspension names its author.
            let shown = |value| if name == SUSPENDED_ANNOTATION { "by its owner" } else { value };
            copy.set_annotation(name, object.annotation(name).map(shown).map(str::to_owned));
        }
        Self(with_open_pods(copy, object, &visible.workloads, index))
    }
}

/// The spec of `object` with only the rules that can match pods of `viewer`, which has these `labels`.
fn with_rules_for(object: &Resource, viewer: &str, labels: &Labels) -> Resource {
    let key = object.key();
    let metadata = ObjectMeta {
        name: Some(key.name),
        namespace: Some(key.namespace),
        ..ObjectMeta::default()
    };

    match object {
        Resource::Policy(policy) => {
            let mut spec = policy.spec.clone();
            spec.direction = object.direction();
            spec.extended_rules.clear();
            spec.kubernetes.iter_mut().for_each(|body| retain_network_rules(body, labels));
            spec.istio.iter_mut().for_each(|body| retain_mesh_rules(body, viewer));
            let status = Some(WorkloadNetworkPolicyStatus::default());
            WorkloadNetworkPolicy { metadata, spec, status }.into()
        }
        Resource::Proposal(proposal) => {
            let mut spec = proposal.spec.clone();
            spec.extended_rules.clear();
            spec.kubernetes.iter_mut().for_each(|body| retain_network_rules(body, labels));
            spec.istio.iter_mut().for_each(|body| retain_mesh_rules(body, viewer));
            WorkloadNetworkPolicyProposal { metadata, spec, status: None }.into()
        }
    }
}

fn retain_network_rules(spec: &mut NetworkPolicySpec, namespace: &Labels) {
    // A rule without peers is for everyone, so one that loses all of its peers has to go.
    let retain_peers = |peers: &mut Option<Vec<NetworkPolicyPeer>>| {
        let Some(peers) = peers.as_mut().filter(|peers| !peers.is_empty()) else { return true };
        peers.retain(|peer| {
            // On some network plugins, a block with all addresses matches pods too.
            if let Some(block) = &peer.ip_block {
                return block.cidr.ends_with("/0");
            }
            let namespaces = peer.namespace_selector.as_ref();
            namespaces.is_some_and(|selector| translation::selector(selector).0.matches(namespace))
        });
        !peers.is_empty()
    };

    // Without `policyTypes`, the rules for egress are what isolates that direction.
    if spec.policy_types.is_none() && spec.egress.as_ref().is_some_and(|rules| !rules.is_empty()) {
        spec.policy_types = Some(vec!["Ingress".to_owned(), "Egress".to_owned()]);
    }
    if let Some(rules) = &mut spec.ingress {
        rules.retain_mut(|rule| retain_peers(&mut rule.from));
    }
    if let Some(rules) = &mut spec.egress {
        rules.retain_mut(|rule| retain_peers(&mut rule.to));
    }
}

fn retain_mesh_rules(spec: &mut IstioPolicySpec, viewer: &str) {
    let may_match = |principal: &String| {
        parse_service_account(principal).is_none_or(|(namespace, _)| namespace == viewer)
    };
    spec.rules.retain_mut(|rule| {
        let is_for_everyone = rule.from.is_empty();
        rule.from.retain_mut(|from| {
            from.source.principals.retain(may_match);
            !from.source.principals.is_empty()
        });
        is_for_everyone || !rule.from.is_empty()
    });
}

/// The evidence that tells a request from a learned rule, with its reason.
fn without_details(rule: &RuleEvidence) -> RuleEvidence {
    let is_reason = |note: &&String| {
        Note::all(std::slice::from_ref(note)).any(|note| note.reason_for_allowing().is_some())
    };
    RuleEvidence {
        selector: rule.selector.clone(),
        refused: rule.refused,
        notes: rule.notes.iter().filter(is_reason).cloned().collect(),
        ..RuleEvidence::new(rule.peer.clone(), rule.port, rule.protocol, rule.provenance)
    }
}

/// Whether the client or the server in the name of a connection is in `namespace`.
fn has_end_in(connection: &str, namespace: &str) -> bool {
    connection.split(' ').any(|end| namespace_in_name(end) == Some(namespace))
}

/// The `copy` of a default-deny with those pods that the `original` leaves open and the viewer knows.
fn with_open_pods(
    copy: Resource,
    original: &Resource,
    workloads: &BTreeSet<Workload>,
    index: &Index,
) -> Resource {
    let [Some(new), Some(old)] =
        [&copy, original].map(|object| object.as_policy().and_then(DefaultDeny::of))
    else {
        return copy;
    };

    let namespace = original.key().namespace;
    let shown = workloads.iter().filter(|workload| *workload.namespace == *namespace);
    let labels: Vec<_> = shown.filter_map(|workload| index.labels(workload)).collect();
    let mut open = old.open_proposals();
    open.retain(|_, pods| labels.iter().any(|labels| pods.matches(labels)));
    new.with_open_proposals(&open)
}
