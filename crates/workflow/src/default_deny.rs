//! Writes the default-deny of a namespace, and says which pods it closes and opens.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_analysis::query::qualified_name;
use netenf_analysis::recorded_traffic::subject;
use netenf_api::metadata::{
    REVERT_AFTER_ANNOTATION, REVERT_AT_ANNOTATION, SCOPE_ANNOTATION, SUSPENDED_ANNOTATION,
};
use netenf_api::{Backend, Direction, Mode};
use netenf_learn::wording::list_some;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_policy::Selector;
use netenf_proposals::advice;
use netenf_proposals::connection::KeptBlocked;
pub(crate) use netenf_proposals::default_deny::is_default_deny;
use netenf_proposals::default_deny::{DefaultDeny, MAX_PARTS, is_for_all_pods, name};
use netenf_proposals::lifecycle::{self, Resource, ResourceKey, Stored, Verb};
use netenf_proposals::protection::{OpenReason, PodState, Scope, Scopes};
use netenf_proposals::text::{self, Subcommand};

use crate::boundary;
use crate::message::{Level, RequestError, UserMessage};
use crate::migrate;
use crate::new_policy::{self, DIRECTIONS, Infrastructure};
use crate::own_policy::pods_of;
use crate::peer_selector::workload_of;
use crate::plan::Plan;
use crate::store_view::StoreView;

/// The key of the default-deny for one direction.
pub(crate) fn key(namespace: &str, direction: Direction) -> ResourceKey {
    ResourceKey::policy(namespace, name(direction))
}

/// These policies of a namespace.
pub(crate) fn stored<'a>(store: &'a impl StoreView, namespace: &str) -> Vec<&'a Stored> {
    let found = DIRECTIONS.iter().filter_map(|direction| store.find(&key(namespace, *direction)));
    found.filter(|stored| is_default_deny(&stored.object)).collect()
}

/// Those of them that are in protect mode.
pub(crate) fn in_protect_mode<'a>(store: &'a impl StoreView, namespace: &str) -> Vec<&'a Resource> {
    let policies = stored(store, namespace).into_iter().map(|stored| &stored.object);
    policies.filter(|policy| policy.mode() == Some(Mode::Protect)).collect()
}

/// A new policy in protect mode, with the trial and the suspension of its namespace's default-deny.
/// Without one, it gets those that all protecting policies have.
/// Fails if it would also isolate a workload that is open, and not among the `new` ones.
pub(crate) fn protecting(
    store: &impl StoreView,
    index: &Index,
    policy: Resource,
    is_new: impl Fn(&Workload) -> bool,
) -> Result<Resource, RequestError> {
    let mut policy = new_policy::in_mode(policy, Mode::Protect);
    let (key, Some(direction)) = (policy.key(), policy.direction()) else { return Ok(policy) };
    let closing = store.find(&self::key(&key.namespace, direction));
    let models: Vec<_> = match closing {
        Some(closing) => vec![&closing.object],
        None => store
            .objects_in(&key.namespace)
            .filter(|other| other.mode() == Some(Mode::Protect) && !boundary::is_member(other))
            .collect(),
    };
    for name in [REVERT_AFTER_ANNOTATION, REVERT_AT_ANNOTATION, SUSPENDED_ANNOTATION] {
        let values: Option<Vec<_>> = models.iter().map(|model| model.annotation(name)).collect();
        policy.set_annotation(name, values.and_then(|values| Some((*values.first()?).to_owned())));
    }

    let protection = store.protection(&key.namespace);
    let is_open = |other: &Workload| {
        let labels = index.labels(other).unwrap_or_default();
        match protection.state(&labels, direction) {
            PodState::Protected | PodState::DefaultDeny => false,
            PodState::Boundary | PodState::Open(OpenReason::NoPolicy) => !is_new(other),
            PodState::Open(_) => true,
        }
    };
    let selected = index.selected_by(&key.namespace.as_str().into(), &pods_of(&policy));
    // A manifest has no suspension.
    let is_enforced = policy.suspension().is_none() || store.writes_manifests();
    match selected.into_iter().find(is_open).filter(|_| is_enforced) {
        Some(open) => Err(RequestError::new(
            format!(
                "the {key} would also block {}, which has the same labels and is not protected",
                qualified_name(&open)
            ),
            "protect that first, or give the new pods a label of their own",
        )),
        None => Ok(policy),
    }
}

/// The missing default-denies of the namespaces that are monitored as a whole. Their preflight asks
/// about the pods without policies, and the answers need a place.
pub(crate) fn expected(store: &impl StoreView, index: &Index) -> Vec<Resource> {
    let mut namespaces = BTreeMap::new();
    for Stored { object, .. } in store.objects().iter().filter(|stored| !stored.object.is_ignored())
    {
        let is_promoted = object.as_policy().is_some()
            || is_default_deny(object)
            || store.find(&object.key().counterpart()).is_some();
        *namespaces.entry(object.key().namespace).or_insert(true) &=
            is_promoted && object.backend() == Backend::Kubernetes;
    }
    // The choice of a scope stores the default-denies that it needs.
    namespaces
        .retain(|name, is_monitored| *is_monitored && !store.protection(name).goals().are_chosen);
    let infrastructure = Infrastructure::new(store, index);
    let all = namespaces.keys().flat_map(|namespace| {
        DIRECTIONS.map(|direction| new(namespace, Backend::Kubernetes, direction, &infrastructure))
    });
    all.filter(|policy| store.find(&policy.key()).is_none()).collect()
}

