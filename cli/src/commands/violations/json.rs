//! The output of `violations` as JSON and YAML.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_analysis::violation_list::ListedViolation;
use netenf_api::Violation;
use netenf_workflow::ConnectionKey;
use serde::Serialize;

use super::connection_of;
use crate::output::Items;

/// A violation of one of our policies, or a denial by a policy of others.
#[derive(Serialize)]
pub(super) struct ViolationJson<'a> {
    #[serde(flatten)]
    violation: &'a Violation,
    connection: String,
    policy: PolicyName,
    #[serde(skip_serializing_if = "Option::is_none")]
    acknowledged: Option<AcknowledgedJson<'a>>,
    /// False or absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    ours: Option<bool>,
}

/// Both are null if it is not known which policy denies.
#[derive(Serialize)]
struct PolicyName {
    namespace: Option<String>,
    name: Option<String>,
}

#[derive(Serialize)]
struct AcknowledgedJson<'a> {
    reason: &'a str,
    at: &'a Time,
    by: Option<&'a str>,
}

/// The violations with the names of their policies, and the denials by policies of others.
pub(super) fn list<'a>(
    entries: &'a [ListedViolation<'_>],
    denials: &'a [Violation],
) -> Items<ViolationJson<'a>> {
    let ours = entries.iter().map(|entry| {
        let key = entry.policy.object.key();
        ViolationJson {
            violation: &entry.violation,
            connection: connection_of(entry).id(),
            policy: PolicyName { namespace: Some(key.namespace), name: Some(key.name) },
            acknowledged: entry.acknowledged.map(|acknowledged| AcknowledgedJson {
                reason: &acknowledged.reason,
                at: &acknowledged.acknowledged_at,
                by: acknowledged.acknowledged_by.as_deref(),
            }),
            ours: None,
        }
    });
    let others = denials.iter().map(|denial| {
        let by = denial.decided_by.as_ref();
        ViolationJson {
            violation: denial,
            connection: ConnectionKey::of_denial(denial).id(),
            policy: PolicyName {
                namespace: by.and_then(|by| by.namespace.clone()),
                name: by.and_then(|by| by.name.clone()),
            },
            acknowledged: None,
            ours: Some(false),
        }
    });
    Items { items: ours.chain(others).collect() }
}
