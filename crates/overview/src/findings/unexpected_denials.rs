//! Finds our policies under which the enforcer denied what a rule allows.

use netenf_policy::PolicyObject;
use netenf_proposals::lifecycle::ResourceKind;
use netenf_proposals::render;
use netenf_proposals::text::{UNEXPECTED_DENIAL_HINT, describe_unexpected_denials};

use super::Audit;
use crate::report::{Check, Severity};

pub(super) fn check(audit: &mut Audit<'_>) {
    let cluster = audit.cluster;
    for resource in cluster.input.context.resources {
        let Some(message) = describe_unexpected_denials(resource.violations()) else { continue };
        let key = resource.key();
        if !cluster.input.reports(Some(&key.namespace)) {
            continue;
        }
        let subject = resource.violations().first().and_then(|violation| {
            let direction = render::learned_direction(violation.direction);
            let (subject, _) = direction.subject_and_peer(&violation.source, &violation.dest);
            cluster.position(&render::learned_peer(subject).workload()?)
        });
        let object =
            PolicyObject::namespaced(ResourceKind::Policy.as_str(), &key.namespace, &key.name);
        let texts = (message, UNEXPECTED_DENIAL_HINT.to_owned());
        audit
            .add((Check::UnexpectedDenial, Severity::High), &object, texts)
            .workloads
            .extend(subject);
    }
}
