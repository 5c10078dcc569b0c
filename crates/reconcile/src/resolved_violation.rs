//! Clears violations that a policy allows after a change.

use std::borrow::Borrow;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::metadata::RULES_FOR_ANNOTATION;
use netenf_api::{
    ConditionReason, Direction, ExtendedRule, Mode, PeerRef, Protocol, Provenance, RuleEvidence,
    Violation, ViolationReason, WorkloadNetworkPolicy,
};
use netenf_learn::{self as learn, PeerType, Workload};
use netenf_policy::{Endpoint, Layer, Policy, Transport};
use netenf_proposals::boundary::{self, Boundary};
use netenf_proposals::connection::is_hidden;
use netenf_proposals::manifest::annotated_evidence;

use crate::Step;
use netenf_analysis::monitor::MonitoredPolicy;
use netenf_objects::index::Index;
use netenf_proposals::backend::{self, Body, extended};
use netenf_proposals::lifecycle::peer::{is_for_peer, violation_peer, violation_subject};
use netenf_proposals::lifecycle::{Resource, ResourceKind, RuleKey, delivered_by};
use netenf_proposals::render::{learned_direction, port_protocol};
use netenf_workflow::{Successes, is_before_its_rule, workload_of};

/// Everything that the decision about a policy's violations needs.
#[derive(Debug, Clone, Copy)]
pub struct ViolationState<'a> {
    /// The policy, as it was read.
    pub policy: &'a WorkloadNetworkPolicy,
    /// The policies with the [`names_of_successors`].
    pub successors: &'a [WorkloadNetworkPolicy],
    /// When dropped connections have last worked.
    pub successes: &'a Successes,
}

/// Removes violations from the status that the policy now allows, acknowledged or not.
///
/// Violations stay if their peer is unknown to the index, if another policy denies them, or if the
/// enforcer denied them under the same rules and they have not worked since.
pub fn clear_allowed_violations(state: ViolationState<'_>, index: &Index) -> Vec<Step> {
    let ViolationState { policy, successors, successes } = state;
    // The enforcer then still has the rules of an earlier spec.
    let has_conditions = policy.status.as_ref().is_some_and(|status| !status.conditions.is_empty());
    let is_held_back = policy.mode_in_force() == Mode::Protect
        && has_conditions
        && policy.in_force_since().is_none();
    if policy.metadata.deletion_timestamp.is_some() || !has_violations(policy) || is_held_back {
        return Vec::new();
    }
    let from_git = delivered_by(&policy.metadata).is_some() || has_evidence_in_annotation(policy);
    let mut cleared =
        if from_git { without_answered(policy, successors, index) } else { policy.clone() };
    let allowed = Allowed::new(policy, index);
    remove_violations(&mut cleared, |violation| {
        let find = |name: &str| {
            successors.iter().find(|successor| successor.metadata.name.as_deref() == Some(name))
        };
        is_before_own_rule(policy, find, violation)
            || successes.has_recovered(policy, violation)
            || allowed.contains(violation)
    });
    let [before, after] = [policy, &cleared]
        .map(|policy| policy.status.as_ref().map_or(0, |status| status.violations.len()));
    let count = before - after;
    if cleared.status == policy.status {
        return Vec::new();
    }
    let event = (count > 0).then(|| {
        let cleared = learn::wording::pluralize(count, "violation");
        let message = format!("{cleared} cleared: the policy now allows the traffic");
        Step::event(crate::policy::policy_key(policy), ConditionReason::ViolationsCleared, &message)
    });
    [Step::ReplaceStatus(Resource::from(cleared))].into_iter().chain(event).collect()
}

