//! The policies that deny the traffic of a namespace's future workloads.
//!
//! They leave out the workloads that exist. Otherwise one that is demoted or suspended would lose its
//! rules, stay isolated, and be cut off.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_analysis::denied_traffic::find_denied;
use netenf_analysis::query::qualified_name;
use netenf_analysis::recorded_traffic::{RecordedTraffic, subject};
use netenf_api::{Backend, Direction, Mode};
use netenf_learn::ClusterLookup as _;
use netenf_learn::label;
use netenf_learn::wording::list_some;
use netenf_objects::{Index, translation};
use netenf_policy::{Labels, Operator, Requirement, Selector};
use netenf_proposals::lifecycle::{self, Resource, ResourceKey, Stored, Verb};
use netenf_proposals::text::{self, Subcommand};
use netenf_proposals::{advice, render};

use crate::message::Level;
use crate::new_policy;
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
    #[error("{0} has no label by which the default-deny could leave it out")]
    NoLabel(String),
}

/// Whether the object is one of these policies.
pub(crate) fn is_default_deny(object: &Resource) -> bool {
    object.target_ref().is_none()
        && POLICIES.iter().any(|(name, _)| object.metadata().name.as_deref() == Some(name))
}

/// These policies of a namespace.
pub(crate) fn stored<'a>(store: &'a impl StoreView, namespace: &str) -> Vec<&'a Stored> {
    let found =
        POLICIES.iter().filter_map(|(name, _)| store.find(&ResourceKey::policy(namespace, *name)));
    found.filter(|stored| is_default_deny(&stored.object)).collect()
}

/// Whether one of these policies applies to pods with these labels.
pub(crate) fn selects(policy: &Resource, labels: &Labels) -> bool {
    policy.selector().is_some_and(|own| translation::selector(own).0.matches(labels))
}

/// Whether one of these policies applies to the pods of `policy`, which is in the same namespace.
pub(crate) fn selects_workload(closing: &Resource, policy: &Resource) -> bool {
    let labels = labels_of_workloads([policy], &policy.key().namespace);
    labels.iter().any(|labels| selects(closing, labels))
}

/// The labels by which the proposals and policies among `objects` select the workloads of a namespace.
pub(crate) fn labels_of_workloads<'a>(
    objects: impl IntoIterator<Item = &'a Resource>,
    namespace: &str,
) -> BTreeSet<Labels> {
    let own = objects.into_iter().filter(|object| {
        object.metadata().namespace.as_deref() == Some(namespace) && !is_default_deny(object)
    });
    own.filter_map(|object| Some(translation::selector(object.selector()?).0.labels)).collect()
}

/// One of these policies, so that it also leaves out the pods with the labels of `workloads`. `others`
/// are the labels of the namespace's other workloads.
pub(crate) fn leaving_out(
    policy: &Resource,
    workloads: &BTreeSet<Labels>,
    others: &BTreeSet<Labels>,
) -> Resource {
    let before = policy.selector().map(|own| translation::selector(own).0).unwrap_or_default();
    let after = without_pods(before.clone(), workloads, others);
    if after == before { policy.clone() } else { with_selector(policy, render::selector(&after)) }
}

