//! Promotes a proposal to a policy, and changes the mode of a policy.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use netenf_api::{
    GROUP, Mode, WorkloadNetworkPolicy, WorkloadNetworkPolicyProposal, WorkloadNetworkPolicyStatus,
    metadata,
};
use netenf_learn::name::short_hash;

use super::body;
use super::refusal::{Refusal, RefusalReason};
use super::resource::Resource;
use crate::condition;

/// Whether an object without rules may be switched to protect, which denies all traffic.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum DenyAll {
    /// It is refused.
    #[default]
    Refuse,
    /// It is accepted, because a person confirmed it.
    Accept,
}

/// Keys, or prefixes of keys, with which kubectl and delivery tools mark the objects that they apply.
/// They would be wrong on another object.
const TOOL_KEYS: &[&str] = &[
    "kubectl.kubernetes.io/last-applied-configuration",
    "argocd.argoproj.io/tracking-id",
    "argocd.argoproj.io/instance",
    "kustomize.toolkit.fluxcd.io/",
    "helm.toolkit.fluxcd.io/",
    "meta.helm.sh/",
];

/// The most characters of a label's value.
const MAX_LABEL_LENGTH: usize = 63;

/// Promotes `proposal` to a policy in `mode`; `existing` is the policy with the same name, if there
/// is one.
pub fn promote(
    proposal: &WorkloadNetworkPolicyProposal,
    mode: Mode,
    existing: Option<&WorkloadNetworkPolicy>,
    deny_all: DenyAll,
) -> Result<WorkloadNetworkPolicy, Refusal> {
    let resource = Resource::from(proposal.clone());
    check(&resource, mode, existing, deny_all)
        .map_err(|reason| Refusal::new("promote", resource.key(), reason))?;
    let mut policy = WorkloadNetworkPolicy {
        metadata: carried_metadata(&proposal.metadata),
        spec: proposal.spec.to_policy_spec(mode),
        status: status(proposal),
    };
    let name = proposal.metadata.name.as_deref().unwrap_or_default();
    let labels = policy.metadata.labels.get_or_insert_default();
    labels.insert(metadata::PROMOTED_FROM_LABEL.to_owned(), promoted_from(name));
    Ok(policy)
}

/// Whether an interrupted promotion to `policy` left `proposal` over.
pub fn is_leftover(
    proposal: &WorkloadNetworkPolicyProposal,
    policy: &WorkloadNetworkPolicy,
) -> bool {
    let from = policy
        .metadata
        .labels
        .as_ref()
        .and_then(|labels| labels.get(metadata::PROMOTED_FROM_LABEL));
    proposal.metadata.namespace == policy.metadata.namespace
        && proposal.metadata.name == policy.metadata.name
        && from.is_some()
        && from.cloned() == proposal.metadata.name.as_deref().map(promoted_from)
}

/// The value of the label `promoted-from`, which shows that a policy was promoted and not written
/// by hand. A label has at most 63 characters and a name up to 253, so a longer name is shortened
/// and gets a hash. Nothing is looked up by this label, since both objects have the same name.
fn promoted_from(name: &str) -> String {
    if name.len() <= MAX_LABEL_LENGTH {
        return name.to_owned();
    }
    let hash = short_hash(name);
    let cut: String = name.chars().take(MAX_LABEL_LENGTH - hash.len() - 1).collect();
    format!("{}-{hash}", cut.trim_end_matches(['.', '-']))
}

/// Changes the mode of a policy. Acknowledgements are kept, and record the mode in which they were
/// given. Only protect mode needs a valid policy: it must always be possible to stop blocking.
pub fn set_mode(
    policy: &WorkloadNetworkPolicy,
    mode: Mode,
    deny_all: DenyAll,
) -> Result<WorkloadNetworkPolicy, Refusal> {
    if mode == Mode::Protect {
        let resource = Resource::from(policy.clone());
        check_rules(&resource, mode, deny_all)
            .map_err(|reason| Refusal::new("change the mode of", resource.key(), reason))?;
    }
    let mut policy = policy.clone();
    let old = std::mem::replace(&mut policy.spec.mode, mode);
    record_previous_mode(&mut policy, old);
    Ok(policy)
}

