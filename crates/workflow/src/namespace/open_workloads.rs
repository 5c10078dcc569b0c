//! Names what a release, or the promotion of single workloads, leaves open.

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

/// What is open in a namespace once it has the `new` policies of a release.
pub(super) fn describe_after_release(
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
    let mut effects = Vec::new();

    let goals = protection.goals();
    let unenforced = objects()
        .filter(|policy| goals.includes(policy) && policy.mode_in_force() == Some(Mode::Monitor));
    let unenforced: Vec<_> = unenforced.map(|policy| policy.key().name).collect();
    let phase = protection.phase();
    if !unenforced.is_empty() {
        let names = list_some(unenforced, 5);
        let effect = Level::Info
            .message(format!("a release changes no mode, so these still block nothing: {names}"));
        let resume = advice!["to enforce them, run ", monitor.clone().with(["--resume"])];
        effects.push(effect.with_hint(if phase == Phase::Suspended {
            resume
        } else {
            protect.clone()
        }));
    }

    let without_policy = without_policy(&protection, namespace, backend, index);
    if !without_policy.is_empty() {
        let names = list_some(without_policy, 5);
        let effect = Level::Info.message(format!("these have no policy, and are open: {names}"));
        effects.push(effect.with_hint(advice!["to monitor them, run ", monitor]));
    }

    let lacks_default_deny = backend == Backend::Kubernetes
        && !goals.are_chosen
        && protection.default_denies().count() < 2;
    if !request.skips_default_deny && lacks_default_deny && phase == Phase::Protected {
        let text = "later workloads are open, because a release adds no default-deny";
        effects.push(Level::Info.message(text).with_hint(protect));
    }
    effects
}

/// Names the workloads that lack a policy among the `objects` of a namespace without a scope.
pub(super) fn describe_left_open(
    namespace: &str,
    objects: &[&Resource],
    index: &Index,
) -> Option<UserMessage> {
    let protection = Protection::of(namespace, objects.iter().copied());
    let open = without_policy(&protection, namespace, objects.first()?.backend(), index);
    open.first()?;

    let text = format!("these stay open in at least one direction: {}", list_some(open, 5));
    let command =
        Subcommand::Promote.with([&format!("namespace/{namespace}"), "--scope", "workload"]);
    Some(Level::Info.message(text).with_hint(advice!["to give each its policies, run ", command]))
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