/// Closes the future workloads of a namespace, except for lookups and probes. Pods that are known now
/// stay as they are, also those without a policy.
pub(crate) fn close_new_workloads(
    store: &impl StoreView,
    namespace: &str,
    traffic: &RecordedTraffic,
    revert_after: Option<i64>,
    plan: &mut Plan,
) {
    let objects = || store.objects().iter().map(|stored| &stored.object);
    let with_policies = labels_of_workloads(objects(), namespace);
    let known = LazyCell::new(|| known_pods(traffic, namespace, with_policies.clone()));
    let infrastructure = new_policy::Infrastructure::new(objects(), &traffic.index);
    let (mut changed, mut open_labels) = (Vec::new(), BTreeSet::new());
    for (name, direction) in POLICIES {
        let stored = store.find(&ResourceKey::policy(namespace, name));
        let mut policy = policy(store, namespace, (name, direction), None);
        // What it closes already must not be opened because it is known by now.
        if stored.is_some_and(|stored| stored.object.mode() == Some(Mode::Protect)) {
            policy = leaving_out(&policy, &with_policies, &with_policies);
        } else {
            let known = match &*known {
                Ok(known) => known,
                Err(cause) => {
                    let text = format!("new workloads stay open, because {cause}");
                    return plan.warnings.push(Level::Warning.message(text));
                }
            };
            let pods = without_pods(Selector::default(), known, known);
            open_labels.extend(
                excluded_labels(&pods)
                    .filter(|(key, value)| {
                        with_policies.iter().all(|labels| labels.value(key) != Some(value))
                    })
                    .map(|(key, value)| format!("{key}={value}")),
            );
            policy = with_selector(&policy, render::selector(&pods));
            lifecycle::set_time_limit(&mut policy, revert_after);
        }
        infrastructure.add_to(&mut policy);
        if stored.is_none_or(|stored| !stored.object.has_same_spec(&policy)) {
            changed.push(policy);
        }
    }
    for policy in changed {
        plan.add_result(policy.key(), "written (workloads that are added later can only use DNS)");
        plan.write(store, policy, Verb::Promote, "default-deny");
    }
    if !open_labels.is_empty() {
        let labels = list_some(open_labels, 10);
        let text = format!(
            "pods without a policy stay open, and so do new ones with their labels: {labels}"
        );
        plan.warnings.push(Level::Warning.message(text));
    }
}

/// Warns that the default-deny of a namespace is in force although the user has asked for none.
pub(crate) fn warn_if_closed(store: &impl StoreView, namespace: &str, plan: &mut Plan) {
    let names: Vec<String> = in_force(store, namespace).map(|policy| policy.key().name).collect();
    if !names.is_empty() {
        let command =
            Subcommand::Demote.with(names).with(["--to", "monitor"]).in_namespace(namespace);
        let warning = Level::Warning.message("new workloads stay closed by an earlier promotion");
        plan.warnings.push(warning.with_hint(advice!["open them with ", command]));
    }
}

/// Warns of the workloads whose policies in `plan` block nothing, and that a default-deny still blocks.
pub(crate) fn warn_of_closed_workloads(store: &impl StoreView, plan: &mut Plan) {
    let mut closed = BTreeMap::<String, BTreeSet<String>>::new();
    let written: BTreeSet<ResourceKey> = plan.objects().map(Resource::key).collect();
    for policy in plan.objects().filter(|policy| policy.mode() == Some(Mode::Monitor)) {
        let namespace = policy.key().namespace;
        let is_closed = in_force(store, &namespace).any(|closing| {
            !written.contains(&closing.key())
                && closing.direction() == policy.direction()
                && selects_workload(closing, policy)
        });
        if is_closed {
            closed.entry(namespace).or_default().insert(text::peer(&subject(policy)));
        }
    }
    for (namespace, workloads) in closed {
        let text =
            format!("the default-deny for new workloads still blocks {}", list_some(workloads, 5));
        let command = Subcommand::Promote.with([format!("namespace/{namespace}")]);
        let hint = advice![command, " opens them while they are monitored"];
        plan.warnings.push(Level::Warning.message(text).with_hint(hint));
    }
}

fn in_force<'a>(store: &'a impl StoreView, namespace: &str) -> impl Iterator<Item = &'a Resource> {
    let policies = stored(store, namespace).into_iter().map(|stored| &stored.object);
    policies.filter(|policy| policy.mode_in_force() == Some(Mode::Protect))
}

/// The labels of the pods that `selector` leaves out.
fn excluded_labels(selector: &Selector) -> impl Iterator<Item = (&str, &str)> {
    selector.requirements.iter().flat_map(|requirement| {
        let values = match &requirement.operator {
            Operator::NotIn(values) => Some(values.iter()),
            _ => None,
        };
        values.into_iter().flatten().map(|value| (&*requirement.key, &**value))
    })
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
                policies.extend(POLICIES.map(|kind| policy(store, &namespace, kind, Some(&pods))));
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
        plan.write(store, policy, Verb::Promote, "default-deny");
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
    let known = selectors.into_iter().map(|selector| selector.labels).collect();
    Ok(render::selector(&without_pods(Selector::default(), &known, &known)))
}

