//! Finds policies and rules of Istio that need a proxy which their pods do not have.

use netenf_policy::{Action, Condition, Endpoint, Layer, MeshMode, Policy, Rule, Truth};

use super::Audit;
use super::enforcement::NOT_ENFORCED;
use crate::rule::WrittenRule;

/// Only a whole cluster shows which pods have which proxies.
pub(super) fn check(audit: &mut Audit<'_>) {
    let is_in_force = |policy: &Policy| policy.tier.layer == Layer::Mesh && !policy.is_staged;
    for policy in audit.policies().filter(|policy| is_in_force(policy)) {
        check_waypoints(audit, policy);
        check_sidecars(audit, policy);
    }
    for rule in audit.rules().filter(|rule| is_in_force(rule.policy)) {
        check_http_fields(audit, rule);
    }
}

fn check_waypoints(audit: &mut Audit<'_>, policy: &Policy) {
    let index = audit.cluster.index;
    let leaves = || policy.condition.iter().flat_map(|condition| condition.leaves());
    let services = leaves().filter_map(|leaf| {
        if let Condition::WaypointService(service) = leaf { service.split_once('/') } else { None }
    });
    let services: Vec<(&str, &str)> = services.collect();
    let has_waypoint = |(namespace, name): &(&str, &str)| {
        index.waypoint(&index.pod_in(&(*namespace).into()), Some(name)).is_some()
    };
    let names_gateway = leaves().any(|leaf| matches!(leaf, Condition::Waypoint(Some(_))));
    if !services.is_empty() && !names_gateway && !services.iter().any(has_waypoint) {
        let message = "a waypoint would enforce it, and none of its Services has one";
        let fix =
            "label the Service or its namespace with istio.io/use-waypoint, or select the pods";
        audit.add(NOT_ENFORCED, &policy.object, (message.to_owned(), fix.to_owned()));
    }
}

fn check_sidecars(audit: &mut Audit<'_>, policy: &Policy) {
    let cluster = audit.cluster;
    let is_ambient =
        |pod: &Endpoint| pod.as_pod().is_some_and(|pod| pod.traits.mesh == Some(MeshMode::Ambient));
    let needs_sidecar = policy.conditions().any(|leaf| *leaf == Condition::Mesh(MeshMode::Sidecar));
    if !needs_sidecar || cluster.subjects(policy).next().is_some() {
        return;
    }
    let mut parts = audit.policies().filter(|part| part.object.whole() == policy.object.whole());
    if cluster.pods(&policy.subject).any(|(_, pod)| is_ambient(&pod.endpoint))
        && parts.all(|part| cluster.subjects(part).next().is_none())
    {
        let message = "its pods have no sidecar, and ztunnel does not enforce it";
        audit.add(
            NOT_ENFORCED,
            &policy.object,
            (message.to_owned(), "attach it to a waypoint with targetRefs".to_owned()),
        );
    }
}

fn check_http_fields(audit: &mut Audit<'_>, rule: &WrittenRule<'_>) {
    if !rule.parts.iter().any(|part| part.is_for_requests()) {
        return;
    }
    let mut pods = audit.cluster.subjects(rule.policy).map(|(_, pod)| &pod.endpoint).peekable();
    let applies = |part: &Rule, pod| {
        part.subject_condition().is_none_or(|condition| condition.evaluate(pod) != Truth::No)
    };
    if pods.peek().is_none() || pods.any(|pod| rule.parts.iter().any(|part| applies(part, pod))) {
        return;
    }
    let verb = if rule.parts[0].action == Action::Deny { "denies" } else { "allows" };
    let message = format!("it {verb} nothing: its HTTP fields need a sidecar and an HTTP port");
    let fix = "remove the HTTP fields, or attach the policy to a waypoint with targetRefs";
    audit.add_for_rule(NOT_ENFORCED, rule, (message, fix.to_owned()));
}
