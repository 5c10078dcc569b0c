//! Keeps the copy of a policy for a hook from blocking more than the policy does.
//!
//! A sync creates such a copy anew, also while the namespace is suspended.

use netenf_api::metadata::{COPY_OF_ANNOTATION, SUSPENDED_ANNOTATION};
use netenf_api::{Mode, WorkloadNetworkPolicy};
use netenf_proposals::default_deny;
use netenf_proposals::lifecycle::Resource;

use crate::{ManagedObject, Step};

const CAUSE: &str = "because its original does not protect";

/// Suspends a copy while its original does not protect; until that exists, the default-deny counts.
/// `mode_of` gives the mode in force of a policy in the same namespace.
pub fn reconcile_hook_copy(
    policy: &WorkloadNetworkPolicy,
    mode_of: impl Fn(&str) -> Option<Mode>,
) -> Option<Step> {
    let original = policy.metadata.annotations.as_ref()?.get(COPY_OF_ANNOTATION)?;
    let mut copy = Resource::from(policy.clone());
    let mode = mode_of(original).or_else(|| mode_of(default_deny::name(copy.direction()?)));
    let cause = match (mode == Some(Mode::Protect), policy.suspension()) {
        (false, None) => Some(CAUSE.to_owned()),
        (true, Some(CAUSE)) => None,
        (_, _) => return None,
    };
    copy.set_annotation(SUSPENDED_ANNOTATION, cause);
    Some(Step::Replace(ManagedObject::CustomResource(copy)))
}

#[cfg(test)]
mod tests {
    use netenf_api::Backend;
    use rstest::rstest;

    use super::*;

    #[rstest]
    #[case::protecting(Some(Mode::Protect), None, None, None)]
    #[case::suspended(Some(Mode::Monitor), Some(Mode::Protect), None, Some(CAUSE))]
    #[case::new_workload(None, Some(Mode::Protect), None, None)]
    #[case::open_namespace(None, None, None, Some(CAUSE))]
    #[case::resumed(Some(Mode::Protect), None, Some(CAUSE), None)]
    #[case::by_a_person(Some(Mode::Protect), None, Some("by kim"), Some("by kim"))]
    fn a_copy_follows_its_original(
        #[case] original: Option<Mode>,
        #[case] default_deny: Option<Mode>,
        #[case] before: Option<&str>,
        #[case] after: Option<&str>,
    ) {
        let mut copy = Resource::from(crate::sample::policy(Backend::Kubernetes, Mode::Protect));
        copy.set_annotation(COPY_OF_ANNOTATION, Some("db".to_owned()));
        copy.set_annotation(SUSPENDED_ANNOTATION, before.map(str::to_owned));
        let mode_of = |name: &str| if name == "db" { original } else { default_deny };
        if let Some(Step::Replace(ManagedObject::CustomResource(written))) =
            reconcile_hook_copy(copy.as_policy().unwrap(), mode_of)
        {
            copy = written;
        }
        assert_eq!(copy.suspension(), after);
    }
}
