//! Finds policies and rules of Istio that need a proxy which their pods do not have.

use netenf_policy::{Action, Condition, Layer, Policy, Rule, Truth};

use super::Audit;
use super::enforcement::NOT_ENFORCED;
use crate::rule::WrittenRule;

/// Only a whole cluster shows which pods have which proxies.
pub(super) fn check(audit: &mut Audit<'_>) {
    let is_in_force = |policy: &Policy| policy.tier.layer == Layer::Mesh && !policy.is_staged;
    for policy in audit.policies().filter(|policy| is_in_force(policy)) {
        check_waypoints(audit, policy);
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