/// The policies that close all pods in the directions with the scope `workload`, unless they are stored
/// like that. `open` gives the proposals that stay open in a direction.
pub(crate) fn changed(
    store: &impl StoreView,
    namespace: &str,
    (backend, scopes): (Backend, Scopes),
    infrastructure: &Infrastructure<'_>,
    revert_after: Option<i64>,
    open: impl Fn(Direction) -> BTreeMap<String, Selector>,
) -> Vec<Resource> {
    let wanted = |direction| {
        let stored = store.find(&key(namespace, direction)).map(|stored| &stored.object);
        let mut policy = stored.cloned().map_or_else(
            || new(namespace, backend, direction, infrastructure),
            migrate::for_all_pods,
        );
        if policy.mode() == Some(Mode::Monitor) {
            policy = new_policy::in_mode(policy, Mode::Protect);
            policy.set_annotation(SUSPENDED_ANNOTATION, None);
            lifecycle::set_time_limit(&mut policy, revert_after);
        }
        if scopes.are_chosen {
            mark_as_chosen(&mut policy);
        }
        // The boundary is deleted after the trial, and its decisions stay.
        if let Some(boundary) = store.find(&boundary::key(namespace, direction)) {
            KeptBlocked::copy(&boundary.object, &mut policy);
        }
        infrastructure.add_to(&mut policy);
        let policy = of(&policy)?.with_open_proposals(&open(direction));
        let is_stored = stored.is_some_and(|stored| {
            stored.has_same_spec(&policy) && stored.metadata() == policy.metadata()
        });
        if is_stored { None } else { Some(policy) }
    };
    let directions = new_policy::directions(backend).iter().copied();
    directions.filter(|side| scopes.of(*side) == Scope::Workload).filter_map(wanted).collect()
}

/// Lets a default-deny say that a person has chosen the scope `workload` for its direction.
pub(crate) fn mark_as_chosen(policy: &mut Resource) {
    policy.set_annotation(SCOPE_ANNOTATION, Some(Scope::Workload.name().to_owned()));
}

/// Adds the [`changed`] policies to a plan, after those of the workloads.
pub(crate) fn write(store: &impl StoreView, policies: Vec<Resource>, plan: &mut Plan) {
    let has_egress = policies.iter().any(|policy| policy.direction() == Some(Direction::Egress));
    for policy in policies {
        if policy.direction() == Some(Direction::Egress) {
            plan.effects.extend(describe_lookups(store, &policy.key().namespace));
        }
        let is_ingress_only = !has_egress && policy.annotation(SCOPE_ANNOTATION).is_some();
        let effect = if is_ingress_only { "admit no client" } else { "can only use DNS" };
        plan.add_result(policy.key(), format!("written (workloads that are added later {effect})"));
        plan.write(store, policy, Verb::Promote, "default-deny");
    }
}

/// Names the policies that deny all egress. The default-deny selects their pods too, and allows DNS.
fn describe_lookups(store: &impl StoreView, namespace: &str) -> Option<UserMessage> {
    let without_rules = store.objects_in(namespace).filter(|object| {
        object.direction() == Some(Direction::Egress)
            && object.as_policy().is_some()
            && !is_default_deny(object)
            && !boundary::is_member(object)
            && !lifecycle::has_rules(object)
    });
    let names: Vec<_> = without_rules.map(|object| object.key().name).collect();
    names.first()?;
    Some(Level::Info.message(format!(
        "the default-deny also allows DNS for the pods of these, which have no rule: {}",
        list_some(names, 10)
    )))
}

/// Says that the default-deny of a namespace is in force although the user has asked for none.
pub(crate) fn describe_if_closed(store: &impl StoreView, namespace: &str, plan: &mut Plan) {
    let policies = stored(store, namespace).into_iter().map(|stored| &stored.object);
    let in_force = policies.filter(|policy| policy.mode_in_force() == Some(Mode::Protect));
    let names: Vec<String> = in_force.map(|policy| policy.key().name).collect();
    if !names.is_empty() {
        let command = Subcommand::Demote.with(names).in_namespace(namespace);
        let effect = Level::Info.message("new workloads stay closed by an earlier promotion");
        plan.effects.push(effect.with_hint(advice!["open them with ", command]));
    }
}

/// Names the closed workloads that the new policies of `plan` open.
pub(crate) fn describe_opened(store: &impl StoreView, index: &Index, plan: &mut Plan) {
    let opened = plan.objects().filter(|policy| {
        policy.mode() == Some(Mode::Monitor)
            && store.protection(&policy.key().namespace).denies_pods_of(policy)
    });
    let opened: Vec<_> = opened.collect();
    if opened.is_empty() {
        return;
    }

    let others = opening_notes(store, &opened, index);
    let names: BTreeSet<_> = opened.iter().map(|policy| text::peer(&subject(policy))).collect();
    let text = format!(
        "these were closed as new workloads, and are open while they are monitored: {}",
        list_some(names, 20)
    );
    plan.effects.push(Level::Info.message(text));
    plan.effects.extend(others);
}

