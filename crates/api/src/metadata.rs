//! Labels, annotations and the field manager that netenf uses on Kubernetes objects.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ManagedFieldsEntry, ObjectMeta};

/// Label on a proposal: promotes it to a policy in this mode.
pub const PROMOTE_LABEL: &str = "networkenforcer.kubewarden.io/promote";

/// Label on a policy: the name of the proposal that it was promoted from.
pub const PROMOTED_FROM_LABEL: &str = "networkenforcer.kubewarden.io/promoted-from";

/// Prefix of an annotation on a policy that acknowledges a violation: the violation ID follows, the
/// value is the reason.
pub const ACKNOWLEDGE_ANNOTATION_PREFIX: &str = "networkenforcer.kubewarden.io/acknowledge-";

/// Annotation on a proposal or policy: changes to its status that a user asks the agent to make.
pub const DECISIONS_ANNOTATION: &str = "networkenforcer.kubewarden.io/decisions";

/// Annotation on a policy: limits protect mode to a duration such as `10m`. The agent replaces it
/// with [`REVERT_AT_ANNOTATION`].
pub const REVERT_AFTER_ANNOTATION: &str = "networkenforcer.kubewarden.io/revert-after";

/// Annotation on a policy: the time at which the agent returns it to monitor mode. Removing it
/// confirms protect mode.
pub const REVERT_AT_ANNOTATION: &str = "networkenforcer.kubewarden.io/revert-at";

/// Annotation in a manifest: limits protect mode to a duration such as `600s`, after which the agent
/// suspends the policy. Removing it confirms protect mode.
pub const TRIAL_ANNOTATION: &str = "networkenforcer.kubewarden.io/trial";

/// Annotation on a policy: the time at which the agent began the trial of [`TRIAL_ANNOTATION`].
pub const TRIAL_STARTED_ANNOTATION: &str = "networkenforcer.kubewarden.io/trial-started";

/// Annotation in a manifest: the peers that some of its rules stand for, as JSON, where the spec does
/// not show that.
pub const RULES_FOR_ANNOTATION: &str = "networkenforcer.kubewarden.io/rules-for";

/// Annotation on the copy of a policy that is applied before a hook: the name of that policy.
pub const COPY_OF_ANNOTATION: &str = "networkenforcer.kubewarden.io/copy-of";

/// Ends the name of such a copy.
pub const HOOK_SUFFIX: &str = "-hook";

/// Annotation on a policy with a time limit: the evidence of pruned rules as JSON. At the limit the
/// agent restores these rules, and keeps the mode.
pub const REVERT_RULES_ANNOTATION: &str = "networkenforcer.kubewarden.io/revert-rules";

/// Annotation on a policy: the time and the cause of the agent's last revert, for its history.
pub const REVERTED_ANNOTATION: &str = "networkenforcer.kubewarden.io/reverted";

/// Annotation on an egress policy: with `true`, Cilium's DNS proxy sees the lookups of its pods in
/// monitor mode too, as long as an outside server is undecided or allowed by its name.
pub const DNS_PROXY_ANNOTATION: &str = "networkenforcer.kubewarden.io/dns-proxy";

/// Annotation on a policy: it is not enforced, whatever its mode. The value says since when, and why.
pub const SUSPENDED_ANNOTATION: &str = "networkenforcer.kubewarden.io/suspended";

/// Label on a native policy that the agent wrote. Unlike its owner reference, it survives a restore.
pub const MANAGED_LABEL: &str = "networkenforcer.kubewarden.io/managed";

/// Annotation on a proposal: with `true`, the command line promotes it only by name.
pub const IGNORED_ANNOTATION: &str = "networkenforcer.kubewarden.io/ignored";

/// Label on a revision: a hash of the name of its proposal or policy.
pub const HISTORY_LABEL: &str = "networkenforcer.kubewarden.io/history";

/// Label on a revision: with `true`, its author may not change what is enforced.
pub const BY_REVIEWER_LABEL: &str = "networkenforcer.kubewarden.io/by-reviewer";

/// Label on a `NetworkPolicy` or `AuthorizationPolicy` that `kubectl netenf export` wrote.
pub const EXPORTED_LABEL: &str = "networkenforcer.kubewarden.io/exported";

/// Label on a proposal or on any policy that was derived from manifests.
pub const DERIVED_LABEL: &str = "networkenforcer.kubewarden.io/derived";

/// Label on a derived policy for an application: its name. Workloads with a policy in protect mode are
/// taken out of a `NetworkPolicy` with this label.
pub const APPLICATION_LABEL: &str = "networkenforcer.kubewarden.io/application";

/// Annotation on a derived native policy: the declared connections for which it has no rule.
pub const UNCOVERED_ANNOTATION: &str = "networkenforcer.kubewarden.io/uncovered";

/// Annotation on a `NetworkPolicy`: extended rules as JSON, which our node agents enforce with it.
pub const EXTENDED_RULES_ANNOTATION: &str = "networkenforcer.kubewarden.io/extended-rules";

/// Ends the name of a policy's `ApplicationNetworkPolicy`, which must differ from that of its `NetworkPolicy`.
pub const COMPANION_SUFFIX: &str = "-names";

/// The name of a namespace's default-deny for egress.
pub const DEFAULT_DENY_EGRESS: &str = "new-workloads-egress";

/// The name of a namespace's default-deny for ingress.
pub const DEFAULT_DENY_INGRESS: &str = "new-workloads-ingress";

/// The name of a namespace's boundary for egress.
pub const BOUNDARY_EGRESS: &str = "namespace-boundary-egress";

/// The name of a namespace's boundary for ingress.
pub const BOUNDARY_INGRESS: &str = "namespace-boundary-ingress";

