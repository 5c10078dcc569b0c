//! The policies that deny the traffic of a namespace's future workloads.
//!
//! They leave out the workloads that exist. Otherwise one that is demoted or suspended would lose its
//! rules, stay isolated, and be cut off.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use k8s_openapi::api::networking::v1::NetworkPolicySpec;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_analysis::denied_traffic::find_denied;
use netenf_analysis::query::qualified_name;
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::{
    Backend, Direction, Mode, WorkloadNetworkPolicy, WorkloadNetworkPolicyProposalSpec,
};
use netenf_learn::ClusterLookup as _;
use netenf_learn::wording::list_some;
use netenf_objects::{Index, translation};
use netenf_policy::{Operator, Requirement, Selector};
use netenf_proposals::lifecycle::{Change, Resource, ResourceKey, Stored, Verb, has_rules};
use netenf_proposals::render;

use crate::message::Level;
use crate::plan::Plan;

use crate::store_view::StoreView;

const POLICIES: [(&str, Direction); 2] =
    [("new-workloads-egress", Direction::Egress), ("new-workloads-ingress", Direction::Ingress)];

/// The labels that name one workload, the best one last.
const NAME_LABELS: [&str; 3] = ["app.kubernetes.io/component", "app", "app.kubernetes.io/name"];

/// Why a namespace gets no default-deny.
#[derive(Debug, thiserror::Error)]
enum Obstacle {
    #[error("the objects show none of its workloads")]
    NoWorkloads,
    #[error("{0} is not protected; promote it first, a job after learn --subjects all")]
    Open(String),
    #[error("it would deny recorded connections of pods that do not run now")]
    Traffic,
}

/// Whether the object is one of these policies.
pub(crate) fn is_default_deny(object: &Resource) -> bool {
    !has_rules(object)
        && POLICIES.iter().any(|(name, _)| object.metadata().name.as_deref() == Some(name))
}

/// Adds the default-deny of the namespaces of `selected` to a promotion, or offers it.
pub(crate) fn plan(
    store: &impl StoreView,
    selected: &[&Stored],
    traffic: &RecordedTraffic,
    is_requested: bool,
    plan: &mut Plan,
) {
    let mut namespaces: BTreeMap<String, BTreeMap<String, &Resource>> =
        selected.iter().map(|stored| (stored.object.key().namespace, BTreeMap::new())).collect();
    for object in store
        .objects()
        .iter()
        .map(|stored| &stored.object)
        .chain(plan.objects())
        .filter(|object| !is_default_deny(object))
    {
        let key = object.key();
        if let Some(own) = namespaces.get_mut(&key.namespace) {
            own.insert(key.name, object);
        }
    }
    let (mut policies, mut obstacles) = (Vec::new(), BTreeMap::new());
    for (namespace, objects) in namespaces {
        match other_pods(&traffic.index, &namespace, &objects) {
            Ok(pods) => {
                policies.extend(POLICIES.map(|kind| policy(store, &namespace, kind, &pods)));
            }
            Err(obstacle) => drop(obstacles.insert(namespace, obstacle)),
        }
    }
    policies.retain(|policy| {
        store.find(&policy.key()).is_none_or(|stored| !stored.object.has_same_spec(policy))
    });
    if !is_requested {
        return offer(&traffic.index, &policies, plan);
    }
    let (denied, _) = find_denied(store.objects(), &policies.iter().collect::<Vec<_>>(), traffic);
    obstacles.extend(denied.into_iter().map(|denied| (denied.policy.0, Obstacle::Traffic)));
    for policy in
        policies.into_iter().filter(|policy| !obstacles.contains_key(&policy.key().namespace))
    {
        let key = policy.key();
        if let Some(stored) = store.find(&key) {
            plan.replace(store, stored, policy, Verb::Promote, "default-deny");
        } else {
            plan.record(store, policy.clone(), Verb::Promote, "default-deny");
            plan.operations.push(Change::Create(policy));
        }
        plan.add_result(
            key,
            "denies the traffic of new workloads, and leaves the present ones as they are",
        );
    }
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

/// Selects the pods that none of the `objects` of a namespace is for.
fn other_pods(
    index: &Index,
    namespace: &str,
    objects: &BTreeMap<String, &Resource>,
) -> Result<LabelSelector, Obstacle> {
    let selector = |object: &&Resource| {
        let protects = object.mode_in_force() == Some(Mode::Protect)
            && object.backend() == Backend::Kubernetes
            && POLICIES.iter().all(|(name, _)| object.key().name != *name);
        let selector = object.selector().map(|own| translation::selector(own).0);
        selector
            .filter(|own| protects && !own.labels.is_empty())
            .ok_or_else(|| Obstacle::Open(object.key().name))
    };
    let selectors = objects.values().map(selector).collect::<Result<BTreeSet<_>, _>>()?;
    let namespace = Arc::from(namespace);
    let mut workloads = index
        .workload_labels(&namespace)
        .filter(|(workload, _)| !index.is_host_network(workload))
        .peekable();
    workloads.peek().ok_or(Obstacle::NoWorkloads)?;
    if let Some((open, _)) =
        workloads.find(|(_, labels)| !selectors.iter().any(|own| own.matches(labels)))
    {
        return Err(Obstacle::Open(qualified_name(open)));
    }
    let mut excluded = BTreeMap::<&str, BTreeSet<&str>>::new();
    let rank = |(key, value): &(&str, &str)| {
        let others = selectors.iter().filter(|own| own.labels.value(key) != Some(value)).count();
        (others, NAME_LABELS.iter().position(|name| name == key))
    };
    for (key, value) in selectors.iter().filter_map(|own| own.labels.iter().max_by_key(rank)) {
        excluded.entry(key).or_default().insert(value);
    }
    let requirements = excluded.into_iter().map(|(key, values)| Requirement {
        key: key.into(),
        operator: Operator::NotIn(values.into_iter().map(Arc::from).collect()),
    });
    Ok(render::selector(&Selector { requirements: requirements.collect(), ..Selector::default() }))
}

fn policy(
    store: &impl StoreView,
    namespace: &str,
    (name, direction): (&str, Direction),
    pods: &LabelSelector,
) -> Resource {
    let body = NetworkPolicySpec {
        pod_selector: Some(pods.clone()),
        policy_types: Some(vec![direction.to_string()]),
        ..NetworkPolicySpec::default()
    };
    let spec = WorkloadNetworkPolicyProposalSpec {
        direction: Some(direction),
        ..WorkloadNetworkPolicyProposalSpec::kubernetes(body)
    };
    let mut policy = WorkloadNetworkPolicy::new(name, spec.to_policy_spec(Mode::Protect));
    policy.metadata.namespace = Some(namespace.to_owned());
    match store
        .find(&ResourceKey::policy(namespace, name))
        .and_then(|stored| stored.object.as_policy())
    {
        Some(known) => WorkloadNetworkPolicy { spec: policy.spec, ..known.clone() }.into(),
        None => policy.into(),
    }
}