/// The labels of the workloads with `policies`, and of all other pods that run or were recorded.
fn known_pods(
    traffic: &RecordedTraffic,
    namespace: &str,
    mut policies: BTreeSet<Labels>,
) -> Result<BTreeSet<Labels>, Obstacle> {
    if policies.contains(&Labels::default()) {
        return Err(Obstacle::NoLabel("a policy that has no matchLabels".to_owned()));
    }
    let (index, name) = (&traffic.index, Arc::from(namespace));
    let running = index
        .workload_labels(&name)
        .filter(|(workload, _)| !index.is_host_network(workload))
        .map(|(workload, labels)| (labels, qualified_name(workload)));
    let ends = traffic.edges.iter().flat_map(|edge| [&edge.source, &edge.destination]);
    let recorded = ends
        .filter(|end| end.peer.namespace.as_deref() == Some(namespace))
        .filter_map(|end| Some((end.labels.as_ref()?, text::peer(&render::peer(&end.peer)))));
    let pods: BTreeMap<&Labels, String> = recorded.chain(running).collect();
    for (labels, name) in pods {
        if !policies.iter().any(|known| labels.contains_all(known)) {
            let lasting = label::stable(labels);
            if lasting.is_empty() {
                return Err(Obstacle::NoLabel(name));
            }
            policies.insert(lasting);
        }
    }
    Ok(policies)
}

/// Excludes each of `workloads` by the one label that the fewest `others` have too.
fn without_pods(
    mut selector: Selector,
    workloads: &BTreeSet<Labels>,
    others: &BTreeSet<Labels>,
) -> Selector {
    let mut users = BTreeMap::<(&str, &str), usize>::new();
    for label in workloads.union(others).flat_map(Labels::iter) {
        *users.entry(label).or_default() += 1;
    }
    let rank = |label: &(&str, &str)| {
        (std::cmp::Reverse(users[label]), NAME_LABELS.iter().position(|name| *name == label.0))
    };
    let selected = workloads.iter().filter(|labels| selector.matches(labels));
    let mut excluded = BTreeMap::<Arc<str>, BTreeSet<Arc<str>>>::new();
    for (key, value) in selected.filter_map(|labels| labels.iter().max_by_key(rank)) {
        excluded.entry(key.into()).or_default().insert(value.into());
    }
    if excluded.is_empty() {
        return selector;
    }
    let mut requirements = Vec::new();
    for requirement in selector.requirements.iter().cloned() {
        match requirement.operator {
            Operator::NotIn(values) => {
                excluded.entry(requirement.key).or_default().extend(values.iter().cloned());
            }
            _ => requirements.push(requirement),
        }
    }
    requirements.extend(excluded.into_iter().map(|(key, values)| Requirement {
        key,
        operator: Operator::NotIn(values.into_iter().collect()),
    }));
    selector.requirements = requirements.into_iter().collect();
    selector
}

/// The stored policy in protect mode, or a new one. It keeps its rules, and without `pods` its selector.
fn policy(
    store: &impl StoreView,
    namespace: &str,
    (name, direction): (&str, Direction),
    pods: Option<&LabelSelector>,
) -> Resource {
    let key = ResourceKey::policy(namespace, name);
    let policy = match store.find(&key) {
        Some(stored) => stored.object.clone(),
        None => {
            new_policy::without_rules(key, Backend::Kubernetes, direction, LabelSelector::default())
        }
    };
    let policy = new_policy::in_mode(policy, Mode::Protect);
    pods.map_or_else(|| policy.clone(), |pods| with_selector(&policy, pods.clone()))
}

fn with_selector(policy: &Resource, pods: LabelSelector) -> Resource {
    let mut changed = policy.clone();
    if let Resource::Policy(policy) = &mut changed
        && let Some(body) = &mut Arc::make_mut(policy).spec.kubernetes
    {
        body.pod_selector = Some(pods);
    }
    changed
}