/// A policy from a manifest, without the entries that its rules have answered, or those of the
/// workloads' own policies among `others`. No command has told its status about them.
pub fn without_answered(
    policy: &WorkloadNetworkPolicy,
    others: &[WorkloadNetworkPolicy],
    index: &Index,
) -> WorkloadNetworkPolicy {
    let (object, mut known) = (Resource::from(policy.clone()), policy.clone());
    for rule in annotated_evidence(policy) {
        let rules = &mut known.status.get_or_insert_default().rules;
        match rules.iter_mut().find(|old| RuleKey::of(&rule).names(old)) {
            Some(old) => {
                let new: Vec<_> =
                    rule.notes.into_iter().filter(|note| !old.notes.contains(note)).collect();
                old.notes.extend(new);
            }
            None => rules.push(rule),
        }
    }
    let (allowed, mut cleared) = (Allowed::new(&known, index), known.clone());
    remove_violations(&mut cleared, |violation| {
        let name =
            name_of_own_policy(policy, violation).filter(|_| policy.spec.target_ref.is_none());
        let own = others.iter().find(|own| {
            own.metadata.name == name && own.metadata.namespace == policy.metadata.namespace
        });
        allowed.contains(violation)
            || own.is_some_and(|own| Allowed::new(own, index).contains(violation))
    });
    if let Some((status, direction)) = cleared.status.as_mut().zip(object.direction()) {
        status.uncovered.retain(|item| {
            !item.port.is_some_and(|port| {
                allowed.has_rule(&item.peer, direction, (item.protocol, port), Mode::Monitor)
            })
        });
    }
    cleared
}

fn remove_violations(policy: &mut WorkloadNetworkPolicy, is_resolved: impl Fn(&Violation) -> bool) {
    let Some(status) = &mut policy.status else { return };
    status.violations.retain(|violation| !is_resolved(violation));
    status.acknowledged_violations.retain(|entry| !is_resolved(&entry.violation));
    status.active_violation_count = i64::try_from(status.violations.len()).unwrap_or(i64::MAX);
}

fn has_evidence_in_annotation(policy: &WorkloadNetworkPolicy) -> bool {
    policy.metadata.annotations.as_ref().is_some_and(|all| all.contains_key(RULES_FOR_ANNOTATION))
}

/// Whether the status lists something that could be cleared, or may lack the evidence of its manifest.
pub fn has_violations(policy: &WorkloadNetworkPolicy) -> bool {
    let status = policy.status.as_ref();
    status.is_some_and(|it| !it.violations.is_empty() || !it.acknowledged_violations.is_empty())
        || has_evidence_in_annotation(policy)
        || (status.is_some_and(|status| !status.uncovered.is_empty())
            && delivered_by(&policy.metadata).is_some())
}

/// The policies that `allow` creates for the workloads in the violations of a default-deny or a
/// boundary.
pub fn names_of_successors(policy: &WorkloadNetworkPolicy) -> BTreeSet<String> {
    if policy.spec.target_ref.is_some() {
        return BTreeSet::new();
    }
    policy
        .status
        .iter()
        .flat_map(|status| &status.violations)
        .filter_map(|violation| name_of_own_policy(policy, violation))
        .collect()
}

/// Whether the violation is older than its rule, in `policy` or in the policy of its workload, which
/// `find` looks up by name.
pub(super) fn is_before_own_rule<P: Borrow<WorkloadNetworkPolicy>>(
    policy: &WorkloadNetworkPolicy,
    find: impl FnOnce(&str) -> Option<P>,
    violation: &Violation,
) -> bool {
    let successor = name_of_own_policy(policy, violation).and_then(|name| find(&name));
    is_before_its_rule(policy, violation)
        || successor.is_some_and(|successor| is_before_its_rule(successor.borrow(), violation))
}

/// The name of the policy that `allow` creates for a violation of `policy`.
fn name_of_own_policy(policy: &WorkloadNetworkPolicy, violation: &Violation) -> Option<String> {
    let workload = workload_of(violation_subject(violation))?;
    Some(match Boundary::of(policy) {
        Some(_) => boundary::exception_name(&workload, violation.direction),
        None => learn::name::policy_name(&workload, learned_direction(violation.direction)),
    })
}