/// Says what else a default-deny leaves out if the `opened` policies do not protect.
pub fn opening_notes(
    store: &impl StoreView,
    opened: &[&Resource],
    index: &Index,
) -> Vec<UserMessage> {
    let keys: BTreeSet<_> = opened.iter().map(|policy| policy.key()).collect();
    let (mut others, mut texts) = (BTreeSet::new(), BTreeSet::new());
    for Stored { object, .. } in store.objects() {
        let Some(closing) =
            of(object).filter(|closing| closing.policy.mode_in_force() == Mode::Protect)
        else {
            continue;
        };
        let new = opened.iter().filter_map(|policy| closing.pods_of_neighbor(policy.as_policy()?));
        let new: BTreeSet<_> = new.filter(|pods| closing.pods().overlaps(pods)).collect();
        let namespace = object.key().namespace;
        let boundary = store.find(&boundary::key(&namespace, closing.direction));
        let has_boundary =
            boundary.is_some_and(|own| own.object.mode_in_force() == Some(Mode::Protect));
        if new.is_empty() || keys.contains(&object.key()) || has_boundary {
            continue;
        }
        let open = store.protection(&namespace).left_out(closing.direction) | &new;
        let excluded = closing.excluded(&open, MAX_PARTS);
        if excluded != open {
            texts.insert(format!("so many workloads of {namespace} are open that its default-deny leaves out all pods that share a label with them"));
        }
        if !store.is_cluster() {
            texts.insert(format!(
                "export and apply the default-deny of {namespace} too, or it blocks these pods"
            ));
        }
        let policies = store
            .objects_in(&namespace)
            .filter(|policy| policy.as_policy().is_some())
            .chain(opened.iter().copied());
        let own: BTreeSet<_> =
            policies.filter_map(|policy| workload_of(&subject(policy))).collect();
        let selected =
            excluded.iter().flat_map(|pods| index.selected_by(&namespace.as_str().into(), pods));
        others.extend(selected.filter(|workload| !own.contains(workload)));
    }
    if !others.is_empty() {
        texts.insert(format!(
            "the same labels also open these: {}",
            list_some(others.iter().map(qualified_name), 20)
        ));
    }
    texts.into_iter().map(|text| Level::Note.message(text)).collect()
}

/// Keeps the workloads open whose policies `plan` turns into proposals, and writes each default-deny
/// before the other policies.
pub(crate) fn prepare_opening(store: &impl StoreView, plan: &mut Plan) {
    let mut demoted = BTreeMap::<ResourceKey, Vec<_>>::new();
    for proposal in plan.objects().filter(|object| object.as_proposal().is_some()) {
        let (ResourceKey { namespace, name, .. }, Some(direction)) =
            (proposal.key(), proposal.direction())
        else {
            continue;
        };
        demoted.entry(key(&namespace, direction)).or_default().push((name, pods_of(proposal)));
    }
    for (key, proposals) in demoted {
        let is_written =
            plan.objects().any(|object| [&key, &key.counterpart()].contains(&&object.key()));
        if let Some(stored) = store.find(&key).filter(|_| !is_written)
            && let Some(closing) = of(&stored.object)
        {
            let open = closing.open_proposals().into_iter().chain(proposals).collect();
            plan.operations.push(stored.replace(closing.with_open_proposals(&open)));
        }
    }
    plan.operations.sort_by_key(|change| {
        let object = change.object();
        (!object.is_some_and(is_default_deny), !object.is_some_and(is_for_all_pods))
    });
}

/// Removes the proposals that `plan` promotes from those that a default-deny leaves open.
pub(crate) fn forget_promoted(store: &impl StoreView, plan: &mut Plan) {
    let written: BTreeSet<_> = plan.objects().map(Resource::key).collect();
    for stored in store.objects() {
        let Some(closing) = of(&stored.object) else { continue };
        let (key, mut open) = (stored.object.key(), closing.open_proposals());
        let promoted = open
            .extract_if(.., |name, _| written.contains(&ResourceKey::policy(&*key.namespace, name)))
            .count();
        if promoted > 0 && !written.contains(&key) {
            plan.operations.push(stored.replace(closing.with_open_proposals(&open)));
        }
    }
}

/// A default-deny in monitor mode. It allows only lookups and probes.
pub(crate) fn new(
    namespace: &str,
    backend: Backend,
    direction: Direction,
    infrastructure: &Infrastructure<'_>,
) -> Resource {
    let mut policy = new_policy::without_rules(
        key(namespace, direction),
        backend,
        direction,
        LabelSelector::default(),
    );
    infrastructure.add_to(&mut policy);
    policy
}

fn of(object: &Resource) -> Option<DefaultDeny<'_>> {
    DefaultDeny::of(object.as_policy()?)
}
