//! The conditions of a policy: is it valid, is it enforced, and does its name conflict with a
//! foreign object.

use netenf_api::{Backend, ConditionReason, ConditionType, Mode, Violation};

use super::{DesiredObject, PolicyState, StoredObject, policy_key};
use crate::condition::{ConditionStatus, ConditionUpdate};
use netenf_objects::enforcer::{Enforcer, resource_version};
use netenf_objects::istio::DryRunSupport;
use netenf_proposals::native_policy::NativePolicy;
use netenf_proposals::text::{describe_unexpected_denials, unexpected_denial_hint};

/// All conditions of the policy. `is_written` says that the stored native policy needs no change.
pub(super) fn conditions(
    state: &PolicyState<'_>,
    desired: &DesiredObject,
    stored: StoredObject<'_>,
    is_written: bool,
) -> Vec<ConditionUpdate> {
    vec![
        ready(state, desired, stored),
        enforced(state, desired, stored, is_written),
        conflict(state, desired, stored),
    ]
}

/// The condition of a policy with unexpected denials.
pub(super) fn degraded(violations: &[Violation]) -> Option<ConditionUpdate> {
    Some(ConditionUpdate {
        type_: ConditionType::Degraded,
        status: ConditionStatus::True,
        reason: ConditionReason::UnexpectedDenials,
        message: format!(
            "{}; {}",
            describe_unexpected_denials(violations)?,
            unexpected_denial_hint()
        ),
    })
}

/// The condition of a policy that blocks nothing because of another one.
pub(super) fn bypassed(other: &netenf_policy::PolicyObject) -> ConditionUpdate {
    ConditionUpdate {
        type_: ConditionType::Degraded,
        status: ConditionStatus::True,
        reason: ConditionReason::Bypassed,
        message: format!("{other} lets every pod pass this policy; narrow or delete it"),
    }
}

fn ready(
    state: &PolicyState<'_>,
    desired: &DesiredObject,
    stored: StoredObject<'_>,
) -> ConditionUpdate {
    let (status, reason, message) = match (desired, stored) {
        (DesiredObject::OtherBackend, _) => {
            (ConditionStatus::False, ConditionReason::OtherBackend, other_backend(state))
        }
        (DesiredObject::KeepStored { problem, reason }, _) => {
            (ConditionStatus::False, *reason, problem.clone())
        }
        (DesiredObject::Eased { problem, .. }, _) => {
            (ConditionStatus::False, ConditionReason::InvalidSpec, problem.clone())
        }
        (DesiredObject::Object(_), StoredObject::Foreign) => {
            (ConditionStatus::False, ConditionReason::ForeignObject, foreign(state))
        }
        (DesiredObject::Object(_), StoredObject::Absent | StoredObject::Own(_))
        | (DesiredObject::Absent, _) => match state.refusal {
            Some(error) => {
                (ConditionStatus::False, ConditionReason::Refused, refused(state, error))
            }
            None => (ConditionStatus::True, ConditionReason::Valid, "the spec is valid".to_owned()),
        },
    };
    ConditionUpdate { type_: ConditionType::Ready, status, reason, message }
}

fn enforced(
    state: &PolicyState<'_>,
    desired: &DesiredObject,
    stored: StoredObject<'_>,
    is_written: bool,
) -> ConditionUpdate {
    let kind = state.kind();
    let (status, reason, message) = match (desired, state.policy.mode_in_force()) {
        _ if state.policy.suspension().is_some() && (is_written || state.refusal.is_none()) => (
            ConditionStatus::False,
            ConditionReason::Suspended,
            format!(
                "suspended {}; {}",
                state.policy.suspension().unwrap_or_default(),
                monitoring(state, desired)
            ),
        ),
        (DesiredObject::OtherBackend, mode) => match (stored, mode) {
            (StoredObject::Own(_), Mode::Protect) => {
                (ConditionStatus::Unknown, ConditionReason::OtherBackend, other_backend(state))
            }
            // In monitor mode, the native policy is deleted.
            (StoredObject::Own(_), Mode::Monitor)
            | (StoredObject::Absent | StoredObject::Foreign, _) => {
                (ConditionStatus::False, ConditionReason::OtherBackend, other_backend(state))
            }
        },
        (_, Mode::Monitor) => {
            (ConditionStatus::False, ConditionReason::Monitoring, monitoring(state, desired))
        }
        (_, Mode::Protect) if stored == StoredObject::Foreign => {
            (ConditionStatus::False, ConditionReason::ForeignObject, foreign(state))
        }
        (DesiredObject::KeepStored { reason, .. }, Mode::Protect) => {
            (ConditionStatus::False, *reason, last(kind, stored, *reason))
        }
        (
            DesiredObject::Absent | DesiredObject::Object(_) | DesiredObject::Eased { .. },
            Mode::Protect,
        ) => match state.refusal {
            Some(error) => {
                (ConditionStatus::False, ConditionReason::Refused, refused(state, error))
            }
            None => match missing_nodes(state, is_written) {
                Some(nodes) => (ConditionStatus::Unknown, ConditionReason::WaitingForNodes, nodes),
                None => by_enforcer(state),
            },
        },
    };
    ConditionUpdate { type_: ConditionType::Enforced, status, reason, message }
}

