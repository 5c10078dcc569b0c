//! `--default-deny`: closes the namespaces whose workloads were protected one by one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netenf_analysis::query::qualified_name;
use netenf_analysis::recorded_traffic::{RecordedTraffic, subject};
use netenf_api::metadata::is_of_boundary;
use netenf_api::{Backend, Direction, Mode};
use netenf_learn::ClusterLookup as _;
use netenf_learn::wording::list_some;
use netenf_objects::Index;
use netenf_policy::Selector;
use netenf_proposals::default_deny::DefaultDeny;
use netenf_proposals::lifecycle::{Resource, Stored};

use super::is_default_deny;
use crate::message::{Level, RequestError};
use crate::new_policy::{self, Infrastructure};
use crate::own_policy::pods_of;
use crate::plan::Plan;
use crate::store_view::StoreView;
use crate::table::{Evaluation, workload_of};

/// Why a namespace gets no default-deny.
#[derive(Debug, thiserror::Error)]
enum Obstacle {
    #[error("the objects show none of its workloads")]
    NoWorkloads,
    #[error("{0} is not protected; promote it first, or its whole namespace")]
    Open(String),
    #[error("it has a boundary; promote the whole namespace with --scope workload")]
    Boundary,
    #[error("it would deny recorded connections of pods that do not run now")]
    Traffic,
    #[error(transparent)]
    AddedRules(#[from] RequestError),
}

/// Adds the default-deny of the namespaces of `selected` to a promotion, or offers it.
pub(crate) fn plan(
    store: &impl StoreView,
    selected: &[&Stored],
    traffic: &RecordedTraffic,
    is_requested: bool,
    plan: &mut Plan,
) {
    let infrastructure = Infrastructure::new(store, &traffic.index);
    let namespaces: BTreeSet<_> =
        selected.iter().map(|stored| stored.object.key().namespace).collect();
    let (mut policies, mut obstacles) = (Vec::new(), BTreeMap::new());
    for namespace in namespaces {
        let written = plan
            .objects()
            .filter(|object| object.metadata().namespace.as_ref() == Some(&namespace));
        let own =
            store.objects_in(&namespace).chain(written).filter(|object| !is_default_deny(object));
        let own: BTreeMap<_, _> = own.map(|object| (object.key().name, object)).collect();
        let open = |direction| open_workloads(store, &own, direction);
        match require_protected(&traffic.index, &namespace, &own)
            .and_then(|()| Ok(crate::migrate::refuse_added_rules(store, &namespace)?))
        {
            Ok(()) => {
                let goals = (Backend::Kubernetes, store.protection(&namespace).goals());
                policies.extend(super::changed(
                    store,
                    &namespace,
                    goals,
                    &infrastructure,
                    None,
                    open,
                ));
            }
            Err(obstacle) => drop(obstacles.insert(namespace, obstacle)),
        }
    }
    if !is_requested {
        return offer(&traffic.index, &policies, plan);
    }
    let all: Vec<_> = plan.objects().chain(&policies).collect();
    let questions = Evaluation::new(&all, store.objects(), traffic).table.questions();
    let denying = policies
        .iter()
        .map(Resource::key)
        .filter(|key| questions.iter().any(|row| row.is_denied_by(key)));
    obstacles.extend(denying.map(|key| (key.namespace, Obstacle::Traffic)));
    policies.retain(|policy| !obstacles.contains_key(&policy.key().namespace));
    let open: BTreeMap<_, _> =
        policies.iter().filter_map(super::of).flat_map(DefaultDeny::open_proposals).collect();
    if !open.is_empty() {
        let text = format!(
            "these directions have no policy, and stay open: {}",
            list_some(open.keys(), 20)
        );
        plan.warnings.push(Level::Warning.message(text));
    }
    super::write(store, policies, plan);
    plan.warnings.extend(obstacles.iter().map(|(namespace, cause)| {
        Level::Error.message(format!("no default-deny for {namespace}: {cause}"))
    }));
}

fn offer(index: &Index, policies: &[Resource], plan: &mut Plan) {
    let mut namespaces: BTreeSet<String> =
        policies.iter().map(|policy| policy.key().namespace).collect();
    for closing in
        index.policies().filter(|policy| policy.tier.isolates() && policy.subject.pods.is_empty())
    {
        namespaces.remove(closing.object.key().0);
    }
    if !namespaces.is_empty() && !plan.operations.is_empty() {
        plan.follow_ups.push(Level::Note.message(format!("each workload of {} has a policy in protect mode; repeat the command with --default-deny so that new ones are not open", list_some(namespaces, 3))));
    }
}

/// Fails unless the `objects` of a namespace protect all of its workloads.
fn require_protected(
    index: &Index,
    namespace: &str,
    objects: &BTreeMap<String, &Resource>,
) -> Result<(), Obstacle> {
    if objects.keys().any(|name| is_of_boundary(name)) {
        return Err(Obstacle::Boundary);
    }

    let protects = |object: &Resource| {
        object.mode_in_force() == Some(Mode::Protect)
            && object.backend() == Backend::Kubernetes
            && !pods_of(object).is_empty()
    };
    if let Some((name, _)) = objects.iter().find(|(_, object)| !protects(object)) {
        return Err(Obstacle::Open(name.clone()));
    }
    let selectors: BTreeSet<_> = objects.values().copied().map(pods_of).collect();
    let namespace = Arc::from(namespace);
    let mut workloads = index
        .workload_labels(&namespace)
        .filter(|(workload, _)| !index.is_host_network(workload))
        .peekable();
    workloads.peek().ok_or(Obstacle::NoWorkloads)?;
    match workloads.find(|(_, labels)| !selectors.iter().any(|own| own.matches(labels))) {
        Some((open, _)) => Err(Obstacle::Open(qualified_name(open))),
        None => Ok(()),
    }
}

/// The open workloads that have `policies` only for the other direction, by the name of the missing
/// one. No preflight has checked that direction.
fn open_workloads(
    store: &impl StoreView,
    policies: &BTreeMap<String, &Resource>,
    direction: Direction,
) -> BTreeMap<String, Selector> {
    let closed: BTreeSet<_> = policies
        .values()
        .copied()
        .filter(|policy| policy.direction() == Some(direction))
        .map(pods_of)
        .collect();
    let open = policies.values().filter(|policy| !closed.contains(&pods_of(policy))).filter_map(
        |policy| {
            let key = workload_of(&subject(policy))
                .map_or_else(|| policy.key(), |own| new_policy::key_for(&own, direction));
            let missing = new_policy::without_rules(
                key,
                Backend::Kubernetes,
                direction,
                policy.selector()?.clone(),
            );
            let is_closed = store.protection(&missing.key().namespace).denies_pods_of(&missing);
            (!is_closed).then(|| (missing.key().name, pods_of(policy)))
        },
    );
    open.collect()
}