/// Decides whether a policy allows a violation's traffic.
pub(super) struct Allowed<'a> {
    /// As the network plugin evaluates it.
    model: Option<Arc<Policy>>,
    in_force_since: Option<Time>,
    extended: &'a [ExtendedRule],
    /// The evidence that a manifest has for peers which no object shows.
    annotated: Vec<RuleEvidence>,
    monitored: Option<MonitoredPolicy>,
    index: &'a Index,
}

// === impl Allowed ===

impl<'a> Allowed<'a> {
    pub(super) fn new(policy: &'a WorkloadNetworkPolicy, index: &'a Index) -> Self {
        let key = crate::policy::policy_key(policy);
        let object = (ResourceKind::Policy.as_str(), &*key.namespace, &*key.name);
        Self {
            model: Body::of_policy(&policy.spec)
                .and_then(|body| index.as_evaluated(&body.translate(object).0.into())),
            in_force_since: policy.in_force_since(),
            extended: &policy.spec.extended_rules,
            annotated: annotated_evidence(policy),
            monitored: MonitoredPolicy::of(policy),
            index,
        }
    }

    pub(super) fn contains(&self, violation: &Violation) -> bool {
        let Some(port) = violation.dst_port else { return false };
        let is_under_these_rules =
            self.in_force_since.as_ref().is_some_and(|since| violation.last_seen >= *since);
        if violation.reason != ViolationReason::NoRule || is_under_these_rules {
            return false;
        }
        self.has_rule(
            violation_peer(violation),
            violation.direction,
            (violation.protocol, port),
            violation.action,
        )
    }

    /// `action` is `Protect` if the traffic was dropped.
    fn has_rule(
        &self,
        peer: &PeerRef,
        direction: Direction,
        (protocol, port): (Protocol, u16),
        action: Mode,
    ) -> bool {
        // A drop shows that the rule for a hidden address does not have it.
        let is_answered =
            |policy: &MonitoredPolicy| policy.has_rule_for_network(peer, protocol, port);
        if action == Mode::Monitor && self.monitored.as_ref().is_some_and(is_answered) {
            return true;
        }
        if extended::allows_peer(self.extended, peer, &backend::port(protocol, Some(port), None)) {
            return true;
        }
        let is_added = |rule: &RuleEvidence| {
            (rule.provenance, rule.protocol, rule.port)
                == (Provenance::Manual, protocol, Some(port))
                && is_for_peer(rule, peer)
        };
        let (Some(policy), Some(protocol)) = (&self.model, port_protocol(protocol)) else {
            return false;
        };
        let endpoints = match policy.tier.layer {
            Layer::Network => self.endpoints(peer),
            Layer::Mesh => {
                vec![Endpoint::mesh_client(peer.identity.as_deref().unwrap_or_default())]
            }
        };
        let (direction, transport) =
            (learned_direction(direction), Transport::Port(protocol, port));
        if endpoints.is_empty() {
            return self.annotated.iter().any(is_added);
        }
        endpoints.iter().all(|endpoint| policy.allows(direction, endpoint, transport))
    }

    /// All endpoints that the peer may be; empty if unknown.
    fn endpoints(&self, peer: &PeerRef) -> Vec<Endpoint> {
        if let (Some(kind), Some(namespace), Some(name)) = (&peer.kind, &peer.namespace, &peer.name)
        {
            let workload = Workload::new(namespace.as_str(), kind.as_str(), name.as_str());
            return self.index.endpoints_of(&workload).unwrap_or_default();
        }
        if let (PeerType::Node, Some(name)) = (PeerType::from(&peer.kind), &peer.name) {
            return self.index.endpoint_of_node(name).into_iter().collect();
        }
        if PeerType::from(&peer.kind) == PeerType::NodePort || is_hidden(peer) {
            return vec![Endpoint::Unknown];
        }
        let addresses = peer.address.iter().chain(&peer.addresses);
        let endpoints: Result<Vec<Endpoint>, _> =
            addresses.map(|text| text.parse::<IpAddr>().map(Endpoint::Address)).collect();
        endpoints.unwrap_or_default()
    }
}

#[cfg(test)]
mod tests;
