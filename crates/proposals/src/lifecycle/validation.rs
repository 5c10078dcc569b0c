//! Checks the fields of a proposal or policy as the API server checks those of its native policy, so
//! that an object that a person edited is refused before it is promoted or exported.

use super::resource::Resource;
use crate::backend::Findings;

/// Checks the labels of `resource` and the body for its backend.
pub fn validate(resource: &Resource) -> Findings {
    let mut findings = Findings::default();
    for (key, value) in resource.metadata().labels.iter().flatten() {
        findings.label("metadata.labels", key, value);
    }
    if let Some(body) = resource.body() {
        body.validate(&mut findings);
    }
    findings
}

#[cfg(test)]
mod tests;