/// Begins the name of a boundary, and those of its exceptions for single workloads.
pub const BOUNDARY_PREFIX: &str = "namespace-boundary-";

/// The names of the policies that select every pod of their namespace.
pub const NAMESPACE_POLICIES: [&str; 4] =
    [DEFAULT_DENY_EGRESS, DEFAULT_DENY_INGRESS, BOUNDARY_EGRESS, BOUNDARY_INGRESS];

/// Annotation on a default-deny: with `workload`, a person has chosen that scope for its direction.
pub const SCOPE_ANNOTATION: &str = "networkenforcer.kubewarden.io/scope";

/// Follows the name of a default-deny or a boundary in those of its further native policies.
pub const PART_INFIX: &str = "-part-";

/// Annotation on a default-deny: the pod selectors of demoted and ignored proposals, by name, as JSON.
pub const LEFT_OPEN_ANNOTATION: &str = "networkenforcer.kubewarden.io/left-open";

/// Annotation on a policy: the connections of other workloads than its own that stay blocked, each
/// with its reason, as JSON.
pub const KEPT_BLOCKED_ANNOTATION: &str = "networkenforcer.kubewarden.io/kept-blocked";

/// Annotation on a policy: the custom resources that do not stop a release in its namespace although
/// their pods are unknown, as `KIND.GROUP` with commas between them.
pub const ACCEPTED_KINDS_ANNOTATION: &str = "networkenforcer.kubewarden.io/accepted-kinds";

/// Annotation on a policy: the Services of other namespaces that its team wants the agent to describe,
/// as `NAMESPACE/NAME` with commas between them.
pub const WANTED_SERVICES_ANNOTATION: &str = "networkenforcer.kubewarden.io/wanted-services";

/// Annotation on a workload: the peers that connect to it.
pub const INTENT_FROM_ANNOTATION: &str = "networkenforcer.kubewarden.io/intent-from";

/// Annotation on a workload: the peers that it connects to.
pub const INTENT_TO_ANNOTATION: &str = "networkenforcer.kubewarden.io/intent-to";

/// Scheduling gate of a pod, which the agent removes when the pod's policies are in force.
pub const SCHEDULING_GATE: &str = "networkenforcer.kubewarden.io/policy-ready";

/// Annotation on a pod with [`SCHEDULING_GATE`]: the names of the policies that it waits for.
pub const WAIT_FOR_ANNOTATION: &str = "networkenforcer.kubewarden.io/wait-for";

/// Annotation on an `AuthorizationPolicy`: with `true`, Istio reports denials instead of enforcing
/// them. Some versions ignore it and enforce the policy.
pub const ISTIO_DRY_RUN_ANNOTATION: &str = "istio.io/dry-run";

/// Annotation on the agent's Lease: the source of flows, and the time up to which its observations
/// are written.
pub const LEARNED_UNTIL_ANNOTATION: &str = "networkenforcer.kubewarden.io/learned-until";

/// Annotation on the table of neighbors: the version of the agent, for teams that may not read its Lease.
pub const AGENT_VERSION_ANNOTATION: &str = "networkenforcer.kubewarden.io/agent-version";

/// The agent's field manager for server-side apply.
pub const FIELD_MANAGER: &str = "netenf-agent";

/// The field managers of Argo CD.
pub const ARGO_CD_MANAGERS: [&str; 2] = ["argocd-controller", "argocd-application-controller"];

/// The field managers of Flux.
pub const FLUX_MANAGERS: [&str; 2] = ["kustomize-controller", "helm-controller"];

/// Removes the managed fields, except those of `own`. Of Argo CD and Flux only the names stay, which show
/// that the object comes from Git.
pub fn trim_managed_fields(metadata: &mut ObjectMeta, own: Option<&str>) {
    let Some(entries) = &mut metadata.managed_fields else { return };
    entries.retain_mut(|entry| {
        let manager = entry.manager.as_deref().unwrap_or_default();
        if !ARGO_CD_MANAGERS.contains(&manager) && !FLUX_MANAGERS.contains(&manager) {
            return Some(manager) == own;
        }
        *entry =
            ManagedFieldsEntry { manager: entry.manager.take(), ..ManagedFieldsEntry::default() };
        true
    });
}

/// The annotation that acknowledges the violation `id`.
pub fn acknowledge_annotation(id: &str) -> String {
    format!("{ACKNOWLEDGE_ANNOTATION_PREFIX}{id}")
}

/// The violation id that an annotation acknowledges.
pub fn acknowledged_violation_id(annotation: &str) -> Option<&str> {
    annotation.strip_prefix(ACKNOWLEDGE_ANNOTATION_PREFIX)
}

/// The default-deny or the boundary that has this name, or a part with this name.
pub fn namespace_policy_of(name: &str) -> Option<&'static str> {
    NAMESPACE_POLICIES.into_iter().find(|own| {
        name.strip_prefix(own).is_some_and(|rest| rest.is_empty() || rest.starts_with(PART_INFIX))
    })
}

/// The default-deny that has this name, or a part with this name.
pub fn default_deny_of(name: &str) -> Option<&'static str> {
    namespace_policy_of(name).filter(|own| !is_of_boundary(own))
}

/// Whether it is the name of a boundary, or of one of its parts or exceptions.
pub fn is_of_boundary(name: &str) -> bool {
    name.starts_with(BOUNDARY_PREFIX)
}

/// Whether it is a name that the policy of a workload can have.
pub fn is_of_workload(name: &str) -> bool {
    !is_of_boundary(name) && namespace_policy_of(name).is_none()
}

#[cfg(test)]
mod tests;