/// Says which nodes have not acknowledged the native policy.
fn missing_nodes(state: &PolicyState<'_>, is_written: bool) -> Option<String> {
    let nodes = state.nodes?;
    let Some(native) = state.native.filter(|_| is_written) else {
        return Some("the nodes have not read the NetworkPolicy yet".to_owned());
    };
    let mut known = state.policy.status.iter().flat_map(|status| &status.conditions);
    let was_acknowledged = known.any(|condition| {
        condition.reason == ConditionReason::Protecting.as_str()
            && condition.observed_generation == state.policy.metadata.generation
    });
    nodes.describe_missing(resource_version(&native.metadata)?, was_acknowledged)
}

/// How violations are found while nothing is blocked.
fn monitoring(state: &PolicyState<'_>, desired: &DesiredObject) -> String {
    let source = match state.policy.spec.backend {
        Backend::Kubernetes => "the observed connections",
        Backend::Istio => "ztunnel's access log",
    };
    let kind = state.kind();
    let native = match desired {
        _ if state.stored() == StoredObject::Foreign => {
            format!("a {kind} of this name belongs to others, and stays in force")
        }
        DesiredObject::Object(_) => {
            format!(
                "the {kind} is a dry run, which every istiod and ztunnel of the cluster supports"
            )
        }
        DesiredObject::Absent
        | DesiredObject::Eased { .. }
        | DesiredObject::KeepStored { .. }
        | DesiredObject::OtherBackend => {
            format!("there is no {kind}")
        }
    };
    format!("the policy blocks nothing, and reports the violations in {source}; {native}")
}

fn by_enforcer(state: &PolicyState<'_>) -> (ConditionStatus, ConditionReason, String) {
    let kind = state.kind();
    let fix = match state.backend {
        Backend::Kubernetes => "install a network plugin that does",
        Backend::Istio => "add the pods to the mesh",
    };
    match state.enforcer {
        Enforcer::Present { name } => (
            ConditionStatus::True,
            ConditionReason::Protecting,
            format!("{name} enforces the {kind} of this policy"),
        ),
        Enforcer::Absent { why } => (
            ConditionStatus::False,
            ConditionReason::NoEnforcer,
            format!("nothing in the cluster enforces the {kind} ({why}); {fix}"),
        ),
        Enforcer::Unknown => (
            ConditionStatus::Unknown,
            ConditionReason::EnforcerUnknown,
            format!("no network plugin was found that is known to enforce the {kind}"),
        ),
    }
}

/// Reports a taken name in monitor mode too, before the policy is enforced.
fn conflict(
    state: &PolicyState<'_>,
    desired: &DesiredObject,
    stored: StoredObject<'_>,
) -> ConditionUpdate {
    let (status, reason, message) = match (desired, stored) {
        (
            DesiredObject::Absent
            | DesiredObject::Object(_)
            | DesiredObject::Eased { .. }
            | DesiredObject::KeepStored { .. },
            StoredObject::Foreign,
        ) => (ConditionStatus::True, ConditionReason::ForeignObject, foreign(state)),
        (DesiredObject::OtherBackend, _) | (_, StoredObject::Absent | StoredObject::Own(_)) => (
            ConditionStatus::False,
            ConditionReason::NameFree,
            format!("no other {} has this name", state.kind()),
        ),
    };
    ConditionUpdate { type_: ConditionType::Conflict, status, reason, message }
}

fn last(kind: &str, stored: StoredObject<'_>, reason: ConditionReason) -> String {
    let problem =
        if reason == ConditionReason::Unenforceable { "cannot be enforced" } else { "is invalid" };
    match stored {
        StoredObject::Own(own) if !own.is_dry_run() => {
            format!("the spec {problem}; the {kind} of the last valid spec stays in force")
        }
        StoredObject::Own(_) | StoredObject::Absent | StoredObject::Foreign => {
            format!("the spec {problem} and nothing is enforced")
        }
    }
}

fn other_backend(state: &PolicyState<'_>) -> String {
    format!(
        "the policy is for {}, but the agent enforces {}; delete the policy or create one for {}",
        state.policy.spec.backend, state.backend, state.backend
    )
}

fn refused(state: &PolicyState<'_>, error: &str) -> String {
    format!("the API server refused the {}: {error}; the agent tries again", state.kind())
}

fn foreign(state: &PolicyState<'_>) -> String {
    let key = policy_key(state.policy);
    let is_dry_run = state.native.is_some_and(NativePolicy::is_dry_run);
    let danger = match state.dry_run {
        DryRunSupport::Unknown if is_dry_run => {
            " and may deny connections, since this Istio may not support its dry run"
        }
        DryRunSupport::Unknown | DryRunSupport::Honoured => "",
    };
    format!(
        "{} {}/{} does not belong to this policy{danger}; rename or delete it",
        state.kind(),
        key.namespace,
        key.name
    )
}