/// Records in the acknowledgements that they were given in mode `old`.
pub(super) fn record_previous_mode(policy: &mut WorkloadNetworkPolicy, old: Mode) {
    let mode = policy.spec.mode;
    let Some(status) = policy.status.as_mut().filter(|_| old != mode) else { return };
    for acknowledged in &mut status.acknowledged_violations {
        // Nothing is recorded once the policy is back in the mode of the acknowledgement.
        let is_back = acknowledged.previous_mode == Some(mode);
        acknowledged.previous_mode = (!is_back).then_some(old);
    }
}

/// Metadata for the object that replaces another: only the labels and annotations that a person
/// wrote.
pub(super) fn carried_metadata(metadata: &ObjectMeta) -> ObjectMeta {
    ObjectMeta {
        name: metadata.name.clone(),
        namespace: metadata.namespace.clone(),
        labels: written_by_person(metadata.labels.as_ref()),
        annotations: written_by_person(metadata.annotations.as_ref()),
        ..ObjectMeta::default()
    }
}

fn check(
    resource: &Resource,
    mode: Mode,
    existing: Option<&WorkloadNetworkPolicy>,
    deny_all: DenyAll,
) -> Result<(), RefusalReason> {
    if let Some(policy) = existing {
        let is_leftover = resource.as_proposal().is_some_and(|own| is_leftover(own, policy));
        return Err(if is_leftover {
            RefusalReason::AlreadyPromoted
        } else {
            RefusalReason::PolicyExists
        });
    }
    check_rules(resource, mode, deny_all)
}

fn check_rules(resource: &Resource, mode: Mode, deny_all: DenyAll) -> Result<(), RefusalReason> {
    body::check_fields(resource)?;
    match (mode, deny_all) {
        (Mode::Protect, DenyAll::Refuse) if !body::has_rules(resource) => {
            Err(RefusalReason::NoRules)
        }
        (Mode::Monitor | Mode::Protect, DenyAll::Refuse | DenyAll::Accept) => Ok(()),
    }
}

/// The parts of the status that also apply to the policy.
fn status(proposal: &WorkloadNetworkPolicyProposal) -> Option<WorkloadNetworkPolicyStatus> {
    let status = proposal.status.as_ref()?;
    Some(WorkloadNetworkPolicyStatus {
        conditions: condition::transferable(&status.conditions),
        selector: status.selector.clone(),
        rules: status.rules.clone(),
        uncovered: status.uncovered.clone(),
        learned_since: status.learned_since.clone(),
        learned_until: status.learned_until.clone(),
        last_new_rule: status.last_new_rule.clone(),
        gaps: status.gaps.clone(),
        ..WorkloadNetworkPolicyStatus::default()
    })
}

fn written_by_person(
    entries: Option<&BTreeMap<String, String>>,
) -> Option<BTreeMap<String, String>> {
    let kept: BTreeMap<String, String> = entries?
        .iter()
        .filter(|(key, _)| !is_ours(key) && !is_of_tool(key))
        .map(|(key, value)| (key.clone(), value.clone()))
        .collect();
    (!kept.is_empty()).then_some(kept)
}

fn is_ours(key: &str) -> bool {
    key.split_once('/').is_some_and(|(prefix, _)| prefix == GROUP)
}

pub(crate) fn is_of_tool(key: &str) -> bool {
    TOOL_KEYS.iter().any(|known| match known.strip_suffix('/') {
        Some(prefix) => key.split_once('/').is_some_and(|(own, _)| own == prefix),
        None => key == *known,
    })
}

#[cfg(test)]
mod tests;
