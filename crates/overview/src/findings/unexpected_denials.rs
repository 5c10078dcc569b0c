//! Finds our policies under which the enforcer denied what a rule allows.

use netenf_api::DecidingPolicy;
use netenf_policy::PolicyObject;
use netenf_proposals::lifecycle::ResourceKind;
use netenf_proposals::render;
use netenf_proposals::text::{describe_unexpected_denials, unexpected_denial_hint};

use super::Audit;
use crate::report::{Check, Severity};

pub(super) fn check(audit: &mut Audit<'_>) {
    let cluster = audit.cluster;
    let recorded: Vec<_> =
        cluster.input.denials.iter().filter(|denial| denial.is_unexpected()).collect();
    for resource in cluster.input.context.resources {
        let key = resource.key();
        let is_named = |by: &DecidingPolicy| {
            (by.namespace.as_ref(), by.name.as_ref(), key.kind)
                == (Some(&key.namespace), Some(&key.name), ResourceKind::Policy)
        };
        let recorded = recorded
            .iter()
            .copied()
            .filter(|denial| denial.decided_by.as_ref().is_some_and(is_named));
        let violations: Vec<_> = recorded.chain(resource.violations()).cloned().collect();
        let Some(message) = describe_unexpected_denials(&violations) else { continue };
        if !cluster.input.reports(Some(&key.namespace)) {
            continue;
        }
        let subject = violations.first().and_then(|violation| {
            let direction = render::learned_direction(violation.direction);
            let (subject, _) = direction.subject_and_peer(&violation.source, &violation.dest);
            cluster.position(&render::learned_peer(subject).workload()?)
        });
        let object =
            PolicyObject::namespaced(ResourceKind::Policy.as_str(), &key.namespace, &key.name);
        let texts = (message, unexpected_denial_hint().to_string());
        audit
            .add((Check::UnexpectedDenial, Severity::High), &object, texts)
            .workloads
            .extend(subject);
    }
}
