//! Protect mode for a limited time: the agent returns to monitor mode unless a person confirms.

use netenf_api::metadata::{
    REVERT_AFTER_ANNOTATION, REVERT_AT_ANNOTATION, REVERT_RULES_ANNOTATION,
};

use super::resource::Resource;

/// Limits protect mode to `seconds`, or removes the limit. The agent's clock counts, from the moment
/// at which it enforces the policy.
pub fn set_time_limit(policy: &mut Resource, seconds: Option<i64>) {
    policy.set_annotation(REVERT_AT_ANNOTATION, None);
    policy.set_annotation(REVERT_RULES_ANNOTATION, None);
    policy.set_annotation(REVERT_AFTER_ANNOTATION, seconds.map(|seconds| format!("{seconds}s")));
}

/// Whether protect mode ends unless a person confirms it.
pub fn has_time_limit(policy: &Resource) -> bool {
    policy.annotation(REVERT_AFTER_ANNOTATION).or(policy.annotation(REVERT_AT_ANNOTATION)).is_some()
}
