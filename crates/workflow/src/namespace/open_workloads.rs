//! Names what a release leaves open. It changes no mode and no scope, so that takes another command.

use std::collections::BTreeSet;

use netenf_analysis::query::qualified_name;
use netenf_api::{Backend, Mode};
use netenf_learn::ClusterLookup as _;
use netenf_learn::wording::list_some;
use netenf_objects::Index;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::protection::{OpenReason, Phase, PodState, Protection, Scope};
use netenf_proposals::text::Subcommand;

use crate::message::{Level, UserMessage};
use crate::new_policy::directions;
use crate::promote::PromoteRequest;
use crate::store_view::StoreView;

/// The warnings about a namespace once it has the `new` policies of a release.
pub(super) fn warnings(
    store: &impl StoreView,
    namespace: &str,
    request: &PromoteRequest,
    new: &[Resource],
    index: &Index,
) -> Vec<UserMessage> {
    let objects = || store.objects_in(namespace).chain(new);
    let protection = Protection::of(namespace, objects());
    let backend = objects().next().map_or(Backend::Kubernetes, Resource::backend);
    let monitor = Subcommand::Promote.with([format!("namespace/{namespace}")]);
    let protect = advice!["to protect them, run ", monitor.clone().with(["--protect"])];
    let mut warnings = Vec::new();

    let goals = protection.goals();
    let unenforced = objects()
        .filter(|policy| goals.includes(policy) && policy.mode_in_force() == Some(Mode::Monitor));
    let unenforced: Vec<_> = unenforced.map(|policy| policy.key().name).collect();
    let phase = protection.phase();
    if !unenforced.is_empty() {
        let names = list_some(unenforced, 5);
        let warning = Level::Warning
            .message(format!("a release changes no mode, so these still block nothing: {names}"));
        let resume = advice!["to enforce them, run ", monitor.clone().with(["--resume"])];
        warnings.push(warning.with_hint(if phase == Phase::Suspended {
            resume
        } else {
            protect.clone()
        }));
    }

    let without_policy = without_policy(&protection, namespace, backend, index);
    if !without_policy.is_empty() {
        let names = list_some(without_policy, 5);
        let warning =
            Level::Warning.message(format!("these have no policy, and are open: {names}"));
        warnings.push(warning.with_hint(advice!["to monitor them, run ", monitor]));
    }

    let lacks_default_deny = backend == Backend::Kubernetes
        && !goals.are_chosen
        && protection.default_denies().count() < 2;
    if request.adds_default_deny && lacks_default_deny && phase == Phase::Protected {
        let text = "later workloads are open, because a release adds no default-deny";
        warnings.push(Level::Warning.message(text).with_hint(protect));
    }
    warnings
}

/// The lasting workloads that are open although nobody has chosen that.
fn without_policy(
    protection: &Protection<'_>,
    namespace: &str,
    backend: Backend,
    index: &Index,
) -> BTreeSet<String> {
    let (namespace, goals) = (namespace.into(), protection.goals());
    let open = index.workload_labels(&namespace).filter(|(workload, labels)| {
        let lacks_policy = directions(backend).iter().any(|direction| {
            let state = protection.state(labels, *direction);
            goals.of(*direction) == Scope::Workload
                && matches!(state, PodState::Open(OpenReason::LeftOpen | OpenReason::NoPolicy))
        });
        lacks_policy
            && !workload.is_short_lived()
            && !index.is_host_network(workload)
            && index.pod_group_of(workload).is_none()
    });
    open.map(|(workload, _)| qualified_name(workload)).collect()
}
