//! Finds rules of a NetworkPolicy that do not do what they seem to, because of its `policyTypes`.

use k8s_openapi::api::networking::v1::NetworkPolicySpec;
use netenf_policy::Direction;

use super::field::{Diagnostics, Problem};
use crate::diagnostic::Effect;

/// Reports rules for a direction that the policy does not isolate, and a direction that it isolates
/// only by default.
pub(super) fn check(spec: &NetworkPolicySpec, diagnostics: &mut Diagnostics) {
    let types = spec.policy_types.as_deref().unwrap_or_default();
    let has_type = |name: &str| types.iter().any(|one| one == name);
    let is_known = types.iter().all(|one| one == "Ingress" || one == "Egress");
    let sides = [
        (Direction::Ingress, spec.ingress.as_ref().map(Vec::is_empty)),
        (Direction::Egress, spec.egress.as_ref().map(Vec::is_empty)),
    ];
    for (direction, is_empty) in sides {
        let (field, name) = match direction {
            Direction::Ingress => ("spec.ingress", "Ingress"),
            Direction::Egress => ("spec.egress", "Egress"),
        };
        // Without types, ingress is always isolated, and egress if there are egress rules.
        let is_default =
            types.is_empty() && (direction == Direction::Ingress || is_empty == Some(false));
        let Some(is_empty) = is_empty.filter(|_| is_known && !has_type(name) && !is_default) else {
            continue;
        };
        let what = if is_empty { "is empty and denies nothing" } else { "has no effect" };
        let problem = Problem {
            path: field.to_owned(),
            what: format!("{what}, because policyTypes does not contain {name}"),
        };
        let fix = format!("add {name} to policyTypes, or remove this field");
        diagnostics.add(&problem, Effect::IdleRules, &fix);
    }
    if types.is_empty()
        && spec.ingress.is_none()
        && spec.egress.as_ref().is_some_and(|it| !it.is_empty())
    {
        let problem = Problem {
            path: "spec.policyTypes".to_owned(),
            what: "is missing, so the policy also denies all ingress".to_owned(),
        };
        diagnostics.report(&problem, "add policyTypes: [Egress] if it is for egress only");
    }
}

#[cfg(test)]
mod tests;
